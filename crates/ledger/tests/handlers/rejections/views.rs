//! Views, copies and originals, without a grant and under one.

use custos_core::{
    Actor, Descriptor, Role, Stage,
    records::{ApproveGrant, Classification, CreateGrant, GrantScope, Person, UpdateCase},
};
use custos_ledger::Command;

use super::{Entry, dismiss, scenarios, system};
use crate::{
    agency::{
        Agency, administrator, application, application_for_case, approval, assign, auditor,
        auxiliary, classify, copy, custodian, denial, descriptor_of, disposal, execute,
        harbour_auditor, harbour_case, harbour_custodian, head, officer, person, playback, read,
        reassign, reviewer, revoke, second_officer, traffic_custodian, traffic_officer, update,
    },
    world::{complete, developer, id, other_station, station},
};

/// Creates case `C-1` with evidence 1.
fn begin(agency: &mut Agency) {
    agency.create_case("C-1");
    agency.sealed_in_case("C-1");
}

fn view(number: u8) -> Command {
    read(id(number), GrantScope::View, None)
}

fn under(grant: &str, number: u8) -> Command {
    read(id(number), GrantScope::View, Some(grant))
}

fn copy_under(grant: &str) -> Command {
    read(id(1), GrantScope::Copy, Some(grant))
}

fn original_under(grant: &str) -> Command {
    read(id(1), GrantScope::Original, Some(grant))
}

/// Views a range of evidence 1 under grant `G1`.
fn part(from: u64, to: u64) -> Command {
    let mut command = under("G1", 1);
    if let Command::RecordView(request) = &mut command {
        (request.start, request.end) = (from, Some(to));
    }
    command
}

scenarios! {
    fn r23_viewing_without_a_grant_needs_a_role_and_scope(agency) {
        do begin(&mut agency);
        custodian | head | reviewer | auditor | developer: view(1) => done;
        administrator | playback: view(1) => PermissionDenied R23 role;
        traffic_custodian | harbour_custodian | harbour_auditor: view(1)
            => OutsideScope R23 org_unit;
        do agency.unowned();
        traffic_custodian: view(2) => done;
    }

    fn r23_officers_and_auxiliaries_view_only_their_own_work(agency) {
        do begin(&mut agency);
        let nobody = || Descriptor { officers: vec![], ..complete() };
        do agency.put(&station(), nobody());
        officer | second_officer | auxiliary | traffic_officer: view(2)
            => OutsideScope R23 org_unit;
        // Uploaded by the person.
        do agency.put(&officer(), nobody());
        do agency.put(&auxiliary(), nobody());
        officer: view(3) => done;
        auxiliary: view(4) => done;
        second_officer: view(3), view(4) => OutsideScope R23 org_unit;
        let officers_namesake = || Actor { role: Role::Station, ..officer() };
        officers_namesake: view(3) => PermissionDenied R23 role;
        let auxiliarys_namesake = || Actor { role: Role::Station, ..auxiliary() };
        auxiliarys_namesake: view(4) => PermissionDenied R23 role;
        // Shows the person.
        let shown = Descriptor { officers: vec!["310115-0003".to_owned()], ..complete() };
        do agency.put(&station(), shown);
        traffic_officer: view(5) => done;
        officer: view(5) => OutsideScope R23 org_unit;
        // Assigned to a case of the person.
        officer: assign(id(2), "C-1", Stage::Review) => done;
        second_officer: view(2) => done;
        traffic_officer | auxiliary: view(2) => OutsideScope R23 org_unit;
        officer: UpdateCase {
            add_officers: vec!["310115-0003".to_owned()],
            remove_officers: vec!["310115-0002".to_owned()],
            ..update("C-1")
        } => done;
        traffic_officer: view(2) => done;
        second_officer: view(2) => OutsideScope R23 org_unit;
    }

    fn r23_r18_a_station_views_only_its_own_uploads(agency) {
        do begin(&mut agency);
        station: view(1) => done;
        other_station: view(1) => PermissionDenied R23 role;
        station: read(id(1), GrantScope::Copy, None) => GrantRequired R18 grant;
    }

    fn r18_copies_and_originals_need_a_grant(agency) {
        do begin(&mut agency);
        for scope in [GrantScope::Copy, GrantScope::Original] {
            officer | auxiliary | custodian | head | reviewer | auditor | administrator | station
                | playback | system: read(id(1), scope, None) => GrantRequired R18 grant;
            developer: read(id(1), scope, None) => done;
        }
    }

    fn r19_viewing_needs_clearance_even_with_a_grant(agency) {
        do begin(&mut agency);
        do agency.granted(&officer(), id(1), GrantScope::Copy);
        do agency.granted(&traffic_custodian(), id(1), GrantScope::View);
        playback: under("G1", 1) => done;
        head: classify(id(1), Classification::TradeSecret) => done;
        officer: view(1), copy_under("G1") => ClearanceTooLow R19 clearance;
        // A playback service is limited by the clearance of the holder.
        playback: under("G1", 1) => ClearanceTooLow R19 clearance;
        // Clearance is checked first, so nobody learns about grants without it.
        traffic_officer: read(id(1), GrantScope::Copy, None), under("G99", 1)
            => ClearanceTooLow R19 clearance;
        custodian: view(1) => done;
        traffic_custodian: under("G2", 1) => done;
        head: classify(id(1), Classification::StateSecret) => done;
        custodian: view(1) => ClearanceTooLow R19 clearance;
        head: view(1) => done;
    }

    fn r18_only_an_approved_grant_can_be_used(agency) {
        do begin(&mut agency);
        traffic_officer: under("G1", 1) => NotFound R18 grant;
        traffic_officer: application(id(1)) => done;
        traffic_officer: under("G1", 1) => GrantInactive R18 grant;
        head: approval("G1") => done;
        traffic_officer: under("G1", 1) => done;
        head: revoke("G1") => done;
        traffic_officer: under("G1", 1) => GrantInactive R18 grant;
        traffic_officer: application(id(1)) => done;
        head: denial("G2") => done;
        traffic_officer: under("G2", 1) => GrantInactive R18 grant;
    }

    fn r18_an_expired_grant_cannot_be_used(agency) {
        do begin(&mut agency);
        do agency.granted(&traffic_officer(), id(1), GrantScope::View);
        traffic_officer: under("G1", 1) => done;
        do agency.pass_days(30);
        traffic_officer | playback: under("G1", 1) => GrantExpired R18 grant;
    }

    fn r18_the_uses_of_a_grant_are_limited(agency) {
        do begin(&mut agency);
        traffic_officer: application(id(1)) => done;
        head: ApproveGrant { max_uses: 2, ..approval("G1") } => done;
        traffic_officer: under("G1", 1), under("G1", 1) => done;
        traffic_officer: under("G1", 1) => GrantExhausted R18 grant;
        do assert_eq!(agency.grant("G1").uses, 2, "a rejected view does not count");
    }

    fn r18_only_the_holder_and_playback_services_use_a_grant(agency) {
        do begin(&mut agency);
        do agency.granted(&traffic_officer(), id(1), GrantScope::View);
        officer | custodian | head | auditor | station | developer: under("G1", 1)
            => NotOwner R18 grant;
        for role in [Role::Station, Role::Developer, Role::System] {
            let namesake = || Actor { role, ..traffic_officer() };
            namesake: under("G1", 1) => NotOwner R18 grant;
        }
        traffic_officer | playback: under("G1", 1) => done;
        do assert_eq!(agency.grant("G1").uses, 2);
    }

    fn r18_a_grant_covers_its_evidence_or_its_case(agency) {
        do begin(&mut agency);
        do agency.create_case("C-2");
        do agency.sealed_in_case("C-1");
        do agency.granted(&traffic_officer(), id(1), GrantScope::View);
        traffic_officer: under("G1", 2) => GrantScopeExceeded R18 grant;
        traffic_officer: application_for_case("C-1") => done;
        head: approval("G2") => done;
        do agency.sealed_in_case("C-1");
        traffic_officer: under("G2", 1), under("G2", 2), under("G2", 3) => done;
        officer: reassign(id(3), "C-2", Stage::Review) => done;
        // Evidence 4 names the case, but is not assigned to it.
        let claim = Descriptor { stage: None, ..descriptor_of("C-1", Stage::Review) };
        do agency.put(&station(), claim);
        traffic_officer: under("G2", 3), under("G2", 4) => GrantScopeExceeded R18 grant;
    }

    fn r18_a_grant_covers_only_its_range(agency) {
        do begin(&mut agency);
        let range = Some(custos_core::records::ByteRange { start: 100, end: 200 });
        traffic_officer: CreateGrant { range, ..application(id(1)) } => done;
        head: approval("G1") => done;
        traffic_officer: part(100, 200), part(100, 101), part(199, 200), part(150, 150) => done;
        traffic_officer: part(99, 200), part(100, 201), part(0, 1000), part(0, 100), part(0, 0),
            part(201, 201) => GrantScopeExceeded R18 range;
    }

    fn r18_a_grant_covers_its_scope_and_lesser_ones(agency) {
        do begin(&mut agency);
        for scope in [GrantScope::View, GrantScope::Copy, GrantScope::Original] {
            do agency.granted(&traffic_officer(), id(1), scope);
        }
        traffic_officer: copy_under("G1"), original_under("G1"), original_under("G2")
            => GrantScopeExceeded R18 grant;
        traffic_officer: under("G1", 1), under("G2", 1), under("G3", 1), copy_under("G2"),
            copy_under("G3") => done;
    }

    fn r18_a_grant_needs_an_active_holder(agency) {
        do begin(&mut agency);
        do agency.granted(&traffic_officer(), id(1), GrantScope::View);
        playback: under("G1", 1) => done;
        administrator: dismiss(traffic_officer) => done;
        playback: under("G1", 1) => GrantInactive R18 grant;
        // The grant belongs to the person in the role of the application.
        administrator: Person {
            role: Role::Reviewer, certificate_no: None, ..person(&traffic_officer())
        }.save() => done;
        playback: under("G1", 1) => GrantInactive R18 grant;
        administrator: person(&traffic_officer()).save() => done;
        playback: under("G1", 1) => done;
    }

    fn r20_the_original_needs_a_registered_copy(agency) {
        do begin(&mut agency);
        do agency.sealed_in_case("C-1");
        do agency.granted(&traffic_officer(), id(1), GrantScope::Original);
        traffic_officer: original_under("G1") => CopyRequired R20 grant;
        custodian: copy(id(2)) => done;
        traffic_officer: original_under("G1") => CopyRequired R20 grant;
        custodian: copy(id(1)) => done;
        traffic_officer: original_under("G1") => done;
    }

    fn i3_evidence_cannot_be_read_once_its_destruction_is_ordered(agency) {
        do agency.expired("C-1", 1);
        do agency.granted(&officer(), id(1), GrantScope::View);
        do agency.approved(&[id(1)]);
        custodian: view(1) => done;
        do agency.pass_days(8);
        system: execute("D1") => done;
        custodian | developer | station: view(1) => DestructionPending I3 evidence;
        officer | playback: under("G1", 1) => DestructionPending I3 evidence;
        system: disposal("D1", id(1)) => done;
        developer: view(1) => EvidenceDestroyed I3 evidence;
        officer: under("G1", 1) => EvidenceDestroyed I3 evidence;
    }

    fn r23_evidence_is_viewed_only_within_its_agency(agency) {
        harbour_custodian: harbour_case() => done;
        let officers = vec!["410000-0001".to_owned()];
        let theirs = Descriptor { officers, ..descriptor_of("Q-1", Stage::Review) };
        do agency.put(&harbour_custodian(), theirs);
        custodian | head | auditor | reviewer: view(1) => OutsideScope R23 org_unit;
        harbour_auditor: view(1) => done;
    }
}
