//! Records and the commands that change them; `docs/reference/records.md` describes the rules.
//!
//! Every record has an ID and a [`RecordKind`], and the ledger keeps all its [revisions](Revision).
//! The ledger validates values; these types accept any. Texts have one line unless noted otherwise.

mod approval;
mod case;
mod case_file;
mod command;
mod copy_failure;
mod disposition;
mod doubtful_times;
mod evidence;
mod grant;
mod hold;
mod policy;
mod query;
mod record;
mod register;
pub mod rules;
mod settings;
mod supervision;

pub use approval::{Change, ChangeState, ClusterMode, Key, SigningContext};
pub use case::{Case, CaseState, CaseType, Party};
pub use case_file::{
    CaseFilePolicy, DocumentPolicy, LegalOpinion, LegalReview, MissingItem, Requirement,
};
pub use command::*;
pub use copy_failure::CopyFailure;
pub use disposition::{Disposition, DispositionState, ExcludedEvidence};
pub use doubtful_times::{DoubtfulEntries, DoubtfulTimes};
pub use evidence::{DestructionRecord, EvidenceMetadata, MediaCopy, Note, Relation, RelationKind};
pub use grant::{ByteRange, Clip, ExternalParty, Grant, GrantScope, GrantState};
pub use hold::{EvidenceFilter, Hold, HoldReason};
pub use policy::{
    CaseTypePolicy, ClassificationPolicy, IncompleteDescriptor, KindPolicy, Quota, RecordsPolicy,
    RoleMapping, SignOnPolicy,
};
pub use query::{
    CaseName, CaseReport, ClockQuery, ClockState, EvidenceName, HistoryPage, ListPage, RecordList,
    RecordName, RecordPage, RecordsQuery, RecordsResponse, RetentionStatus, SampleName,
    SigningQuery, StageReport,
};
pub use record::{Attribution, Record, RecordKind, Revision};
pub use register::{Classification, OrgUnit, Person, Recorder, Station};
pub use settings::{PolicySettings, Setting, SettingValue};
pub use supervision::{
    AssessmentWeight, Review, ReviewFinding, ReviewTag, Sample, SampleDesign, SampleGroup,
    SampleItem, SampleItemState, SampleReport, SampleWeight, SupervisionPolicy,
};
