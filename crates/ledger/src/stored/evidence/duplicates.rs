//! Sealed evidence by its description and content (ADR 39).
//!
//! - `0x28 ‖ description (16) ‖ start of BLAKE3 (8) ‖ evidence ID` → nothing. Footage from a station
//!   has a second key, with [`Description::of_footage`].
//! - `0x29` → the ID up to which evidence from before version 2 of the protocols is in this index;
//!   empty when all of it is.
//! - `0x2a ‖ evidence ID ‖ role ‖ 0x00 ‖ name` → nothing: this actor has uploaded the evidence again.

use custos_core::{
    Actor, Blake3Hash, Descriptor, EvidenceId, EvidenceRecord, Role, reference::fold,
};
use custos_wire::{ProtoField, v1};
use prost::Message;
use sha2::{Digest, Sha256};

use super::uploads::actor_bytes;
use crate::{
    Kv, KvRead,
    stored::{prefix, scan_after},
};

/// What two uploads of one file have in common, apart from the hash of the content.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Description([u8; 32]);

impl Description {
    /// Leaves out what a station measures anew at each docking, and the spelling of references.
    /// The uploader counts only if the descriptor names no recorder.
    pub(crate) fn new(uploader: &Actor, descriptor: &Descriptor, size: u64) -> Self {
        let mut same = Descriptor { station_at: None, device_ahead_ms: None, ..descriptor.clone() };
        for text in same.officers.iter_mut().chain(&mut same.recorder).chain(&mut same.case) {
            *text = fold(text);
        }
        same.officers.sort();
        let message: v1::Descriptor = same.to_proto();
        let mut digest = Sha256::new_with_prefix(size.to_be_bytes());
        digest.update(message.encode_length_delimited_to_vec());
        if same.recorder.is_none() {
            digest.update(actor_bytes(uploader));
        }
        Self(digest.finalize().into())
    }

    fn of(record: &EvidenceRecord) -> Self {
        Self::new(&record.actor, &record.descriptor, record.parts.size)
    }

    /// Also leaves out what changes when a camera renames a file, has lost the start of its
    /// recording, or comes to another station. Returns `None` if too little would remain.
    pub(crate) fn of_footage(uploader: &Actor, descriptor: &Descriptor, size: u64) -> Option<Self> {
        let is_footage = uploader.role == Role::Station
            && size > 0
            && descriptor.recorder.is_some()
            && (descriptor.captured_at.is_some() || descriptor.recording.is_some());
        is_footage.then(|| {
            let mut same = descriptor.clone();
            (same.file_name, same.location, same.note) = (None, None, None);
            (same.recording, same.sequence) = (None, None);
            // The second hash keeps it apart from a descriptor that never had these fields.
            Self(Sha256::digest(Self::new(uploader, &same, size).0).into())
        })
    }

    /// Returns the descriptions under which evidence is found.
    pub(crate) fn all_of(record: &EvidenceRecord) -> impl Iterator<Item = Self> {
        let footage = Self::of_footage(&record.actor, &record.descriptor, record.parts.size);
        [Self::of(record)].into_iter().chain(footage)
    }

    fn prefix(self, blake3: Option<Blake3Hash>) -> Vec<u8> {
        let hash = blake3.as_ref().map_or(&[][..], |it| &it.0[..8]);
        [&[prefix::LIST_BY_CONTENT], &self.0[..16], hash].concat()
    }
}

fn keys(record: &EvidenceRecord) -> impl Iterator<Item = Vec<u8>> {
    let prefixes = Description::all_of(record).map(|it| it.prefix(Some(record.parts.blake3)));
    prefixes.map(|it| [&it[..], record.evidence_id.as_bytes()].concat())
}

pub(crate) fn add(kv: &mut impl Kv, record: &EvidenceRecord) {
    keys(record).for_each(|it| kv.put(&it, Vec::new()));
}

pub(crate) fn remove(kv: &mut impl Kv, record: &EvidenceRecord) {
    keys(record).for_each(|it| kv.delete(&it));
}

/// Returns up to `limit` items. The index has shortened hashes, so the caller must compare them.
pub(crate) fn candidates(
    kv: &impl KvRead,
    description: Description,
    blake3: Option<Blake3Hash>,
    limit: usize,
) -> Vec<EvidenceId> {
    let found = scan_after(kv, &description.prefix(blake3), None, limit);
    found
        .iter()
        .filter_map(|(key, _)| key.last_chunk().copied().map(EvidenceId::from_bytes))
        .collect()
}

/// How much of the older evidence is in the index.
#[derive(Clone, Copy)]
pub(crate) enum Indexed {
    UpTo(Option<EvidenceId>),
    All,
}

impl Indexed {
    pub(crate) fn load(kv: &impl KvRead) -> Self {
        match kv.get(&[prefix::CONTENT_INDEXED]) {
            Some(id) if id.is_empty() => Self::All,
            id => Self::UpTo(id.and_then(|id| EvidenceId::from_slice(&id))),
        }
    }

    pub(crate) fn save(self, kv: &mut impl Kv) {
        match self {
            Self::UpTo(None) => {}
            Self::UpTo(Some(id)) => kv.put(&[prefix::CONTENT_INDEXED], id.as_bytes().to_vec()),
            Self::All => kv.put(&[prefix::CONTENT_INDEXED], Vec::new()),
        }
    }
}

fn uploader_key(id: EvidenceId, actor: &Actor) -> Vec<u8> {
    [&[prefix::FURTHER_UPLOADER][..], id.as_bytes(), &actor_bytes(actor)].concat()
}

pub(crate) fn add_uploader(kv: &mut impl Kv, id: EvidenceId, actor: &Actor) {
    kv.put(&uploader_key(id, actor), Vec::new());
}

pub(crate) fn has_uploaded(kv: &impl KvRead, id: EvidenceId, actor: &Actor) -> bool {
    kv.get(&uploader_key(id, actor)).is_some()
}
