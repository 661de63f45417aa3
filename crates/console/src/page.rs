//! What all templates use: language, viewer, and the formats of values.

use std::{
    borrow::Borrow,
    fmt::{self, Display},
    sync::Arc,
};

use askama::{Template, filters::Safe};
use axum::{
    http::{HeaderMap, header::ACCEPT_LANGUAGE},
    response::{Html, IntoResponse, Response},
};
use custos_core::{
    LogIndex, Role, Rule, Timestamp,
    media::Position,
    records::{DoubtfulTimes, MissingItem, Requirement},
};
use custos_ledger::tokens::Permission;
use custos_texts::{Language, text};

use crate::{
    Console, assets,
    names::Placeholders,
    session::{self, Viewer},
};

#[derive(Clone)]
pub(crate) struct Page {
    pub(crate) language: Language,
    pub(crate) viewer: Option<Viewer>,
    /// The clock of the gateway, by which the browser dates its proofs.
    pub(crate) own_clock: Timestamp,
    /// Cluster time, by which grants and deadlines end.
    pub(crate) now: Timestamp,
    /// Empty on pages that need no session.
    pub(crate) doubtful: DoubtfulTimes,
    /// One administrator can still admit people alone. False on pages that need no session.
    pub(crate) is_in_setup: bool,
    /// The agency's time zone, on pages that need a session.
    pub(crate) utc_offset_minutes: Option<i32>,
    pub(crate) proof_cookie: String,
    pub(crate) path: String,
    pub(crate) placeholders: Arc<Placeholders>,
}

impl Page {
    pub(crate) fn new(console: &Console, path: &str, headers: &HeaderMap) -> Self {
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|it| it.to_str().ok());
        let tags = session::cookie(headers, "custos-language").or(accepted);
        Self {
            language: Language::first_of(tags.unwrap_or_default()),
            viewer: None,
            own_clock: console.gateway.now(),
            now: console.gateway.cluster_time(),
            doubtful: DoubtfulTimes::default(),
            is_in_setup: false,
            utc_offset_minutes: None,
            proof_cookie: console.cookie_name("proof"),
            path: path.to_owned(),
            placeholders: Arc::new(Placeholders::new(console.gateway.new_secret())),
        }
    }

    pub(crate) fn t(&self, id: &str) -> &'static str {
        self.language.t(id)
    }

    /// Starts a text with arguments in a template, which cannot use [`text!`].
    pub(crate) fn text<'a>(&self, id: &'a str) -> Text<'a> {
        Text { language: self.language, id, arguments: Vec::new() }
    }

    pub(crate) fn list(&self, items: impl IntoIterator<Item: Borrow<str>>) -> String {
        Vec::from_iter(items).join(self.t("list-separator"))
    }

    pub(crate) fn sentences(&self, all: impl IntoIterator<Item: Borrow<str>>) -> String {
        Vec::from_iter(all).join(self.t("sentence-separator"))
    }

    pub(crate) fn name(&self, value: impl Display) -> String {
        self.language.name(&value.to_string())
    }

    /// Returns the options of a `choice` in a form: each value with its name.
    pub(crate) fn options(&self, values: &[impl Display]) -> Vec<(String, String)> {
        values.iter().map(|it| (it.to_string(), self.name(it))).collect()
    }

    pub(crate) fn role(&self) -> Option<Role> {
        self.viewer.as_ref().map(|it| it.actor.role)
    }

    pub(crate) fn is_for_administrator(&self) -> bool {
        self.role() == Some(Role::Administrator)
    }

    /// Returns whether the viewer has a permission in any unit.
    pub(crate) fn may(&self, permission: Permission) -> bool {
        self.role().is_some_and(|it| permission.is_held_by(it))
    }

    pub(crate) fn may_upload(&self) -> bool {
        self.may(Permission::Upload)
    }

    /// Says what a rule demands, for the rules that reviewers apply.
    pub(crate) fn rule(&self, rule: &Rule) -> &'static str {
        match rule {
            Rule::R1 => self.t("rule-r1"),
            Rule::R3 => self.t("rule-r3"),
            Rule::R4 => self.t("rule-r4"),
            Rule::R5 => self.t("rule-r5"),
            Rule::R6 => self.t("rule-r6"),
            Rule::R7 => self.t("rule-r7"),
            Rule::R8 => self.t("rule-r8"),
            Rule::R9 => self.t("rule-r9"),
            Rule::R13 => self.t("rule-r13"),
            Rule::R16 => self.t("rule-r16"),
            Rule::R28 => self.t("rule-r28"),
            Rule::R29 => self.t("rule-r29"),
            Rule::R31 => self.t("rule-r31"),
            Rule::R32 => self.t("rule-r32"),
            Rule::R33 => self.t("rule-r33"),
            _ => self.t("rule-other"),
        }
    }

    pub(crate) fn missing(&self, item: &MissingItem) -> String {
        let id = match item.requirement {
            Requirement::Evidence => "missing-record",
            Requirement::AudioVisual if !item.names.is_empty() => "missing-gap",
            Requirement::AudioVisual => "missing-audio-visual",
            Requirement::Document => "missing-document",
            Requirement::Signature => "missing-signature",
            Requirement::LegalReview if !item.names.is_empty() => "missing-new-legal-review",
            Requirement::LegalReview => "missing-legal-review",
            Requirement::NoticeDetails => "missing-notice-details",
        };
        let names = self.list(item.names.iter().map(|name| self.name(name.replace('_', "-"))));
        text!(self.language, id, names)
    }

    /// Names a volume such as `traffic/inspection/2026-03`.
    pub(crate) fn volume(&self, volume: &str) -> String {
        match Vec::from_iter(volume.rsplitn(3, '/'))[..] {
            [period, kind, unit] => format!("{} · {} · {period}", self.unit(unit), self.name(kind)),
            _ => volume.to_owned(),
        }
    }

    pub(crate) fn asset(&self, name: &str) -> String {
        format!("/assets/{}/{name}", *assets::VERSION)
    }

    /// Writes a time in the zone of the agency, or else in UTC. A script shows it in that of the viewer.
    pub(crate) fn time(&self, time: &Timestamp) -> Safe<String> {
        let offset_ms = i64::from(self.utc_offset_minutes.unwrap_or(0)) * 60_000;
        let text = Timestamp::from_millis(time.as_millis().saturating_add(offset_ms)).to_string();
        let zone = if offset_ms == 0 { " UTC" } else { "" };
        let shown = match [0..4, 5..7, 8..10, 11..19].map(|part| text.get(part)) {
            [Some(year), Some(month), Some(day), Some(clock)] if text.find('T') == Some(10) => {
                text!(self.language, "page-time", year, month, day, clock)
            }
            _ => text.clone(),
        };
        Safe(format!("<time datetime=\"{time}\">{shown}{zone}</time>"))
    }

    /// Marks the time of an entry, if the clock of the ledger was wrong or unconfirmed then.
    pub(crate) fn doubt(&self, index: &LogIndex) -> Safe<String> {
        if !self.doubtful.contains(*index) {
            return Safe(String::new());
        }
        let text = self.t("page-doubtful-time");
        let reason = self.t("page-doubtful-time-reason");
        Safe(format!(" <span class=\"tag alert doubt\" title=\"{reason}\">{text}</span>"))
    }

    /// Writes a position or a duration in whole seconds.
    pub(crate) fn position(&self, ms: &u64) -> Position {
        Position(ms / 1000 * 1000)
    }

    /// Writes a part of a recording in whole seconds that include it.
    pub(crate) fn interval(&self, start_ms: &u64, end_ms: &u64) -> String {
        format!("{} – {}", self.position(start_ms), self.position(&end_ms.saturating_add(999)))
    }

    /// Names a format as players do, such as `MP4 · video H.264 · sound AAC`.
    pub(crate) fn format(
        &self,
        container: impl Display,
        video: &Option<String>,
        audio: &Option<String>,
    ) -> String {
        let tracks = [("page-video-track", video), ("page-sound-track", audio)];
        let tracks = tracks.into_iter().filter_map(|(id, codec)| {
            let codec = codec.as_ref()?.to_uppercase().replace("H26", "H.26");
            Some(format!(" · {}", text!(self.language, id, codec)))
        });
        container.to_string().to_uppercase() + &String::from_iter(tracks)
    }

    pub(crate) fn size(&self, bytes: &u64) -> String {
        custos_core::text::size(*bytes)
    }
}

/// A text and its arguments: `page.text("picker-matches").with("count", 3)`.
pub(crate) struct Text<'a> {
    language: Language,
    id: &'a str,
    arguments: Vec<(&'a str, String)>,
}

impl<'a> Text<'a> {
    pub(crate) fn with(mut self, name: &'a str, value: impl Display) -> Self {
        self.arguments.push((name, value.to_string()));
        self
    }
}

impl Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let arguments = self.arguments.iter().map(|(name, value)| (*name, value as &dyn Display));
        f.write_str(&self.language.format(self.id, &Vec::from_iter(arguments)))
    }
}

pub(crate) fn render(template: &impl Template) -> Response {
    Html(html(template)).into_response()
}

/// Renders a page. No value in it can reverse the text around it.
pub(crate) fn html(template: &impl Template) -> String {
    custos_core::text::printable::lines(&template.render().expect("writing to a string succeeds"))
}

#[cfg(test)]
mod tests {
    use custos_core::{
        CustodyEvent, DiskState, EvidenceKind, RaftRole, Role, Stage,
        continuity::FindingKind,
        records::{
            CaseState, CaseType, Classification, DispositionState, GrantScope, GrantState,
            HoldReason, LegalOpinion, ReviewTag, SampleItemState,
        },
        statistics::{Dimension, Figure},
    };

    use super::*;

    #[test]
    fn all_shown_values_have_a_chinese_name() {
        let chinese = Language::first_of("zh");
        macro_rules! check {
            ($($kind:ty),+) => {$(
                for value in <$kind>::ALL {
                    assert!(!chinese.name(value.name()).is_ascii(), "{value}");
                }
            )+};
        }
        check!(CustodyEvent, DiskState, EvidenceKind, RaftRole, Role, Stage, FindingKind);
        check!(CaseState, CaseType, Classification, DispositionState, GrantScope, GrantState);
        check!(HoldReason, LegalOpinion, ReviewTag, SampleItemState, Dimension, Figure);
        assert_eq!(Language::ENGLISH.name("unit-head"), "Unit head");
        assert_eq!(chinese.name("询问笔录"), "询问笔录");
    }

    #[test]
    fn the_first_known_language_is_used() {
        assert_eq!(Language::first_of("de, zh-CN;q=0.9, en;q=0.8").tag(), "zh-CN");
        assert_eq!(Language::first_of("é,"), Language::ENGLISH);
    }
}
