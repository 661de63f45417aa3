//! Logs that no honest ledger writes.

use custos_core::{
    CustodyEvent::{self, *},
    EvidenceKind, LogIndex, Role, Stage, Timestamp,
    records::{
        Attribution, EvidenceFilter, Hold, HoldReason, Record, RecordKind, RecordsPolicy, Revision,
    },
};
use custos_ledger::{CustodyLeaf, SealedSubject, Subject};
use custos_verify::{approval::Approval, entry::Private};

use super::{destructions::judge, records::Records, *};

fn item() -> EvidenceId {
    EvidenceId::from_bytes([7; 16])
}

fn day(number: u32) -> Timestamp {
    Timestamp::from_millis(0).plus_days(number)
}

/// Audits entries about one item, which its seal retains until day 100.
fn audit(entries: &[(CustodyEvent, u32)]) -> Result<Audit, Invalid> {
    let mut audit = Audit::default();
    let folder = tempfile::tempdir().expect("a directory");
    for (&(action, time), index) in entries.iter().zip(0..) {
        let sealed = SealedSubject {
            size: 1,
            content_commitment: [0; 32],
            retain_until: day(100),
            sampling: None,
            durable_shards: 6,
            needed_shards: 4,
        };
        let is_hold = matches!(action, HoldPlaced | HoldReleased);
        let leaf = CustodyLeaf {
            index: LogIndex(index),
            time: day(time),
            action,
            evidence_id: (!is_hold).then(item),
            record: Some(if is_hold { "hold/H1" } else { "disposition/D1" }.to_owned()),
            subject: if action == Sealed { Subject::Sealed(sealed) } else { Subject::None },
            private_commitment: [0; 32],
        };
        audit.push(&leaf.encode())?;
        // An audit continues from its file.
        audit.save(&folder.path().join("state")).expect("saved");
        audit = Audit::load(&folder.path().join("state")).expect("loaded");
    }
    Ok(audit)
}

const APPROVED: [(CustodyEvent, u32); 4] =
    [(Sealed, 1), (DispositionProposed, 2), (DispositionApproved, 2), (DispositionApproved, 2)];

#[test]
fn i5_only_an_approved_disposition_after_the_retention_destroys_evidence() {
    let after = |steps: usize, rest: &[_]| audit(&[&APPROVED[..steps], rest].concat());
    let counts = |rest: &[_]| after(4, rest).map(|it| (it.present().len(), it.destroyed()));
    assert_eq!(counts(&[(DispositionExecuted, 100)]), Ok((1, 0)));
    assert_eq!(counts(&[(DispositionExecuted, 100), (Destroyed, 100)]), Ok((0, 1)));
    for (steps, rest, reason) in [
        (4, &[(DispositionExecuted, 99)][..], "before the end of the retention"),
        (3, &[(DispositionExecuted, 100)], "two approvals"),
        (4, &[(DispositionCancelled, 3), (DispositionExecuted, 100)], "was cancelled"),
        (1, &[(Destroyed, 200)], "without a disposition"),
        (1, &[(Sealed, 2)], "a second time"),
        (1, &[(Viewed, 0)], "dated before"),
    ] {
        let error = after(steps, rest).expect_err(reason);
        assert!(error.0.contains(reason), "{error}");
    }
}

fn pairs(all: &[(&str, &str)]) -> Vec<(String, String)> {
    all.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn until(number: u32) -> Vec<(String, String)> {
    pairs(&[("until", &day(number).to_string())])
}

fn private(actor: &str, parameters: Vec<(String, String)>, signed: Option<&str>) -> Private {
    let approval = signed.map(|request| Approval {
        key: blake3::hash(actor.as_bytes()).into(),
        id: [0; 32],
        audience: String::new(),
        expires: 0,
        request: request.parse().expect("JSON"),
    });
    let (actor, descriptor) = (actor.to_owned(), Vec::new());
    Private { actor, record: None, parameters, descriptor, note_hash: None, approval }
}

/// A permitted destruction on day 9,000, and what an auditor sees of it.
struct Scene {
    entries: Vec<(CustodyEvent, u32)>,
    /// For the first entries.
    private: Vec<Private>,
    target: EvidenceFilter,
    later_policy: RecordsPolicy,
}

impl Scene {
    fn new() -> Self {
        let proposal = format!(r#"{{"evidence": ["{}"]}}"#, item());
        let approval = Some(r#"{"command": "approve_disposition", "disposition": "D1"}"#);
        let descriptor = pairs(&[("kind", "video"), ("case", "C-1"), ("officers", "110421")]);
        let later = [(RetentionExtended, 3), (Assigned, 3), (HoldPlaced, 3)];
        Self {
            entries: [&APPROVED[..], &later].concat(),
            private: vec![
                Private { descriptor, ..private("dock (station)", Vec::new(), None) },
                private("a (custodian)", Vec::new(), Some(&proposal)),
                private("b (unit-head)", Vec::new(), approval),
                private("c (auditor)", until(9000), approval),
                private("a (custodian)", until(9000), None),
                private("a (custodian)", pairs(&[("case", "C-2"), ("stage", "review")]), None),
            ],
            target: EvidenceFilter { case: Some("C-3".to_owned()), ..EvidenceFilter::default() },
            later_policy: RecordsPolicy::standard(),
        }
    }

    fn hold_case(&mut self, case: &str) -> &mut Self {
        self.target.case = Some(case.to_owned());
        self
    }

    fn signed(&mut self, entry: usize) -> &mut Approval {
        self.private[entry].approval.as_mut().expect("signed")
    }

    /// Returns the checks that have not passed.
    fn verdict(mut self) -> String {
        self.entries.push((DispositionExecuted, 9000));
        let trail = audit(&self.entries).expect("the public log breaks no rule").trail;
        let placed = Attribution {
            actor: String::new(),
            role: Role::Auditor,
            at: day(3),
            reason: String::new(),
        };
        let hold = Hold {
            id: "H1".to_owned(),
            reason: HoldReason::Complaint,
            text: None,
            reference: None,
            target: self.target,
            org_unit: None,
            placed,
            review_at: day(4),
            release_requested: None,
            released: None,
        };
        let mut records =
            Records { private: (0..).zip(self.private).collect(), ..Records::default() };
        let policies = [RecordsPolicy::standard(), self.later_policy].map(Record::Policy);
        for (kind, id, found) in [
            (RecordKind::Hold, "H1", vec![Record::Hold(hold)]),
            (RecordKind::Policy, RecordsPolicy::ID, policies.to_vec()),
            (RecordKind::Case, "C-2", Vec::new()),
        ] {
            let revisions = found.into_iter().zip(1..).map(|(record, version)| Revision {
                version,
                changed_at: day(0),
                changed_by: String::new(),
                log_index: LogIndex(version.into()),
                record,
            });
            records.revisions.insert((kind, id.to_owned()), Some(revisions.collect()));
        }
        let found = judge(&trail.authorizations()[0], &trail, &records);
        format!(
            "{:?}",
            Vec::from_iter(found.checks().into_iter().filter(|it| **it != Check::Passed))
        )
    }
}

#[track_caller]
fn check(change: impl FnOnce(&mut Scene), expected: &str) {
    let mut scene = Scene::new();
    change(&mut scene);
    let found = scene.verdict().replace('"', "");
    assert!(found.starts_with(expected), "{found}");
}

#[test]
fn i8_the_audit_checks_who_has_approved_what() {
    check(|_| {}, "[]");
    check(|it| it.private[2].actor = "a (unit-head)".into(), "[Broken(a has taken two steps");
    check(|it| it.private[2].actor = "b (auditor)".into(), "[Broken(the approvers have the same");
    check(|it| it.signed(2).key = it.signed(3).key, "[Broken(one key");
    check(|it| it.signed(2).request["disposition"] = "D2".into(), "[Broken(b has signed another");
    check(|it| it.signed(1).request["evidence"][0] = "x".into(), "[Broken(the proposal does not");
    check(|it| it.private[3].parameters = until(9001), "[Broken(the grace period");
    check(|it| it.private[2].approval = None, "[Unchecked(b has not signed)]");
    check(|it| it.private.clear(), "[Unchecked(the audit cannot see who");
}

#[test]
fn r11_the_audit_finds_a_hold_that_covered_destroyed_evidence() {
    let (covered, open) =
        ("[Broken(hold H1 covered it)]", "[Unchecked(the audit cannot see whether");
    check(|it| it.hold_case("C-1").target.officer = Some("110421".into()), covered);
    check(|it| it.hold_case("C-2").target.stage = Some(Stage::Review), covered);
    check(|it| it.hold_case("C-1").target.kind = Some(EvidenceKind::Photo), "[]");
    check(|it| it.hold_case("C-1").target.from = Some(day(2)), "[]");
    check(|it| it.hold_case("C-1").entries.push((HoldReleased, 4)), "[]");
    check(|it| it.hold_case("C-1").target.org_unit = Some("traffic".into()), open);
    check(|it| it.target.case = Some("Ｃ-1".into()), open);
    check(|it| it.target = EvidenceFilter::default(), open);
}

#[test]
fn r10_the_audit_finds_a_destruction_within_an_extended_retention() {
    check(|it| it.private[4].parameters = until(9001), "[Broken(the extended retention");
    check(|it| it.later_policy.min_retention_days = 9000, "[Broken(the policy for its kind");
    check(|it| it.later_policy.min_retention_days = 8999, "[]");
    check(|it| it.private[5].parameters[0].1 = "C-4".into(), "[Unchecked(the audit cannot see its");
}
