//! The read path: streams a byte range of evidence with proofs of its content.

mod fetch;
mod grant_watch;
mod hedging;
mod rebuild;
mod recorded_damage;
mod repair;
mod shard_reads;
mod source;
mod view;

pub use grant_watch::GrantWatch;
pub(crate) use hedging::Hedging;
pub(crate) use rebuild::EncodedShard;
pub(crate) use repair::Repairs;
pub(crate) use source::ChunkSource;
pub use view::{StreamRequest, View};
