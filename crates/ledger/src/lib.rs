//! The ledger's state machine: evidence records, the custody log, the cluster map and the records
//! rules.
//!
//! Owns [`apply`], [`query()`], the custody log with its [`proofs`], and all stored
//! bytes (`docs/formats/ledger.md`). Must not use I/O, clocks, randomness or async code: the state
//! is an ordered [`Kv`], and commands carry their time and their salts. Start at [`apply`].

pub mod catalogue;
mod command;
mod convert;
mod custody;
mod decode_error;
mod envelope;
pub mod feed;
mod handlers;
pub mod holdings;
mod kv;
pub mod maintenance;
pub mod proofs;
mod proto;
mod queries;
mod query;
mod records_query;
pub mod repair;
pub mod sign_on;
mod stored;
pub mod tokens;

pub use command::{
    ABORT_REASON_BYTES_MAX, ACTOR_NAME_BYTES_MAX, CLOCK_JUMP_MS_MAX, CLOCK_UNCONFIRMED_MS_MAX,
    Command, DAMAGE_ITEMS_MAX, DAMAGE_TEXT_BYTES_MAX, DISKS_MAX, DISKS_PER_COMMAND_MAX,
    DISKS_PER_NODE_MAX, DiskClaim, Envelope, LEDGER_MEMBERS_EVER_MAX, LEDGER_MEMBERS_MAX,
    NODES_MAX, NewPlacementGroup, ORIGIN_BYTES_MAX, Outcome, PLACEMENT_GROUPS_MAX,
    PLACEMENT_GROUPS_PER_COMMAND_MAX, REQUEST_MEMORY_ITEMS_MAX, REQUEST_MEMORY_MS,
    RETENTION_DAYS_MIN, REVOKED_NODES_MAX, RecoverEvidence, UPLOAD_DAYS_MAX, UnexpectedOutcome,
    ViewRequest, WRAPPED_KEY_BYTES_MAX,
};
pub use custody::{CustodyLeaf, HistorySubject, SamplingUnit, SealedSubject, Subject};
pub use custos_verify::merkle;
pub use decode_error::DecodeError;
pub use envelope::CommandBatch;
pub use handlers::{apply, check_retire_ledger_member};
pub use kv::{Kv, KvRead, MemoryKv};
pub use queries::{
    ClusterInfo, ConsistencyProof, DamagePage, DamageRecord, EntryPage, EvidencePage,
    GetCheckpoint, GetCluster, GetClusterMap, GetDestructionRecord, GetEvidence,
    GetEvidenceSummary, GetRepairCounts, GetRetentionStatus, GetShardPolicy, GetUpload, GroupItem,
    GroupPage, LedgerQuery, ListChanges, ListDamage, ListEntries, ListEvidence, ListGroupItems,
    ListLedgerMembers, ProveConsistency, ProveInclusion, Query, QueryResponse, ReadAs, ShardPolicy,
};
pub use query::query;
pub use stored::successor::{NotASuccessor, check_successor};
