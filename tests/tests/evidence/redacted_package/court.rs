//! The three verifiers, and changed packages for them.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, Output},
};

use custos_tests::{Cli, Scratch, copy_dir, text, tool_dir};
use custos_verify::bag::{self, Directory, Files};
use serde_json::Value;
use sha2::{Digest, Sha256};

pub(super) fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)
}

/// Works in a directory that has the package `package` and the key file `keys`.
pub(super) struct Court {
    pub(super) scratch: Scratch,
    /// It has no configuration.
    pub(super) cli: Cli,
    python: PathBuf,
    drivers: PathBuf,
}

impl Court {
    pub(super) fn new(name: &str) -> Option<Self> {
        tool_dir("CUSTOS_FOOTAGE_DIR")?;
        let (python, drivers) = (tool_dir("CUSTOS_PYTHON_DIR")?, tool_dir("CUSTOS_BROWSER_DIR")?);
        let scratch = Scratch::new(name);
        let cli = Cli::new(scratch.path().join("absent.toml"), scratch.path());
        Some(Self { scratch, cli, python, drivers })
    }

    pub(super) fn path(&self, name: &str) -> String {
        self.scratch.path().join(name).display().to_string()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    pub(super) fn script(&self, args: &[&str]) -> Output {
        let mut python = Command::new(self.python.join("python"));
        python.arg(in_repository("docs/verifiers/verify.py")).args(args);
        python.args(["--keys", &self.path("keys")]).output().expect("python starts")
    }

    /// Changes `data/` in a copy of the package, and recomputes its manifests.
    pub(super) fn forge(&self, name: &str, change: impl FnOnce(&Path)) -> String {
        let root = self.scratch.path().join(name);
        copy_dir(&self.scratch.path().join("package"), &root);
        change(&root.join("data"));
        for (manifest, is_data) in [(bag::MANIFEST, true), (bag::TAG_MANIFEST, false)] {
            let mut paths = Directory(&root).list().expect("listed");
            paths.retain(|it| it.starts_with("data/") == is_data && it != manifest);
            paths.sort();
            let hash = |it: &String| Sha256::digest(fs::read(root.join(it)).expect("read")).into();
            let hashes = Vec::from_iter(paths.iter().map(hash));
            let lines = bag::format_manifest(paths.iter().map(String::as_str).zip(&hashes));
            fs::write(root.join(manifest), lines).expect("written");
        }
        self.path(name)
    }

    /// Expects all verifiers to accept or reject each package with these words. Returns the pages.
    pub(super) fn expect(
        &self,
        witness: Option<&str>,
        rows: &[(String, Result<&str, &str>)],
    ) -> Value {
        let (keys, mut node) = (self.path("keys"), Command::new("node"));
        node.arg(in_repository("tests/console/reports.mjs")).arg(&self.drivers);
        node.args([&keys, witness.unwrap_or_default()]).args(rows.iter().map(|it| &it.0));
        let output = node.output().expect("node starts");
        assert!(output.status.success(), "{output:?}");
        let pages: Value = serde_json::from_slice(&output.stdout).expect("JSON");
        for (at, (package, expected)) in rows.iter().enumerate() {
            let mut args = vec![package.as_str()];
            args.extend(witness.into_iter().flat_map(|key| ["--witness", key]));
            let first = self.cli.run([&["verify", "--keys", &keys], &args[..]].concat());
            let second = self.script(&args);
            let verdicts = (first.exit_code, second.status.code(), text(&pages[at], "state"));
            let (wanted, words) = match expected {
                Ok(words) => ((Some(0), Some(0), "valid"), words),
                Err(words) => ((Some(5), Some(1), "invalid"), words),
            };
            let outputs = [[first.stdout, first.stderr.into()], [second.stdout, second.stderr]];
            let [first, second] = outputs.map(|it| String::from_utf8(it.concat()).expect("UTF-8"));
            let said = [&first, &second, text(&pages[at], "english")];
            assert_eq!(verdicts, wanted, "{package}: {said:#?}");
            assert!(said.iter().all(|it| it.contains(words)), "{package}: {words}: {said:#?}");
        }
        pages
    }
}

/// Runs a program whose arguments have no spaces, and returns its output.
pub(super) fn tool(dir: &Path, line: &str) -> Vec<u8> {
    let (program, args) = line.split_once(' ').expect("arguments");
    let output = Command::new(program).args(args.split(' ')).current_dir(dir).output().expect(line);
    assert!(output.status.success(), "{line}: {output:?}");
    output.stdout
}
