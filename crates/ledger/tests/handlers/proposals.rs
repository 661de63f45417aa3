//! What a proposal must pass, and when the setting `console_approvals` ends.
//! `tests/console/approvals.mjs` has the signatures of sessions and of the approval page.

use custos_core::{
    Actor, Rejection, RejectionCode, Role,
    records::{
        AddKey, ApproveChange, Change, Person, Record, RecordsCommand, RejectChange, RevokeKey,
        Setting, UpdatePerson,
    },
};
use custos_ledger::{Command, GetSettings, Outcome, check_successor, maintenance::PROTOCOL_2};

use crate::{
    cluster_world::{admit, register_node},
    settings::set,
    signing::{Administrator, Cluster, person, unit},
    world::ask,
};

fn ann() -> Administrator {
    Administrator::new("ann", 1)
}

fn bob() -> Administrator {
    Administrator::new("bob", 2)
}

fn key_of(actor: &Actor) -> AddKey {
    AddKey { key: actor.key_id(), holder: actor.name.clone(), role: actor.role }
}

fn single_server(protocol: u32) -> Cluster {
    let (mut cluster, first) = (Cluster::in_setup_with(protocol), Administrator::new("setup", 0));
    cluster.by_system(admit(1));
    cluster.by_system(register_node(1));
    for Administrator { actor, .. } in [ann(), bob()] {
        cluster
            .signed(&first, UpdatePerson { person: person(&actor.name, actor.role) })
            .expect("added");
        cluster.signed(&first, key_of(&actor)).expect("added");
    }
    cluster
}

fn propose(cluster: &mut Cluster, command: impl Into<RecordsCommand>) -> Result<Change, Rejection> {
    let outcome = cluster.signed(&ann(), command)?;
    let Outcome::RecordsChanged { record: Some(it), .. } = outcome else { panic!("no record") };
    let Record::Change(change) = it.record else { panic!("no change") };
    Ok(change)
}

fn approve(cluster: &mut Cluster, change: Result<Change, Rejection>) {
    let Change { id, request, .. } = change.expect("proposed");
    cluster.signed(&bob(), ApproveChange { change: id, request }).expect("approved");
}

fn officer(id: &str, org_unit: &str, number: Option<&str>) -> UpdatePerson {
    let (org_unit, certificate_no) = (org_unit.to_owned(), number.map(str::to_owned));
    UpdatePerson { person: Person { org_unit, certificate_no, ..person(id, Role::Officer) } }
}

#[test]
fn a_proposal_that_cannot_succeed_fails_for_the_proposer() {
    let mut cluster = single_server(PROTOCOL_2);
    propose(&mut cluster, unit("east")).expect("proposed");
    let change = propose(&mut cluster, unit("west")).expect("proposed").id;
    cluster.signed(&bob(), RejectChange { change, reason: "no".to_owned() }).expect("rejected");
    for (command, field) in [
        (RecordsCommand::from(officer("sun", "city", None)), "certificate_no"),
        (officer("sun", "east", None).into(), "certificate_no"),
        (set(Setting::MediaCheckDays, 0).into(), "settings.media_check_days"),
    ] {
        assert_eq!(propose(&mut cluster, command).expect_err(field).field, field);
    }
    assert_eq!(propose(&mut cluster, unit("north")).expect("proposed").id, "P3");
    // A later proposal could add what these lack, so only their approval fails.
    for (command, field) in [
        (RecordsCommand::from(officer("sun", "west", Some("7"))), "org_unit"),
        (key_of(&Administrator::new("eve", 3).actor).into(), "holder"),
    ] {
        let Change { id, request, .. } = propose(&mut cluster, command).expect("proposed");
        let approval = cluster.signed(&bob(), ApproveChange { change: id, request });
        assert_eq!(approval.expect_err(field).field, field);
    }
    propose(&mut single_server(0), officer("sun", "city", None)).expect("old entries replay");
}

#[test]
fn a_program_proposes_in_any_order_as_in_the_first_release() {
    for protocol in [0, PROTOCOL_2] {
        let mut cluster = single_server(protocol);
        let sun = Actor { role: Role::Officer, ..Administrator::new("sun", 3).actor };
        for commands in [
            vec![
                RecordsCommand::from(key_of(&sun)),
                officer("sun", "east", Some("7")).into(),
                unit("east").into(),
            ],
            vec![
                officer("wei", "east", Some("7")).into(),
                officer("sun", "east", Some("8")).into(),
            ],
        ] {
            let changes: Vec<_> =
                commands.into_iter().map(|it| propose(&mut cluster, it)).collect();
            changes.into_iter().rev().for_each(|it| approve(&mut cluster, it));
        }
    }
}

#[test]
fn a_proposal_can_build_on_pending_ones() {
    let mut cluster = single_server(PROTOCOL_2);
    let sun = Actor { role: Role::Officer, ..Administrator::new("sun", 3).actor };
    for commands in [
        vec![
            RecordsCommand::from(unit("east")),
            officer("sun", "east", Some("7")).into(),
            key_of(&sun).into(),
        ],
        vec![officer("sun", "east", Some("8")).into(), officer("wei", "east", Some("7")).into()],
    ] {
        let changes: Vec<_> = commands.into_iter().map(|it| propose(&mut cluster, it)).collect();
        changes.into_iter().for_each(|it| approve(&mut cluster, it));
    }
    assert!(cluster.kv.keys().all(|key| key[0] != 0xb8), "decided changes leave the index");
}

fn with_console_approvals() -> Cluster {
    let mut cluster = single_server(PROTOCOL_2);
    let change = propose(&mut cluster, set(Setting::ConsoleApprovals, true));
    approve(&mut cluster, change);
    cluster
}

fn is_on(cluster: &Cluster) -> bool {
    ask(&cluster.kv, GetSettings).is_on(Setting::ConsoleApprovals)
}

/// The first command of a ledger member, a storage node and a gateway.
fn arrivals() -> [Command; 3] {
    [admit(2), register_node(2), Command::AdoptKey { key_id: [1; 8] }]
}

fn by_second_server(cluster: &mut Cluster, command: Command) -> Result<Outcome, Rejection> {
    let envelope =
        cluster.envelope(Actor { name: "second".to_owned(), ..Actor::system() }, command);
    cluster.apply(&envelope)
}

#[test]
fn i8_a_second_server_ends_approvals_in_the_console() {
    for arrival in arrivals() {
        let mut cluster = with_console_approvals();
        cluster.by_system(admit(1));
        cluster.by_system(register_node(1));
        assert!(is_on(&cluster), "a restart is no growth");
        let before = cluster.kv.clone();
        by_second_server(&mut cluster, arrival).expect("it joins");
        assert!(!is_on(&cluster));
        check_successor(&before, &cluster.kv).expect("a later state");
    }
}

#[test]
fn i8_a_cluster_cannot_turn_approvals_in_the_console_on() {
    let (mut cluster, on) = (single_server(PROTOCOL_2), || set(Setting::ConsoleApprovals, true));
    let Change { id, request, .. } = propose(&mut cluster, on()).expect("proposed");
    cluster.by_system(admit(2));
    for command in [RecordsCommand::from(on()), ApproveChange { change: id, request }.into()] {
        let rejection = cluster.signed(&bob(), command).expect_err("it has grown");
        assert_eq!(rejection.code, RejectionCode::PolicyNotAllowed);
    }
}

#[test]
fn approvals_in_the_console_end_only_if_two_administrators_have_keys() {
    let mut cluster = with_console_approvals();
    let lost = RevokeKey { key: bob().actor.key_id(), holder: None, reason: "lost".to_owned() };
    cluster.signed(&ann(), lost).expect("revoked");
    let by_hand = cluster.signed(&ann(), set(Setting::ConsoleApprovals, false));
    for result in
        arrivals().map(|it| by_second_server(&mut cluster, it)).into_iter().chain([by_hand])
    {
        assert_eq!(result.expect_err("a lockout").field, "console_approvals");
    }
    assert!(is_on(&cluster));
}
