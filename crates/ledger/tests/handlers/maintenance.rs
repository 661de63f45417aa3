//! Reports of processes, and the rotation of the key-encryption key.

use custos_codec::{
    DataKey,
    kek::{SecretKek, fingerprint, unwrap},
};
use custos_core::{
    Actor, NodeIdentity, NodeRole, Rejection, Sha256Hash, Timestamp,
    keys::{KekPublicKey, KeyStatus, ProcessReport},
    records::{GrantScope, Quota, RecordsPolicy, RotateKek},
};
use custos_ledger::{
    Command, GetCheckpoint, GetCluster, MemoryKv, Outcome, check_successor,
    maintenance::{ChargeUpload, GetMaintenance, MaintenanceCommand, RewrapKeys, UsedCertificate},
};

use crate::{
    agency::{plus, read, records},
    world::{World, ask, complete, developer, numbered, numbered_id, parts, policy, station},
};

const DATA_KEY: u8 = 0x13;

fn kek(number: u8) -> SecretKek {
    SecretKek { id: [number; 8], key: [number; 32].into() }
}

fn public(number: u8) -> KekPublicKey {
    kek(number).public((number > 1).then(|| kek(number - 1)).as_ref())
}

fn send(world: &mut World, name: &str, kek: Option<KekPublicKey>, protocol: u32) {
    let time = world.now;
    let report = ProcessReport {
        time,
        certificate_expires_at: time,
        authority_expires_at: time,
        kek,
        key_file_problem: None,
        protocol,
        is_ledger_member: name.starts_with("ledger"),
    };
    let actor = Actor { name: name.to_owned(), ..Actor::system() };
    world.execute(&actor, MaintenanceCommand::ReportProcess(report).into()).expect("reported");
}

fn report(world: &mut World, gateway: &str, key: KekPublicKey) {
    send(world, gateway, Some(key), 1);
}

fn rotate(world: &mut World, key: &KekPublicKey) -> Result<Outcome, Rejection> {
    let command = RotateKek { key: fingerprint(key), reason: "yearly".to_owned() };
    world.execute(&developer(), records(command))
}

fn step(world: &mut World) {
    let command = MaintenanceCommand::RewrapKeys(RewrapKeys {});
    world.execute(&Actor::system(), command.into()).expect("accepted");
}

fn status(world: &World) -> KeyStatus {
    ask(&world.kv, GetMaintenance).keys
}

fn open(world: &mut World, number: usize, with: u8) {
    let mut command = numbered(number, complete());
    if let Command::OpenUpload { wrapped_key, .. } = &mut command {
        *wrapped_key = kek(with).wrap([0; 12], &DataKey::new([7; 32]), numbered_id(number));
    }
    world.execute(&station(), command).expect("opened");
}

fn put(world: &mut World, number: usize, with: u8) {
    open(world, number, with);
    let (evidence_id, written) = (numbered_id(number), Default::default());
    let seal = Command::Seal { evidence_id, parts: parts(1000), written };
    world.execute(&station(), seal).expect("sealed");
}

fn with_items(count: usize) -> World {
    let station_quotas = vec![Quota { id: "*".to_owned(), mib_per_day: 1000 }];
    let mut world = World::begun_under(RecordsPolicy { station_quotas, ..policy() });
    world.execute(&Actor::system(), Command::AdoptKey { key_id: [1; 8] }).expect("adopted");
    report(&mut world, "g1", public(1));
    (1..=count).for_each(|number| put(&mut world, number, 1));
    world
}

/// Returns how many of the items the first keys open.
fn readable(world: &mut World, items: usize, keys: u8) -> usize {
    let keks: Vec<_> = (1..=keys).map(kek).collect();
    let opens = |id: &_| match world.execute(&developer(), read(*id, GrantScope::View, None)) {
        Ok(Outcome::ViewRecorded(it)) => unwrap(&keks, &it.wrapped_key, *id).is_ok(),
        other => panic!("{other:?}"),
    };
    (1..=items).map(numbered_id).filter(opens).count()
}

/// Each command of servers, for the golden files.
pub(crate) fn history() -> World {
    let mut world = with_items(1);
    open(&mut world, 2, 1);
    let charge = MaintenanceCommand::ChargeUpload(ChargeUpload { evidence_id: numbered_id(2) });
    world.execute(&station(), charge.into()).expect("charged");
    report(&mut world, "g1", public(2));
    rotate(&mut world, &public(2)).expect("started");
    step(&mut world);
    record(&mut world, certificate()).expect("recorded");
    world
}

fn certificate() -> UsedCertificate {
    UsedCertificate {
        fingerprint: Sha256Hash([1; 32]),
        key: Sha256Hash([2; 32]),
        holder: "li (officer)".to_owned(),
        issuer: "CN=Agency".to_owned(),
        valid_from: Timestamp::from_millis(1000),
        valid_until: Timestamp::from_millis(2000),
    }
}

fn record(world: &mut World, certificate: UsedCertificate) -> Result<Outcome, Rejection> {
    world.execute(&Actor::system(), MaintenanceCommand::RecordCertificate(certificate).into())
}

#[test]
fn i4_a_certificate_has_one_entry_which_a_false_report_does_not_prevent() {
    let mut world = with_items(1);
    let mut entries_for = |certificate| {
        let before = ask(&world.kv, GetCheckpoint).size;
        record(&mut world, certificate).ok().map(|_| ask(&world.kv, GetCheckpoint).size - before)
    };
    assert_eq!(entries_for(UsedCertificate { holder: "wu".to_owned(), ..certificate() }), Some(1));
    assert_eq!(entries_for(certificate()), Some(1));
    assert_eq!(entries_for(certificate()), Some(0));
    assert_eq!(entries_for(UsedCertificate { issuer: "a\nb".to_owned(), ..certificate() }), None);
    let valid_until = Timestamp::from_millis(i64::MAX);
    assert_eq!(entries_for(UsedCertificate { valid_until, ..certificate() }), None);
}

#[test]
fn i8_a_storage_node_cannot_report_as_a_gateway_or_replace_the_report_of_a_ledger_member() {
    let mut world = with_items(1);
    send(&mut world, "ledger-1", None, 1);
    let reports = |world: &World| {
        let all = ask(&world.kv, GetMaintenance).keys.processes.into_iter();
        all.filter(|it| it.name == "ledger-1").map(|it| it.report).collect::<Vec<_>>()
    };
    let of_member = reports(&world).remove(0);
    let mut send_as_storage = |key_file_problem| {
        let report =
            ProcessReport { is_ledger_member: false, key_file_problem, ..of_member.clone() };
        let actor = Actor { name: "ledger-1".to_owned(), ..Actor::system() };
        world.execute(&actor, MaintenanceCommand::ReportProcess(report).into()).is_ok()
    };
    let accepted = [Some("is lost".to_owned()), None].map(&mut send_as_storage);
    assert_eq!((accepted, reports(&world).contains(&of_member)), ([false, true], true));
}

#[test]
fn i8_a_revoked_gateway_no_longer_prevents_a_rotation() {
    let mut world = with_items(1);
    report(&mut world, "g1", public(2));
    report(&mut world, "stolen", public(1));
    for (role, is_possible) in [(NodeRole::Storage, false), (NodeRole::Gateway, true)] {
        let identity = NodeIdentity { role, name: "stolen".to_owned() };
        let revoke = Command::RevokeNode { identity, reason: "stolen".to_owned() };
        world.execute(&developer(), revoke).expect("revoked");
        assert_eq!(rotate(&mut world, &public(2)).is_ok(), is_possible, "{role}");
    }
}

#[test]
fn a_report_with_an_impossible_time_is_rejected() {
    let mut world = with_items(1);
    report(&mut world, "g1", public(1));
    let valid = ask(&world.kv, GetMaintenance).keys.processes.remove(0).report;
    for millis in [-1, i64::MAX] {
        let certificate_expires_at = Timestamp::from_millis(millis);
        let report = ProcessReport { certificate_expires_at, ..valid.clone() };
        let command = MaintenanceCommand::ReportProcess(report).into();
        assert_eq!(world.execute(&Actor::system(), command).expect_err("rejected").field, "report");
    }
}

#[test]
fn i8_after_a_rotation_the_old_key_opens_nothing_and_no_item_is_lost() {
    let mut world = with_items(150);
    let mut states = vec![world.kv.clone()];
    for (number, items) in [(2, 152), (3, 154)] {
        report(&mut world, "g1", public(number));
        rotate(&mut world, &public(number)).expect("started");
        step(&mut world);
        let (running, old) = (status(&world), readable(&mut world, items - 2, number - 1));
        assert_eq!((running.rewrapped_keys, old), (64, items - 2 - 64));
        assert!(running.rotation_percent.is_some_and(|it| (25..60).contains(&it)), "{running:?}");
        assert_eq!(readable(&mut world, items - 2, number), items - 2);
        states.push(world.kv.clone());

        // One gateway has not noticed the rotation yet.
        put(&mut world, items - 1, number - 1);
        put(&mut world, items, number);
        report(&mut world, "g1", public(number + 1));
        let early = rotate(&mut world, &public(number + 1)).expect_err("one is running");
        assert!(early.reason.contains("previous rotation"), "{early}");
        (0..2).for_each(|_| step(&mut world));
        assert_eq!(status(&world).rotation_percent, None);
        assert!(world.last_entry().parameters.to_string().contains("complete_kek_rotation"));
        assert_eq!(readable(&mut world, items, number - 1), 0);
        assert_eq!(readable(&mut world, items, number), items);
    }
    for earlier in states {
        assert_eq!(check_successor(&earlier, &world.kv), Ok(()));
    }
}

#[test]
fn i8_a_rotation_needs_a_key_that_all_gateways_have_and_the_previous_key_has_signed() {
    let mut world = with_items(1);
    let reason = |world: &mut World, key| rotate(world, &key).expect_err("rejected").reason;
    assert!(reason(&mut world, public(2)).contains("any gateway"));
    assert!(reason(&mut world, public(1)).contains("became the key"));
    report(&mut world, "g1", public(3));
    assert!(reason(&mut world, public(3)).contains("any gateway"));

    report(&mut world, "g1", public(2));
    report(&mut world, "g2", public(1));
    assert!(reason(&mut world, public(2)).contains("key file of g2"));
    world.now = plus(world.now, 15 * 60_000);
    report(&mut world, "g1", public(2));
    let command = RotateKek { key: fingerprint(&public(2)), reason: "mine".to_owned() };
    for actor in [station(), Actor::system()] {
        world.execute(&actor, records(command.clone())).expect_err("not an administrator");
    }
    rotate(&mut world, &public(2)).expect("g2 has stopped");
}

#[test]
fn i8_a_ledger_member_cannot_encrypt_the_data_keys_to_a_key_of_its_own() {
    let own = with_items(2).kv;
    // It replaces the first key with one that it has, rotates, and then puts the first key back.
    let mut forger = with_items(2);
    forger.kv.remove(&vec![0x0f]);
    let first = SecretKek { id: [1; 8], ..kek(9) };
    let next = kek(2).public(Some(&first));
    report(&mut forger, "g1", first.public(None));
    report(&mut forger, "g1", next.clone());
    rotate(&mut forger, &next).expect("started");
    step(&mut forger);
    let forged: MemoryKv =
        forger.kv.into_iter().filter(|it| it.0[0] == DATA_KEY || it.0 == [0x0f]).collect();
    let (mut with_chain, mut without) = (own.clone(), own.clone());
    without.extend(forged.clone().into_iter().filter(|it| it.0[0] == DATA_KEY));
    with_chain.extend(forged);
    assert!(
        check_successor(&own, &without).is_err() && check_successor(&own, &with_chain).is_err()
    );

    let genuine = &own[&vec![0x0f]];
    let state = with_chain.get_mut(&vec![0x0f]).expect("exists");
    state.splice(..genuine.len(), genuine.clone());
    assert_eq!(ask(&with_chain, GetMaintenance).keys.keks[0].key, public(1));
    assert!(check_successor(&own, &with_chain).is_err());
}

#[test]
fn the_protocol_rises_when_all_ledger_members_and_running_processes_support_it() {
    let mut world = World::begun();
    let after = |world: &mut World, name, protocol| {
        send(world, name, None, protocol);
        ask(&world.kv, GetCluster).expect("initialized").protocol
    };
    assert_eq!(after(&mut world, "store-1", 9), 1, "I8: not by one storage node");
    for (name, token) in [("ledger-1", [1; 16]), ("ledger-2", [2; 16])] {
        let (name, endpoint) = (name.to_owned(), format!("https://{name}:7402"));
        let admit = Command::AdmitLedgerMember { token, name, endpoint };
        world.execute(&Actor::system(), admit).expect("admitted");
    }
    let steps = [("ledger-1", 2), ("store-1", 1), ("ledger-2", 3), ("store-1", 3), ("store-2", 1)];
    assert_eq!(steps.map(|(name, protocol)| after(&mut world, name, protocol)), [1, 1, 1, 2, 2]);
}
