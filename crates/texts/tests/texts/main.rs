//! Checks the catalogues against each other, and against the source of the workspace.

mod glossary;
mod guard;
mod language;
mod messages;
mod planted;
mod tokens;
mod uses;

use std::{
    collections::BTreeMap,
    fmt::Display,
    fs,
    path::{Path, PathBuf},
};

use custos_texts::Language;

/// Contents by their path in the workspace.
type Files = BTreeMap<String, String>;

fn in_workspace(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

fn read(path: &str) -> String {
    fs::read_to_string(in_workspace(path)).expect(path).replace("\r\n", "\n")
}

fn children(folder: &str) -> Vec<String> {
    let entries = fs::read_dir(in_workspace(folder)).into_iter().flatten();
    entries.map(|it| format!("{folder}/{}", it.expect(folder).file_name().display())).collect()
}

fn files(path: &str, extension: &str) -> Files {
    match path.ends_with(extension) {
        true => Files::from([(path.to_owned(), read(path))]),
        false => children(path).iter().flat_map(|it| files(it, extension)).collect(),
    }
}

fn catalogue(language: Language) -> Files {
    files(&format!("crates/texts/locales/{}", language.tag()), ".ftl")
}

#[test]
fn the_catalogues_have_exactly_the_texts_that_the_source_needs() {
    // `core` names the texts of alarms, but does not format them.
    let mut sources = files("crates/core/src/health/kinds.rs", ".rs");
    for folder in children("crates") {
        let manifest = fs::read_to_string(in_workspace(&folder).join("Cargo.toml"));
        if manifest.is_ok_and(|it| it.contains("custos-texts")) {
            sources.extend(files(&format!("{folder}/src"), ".rs"));
        }
        sources.extend(files(&format!("{folder}/templates"), ".html"));
    }
    let catalogues = Vec::from_iter(Language::all().map(|it| (it.tag(), catalogue(it))));
    let faults = guard::faults(&catalogues, &sources);
    assert!(faults.is_empty(), "see docs/internals/texts.md\n{}", faults.join("\n"));
}

#[test]
fn each_text_is_compiled_in_and_can_be_formatted() {
    for language in Language::all() {
        for (id, message) in messages::parse(&catalogue(language), &mut Vec::new()) {
            for count in [0, 1, 2, 5] {
                let values = message.arguments.iter().map(|it| (&**it, &count as &dyn Display));
                assert_ne!(language.format(&id, &Vec::from_iter(values)), id);
            }
        }
    }
}
