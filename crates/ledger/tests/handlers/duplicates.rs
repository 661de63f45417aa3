//! Which uploads are merged with earlier evidence, and what their uploaders learn.

use custos_core::{
    Actor, Blake3Hash, CustodyEvent, Descriptor, EvidenceId, PlacementGroupId, RejectionCode,
    RemovalReason, Role, SealedParts, Sha256Hash, ShardSlot, UploadKey,
    records::{Classification, Station, UpdateStation},
    repair::Absence,
};
use custos_ledger::{
    Command, GetEvidenceSummary, GetShardPolicy,
    MergeScope::{self, Recorder, Uploader},
    Outcome, ReadAs, Recognition,
    holdings::Written,
    proofs::{ConfirmReadBack, GetReceipt},
    repair::{RepairCommand, ReportAbsence, ReportSlot, SlotCondition},
};

use crate::{
    agency::{
        Agency, classify, custodian, disposal, harbour_custodian, head, officer, photo, station_of,
    },
    cluster_world::{disk_id, with_placement_group},
    holdings::{self, holding, seal_with},
    world::{
        World, ask, complete, developer, id, numbered, numbered_id, open, other_station, parts,
        policy, station, try_ask,
    },
};

fn harbour_station() -> Actor {
    Actor { name: "station-9".to_owned(), role: Role::Station, fingerprint: [3; 32] }
}

fn agency() -> Agency {
    let mut agency = Agency::in_world(World::begun_with(policy(), 2));
    for (actor, unit) in [(other_station(), "traffic"), (harbour_station(), "quay")] {
        let station = Station { id: actor.name, ..station_of(unit) };
        agency.done(&developer(), UpdateStation { station });
    }
    agency
}

fn recognizing(mut command: Command, given: Recognition) -> Command {
    if let Command::OpenUpload { recognition, .. } = &mut command {
        *recognition = Some(given);
    }
    command
}

fn seal(evidence_id: EvidenceId, parts: SealedParts, merge: Option<MergeScope>) -> Command {
    let written = Written { gateway: "first".to_owned(), merge, ..Written::default() };
    Command::Seal { evidence_id, parts, written }
}

#[derive(Debug, PartialEq)]
enum Merged {
    AtStart,
    AtEnd,
    No,
}

fn upload(
    world: &mut World,
    actor: &Actor,
    number: u8,
    descriptor: Descriptor,
    merge: Option<MergeScope>,
) -> Merged {
    let recognition = Recognition { file_key: None, merge, size: Some(1000) };
    let opened = world.execute(actor, recognizing(open(number, descriptor), recognition));
    if let Outcome::AlreadySealed(_) = opened.expect("accepted") {
        return Merged::AtStart;
    }
    match world.execute(actor, seal(id(number), parts(1000), merge)).expect("accepted") {
        Outcome::AlreadySealed(_) => Merged::AtEnd,
        _ => Merged::No,
    }
}

#[test]
fn r23_an_upload_is_merged_only_with_the_same_source_and_description() {
    type Change = fn(&mut Descriptor);
    let same: Change = |_| {};
    let rows: [(Change, Change, _, _, _); 14] = [
        // Change of both descriptors, change of the second, its uploader, scope, result.
        (same, same, station(), Some(Uploader), Merged::AtStart),
        (same, same, station(), None, Merged::No),
        (same, |it| it.officers.reverse(), station(), Some(Recorder), Merged::AtStart),
        (same, |it| it.case = Some("C-2".into()), station(), Some(Recorder), Merged::No),
        (same, |it| it.recorder = Some("B".into()), station(), Some(Recorder), Merged::No),
        (same, |it| it.station_at = it.captured_at, other_station(), Some(Recorder), Merged::AtEnd),
        (same, same, other_station(), Some(Uploader), Merged::No),
        (same, same, harbour_station(), Some(Recorder), Merged::No),
        (same, same, custodian(), Some(Recorder), Merged::AtStart),
        (same, same, harbour_custodian(), Some(Recorder), Merged::No),
        (|it| it.recorder = None, same, station(), Some(Recorder), Merged::AtStart),
        (|it| it.recorder = None, same, other_station(), Some(Recorder), Merged::No),
        (
            |it| it.recording = Some("R".into()),
            same,
            other_station(),
            Some(Recorder),
            Merged::AtEnd,
        ),
        (|it| it.recording = Some("R".into()), same, officer(), Some(Recorder), Merged::No),
    ];
    for (row, (both, second, actor, scope, expected)) in rows.into_iter().enumerate() {
        let (mut agency, mut descriptor) = (agency(), complete());
        both(&mut descriptor);
        agency.put(&station(), descriptor.clone());
        second(&mut descriptor);
        assert_eq!(upload(&mut agency, &actor, 9, descriptor, scope), expected, "row {row}");
    }
}

#[test]
fn i2_both_hashes_must_be_equal() {
    let mut agency = agency();
    agency.put(&station(), complete());
    let mut blake3 = parts(1000).blake3.0;
    blake3[31] ^= 1;
    for (number, parts) in [
        (8, SealedParts { blake3: Blake3Hash(blake3), ..parts(1000) }),
        (9, SealedParts { sha256: Sha256Hash([1; 32]), ..parts(1000) }),
    ] {
        agency.open(&station(), number, complete());
        let done = agency.execute(&station(), seal(id(number), parts, Some(Recorder)));
        assert!(matches!(done, Ok(Outcome::Sealed(_))), "{done:?}");
    }
}

#[test]
fn i4_i6_a_merge_is_recorded_once_and_gives_only_the_receipt() {
    let mut agency = agency();
    let first = agency.put(&station(), complete());
    let receipt = || ReadAs { reader: other_station(), query: GetReceipt { evidence_id: id(1) } };
    assert!(try_ask(&agency.kv, receipt()).is_err());
    upload(&mut agency, &other_station(), 9, complete(), Some(Recorder));
    let entry = agency.last_entry();
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::UploadAborted, Some(id(9))));
    assert_eq!(entry.detail(), Some(format!("code ALREADY_EXISTS, evidence {}", id(1))));
    let deletion = ask(&agency.kv, GetShardPolicy(id(9))).deletion.expect("authorized");
    assert_eq!(
        (deletion.reason, deletion.ledger_index),
        (RemovalReason::AbortedUpload, entry.index)
    );
    for retry in [open(9, complete()), seal(id(9), parts(1000), Some(Recorder))] {
        let done = agency.execute(&other_station(), retry);
        assert_eq!(done, Ok(Outcome::AlreadySealed(Box::new(first.clone()))));
    }
    assert_eq!(agency.last_entry(), entry);
    assert_eq!(ask(&agency.kv, receipt()).seal_index, first.seal_index);
    let summary = ReadAs { reader: other_station(), query: GetEvidenceSummary(id(1)) };
    assert!(try_ask(&agency.kv, summary).is_err());
}

#[test]
fn r19_evidence_above_the_clearance_of_the_uploader_stays_hidden() {
    let mut agency = agency();
    agency.put(&station(), complete());
    agency.done(&head(), classify(id(1), Classification::StateSecret));
    assert_eq!(upload(&mut agency, &custodian(), 9, complete(), Some(Recorder)), Merged::No);
}

#[test]
fn i1_evidence_that_has_failed_its_read_back_replaces_no_upload() {
    let mut agency = agency();
    upload(&mut agency, &station(), 1, complete(), None);
    assert_eq!(upload(&mut agency, &other_station(), 8, complete(), Some(Recorder)), Merged::AtEnd);
    let (gateway, log_size) = ("second".to_owned(), agency.checkpoint().size);
    let failure = ConfirmReadBack { evidence_id: id(1), gateway, log_size, chunks: 0 };
    agency.execute(&station(), Command::ConfirmReadBack(failure)).expect("entered");
    let retry = agency.rejection(&other_station(), open(8, complete()));
    assert_eq!(retry.code, RejectionCode::UploadAborted);
    assert_eq!(upload(&mut agency, &station(), 9, complete(), Some(Recorder)), Merged::No);
}

#[test]
fn i1_evidence_without_enough_shards_replaces_no_upload() {
    // Slots that were written, absent disks, whether a rebuild has failed, and the result.
    for row @ (written, absent, is_unreadable, is_recognized) in [
        (6, &[1, 2][..], false, true),
        (6, &[1, 2, 3], false, false),
        (5, &[1, 6], false, true),
        (5, &[1, 2], false, false),
        (6, &[2], true, false),
    ] {
        let mut world = with_placement_group();
        world.kv.insert(vec![0x57], 2_u64.to_be_bytes().to_vec());
        let file_key = Some(UploadKey([7; 32]));
        let recognition = Recognition { file_key, merge: Some(Recorder), size: Some(100) };
        let open = |number| recognizing(holdings::open(number), recognition);
        world.execute(&station(), open(1)).expect("opened");
        let held = (0..written).map(|slot| holding(&parts(100), slot + 1, slot, &[0, 1]));
        world.execute(&station(), seal_with(parts(100), held.collect())).expect("sealed");

        let absence = |it: &u8| Absence {
            disk: disk_id(*it),
            since: world.now,
            failed: true,
            confirmed: false,
        };
        let absent =
            ReportAbsence { absent: absent.iter().map(absence).collect(), returned: vec![] };
        let unreadable = ReportSlot {
            disk: disk_id(1),
            placement_group: PlacementGroupId(0),
            slot: ShardSlot(0),
            evidence: vec![id(if is_unreadable { 1 } else { 9 })],
            condition: SlotCondition::Unreadable,
        };
        let node = Actor { name: "node-1".to_owned(), ..Actor::system() };
        for report in [RepairCommand::ReportAbsence(absent), RepairCommand::ReportSlot(unreadable)]
        {
            world.execute(&node, Command::Repair(report)).expect("reported");
        }
        let repeated = world.execute(&station(), open(1)).err().map(|it| it.code);
        assert_eq!(repeated, (!is_recognized).then_some(RejectionCode::InsufficientDisks));
        let again = world.execute(&station(), open(2)).expect("accepted");
        assert_eq!(matches!(again, Outcome::AlreadySealed(_)), is_recognized, "{row:?}");
    }
}

#[test]
fn i3_evidence_that_is_being_destroyed_replaces_no_upload_and_leaves_the_index() {
    let mut agency = agency();
    let ids = agency.expired("C-1", 1);
    agency.executed(&ids);
    assert_eq!(upload(&mut agency, &station(), 9, photo("C-1"), Some(Recorder)), Merged::No);
    let indexed = |agency: &Agency| agency.kv.keys().filter(|key| key[0] == 0x28).count();
    assert_eq!(indexed(&agency), 4, "footage from a station has two keys");
    agency.done(&Actor::system(), disposal("D1", ids[0]));
    assert_eq!(indexed(&agency), 2);
}

#[test]
fn each_uploader_has_its_own_file_keys() {
    let mut agency = agency();
    let recognition = Recognition { file_key: Some(UploadKey([7; 32])), ..Recognition::default() };
    for (actor, number, expected) in [(station(), 1, 1), (station(), 2, 1), (other_station(), 3, 3)]
    {
        let done = agency.execute(&actor, recognizing(open(number, complete()), recognition));
        assert!(
            matches!(done, Ok(Outcome::UploadOpen { session, .. }) if session.evidence_id == id(expected))
        );
    }
    // A signed abort names the upload key.
    assert_eq!(agency.open(&station(), 2, complete()).evidence_id, id(1));
}

#[test]
fn evidence_from_before_the_second_protocol_enters_the_index_in_steps() {
    let mut world = World::begun();
    let noted = |number: usize| Descriptor { note: Some(number.to_string()), ..complete() };
    for number in 1..=300 {
        world.execute(&station(), numbered(number, noted(number))).expect("opened");
        world.execute(&station(), seal(numbered_id(number), parts(1000), None)).expect("sealed");
    }
    assert_eq!(upload(&mut world, &station(), 1, noted(1), Some(Recorder)), Merged::No);
    assert!(!world.kv.keys().any(|key| matches!(key[0], 0x28..=0x2a)));
    world.kv.insert(vec![0x57], 2_u64.to_be_bytes().to_vec());
    for (number, old, expected) in
        [(2, 256, Merged::AtEnd), (3, 257, Merged::AtEnd), (4, 300, Merged::AtStart)]
    {
        assert_eq!(upload(&mut world, &station(), number, noted(old), Some(Recorder)), expected);
    }
}

#[test]
fn r26_another_spelling_is_merged_unless_it_corrects_the_case_or_an_officer() {
    type Spell = fn(&mut Descriptor, String);
    let rows: [(Spell, _, _, _); 3] = [
        (|it, text| it.recorder = Some(text), "BWC-0042", "bwc–0042", Merged::AtStart),
        (|it, text| it.case = Some(text), "C-1", "c-1 ", Merged::No),
        (|it, text| it.officers = vec![text], "310115-0001", "３10115-0001", Merged::No),
    ];
    for (spell, right, other, corrected) in rows {
        for (texts, expected) in [([right, other], Merged::AtStart), ([other, right], corrected)] {
            let mut agency = agency();
            agency.create_case("C-1");
            let [first, second] = texts.map(|text| {
                let mut descriptor = Descriptor { recorder_signature: None, ..complete() };
                spell(&mut descriptor, text.to_owned());
                descriptor
            });
            agency.put(&station(), first);
            assert_eq!(
                upload(&mut agency, &station(), 9, second, Some(Recorder)),
                expected,
                "{texts:?}"
            );
        }
    }
}
