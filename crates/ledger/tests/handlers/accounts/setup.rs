//! The people whom one administrator has admitted, and the loss of the second administrator.

use custos_core::{
    health::Severity,
    keys::ProcessReport,
    records::{ChangeState, RecordKind, RecordName, RejectChange},
};
use custos_ledger::{
    alarms::GetAlarms,
    maintenance::{MaintenanceCommand, PROTOCOL_3},
};

use super::*;

impl Office {
    /// The custodian `li` has the passkey 1, and is signed in.
    fn with_early_custodian(protocol: u32, inviter: &Administrator) -> Self {
        let mut office = Self::in_setup_with(protocol);
        let (person, invitation) = (person("li", Role::Custodian), invitation_id("early"));
        office
            .cluster
            .signed(inviter, InvitePerson { person, invitation, valid_seconds: 0 })
            .expect("invited");
        office.enrol_passkey("early", 1).expect("enrolled");
        office
    }

    fn first_change(&self) -> Option<Change> {
        let name = RecordName { kind: RecordKind::Change, id: "P1".to_owned() };
        let Record::Change(change) = ask(&self.cluster.kv, name)?.record else { return None };
        Some(change)
    }

    fn upgrade(&mut self) {
        let time = self.now();
        let report = ProcessReport {
            time,
            certificate_expires_at: time,
            authority_expires_at: time,
            kek: None,
            key_file_problem: None,
            protocol: PROTOCOL_3,
            is_ledger_member: true,
        };
        self.cluster.by_system(MaintenanceCommand::ReportProcess(report).into());
    }

    fn faults(&self) -> Vec<String> {
        let alarms = ask(&self.cluster.kv, GetAlarms { now: self.now() });
        alarms
            .into_iter()
            .filter(|it| it.severity == Severity::Error)
            .map(|it| it.kind.to_string())
            .collect()
    }

    /// Two administrators give `li` the passkey 3.
    fn replace_account(&mut self) {
        self.invite("by both").expect("invited");
        let change = change_of(self.enrol_passkey("by both", 3));
        self.approve(&bob(), &change).expect("approved");
    }
}

#[test]
fn i8_an_account_of_the_setup_is_suspended_until_the_other_administrator_confirms_it() {
    let installer = Administrator::new("setup", 0);
    for (inviter, proposer, other) in
        [(ann(), ann(), bob()), (bob(), bob(), ann()), (installer, ann(), bob())]
    {
        let mut office = Office::with_early_custodian(PROTOCOL_3, &inviter);
        let browser = office.browser.clone();
        office.end_setup();
        assert_eq!(office.owner_of(&browser), None);
        let (change, waits) =
            (office.first_change().expect("proposed"), office.sign_in_with(1).expect_err("waits"));
        assert_eq!(waits.field, "approval");
        assert!(change.request.contains(waits.reason.rsplit(' ').next().expect("the check code")));
        assert_eq!(code(office.approve(&proposer, &change)), Code::SelfApproval);
        office.approve(&other, &change).expect("approved");
        assert!(office.owner_of(&browser).is_some(), "nothing was revoked");
        office.sign_in_with(1).expect("signed in");
    }
}

#[test]
fn i8_an_account_that_was_taken_over_in_the_setup_ends_with_its_rejection() {
    let mut office = Office::with_early_custodian(PROTOCOL_3, &ann());
    office.next_browser(1);
    office.invite("taken").expect("invited");
    office.enrol_passkey("taken", 2).expect("enrolled");
    let key = Administrator::new("li", 9).actor.key_id();
    let spare = AddKey { key: key.clone(), holder: "li".to_owned(), role: Role::Custodian };
    office.cluster.signed(&ann(), spare).expect("added");
    office.end_setup();
    assert_eq!(
        code(office.sign_in_with(1)),
        Code::SignatureInvalid,
        "the real person gets no code"
    );

    let rejection = RejectChange { change: "P1".to_owned(), reason: "no code".to_owned() };
    office.cluster.signed(&bob(), rejection).expect("rejected");
    assert_eq!(code(office.sign_in_with(2)), Code::SignatureInvalid);
    let spare = ask(&office.cluster.kv, RecordName { kind: RecordKind::Key, id: key });
    assert!(matches!(spare.expect("known").record, Record::Key(it) if it.revoked.is_some()));
    office.replace_account();
    office.sign_in_with(3).expect("signed in");
}

#[test]
fn a_new_account_ends_the_question_about_that_of_the_setup() {
    let mut office = Office::with_early_custodian(PROTOCOL_3, &ann());
    office.end_setup();
    office.replace_account();
    assert_eq!(office.first_change().expect("proposed").state, ChangeState::Rejected);
    assert_eq!(code(office.sign_in_with(1)), Code::SignatureInvalid);
    office.sign_in_with(3).expect("signed in");
}

#[test]
fn an_upgrade_suspends_accounts_only_if_the_setup_ends_after_it() {
    let [mut finished, mut open] =
        [(); 2].map(|()| Office::with_early_custodian(PROTOCOL_2, &ann()));
    finished.end_setup();
    finished.upgrade();
    assert!(finished.first_change().is_none() && finished.faults().is_empty());
    finished.sign_in_with(1).expect("signed in");

    open.upgrade();
    open.end_setup();
    assert_eq!(open.sign_in_with(1).expect_err("waits").field, "approval");
}

#[test]
fn i8_the_loss_of_the_second_administrator_is_a_fault() {
    let losses: [fn(&mut Office) -> Done; 2] = [
        |it| {
            let (key, reason) = (bob().actor.key_id(), "blocked".to_owned());
            it.cluster.signed(&ann(), RevokeKey { key, holder: None, reason })
        },
        |it| {
            let change = change_of(
                it.cluster.signed(&bob(), UpdatePerson { person: person("bob", Role::Auditor) }),
            );
            it.approve(&ann(), &change)
        },
    ];
    for lose in losses {
        let mut office = Office::in_setup_with(PROTOCOL_3);
        assert!(office.faults().is_empty());
        office.end_setup();
        assert!(office.faults().is_empty());
        lose(&mut office).expect("done");
        assert_eq!(office.faults(), ["administrators-missing"]);
    }
}
