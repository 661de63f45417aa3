use serde::Serialize;

use super::{Attribution, Classification};
use crate::core::{
    Blake3Hash, Descriptor, EvidenceId, LogIndex, Sha256Hash, Stage, Timestamp, named::named_enum,
};

/// The mutable metadata of evidence. The sealed record never changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct EvidenceMetadata {
    /// The evidence ID as text.
    pub id: String,
    /// `None` if the evidence is unassigned and its unit is unknown.
    pub org_unit: Option<String>,
    /// `None` if the evidence is unassigned.
    pub case: Option<String>,
    pub stage: Option<Stage>,
    /// The volume of routine records without a case: `traffic/inspection/2026-03` (rule R30).
    pub volume: Option<String>,
    pub classification: Classification,
    /// A lower classification that is not approved yet.
    pub requested_classification: Option<Classification>,
    /// Who requested the lower classification.
    pub classification_request: Option<Attribution>,
    /// The evidence cannot be destroyed before this time. Never earlier than when sealed.
    pub retain_until: Timestamp,
    /// `None` if the sealed descriptor is current.
    pub descriptor: Option<Descriptor>,
    /// The disposition that is destroying the evidence. Its content can no longer be read.
    pub disposition: Option<String>,
    /// Custody log entry that authorizes the destruction.
    pub authorized_at: Option<LogIndex>,
    /// Reason of the last change.
    pub reason: Option<String>,
}

/// A note on evidence (rule R6). Notes can be superseded but not changed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Note {
    /// Evidence ID and number: `0190f6c2-…/0001`.
    pub id: String,
    pub evidence: EvidenceId,
    pub author: String,
    /// 1 to 4096 bytes, can have several lines.
    pub text: String,
    /// Number of the note that this one replaces.
    pub supersedes: Option<u32>,
    /// The moment that the note is about, from the start of the recording.
    pub position_ms: Option<u64>,
}

named_enum!(
    /// How one evidence item relates to another.
    RelationKind {
        DerivedFrom = "derived-from",
        /// Both items show the same event.
        SameRecording = "same-recording",
        AttachmentTo = "attachment-to",
    }
);

/// A relation between two evidence items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Relation {
    /// Evidence ID, kind and ID of the related evidence:
    /// `0190f6c2-…/derived-from/0190f6c3-…`.
    pub id: String,
    pub evidence: EvidenceId,
    pub kind: RelationKind,
    pub related_evidence: EvidenceId,
}

/// What the ledger keeps of destroyed evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DestructionRecord {
    pub evidence: EvidenceId,
    /// Plaintext bytes.
    pub size: u64,
    pub blake3: Blake3Hash,
    pub sha256: Sha256Hash,
    pub sealed_at: Timestamp,
    /// Custody log entry of the seal.
    pub seal_index: LogIndex,
    pub disposition: String,
    /// Custody log entry that authorized the destruction.
    pub authorization_index: LogIndex,
    pub destroyed_at: Timestamp,
    /// Custody log entry that confirms the destruction.
    pub destruction_index: LogIndex,
    /// Until then, a backup of the ledger can have the encrypted data key.
    pub backups_until: Timestamp,
}

/// A verified copy of evidence on other media (rules R12, R20).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MediaCopy {
    /// `X1`, `X2` …
    pub id: String,
    pub evidence: EvidenceId,
    /// Hash of the copy, equal to the hash of the evidence.
    pub blake3: Blake3Hash,
    /// Label of the medium, such as `disc 2026-014`, 1 to 256 bytes.
    pub medium: String,
    /// Where the medium is stored, 1 to 256 bytes.
    pub location: String,
    /// If the copy is in a package: the hash of its manifest.
    pub package: Option<crate::core::Sha256Hash>,
    pub created: Attribution,
}
