//! Recognizes a file that is uploaded a second time, so that it stays one item (ADR 39).

use custos_core::{
    Actor, Blake3Hash, Descriptor, EvidenceId, EvidenceRecord, Rejection, Role, SealedParts,
    UploadKey, UploadSession,
    reference::{Reference, ReferenceKind},
    repair::SlotSet,
};
use custos_wire::{proto_enum, proto_message, v1};

use super::{queries::sealed, read_back};
use crate::{
    Kv, KvRead,
    access::reading::{Reader, unit_of},
    apply::{
        check_opener,
        context::{agency_of, metadata_of},
    },
    maintenance::PROTOCOL_2,
    references::is_registered,
    stored::{
        cluster::{self, cluster_map, group_items},
        evidence::{
            duplicates::{self as index, Description, Indexed},
            listing::{self, Listing},
        },
    },
};

/// Most items that are compared with one upload.
const CANDIDATES_MAX: usize = 32;
/// Older items that one seal adds to the index.
const BACKFILL_ITEMS: usize = 256;

/// How an upload is recognized, besides by its upload key. It needs version 2 of the protocols.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Recognition {
    /// A second key of the upload. Each uploader has its own.
    pub file_key: Option<UploadKey>,
    /// Whose evidence can take the place of the upload.
    pub merge: Option<MergeScope>,
    /// With `merge`, evidence of this size is returned at once, and the client compares its hash.
    pub size: Option<u64>,
}

/// Whose evidence can take the place of an upload with the same bytes and description.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MergeScope {
    /// Only that of the same uploader.
    Uploader,
    /// Also that which others have uploaded from the same recorder.
    Recorder,
    /// Also that which a station has uploaded under another name, or in another recording.
    Footage,
}

proto_enum!(MergeScope => v1::MergeScope { Uploader, Recorder, Footage });
proto_message!(Recognition => v1::UploadRecognition { file_key, merge, size });

pub(super) fn is_enabled(kv: &impl KvRead) -> bool {
    cluster::protocol(kv) >= PROTOCOL_2
}

/// Returns the evidence that a new upload probably repeats. The uploader has sent no byte yet, so
/// it learns only of evidence whose receipt it could request anyway.
pub(super) fn probable(
    kv: &impl KvRead,
    upload: &UploadSession,
    Recognition { merge, size, .. }: Recognition,
) -> Option<Box<EvidenceRecord>> {
    candidates(kv, upload, merge?, size?, None).find(|it| may_know(kv, &upload.actor, it))
}

/// Returns the evidence that has the content of a complete upload.
pub(super) fn original(
    kv: &mut impl Kv,
    upload: &UploadSession,
    parts: &SealedParts,
    scope: MergeScope,
) -> Option<Box<EvidenceRecord>> {
    backfill(kv);
    let kv = &*kv;
    candidates(kv, upload, scope, parts.size, Some(parts.blake3)).find(|it| {
        has_content(it, parts)
            && (may_know(kv, &upload.actor, it) || is_station_of_agency(kv, &upload.actor, it))
    })
}

pub(super) fn has_content(record: &EvidenceRecord, parts: &SealedParts) -> bool {
    let content = |it: &SealedParts| (it.size, it.blake3, it.sha256);
    content(&record.parts) == content(parts)
}

/// Returns the evidence that has taken the place of an upload, if it would do so again.
pub(super) fn still_original(
    kv: &impl KvRead,
    uploader: &Actor,
    id: EvidenceId,
    scope: MergeScope,
) -> Option<Box<EvidenceRecord>> {
    sealed(kv, id).filter(|it| can_stand_in(kv, uploader, it, scope) && may_know(kv, uploader, it))
}

fn candidates(
    kv: &impl KvRead,
    upload: &UploadSession,
    scope: MergeScope,
    size: u64,
    blake3: Option<Blake3Hash>,
) -> impl Iterator<Item = Box<EvidenceRecord>> {
    let description = Description::new(&upload.actor, &upload.descriptor, size);
    // A match by the shorter description needs the content, and can bring a new mark with it.
    let footage = Description::of_footage(&upload.actor, &upload.descriptor, size)
        .filter(|_| scope == MergeScope::Footage && blake3.is_some());
    let descriptions = [description].into_iter().chain(footage);
    let ids = descriptions.flat_map(move |it| index::candidates(kv, it, blake3, CANDIDATES_MAX));
    ids.filter_map(|id| sealed(kv, id)).filter(move |it| {
        Description::all_of(it).any(|it| it == description || Some(it) == footage)
            && !corrects_spelling(kv, &upload.descriptor, &it.descriptor)
            && can_stand_in(kv, &upload.actor, it, scope)
    })
}

/// Only the registered spelling assigns evidence to a case, gives an officer access, or finds the key
/// for a recorder's signature. A merge with a misspelt item would lose that.
fn corrects_spelling(kv: &impl KvRead, new: &Descriptor, old: &Descriptor) -> bool {
    let old = Reference::all_of(old);
    Reference::all_of(new).iter().any(|it| {
        (it.kind != ReferenceKind::Recorder || new.recorder_signature.is_some())
            && !old.contains(it)
            && is_registered(kv, it)
    })
}

fn can_stand_in(
    kv: &impl KvRead,
    uploader: &Actor,
    record: &EvidenceRecord,
    scope: MergeScope,
) -> bool {
    // The segments that officers upload are checked apart, so a merge would leave a gap (rule R5).
    let is_apart = record.descriptor.recording.is_some()
        && [uploader, &record.actor]
            .iter()
            .any(|it| matches!(it.role, Role::Officer | Role::Auxiliary));
    let is_own = check_opener(&record.actor, uploader).is_ok();
    (is_own || (scope != MergeScope::Uploader && !is_apart)) && is_sound(kv, record)
}

/// A recorder is wiped because of the receipt, so the evidence must be intact and must stay.
pub(super) fn is_sound(kv: &impl KvRead, record: &EvidenceRecord) -> bool {
    metadata_of(kv, record).authorized_at.is_none()
        && read_back::Findings::of(kv, record.evidence_id).failed.is_none()
        && has_enough_shards(kv, record)
}

/// Judges by what repair has reported, and by the disks that are absent.
pub(super) fn has_enough_shards(kv: &impl KvRead, record: &EvidenceRecord) -> bool {
    let (incomplete, repair) = (group_items::incomplete(kv, record), cluster_map::repair_state(kv));
    let group = cluster_map::placement_group(kv, record.placement_group);
    let slots = group.iter().flat_map(|it| it.assignments());
    let absent: SlotSet =
        slots.filter(|(_, disk)| repair.is_absent(*disk)).map(|(slot, _)| slot).collect();
    let further = incomplete.slots.union(absent).len() - incomplete.slots.len();
    absent.len().max(incomplete.missing + further) <= record.profile.parity()
}

fn may_know(kv: &impl KvRead, actor: &Actor, record: &EvidenceRecord) -> bool {
    Reader::new(kv, actor).is_ok_and(|reader| check_receipt_reader(kv, &reader, record).is_ok())
}

/// Checks that a reader may have the receipt of evidence. A station that has uploaded the evidence
/// of another again may have it, and nothing else.
pub(crate) fn check_receipt_reader(
    kv: &impl KvRead,
    reader: &Reader<'_>,
    record: &EvidenceRecord,
) -> Result<(), Rejection> {
    match reader.check_evidence(kv, record) {
        Err(_) if index::has_uploaded(kv, record.evidence_id, reader.actor()) => Ok(()),
        checked => checked,
    }
}

fn is_station_of_agency(kv: &impl KvRead, actor: &Actor, record: &EvidenceRecord) -> bool {
    let agency = |actor| unit_of(kv, actor).map(|unit| agency_of(kv, &unit));
    actor.role == Role::Station
        && Reader::new(kv, actor).is_ok()
        && agency(actor) == agency(&record.actor)
}

/// Adds some of the evidence that was sealed before the index existed.
fn backfill(kv: &mut impl Kv) {
    let Indexed::UpTo(after) = Indexed::load(kv) else { return };
    let ids = listing::page(kv, Listing::All, after, BACKFILL_ITEMS);
    for id in &ids {
        let record = sealed(kv, *id).expect("listed evidence is sealed");
        index::add(kv, &record);
    }
    ids.get(BACKFILL_ITEMS - 1).map_or(Indexed::All, |id| Indexed::UpTo(Some(*id))).save(kv);
}
