//! The released domain types: evidence, records, commands, the cluster map and errors.
//!
//! Start with [`EvidenceSummary`], [`records`] and [`ErrorKind`].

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
pub mod keys;
pub mod limits;
pub mod media;
mod named;
mod node_identity;
pub mod placement;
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

pub use actor::{Actor, Role};
pub use cluster::{
    ClusterMap, DiskRecord, DiskState, FailureDomain, FailureDomainId, Labels, LedgerMember,
    LedgerMemberState, NodeRecord, PlacementGroupRecord, RevokedNode,
};
pub use custody::{
    Checkpoint, CustodyAction, CustodyEntry, InclusionProof, ParameterKey, Parameters,
};
pub use descriptor::{Descriptor, EvidenceKind, Stage};
pub use error::{Rejection, RejectionCode, Rule};
pub use evidence::{
    EvidenceRecord, EvidenceSummary, ManifestRoot, Receipt, SealedParts, SignatureCheck,
    UploadSession, ViewSession,
};
pub use node_identity::{NodeIdentity, NodeRole};
#[doc(hidden)]
pub use records::with_commands;
pub use shard::{
    DeletionAuthorization, Fullness, Quarantined, RemovalReason, ShardDamage, ShardEntry, ShardKey,
    ShardPage, ShardRead, ShardWrite, WritePurpose,
};
pub use status::{
    ClusterStatus, ConfiguredDisk, DamagedShard, DiskKind, DiskReport, DiskStatus,
    LedgerMemberReport, LedgerMemberStatus, NodeReport, NodeStatus, PlacementGroupSummary,
    QuotaUse, RaftRole, RaftVote, ScrubChange, ScrubStatus, UnregisteredDisk,
};

pub use crate::shared::core::*;
