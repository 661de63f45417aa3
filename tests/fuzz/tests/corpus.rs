//! Replays the corpus of each target, and mutates it for a second, or for five in a long run.
//! `CUSTOS_TEST_SEED` repeats a run.

use std::{
    panic::catch_unwind,
    time::{Duration, Instant},
};

use custos_fuzz::{TARGETS, Target};
use fastrand::Rng;

fn mutate(rng: &mut Rng, input: &mut Vec<u8>, other: &[u8]) {
    let at = rng.usize(..=input.len());
    let end = input.len().min(at + rng.usize(1..9));
    let from = rng.usize(..=other.len());
    let part = &other[from..other.len().min(from + rng.usize(1..64))];
    match rng.u8(..8) {
        0 => input.truncate(at),
        1 => _ = input.drain(at..end),
        2 => _ = input.splice(at..at, part.iter().copied()),
        3 => input[at..end].fill(rng.choice([0, 0x7f, 0xff, b'9']).expect("not empty")),
        4 => input[at..].iter_mut().zip(part).for_each(|(to, from)| *to = *from),
        _ => input[at..].iter_mut().take(1).for_each(|it| *it ^= 1 << rng.u8(..8)),
    }
}

fn fuzz(name: &str) {
    let target = Target::named(name);
    let run = |input: &[u8]| {
        let line = || data_encoding::BASE64.encode(input);
        catch_unwind(|| target.run(input))
            .unwrap_or_else(|_| panic!("add this to corpus/{name}.findings:\n{}", line()))
    };
    let (seeds, corpus) = ((target.seeds)(), target.corpus());
    for (number, seed) in seeds.iter().enumerate() {
        assert!(run(seed), "seed {number} is not valid");
    }
    corpus.iter().for_each(|input| _ = run(input));

    let seed = std::env::var("CUSTOS_TEST_SEED")
        .map_or_else(|_| fastrand::u64(..), |seed| seed.parse().expect("a number"));
    println!("CUSTOS_TEST_SEED={seed}");
    let (mut rng, inputs, start) = (Rng::with_seed(seed), [seeds, corpus].concat(), Instant::now());
    while start.elapsed() < Duration::from_secs(custos_testkit::short_or_long(1, 5)) {
        let mut input = rng.choice(&inputs).expect("has seeds").clone();
        for _ in 0..rng.u8(1..5) {
            let other = rng.choice(&inputs).expect("has seeds");
            mutate(&mut rng, &mut input, other);
        }
        run(&input);
    }
}

macro_rules! tests {
    ($($name:ident),+) => {
        $(#[test]
        fn $name() {
            fuzz(stringify!($name));
        })+

        #[test]
        fn each_target_has_a_test() {
            assert!(TARGETS.iter().map(|it| it.name).eq([$(stringify!($name)),+]));
        }
    };
}

tests!(
    grpc_body,
    request,
    certificate,
    token,
    text,
    witness,
    tls_handshake,
    tls_records,
    command,
    query,
    response,
    passkey,
    container,
    asf,
    amr,
    dav,
    heif,
    jpeg,
    mpeg_ps,
    wav,
    positions,
    kind,
    recovery,
    pieces,
    raw_frames,
    orientation,
    heif_tiles,
    policy,
    import,
    archive,
    package,
    camera_names,
    station_config,
    axis_object,
    dispatch_list,
    archive_table,
    backup_manifest,
    shard
);
