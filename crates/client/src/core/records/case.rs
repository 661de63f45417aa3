use serde::Serialize;

use super::{Attribution, Classification, LegalReview, MissingItem};
use crate::core::{Stage, Timestamp, named::named_enum};

named_enum!(
    /// Type of enforcement action.
    CaseType {
        /// 许可
        Licence = "licence",
        /// 处罚
        Penalty = "penalty",
        /// 强制
        Compulsion = "compulsion",
        /// 检查
        Inspection = "inspection",
        /// 征收
        Expropriation = "expropriation",
        /// 收费
        Fee = "fee",
        /// 调解
        Mediation = "mediation",
        /// 裁决
        Adjudication = "adjudication",
        /// 信息公开
        InformationDisclosure = "information-disclosure",
        /// 投诉举报
        Complaint = "complaint",
    }
);

named_enum!(
    CaseState {
        Open = "open",
        /// The case is completed and must be archived (rule R13).
        Closed = "closed",
        /// The case accepts no more evidence unless it is reopened.
        Archived = "archived",
    }
);

/// A party to a case.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Party {
    /// 1 to 256 bytes.
    pub name: String,
    /// Role in the case, such as `respondent`, 1 to 64 bytes.
    pub role: String,
}

/// An enforcement case.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Case {
    /// Assigned by the agency, 1 to 128 bytes.
    pub id: String,
    pub case_type: CaseType,
    pub org_unit: String,
    /// At most 256 bytes.
    pub title: Option<String>,
    /// At most 256 bytes.
    pub location: Option<String>,
    /// Certificate numbers, at most 32 (rule R7).
    pub officers: Vec<String>,
    /// At most 64.
    pub parties: Vec<Party>,
    /// The person who is responsible for archiving the case (rule R26).
    pub custodian: String,
    pub classification: Classification,
    /// A lower classification that is not approved yet.
    pub requested_classification: Option<Classification>,
    /// Who requested the lower classification.
    pub classification_request: Option<Attribution>,
    pub stage: Stage,
    pub state: CaseState,
    /// In cluster time, as all times of records.
    pub opened_at: Timestamp,
    /// When the case was last closed.
    pub closed_at: Option<Timestamp>,
    /// Deadline for archiving.
    pub archive_due: Option<Timestamp>,
    /// When the case was last archived.
    pub archived_at: Option<Timestamp>,
    /// Who has marked the decision as major (rule R28).
    pub major: Option<Attribution>,
    /// The last legal review. A favourable one ends when the case returns to an earlier stage.
    pub legal_review: Option<LegalReview>,
    /// What an archived case lacked when it was archived.
    pub archived_without: Vec<MissingItem>,
    /// Reason of the last change.
    pub reason: Option<String>,
}
