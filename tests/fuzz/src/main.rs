//! Runs the target in `CUSTOS_FUZZ_TARGET` with libFuzzer. The first argument is the directory of the
//! corpus. Without the variable, it lists the targets.

#![no_main]

use std::{env, fs, path::PathBuf, sync::LazyLock};

use custos_fuzz::{TARGETS, Target};

static TARGET: LazyLock<&Target> = LazyLock::new(|| {
    let Ok(name) = env::var("CUSTOS_FUZZ_TARGET") else {
        TARGETS.iter().for_each(|it| println!("{}", it.name));
        std::process::exit(0);
    };
    Target::named(&name)
});

libfuzzer_sys::fuzz_target!(
    init: {
        let inputs = [(TARGET.seeds)(), TARGET.corpus()].concat();
        if let Some(dir) = env::args_os().nth(1).map(PathBuf::from).filter(|it| it.is_dir()) {
            for input in inputs {
                fs::write(dir.join(&blake3::hash(&input).to_hex()[..16]), input).expect("written");
            }
        }
    },
    |input: &[u8]| {
        TARGET.run(input);
    }
);
