//! Commands on the description of evidence, and on its copies.

topic! {
    $ evidence

    CreateNote = "create_note" {
        evidence: EvidenceId,
        /// 1 to 4096 bytes, can have several lines.
        text: String,
        /// Number of the note that this one replaces.
        supersedes: Option<u32>,
        /// The moment that the note is about, from the start of the recording.
        position_ms: Option<u64>,
    } => |it| {
        permission: Note,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Noted,
        subject: Subject::evidence(it.evidence),
    }

    /// Replaces the descriptor of evidence. Earlier descriptors remain visible.
    UpdateEvidence = "update_evidence" {
        evidence: EvidenceId,
        /// Kind, case, stage, recording and sequence cannot change.
        descriptor: Descriptor,
        reason: String,
    } => |it| {
        permission: Assign,
        protocol: 1,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Replaces the others present and the position of evidence.
    UpdateEvidenceDetails = "update_evidence_details" {
        evidence: EvidenceId,
        others_present: Vec<String>,
        position: Option<crate::details::Position>,
        reason: String,
    } => |it| {
        permission: Assign,
        protocol: 2,
        signature: Signature::Certificate,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::EvidenceUpdated,
        subject: Subject::evidence(it.evidence),
    }

    /// Records the properties that a gateway has read from sealed evidence, unless they are current.
    RecordInspection = "reinspect" {
        evidence: EvidenceId,
        /// The view with which it has read them. The actor has signed that view.
        view: crate::LogIndex,
        properties: Option<crate::media::FileProperties>,
        reason: Option<String>,
    } => |it| {
        permission: View,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::PropertiesRead,
        subject: Subject::evidence(it.evidence),
    }

    CreateRelation = "create_relation" {
        evidence: EvidenceId,
        kind: RelationKind,
        related_evidence: EvidenceId,
    } => |it| {
        permission: Assign,
        protocol: 1,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Related,
        subject: Subject::evidence(it.evidence),
    }

    /// Classifies evidence. A lower classification requires the approval of a second person.
    ClassifyEvidence = "classify_evidence" {
        evidence: EvidenceId,
        classification: Classification,
        reason: String,
    } => |it| {
        permission: Classify,
        protocol: 1,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::Classified,
        subject: Subject::evidence(it.evidence),
    }

    /// Registers a copy of evidence on other media after the copy was read back and verified.
    CreateMediaCopy = "create_media_copy" {
        evidence: EvidenceId,
        /// Hash of the copy.
        blake3: Blake3Hash,
        /// Label of the medium, 1 to 256 bytes.
        medium: String,
        /// Where the medium is stored, 1 to 256 bytes.
        location: String,
        /// If the copy is in a package: the hash of its manifest.
        package: Option<crate::Sha256Hash>,
        reason: String,
    } => |it| {
        permission: Copy,
        protocol: 1,
        signature: Signature::ByPolicy,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::CopyRegistered,
        subject: Subject::evidence(it.evidence),
    }

    /// Records that the medium of a copy has failed a check, so that its copies no longer count.
    RecordMediumFailure = "record_medium_failure" {
        copy: String,
        reason: String,
    } => |it| {
        permission: Copy,
        protocol: 2,
        signature: Signature::None,
        approval: Approval::None,
        after_restore: AfterRestore::Allowed,
        event: CustodyEvent::DamageFound,
        subject: Subject::record(RecordKind::MediaCopy, &it.copy),
    }
}
