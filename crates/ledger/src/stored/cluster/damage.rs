//! Damaged shards that are not repaired.
//!
//! - `0x05` → their number (u64); absent for 0.
//! - `0x60 ‖ disk ID ‖ placement group (u32) ‖ evidence ID ‖ chunk (u32) ‖ slot (u8) ‖ salt` →
//!   `DamageRecord`.

use custos_core::{DiskId, ShardKey};

use super::cluster_map;
use crate::{
    DamageRecord, Kv, KvRead, proto,
    stored::{
        decode_stored, load_message, load_number, prefix, save_message, save_number, scan_after,
    },
};

const COUNT_KEY: [u8; 1] = [prefix::DAMAGE_COUNT];

pub(crate) fn count(kv: &impl KvRead) -> u64 {
    load_number(kv, &COUNT_KEY)
}

pub(crate) fn load(kv: &impl KvRead, disk: DiskId, shard: &ShardKey) -> Option<DamageRecord> {
    load_message::<proto::DamageRecord, _>(kv, &key(disk, shard))
}

/// Adds a shard that is not recorded yet.
pub(crate) fn add(kv: &mut impl Kv, record: &DamageRecord) {
    let (disk, shard) = (record.disk_id, &record.damage.key);
    save_number(kv, &COUNT_KEY, count(kv) + 1);
    save_message::<proto::DamageRecord>(kv, &key(disk, shard), record);
}

/// Removes a recorded shard.
pub(crate) fn remove(kv: &mut impl Kv, disk: DiskId, shard: &ShardKey) {
    match count(kv) - 1 {
        0 => kv.delete(&COUNT_KEY),
        rest => save_number(kv, &COUNT_KEY, rest),
    }
    kv.delete(&key(disk, shard));
}

/// Removes the records of a disk for the slots that are assigned to other disks.
pub(crate) fn remove_unassigned(kv: &mut impl Kv, disk: DiskId) {
    let prefix = [&[prefix::DAMAGE][..], disk.as_bytes()].concat();
    for (_, bytes) in scan_after(kv, &prefix, None, usize::MAX) {
        let key = decode_stored::<proto::DamageRecord, DamageRecord>(&bytes).damage.key;
        let group = cluster_map::placement_group(kv, key.placement_group);
        if group.is_none_or(|group| group.slot_on(disk) != Some(key.slot)) {
            remove(kv, disk, &key);
        }
    }
}

/// Returns up to `limit` records after `after`, in order of disk and shard.
pub(crate) fn page(
    kv: &impl KvRead,
    after: Option<&(DiskId, ShardKey)>,
    limit: usize,
) -> Vec<DamageRecord> {
    let after = after.map(|(disk, shard)| key(*disk, shard));
    let found = scan_after(kv, &[prefix::DAMAGE], after, limit);
    found.iter().map(|(_, bytes)| decode_stored::<proto::DamageRecord, _>(bytes)).collect()
}

/// Sorts like [`ShardKey`].
fn key(disk: DiskId, shard: &ShardKey) -> Vec<u8> {
    [
        &[prefix::DAMAGE][..],
        disk.as_bytes(),
        &shard.placement_group.0.to_be_bytes(),
        shard.evidence_id.as_bytes(),
        &shard.chunk.0.to_be_bytes(),
        &[shard.slot.0],
        shard.salt.as_bytes(),
    ]
    .concat()
}
