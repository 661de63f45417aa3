//! Shards, as gateways and storage nodes exchange them.

use crate::{
    core::{RemovalReason, ShardEntry, ShardKey, WritePurpose},
    wire::{internal_v1, proto_enum, proto_message},
};

proto_enum!(WritePurpose => internal_v1::Purpose { Ingest, Backfill });
proto_enum!(RemovalReason => internal_v1::Removal {
    AbortedUpload, SupersededAttempt, Moved, Disposition,
});
proto_message!(ShardKey => internal_v1::Key { placement_group, evidence_id, chunk, slot, salt });
proto_message!(ShardEntry => internal_v1::Entry {
    header, payload_len,
} required { key } renamed { retain_until as retain_until_ms });
