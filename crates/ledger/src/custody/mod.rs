//! The custody log: the content of an entry, its commitments, and how entries are appended and
//! read.

mod entry;
mod leaf;
mod log;

pub(crate) use entry::{NewEntry, actor_name};
pub use leaf::{CustodyLeaf, HistorySubject, SamplingUnit, SealedSubject, Subject};
pub(crate) use log::{
    append, checkpoint, consistency, enter, entry_at, inclusion, leaf_at, private_at, record_path,
};
