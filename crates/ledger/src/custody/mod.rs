//! The custody log: the content of an entry and its commitments, the history of evidence, the
//! inventory of a case, proofs, and the publication of signed checkpoints.
//!
//! Start at `entry.rs`, then read `log.rs`, which appends and reads entries.

pub(crate) mod destroyed;
mod disclosure;
mod disposed;
mod entry;
pub(crate) mod history;
pub(crate) mod inventory;
mod leaf;
mod log;
mod package_preview;
pub mod proofs;
pub(crate) mod proving;
pub(crate) mod publish;
pub(crate) mod queries;
mod release;

pub(crate) use entry::{NewEntry, actor_name};
pub use leaf::{CustodyLeaf, HistorySubject, SamplingUnit, SealedSubject, Subject};
pub(crate) use log::{
    append, checkpoint, consistency, enter, entry_at, first_entry_at, inclusion, leaf_at,
    private_at, record_path,
};
