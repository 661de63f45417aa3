//! The inventory of a case, and the copies that are made for it.

use custos_core::{
    Actor, EvidenceId, LogIndex, ParameterKey, RejectionCode, Stage,
    records::{Classification, CreateExport, CreateGrant, GrantScope},
};
use custos_ledger::{
    Command, ListEntries, ReadAs, ViewRequest,
    proofs::{DiscloseEntries, case_purpose},
};

use crate::{
    agency::*,
    world::{ask, developer, try_ask},
};

fn upgrade(agency: &mut Agency) {
    agency.kv.insert(vec![0x57], 2_u64.to_be_bytes().to_vec());
}

fn export(grant: Option<&str>) -> Command {
    let (case, grant) = (Some("C-1".to_owned()), grant.map(str::to_owned));
    records(CreateExport { case, evidence: Vec::new(), grant, purpose: None })
}

/// Takes an inventory, and returns its counts.
fn counts(agency: &mut Agency, actor: &Actor, grant: Option<&str>) -> String {
    agency.execute(actor, export(grant)).expect("entered");
    let is_count = |key| matches!(key, ParameterKey::Count | ParameterKey::ExcludedCount);
    let found = agency.last_entry().parameters.0.into_iter().filter(|it| is_count(it.0));
    Vec::from_iter(found.map(|it| it.1)).join(", ")
}

fn copy_for(inventory: LogIndex, evidence_id: EvidenceId) -> Command {
    let (purpose, scope) = (Some(case_purpose(inventory, Some("a: b"))), GrantScope::Copy);
    Command::RecordView(ViewRequest {
        evidence_id,
        start: 0,
        end: None,
        purpose,
        scope,
        grant: None,
    })
}

#[test]
fn r21_an_inventory_counts_what_was_destroyed_and_reassigned_before_the_second_protocol() {
    let mut agency = Agency::new();
    let old = agency.expired("C-1", 5);
    agency.create_case("C-2");
    for id in &old[1..3] {
        agency.done(&custodian(), reassign(*id, "C-2", Stage::Investigation));
    }
    agency.destroyed(&old[..2]);
    assert_eq!(agency.rejection(&developer(), export(None)).field, "cluster");
    assert!(!agency.kv.keys().any(|key| matches!(key[0], 0x24..=0x26)));

    upgrade(&mut agency);
    let expected = "2, withheld 0, reassigned 1, destroyed 2";
    assert_eq!(counts(&mut agency, &developer(), None), expected);
    agency.pass_days(1);
    assert!(agency.kv.keys().any(|key| key[0] == 0x25));
    assert_eq!(counts(&mut agency, &developer(), None), expected);
    agency.destroyed(&old[3..4]);
    agency.done(&custodian(), reassign(old[2], "C-1", Stage::Investigation));
    assert_eq!(counts(&mut agency, &developer(), None), "2, withheld 0, reassigned 0, destroyed 3");
}

#[test]
fn r21_no_inventory_is_taken_until_the_old_dispositions_are_read() {
    let mut agency = Agency::new();
    let old = agency.expired("C-1", 2);
    for _ in 0..4096 {
        let id = agency.proposed(&old[..1]).id;
        agency.done(&custodian(), cancel(&id));
    }
    agency.destroyed(&old[1..]);
    upgrade(&mut agency);
    assert_eq!(agency.execute(&developer(), export(None)).expect_err("behind").field, "cluster");
    agency.execute(&Actor::system(), Command::AdvanceClock).expect("advanced");
    assert_eq!(counts(&mut agency, &developer(), None), "1, withheld 0, reassigned 0, destroyed 1");
}

#[test]
fn r19_an_inventory_names_no_evidence_to_a_person_without_the_clearance() {
    let mut agency = Agency::new();
    upgrade(&mut agency);
    agency.create_case("C-1");
    let [_, secret] = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    agency.done(&head(), classify(secret, Classification::StateSecret));
    let apply = CreateGrant { scope: GrantScope::Copy, ..application_for_case("C-1") };
    let grant = grant_of(agency.done(&custodian(), apply)).id;
    agency.done(&head(), approval(&grant));
    let found = counts(&mut agency, &custodian(), Some(&grant));
    assert_eq!(found, "1, withheld 1, reassigned 0, destroyed 0");
    counts(&mut agency, &developer(), None);

    let sees_it = |reader| {
        let record = Some("case/C-1".to_owned());
        let query = ListEntries { from: LogIndex(0), limit: 100, evidence_id: None, record };
        let entries = ask(&agency.kv, ReadAs { reader, query }).items;
        entries.iter().filter_map(|it| it.detail()).any(|it| it.contains(&secret.to_string()))
    };
    assert_eq!([custodian(), auditor()].map(sees_it), [false, true]);
    let is_disclosed = |reader| {
        let (indexes, log_size) = (vec![agency.last_entry().index], agency.checkpoint().size);
        let found =
            try_ask(&agency.kv, ReadAs { reader, query: DiscloseEntries { indexes, log_size } });
        found.ok().map(|it| !it.text.contains(" - "))
    };
    let found = [head(), harbour_auditor(), auditor()].map(is_disclosed);
    assert_eq!(found, [None, Some(false), Some(true)]);
}

#[test]
fn r21_a_copy_cannot_name_an_outdated_or_foreign_inventory() {
    let mut agency = Agency::new();
    upgrade(&mut agency);
    agency.create_case("C-1");
    let (id, other) = (agency.sealed_in_case("C-1").evidence_id, agency.unassigned().evidence_id);
    counts(&mut agency, &developer(), None);
    let index = agency.last_entry().index;
    agency.execute(&developer(), copy_for(index, id)).expect("copied");
    assert!(agency.last_entry().parameters.0.contains(&(ParameterKey::Purpose, "a: b".into())));

    let another = Actor { name: "another".to_owned(), ..developer() };
    for (actor, command) in [
        (another, copy_for(index, id)),
        (developer(), copy_for(index, other)),
        (developer(), copy_for(LogIndex(1 << 60), id)),
    ] {
        assert_eq!(agency.rejection(&actor, command).code, RejectionCode::InvalidReference);
    }
    agency.done(&custodian(), assign(other, "C-1", Stage::Investigation));
    assert_eq!(
        agency.rejection(&developer(), copy_for(index, id)).code,
        RejectionCode::InvalidState
    );
}
