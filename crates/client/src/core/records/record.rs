use serde::Serialize;

use super::{
    Case, Change, Disposition, EvidenceMetadata, Grant, Hold, Key, MediaCopy, Note, OrgUnit,
    Person, Recorder, RecordsPolicy, Relation, Review, ReviewFinding, Sample, Station,
};
use crate::core::{LogIndex, Role, Timestamp, named::named_enum};

macro_rules! records {
    ($($name:ident($record:ident) = $text:literal,)+) => {
        named_enum!(RecordKind { $($name = $text),+ });

        #[derive(Debug, Clone, PartialEq, Eq, Serialize)]
        #[serde(tag = "kind", rename_all = "kebab-case")]
        pub enum Record { $($name($record)),+ }

        impl Record {
            #[must_use]
            pub fn kind(&self) -> RecordKind {
                match self { $(Self::$name(_) => RecordKind::$name),+ }
            }
        }
    };
}

records!(
    OrgUnit(OrgUnit) = "org-unit",
    Person(Person) = "person",
    Recorder(Recorder) = "recorder",
    Station(Station) = "station",
    Case(Case) = "case",
    Evidence(EvidenceMetadata) = "evidence",
    Note(Note) = "note",
    Relation(Relation) = "relation",
    MediaCopy(MediaCopy) = "media-copy",
    Hold(Hold) = "hold",
    Grant(Grant) = "grant",
    Disposition(Disposition) = "disposition",
    Policy(RecordsPolicy) = "policy",
    Sample(Sample) = "sample",
    Review(Review) = "review",
    Finding(ReviewFinding) = "finding",
    Key(Key) = "key",
    Change(Change) = "change",
);

impl Record {
    /// Unique among the records of a kind.
    #[must_use]
    pub fn id(&self) -> &str {
        match self {
            Self::OrgUnit(it) => &it.id,
            Self::Person(it) => &it.id,
            Self::Recorder(it) => &it.id,
            Self::Station(it) => &it.id,
            Self::Case(it) => &it.id,
            Self::Evidence(it) => &it.id,
            Self::Note(it) => &it.id,
            Self::Relation(it) => &it.id,
            Self::MediaCopy(it) => &it.id,
            Self::Hold(it) => &it.id,
            Self::Grant(it) => &it.id,
            Self::Disposition(it) => &it.id,
            Self::Sample(it) => &it.id,
            Self::Review(it) => &it.id,
            Self::Finding(it) => &it.id,
            Self::Key(it) => &it.id,
            Self::Change(it) => &it.id,
            Self::Policy(_) => RecordsPolicy::ID,
        }
    }
}

/// A revision of a record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Revision {
    /// Consecutive, from 1.
    pub version: u32,
    /// Cluster time of the change.
    pub changed_at: Timestamp,
    /// Name and role: `li.na (custodian)`.
    pub changed_by: String,
    /// Custody log entry of the change.
    pub log_index: LogIndex,
    #[serde(flatten)]
    pub record: Record,
}

/// The person who is responsible for a step, and the reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Attribution {
    pub actor: String,
    pub role: Role,
    /// In cluster time.
    pub at: Timestamp,
    /// 1 to 512 bytes.
    pub reason: String,
}
