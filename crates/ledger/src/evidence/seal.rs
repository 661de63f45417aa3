//! Seals an upload, after which its content and its record never change (invariant I3).

use custos_core::{
    Blake3Hash, CustodyEvent, Descriptor, EvidenceId, EvidenceRecord, LogIndex, ParameterKey,
    Parameters, Rejection, RejectionCode, Role, Rule, SealedParts, Sha256Hash, SignatureCheck,
    Stage, Timestamp, UploadSession,
    details::DescriptorDetails,
    limits::EVIDENCE_BYTES_MAX,
    records::{Case, CaseState, Record, RecordsPolicy},
};
use custos_verify::note::is_signature;
use data_encoding::HEXLOWER_PERMISSIVE as HEX;

use super::{
    details, duplicates, inspections, metadata::volume_of, node_signatures, quotas,
    uploads::discard,
};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    access::reading::unit_of,
    apply::{
        check_opener,
        checks::{check_line, reject},
        context::{agency_of, find_case, find_recorder, unassigned},
        no_such_evidence,
    },
    cluster::{moves, operation::NAME_BYTES_MAX},
    custody::{self, NewEntry, SamplingUnit, SealedSubject, Subject},
    filing::{attribution, matching},
    holdings::{Coverage, Written},
    maintenance::CHARGE_BYTES,
    retention::{policy, retention_status},
    stored::{
        custody::custody_log,
        evidence::{
            self, EvidenceLifecycle, duplicates as content_index,
            listing::{self, Listing},
            uploads,
        },
        filing::{FilingState, recorder_seen},
        records::{record_index, revisions},
        retention::clock::Clock,
    },
    supervision::samples,
};

/// BLAKE3 of the empty string.
const EMPTY_BLAKE3: Blake3Hash = Blake3Hash([
    0xaf, 0x13, 0x49, 0xb9, 0xf5, 0xf9, 0xa1, 0xa6, 0xa0, 0x40, 0x4d, 0xea, 0x36, 0xdc, 0xc9, 0x49,
    0x9b, 0xcb, 0x25, 0xc9, 0xad, 0xc1, 0x12, 0xb7, 0xcc, 0x9a, 0x93, 0xca, 0xe4, 0x1f, 0x32, 0x62,
]);

/// SHA-256 of the empty string.
const EMPTY_SHA256: Sha256Hash = Sha256Hash([
    0xe3, 0xb0, 0xc4, 0x42, 0x98, 0xfc, 0x1c, 0x14, 0x9a, 0xfb, 0xf4, 0xc8, 0x99, 0x6f, 0xb9, 0x24,
    0x27, 0xae, 0x41, 0xe4, 0x64, 0x9b, 0x93, 0x4c, 0xa4, 0x95, 0x99, 0x1b, 0x78, 0x52, 0xb8, 0x55,
]);

/// Seals an open upload. Repeating the command with the same parts changes nothing.
pub(crate) fn seal(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    evidence_id: EvidenceId,
    parts: &SealedParts,
    written: &Written,
) -> Result<Outcome, Rejection> {
    let lifecycle = evidence::load(kv, evidence_id).ok_or_else(|| no_such_evidence(evidence_id))?;
    check_opener(lifecycle.actor(), &envelope.actor)?;
    let session = match lifecycle {
        EvidenceLifecycle::Open(session) => *session,
        EvidenceLifecycle::Sealed(record) if record.parts == *parts => {
            return Ok(Outcome::Sealed(record));
        }
        EvidenceLifecycle::Destroyed(destroyed) => {
            let reason = format!("was destroyed at {}", destroyed.destroyed_at);
            return reject(RejectionCode::EvidenceDestroyed, Rule::I3, "evidence", reason);
        }
        EvidenceLifecycle::Aborted(aborted) => {
            let original = |(id, scope)| duplicates::still_original(kv, &envelope.actor, id, scope);
            let original = aborted.duplicate_of.zip(written.merge).and_then(original);
            if let Some(record) = original.filter(|it| duplicates::has_content(it, parts)) {
                return Ok(Outcome::AlreadySealed(record));
            }
            let reason = format!("was aborted at {}", aborted.aborted_at);
            return reject(RejectionCode::UploadAborted, Rule::I3, "evidence", reason);
        }
        EvidenceLifecycle::Sealed(_) | EvidenceLifecycle::Derived(_) => {
            let reason = "differ from those of the sealed evidence, which never changes";
            return reject(RejectionCode::ImmutableField, Rule::I3, "parts", reason);
        }
    };
    check_parts(parts)?;
    inspections::check(written.properties.as_ref())?;
    let details = &*written.details.clone().unwrap_or_default();
    details.check(&session.descriptor)?;
    check_line("gateway", &written.gateway, NAME_BYTES_MAX)?;
    let coverage = node_signatures::check_holdings(kv, &session, parts, &written.holdings)?;
    if let Some(scope) = written.merge.filter(|_| duplicates::is_enabled(kv))
        && let Some(original) = duplicates::original(kv, &session, parts, scope)
    {
        merge(kv, envelope, clock.time, &session, details, &original);
        return Ok(Outcome::AlreadySealed(original));
    }
    let gateway = Some(written.gateway.as_str()).filter(|it| !it.is_empty());
    Ok(complete(
        kv,
        envelope,
        clock,
        session,
        parts,
        Stored { gateway, coverage, properties: written.properties.as_ref(), details },
    ))
}

/// Discards a complete upload in favour of the evidence with the same content.
fn merge(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    session: &UploadSession,
    details: &DescriptorDetails,
    original: &EvidenceRecord,
) {
    let is_newly_marked = details.important
        && !crate::stored::evidence::details::load(kv, original.evidence_id).important;
    if is_newly_marked {
        crate::stored::filing::update(kv, original.evidence_id, |it| {
            it.filing.hold_undecided = true
        });
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Code, RejectionCode::AlreadyExists)
        .with_all(ParameterKey::Tag, is_newly_marked.then_some("important"));
    discard(
        kv,
        envelope,
        now,
        session,
        CustodyEvent::UploadAborted,
        parameters,
        Some(original.evidence_id),
    );
    if session.actor.role == Role::Station {
        content_index::add_uploader(kv, original.evidence_id, &session.actor);
    }
    let policy = policy::current(kv);
    quotas::charge(kv, &policy, &session.actor, now, original.parts.size % CHARGE_BYTES);
}

/// What is known about the shards and the content of new evidence.
#[derive(Clone, Copy)]
pub(crate) struct Stored<'a> {
    pub(crate) gateway: Option<&'a str>,
    pub(crate) coverage: Coverage,
    pub(crate) properties: Option<&'a custos_core::media::FileProperties>,
    pub(crate) details: &'a DescriptorDetails,
}

/// Seals an open upload after all checks.
pub(crate) fn complete(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    session: UploadSession,
    parts: &SealedParts,
    stored: Stored<'_>,
) -> Outcome {
    let evidence_id = session.evidence_id;
    let policy = policy::current(kv);
    let sealed_at = clock.seal_time();
    let retain_until = retention_status::initial(&policy, &session.descriptor, clock.latest_time());
    let (recorder_signature, recorder_key) = check_signature(kv, &session.descriptor, parts);
    let record = EvidenceRecord {
        recorder_signature,
        evidence_id,
        actor: session.actor,
        descriptor: session.descriptor,
        opened_at: session.opened_at,
        sealed_at,
        seal_index: LogIndex(custody_log::size(kv)),
        parts: parts.clone(),
        profile: session.profile,
        chunk_size: session.chunk_size,
        placement_group: session.placement_group,
        // The shards already carry the time of the session, so it must not become earlier.
        retain_until: retain_until.max(session.retain_until),
    };
    let filing = attribution::decide(kv, &policy, &record, stored.properties);
    let holder = filing.as_ref().and_then(|it| it.filing.attributed_to.as_deref());
    let sampling = assign(kv, &policy, &record, filing.as_ref());
    enter(kv, envelope, clock.time, &record, sampling, (recorder_key, holder), stored);
    inspections::save_first(kv, &policy, &record, stored.properties);
    if !stored.details.is_empty() {
        crate::stored::evidence::details::save(kv, evidence_id, vec![stored.details.clone()]);
    }
    listing::add(kv, Listing::All, evidence_id);
    if let Some(case) = &record.descriptor.case {
        listing::add(kv, Listing::Case(case), evidence_id);
    }
    if let Some(recording) = &record.descriptor.recording {
        listing::add(kv, Listing::Recording(recording), evidence_id);
    }
    if duplicates::is_enabled(kv) {
        content_index::add(kv, &record);
    }
    moves::add_sealed(kv, &record, stored.coverage);
    uploads::remove_open(kv, &record.actor);
    quotas::charge(kv, &policy, &record.actor, clock.time, parts.size % CHARGE_BYTES);
    let record = Box::new(record);
    evidence::save(kv, evidence_id, &EvidenceLifecycle::Sealed(record.clone()));
    let occasion = matching::Occasion { envelope, now: clock.time };
    matching::after_seal(kv, occasion, &record, stored.details, filing);
    Outcome::Sealed(record)
}

/// Checks the signature of the recorder, and returns its registered key. A wrong signature does not
/// prevent the seal: the footage would be lost.
fn check_signature(
    kv: &impl KvRead,
    descriptor: &Descriptor,
    parts: &SealedParts,
) -> (Option<SignatureCheck>, Option<String>) {
    let key = descriptor.recorder.as_deref().and_then(|it| find_recorder(kv, it)?.signing_key);
    let is_valid = |key: &str, signature: &str| {
        let [key, signature] =
            [key, signature].map(|it| HEX.decode(it.as_bytes()).unwrap_or_default());
        let text = descriptor.signed_by_recorder(parts.sha256);
        key.try_into().is_ok_and(|key| is_signature(&key, text.as_bytes(), &signature))
    };
    let check = match (&key, &descriptor.recorder_signature) {
        (None, None) => None,
        (None, Some(_)) => Some(SignatureCheck::NoKey),
        (Some(_), None) => Some(SignatureCheck::Missing),
        (Some(key), Some(signature)) if is_valid(key, signature) => Some(SignatureCheck::Valid),
        (Some(_), Some(_)) => Some(SignatureCheck::Invalid),
    };
    (check, key)
}

pub(crate) fn check_parts(parts: &SealedParts) -> Result<(), Rejection> {
    if parts.size > EVIDENCE_BYTES_MAX {
        let reason = format!("is {} bytes; must be at most {EVIDENCE_BYTES_MAX}", parts.size);
        return reject(RejectionCode::OutOfRange, Rule::I10, "size", reason);
    }
    let invalid = |field, reason| reject(RejectionCode::InvalidValue, Rule::R6, field, reason);
    if parts.media.as_ref().is_some_and(|media| !media.is_valid()) {
        return invalid("media", "has an invalid codec name or area");
    }
    match (parts.size, parts.head_salt) {
        (1.., Some(_)) => Ok(()),
        (1.., None) => {
            let reason = "is required; it identifies the valid write attempt";
            reject(RejectionCode::FieldRequired, Rule::R6, "head_salt", reason)
        }
        (0, Some(_)) => invalid("head_salt", "is set, but empty evidence has no chunk"),
        (0, None) if parts.blake3 != EMPTY_BLAKE3 => {
            invalid("blake3", "is not the hash of empty evidence")
        }
        (0, None) if parts.sha256 != EMPTY_SHA256 => {
            invalid("sha256", "is not the hash of empty evidence")
        }
        (0, None) => Ok(()),
    }
}

/// Assigns sealed evidence to the case and stage of its descriptor, if the case is registered and
/// not archived. Other evidence belongs to the unit of its uploader or recorder, and is unassigned
/// unless it is routine. Returns what the custody log publishes of this, or of the case to which a
/// dispatch rule is about to assign it.
fn assign(
    kv: &mut impl Kv,
    policy: &RecordsPolicy,
    record: &EvidenceRecord,
    filing: Option<&FilingState>,
) -> Option<SamplingUnit> {
    let descriptor = &record.descriptor;
    let recorder = descriptor.recorder.as_deref().and_then(|it| find_recorder(kv, it));
    if let Some(recorder) = &recorder {
        recorder_seen::save(kv, &recorder.id, record.sealed_at);
    }
    let mut metadata = unassigned(record);
    let from = unit_of(kv, &record.actor);
    let case = descriptor.case.as_deref().and_then(|it| find_case(kv, it));
    let accepts = |case: &Case, stage: Stage| {
        from.as_ref().is_none_or(|unit| agency_of(kv, unit) == agency_of(kv, &case.org_unit))
            && case.state != CaseState::Archived
            && policy.stages_of(case.case_type).contains(&stage)
    };
    let case_type = match (case, descriptor.stage) {
        (Some(case), Some(stage)) if accepts(&case, stage) => {
            metadata.org_unit = Some(case.org_unit);
            metadata.case = Some(case.id);
            metadata.stage = Some(stage);
            Some(case.case_type)
        }
        _ => {
            metadata.org_unit = from.or(recorder.map(|recorder| recorder.org_unit));
            let routine = metadata.org_unit.as_ref().zip(descriptor.routine);
            metadata.volume = routine.map(|(unit, kind)| volume_of(policy, unit, kind, record));
            routine.map(|(_, kind)| kind)
        }
    };
    if case_type.is_none() {
        record_index::set_unassigned(kv, record.evidence_id, true);
    }
    let sampling = match filing.and_then(|it| matching::destination(kv, record, &metadata, it)) {
        Some((case, stage)) => {
            let mut filed = metadata.clone();
            (filed.org_unit, filed.stage) = (Some(case.org_unit), stage);
            samples::sampling_unit(kv, policy, record, &filed, Some(case.case_type))
        }
        None => samples::sampling_unit(kv, policy, record, &metadata, case_type),
    };
    if metadata.org_unit.is_some() {
        let by = custody::actor_name(&record.actor);
        revisions::save(kv, Record::Evidence(metadata), record.sealed_at, by, record.seal_index);
    }
    sampling
}

fn enter(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    record: &EvidenceRecord,
    sampling: Option<SamplingUnit>,
    (recorder_key, holder): (Option<String>, Option<&str>),
    Stored { gateway, coverage, details, .. }: Stored<'_>,
) {
    let parts = &record.parts;
    let missing = Some(parts.missing_shards).filter(|count| *count > 0);
    let parameters = Parameters::default()
        .with(ParameterKey::Bytes, parts.size)
        .with(ParameterKey::Until, record.retain_until)
        .with_all(ParameterKey::MissingShards, missing)
        .with_all(ParameterKey::RecorderSignature, record.recorder_signature)
        .with_all(ParameterKey::RecorderKey, recorder_key)
        .with_all(ParameterKey::Holder, holder)
        .with_all(ParameterKey::Gateway, gateway);
    let parameters = details::describe(parameters, details);
    let entry = NewEntry {
        evidence_id: Some(record.evidence_id),
        descriptor: Some(&record.descriptor),
        ..NewEntry::new(envelope, now, CustodyEvent::Sealed, parameters)
    };
    let index = custody::append(kv, &entry, |private| {
        Subject::Sealed(SealedSubject {
            size: parts.size,
            content_commitment: private.content(parts.blake3, parts.sha256).commitment(),
            retain_until: record.retain_until,
            sampling,
            durable_shards: coverage.shards,
            needed_shards: coverage.shards.min(record.profile.data() as u32),
        })
    });
    assert_eq!(index, record.seal_index, "the entry is the next one of the log");
}

#[cfg(test)]
mod tests {
    use sha2::{Digest, Sha256};

    use super::*;

    #[test]
    fn hashes_of_the_empty_string_are_correct() {
        assert_eq!(EMPTY_BLAKE3.as_bytes(), blake3::hash(b"").as_bytes());
        assert_eq!(EMPTY_SHA256.0, <[u8; 32]>::from(Sha256::digest(b"")));
    }
}
