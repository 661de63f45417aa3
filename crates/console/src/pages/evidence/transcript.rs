//! The transcript beside a video. Its script loads it once the viewer has named a purpose.

use askama::Template;
use axum::{
    Router,
    extract::Path,
    response::Response,
    routing::{get, post},
};
use bytes::Bytes;
use custos_core::{
    EvidenceId, EvidenceKind,
    derived::{DerivedKind, Job, JobKind, JobState},
    media::Position,
    records::UpdateEvidence,
};
use custos_ledger::tokens::Permission;
use custos_texts::text;
use custos_transcript::{Line, Transcript};
use serde_json::json;

use super::item::Screen;
use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::{Page, render},
    pages::Visit,
    signing::Submitted,
};

pub(crate) fn routes() -> Router<Console> {
    Router::new()
        .route("/evidence/{id}/transcript", get(show).post(correct))
        .route("/evidence/{id}/transcript/job", post(request))
        .route("/evidence/{id}/notice", post(confirm_notice))
}

#[derive(Template)]
#[template(path = "evidence/transcript_lines.html")]
struct Panel {
    page: Page,
    id: EvidenceId,
    grant: String,
    transcript: Option<Transcript>,
    job: Option<Job>,
    /// The line that seems to announce the recording, unless a notice is marked.
    notice: Option<Line>,
    may_correct: bool,
    may_mark: bool,
}

impl Panel {
    fn job_is(&self, state: JobState) -> bool {
        self.job.as_ref().is_some_and(|it| it.state == state)
    }

    fn may_request(&self) -> bool {
        self.job.as_ref().is_none_or(|it| match it.state {
            JobState::Queued => it.code.is_empty(),
            state => state == JobState::Failed && it.code != "no-sound",
        })
    }

    /// Says why there is no transcript.
    fn absence(&self) -> String {
        let Some(job) = &self.job else {
            return self.page.t("transcript-absent").into();
        };
        let id = match (job.state, job.code.as_str()) {
            (JobState::Running, _) => "transcript-running",
            (_, "no-worker" | "missing-model" | "missing-program") => "transcript-no-worker",
            (JobState::Queued, _) => "transcript-queued",
            (_, code @ "tool-fault") => crate::viewing::reason(code),
            (_, "no-sound") => "transcript-no-sound",
            (_, "too-long") => "transcript-too-long",
            (_, "too-large") => "transcript-too-large",
            (_, "classification") => "transcript-classification",
            (JobState::Excluded, _) => "transcript-turned-off",
            (_, "unrecognized" | "damaged" | "no-index" | "unrecoverable") => "transcript-damaged",
            _ => "transcript-failed",
        };
        text!(self.page.language, id, percent = job.percent)
    }
}

impl Screen {
    /// Whether the view can include a transcript. That of a clip or a range does not.
    pub(crate) fn has_transcript(&self) -> bool {
        self.is_permitted
            && matches!(self.kind(), EvidenceKind::Video | EvidenceKind::Audio)
            && self.grant.as_ref().is_none_or(|it| it.clip.is_none() && it.range.is_none())
    }
}

/// Returns a position without its fraction of a second.
pub(crate) fn second(ms: &u64) -> Position {
    Position(ms - ms % 1000)
}

async fn show(Path(id): Path<String>, visit: Visit) -> Result<Response, Failure> {
    let id: EvidenceId = form::parse("evidence", &id)?;
    let (gateway, actor, grant) =
        (&visit.console.gateway, &visit.actor, visit.query.optional("grant"));
    let permissions = visit.permissions_for(id).await?;
    let derivatives = gateway.derivatives(actor, &[id], grant.as_deref()).await?.pop();
    let transcript = match derivatives.as_ref().and_then(|it| it.file(DerivedKind::Transcript)) {
        Some(_) => Some(gateway.transcript(actor, id, grant.as_deref()).await?),
        None => None,
    };
    let is_marked = gateway.evidence(actor, id).await?.current_descriptor().notice_at_ms.is_some();
    let unmarked = transcript.as_ref().filter(|_| !is_marked);
    Ok(render(&Panel {
        notice: unmarked.and_then(|it| Some(it.lines[it.notice()?].clone())),
        job: derivatives.and_then(|it| it.job(JobKind::Transcript).cloned()),
        may_correct: permissions.has(Permission::View) && permissions.has(Permission::Note),
        may_mark: permissions.has(Permission::Assign),
        grant: grant.unwrap_or_default(),
        page: visit.page,
        id,
        transcript,
    }))
}

/// The form has a field `line` for each changed line, and its text in `text-` with that number.
async fn correct(Path(id): Path<String>, visit: Visit, body: Bytes) -> Result<Response, Failure> {
    let (id, form) = (form::parse("evidence", &id)?, Form::decode(&body));
    let line =
        |number: &str| Ok((form::parse("line", number)?, form.text(&format!("text-{number}"))));
    let lines = form.all("line").map(line).collect::<Result<Vec<_>, Failure>>()?;
    visit.console.gateway.correct_transcript(&visit.actor, id, &lines).await?;
    Ok(to_json(&json!({ "message": visit.page.t("transcript-corrections-saved") })))
}

async fn request(Path(id): Path<String>, visit: Visit, body: Bytes) -> Result<Response, Failure> {
    let (id, grant) = (form::parse("evidence", &id)?, Form::decode(&body).optional("grant"));
    let Visit { console, page, actor, .. } = visit;
    console.gateway.request_job(&actor, id, JobKind::Transcript, grant.as_deref(), true).await?;
    Ok(to_json(&json!({ "message": page.t("transcript-is-next") })))
}

/// Marks the notice (rule R8). The reason is fixed, so that no spoken word enters the ledger.
async fn confirm_notice(
    Path(id): Path<String>,
    visit: Visit,
    body: Bytes,
) -> Result<Response, Failure> {
    let (evidence, form) = (form::parse("evidence", &id)?, Form::decode(&body));
    let Visit { console, page, actor, .. } = visit;
    let current = console.gateway.evidence(&actor, evidence).await?;
    let mut descriptor = current.current_descriptor().clone();
    descriptor.notice_at_ms = Some(form.required("notice_at_ms")?);
    let reason = page.t("transcript-notice-reason");
    let update = UpdateEvidence { evidence, descriptor, reason: reason.into() };
    let commands = vec![(update.into(), current.metadata.as_ref().map(|it| it.version))];
    let viewer = page.viewer.as_ref().ok_or(Failure::SignedOut)?;
    Ok(match console.submit_at(viewer, &form, commands).await? {
        Submitted::NeedsSignatures(response) => response,
        Submitted::Done(_) => to_json(&json!({ "message": page.t("transcript-notice-marked") })),
    })
}
