//! Which uploads are merged with earlier evidence, and what their uploaders learn.

use custos_core::{
    Actor, Blake3Hash, CustodyAction, Descriptor, EvidenceId, RejectionCode, RemovalReason, Role,
    SealedParts, Sha256Hash, UploadKey,
    records::{Classification, Station, UpdateStation},
};
use custos_ledger::{
    Command, GetEvidenceSummary, GetShardPolicy,
    MergeScope::{self, Recorder, Uploader},
    Outcome, ReadAs, Recognition,
    holdings::Written,
    proofs::{ConfirmReadBack, GetReceipt},
};

use crate::{
    agency::{
        Agency, classify, custodian, disposal, harbour_custodian, head, officer, photo, station_of,
    },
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
    assert_eq!((entry.action, entry.evidence_id), (CustodyAction::UploadAborted, Some(id(9))));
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
fn i3_evidence_that_is_being_destroyed_replaces_no_upload_and_leaves_the_index() {
    let mut agency = agency();
    let ids = agency.expired("C-1", 1);
    agency.executed(&ids);
    assert_eq!(upload(&mut agency, &station(), 9, photo("C-1"), Some(Recorder)), Merged::No);
    let indexed = |agency: &Agency| agency.kv.keys().filter(|key| key[0] == 0x28).count();
    assert_eq!(indexed(&agency), 2);
    agency.done(&Actor::system(), disposal("D1", ids[0]));
    assert_eq!(indexed(&agency), 1);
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
