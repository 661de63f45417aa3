//! What the handlers of grants, views and links do for a redaction. The approval of its grant is its
//! release.

use std::collections::BTreeSet;

use custos_core::{
    CustodyEvent, EvidenceId, ParameterKey, Rejection, RejectionCode, Rule,
    derived::DerivedKind,
    records::{Grant, GrantScope, RecordKind, RecordName},
    redaction::{Redaction, RedactionState as State},
};

use super::{given_up, jobs, of_copy, of_grant, parameters, plan_of, plan_tag};
use crate::{
    Kv, KvRead, ViewRequest,
    apply::{
        checks::reject,
        context::{CommandContext, find_grant},
    },
    derived::files,
    standing::judging,
    stored::redactions,
};

/// A redaction remembers the last so many people who have opened its copy.
const WATCHERS_MAX: usize = 32;

/// Returns the redaction that the approval of a grant releases, if there is one.
pub(crate) fn check_approval(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    grant: &Grant,
) -> Result<Option<Redaction>, Rejection> {
    let waits = |reason| reject(RejectionCode::InvalidState, Rule::R19, "grant", reason);
    if let Some(Redaction { id, .. }) = given_up(kv, grant).filter(|_| judging::applies(kv)) {
        return waits(format!(
            "needs a redacted copy, but {id} was given up; start another redaction, or deny it"
        ));
    }
    // A grant that is approved again keeps its release.
    if let Some(released) = of_grant(kv, grant).filter(|it| it.release_index.is_some()) {
        return check_not_editor(context, &released).map(|()| None);
    }
    let Some(redaction) = of_grant(kv, grant).filter(|it| it.state.is_open()) else {
        return match grant.evidence.iter().find(|id| is_unreleased_copy(kv, **id)) {
            Some(id) => {
                waits(format!("names the redacted copy {id}, which is not submitted for it"))
            }
            None => Ok(None),
        };
    };
    let (Redaction { id, state, .. }, name) = (&redaction, context.principal.name().to_owned());
    let Some(copy) = redaction.copy.as_ref().filter(|_| *state == State::Submitted) else {
        return waits(format!("waits until its redaction {id} is submitted"));
    };
    check_not_editor(context, &redaction)?;
    if !redaction.watched_by.contains(&name) {
        let reason =
            format!("{name} has not watched the redacted copy {}; watch it first", copy.id);
        return reject(RejectionCode::InvalidState, Rule::R19, "copy", reason);
    }
    Ok(Some(redaction))
}

fn check_not_editor(context: &CommandContext<'_>, redaction: &Redaction) -> Result<(), Rejection> {
    let (id, name) = (&redaction.id, context.principal.name());
    if redaction.editors.iter().all(|it| it != name) {
        return Ok(());
    }
    let reason = format!("{name} has worked on {id}, so another person must release it");
    reject(RejectionCode::SelfApproval, Rule::I8, "actor", reason)
}

fn is_unreleased_copy(kv: &impl KvRead, id: EvidenceId) -> bool {
    files::listed(kv, id).is_some_and(|it| it.derivation.kind == DerivedKind::RedactedCopy)
        && of_copy(kv, id).is_none_or(|it| it.release_index.is_none())
}

/// Appends the entry that a package proves. `docs/formats/proof.md` fixes its parameters.
pub(crate) fn enter(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    mut redaction: Redaction,
    grant: Grant,
) {
    let (copy, plan) = (redaction.copy.as_ref().expect("was checked"), plan_of(kv, &redaction));
    let sha256 = files::record(kv, copy.id).expect("a copy is sealed").parts.sha256;
    let parameters = parameters(&redaction)
        .with(ParameterKey::Evidence, copy.id)
        .with(ParameterKey::Bytes, copy.size)
        .with(ParameterKey::Tag, format_args!("blake3:{}", copy.blake3))
        .with(ParameterKey::Tag, format_args!("sha256:{sha256}"))
        .with(ParameterKey::Tag, plan_tag(&plan))
        .with(ParameterKey::Source, format_args!("blake3:{}", copy.original_blake3))
        .with(ParameterKey::Name, &copy.derivation.tool)
        .with_all(
            ParameterKey::Profile,
            Some(&copy.derivation.settings).filter(|it| !it.is_empty()),
        )
        .with(ParameterKey::LogIndex, copy.log_index)
        .with_all(ParameterKey::Person, &redaction.editors)
        .with_all(ParameterKey::Recipient, grant.external_party.map(|it| it.name))
        .with_all(ParameterKey::Reason, BTreeSet::from_iter(plan.masks.iter().map(|it| it.reason)));
    let name = RecordName { kind: RecordKind::Grant, id: grant.id };
    let index = context.enter(
        kv,
        CustodyEvent::RedactedCopyReleased,
        Some(copy.original),
        Some(name),
        parameters,
        1,
    );
    (redaction.released, redaction.release_index) = (grant.decided, Some(index));
    jobs::save(kv, context, Redaction { state: State::Released, ..redaction });
}

/// Ends the open redaction of a grant that was denied or revoked.
pub(crate) fn withdraw(kv: &mut impl Kv, context: &CommandContext<'_>, grant: &Grant) {
    if let Some(redaction) = of_grant(kv, grant).filter(|it| it.state.is_open()) {
        jobs::save(kv, context, Redaction { state: State::Cancelled, ..redaction });
    }
}

/// Notes that the actor has opened the whole of a redacted copy.
pub(crate) fn note_view(kv: &mut impl Kv, context: &CommandContext<'_>, view: &ViewRequest) {
    let name = context.principal.name().to_owned();
    if let Some(mut redaction) = of_copy(kv, view.evidence_id)
        && redaction.state <= State::Submitted
    {
        redaction.watched_by.retain(|it| *it != name);
        redaction.watched_by.truncate(WATCHERS_MAX - 1);
        redaction.watched_by.insert(0, name);
        redactions::save(kv, &redaction);
    }
    // The holder's own view is no answer to somebody outside.
    if let Some(grant) = view.grant.as_deref().and_then(|id| find_grant(kv, id))
        && (view.scope != GrantScope::View || grant.external_party.is_none())
    {
        note_answer(kv, &grant);
    }
}

/// Notes that the recipient's link or copy was made.
pub(crate) fn note_answer(kv: &mut impl Kv, grant: &Grant) {
    if let Some(redaction) = of_grant(kv, grant).filter(|it| it.state == State::Released) {
        redactions::save(kv, &Redaction { state: State::Answered, ..redaction });
    }
}
