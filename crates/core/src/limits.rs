//! Limits of the store (invariant I10). Sizes are in bytes, `_ITEMS_` are counts.

use crate::records::RecordsCommand;

pub const EVIDENCE_BYTES_MAX: u64 = 1 << 40;
/// Most chunks of an evidence item. It is the lower limit only for chunks of 1 MiB.
pub const EVIDENCE_CHUNKS_MAX: u32 = 1 << 19;
/// Largest `data` of an `UploadEvidence` message.
pub const PUSH_DATA_BYTES_MAX: usize = 1 << 20;
/// Largest gRPC message that clients and servers accept.
pub const GRPC_MESSAGE_BYTES_MAX: usize = 4 << 20;
/// Largest page of a listing: enough for 1000 items with the longest descriptors.
pub const LISTING_MESSAGE_BYTES_MAX: usize = 16 << 20;
/// Longest text field of a descriptor except the note.
pub const DESCRIPTOR_NAME_BYTES_MAX: usize = 256;
pub const DESCRIPTOR_NOTE_BYTES_MAX: usize = 4096;
pub const DESCRIPTOR_OFFICERS_MAX: usize = 32;
pub const VIEW_PURPOSE_BYTES_MAX: usize = 512;
/// Most byte ranges of a clip.
pub const CLIP_RANGES_MAX: usize = 64;
/// Default page size of a listing.
pub const PAGE_ITEMS_DEFAULT: usize = 100;
pub const PAGE_ITEMS_MAX: usize = 1000;
/// Largest encoded ledger command.
pub const COMMAND_BYTES_MAX: usize = 64 << 10;
/// Largest encoded command that sets or approves a policy: enough for one at all its limits.
pub const POLICY_COMMAND_BYTES_MAX: usize = 768 << 10;
/// Longest reason, purpose or other short text of a record.
pub const REASON_BYTES_MAX: usize = 512;
/// Longest name for people.
pub const TITLE_BYTES_MAX: usize = 256;
/// Longest ID of a unit, person, recorder or station, and longest role of a party.
pub const ID_BYTES_MAX: usize = 64;
/// Longest ID of a case.
pub const CASE_BYTES_MAX: usize = 128;
pub const CASE_OFFICERS_MAX: usize = 32;
pub const CASE_PARTIES_MAX: usize = 64;
/// Most commands in one Raft entry.
pub const COMMAND_BATCH_ITEMS_MAX: usize = 512;
/// Most commands that wait for the ledger. Further ones are rejected as `Exhausted`.
pub const COMMAND_QUEUE_ITEMS_MAX: usize = 4096;
/// Most shard writes that wait for one disk.
pub const DISK_QUEUE_ITEMS_MAX: usize = 64;
pub const SHARD_PAYLOAD_BYTES_MAX: usize = 64 << 20;
/// Longest codec header of a shard.
pub const SHARD_HEADER_BYTES_MAX: usize = 512;
pub const OPEN_UPLOADS_PER_ACTOR_MAX: usize = 4096;
/// So many open uploads reserve nothing of a quota, so that small files can be uploaded in parallel.
pub const UPLOADS_WITHOUT_RESERVATION_MAX: u16 = 16;
/// An earlier arrival of an application is a typing error.
pub const ARRIVAL_DAYS_MAX: u32 = 3660;

/// Returns the size limit of a command on records.
#[must_use]
pub fn command_bytes_max(command: &RecordsCommand) -> usize {
    match command {
        RecordsCommand::UpdatePolicy(_)
        | RecordsCommand::UpdatePolicySettings(_)
        | RecordsCommand::ApproveChange(_) => POLICY_COMMAND_BYTES_MAX,
        _ => COMMAND_BYTES_MAX,
    }
}
