//! The destruction of evidence (rules R10, R11, invariants I3, I8). A disposition is proposed,
//! approved by two persons, and can be cancelled during the grace period. Its execution authorizes
//! the storage nodes to delete the shards. Each completed destruction leaves a destruction record.

use custos_core::{
    CustodyEvent, EvidenceRecord, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{
        ApproveDisposition, CancelDisposition, CompleteDestruction, CreateDisposition, Disposition,
        DispositionState, EvidenceMetadata, ExcludedEvidence, ExecuteDisposition, Record,
        RecordKind, RecordName,
    },
};

use super::retention_status;
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{check_reason, reject},
        context::{
            CommandContext, effective_classification, find_disposition, known, metadata_history_of,
            metadata_of, sealed,
        },
        dispatch::{RecordsContext, handlers},
    },
    custody,
    derived::files,
    maintenance::PROTOCOL_2,
    stored::{
        cluster::{self, group_items},
        derived::DerivedState,
        evidence::{
            self, DestroyedEvidence, EvidenceLifecycle, data_key,
            listing::{self, Listing},
        },
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
    },
};

handlers! {
    CreateDisposition => create,
    ApproveDisposition => approve,
    CancelDisposition => cancel,
    ExecuteDisposition => execute,
    CompleteDestruction => complete_destruction,
}

/// Most evidence items of a disposition.
pub(crate) const ITEMS_MAX: usize = 256;
/// Approvals that a disposition needs, none of them by its proposer.
const APPROVALS: usize = 2;
/// States in which a disposition can be cancelled.
const CANCELLABLE: [DispositionState; 2] = [DispositionState::Proposed, DispositionState::Approved];

fn create(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    request: &CreateDisposition,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, context.principal.org_unit.as_deref())?;
    check_reason(&request.reason)?;
    let rejected = |code, rule, reason| reject(code, rule, "evidence", reason);
    let count = request.evidence.len();
    if !(1..=ITEMS_MAX).contains(&count) {
        let code = match count {
            0 => RejectionCode::FieldRequired,
            _ => RejectionCode::TooManyItems,
        };
        return rejected(code, Rule::I8, format!("has {count} items; must have 1 to {ITEMS_MAX}"));
    }
    let mut org_unit: Option<Option<String>> = None;
    for (index, id) in request.evidence.iter().enumerate() {
        if request.evidence[..index].contains(id) {
            let reason = format!("has {id} twice");
            return rejected(RejectionCode::InvalidValue, Rule::I8, reason);
        }
        let record = sealed(kv, *id)?;
        let metadata = metadata_of(kv, &record);
        context.check_permission(kv, metadata.org_unit.as_deref())?;
        context.principal.check_cleared(effective_classification(kv, &metadata))?;
        if org_unit.as_ref().is_some_and(|org_unit| *org_unit != metadata.org_unit) {
            let reason = "belongs to several units".to_owned();
            return rejected(RejectionCode::InvalidReference, Rule::R26, reason);
        }
        if let Some(other) = record_index::all(kv, &SecondaryIndex::DispositionOf(*id)).first() {
            let reason = format!("{id} is already part of disposition {other}");
            return rejected(RejectionCode::AlreadyExists, Rule::I3, reason);
        }
        if let Some(excluded) = exclusion(kv, context, &record, &metadata) {
            // The hold is reported first, because it does not expire by itself.
            let (code, rule) = match excluded.holds.is_empty() {
                true => (RejectionCode::RetentionActive, Rule::R10),
                false => (RejectionCode::LegalHoldActive, Rule::R11),
            };
            return rejected(code, rule, excluded.to_string());
        }
        org_unit = Some(metadata.org_unit);
    }
    let disposition = Disposition {
        id: revisions::next_id(kv, RecordKind::Disposition),
        org_unit: org_unit.flatten(),
        evidence: request.evidence.clone(),
        proposed: context.attribution(&request.reason),
        approvals: Vec::new(),
        state: DispositionState::Proposed,
        grace_until: None,
        cancelled: None,
        authorized_at: None,
        destroyed: Vec::new(),
        excluded: Vec::new(),
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Count, count)
        .with(ParameterKey::Reason, &request.reason);
    let record = Record::Disposition(disposition);
    context.save(kv, parameters, record)
}

/// Returns the retention and the holds that currently protect evidence, if there are any.
fn exclusion(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    record: &EvidenceRecord,
    metadata: &EvidenceMetadata,
) -> Option<ExcludedEvidence> {
    let (until, _) = retention_status::retain_until(kv, record, metadata);
    let retain_until = Some(until).filter(|until| context.compliance_time < *until);
    let holds = retention_status::holds(kv, record);
    let holds: Vec<_> = holds.iter().map(|hold| hold.record.id().to_owned()).collect();
    let is_protected = retain_until.is_some() || !holds.is_empty();
    is_protected.then_some(ExcludedEvidence { evidence: record.evidence_id, holds, retain_until })
}

fn known_disposition(kv: &impl KvRead, id: &str) -> Result<Disposition, Rejection> {
    known(find_disposition(kv, id), Rule::I3, "disposition", RecordKind::Disposition, id)
}

fn check_state(it: &Disposition, allowed: &[DispositionState]) -> Result<(), Rejection> {
    if allowed.contains(&it.state) {
        return Ok(());
    }
    let reason = format!("{} is {}", it.id, it.state);
    reject(RejectionCode::InvalidState, Rule::I3, "disposition", reason)
}

fn approve(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ApproveDisposition { disposition: id, reason }: &ApproveDisposition,
) -> Result<Outcome, Rejection> {
    let mut it = known_disposition(kv, id)?;
    let principal = &context.principal;
    context.check_permission(kv, it.org_unit.as_deref())?;
    check_reason(reason)?;
    check_state(&it, &[DispositionState::Proposed])?;
    let rejected = |code, reason| reject(code, Rule::I8, "actor", reason);
    if it.proposed.actor == principal.name() {
        let reason = format!("{} proposed it; another person must approve it", principal.name());
        return rejected(RejectionCode::SelfApproval, reason);
    }
    if it.approvals.iter().any(|approval| approval.actor == principal.name()) {
        let reason = format!("{} has already approved it", principal.name());
        return rejected(RejectionCode::SelfApproval, reason);
    }
    if let Some(other) = it.approvals.iter().find(|approval| approval.role == principal.role()) {
        let reason = format!(
            "{} has the same role and has already approved it; another role must",
            other.actor
        );
        return rejected(RejectionCode::ApproverRoleNotDistinct, reason);
    }
    for evidence in &it.evidence {
        let metadata = metadata_of(kv, &sealed(kv, *evidence)?);
        principal.check_cleared(effective_classification(kv, &metadata))?;
    }
    it.approvals.push(context.attribution(reason));
    if it.approvals.len() >= APPROVALS {
        it.grace_until = Some(context.latest_time.plus_days(context.policy.grace_days));
        it.state = DispositionState::Approved;
    }
    let parameters = Parameters::default()
        .with_all(ParameterKey::Until, it.grace_until)
        .with(ParameterKey::Reason, reason);
    context.save(kv, parameters, Record::Disposition(it))
}

fn cancel(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    CancelDisposition { disposition: id, reason }: &CancelDisposition,
) -> Result<Outcome, Rejection> {
    let it = known_disposition(kv, id)?;
    context.check_permission(kv, it.org_unit.as_deref())?;
    check_reason(reason)?;
    check_state(&it, &CANCELLABLE)?;
    let (parameters, record) = cancelled(context, it, reason);
    context.save(kv, parameters, record)
}

fn cancelled(context: &CommandContext<'_>, it: Disposition, reason: &str) -> (Parameters, Record) {
    let (state, by) = (DispositionState::Cancelled, Some(context.attribution(reason)));
    let record = Record::Disposition(Disposition { state, cancelled: by, ..it });
    (Parameters::default().with(ParameterKey::Reason, reason), record)
}

/// Cancels the selected dispositions that are not executing: all after a restore of the ledger, because
/// it is unknown which were cancelled since the backup, and those of the holder of a revoked key.
pub(crate) fn cancel_all(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    reason: &str,
    is_selected: impl Fn(&Disposition) -> bool,
) {
    let pending = record_index::all(kv, &SecondaryIndex::DispositionsPending);
    let found = pending.iter().filter_map(|id| find_disposition(kv, id));
    let found: Vec<_> =
        found.filter(|it| CANCELLABLE.contains(&it.state) && is_selected(it)).collect();
    for (part, it) in (1..).zip(found) {
        let (parameters, record) = cancelled(context, it, reason);
        context.save_part(kv, CustodyEvent::DispositionCancelled, parameters, record, part);
    }
}

/// Authorizes the destruction of each item. Items that have become protected are excluded.
fn execute(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    ExecuteDisposition { disposition: id }: &ExecuteDisposition,
) -> Result<Outcome, Rejection> {
    let mut it = known_disposition(kv, id)?;
    context.check_permission(kv, it.org_unit.as_deref())?;
    check_state(&it, &[DispositionState::Approved])?;
    if let Some(until) = it.grace_until.filter(|until| context.compliance_time < *until) {
        let reason = format!("{id} has a grace period until {until}");
        return reject(RejectionCode::GracePeriodActive, Rule::I8, "disposition", reason);
    }
    let mut authorized = Vec::new();
    for evidence in &it.evidence {
        let record = sealed(kv, *evidence)?;
        let metadata = metadata_of(kv, &record);
        context.principal.check_cleared(effective_classification(kv, &metadata))?;
        match exclusion(kv, context, &record, &metadata) {
            Some(excluded) => it.excluded.push(excluded),
            None => authorized.push((*evidence, metadata)),
        }
    }
    let name = RecordName { kind: RecordKind::Disposition, id: id.to_owned() };
    context.check_revision(kv, &name)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Count, authorized.len())
        .with(ParameterKey::ExcludedCount, it.excluded.len());
    it.state = match authorized.is_empty() {
        true => DispositionState::Done,
        false => DispositionState::Executing,
    };
    let action = context.event;
    let log_index = context.enter(kv, action, None, Some(name.clone()), parameters, 0);
    for (part, (evidence, mut metadata)) in (1..).zip(authorized) {
        files::discard_uploads(kv, context, evidence, |_| true);
        let (evidence, none) = (Some(evidence), Parameters::default());
        let log_index = context.enter(kv, action, evidence, Some(name.clone()), none, part);
        metadata.disposition = Some(id.to_owned());
        metadata.authorized_at = Some(log_index);
        context.save_entered(kv, Record::Evidence(metadata), log_index);
    }
    it.authorized_at = Some(log_index);
    Ok(context.save_entered(kv, Record::Disposition(it), log_index))
}

/// Deletes the data key and all records of evidence whose shards are deleted. A destruction record
/// remains.
fn complete_destruction(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    CompleteDestruction { disposition: id, evidence: evidence_id }: &CompleteDestruction,
) -> Result<Outcome, Rejection> {
    let evidence_id = *evidence_id;
    context.check_permission(kv, None)?;
    let mut it = known_disposition(kv, id)?;
    check_state(&it, &[DispositionState::Executing])?;
    let record = sealed(kv, evidence_id)?;
    let metadata = metadata_of(kv, &record);
    let authorized_by = metadata.disposition.as_deref();
    let Some(authorization_index) = metadata.authorized_at.filter(|_| authorized_by == Some(id))
    else {
        let reason =
            format!("disposition {id} does not authorize the destruction of {evidence_id}");
        return reject(RejectionCode::InvalidState, Rule::I3, "evidence", reason);
    };
    let name = RecordName { kind: RecordKind::Disposition, id: id.to_owned() };
    let derived = DerivedState::load(kv, evidence_id).files;
    let parameters = Parameters::default()
        .with(ParameterKey::LogIndex, authorization_index)
        .with_all(ParameterKey::Evidence, derived.iter().map(|it| it.id));
    let action = context.event;
    let log_index = context.enter(kv, action, Some(evidence_id), Some(name), parameters, 0);
    let classification = effective_classification(kv, &metadata);
    // A policy that came after the authorization gives a later end, which never applied to this item.
    let retained_until = Some(retention_status::retain_until(kv, &record, &metadata).0)
        .filter(|it| *it <= context.now && cluster::protocol(kv) >= PROTOCOL_2);
    delete_records(kv, &record, &metadata);
    custody::destroyed::add(kv, evidence_id);
    let destroyed = DestroyedEvidence {
        actor: record.actor,
        size: record.parts.size,
        blake3: record.parts.blake3,
        sha256: record.parts.sha256,
        sealed_at: record.sealed_at,
        seal_index: record.seal_index,
        disposition: id.to_owned(),
        authorization_index,
        destroyed_at: context.now,
        destruction_index: log_index,
        classification,
        org_unit: metadata.org_unit,
        retained_until,
    };
    files::destroy(kv, evidence_id, &destroyed);
    evidence::save(kv, evidence_id, &EvidenceLifecycle::Destroyed(Box::new(destroyed)));
    it.destroyed.push(evidence_id);
    if it.destroyed.len() + it.excluded.len() == it.evidence.len() {
        it.state = DispositionState::Done;
    }
    Ok(context.save_entered(kv, Record::Disposition(it), log_index))
}

/// Deletes the data key, the metadata, notes, relations and reviews of evidence, and its index entries.
fn delete_records(kv: &mut impl Kv, record: &EvidenceRecord, metadata: &EvidenceMetadata) {
    let id = record.evidence_id;
    data_key::delete(kv, id);
    crate::stored::evidence::inspections::delete(kv, id);
    crate::stored::filing::delete(kv, id);
    crate::stored::evidence::details::delete(kv, id);
    group_items::remove_sealed(kv, record);
    listing::remove(kv, Listing::All, id);
    crate::stored::evidence::duplicates::remove(kv, record);
    if let Some(case) = metadata.case.as_ref().or(record.descriptor.case.as_ref()) {
        listing::remove(kv, Listing::Case(case), id);
    }
    if let Some(recording) = &record.descriptor.recording {
        listing::remove(kv, Listing::Recording(recording), id);
    }
    for case in metadata_history_of(kv, record).into_iter().filter_map(|it| it.case) {
        listing::remove(kv, Listing::FormerCase(&case), id);
    }
    record_index::set_unassigned(kv, id, false);
    revisions::delete(kv, RecordKind::Evidence, &id.to_string());
    for kind in [RecordKind::Note, RecordKind::Relation, RecordKind::Review] {
        for one in revisions::page(kv, kind, &format!("{id}/"), None, usize::MAX) {
            revisions::delete(kv, kind, one.record.id());
        }
    }
}
