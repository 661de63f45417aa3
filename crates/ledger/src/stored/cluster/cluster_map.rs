//! The cluster map.
//!
//! - `0x04` → epoch (u64); absent before the first node registers, which is epoch 0.
//! - `0x08` → `RepairState`; absent until it is first changed.
//! - `0x50 ‖ node ID` → `NodeRecord`.
//! - `0x51 ‖ disk ID` → `DiskRecord`, also of released and removed disks.
//! - `0x52 ‖ placement group ID (u32)` → `PlacementGroupRecord`. The IDs have no gaps.
//! - `0x54 ‖ role and name` → `RevokedNode`.
//! - `0x55 ‖ name` → nothing: a gateway that has started.

use custos_core::{
    ClusterMap, DiskId, DiskRecord, Epoch, NodeId, NodeRecord, PlacementGroupId,
    PlacementGroupRecord, RevokedNode, repair::RepairState,
};

use crate::{
    Kv, KvRead, proto,
    stored::{load_all, load_message, load_number, prefix, save_message, save_number},
};

const EPOCH_KEY: [u8; 1] = [prefix::MAP_EPOCH];

pub(crate) fn load(kv: &impl KvRead) -> ClusterMap {
    ClusterMap {
        epoch: epoch(kv),
        nodes: nodes(kv),
        disks: disks(kv),
        placement_groups: placement_groups(kv),
        revoked_nodes: revoked_nodes(kv),
        repair: repair_state(kv),
    }
}

pub(crate) fn repair_state(kv: &impl KvRead) -> RepairState {
    load_message::<proto::RepairState, _>(kv, &[prefix::REPAIR_STATE]).unwrap_or_default()
}

/// Changes the state of repair. Returns whether it differs from before.
pub(crate) fn update_repair_state(kv: &mut impl Kv, change: impl FnOnce(&mut RepairState)) -> bool {
    let before = repair_state(kv);
    let mut state = before.clone();
    change(&mut state);
    state.absent.sort_by_key(|it| it.disk);
    state.maintenance.sort_by_key(|it| it.node);
    state.draining.sort_unstable();
    state.draining.dedup();
    let is_changed = state != before;
    if is_changed {
        save_message::<proto::RepairState>(kv, &[prefix::REPAIR_STATE], &state);
    }
    is_changed
}

pub(crate) fn epoch(kv: &impl KvRead) -> Epoch {
    Epoch(load_number(kv, &EPOCH_KEY))
}

/// Starts the next epoch.
pub(crate) fn advance_epoch(kv: &mut impl Kv) -> Epoch {
    let next = Epoch(epoch(kv).0 + 1);
    save_number(kv, &EPOCH_KEY, next.0);
    next
}

pub(crate) fn node(kv: &impl KvRead, id: NodeId) -> Option<NodeRecord> {
    load_message::<proto::NodeRecord, _>(kv, &key(prefix::NODE, id.as_bytes()))
}

pub(crate) fn save_node(kv: &mut impl Kv, node: &NodeRecord) {
    save_message::<proto::NodeRecord>(kv, &key(prefix::NODE, node.node_id.as_bytes()), node);
}

pub(crate) fn delete_node(kv: &mut impl Kv, id: NodeId) {
    kv.delete(&key(prefix::NODE, id.as_bytes()));
}

pub(crate) fn nodes(kv: &impl KvRead) -> Vec<NodeRecord> {
    load_all::<proto::NodeRecord, _>(kv, prefix::NODE)
}

pub(crate) fn disk(kv: &impl KvRead, id: DiskId) -> Option<DiskRecord> {
    load_message::<proto::DiskRecord, _>(kv, &key(prefix::DISK, id.as_bytes()))
}

pub(crate) fn save_disk(kv: &mut impl Kv, disk: &DiskRecord) {
    save_message::<proto::DiskRecord>(kv, &key(prefix::DISK, disk.disk_id.as_bytes()), disk);
}

pub(crate) fn disks(kv: &impl KvRead) -> Vec<DiskRecord> {
    load_all::<proto::DiskRecord, _>(kv, prefix::DISK)
}

pub(crate) fn placement_group(
    kv: &impl KvRead,
    id: PlacementGroupId,
) -> Option<PlacementGroupRecord> {
    let key = key(prefix::PLACEMENT_GROUP, &id.0.to_be_bytes());
    load_message::<proto::PlacementGroupRecord, _>(kv, &key)
}

pub(crate) fn save_placement_group(kv: &mut impl Kv, group: &PlacementGroupRecord) {
    let key = key(prefix::PLACEMENT_GROUP, &group.placement_group_id.0.to_be_bytes());
    save_message::<proto::PlacementGroupRecord>(kv, &key, group);
}

pub(crate) fn placement_groups(kv: &impl KvRead) -> Vec<PlacementGroupRecord> {
    load_all::<proto::PlacementGroupRecord, _>(kv, prefix::PLACEMENT_GROUP)
}

pub(crate) fn save_revoked_node(kv: &mut impl Kv, node: &RevokedNode) {
    let key = key(prefix::REVOKED_NODE, node.identity.to_string().as_bytes());
    save_message::<proto::RevokedNode>(kv, &key, node);
}

pub(crate) fn revoked_nodes(kv: &impl KvRead) -> Vec<RevokedNode> {
    load_all::<proto::RevokedNode, _>(kv, prefix::REVOKED_NODE)
}

pub(crate) fn save_gateway(kv: &mut impl Kv, name: &str) {
    kv.put(&key(prefix::GATEWAY, name.as_bytes()), Vec::new());
}

pub(crate) fn has_gateway(kv: &impl KvRead, name: &str) -> bool {
    kv.get(&key(prefix::GATEWAY, name.as_bytes())).is_some()
}

fn key(prefix: u8, id: &[u8]) -> Vec<u8> {
    [&[prefix], id].concat()
}
