//! The ledger role: serves the ledger to the other processes of the cluster, and creates the first
//! placement groups.
//!
//! Owns the services `LedgerService` and `RaftService` of `custos.internal.v1`, the removal of
//! ledger members ([`RaftAdmin`]), [`Bootstrap`], [`IndexedLedger`], and the signing of the custody
//! log ([`Signer`], [`Checkpoints`], [`Endorser`]). Must not know openraft, nor
//! what the forwarded commands mean. Start at [`LedgerHandler`].

mod backup;
mod backup_key;
mod backup_keys;
mod bootstrap;
mod checkpoints;
mod endorser;
mod endorser_health;
mod indexed_ledger;
mod log_search;
mod provider;
mod raft_admin;
mod raft_service;
mod service;
mod signer;
mod signing_files;

pub use backup_key::{BackupKey, BackupSignature};
pub use backup_keys::BackupKeys;
pub use bootstrap::Bootstrap;
pub use checkpoints::{Checkpoints, Group};
pub use endorser::{Endorser, Witness};
pub use indexed_ledger::IndexedLedger;
pub use raft_admin::RaftAdmin;
pub use raft_service::{Admission, RaftHandler, RaftPhase};
pub use service::LedgerHandler;
pub use signer::{SOLE_MEMBER_NAME, Signer};
