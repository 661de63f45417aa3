//! Legal holds: they prevent the destruction of evidence whose retention has ended (rule R11).

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    records::{
        CreateHold, EvidenceFilter, Hold, HoldReason, Record, RecordKind, ReleaseHold,
        RequestHoldRelease, ReviewHold,
    },
    reference::ReferenceKind,
};

use super::retention_status::FILTER_HOLDS_MAX;
use crate::{
    Kv, KvRead, Outcome,
    access::{
        keys::{self, Credential},
        permissions::Permission,
        single_server,
    },
    apply::{
        checks::{REASON_BYTES_MAX, TITLE_BYTES_MAX, check_optional, check_reason, reject},
        context::{agency_of, find_hold, known, known_case, known_unit, metadata_of, sealed},
        dispatch::{RecordsContext, handlers},
    },
    evidence::metadata::check_not_being_destroyed,
    filing, references,
    stored::records::{
        record_index::{self, SecondaryIndex},
        revisions,
    },
};

handlers! {
    CreateHold => create,
    ReviewHold => review,
    RequestHoldRelease => request_release,
    ReleaseHold => release,
}

/// Most days until the review of a hold.
const REVIEW_DAYS_MAX: u32 = 3660;

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateHold,
) -> Result<Outcome, Rejection> {
    let target = as_registered(kv, request.target.clone());
    let org_unit = check_target(kv, context, &target)?;
    check_optional("text", request.text.as_deref(), REASON_BYTES_MAX)?;
    check_optional("reference", request.reference.as_deref(), TITLE_BYTES_MAX)?;
    if request.reason == HoldReason::Other && request.text.is_none() {
        let reason = "is required if the reason is `other`";
        return reject(RejectionCode::FieldRequired, Rule::R11, "text", reason);
    }
    let review_at = next_review(context, request.review_at)?;
    let hold = Hold {
        id: revisions::next_id(kv, RecordKind::Hold),
        reason: request.reason,
        text: request.text.clone(),
        reference: request.reference.clone(),
        target,
        org_unit: org_unit.or_else(|| context.principal.org_unit.clone()),
        placed: context.attribution(request.reason.name()),
        review_at,
        release_requested: None,
        released: None,
    };
    let parameters = Parameters::default()
        .with(ParameterKey::HoldReason, request.reason)
        .with_all(ParameterKey::Reason, request.text.as_ref());
    let outcome = context.save(kv, parameters, Record::Hold(hold.clone()))?;
    filing::tasks::after_hold(kv, &hold);
    Ok(outcome)
}

fn next_review(
    context: &RecordsContext<'_>,
    requested: Option<Timestamp>,
) -> Result<Timestamp, Rejection> {
    let review_at = requested.unwrap_or(context.now.plus_days(context.policy.hold_review_days));
    if review_at <= context.now || review_at > context.now.plus_days(REVIEW_DAYS_MAX) {
        let reason = format!("is {review_at}; must be within the next {REVIEW_DAYS_MAX} days");
        return reject(RejectionCode::OutOfRange, Rule::R11, "review_at", reason);
    }
    Ok(review_at)
}

fn review(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ReviewHold { hold: id, review_at, reason }: &ReviewHold,
) -> Result<Outcome, Rejection> {
    let hold = known(find_hold(kv, id), Rule::R11, "hold", RecordKind::Hold, id)?;
    context.check_permission(kv, hold.org_unit.as_deref())?;
    check_reason(reason)?;
    check_changeable(context, &hold, "review")?;
    let review_at = next_review(context, *review_at)?;
    let parameters = Parameters::default()
        .with(ParameterKey::PreviousUntil, hold.review_at)
        .with(ParameterKey::Until, review_at)
        .with(ParameterKey::Reason, reason);
    // The decision to continue a hold rejects a request to release it.
    context.save(kv, parameters, Record::Hold(Hold { review_at, release_requested: None, ..hold }))
}

/// A hold only protects, so it accepts any spelling that can mean only one case or unit.
fn as_registered(kv: &impl KvRead, mut target: EvidenceFilter) -> EvidenceFilter {
    for (kind, text) in
        [(ReferenceKind::Case, &mut target.case), (ReferenceKind::OrgUnit, &mut target.org_unit)]
    {
        let valid = text.as_deref().filter(|it| it.len() <= TITLE_BYTES_MAX);
        if let Some(id) = valid.and_then(|it| references::only_look_alike(kv, kind, it)) {
            *text = Some(id);
        }
    }
    target
}

fn in_target(rejection: Rejection) -> Rejection {
    Rejection { field: "target".to_owned(), ..rejection }
}

/// Checks that the target exists and that the actor may hold it, and returns its unit.
fn check_target(
    kv: &impl KvRead,
    context: &RecordsContext<'_>,
    target: &EvidenceFilter,
) -> Result<Option<String>, Rejection> {
    let check = |org_unit: Option<&str>| context.check_permission(kv, org_unit);
    check(context.principal.org_unit.as_deref())?;
    if target.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R11, "target", "is empty");
    }
    if let (Some(from), Some(until)) = (target.from, target.until)
        && until <= from
    {
        let reason = format!("ends at {until}, which is not after its start at {from}");
        return reject(RejectionCode::InvalidValue, Rule::R11, "target", reason);
    }
    let texts = [
        &target.recording,
        &target.case,
        &target.org_unit,
        &target.recorder,
        &target.officer,
        &target.location,
    ];
    for text in texts {
        check_optional("target", text.as_deref(), TITLE_BYTES_MAX)?;
    }
    let mut org_unit = None;
    if let Some(unit) = &target.org_unit {
        // The evidence of an inactive unit can still be held.
        known_unit(kv, "target", unit)?;
        check(Some(unit))?;
        org_unit = Some(unit.clone());
    }
    if let Some(case) = &target.case {
        let case = known_case(kv, case).map_err(in_target)?;
        check(Some(&case.org_unit))?;
        org_unit = Some(case.org_unit);
    }
    if let Some(id) = target.evidence {
        let metadata = metadata_of(kv, &sealed(kv, id).map_err(in_target)?);
        check(metadata.org_unit.as_deref())?;
        // Shards may have been deleted already.
        check_not_being_destroyed(&metadata).map_err(in_target)?;
        org_unit = metadata.org_unit.or(org_unit);
    }
    let is_filter =
        target.evidence.is_none() && target.case.is_none() && target.recording.is_none();
    let owner = org_unit.as_deref().or(context.principal.org_unit.as_deref());
    if is_filter && has_most_filter_holds(kv, owner) {
        let reason = format!(
            "names no evidence, recording or case, and the agency already has {FILTER_HOLDS_MAX} \
             such holds, which is the maximum"
        );
        return reject(RejectionCode::LimitExceeded, Rule::I10, "target", reason);
    }
    Ok(org_unit)
}

fn has_most_filter_holds(kv: &impl KvRead, org_unit: Option<&str>) -> bool {
    let agency = |unit: Option<&str>| unit.map(|it| agency_of(kv, it));
    let (ids, own) = (record_index::all(kv, &SecondaryIndex::HoldsByFilter), agency(org_unit));
    let holds = ids.iter().filter_map(|id| find_hold(kv, id));
    ids.len() >= FILTER_HOLDS_MAX
        && holds.filter(|it| agency(it.org_unit.as_deref()) == own).count() >= FILTER_HOLDS_MAX
}

fn check_changeable(
    context: &RecordsContext<'_>,
    hold: &Hold,
    verb: &str,
) -> Result<(), Rejection> {
    let id = &hold.id;
    if let Some(released) = &hold.released {
        let reason = format!("{id} was already released by {}", released.actor);
        return reject(RejectionCode::InvalidState, Rule::R11, "hold", reason);
    }
    if hold.placed.role == Role::Auditor && context.principal.role() != Role::Auditor {
        let reason = format!("an auditor created hold {id}; only an auditor may {verb} it");
        return reject(RejectionCode::PermissionDenied, Rule::R11, "actor", reason);
    }
    Ok(())
}

fn request_release(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RequestHoldRelease { hold: id, reason }: &RequestHoldRelease,
) -> Result<Outcome, Rejection> {
    let hold = known(find_hold(kv, id), Rule::R11, "hold", RecordKind::Hold, id)?;
    context.check_permission(kv, hold.org_unit.as_deref())?;
    check_reason(reason)?;
    check_changeable(context, &hold, "ask to release")?;
    if let Some(request) = hold.release_requested.filter(|it| !keys::is_withdrawn(kv, it)) {
        let reason = format!("{} has already requested the release of {id}", request.actor);
        return reject(RejectionCode::InvalidState, Rule::R11, "hold", reason);
    }
    let hold = Hold { release_requested: Some(context.attribution(reason)), ..hold };
    context.save(kv, Parameters::default().with(ParameterKey::Reason, reason), Record::Hold(hold))
}

fn release(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ReleaseHold { hold: id, reason }: &ReleaseHold,
) -> Result<Outcome, Rejection> {
    let mut hold = known(find_hold(kv, id), Rule::R11, "hold", RecordKind::Hold, id)?;
    context.check_permission(kv, hold.org_unit.as_deref())?;
    check_reason(reason)?;
    check_changeable(context, &hold, "release")?;
    let needs_two = context.policy.dual_approval_reasons.contains(&hold.reason);
    hold.release_requested.take_if(|it| keys::is_withdrawn(kv, it));
    // Both persons must have the authority to release, which a custodian who asks has not.
    hold.release_requested.take_if(|it| needs_two && !Permission::Release.is_held_by(it.role));
    let is_in_browser = keys::check(kv, context.principal.actor)? != Credential::Certificate
        && !single_server::sessions_sign(kv);
    let action = match &hold.release_requested {
        Some(_) if is_in_browser => {
            let reason = format!(
                "must be by the key of a certificate or of the approval page; use that page, or run `custos approve {id}`"
            );
            return reject(RejectionCode::SignatureRequired, Rule::I8, "signature", reason);
        }
        None if needs_two || is_in_browser => {
            hold.release_requested = Some(context.attribution(reason));
            CustodyEvent::HoldReleaseRequested
        }
        Some(request) if request.actor == context.principal.name() && needs_two => {
            let reason = format!("{} requested it; another person must approve it", request.actor);
            return reject(RejectionCode::SelfApproval, Rule::I8, "actor", reason);
        }
        _ => {
            hold.released = Some(context.attribution(reason));
            context.event
        }
    };
    let parameters = Parameters::default().with(ParameterKey::Reason, reason);
    context.save_as(kv, action, parameters, Record::Hold(hold))
}
