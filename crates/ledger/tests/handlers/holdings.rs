//! The signatures of storage nodes for a seal, and the read-back by a second gateway.

use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, CustodyEvent, LogIndex, PlacementGroupId,
    RejectionCode::{self, *},
    SealedParts, ShardSlot,
};
use custos_ledger::{
    Command, CustodyLeaf, ProveInclusion, Subject,
    holdings::{HOLDINGS_MAX, Holding, HoldingRequest, Written},
    proofs::ConfirmReadBack,
};

use crate::{
    cluster_world::{
        claim, disk_id, node_key, register_disks, register_node, release_disk, revoke,
        with_placement_group,
    },
    world::{World, ask, complete, developer, id, parts, station},
};

const GROUP: PlacementGroupId = PlacementGroupId(0);
/// Runs of a disk with all of [`large`]: three chunks and the manifest.
const ALL: &[u32] = &[0, 4];

fn large() -> SealedParts {
    parts(3 * ChunkSize::DEFAULT.bytes() as u64)
}

pub(crate) fn open(number: u8) -> Command {
    let mut command = crate::world::open(number, complete());
    if let Command::OpenUpload { placement_group, .. } = &mut command {
        *placement_group = GROUP;
    }
    command
}

fn request(parts: &SealedParts, slot: u8) -> HoldingRequest {
    let manifest = parts.manifest(ChunkSize::DEFAULT);
    HoldingRequest { placement_group: GROUP, evidence_id: id(1), slot: ShardSlot(slot), manifest }
}

fn signed(request: HoldingRequest, node: u8, disk: u8, runs: &[u32]) -> Holding {
    let signature = node_key(node).sign(request.statement(disk_id(disk), runs));
    Holding { disk: disk_id(disk), slot: request.slot, runs: runs.to_vec(), signature }
}

/// A holding of evidence 1, signed by the node with the number of the disk.
pub(crate) fn holding(parts: &SealedParts, disk: u8, slot: u8, runs: &[u32]) -> Holding {
    signed(request(parts, slot), disk, disk, runs)
}

fn genuine(disk: u8, slot: u8, runs: &[u32]) -> Holding {
    holding(&large(), disk, slot, runs)
}

pub(crate) fn seal_with(parts: SealedParts, holdings: Vec<Holding>) -> Command {
    let written =
        Written { properties: None, gateway: "first".to_owned(), holdings, ..Written::default() };
    Command::Seal { evidence_id: id(1), parts, written }
}

/// Upload 1 is open. Slots 0 to 5 are on disks 1 to 6. Node 7 has disk 7, and node 1 also disk 11.
fn world() -> World {
    let mut world = with_placement_group();
    let disk = |node, disk| register_disks(node, vec![claim(disk, 1)]);
    for command in [register_node(7), disk(7, 7), disk(1, 11)] {
        world.execute(&developer(), command).expect("registered");
    }
    world.execute(&station(), open(1)).expect("opened");
    world
}

fn last_leaf(world: &World) -> CustodyLeaf {
    let query = ProveInclusion { index: LogIndex(world.checkpoint().size - 1), size: None };
    CustodyLeaf::decode(&ask(&world.kv, query).expect("in the log").leaf).expect("a leaf")
}

/// Seals with the holdings of the first `complete` slots and others. Returns the durable shards.
fn seal(world: &mut World, complete: u8, others: Vec<Holding>) -> Result<u32, RejectionCode> {
    let holdings = (0..complete).map(|slot| genuine(slot + 1, slot, ALL)).chain(others);
    world.execute(&station(), seal_with(large(), holdings.collect())).map_err(|it| it.code)?;
    match last_leaf(world).subject {
        Subject::Sealed(it) if it.needed_shards == 4 => Ok(it.durable_shards),
        other => panic!("{other:?}"),
    }
}

#[test]
fn i1_i8_a_gateway_cannot_seal_without_the_signatures_of_enough_nodes() {
    let fifth = request(&large(), 4);
    let other_parts = SealedParts { manifest_root: Blake3Hash([9; 32]), ..large() };
    let mut other_root = genuine(5, 4, ALL);
    other_root.signature.root[0] ^= 1;
    let attempts = [
        ("no fifth shard", vec![]),
        ("one holding twice", vec![genuine(4, 3, ALL)]),
        ("one slot on two disks", vec![genuine(7, 3, ALL)]),
        ("two slots on one disk", vec![genuine(4, 4, ALL)]),
        ("a slot outside the profile", vec![genuine(7, 6, ALL)]),
        ("two slots on one host", vec![signed(fifth, 1, 11, ALL)]),
        ("the key of another node", vec![signed(fifth, 7, 5, ALL)]),
        ("an unknown disk", vec![genuine(99, 4, ALL)]),
        ("another root", vec![other_root]),
        ("other evidence", vec![signed(HoldingRequest { evidence_id: id(2), ..fifth }, 5, 5, ALL)]),
        ("another manifest", vec![holding(&other_parts, 5, 4, ALL)]),
        ("a shorter file", vec![holding(&parts(100), 5, 4, ALL)]),
        ("another slot", vec![Holding { slot: ShardSlot(4), ..genuine(7, 3, ALL) }]),
        ("more than was signed", vec![Holding { runs: ALL.to_vec(), ..genuine(5, 4, &[0, 1]) }]),
        ("no first chunk", vec![genuine(5, 4, &[1, 3])]),
        ("a gap", vec![genuine(5, 4, &[0, 1, 1, 2])]),
        ("no manifest", vec![genuine(5, 4, &[0, 3])]),
        ("a run without an end", vec![genuine(5, 4, &[0])]),
    ];
    let mut world = world();
    assert_eq!(seal(&mut world, 0, vec![]), Err(InsufficientDisks));
    for (what, others) in attempts {
        assert_eq!(seal(&mut world, 4, others), Err(InsufficientDisks), "{what}");
        assert_eq!(last_leaf(&world).action, CustodyEvent::Rejected);
    }
    assert_eq!(seal(&mut world, 5, vec![genuine(6, 5, ALL); HOLDINGS_MAX]), Err(TooManyItems));
    assert_eq!(seal(&mut world, 4, vec![genuine(5, 4, ALL)]), Ok(5));
}

#[test]
fn i1_the_log_has_the_fewest_signed_shards_of_any_chunk() {
    assert_eq!(seal(&mut world(), 6, vec![]), Ok(6));
    assert_eq!(seal(&mut world(), 5, vec![signed(request(&large(), 5), 7, 6, ALL)]), Ok(5));
    assert_eq!(seal(&mut world(), 5, vec![genuine(6, 5, &[0, 2, 1, u32::MAX])]), Ok(5));
    assert_eq!(seal(&mut world(), 5, vec![genuine(6, 5, &[0, 2]), genuine(7, 5, &[2, 2])]), Ok(6));

    let batch = [vec![1], vec![2], request(&large(), 5).statement(disk_id(6), ALL)];
    let of_batch =
        Holding { signature: node_key(6).sign_batch(&batch).remove(2), ..genuine(6, 5, ALL) };
    assert_eq!(seal(&mut world(), 5, vec![of_batch]), Ok(6));

    let chunks = [0, 2].map(ChunkIndex).into_iter().chain([ChunkIndex::MANIFEST]);
    assert_eq!(request(&large(), 0).runs(chunks), [0, 1, 1, 2]);
}

#[test]
fn i8_signatures_of_revoked_nodes_earlier_processes_and_released_disks_do_not_count() {
    let mut restarted = register_node(5);
    if let Command::RegisterNode { signing_key, .. } = &mut restarted {
        *signing_key = Some(node_key(55).public());
    }
    for command in [revoke("storage/node-5"), restarted, release_disk(5)] {
        let mut world = world();
        world.execute(&developer(), command).expect("executed");
        assert_eq!(seal(&mut world, 5, vec![]), Err(InsufficientDisks));
        assert_eq!(seal(&mut world, 6, vec![]), Ok(5));
    }
}

#[test]
fn i8_only_another_gateway_confirms_a_read_back_and_only_once() {
    let (mut world, mut resume) = (world(), open(1));
    if let Command::OpenUpload { gateway, .. } = &mut resume {
        *gateway = "resumed".to_owned();
    }
    let size = world.checkpoint().size;
    for _ in 0..2 {
        world.execute(&station(), resume.clone()).expect("resumed");
        assert_eq!(world.checkpoint().size, size + 1);
    }
    seal(&mut world, 6, vec![]).expect("sealed");
    let log_size = world.checkpoint().size;
    let valid =
        ConfirmReadBack { evidence_id: id(1), gateway: "second".into(), log_size, chunks: 3 };
    for (actor, confirmation, code) in [
        (station(), ConfirmReadBack { gateway: "first".into(), ..valid.clone() }, SameGateway),
        (station(), ConfirmReadBack { chunks: 4, ..valid.clone() }, OutOfRange),
        (station(), ConfirmReadBack { gateway: "resumed".into(), ..valid.clone() }, SameGateway),
        (station(), ConfirmReadBack { log_size: log_size - 1, ..valid.clone() }, OutOfRange),
        (station(), ConfirmReadBack { log_size: u64::MAX, ..valid.clone() }, OutOfRange),
        (station(), ConfirmReadBack { evidence_id: id(2), ..valid.clone() }, NotFound),
        (developer(), valid.clone(), NotOwner),
    ] {
        let rejection = world.execute(&actor, Command::ConfirmReadBack(confirmation));
        assert_eq!(rejection.expect_err("rejected").code, code);
    }
    let size = world.checkpoint().size;
    for _ in 0..2 {
        world.execute(&station(), Command::ConfirmReadBack(valid.clone())).expect("confirmed");
        assert_eq!(world.checkpoint().size, size + 1);
    }
    assert_eq!(last_leaf(&world).subject, Subject::ReadBack(3));
    for chunks in [0, 0, 3] {
        let confirmation = Command::ConfirmReadBack(ConfirmReadBack { chunks, ..valid.clone() });
        world.execute(&station(), confirmation).expect("accepted");
        assert_eq!(
            (world.checkpoint().size, last_leaf(&world).subject),
            (size + 2, Subject::ReadBack(0))
        );
    }
}

#[test]
fn i8_nobody_confirms_an_upload_that_was_open_during_a_restore() {
    let mut world = world();
    world.execute(&developer(), crate::cluster_world::restore(9)).expect("restored");
    seal(&mut world, 6, vec![]).expect("sealed");
    let log_size = world.checkpoint().size;
    let read =
        ConfirmReadBack { evidence_id: id(1), gateway: "second".into(), log_size, chunks: 3 };
    let rejection = world.execute(&station(), Command::ConfirmReadBack(read));
    assert_eq!(rejection.expect_err("it may have resumed the upload").code, SameGateway);
}
