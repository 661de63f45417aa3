//! Commands on nodes, disks, placement groups and ledger members.

use custos_core::{
    ChunkIndex, ClusterMap, DiskGeneration, DiskId, Epoch, ErasureProfile, FailureDomain, Labels,
    LedgerMember, LedgerMemberId, NodeId, NodeIdentity, PlacementGroupId, RunId, Salt, ShardDamage,
    ShardKey, ShardSlot, records::RecordsPolicy,
};
use custos_ledger::{
    Command, DamageRecord, DiskClaim, GetClusterMap, ListDamage, ListLedgerMembers, MemoryKv,
    NewPlacementGroup, Outcome, holdings::NodeKey,
};

use crate::world::{World, ask, developer, id, policy};

pub(crate) fn init(origin: &str, policy: RecordsPolicy) -> Command {
    Command::InitCluster { origin: origin.to_owned(), policy, production: false, protocol: 0 }
}

/// A policy with these retention periods for audio-visual and for other evidence.
pub(crate) fn policy_of_days(audio_visual: u32, other: u32) -> RecordsPolicy {
    RecordsPolicy { kinds: RecordsPolicy::kinds(audio_visual, other), ..policy() }
}

pub(crate) fn node_id(number: u8) -> NodeId {
    NodeId([number; 16])
}

pub(crate) fn disk_id(number: u8) -> DiskId {
    DiskId([number; 16])
}

/// Registers node `number`, which runs on a host of the same number.
pub(crate) fn register_node(number: u8) -> Command {
    Command::RegisterNode {
        node_id: node_id(number),
        name: format!("node-{number}"),
        endpoint: format!("https://10.0.0.{number}:7400"),
        labels: Labels {
            zone: "east".to_owned(),
            rack: format!("rack-{}", number % 3),
            host: format!("host-{number}"),
        },
        run: RunId([number; 16]),
        signing_key: Some(node_key(number).public()),
    }
}

pub(crate) fn node_key(number: u8) -> NodeKey {
    NodeKey::new(&[number; 32])
}

/// Disk `number`, opened as `generation`.
pub(crate) fn claim(number: u8, generation: u64) -> DiskClaim {
    DiskClaim {
        disk_id: disk_id(number),
        name: format!("disk {number}"),
        weight: 1000,
        generation: DiskGeneration(generation),
        opening: RunId([u8::try_from(generation).expect("few generations"); 16]),
    }
}

pub(crate) fn register_disks(node: u8, disks: Vec<DiskClaim>) -> Command {
    Command::RegisterDisks { node_id: node_id(node), disks }
}

pub(crate) fn release_disk(number: u8) -> Command {
    Command::ReleaseDisk { disk_id: disk_id(number), reason: "moves".to_owned() }
}

pub(crate) fn remove_disk(number: u8) -> Command {
    Command::RemoveDisk { disk_id: disk_id(number), reason: "broken".to_owned() }
}

pub(crate) fn revoke(identity: &str) -> Command {
    Command::RevokeNode { identity: node(identity), reason: "stolen".to_owned() }
}

/// Parses role and name of a node.
pub(crate) fn node(identity: &str) -> NodeIdentity {
    identity.parse().expect("valid")
}

/// A placement group of profile 4+2.
pub(crate) fn new_placement_group(level: FailureDomain, disks: &[u8]) -> NewPlacementGroup {
    NewPlacementGroup {
        profile: ErasureProfile::P4_2,
        level,
        slots: disks.iter().map(|number| disk_id(*number)).collect(),
    }
}

/// Creates placement groups that are planned on the current map.
pub(crate) fn create(world: &World, placement_groups: Vec<NewPlacementGroup>) -> Command {
    Command::CreatePlacementGroups { placement_groups, planned_at: map(&world.kv).epoch }
}

pub(crate) fn shard(evidence: u8, slot: u8) -> ShardKey {
    ShardKey {
        placement_group: PlacementGroupId(0),
        evidence_id: id(evidence),
        chunk: ChunkIndex(7),
        slot: ShardSlot(slot),
        salt: Salt([0x5a; 16]),
    }
}

pub(crate) fn damage(evidence: u8, slot: u8) -> ShardDamage {
    ShardDamage { key: shard(evidence, slot), what: "checksum of block 3".to_owned() }
}

pub(crate) fn report(disk: u8, damage: ShardDamage) -> Command {
    Command::ReportDamage { disk_id: disk_id(disk), damage }
}

pub(crate) fn repair(disk: u8, key: ShardKey) -> Command {
    Command::ReportRepair { disk_id: disk_id(disk), key }
}

/// Nodes 1 to `count`, each with the disk of its number.
pub(crate) fn with_nodes(count: u8) -> World {
    let mut world = World::begun();
    for number in 1..=count {
        world.execute(&developer(), register_node(number)).expect("registered");
        let disks = register_disks(number, vec![claim(number, 1)]);
        world.execute(&developer(), disks).expect("registered");
    }
    world
}

/// Six nodes and placement group 0 on their disks.
pub(crate) fn with_placement_group() -> World {
    let mut world = with_nodes(6);
    let host = new_placement_group(FailureDomain::Host, &[1, 2, 3, 4, 5, 6]);
    let command = create(&world, vec![host]);
    world.execute(&developer(), command).expect("created");
    world
}

pub(crate) fn map(kv: &MemoryKv) -> ClusterMap {
    *ask(kv, GetClusterMap { newer_than: Epoch(0) }).expect("a node has registered")
}

pub(crate) fn list_damage(kv: &MemoryKv) -> Vec<DamageRecord> {
    let page = ask(kv, ListDamage { after: None, limit: 1000 });
    assert_eq!((page.items.len() as u64, page.more), (page.total, false));
    page.items
}

/// Applies a command that must change neither the map nor the log.
pub(crate) fn assert_changes_nothing(world: &mut World, command: Command) {
    let (epoch, log) = (map(&world.kv).epoch, world.log());
    assert_eq!(world.execute(&developer(), command), Ok(Outcome::MapChanged(epoch)));
    assert_eq!((map(&world.kv).epoch, world.log()), (epoch, log));
}

/// Admits the ledger node with token `number`.
pub(crate) fn admit_as(number: u8, name: &str, endpoint: &str) -> Command {
    let (name, endpoint) = (name.to_owned(), endpoint.to_owned());
    Command::AdmitLedgerMember { token: [number; 16], name, endpoint }
}

pub(crate) fn admit(number: u8) -> Command {
    admit_as(number, &format!("ledger-{number}"), &format!("https://10.0.1.{number}:7400"))
}

pub(crate) fn retire(id: u64) -> Command {
    Command::RetireLedgerMember { id: LedgerMemberId(id), reason: "machine is broken".to_owned() }
}

/// Restores the ledger on the node with token `number`.
pub(crate) fn restore(number: u8) -> Command {
    Command::RestoreLedger { token: [number; 16], source: "backup 2026-03-01".to_owned() }
}

pub(crate) fn members(kv: &MemoryKv) -> Vec<LedgerMember> {
    ask(kv, ListLedgerMembers)
}

/// A cluster with ledger members 1 to `count`.
pub(crate) fn with_members(count: u8) -> World {
    let mut world = World::begun();
    for number in 1..=count {
        world.execute(&developer(), admit(number)).expect("admitted");
    }
    world
}
