//! Commands of repair: the state from which moves are planned. `moves.rs` has the moves.

use std::collections::BTreeSet;

use custos_core::{
    ClusterMap, DiskId, DiskState, NodeId, NodeRecord, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule, Timestamp, repair::Maintenance,
};

use super::{
    disks::{check_unused, known_disk, save_removed},
    moves,
    operation::{check_count, check_operator, check_reason, enter_change, node_name},
};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    apply::checks::reject,
    repair::{
        BYTES_PER_SECOND_MIN, DELAY_SECONDS_MAX, DrainDisks, REPAIR_ITEMS_MAX, RemoveNode,
        RepairCommand, ReportAbsence, SetMaintenance, UpdateSettings,
    },
    stored::cluster::{cluster_map, damage},
};

/// How a command has changed the cluster map.
pub(crate) enum Change {
    None,
    /// An observation, which is not entered in the custody log.
    Observed,
    /// Name and parameters for the custody log.
    Entered(&'static str, Parameters),
}

pub(crate) fn execute(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    command: &RepairCommand,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    if let Some(disk) = command.reporting_disk() {
        let found = known_disk(kv, disk)?;
        if found.state == DiskState::Removed || node_name(kv, found.node_id) != envelope.actor.name
        {
            let reason = format!("is not the node of disk {disk}");
            return reject(RejectionCode::PermissionDenied, Rule::I8, "actor", reason);
        }
    }
    let change = match command {
        RepairCommand::BeginMoves(it) => moves::begin(kv, now, &it.moves),
        RepairCommand::ReportCopied(report) => moves::report_copied(kv, report),
        RepairCommand::FinishMoves(it) => moves::finish(kv, &it.moves),
        RepairCommand::CancelMoves(it) => moves::cancel(kv, it),
        RepairCommand::ReportSlot(it) => moves::report_slot(kv, it),
        RepairCommand::ReportAbsence(it) => report_absence(kv, it),
        RepairCommand::DrainDisks(it) => drain(kv, it),
        RepairCommand::RemoveNode(it) => remove_node(kv, it),
        RepairCommand::SetMaintenance(it) => set_maintenance(kv, now, it),
        RepairCommand::UpdateSettings(it) => update_settings(kv, it),
    };
    Ok(Outcome::MapChanged(match change? {
        Change::None => cluster_map::epoch(kv),
        Change::Observed => cluster_map::advance_epoch(kv),
        Change::Entered(name, parameters) => {
            enter_change(kv, envelope, now, name, parameters);
            cluster_map::advance_epoch(kv)
        }
    }))
}

fn report_absence(
    kv: &mut impl Kv,
    ReportAbsence { absent, returned }: &ReportAbsence,
) -> Result<Change, Rejection> {
    check_count("disks", absent.len() + returned.len(), 2 * REPAIR_ITEMS_MAX)?;
    absent.iter().try_for_each(|it| check_not_removed(kv, it.disk))?;
    // No move would end the damage of fallback shards and old copies.
    absent.iter().for_each(|it| damage::remove_unassigned(kv, it.disk));
    let is_changed = cluster_map::update_repair_state(kv, |state| {
        state.absent.retain(|it| !returned.contains(&it.disk));
        for new in absent {
            match state.absent.iter_mut().find(|it| it.disk == new.disk) {
                Some(known) => {
                    known.failed |= new.failed;
                    known.since = known.since.min(new.since);
                }
                None => state.absent.push(*new),
            }
        }
    });
    Ok(if is_changed { Change::Observed } else { Change::None })
}

fn drain(kv: &mut impl Kv, DrainDisks { disks, cancel }: &DrainDisks) -> Result<Change, Rejection> {
    check_count("disks", disks.len(), REPAIR_ITEMS_MAX)?;
    disks.iter().try_for_each(|disk| check_not_removed(kv, *disk))?;
    if !cancel {
        check_remaining_domains(&cluster_map::load(kv), disks)?;
    }
    let is_changed = cluster_map::update_repair_state(kv, |state| match cancel {
        true => state.draining.retain(|disk| !disks.contains(disk)),
        false => state.draining.extend(disks),
    });
    let name = if *cancel { "cancel_drain" } else { "drain_disks" };
    let parameters = Parameters::default().with_all(ParameterKey::Disk, disks);
    Ok(if is_changed { Change::Entered(name, parameters) } else { Change::None })
}

/// Rejects a drain that could never end.
fn check_remaining_domains(map: &ClusterMap, leaving: &[DiskId]) -> Result<(), Rejection> {
    let is_leaving = |disk: &DiskId| leaving.contains(disk) || map.repair.is_draining(*disk);
    let affected = map.placement_groups.iter().filter(|group| group.slots.iter().any(is_leaving));
    for (profile, level) in affected.map(|it| (it.profile, it.level)).collect::<BTreeSet<_>>() {
        let staying = map.disks_in_service().filter(|disk| !is_leaving(&disk.disk_id));
        let domains: BTreeSet<_> = staying.map(|disk| map.domain_of(disk.disk_id, level)).collect();
        let (left, needed) = (domains.len(), profile.total());
        if left < needed {
            let reason = format!(
                "{profile} needs {needed} {level}s, and {left} would remain; add one first"
            );
            return reject(RejectionCode::InsufficientDisks, Rule::I1, "disks", reason);
        }
    }
    Ok(())
}

fn remove_node(
    kv: &mut impl Kv,
    RemoveNode { node, reason }: &RemoveNode,
) -> Result<Change, Rejection> {
    check_reason(reason)?;
    let name = known_node(kv, *node)?.name;
    let map = cluster_map::load(kv);
    let disks = map.disks.iter().filter(|it| it.node_id == *node && it.state != DiskState::Removed);
    disks.clone().try_for_each(|disk| check_unused(&map, "node", disk.disk_id))?;
    disks.clone().for_each(|disk| save_removed(kv, disk.clone()));
    cluster_map::update_repair_state(kv, |state| state.maintenance.retain(|it| it.node != *node));
    cluster_map::delete_node(kv, *node);
    let parameters = Parameters::default()
        .with(ParameterKey::Node, node)
        .with(ParameterKey::Name, name)
        .with_all(ParameterKey::Disk, disks.map(|disk| disk.disk_id))
        .with(ParameterKey::Reason, reason);
    Ok(Change::Entered("remove_node", parameters))
}

fn set_maintenance(
    kv: &mut impl Kv,
    now: Timestamp,
    &SetMaintenance { node, duration_seconds }: &SetMaintenance,
) -> Result<Change, Rejection> {
    check_delay("duration_seconds", duration_seconds)?;
    let name = known_node(kv, node)?.name;
    let until = now.plus_seconds(duration_seconds.into());
    cluster_map::update_repair_state(kv, |state| {
        state.maintenance.retain(|it| it.node != node);
        state.maintenance.extend((until > now).then_some(Maintenance { node, until }));
    });
    let parameters =
        Parameters::default().with(ParameterKey::Node, name).with(ParameterKey::Until, until);
    Ok(Change::Entered("set_maintenance", parameters))
}

fn update_settings(
    kv: &mut impl Kv,
    &UpdateSettings { paused, bytes_per_second, delay_seconds }: &UpdateSettings,
) -> Result<Change, Rejection> {
    check_delay("delay_seconds", delay_seconds.unwrap_or(0))?;
    if let Some(rate @ ..BYTES_PER_SECOND_MIN) = bytes_per_second {
        let reason = format!("is {rate}; must be at least {BYTES_PER_SECOND_MIN}");
        return reject(RejectionCode::OutOfRange, Rule::R14, "bytes_per_second", reason);
    }
    let is_changed = cluster_map::update_repair_state(kv, |state| {
        let settings = &mut state.settings;
        settings.paused = paused.unwrap_or(settings.paused);
        settings.bytes_per_second = bytes_per_second.unwrap_or(settings.bytes_per_second);
        settings.delay_seconds = delay_seconds.unwrap_or(settings.delay_seconds);
        state.absent.iter_mut().for_each(|it| it.confirmed |= paused == Some(false));
    });
    let parameters = Parameters::default()
        .with_all(ParameterKey::Active, paused.map(|paused| !paused))
        .with_all(ParameterKey::BytesPerSecond, bytes_per_second)
        .with_all(ParameterKey::DelaySeconds, delay_seconds);
    Ok(if is_changed {
        Change::Entered("update_repair_settings", parameters)
    } else {
        Change::None
    })
}

fn check_delay(field: &str, seconds: u32) -> Result<(), Rejection> {
    if seconds <= DELAY_SECONDS_MAX {
        return Ok(());
    }
    let reason = format!("is {seconds}; must be at most {DELAY_SECONDS_MAX} (7 days)");
    reject(RejectionCode::OutOfRange, Rule::R14, field, reason)
}

fn check_not_removed(kv: &impl KvRead, disk: DiskId) -> Result<(), Rejection> {
    if known_disk(kv, disk)?.state != DiskState::Removed {
        return Ok(());
    }
    reject(RejectionCode::InvalidState, Rule::R14, "disk", format!("{disk} was decommissioned"))
}

fn known_node(kv: &impl KvRead, id: NodeId) -> Result<NodeRecord, Rejection> {
    cluster_map::node(kv, id).ok_or_else(|| {
        Rejection::new(RejectionCode::NotFound, Rule::R14, "node", format!("there is no node {id}"))
    })
}
