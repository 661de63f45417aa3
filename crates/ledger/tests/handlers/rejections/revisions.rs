//! Commands that expect a revision of the record that they change.

use custos_core::{
    Actor, Rule, Stage,
    records::{Classification, HoldReason, RecordsCommand, UpdatePolicy},
};

use super::{Entry, scenarios};
use crate::{
    agency::{
        Agency, administrator, agreement, application, approval, archive, assign, cancel, classify,
        close, denial, execute, expecting, harbour_administrator, harbour_head, harbour_officer,
        head, of_case, officer, org_unit, person, recorder_of, records, release, revoke,
        station_of,
    },
    world::id,
};

/// A command on each kind of record, with an actor who lacks the permission.
fn changes(agency: &Agency) -> Vec<(Actor, RecordsCommand)> {
    let policy = agency.policy().0;
    vec![
        (officer(), org_unit("city", None).save()),
        (officer(), person(&head()).save()),
        (officer(), station_of("market").save()),
        (harbour_officer(), recorder_of("market").save()),
        (officer(), UpdatePolicy { policy }.into()),
        (harbour_officer(), close("C-1").into()),
        (officer(), archive("C-1", None).into()),
        (harbour_officer(), assign(id(1), "C-1", Stage::Review).into()),
        (harbour_head(), classify(id(1), Classification::Privacy).into()),
        (harbour_head(), release("H1").into()),
        (harbour_head(), approval("G1").into()),
        (harbour_head(), denial("G1").into()),
        (harbour_head(), revoke("G1").into()),
        (harbour_head(), agreement("D1").into()),
        (harbour_head(), cancel("D1").into()),
        (harbour_head(), execute("D1").into()),
    ]
}

/// An agency with case `C-1`, evidence 1, hold `H1`, grant `G1` and disposition `D1`.
fn begun() -> Agency {
    let mut agency = Agency::new();
    agency.expired("C-1", 1);
    agency.proposed(&[id(1)]);
    agency.done(&officer(), application(id(1)));
    agency.create_hold(&officer(), HoldReason::Objection, of_case("C-1"));
    agency
}

scenarios! {
    fn i6_a_command_that_expects_another_revision_is_rejected(agency = begun()) {
        for other in [0, 2] {
            administrator: expecting(other, person(&head()).save()) => RevisionMismatch I6 etag;
            officer: expecting(other, close("C-1")) => RevisionMismatch I6 etag;
            head: expecting(other, release("H1")), expecting(other, denial("G1")),
                expecting(other, cancel("D1")) => RevisionMismatch I6 etag;
        }
        administrator: expecting(1, person(&head()).save()) => done;
        officer: expecting(1, close("C-1")) => done;
        head: expecting(1, release("H1")), expecting(1, denial("G1")), expecting(1, cancel("D1"))
            => done;
    }

    fn i6_a_policy_update_needs_the_current_revision(agency) {
        let policy = agency.policy().0;
        let on = |revision| expecting(revision, UpdatePolicy { policy: policy.clone() });
        let without = records(UpdatePolicy { policy: policy.clone() });
        administrator: without => FieldRequired I6 etag;
        administrator: on(0), on(2) => RevisionMismatch I6 etag;
        administrator: on(1) => done;
        harbour_administrator: on(1), on(3) => RevisionMismatch I6 etag;
        harbour_administrator: on(2) => done;
    }
}

#[test]
fn r23_a_revision_mismatch_is_reported_only_with_the_permission() {
    let mut agency = begun();
    for (actor, command) in changes(&agency) {
        let mut rejections = (0..4).map(|revision| {
            let command = expecting(revision, command.clone());
            agency.execute(&actor, command).expect_err("lacks the permission")
        });
        let first = rejections.next().expect("four");
        assert_eq!(first.rule, Rule::R23, "{first}");
        assert!(rejections.all(|other| other == first), "{first}");
    }
}
