//! What all templates use: language, viewer, and the formats of values.

use std::{fmt::Display, sync::Arc};

use askama::{Template, filters::Safe};
use axum::{
    http::{HeaderMap, header::ACCEPT_LANGUAGE},
    response::{Html, IntoResponse, Response},
};
use custos_core::{
    LogIndex, Role, Rule, Timestamp,
    media::Position,
    records::{DoubtfulTimes, MissingItem, Requirement},
    text,
};
use custos_ledger::tokens::Permission;

use crate::{
    Console, assets,
    language::Language,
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

    pub(crate) fn t(&self, english: &'static str, chinese: &'static str) -> &'static str {
        self.language.choose(english, chinese)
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
            Rule::R1 => self.t("Every stage must be recorded", "须全环节记录"),
            Rule::R3 => self.t("Records must be made in real time", "须实时记录"),
            Rule::R4 => self.t("Records must show time, place and people", "记录要素须齐全"),
            Rule::R5 => self.t("Recording must not be interrupted", "记录不得中断"),
            Rule::R6 => self.t("Records must be true and complete", "须客观、真实、完整"),
            Rule::R7 => self.t("Two officers must show their certificates", "须两人执法并出示证件"),
            Rule::R8 => self.t("The party must be told of the recording", "须告知当事人"),
            Rule::R9 => self.t("The scene needs video or audio", "须有音像记录"),
            Rule::R13 => self.t("Cases must be archived in time", "须按期归档"),
            Rule::R16 => self.t("Conduct must be lawful", "执法行为须合法规范"),
            Rule::R28 => self.t("Major decisions need a legal review", "重大决定须经法制审核"),
            Rule::R29 => self.t("The file needs its written records", "文书须齐全"),
            Rule::R31 => self.t("Electronic notices must be complete", "电子告知记录须完整"),
            Rule::R32 => self.t("Records must not be copied or faked", "记录不得雷同、造假"),
            Rule::R33 => self.t(
                "Landmarks, signatures and receipts are required",
                "须有现场标志、签名和送达回证",
            ),
            _ => self.t("The records rules must be kept", "须遵守记录管理规定"),
        }
    }

    pub(crate) fn missing(&self, item: &MissingItem) -> String {
        let text = match item.requirement {
            Requirement::Evidence => self.t("Needs a record", "须有至少一份材料"),
            Requirement::AudioVisual if !item.names.is_empty() => {
                self.t("Open gap in a recording: ", "录制有未说明的中断：")
            }
            Requirement::AudioVisual => self.t("Needs video or audio", "须有音像记录"),
            Requirement::Document => self.t("Document: ", "缺少文书："),
            Requirement::Signature => self.t("Signature on: ", "缺少签名："),
            Requirement::LegalReview if !item.names.is_empty() => {
                return self
                    .t("A legal review of the new decision", "新的决定须重新法制审核")
                    .to_owned();
            }
            Requirement::LegalReview => self.t("A favourable legal review", "须经法制审核通过"),
            Requirement::NoticeDetails => self.t("In an electronic notice: ", "电子告知缺少："),
        };
        let names: Vec<_> = item.names.iter().map(|it| self.name(it.replace('_', "-"))).collect();
        format!("{text}{}", names.join(self.t(", ", "、")))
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
        let shown = text.get(..19).unwrap_or(&text).replace('T', " ");
        Safe(format!("<time datetime=\"{time}\">{shown}{zone}</time>"))
    }

    /// Marks the time of an entry, if the clock of the ledger was wrong or unconfirmed then.
    pub(crate) fn doubt(&self, index: &LogIndex) -> Safe<String> {
        if !self.doubtful.contains(*index) {
            return Safe(String::new());
        }
        let text = self.t("Doubtful time", "时间存疑");
        let reason = self.t(
            "The clock of the server was wrong or unconfirmed.",
            "当时服务器时钟有误或未经确认。",
        );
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
        let tracks = [(self.t("video", "视频"), video), (self.t("sound", "音频"), audio)];
        let tracks = tracks.into_iter().filter_map(|(kind, codec)| {
            Some(format!(" · {kind} {}", codec.as_ref()?.to_uppercase().replace("H26", "H.26")))
        });
        container.to_string().to_uppercase() + &String::from_iter(tracks)
    }

    pub(crate) fn size(&self, bytes: &u64) -> String {
        text::size(*bytes)
    }
}

pub(crate) fn render(template: &impl Template) -> Response {
    Html(html(template)).into_response()
}

/// Renders a page. No value in it can reverse the text around it.
pub(crate) fn html(template: &impl Template) -> String {
    custos_core::text::printable::lines(&template.render().expect("writing to a string succeeds"))
}
