//! The read path: streams a byte range of evidence with proofs of its content.
//!
//! Start reading at [`View`]. `read_ahead` decides when its frames are read, `pace` how many at a
//! time, and `frame_prover` adds the proofs. [`LinkFile`] serves browsers.

mod content;
mod damage_reports;
mod fetch;
mod frame_prover;
mod grant_watch;
mod granted_copy;
mod hedging;
mod link_file;
mod opened_chunk;
mod pace;
mod preview;
mod read_ahead;
mod read_back;
mod rebuild;
mod recently_read;
mod reinspection;
mod shard_reads;
mod shared_reads;
mod source;
mod view;

pub(crate) use content::Content;
pub(crate) use damage_reports::DamageReports;
pub use grant_watch::GrantWatch;
pub use granted_copy::GrantedCopy;
pub(crate) use hedging::Hedging;
pub(crate) use link_file::ParsedFiles;
pub use link_file::{LinkFile, READ_BYTES_MAX, is_withheld};
pub(crate) use preview::Previews;
pub use preview::{Preview, PreviewRelay, preview_service};
pub(crate) use rebuild::EncodedShard;
pub(crate) use shared_reads::SharedReads;
pub(crate) use source::ChunkSource;
pub use view::{StreamRequest, View};
