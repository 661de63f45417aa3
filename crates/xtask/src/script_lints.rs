//! Lints Python, JavaScript and shell files, and checks the types of those that are not tests.
//! The scripts in `browsers/` hold pages to the oldest supported browsers.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::thread;

use anyhow::{Context, Result, ensure};

use crate::build::show_and_run;
use crate::workspace::Workspace;
use crate::{console, process, tools};

const EXEMPT_FILE: &str = ".config/lint-exempt.txt";
const PYTHON_PACKAGES: [&str; 2] = ["ruff==0.17.8", "mypy==2.5.0"];
const NODE_PACKAGES: [&str; 10] = [
    "eslint@9.39.5",
    "@eslint/js@9.39.5",
    "globals@17.15.1",
    "typescript@5.9.3",
    "@types/node@20.19.0",
    "@mdn/browser-compat-data@8.1.9",
    "css-tree@3.2.1",
    // These make the library in `verify.html`. After a change, run `cargo xtask verifier`.
    "@noble/curves@2.5.1",
    "@noble/hashes@2.5.1",
    "esbuild@0.28.2",
];
const CONDA_PACKAGES: [&str; 1] = ["shellcheck=0.11.0"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Language {
    Python,
    JavaScript,
    Shell,
}

/// Runs each tool on the files that are not exempt, whether they are committed or not.
///
/// # Errors
/// Names the tools that have found something.
pub(crate) fn check(workspace: &Workspace) -> Result<()> {
    let scripts = scripts(&workspace.root)?;
    let mut failed = Vec::new();
    let mut run = |program: PathBuf, options: &[&str], language, covers: &dyn Fn(&Path) -> bool| {
        let files = scripts.iter().filter(|(file, it)| *it == language && covers(file));
        let files: Vec<_> = files.map(|(file, _)| file).collect();
        let name = program.file_name().unwrap_or_default().display().to_string();
        let mut command = Command::new(&program);
        command.current_dir(&workspace.root).args(options).args(&files);
        command.env("NODE_PATH", program.with_file_name(".."));
        command.env("MYPY_CACHE_DIR", workspace.tools().join("mypy-cache"));
        if files.is_empty() {
            console::say(&format!("{name} has no file to check"));
        } else if show_and_run(&mut command).is_err() {
            failed.push(name);
        }
    };
    if let Some(dir) = tools::from_pip(workspace, "python-lints", &PYTHON_PACKAGES)? {
        let ruff = ["check", "--no-cache", "--config", ".config/ruff.toml"];
        run(dir.join("ruff"), &ruff, Language::Python, &|_| true);
        // New code may import exempt files, and packages that are not installed here.
        let mypy = ["--strict", "--follow-imports=silent", "--ignore-missing-imports"];
        // Files in different folders can have one name, which a single run of mypy rejects.
        let sources = scripts.iter().filter(|(it, of)| *of == Language::Python && is_source(it));
        for folder in sources.map(|(file, _)| file.parent()).collect::<BTreeSet<_>>() {
            run(dir.join("mypy"), &mypy, Language::Python, &|file| file.parent() == folder);
        }
    }
    if let Some(dir) = tools::from_conda(workspace, "shell-lints", &CONDA_PACKAGES)? {
        run(dir.join("shellcheck"), &["--external-sources"], Language::Shell, &|_| true);
    }
    if let Some(dir) = tools::from_npm(workspace, "node-lints", &NODE_PACKAGES)? {
        let programs = dir.join("node_modules/.bin");
        let eslint = ["--max-warnings=0", "--config", ".config/eslint.config.cjs"];
        run(programs.join("eslint"), &eslint, Language::JavaScript, &|_| true);
        let sources =
            scripts.iter().filter(|(it, of)| *of == Language::JavaScript && is_source(it));
        let sources: Vec<_> = sources.map(|(file, _)| file.as_path()).collect();
        // Each of the two keeps one core busy for some seconds.
        let (has_passed, faulty) = thread::scope(|scope| {
            let browsers = scope.spawn(|| check_browsers(&workspace.root, &dir));
            (check_javascript_types(&workspace.root, &dir, &sources), browsers.join())
        });
        failed.extend((!has_passed?).then(|| "tsc".to_owned()));
        failed.extend(faulty.expect("the checks do not panic"));
    }
    failed.dedup();
    ensure!(failed.is_empty(), "{} found faults", failed.join(", "));
    Ok(())
}

/// Writes the pinned library for Ed25519 into `verify.html`.
///
/// # Errors
/// The library cannot be installed or bundled.
pub(crate) fn update_verifier(workspace: &Workspace) -> Result<()> {
    let dir = tools::from_npm(workspace, "node-lints", &NODE_PACKAGES)?;
    let dir = dir.context("npm could not install the library")?;
    show_and_run(browser_script(&workspace.root, &dir, "library.mjs").arg("--write"))
}

/// Returns the checks that have found something.
fn check_browsers(root: &Path, tools: &Path) -> Vec<String> {
    let fails = |name: &&str| show_and_run(&mut browser_script(root, tools, name)).is_err();
    ["check.mjs", "library.mjs"]
        .into_iter()
        .filter(fails)
        .map(|it| format!("browsers/{it}"))
        .collect()
}

fn browser_script(root: &Path, tools: &Path, name: &str) -> Command {
    let mut node = Command::new("node");
    node.current_dir(root).env("NODE_PATH", tools.join("node_modules"));
    node.arg(Path::new("crates/xtask/browsers").join(name));
    node
}

/// Returns whether `sources` pass. `tsc` also reports on the exempt files that they import, and
/// those lines are dropped.
fn check_javascript_types(root: &Path, tools: &Path, sources: &[&Path]) -> Result<bool> {
    if sources.is_empty() {
        console::say("tsc has no file to check");
        return Ok(true);
    }
    let mut tsc = Command::new(tools.join("node_modules/.bin/tsc"));
    tsc.current_dir(root).args([
        "--allowJs",
        "--checkJs",
        "--noEmit",
        "--strict",
        "--skipLibCheck",
    ]);
    tsc.args(["--target", "es2022", "--module", "preserve", "--moduleDetection", "force"]);
    tsc.arg("--typeRoots").arg(tools.join("node_modules/@types")).args(sources);
    console::command(&process::shown(&tsc));
    let (output, exempt) = (tsc.output()?, fs::read_to_string(root.join(EXEMPT_FILE))?);
    let report = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success() || !report.is_empty(), "tsc ended with {}", output.status);
    let is_exempt = |line: &str| exempt.lines().any(|it| line.split('(').next() == Some(it));
    let faults: Vec<_> =
        report.lines().filter(|it| !it.starts_with(' ') && !is_exempt(it)).collect();
    faults.iter().for_each(|it| console::say(it));
    Ok(faults.is_empty())
}

fn scripts(root: &Path) -> Result<Vec<(PathBuf, Language)>> {
    let exempt = fs::read_to_string(root.join(EXEMPT_FILE))?;
    let mut git = Command::new("git");
    git.args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"]).current_dir(root);
    let listed = process::stdout_of(&mut git)?;
    let names = listed.split_terminator('\0').filter(|name| exempt.lines().all(|it| it != *name));
    let script = |name: &str| {
        // A file can be deleted in the working tree.
        let mut start = Vec::new();
        File::open(root.join(name)).ok()?.take(80).read_to_end(&mut start).ok()?;
        Some((name.into(), language(name.as_ref(), &String::from_utf8_lossy(&start))?))
    };
    Ok(names.filter_map(script).collect())
}

/// Decides by the extension, or else by the interpreter in the first line.
fn language(file: &Path, start: &str) -> Option<Language> {
    let interpreter = start
        .lines()
        .next()
        .filter(|it| it.starts_with("#!/") || it.starts_with("#! /"))
        .unwrap_or_default();
    let extension = file.extension().and_then(|it| it.to_str());
    extension.into_iter().chain(interpreter.split(['/', ' '])).find_map(|word| match word {
        "py" | "python" | "python3" => Some(Language::Python),
        "js" | "mjs" | "cjs" | "node" => Some(Language::JavaScript),
        "sh" | "bash" => Some(Language::Shell),
        _ => None,
    })
}

/// Tests and the settings of tools need no type annotations.
fn is_source(file: &Path) -> bool {
    file.iter().all(|part| part != "tests" && part != ".config")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_recognized_by_extension_or_interpreter() {
        for (file, start, expected) in [
            ("a/b.py", "", Some(Language::Python)),
            ("b.mjs", "", Some(Language::JavaScript)),
            ("deploy/postinst", "#!/bin/sh -e\n", Some(Language::Shell)),
            ("run", "#!/usr/bin/env python3\n", Some(Language::Python)),
            ("run", "#! /usr/bin/env python\n", Some(Language::Python)),
            ("custos.postinst", "#!/bin/sh\n", Some(Language::Shell)),
            ("LICENSE", "sh", None),
            ("lib.rs", "#![allow(sh)]", None),
        ] {
            assert_eq!(language(file.as_ref(), start), expected, "{file}");
        }
    }

    #[test]
    fn new_tests_are_linted_without_types_and_exempt_files_not_at_all() {
        let scripts = scripts(Path::new("../..")).expect("listed");
        let has = |name: &str| scripts.iter().any(|(file, _)| file.ends_with(name));
        assert!(has("time_stamps.py") && has("verdicts.mjs") && !has("verify.py"));
        assert!(is_source("crates/console/assets/a.js".as_ref()));
        assert!(!is_source("crates/console/tests/a.js".as_ref()));
    }
}
