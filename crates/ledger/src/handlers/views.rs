//! Access to the content of evidence, with or without a grant (rules R18, R19, R20, R23).

use std::ops::Range;

use custos_core::{
    CustodyAction, EvidenceRecord, LogIndex, ParameterKey, Parameters, Rejection, RejectionCode,
    Role, Rule, ViewSession,
    feed::Feed,
    limits::VIEW_PURPOSE_BYTES_MAX,
    records::{
        EvidenceMetadata, Grant, GrantScope, GrantState, Record, RecordKind, RecordName, Revision,
    },
};

use super::{
    checks::{check_line, reject},
    context::{CommandContext, effective_classification, find_grant, find_person, metadata_of},
    grants::is_holder,
    metadata::check_not_being_destroyed,
    no_such_evidence,
    permissions::Permission,
    reading::is_own,
};
use crate::{
    Kv, KvRead, Outcome, ViewRequest,
    stored::{
        data_key,
        evidence::{self, EvidenceLifecycle},
        record_index::{self, SecondaryIndex},
        revisions,
    },
};

/// The evidence that the actor may access now.
struct Access {
    record: EvidenceRecord,
    metadata: EvidenceMetadata,
    range: Range<u64>,
}

impl Access {
    /// Releases the data key. The custody log must have the view.
    fn session(self, kv: &impl KvRead, log_index: LogIndex) -> Outcome {
        let wrapped_key = data_key::load(kv, self.record.evidence_id);
        let record = self.record;
        Outcome::ViewRecorded(Box::new(ViewSession { log_index, record, wrapped_key }))
    }
}

/// Enters a view, a copy, or the handover of the original in the custody log, and counts the use of
/// the grant.
pub(super) fn record(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: &ViewRequest,
) -> Result<Outcome, Rejection> {
    let purpose = request.purpose.as_deref();
    check_line("purpose", purpose.unwrap_or_default(), VIEW_PURPOSE_BYTES_MAX)?;
    let access = check(kv, context, request)?;
    if let Some(id) = &request.grant {
        count_use(kv, id)?;
    }

    // As in HTTP, the second number is the last byte. An empty range has no such form.
    let Range { start, end } = access.range;
    let range = (start < end).then(|| format!("{start}-{}", end - 1));
    let parameters = Parameters::default()
        .with_all(ParameterKey::Range, range)
        .with(ParameterKey::Bytes, access.record.parts.size)
        .with_all(ParameterKey::Purpose, purpose);
    let action = match request.scope {
        GrantScope::View => CustodyAction::Viewed,
        GrantScope::Copy => CustodyAction::Copied,
        GrantScope::Original => CustodyAction::TakenOut,
    };
    let grant = request.grant.clone().map(|id| RecordName { kind: RecordKind::Grant, id });
    let log_index = context.enter(kv, action, Some(request.evidence_id), grant, parameters, 0);
    Ok(access.session(kv, log_index))
}

/// Enters a stream of changes in the custody log.
pub(super) fn record_watch(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    feed: Feed,
    from: Option<LogIndex>,
) -> Result<Outcome, Rejection> {
    context.principal.check(kv, Permission::Watch, None)?;
    let parameters =
        Parameters::default().with(ParameterKey::Kind, feed).with_all(ParameterKey::LogIndex, from);
    let log_index = context.enter(kv, CustodyAction::WatchOpened, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

/// Continues a view that entry `log_index` records, such as after a restart of the gateway. It is
/// the same use of the grant, but the actor must still have access.
pub(super) fn resume(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    request: &ViewRequest,
    log_index: LogIndex,
) -> Result<Outcome, Rejection> {
    Ok(check(kv, context, request)?.session(kv, log_index))
}

fn check(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    request: &ViewRequest,
) -> Result<Access, Rejection> {
    let evidence_id = request.evidence_id;
    let record = match evidence::load(kv, evidence_id) {
        Some(EvidenceLifecycle::Sealed(record)) => *record,
        Some(EvidenceLifecycle::Destroyed(destroyed)) => {
            let reason = format!("was destroyed by disposition {}", destroyed.disposition);
            return reject(RejectionCode::EvidenceDestroyed, Rule::I3, "evidence", reason);
        }
        _ => return Err(no_such_evidence(evidence_id)),
    };
    let size = record.parts.size;
    let range = request.start..request.end.unwrap_or(size);
    if range.start > range.end || range.end > size {
        let reason = format!("{}..{} is not within {size} bytes", range.start, range.end);
        return reject(RejectionCode::OutOfRange, Rule::R6, "range", reason);
    }
    let metadata = metadata_of(kv, &record);
    check_not_being_destroyed(&metadata)
        .map_err(|rejection| Rejection { field: "evidence".into(), ..rejection })?;
    context.principal.check_cleared(effective_classification(kv, &metadata))?;
    let access = Access { record, metadata, range };
    match &request.grant {
        Some(id) => check_grant(kv, context, &access, request.scope, id)?,
        None => check_ungranted(kv, context, &access, request.scope)?,
    }
    Ok(access)
}

fn check_ungranted(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    Access { record, metadata, .. }: &Access,
    scope: GrantScope,
) -> Result<(), Rejection> {
    let principal = &context.principal;
    if principal.role() == Role::Developer {
        return Ok(());
    }
    if scope != GrantScope::View {
        let reason = "is required; apply for one";
        return reject(RejectionCode::GrantRequired, Rule::R18, "grant", reason);
    }
    if is_own(kv, principal, record, metadata) {
        return Ok(());
    }
    if matches!(principal.role(), Role::Officer | Role::Auxiliary) {
        let reason = format!("{} may only view own evidence without a grant", principal.name());
        return reject(RejectionCode::OutsideScope, Rule::R23, "org_unit", reason);
    }
    principal.check(kv, Permission::View, metadata.org_unit.as_deref())
}

/// Checks that a grant permits the access.
fn check_grant(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    Access { record, metadata, range }: &Access,
    scope: GrantScope,
    id: &str,
) -> Result<(), Rejection> {
    let rejected = |code, reason| reject(code, Rule::R18, "grant", reason);
    let Some(grant) = find_grant(kv, id) else {
        return rejected(RejectionCode::NotFound, format!("there is no grant {id:?}"));
    };
    if !is_holder(context, &grant) && context.principal.role() != Role::Playback {
        return rejected(RejectionCode::NotOwner, format!("{id} belongs to another person"));
    }
    check_holder(kv, &grant, metadata)?;
    if grant.state != GrantState::Approved {
        return rejected(RejectionCode::GrantInactive, format!("{id} is {}", grant.state));
    }
    if grant.valid_until.is_none_or(|until| context.now >= until) {
        return rejected(RejectionCode::GrantExpired, format!("{id} has expired"));
    }
    let covers = match &grant.case {
        Some(case) => metadata.case.as_ref() == Some(case),
        None => grant.evidence.contains(&record.evidence_id),
    };
    if !covers {
        return rejected(RejectionCode::GrantScopeExceeded, format!("{id} is for other evidence"));
    }
    if scope > grant.scope {
        let reason = format!("{id} permits {}, not {scope}", grant.scope);
        return rejected(RejectionCode::GrantScopeExceeded, reason);
    }
    if let Some(granted) = grant.range
        && (range.start < granted.start || range.end > granted.end)
    {
        let reason = format!("exceeds the bytes {}..{} of grant {id}", granted.start, granted.end);
        return reject(RejectionCode::GrantScopeExceeded, Rule::R18, "range", reason);
    }
    if scope == GrantScope::Original
        && record_index::all(kv, &SecondaryIndex::CopiesOf(record.evidence_id)).is_empty()
    {
        let reason = "the original can only be taken out after a copy was registered";
        return reject(RejectionCode::CopyRequired, Rule::R20, "grant", reason);
    }
    Ok(())
}

fn count_use(kv: &mut impl Kv, id: &str) -> Result<(), Rejection> {
    let mut found = revisions::load(kv, RecordKind::Grant, id);
    let Some(Revision { record: Record::Grant(grant), .. }) = &mut found else {
        unreachable!("the grant permits the access");
    };
    if grant.uses >= grant.max_uses {
        let reason = format!("{id} was used {} times, which is its maximum", grant.uses);
        return reject(RejectionCode::GrantExhausted, Rule::R18, "grant", reason);
    }
    grant.uses += 1;
    revisions::save_in_place(kv, &found.expect("it is a grant"));
    Ok(())
}

/// Checks the holder of a grant, also if a playback service streams for the holder: the holder must
/// be active and cleared for the evidence.
fn check_holder(
    kv: &impl KvRead,
    grant: &Grant,
    metadata: &EvidenceMetadata,
) -> Result<(), Rejection> {
    let role = grant.applied.role;
    if !role.is_person() {
        return Ok(());
    }
    let holder = find_person(kv, &grant.holder).filter(|it| it.active && it.role == role);
    let Some(holder) = holder else {
        let reason = format!("the holder {} ({role}) is not active", grant.holder);
        return reject(RejectionCode::GrantInactive, Rule::R18, "grant", reason);
    };
    if effective_classification(kv, metadata) <= holder.clearance {
        return Ok(());
    }
    let reason = format!("the classification exceeds the clearance of {}", grant.holder);
    reject(RejectionCode::ClearanceTooLow, Rule::R19, "clearance", reason)
}
