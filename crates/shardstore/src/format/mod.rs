//! The bytes on a disk, as `docs/formats/shardstore.md` documents them.

pub(crate) mod completed_watermark;
pub(crate) mod extent_header;
pub(crate) mod identity;
pub(crate) mod record;
pub(crate) mod record_payload;
