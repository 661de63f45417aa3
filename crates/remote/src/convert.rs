//! Parts of `custos.internal.v1` requests that clients and storage nodes both use.

use bytes::Bytes;
use custos_core::{
    DiskGeneration, DiskId, Epoch, NodeId, ShardKey, ShardWrite, Timestamp, WritePurpose,
    limits::{SHARD_HEADER_BYTES_MAX, SHARD_PAYLOAD_BYTES_MAX},
};
use custos_wire::{ProtoField, WireError, internal_v1, proto_message};

use crate::payload;

/// The requested disk, and the state of the caller's cluster map.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShardTarget {
    pub node_id: NodeId,
    pub disk_id: DiskId,
    pub generation: DiskGeneration,
    pub epoch: Epoch,
}

proto_message!(ShardTarget => internal_v1::Target { node_id, disk_id, generation, epoch });

/// The disk that responds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ShardResponder {
    pub node_id: NodeId,
    pub disk_id: DiskId,
}

proto_message!(ShardResponder => internal_v1::Responder { node_id, disk_id });

/// Describes a shard before its payload is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WriteHead {
    pub target: ShardTarget,
    pub key: ShardKey,
    pub retain_until: Timestamp,
    pub purpose: WritePurpose,
    /// The codec's shard header.
    pub header: Bytes,
    pub payload_len: u32,
    pub payload_crc32c: u32,
}

proto_message!(WriteHead => internal_v1::WriteHead {
    purpose, header, payload_len, payload_crc32c,
} required { target, key } renamed { retain_until as retain_until_ms });

impl WriteHead {
    /// Reads the payload once for the checksum.
    #[must_use]
    pub fn of(target: ShardTarget, shard: &ShardWrite) -> Self {
        Self {
            payload_crc32c: payload::crc32c(&shard.payload),
            ..Self::without_checksum(target, shard)
        }
    }

    pub(crate) fn without_checksum(target: ShardTarget, shard: &ShardWrite) -> Self {
        Self {
            target,
            key: shard.key,
            retain_until: shard.retain_until,
            purpose: shard.purpose,
            header: shard.header.clone(),
            // Nodes reject a payload that is too long for this field.
            payload_len: u32::try_from(shard.payload.len()).unwrap_or(u32::MAX),
            payload_crc32c: 0,
        }
    }

    /// Parses a request and checks its lengths, before memory for the payload is allocated.
    ///
    /// # Errors
    /// If a field is invalid.
    pub fn from_wire(message: internal_v1::WriteHead) -> Result<Self, WireError> {
        let head = Self::from_proto(message)?;
        let header_len = head.header.len();
        if header_len > SHARD_HEADER_BYTES_MAX {
            let reason = format!("is {header_len} bytes; must be at most {SHARD_HEADER_BYTES_MAX}");
            return Err(WireError::invalid("header", reason));
        }
        if !(1..=SHARD_PAYLOAD_BYTES_MAX).contains(&(head.payload_len as usize)) {
            let reason = format!("is {}; must be 1 to {SHARD_PAYLOAD_BYTES_MAX}", head.payload_len);
            return Err(WireError::invalid("payload_len", reason));
        }
        Ok(head)
    }

    #[must_use]
    pub fn into_shard(self, payload: Bytes) -> ShardWrite {
        let Self { key, retain_until, purpose, header, .. } = self;
        ShardWrite { key, retain_until, purpose, header, payload }
    }
}
