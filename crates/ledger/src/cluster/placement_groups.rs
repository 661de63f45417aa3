//! Creates placement groups.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ClusterMap, DiskState, Epoch, ErasureProfile, FailureDomain, ParameterKey, Parameters,
    PlacementGroupId, PlacementGroupRecord, Rejection, RejectionCode, Rule, Timestamp,
};

use super::operation::{check_count, check_operator, enter_change};
use crate::{
    Envelope, Kv, NewPlacementGroup, Outcome, PLACEMENT_GROUPS_MAX,
    PLACEMENT_GROUPS_PER_COMMAND_MAX, apply::checks::reject, stored::cluster::cluster_map,
};

/// Adds placement groups. Repeating the command changes nothing, as long as none of them has
/// changed.
pub(crate) fn create(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    new_groups: &[NewPlacementGroup],
    planned_at: Epoch,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_count("placement_groups", new_groups.len(), PLACEMENT_GROUPS_PER_COMMAND_MAX)?;
    let map = cluster_map::load(kv);
    if planned_at != map.epoch {
        if were_created(&map, new_groups, planned_at) {
            return Ok(Outcome::MapChanged(map.epoch));
        }
        let reason =
            format!("is epoch {planned_at}, but the map has epoch {}; plan again", map.epoch);
        return reject(RejectionCode::RevisionMismatch, Rule::I1, "planned_at", reason);
    }
    let total = map.placement_groups.len() + new_groups.len();
    if total > PLACEMENT_GROUPS_MAX {
        let reason = format!("would be {total} with these; must be at most {PLACEMENT_GROUPS_MAX}");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "placement_groups", reason);
    }
    for (number, group) in new_groups.iter().enumerate() {
        check_slots(&map, number, group)?;
    }

    let first = u32::try_from(map.placement_groups.len()).expect("at most PLACEMENT_GROUPS_MAX");
    enter_change(kv, envelope, now, "create_placement_groups", parameters(first, new_groups));
    let epoch = cluster_map::advance_epoch(kv);
    for (id, new) in (first..).zip(new_groups) {
        let record = PlacementGroupRecord {
            placement_group_id: PlacementGroupId(id),
            profile: new.profile,
            level: new.level,
            slots: new.slots.clone(),
            epoch,
            moves: Vec::new(),
        };
        cluster_map::save_placement_group(kv, &record);
    }
    Ok(Outcome::MapChanged(epoch))
}

/// Returns whether this command was executed before (invariant I6). Its placement groups then have
/// the epoch after `planned_at`.
fn were_created(map: &ClusterMap, new_groups: &[NewPlacementGroup], planned_at: Epoch) -> bool {
    let created = map
        .placement_groups
        .iter()
        .filter(|group| planned_at.0.checked_add(1) == Some(group.epoch.0))
        .map(|group| (group.profile, group.level, &group.slots));
    created.eq(new_groups.iter().map(|new| (new.profile, new.level, &new.slots)))
}

fn check_slots(
    map: &ClusterMap,
    number: usize,
    group: &NewPlacementGroup,
) -> Result<(), Rejection> {
    let (slots, total) = (group.slots.len(), group.profile.total());
    if slots != total {
        let reason =
            format!("placement group {number} has {slots} slots; {} needs {total}", group.profile);
        return reject(RejectionCode::InvalidValue, Rule::I1, "slots", reason);
    }
    let mut disks = BTreeSet::new();
    let mut domains = BTreeSet::new();
    for disk_id in &group.slots {
        let domain = map.domain_of(*disk_id, group.level);
        let reason = match map.disk(*disk_id) {
            None => format!("there is no disk {disk_id}"),
            Some(disk) if disk.state != DiskState::InService => {
                format!("disk {disk_id} is not in service")
            }
            Some(_) if !disks.insert(*disk_id) => {
                format!("placement group {number} has two slots on disk {disk_id}")
            }
            Some(_) if !domains.insert(domain.clone()) => {
                let level = group.level;
                format!("placement group {number} has two slots in {level} {:?}", domain.0)
            }
            Some(_) => continue,
        };
        return reject(RejectionCode::InvalidReference, Rule::I1, "slots", reason);
    }
    Ok(())
}

/// Returns the first ID, and the number of placement groups for each profile and failure domain.
fn parameters(first: u32, new_groups: &[NewPlacementGroup]) -> Parameters {
    let mut kinds: BTreeMap<(ErasureProfile, FailureDomain), usize> = BTreeMap::new();
    for group in new_groups {
        *kinds.entry((group.profile, group.level)).or_default() += 1;
    }
    let first = Parameters::default().with(ParameterKey::PlacementGroup, first);
    kinds.into_iter().fold(first, |parameters, ((profile, level), count)| {
        parameters
            .with(ParameterKey::Count, count)
            .with(ParameterKey::Profile, profile)
            .with(ParameterKey::FailureDomain, level)
    })
}
