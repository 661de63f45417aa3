use serde::{Deserialize, Serialize};

use super::{CaseFilePolicy, CaseType, Classification, HoldReason, SupervisionPolicy};
use crate::core::{EvidenceKind, Role, Stage, named::named_enum};

named_enum!(
    /// Handling of uploads that lack fields required by rule R4.
    IncompleteDescriptor {
        /// The upload is accepted, and its descriptor can be completed later.
        AcceptUnassigned = "accept-unassigned",
        Reject = "reject",
    }
);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindPolicy {
    pub kind: EvidenceKind,
    /// Days from sealing.
    pub retention_days: u32,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClassificationPolicy {
    pub classification: Classification,
    /// Days from sealing.
    pub retention_days: u32,
}

/// Requirements for cases of a type.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseTypePolicy {
    pub case_type: CaseType,
    /// Stages in order. Each requires evidence (rule R1).
    pub stages: Vec<Stage>,
    /// Stages that require video or audio (rule R9).
    pub audio_visual: Vec<Stage>,
    /// Days from sealing; 0 if only the kind of evidence determines the retention.
    pub retention_days: u32,
}

/// Parameters of the records rules, which each agency sets. Days have 86,400 s of cluster time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordsPolicy {
    pub incomplete_descriptor: IncompleteDescriptor,
    /// Lower limit for all retention periods (rule R10): at least 365, cannot be reduced.
    pub min_retention_days: u32,
    /// One entry for every kind.
    pub kinds: Vec<KindPolicy>,
    /// Absent classifications do not affect the retention.
    pub classifications: Vec<ClassificationPolicy>,
    /// Absent case types have all five stages, none of which requires video or audio.
    pub case_types: Vec<CaseTypePolicy>,
    /// Evidence that is uploaded longer after its capture is reported as late (rule R3).
    pub late_after_hours: u32,
    /// Larger differences between clocks are reported (rule R3).
    pub clock_tolerance_seconds: u32,
    /// Period for archiving a closed case: 1 to 30 days (rule R13).
    pub archive_days: u32,
    /// Period for deciding on an application for access (rule R27).
    pub response_days: u32,
    /// Longest validity of a grant.
    pub max_grant_days: u32,
    /// Period between the second approval of a disposition and its execution: at least 1 day.
    pub grace_days: u32,
    /// Default period between the creation of a hold and its review.
    pub hold_review_days: u32,
    /// A recorder is listed as silent after this period without evidence.
    pub recorder_silent_days: u32,
    /// Holds for these reasons can be released only with the approval of a second person.
    pub dual_approval_reasons: Vec<HoldReason>,
    pub case_files: CaseFilePolicy,
    pub supervision: SupervisionPolicy,
    /// Backups of the ledger are deleted after this period.
    pub backup_days: u32,
    /// The ID `*` stands for each station that is not listed.
    pub station_quotas: Vec<Quota>,
    /// Each counts the uploads of all stations and people of a unit and the units below.
    pub unit_quotas: Vec<Quota>,
    pub sign_on: Option<SignOnPolicy>,
}

/// Limits what a station or unit can upload in one calendar day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quota {
    pub id: String,
    pub mib_per_day: u32,
}

/// An OpenID Connect provider with which people can sign in to the console.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignOnPolicy {
    pub issuer: String,
    pub client_id: String,
    /// Requested in addition to `openid`.
    pub scopes: Vec<String>,
    /// The claim that has the ID of the person in the directory.
    pub name_claim: String,
    /// The claim that has the groups of the person.
    pub role_claim: String,
    /// One of the groups must be mapped to the role that the person has in the directory.
    pub roles: Vec<RoleMapping>,
}

/// Lets the members of a group of the provider sign in with a role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleMapping {
    pub group: String,
    pub role: Role,
}

impl RecordsPolicy {
    /// ID of the only policy record.
    pub const ID: &'static str = "policy";

    /// The default policy. It retains video and audio for 1 year, other evidence for 3 years and
    /// state secrets for 10 years.
    #[must_use]
    pub fn standard() -> Self {
        let case_type = |case_type, audio_visual: &[Stage]| CaseTypePolicy {
            case_type,
            stages: Stage::ALL.to_vec(),
            audio_visual: audio_visual.to_vec(),
            retention_days: 0,
        };
        Self {
            incomplete_descriptor: IncompleteDescriptor::AcceptUnassigned,
            min_retention_days: 365,
            kinds: Self::kinds(365, 1_095),
            classifications: vec![ClassificationPolicy {
                classification: Classification::StateSecret,
                retention_days: 3_650,
            }],
            case_types: vec![
                case_type(CaseType::Penalty, &[Stage::Investigation]),
                case_type(CaseType::Compulsion, &[Stage::Investigation, Stage::Service]),
                case_type(CaseType::Inspection, &[Stage::Investigation]),
            ],
            late_after_hours: 24,
            clock_tolerance_seconds: 60,
            archive_days: 30,
            response_days: 20,
            max_grant_days: 30,
            grace_days: 7,
            hold_review_days: 180,
            recorder_silent_days: 7,
            backup_days: 35,
            station_quotas: Vec::new(),
            unit_quotas: Vec::new(),
            sign_on: None,
            dual_approval_reasons: vec![
                HoldReason::Attack,
                HoldReason::MassIncident,
                HoldReason::Litigation,
            ],
            case_files: CaseFilePolicy::standard(),
            supervision: SupervisionPolicy::standard(),
        }
    }

    /// Builds the retention of all kinds from one period for video and audio and one for the
    /// others.
    #[must_use]
    pub fn kinds(audio_visual: u32, other: u32) -> Vec<KindPolicy> {
        let days = |kind: EvidenceKind| if kind.is_audio_visual() { audio_visual } else { other };
        let kinds = EvidenceKind::ALL.iter();
        kinds.map(|kind| KindPolicy { kind: *kind, retention_days: days(*kind) }).collect()
    }

    #[must_use]
    pub fn days_of_kind(&self, kind: EvidenceKind) -> u32 {
        let named = self.kinds.iter().find(|entry| entry.kind == kind);
        named.map_or(0, |entry| entry.retention_days).max(self.min_retention_days)
    }

    /// Retention of unassigned evidence: the longest of all kinds.
    #[must_use]
    pub fn days_unassigned(&self) -> u32 {
        let longest = self.kinds.iter().map(|entry| entry.retention_days).max();
        longest.unwrap_or(0).max(self.min_retention_days)
    }

    /// Returns 0 if the policy has no such entry.
    #[must_use]
    pub fn days_of_classification(&self, classification: Classification) -> u32 {
        let named = self.classifications.iter().find(|it| it.classification == classification);
        named.map_or(0, |entry| entry.retention_days)
    }

    #[must_use]
    pub fn case_type(&self, case_type: CaseType) -> Option<&CaseTypePolicy> {
        self.case_types.iter().find(|entry| entry.case_type == case_type)
    }

    /// Returns 0 if the policy has no such entry.
    #[must_use]
    pub fn days_of_case_type(&self, case_type: CaseType) -> u32 {
        self.case_type(case_type).map_or(0, |entry| entry.retention_days)
    }

    #[must_use]
    pub fn stages_of(&self, case_type: CaseType) -> Vec<Stage> {
        self.case_type(case_type).map_or_else(|| Stage::ALL.to_vec(), |entry| entry.stages.clone())
    }
}
