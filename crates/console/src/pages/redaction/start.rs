//! The start of a redaction: with a new application of an outside person, or for a pending one.

use axum::{extract::Path, response::Response};
use custos_core::{
    EvidenceId, EvidenceKind, EvidenceSummary, Timestamp,
    media::Position,
    records::{
        CreateGrant, ExternalParty, Grant, Record, RecordGrantArrival, RecordsCommand, RevokeGrant,
    },
    redaction::{Draft, LABEL_CHARS_MAX, RedactionStep},
    when::Direction,
};
use custos_ledger::tokens::Permission;
use custos_wire::CommandParts;
use serde_json::json;

use super::url;
use crate::{
    failure::Failure,
    form::Form,
    links::to_json,
    pages::{Visit, evidence::item::Screen, grants::grant, submission::Submission},
    signing::Submitted,
};

/// The start of a part of a recording, and its end.
type Part = (u64, Option<u64>);

pub(crate) fn is_possible(evidence: &EvidenceSummary) -> bool {
    let kind = Screen::new(evidence, None).kind();
    matches!(kind, EvidenceKind::Video | EvidenceKind::Audio | EvidenceKind::Photo)
}

/// Checks the form first, so that a typing error leaves no application behind.
pub(super) async fn with_application(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    visit.require(Permission::Redact)?;
    let original = form.required("evidence")?;
    let part = part(form, &visit.console.gateway.evidence(&visit.actor, original).await?)?;
    let arrived_at = arrival(visit, form).await?;
    let application = CreateGrant {
        external_party: Some(ExternalParty {
            name: form.text("name"),
            contact: form.optional("contact"),
            relationship: form.text("relationship"),
        }),
        scope: form.required("scope")?,
        evidence: vec![original],
        case: None,
        range: None,
        clip: None,
        purpose: form.text("purpose"),
        requested_until: None,
    };
    let viewer = visit.page.viewer.as_ref().ok_or(Failure::SignedOut)?;
    let record = match visit.console.submit(viewer, form, vec![application.into()]).await? {
        Submitted::NeedsSignatures(response) => return Ok(response),
        Submitted::Done(mut records) => records.pop(),
    };
    let Some(Record::Grant(grant)) = record else { return Err(Failure::not_found()) };
    let started = async {
        if let Some(arrived_at) = arrived_at {
            let arrival = RecordGrantArrival { grant: grant.id.clone(), arrived_at };
            execute_on(visit, &grant, arrival.into()).await?;
        }
        begin(visit, original, part, &grant).await
    };
    let result = started.await;
    // Its approval would disclose the whole original. After other failures, the form is sent again.
    if result.as_ref().is_err_and(Failure::is_rejection) {
        let reason = visit.page.t("redaction-could-not-start");
        end_application(visit, &grant, reason.to_owned()).await?;
    }
    result
}

pub(super) async fn for_application(
    Path(id): Path<String>,
    visit: Visit,
) -> Result<Response, Failure> {
    let grant = grant::named(&visit, &id).await?.remove(0);
    // A clip can be cut from the viewing copy.
    let found = visit.console.gateway.derivatives(&visit.actor, &grant.evidence, None).await?;
    let original = found.first().ok_or_else(Failure::not_found)?.original;
    // The ledger takes the times from the clip, or from a redaction that was given up.
    begin(&visit, original, (0, None), &grant).await
}

/// An unknown length limits nothing.
fn length_ms(evidence: &EvidenceSummary) -> u64 {
    evidence.media.as_ref().and_then(|it| it.duration_ms).filter(|it| *it > 0).unwrap_or(u64::MAX)
}

fn part(form: &Form, evidence: &EvidenceSummary) -> Result<Part, Failure> {
    let wrong = |field| Failure::said(field, "rejection-wrong-part");
    let position = |name| form.parse::<Position>(name).map_err(|_| wrong(name));
    let (start, end) = (position("start")?.map_or(0, |it| it.0), position("end")?.map(|it| it.0));
    let length = length_ms(evidence);
    if start >= length {
        return Err(wrong("start"));
    }
    // Pages round a length to seconds.
    if end.is_some_and(|it| it <= start || it > length.saturating_add(1000)) {
        return Err(wrong("end"));
    }
    Ok((start, end.filter(|it| *it < length)))
}

/// Returns the start of the day of arrival, unless that is today.
async fn arrival(visit: &Visit, form: &Form) -> Result<Option<Timestamp>, Failure> {
    let calendar = visit.console.policy(&visit.actor).await?.supervision.calendar();
    let now = visit.page.now;
    let Some(day) = form.time("arrived_at", calendar, now, Direction::Past)? else {
        return Ok(None);
    };
    if day.since > now || day.since.plus_days(custos_core::limits::ARRIVAL_DAYS_MAX) < now {
        return Err(Failure::said("arrived_at", "redaction-wrong-arrival"));
    }
    Ok((day.until <= now).then_some(day.since))
}

pub(super) async fn end_application(
    visit: &Visit,
    grant: &Grant,
    reason: String,
) -> Result<(), Failure> {
    execute_on(visit, grant, RevokeGrant { grant: grant.id.clone(), reason }.into()).await
}

/// Executes a command that needs no signature.
async fn execute_on(visit: &Visit, grant: &Grant, command: RecordsCommand) -> Result<(), Failure> {
    // A form that is sent again makes the same request.
    let request = format!("{} {} {command:?}", visit.actor.name, grant.applied.at);
    let hash = blake3::hash(request.as_bytes());
    let parts = CommandParts {
        request_id: *hash.as_bytes().first_chunk().expect("a hash has 32 bytes"),
        expected_revision: None,
        command,
    };
    visit.console.gateway.execute(&visit.actor, parts).await?;
    Ok(())
}

/// Starts the redaction with the recipient's name as its label, and leads to the editor.
async fn begin(
    visit: &Visit,
    original: EvidenceId,
    (start_ms, end_ms): Part,
    grant: &Grant,
) -> Result<Response, Failure> {
    let (gateway, id) = (&visit.console.gateway, Some(grant.id.as_str()));
    let started = gateway.start_redaction(&visit.actor, original, start_ms, end_ms, id).await?;
    let redaction = started.redaction;
    if let Some(party) = &grant.external_party
        && redaction.revision == 0
        && redaction.detection.is_some()
    {
        let label = Some(party.name.chars().take(LABEL_CHARS_MAX).collect());
        let step =
            RedactionStep::Save { draft: Draft { label, ..started.draft }, revision: Some(0) };
        Failure::unless_rejected(visit.advance(&redaction.id, step).await)?;
    }
    Ok(to_json(&json!({ "next": url(&redaction.id) })))
}
