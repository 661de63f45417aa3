//! Clocks that are behind or ahead, at a start or while the ledger runs (rules R3, R10 and R18).

use custos_core::{
    Actor, EvidenceId, RejectionCode, Role, Rule, Timestamp,
    records::{AddKey, ApproveGrant, DoubtfulTimes, GrantScope, RevokeKey, UpdatePerson},
};
use custos_ledger::{
    Command, GetCluster, GetDestructionRecord, LedgerQuery, apply, check_successor,
    maintenance::PROTOCOL_2,
    tokens::{CreateLink, GetToken},
};
use proptest::{collection::vec, prelude::*};

use crate::{
    agency::*,
    signing::{self, Administrator, Cluster, unit},
    tokens::{link, run, sign_in, target},
    world::{Leader, World, ask, assert_rejected, policy, station},
};

const MINUTE_MS: i64 = 60_000;

#[derive(Debug, Clone, Copy, PartialEq)]
enum When {
    AtStart,
    Running,
}
use When::{AtStart, Running};

/// An agency whose clock, `agency.now`, is wrong by `error_ms`.
struct Office {
    agency: Agency,
    error_ms: i64,
    evidence: EvidenceId,
}

/// A link, a session and a grant that are each valid for half an hour.
struct Accesses {
    secrets: [String; 2],
    grant: String,
}

impl Office {
    fn new() -> Self {
        Self::with_protocol(PROTOCOL_2)
    }

    fn with_protocol(protocol: u32) -> Self {
        let mut world = World::begun_with(policy(), protocol);
        world.leader = Some(Leader { since: world.now, set_ms: 0 });
        let mut agency = Agency::in_world(world);
        agency.create_case("C-1");
        let evidence = agency.put(&station(), photo("C-1")).evidence_id;
        Self { agency, error_ms: 0, evidence }
    }

    fn true_time(&self) -> Timestamp {
        plus(self.agency.now, -self.error_ms)
    }

    fn set_clock(&mut self, when: When, error_ms: i64) {
        let now = plus(self.true_time(), error_ms + 1);
        let leader = self.agency.leader.as_mut().expect("has a leader");
        match when {
            AtStart => *leader = Leader { since: now, set_ms: 0 },
            Running => leader.set_ms += error_ms - self.error_ms,
        }
        self.error_ms = error_ms;
        self.agency.move_clock(now);
    }

    /// Lets time pass without a command.
    fn idle(&mut self, ms: i64) {
        self.agency.now = plus(self.agency.now, ms);
    }

    fn pass(&mut self, minutes: i64) {
        let later = plus(self.agency.now, minutes * MINUTE_MS);
        self.agency.move_clock(later);
    }

    /// Confirms the clock if the ledger asks for that.
    fn confirm(&mut self) {
        if self.doubtful().is_ongoing() {
            self.agency.confirm_clock(&auditor()).expect("confirmed");
            self.agency.confirm_clock(&administrator()).expect("confirmed");
        }
    }

    fn doubtful(&self) -> DoubtfulTimes {
        DoubtfulTimes(ask(&self.agency.kv, GetCluster).expect("founded").doubtful_entries)
    }

    fn link(&mut self, secret: &str, valid_seconds: u32) {
        let create = CreateLink { valid_seconds, ..link(secret, target(self.evidence)) };
        run(&mut self.agency, &custodian(), create).expect("created");
    }

    fn grant(&mut self, until: Timestamp) -> String {
        let id = grant_of(self.agency.done(&officer(), application(self.evidence))).id;
        self.agency.done(&head(), ApproveGrant { valid_until: Some(until), ..approval(&id) });
        id
    }

    fn accesses(&mut self, name: &str) -> Accesses {
        let secrets = ["link", "session"].map(|kind| format!("{name} {kind}"));
        self.link(&secrets[0], 1800);
        sign_in(&mut self.agency, &custodian(), &secrets[1]);
        Accesses { secrets, grant: self.grant(self.true_time().plus_seconds(1800)) }
    }

    fn opens(&self, secret: &str) -> bool {
        let query = GetToken { secret: secret.to_owned(), now: self.agency.clock().time };
        custos_ledger::query(&self.agency.kv, &query.into_query()).is_ok()
    }

    fn permits(&mut self, grant: &str) -> bool {
        let scope = self.agency.grant(grant).scope;
        self.agency.execute(&officer(), read(self.evidence, scope, Some(grant))).is_ok()
    }

    fn valid(&mut self, Accesses { secrets, grant }: &Accesses) -> [bool; 3] {
        [self.opens(&secrets[0]), self.opens(&secrets[1]), self.permits(grant)]
    }

    #[track_caller]
    fn expect_end_in(&mut self, minutes: i64, accesses: &Accesses) {
        self.pass(minutes - 1);
        assert_eq!(self.valid(accesses), [true; 3], "a minute before their end");
        self.pass(1);
        assert_eq!(self.valid(accesses), [false; 3], "at their end");
    }

    /// Seals a photo, and returns the true end of its retention.
    fn seal(&mut self) -> (EvidenceId, Timestamp) {
        let id = self.agency.put(&station(), photo("C-1")).evidence_id;
        (id, self.true_time().plus_days(365))
    }

    /// Returns by how many whole days evidence is kept too long. Too short is negative.
    fn extra_days(&self, (id, due): (EvidenceId, Timestamp)) -> i64 {
        let until = self.agency.retention_status(id).retain_until;
        (until.as_millis() - due.as_millis()).div_euclid(DAY_MS)
    }

    fn start_after(&mut self, outage_ms: i64, error_ms: i64) {
        self.idle(outage_ms);
        self.set_clock(AtStart, error_ms);
    }

    fn is_log_ordered(&self) -> bool {
        self.agency.log().is_sorted_by_key(|it| it.time)
    }
}

#[test]
fn r3_r18_access_has_its_real_duration_after_every_kind_of_wrong_clock() {
    let errors = [5 * MINUTE_MS, 2 * HOUR_MS, 20 * DAY_MS, 4000 * DAY_MS];
    for error_ms in errors.into_iter().flat_map(|it| [it, -it]) {
        for (wrong, right) in
            [(AtStart, AtStart), (AtStart, Running), (Running, AtStart), (Running, Running)]
        {
            println!("wrong by {error_ms} ms {wrong:?}, corrected {right:?}");
            let mut office = Office::new();
            office.set_clock(wrong, error_ms);
            office.link("wrong", 120);
            office.pass(1);
            assert!(office.opens("wrong"));
            office.pass(1);
            assert!(!office.opens("wrong"));

            office.set_clock(right, 0);
            let unconfirmed = office.accesses("unconfirmed");
            office.expect_end_in(30, &unconfirmed);
            let spanning = office.accesses("spanning");
            office.pass(10);
            office.confirm();
            assert_eq!(office.agency.clock().time, office.true_time());
            assert_eq!(office.valid(&unconfirmed), [false; 3], "revived");
            assert!(!office.opens("wrong"), "revived");
            office.expect_end_in(20, &spanning);

            let confirmed = office.accesses("confirmed");
            office.expect_end_in(30, &confirmed);
            assert_eq!(office.agency.last_entry().shown_time(), office.true_time());
            assert!(office.is_log_ordered() && !office.doubtful().is_ongoing());
        }
    }
}

#[test]
fn r18_a_running_clock_that_is_far_off_for_a_while_changes_no_access() {
    for error_ms in [20 * DAY_MS, -20 * DAY_MS] {
        let mut office = Office::new();
        let accesses = office.accesses("before");
        office.idle(9 * MINUTE_MS);
        office.set_clock(Running, error_ms);
        assert_eq!(office.agency.clock().proposed_time, Some(office.agency.now));
        office.idle(9 * MINUTE_MS);
        office.set_clock(Running, 0);
        assert!(!office.doubtful().is_ongoing(), "nothing to confirm");
        office.expect_end_in(12, &accesses);
    }
}

#[test]
fn r3_i8_two_people_set_cluster_time_back_and_the_log_says_so() {
    let mut office = Office::new();
    let [short, long] = [10, 25].map(|days| office.grant(office.true_time().plus_days(days)));
    let (good, until) = (office.agency.last_entry().index, office.agency.grant(&long).valid_until);
    office.set_clock(AtStart, 20 * DAY_MS);
    let wrong = office.agency.put(&station(), photo("C-1"));
    assert!(office.doubtful().contains(wrong.seal_index));
    office.set_clock(AtStart, 0);
    let before = office.agency.kv.clone();

    office.agency.confirm_clock(&auditor()).expect("confirmed");
    let again = office.agency.confirm_clock(&auditor());
    assert_rejected(again, RejectionCode::SelfApproval, Rule::I8, "actor");
    assert!(office.agency.clock().time > wrong.sealed_at, "one person changes nothing");
    office.set_clock(Running, -HOUR_MS);
    assert_eq!(office.agency.clock().confirmed_by, None, "that was another time");
    office.set_clock(Running, 0);
    office.confirm();

    let right = office.agency.put(&station(), photo("C-1"));
    let entry = office.agency.entry(right.seal_index);
    assert_eq!(
        (right.sealed_at, entry.corrected_time()),
        (office.true_time(), Some(right.sealed_at))
    );
    assert!(entry.time > wrong.sealed_at);
    let marks = [good, wrong.seal_index, right.seal_index].map(|it| office.doubtful().contains(it));
    assert_eq!(marks, [false, true, false]);
    let details: String = office.agency.log().iter().filter_map(|it| it.detail()).collect();
    assert!(details.contains("command correct_clock") && details.contains("command correct_grant"));
    assert!(!office.permits(&short) && office.permits(&long));
    assert_eq!(office.agency.grant(&long).valid_until, until);
    assert_eq!(check_successor(&before, &office.agency.kv), Ok(()));

    office.idle(21 * DAY_MS);
    office.set_clock(AtStart, 0);
    let entry = office.agency.last_entry();
    assert_eq!((entry.time, entry.corrected_time()), (office.true_time(), None), "caught up");
}

#[test]
fn r18_a_start_with_an_earlier_clock_revives_nothing_that_expired_between_two_commands() {
    let mut office = Office::new();
    let accesses = office.accesses("idle");
    office.pass(25);
    office.idle(9 * MINUTE_MS);
    office.set_clock(AtStart, -DAY_MS);
    assert_eq!(office.valid(&accesses), [false; 3]);
}

#[test]
fn r18_an_outage_counts_while_a_correction_is_unconfirmed() {
    for error_ms in [8 * HOUR_MS, 20 * DAY_MS] {
        let mut office = Office::new();
        office.set_clock(AtStart, error_ms);
        office.set_clock(AtStart, 0);
        office.link("shorter", 9 * 3600);
        office.link("longer", 11 * 3600);
        office.idle(10 * HOUR_MS);
        office.set_clock(AtStart, 0);
        assert_eq!((office.opens("shorter"), office.opens("longer")), (false, true));
    }
}

#[test]
fn r10_r18_a_clock_that_is_behind_after_an_outage_shortens_no_retention_and_no_link() {
    // The clock is before the last entry, or after it. The longer outage needs a confirmation.
    for (outage_days, behind_days) in [(2, 9000), (3, 2), (40, 9000), (40, 39)] {
        let mut office = Office::new();
        let old = office.accesses("old");
        office.idle(outage_days * DAY_MS);
        office.set_clock(AtStart, -behind_days * DAY_MS);
        let record = office.agency.put(&station(), photo("C-1"));
        let due = office.true_time().plus_days(365);
        office.link("new", 120);
        office.set_clock(Running, 0);
        office.confirm();
        // At the latest, it counts from the confirmation, which is seconds after the seal.
        let until = office.agency.retention_status(record.evidence_id).retain_until;
        assert!((due..=office.true_time().plus_days(365)).contains(&until), "{until}");
        assert!(office.doubtful().contains(record.seal_index));
        assert_eq!((office.valid(&old), office.opens("new")), ([false; 3], true));
        office.pass(2);
        assert!(!office.opens("new"));
    }
}

#[test]
fn r10_a_correction_that_looks_like_an_outage_shortens_no_retention() {
    for (outage_days, behind_days) in [(2, 2), (3, 2), (20, 10), (40, 39), (400, 100)] {
        for (starts, when) in [(1, AtStart), (3, AtStart), (3, Running)] {
            println!("{behind_days} of {outage_days} days, {starts} starts, corrected {when:?}");
            let (mut office, mut sealed) = (Office::new(), Vec::new());
            office.idle(outage_days * DAY_MS);
            for _ in 0..starts {
                office.set_clock(AtStart, -behind_days * DAY_MS);
                sealed.push(office.seal());
            }
            office.set_clock(when, 0);
            sealed.push(office.seal());
            office.set_clock(AtStart, 0);
            office.confirm();
            for item in sealed {
                assert!(office.extra_days(item) >= 0);
                assert!(when == Running || office.extra_days(item) == 0);
            }
        }
    }
}

#[test]
fn r10_a_clock_that_is_wrong_twice_shortens_no_retention() {
    // The first changes a proposed time. The second falls behind the last entry after the seal.
    for (outage_days, errors) in [(60, [-10, -20]), (10, [-5, -20])] {
        let mut office = Office::new();
        office.start_after(outage_days * DAY_MS, errors[0] * DAY_MS);
        let first = office.seal();
        office.set_clock(Running, errors[1] * DAY_MS);
        let second = office.seal();
        office.set_clock(Running, 0);
        office.confirm();
        assert_eq!([first, second].map(|it| office.extra_days(it)), [0, 0]);
    }
}

#[test]
fn r10_only_the_next_confirmed_outage_lengthens_a_retention() {
    let mut office = Office::new();
    let sealed = [2, 40, 3].map(|days| {
        office.set_clock(AtStart, 0);
        let item = office.seal();
        office.start_after(days * DAY_MS, 0);
        office.confirm();
        item
    });
    assert_eq!(sealed.map(|it| office.extra_days(it)), [2, 40, 3]);
    let mut uploads = office.agency.log().into_iter().filter(|it| it.evidence_id.is_some());
    assert!(!uploads.any(|it| office.doubtful().contains(it.index)));

    let mut changed = office.agency.kv.clone();
    changed.range_mut(vec![2, 2]..vec![2, 3]).for_each(|(_, step)| step.clear());
    assert!(check_successor(&office.agency.kv, &changed).is_err());
}

#[test]
fn r10_a_step_that_is_taken_back_lengthens_no_retention() {
    let mut office = Office::new();
    office.set_clock(AtStart, 0);
    let item = office.seal();
    office.set_clock(AtStart, 20 * DAY_MS);
    office.set_clock(AtStart, 0);
    office.confirm();
    assert_eq!(office.extra_days(item), 0);
}

#[test]
fn r10_only_a_development_cluster_trusts_its_clock_until_it_restarts() {
    for (mode, extra_days) in [(0_u64, 0), (2, 5)] {
        let mut office = Office::new();
        for _since in ["the founding", "a confirmation"] {
            // The people of this agency do not sign, so only the clock runs in production mode.
            office.agency.kv.insert(vec![0x0e], mode.to_be_bytes().to_vec());
            office.pass(1);
            office.agency.kv.remove(&vec![0x0e]);
            let item = office.seal();
            office.start_after(5 * DAY_MS, 0);
            office.confirm();
            assert_eq!(office.extra_days(item), extra_days);
        }
    }
}

#[test]
fn r3_r10_a_seal_does_not_take_a_jump_that_cluster_time_does_not_follow() {
    for is_right in [false, true] {
        let mut office = Office::new();
        office.set_clock(AtStart, 0);
        office.set_clock(Running, 10 * DAY_MS);
        let record = office.agency.unassigned();
        assert_eq!(record.sealed_at, office.true_time());
        if !is_right {
            office.set_clock(Running, 0);
        }
        office.confirm();
        let until = office.agency.retention_status(record.evidence_id).retain_until;
        assert_eq!(until, record.sealed_at.plus_days(if is_right { 740 } else { 730 }));
        assert_eq!(office.doubtful().contains(record.seal_index), is_right);
    }
}

#[test]
fn r10_a_correction_by_mistake_shortens_no_retention() {
    let mut office = Office::new();
    office.set_clock(AtStart, -300 * DAY_MS);
    office.confirm();
    office.pass(50);
    let record = office.agency.put(&station(), photo("C-1"));
    let due = office.true_time().plus_days(365);
    office.set_clock(AtStart, 0);
    office.confirm();
    assert!(office.agency.retention_status(record.evidence_id).retain_until >= due);
}

#[test]
fn r10_many_small_steps_do_not_count_for_retention() {
    let mut office = Office::new();
    (1..=50).for_each(|steps| office.set_clock(Running, steps * 59 * MINUTE_MS));
    assert!(office.agency.clock().compliance_time <= plus(office.true_time(), HOUR_MS));
}

#[test]
fn r3_a_clock_that_is_set_back_by_seconds_needs_nobody() {
    let mut office = Office::new();
    let entries = office.agency.log().len();
    office.set_clock(Running, -30_000);
    let before = office.agency.clock().time;
    office.pass(1);
    assert_eq!(office.agency.clock().time, plus(before, 57_000));
    office.pass(10);
    assert_eq!(
        (office.agency.clock().time, office.agency.log().len()),
        (office.agency.now, entries)
    );
}

#[test]
fn i8_a_revocation_after_a_correction_withdraws_only_earlier_approvals() {
    let mut office = Office::new();
    office.set_clock(AtStart, 20 * DAY_MS);
    let mut grant = office.agency.granted(&officer(), office.evidence, GrantScope::View).id;
    office.set_clock(AtStart, 0);
    office.confirm();
    for digit in ["1", "2"] {
        assert!(office.permits(&grant));
        let key = format!("sha256:{}", digit.repeat(64));
        let add = AddKey { key: key.clone(), holder: head().name, role: head().role };
        office.agency.done(&administrator(), add);
        office
            .agency
            .done(&administrator(), RevokeKey { key, holder: None, reason: "lost".to_owned() });
        assert!(!office.permits(&grant));
        grant = office.grant(office.true_time().plus_days(1));
    }
}

#[test]
fn i8_a_correction_does_not_revive_a_withheld_signature() {
    let (mut cluster, first) = (Cluster::in_setup_with(PROTOCOL_2), Administrator::new("setup", 0));
    let [mut cai, ann, bob] =
        [("cai", 1), ("ann", 2), ("bob", 3)].map(|(name, seed)| Administrator::new(name, seed));
    cai.actor.role = Role::Auditor;
    for it in [&cai, &ann, &bob] {
        let Actor { name, role, .. } = it.actor.clone();
        cluster
            .signed(&first, UpdatePerson { person: signing::person(&name, role) })
            .expect("added");
        cluster
            .signed(&first, AddKey { key: it.actor.key_id(), holder: name, role })
            .expect("added");
    }
    cluster.now += 20 * DAY_MS;
    let withheld = cluster.sign(&ann, unit("east"));
    cluster.wait(2);
    // Clients date their signatures by cluster time.
    let confirmations = [&cai, &ann].map(|it| cluster.sign(it, confirm()));
    cluster.now -= 20 * DAY_MS;
    for confirmation in &confirmations {
        cluster.apply(confirmation).expect("confirmed");
    }
    assert!(cluster.apply(&withheld).expect_err("expired").reason.contains("set back"));
    cluster.signed(&ann, unit("west")).expect("proposed");
}

#[test]
fn i4_a_destruction_after_a_correction_has_the_time_that_its_entry_proves() {
    let mut office = Office::new();
    let expired = office.agency.expired("C-2", 1);
    office.set_clock(AtStart, 20 * DAY_MS);
    office.set_clock(AtStart, 0);
    office.confirm();
    office.agency.destroyed(&expired);
    let record = ask(&office.agency.kv, GetDestructionRecord(expired[0]));
    let entry = office.agency.entry(record.destruction_index);
    assert!(entry.corrected_time().is_some());
    assert_eq!(record.destroyed_at, entry.time);
}

#[test]
fn r3_a_leader_without_a_majority_changes_no_time() {
    let mut office = Office::new();
    office.set_clock(AtStart, -DAY_MS);
    let before = office.agency.clock();
    let envelope = office.agency.envelope(&Actor::system(), Command::AdvanceClock);
    apply(&mut office.agency.kv, &envelope, Timestamp::from_millis(0)).expect("applied");
    assert_eq!(office.agency.clock(), before);
}

#[test]
fn protocol_1_ignores_readings() {
    let mut office = Office::with_protocol(0);
    office.set_clock(Running, 20 * DAY_MS);
    office.set_clock(AtStart, 0);
    let mut replica = World::new();
    for (time, envelope) in &office.agency.history {
        apply(&mut replica.kv, envelope, *time).expect("applied");
    }
    assert!(replica.kv == office.agency.kv);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(custos_testkit::short_or_long(24, 2000)))]

    #[test]
    fn r10_no_sequence_of_outages_and_wrong_clocks_shortens_retention(
        steps in vec((proptest::option::of(0..4_i64), -3..=1_i64, any::<bool>()), 1..10),
        unit_days in prop_oneof![Just(1_i64), Just(14), Just(100)],
    ) {
        let (mut office, mut sealed, unit_ms) = (Office::new(), Vec::new(), unit_days * DAY_MS);
        for (outage, error, confirms) in steps.into_iter().chain([(Some(0), 0, true)]) {
            match outage {
                Some(outage) => office.start_after(outage * unit_ms, error * unit_ms),
                None => office.set_clock(Running, error * unit_ms),
            }
            if confirms && error == 0 {
                office.confirm();
            }
            sealed.push(office.seal());
        }
        for (id, due) in sealed {
            prop_assert!(office.extra_days((id, plus(due, -1000))) >= 0);
        }
    }

    /// People confirm only a clock that is right.
    #[test]
    fn r3_no_sequence_of_wrong_clocks_revives_access_or_shortens_retention(
        steps in vec((any::<bool>(), -2..=2_i64, 0..5_usize, 0..10_i64), 1..10),
    ) {
        let mut office = Office::new();
        let (mut links, mut sealed) = (Vec::new(), Vec::new());
        for (number, (is_start, factor, unit, minutes)) in steps.into_iter().enumerate() {
            let unit_ms = [0, 20 * MINUTE_MS, DAY_MS, 14 * DAY_MS, 4000 * DAY_MS][unit];
            office.set_clock(if is_start { AtStart } else { Running }, factor * unit_ms);
            if office.error_ms == 0 {
                office.confirm();
            }
            office.link(&number.to_string(), 900);
            links.push((number.to_string(), office.true_time().plus_seconds(901), true));
            let id = office.agency.put(&station(), photo("C-1")).evidence_id;
            sealed.push((id, plus(office.true_time().plus_days(365), -1000)));
            office.pass(minutes);
            for (secret, end, was_open) in &mut links {
                let is_open = office.opens(secret);
                prop_assert!(!is_open || (*was_open && office.true_time() < *end), "link {secret}");
                *was_open = is_open;
            }
        }
        office.set_clock(Running, 0);
        office.confirm();
        prop_assert!(office.agency.clock().time.as_millis().abs_diff(office.true_time().as_millis()) < 1000);
        prop_assert!(office.is_log_ordered());
        for (id, due) in sealed {
            prop_assert!(office.agency.retention_status(id).retain_until >= due);
        }
    }
}
