//! Lists the dependencies of the programs, and collects the texts of their licences.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use anyhow::{Context, Result};
use serde_json::Value;

use super::write_file;
use crate::workspace::Workspace;
use crate::{build, process};

/// The heading, and what the compilers add to the programs.
const FIRST_ROWS: &str = "name\tversion\tlicence\tsource
Rust standard library\t\tMIT OR Apache-2.0\thttps://github.com/rust-lang/rust
libstdc++\t\tGPL-3.0-or-later WITH GCC-exception-3.1\thttps://gcc.gnu.org
";
const NAMES: [&str; 5] = ["LICENSE", "LICENCE", "UNLICENSE", "NOTICE", "COPYRIGHT"];
/// Levels of folders that are searched, to reach the C libraries that a crate includes.
const DEPTH: usize = 3;

/// `packages` has the options of cargo that select the programs.
pub(crate) fn write(
    workspace: &Workspace,
    packages: &str,
    target: &str,
    directory: &Path,
) -> Result<()> {
    let cargo = |words: &str| process::stdout_of(build::cargo(workspace).args(words.split(' ')));
    let linked =
        cargo(&format!("tree --locked {packages} --target={target} --edges=normal --prefix=none"))?;
    let metadata =
        cargo(&format!("metadata --locked --format-version=1 --filter-platform={target}"))?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let (mut list, mut users) = (FIRST_ROWS.to_owned(), BTreeMap::<String, Vec<String>>::new());
    for package in metadata["packages"].as_array().context("cargo lists no packages")? {
        let [name, version, licence, source, manifest] =
            ["name", "version", "license", "repository", "manifest_path"]
                .map(|field| package[field].as_str().unwrap_or_default());
        let label = format!("{name} v{version}");
        let is_linked = linked.lines().any(|line| line.split(" (").next() == Some(&label));
        if is_linked && !package["source"].is_null() {
            writeln!(list, "{name}\t{version}\t{licence}\t{source}")?;
            for text in texts(&Path::new(manifest).with_file_name(""), DEPTH)? {
                users.entry(text).or_default().push(label.clone());
            }
        }
    }
    // Each library in the verifier has a comment with its row and its licence.
    let verifier = fs::read_to_string(workspace.root.join("docs/verifiers/verify.html"))?;
    let comments = verifier.split("/*! ").skip(1);
    for (row, text) in comments.filter_map(|it| it.split_once("\n*/")?.0.split_once('\n')) {
        let fields: Vec<_> = row.split(' ').collect();
        writeln!(list, "{}", fields.join("\t"))?;
        users.entry(text.to_owned()).or_default().push(fields[..2].join(" v"));
    }
    let mut notices = String::new();
    for (text, mut names) in users {
        names.dedup();
        writeln!(notices, "{}\nIncluded in {}:\n\n{text}\n", "=".repeat(80), names.join(", "))?;
    }
    write_file(&directory.join("dependencies.tsv"), list)?;
    write_file(&directory.join("dependency-licences.txt"), notices)
}

fn texts(directory: &Path, depth: usize) -> Result<Vec<String>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().to_uppercase());
        if path.is_dir() && depth > 0 {
            found.extend(texts(&path, depth - 1)?);
        } else if path.is_file() && NAMES.iter().any(|it| name.starts_with(it)) {
            found.push(String::from_utf8_lossy(&fs::read(path)?).trim_end().to_owned());
        }
    }
    Ok(found)
}
