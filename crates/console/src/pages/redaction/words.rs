//! States, jobs, doubts and log entries of redactions, in words.

use std::fmt::Display;

use custos_core::{
    CustodyEntry, CustodyEvent, ParameterKey,
    derived::{Job, JobKind, JobState},
    media::Position,
    redaction::{Doubt, DoubtCause, MaskKind, MaskReason, Redaction, RedactionState},
};
use custos_texts::text;

use crate::{page::Page, viewing};

impl Page {
    pub(crate) fn mask_kind(&self, kind: impl Display) -> &'static str {
        self.t(&format!("mask-kind-{kind}"))
    }

    pub(crate) fn mask_reason(&self, reason: impl Display) -> &'static str {
        self.t(&format!("mask-reason-{reason}"))
    }

    pub(crate) fn redaction_state(&self, redaction: &Redaction) -> &'static str {
        match redaction.state {
            RedactionState::Draft | RedactionState::Rendered if redaction.returned.is_some() => {
                self.t("redaction-state-returned")
            }
            RedactionState::Draft => self.t("redaction-being-redacted"),
            RedactionState::Rendering => self.t("redaction-rendering"),
            RedactionState::Rendered => self.t("redaction-to-submit"),
            RedactionState::Submitted => self.t("redaction-to-release"),
            RedactionState::Released => self.t("redaction-released-to-deliver"),
            RedactionState::Answered => self.t("redaction-answered"),
            _ => self.t("redaction-cancelled"),
        }
    }

    /// Returns nothing for a whole item.
    pub(crate) fn redacted_part(&self, redaction: &Redaction) -> String {
        match (redaction.start_ms, redaction.end_ms) {
            (0, None) => String::new(),
            (start, None) => text!(self.language, "redaction-part-to-end", start = Position(start)),
            (start, Some(end)) => format!("{} – {}", Position(start), Position(end)),
        }
    }
}

/// Says how far the search for faces or the rendering is, and what hinders it.
pub(super) fn of_job(page: &Page, job: &Job) -> String {
    let finds = job.kind == JobKind::Detection;
    let id = match job.state {
        JobState::Running if finds => "redaction-detection-running",
        JobState::Running => "redaction-rendering-running",
        JobState::Queued if finds => "redaction-detection-queued",
        JobState::Queued => "redaction-rendering-queued",
        JobState::Done => "redaction-job-done",
        _ if finds => "redaction-detection-failed",
        _ => "redaction-rendering-failed",
    };
    let state = page.t(id);
    if job.code.is_empty() || matches!(job.state, JobState::Running | JobState::Done) {
        return state.to_owned();
    }
    page.sentences([state, page.t(hindrance(job))])
}

fn hindrance(job: &Job) -> &'static str {
    match job.code.as_str() {
        "no-worker" | "missing-model" | "missing-program" if job.kind == JobKind::Detection => {
            "redaction-no-detector"
        }
        "classification" | "turned-off" => "redaction-classification",
        "mask-outside" => "redaction-mask-outside",
        "missing-font" => "redaction-missing-font",
        "too-many-faces" => "redaction-too-many-faces",
        "out-of-range" => "redaction-out-of-range",
        code if job.state == JobState::Queued && code != "no-worker" => "redaction-retrying",
        code => viewing::reason(code),
    }
}

pub(super) fn of_doubt(page: &Page, doubt: &Doubt, mask: &str) -> String {
    let is_mute = doubt.kind == MaskKind::Mute;
    let id = match doubt.cause {
        DoubtCause::Begins if is_mute => "redaction-mute-begins",
        DoubtCause::Ends if is_mute => "redaction-mute-ends",
        DoubtCause::Begins => "redaction-mask-begins",
        DoubtCause::Ends => "redaction-mask-ends",
        DoubtCause::Shown => "redaction-appears-unmasked",
        _ => "redaction-detector-unsure",
    };
    text!(page.language, id, mask)
}

/// Describes an entry of the custody log, if it is a step of a redaction.
pub(crate) fn of_entry(page: &Page, entry: &CustodyEntry) -> Option<String> {
    if !matches!(
        entry.event(),
        CustodyEvent::RedactionStarted
            | CustodyEvent::ProposalsShown
            | CustodyEvent::RedactedCopyRequested
            | CustodyEvent::RedactedCopySubmitted
            | CustodyEvent::RedactedCopyReturned
            | CustodyEvent::RedactedCopyReleased
            | CustodyEvent::RedactionConfirmed
            | CustodyEvent::RedactionCancelled
    ) {
        return None;
    }
    let is_release = entry.event() == CustodyEvent::RedactedCopyReleased;
    let mut parts = Vec::new();
    for (key, value) in &entry.parameters.0 {
        let reason = MaskReason::from_name(value).filter(|_| is_release);
        parts.push(match key {
            ParameterKey::Title => value.clone(),
            ParameterKey::Reason => {
                reason.map_or(value.as_str(), |it| page.mask_reason(it)).to_owned()
            }
            ParameterKey::Person => {
                text!(page.language, "redaction-entry-editor", person = page.person(value))
            }
            ParameterKey::Recipient => text!(page.language, "entry-recipient", value),
            _ => continue,
        });
    }
    Some(parts.join(" · "))
}
