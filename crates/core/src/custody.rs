mod event;

use std::fmt;

pub use self::event::CustodyEvent;
use crate::{EvidenceId, LogIndex, Timestamp, named::named_enum};

named_enum!(
    /// Name of a parameter of a custody log entry.
    ParameterKey {
        Command = "command",
        Code = "code",
        Rule = "rule",
        Reason = "reason",
        Purpose = "purpose",
        Case = "case",
        PreviousCase = "previous-case",
        CaseType = "case-type",
        Stage = "stage",
        PreviousStage = "previous-stage",
        MissingStage = "missing-stage",
        MissingAudioVisual = "missing-audio-visual",
        OverdueSince = "overdue-since",
        Classification = "classification",
        PreviousClassification = "previous-classification",
        RequestedClassification = "requested-classification",
        RequestedBy = "requested-by",
        Supersedes = "supersedes",
        Relation = "relation",
        Evidence = "evidence",
        Until = "until",
        PreviousUntil = "previous-until",
        Medium = "medium",
        Location = "location",
        Count = "count",
        ExcludedCount = "excluded-count",
        LogIndex = "log-index",
        Scope = "scope",
        HoldReason = "hold-reason",
        OrgUnit = "org-unit",
        Title = "title",
        Person = "person",
        Role = "role",
        Clearance = "clearance",
        Holder = "holder",
        Active = "active",
        Revision = "revision",
        Origin = "origin",
        Kind = "kind",
        Profile = "profile",
        PlacementGroup = "placement-group",
        Bytes = "bytes",
        MissingShards = "missing-shards",
        Range = "range",
        Disk = "disk",
        Name = "name",
        Weight = "weight",
        Node = "node",
        PreviousNode = "previous-node",
        Endpoint = "endpoint",
        Zone = "zone",
        Rack = "rack",
        Host = "host",
        FailureDomain = "failure-domain",
        KeyId = "key-id",
        Member = "member",
        RemovedMember = "removed-member",
        Source = "source",
        Chunk = "chunk",
        Slot = "slot",
        Time = "time",
        PreviousTime = "previous-time",
        ComplianceTime = "compliance-time",
        Approvals = "approvals",
        Caller = "caller",
        PreviousDisk = "previous-disk",
        BytesPerSecond = "bytes-per-second",
        DelaySeconds = "delay-seconds",
        Link = "link",
        /// The external party for whom the actor has created a link.
        Recipient = "recipient",
        Volume = "volume",
        Major = "major",
        Opinion = "opinion",
        Tag = "tag",
        Since = "since",
        Selector = "selector",
        Missing = "missing",
        RecorderSignature = "recorder-signature",
        RecorderKey = "recorder-key",
        Gateway = "gateway",
        ClipLayout = "clip-layout",
        Package = "package",
        Delivered = "delivered",
        Issuer = "issuer",
        Certificate = "certificate",
    }
);

/// Parameters of the recorded action, in display order. The log's hashes cover them, so a value is
/// a code, an ID, a number, an RFC 3339 time or text from the request, never a sentence that a
/// later version could reword. [`Display`](fmt::Display) formats them for people.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Parameters(pub Vec<(ParameterKey, String)>);

impl Parameters {
    #[must_use]
    pub fn with(mut self, key: ParameterKey, value: impl ToString) -> Self {
        self.0.push((key, value.to_string()));
        self
    }

    #[must_use]
    pub fn with_all(
        mut self,
        key: ParameterKey,
        values: impl IntoIterator<Item = impl ToString>,
    ) -> Self {
        self.0.extend(values.into_iter().map(|value| (key, value.to_string())));
        self
    }
}

impl fmt::Display for Parameters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, (key, value)) in self.0.iter().enumerate() {
            let is_text = matches!(key, ParameterKey::Reason | ParameterKey::Purpose);
            match (position, is_text) {
                (0, _) => {}
                (_, true) => f.write_str(": ")?,
                (_, false) => f.write_str(", ")?,
            }
            if !is_text {
                write!(f, "{} ", key.name().replace('-', " "))?;
            }
            f.write_str(value)?;
        }
        Ok(())
    }
}

/// An entry of the custody log with its decrypted private part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustodyEntry {
    pub index: LogIndex,
    /// Cluster time, or a later time if there is a [`corrected_time`](Self::corrected_time). It
    /// never decreases.
    pub time: Timestamp,
    /// One of [`CustodyEvent::ACTIONS`]. [`event`](Self::event) tells more.
    pub action: CustodyEvent,
    pub evidence_id: Option<EvidenceId>,
    /// Part of the private part; `None` if that part was destroyed or the reader lacks access.
    pub actor: Option<String>,
    /// Part of the private part; at most the corrected time if `actor` is `None`.
    pub parameters: Parameters,
    /// Kind and ID of the affected record. A case is named only in the private part.
    pub record: Option<String>,
    /// Canonical bytes of the public part, which the leaf hash covers.
    pub leaf: Vec<u8>,
}

impl CustodyEntry {
    /// Returns what has happened. Without the private part, only the action is known.
    #[must_use]
    pub fn event(&self) -> CustodyEvent {
        CustodyEvent::of_stored(self.action, &self.parameters)
    }

    /// Formats the parameters in one line for people.
    #[must_use]
    pub fn detail(&self) -> Option<String> {
        (!self.parameters.0.is_empty()).then(|| self.parameters.to_string())
    }
}

/// Size and root hash of the custody log (RFC 6962 section 2.1).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpoint {
    /// Name of the log, such as `custos.example/0123abcd`.
    pub origin: String,
    /// Number of entries.
    pub size: u64,
    /// Merkle tree hash of the entries (SHA-256).
    pub root: [u8; 32],
}

/// Proof that a checkpoint includes an entry (RFC 6962 section 2.1.1).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InclusionProof {
    pub index: LogIndex,
    /// Canonical bytes of the entry.
    pub leaf: Vec<u8>,
    /// Sibling hashes, from the leaf to the root.
    pub path: Vec<[u8; 32]>,
    pub checkpoint: Checkpoint,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parameters_are_formatted_in_one_line() {
        let stage = Parameters::default()
            .with(ParameterKey::PreviousStage, "initiation")
            .with(ParameterKey::Stage, "review");
        assert_eq!(stage.to_string(), "previous stage initiation, stage review");
        let stage = stage.with_all(ParameterKey::Reason, Some("a mistake"));
        assert_eq!(stage.to_string(), "previous stage initiation, stage review: a mistake");
        let alone = Parameters::default().with(ParameterKey::Reason, "a mistake");
        assert_eq!(alone.to_string(), "a mistake");
    }
}
