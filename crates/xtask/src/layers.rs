//! Checks that dependencies between crates point down, and that crates of one layer are
//! independent.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, Result, bail};
use toml::{Table, Value};

/// The facade for programs outside Custos. Its types are frozen, so the product must not use them.
const SDK: &str = "custos-client";

/// Starts the names of the programs that are written against a release of the SDK.
const CONSUMER: &str = "custos-consumer";

/// Packages of each layer, lowest first, as in `ARCHITECTURE.md`.
const LAYERS: &[&[&str]] = &[
    &["custos-testkit"],
    &[
        "custos-core",
        "custos-fsutil",
        "custos-kernels",
        "custos-rocksdb",
        "custos-texts",
        "custos-verify",
    ],
    &[
        "custos-codec",
        "custos-decoder",
        "custos-media",
        "custos-models",
        "custos-terminal",
        "custos-transcript",
        "custos-wire",
    ],
    &["custos-ledger", "custos-redactor"],
    &["custos-ports", "custos-transport"],
    &[
        "custos-raftstore",
        "custos-shardstore",
        "custos-authority",
        "custos-objectstore",
        "custos-remote",
        "custos-repair",
        "custos-search",
        "custos-exchange",
    ],
    &[
        "custos-ledger-node",
        "custos-storage-node",
        "custos-gateway",
        "custos-gateway-client",
        "custos-backup",
        "custos-worker",
    ],
    &[SDK, "custos-console", "custos-station"],
    &["custos-server", "custos-cli", "custos-station-program", "custos-xtask"],
];

/// Packages that may import everything, and that no other package may import.
const ON_TOP: &[&str] = &["custos-tests", "custos-fuzz", "custos-bench"];

/// The dependencies of a package on other packages of the workspace.
#[derive(Debug)]
struct Manifest {
    package: String,
    imports: BTreeSet<String>,
}

/// Checks every package of the workspace.
///
/// # Errors
/// Lists invalid dependencies and packages without a layer.
pub(crate) fn check(root: &Path) -> Result<()> {
    let manifests = members(root)?;
    let wrong: Vec<String> = manifests.iter().flat_map(wrong_imports).collect();
    if !wrong.is_empty() {
        bail!("dependencies between layers are invalid:\n  {}", wrong.join("\n  "));
    }
    Ok(())
}

fn members(root: &Path) -> Result<Vec<Manifest>> {
    let workspace = read(&root.join("Cargo.toml"))?;
    let members = workspace
        .get("workspace")
        .and_then(|table| table.get("members"))
        .and_then(Value::as_array)
        .context("the root Cargo.toml has no [workspace] members")?;
    members
        .iter()
        .map(|member| {
            let folder = member.as_str().context("a workspace member is not text")?;
            let file = root.join(folder).join("Cargo.toml");
            parse(&read(&file)?).with_context(|| format!("in {}", file.display()))
        })
        .collect()
}

fn read(file: &Path) -> Result<Table> {
    let text = std::fs::read_to_string(file).with_context(|| format!("{}", file.display()))?;
    text.parse().with_context(|| format!("{} is not TOML", file.display()))
}

fn parse(manifest: &Table) -> Result<Manifest> {
    let package = manifest
        .get("package")
        .and_then(|package| package.get("name"))
        .and_then(Value::as_str)
        .context("no package name")?
        .to_owned();
    let mut imports = BTreeSet::new();
    collect_imports(manifest, &mut imports);
    let targets = manifest.get("target").and_then(Value::as_table);
    for target in targets.into_iter().flat_map(Table::values).filter_map(Value::as_table) {
        collect_imports(target, &mut imports);
    }
    Ok(Manifest { package, imports })
}

// Includes dependencies of tests: a test that needs more crates belongs in `tests/`.
fn collect_imports(table: &Table, imports: &mut BTreeSet<String>) {
    for section in ["dependencies", "build-dependencies", "dev-dependencies"] {
        for (key, value) in table.get(section).and_then(Value::as_table).into_iter().flatten() {
            let name = value.get("package").and_then(Value::as_str).unwrap_or(key);
            if name.starts_with("custos-") {
                imports.insert(name.to_owned());
            }
        }
    }
}

/// The helpers of tests are below layer 0.
fn layer_of(package: &str) -> Option<i32> {
    (-1..).zip(LAYERS).find(|(_, layer)| layer.contains(&package)).map(|(number, _)| number)
}

fn wrong_imports(manifest: &Manifest) -> Vec<String> {
    let from = &manifest.package;
    if from.starts_with(CONSUMER) {
        let others = manifest.imports.iter().filter(|to| *to != SDK);
        return others.map(|to| format!("{from} imports {to}; it may import only {SDK}")).collect();
    }
    if manifest.imports.contains(SDK) && from != "custos-tests" {
        return vec![format!("{from} imports {SDK}, which is frozen; use custos-gateway-client")];
    }
    if ON_TOP.contains(&from.as_str()) {
        return Vec::new();
    }
    let Some(own) = layer_of(from) else {
        return vec![format!("{from} has no layer; add it to crates/xtask/src/layers.rs")];
    };
    manifest
        .imports
        .iter()
        // A crate can depend on itself to enable a feature for its tests.
        .filter(|to| *to != from)
        .filter_map(|to| match layer_of(to) {
            Some(below) if below < own => None,
            Some(same) if same == own => {
                Some(format!("{from} imports {to}; both are in layer {own}"))
            }
            Some(above) => {
                Some(format!("{from} (layer {own}) imports {to} (layer {above}); this points up"))
            }
            None => Some(format!("{from} imports {to}; no product crate may import it")),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dependencies_point_down() {
        let imports = "dependencies.custos-core.workspace = true
            dependencies.custos-gateway.workspace = true
            dependencies.tonic = '1'";
        let sdk = "dependencies.custos-client.workspace = true";
        for (package, imports, expected) in [
            ("server", imports, ""),
            ("tests", "dependencies.custos-server.workspace = true", ""),
            // A crate can depend on itself to enable a feature for its tests.
            ("remote", "dev-dependencies.custos-remote.path = '.'", ""),
            ("core", "dependencies.custos-ports.workspace = true", "custos-ports (layer 3)"),
            ("wire", "build-dependencies.custos-codec.path = 'x'", "both are in layer 1"),
            ("client", "dependencies.x = { package = 'custos-server', path = 'x' }", "points up"),
            ("client", "target.'cfg(unix)'.dependencies.custos-server.path = 'x'", "points up"),
            ("client", "dev-dependencies.custos-server.workspace = true", "points up"),
            ("cli", "dev-dependencies.custos-tests.path = 'x'", "no product crate may import it"),
            ("cli", sdk, "is frozen"),
            ("bench", sdk, "is frozen"),
            ("tests", sdk, ""),
            ("consumer-0-2", sdk, ""),
            ("consumer-0-2", imports, "may import only custos-client"),
            ("client", "dependencies.custos-gateway-client.workspace = true", ""),
            ("new", "", "custos-new has no layer"),
        ] {
            let manifest = format!("package.name = 'custos-{package}'\n{imports}");
            let wrong = wrong_imports(&parse(&manifest.parse().unwrap()).unwrap()).join("\n");
            assert_eq!(wrong.is_empty(), expected.is_empty(), "{manifest}: {wrong}");
            assert!(wrong.contains(expected), "{manifest}: {wrong}");
        }
    }
}
