//! Who learns of derived files, and who gets their keys. Every check is one of the original.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, ParameterKey,
    Parameters, Rejection, RejectionCode, Role, Rule, Timestamp, ViewSession,
    derived::{Derivatives, DerivedFile, DerivedKind, MediaWorker, ORIGINALS_MAX},
    records::{Classification, GrantScope, RecordKind, RecordName, Setting},
};

use super::{DerivedOutcome, GetDerivatives, ReadDerived, ReleasedFile, files, jobs, queue};
use crate::{
    Kv, KvRead, Outcome,
    access::{
        principal::Principal,
        reading::{Reader, is_own},
    },
    apply::{
        checks::{check_count, reject},
        context::{CommandContext, effective_classification, find_grant, metadata_of, sealed},
    },
    evidence::{queries::summary_of, views},
    maintenance::PROTOCOL_3,
    retention::settings,
    stored::{
        cluster,
        derived::{DerivedState, original_of},
    },
};

/// Returns whether the policy lets a view of evidence deliver only its viewing copy (rule R18).
pub(crate) fn is_withheld(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    record: &EvidenceRecord,
    grant: Option<&str>,
) -> bool {
    record.is_audio_visual()
        // A station can read only what it has uploaded, and compares that with its own file.
        && principal.role() != Role::Station
        && settings::is_on(kv, Setting::ViewCopiesOnly)
        && grant.and_then(|id| find_grant(kv, id)).is_none_or(|it| it.scope == GrantScope::View)
}

pub(super) fn list(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    now: Timestamp,
    query: &GetDerivatives,
) -> Result<Vec<Derivatives>, Rejection> {
    check_count("evidence", query.evidence.len(), ORIGINALS_MAX)?;
    let principal = Principal::new(kv, reader.actor())?;
    let workers = queue::status(kv, now).workers;
    let of_one = |id: &EvidenceId| {
        let id = original_of(kv, *id);
        let covers = |it: &&str| views::check_whole(kv, &principal, now, id, Some(it)).is_ok();
        let (record, grant) = (sealed(kv, id).ok()?, query.grant.as_deref().filter(covers));
        let may_read = grant.is_some() || reader.check_evidence_id(kv, id).is_ok();
        let mut found =
            may_read.then(|| describe(kv, &principal, now, &record, grant, &workers))?;
        if query.evidence.len() > 1 {
            // All corrections of a page of items would not fit into a message.
            let newest = DerivedKind::ALL.iter().filter_map(|it| Some(found.file(*it)?.id));
            let newest: Vec<_> = newest.collect();
            found.files.retain(|it| newest.contains(&it.id));
        }
        Some(found)
    };
    Ok(query.evidence.iter().filter_map(of_one).collect())
}

fn describe(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    record: &EvidenceRecord,
    grant: Option<&str>,
    workers: &[MediaWorker],
) -> Derivatives {
    let original = record.evidence_id;
    let state = DerivedState::load(kv, original);
    Derivatives {
        original,
        jobs: jobs::describe(kv, record, &state, workers, now),
        files: state.files,
        may_watch: views::check_whole(kv, principal, now, original, None).is_ok(),
        original_needs_grant: is_withheld(kv, principal, record, grant),
    }
}

/// Returns what the recorded view of a whole original also opens: its viewing copy and its sprite.
pub(crate) fn of_link(
    kv: &impl KvRead,
    principal: &Principal<'_>,
    now: Timestamp,
    view: &ViewSession,
    grant: Option<&str>,
) -> (Option<Derivatives>, Vec<ViewSession>) {
    let found = describe(kv, principal, now, &view.record, grant, &queue::status(kv, now).workers);
    let files = [DerivedKind::ViewingCopy, DerivedKind::Sprite].map(|it| found.file(it));
    let views = files.into_iter().flatten().map(|it| session(kv, it, view.log_index)).collect();
    (Some(found), views)
}

pub(crate) fn session(kv: &impl KvRead, file: &DerivedFile, log_index: LogIndex) -> ViewSession {
    views::session(kv, *files::record(kv, file.id).expect("a listed file is sealed"), log_index)
}

/// Returns a derived file in the form of evidence, with the metadata of its original.
pub(crate) fn summary(
    kv: &impl KvRead,
    id: EvidenceId,
    reader: Option<&Reader<'_>>,
) -> Result<Option<Box<EvidenceSummary>>, Rejection> {
    let Some(record) = files::record(kv, id) else { return Ok(None) };
    let original = sealed(kv, original_of(kv, id))?;
    reader.map_or(Ok(()), |it| it.check_evidence(kv, &original))?;
    let mut metadata = summary_of(kv, original, reader).metadata;
    if let Some(custos_core::records::Record::Evidence(it)) =
        metadata.as_mut().map(|it| &mut it.record)
    {
        // A corrected descriptor of the original must not hide that this file is derived.
        it.descriptor = None;
    }
    Ok(Some(Box::new(EvidenceSummary { metadata, missing_fields: Vec::new(), ..(*record).into() })))
}

pub(super) fn read(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    ReadDerived { originals, kinds, grant }: &ReadDerived,
) -> Result<Outcome, Rejection> {
    check_count("evidence", originals.len(), ORIGINALS_MAX)?;
    check_count("kinds", kinds.len(), DerivedKind::ALL.len())?;
    if let Some(kind) = kinds.iter().find(|it| it.is_copy() || **it == DerivedKind::Proposals) {
        let reason = format!("has {kind}, which needs a signed view");
        return reject(RejectionCode::InvalidValue, Rule::I8, "kinds", reason);
    }
    let (principal, is_index) = (&context.principal, context.envelope.actor == Actor::system());
    let grant = grant.as_deref().filter(|_| !is_index);
    let mut files = Vec::new();
    for record in originals.iter().filter_map(|id| sealed(kv, *id).ok()) {
        let id = record.evidence_id;
        let may_watch = views::check_whole(kv, principal, context.now, id, grant).is_ok();
        let is_allowed = |kind: &&DerivedKind| match kind.is_text() {
            true => may_watch || is_index && metadata_of(kv, &record).disposition.is_none(),
            false => may_watch && shows_pictures(kv, principal, &record),
        };
        let state = DerivedState::load(kv, id);
        files.extend(kinds.iter().filter(is_allowed).filter_map(|it| state.file(*it).cloned()));
    }
    if files.is_empty() {
        return Ok(None.into());
    }
    let parameters = |files: &[DerivedFile]| {
        let found = kinds.iter().filter(|kind| files.iter().any(|it| it.derivation.kind == **kind));
        Parameters::default().with_all(ParameterKey::Kind, found)
    };
    let items: Vec<_> = files.chunk_by(|a, b| a.original == b.original).collect();
    // The history of an item shows who has read what was said in it, also in a search.
    let is_view = !is_index
        && files.iter().any(|it| it.derivation.kind.is_text())
        && (items.len() == 1 || cluster::protocol(kv) >= PROTOCOL_3);
    let shared_entry = (!is_view).then(|| {
        let parameters = parameters(&files)
            .with_all(ParameterKey::Evidence, items.iter().map(|it| it[0].original));
        context.enter(kv, CustodyEvent::DerivedFilesShown, None, None, parameters, 0)
    });
    let mut released = Vec::new();
    for (own, part) in items.into_iter().zip(0..) {
        let log_index = shared_entry.unwrap_or_else(|| {
            let grant = grant.map(|id| RecordName { kind: RecordKind::Grant, id: id.to_owned() });
            context.enter(
                kv,
                CustodyEvent::TranscriptShown,
                Some(own[0].original),
                grant,
                parameters(own),
                part,
            )
        });
        released.extend(
            own.iter()
                .map(|it| ReleasedFile { view: session(kv, it, log_index), file: it.clone() }),
        );
    }
    Ok(Outcome::Derived(Box::new(DerivedOutcome { files: released, ..DerivedOutcome::default() })))
}

/// Returns whether the policy shows the pictures of an item without a view of it.
fn shows_pictures(kv: &impl KvRead, principal: &Principal<'_>, record: &EvidenceRecord) -> bool {
    let (metadata, is_on) = (metadata_of(kv, record), |it| settings::is_on(kv, it));
    is_on(Setting::ShowPosters)
        && (is_on(Setting::ShowClassifiedPosters)
            || effective_classification(kv, &metadata) == Classification::Ordinary)
        && (!is_on(Setting::PostersOnlyOwn) || is_own(kv, principal, record, &metadata))
}

/// Returns whether the entry of a view is one of the recording, and not of a picture or of its words.
pub(crate) fn is_watching(parameters: &Parameters) -> bool {
    let mut kinds = parameters.0.iter().filter(|(key, _)| *key == ParameterKey::Kind);
    kinds.all(|(_, kind)| kind == DerivedKind::ViewingCopy.name())
}
