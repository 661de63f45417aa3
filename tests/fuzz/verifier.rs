//! Fuzzes the verifier of receipts and packages. The first argument is the directory of the corpus.

#![no_main]

#[path = "../../crates/verify/tests/hostile/mod.rs"]
mod hostile;

libfuzzer_sys::fuzz_target!(
    init: {
        let corpus = std::path::PathBuf::from(std::env::args_os().nth(1).expect("a corpus"));
        for (number, seed) in hostile::seeds().iter().enumerate().filter(|_| corpus.is_dir()) {
            std::fs::write(corpus.join(format!("seed-{number}")), seed).expect("written");
        }
    },
    |input: &[u8]| {
        hostile::verify(input);
    }
);
