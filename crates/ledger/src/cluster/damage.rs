//! Reports of damaged and of repaired shards.

use custos_core::{
    CustodyEvent, DiskId, DiskState, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    ShardDamage, ShardKey, Timestamp,
};

use super::{disks::known_disk, operation::check_operator};
use crate::{
    DAMAGE_ITEMS_MAX, DAMAGE_TEXT_BYTES_MAX, DamageRecord, Envelope, Kv, Outcome,
    apply::checks::{check_line, reject},
    custody::{self, NewEntry},
    stored::cluster::damage,
};

/// Records a damaged shard. Repeating the report changes nothing.
pub(crate) fn report(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    disk_id: DiskId,
    found: &ShardDamage,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    check_line("what", &found.what, DAMAGE_TEXT_BYTES_MAX)?;
    let disk = known_disk(kv, disk_id)?;
    if disk.state == DiskState::Removed || damage::load(kv, disk_id, &found.key).is_some() {
        return Ok(Outcome::DamageNoted);
    }
    if damage::count(kv) >= DAMAGE_ITEMS_MAX {
        let reason = format!("{DAMAGE_ITEMS_MAX} damaged shards are recorded; repair some first");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "damage", reason);
    }
    let parameters = shard_parameters(disk_id, &found.key)
        .with(ParameterKey::Name, &disk.name)
        .with(ParameterKey::Reason, &found.what);
    let entry = NewEntry::new(envelope, now, CustodyEvent::DamageFound, parameters);
    let evidence_id = Some(found.key.evidence_id);
    let log_index = custody::enter(kv, &NewEntry { evidence_id, ..entry });
    let record = DamageRecord { disk_id, damage: found.clone(), reported_at: now, log_index };
    damage::add(kv, &record);
    Ok(Outcome::DamageNoted)
}

/// Removes the record of a damaged shard. Reporting a shard that is not recorded changes nothing.
pub(crate) fn report_repair(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    disk_id: DiskId,
    key: &ShardKey,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    let Some(record) = damage::load(kv, disk_id, key) else {
        return Ok(Outcome::DamageNoted);
    };
    let parameters = shard_parameters(disk_id, key).with(ParameterKey::LogIndex, record.log_index);
    let entry = NewEntry::new(envelope, now, CustodyEvent::DamageRepaired, parameters);
    custody::enter(kv, &NewEntry { evidence_id: Some(key.evidence_id), ..entry });
    damage::remove(kv, disk_id, key);
    Ok(Outcome::DamageNoted)
}

fn shard_parameters(disk_id: DiskId, key: &ShardKey) -> Parameters {
    Parameters::default()
        .with(ParameterKey::Chunk, key.chunk)
        .with(ParameterKey::Slot, key.slot)
        .with(ParameterKey::PlacementGroup, key.placement_group)
        .with(ParameterKey::Disk, disk_id)
}
