//! What all templates use: language, viewer, and the formats of values.

use std::fmt::Display;

use askama::{Template, filters::Safe};
use axum::{
    http::{HeaderMap, header::ACCEPT_LANGUAGE},
    response::{Html, IntoResponse, Response},
};
use custos_core::{Timestamp, media::Position, text};

use crate::{
    Console, assets,
    language::Language,
    session::{self, Viewer},
};

#[derive(Clone)]
pub(crate) struct Page {
    pub(crate) language: Language,
    pub(crate) viewer: Option<Viewer>,
    /// The clock of the gateway, by which the browser dates its proofs.
    pub(crate) now: Timestamp,
    pub(crate) proof_cookie: String,
}

impl Page {
    pub(crate) fn new(console: &Console, headers: &HeaderMap) -> Self {
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|it| it.to_str().ok());
        let tags = session::cookie(headers, "custos-language").or(accepted);
        Self {
            language: Language::first_of(tags.unwrap_or_default()),
            viewer: None,
            now: console.gateway.now(),
            proof_cookie: console.cookie_name("proof"),
        }
    }

    pub(crate) fn t(&self, english: &'static str, chinese: &'static str) -> &'static str {
        self.language.choose(english, chinese)
    }

    pub(crate) fn name(&self, value: impl Display) -> String {
        self.language.name(&value.to_string())
    }

    pub(crate) fn asset(&self, name: &str) -> String {
        format!("/assets/{}/{name}", *assets::VERSION)
    }

    /// Writes a time in UTC, as it is recorded. A script adds the time in the zone of the viewer.
    pub(crate) fn time(&self, time: &Timestamp) -> Safe<String> {
        let text = time.to_string();
        let shown = text.get(..19).unwrap_or(&text).replace('T', " ");
        Safe(format!("<time datetime=\"{text}\">{shown} UTC</time>"))
    }

    /// Writes a position or a duration in whole seconds.
    pub(crate) fn position(&self, ms: &u64) -> Position {
        Position(ms / 1000 * 1000)
    }

    /// Writes a part of a recording in whole seconds that include it.
    pub(crate) fn interval(&self, start_ms: &u64, end_ms: &u64) -> String {
        format!("{} – {}", self.position(start_ms), self.position(&end_ms.saturating_add(999)))
    }

    pub(crate) fn size(&self, bytes: &u64) -> String {
        text::size(*bytes)
    }
}

pub(crate) fn render(template: &impl Template) -> Response {
    Html(template.render().expect("writing to a string succeeds")).into_response()
}
