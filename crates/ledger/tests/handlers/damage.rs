//! Reports of damaged shards and their repair.

use custos_core::{ChunkIndex, CustodyEvent, DiskId, ShardDamage, ShardKey};
use custos_ledger::{Command, DamageRecord, ListDamage, Outcome};

use crate::{
    cluster_world::{
        damage, disk_id, list_damage, map, repair, report, shard, with_placement_group,
    },
    world::{World, ask, developer, id},
};

#[test]
fn i4_damage_and_its_repair_are_recorded_once() {
    let mut world = with_placement_group();
    let epoch = map(&world.kv).epoch;
    assert_eq!(world.execute(&developer(), report(1, damage(5, 0))), Ok(Outcome::DamageNoted));
    let found = world.last_entry();
    assert_eq!((found.action, found.evidence_id), (CustodyEvent::DamageFound, Some(id(5))));
    let detail = found.detail().expect("has parameters");
    assert!(detail.contains("slot 0") && detail.contains("checksum of block 3"), "{detail}");
    let record = DamageRecord {
        disk_id: disk_id(1),
        damage: damage(5, 0),
        reported_at: world.now,
        log_index: found.index,
    };
    assert_eq!(list_damage(&world.kv), std::slice::from_ref(&record));

    let again = ShardDamage { what: "now another block".to_owned(), ..damage(5, 0) };
    let others = [repair(2, shard(5, 0)), repair(1, shard(5, 1)), repair(99, shard(5, 0))];
    for command in others.into_iter().chain([report(1, again)]) {
        assert_eq!(world.execute(&developer(), command), Ok(Outcome::DamageNoted));
    }
    assert_eq!((world.last_entry(), list_damage(&world.kv)), (found, vec![record]));

    assert_eq!(world.execute(&developer(), repair(1, shard(5, 0))), Ok(Outcome::DamageNoted));
    let repaired = world.last_entry();
    assert_eq!(
        (repaired.action, repaired.evidence_id),
        (CustodyEvent::DamageRepaired, Some(id(5)))
    );
    assert!(list_damage(&world.kv).is_empty());
    assert_eq!(map(&world.kv).epoch, epoch);
}

/// Reads the damage in pages of two.
fn damage_of(world: &World) -> Vec<(DiskId, ShardKey)> {
    let (mut listed, mut after) = (Vec::new(), None);
    loop {
        let page = ask(&world.kv, ListDamage { after, limit: 2 });
        listed.extend(page.items.iter().map(|item| (item.disk_id, item.damage.key)));
        after = listed.last().copied();
        if !page.more {
            return listed;
        }
        assert_eq!(page.items.len(), 2);
    }
}

#[test]
fn damage_is_listed_by_disk_and_shard() {
    let mut world = with_placement_group();
    let mut expected = Vec::new();
    for disk in [3, 1, 2] {
        let manifest = ShardKey { chunk: ChunkIndex::MANIFEST, ..shard(5, 0) };
        let keys = [shard(5, 1), shard(4, 0), shard(5, 0), shard(6, 0), shard(0xff, 3), manifest];
        for key in keys {
            let found = ShardDamage { key, what: "gone".to_owned() };
            world.execute(&developer(), report(disk, found)).expect("recorded");
            expected.push((disk_id(disk), key));
        }
    }
    expected.sort_unstable();
    assert_eq!(damage_of(&world), expected);
    for (disk_id, key) in expected {
        let repair = Command::ReportRepair { disk_id, key };
        world.execute(&developer(), repair).expect("repaired");
    }
    assert_eq!(damage_of(&world), []);
}
