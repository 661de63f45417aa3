//! Encoding of commands, queries, responses and outcomes.

use custos_core::{
    ClusterMap, Descriptor, DiskGeneration, DiskRecord, DiskState, Epoch, ErasureProfile,
    ErrorKind, FailureDomain, Labels, NodeRecord, PlacementGroupId, PlacementGroupRecord, RunId,
    ShardSlot, Timestamp,
    limits::{GRPC_MESSAGE_BYTES_MAX, LISTING_MESSAGE_BYTES_MAX},
    repair::{Absence, MoveReason, RepairState, SlotMove},
};
use custos_ledger::{
    Command, CommandBatch, CustodyLeaf, DISKS_MAX, DISKS_PER_COMMAND_MAX, DecodeError, DiskClaim,
    Envelope, NODES_MAX, NewPlacementGroup, Outcome, PLACEMENT_GROUPS_MAX,
    PLACEMENT_GROUPS_PER_COMMAND_MAX, Query, QueryResponse,
};
use proptest::{collection::vec, prelude::*};

use crate::{
    cluster_world::{claim, disk_id, map, node_id, register_disks, with_nodes},
    generators::anything,
    world::{World, complete, open, station},
};

/// Runs all decoders, which must not panic.
fn decode_all(bytes: &[u8]) {
    let _ = Envelope::decode(bytes);
    let _ = CommandBatch::decode(bytes);
    let _ = CustodyLeaf::decode(bytes);
    let _ = Query::decode(bytes);
    let _ = QueryResponse::decode(bytes);
    let _ = Outcome::decode(bytes);
}

proptest! {
    #[test]
    fn every_batch_survives_its_encoding(batch in anything::<CommandBatch>()) {
        for envelope in &batch.envelopes {
            prop_assert_eq!(&Envelope::decode(&envelope.encode()), &Ok(envelope.clone()));
        }
        let encoded: Vec<_> = batch.envelopes.iter().map(Envelope::encode).collect();
        prop_assert_eq!(CommandBatch::encode_of(batch.stamped, &encoded), batch.encode());
        prop_assert_eq!(CommandBatch::decode(&batch.encode()), Ok(batch));
    }

    #[test]
    fn every_query_survives_its_encoding(query in anything::<Query>()) {
        prop_assert_eq!(Query::decode(&query.encode()), Ok(query));
    }

    #[test]
    fn every_response_survives_its_encoding(response in anything::<QueryResponse>()) {
        prop_assert_eq!(QueryResponse::decode(&response.encode()), Ok(response));
    }

    #[test]
    fn every_outcome_survives_its_encoding(outcome in anything::<Outcome>()) {
        prop_assert_eq!(Outcome::decode(&outcome.encode()), Ok(outcome));
    }

    #[test]
    fn arbitrary_bytes_never_panic_a_decoder(bytes in vec(any::<u8>(), 0..400)) {
        decode_all(&bytes);
    }

    #[test]
    fn damaged_messages_never_panic_a_decoder(
        batch in anything::<CommandBatch>(),
        query in anything::<Query>(),
        response in anything::<QueryResponse>(),
        outcome in anything::<Outcome>(),
        position in any::<prop::sample::Index>(),
        flip in 1u8..,
    ) {
        for mut bytes in [batch.encode(), query.encode(), response.encode(), outcome.encode()] {
            let at = position.index(bytes.len());
            decode_all(&bytes[..at]);
            bytes[at] ^= flip;
            decode_all(&bytes);
        }
    }
}

fn envelope(command: Command) -> Envelope {
    World::new().envelope(&station(), command)
}

#[test]
fn a_message_of_a_newer_version_is_rejected() {
    let mut bytes = envelope(open(1, complete())).encode();
    assert_eq!(bytes[..2], [0x08, 1], "the version comes first");
    bytes[1] = 2;
    let newer = DecodeError::Version { message: "Envelope", found: 2, known: 1 };
    assert_eq!(Envelope::decode(&bytes), Err(newer.clone()));
    assert_eq!(newer.kind(), ErrorKind::Integrity);

    let batch = CommandBatch { stamped: Timestamp::from_millis(0).into(), envelopes: vec![] };
    let mut bytes = batch.encode();
    assert_eq!(bytes, [0x08, 1]);
    bytes[1] = 9;
    let newer = DecodeError::Version { message: "CommandBatch", found: 9, known: 1 };
    assert_eq!(CommandBatch::decode(&bytes), Err(newer));
}

#[test]
fn empty_messages_and_unknown_fields_are_rejected() {
    assert!(Envelope::decode(&[]).is_err());
    assert!(CommandBatch::decode(&[]).is_err());
    assert!(Query::decode(&[]).is_err());
    assert!(QueryResponse::decode(&[]).is_err());
    assert!(Outcome::decode(&[]).is_err());
    let mut bytes = envelope(open(1, complete())).encode();
    // Field 1000, a varint.
    bytes.extend([0xc0, 0x3e, 1]);
    let rejected = Envelope::decode(&bytes);
    assert_eq!(rejected, Err(DecodeError::NotCanonical { message: "Envelope" }));
}

/// Lookups rely on the order.
#[test]
fn a_map_with_unordered_nodes_or_disks_is_rejected() {
    let map = map(&with_nodes(3).kv);
    let sent = |map: ClusterMap| QueryResponse::ClusterMap(Some(Box::new(map))).encode();
    assert!(QueryResponse::decode(&sent(map.clone())).is_ok());
    let mut nodes = map.clone();
    nodes.nodes.swap(0, 2);
    let mut disks = map;
    disks.disks.swap(0, 2);
    for map in [nodes, disks] {
        assert!(QueryResponse::decode(&sent(map)).is_err());
    }
}

#[test]
fn i10_the_largest_valid_commands_fit_into_64_kib() {
    let text = |len: usize| Some("x".repeat(len));
    let descriptor = Descriptor {
        recorder: text(256),
        officers: vec!["x".repeat(256); 32],
        case: text(256),
        location: text(256),
        note: text(4096),
        file_name: text(256),
        media_type: text(256),
        recording: text(256),
        sequence: Some(u64::MAX),
        source: text(256),
        ..complete()
    };
    let placement_group = NewPlacementGroup {
        profile: ErasureProfile::P10_4,
        level: FailureDomain::Disk,
        slots: vec![disk_id(0xff); 14],
    };
    let placement_groups = vec![placement_group; PLACEMENT_GROUPS_PER_COMMAND_MAX];
    let disk = DiskClaim { name: "x".repeat(64), ..claim(1, 1) };
    let largest = [
        open(1, descriptor),
        Command::CreatePlacementGroups { placement_groups, planned_at: Epoch(u64::MAX) },
        register_disks(1, vec![disk; DISKS_PER_COMMAND_MAX]),
    ];
    for command in largest {
        assert!(envelope(command).encode_checked().is_ok());
    }
    let mut larger = envelope(open(1, complete()));
    larger.actor.name = "x".repeat(64 << 10);
    let rejection = larger.encode_checked().expect_err("too large");
    assert_eq!((rejection.kind(), &*rejection.field), (ErrorKind::Invalid, "command"));
}

#[test]
fn i10_the_largest_map_fits_into_one_message() {
    let text = |bytes: usize| "x".repeat(bytes);
    let (label, run) = (text(64), RunId([0xff; 16]));
    let labels = Labels { zone: label.clone(), rack: label.clone(), host: label.clone() };
    let node = NodeRecord {
        node_id: node_id(0xff),
        name: label.clone(),
        endpoint: text(256),
        labels,
        run,
        signing_key: None,
        registered_at: Timestamp::from_millis(1 << 42),
    };
    let disk = DiskRecord {
        disk_id: disk_id(0xff),
        node_id: node_id(0xff),
        name: label,
        weight: u32::MAX,
        generation: DiskGeneration(u64::MAX),
        opening: run,
        state: DiskState::Removed,
    };
    let (to, since) = (disk_id(0xff), Timestamp::from_millis(4_000_000_000_000));
    let moving = SlotMove {
        slot: ShardSlot(13),
        to,
        reason: MoveReason::Drain,
        epoch: Epoch(u32::MAX.into()),
        started_at: since,
        copied: true,
    };
    let repair = RepairState {
        absent: vec![Absence { disk: to, since, failed: true, confirmed: true }; DISKS_MAX],
        draining: vec![to; DISKS_MAX],
        ..RepairState::default()
    };
    let placement_group = PlacementGroupRecord {
        moves: Vec::new(),
        placement_group_id: PlacementGroupId(4095),
        profile: ErasureProfile::P10_4,
        level: FailureDomain::Disk,
        slots: vec![disk_id(0xff); 14],
        epoch: Epoch(u64::MAX),
    };
    let mut map = ClusterMap {
        epoch: Epoch(u64::MAX),
        nodes: vec![node; NODES_MAX],
        disks: vec![disk; DISKS_MAX],
        placement_groups: vec![placement_group; PLACEMENT_GROUPS_MAX],
        revoked_nodes: Vec::new(),
        repair: RepairState::default(),
    };
    let bytes = QueryResponse::ClusterMap(Some(Box::new(map.clone()))).encode().len();
    assert!(bytes + 1024 <= GRPC_MESSAGE_BYTES_MAX, "{bytes} bytes");

    // With the largest state of repair, it stays within what clients of the ledger accept.
    map.repair = repair;
    map.placement_groups.iter_mut().for_each(|group| group.moves = vec![moving; 4]);
    let bytes = QueryResponse::ClusterMap(Some(Box::new(map))).encode().len();
    assert!(bytes + 1024 <= LISTING_MESSAGE_BYTES_MAX, "{bytes} bytes");
}
