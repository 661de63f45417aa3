//! Random checks, reviews and their findings (rules R16, R17); see `docs/reference/supervision.md`.

use serde::{Deserialize, Serialize};

use super::{Attribution, CaseType, Classification, Revision};
use crate::core::{
    Calendar, EvidenceId, Period, Role, Rule, Sha256Hash, Stage, Timestamp, named::named_enum,
    statistics::Figure,
};

/// Makes the evidence that matches all given fields more likely to be drawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SampleWeight {
    pub case_type: Option<CaseType>,
    pub stage: Option<Stage>,
    /// Only evidence that has neither a case nor a volume when it is sealed.
    #[serde(default)]
    pub unassigned: bool,
    pub weight: u32,
    pub reason: String,
}

/// The share of a rate in the score of an assessment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AssessmentWeight {
    pub figure: Figure,
    pub weight: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SupervisionPolicy {
    /// The time zone in which days and months start.
    pub utc_offset_minutes: i32,
    /// Default size of a sample.
    pub sample_percent: u32,
    /// The highest matching weight applies; other evidence has the weight 1.
    pub sample_weights: Vec<SampleWeight>,
    /// Whether people may review evidence of the unit in which they are registered.
    pub review_own_unit: bool,
    /// Default period for a correction, and the period between two escalations.
    pub correction_days: u32,
    pub assessment_weights: Vec<AssessmentWeight>,
}

impl SupervisionPolicy {
    pub(super) fn standard() -> Self {
        let weight = |case_type, unassigned, weight, reason: &str| SampleWeight {
            case_type,
            stage: None,
            unassigned,
            weight,
            reason: reason.to_owned(),
        };
        let assessed = [
            (Figure::UploadRate, 15),
            (Figure::TimelinessRate, 15),
            (Figure::AssignmentRate, 10),
            (Figure::ContinuityRate, 15),
            (Figure::CompletenessRate, 15),
            (Figure::ArchiveRate, 5),
            (Figure::PassRate, 15),
            (Figure::CorrectionRate, 10),
        ];
        Self {
            utc_offset_minutes: 480,
            sample_percent: 5,
            sample_weights: vec![
                weight(Some(CaseType::Compulsion), false, 3, "touches liberty or major property"),
                weight(None, true, 2, "no case file accounts for it"),
            ],
            review_own_unit: true,
            correction_days: 15,
            assessment_weights: assessed
                .map(|(figure, weight)| AssessmentWeight { figure, weight })
                .to_vec(),
        }
    }

    #[must_use]
    pub fn calendar(&self) -> Calendar {
        Calendar { utc_offset_minutes: self.utc_offset_minutes }
    }
}

named_enum!(
    /// The groups from each of which a sample takes its share or number.
    SampleGroup {
        All = "all",
        OrgUnit = "unit",
        /// The first officer of the descriptor.
        Officer = "officer",
    }
);

/// What a sample is drawn from. It is entered in the custody log before the seed exists.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SampleDesign {
    /// Includes the units below it.
    pub org_unit: String,
    /// When the video and audio was sealed.
    pub period: Period,
    pub per: SampleGroup,
    /// Share of each group, rounded up; 0 if `count` applies.
    pub percent: u32,
    /// Items of each group; 0 if `percent` applies.
    pub count: u32,
}

/// A random sample. The custody log entry of its revision lists the drawn evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Sample {
    /// `S1`, `S2` …
    pub id: String,
    #[serde(flatten)]
    pub design: SampleDesign,
    /// Size of the checkpoint whose root is the seed.
    pub seed_size: u64,
    pub seed: Sha256Hash,
    /// Number of items that could have been drawn.
    pub population: u32,
    /// Number of drawn items.
    pub size: u32,
    pub drawn_by: String,
    pub drawn_as: Role,
}

named_enum!(
    /// State of drawn evidence, for one reader.
    SampleItemState {
        /// The reader can review it.
        Waiting = "waiting",
        /// It needs another reviewer.
        ForOthers = "for-others",
        Passed = "passed",
        Faulty = "faulty",
        Destroyed = "destroyed",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SampleItem {
    pub evidence: EvidenceId,
    pub state: SampleItemState,
}

/// A sample with its evidence, in the order in which it was drawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SampleReport {
    pub sample: Revision,
    pub items: Vec<SampleItem>,
}

impl SampleReport {
    #[must_use]
    pub fn count(&self, state: SampleItemState) -> usize {
        self.items.iter().filter(|it| it.state == state).count()
    }
}

named_enum!(
    /// A fault that a reviewer has seen.
    ReviewTag {
        /// The recording starts late, has a gap or ends early.
        Interrupted = "interrupted",
        NoNotice = "no-notice",
        /// The officers did not show their certificates.
        NoIdentification = "no-identification",
        /// Fewer than two certified officers took part.
        TooFewOfficers = "too-few-officers",
        NoLandmark = "no-landmark",
        /// Picture or sound do not show what happened.
        PoorQuality = "poor-quality",
        Misconduct = "misconduct",
        Other = "other",
    }
);

impl ReviewTag {
    /// The violated rule.
    #[must_use]
    pub fn rule(self) -> Rule {
        match self {
            Self::Interrupted => Rule::R5,
            Self::NoNotice => Rule::R8,
            Self::NoIdentification | Self::TooFewOfficers => Rule::R7,
            Self::NoLandmark => Rule::R33,
            Self::PoorQuality => Rule::R6,
            Self::Misconduct | Self::Other => Rule::R16,
        }
    }
}

/// The verdict of one person on evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Review {
    /// Evidence ID and number: `0190f6c2-…/0001`.
    pub id: String,
    pub evidence: EvidenceId,
    pub reviewer: String,
    pub reviewed_as: Role,
    /// Empty if the evidence has passed.
    pub tags: Vec<ReviewTag>,
    pub text: Option<String>,
    /// The finding that the tags have opened.
    pub finding: Option<String>,
}

/// A fault that a person has found, until it is corrected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ReviewFinding {
    /// `F1`, `F2` …
    pub id: String,
    pub evidence: Option<EvidenceId>,
    pub position_ms: Option<u64>,
    pub case: Option<String>,
    pub org_unit: String,
    /// Certificate numbers of the officers concerned.
    pub officers: Vec<String>,
    /// That of its subject when it was opened.
    pub classification: Classification,
    pub rule: Rule,
    pub tags: Vec<ReviewTag>,
    /// Its reason describes the fault.
    pub opened: Attribution,
    /// The person who answers for the correction.
    pub responsible: String,
    pub due: Timestamp,
    pub replies: Vec<Attribution>,
    /// The unit to which it has risen. Only people with the permission there can close it.
    pub escalated_to: Option<String>,
    /// When it rises next; `None` if it is closed or has reached the agency.
    pub escalate_at: Option<Timestamp>,
    pub closed: Option<Attribution>,
}

impl ReviewFinding {
    /// Whether it was closed after its deadline, or is still open after it.
    #[must_use]
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        self.closed.as_ref().map_or(now, |it| it.at) > self.due
    }
}
