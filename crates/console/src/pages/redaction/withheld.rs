//! What a copy withholds, when and why, as its recipient reads it.

use std::collections::BTreeMap;

use askama::Template;
use custos_core::{
    Actor,
    redaction::{Mask, Plan},
};

use crate::{Console, failure::Failure, page::Page, pages::evidence::item::Screen};

/// A template shows it with `{{ withheld|safe }}`.
#[derive(Template)]
#[template(path = "redaction/withheld.html")]
pub(crate) struct Withheld {
    page: Page,
    /// The times of the original, if the copy has only a part of it.
    part: Option<String>,
    is_timed: bool,
    rows: Vec<Row>,
}

/// Masks of one kind and reason that last for the same seconds of the copy.
struct Row {
    start_ms: u64,
    end_ms: u64,
    kind: &'static str,
    reason: &'static str,
    count: usize,
}

impl Withheld {
    pub(super) fn new(page: &Page, plan: &Plan, copy: &Screen) -> Self {
        // The sound can last a little longer than the part.
        let length = plan.end_ms.map_or(copy.duration_ms / 100 * 100, |it| it - plan.start_ms);
        let in_copy = |ms: u64| ms.saturating_sub(plan.start_ms).min(length);
        let mut counts = BTreeMap::new();
        for Mask { start_ms, end_ms, kind, reason, .. } in &plan.masks {
            // The editor shows tenths of a second, so 0:20.0 must not become 0:21.
            let end = (end_ms.map_or(length, in_copy) / 100).div_ceil(10);
            let seconds = (in_copy(*start_ms) / 1000, end);
            *counts.entry((seconds, *kind, *reason)).or_insert(0) += 1;
        }
        let rows = counts.into_iter().map(|(((start, end), kind, reason), count)| Row {
            start_ms: start * 1000,
            end_ms: end * 1000,
            kind: page.mask_kind(kind),
            reason: page.mask_reason(reason),
            count,
        });
        let is_part = plan.start_ms > 0 || plan.end_ms.is_some();
        let part = is_part.then(|| page.interval(&plan.start_ms, &(plan.start_ms + length)));
        Self { page: page.clone(), part, is_timed: length > 0, rows: rows.collect() }
    }

    /// Returns the list for a link of `owner`, and marks its screen, if that shows a redacted copy.
    pub(crate) async fn of_link(
        console: &Console,
        page: &Page,
        owner: &Actor,
        screen: &mut Screen,
    ) -> Result<Option<Self>, Failure> {
        let found =
            console.gateway.redaction(owner, &screen.evidence.evidence_id.to_string()).await;
        let found = Failure::unless_rejected(found.map_err(Failure::from))?;
        screen.is_redacted = found.is_some();
        Ok(found.map(|it| Self::new(page, &it.plan(), screen)))
    }
}

impl Screen {
    pub(super) fn redacted(self) -> Self {
        Self { is_redacted: true, label: String::new(), ..self }
    }

    /// Says what the player shows, if that is not the original.
    pub(crate) fn copy_caption(&self, page: &Page) -> &'static str {
        match self.is_redacted {
            true => page.t("redaction-redacted-copy"),
            false => page.t("redaction-viewing-copy-caption"),
        }
    }
}
