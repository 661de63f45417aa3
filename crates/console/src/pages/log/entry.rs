//! Entries of the custody log as people read them. `custos log show` has all parameters.

use custos_core::{
    CustodyEntry, CustodyEvent, ParameterKey as Key, RejectionCode, Role,
    derived::{DerivedKind, JobKind},
};
use custos_ledger::OWN_PURPOSES;
use custos_texts::{Language, text};

use crate::{
    advice,
    failure::sentences,
    page::Page,
    pages::{filing::attribution, redaction::words},
};

const PURPOSE_TEXTS: [&str; OWN_PURPOSES.len()] =
    ["entry-purpose-read-back", "entry-purpose-clip-index", "entry-purpose-reinspection"];

pub(crate) struct EntryRow {
    pub(crate) action: String,
    pub(crate) detail: String,
    pub(crate) by: String,
    pub(crate) role: String,
}

impl EntryRow {
    pub(crate) fn new(page: &Page, entry: &CustodyEntry) -> Self {
        let parameters = &entry.parameters.0;
        let actor = entry.actor.as_deref().unwrap_or_default();
        let role = actor.trim_end_matches(')').rsplit_once(" (").map_or("", |it| it.1);
        let (name, is_automatic) = (page.person(actor), role == Role::System.name());
        let texts = parameters.iter().filter(|it| matches!(it.0, Key::Purpose | Key::Reason));
        let record = entry.record.as_deref().and_then(|it| it.split_once('/'));
        let record = record.filter(|it| matches!(it.0, "grant" | "hold" | "disposition"));
        let mut parts: Vec<_> = record.iter().map(|it| it.1.to_owned()).collect();
        parts.extend(texts.filter_map(|(_, text)| match own_text(page, entry, text) {
            Some(known) => Some(known.to_owned()),
            // The parameters, which are one click away, still have it.
            None if is_automatic && page.language != Language::ENGLISH && text.is_ascii() => None,
            None => Some(text.clone()),
        }));
        parts.extend(parameters.iter().filter_map(|(key, value)| describe(page, *key, value)));
        let (action, detail) = (page.name(entry.event()), parts.join(" · "));
        let detail = words::of_entry(page, entry)
            .or_else(|| attribution::of_entry(page, entry))
            .unwrap_or(detail);

        let role = if is_automatic { String::new() } else { page.name(role) };
        let row = Self { action, detail, by: name.clone(), role };

        // The owner of a link is the actor of what others do with it.
        let recipient = parameters.iter().find(|it| it.0 == Key::Recipient);
        let role = text!(page.language, "entry-link-of", name);
        match (recipient, entry.action) {
            (Some((_, by)), CustodyEvent::Viewed) => Self { by: by.clone(), role, ..row },
            (Some(_), CustodyEvent::Rejected) => {
                let action = page.t("entry-wrong-code-entered").to_owned();
                Self { action, by: page.t("entry-unknown").to_owned(), role, ..row }
            }
            _ => row,
        }
    }
}

/// Translates a purpose or reason that Custos has written itself.
fn own_text(page: &Page, entry: &CustodyEntry, text: &str) -> Option<&'static str> {
    if let Some(at) = OWN_PURPOSES.iter().position(|it| it.0 == text) {
        // Before protocol 3, people could type these. A gateway needs neither a grant nor a link.
        let has_link = entry.parameters.0.iter().any(|it| it.0 == Key::Link);
        let is_own = entry.action == CustodyEvent::Viewed && entry.record.is_none() && !has_link;
        return is_own.then(|| page.t(PURPOSE_TEXTS[at]));
    }
    Some(match text {
        "not-confirmed" => page.t("entry-person-not-confirmed"),
        "invitation-ended" => page.t("entry-invitation-ended"),
        "server-added" => page.t("entry-server-added"),
        "expired" => page.t("entry-expired"),
        _ => return None,
    })
}

/// Leaves out texts and technical parameters.
fn describe(page: &Page, key: Key, value: &str) -> Option<String> {
    let label = match key {
        Key::Tag if value.contains(':') => return None,
        Key::Scope
        | Key::HoldReason
        | Key::Stage
        | Key::Classification
        | Key::CaseType
        | Key::Tag
        | Key::Opinion => {
            return Some(page.name(value));
        }
        Key::Kind
            if DerivedKind::from_name(value).is_some() || JobKind::from_name(value).is_some() =>
        {
            return Some(page.name(value));
        }
        Key::Case => "entry-case",
        Key::PreviousCase => "entry-previous-case",
        Key::Recipient => "entry-recipient",
        Key::Source if value.parse::<std::net::IpAddr>().is_ok() => "entry-source",
        Key::Code => {
            let id = advice::of_code(RejectionCode::from_name(value)?);
            return Some(sentences(page.t(id)).0.to_owned());
        }
        Key::Volume => return Some(page.volume(value)),
        Key::Major => return Some(page.t("entry-major-decision").to_owned()),
        Key::Medium => "entry-medium",
        _ => return None,
    };
    Some(text!(page.language, label, value))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_own_purposes_read_like_those_that_nobody_can_type() {
        let chinese = Language::first_of("zh");
        assert_eq!(PURPOSE_TEXTS.map(|id| (Language::ENGLISH.t(id), chinese.t(id))), OWN_PURPOSES);
    }
}
