//! Slot moves, and the slots of evidence that are not complete on their assigned disks (ADR 19).

use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use custos_core::{
    DiskId, Epoch, EvidenceRecord, ParameterKey, Parameters, PlacementGroupId,
    PlacementGroupRecord, Rejection, RejectionCode, Rule, ShardSlot, Timestamp,
    placement::check_destination,
    repair::{MoveId, PlannedMove, SlotMove, SlotSet},
};

use super::{
    operation::{check_count, check_reason},
    repair_handlers::Change,
};
use crate::{
    Kv, KvRead,
    apply::checks::reject,
    evidence::node_signatures,
    holdings::Coverage,
    repair::{CancelMoves, REPAIR_ITEMS_MAX, ReportCopied, ReportSlot, SlotCondition},
    stored::{
        cluster::{cluster_map, damage, group_items},
        evidence::{self, EvidenceLifecycle},
    },
};

pub(super) fn begin(
    kv: &mut impl Kv,
    now: Timestamp,
    moves: &[PlannedMove],
) -> Result<Change, Rejection> {
    check_count("moves", moves.len(), REPAIR_ITEMS_MAX)?;
    let map = cluster_map::load(kv);
    let epoch = Epoch(map.epoch.0 + 1);
    let mut changed = BTreeMap::new();
    let mut parameters = Parameters::default();
    for &PlannedMove { placement_group: id, slot, from, to, reason } in moves {
        let group = match changed.entry(id) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(known_group(kv, id)?),
        };
        if group.disk(slot) != Some(from) || group.move_of(slot).is_some() {
            let reason = format!("slot {slot} of placement group {id} has changed; plan again");
            return reject(RejectionCode::RevisionMismatch, Rule::I1, "moves", reason);
        }
        // Evidence that is sealed meanwhile must stay readable without the old disks.
        if group.moves.len() >= group.profile.parity() {
            let reason = format!("placement group {id} has as many moves as parity shards");
            return reject(RejectionCode::LimitExceeded, Rule::I1, "moves", reason);
        }
        if let Err(why) = check_destination(&map, group, slot, to) {
            let reason = format!("slot {slot} of placement group {id}: disk {to} {why}");
            return reject(RejectionCode::InvalidReference, Rule::I1, "moves", reason);
        }
        group.moves.push(SlotMove { slot, to, reason, epoch, started_at: now, copied: false });
        parameters = with_move(parameters, group, slot, to).with(ParameterKey::Reason, reason);
    }
    changed.values().for_each(|group| cluster_map::save_placement_group(kv, group));
    Ok(Change::Entered("begin_moves", parameters))
}

pub(super) fn report_copied(kv: &mut impl Kv, report: &ReportCopied) -> Result<Change, Rejection> {
    let id = report.id;
    let mut group = known_group(kv, id.placement_group)?;
    let Some(found) = group.moves.iter_mut().find(|it| it.id(id.placement_group) == id) else {
        return reject(RejectionCode::InvalidState, Rule::I1, "move", "is not in progress");
    };
    node_signatures::check_copied(kv, report)?;
    if std::mem::replace(&mut found.copied, true) {
        return Ok(Change::None);
    }
    cluster_map::save_placement_group(kv, &group);
    Ok(Change::Entered("report_copied", with_move(Parameters::default(), &group, id.slot, id.to)))
}

pub(crate) fn finish(kv: &mut impl Kv, moves: &[MoveId]) -> Result<Change, Rejection> {
    check_count("moves", moves.len(), REPAIR_ITEMS_MAX)?;
    for id in moves {
        if known_group(kv, id.placement_group)?.find_move(*id).is_some_and(|it| !it.copied) {
            let MoveId { slot, placement_group, .. } = id;
            let reason = format!("slot {slot} of placement group {placement_group} is not copied");
            return reject(RejectionCode::InvalidState, Rule::I1, "moves", reason);
        }
    }
    let epoch = Epoch(cluster_map::epoch(kv).0 + 1);
    let ended = end(kv, moves, |group, id| {
        group.slots[usize::from(id.slot.0)] = id.to;
        group.epoch = epoch;
    });
    Ok(ended.map_or(Change::None, |parameters| Change::Entered("finish_moves", parameters)))
}

pub(crate) fn cancel(
    kv: &mut impl Kv,
    CancelMoves { moves, reason }: &CancelMoves,
) -> Result<Change, Rejection> {
    check_count("moves", moves.len(), REPAIR_ITEMS_MAX)?;
    check_reason(reason)?;
    Ok(end(kv, moves, |_, _| {}).map_or(Change::None, |parameters| {
        Change::Entered("cancel_moves", parameters.with(ParameterKey::Reason, reason))
    }))
}

/// Ends those of the moves that are in progress, and describes them.
fn end(
    kv: &mut impl Kv,
    moves: &[MoveId],
    apply: impl Fn(&mut PlacementGroupRecord, MoveId),
) -> Option<Parameters> {
    let (mut parameters, mut disks) = (None, BTreeSet::new());
    for &id in moves {
        let group = cluster_map::placement_group(kv, id.placement_group);
        let Some(mut group) = group.filter(|group| group.find_move(id).is_some()) else { continue };
        parameters = Some(with_move(parameters.unwrap_or_default(), &group, id.slot, id.to));
        group.moves.retain(|it| it.slot != id.slot);
        disks.extend(group.disk(id.slot).into_iter().chain([id.to]));
        apply(&mut group, id);
        cluster_map::save_placement_group(kv, &group);
    }
    disks.into_iter().for_each(|disk| damage::remove_unassigned(kv, disk));
    parameters
}

/// Adds evidence that was just sealed. A moving slot is incomplete, because its receiver may have
/// passed the upload before all chunks were written.
pub(crate) fn add_sealed(kv: &mut impl Kv, record: &EvidenceRecord, coverage: Coverage) {
    group_items::add_sealed(kv, record);
    let Some(group) = cluster_map::placement_group(kv, record.placement_group) else { return };
    let moving: SlotSet = group.moves.iter().map(|it| it.slot).collect();
    let slots = coverage.incomplete.union(moving);
    if !slots.is_empty() {
        group_items::set_incomplete(
            kv,
            record,
            slots,
            coverage.missing.min(group.profile.parity()),
        );
    }
}

pub(super) fn report_slot(kv: &mut impl Kv, report: &ReportSlot) -> Result<Change, Rejection> {
    let &ReportSlot { disk, placement_group, slot, condition, .. } = report;
    check_count("evidence", report.evidence.len(), REPAIR_ITEMS_MAX)?;
    let group = known_group(kv, placement_group)?;
    let is_allowed = match condition {
        // While the slot moves, it is unknown which disk will need the shards.
        SlotCondition::Complete => group.disk(slot) == Some(disk) && group.move_of(slot).is_none(),
        SlotCondition::Incomplete => group.disk(slot).is_some(),
        SlotCondition::Unreadable => group.slot_on(disk) == Some(slot),
    };
    if !is_allowed {
        let reason = format!("{slot} is moving, or is not assigned to disk {disk}");
        return reject(RejectionCode::InvalidState, Rule::I1, "slot", reason);
    }
    let parity = group.profile.parity();
    for id in &report.evidence {
        let Some(EvidenceLifecycle::Sealed(record) | EvidenceLifecycle::Derived(record)) =
            evidence::load(kv, *id)
        else {
            continue;
        };
        if record.placement_group != placement_group {
            continue;
        }
        let before = group_items::incomplete(kv, &record);
        let (slots, missing) = match condition {
            SlotCondition::Complete => {
                let slots = before.slots.without(slot);
                (slots, before.missing.min(slots.len()))
            }
            SlotCondition::Incomplete => (before.slots.with(slot), before.missing),
            SlotCondition::Unreadable => (before.slots.with(slot), parity + 1),
        };
        group_items::set_incomplete(kv, &record, slots, missing);
    }
    Ok(Change::None)
}

pub(crate) fn known_group(
    kv: &impl KvRead,
    id: PlacementGroupId,
) -> Result<PlacementGroupRecord, Rejection> {
    cluster_map::placement_group(kv, id).ok_or_else(|| {
        let reason = format!("there is no placement group {id}");
        Rejection::new(RejectionCode::NotFound, Rule::I1, "placement_group", reason)
    })
}

fn with_move(
    parameters: Parameters,
    group: &PlacementGroupRecord,
    slot: ShardSlot,
    to: DiskId,
) -> Parameters {
    parameters
        .with(ParameterKey::PlacementGroup, group.placement_group_id)
        .with(ParameterKey::Slot, slot)
        .with_all(ParameterKey::PreviousDisk, group.disk(slot))
        .with(ParameterKey::Disk, to)
}
