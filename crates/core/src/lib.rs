//! The domain types that all other crates share.
//!
//! Owns IDs, units, limits, times, evidence descriptors, records, the cluster map and error kinds,
//! and two pure algorithms: shard [`placement`] and the [`continuity`] check of recordings.
//! Must not know I/O, clocks, randomness, async code, protobuf or storage layouts.
//!
//! Start with [`EvidenceRecord`], [`units`] and [`ErrorKind`].

#![allow(missing_docs, reason = "fields and variants whose names are sufficient have no comment")]

pub mod accounts;
mod actor;
mod cluster;
pub mod continuity;
mod custody;
pub mod derived;
mod descriptor;
pub mod details;
mod error;
mod evidence;
pub mod feed;
pub mod filing;
pub mod health;
mod ids;
pub mod keys;
pub mod limits;
pub mod media;
mod named;
mod node_identity;
mod pace;
mod period;
pub mod placement;
mod profile;
pub mod records;
pub mod redaction;
pub mod reference;
pub mod repair;
pub mod search;
mod shard;
pub mod station;
pub mod statistics;
mod status;
pub mod tasks;
pub mod text;
mod time;
pub mod units;
pub mod when;

pub use actor::{Actor, Role};
pub use cluster::{
    ClusterMap, DiskRecord, DiskState, FailureDomain, FailureDomainId, Labels, LedgerMember,
    LedgerMemberState, NodeRecord, PlacementGroupRecord, RevokedNode,
};
pub use custody::{
    Checkpoint, CustodyEntry, CustodyEvent, InclusionProof, ParameterKey, Parameters,
};
pub use descriptor::{Descriptor, EvidenceKind, Stage};
pub use error::{ErrorKind, Rejection, RejectionCode, RejectionDetail, Rule, with_causes};
pub use evidence::{
    EvidenceRecord, EvidenceSummary, ManifestRoot, Receipt, SealedParts, SignatureCheck,
    UploadSession, ViewSession,
};
pub use ids::{
    Blake3Hash, ChunkIndex, DiskGeneration, DiskId, Epoch, EvidenceId, LedgerMemberId, LogIndex,
    NodeId, PlacementGroupId, RunId, Salt, Sha256Hash, ShardSlot, TokenId, UploadKey,
};
pub use named::{ParseError, UnknownName};
pub use node_identity::{NodeIdentity, NodeRole, is_node_name};
pub use pace::Pace;
pub use period::{Calendar, CalendarUnit, Period};
pub use profile::ErasureProfile;
pub use shard::{
    DeletionAuthorization, Fullness, Quarantined, RemovalReason, ShardDamage, ShardEntry, ShardKey,
    ShardPage, ShardRead, ShardWrite, WritePurpose,
};
pub use status::{
    ClusterStatus, ConfiguredDisk, DamagedShard, DiskKind, DiskReport, DiskStatus,
    LedgerMemberReport, LedgerMemberStatus, NodeReport, NodeStatus, PlacementGroupSummary,
    QuotaUse, RaftRole, RaftVote, ScrubChange, ScrubStatus, UnregisteredDisk,
};
pub use time::Timestamp;
pub use units::ChunkSize;
