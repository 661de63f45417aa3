//! Disks of the cluster map.

use std::collections::BTreeSet;

use custos_core::{
    ClusterMap, DiskId, DiskRecord, DiskState, NodeId, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule, Timestamp,
};

use super::operation::{
    check_count, check_name, check_operator, check_reason, enter_change, node_name,
};
use crate::{
    DISKS_MAX, DISKS_PER_COMMAND_MAX, DISKS_PER_NODE_MAX, DiskClaim, Envelope, Kv, KvRead, Outcome,
    apply::checks::reject,
    repair::Readmission,
    stored::cluster::{self, cluster_map, damage, group_items},
};

/// Includes removed disks, because those that a node replaces are removed automatically.
const DISKS_PER_NODE_EVER_MAX: usize = 4 * DISKS_PER_NODE_MAX;

/// Puts disks into service. Repeating the command changes nothing.
///
/// A higher generation alone is not entered in the custody log. It starts a new epoch, so that the
/// node of a copied disk notices it.
///
/// A copy that was made while the disk was in service has the same content as the disk. The disk of
/// the recorded node is therefore taken as the original until it is released.
pub(crate) fn register(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    node_id: NodeId,
    claims: &[DiskClaim],
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_count("disks", claims.len(), DISKS_PER_COMMAND_MAX)?;
    let Some(node) = cluster_map::node(kv, node_id) else {
        let reason = format!("node {node_id} is not registered; register it before its disks");
        return reject(RejectionCode::NotFound, Rule::R14, "node_id", reason);
    };
    let mut claimed = BTreeSet::new();
    let (mut changes, mut draining) = (Vec::new(), Vec::new());
    for claim in claims {
        if !claimed.insert(claim.disk_id) {
            let reason = format!("disk {} is listed twice; one is a copy", claim.disk_id);
            return reject(RejectionCode::InvalidValue, Rule::R14, "disks", reason);
        }
        check_fields(claim)?;
        let before = cluster_map::disk(kv, claim.disk_id);
        if let Some(before) = &before {
            if before.state == DiskState::Removed
                && readmit(kv, node_id, claim)? == Readmission::Draining
            {
                draining.push(claim.disk_id);
            }
            check_claim(kv, node_id, claim, before)?;
        }
        let after = DiskRecord {
            disk_id: claim.disk_id,
            node_id,
            name: claim.name.clone(),
            weight: claim.weight,
            generation: claim.generation,
            opening: claim.opening,
            state: DiskState::InService,
        };
        if before.as_ref() != Some(&after) {
            changes.push((before, after));
        }
    }
    let new = changes.iter().filter(|(before, _)| before.is_none()).count();
    if new > 0 && cluster_map::disks(kv).len() + new > DISKS_MAX {
        let reason = format!("{new} more disks would exceed the maximum of {DISKS_MAX}");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "disks", reason);
    }
    if new > 0 && envelope.actor.name == node.name {
        let mut own = cluster_map::disks(kv);
        own.retain(|disk| disk.node_id == node_id);
        let current = own.iter().filter(|disk| disk.state != DiskState::Removed).count();
        for (count, limit) in [(current, DISKS_PER_NODE_MAX), (own.len(), DISKS_PER_NODE_EVER_MAX)]
        {
            if count + new > limit {
                let reason = format!("{new} more would exceed the {limit} of a node");
                return reject(RejectionCode::LimitExceeded, Rule::I10, "disks", reason);
            }
        }
    }
    if changes.is_empty() {
        return Ok(Outcome::MapChanged(cluster_map::epoch(kv)));
    }

    let mut parameters = Parameters::default().with(ParameterKey::Node, &node.name);
    for (before, after) in changes.iter().filter(|(before, after)| !is_reopened(before, after)) {
        let moved = before.as_ref().filter(|before| before.node_id != node_id);
        let previous_node = moved.map(|before| node_name(kv, before.node_id));
        parameters = parameters
            .with(ParameterKey::Disk, after.disk_id)
            .with(ParameterKey::Name, &after.name)
            .with(ParameterKey::Weight, after.weight)
            .with_all(ParameterKey::PreviousNode, previous_node);
    }
    if parameters.0.len() > 1 {
        enter_change(kv, envelope, now, "register_disks", parameters);
    }
    for (_, after) in &changes {
        cluster_map::save_disk(kv, after);
        if draining.contains(&after.disk_id) {
            cluster_map::update_repair_state(kv, |state| state.draining.push(after.disk_id));
        }
    }
    Ok(Outcome::MapChanged(cluster_map::advance_epoch(kv)))
}

/// Accepts a decommissioned disk that is needed. Otherwise one gateway could destroy evidence by
/// decommissioning disks (invariant I8).
fn readmit(kv: &impl KvRead, node_id: NodeId, claim: &DiskClaim) -> Result<Readmission, Rejection> {
    let (map, incomplete) = (cluster_map::load(kv), group_items::incomplete_totals(kv));
    let DiskClaim { disk_id, name, .. } = claim;
    Readmission::of(&map, &incomplete, cluster::protocol(kv), node_id, name).ok_or_else(|| {
        let reason = format!(
            "disk {disk_id} was decommissioned; wipe it, and it can be added with a new identity"
        );
        Rejection::new(RejectionCode::InvalidState, Rule::R14, "disk", reason)
    })
}

/// Returns whether only generation and opening have changed.
fn is_reopened(before: &Option<DiskRecord>, after: &DiskRecord) -> bool {
    before.as_ref().is_some_and(|before| {
        let DiskRecord { generation, opening, .. } = *after;
        DiskRecord { generation, opening, ..before.clone() } == *after
    })
}

fn check_fields(claim: &DiskClaim) -> Result<(), Rejection> {
    check_name("name", &claim.name)?;
    for (field, value) in [("weight", claim.weight.into()), ("generation", claim.generation.0)] {
        if value == 0 {
            let reason = format!("of disk {} is 0; must be at least 1", claim.disk_id);
            return reject(RejectionCode::OutOfRange, Rule::R14, field, reason);
        }
    }
    Ok(())
}

/// Accepts a claim with a higher generation, if no other node has the disk, or a repeated claim
/// with the recorded generation and opening, if it comes from the same node: a copy that was made
/// while the opening was pending has the same opening.
fn check_claim(
    kv: &impl KvRead,
    node_id: NodeId,
    claim: &DiskClaim,
    recorded: &DiskRecord,
) -> Result<(), Rejection> {
    let disk_id = claim.disk_id;
    let is_same_node = node_id == recorded.node_id;
    let node = || node_name(kv, recorded.node_id);
    if claim.generation > recorded.generation {
        if is_same_node || recorded.state == DiskState::Released {
            return Ok(());
        }
        let reason = format!(
            "disk {disk_id} is in service in node {:?}. If this is a copy, remove it. If the disk \
             was moved, release it first: `custos disk release {disk_id} --reason TEXT`",
            node()
        );
        return reject(RejectionCode::DiskConflict, Rule::R14, "node_id", reason);
    }
    if claim.generation == recorded.generation && claim.opening == recorded.opening {
        if is_same_node {
            return Ok(());
        }
        let reason = format!(
            "disk {disk_id} was opened in node {0:?}, which has it since; this is a copy. If the \
             disk itself was moved at that moment, start it in node {0:?} once more",
            node()
        );
        return reject(RejectionCode::DiskConflict, Rule::R14, "generation", reason);
    }
    let reason = format!(
        "disk {disk_id} was opened as generation {} since, in node {:?}; this one has generation \
         {}. It is a copy or an old state of that disk; remove it and use the disk itself",
        recorded.generation,
        node(),
        claim.generation.0 - 1,
    );
    reject(RejectionCode::DiskConflict, Rule::R14, "generation", reason)
}

/// Takes a disk out of service in its node, so that another node can register it. The disk keeps
/// its slots. Repeating the command changes nothing.
pub(crate) fn release(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    disk_id: DiskId,
    reason: &str,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_reason(reason)?;
    let disk = known_disk(kv, disk_id)?;
    match disk.state {
        DiskState::InService => {}
        DiskState::Released => return Ok(Outcome::MapChanged(cluster_map::epoch(kv))),
        DiskState::Removed => {
            let reason = format!("disk {disk_id} was decommissioned");
            return reject(RejectionCode::InvalidState, Rule::R14, "disk", reason);
        }
    }
    let parameters = Parameters::default()
        .with(ParameterKey::Disk, disk_id)
        .with(ParameterKey::Name, &disk.name)
        .with(ParameterKey::Node, node_name(kv, disk.node_id))
        .with(ParameterKey::Reason, reason);
    enter_change(kv, envelope, now, "release_disk", parameters);
    cluster_map::save_disk(kv, &DiskRecord { state: DiskState::Released, ..disk });
    Ok(Outcome::MapChanged(cluster_map::advance_epoch(kv)))
}

/// Removes a disk permanently. Repeating the command changes nothing.
pub(crate) fn remove(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    disk_id: DiskId,
    reason: &str,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_reason(reason)?;
    let disk = known_disk(kv, disk_id)?;
    if disk.state == DiskState::Removed {
        return Ok(Outcome::MapChanged(cluster_map::epoch(kv)));
    }
    check_unused(&cluster_map::load(kv), "disk", disk_id)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Disk, disk_id)
        .with(ParameterKey::Name, &disk.name)
        .with(ParameterKey::Reason, reason);
    enter_change(kv, envelope, now, "remove_disk", parameters);
    save_removed(kv, disk);
    Ok(Outcome::MapChanged(cluster_map::advance_epoch(kv)))
}

/// Rejects a disk that has or receives a slot. `field` is `disk` or `node`.
pub(super) fn check_unused(map: &ClusterMap, field: &str, disk: DiskId) -> Result<(), Rejection> {
    let used = map.placement_groups.iter().filter(|group| group.slot_on(disk).is_some()).count();
    if used == 0 {
        return Ok(());
    }
    let name = map.disk_name(disk);
    let reason = format!(
        "{name} has slots of {used} placement groups; run `custos {field} drain --wait` first"
    );
    reject(RejectionCode::ResourceInUse, Rule::I1, field, reason)
}

pub(super) fn save_removed(kv: &mut impl Kv, disk: DiskRecord) {
    damage::remove_unassigned(kv, disk.disk_id);
    cluster_map::update_repair_state(kv, |state| {
        state.absent.retain(|it| it.disk != disk.disk_id);
        state.draining.retain(|id| *id != disk.disk_id);
    });
    cluster_map::save_disk(kv, &DiskRecord { state: DiskState::Removed, ..disk });
}

pub(super) fn known_disk(kv: &impl KvRead, disk_id: DiskId) -> Result<DiskRecord, Rejection> {
    cluster_map::disk(kv, disk_id).ok_or_else(|| {
        let reason = format!("there is no disk {disk_id}");
        Rejection::new(RejectionCode::NotFound, Rule::R14, "disk", reason)
    })
}
