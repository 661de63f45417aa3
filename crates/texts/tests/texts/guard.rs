//! The rules for catalogues and their uses.

use crate::{
    Files,
    messages::{self, Messages, Names},
    uses::{self, Uses},
};

/// Strings in tables that only look like IDs.
const NO_IDS: &[&str] =
    &["case-state", "first-steps", "missing-program", "side-by-side", "sign-in"];

/// `catalogues` has the tag and the files of each language, English first.
pub(crate) fn faults(catalogues: &[(&str, Files)], sources: &Files) -> Vec<String> {
    let mut faults = Vec::new();
    let english = messages::parse(&catalogues[0].1, &mut faults);
    let used = english.values().flat_map(|it| it.references.clone()).collect();
    let topics = english.keys().filter_map(|id| topic(id)).map(str::to_owned).collect();
    let mut guard = Guard { english: &english, topics, used, faults };
    for (tag, files) in &catalogues[1..] {
        guard.translation(tag, files);
    }
    for (path, source) in sources {
        guard.source(path, source);
    }
    let unused = english.iter().filter(|(id, _)| !guard.used.contains(*id));
    guard.faults.extend(unused.map(|(id, message)| format!("{}: {id} is unused", message.path)));
    guard.faults
}

/// Returns the first word of a string that has the form of an ID.
fn topic(id: &str) -> Option<&str> {
    let is_word = |it: &str| !it.is_empty() && it.bytes().all(|it| it.is_ascii_alphanumeric());
    id.split('-').all(is_word).then_some(id.split_once('-')?.0)
}

struct Guard<'a> {
    english: &'a Messages,
    topics: Names,
    used: Names,
    faults: Vec<String>,
}

impl Guard<'_> {
    fn translation(&mut self, tag: &str, files: &Files) {
        let translated = messages::parse(files, &mut self.faults);
        let missing = self.english.keys().filter(|id| !translated.contains_key(*id));
        self.faults.extend(missing.map(|id| format!("{tag} lacks {id}")));
        for (id, message) in &translated {
            let path = &message.path;
            let Some(english) = self.english.get(id) else {
                self.faults.push(format!("{path}: English lacks {id}"));
                continue;
            };
            for name in english.shown.difference(&message.shown) {
                self.faults.push(format!("{path}: {id} lacks ${name}"));
            }
            for name in message.arguments.difference(&english.arguments) {
                self.faults.push(format!("{path}: {id} gets no ${name}"));
            }
        }
    }

    fn source(&mut self, path: &str, source: &str) {
        let has_han = |line: &&str| line.contains(|it| matches!(it, '\u{3400}'..='\u{9fff}'));
        if path.ends_with(".html")
            && let Some(line) = source.lines().find(has_han)
        {
            self.faults.push(format!("{path}: move this to the catalogues: {}", line.trim()));
        }
        let file = uses::of(path, source);
        for uses in &file {
            for (id, passed) in &uses.calls {
                self.call(path, id, |needed| needed == passed);
            }
            // A table without a call of its own serves another function of its file.
            let callers =
                if uses.open_calls.is_empty() { &file } else { std::slice::from_ref(uses) };
            let calls = Vec::from_iter(callers.iter().flat_map(|it| &it.open_calls));
            let is_passed =
                |needed: &Names| needed.is_empty() || calls.iter().any(|it| needed.is_subset(it));
            for id in self.table(uses) {
                self.call(path, id, is_passed);
            }
            for prefix in &uses.families {
                let family = self.english.iter().filter(|(id, _)| id.starts_with(prefix));
                let usable = family.filter(|(_, message)| is_passed(&message.arguments));
                self.used.extend(usable.map(|(id, _)| id.clone()));
            }
        }
    }

    /// Beside an ID or an open call, each string that looks like an ID must be one.
    fn table<'a>(&self, uses: &Uses<'a>) -> Vec<&'a str> {
        let is_table = !uses.open_calls.is_empty()
            || uses.literals.iter().any(|it| self.english.contains_key(*it));
        let is_id = |id: &&str| is_table && topic(id).is_some_and(|it| self.topics.contains(it));
        uses.literals.iter().copied().filter(is_id).filter(|it| !NO_IDS.contains(it)).collect()
    }

    fn call(&mut self, path: &str, id: &str, is_passed: impl Fn(&Names) -> bool) {
        self.used.insert(id.to_owned());
        match self.english.get(id).map(|it| &it.arguments) {
            Some(needed) if is_passed(needed) => {}
            Some(needed) => self.faults.push(format!("{path}: {id} takes {needed:?}")),
            None => self.faults.push(format!("{path}: {id} does not exist")),
        }
    }
}
