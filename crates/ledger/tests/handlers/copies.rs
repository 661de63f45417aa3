//! Failed checks of media, the work lists of copies, and the copy that an original needs.

use custos_core::{
    Actor, CustodyEvent, EvidenceId, RejectionCode, Sha256Hash, Stage,
    records::{
        Classification, CreateCase, CreateMediaCopy, GrantScope, RecordMediumFailure, Setting,
    },
    tasks::WorkList::{self, HeldWithoutCopy, MediaToCheck},
};
use custos_ledger::{GetCopyFailures, ReadAs, tasks::ListTasks};

use crate::{
    agency::*,
    settings::{agency, set},
    world::{ask, developer},
};

fn package(evidence: EvidenceId, medium: &str) -> CreateMediaCopy {
    CreateMediaCopy {
        package: Some(Sha256Hash([1; 32])),
        medium: medium.to_owned(),
        ..copy(evidence)
    }
}

fn failure(copy: &str) -> RecordMediumFailure {
    RecordMediumFailure { copy: copy.to_owned(), reason: "scratched".to_owned() }
}

fn fail(agency: &mut Agency, copy: &str) {
    agency.execute(&custodian(), records(failure(copy))).expect("recorded");
}

/// Returns ID and cause of all tasks, from pages with one task each.
fn tasks(agency: &Agency, reader: &Actor, list: WorkList, found: &[EvidenceId]) -> Vec<String> {
    let mut query =
        ListTasks { found: found.to_vec(), limit: 1, ..ListTasks::new(list, agency.now) };
    let mut all = Vec::new();
    loop {
        let page = ask(&agency.kv, ReadAs { reader: reader.clone(), query: query.clone() });
        assert!(page.tasks.len() <= 1);
        all.extend(page.tasks.iter().map(|it| format!("{} {}", it.id, it.causes.join(" "))));
        query.after = page.next;
        if query.after.is_none() {
            return all;
        }
    }
}

#[test]
fn r12_a_failed_medium_does_not_count_until_a_copy_passes_a_check() {
    let mut agency = agency();
    let items @ [plain, secret, _, uncopied] = [(); 4].map(|()| agency.unassigned().evidence_id);
    agency.done(&head(), classify(secret, Classification::StateSecret));
    agency.done(&head(), package(plain, "disc 1"));
    agency.done(&head(), package(secret, "DISC 1"));
    agency.done(&head(), package(items[2], "disc 2"));
    assert_eq!(tasks(&agency, &head(), HeldWithoutCopy, &items), [format!("{uncopied} no-copy")]);
    agency.done(&head(), copy(uncopied));

    for (actor, copy, code) in [
        (officer(), "X1", RejectionCode::PermissionDenied),
        (traffic_custodian(), "X1", RejectionCode::OutsideScope),
        (custodian(), "X2", RejectionCode::ClearanceTooLow),
        (custodian(), "X9", RejectionCode::NotFound),
    ] {
        assert_eq!(agency.rejection(&actor, records(failure(copy))).code, code);
    }
    fail(&mut agency, "X1");
    let entry = agency.entries_of("media-copy/X1").pop().expect("entered");
    assert_eq!(entry.action, CustodyEvent::DamageFound);
    let failed = [plain, secret].map(|it| format!("{it} check-failed"));
    assert_eq!(tasks(&agency, &head(), HeldWithoutCopy, &items), failed);
    assert_eq!(tasks(&agency, &custodian(), HeldWithoutCopy, &items), failed[..1]);
    assert_eq!(tasks(&agency, &harbour_head(), HeldWithoutCopy, &items), [""; 0]);
    let query = GetCopyFailures(["X1", "X2", "X3", "X9"].map(str::to_owned).to_vec());
    let visible = ask(&agency.kv, ReadAs { reader: custodian(), query });
    assert_eq!(Vec::from_iter(visible.iter().map(|it| &*it.copy)), ["X1"]);

    agency.done(&head(), package(plain, "disc 1"));
    assert_eq!(tasks(&agency, &head(), HeldWithoutCopy, &items), failed[1..]);
    assert_eq!(tasks(&agency, &head(), MediaToCheck, &[]), ["DISC 1 check-failed"]);
    agency.done(&head(), package(secret, "disc 3"));
    assert_eq!(tasks(&agency, &head(), MediaToCheck, &[]), [""; 0]);
}

#[test]
fn r12_a_failure_follows_reassigned_evidence_and_spares_the_media_of_other_units() {
    let mut agency = agency();
    let custodian = traffic_custodian().name;
    let case = CreateCase {
        org_unit: "traffic".to_owned(),
        officers: vec![],
        custodian,
        ..new_case("T-1")
    };
    agency.done(&traffic_head(), case);
    let own = agency.unassigned().evidence_id;
    let other = agency.put(&traffic_officer(), photo("T-1")).evidence_id;
    agency.done(&head(), package(own, "disc 1"));
    agency.done(&traffic_head(), package(other, "disc 1"));
    fail(&mut agency, "X1");
    agency.done(&developer(), assign(own, "T-1", Stage::Investigation));
    assert_eq!(
        tasks(&agency, &head(), HeldWithoutCopy, &[own, other]),
        [format!("{own} check-failed")]
    );
}

#[test]
fn r12_a_medium_is_due_until_all_its_copies_are_checked_again() {
    let mut agency = agency();
    let items = [(); 2].map(|()| agency.unassigned().evidence_id);
    for (item, medium) in [(items[0], "disc 1"), (items[1], "disc 1"), (items[1], "disc 2")] {
        agency.done(&custodian(), package(item, medium));
    }
    let due = |agency: &Agency| tasks(agency, &custodian(), MediaToCheck, &[]);
    agency.pass_days(364);
    assert_eq!(due(&agency), [""; 0]);
    agency.pass_days(1);
    for item in items {
        assert_eq!(due(&agency), ["disc 1 check-due", "disc 2 check-due"]);
        agency.done(&custodian(), package(item, "disc 1"));
    }
    assert_eq!(due(&agency), ["disc 2 check-due"]);
    agency.done(&administrator(), set(Setting::MediaCheckDays, 400));
    assert_eq!(due(&agency), [""; 0]);
}

#[test]
fn r20_with_the_setting_an_original_leaves_only_after_a_package_on_a_good_medium() {
    let mut agency = agency();
    let id = agency.unassigned().evidence_id;
    let grant = agency.granted(&custodian(), id, GrantScope::Original).id;
    let leaves = |agency: &mut Agency| {
        let taken = agency.execute(&custodian(), read(id, GrantScope::Original, Some(&grant)));
        taken.inspect_err(|it| assert_eq!(it.code, RejectionCode::CopyRequired)).is_ok()
    };
    assert!(!leaves(&mut agency));
    agency.done(&custodian(), copy(id));
    assert!(leaves(&mut agency), "as in release 0.1.0");
    agency.done(&administrator(), set(Setting::RequireVerifiedPackage, true));
    assert!(!leaves(&mut agency), "a bare file is no package");
    agency.done(&custodian(), package(id, "disc 1"));
    assert!(leaves(&mut agency));
    fail(&mut agency, "X2");
    assert!(!leaves(&mut agency));
    agency.done(&custodian(), package(id, "disc 2"));
    assert!(leaves(&mut agency));
}
