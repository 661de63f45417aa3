//! What the forms of the console do. Each action is one command of the ledger.

use axum::{
    Extension,
    extract::{Path, State},
    response::Response,
};
use bytes::Bytes;
use custos_core::{
    Actor, Calendar, Timestamp,
    media::Position,
    records::{
        ApproveDisposition, ApproveGrant, AssignVolume, CancelDisposition, Clip, CloseFinding,
        ConfirmClock, CreateFinding, CreateGrant, CreateHold, CreateLegalReview, CreateNote,
        CreateReview, CreateSample, DeclineHold, DenyGrant, DismissMatch, EvidenceFilter,
        ExternalParty, GrantScope, MarkCaseMajor, Record, RecordGrantArrival, RecordsCommand,
        RejectChange, ReleaseHold, ReplyToFinding, RequestHoldRelease, ReviewHold, RevokeGrant,
    },
    search::{Search, SearchFilter},
    when::Direction,
};
use custos_ledger::tokens::{LinkTarget, RevokeLink, SignOut};
use custos_texts::text;
use custos_wire::{WireError, statement};
use serde_json::json;

use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::Page,
    pages::{case_url, grants::package_contents::with_notes},
    session::Viewer,
    signing::{self, Submitted},
};

pub(crate) async fn perform(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(viewer): Extension<Viewer>,
    Path(name): Path<String>,
    body: Bytes,
) -> Result<Response, Failure> {
    let (form, Viewer { actor, session, key, .. }) = (Form::decode(&body), viewer.clone());
    let gateway = console.gateway.with_signature(form.optional("signature").as_deref());
    let result = match name.as_str() {
        // A link for the player of this session, or for any player.
        "view" | "link" => {
            let target = LinkTarget {
                evidence_id: form.required("evidence")?,
                range: None,
                purpose: form.text("purpose"),
                grant: form.optional("grant"),
                session: (name == "view").then_some(session),
                code: None,
            };
            if form.has("sign") {
                let statement = statement::create_link(
                    target.evidence_id,
                    target.grant.as_deref(),
                    &target.purpose,
                    0,
                );
                let input = gateway.signing_input(&key, &statement).await?;
                return Ok(to_json(&json!({ "sign": input })));
            }
            let link = gateway.create_link(&actor, target, 0).await?;
            json!({ "secret": link.secret, "url": link.url, "code": link.code })
        }
        "revoke-link" => {
            gateway.change_token(&actor, RevokeLink { link: form.required("link")? }).await?;
            json!({ "message": page.t("done-link-revoked") })
        }
        "sign-out" => {
            let session = (!form.has("everywhere")).then_some(session);
            gateway.change_token(&actor, SignOut { session }).await?;
            json!({})
        }
        _ => {
            let calendar = console.policy(&actor).await?.supervision.calendar();
            let command = command(&name, &form, calendar, page.now)?;
            let records = match console.submit(&viewer, &form, with_notes(command, &form)?).await? {
                Submitted::NeedsSignatures(response) => return Ok(response),
                Submitted::Done(records) => records,
            };
            let special = records.first().and_then(|it| confirmation(&page, &name, it));
            let mut message = special.unwrap_or_else(|| signing::confirmation(&page, &records));
            if let ("hold", Some(hold)) = (name.as_str(), records.first()) {
                let coverage = coverage(&console, &page, &actor, hold.id()).await;
                message = page.sentences([message, coverage]);
            }
            // The dialogs of a case are made for one of its revisions.
            let case = records.first().filter(|it| matches!(it, Record::Case(_)));
            json!({ "message": message, "next": case.map(|it| case_url(it.id())) })
        }
    };
    Ok(to_json(&result))
}

/// Says how many items a new hold covers.
async fn coverage(console: &Console, page: &Page, actor: &Actor, hold: &str) -> String {
    let filter = SearchFilter { hold: Some(hold.to_owned()), ..SearchFilter::default() };
    let found =
        console.gateway.read_as(actor, Search { filter, limit: 1, ..Search::default() }).await;
    match found.ok().and_then(|it| it.total_size) {
        None => page.t("done-hold-uncounted").to_owned(),
        Some(0) => page.t("done-hold-empty").to_owned(),
        Some(count) => text!(page.language, "done-hold-covers", count),
    }
}

fn sample(form: &Form, calendar: Calendar, now: Timestamp) -> Result<RecordsCommand, Failure> {
    let period =
        calendar.parse(&form.text("since"), now).map_err(|it| WireError::invalid("since", it))?;
    let (size, is_count) = (Some(form.required("size")?), form.text("measure") == "count");
    let sample = CreateSample {
        org_unit: form.text("org_unit"),
        since: period.since,
        until: Some(period.until).filter(|it| *it <= now),
        per: form.required("per")?,
        percent: size.filter(|_| !is_count),
        count: size.filter(|_| is_count),
    };
    Ok(sample.into())
}

fn command(
    name: &str,
    form: &Form,
    calendar: Calendar,
    now: Timestamp,
) -> Result<RecordsCommand, Failure> {
    let (grant, reason) = (form.text("grant"), form.text("reason"));
    let position = |name| Ok::<_, Failure>(form.parse::<Position>(name)?.map(|it| it.0));
    // From the start of a minute, so that a prompt retry is the same request.
    let minute = Timestamp::from_millis(now.as_millis() / 60_000 * 60_000);
    let due = form.parse("days")?.map(|days| minute.plus_days(days));
    let expiry = |name| {
        Ok::<_, Failure>(form.time(name, calendar, minute, Direction::Future)?.map(|it| it.until))
    };
    Ok(match name {
        "draw" => sample(form, calendar, now)?,
        "note" => CreateNote {
            evidence: form.required("evidence")?,
            text: form.text("text"),
            supersedes: None,
            position_ms: position("position")?,
        }
        .into(),
        "hold" => CreateHold {
            reason: form.required("reason")?,
            text: form.optional("text"),
            reference: form.optional("reference"),
            target: EvidenceFilter {
                evidence: form.parse("evidence")?,
                case: form.optional("case"),
                ..EvidenceFilter::default()
            },
            review_at: None,
        }
        .into(),
        "decline-hold" => DeclineHold { evidence: form.required("evidence")?, reason }.into(),
        "dismiss-match" => DismissMatch { evidence: form.required("evidence")?, reason }.into(),
        "review-hold" | "keep-hold" => {
            ReviewHold { hold: form.text("hold"), review_at: expiry("review_at")?, reason }.into()
        }
        "arrival" => {
            let time = form.time("arrived_at", calendar, minute, Direction::Past)?;
            let time = time.ok_or_else(|| WireError::invalid("arrived_at", "is required"))?;
            RecordGrantArrival { grant, arrived_at: time.since }.into()
        }
        "request-release" => RequestHoldRelease { hold: form.text("hold"), reason }.into(),
        "release" => ReleaseHold { hold: form.text("hold"), reason }.into(),
        "approve-disposition" => {
            ApproveDisposition { disposition: form.text("disposition"), reason }.into()
        }
        "cancel-disposition" => {
            CancelDisposition { disposition: form.text("disposition"), reason }.into()
        }
        "reject-change" => RejectChange { change: form.text("change"), reason }.into(),
        "confirm-clock" => ConfirmClock { reason }.into(),
        "apply" => CreateGrant {
            external_party: form.has("external").then(|| ExternalParty {
                name: form.text("name"),
                contact: form.optional("contact"),
                relationship: form.text("relationship"),
            }),
            scope: form.parse("scope")?.unwrap_or(GrantScope::View),
            evidence: Vec::from_iter(form.parse("evidence")?),
            case: form.optional("case"),
            range: None,
            clip: match form.has("start") || form.has("end") {
                true => Some(Clip {
                    start_ms: position("start")?.unwrap_or(0),
                    end_ms: form.required::<Position>("end")?.0,
                    ..Clip::default()
                }),
                false => None,
            },
            purpose: form.text("purpose"),
            requested_until: expiry("requested_until")?,
        }
        .into(),
        "approve" => {
            let max_uses = form.parse("max_uses")?.unwrap_or(0);
            ApproveGrant { grant, reason, valid_until: expiry("valid_until")?, max_uses }.into()
        }
        "volume" => AssignVolume {
            evidence: form.required("evidence")?,
            routine: form.required("routine")?,
        }
        .into(),
        "mark-major" => MarkCaseMajor { case: form.text("case"), reason }.into(),
        "legal-review" => CreateLegalReview {
            case: form.text("case"),
            opinion: form.required("opinion")?,
            reason,
        }
        .into(),
        "review" => CreateReview {
            evidence: form.required("evidence")?,
            tags: form.all("tags").map(|it| form::parse("tags", it)).collect::<Result<_, _>>()?,
            text: form.optional("text"),
            position_ms: position("position")?,
            responsible: form.optional("responsible"),
            due,
        }
        .into(),
        "open-finding" => CreateFinding {
            evidence: None,
            case: form.optional("case"),
            rule: form.required("rule")?,
            text: form.text("text"),
            position_ms: None,
            responsible: form.optional("responsible"),
            due,
        }
        .into(),
        "reply" => {
            // The ledger keeps a reply as one line.
            let text = Vec::from_iter(form.text("text").split_whitespace()).join(" ");
            ReplyToFinding { finding: form.text("finding"), text }.into()
        }
        "close-finding" => CloseFinding { finding: form.text("finding"), reason }.into(),
        "deny" => DenyGrant { grant, reason }.into(),
        "revoke" => RevokeGrant { grant, reason }.into(),
        _ => return Err(Failure::not_found()),
    })
}

/// Says what a command has changed, and what happens next.
fn confirmation(page: &Page, action: &str, record: &Record) -> Option<String> {
    let text = match record {
        _ if action == "review-hold" => "done-hold-reviewed",
        _ if action == "arrival" => "done-arrival",
        _ if action == "request-release" => "done-hold-release-requested",
        _ if action == "keep-hold" => "done-hold-kept",
        Record::Disposition(it) if it.cancelled.is_some() => "done-destruction-cancelled",
        Record::Disposition(it) if it.grace_until.is_some() => "done-destruction-approved",
        Record::Disposition(_) => "done-destruction-waits",
        Record::Note(_) => "done-note-saved",
        Record::Hold(it) if it.released.is_some() => "done-hold-released",
        Record::Hold(it) if it.release_requested.is_some() => "done-hold-release-waits",
        Record::Hold(_) => "done-hold-placed",
        Record::Grant(it) if it.decided.is_none() && it.revoked.is_none() => {
            "done-application-waits"
        }
        Record::Sample(_) => "done-sample-drawn",
        Record::Review(it) => match &it.finding {
            Some(id) => return Some(text!(page.language, "done-finding-opened", id)),
            None => "done-recorded-no-faults",
        },
        Record::Finding(it) if it.closed.is_some() => "done-finding-closed",
        Record::Finding(it) if it.replies.is_empty() => "done-finding-opened",
        Record::Grant(it) => return Some(format!("{}: {}", it.id, page.name(it.state))),
        _ => return None,
    };
    Some(text!(page.language, text, id = record.id()))
}
