//! The ledger's state machine: evidence records, the custody log, the cluster map and the records
//! rules.
//!
//! Owns [`apply()`], [`query()`], the custody log with its [`proofs`], and all stored
//! bytes (`docs/formats/ledger.md`). Must not use I/O, clocks, randomness or async code: the state
//! is an ordered [`Kv`], and commands carry their time and their salts. Start at [`apply()`].
//! Each topic has a folder with its handlers and queries.

mod access;
mod apply;
mod cases;
mod cluster;
mod command;
mod convert;
mod custody;
mod decode_error;
pub mod derived;
mod envelope;
mod evidence;
pub mod filing;
mod kv;
mod proto;
mod query;
mod redaction;
pub mod references;
mod retention;
mod stamp;
mod stored;
mod supervision;

pub use access::reserved::OWN_PURPOSES;
pub use access::{accounts, sign_on, standing, tokens};
pub use access::{facts, keys::ListApprovalKeys};
pub use apply::apply;
pub use cluster::{alarms, ledger_members::check_retire_ledger_member, maintenance, repair};
pub use command::{
    ABORT_REASON_BYTES_MAX, ACTOR_NAME_BYTES_MAX, CLOCK_JUMP_MS_MAX, CLOCK_UNCONFIRMED_MS_MAX,
    Command, DAMAGE_ITEMS_MAX, DAMAGE_TEXT_BYTES_MAX, DISKS_MAX, DISKS_PER_COMMAND_MAX,
    DISKS_PER_NODE_MAX, DiskClaim, Envelope, LEDGER_MEMBERS_EVER_MAX, LEDGER_MEMBERS_MAX,
    NODES_MAX, NewPlacementGroup, ORIGIN_BYTES_MAX, Outcome, PLACEMENT_GROUPS_MAX,
    PLACEMENT_GROUPS_PER_COMMAND_MAX, REQUEST_MEMORY_ITEMS_MAX, REQUEST_MEMORY_MS,
    RETENTION_DAYS_MIN, REVOKED_NODES_MAX, RecoverEvidence, UPLOAD_DAYS_MAX, UnexpectedOutcome,
    ViewRequest, WRAPPED_KEY_BYTES_MAX,
};
pub use custody::{CustodyLeaf, HistorySubject, SamplingUnit, SealedSubject, Subject, proofs};
pub use custos_verify::merkle;
pub use decode_error::DecodeError;
pub use envelope::CommandBatch;
pub use evidence::copies::GetCopyFailures;
pub use evidence::details;
pub use evidence::duplicates::{MergeScope, Recognition};
pub use evidence::holdings;
pub use evidence::inspections;
pub use kv::{Kv, KvRead, MemoryKv};
pub use query::records::TO_DECIDE;
pub use query::types::{
    ClusterInfo, ConsistencyProof, DamagePage, DamageRecord, EntryPage, EvidencePage,
    GetCheckpoint, GetCluster, GetClusterMap, GetDestructionRecord, GetEvidence,
    GetEvidenceSummary, GetRepairCounts, GetRetentionStatus, GetShardPolicy, GetUpload, GroupItem,
    GroupPage, LedgerQuery, ListChanges, ListDamage, ListEntries, ListEvidence, ListGroupItems,
    ListLedgerMembers, ProveConsistency, ProveInclusion, Query, QueryResponse, ReadAs, ShardPolicy,
};
pub use query::{audit, catalogue, feed, finding, preview, query, staffing, tasks};
pub use retention::settings::GetSettings;
pub use stamp::{ClockReading, Stamp};
pub use stored::successor::{NotASuccessor, check_successor};
