//! What becomes of the redactions and derived files from before the common timeline.

use custos_core::{
    Actor, EvidenceId, RejectionCode as Code,
    derived::{Derivation, DerivedKind, JobKind, JobState},
    keys::ProcessReport,
    redaction::RedactionStep,
    tasks::WorkList,
};
use custos_ledger::{
    ReadAs, check_successor,
    derived::*,
    maintenance::{MaintenanceCommand, PROTOCOL_2, PROTOCOL_3},
    tasks::ListTasks,
};

use crate::{
    agency::*,
    derived::worker,
    tokens::run,
    world::{World, policy},
};

const COPY: DerivedKind = DerivedKind::ViewingCopy;

fn before_upgrade() -> (Agency, [EvidenceId; 2]) {
    let mut agency = Agency::in_world(World::begun_with(policy(), PROTOCOL_2));
    agency.create_case("C-1");
    let videos = [(); 2].map(|()| agency.sealed_in_case("C-1").evidence_id);
    (agency, videos)
}

fn upgrade(agency: &mut Agency) {
    let time = agency.now;
    let report = ProcessReport {
        time,
        certificate_expires_at: time,
        authority_expires_at: time,
        kek: None,
        key_file_problem: None,
        protocol: PROTOCOL_3,
        is_ledger_member: true,
    };
    run(agency, &Actor::system(), MaintenanceCommand::ReportProcess(report)).expect("reported");
}

fn start(agency: &mut Agency, original: EvidenceId, start_ms: u64) {
    agency.released(&custodian(), StartRedaction { original, start_ms, end_ms: None, grant: None });
}

fn request(agency: &mut Agency, original: EvidenceId, retry: bool) -> Option<AssignmentId> {
    let kind = JobKind::ViewingCopy;
    run(agency, &head(), RequestJob { original, kind, grant: None, retry }).expect("accepted");
    agency.claim(kind)
}

fn old(kind: DerivedKind) -> Derivation {
    Derivation::new(kind, "video/mp4", "tool 1", "")
}

fn deliver(agency: &mut Agency, held: AssignmentId, derivation: Derivation) -> Result<(), Code> {
    let mut seal = agency.open_file(&worker(), held.original, derivation.kind, Some(held))?;
    seal.origin.derivation = derivation;
    run(agency, &worker(), seal)?;
    agency.report(held, JobState::Done, "")
}

fn listed(agency: &Agency) -> Vec<String> {
    let query = ListTasks::new(WorkList::RedactionsToCheck, agency.now);
    let tasks = agency.query(ReadAs { reader: custodian(), query }).expect("listed").tasks;
    tasks.iter().map(|it| format!("{} {}", it.id, it.causes.join(" "))).collect()
}

#[test]
fn r19_older_redactions_of_irregular_originals_are_listed_until_somebody_has_checked_them() {
    let (mut agency, [plain, odd]) = before_upgrade();
    let confirm = || ConfirmRedaction { redaction: "RD2".into(), reason: "all is hidden".into() };
    [plain, odd].into_iter().for_each(|it| start(&mut agency, it, 0));
    let held = request(&mut agency, odd, false).expect("assigned");
    deliver(&mut agency, held, old(COPY)).expect("sealed");
    assert_eq!(request(&mut agency, odd, true), None, "protocol 2 makes nothing twice");
    assert_eq!(run(&mut agency, &custodian(), confirm()), Err(Code::InvalidState));

    upgrade(&mut agency);
    start(&mut agency, odd, 1);
    let earlier = agency.kv.clone();
    assert_eq!(listed(&agency), ["RD2 not-examined", "RD1 not-examined"]);
    while let Some(held) = agency.claim(JobKind::ViewingCopy) {
        let found: &[&str] =
            if held.original == odd { &["late-start", "size-change"] } else { &[] };
        deliver(&mut agency, held, old(COPY).with_timeline().for_editor(found)).expect("sealed");
    }
    assert_eq!(listed(&agency), ["RD2 late-start size-change"]);
    assert_eq!(run(&mut agency, &playback(), confirm()), Err(Code::PermissionDenied));
    run(&mut agency, &custodian(), confirm()).expect("recorded");
    assert_eq!(listed(&agency), [""; 0]);
    assert!(check_successor(&earlier, &agency.kv).is_ok());
}

#[test]
fn a_file_is_made_again_only_if_the_new_one_is_better() {
    let (mut agency, [video, _]) = before_upgrade();
    let held = request(&mut agency, video, false).expect("assigned");
    deliver(&mut agency, held, old(COPY)).expect("sealed");
    upgrade(&mut agency);
    assert_eq!(request(&mut agency, video, false), None);
    let is_for_editor = |agency: &Agency, id| {
        let query = GetPlan { id, now: agency.now };
        !agency.query(ReadAs { reader: worker(), query }).expect("held").is_empty()
    };

    let held = request(&mut agency, video, true).expect("assigned");
    assert!(!is_for_editor(&agency, held));
    assert_eq!(deliver(&mut agency, held, old(COPY)), Err(Code::InvalidState));
    deliver(&mut agency, held, old(COPY).with_timeline()).expect("sealed");
    assert_eq!(request(&mut agency, video, true), None);

    start(&mut agency, video, 0);
    let held = request(&mut agency, video, false).expect("assigned");
    assert!(is_for_editor(&agency, held));
    assert_eq!(deliver(&mut agency, held, old(COPY).with_timeline()), Err(Code::InvalidState));
    deliver(&mut agency, held, old(COPY).with_timeline().for_editor(&[])).expect("sealed");
    assert_eq!(request(&mut agency, video, true), None);

    let step = RedactionStep::Render { revision: None };
    agency.released(&custodian(), AdvanceRedaction { redaction: "RD1".into(), step });
    let held = agency.claim(JobKind::Redaction).expect("assigned");
    assert_eq!(deliver(&mut agency, held, old(DerivedKind::RedactedCopy)), Err(Code::InvalidState));
}
