//! Redactions, from the application to the page of the recipient (`docs/guides/redacting.md`).
//!
//! `start.rs` begins one, `editor.rs` serves the editor and its script, and `release.rs` the page of the
//! copy. `lists.rs` and `withheld.rs` have the parts that other screens show.

mod editor;
mod lists;
mod older;
mod release;
mod start;
mod withheld;
pub(crate) mod words;

use axum::{
    Router,
    extract::{DefaultBodyLimit, Path},
    response::Response,
    routing::{get, post},
};
use custos_core::{
    derived::JobState,
    records::GrantState,
    redaction::{Redaction, RedactionDetails, RedactionStep},
};
use serde_json::json;

pub(super) use self::{
    lists::{of_grants, of_item, waiting},
    start::is_possible,
    withheld::Withheld,
};
use super::{Visit, submission::Submission};
use crate::{Console, failure::Failure, links::to_json};

/// The largest valid draft is about half of this.
const DRAFT_BYTES_MAX: usize = 5 << 20;

pub(crate) fn routes() -> Router<Console> {
    let draft = get(editor::draft).put(editor::save).layer(DefaultBodyLimit::max(DRAFT_BYTES_MAX));
    Router::new()
        .route("/redactions", post(start::with_application))
        .route("/grants/{ids}/redaction", post(start::for_application))
        .route("/redactions/{id}", get(show).post(advance))
        .route("/redactions/{id}/check", post(older::confirm))
        .route("/redactions/{id}/draft", draft)
        .route("/redactions/{id}/progress", get(editor::progress))
        .route("/redactions/{id}/proposals", post(editor::proposals))
        .route("/redactions/{id}/words", post(editor::spoken_words))
        .route("/redactions/{id}/copy", get(release::show).post(release::release))
}

pub(super) fn url(id: &str) -> String {
    format!("/redactions/{id}")
}

impl Visit {
    async fn redaction(&self, id: &str) -> Result<RedactionDetails, Failure> {
        Ok(self.console.gateway.redaction(&self.actor, id).await?)
    }

    async fn advance(&self, id: &str, step: RedactionStep) -> Result<RedactionDetails, Failure> {
        Ok(self.console.gateway.advance_redaction(&self.actor, id, step).await?)
    }
}

/// Whether it has a picture in which no detector has looked for faces yet.
fn lacks_detection(redaction: &Redaction) -> bool {
    let is_open = |state, code: &str| state != JobState::Done && code != "no-picture";
    redaction.proposals.is_none()
        && redaction.detection.as_ref().is_some_and(|it| is_open(it.state, &it.code))
}

/// Shows the screen on which the viewer can take the next step.
async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let details = visit.redaction(&id).await?;
    match details.may_edit && details.redaction.state.is_editable() {
        true => editor::screen(visit, details).await,
        false => release::screen(visit, details).await,
    }
}

/// Takes the `step` of a form.
async fn advance(Path(id): Path<String>, sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = sent;
    let (page, revision, reason) = (&visit.page, form.parse("revision")?, form.text("reason"));
    let (step, message) = match form.text("step").as_str() {
        "detect" => (RedactionStep::Detect, None),
        "render" => {
            if !form.has("by_hand") && lacks_detection(&visit.redaction(&id).await?.redaction) {
                return Err(Failure::said("by_hand", "redaction-detection-incomplete"));
            }
            (RedactionStep::Render { revision }, None)
        }
        "submit" => (
            RedactionStep::Submit { grant: form.optional("grant"), revision },
            Some(page.t("redaction-now-submitted")),
        ),
        "return" => (RedactionStep::Return { reason }, Some(page.t("redaction-now-returned"))),
        "cancel" => (RedactionStep::Cancel { reason }, Some(page.t("redaction-now-cancelled"))),
        _ => return Err(Failure::not_found()),
    };
    let ends = matches!(step, RedactionStep::Cancel { .. }) && form.has("ends_application");
    let RedactionDetails { redaction, application, .. } = visit.advance(&id, step).await?;
    if let Some(grant) = application.filter(|it| ends && it.state == GrantState::Pending) {
        start::end_application(&visit, &grant, form.text("reason")).await?;
    }
    Ok(to_json(&match message {
        Some(message) => json!({ "message": message, "next": url(&redaction.id) + "/copy" }),
        None => editor::describe(page, &redaction),
    }))
}
