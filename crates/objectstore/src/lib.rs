//! Stores shards in an S3-compatible bucket.
//!
//! One prefix of a bucket is one disk. Each shard is one object, with a head that describes the
//! shard and carries checksums of its payload. `docs/formats/objectstore.md` specifies object names
//! and layout.
//!
//! This crate does not know evidence keys, the contents of shards, or the ledger. It does not trust
//! the service: a write succeeds only after the service has confirmed the checksum or returned
//! the same bytes, and every read is verified against the checksums in the object's head.
//!
//! Start reading at [`S3Store::open`]. Only `bucket`, `multipart` and `versions` send requests,
//! and only `failure` interprets S3 error codes. [`BucketFolder`] stores other objects, such as the
//! files of ledger backups.

mod archived;
mod bucket;
mod bucket_disk;
mod checksum;
mod error;
mod failure;
mod folder;
mod head;
mod health;
mod kept;
mod known_chunks;
pub mod limits;
mod listing;
mod multipart;
mod object_name;
mod opening;
mod options;
mod presence;
mod reader;
mod removal;
mod s3_store;
mod shard_count;
mod versions;
mod writer;

pub use archived::is_archived;
pub use error::OpenError;
pub use folder::{BucketError, BucketFolder, ObjectWriter};
pub use options::{Addressing, Deadlines, OpenMode, S3Credentials, S3Options};
pub use s3_store::S3Store;
