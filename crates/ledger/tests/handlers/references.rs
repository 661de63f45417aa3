//! Spellings of references before and after the upgrade to protocol 2, and corrections of parties.

use custos_core::{
    Actor, Descriptor, LogIndex, RejectionCode, Stage,
    keys::ProcessReport,
    records::*,
    reference::{CheckReferences, REFERENCES_MAX, Reference, ReferenceKind},
};
use custos_ledger::{Outcome, ReadAs, maintenance::MaintenanceCommand, proofs::GetHistory};

use crate::{
    agency::*,
    world::{ask, developer, station, try_ask},
};

pub(crate) fn upgrade(agency: &mut Agency) {
    upgrade_to(agency, 2);
}

pub(crate) fn upgrade_to(agency: &mut Agency, protocol: u32) {
    let time = agency.now;
    let report = ProcessReport {
        time,
        certificate_expires_at: time,
        authority_expires_at: time,
        kek: None,
        key_file_problem: None,
        protocol,
        is_ledger_member: true,
    };
    agency
        .execute(&Actor::system(), MaintenanceCommand::ReportProcess(report).into())
        .expect("reported");
}

#[test]
fn r26_new_look_alikes_are_rejected_and_stored_twins_keep_working() {
    let numbered =
        |number: &str| Person { certificate_no: Some(number.to_owned()), ..person(&officer()) };
    let name = station().name;
    let twins = [
        (records(UpdateOrgUnit { org_unit: org_unit("Market", Some("city")) }), "market"),
        (
            records(UpdatePerson {
                person: Person { id: "Li.N\u{430}".into(), ..person(&custodian()) },
            }),
            "li.na",
        ),
        (
            records(UpdatePerson {
                person: Person { id: "new".into(), ..numbered("３１０１１５-0002") },
            }),
            "liu.yang",
        ),
        (
            records(UpdateRecorder {
                recorder: Recorder { id: "bwc-0042".into(), ..recorder_of("market") },
            }),
            RECORDER,
        ),
        (
            records(UpdateStation {
                station: Station { id: name.to_uppercase(), ..station_of("market") },
            }),
            &name,
        ),
    ];
    let (mut old, mut new) = (Agency::new(), Agency::new());
    for (twin, _) in &twins {
        old.done_command(&developer(), twin.clone());
    }
    old.create_case("C〔1〕");
    old.create_case("c[1]");
    upgrade(&mut old);
    upgrade(&mut new);
    for (twin, existing) in twins {
        old.done_command(&developer(), twin.clone());
        let rejection = new.rejection(&developer(), twin);
        assert_eq!(rejection.code, RejectionCode::AlreadyExists);
        assert!(rejection.reason.contains(existing), "{rejection}");
    }
    for case in ["C〔1〕", "c[1]"] {
        let evidence = old.sealed_in_case(case).evidence_id;
        assert_eq!(old.metadata(evidence).case.as_deref(), Some(case));
    }
    assert_eq!(
        old.rejection(&developer(), records(new_case("C（1）"))).code,
        RejectionCode::AlreadyExists
    );
    // The own number can get another spelling.
    new.done(&developer(), UpdatePerson { person: numbered("３１０１１５-0001") });
}

#[test]
fn r11_after_the_upgrade_holds_cover_every_spelling_and_earlier_copies_keep_their_history() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let text = |text: &str| Some(text.to_owned());
    let descriptor = Descriptor {
        recording: text("R-1"),
        sequence: Some(1),
        ..descriptor_of("c–１\u{200b} ", Stage::Investigation)
    };
    let evidence = agency.put(&station(), descriptor).evidence_id;
    let covering = [
        of_case("C-1"),
        at_location("century avenue 100"),
        EvidenceFilter { recording: text(" r\u{200e}—1 "), ..filter() },
        EvidenceFilter { recorder: text("bwc-0042"), ..filter() },
        EvidenceFilter { officer: text("３１０１１５－０００２"), ..filter() },
    ];
    let other = EvidenceFilter { recording: text("r-11"), ..filter() };
    for target in covering.iter().chain([&other]) {
        agency.create_hold(&auditor(), HoldReason::Flight, target.clone());
    }
    // A grant for the case does not reach this evidence.
    agency.done(&officer(), application_for_case("C-1"));
    let copy = |agency: &mut Agency| match agency
        .execute(&developer(), read(evidence, GrantScope::Copy, None))
    {
        Ok(Outcome::ViewRecorded(view)) => view.log_index,
        other => panic!("{other:?}"),
    };
    let before = copy(&mut agency);
    assert_eq!(agency.retention_status(evidence).holds, []);
    upgrade(&mut agency);
    assert_eq!(agency.retention_status(evidence).holds.len(), covering.len());
    let [before, after] = [before, copy(&mut agency)].map(|copy| {
        let query = GetHistory { copy, size: agency.checkpoint().size, from: LogIndex(0) };
        ask(&agency.kv, ReadAs { reader: developer(), query }).text.lines().count()
    });
    assert_eq!(after, before + 1 + covering.len(), "the second copy and the holds are added");
    agency.pass_days(36_600);
    assert_eq!(
        agency.rejection(&custodian(), records(proposal(&[evidence]))).code,
        RejectionCode::LegalHoldActive
    );
}

#[test]
fn r19_r23_similar_records_reveal_no_name_or_classified_case_that_the_caller_may_not_read() {
    use ReferenceKind::{Case, Officer, OrgUnit};
    let mut agency = Agency::new();
    upgrade(&mut agency);
    agency.create_case("C-1");
    agency.done(
        &head(),
        CreateCase { classification: Classification::StateSecret, ..new_case("S-1") },
    );
    for number in 0..1100 {
        let (id, certificate_no) = (format!("a{number}"), Some(format!("{number:06}")));
        agency.done(
            &developer(),
            UpdatePerson { person: Person { id, certificate_no, ..person(&officer()) } },
        );
    }
    let check = |reader, kind, text: &str, count| {
        let references = vec![Reference { kind, text: text.to_owned() }; count];
        try_ask(&agency.kv, ReadAs { reader, query: CheckReferences { references } })
    };
    for (reader, kind, text, expected) in [
        (station(), Case, "c-1", "C-1"),
        (station(), Case, "\u{421}–1\u{200b}", "C-1"),
        (officer(), OrgUnit, "Office of market", "market (Office of market)"),
        (harbour_officer(), OrgUnit, "Office of market", ""),
        (officer(), ReferenceKind::Person, "Li Na", "li.na (li.na)"),
        (station(), Case, "s-1", ""),
        (officer(), Case, "s-1", ""),
        (head(), Case, "s-1", "S-1"),
        (station(), Officer, "77", "000077"),
        (officer(), Officer, "77.0；310115-0002", "000077 310115-0002"),
        (officer(), Officer, "Xu Fei", "310115-0004 (xu.fei)"),
        (officer(), Officer, "A10", "000010 (a10)"),
        (station(), Officer, "Xu Fei", ""),
        (harbour_officer(), Officer, "Xu Fei", ""),
    ] {
        let unknown = check(reader, kind, text, 1).expect(text);
        let similar: Vec<_> = unknown[0].similar.iter().map(ToString::to_string).collect();
        assert_eq!(similar.join(" "), expected, "{text}");
    }
    assert_eq!(check(officer(), Case, "C-1", REFERENCES_MAX), Ok(Vec::new()));
    check(officer(), Case, "C-1", REFERENCES_MAX + 1).expect_err("too many");
    check(officer(), Case, &"x".repeat(257), 1).expect_err("too long");
    assert_eq!(
        agency.rejection(&officer(), records(close("s-1"))).reason,
        "there is no case \"s-1\""
    );
}

#[test]
fn r19_a_hold_on_a_classified_recording_is_withheld_in_every_spelling() {
    let mut agency = Agency::new();
    upgrade(&mut agency);
    agency.create_case("C-1");
    let [secret, ..] = ["Raid〔1〕", "raid[1]", "Raid〔1〕2"].map(|it| {
        let segment = descriptor_of("C-1", Stage::Investigation);
        let segment = Descriptor { recording: Some(it.to_owned()), sequence: Some(1), ..segment };
        agency.put(&station(), segment).evidence_id
    });
    agency.done(&head(), classify(secret, Classification::StateSecret));
    for (text, is_secret) in [
        ("Raid〔1〕", true),
        ("raid[1]", true),
        (" ＲAID(１) ", true),
        ("raid(1)2", false),
        ("Raid", false),
    ] {
        let target = EvidenceFilter { recording: Some(text.to_owned()), ..filter() };
        let hold = agency.create_hold(&head(), HoldReason::Flight, target.clone());
        let [cleared, uncleared] = [head(), custodian()].map(|reader| {
            let query = RecordName { kind: RecordKind::Hold, id: hold.id.clone() };
            hold_of(ask(&agency.kv, ReadAs { reader, query }).expect("placed")).target
        });
        assert_eq!(cleared, target);
        assert_eq!(uncleared, if is_secret { filter() } else { target }, "{text}");
    }
}

#[test]
fn r15_an_offset_in_hours_is_rejected_after_the_upgrade() {
    let mut agency = Agency::new();
    agency.update_policy(|it| it.supervision.utc_offset_minutes = 8);
    upgrade(&mut agency);
    let (policy, revision) = agency.policy();
    let rejection =
        agency.rejection(&administrator(), expecting(revision, UpdatePolicy { policy }));
    assert_eq!(rejection.field, "supervision.utc_offset_minutes");
    agency.update_policy(|it| it.supervision.utc_offset_minutes = 345);
}

#[test]
fn r13_r26_parties_are_corrected_with_a_reason_until_the_case_is_archived() {
    let mut agency = Agency::new();
    upgrade(&mut agency);
    let before = agency.create_case("C-1");
    let set = |parties, reason: &str| {
        records(SetCaseParties { case: "C-1".into(), parties, reason: reason.into() })
    };
    for (actor, command, code) in [
        (traffic_officer(), set(vec![party("Wu")], "why"), RejectionCode::OutsideScope),
        (officer(), set(vec![party("Wu")], ""), RejectionCode::FieldRequired),
        (officer(), set(vec![party(" ")], "why"), RejectionCode::FieldRequired),
        (officer(), set(vec![party("Wu"); 65], "why"), RejectionCode::TooManyItems),
        (officer(), set(before.parties.clone(), "why"), RejectionCode::NoChange),
    ] {
        assert_eq!(agency.rejection(&actor, command).code, code);
    }
    agency.done_command(&officer(), set(vec![party("Wu")], "misspelt"));
    assert_eq!(agency.case("C-1").parties, [party("Wu")]);
    assert_eq!(agency.history(RecordKind::Case, "C-1")[0].record, Record::Case(before));
    agency.archive_case("C-1");
    assert_eq!(
        agency.rejection(&officer(), set(Vec::new(), "why")).code,
        RejectionCode::CaseArchived
    );
}

#[test]
fn r11_r19_a_hold_accepts_a_spelling_of_exactly_one_unclassified_case_or_unit() {
    let mut agency = Agency::new();
    for case in ["C-1", "T(1)", "T[1]"] {
        agency.create_case(case);
    }
    agency.done(
        &head(),
        CreateCase { classification: Classification::StateSecret, ..new_case("S-1") },
    );
    let check_unknown = |agency: &mut Agency, case| {
        let hold = CreateHold {
            reason: HoldReason::Flight,
            text: None,
            reference: None,
            target: of_case(case),
            review_at: None,
        };
        assert_eq!(agency.rejection(&auditor(), records(hold)).code, RejectionCode::NotFound);
    };
    check_unknown(&mut agency, "c-1");
    upgrade(&mut agency);
    check_unknown(&mut agency, "t(1)");
    check_unknown(&mut agency, "s-1");
    let target = |case, unit: &str| EvidenceFilter { org_unit: Some(unit.into()), ..of_case(case) };
    let hold = agency.create_hold(&auditor(), HoldReason::Flight, target("c-1", "MARKET"));
    assert_eq!(hold.target, target("C-1", "market"));
}
