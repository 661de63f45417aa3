//! The verifier detects every change of the golden package and receipt, within its memory limit.
//! `tests/tests/proofs.py` writes them with `CUSTOS_BLESS=1`.

mod hostile;

use std::fs;

use custos_testkit::short_or_long;
use custos_verify::{
    bag,
    entry::{HISTORY_ENTRIES_MAX, Leaf},
    package::{self, Trusted},
    receipt,
    report::{Caution, Report},
};
use hostile::package::{Package, golden, trusted};

fn random() -> fastrand::Rng {
    let seed = std::env::var("CUSTOS_SEED")
        .map_or_else(|_| fastrand::u64(..), |it| it.parse().expect("a number"));
    println!("CUSTOS_SEED={seed}");
    fastrand::Rng::with_seed(seed)
}

fn change_one_byte(bytes: &mut [u8], random: &mut fastrand::Rng) -> usize {
    let at = random.usize(..bytes.len());
    bytes[at] ^= random.u8(1..);
    at
}

#[test]
fn i7_each_of_10000_changed_bytes_is_detected() {
    let (golden, trusted, mut random) = (Package::golden(), trusted(), random());
    golden.verify(&trusted).expect("the golden package verifies");
    for _ in 0..10_000 {
        let (mut package, file) = (golden.clone(), random.usize(..golden.0.len()));
        let (path, bytes) = package.0.iter_mut().nth(file).expect("exists");
        let (path, at) = (path.clone(), change_one_byte(bytes, &mut random));
        assert!(package.verify(&trusted).is_err(), "byte {at} of {path}");
    }
}

#[test]
fn i7_with_new_manifests_a_change_is_detected_or_changes_no_claim() {
    let (golden, trusted, mut random) = (Package::golden(), trusted(), random());
    let genuine = golden.verify(&trusted).expect("the golden package verifies");
    let payload: Vec<_> = golden.0.keys().filter(|path| path.starts_with("data/")).collect();
    for _ in 0..short_or_long(2000, 10_000) {
        let (mut package, path) = (golden.clone(), *random.choice(&payload).expect("not empty"));
        let bytes = package.0.get_mut(path).expect("exists");
        let (start, end) = (random.usize(..bytes.len()), random.usize(..=bytes.len()));
        match random.u8(..8) {
            0 => bytes.truncate(start),
            1 if start < end => drop(bytes.drain(start..end)),
            2 if start < end => bytes.extend_from_within(start..end),
            _ => drop(change_one_byte(bytes, &mut random)),
        }
        let is_cut = golden.0[path].starts_with(bytes) && path.ends_with("history.txt");
        if let Ok(report) = package.with_new_manifests().verify(&trusted) {
            // A history that ends with an earlier copy is reported as that.
            let last = |it: &Report| it.items[0].history.map(|it| it.last_index);
            if is_cut && last(&report) < last(&genuine) {
                continue;
            }
            // Skipped key sets, unneeded signatures, and the unsigned parts of a time-stamp.
            assert!(path.contains("earlier/") || !path[5..].contains('/'), "{path}");
            let claims = |it: &Report| {
                (
                    it.checkpoint.clone(),
                    it.items[0].content,
                    it.items[0].history,
                    it.items[0].time_stamp,
                )
            };
            assert_eq!(claims(&report), claims(&genuine), "{path}");
        }
    }
}

#[test]
fn i7_with_new_manifests_each_change_of_a_clip_is_detected() {
    let (golden, mut random) = (Package::read("clip"), random());
    let trusted = Trusted { witnesses: Vec::new(), authorities: None, ..trusted() };
    assert!(golden.verify(&trusted).expect("the golden clip verifies").items[0].clip.is_some());
    for name in ["clip.mkv", "clip-layout.txt", "clip-proof.bin"].repeat(300) {
        let (mut package, path) = (golden.clone(), golden.path(name));
        let at = change_one_byte(package.0.get_mut(&path).expect("exists"), &mut random);
        assert!(package.with_new_manifests().verify(&trusted).is_err(), "byte {at} of {name}");
    }
}

#[test]
fn i7_no_change_of_a_receipt_changes_its_claim() {
    let (genuine, keys, mut random) =
        (fs::read(golden("receipt")).expect("read"), trusted().keys, random());
    let report = receipt::verify(&genuine, &keys).expect("the golden receipt verifies");
    let key_sets = genuine.windows(14).position(|it| it == b"custos key set").expect("has them");
    for _ in 0..3000 {
        let mut changed = genuine.clone();
        let at = change_one_byte(&mut changed, &mut random);
        if let Ok(found) = receipt::verify(&changed, &keys) {
            assert!(at >= key_sets && found.items == report.items, "byte {at}");
        }
    }
}

#[test]
fn i7_a_corrected_time_counts_only_if_it_is_sealed_and_before_the_time_of_the_leaf() {
    let (genuine, keys) = (fs::read_to_string(golden("receipt")).expect("read"), trusted().keys);
    let mut item = receipt::verify(genuine.as_bytes(), &keys).expect("verifies").items.remove(0);
    let (content, at) = (item.content, item.sealed_at_ms);
    for (time_ms, counts) in
        [(at - 1, true), (0, true), (at, false), (i64::MAX, false), (-1, false)]
    {
        item.content = content.with_corrected_time(time_ms);
        assert_eq!(item.proven().concat().contains("corrects it"), counts, "{time_ms}");
        let changed = genuine.replace(&content.to_string(), &item.content.to_string());
        assert!(receipt::verify(changed.as_bytes(), &keys).is_err(), "{time_ms}");
    }
}

#[test]
fn i10_huge_and_escaping_input_is_named_and_needs_little_memory() {
    let (golden, trusted) = (Package::golden(), trusted());
    let history = golden.path("history.txt");
    let lines = golden.0[&history].split_inclusive(|it| *it == b'\n');
    let start = lines.take(2).collect::<Vec<_>>().concat();
    let huge = |start: &[u8], text: &str| {
        [start, text.repeat((70 << 20) / text.len()).as_bytes()].concat()
    };
    for (path, content, reason) in [
        (history.as_str(), huge(&start, "entry AAAA"), "longer than 256 KiB"),
        (package::KEY_SETS, huge(b"", "custos key set v1\n"), "has more than"),
        (package::CHECKPOINT, huge(b"", "\n"), "has more than"),
        (
            package::CHECKPOINT,
            b"log\n99999999999999999999\nAAAA\n\n\xe2\x80\x94 a AAAAAAAA\n".into(),
            "invalid number",
        ),
        (&golden.path(".tsr"), b"\x30\x84\xff\xff\xff\xff".into(), "RFC 3161"),
    ] {
        let mut package = golden.clone();
        package.0.insert(path.to_owned(), content);
        let error = package.with_new_manifests().verify(&trusted).expect_err(reason).0;
        assert!(error.starts_with(path) && error.contains(reason), "{error}");
    }
    let mut package = golden.clone();
    let line = format!("{}  ../../etc/passwd\n", "0".repeat(64));
    package.0.get_mut(bag::TAG_MANIFEST).expect("exists").splice(..0, line.bytes());
    let error = package.verify(&trusted).expect_err("a path outside").0;
    assert!(error.starts_with("../../etc/passwd: is listed"), "{error}");
}

#[test]
fn i10_the_longest_history_needs_little_memory() {
    let mut pieces = hostile::pieces_of(&Package::golden());
    let last = pieces.len() - 2;
    let missing = HISTORY_ENTRIES_MAX + 1 - pieces[2..].len() / 2;
    let viewed = [b"\x20\x05".to_vec(), Vec::new()];
    pieces.splice(last..last, viewed.iter().cycle().take(2 * missing).cloned());
    let report = hostile::verify_signed(&Package::golden(), &pieces).expect("it verifies");
    assert_eq!(report.items[0].history.map(|it| it.entries), Some(100_001));
    pieces.splice(last..last, viewed);
    let error = hostile::verify_signed(&Package::golden(), &pieces).expect_err("one too many");
    assert!(error.0.contains("too many entries"), "{error}");
}

/// `cargo xtask fuzz` does the same for longer, guided by coverage.
#[test]
fn i10_no_input_causes_a_panic_even_if_it_is_signed() {
    let (seeds, mut random) = (hostile::seeds(), random());
    assert!(seeds.iter().all(|it| hostile::verify(it)), "the seeds are valid");
    for _ in 0..3000 {
        let mut input = random.choice(&seeds).expect("not empty").clone();
        change_one_byte(&mut input, &mut random);
        hostile::verify(&input);
    }
}

#[test]
fn i10_a_clip_of_content_with_the_largest_size_causes_no_panic() {
    let golden = Package::read("clip");
    let mut pieces = hostile::pieces_of(&golden);
    let is_seal = |leaf: &&mut Vec<u8>| Leaf::parse(leaf).is_ok_and(|it| it.sealed.is_some());
    let seal = pieces.iter_mut().find(is_seal).expect("has a seal");
    let sealed = Leaf::parse(seal).expect("a leaf").sealed.expect("a seal");
    let huge =
        [hostile::number(1, u64::MAX), hostile::bytes(2, &sealed.content_commitment)].concat();
    seal.splice(..0, hostile::bytes(7, &huge));
    assert!(hostile::verify_signed(&golden, &pieces).is_err());
}

#[test]
fn a_failed_read_back_is_a_caution_even_after_a_confirmation() {
    let golden = Package::read("clip");
    let mut pieces = hostile::pieces_of(&golden);
    let has_failed = |pieces: &[Vec<u8>]| {
        let report = hostile::verify_signed(&golden, pieces).expect("verifies");
        report.items[0].cautions().contains(&Caution::ReadBackFailed)
    };
    assert!(!has_failed(&pieces));
    let is_read_back = |leaf: &Vec<u8>| Leaf::parse(leaf).is_ok_and(|it| it.read_back_chunks > 0);
    let at = pieces.iter().position(is_read_back).expect("has a read-back");
    let failed = [hostile::number(12, 0), pieces[at].clone()].concat();
    pieces.splice(at + 2..at + 2, [failed, Vec::new()]);
    assert!(has_failed(&pieces));
}
