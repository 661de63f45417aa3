//! Commands that arrive more than once (invariant I6).

use std::collections::BTreeMap;

use custos_core::{
    Actor, CustodyEvent, Descriptor, EvidenceId, EvidenceKind, Rejection, RejectionCode, Rule,
    Stage, Timestamp,
    limits::OPEN_UPLOADS_PER_ACTOR_MAX,
    records::{ApproveGrant, Classification, GrantScope, HoldReason, Person, UpdatePerson},
};
use custos_ledger::{Command, Envelope, MemoryKv, Outcome, REQUEST_MEMORY_MS, apply};
use proptest::{collection::vec, prelude::*};

use crate::{
    agency::{
        Agency, HOUR_MS, administrator, application, approval, assign, change_case_stage, classify,
        confirm, disposal, execute, head, new_case, new_hold, note, of_case, of_evidence, officer,
        person, read, records, release, revoke, traffic_officer,
    },
    cluster_world::{register_node, restore},
    sequences::{beginning, sent},
    world::{
        START_MS, WRAPPED_KEY, World, abort, assert_rejected, complete, developer, numbered,
        numbered_id, open, parts, seal, station, view,
    },
};

/// Repeats a command, which must return the first result and change nothing.
fn assert_repeats(world: &mut World, envelope: &Envelope, first: &Result<Outcome, Rejection>) {
    let before = world.kv.clone();
    assert_eq!(&world.apply(envelope), first);
    assert_eq!(world.kv, before, "a repeated command stores nothing");
}

/// Applies a command and returns its envelope and result.
fn send(
    world: &mut World,
    actor: &Actor,
    command: Command,
) -> (Envelope, Result<Outcome, Rejection>) {
    let envelope = world.envelope(actor, command);
    let first = world.apply(&envelope);
    (envelope, first)
}

/// Keys of remembered requests.
fn memory(kv: &MemoryKv) -> usize {
    kv.keys().filter(|key| matches!(key[0], 0x42 | 0x43)).count()
}

#[test]
fn i6_records_commands_can_be_repeated_after_others() {
    let mut agency = Agency::new();
    let evidence = agency.unassigned().evidence_id;
    let next_stage = || change_case_stage("C-1", Stage::Investigation);
    let commands = [
        // Rejected, as there is no case yet.
        (officer(), records(next_stage())),
        (officer(), records(new_case("C-1"))),
        (officer(), records(next_stage())),
        (officer(), records(assign(evidence, "C-1", Stage::Investigation))),
        (officer(), records(note(evidence, "seen"))),
        (officer(), records(new_hold(HoldReason::Flight, of_case("C-1")))),
        (head(), records(release("H1"))),
        (officer(), records(application(evidence))),
        (head(), records(approval("G1"))),
    ];
    let mut done = Vec::new();
    for (actor, command) in commands {
        let (envelope, first) = send(&mut agency, &actor, command);
        assert_eq!(first.is_err(), done.is_empty(), "{first:?}");
        assert_repeats(&mut agency, &envelope, &first);
        done.push((envelope, first));
    }
    for (envelope, first) in done {
        assert_repeats(&mut agency, &envelope, &first);
    }
    // The first confirmation of the clock does not count twice.
    let later = agency.now.plus_days(1);
    agency.move_clock(later);
    let (envelope, first) = send(&mut agency, &crate::agency::auditor(), records(confirm()));
    assert_repeats(&mut agency, &envelope, &first);
    assert!(agency.clock().unconfirmed_ms > 0);
}

#[test]
fn i6_a_repeat_after_the_destruction_returns_no_deleted_record() {
    let mut agency = Agency::new();
    let evidence = agency.expired("C-1", 1)[0];
    agency.approved(&[evidence]);
    agency.pass_days(8);
    let (noted, first) = send(&mut agency, &officer(), records(note(evidence, "looked again")));
    let hold = records(new_hold(HoldReason::Other, of_evidence(evidence)));
    let (held, hold) = send(&mut agency, &officer(), hold);
    agency.done(&head(), release("H1"));
    let system = Actor::system();
    let (executed, execution) = send(&mut agency, &system, records(execute("D1")));
    let (destroyed, destruction) = send(&mut agency, &system, records(disposal("D1", evidence)));
    let Ok(Outcome::RecordsChanged { log_index, .. }) = first else { panic!("{first:?}") };
    assert_repeats(&mut agency, &noted, &Ok(Outcome::RecordsChanged { log_index, record: None }));
    for (envelope, first) in [(held, hold), (executed, execution), (destroyed, destruction)] {
        assert_repeats(&mut agency, &envelope, &first);
    }
}

#[test]
fn i6_a_rejected_upload_stays_rejected_when_a_place_becomes_free() {
    let mut world = World::begun();
    for number in 0..OPEN_UPLOADS_PER_ACTOR_MAX {
        let command = numbered(number, Descriptor::of_kind(EvidenceKind::Photo));
        world.execute(&station(), command).expect("opened");
    }
    let (envelope, first) = send(&mut world, &station(), open(0xee, complete()));
    assert_rejected(first.clone(), RejectionCode::LimitExceeded, Rule::I10, "actor");
    let abort = Command::AbortUpload { evidence_id: numbered_id(1), reason: "x".to_owned() };
    world.execute(&station(), abort).expect("aborted");
    assert_repeats(&mut world, &envelope, &first);
    world.execute(&station(), open(0xee, complete())).expect("a new request is checked again");
}

#[test]
fn i6_upload_commands_need_no_remembered_requests() {
    let mut world = World::begun();
    let (opening, opened) = send(&mut world, &station(), open(1, complete()));
    assert_repeats(&mut world, &opening, &opened);
    let (sealing, sealed) = send(&mut world, &station(), seal(1, parts(1000)));
    assert_repeats(&mut world, &sealing, &sealed);
    // Opening an upload returns its current state.
    let record = world.evidence(1).expect("sealed");
    assert_repeats(&mut world, &opening, &Ok(Outcome::AlreadySealed(Box::new(record))));

    let (opening, _) = send(&mut world, &station(), open(2, complete()));
    let (aborting, aborted) = send(&mut world, &station(), abort(2));
    assert_repeats(&mut world, &aborting, &aborted);
    let rejected = world.apply(&opening);
    assert_rejected(rejected, RejectionCode::UploadAborted, Rule::I3, "upload_key");
    assert_eq!(memory(&world.kv), 0);
}

#[test]
fn r26_a_request_id_belongs_to_one_command_of_one_actor() {
    let mut world = World::begun();
    world.sealed(&developer(), 1, complete());
    let (mut envelope, first) = send(&mut world, &developer(), register_node(7));
    let others = [
        (developer(), register_node(8), false),
        (Actor::system(), register_node(7), false),
        (station(), open(2, complete()), false),
        // The log records every rejected command on evidence and records.
        (developer(), view(1, 0, 1), true),
        (developer(), seal(1, parts(1000)), true),
        (developer(), records(new_case("C-1")), true),
    ];
    for (actor, command, is_recorded) in others {
        let other = Envelope { actor, command, ..envelope.clone() };
        let size = world.checkpoint().size;
        let done = world.apply(&other);
        assert_rejected(done, RejectionCode::RequestIdReused, Rule::R26, "request_id");
        assert_eq!(world.checkpoint().size, size + u64::from(is_recorded));
    }
    // A renewed certificate and another salt do not matter.
    envelope.entry_salt = [0; 16];
    envelope.actor.fingerprint = [0xcc; 32];
    assert_repeats(&mut world, &envelope, &first);
}

#[test]
fn r18_a_retried_view_is_the_same_use_of_its_grant() {
    let mut agency = Agency::new();
    let evidence = agency.unassigned().evidence_id;
    agency.done(&traffic_officer(), application(evidence));
    agency.done(&head(), ApproveGrant { max_uses: 1, ..approval("G1") });
    let under = || read(evidence, GrantScope::View, Some("G1"));
    let (viewing, first) = send(&mut agency, &traffic_officer(), under());
    let Ok(Outcome::ViewRecorded(session)) = &first else { panic!("{first:?}") };
    assert_eq!(session.wrapped_key, WRAPPED_KEY);
    assert_repeats(&mut agency, &viewing, &first);
    assert_eq!(agency.grant("G1").uses, 1);
    let (_, second) = send(&mut agency, &traffic_officer(), under());
    assert_rejected(second, RejectionCode::GrantExhausted, Rule::R18, "grant");
    assert_repeats(&mut agency, &viewing, &first);
}

#[test]
fn i8_a_retried_view_releases_the_key_only_while_the_actor_has_access() {
    type Change = fn(&mut Agency, EvidenceId);
    let changes: [(Change, RejectionCode, Rule); 7] = [
        (
            |it, _| drop(it.execute(&Actor::system(), restore(9))),
            RejectionCode::RestoreUnconfirmed,
            Rule::I8,
        ),
        (|it, _| drop(it.done(&head(), revoke("G1"))), RejectionCode::GrantInactive, Rule::R18),
        (
            // Less than a day, after which the request would be forgotten.
            |it, _| it.now = Timestamp::from_millis(it.now.as_millis() + HOUR_MS),
            RejectionCode::GrantExpired,
            Rule::R18,
        ),
        (
            |it, _| {
                let person = Person { active: false, ..person(&traffic_officer()) };
                it.done(&administrator(), UpdatePerson { person });
            },
            RejectionCode::ActorInactive,
            Rule::R26,
        ),
        (
            |it, id| drop(it.done(&head(), classify(id, Classification::StateSecret))),
            RejectionCode::ClearanceTooLow,
            Rule::R19,
        ),
        (
            |it, _| drop(it.done(&Actor::system(), execute("D1"))),
            RejectionCode::DestructionPending,
            Rule::I3,
        ),
        (
            |it, id| {
                it.done(&Actor::system(), execute("D1"));
                it.done(&Actor::system(), disposal("D1", id));
            },
            RejectionCode::EvidenceDestroyed,
            Rule::I3,
        ),
    ];
    for (change, code, rule) in changes {
        let mut agency = Agency::new();
        let evidence = agency.expired("C-1", 1)[0];
        agency.approved(&[evidence]);
        agency.pass_days(8);
        agency.done(&traffic_officer(), application(evidence));
        let valid_until = Some(Timestamp::from_millis(agency.now.as_millis() + HOUR_MS));
        agency.done(&head(), ApproveGrant { valid_until, ..approval("G1") });
        let command = read(evidence, GrantScope::View, Some("G1"));
        let (viewing, first) = send(&mut agency, &traffic_officer(), command);
        assert_repeats(&mut agency, &viewing, &first);
        change(&mut agency, evidence);
        let size = agency.checkpoint().size;
        let again = agency.apply(&viewing).expect_err("no access");
        assert_eq!((again.code, again.rule), (code, rule), "{again:?}");
        assert_eq!(agency.checkpoint().size, size + 1, "a rejected attempt is recorded");
        assert_eq!(agency.last_entry().action, CustodyEvent::Rejected);
    }
}

#[test]
fn i10_a_request_is_remembered_for_a_day_of_cluster_time() {
    let mut world = World::begun();
    world.sealed(&station(), 1, complete());
    let (old, first) = send(&mut world, &developer(), view(1, 0, 10));
    let start = world.now.as_millis();
    world.now = Timestamp::from_millis(start + REQUEST_MEMORY_MS - 1);
    send(&mut world, &developer(), view(1, 0, 11)).1.expect("recorded");
    assert_repeats(&mut world, &old, &first);
    world.now = Timestamp::from_millis(start + REQUEST_MEMORY_MS);
    assert_repeats(&mut world, &old, &first);
    // The next remembered request removes the old one.
    world.execute(&developer(), view(1, 0, 12)).expect("recorded");
    assert_eq!(memory(&world.kv), 4);
    assert_ne!(world.apply(&old), first);
    assert_eq!(world.last_entry().action, CustodyEvent::Viewed);
}

/// Commands in the order of their first arrival, each with the delays of its repeats.
fn arrivals() -> impl Strategy<Value = Vec<((Actor, Command), Vec<usize>)>> {
    let repeats = || vec(0usize..12, 0..3);
    let more = vec((sent(), repeats()), 1..40);
    (any::<bool>(), vec(repeats(), 4), more).prop_map(|(has_placement_group, repeats, more)| {
        let mut all: Vec<_> = beginning(has_placement_group).into_iter().zip(repeats).collect();
        all.extend(more);
        all
    })
}

/// Whether a repeated command can have this result: the first result again, or for opening an
/// upload its current state.
fn is_valid_repeat(
    first: &Result<Outcome, Rejection>,
    repeat: &Result<Outcome, Rejection>,
) -> bool {
    match (first, repeat) {
        _ if first == repeat => true,
        (Ok(Outcome::UploadOpen { session, .. }), Ok(Outcome::AlreadySealed(record))) => {
            session.evidence_id == record.evidence_id
        }
        (Ok(Outcome::UploadOpen { .. }), Err(rejection)) => is_about(rejection, "upload_key"),
        // The key belongs to another upload, whose state has changed.
        (Err(first), Err(repeat)) => {
            is_about(first, "descriptor") && is_about(repeat, "upload_key")
        }
        _ => false,
    }
}

fn is_about(rejection: &Rejection, field: &str) -> bool {
    (rejection.rule, rejection.field.as_str()) == (Rule::I3, field)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(custos_testkit::short_or_long(32, 128)))]

    #[test]
    fn i6_repeated_commands_have_no_further_effect(arrivals in arrivals()) {
        let stamp = |number: usize| Timestamp::from_millis(START_MS + number as i64 * 777);
        let envelopes: Vec<Envelope> = arrivals
            .iter()
            .enumerate()
            .map(|(number, ((actor, command), _))| Envelope { signature: None,
                request_id: (number as u128).to_be_bytes(),
                actor: actor.clone(),
                entry_salt: (number as u128 + 1).to_be_bytes(),
                command: command.clone(),
            })
            .collect();
        // Repeats after each first arrival.
        let mut late: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        for (number, (_, delays)) in arrivals.iter().enumerate() {
            for delay in delays {
                let after = (number + delay).min(envelopes.len() - 1);
                late.entry(after).or_default().push(number);
            }
        }

        let (mut once, mut often) = (MemoryKv::new(), MemoryKv::new());
        let mut firsts = Vec::new();
        for (number, envelope) in envelopes.iter().enumerate() {
            let first = apply(&mut once, envelope, stamp(number));
            prop_assert_eq!(&apply(&mut often, envelope, stamp(number)), &first);
            firsts.push(first);
            for repeated in late.get(&number).into_iter().flatten() {
                let first = &firsts[*repeated];
                let is_restored = (*repeated..=number).any(|at| {
                    matches!(envelopes[at].command, Command::RestoreLedger { .. }) && firsts[at].is_ok()
                });
                // A restore suspends views, and the attempt to continue one is recorded.
                if is_restored && matches!(first, Ok(Outcome::ViewRecorded(_))) {
                    let done = apply(&mut often.clone(), &envelopes[*repeated], stamp(number));
                    let code = custos_core::RejectionCode::RestoreUnconfirmed;
                    prop_assert_eq!(done.map_err(|it| it.code), Err(code));
                    continue;
                }
                let done = apply(&mut often, &envelopes[*repeated], stamp(number));
                prop_assert!(is_valid_repeat(first, &done), "{first:?}, then {done:?}");
            }
            prop_assert!(once == often, "a repeat changes neither state nor log");
        }
    }
}
