//! The custody log: proofs, the private part of its entries, and what an entry says.

use custos_core::{
    Actor, CustodyEvent, FailureDomain, InclusionProof, LogIndex, Stage, Timestamp,
    records::{
        Classification, CreateHold, CreateNote, EvidenceFilter, HoldReason, Recorder,
        ReportInvalidPolicy, UpdateCase, UpdateOrgUnit, UpdatePerson, UpdatePolicy, UpdateRecorder,
        UpdateStation,
    },
};
use custos_ledger::{
    CLOCK_JUMP_MS_MAX, CLOCK_UNCONFIRMED_MS_MAX, Command, CustodyLeaf, ProveConsistency,
    ProveInclusion, merkle,
};

use crate::{
    agency::{
        Agency, administrator, application, application_for_case, assign, change_case_stage,
        classify_case, copy, custodian, denial, expecting, head, new_case, new_hold, newcomer,
        note, of_case, of_evidence, officer, org_unit, plus, reassign, recorder_of, records,
        relate, reopen, second_officer, station_of, update,
    },
    cluster_world::{
        admit, create, init, new_placement_group, register_node, release_disk, remove_disk,
        restore, retire, with_nodes,
    },
    world::{
        ORIGIN, START_MS, World, abort, ask, complete, developer, id, open, other_station, parts,
        policy, seal, station, view,
    },
};

/// A log with entries of different actions.
fn busy_world() -> World {
    let mut world = World::begun();
    world.sealed(&station(), 1, complete());
    world.open(&station(), 2, complete());
    world.execute(&station(), abort(2)).expect("aborted");
    world.execute(&developer(), view(1, 0, 1000)).expect("recorded");
    world.execute(&developer(), view(3, 0, 1)).expect_err("no such evidence");
    world
}

fn inclusion(world: &World, index: u64) -> Option<Box<InclusionProof>> {
    ask(&world.kv, ProveInclusion { index: LogIndex(index), size: None })
}

#[test]
fn i4_the_checkpoint_proves_every_entry_and_every_older_checkpoint() {
    let mut world = World::begun();
    let mut tree = merkle::GrowingTree::default();
    assert_eq!(tree.root(), merkle::empty_root());
    let mut checkpoints = Vec::new();
    for _ in 0..70 {
        world.execute(&developer(), Command::RecordBackup).expect("recorded");
        for entry in world.log().iter().skip(usize::try_from(tree.size()).expect("small")) {
            tree.push(merkle::leaf_hash(&entry.leaf));
        }
        let checkpoint = world.checkpoint();
        assert_eq!((tree.size(), tree.root()), (checkpoint.size, checkpoint.root));
        checkpoints.push(checkpoint);
    }
    let now = world.checkpoint();
    for entry in world.log() {
        let proof = inclusion(&world, entry.index.0).expect("in the log");
        assert_eq!((&proof.leaf, &proof.checkpoint), (&entry.leaf, &now));
        let (index, size) = (entry.index.0, now.size);
        let verified = merkle::verify_inclusion(&proof.leaf, index, size, &proof.path, &now.root);
        assert_eq!(verified, Ok(()));
    }
    let consistency = |old| ask(&world.kv, ProveConsistency { old, size: None });
    for old in &checkpoints {
        let proof = consistency(old.size).expect("an older checkpoint");
        assert_eq!(proof.checkpoint, now);
        let verified =
            merkle::verify_consistency(old.size, &old.root, now.size, &now.root, &proof.path);
        assert_eq!(verified, Ok(()));
    }
    assert_eq!((inclusion(&world, now.size), inclusion(&world, u64::MAX)), (None, None));
    assert_eq!(consistency(now.size + 1), None);
}

#[test]
fn the_leaf_holds_no_name_location_or_reason() {
    let mut agency = Agency::new();
    agency.done(&administrator(), UpdatePerson { person: newcomer() });
    assert_eq!(agency.entries_of("person/new.comer").len(), 1, "the private part names the person");
    let private = ["station-7", "dev", "Century", "310115", "BWC", "case review", "new.comer"];
    for entry in busy_world().log().into_iter().chain([agency.last_entry()]) {
        let leaf = String::from_utf8_lossy(&entry.leaf);
        for text in private {
            assert!(!leaf.contains(text), "{text} in entry {}", entry.index);
        }
    }
}

#[test]
fn the_log_stays_valid_when_the_private_part_of_an_entry_is_destroyed() {
    let mut world = busy_world();
    let before = (world.checkpoint(), inclusion(&world, 5), world.log());
    let private_of_5 = [&[0x31][..], &5u64.to_be_bytes()].concat();
    world.kv.remove(&private_of_5).expect("stored under this key");

    let entry = &world.log()[5];
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::Viewed, Some(id(1))));
    assert_eq!((&entry.actor, entry.detail()), (&None, None));
    assert_eq!(entry.leaf, before.2[5].leaf);
    assert_eq!((world.checkpoint(), inclusion(&world, 5)), (before.0, before.1));
}

#[test]
fn the_commitment_to_the_private_part_is_salted() {
    let commitment = |salt: u8, command: Command| {
        let mut world = World::begun();
        world.sealed(&station(), 1, complete());
        let mut envelope = world.envelope(&developer(), command);
        envelope.entry_salt = [salt; 16];
        world.apply(&envelope).expect("recorded");
        CustodyLeaf::decode(&world.last_entry().leaf).expect("canonical").private_commitment
    };
    assert_eq!(commitment(1, view(1, 0, 1)), commitment(1, view(1, 0, 1)));
    assert_ne!(commitment(1, view(1, 0, 1)), commitment(2, view(1, 0, 1)));
    assert_ne!(commitment(1, view(1, 0, 1)), commitment(1, view(1, 0, 2)));
}

#[test]
fn a_leaf_decodes_only_from_its_canonical_encoding() {
    for entry in busy_world().log() {
        let leaf = CustodyLeaf::decode(&entry.leaf).expect("canonical");
        assert_eq!(leaf.encode(), entry.leaf);
        assert_eq!((leaf.index, leaf.action, leaf.time), (entry.index, entry.action, entry.time));
        // An unknown field, and a second version field.
        for extra in [&[0xf8, 0x01, 0x00][..], &[0x08, 0x01]] {
            let padded = [&entry.leaf[..], extra].concat();
            assert!(CustodyLeaf::decode(&padded).is_err());
        }
    }
}

/// Applies commands and checks the text of their entries.
fn check_details(
    world: &mut World,
    steps: impl IntoIterator<Item = (Actor, Command, &'static str)>,
) {
    for (actor, command, expected) in steps {
        world.execute(&actor, command).expect(expected);
        assert_eq!(world.last_entry().detail().unwrap_or_default(), expected);
    }
}

#[test]
fn i4_an_entry_says_what_a_command_did_to_records() {
    let mut agency = Agency::new();
    agency.create_case("C-2");
    agency.sealed_in_case("C-2");
    agency.unassigned();
    let person = newcomer();
    let policy = agency.policy().0;
    let holder = Some(second_officer().name);
    let recorder = Recorder { issued_to: holder, ..recorder_of("market") };
    let attack = CreateHold {
        text: Some("he threw a bottle".to_owned()),
        ..new_hold(HoldReason::Attack, of_case("C-1"))
    };
    let error = "R10 kinds: video is missing".to_owned();
    let investigation = Stage::Investigation;
    let [secret, privacy] = [Classification::TradeSecret, Classification::Privacy];
    let steps = [
        (
            administrator(),
            records(UpdateOrgUnit { org_unit: org_unit("parking", Some("traffic")) }),
            "title Office of parking, active true",
        ),
        (
            administrator(),
            records(UpdatePerson { person }),
            "person new.comer, role officer, org unit market, clearance privacy, active true",
        ),
        (
            custodian(),
            records(UpdateRecorder { recorder }),
            "org unit market, holder liu.yang, recorder key \
             0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f0f, active true",
        ),
        (
            administrator(),
            records(UpdateStation { station: station_of("traffic") }),
            "org unit traffic, active true",
        ),
        (administrator(), expecting(1, UpdatePolicy { policy }), "revision 2"),
        (
            administrator(),
            records(ReportInvalidPolicy { error }),
            "command update_policy: R10 kinds: video is missing",
        ),
        (officer(), records(new_case("C-1")), "case type penalty, org unit market"),
        (
            officer(),
            records(UpdateCase { title: Some("Cart".to_owned()), ..update("C-1") }),
            "found out since",
        ),
        (
            officer(),
            records(change_case_stage("C-1", investigation)),
            "previous stage initiation, stage investigation",
        ),
        (
            custodian(),
            records(classify_case("C-1", secret)),
            "previous classification ordinary, classification trade-secret: a minor is seen",
        ),
        (
            custodian(),
            records(classify_case("C-1", privacy)),
            "previous classification trade-secret, requested classification privacy: a minor is \
             seen",
        ),
        (head(), records(assign(id(2), "C-2", investigation)), "case C-2, stage investigation"),
        (
            head(),
            records(reassign(id(2), "C-1", Stage::Review)),
            "case C-1, stage review, previous case C-2: the other stall",
        ),
        (officer(), records(note(id(1), "seen")), ""),
        (
            officer(),
            records(CreateNote { supersedes: Some(1), ..note(id(1), "seen") }),
            "supersedes 1",
        ),
        (custodian(), records(copy(id(1))), "medium disc 2026-014, location safe 2: for the court"),
        (officer(), records(attack), "hold reason attack: he threw a bottle"),
        (officer(), records(application(id(1))), "scope view, count 1: reconsideration"),
        (officer(), records(application_for_case("C-2")), "scope view, case C-2: reconsideration"),
        (head(), records(denial("G1")), "needed"),
        (custodian(), view(1, 10, 500), "range 10-499, bytes 1000: case review"),
        (custodian(), view(1, 0, 1), "range 0-0, bytes 1000: case review"),
        (custodian(), view(1, 0, 0), "bytes 1000: case review"),
    ];
    check_details(&mut agency, steps);
    agency.archive_case("C-2");
    check_details(
        &mut agency,
        [(head(), records(reopen("C-2", Stage::Review)), "stage review: a new witness")],
    );
}

#[test]
fn i4_an_entry_says_what_a_command_did_to_the_cluster() {
    let mut world = with_nodes(7);
    let host = new_placement_group(FailureDomain::Host, &[1, 2, 3, 4, 5, 6]);
    let group = create(&world, vec![host]);
    let dev = developer;
    let steps = [
        (
            dev(),
            group,
            "command create_placement_groups, placement group 0, count 1, profile 4+2, failure \
             domain host",
        ),
        (
            dev(),
            admit(1),
            "command admit_ledger_member, member 1, name ledger-1, endpoint https://10.0.1.1:7400",
        ),
        (
            dev(),
            admit(2),
            "command admit_ledger_member, member 2, name ledger-2, endpoint https://10.0.1.2:7400",
        ),
        (
            dev(),
            retire(2),
            "command retire_ledger_member, member 2, name ledger-2: machine is broken",
        ),
        (dev(), Command::RecordBackup, "command record_backup"),
    ];
    check_details(&mut world, steps);
    let partly = [
        (register_node(8), "node-8"),
        (release_disk(7), "name disk 7, node node-7: moves"),
        (remove_disk(7), "name disk 7: broken"),
        (Command::AdoptKey { key_id: [1; 8] }, "key id 0101010101010101"),
        (restore(9), "source backup 2026-03-01, origin custos.test/0123abcd/"),
    ];
    for (command, part) in partly {
        world.execute(&dev(), command).expect(part);
        let entry = world.last_entry();
        assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::ClusterChanged, None));
        let detail = entry.detail().expect("has parameters");
        assert!(detail.contains(part), "{detail}");
    }
}

#[test]
fn i4_the_entry_of_a_rejected_command_names_its_evidence_and_record() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    agency.sealed_in_case("C-1");
    let target = EvidenceFilter { case: Some("C-1".to_owned()), ..of_evidence(id(1)) };
    let attempts = [
        (records(new_hold(HoldReason::Flight, target)), Some(id(1)), Some("case/C-1")),
        (records(relate(id(1), id(2))), Some(id(1)), None),
        (seal(1, parts(1)), Some(id(1)), None),
    ];
    for (command, evidence, record) in attempts {
        agency.rejection(&other_station(), command);
        let entry = agency.last_entry();
        assert_eq!(entry.evidence_id, evidence);
        assert!(record.is_none() || entry.record.as_deref() == record, "{entry:?}");
    }
}

/// A cluster whose last command opened upload 1 at `last`.
fn opened_at(last: Timestamp) -> World {
    let mut world = World::new();
    world.now = last;
    let begin = init(ORIGIN, policy());
    for (actor, command) in [(Actor::system(), begin), (station(), open(1, complete()))] {
        let envelope = world.envelope(&actor, command);
        world.apply(&envelope).expect("accepted");
    }
    world
}

#[test]
fn i4_r3_a_clock_step_of_more_than_an_hour_has_an_entry_of_its_own() {
    let time = |text: &str| text.parse::<Timestamp>().expect("a time");
    let leap_day = time("2028-02-28T23:59:59.999Z");
    let (advanced, proposed) = (Some("advance_clock"), Some("propose_time"));
    let steps = [
        (leap_day, plus(leap_day, CLOCK_JUMP_MS_MAX + 1), advanced),
        (time("1969-12-31T23:00:00Z"), time("1970-01-01T00:00:00.001Z"), advanced),
        (leap_day, plus(leap_day, CLOCK_UNCONFIRMED_MS_MAX), advanced),
        // A clock that is too far ahead does not move cluster time.
        (leap_day, plus(leap_day, CLOCK_UNCONFIRMED_MS_MAX + 1), proposed),
        (time("2026-12-31T23:59:59.999Z"), time("2126-01-01T00:00:00Z"), proposed),
        (Timestamp::from_millis(i64::MIN), Timestamp::from_millis(i64::MAX), proposed),
        (leap_day, plus(leap_day, CLOCK_JUMP_MS_MAX), None),
        (leap_day, leap_day, None),
        // Neither does one that is behind.
        (leap_day, plus(leap_day, -1), None),
        (leap_day, plus(leap_day, -400 * 24 * CLOCK_JUMP_MS_MAX), None),
    ];
    for (from, stamped, step) in steps {
        let mut world = opened_at(from);
        let before = world.log().len();
        world.now = stamped;
        let envelope = world.envelope(&station(), seal(1, parts(1000)));
        world.apply(&envelope).expect("sealed");
        let mut entries = world.log().split_off(before);
        let sealed = entries.pop().expect("an entry");
        let now = if step == proposed { from } else { from.max(stamped) };
        assert_eq!((sealed.action, sealed.time), (CustodyEvent::Sealed, now));
        assert_eq!(entries.len(), usize::from(step.is_some()), "{from} to {stamped}");
        for (jump, command) in entries.into_iter().zip(step) {
            assert_eq!((jump.action, jump.time), (CustodyEvent::ClusterChanged, now));
            assert_eq!(jump.actor.as_deref(), Some("custosd (system)"));
            let detail = format!("command {command}, previous time {from}, time {stamped}");
            assert_eq!(jump.detail(), Some(detail));
        }
    }
}

#[test]
fn i4_a_clock_jump_is_recorded_once_even_if_its_command_is_rejected() {
    let attempts = [
        (other_station(), seal(1, parts(1)), 2),
        (station(), register_node(1), 1),
        (Actor { name: String::new(), ..station() }, open(2, complete()), 1),
    ];
    for (actor, command, entries) in attempts {
        let mut world = opened_at(Timestamp::from_millis(START_MS));
        let before = world.log().len();
        world.now = world.now.plus_days(1);
        let envelope = world.envelope(&actor, command);
        let rejected = world.apply(&envelope);
        assert!(rejected.is_err());
        let kv = world.kv.clone();
        assert_eq!(world.log()[before].action, CustodyEvent::ClusterChanged);
        assert_eq!(world.log().len(), before + entries);
        // A repeated command does not move cluster time.
        world.now = world.now.plus_days(1);
        assert_eq!(world.apply(&envelope), rejected);
        assert_eq!(world.kv, kv);
    }
}
