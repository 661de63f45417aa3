//! Signed requests in plain words. The words come from the approval page, so that a person reads the
//! same there and in the console.

use std::sync::LazyLock;

use serde_json::Value;

use crate::language::Language;

static WORDS: LazyLock<Value> = LazyLock::new(|| {
    let page = include_str!("../../../docs/verifiers/approve.html");
    let words = page.split_once("id=\"words\">").and_then(|it| it.1.split_once("</script>"));
    serde_json::from_str(words.expect("the page has its words").0).expect("they are JSON")
});

/// Members that tell a person nothing.
const TECHNICAL: [&str; 5] = ["command", "etag", "blake3", "code_key", "invitation"];

/// One value of a request.
pub(crate) struct Line {
    pub(crate) label: String,
    pub(crate) text: String,
    /// The current value, if the request changes it.
    pub(crate) before: Option<String>,
}

#[derive(Clone, Copy)]
pub(crate) struct Wording(pub(crate) Language);

impl Wording {
    fn find(self, table: &str, name: &str) -> Option<&'static str> {
        WORDS[table][name][self.0.choose(0, 1)].as_str()
    }

    fn word(self, table: &str, name: &str) -> String {
        self.find(table, name).unwrap_or(name).to_owned()
    }

    pub(crate) fn title(self, command: &str) -> String {
        self.word("commands", command)
    }

    /// Says what an approver must check or know.
    pub(crate) fn warning(self, command: &str) -> Option<&'static str> {
        self.find("warnings", command)
    }

    /// Describes an object. `before` has the same form, or is null.
    pub(crate) fn lines(self, object: &Value, before: &Value) -> Vec<Line> {
        let [new, mut old] = [object, before].map(|it| self.flatten("", it));
        let none = self.word("values", "null");
        let mut lines = Vec::new();
        for (label, text) in new {
            let was = old.iter().position(|it| it.0 == label).map(|at| old.remove(at).1);
            let was = was.or_else(|| before.is_object().then(|| none.clone()));
            lines.push(Line { before: was.filter(|it| *it != text), label, text });
        }
        let removed = |(label, was)| Line { label, text: none.clone(), before: Some(was) };
        lines.extend(old.into_iter().map(removed));
        lines
    }

    fn flatten(self, prefix: &str, object: &Value) -> Vec<(String, String)> {
        let mut lines = Vec::new();
        for (name, value) in members(object) {
            let label = format!("{prefix}{}", self.word("fields", name));
            match value {
                Value::Object(_) if is_listed("records", name) => {
                    lines.extend(self.flatten(prefix, value))
                }
                Value::Object(_) => lines.extend(self.flatten(&format!("{label} · "), value)),
                Value::Array(items) if items.iter().any(Value::is_object) => {
                    let numbered = items.iter().zip(1..);
                    lines.extend(
                        numbered.map(|(it, at)| (format!("{label} {at}"), self.text(name, it))),
                    );
                }
                _ => lines.push((label, self.text(name, value))),
            }
        }
        lines
    }

    fn text(self, name: &str, value: &Value) -> String {
        let [comma, colon, semicolon] = self.0.choose([", ", ": ", "; "], ["、", "：", "；"]);
        match value {
            Value::Array(items) => {
                Vec::from_iter(items.iter().map(|it| self.text(name, it))).join(comma)
            }
            Value::Object(_) => {
                let member = |(name, it)| self.word("fields", name) + colon + &self.text(name, it);
                Vec::from_iter(members(value).map(member)).join(semicolon)
            }
            Value::String(text) if is_listed("choices", name) => self.word("values", text),
            // The approval page asks for the key, and must get it from its holder.
            Value::String(text) if name == "key" => text.chars().take(15).chain(['…']).collect(),
            Value::String(text) => text.clone(),
            _ => self.word("values", &value.to_string()),
        }
    }
}

fn position(list: &str, name: &str) -> Option<usize> {
    WORDS[list].as_array()?.iter().position(|it| it == name)
}

fn is_listed(list: &str, name: &str) -> bool {
    position(list, name).is_some()
}

/// Returns the members that say something, the most telling first.
fn members(object: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let all = object.as_object().into_iter().flatten().map(|(name, it)| (name.as_str(), it));
    let is_empty = |it: &Value| it.is_null() || it.as_array().is_some_and(Vec::is_empty);
    let mut shown: Vec<_> =
        all.filter(|it| !TECHNICAL.contains(&it.0) && !is_empty(it.1)).collect();
    shown.sort_by_key(|it| position("first", it.0).unwrap_or(usize::MAX));
    shown.into_iter()
}

#[cfg(test)]
mod tests {
    use custos_core::records::{PolicySettings, RecordsPolicy};
    use serde_json::json;

    use super::*;

    const CHINESE: Wording = Wording(Language::Chinese);

    /// A test of the ledger keeps that table of the manual complete.
    #[test]
    fn every_signed_command_and_its_members_have_words() {
        let manual = include_str!("../../../docs/records.md");
        let section = manual.split("\n## ").find(|it| it.starts_with("Signed commands"));
        let rows = section.expect("the section").lines().filter(|it| it.starts_with("| `"));
        let rows: Vec<_> = rows.filter_map(|it| it.split('|').nth(2)).collect();
        assert!(rows.len() > 30);
        let names = rows.iter().flat_map(|it| it.split('`').skip(1).step_by(2).enumerate());
        let table = |at| if at == 0 { "commands" } else { "fields" };
        let missing: Vec<_> =
            names.filter(|it| CHINESE.find(table(it.0), it.1).is_none()).collect();
        assert_eq!(missing, [], "add them to docs/verifiers/approve.html");
    }

    #[test]
    fn the_policy_has_chinese_words() {
        let mut policy = RecordsPolicy::standard();
        policy.supervision.sample_weights.iter_mut().for_each(|it| it.reason.clear());
        let request = json!({ "policy": policy, "settings": PolicySettings::standard() });
        let lines = CHINESE.lines(&request, &Value::Null).into_iter().map(|it| it.label + &it.text);
        let english: Vec<_> =
            lines.filter(|it| it.contains(|c: char| c.is_ascii_lowercase())).collect();
        assert!(english.is_empty(), "{english:#?}");
    }

    #[test]
    fn changed_added_and_removed_values_are_marked() {
        let old =
            json!({ "person": { "id": "auditor", "role": "officer", "certificate_no": "7" } });
        let new = json!({ "person": { "id": "auditor", "role": "auditor", "title": "李娜" } });
        let lines = CHINESE.lines(&new, &old);
        assert_eq!(
            Vec::from_iter(lines.iter().map(|it| (&*it.text, it.before.as_deref()))),
            [
                ("李娜", Some("无")),
                ("auditor", None),
                ("审计员", Some("执法人员")),
                ("无", Some("7"))
            ]
        );
    }
}
