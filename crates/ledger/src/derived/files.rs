//! A derived file from its upload to its destruction. It has shards, a data key and a record like
//! evidence, but no metadata and no place in any list.

use custos_core::{
    CustodyEvent, Descriptor, EvidenceId, EvidenceKind, EvidenceRecord, LogIndex, ParameterKey,
    Parameters, Rejection, RejectionCode, Rule, SealedParts, Timestamp, UploadSession,
    derived::{Derivation, DerivedFile, DerivedKind, SMALL_FILE_BYTES_MAX, TEXT_BYTES_MAX},
};
use sha2::{Digest, Sha256};

use super::{
    AbortDerived, AssignmentId, OpenDerived, Origin, SealDerived, Shards, jobs::Held, renewal,
};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    access::permissions::Permission,
    apply::{
        check_opener,
        checks::{ID_BYTES_MAX, check_count, check_id, check_line, check_text, reject},
        context::{CommandContext, metadata_of, sealed},
        no_such_evidence,
    },
    cluster::moves,
    custody::{self, NewEntry},
    evidence::{
        inspections,
        metadata::check_not_being_destroyed,
        node_signatures::check_holdings,
        seal::check_parts,
        uploads::{check_placement_group, check_wrapped_key, discard},
        views,
    },
    holdings::Coverage,
    maintenance::PROTOCOL_3,
    redaction,
    stored::{
        cluster::{self, group_items},
        derived::{self as stored, DerivedState, DerivedUpload, original_of},
        evidence::{self, DestroyedEvidence, EvidenceLifecycle, data_key, uploads},
        redactions,
    },
};

/// Most corrections, most proposals and most redacted copies of one original.
const VERSIONS_MAX: usize = 200;
/// Most uploads for one original that are open or were aborted.
const UPLOADS_MAX: usize = 256;
const FACTS_MAX: usize = 16;
/// Longest media type, tool, or value of a fact.
const NAME_BYTES_MAX: usize = 256;

/// Returns the record of a sealed derived file.
pub(crate) fn record(kv: &impl KvRead, id: EvidenceId) -> Option<Box<EvidenceRecord>> {
    match evidence::load(kv, id)? {
        EvidenceLifecycle::Derived(record) => Some(record),
        _ => None,
    }
}

/// Returns a sealed derived file as its original lists it.
pub(crate) fn listed(kv: &impl KvRead, id: EvidenceId) -> Option<DerivedFile> {
    DerivedState::load(kv, original_of(kv, id)).files.into_iter().find(|it| it.id == id)
}

/// The rejection of a derived file where only evidence will do.
pub(crate) fn not_evidence(kv: &impl KvRead, id: EvidenceId) -> Rejection {
    let reason = format!("{id} is a derived file; name its original {}", original_of(kv, id));
    Rejection::new(RejectionCode::InvalidState, Rule::R6, "evidence", reason)
}

/// Checks that the actor may add a file to an original now.
fn check_maker(
    kv: &impl KvRead,
    context: &CommandContext<'_>,
    original: &EvidenceRecord,
    DerivedUpload { kind, assignment, .. }: DerivedUpload,
) -> Result<(), Rejection> {
    let (id, principal) = (original.evidence_id, &context.principal);
    let job = match assignment.filter(|it| it.original == id) {
        Some(it) => Some(Held::check(kv, principal.actor, it, context.now)?.job.job.kind),
        None => {
            views::check_whole(kv, principal, context.now, id, None)?;
            principal.check(kv, Permission::Note, metadata_of(kv, original).org_unit.as_deref())?;
            None
        }
    };
    if kind.job() != job {
        let reason = format!("is {kind}, which {} may not store now", principal.name());
        return reject(RejectionCode::PermissionDenied, Rule::R23, "kind", reason);
    }
    check_room(kv, id, kind)
}

/// Checks that an original can have one more file of a kind.
pub(crate) fn check_room(
    kv: &impl KvRead,
    id: EvidenceId,
    kind: DerivedKind,
) -> Result<(), Rejection> {
    let files = DerivedState::load(kv, id).files;
    let count = files.iter().filter(|it| it.derivation.kind == kind).count();
    let is_single =
        kind.job().is_some_and(|it| !it.is_for_redaction()) && !renewal::is_outdated(kv, id, kind);
    if count >= if is_single { 1 } else { VERSIONS_MAX } {
        let reason = format!("has {count} of the kind {kind}, which is the maximum");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "evidence", reason);
    }
    Ok(())
}

pub(super) fn open(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    &OpenDerived { original, kind, assignment, ref session, ref wrapped_key }: &OpenDerived,
) -> Result<Outcome, Rejection> {
    let UploadSession { evidence_id: id, placement_group, .. } = **session;
    let upload = DerivedUpload { id, placement_group, kind, assignment };
    let record = sealed(kv, original)?;
    check_maker(kv, context, &record, upload)?;
    session.descriptor.check()?;
    check_wrapped_key(wrapped_key)?;
    check_placement_group(kv, session)?;
    let earlier = DerivedState::load(kv, original).uploads;
    let opened =
        |session| Outcome::UploadOpen { session, wrapped_key: Vec::new(), has_quota: false };
    match evidence::load(kv, id) {
        None => check_count("uploads", earlier.len() + 1, UPLOADS_MAX)?,
        Some(EvidenceLifecycle::Open(it)) if earlier.contains(&upload) => return Ok(opened(it)),
        Some(_) => {
            let reason = "was already used for another upload";
            return reject(RejectionCode::AlreadyExists, Rule::I3, "evidence", reason);
        }
    }
    let captured_at = record
        .descriptor
        .captured_at
        .or_else(|| inspections::current(kv, &record).properties?.captured_at);
    let session = Box::new(UploadSession {
        actor: context.envelope.actor.clone(),
        opened_at: context.now,
        // A later end on the disks would delay the destruction of the original.
        retain_until: record.retain_until,
        descriptor: Descriptor { captured_at, ..session.descriptor.clone() },
        ..**session
    });
    stored::save_original(kv, id, original);
    DerivedState::update(kv, original, |it| it.uploads.push(upload));
    uploads::add_open(kv, &session.actor);
    group_items::add_upload(kv, placement_group, id);
    data_key::save(kv, id, wrapped_key);
    evidence::save(kv, id, &EvidenceLifecycle::Open(session.clone()));
    Ok(opened(session))
}

/// Repeating the command changes nothing.
pub(super) fn seal(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    SealDerived { id, origin, parts, holdings }: &SealDerived,
) -> Result<Outcome, Rejection> {
    let original = check_origin(kv, origin)?;
    let mut known = DerivedState::load(kv, origin.original).uploads.into_iter();
    let upload = known.find(|it| (it.id, it.kind) == (*id, origin.derivation.kind));
    let (session, upload) = match (evidence::load(kv, *id), upload) {
        (Some(EvidenceLifecycle::Open(session)), Some(upload)) => (*session, upload),
        (Some(EvidenceLifecycle::Derived(it)), _) if it.parts == **parts => {
            return Ok(Outcome::Sealed(it));
        }
        _ => {
            let reason = format!("{id} is no open upload of such a file");
            return reject(RejectionCode::InvalidState, Rule::I3, "evidence", reason);
        }
    };
    check_opener(&session.actor, &context.envelope.actor)?;
    check_maker(kv, context, &original, upload)?;
    check_parts(parts)?;
    renewal::check(kv, origin)?;
    if upload.kind == DerivedKind::Correction {
        check_replaces_newest(kv, origin)?;
    }
    if !upload.kind.is_copy() && parts.size > SMALL_FILE_BYTES_MAX {
        let reason = format!("is {} bytes; must be at most {SMALL_FILE_BYTES_MAX}", parts.size);
        return reject(RejectionCode::OutOfRange, Rule::I10, "size", reason);
    }
    let coverage = check_holdings(kv, &session, parts, holdings)?;
    let outcome = complete(kv, context.envelope, context.now, session, parts, origin, coverage);
    let file = listed(kv, *id).expect("was just sealed");
    redaction::jobs::deliver(kv, &file);
    Ok(outcome)
}

/// Of two concurrent corrections, the second must not undo the first.
fn check_replaces_newest(kv: &impl KvRead, origin: &Origin) -> Result<(), Rejection> {
    let state = DerivedState::load(kv, origin.original);
    let newest = state.file(DerivedKind::Correction).or(state.file(DerivedKind::Transcript));
    if newest.is_some_and(|it| origin.derivation.fact("replaces") == Some(&it.id.to_string())) {
        return Ok(());
    }
    reject(
        RejectionCode::RevisionMismatch,
        Rule::I6,
        "etag",
        "the transcript has changed; read it again",
    )
}

/// Returns the original, unless it is missing or is being destroyed.
pub(crate) fn check_origin(kv: &impl KvRead, origin: &Origin) -> Result<EvidenceRecord, Rejection> {
    let Derivation { media_type, tool, settings, facts, .. } = &origin.derivation;
    check_text(Rule::R6, "media_type", media_type, NAME_BYTES_MAX)?;
    check_text(Rule::R6, "tool", tool, NAME_BYTES_MAX)?;
    check_line("settings", settings, TEXT_BYTES_MAX)?;
    check_count("facts", facts.len(), FACTS_MAX)?;
    for (name, value) in facts {
        check_id("facts", name, ID_BYTES_MAX)?;
        check_line("facts", value, NAME_BYTES_MAX)?;
    }
    let original =
        sealed(kv, origin.original).map_err(|it| Rejection { field: "original".into(), ..it })?;
    check_not_being_destroyed(&metadata_of(kv, &original))?;
    Ok(original)
}

/// Seals an open upload after all checks.
pub(crate) fn complete(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    mut session: UploadSession,
    parts: &SealedParts,
    &Origin { original, ref derivation }: &Origin,
    coverage: Coverage,
) -> Outcome {
    let (id, source) = (session.evidence_id, sealed(kv, original).expect("was checked"));
    let facts = derivation.facts.iter().map(|(name, value)| format!("{name}:{value}"));
    let parameters = Parameters::default()
        .with(ParameterKey::Kind, derivation.kind)
        .with(ParameterKey::Evidence, id)
        .with(ParameterKey::Bytes, parts.size)
        .with(ParameterKey::Tag, format_args!("blake3:{}", parts.blake3))
        .with(ParameterKey::Tag, format_args!("sha256:{}", parts.sha256))
        .with(ParameterKey::Source, format_args!("blake3:{}", source.parts.blake3))
        .with(ParameterKey::Name, &derivation.tool)
        .with_all(ParameterKey::Profile, Some(&derivation.settings).filter(|it| !it.is_empty()))
        .with_all(ParameterKey::Tag, facts);
    // Audits count each `Sealed` as evidence that only a disposition of its own may destroy.
    let entry = NewEntry::new(envelope, now, CustodyEvent::DerivedFileSealed, parameters);
    let log_index = custody::enter(kv, &NewEntry { evidence_id: Some(original), ..entry });
    let file = DerivedFile {
        id,
        original,
        original_blake3: source.parts.blake3,
        derivation: derivation.clone(),
        size: parts.size,
        blake3: parts.blake3,
        made_by: session.actor.name.clone(),
        sealed_at: now,
        log_index,
    };
    stored::save_original(kv, id, original);
    DerivedState::update(kv, original, |state| {
        state.uploads.retain(|it| it.id != id);
        // A recovery finds the files in any order, but an ID starts with the time of its upload.
        let is_recovered = matches!(envelope.command, crate::Command::RecoverEvidence(_));
        let later = state.files.iter().position(|it| is_recovered && it.id > id);
        state.files.insert(later.unwrap_or(state.files.len()), file);
    });
    if derivation.kind.is_text() {
        stored::add_transcript_change(kv, log_index, original);
    }
    uploads::remove_open(kv, &session.actor);
    session.descriptor.media_type = Some(derivation.media_type.clone());
    if derivation.kind == DerivedKind::RedactedCopy {
        // Only the worker finds out what the original really is.
        let (kind, extension) = match &*derivation.media_type {
            "image/png" => (EvidenceKind::Photo, "png"),
            "audio/mp4" => (EvidenceKind::Audio, "m4a"),
            _ => (EvidenceKind::Video, "mp4"),
        };
        session.descriptor.kind = kind;
        session.descriptor.file_name = Some(format!("redacted-{id}.{extension}"));
    }
    if (derivation.kind, &*derivation.media_type) == (DerivedKind::ViewingCopy, "image/jpeg")
        && cluster::protocol(kv) >= PROTOCOL_3
    {
        session.descriptor.kind = EvidenceKind::Photo;
        session.descriptor.file_name = Some(format!("derived-viewing-copy-of-{original}.jpg"));
    }
    let record = Box::new(EvidenceRecord {
        evidence_id: id,
        actor: session.actor,
        descriptor: session.descriptor,
        opened_at: session.opened_at,
        sealed_at: now,
        seal_index: log_index,
        parts: parts.clone(),
        profile: session.profile,
        chunk_size: session.chunk_size,
        placement_group: session.placement_group,
        retain_until: session.retain_until,
        recorder_signature: None,
    });
    moves::add_sealed(kv, &record, coverage);
    evidence::save(kv, id, &EvidenceLifecycle::Derived(record.clone()));
    Outcome::Sealed(record)
}

/// Repeating the command changes nothing.
pub(super) fn abort(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    &AbortDerived { id }: &AbortDerived,
) -> Result<Outcome, Rejection> {
    match evidence::load(kv, id).filter(|_| original_of(kv, id) != id) {
        Some(EvidenceLifecycle::Open(session)) => {
            check_opener(&session.actor, &context.envelope.actor)?;
            Ok(Outcome::Aborted(discard_upload(kv, context, &session)))
        }
        Some(EvidenceLifecycle::Aborted(it)) => Ok(Outcome::Aborted(it.abort_index)),
        _ => Err(no_such_evidence(id)),
    }
}

/// Aborts the open uploads of the selected assignments.
pub(crate) fn discard_uploads(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    original: EvidenceId,
    is_selected: impl Fn(Option<AssignmentId>) -> bool,
) {
    for upload in DerivedState::load(kv, original).uploads {
        if is_selected(upload.assignment)
            && let Some(EvidenceLifecycle::Open(session)) = evidence::load(kv, upload.id)
        {
            discard_upload(kv, context, &session);
        }
    }
}

fn discard_upload(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    session: &UploadSession,
) -> LogIndex {
    let id = session.evidence_id;
    // Each entry of a command needs a salt of its own.
    let salt = Sha256::digest([&[11][..], &context.envelope.entry_salt, id.as_bytes()].concat());
    let entry_salt = *salt.first_chunk().expect("a digest has 32 bytes");
    let envelope = Envelope { entry_salt, ..context.envelope.clone() };
    let parameters = Parameters::default().with(ParameterKey::Source, original_of(kv, id));
    discard(
        kv,
        &envelope,
        context.now,
        session,
        CustodyEvent::DerivedFileDiscarded,
        parameters,
        None,
    )
}

pub(super) fn shards(kv: &impl KvRead, original: EvidenceId) -> Vec<Shards> {
    let DerivedState { files, uploads, .. } = DerivedState::load(kv, original);
    let files = files.iter().filter_map(|it| Some((it.id, record(kv, it.id)?.placement_group)));
    let all = files.chain(uploads.iter().map(|it| (it.id, it.placement_group)));
    all.map(|(id, placement_group)| Shards { id, placement_group }).collect()
}

/// Deletes the data keys, records and jobs of all that is derived from a destroyed original.
pub(crate) fn destroy(kv: &mut impl Kv, id: EvidenceId, original: &DestroyedEvidence) {
    redactions::delete_all(kv, id);
    let state = DerivedState::load(kv, id);
    if state == DerivedState::default() {
        return;
    }
    for file in &state.files {
        let record = record(kv, file.id).expect("a listed file is sealed");
        data_key::delete(kv, file.id);
        group_items::remove_sealed(kv, &record);
        let EvidenceRecord { actor, sealed_at, seal_index, parts, .. } = *record;
        let SealedParts { size, blake3, sha256, .. } = parts;
        let destroyed = DestroyedEvidence {
            actor,
            size,
            blake3,
            sha256,
            sealed_at,
            seal_index,
            ..original.clone()
        };
        evidence::save(kv, file.id, &EvidenceLifecycle::Destroyed(Box::new(destroyed)));
        if file.derivation.kind.is_text() {
            stored::add_transcript_change(kv, original.destruction_index, id);
        }
    }
    DerivedState::update(kv, id, |it| *it = DerivedState::default());
}
