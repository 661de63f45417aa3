use serde::Serialize;

use super::{
    Attribution, DestructionRecord, MissingItem, RecordKind, Revision, SampleReport, SigningContext,
};
use crate::core::{
    Actor, EvidenceId, Rejection, RejectionCode, Rule, Stage, Timestamp, named::named_enum,
};

named_enum!(
    /// A list of records, most urgent first.
    RecordList {
        /// All records of one kind, sorted by ID.
        All = "all",
        /// Sealed evidence without a case, oldest first.
        Unassigned = "unassigned",
        /// Closed cases that are not archived, earliest deadline first.
        ArchiveDue = "archive-due",
        /// Closed cases whose deadline for archiving has passed (rule R13).
        ArchiveOverdue = "archive-overdue",
        /// Active holds, earliest review first.
        HoldsToReview = "holds-to-review",
        /// Applications without a decision, earliest deadline first (rule R27).
        GrantsPending = "grants-pending",
        /// All grants, newest first; or all dispositions, if the query names that kind.
        GrantsNewest = "grants-newest",
        /// Dispositions that are neither done nor cancelled.
        DispositionsPending = "dispositions-pending",
        /// Recorders without recent evidence, longest silent first.
        RecordersSilent = "recorders-silent",
        /// Evidence whose retention period is over, oldest first.
        RetentionExpired = "retention-expired",
        /// Findings that are not closed, earliest deadline first (rule R16).
        FindingsOpen = "findings-open",
        /// All findings, newest first.
        FindingsNewest = "findings-newest",
        /// All samples, newest first.
        SamplesNewest = "samples-newest",
        /// Changes without a decision, oldest first.
        ChangesPending = "changes-pending",
        /// Keys that the recovery key has registered and that are not revoked.
        KeysRecovered = "keys-recovered",
    }
);

/// A query for records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordsQuery {
    /// Current revision of a record.
    Record(RecordName),
    /// All revisions of a record, oldest first.
    History(HistoryPage),
    List(ListPage),
    RetentionStatus(EvidenceName),
    Case(CaseName),
    Clock(ClockQuery),
    DestructionRecord(EvidenceName),
    Sample(SampleName),
    Signing(SigningQuery),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SigningQuery {
    /// If present, the query is rejected unless its key is valid.
    pub caller: Option<Actor>,
    /// The clock of the gateway.
    pub now: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RecordName {
    pub kind: RecordKind,
    pub id: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryPage {
    pub kind: RecordKind,
    pub id: String,
    /// The page starts after this revision.
    pub after: u32,
    /// Page size; 0 for the default.
    pub limit: u32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListPage {
    pub list: RecordList,
    /// Required for [`RecordList::All`].
    pub kind: Option<RecordKind>,
    /// Only records of this unit and its departments.
    pub org_unit: Option<String>,
    /// Only IDs with this prefix, for [`RecordList::All`]. Only grants of this holder, for
    /// [`RecordList::GrantsNewest`].
    pub prefix: Option<String>,
    /// `next` of the previous page.
    pub after: Option<String>,
    /// Page size; 0 for the default.
    pub limit: u32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EvidenceName {
    pub evidence: EvidenceId,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CaseName {
    pub case: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SampleName {
    pub sample: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClockQuery {
    /// Number of unconfirmed steps to return; 0 returns only their sum.
    pub limit: u32,
}

/// Response to a [`RecordsQuery`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordsResponse {
    Records(RecordPage),
    Signing(SigningContext),
    RetentionStatus(RetentionStatus),
    Case(CaseReport),
    Clock(ClockState),
    DestructionRecord(DestructionRecord),
    Sample(Box<SampleReport>),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RecordPage {
    pub items: Vec<Revision>,
    /// Start of the next page, if there can be one.
    pub next: Option<String>,
}

/// Everything that prevents the destruction of evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RetentionStatus {
    pub evidence: EvidenceId,
    pub retain_until: Timestamp,
    /// Describes the longest retention period that applies.
    pub retained_for: String,
    /// Whether the retention period is over in compliance time.
    pub retention_expired: bool,
    /// Active holds on the evidence.
    pub holds: Vec<Revision>,
    /// The disposition that is destroying the evidence.
    pub disposition: Option<String>,
}

/// Evidence of a case at one stage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct StageReport {
    pub stage: Stage,
    /// Number of evidence items.
    pub items: u32,
    /// Number of video and audio items.
    pub audio_visual: u32,
    /// Whether the stage requires video or audio (rule R9).
    pub audio_visual_required: bool,
}

/// Evidence of a case by stage, and what is missing (rules R1, R9).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CaseReport {
    pub case: String,
    /// All stages of the case type, in order.
    pub stages: Vec<StageReport>,
    /// One line for each missing item, starting with the rule; empty if the case is complete.
    pub missing: Vec<String>,
    /// The same as data.
    pub missing_items: Vec<MissingItem>,
    /// The case has more evidence than was counted.
    pub truncated: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ClockState {
    /// Cluster time of the last command.
    pub time: Timestamp,
    /// The clock for retention and grace periods. It excludes unconfirmed steps of cluster time.
    pub compliance_time: Timestamp,
    /// Sum of the unconfirmed steps of cluster time.
    pub unconfirmed_ms: i64,
    /// Clock of the ledger, if it is behind or so far ahead that cluster time follows it only after
    /// a confirmation.
    pub proposed_time: Option<Timestamp>,
    /// The unconfirmed restore of the ledger. Its reason names the backup.
    pub restored: Option<Attribution>,
    /// The first person who confirmed all of this. A second confirmation is required.
    pub confirmed_by: Option<Attribution>,
}

impl ClockState {
    /// Gateways advance cluster time at least this often: 10 minutes.
    pub const ADVANCE_SECONDS: u64 = 600;

    /// Estimates the current cluster time, so that a wrong clock of one machine neither ends nor
    /// extends an access by much.
    #[must_use]
    pub fn estimate(&self, own_clock: Timestamp) -> Timestamp {
        own_clock.clamp(self.time, self.time.plus_seconds(Self::ADVANCE_SECONDS))
    }

    /// Checks that two persons have confirmed the last restore of the ledger.
    ///
    /// # Errors
    /// The rejection of everything that is suspended until then (invariant I8).
    pub fn check_restore_confirmed(&self) -> Result<(), Rejection> {
        let Some(restored) = &self.restored else { return Ok(()) };
        let reason = format!(
            "was restored from {}; repeat what was done since, then two people with different \
             roles run `custos cluster clock confirm`",
            restored.reason
        );
        Err(Rejection::new(RejectionCode::RestoreUnconfirmed, Rule::I8, "ledger", reason))
    }
}
