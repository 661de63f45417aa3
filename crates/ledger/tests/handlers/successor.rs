//! Which snapshots a member rejects (invariants I3, I4). `World` and the model check that it accepts
//! the states that commands lead to.

use custos_core::{Actor, records::HoldReason};
use custos_ledger::{NotASuccessor, check_successor};

use crate::{
    agency::{Agency, custodian, disposal, extend, note, of_evidence, officer},
    cluster_world::revoke,
    world::{complete, developer, station},
};

#[test]
fn i3_i4_a_successor_keeps_the_log_the_evidence_its_keys_and_the_records() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let older = agency.kv.clone();
    let sealed = agency.sealed_in_case("C-1").evidence_id;
    let (_, open) = agency.next_upload(complete());
    agency.execute(&station(), open).expect("opened");
    agency.create_hold(&officer(), HoldReason::Complaint, of_evidence(sealed));
    let until = agency.now.plus_days(5000);
    agency.done(&custodian(), extend(sealed, until));
    agency.execute(&developer(), revoke("gateway/a")).expect("revoked");
    let own = agency.kv.clone();
    agency.done(&officer(), note(sealed, "seen"));
    assert_eq!(check_successor(&own, &agency.kv), Ok(()));
    assert!(check_successor(&own, &older).is_err());

    let is_kept = |key: &&Vec<u8>| match key[..] {
        [0x12 | 0x21 | 0x42..=0x44 | 0x63..=0x65, ..] | [0x72, 11, ..] => false,
        [0x30 | 0x32, ..] => true,
        _ => own.contains_key(*key),
    };
    for key in agency.kv.keys().filter(is_kept) {
        let mut forged = agency.kv.clone();
        let mut value = forged.remove(key).expect("exists");
        assert!(check_successor(&own, &forged).is_err(), "without {key:x?}");
        if matches!(key[0], 0x01 | 0x10 | 0x13 | 0x30..=0x32 | 0x72) {
            *value.last_mut().expect("not empty") ^= 1;
            forged.insert(key.clone(), value);
            assert!(check_successor(&own, &forged).is_err(), "with another {key:x?}");
        }
    }
}

#[test]
fn i3_r10_a_successor_destroys_evidence_only_with_an_entry_after_the_retention() {
    let mut agency = Agency::new();
    let ids = agency.expired("C-1", 1);
    let own = agency.kv.clone();
    agency.executed(&ids);
    let authorized = agency.kv.clone();
    agency.done(&Actor::system(), disposal("D1", ids[0]));

    // The same log, but with a longer retention.
    let mut other = Agency::new();
    other.expired("C-1", 1);
    let until = other.now.plus_days(100);
    other.done(&custodian(), extend(ids[0], until));
    let mut retained = own.clone();
    retained.extend(other.kv.clone().into_iter().filter(|(key, _)| key[0] == 0x70));

    let is_about_evidence = |it| matches!(it, Err(NotASuccessor::Key(key)) if key[0] == 0x10);
    for mut later in [authorized, agency.kv.clone()] {
        assert_eq!(check_successor(&own, &later), Ok(()));
        assert!(is_about_evidence(check_successor(&retained, &later)));
        // The log without its new entries.
        later.insert(vec![0x03], own[&vec![0x03]].clone());
        assert!(is_about_evidence(check_successor(&own, &later)));
    }
}
