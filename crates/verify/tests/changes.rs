//! The verifier detects every change of the golden package and receipt, within its memory limit.
//! `tests/tests/proofs.py` writes them with `CUSTOS_BLESS=1`.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};

use custos_verify::{
    Invalid, Result,
    bag::{self, Directory, Files},
    key_set::KeySet,
    package::{self, Trusted},
    receipt,
    report::Report,
    time_stamp::Authorities,
};
use sha2::{Digest, Sha256};

const MEMORY_BYTES_MAX: u64 = 64 << 20;

#[derive(Clone)]
struct Package(BTreeMap<String, Vec<u8>>);

impl Files for Package {
    fn list(&self) -> Result<Vec<String>> {
        Ok(self.0.keys().cloned().collect())
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(self.0[path].as_slice()))
    }
}

fn golden(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden").join(name)
}

fn trusted() -> Trusted {
    let text = |name| fs::read_to_string(golden(name)).expect("exists");
    Trusted {
        keys: KeySet::parse(&text("keys")).expect("a key set"),
        witnesses: vec![text("witness").trim_end().parse().expect("a key")],
        authorities: Some(Authorities::parse(text("authority.pem").as_bytes()).expect("PEM")),
    }
}

fn random() -> fastrand::Rng {
    let seed = std::env::var("CUSTOS_SEED")
        .map_or_else(|_| fastrand::u64(..), |it| it.parse().expect("a number"));
    println!("CUSTOS_SEED={seed}");
    fastrand::Rng::with_seed(seed)
}

impl Package {
    fn golden() -> Self {
        let root = golden("package");
        let paths = Directory(&root).list().expect("listed").into_iter();
        Self(paths.map(|path| (path.clone(), fs::read(root.join(path)).expect("read"))).collect())
    }

    fn verify(&self, trusted: &Trusted) -> Result<Report> {
        let mut result = Err(Invalid(String::new()));
        let memory = allocation_counter::measure(|| {
            result = package::verify(self, trusted, &mut |_| {}, &mut |_, _| {});
        });
        assert!(memory.bytes_max < MEMORY_BYTES_MAX, "{memory:?}");
        result
    }

    /// Recomputes the manifests, as a forger would.
    fn with_new_manifests(mut self) -> Self {
        self.0.remove(bag::TAG_MANIFEST);
        for (manifest, is_payload) in [(bag::MANIFEST, true), (bag::TAG_MANIFEST, false)] {
            let files = self.0.iter().filter(|(path, _)| path.starts_with("data/") == is_payload);
            let hashes: Vec<_> =
                files.map(|(path, it)| (path.clone(), Sha256::digest(it).into())).collect();
            let text =
                bag::format_manifest(hashes.iter().map(|(path, hash)| (path.as_str(), hash)));
            self.0.insert(manifest.to_owned(), text.into());
        }
        self
    }

    fn path(&self, suffix: &str) -> String {
        self.0.keys().find(|path| path.ends_with(suffix)).expect("exists").clone()
    }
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
    for _ in 0..10_000 {
        let (mut package, path) = (golden.clone(), *random.choice(&payload).expect("not empty"));
        let bytes = package.0.get_mut(path).expect("exists");
        let (start, end) = (random.usize(..bytes.len()), random.usize(..=bytes.len()));
        match random.u8(..8) {
            0 => bytes.truncate(start),
            1 if start < end => drop(bytes.drain(start..end)),
            2 if start < end => bytes.extend_from_within(start..end),
            _ => drop(change_one_byte(bytes, &mut random)),
        }
        if let Ok(report) = package.with_new_manifests().verify(&trusted) {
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
