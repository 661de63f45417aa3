//! Prints redactions and their masks.

use custos_core::{
    derived::Job,
    media::Position,
    records::Attribution,
    redaction::{Doubt, DoubtCause, Mask, Redaction, RedactionDetails, RedactionState},
};
use serde_json::json;

use super::{Session, derived};
use crate::{
    error::Result,
    table::{self, OrDash, Row, joined, left, right},
};

fn period(start_ms: u64, end_ms: Option<u64>) -> String {
    let end = end_ms.map_or("end".to_owned(), |it| Position(it).to_string());
    format!("{}-{end}", Position(start_ms))
}

pub(super) fn masks(session: &Session<'_>, masks: &[Mask], if_empty: &str) -> Result<()> {
    let row = |it: &Mask| {
        vec![
            left("MASK", &it.id),
            left("KIND", it.kind),
            left("TIME", period(it.start_ms, it.end_ms)),
            right("KEY FRAMES", it.key_frames.len()),
            left("REASON", if it.off { "(switched off)" } else { it.reason.name() }),
        ]
    };
    session.console.list(masks, masks.iter().map(row).collect(), if_empty)
}

pub(super) fn row(it: &Redaction) -> Row {
    vec![
        left("REDACTION", &it.id),
        left("STATE", it.state),
        left("EVIDENCE", it.original),
        left("TIME", period(it.start_ms, it.end_ms)),
        left("GRANT", it.grant.or_dash()),
        left("EDITORS", joined(&it.editors, ", ")),
    ]
}

fn next_step(RedactionDetails { redaction, draft, .. }: &RedactionDetails) -> Option<String> {
    let (id, grant) = (&redaction.id, redaction.grant.or_dash());
    let copy = redaction.copy.as_ref().map(|it| it.id).or_dash();
    let watch = format!("`custos get {copy} --scope view -o FILE`");
    Some(match redaction.state {
        RedactionState::Draft if redaction.rendering.is_some() => format!(
            "remove the cause of the failure, such as with `custos redaction set {id} FILE`, and render again"
        ),
        RedactionState::Draft if draft.masks.is_empty() => {
            format!(
                "`custos redaction propose {id} --json > FILE`, then `custos redaction set {id} FILE`"
            )
        }
        RedactionState::Draft | RedactionState::Rendering => {
            format!("`custos redaction render {id} --wait`")
        }
        RedactionState::Rendered if redaction.grant.is_none() => format!(
            "check it with {watch}, enter the application with `custos grant apply`, and run `custos redaction submit {id} --grant GRANT`"
        ),
        RedactionState::Rendered => {
            format!("check it with {watch}, then run `custos redaction submit {id}`")
        }
        RedactionState::Submitted => format!(
            "a unit head watches it with {watch}, then runs `custos redaction release {id} --reason TEXT`"
        ),
        RedactionState::Released => format!(
            "the holder of {grant} runs `custos link create {copy} --grant {grant}`, or `custos export` for a package"
        ),
        _ => return None,
    })
}

pub(super) fn summary(session: &Session<'_>, details: &RedactionDetails) -> Result<()> {
    let Redaction { id, state, .. } = &details.redaction;
    let line = format!("redaction {id}: {state}; active masks: {}", details.plan().masks.len());
    session.console.print(&details.redaction, [line])?;
    next_step(details).iter().for_each(|it| session.note(&format!("next: {it}")));
    Ok(())
}

pub(super) fn details(session: &Session<'_>, details: &RedactionDetails) -> Result<()> {
    let RedactionDetails { redaction: it, draft, application, reasons, .. } = details;
    let job = |it: &Job| {
        format!("{}: {}", derived::state_of(it), it.detail).trim_end_matches(": ").to_owned()
    };
    let by = |it: &Attribution| format!("by {} at {}: {}", it.actor, it.at, it.reason);
    let (application, doubts) = (application.as_ref(), draft.doubts(it));
    let fields = [
        ("redaction", format!("{}, {}", it.id, it.state)),
        ("evidence", format!("{}, {}", it.original, period(it.start_ms, it.end_ms))),
        ("grant", application.map(|it| format!("{}, due {}", it.id, it.response_due)).or_dash()),
        ("recipient", application.and_then(|it| Some(&it.external_party.as_ref()?.name)).or_dash()),
        ("editors", joined(&it.editors, ", ")),
        ("detection", it.detection.as_ref().map(job).or_dash()),
        ("masks", format!("{} of {} active", details.plan().masks.len(), draft.masks.len())),
        ("allowed reasons", joined(reasons, ", ")),
        ("label", draft.label.or_dash()),
        ("rendering", it.rendering.as_ref().map(job).or_dash()),
        ("copy", it.copy.as_ref().map(|it| it.id).or_dash()),
        ("check in the copy", joined(doubts.iter().map(doubt), "\n")),
        ("sent back", it.returned.as_ref().map(by).or_dash()),
        ("released", it.released.as_ref().map(by).or_dash()),
        ("next", next_step(details).or_dash()),
    ];
    let mut object = json!(details);
    object["doubts"] = json!(doubts);
    session.console.print(&object, table::fields(&fields))
}

fn doubt(Doubt { at_ms, cause, mask, .. }: &Doubt) -> String {
    let what = match cause {
        DoubtCause::Unsure => "is uncertain",
        DoubtCause::Shown => "stays visible",
        other => other.name(),
    };
    format!("{} {mask} {what}", Position(*at_ms))
}
