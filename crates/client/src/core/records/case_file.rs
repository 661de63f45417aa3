//! What a case file must contain (rules R28 to R31, R33).

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{Attribution, CaseType};
use crate::core::{CalendarUnit, EvidenceId, Rule, Stage, named::named_enum};

/// A document that a stage requires (rule R29).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DocumentPolicy {
    /// The field `document` of a descriptor.
    pub name: String,
    pub stage: Stage,
    /// Empty for all types that have the stage.
    #[serde(default)]
    pub case_types: Vec<CaseType>,
    /// It counts only with a signature (rule R33).
    #[serde(default)]
    pub signed: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CaseFilePolicy {
    pub documents: Vec<DocumentPolicy>,
    /// All decisions of these types are major (rule R28).
    pub major_case_types: Vec<CaseType>,
    /// The period of one volume (rule R30).
    pub volume_period: CalendarUnit,
}

impl CaseFilePolicy {
    pub(super) fn standard() -> Self {
        use CaseType::{Compulsion, Inspection, Penalty};
        let documents = [
            ("acceptance-record", Stage::Initiation, &[][..], false),
            ("on-site-record", Stage::Investigation, &[Penalty, Compulsion, Inspection], true),
            ("decision", Stage::Review, &[], false),
            ("service-receipt", Stage::Service, &[], true),
            ("file-index", Stage::Archiving, &[], false),
        ];
        let document = |(name, stage, case_types, signed): (&str, _, &[_], _)| DocumentPolicy {
            name: name.to_owned(),
            stage,
            case_types: case_types.to_vec(),
            signed,
        };
        Self {
            documents: documents.map(document).to_vec(),
            major_case_types: Vec::new(),
            volume_period: CalendarUnit::Month,
        }
    }

    pub fn documents_of(
        &self,
        case_type: CaseType,
        stage: Stage,
    ) -> impl Iterator<Item = &DocumentPolicy> {
        self.documents.iter().filter(move |it| {
            it.stage == stage && (it.case_types.is_empty() || it.case_types.contains(&case_type))
        })
    }
}

named_enum!(
    LegalOpinion {
        Lawful = "lawful",
        Unlawful = "unlawful",
    }
);

/// The review of a decision before it is made (rule R28).
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LegalReview {
    pub opinion: LegalOpinion,
    pub by: Attribution,
}

named_enum!(
    /// What a stage can lack.
    Requirement {
        Evidence = "evidence",
        AudioVisual = "audio-visual",
        Document = "document",
        Signature = "signature",
        LegalReview = "legal-review",
        /// Recipient, consent, time or screenshot of an electronic notice.
        NoticeDetails = "notice-details",
    }
);

/// Something that a case lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MissingItem {
    pub stage: Stage,
    pub requirement: Requirement,
    /// Name of the document, of the fields that a notice lacks, or of the finding of a recording with
    /// a gap. `new-decision` for a legal review that is out of date.
    pub names: Vec<String>,
    /// The incomplete notice, the segment next to the gap, or the new decision.
    pub evidence: Option<EvidenceId>,
}

impl MissingItem {
    #[must_use]
    pub fn rule(&self) -> Rule {
        match self.requirement {
            Requirement::Evidence => Rule::R1,
            Requirement::AudioVisual if !self.names.is_empty() => Rule::R5,
            Requirement::AudioVisual => Rule::R9,
            Requirement::Document => Rule::R29,
            Requirement::Signature => Rule::R33,
            Requirement::LegalReview => Rule::R28,
            Requirement::NoticeDetails => Rule::R31,
        }
    }
}

/// One line for people, which starts with the rule. It is never stored.
impl fmt::Display for MissingItem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (stage, names) = (self.stage, self.names.join(", "));
        let id = self.evidence.map(|it| format!(" {it}")).unwrap_or_default();
        write!(f, "{}: ", self.rule())?;
        match self.requirement {
            Requirement::Evidence => write!(f, "no evidence for stage {stage}"),
            Requirement::AudioVisual if !names.is_empty() => {
                write!(f, "a recording of {stage} has an open gap ({names}) at segment{id}")
            }
            Requirement::AudioVisual => write!(f, "{stage} has no audio-visual recording"),
            Requirement::Document => write!(f, "{stage} lacks the document {names}"),
            Requirement::Signature => write!(f, "the document {names} of {stage} is not signed"),
            Requirement::LegalReview if !names.is_empty() => {
                write!(f, "the decision{id} is newer than the legal review, and needs a new one")
            }
            Requirement::LegalReview => {
                f.write_str("no legal review has found the decision lawful")
            }
            Requirement::NoticeDetails => {
                write!(f, "the electronic notice{id} of {stage} lacks {names}")
            }
        }
    }
}
