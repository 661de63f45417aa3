//! Packages from a ledger in memory, and the changes that the three verifiers report in them.

use std::{
    collections::BTreeMap,
    env, fs,
    io::{self, Read},
    path::{Path, PathBuf},
    process,
};

use custos_core::{Blake3Hash, EvidenceId, LogIndex, SealedParts, Sha256Hash};
use custos_ledger::{
    ReadAs,
    proofs::{GetHistory, LogState, checkpoint_at},
};
use custos_verify::{
    Invalid,
    bag::{self, Files},
    entry::{Entry, Leaf, action},
    key_set::KeySet,
    note::{KeyType, SigningKey},
    package::{self, Trusted},
};
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::{
    agency::Agency,
    history::copy_of,
    world::{ask, developer, parts},
};

const CONTENT: [u8; 1000] = [7; 1000];
/// Prints the warnings about each package. One process saves many starts of Python.
const WARNINGS: &str = "import json, sys, verify
keys = open(sys.argv[1]).read()
print(json.dumps([{'alerts': verify.examine(it, keys, (), None)[1].warnings} for it in sys.argv[2:]]))";

/// The hashes with which the item of a [`Package`] must be sealed.
pub(crate) fn sealed_parts() -> SealedParts {
    let (blake3, sha256) = (blake3::hash(&CONTENT).into(), Sha256::digest(CONTENT).into());
    SealedParts { blake3: Blake3Hash(blake3), sha256: Sha256Hash(sha256), ..parts(1000) }
}

pub(crate) struct Package {
    files: BTreeMap<String, Vec<u8>>,
    keys: KeySet,
}

impl Package {
    /// Copies an item, and withholds its notes and the chosen entries.
    pub(crate) fn of(agency: &mut Agency, id: EvidenceId, hides: impl Fn(&Leaf) -> bool) -> Self {
        let (copy, size) = (copy_of(agency, &developer(), id, None), agency.checkpoint().size);
        let checkpoint = checkpoint_at(&agency.kv, size).expect("the current size");
        let query = GetHistory { copy, size, from: LogIndex(0) };
        let mut history = String::new();
        for line in ask(&agency.kv, ReadAs { reader: developer(), query }).text.lines() {
            let mut fields = Vec::from_iter(line.split(' '));
            if Entry::verify(line, &checkpoint)
                .is_ok_and(|it| it.leaf.action == action::NOTED || hides(&it.leaf))
            {
                fields[2] = "-";
            }
            history += &(fields.join(" ") + "\n");
        }
        let key = SigningKey::new(&[1; 32]);
        let members = vec![key.verifier_key("member", KeyType::Note)];
        let keys = LogState::read(&agency.kv).next_key_set(members, None).expect("the first");
        let signed = |text: String| format!("{text}\n{}", key.sign("member", &text)).into_bytes();
        let mut files = BTreeMap::from([
            (format!("data/{id}/content.mp4"), CONTENT.to_vec()),
            (format!("data/{id}/history.txt"), history.into_bytes()),
            (package::CHECKPOINT.to_owned(), signed(checkpoint.to_string())),
            (package::KEY_SETS.to_owned(), signed(keys.to_string())),
        ]);
        let mut tags = BTreeMap::from(bag::FOR_PEOPLE.map(|it| (it.to_owned(), Vec::new())));
        tags.insert(bag::DECLARATION.0.to_owned(), bag::DECLARATION.1.into());
        tags.insert(bag::MANIFEST.to_owned(), manifest(&files));
        files.insert(bag::TAG_MANIFEST.to_owned(), manifest(&tags));
        files.append(&mut tags);
        Self { files, keys }
    }

    /// The number that `custos verify` and the cover sheet report.
    pub(crate) fn changes(&self) -> usize {
        let trusted = Trusted { keys: self.keys.clone(), witnesses: Vec::new(), authorities: None };
        let report = package::verify(self, &trusted, &mut |_| {}, &mut |_, _| {}).expect("valid");
        report.items[0].history.expect("a package").changes as usize
    }

    fn write(&self, root: PathBuf) -> PathBuf {
        for (path, bytes) in &self.files {
            fs::create_dir_all(root.join(path).parent().expect("in the root")).expect("created");
            fs::write(root.join(path), bytes).expect("written");
        }
        root
    }
}

fn manifest(files: &BTreeMap<String, Vec<u8>>) -> Vec<u8> {
    let hashes: Vec<[u8; 32]> = files.values().map(|it| Sha256::digest(it).into()).collect();
    bag::format_manifest(files.keys().map(String::as_str).zip(&hashes)).into_bytes()
}

impl Files for Package {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        Ok(self.files.keys().cloned().collect())
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        Ok(Box::new(&self.files[path][..]))
    }
}

/// Returns what `verify.py` and `verify.html` call changed in each package, once for each change.
pub(crate) fn changes_in_scripts(packages: &[&Package]) -> Option<[Vec<Vec<String>>; 2]> {
    let [Some(python), Some(drivers)] =
        ["CUSTOS_PYTHON_DIR", "CUSTOS_BROWSER_DIR"].map(env::var_os)
    else {
        custos_testkit::skip("Python or the browser is missing; `cargo xtask test` installs them");
        return None;
    };
    let root = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("changes-{}", process::id()));
    let written = packages.iter().enumerate().map(|(at, it)| it.write(root.join(at.to_string())));
    let (folders, keys) = (Vec::from_iter(written), root.join("keys"));
    fs::write(&keys, packages[0].keys.to_string()).expect("written");
    let mut python = process::Command::new(Path::new(&python).join("python"));
    python.current_dir("../../docs/verifiers").args(["-B", "-c", WARNINGS]);
    let mut node = process::Command::new("node");
    node.arg("../../tests/console/verdicts.mjs").arg(drivers);
    let reported = [python, node].map(|mut command| {
        let output = command.arg(&keys).args(&folders).output().expect("starts");
        assert!(output.status.success(), "{output:?}");
        let verdicts: Vec<Value> = serde_json::from_slice(&output.stdout).expect("JSON");
        verdicts.iter().map(subjects).collect()
    });
    fs::remove_dir_all(root).expect("removed");
    Some(reported)
}

fn subjects(verdict: &Value) -> Vec<String> {
    assert!(verdict.get("state").is_none_or(|it| it == "valid"), "{verdict}");
    let of_alert = |alert: &Value| {
        let (start, end) = alert.as_str()?.split_once(" was changed after the seal: ")?;
        Some(vec![start.rsplit_once("The ")?.1.to_owned(); end.split(' ').next()?.parse().ok()?])
    };
    let alerts = verdict["alerts"].as_array().expect("a list");
    let mut all = Vec::from_iter(alerts.iter().filter_map(of_alert).flatten());
    all.sort();
    all
}
