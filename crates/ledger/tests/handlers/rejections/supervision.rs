//! Samples, reviews, findings and exports.

use std::collections::BTreeSet;

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceId, LogIndex, Role, Rule, Timestamp,
    records::*,
    statistics::{Dimension, Selector, StatisticsFilter},
};
use custos_ledger::{ListEntries, ReadAs};

use super::{Entry, scenarios};
use crate::{
    agency::*,
    world::{START_MS, ask, complete, id, numbered, numbered_id, parts, station, try_ask, view},
};

fn sample(org_unit: &str) -> CreateSample {
    let (org_unit, since) = (org_unit.to_owned(), Timestamp::from_millis(START_MS - DAY_MS));
    CreateSample { org_unit, since, until: None, per: SampleGroup::All, percent: None, count: None }
}

fn pass(number: u8) -> CreateReview {
    CreateReview {
        evidence: id(number),
        tags: Vec::new(),
        text: None,
        position_ms: None,
        responsible: None,
        due: None,
    }
}

fn fault(number: u8) -> CreateReview {
    let tags = vec![ReviewTag::TooFewOfficers, ReviewTag::NoNotice];
    CreateReview {
        tags,
        text: Some("one officer alone".to_owned()),
        position_ms: Some(500),
        ..pass(number)
    }
}

fn on_case(case: &str) -> CreateFinding {
    let (case, text) = (Some(case.to_owned()), "no decision in the file".to_owned());
    CreateFinding {
        evidence: None,
        case,
        rule: Rule::R29,
        text,
        position_ms: None,
        responsible: None,
        due: None,
    }
}

fn reply() -> ReplyToFinding {
    ReplyToFinding { finding: "F1".to_owned(), text: "my colleague held the camera".to_owned() }
}

fn closing(reason: &str) -> CloseFinding {
    CloseFinding { finding: "F1".to_owned(), reason: reason.to_owned() }
}

fn export(org_unit: &str, purpose: &str) -> ExportRecords {
    let filter = StatisticsFilter::ever([Selector::new(Dimension::OrgUnit, org_unit)]);
    ExportRecords { filter, purpose: purpose.to_owned() }
}

impl Agency {
    fn finding(&self) -> ReviewFinding {
        match self.record(RecordKind::Finding, "F1").map(|it| it.record) {
            Some(Record::Finding(it)) => it,
            other => panic!("{other:?}"),
        }
    }

    fn may_read(&self, reader: Actor, kind: RecordKind, id: &str) -> bool {
        try_ask(&self.kv, ReadAs { reader, query: RecordName { kind, id: id.to_owned() } }).is_ok()
    }

    fn drawn(&self, reader: Actor, sample: &str) -> SampleReport {
        ask(&self.kv, ReadAs { reader, query: SampleName { sample: sample.to_owned() } })
    }

    /// Seals videos of the market. `describe` gets their numbers.
    fn videos(&mut self, count: usize, describe: impl Fn(usize) -> Descriptor) {
        for number in 0..count {
            self.execute(&station(), numbered(number, describe(number))).expect("opened");
            let (evidence_id, written) = (numbered_id(number), Default::default());
            let seal = custos_ledger::Command::Seal { evidence_id, parts: parts(100), written };
            self.execute(&station(), seal).expect("sealed");
        }
    }
}

scenarios! {
    fn r16_a_sample_is_drawn_once_after_its_period(agency) {
        do agency.unassigned();
        reviewer: sample("market") => InvalidState R16 since;
        do agency.put(&station(), complete());
        officer | custodian | administrator: sample("market") => PermissionDenied R23 role;
        reviewer | harbour_auditor: sample("city") => OutsideScope R23 org_unit;
        reviewer: sample("nowhere") => NotFound R16 org_unit;
        reviewer: CreateSample { until: Some(agency.now.plus_days(1)), ..sample("market") } => InvalidState R16 until;
        reviewer: CreateSample { since: agency.now.plus_days(1), ..sample("market") } => OutOfRange R16 since;
        reviewer: CreateSample { percent: Some(101), ..sample("market") } => OutOfRange R16 percent;
        reviewer: CreateSample { count: Some(0), ..sample("market") },
            CreateSample { count: Some(1), percent: Some(1), ..sample("market") } => OutOfRange R16 count;
        reviewer: sample("market") => done;
        reviewer: CreateSample { count: Some(1), ..sample("market") } => AlreadyExists R16 since;
        head: sample("market") => done;
        do assert!(!agency.may_read(officer(), RecordKind::Sample, "S1"));
    }

    fn r16_r7_nobody_reviews_unseen_evidence_or_own_work(agency) {
        do agency.create_case("C-1");
        do agency.sealed_in_case("C-1");
        do agency.put(&head(), descriptor_of("C-1", custos_core::Stage::Investigation));
        reviewer: pass(1) => InvalidState R16 evidence;
        officer | custodian: pass(1) => PermissionDenied R23 role;
        traffic_head: pass(1) => OutsideScope R23 org_unit;
        head: pass(2) => SelfApproval R16 actor;
        // An officer who has become a reviewer.
        administrator: Person { role: Role::Reviewer, certificate_no: None, ..person(&officer()) }.save() => done;
        let promoted = || Actor { role: Role::Reviewer, ..officer() };
        promoted: pass(1) => SelfApproval R16 actor;
        reviewer | auditor | head: view(1, 0, 10) => done;
        reviewer: CreateReview { position_ms: Some(1), ..pass(1) } => FieldRequired R16 tags;
        reviewer: CreateReview { text: None, ..fault(1) } => FieldRequired R16 text;
        reviewer: pass(1) => done;
        reviewer: fault(1) => AlreadyExists R16 evidence;
        do agency.update_policy(|it| it.supervision.review_own_unit = false);
        head: pass(1), on_case("C-1") => SelfApproval R16 actor;
        auditor: fault(1) => done;
        do assert_eq!((agency.finding().rule, agency.finding().responsible), (Rule::R7, second_officer().name));
        do assert!(!agency.may_read(traffic_officer(), RecordKind::Review, &format!("{}/0002", id(1))));
    }

    fn r16_r8_a_finding_is_answered_and_closed_by_another_person(agency) {
        do agency.create_case("C-1");
        do agency.sealed_in_case("C-1");
        reviewer: view(1, 0, 10) => done;
        for name in ["nobody", "wu.gang", "deng.chao"] {
            reviewer: CreateReview { responsible: Some(name.to_owned()), ..fault(1) } => InvalidReference R16 responsible;
        }
        for due in [agency.now, agency.now.plus_days(400)] {
            reviewer: CreateReview { due: Some(due), ..fault(1) } => OutOfRange R16 due;
        }
        reviewer: CreateFinding { evidence: Some(id(1)), ..on_case("C-1") } => InvalidValue R16 evidence;
        reviewer: CreateFinding { rule: Rule::I3, ..on_case("C-1") } => InvalidValue R16 rule;
        reviewer: CreateReview { responsible: Some(head().name), ..fault(1) } => done;
        for it in [(officer(), true), (traffic_head(), true), (traffic_officer(), false), (administrator(), false)] {
            do assert_eq!(agency.may_read(it.0.clone(), RecordKind::Finding, "F1"), it.1);
            let query = ListEntries { from: LogIndex(0), limit: 0, evidence_id: None, record: Some("finding/F1".to_owned()) };
            do assert_eq!(ask(&agency.kv, ReadAs { reader: it.0, query }).items[0].actor.is_some(), it.1);
        }
        traffic_officer | custodian: reply() => PermissionDenied R23 role;
        second_officer | head | reviewer: reply() => done;
        officer | head: closing("done") => SelfApproval R16 actor;
        traffic_head: closing("done") => OutsideScope R23 org_unit;
        reviewer: |text| closing(&text) => line 512 reason;
        reviewer: closing("instructed") => done;
        reviewer: closing("again"), reply() => InvalidState R16 finding;
        let actions = agency.entries_of("finding/F1").into_iter().map(|it| it.action.name());
        do assert!(actions.filter(|it| *it != "rejected").eq([
            "finding-opened", "finding-answered", "finding-answered", "finding-answered", "finding-closed",
        ]));
    }

    fn r16_i8_a_unit_head_settles_no_outside_check(agency) {
        do agency.create_case("C-1");
        do agency.sealed_in_case("C-1");
        auditor | head: sample("market") => done;
        head: view(1, 0, 10), pass(1) => done;
        let states = [(reviewer(), "S1"), (second_head(), "S1"), (reviewer(), "S2")];
        let states = states.map(|(reader, id)| agency.drawn(reader, id).items[0].state.name());
        do assert_eq!(states, ["waiting", "for-others", "passed"]);
        reviewer: on_case("C-1") => done;
        head: closing("nothing to see") => SelfApproval R16 actor;
    }

    fn r16_r23_an_overdue_finding_rises_one_unit_at_a_time(agency) {
        custodian: CreateCase { org_unit: "market-east".to_owned(), ..new_case("C-1") } => done;
        reviewer: on_case("C-1") => done;
        for step in [(14, None), (2, Some("market")), (14, Some("market")), (2, Some("city")), (30, Some("city"))] {
            do agency.pass_days(step.0);
            do assert_eq!(agency.finding().escalated_to.as_deref(), step.1);
        }
        let entries = agency.entries_of("finding/F1");
        do assert_eq!(entries.iter().filter(|it| it.action == CustodyEvent::FindingEscalated).count(), 2);
        reviewer | head: closing("done") => OutsideScope R16 finding;
        auditor: closing("done") => done;
        do assert!(agency.finding().is_overdue(agency.now));
    }

    fn r19_r16_only_a_state_secret_hides_a_finding_and_it_outlives_its_evidence(agency) {
        let evidence = agency.expired("C-1", 1)[0];
        reviewer: view(1, 0, 10), fault(1) => done;
        head: ClassifyEvidence { evidence, classification: Classification::TradeSecret, reason: "prices".to_owned() } => done;
        officer: reply() => done;
        head: ClassifyEvidence { evidence, classification: Classification::StateSecret, reason: "a secret".to_owned() } => done;
        officer: reply() => ClearanceTooLow R19 clearance;
        do agency.pass_days(3650);
        administrator: Person { clearance: Classification::StateSecret, ..person(&custodian()) }.save() => done;
        do agency.destroyed(&[evidence]);
        do assert_eq!(agency.record(RecordKind::Review, &format!("{evidence}/0001")), None);
        officer: reply() => ClearanceTooLow R19 clearance;
        auditor: closing("settled") => done;
    }

    fn r25_an_export_needs_the_permission_and_a_purpose_and_is_recorded(agency) {
        officer | reviewer | administrator: export("market", "report") => PermissionDenied R23 role;
        auditor: export("market", " ") => FieldRequired R25 purpose;
        custodian: export("market", "report") => done;
        let entry = agency.last_entry();
        do assert_eq!(entry.action, CustodyEvent::RecordsExported);
        do assert!(entry.parameters.to_string().ends_with("selector unit=market, clearance trade-secret: report"));
    }
}

fn numbers(report: &SampleReport) -> BTreeSet<usize> {
    let number = |id: EvidenceId| (0..).find(|it| numbered_id(*it) == id).expect("it was sealed");
    report.items.iter().map(|it| number(it.evidence)).collect()
}

#[test]
fn r16_a_sample_follows_the_groups_and_the_weights_at_sealing() {
    let mut agency = Agency::new();
    agency.done(&officer(), CreateCase { case_type: CaseType::Compulsion, ..new_case("C-0") });
    agency.create_case("C-1");
    let officers = |number: usize| vec![format!("310115-000{}", 1 + usize::from(number >= 990))];
    agency.videos(1000, |number| Descriptor {
        officers: officers(number),
        ..descriptor_of(&format!("C-{}", number % 2), custos_core::Stage::Investigation)
    });
    agency.update_policy(|it| it.supervision.sample_weights.clear());
    agency.done(&reviewer(), CreateSample { percent: Some(20), ..sample("market") });
    let first = numbers(&agency.drawn(reviewer(), "S1"));
    // With a weight of 3 to 1, 145 are expected, with a standard deviation of 6.
    let heavy = first.iter().filter(|it| *it % 2 == 0).count();
    assert!(first.len() == 200 && (121..170).contains(&heavy), "{heavy}");

    agency.done(&head(), CreateSample { percent: Some(20), ..sample("market") });
    assert_ne!(numbers(&agency.drawn(head(), "S2")), first, "each order has its own seed");
    agency.done(
        &auditor(),
        CreateSample { per: SampleGroup::Officer, count: Some(15), ..sample("city") },
    );
    let each = numbers(&agency.drawn(auditor(), "S3"));
    assert_eq!([each.range(..990).count(), each.range(990..).count()], [15, 10]);
}

#[test]
fn r16_i8_neither_reassigning_nor_classifying_hides_evidence_from_a_sample() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let [moved, secret] = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    let elsewhere = CreateCase {
        org_unit: "traffic".to_owned(),
        custodian: traffic_custodian().name,
        ..new_case("C-2")
    };
    agency.done(&traffic_officer(), elsewhere);
    agency.done(
        &crate::world::developer(),
        reassign(moved, "C-2", custos_core::Stage::Investigation),
    );
    let classification = Classification::StateSecret;
    agency.done(
        &head(),
        ClassifyEvidence { evidence: secret, classification, reason: "to hide it".to_owned() },
    );
    agency.done(&reviewer(), CreateSample { percent: Some(100), ..sample("market") });
    assert_eq!(agency.drawn(reviewer(), "S1").count(SampleItemState::ForOthers), 2);
    assert_eq!(agency.drawn(auditor(), "S1").count(SampleItemState::Waiting), 2);
}
