//! Opening and aborting uploads.

use custos_core::{
    CustodyEvent, Descriptor, Epoch, EvidenceId, LogIndex, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule, Timestamp, UploadKey, UploadSession,
    limits::OPEN_UPLOADS_PER_ACTOR_MAX,
    records::{IncompleteDescriptor, RecordsPolicy},
};

use super::{
    duplicates::{self, MergeScope, Recognition},
    queries::sealed,
    quotas,
};
use crate::{
    ABORT_REASON_BYTES_MAX, Command, Envelope, Kv, KvRead, Outcome, UPLOAD_DAYS_MAX,
    WRAPPED_KEY_BYTES_MAX,
    access::permissions::Permission,
    apply::{
        Attempt, check_opener,
        checks::{check_line, reject},
        context::{CommandContext, check_not_archived, find_case},
        no_such_evidence,
    },
    cluster::operation,
    custody::{self, NewEntry},
    retention::{policy, retention_status},
    stored::{
        access::signatures,
        cluster::{cluster_map, group_items},
        evidence::{self, AbortedUpload, EvidenceLifecycle, data_key, uploads},
        retention::clock::Clock,
    },
};

/// A request to open or continue an upload.
pub(crate) struct RequestedUpload<'a> {
    pub(crate) upload_key: UploadKey,
    pub(crate) recognition: Recognition,
    pub(crate) wrapped_key: &'a [u8],
    pub(crate) gateway: &'a str,
    pub(crate) session: UploadSession,
}

impl RequestedUpload<'_> {
    /// Returns the keys of the upload, in the order in which they are looked up.
    fn keys(&self, kv: &impl KvRead) -> Vec<UploadKey> {
        let file_key = self.recognition.file_key.filter(|_| duplicates::is_enabled(kv));
        let file_key = file_key.map(|it| uploads::of_file_key(&self.session.actor, it));
        [self.upload_key].into_iter().chain(file_key).collect()
    }

    /// Returns the upload that a key names. The file key leads only to evidence that is sound.
    fn earlier(&self, kv: &impl KvRead) -> Option<EvidenceId> {
        let is_sound = |id| sealed(kv, id).is_none_or(|it| duplicates::is_sound(kv, &it));
        self.keys(kv).into_iter().find_map(|key| {
            uploads::evidence_of(kv, key).filter(|id| key == self.upload_key || is_sound(*id))
        })
    }

    /// Lets the keys that are still free name an open upload.
    fn save_keys(&self, kv: &mut impl Kv, id: EvidenceId) {
        for key in self.keys(kv) {
            if uploads::evidence_of(kv, key).is_none() {
                uploads::save(kv, key, id);
            }
        }
    }
}

/// Returns the upload with a requested key, if there is one. Its actor can continue it without
/// the permission to open uploads, so that no recording is lost.
pub(crate) fn find(
    kv: &mut impl Kv,
    request: &RequestedUpload<'_>,
) -> Result<Option<Outcome>, Rejection> {
    let RequestedUpload { recognition, wrapped_key, gateway, session: requested, .. } = request;
    requested.descriptor.check()?;
    check_wrapped_key(wrapped_key)?;
    check_line("gateway", gateway, operation::NAME_BYTES_MAX)?;
    let Some(id) = request.earlier(kv) else { return Ok(None) };
    let lifecycle = evidence::load(kv, id).expect("the evidence of an upload key is stored");
    check_opener(lifecycle.actor(), &requested.actor)?;
    let (code, reason) = match lifecycle {
        EvidenceLifecycle::Open(session) => {
            check_same_descriptor(&session.descriptor, &requested.descriptor)?;
            request.save_keys(kv, id);
            let (policy, wrapped_key) = (policy::current(kv), data_key::load(kv, id));
            let has_quota =
                !quotas::of(kv, &policy, &session.actor, requested.opened_at).is_empty();
            return Ok(Some(Outcome::UploadOpen { session, wrapped_key, has_quota }));
        }
        EvidenceLifecycle::Sealed(record) => {
            check_same_descriptor(&record.descriptor, &requested.descriptor)?;
            if duplicates::is_enabled(kv) && !duplicates::has_enough_shards(kv, &record) {
                let reason = format!(
                    "this file was sealed as {id}, which lacks too many shards to be read; keep \
                     the file, and if the disks do not return, upload it with a new key \
                     (`custos put --again`)"
                );
                return reject(RejectionCode::InsufficientDisks, Rule::I1, "upload_key", reason);
            }
            return Ok(Some(Outcome::AlreadySealed(record)));
        }
        EvidenceLifecycle::Derived(_) => return Err(no_such_evidence(id)),
        EvidenceLifecycle::Destroyed(destroyed) => {
            let reason = format!("its evidence was destroyed at {}", destroyed.destroyed_at);
            (RejectionCode::EvidenceDestroyed, reason)
        }
        EvidenceLifecycle::Aborted(aborted) => {
            let scope = recognition.merge.unwrap_or(MergeScope::Recorder);
            let original = |id| duplicates::still_original(kv, &requested.actor, id, scope);
            if let Some(record) = aborted.duplicate_of.and_then(original) {
                return Ok(Some(Outcome::AlreadySealed(record)));
            }
            let reason = format!("its upload was aborted at {}; use a new key", aborted.aborted_at);
            (RejectionCode::UploadAborted, reason)
        }
    };
    reject(code, Rule::I3, "upload_key", reason)
}

/// Returns the attempt to enter in the custody log if a rejected `OpenUpload` would have released the
/// data key of another actor, or replaced evidence.
pub(crate) fn attempted_takeover(
    kv: &impl KvRead,
    command: &Command,
    rejection: &Rejection,
) -> Option<Attempt> {
    let Command::OpenUpload { upload_key, evidence_id, .. } = command else { return None };
    let target = match rejection.code {
        RejectionCode::NotOwner => uploads::evidence_of(kv, *upload_key)?,
        RejectionCode::AlreadyExists => *evidence_id,
        _ => return None,
    };
    Some(("open_upload", Some(target), None))
}

fn check_same_descriptor(current: &Descriptor, given: &Descriptor) -> Result<(), Rejection> {
    if current == given {
        return Ok(());
    }
    let reason = "the upload with this key has another descriptor; use a new key";
    reject(RejectionCode::ImmutableField, Rule::I3, "descriptor", reason)
}

/// Opens an upload with a new key.
pub(crate) fn open(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    request: RequestedUpload<'_>,
) -> Result<Outcome, Rejection> {
    let RequestedUpload { recognition, wrapped_key, gateway, session: ref requested, .. } = request;
    let descriptor = &requested.descriptor;
    check_permission(kv, context, descriptor)?;
    check_complete(&context.policy, descriptor)?;
    if let Some(record) = duplicates::probable(kv, requested, recognition) {
        return Ok(Outcome::AlreadySealed(record));
    }
    let evidence_id = requested.evidence_id;
    if evidence::load(kv, evidence_id).is_some() {
        let reason = "was already used for another upload";
        return reject(RejectionCode::AlreadyExists, Rule::I3, "evidence", reason);
    }
    check_placement_group(kv, requested)?;
    let open = uploads::open_count(kv, &requested.actor);
    if open >= OPEN_UPLOADS_PER_ACTOR_MAX as u64 {
        let reason = format!("has {open} open uploads, which is the maximum; seal or abort some");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "actor", reason);
    }
    let has_quota = quotas::check_new_upload(kv, &context.policy, &requested.actor, context.now)?;

    request.save_keys(kv, evidence_id);
    uploads::add_open(kv, &requested.actor);
    group_items::add_upload(kv, requested.placement_group, evidence_id);
    let parameters = Parameters::default()
        .with(ParameterKey::Kind, descriptor.kind)
        .with(ParameterKey::Profile, requested.profile)
        .with(ParameterKey::PlacementGroup, requested.placement_group)
        .with_all(ParameterKey::Gateway, Some(gateway).filter(|it| !it.is_empty()));
    let entry =
        NewEntry::new(context.envelope, context.now, CustodyEvent::UploadOpened, parameters);
    let (evidence_id, descriptor) = (Some(evidence_id), Some(descriptor));
    custody::enter(kv, &NewEntry { evidence_id, descriptor, ..entry });
    let retain_until =
        retention_status::initial(&context.policy, &requested.descriptor, context.latest_time);
    let session = Box::new(UploadSession { retain_until, ..request.session });
    data_key::save(kv, session.evidence_id, wrapped_key);
    evidence::save(kv, session.evidence_id, &EvidenceLifecycle::Open(session.clone()));
    Ok(Outcome::UploadOpen { session, wrapped_key: wrapped_key.to_vec(), has_quota })
}

pub(crate) fn check_wrapped_key(wrapped_key: &[u8]) -> Result<(), Rejection> {
    let len = wrapped_key.len();
    if len == 0 {
        let reason = "is empty; evidence is always encrypted";
        return reject(RejectionCode::FieldRequired, Rule::R10, "wrapped_key", reason);
    }
    if len > WRAPPED_KEY_BYTES_MAX {
        let reason = format!("is {len} bytes; must be at most {WRAPPED_KEY_BYTES_MAX}");
        return reject(RejectionCode::FieldTooLong, Rule::I10, "wrapped_key", reason);
    }
    Ok(())
}

/// Checks the permission to upload, and to upload into the case, if it is registered.
fn check_permission(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    descriptor: &Descriptor,
) -> Result<(), Rejection> {
    let principal = &context.principal;
    let Some(case) = descriptor.case.as_deref().and_then(|case| find_case(kv, case)) else {
        return principal.check(kv, Permission::Upload, principal.org_unit.as_deref());
    };
    principal.check_agency(kv, "case", Some(&case.org_unit))?;
    principal.check(kv, Permission::Upload, Some(&case.org_unit))?;
    check_not_archived(&case, "case")?;
    descriptor.stage.map_or(Ok(()), |stage| context.check_stage(case.case_type, stage))
}

fn check_complete(policy: &RecordsPolicy, descriptor: &Descriptor) -> Result<(), Rejection> {
    let missing = descriptor.missing_fields();
    match (policy.incomplete_descriptor, missing.first()) {
        (IncompleteDescriptor::Reject, Some(first)) => {
            let reason = format!("is required; the descriptor lacks {}", missing.join(", "));
            let is_of_notice = descriptor.missing_notice_fields().any(|it| it == *first);
            let rule = if is_of_notice { Rule::R31 } else { Rule::R4 };
            reject(RejectionCode::FieldRequired, rule, *first, reason)
        }
        _ => Ok(()),
    }
}

/// Before the first node registers, there is no cluster map to check the placement group against.
pub(crate) fn check_placement_group(
    kv: &impl KvRead,
    requested: &UploadSession,
) -> Result<(), Rejection> {
    if cluster_map::epoch(kv) == Epoch(0) {
        return Ok(());
    }
    let (id, profile) = (requested.placement_group, requested.profile);
    let reason = match cluster_map::placement_group(kv, id) {
        Some(group) if group.profile == profile => return Ok(()),
        Some(group) => format!("placement group {id} has profile {}, not {profile}", group.profile),
        None => format!("no placement group {id} in the cluster"),
    };
    reject(RejectionCode::InvalidReference, Rule::I1, "placement_group", reason)
}

/// Aborts an open upload. Repeating the command changes nothing.
pub(crate) fn abort(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    id: EvidenceId,
    reason: &str,
) -> Result<Outcome, Rejection> {
    let now = clock.time;
    check_line("reason", reason, ABORT_REASON_BYTES_MAX)?;
    let lifecycle = evidence::load(kv, id).ok_or_else(|| no_such_evidence(id))?;
    if let EvidenceLifecycle::Sealed(_) | EvidenceLifecycle::Derived(_) = lifecycle {
        let reason = "is sealed; only an open upload can be aborted";
        return reject(RejectionCode::InvalidState, Rule::I3, "evidence", reason);
    }
    let has_expired = match &lifecycle {
        EvidenceLifecycle::Open(session) => has_expired(kv, session, clock.compliance_time()),
        _ => false,
    };
    if !(has_expired && envelope.actor.role == Role::System) {
        check_opener(lifecycle.actor(), &envelope.actor)?;
    }
    let session = match &lifecycle {
        EvidenceLifecycle::Open(session) => session,
        EvidenceLifecycle::Aborted(aborted) => return Ok(Outcome::Aborted(aborted.abort_index)),
        EvidenceLifecycle::Sealed(_)
        | EvidenceLifecycle::Derived(_)
        | EvidenceLifecycle::Destroyed(_) => {
            let reason = "was sealed and destroyed";
            return reject(RejectionCode::EvidenceDestroyed, Rule::I3, "evidence", reason);
        }
    };
    let parameters = Parameters::default()
        .with_all(ParameterKey::Reason, Some(reason).filter(|it| !it.is_empty()));
    Ok(Outcome::Aborted(discard(
        kv,
        envelope,
        now,
        session,
        CustodyEvent::UploadAborted,
        parameters,
        None,
    )))
}

/// Ends an open upload without a seal. Returns the entry that authorizes the deletion of its shards.
pub(crate) fn discard(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    session: &UploadSession,
    event: CustodyEvent,
    parameters: Parameters,
    duplicate_of: Option<EvidenceId>,
) -> LogIndex {
    let id = session.evidence_id;
    group_items::remove_upload(kv, session.placement_group, id);
    let parameters = parameters.with_all(ParameterKey::Evidence, duplicate_of);
    let entry = NewEntry::new(envelope, now, event, parameters);
    let abort_index = custody::enter(kv, &NewEntry { evidence_id: Some(id), ..entry });
    let actor = session.actor.clone();
    uploads::remove_open(kv, &actor);
    data_key::delete(kv, id);
    let aborted = AbortedUpload { actor, aborted_at: now, abort_index, duplicate_of };
    evidence::save(kv, id, &EvidenceLifecycle::Aborted(aborted));
    abort_index
}

/// An upload from before a restore never expires: it can have been sealed after the backup, and its
/// recorder wiped.
fn has_expired(kv: &impl KvRead, session: &UploadSession, compliance_time: Timestamp) -> bool {
    let restored =
        signatures::origin(kv).1.map(|it| Timestamp::from_millis(it.time_ms.cast_signed()));
    session.opened_at.plus_days(UPLOAD_DAYS_MAX) <= compliance_time
        && restored.is_none_or(|at| at < session.opened_at)
}
