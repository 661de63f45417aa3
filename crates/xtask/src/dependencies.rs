//! Checks the licences of linked packages, and rejects banned and duplicate ones.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, Result, bail};

use crate::workspace::Workspace;
use crate::{build, process, spdx};

/// Licences that are compatible with Apache-2.0 without further obligations.
const LICENCES: [&str; 10] = [
    "0BSD",
    "Apache-2.0",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "BSL-1.0",
    "CC0-1.0",
    "ISC",
    "MIT",
    "Unicode-3.0",
    "Zlib",
];

/// Packages that must have one version, because types of different versions are incompatible.
const ONE_COPY: [&str; 9] =
    ["tonic", "prost", "hyper", "http", "rustls", "tokio", "opentelemetry", "openraft", "rocksdb"];

const INSTEAD_OF_RING: &str = "use aws-lc-rs for cryptography";

/// Packages that must not be linked, with the reason.
const BANNED: [(&str, &str); 4] = [
    ("ring", INSTEAD_OF_RING),
    ("openssl-sys", "use rustls with aws-lc-rs for TLS"),
    ("native-tls", "use rustls with aws-lc-rs for TLS"),
    ("madsim", "needs patched versions of tonic and tokio"),
];

/// A linked package.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Package {
    name: String,
    version: String,
    licence: String,
}

/// Checks every package that is built for this system.
///
/// # Errors
/// Lists invalid packages. Fails if `Cargo.lock` is outdated.
pub(crate) fn check(workspace: &Workspace) -> Result<()> {
    let mut wrong = problems(&linked(workspace, &[])?)?;
    // The kernels, and nothing else, may use the AES-GCM of ring (ADR 42).
    if linked(workspace, &["--prune=custos-kernels", "--exclude=custos-kernels"])?
        .iter()
        .all(|package| package.name != "ring")
    {
        wrong.retain(|problem| !problem.ends_with(INSTEAD_OF_RING));
    }
    if !wrong.is_empty() {
        bail!("invalid dependencies:\n  {}", wrong.join("\n  "));
    }
    let text =
        std::fs::read_to_string(workspace.root.join("LICENSE")).context("cannot read LICENSE")?;
    if !text.contains("Apache License") || !text.contains("Version 2.0") {
        bail!("LICENSE is not the Apache License 2.0");
    }
    Ok(())
}

/// Asks cargo, because `Cargo.lock` also lists optional packages that are not enabled.
fn linked(workspace: &Workspace, options: &[&str]) -> Result<BTreeSet<Package>> {
    let mut cargo = build::cargo(workspace);
    cargo.args(["tree", "--locked", "--workspace", "--edges=normal,build,dev", "--prefix=none"]);
    parse(&process::stdout_of(cargo.arg("--format={p}|{l}").args(options))?)
}

fn parse(listing: &str) -> Result<BTreeSet<Package>> {
    let lines = listing.lines().filter(|line| !line.trim().is_empty());
    lines
        .map(|line| {
            let (package, licence) =
                line.rsplit_once('|').with_context(|| format!("cannot read `{line}`"))?;
            let mut words = package.split_whitespace();
            let name = words.next().with_context(|| format!("cannot read `{line}`"))?;
            let version = words.next().with_context(|| format!("cannot read `{line}`"))?;
            // Cargo marks repeated packages.
            let licence = licence.trim_end_matches("(*)").trim();
            Ok(Package { name: name.into(), version: version.into(), licence: licence.into() })
        })
        .collect()
}

fn problems(packages: &BTreeSet<Package>) -> Result<Vec<String>> {
    let mut wrong = Vec::new();
    let mut versions: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for package in packages {
        let Package { name, version, licence } = package;
        versions.entry(name).or_default().push(version);
        let satisfied = spdx::is_satisfied(licence, &|one| LICENCES.contains(&one))
            .with_context(|| format!("licence of {name} {version}"))?;
        if !satisfied {
            wrong.push(format!("{name} {version}: licence `{licence}` is not allowed"));
        }
        if let Some((_, why)) = BANNED.iter().find(|(banned, _)| banned == name) {
            wrong.push(format!("{name} {version}: {why}"));
        }
    }
    for name in ONE_COPY {
        if let Some(copies) = versions.get(name).filter(|copies| copies.len() > 1) {
            wrong.push(format!("{name} has several versions: {}", copies.join(", ")));
        }
    }
    Ok(wrong)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn banned_duplicate_and_unlicensed_packages_are_listed() {
        for (listing, expected) in [
            (
                "custos-core v0.1.0 (/src/crates/core)|Apache-2.0\ntonic v0.14.9|MIT\n\n\
                 tonic v0.14.9|MIT (*)\nsyn v2.0.1 (proc-macro)|MIT OR Apache-2.0\n\
                 syn v3.0.1|MIT OR Apache-2.0\n",
                vec![],
            ),
            (
                "tonic v0.13.0|MIT\ntonic v0.14.9|MIT",
                vec!["tonic has several versions: v0.13.0, v0.14.9"],
            ),
            (
                "ring v0.17.0|Apache-2.0 AND ISC",
                vec!["ring v0.17.0: use aws-lc-rs for cryptography"],
            ),
            (
                "copyleft v1.0.0|AGPL-3.0-only",
                vec!["copyleft v1.0.0: licence `AGPL-3.0-only` is not allowed"],
            ),
        ] {
            assert_eq!(problems(&parse(listing).unwrap()).unwrap(), expected);
        }
    }
}
