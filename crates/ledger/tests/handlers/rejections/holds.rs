//! Holds: create and release.

use custos_core::records::{CreateHold, EvidenceFilter, HoldReason, ReleaseHold};

use super::{close_unit, scenarios, system};
use crate::{
    agency::{
        DAY_MS, administrator, at_location, auditor, auxiliary, custodian, filter, harbour_auditor,
        harbour_officer, head, new_hold, of_case, of_evidence, officer, playback, plus, records,
        release, reviewer, second_auditor, second_head, traffic_head, traffic_officer,
    },
    world::{complete, developer, id, open, station},
};

fn hold(target: EvidenceFilter) -> CreateHold {
    new_hold(HoldReason::Flight, target)
}

fn of_unit(org_unit: &str) -> EvidenceFilter {
    EvidenceFilter { org_unit: Some(org_unit.to_owned()), ..filter() }
}

scenarios! {
    fn r11_a_hold_needs_a_target(agency) {
        officer: hold(filter()) => FieldRequired R11 target;
        let now = agency.now;
        for until in [now, plus(now, -1)] {
            officer: hold(EvidenceFilter { from: Some(now), until: Some(until), ..filter() })
                => InvalidValue R11 target;
        }
    }

    fn r26_i10_hold_texts_are_checked(agency) {
        let place = || hold(at_location("Century Avenue"));
        officer: |text| CreateHold { text: Some(text), ..place() } => line 512 text;
        officer: |text| CreateHold { reference: Some(text), ..place() } => line 256 reference;
        officer: |text| hold(EvidenceFilter { recording: Some(text), ..filter() }),
            |text| hold(EvidenceFilter { case: Some(text), ..filter() }),
            |text| hold(EvidenceFilter { org_unit: Some(text), ..filter() }),
            |text| hold(EvidenceFilter { recorder: Some(text), ..filter() }),
            |text| hold(EvidenceFilter { officer: Some(text), ..filter() }),
            |text| hold(EvidenceFilter { location: Some(text), ..filter() }) => line 256 target;
    }

    fn r11_the_hold_reason_other_needs_a_text(agency) {
        let other = || new_hold(HoldReason::Other, at_location("Century Avenue"));
        officer: CreateHold { text: None, ..other() } => FieldRequired R11 text;
        officer: other() => done;
        let reasons = HoldReason::ALL;
        for reason in reasons {
            officer: new_hold(*reason, at_location("Century Avenue")) => done;
        }
    }

    fn r11_the_target_of_a_hold_must_exist(agency) {
        officer: hold(of_unit("nowhere")) => NotFound R26 target;
        officer: hold(of_case("C-9")) => NotFound R1 target;
        officer: hold(of_evidence(id(0xee))) => NotFound R6 target;
        station: open(9, complete()) => done;
        officer: hold(of_evidence(id(9))) => InvalidState R6 target;
        do agency.expired("C-1", 2);
        do agency.executed(&[id(1)]);
        officer: hold(of_evidence(id(1))) => DestructionPending I3 target;
        do agency.destroyed(&[id(2)]);
        officer: hold(of_evidence(id(2))) => EvidenceDestroyed I3 target;
        // An inactive unit keeps its evidence.
        administrator: close_unit("market-east") => done;
        officer: hold(of_unit("market-east")) => done;
    }

    fn r23_creating_a_hold_needs_a_role_and_scope(agency) {
        do agency.create_case("C-1");
        do agency.sealed_in_case("C-1");
        for target in [of_evidence(id(1)), of_case("C-1"), of_unit("market")] {
            station | playback | administrator | system: hold(target.clone())
                => PermissionDenied R23 role;
            traffic_officer | harbour_officer | harbour_auditor: hold(target.clone())
                => OutsideScope R23 org_unit;
            auxiliary: hold(target.clone()) => PermissionDenied R7 actor;
            officer | custodian | head | reviewer | auditor | developer: hold(target.clone())
                => done;
        }
    }

    fn i10_at_most_1000_holds_select_evidence_by_a_filter(agency) {
        do agency.create_case("C-1");
        let place = || hold(at_location("Century Avenue"));
        do for _ in 0..1000 {
            agency.execute(&officer(), records(place())).expect("placed");
        };
        officer: place() => LimitExceeded I10 target;
        // It belongs to no agency.
        developer: place() => done;
        officer: hold(of_case("C-1")) => done;
        head: release("H7") => done;
        officer: place() => done;
    }

    fn r11_only_an_active_hold_can_be_released(agency) {
        do agency.create_case("C-1");
        head: release("H1") => NotFound R11 hold;
        do agency.create_hold(&officer(), HoldReason::Objection, of_case("C-1"));
        head: release("H1") => done;
        head: release("H1") => InvalidState R11 hold;
        do agency.create_hold(&officer(), HoldReason::Objection, of_case("C-1"));
        head: |reason| ReleaseHold { reason, ..release("H2") } => line 512 reason;
    }

    fn r11_only_auditors_release_the_hold_of_an_auditor(agency) {
        do agency.create_case("C-1");
        do agency.create_hold(&auditor(), HoldReason::Complaint, of_case("C-1"));
        head | developer: release("H1") => PermissionDenied R11 actor;
        auditor: release("H1") => done;
        do agency.create_hold(&head(), HoldReason::Complaint, of_case("C-1"));
        second_auditor: release("H2") => done;
    }

    fn i8_a_developer_alone_cannot_release_a_dual_approval_hold(agency) {
        do agency.create_case("C-1");
        do agency.create_hold(&officer(), HoldReason::Attack, of_case("C-1"));
        developer: release("H1") => done;
        developer: release("H1") => SelfApproval I8 actor;
    }

    fn r23_releasing_a_hold_needs_a_role_and_scope(agency) {
        do agency.create_case("C-1");
        do agency.create_hold(&officer(), HoldReason::Objection, of_case("C-1"));
        officer | auxiliary | custodian | reviewer | administrator | station: release("H1")
            => PermissionDenied R23 role;
        traffic_head | harbour_auditor: release("H1") => OutsideScope R23 org_unit;
        auditor: release("H1") => done;
    }

    fn r11_a_hold_is_reviewed_in_the_future_within_ten_years(agency) {
        // The next command is applied a second later.
        let next = plus(agency.now, 1000);
        for after_ms in [0, -1, 3660 * DAY_MS + 1] {
            officer: CreateHold {
                review_at: Some(plus(next, after_ms)), ..hold(at_location("Century Avenue"))
            } => OutOfRange R11 review_at;
            do agency.now = plus(next, -1000);
        }
        officer: CreateHold {
            review_at: Some(plus(next, 3660 * DAY_MS)), ..hold(at_location("Century Avenue"))
        } => done;
    }

    fn i8_two_persons_release_a_dual_approval_hold(agency) {
        do agency.create_case("C-1");
        do agency.create_hold(&head(), HoldReason::Litigation, of_case("C-1"));
        head: release("H1") => done;
        head: release("H1") => SelfApproval I8 actor;
        second_head: release("H1") => done;
        second_head: release("H1") => InvalidState R11 hold;
    }
}
