//! The editor, and what its script reads and saves.

use askama::Template;
use axum::{extract::Path, response::Response};
use bytes::Bytes;
use custos_core::{
    derived::{DerivedKind, Job, JobKind, JobState},
    redaction::{
        LABEL_CHARS_MAX, MaskKind, MaskReason, Redaction, RedactionDetails, RedactionStep,
    },
};
use custos_wire::WireError;
use serde_json::{Value, json};

use super::{lacks_detection, words};
use crate::{
    failure::Failure,
    links::to_json,
    page::{Page, render},
    pages::{
        Visit,
        evidence::item::{Item, Screen},
    },
};

#[derive(Template)]
#[template(path = "redaction/editor.html")]
struct EditorScreen {
    page: Page,
    details: RedactionDetails,
    title: String,
    causes_to_check: String,
    screens: Vec<Screen>,
    label_chars_max: usize,
}

impl EditorScreen {
    fn allows(&self, reason: &MaskReason) -> bool {
        self.details.reasons.contains(reason)
    }
}

pub(super) async fn screen(visit: Visit, details: RedactionDetails) -> Result<Response, Failure> {
    let id = details.redaction.original;
    let item = Item::new(visit.console.gateway.evidence(&visit.actor, id).await?, &visit.page);
    let permissions = visit.permissions_for(id).await?;
    let (title, screens) = (item.title(), vec![item.screen(&permissions, None)]);
    let label_chars_max = LABEL_CHARS_MAX;
    let causes_to_check = super::older::causes(&visit, &details.redaction).await?;
    Ok(render(&EditorScreen {
        page: visit.page,
        details,
        title,
        causes_to_check,
        screens,
        label_chars_max,
    }))
}

/// Tells the script how far a redaction and its jobs are.
pub(super) fn describe(page: &Page, redaction: &Redaction) -> Value {
    let job = |it: &Job| {
        json!({
            "state": it.state, "percent": it.percent, "code": it.code, "detail": it.detail,
            "text": words::of_job(page, it),
        })
    };
    json!({
        "state": redaction.state,
        "revision": redaction.revision,
        "has_proposals": redaction.proposals.is_some(),
        "detection": redaction.detection.as_ref().filter(|_| lacks_detection(redaction)).map(job),
        "rendering": redaction.rendering.as_ref().map(job),
    })
}

pub(super) async fn progress(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    Ok(to_json(&describe(&visit.page, &visit.redaction(&id).await?.redaction)))
}

pub(super) async fn draft(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let RedactionDetails { redaction, draft, .. } = visit.redaction(&id).await?;
    Ok(to_json(&json!({ "revision": redaction.revision, "draft": draft })))
}

/// The body is the draft as JSON, and the query has the `revision` that it replaces.
pub(super) async fn save(
    Path(id): Path<String>,
    visit: Visit,
    body: Bytes,
) -> Result<Response, Failure> {
    let draft = serde_json::from_slice(&body).map_err(|it| WireError::invalid("masks", it))?;
    let step = RedactionStep::Save { draft, revision: Some(visit.query.required("revision")?) };
    Ok(to_json(&describe(&visit.page, &visit.advance(&id, step).await?.redaction)))
}

pub(super) async fn proposals(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let proposals = visit.console.gateway.redaction_proposals(&visit.actor, &id).await?;
    Ok(to_json(&json!(proposals)))
}

/// Returns the lines of the transcript within the redacted part, or whether one is being made.
pub(super) async fn spoken_words(
    Path(id): Path<String>,
    visit: Visit,
) -> Result<Response, Failure> {
    let Redaction { original, start_ms, end_ms, .. } = visit.redaction(&id).await?.redaction;
    let gateway = &visit.console.gateway;
    let found = gateway.derivatives(&visit.actor, &[original], None).await?.pop();
    let found = found.ok_or_else(Failure::not_found)?;
    // An earlier release has given the words their right times only in an ordinary file.
    let examined =
        found.file(DerivedKind::ViewingCopy).and_then(|it| it.derivation.irregularities());
    let is_ordinary = examined.is_some_and(|it| it.is_empty());
    let transcript = found.file(DerivedKind::Transcript);
    if !transcript.is_some_and(|it| is_ordinary || it.derivation.has_timeline()) {
        let state = match found.job(JobKind::Transcript) {
            Some(job) if job.state == JobState::Running => "running",
            Some(job) if job.state == JobState::Queued && job.code != "no-worker" => "queued",
            _ if found.file(DerivedKind::Correction).is_some() => "corrected",
            _ if transcript.is_some() => "outdated",
            _ => "absent",
        };
        return Ok(to_json(&json!({ "state": state })));
    }
    let mut lines = gateway.transcript(&visit.actor, original, None).await?.lines;
    lines.retain(|it| start_ms < it.end_ms && end_ms.is_none_or(|end| it.start_ms < end));
    Ok(to_json(
        &json!({ "state": if lines.is_empty() { "silent" } else { "done" }, "lines": lines }),
    ))
}
