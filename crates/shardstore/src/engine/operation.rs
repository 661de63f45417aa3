use custos_ports::{DeletionAuthorization, ShardKey, ShardWrite};

use crate::{
    format::record::checksums_of,
    index::index_entry::fingerprint,
    limits::{SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX},
};

/// A write or a removal.
pub(crate) enum Operation {
    Write(CheckedShard),
    Remove { keys: Vec<ShardKey>, authorization: DeletionAuthorization },
}

impl Operation {
    /// Size of the payload to write.
    pub(crate) fn payload_bytes(&self) -> usize {
        match self {
            Self::Write(shard) => shard.write.payload.len(),
            Self::Remove { .. } => 0,
        }
    }
}

/// A shard whose size was checked, with its checksums.
pub(crate) struct CheckedShard {
    pub(crate) write: ShardWrite,
    pub(crate) checksums: Vec<u32>,
    pub(crate) payload_len: u32,
    pub(crate) fingerprint: u32,
}

impl CheckedShard {
    /// Returns an error message if the shard is too large or empty.
    pub(crate) fn new(write: ShardWrite) -> Result<Self, String> {
        let len = write.payload.len();
        if len == 0 || len > SHARD_PAYLOAD_BYTES_MAX {
            return Err(format!("payload is {len} bytes; must be 1 to {SHARD_PAYLOAD_BYTES_MAX}"));
        }
        let header_len = write.header.len();
        if header_len > SHARD_HEADER_BYTES_MAX {
            return Err(format!(
                "header is {header_len} bytes; must be at most {SHARD_HEADER_BYTES_MAX}"
            ));
        }
        let payload_len = u32::try_from(len).expect("at most 64 MiB");
        let checksums = checksums_of(&write.payload);
        let fingerprint = fingerprint(&write.header, payload_len, &checksums);
        Ok(Self { write, checksums, payload_len, fingerprint })
    }
}
