//! To whom evidence is attributed, and the rules of dispatch lists that assign it to cases.
//! `docs/reference/filing.md` describes them.

use serde::Serialize;

use crate::{LogIndex, Stage, Timestamp, named::named_enum, records::Attribution};

/// Most lines in one command or check.
pub const LINES_MAX: usize = 100;
/// Longest period of a line: 24 hours.
pub const PERIOD_MS_MAX: i64 = 24 * 3_600_000;

/// An officer has worked on a case during a period.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DispatchLine {
    /// Certificate number, or ID of the person.
    pub officer: String,
    pub from: Timestamp,
    /// Exclusive.
    pub until: Timestamp,
    pub case: String,
    /// Defaults to the investigation, or to the first stage of a case type that has none.
    pub stage: Option<Stage>,
    /// Number of the event in the dispatch system.
    pub reference: Option<String>,
}

/// A line that the ledger has accepted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DispatchRule {
    /// `DR1`, `DR2` …
    pub id: String,
    /// With the ID of the person, and a stage.
    #[serde(flatten)]
    pub line: DispatchLine,
    /// Who has signed the list.
    pub added: Attribution,
    /// ID of the signer's key.
    pub key: String,
    /// Custody log entry of the list.
    pub log_index: LogIndex,
    pub withdrawn: Option<Attribution>,
}

/// Whether a line is valid, and what its rule has done.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct DispatchVerdict {
    /// Why the line would be rejected.
    pub problem: Option<String>,
    /// The field of the line that has the problem. An older server does not name it.
    #[serde(skip)]
    pub problem_field: Option<String>,
    /// The active rule for this line, if there is one.
    pub rule: Option<String>,
    /// Sealed items of the officer that overlap the period, in whatever case they are.
    pub matching: u32,
    /// Items that the rule has assigned.
    pub filed: u32,
    /// Items that match the rule and wait for a custodian.
    pub doubtful: u32,
}

named_enum!(
    /// Why evidence from a recorder is attributed to nobody.
    #[non_exhaustive]
    Unattributed {
        /// The agency of the uploader has no such recorder.
        RecorderUnregistered = "recorder-unregistered",
        NotIssued = "not-issued",
        NoTime = "no-time",
        ClockImplausible = "clock-implausible",
        /// An officer or auxiliary has uploaded evidence of another's recorder.
        OtherUploader = "other-uploader",
        /// Only a later version knows it.
        Other = "other",
    }
);

named_enum!(
    /// Why a custodian must decide on the case of evidence that matches a rule.
    #[non_exhaustive]
    Doubt {
        /// Rules of several cases or stages match.
        Ambiguous = "ambiguous",
        CaseArchived = "case-archived",
        /// The signer of the rule may not make this assignment, or no longer.
        NotPermitted = "not-permitted",
        /// The rule that has assigned it was withdrawn.
        RuleWithdrawn = "rule-withdrawn",
        /// Only a later version knows it.
        Other = "other",
        /// The rule that has assigned it is for a person to whom it is no longer attributed.
        OfficerChanged = "officer-changed",
    }
);

/// What the ledger has decided about evidence by itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Filing {
    /// The person who had the recorder at the capture, or on whom two people have decided.
    pub attributed_to: Option<String>,
    /// That person's certificate number.
    pub officer: Option<String>,
    pub unattributed: Option<Unattributed>,
    /// The rule that has assigned the evidence to its current case.
    pub rule: Option<String>,
    pub doubt: Option<Doubt>,
    /// The rules that the doubt is about.
    pub candidates: Vec<String>,
    /// The camera has marked the evidence as important, and nobody has decided on a hold.
    pub hold_undecided: bool,
}

/// A [`Filing`] with the rules that it names, as far as the reader may read their cases.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct FilingReport {
    #[serde(flatten)]
    pub filing: Filing,
    pub rules: Vec<DispatchRule>,
}

/// To whom evidence is attributed, what contradicts that, and what people have decided.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct AttributionReport {
    pub person: Option<String>,
    /// That person's certificate number.
    pub officer: Option<String>,
    /// The numbers that the upload has in place of that one, until two people have decided.
    pub conflicting: Vec<String>,
    pub pending: Option<PendingAttribution>,
    /// Oldest first.
    pub decisions: Vec<AttributionDecision>,
}

/// A request that waits for its second person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PendingAttribution {
    pub person: String,
    pub requested: Attribution,
}

/// Two people have corrected or confirmed an attribution.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AttributionDecision {
    pub person: String,
    /// That person's certificate number.
    pub officer: Option<String>,
    pub previous_person: Option<String>,
    pub previous_officer: Option<String>,
    /// The numbers in the sealed descriptor that no longer count.
    pub overruled: Vec<String>,
    pub requested: Attribution,
    pub approved: Attribution,
    pub log_index: LogIndex,
}

impl AttributionDecision {
    /// Returns whether the person has stayed the same.
    #[must_use]
    pub fn is_confirmation(&self) -> bool {
        self.previous_person.as_ref() == Some(&self.person)
    }
}
