//! Signed requests in plain words. The approval page has the same words and their order, so that a
//! person reads the same there and in the console.

use std::sync::LazyLock;

use custos_core::media::UtcOffset;
use custos_texts::Language;
use serde_json::Value;

use crate::page::Page;

static WORDS: LazyLock<Value> = LazyLock::new(|| {
    let page = include_str!("../../../docs/verifiers/approve.html");
    let words = page.split_once("id=\"words\">").and_then(|it| it.1.split_once("</script>"));
    serde_json::from_str(words.expect("the page has its words").0).expect("they are JSON")
});

/// Members that tell a person nothing.
const TECHNICAL: [&str; 5] = ["command", "etag", "blake3", "code_key", "invitation"];

/// The ledger puts this in place of the reasons in a record that is classified above its reader.
pub(crate) const WITHHELD: &str = "(classified)";

/// Replaces the IDs of the people and units that a request refers to with their names.
pub(crate) fn with_names(page: &Page, mut value: Value) -> Value {
    for (name, member) in value.as_object_mut().into_iter().flatten() {
        *member = match (name.as_str(), member.take()) {
            ("org_unit" | "parent", Value::String(id)) => page.unit(id).into(),
            ("holder" | "placed_by" | "integration", Value::String(id)) => page.person(id).into(),
            ("officer", Value::String(number)) => page.officers(&[number]).into(),
            ("person", mut person @ Value::Object(_)) => {
                person["user_name"] = person["id"].take();
                person["full_name"] = person["title"].take();
                with_names(page, person)
            }
            ("unit_quotas", Value::Array(mut quotas)) => {
                quotas.iter_mut().for_each(|it| it["org_unit"] = it["id"].take());
                quotas.into_iter().map(|it| with_names(page, it)).collect()
            }
            (_, other) => with_names(page, other),
        };
    }
    value
}

/// Removes the rows that two values share from their lists, so that a deleted row shifts no other.
fn drop_shared_rows(new: &mut Value, old: &mut Value) {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            for (name, member) in new {
                old.get_mut(name).into_iter().for_each(|old| drop_shared_rows(member, old));
            }
        }
        (Value::Array(new), Value::Array(old)) => new.retain(|row| {
            let shared = old.iter().position(|it| row.is_object() && it == row);
            shared.map(|at| old.remove(at)).is_none()
        }),
        _ => {}
    }
}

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
        let separator = if table == "reasons" { ' ' } else { '_' };
        let id = format!("signed-{table}-{}", name.replace(separator, "-"));
        self.0.has(&id).then(|| self.0.t(&id))
    }

    fn word(self, table: &str, name: &str) -> String {
        self.find(table, name).unwrap_or(name).to_owned()
    }

    pub(crate) fn label(self, member: &str) -> String {
        self.word("fields", member)
    }

    /// Returns whether a line has an ID, which is the same in all languages.
    pub(crate) fn has_id(self, line: &Line) -> bool {
        ["id", "user_name", "station", "key"].iter().any(|it| self.label(it) == line.label)
    }

    /// Describes only the values in which an object differs from an earlier one.
    pub(crate) fn changes(self, mut new: Value, mut old: Value) -> Vec<Line> {
        drop_shared_rows(&mut new, &mut old);
        self.lines(&new, &old).into_iter().filter(|it| it.before.is_some()).collect()
    }

    pub(crate) fn title(self, command: &str) -> String {
        self.word("commands", command)
    }

    /// Returns `None` for a command that nobody signs.
    pub(crate) fn known_title(self, command: &str) -> Option<&'static str> {
        self.find("commands", command)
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
                    lines.extend(items.iter().map(|it| (label.clone(), self.text(name, it))));
                }
                _ => lines.push((label, self.text(name, value))),
            }
        }
        lines
    }

    pub(crate) fn text(self, name: &str, value: &Value) -> String {
        let [comma, colon, semicolon] =
            ["list-separator", "label-separator", "clause-separator"].map(|id| self.0.t(id));
        match value {
            Value::Array(items) => {
                Vec::from_iter(items.iter().map(|it| self.text(name, it))).join(comma)
            }
            Value::Object(_) => {
                let member = |(name, it)| self.word("fields", name) + colon + &self.text(name, it);
                Vec::from_iter(members(value).map(member)).join(semicolon)
            }
            Value::String(text) if text == WITHHELD => self.0.t("reason-withheld").to_owned(),
            Value::String(text) if is_listed("choices", name) => self.word("values", text),
            // The approval page asks for the key, and must get it from its holder.
            Value::String(text) if name == "key" => text.chars().take(15).chain(['…']).collect(),
            Value::String(text) if name == "reason" => self.word("reasons", text),
            Value::String(text) => text.clone(),
            Value::Number(it) if name == "utc_offset_minutes" => {
                UtcOffset(it.as_i64().unwrap_or(0) as i32).to_string()
            }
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
    shown.sort_by_key(|(name, _)| match *name {
        "full_name" | "name" => 0,
        "user_name" => 1,
        _ => position("first", name).unwrap_or(usize::MAX),
    });
    shown.into_iter()
}

#[cfg(test)]
mod tests {
    use custos_core::records::{PolicySettings, RecordsPolicy};
    use serde_json::json;

    use super::*;

    fn chinese() -> Wording {
        Wording(Language::first_of("zh"))
    }

    #[test]
    fn the_approval_page_has_the_same_words() {
        // For these, the console has the labels of its forms.
        let own = ["id", "clearance", "utc_offset_minutes", "mib_per_day"];
        for table in ["commands", "warnings", "fields", "values"] {
            for (name, words) in WORDS[table].as_object().expect("a table") {
                let found = [Wording(Language::ENGLISH), chinese()].map(|it| it.find(table, name));
                assert!(json!(found) == *words || own.contains(&&**name), "{name}: {found:?}");
            }
        }
    }

    /// A test of the ledger keeps that table of the manual complete.
    #[test]
    fn every_signed_command_and_its_members_have_words() {
        let manual = include_str!("../../../docs/reference/records.md");
        let section = manual.split("\n## ").find(|it| it.starts_with("Signed commands"));
        let rows = section.expect("the section").lines().filter(|it| it.starts_with("| `"));
        let rows: Vec<_> = rows.filter_map(|it| it.split('|').nth(2)).collect();
        assert!(rows.len() > 30);
        let names = rows.iter().flat_map(|it| it.split('`').skip(1).step_by(2).enumerate());
        let table = |at| if at == 0 { "commands" } else { "fields" };
        let missing: Vec<_> = names.filter(|it| WORDS[table(it.0)][it.1].is_null()).collect();
        assert_eq!(missing, [], "add them to docs/verifiers/approve.html");
    }

    #[test]
    fn the_policy_has_chinese_words() {
        let policy = RecordsPolicy::standard();
        let request = json!({ "policy": policy, "settings": PolicySettings::standard() });
        let lines =
            chinese().lines(&request, &Value::Null).into_iter().map(|it| it.label + &it.text);
        let english: Vec<_> =
            lines.filter(|it| it.contains(|c: char| c.is_ascii_lowercase())).collect();
        assert!(english.is_empty(), "{english:#?}");
    }

    #[test]
    fn changed_added_and_removed_values_are_marked() {
        let old =
            json!({ "person": { "id": "auditor", "role": "officer", "certificate_no": "7" } });
        let new = json!({ "person": { "id": "auditor", "role": "auditor", "title": "李娜" } });
        let lines = chinese().lines(&new, &old);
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
