//! Conflicts between the holder of a recorder and its files, and what two people decide about them.

use custos_core::{
    Actor, Descriptor, EvidenceId, RejectionCode as Code,
    filing::{AttributionReport, DispatchLine},
    records::*,
    tasks::WorkList::{AttributionsToApprove, OfficerConflicts},
};
use custos_ledger::{Command, ReadAs, catalogue, check_successor, filing::GetAttribution};

use crate::{
    agency::*,
    filing::{clip, dock, evening, filing, line, may_watch, place, sign, tasks},
    world::{ask, developer},
};

/// The numbers of the officer who has the recorder, and of two others.
const HOLDER: &str = "310115-0001";
const NAMED: &str = "310115-0002";
const THIRD: &str = "310115-0003";

fn naming(numbers: &[&str]) -> Descriptor {
    Descriptor { officers: numbers.iter().map(|it| (*it).to_owned()).collect(), ..clip(10, 20) }
}

fn to(evidence: EvidenceId, person: &str) -> Command {
    records(AttributeEvidence { evidence, person: person.to_owned(), reason: "seen".to_owned() })
}

fn refusal(evidence: EvidenceId) -> Command {
    records(RejectAttribution { evidence, reason: "off duty".to_owned() })
}

fn decide(agency: &mut Agency, id: EvidenceId, person: &str) {
    for actor in [custodian(), head()] {
        agency.done_command(&actor, to(id, person));
    }
}

fn report(agency: &Agency, evidence: EvidenceId) -> AttributionReport {
    ask(&agency.kv, ReadAs { reader: developer(), query: GetAttribution { evidence } })
}

fn watchers(agency: &mut Agency, id: EvidenceId) -> Vec<&'static str> {
    let all = [(HOLDER, officer()), (NAMED, second_officer()), (THIRD, traffic_officer())];
    all.into_iter().filter(|it| may_watch(agency, &it.1, id)).map(|it| it.0).collect()
}

#[test]
fn r4_only_a_file_that_names_others_instead_of_the_holder_is_a_conflict() {
    let mut agency = evening(3);
    let examples: [(&[&str], bool); 9] = [
        (&[NAMED], true),
        (&[NAMED, THIRD], true),
        (&["unregistered"], true),
        (&[], false),
        (&[NAMED, HOLDER], false),
        (&["000000"], false),
        (&["00310115-0001"], false),
        (&["310115－0001"], false),
        (&["CHEN.JIE"], false),
    ];
    for (numbers, is_conflict) in examples {
        let id = dock(&mut agency, naming(numbers));
        assert_eq!(tasks(&agency, OfficerConflicts).contains(&id), is_conflict, "{numbers:?}");
    }
    agency.put(&officer(), naming(&[NAMED]));
    dock(&mut agency, Descriptor { recorder: None, ..naming(&[NAMED]) });
    // One person cannot end a task by correcting the description.
    let first = tasks(&agency, OfficerConflicts)[0];
    agency.done(&officer(), describe(first, naming(&[HOLDER])));
    assert_eq!(tasks(&agency, OfficerConflicts).len(), 3);
}

#[test]
fn r23_access_and_responsibility_follow_each_decision_and_holds_stay() {
    for order in [[HOLDER, NAMED, THIRD], [NAMED, THIRD, NAMED], [THIRD, HOLDER, NAMED]] {
        let mut agency = evening(3);
        let id = dock(&mut agency, naming(&[NAMED]));
        for number in [HOLDER, NAMED, THIRD] {
            let target = EvidenceFilter { officer: Some(number.to_owned()), ..Default::default() };
            agency.create_hold(&auditor(), HoldReason::Complaint, target);
        }
        for number in order {
            let before = watchers(&mut agency, id);
            agency.done_command(&custodian(), to(id, number));
            assert_eq!(watchers(&mut agency, id), before);
            assert_eq!(tasks(&agency, AttributionsToApprove), [id]);
            agency.done_command(&head(), to(id, number));
            assert_eq!(watchers(&mut agency, id), [number]);
            let item = catalogue::Item::load(&agency.kv, id).expect("sealed");
            assert_eq!(item.descriptor().officers, [number]);
            assert_eq!(catalogue::officers_of(&agency.kv, &item.record, &item.metadata), [number]);
            assert!(tasks(&agency, OfficerConflicts).is_empty());
            assert!(tasks(&agency, AttributionsToApprove).is_empty());
        }
        assert_eq!(agency.retention_status(id).holds.len(), 3);
    }
}

#[test]
fn i4_the_log_has_both_attributions_and_both_people_and_no_snapshot_drops_them() {
    let mut agency = evening(3);
    let id = dock(&mut agency, naming(&[NAMED]));
    let before = agency.kv.clone();
    decide(&mut agency, id, THIRD);
    let entry = agency.entry(report(&agency, id).decisions[0].log_index);
    assert_eq!(entry.actor.as_deref(), Some("wang.wei (unit-head)"));
    assert_eq!(
        entry.parameters.to_string(),
        "command correct_attribution, holder sun.hao, supersedes chen.jie, \
         supersedes 310115-0002, requested by li.na: seen"
    );
    assert_eq!(check_successor(&before, &agency.kv), Ok(()));
    let key = before.keys().find(|it| it[0] == 0x90).expect("the filing state");
    for (own, other) in [(&before, &agency.kv), (&agency.kv, &before)] {
        let mut forged = own.clone();
        forged.insert(key.clone(), other[key].clone());
        assert!(check_successor(own, &forged).is_err());
    }
}

#[test]
fn i8_nobody_decides_alone_or_approves_in_an_own_matter() {
    let mut agency = evening(3);
    let [id, plain] = [naming(&[NAMED]), clip(30, 40)].map(|it| dock(&mut agency, it));
    agency.done_command(&custodian(), to(id, "wang.wei"));
    let stale = AttributeEvidence { evidence: id, person: head().name, reason: "seen".to_owned() };
    for (actor, command, code) in [
        (custodian(), to(id, "wang.wei"), Code::SelfApproval),
        (head(), to(id, "wang.wei"), Code::SelfApproval),
        (second_head(), expecting(1, stale), Code::RevisionMismatch),
        (head(), to(id, NAMED), Code::InvalidState),
        (officer(), to(id, "wang.wei"), Code::PermissionDenied),
        (officer(), refusal(id), Code::PermissionDenied),
        (traffic_head(), to(id, "wang.wei"), Code::OutsideScope),
        (head(), to(plain, HOLDER), Code::NoChange),
        (head(), refusal(plain), Code::NoChange),
        (head(), to(plain, ""), Code::FieldRequired),
        (head(), to(plain, "unregistered"), Code::InvalidReference),
        (head(), to(plain, &harbour_officer().name), Code::InvalidReference),
    ] {
        assert_eq!(agency.rejection(&actor, command).code, code);
    }
    assert!(tasks(&agency, OfficerConflicts).is_empty());
    agency.done_command(&head(), refusal(id));
    assert_eq!(tasks(&agency, OfficerConflicts), [id]);

    for number in [NAMED, HOLDER].repeat(8) {
        decide(&mut agency, plain, number);
    }
    assert_eq!(agency.rejection(&head(), to(plain, NAMED)).code, Code::LimitExceeded);
}

#[test]
fn i8_a_request_ends_with_a_key_or_the_permission_of_its_requester() {
    let Actor { name, role, .. } = custodian();
    let person = people().into_iter().find(|it| it.id == name).expect("registered");
    let key = Key::id_of([77; 32]);
    for change in [
        records(UpdatePerson { person: Person { org_unit: "traffic".to_owned(), ..person } }),
        records(RevokeKey { key: key.clone(), holder: None, reason: "stolen".to_owned() }),
    ] {
        let mut agency = evening(3);
        let id = dock(&mut agency, naming(&[NAMED]));
        agency.done_command(&custodian(), to(id, NAMED));
        agency.done(&developer(), AddKey { key: key.clone(), holder: name.clone(), role });
        agency.done_command(&developer(), change);
        assert_eq!(tasks(&agency, OfficerConflicts), [id]);
        agency.done_command(&head(), to(id, NAMED));
        assert_eq!(filing(&agency, id).officer.as_deref(), Some(HOLDER));
    }
}

#[test]
fn r4_the_rules_of_the_new_person_apply_and_an_earlier_filing_becomes_a_task() {
    let mut agency = evening(3);
    let of_named = |it| DispatchLine { officer: NAMED.to_owned(), ..it };
    sign(
        &mut agency,
        &[line(0, 60, "A"), of_named(line(30, 60, "A")), of_named(line(100, 160, "B"))],
    );
    let unregistered = Descriptor { recorder: Some("other".to_owned()), ..clip(110, 120) };
    let wrong_clock = Descriptor { device_ahead_ms: Some(HOUR_MS), ..clip(110, 120) };
    let ids =
        [clip(10, 20), clip(40, 50), clip(110, 120), unregistered, wrong_clock, clip(210, 220)]
            .map(|it| dock(&mut agency, it));
    for id in ids {
        decide(&mut agency, id, NAMED);
        assert_eq!(filing(&agency, id).unattributed, None);
    }
    sign(&mut agency, &[line(200, 260, "A"), of_named(line(200, 260, "B"))]);
    assert_eq!(ids.map(|it| place(&agency, it)), ["A officer-changed", "A", "B", "B", "", "B"]);
    decide(&mut agency, ids[0], HOLDER);
    assert_eq!(place(&agency, ids[0]), "A");
}

#[test]
fn older_evidence_has_no_task_and_can_be_corrected_after_the_upgrade() {
    for protocol in [1, 2] {
        let mut agency = evening(protocol);
        let id = dock(&mut agency, naming(&[NAMED]));
        assert!(agency.execute(&custodian(), to(id, HOLDER)).is_err());
        agency.kv.insert(vec![0x57], 3_u64.to_be_bytes().to_vec());
        assert!(tasks(&agency, OfficerConflicts).is_empty());
        assert_eq!(report(&agency, id).conflicting.is_empty(), protocol == 1);
        decide(&mut agency, id, HOLDER);
        assert_eq!(watchers(&mut agency, id), [HOLDER]);
    }
}
