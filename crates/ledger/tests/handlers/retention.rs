//! Retention, grace and the clock (rules R3, R10 and R13, invariant I8). The model checks all
//! periods; these examples show the rules.

use custos_core::{
    Actor, EvidenceRecord, RejectionCode, Rule, Timestamp,
    records::{CaseType, Classification, ClassificationPolicy, GrantScope, RecordList},
};

use crate::{
    agency::{
        Agency, DAY_MS, HOUR_MS, administrator, agreement, archive, auditor, classify, confirm,
        custodian, disposition_of, execute, extend, head, officer, photo, plus, proposal, read,
        records,
    },
    lists::ids_of,
    world::{assert_rejected, parts, seal, station},
};

/// Retention period in days and its reason.
fn kept(agency: &Agency, record: &EvidenceRecord) -> (i64, String) {
    let status = agency.retention_status(record.evidence_id);
    let period_ms = status.retain_until.as_millis() - record.sealed_at.as_millis();
    assert_eq!(period_ms % DAY_MS, 0);
    (period_ms / DAY_MS, status.retained_for)
}

#[test]
fn r10_evidence_is_kept_for_the_longest_period_that_applies() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let record = agency.put(&station(), photo("C-1"));
    let unassigned = agency.unassigned();
    let expect = |agency: &Agency, days, reason: &str| {
        assert_eq!(kept(agency, &record), (days, reason.to_owned()));
    };
    expect(&agency, 365, "the policy at sealing");
    assert_eq!(kept(&agency, &unassigned), (730, "policy for unassigned evidence".to_owned()));
    agency.update_policy(|policy| policy.kinds.iter_mut().for_each(|it| it.retention_days = 400));
    expect(&agency, 400, "policy for photo");
    agency.update_policy(|policy| {
        let penalty = policy.case_types.iter_mut().find(|it| it.case_type == CaseType::Penalty);
        penalty.expect("in the policy").retention_days = 500;
    });
    expect(&agency, 500, "policy for a penalty");
    agency.update_policy(|policy| {
        let classification = Classification::Privacy;
        policy.classifications.push(ClassificationPolicy { classification, retention_days: 900 });
    });
    agency.done(&custodian(), classify(record.evidence_id, Classification::Privacy));
    expect(&agency, 900, "policy for its classification");
    let until = record.sealed_at.plus_days(1000);
    agency.done(&custodian(), extend(record.evidence_id, until));
    expect(&agency, 1000, "extended");
}

/// Moves cluster time to exactly `to` and confirms it.
fn settle(agency: &mut Agency, to: Timestamp) {
    agency.move_clock(to);
    if agency.clock().compliance_time < to {
        agency.execute_at(to, &auditor(), records(confirm())).expect("confirmed");
        agency.execute_at(to, &administrator(), records(confirm())).expect("confirmed");
    }
    assert_eq!((agency.clock().time, agency.clock().compliance_time), (to, to));
}

/// Creates case `C-1` with a photo that is sealed at exactly `at`.
fn sealed_at(at: Timestamp) -> (Agency, EvidenceRecord) {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    settle(&mut agency, plus(at, -1000));
    let (number, open) = agency.next_upload(photo("C-1"));
    agency.execute_at(plus(at, -1000), &station(), open).expect("opened");
    agency.execute_at(at, &station(), seal(number, parts(1000))).expect("sealed");
    let record = agency.evidence(number).expect("sealed");
    assert_eq!(record.sealed_at, at);
    (agency, record)
}

#[test]
fn r10_i8_a_year_of_retention_and_the_grace_end_to_the_millisecond() {
    let spans = [
        ("2028-02-29T12:00:00Z", "2029-02-28T12:00:00Z"),
        ("2028-02-28T23:59:59.999Z", "2029-02-27T23:59:59.999Z"),
        ("2027-03-01T00:00:00Z", "2028-02-29T00:00:00Z"),
        ("2027-12-31T23:59:59.999Z", "2028-12-30T23:59:59.999Z"),
        ("2099-03-01T00:00:00Z", "2100-03-01T00:00:00Z"),
    ];
    for (from, until) in spans {
        let until: Timestamp = until.parse().expect("a time");
        let (mut agency, record) = sealed_at(from.parse().expect("a time"));
        let propose = || records(proposal(&[record.evidence_id]));
        settle(&mut agency, plus(until, -1));
        let early = agency.execute_at(plus(until, -1), &custodian(), propose());
        assert_rejected(early, RejectionCode::RetentionActive, Rule::R10, "evidence");
        settle(&mut agency, until);
        assert!(agency.retention_status(record.evidence_id).retention_expired);
        agency.execute_at(until, &custodian(), propose()).expect("proposed");

        agency.done(&head(), agreement("D1"));
        let approved = disposition_of(agency.done(&auditor(), agreement("D1")));
        let until = approved.grace_until.expect("approved");
        assert_eq!(until, plus(agency.now, 7 * DAY_MS));
        // A shorter grace period applies to later dispositions only.
        agency.update_policy(|policy| policy.grace_days = 1);
        let order = || records(execute("D1"));
        settle(&mut agency, plus(until, -1));
        let early = agency.execute_at(plus(until, -1), &Actor::system(), order());
        assert_rejected(early, RejectionCode::GracePeriodActive, Rule::I8, "disposition");
        agency.execute_at(until, &Actor::system(), order()).expect("executed");
    }
}

#[test]
fn r3_r10_a_clock_jump_counts_only_after_two_confirmations() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let evidence = agency.put(&station(), photo("C-1")).evidence_id;
    let before = agency.now;
    agency.move_clock(plus(before, HOUR_MS));
    assert_eq!(agency.clock().compliance_time, plus(before, HOUR_MS), "an hour is no jump");
    let later = plus(before, 400 * DAY_MS);
    agency.move_clock(later);
    for actor in [auditor(), administrator()] {
        assert!(agency.clock().compliance_time < plus(before, 2 * HOUR_MS));
        assert!(ids_of(&agency, RecordList::RetentionExpired).is_empty());
        let early = agency.execute(&custodian(), records(proposal(&[evidence])));
        assert_rejected(early, RejectionCode::RetentionActive, Rule::R10, "evidence");
        agency.confirm_clock(&actor).expect("confirmed");
    }
    assert_eq!(agency.clock().compliance_time, agency.now);
    agency.done(&custodian(), proposal(&[evidence]));
    // Another jump cancels the first confirmation.
    let later = plus(agency.now, 2 * HOUR_MS);
    agency.move_clock(later);
    agency.confirm_clock(&auditor()).expect("confirmed");
    let later = plus(agency.now, 2 * HOUR_MS);
    agency.move_clock(later);
    assert_eq!(agency.clock().confirmed_by, None);
}

#[test]
fn r3_r18_a_clock_that_is_far_ahead_ends_no_grant_until_it_is_confirmed() {
    let mut agency = Agency::new();
    agency.create_case("C-1");
    let evidence = agency.put(&station(), photo("C-1")).evidence_id;
    agency.granted(&officer(), evidence, GrantScope::View);
    let under_grant = || read(evidence, GrantScope::View, Some("G1"));
    let before = agency.now;

    // Unconfirmed steps move cluster time by 30 days in total.
    agency.move_clock(plus(before, 20 * DAY_MS));
    agency.confirm_clock(&auditor()).expect("confirmed");
    agency.move_clock(plus(before, 40 * DAY_MS));
    let clock = agency.clock();
    assert_eq!((clock.proposed_time, clock.confirmed_by), (Some(agency.now), None));
    assert!(clock.time < plus(before, 21 * DAY_MS));
    agency.execute(&officer(), under_grant()).expect("the grant is valid for 30 days");
    // Cluster time runs on without the step.
    let later = plus(agency.now, 1000);
    agency.move_clock(later);
    assert_eq!(agency.clock().time, plus(clock.time, 2000));

    agency.confirm_clock(&auditor()).expect("confirmed");
    agency.confirm_clock(&administrator()).expect("confirmed");
    assert_eq!((agency.clock().time, agency.clock().compliance_time), (agency.now, agency.now));
    let late = agency.execute(&officer(), under_grant());
    assert_rejected(late, RejectionCode::GrantExpired, Rule::R18, "grant");
}

#[test]
fn r3_a_corrected_clock_needs_no_confirmation() {
    let mut agency = Agency::new();
    let before = agency.now;
    agency.move_clock(plus(before, 400 * DAY_MS));
    agency.confirm_clock(&auditor()).expect("confirmed");
    agency.move_clock(plus(before, 5000));
    let clock = agency.clock();
    assert_eq!((clock.time, clock.compliance_time), (plus(before, 5000), plus(before, 5000)));
    assert_eq!((clock.proposed_time, clock.confirmed_by), (None, None));
    let rejected = agency.confirm_clock(&administrator());
    assert_rejected(rejected, RejectionCode::InvalidState, Rule::R3, "clock");
}

#[test]
fn r10_i8_confirming_the_clock_shortens_neither_retention_nor_grace() {
    let mut agency = Agency::new();
    let expired = agency.expired("C-1", 1);
    let outage = plus(agency.now, 40 * DAY_MS);
    agency.move_clock(outage);
    let record = agency.put(&station(), photo("C-1"));
    let approved = agency.approved(&expired);
    agency.confirm_clock(&auditor()).expect("confirmed");
    agency.confirm_clock(&administrator()).expect("confirmed");
    assert!(record.retain_until >= outage.plus_days(365), "{}", record.retain_until);
    assert_eq!(kept(&agency, &record).0, 365);
    assert!(approved.grace_until >= Some(outage.plus_days(7)), "{approved:?}");
}

#[test]
fn r13_a_case_is_archived_late_a_millisecond_after_its_due_date() {
    for (after_ms, text) in [(0, "missing stage "), (1, "overdue since ")] {
        let mut agency = Agency::new();
        agency.create_case("C-1");
        let due = agency.close_case("C-1").archive_due.expect("closed");
        assert_eq!(due, agency.now.plus_days(30));
        settle(&mut agency, plus(due, after_ms));
        let command = records(archive("C-1", Some("the printer broke")));
        agency.execute_at(plus(due, after_ms), &custodian(), command).expect("archived");
        let detail = agency.last_entry().detail().expect("has parameters");
        assert!(detail.starts_with(text), "{detail}");
    }
}
