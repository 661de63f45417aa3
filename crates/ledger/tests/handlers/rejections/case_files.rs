//! Documents, legal reviews, electronic notices and volumes.

use custos_core::{CalendarUnit, Descriptor, EvidenceId, EvidenceKind, Role, Stage::*, records::*};

use super::{Entry, scenarios};
use crate::{
    agency::*,
    world::{ask, complete, empty_parts, open, seal, station},
};

fn major(case: &str) -> MarkCaseMajor {
    MarkCaseMajor { case: case.to_owned(), reason: "a hearing".to_owned() }
}

fn opinion(case: &str, opinion: LegalOpinion) -> CreateLegalReview {
    CreateLegalReview { case: case.to_owned(), opinion, reason: "examined".to_owned() }
}

fn back(case: &str, stage: custos_core::Stage) -> ChangeCaseStage {
    ChangeCaseStage { reason: Some("again".to_owned()), ..change_case_stage(case, stage) }
}

fn document(stage: custos_core::Stage, name: &str, signed_by: Option<&str>) -> Descriptor {
    let (document, signed_by) = (Some(name.to_owned()), signed_by.map(str::to_owned));
    Descriptor { kind: EvidenceKind::Document, document, signed_by, ..descriptor_of("C-1", stage) }
}

fn notice(screenshot: Option<EvidenceId>) -> Descriptor {
    let [recipient, consent, source] =
        ["13800000000", "form of 1 March", "SMS"].map(|it| Some(it.to_owned()));
    Descriptor {
        kind: EvidenceKind::Electronic,
        recipient,
        consent,
        source,
        screenshot,
        ..document(Service, "service-receipt", None)
    }
}

fn routine() -> Descriptor {
    Descriptor { case: None, stage: None, routine: Some(CaseType::Inspection), ..complete() }
}

fn volume(evidence: EvidenceId) -> AssignVolume {
    AssignVolume { evidence, routine: CaseType::Inspection }
}

fn changed(change: impl FnOnce(&mut CaseFilePolicy)) -> UpdatePolicy {
    let mut policy = crate::world::policy();
    change(&mut policy.case_files);
    UpdatePolicy { policy }
}

impl Agency {
    fn missing(&self, stage: custos_core::Stage) -> Vec<String> {
        let missing = ask(&self.kv, CaseName { case: "C-1".to_owned() }).missing_items.into_iter();
        missing
            .filter(|it| it.stage == stage)
            .map(|it| format!("{} {}", it.rule(), it.names.join(" ")))
            .collect()
    }

    fn unassigned_count(&self) -> usize {
        let list = RecordList::Unassigned;
        ask(
            &self.kv,
            ListPage { list, kind: None, org_unit: None, prefix: None, after: None, limit: 0 },
        )
        .items
        .len()
    }
}

scenarios! {
    fn r28_a_major_decision_needs_a_favourable_legal_review(agency) {
        do agency.create_case("C-1");
        auxiliary: major("C-1") => PermissionDenied R7 actor;
        reviewer: major("C-1") => done;
        officer: major("C-1") => NoChange R28 case;
        reviewer: opinion("C-1", LegalOpinion::Lawful) => InvalidState R28 case;
        do agency.move_to("C-1", Review);
        do assert!(agency.missing(Review).contains(&"R28 ".to_owned()));
        officer | head: change_case_stage("C-1", Service) => CaseIncomplete R28 stage;
        officer: close("C-1") => CaseIncomplete R28 case;
        officer | head | custodian: opinion("C-1", LegalOpinion::Lawful) => PermissionDenied R23 role;
        reviewer: opinion("C-1", LegalOpinion::Unlawful) => done;
        officer: change_case_stage("C-1", Service) => CaseIncomplete R28 stage;
        officer: back("C-1", Investigation) => done;
        officer: close("C-1") => CaseIncomplete R28 case;
        officer: change_case_stage("C-1", Review) => done;
        reviewer: opinion("C-1", LegalOpinion::Lawful) => done;
        officer: back("C-1", Investigation), change_case_stage("C-1", Review) => done;
        officer: change_case_stage("C-1", Service) => CaseIncomplete R28 stage;
        auditor: opinion("C-1", LegalOpinion::Lawful) => done;
        officer: change_case_stage("C-1", Service) => done;
    }

    fn r28_a_major_case_is_dropped_without_a_review_only_before_its_decision(agency) {
        do agency.create_case("C-1");
        officer: major("C-1"), close("C-1") => done;
        head: reopen("C-1", Service) => CaseIncomplete R28 stage;
        head: reopen("C-1", Investigation) => done;
        do agency.put(&station(), document(Service, "service-receipt", Some("Wei")));
        officer: close("C-1") => CaseIncomplete R28 case;
    }

    fn r29_an_empty_file_is_no_document_and_going_back_hides_nothing(agency) {
        do agency.create_case("C-1");
        station: open(99, document(Initiation, "acceptance-record", None)), seal(99, empty_parts()) => done;
        do agency.move_to("C-1", Investigation);
        officer: back("C-1", Initiation) => done;
        let overdue = custos_ledger::catalogue::overdue_in(&agency.kv, &agency.case("C-1"));
        do assert!(overdue.iter().map(MissingItem::rule).eq([custos_core::Rule::R1, custos_core::Rule::R29]));
    }

    fn r28_the_policy_makes_a_type_major_and_no_officer_of_the_case_reviews_it(agency) {
        administrator: changed(|it| it.major_case_types = vec![CaseType::Penalty]) => done;
        do agency.create_case("C-1");
        do agency.move_to("C-1", Review);
        head: change_case_stage("C-1", Service) => CaseIncomplete R28 stage;
        administrator: Person { role: Role::Reviewer, certificate_no: None, ..person(&officer()) }.save() => done;
        let promoted = || custos_core::Actor { role: Role::Reviewer, ..officer() };
        promoted: opinion("C-1", LegalOpinion::Lawful) => SelfApproval R28 actor;
    }

    fn r29_r33_a_stage_needs_its_written_records_and_some_need_a_signature(agency) {
        do agency.create_case("C-1");
        for stage in [Initiation, Investigation, Review, Service, Archiving] {
            do agency.put(&station(), descriptor_of("C-1", stage));
        }
        do agency.close_case("C-1");
        custodian: archive("C-1", None) => CaseIncomplete R29 override_reason;
        station: open(99, Descriptor { kind: EvidenceKind::Video, ..document(Review, "decision", None) })
            => InvalidValue R29 document;
        for it in [
            document(Initiation, "acceptance-record", None), document(Investigation, "on-site-record", Some("Wei")),
            document(Review, "decision", None), document(Review, "service-receipt", Some("Wei")),
            document(Archiving, "file-index", None)
        ] {
            do agency.put(&station(), it);
        }
        do assert_eq!(agency.missing(Service), ["R29 service-receipt"]);
        do agency.put(&station(), document(Service, "service-receipt", None));
        custodian: archive("C-1", None) => CaseIncomplete R33 override_reason;
        do agency.put(&station(), document(Service, "service-receipt", Some("Wei")));
        custodian: archive("C-1", None) => done;
        // An archived file is not judged again.
        administrator: changed(|it| it.documents[2].name = "决定书".to_owned()) => done;
        do assert_eq!(agency.missing(Review), [""; 0]);
    }

    fn r31_an_electronic_notice_counts_only_with_all_its_details(agency) {
        do agency.create_case("C-1");
        station: open(99, Descriptor { kind: EvidenceKind::Photo, ..notice(None) }) => InvalidValue R31 kind;
        let other = agency.unassigned().evidence_id;
        let bare = Descriptor { recipient: None, consent: None, ..notice(None) };
        let evidence = agency.put(&station(), bare).evidence_id;
        do assert_eq!(agency.missing(Service), ["R29 service-receipt", "R31 recipient consent screenshot"]);
        officer: UpdateEvidence { evidence, descriptor: notice(Some(other)), reason: "added".to_owned() } => done;
        do assert_eq!(agency.missing(Service), ["R29 service-receipt", "R31 screenshot"]);
        officer: assign(other, "C-1", Service) => done;
        do assert_eq!(agency.missing(Service), [""; 0]);
        do agency.update_policy(|it| it.incomplete_descriptor = IncompleteDescriptor::Reject);
        station: open(99, notice(None)) => FieldRequired R31 screenshot;
    }

    fn r30_routine_records_are_kept_in_volumes_and_are_not_unassigned(agency) {
        station: open(99, Descriptor { routine: Some(CaseType::Fee), ..complete() }) => InvalidValue R30 routine;
        let patrol = agency.put(&station(), routine()).evidence_id;
        do assert_eq!(agency.metadata(patrol).volume.as_deref(), Some("market/inspection/2026-03"));
        let photo = agency.unassigned().evidence_id;
        do assert_eq!(agency.unassigned_count(), 1);
        administrator: changed(|it| it.volume_period = CalendarUnit::Quarter) => done;
        traffic_officer: volume(photo) => OutsideScope R23 org_unit;
        officer: volume(photo) => done;
        officer: volume(photo) => NoChange R30 routine;
        do assert_eq!(agency.metadata(photo).volume.as_deref(), Some("market/inspection/2026-Q1"));
        do assert_eq!(agency.unassigned_count(), 0);
        do agency.create_case("C-1");
        officer: assign(patrol, "C-1", Investigation) => done;
        do assert_eq!(agency.metadata(patrol).volume, None);
        officer: volume(patrol) => InvalidState R30 evidence;
    }
}

#[test]
fn r16_r17_r29_r30_a_policy_with_a_wrong_setting_is_rejected_by_its_name() {
    type Change = fn(&mut RecordsPolicy);
    let changes: [(Change, &str); 9] = [
        (
            |it| it.case_files.documents[1] = it.case_files.documents[0].clone(),
            "R29 case_files.documents",
        ),
        (|it| it.case_files.volume_period = CalendarUnit::Day, "R30 case_files.volume_period"),
        (|it| it.supervision.utc_offset_minutes = 900, "R15 supervision.utc_offset_minutes"),
        (|it| it.supervision.sample_percent = 0, "R16 supervision.sample_percent"),
        (|it| it.supervision.correction_days = 367, "R16 supervision.correction_days"),
        (|it| it.supervision.sample_weights[0].weight = 0, "R16 supervision.sample_weights"),
        (|it| it.supervision.sample_weights[0].reason.clear(), "R16 supervision.sample_weights"),
        (
            |it| it.supervision.assessment_weights[0].weight = 101,
            "R17 supervision.assessment_weights",
        ),
        (
            |it| {
                it.supervision.assessment_weights[0].figure = custos_core::statistics::Figure::Hours
            },
            "R17 supervision.assessment_weights",
        ),
    ];
    let mut agency = Agency::new();
    for (change, expected) in changes {
        let mut policy = crate::world::policy();
        change(&mut policy);
        let found = agency.rejection(&administrator(), expecting(1, UpdatePolicy { policy }));
        assert_eq!(format!("{} {}", found.rule, found.field), expected);
    }
}
