//! What depends on time or a restore outside development mode. `tests/tests/approvals.py` has the
//! other attacks.

use custos_core::{
    Actor, RejectionCode, RejectionDetail,
    records::{AddKey, RecoverKey, UpdatePerson},
};
use custos_ledger::Command;
use custos_wire::statement;

use crate::signing::{Administrator, Cluster, HOUR_MS, ORIGIN, person, recovery_key, unit};

/// Returns a cluster whose setup has registered `ann` and `bob`, with the seeds 1 and 2.
fn in_production() -> Cluster {
    let (mut cluster, first) = (Cluster::in_setup(), Administrator::new("setup", 0));
    for it in [Administrator::new("ann", 1), Administrator::new("bob", 2)] {
        let Actor { name, role, .. } = it.actor.clone();
        cluster.signed(&first, UpdatePerson { person: person(&name, role) }).expect("added");
        cluster
            .signed(&first, AddKey { key: it.actor.key_id(), holder: name, role })
            .expect("added");
    }
    cluster
}

#[test]
fn i8_a_withheld_signature_expires_and_does_not_survive_a_restore() {
    let (mut cluster, ann) = (in_production(), Administrator::new("ann", 1));
    let [sent, withheld] = ["east", "west"].map(|id| cluster.sign(&ann, unit(id)));
    let first = cluster.apply(&sent).expect("proposed");
    cluster.wait(2);
    assert_eq!(cluster.apply(&sent), Ok(first), "a retry");
    assert!(cluster.apply(&withheld).expect_err("late").reason.contains("has expired"));

    let lost = cluster.sign(&ann, unit("north"));
    cluster.by_system(Command::RestoreLedger { token: [1; 16], source: "backup".to_owned() });
    assert!(cluster.apply(&lost).expect_err("of the old log").reason.contains("`aud`"));
}

#[test]
fn i8_a_signature_for_another_request_is_named_also_in_a_retry() {
    let (mut cluster, ann) = (in_production(), Administrator::new("ann", 1));
    let [mut sent, other] = ["east", "west"].map(|id| cluster.sign(&ann, unit(id)));
    sent.command = other.command;
    for _ in 0..2 {
        let rejection = cluster.apply(&sent).expect_err("replaced");
        assert_eq!(rejection.code, RejectionCode::SignatureInvalid);
        assert_eq!(rejection.detail.as_deref(), Some(&RejectionDetail::SignedOtherRequest));
    }
}

#[test]
fn i8_a_recovered_key_is_valid_after_72_hours_that_a_wrong_clock_does_not_shorten() {
    let mut cluster = in_production();
    let (new, other) = (Administrator::new("bob", 3), Administrator::new("ann", 4));
    let signature =
        recovery_key().signature(&statement::key_recovery(ORIGIN, "bob", &new.actor.key_id()));
    let recover = RecoverKey { signature, reason: "lost".to_owned() };
    cluster.signed(&other, recover.clone()).expect_err("for another key");
    cluster.signed(&new, recover).expect("accepted");
    cluster.wait(71);
    cluster.now += 100 * HOUR_MS;
    let early = cluster.signed(&new, unit("east")).expect_err("too early");
    assert_eq!(early.code, RejectionCode::KeyNotRegistered);
    cluster.wait(2);
    cluster.signed(&new, unit("east")).expect("proposed");
}
