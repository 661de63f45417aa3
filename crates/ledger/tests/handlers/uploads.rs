//! Uploads that are accepted. The tables in [`rejections`](crate::rejections) have the others.

use custos_core::{
    Actor, ChunkSize, CustodyEvent, Descriptor, ErasureProfile, EvidenceKind, EvidenceRecord,
    LogIndex, PlacementGroupId, RejectionCode, Rule, SealedParts, Timestamp, UploadKey,
    UploadSession,
    records::{Classification, Station, UpdateStation},
};
use custos_ledger::{Command, CustodyLeaf, Outcome, Subject};

use crate::{
    agency::{Agency, administrator, station_of},
    world::{
        START_MS, WRAPPED_KEY, World, abort, assert_rejected, complete, id, open, parts, seal,
        station,
    },
};

#[test]
fn i3_an_upload_is_stored_as_requested_and_found_by_its_key() {
    let mut world = World::begun();
    let session = world.open(&station(), 1, complete());
    let expected = UploadSession {
        evidence_id: id(1),
        actor: station(),
        descriptor: complete(),
        opened_at: world.now,
        profile: ErasureProfile::P4_2,
        chunk_size: ChunkSize::DEFAULT,
        placement_group: PlacementGroupId(3),
        retain_until: world.now.plus_days(730),
    };
    assert_eq!(session, expected);
    assert_eq!((world.upload(1), world.evidence(1)), (Some(session.clone()), None));

    // The ID and the layout of a repeated request do not count.
    let log = world.log();
    let again = Command::OpenUpload {
        upload_key: UploadKey([1; 32]),
        evidence_id: id(99),
        descriptor: complete(),
        profile: ErasureProfile::P2_1,
        chunk_size: ChunkSize::MAX,
        placement_group: PlacementGroupId(9),
        wrapped_key: vec![1],
        gateway: String::new(),
        recognition: None,
    };
    let renewed = Actor { fingerprint: [0xee; 32], ..station() };
    let done = world.execute(&renewed, again);
    let (first, wrapped_key) = (Box::new(session.clone()), WRAPPED_KEY.to_vec());
    assert_eq!(done, Ok(Outcome::UploadOpen { session: first, wrapped_key, has_quota: false }));
    assert_eq!((world.log(), world.upload(99)), (log, None));

    let parts = SealedParts { missing_shards: 2, ..parts(123_456) };
    let sealed = world.execute(&station(), seal(1, parts.clone()));
    let expected = EvidenceRecord {
        evidence_id: id(1),
        actor: station(),
        descriptor: complete(),
        opened_at: session.opened_at,
        sealed_at: world.now,
        seal_index: LogIndex(2),
        recorder_signature: None,
        parts: parts.clone(),
        profile: session.profile,
        chunk_size: session.chunk_size,
        placement_group: session.placement_group,
        retain_until: world.now.plus_days(730),
    };
    assert_eq!(sealed, Ok(Outcome::Sealed(Box::new(expected.clone()))));
    assert_eq!((world.upload(1), world.evidence(1)), (None, Some(expected.clone())));
    let entry = world.last_entry();
    assert!(entry.detail().expect("has parameters").ends_with(", missing shards 2"), "{entry:?}");
    let leaf = CustodyLeaf::decode(&entry.leaf).expect("canonical");
    let Subject::Sealed(subject) = leaf.subject else { panic!("{leaf:?}") };
    assert_eq!((subject.size, subject.retain_until), (123_456, expected.retain_until));
    let has = |hash: &[u8]| entry.leaf.windows(32).any(|it| it == hash);
    assert!(!has(&parts.blake3.0) && !has(&parts.sha256.0), "the leaf has only a commitment");

    let log = world.log();
    assert_eq!(world.execute(&station(), seal(1, parts)), sealed);
    let found = world.execute(&station(), open(1, complete()));
    assert_eq!(found, Ok(Outcome::AlreadySealed(Box::new(expected))));
    assert_eq!(world.log(), log);
}

#[test]
fn an_aborted_upload_is_gone_and_recorded_once() {
    let mut world = World::begun();
    world.open(&station(), 1, complete());
    let done = world.execute(&station(), abort(1));
    let entry = world.last_entry();
    assert_eq!(done, Ok(Outcome::Aborted(entry.index)));
    assert_eq!((entry.action, entry.evidence_id), (CustodyEvent::UploadAborted, Some(id(1))));
    assert_eq!((world.upload(1), world.evidence(1)), (None, None));
    assert_eq!(world.execute(&station(), abort(1)), done);
    assert_eq!(world.last_entry(), entry);
}

#[test]
fn r10_retention_counts_from_sealing_and_is_never_shorter_than_at_opening() {
    let mut world = World::begun();
    let photo = world.sealed(&station(), 1, Descriptor::of_kind(EvidenceKind::Photo));
    assert_eq!(photo.retain_until, photo.sealed_at.plus_days(365));
    let classification = Some(Classification::StateSecret);
    let secret = world.sealed(&station(), 2, Descriptor { classification, ..complete() });
    assert_eq!(secret.retain_until, secret.sealed_at.plus_days(3650));
    let session = world.open(&station(), 3, complete());
    // Another leader, whose clock is behind.
    world.now = Timestamp::from_millis(0);
    let done = world.execute(&station(), seal(3, parts(1)));
    let Ok(Outcome::Sealed(record)) = done else { panic!("{done:?}") };
    assert!(record.retain_until >= session.retain_until);
}

#[test]
fn r3_r8_claimed_times_are_stored_unchanged() {
    let mut world = World::begun();
    let captured_at = Some(Timestamp::from_millis(START_MS * 2));
    let claims = Descriptor { captured_at, notice_at_ms: Some(4200), ..complete() };
    assert_eq!(world.sealed(&station(), 1, claims.clone()).descriptor, claims);
}

#[test]
fn i1_an_inactive_station_can_finish_its_open_uploads() {
    let mut agency = Agency::new();
    let first = open(1, complete());
    let opened = agency.execute(&station(), first.clone());
    let station_entry = Station { active: false, ..station_of("market") };
    agency.done(&administrator(), UpdateStation { station: station_entry });
    assert_eq!(agency.execute(&station(), first.clone()), opened);
    let new = agency.execute(&station(), open(2, complete()));
    assert_rejected(new, RejectionCode::ActorInactive, Rule::R26, "actor");
    agency.execute(&station(), seal(1, parts(1000))).expect("sealed");
    let again = agency.execute(&station(), first);
    assert!(matches!(again, Ok(Outcome::AlreadySealed(_))), "{again:?}");
}

#[test]
fn i10_the_store_aborts_an_upload_after_30_days_unless_it_is_from_before_a_restore() {
    let (mut agency, system) = (Agency::new(), Actor::system());
    for number in [1, 2] {
        agency.execute(&station(), open(number, complete())).expect("opened");
    }
    agency.pass_days(29);
    assert_eq!(agency.rejection(&system, abort(1)).code, RejectionCode::NotOwner);
    agency.pass_days(1);
    assert_eq!(agency.rejection(&administrator(), abort(1)).code, RejectionCode::NotOwner);
    agency.execute(&system, abort(1)).expect("expired");

    let restore = Command::RestoreLedger { token: [1; 16], source: "backup".to_owned() };
    agency.execute(&system, restore).expect("restored");
    for person in [administrator(), crate::agency::auditor()] {
        agency.confirm_clock(&person).expect("confirmed");
    }
    assert_eq!(agency.rejection(&system, abort(2)).code, RejectionCode::NotOwner);
}
