use custos_core::{
    CustodyEvent, EvidenceId, LogIndex, Timestamp,
    records::{RecordsPolicy, SampleDesign},
};
use custos_wire::{FieldError, ProtoField, proto_message};
use prost::Message;

use crate::{
    DecodeError,
    convert::{field, parse, required, version},
    proto,
};

/// Version of the leaf that this software writes.
const VERSION: u32 = 1;

/// Public part of a custody log entry: the leaf of the Merkle tree. It only commits to names,
/// locations and reasons, which are in the private part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustodyLeaf {
    /// Position in the log.
    pub index: LogIndex,
    /// Cluster time.
    pub time: Timestamp,
    /// Recorded action.
    pub action: CustodyEvent,
    /// The evidence item that the entry is about.
    pub evidence_id: Option<EvidenceId>,
    /// The record that the entry is about, as kind and ID: `hold/H1`. Absent for cases and persons.
    pub record: Option<String>,
    /// Further public content.
    pub subject: Subject,
    /// SHA-256(0x02 ‖ salt ‖ body) of the private part.
    pub private_commitment: [u8; 32],
}

/// Public content that only some actions have.
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "one leaf at a time is in memory")]
pub enum Subject {
    /// No further content.
    None,
    /// For [`CustodyEvent::Genesis`].
    Genesis {
        /// Origin line of the log.
        origin: String,
        /// Revision 1 of the policy.
        policy: RecordsPolicy,
    },
    /// For [`CustodyEvent::Sealed`].
    Sealed(SealedSubject),
    /// For [`CustodyEvent::SampleOrdered`].
    SampleOrdered(SampleDesign),
    /// For [`CustodyEvent::SampleDrawn`]: at least one item.
    SampleDrawn(Vec<EvidenceId>),
    /// For [`CustodyEvent::Copied`] and [`CustodyEvent::TakenOut`], unless the history is too long.
    History(HistorySubject),
    /// For [`CustodyEvent::ReadBack`]: the number of chunks.
    ReadBack(u32),
}

/// Commits to all earlier entries about evidence (ADR 25).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HistorySubject {
    /// Number of entries.
    pub count: u64,
    /// Hash of their indexes.
    pub digest: [u8; 32],
}

/// Public content of the entry that seals evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealedSubject {
    /// Plaintext bytes.
    pub size: u64,
    /// Salted hash of the BLAKE3 and the SHA-256 of the plaintext.
    pub content_commitment: [u8; 32],
    /// The evidence must not be destroyed before this time.
    pub retain_until: Timestamp,
    /// For video and audio that has a unit.
    pub sampling: Option<SamplingUnit>,
    /// Storage nodes have signed for at least so many shards of each chunk.
    pub durable_shards: u32,
    /// So many suffice to read a chunk; 0 without durable shards.
    pub needed_shards: u32,
}

/// What decides the chance of evidence to be drawn. It is fixed before any seed exists.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SamplingUnit {
    /// Its unit and the units above it.
    pub org_units: Vec<String>,
    /// Index of the entry that first registered its first officer; 0 if there is none.
    pub officer: u64,
    /// 1 to 10.
    pub weight: u32,
}

impl SamplingUnit {
    /// Reads a stored leaf. This is faster than decoding all of it.
    pub(crate) fn in_leaf(bytes: &[u8]) -> Option<(EvidenceId, Self)> {
        let leaf = proto::CustodyLeaf::decode(bytes).expect("a stored entry decodes");
        let unit = Self::from_proto(leaf.sealed?.sampling?).ok()?;
        Some((EvidenceId::from_slice(&leaf.evidence_id?)?, unit))
    }
}

proto_message!(SamplingUnit => proto::SamplingUnit { org_units, officer, weight });
proto_message!(HistorySubject => proto::HistorySubject { count, digest });
proto_message!(SealedSubject => proto::SealedSubject {
    size, content_commitment, sampling, durable_shards, needed_shards,
} renamed { retain_until as retain_until_ms });

impl CustodyLeaf {
    /// Encodes the leaf canonically. [`leaf_hash`](crate::merkle::leaf_hash) hashes these bytes.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        let mut stored = proto::CustodyLeaf {
            version: VERSION,
            index: self.index.0,
            time_ms: self.time.to_proto(),
            action: proto::CustodyAction::from(self.action).into(),
            evidence_id: self.evidence_id.to_proto(),
            record: self.record.clone(),
            private_commitment: self.private_commitment.to_proto(),
            ..proto::CustodyLeaf::default()
        };
        match &self.subject {
            Subject::None => {}
            Subject::Genesis { origin, policy } => {
                let policy = Some(policy.to_proto());
                stored.genesis = Some(proto::GenesisSubject { origin: origin.clone(), policy });
            }
            Subject::Sealed(subject) => stored.sealed = Some(subject.to_proto()),
            Subject::SampleOrdered(design) => stored.sample_design = Some(design.to_proto()),
            Subject::SampleDrawn(ids) => stored.drawn = ids.to_proto(),
            Subject::History(history) => stored.history = Some(history.to_proto()),
            Subject::ReadBack(chunks) => stored.read_back_chunks = *chunks,
        }
        stored.encode_to_vec()
    }

    /// Decodes canonical bytes.
    ///
    /// # Errors
    /// The bytes are not a leaf, have another version, or differ from what [`encode`](Self::encode)
    /// returns: a leaf must mean the same to every reader.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        const M: &str = "CustodyLeaf";
        let stored: proto::CustodyLeaf = parse(M, bytes)?;
        version(M, stored.version, VERSION)?;
        let leaf = leaf_of(stored).map_err(|error| DecodeError::Field { message: M, error })?;
        if leaf.encode() == bytes {
            Ok(leaf)
        } else {
            Err(DecodeError::NotCanonical { message: M })
        }
    }
}

fn leaf_of(stored: proto::CustodyLeaf) -> Result<CustodyLeaf, FieldError> {
    use CustodyEvent as A;
    let action: Result<CustodyEvent, FieldError> = stored.action().try_into();
    let action = action.map_err(|error| error.in_field("action"))?;
    let drawn = Some(stored.drawn).filter(|it| !it.is_empty());
    let subject = match (action, stored.genesis, stored.sealed, stored.sample_design, drawn) {
        (A::Genesis, Some(genesis), None, None, None) => {
            Subject::Genesis { origin: genesis.origin, policy: required("policy", genesis.policy)? }
        }
        (A::Sealed, None, Some(sealed), None, None) => Subject::Sealed(field("sealed", sealed)?),
        (A::SampleOrdered, None, None, Some(design), None) => {
            Subject::SampleOrdered(field("sample_design", design)?)
        }
        (A::SampleDrawn, None, None, None, Some(ids)) => Subject::SampleDrawn(field("drawn", ids)?),
        (A::ReadBack, None, None, None, None) => Subject::ReadBack(stored.read_back_chunks),
        (action, None, None, None, None)
            if !matches!(action, A::Genesis | A::Sealed | A::SampleOrdered | A::SampleDrawn) =>
        {
            // The comparison with the canonical encoding rejects a history of another action.
            let history = stored.history.filter(|_| matches!(action, A::Copied | A::TakenOut));
            field::<_, Option<_>>("history", history)?.map_or(Subject::None, Subject::History)
        }
        _ => return Err(FieldError::new("does not match the action").in_field("subject")),
    };
    Ok(CustodyLeaf {
        index: field("index", stored.index)?,
        time: field("time_ms", stored.time_ms)?,
        action,
        evidence_id: field("evidence_id", stored.evidence_id)?,
        record: stored.record,
        subject,
        private_commitment: field("private_commitment", stored.private_commitment)?,
    })
}
