//! Persisted bytes of commands, state and custody log. The golden files change only with a new
//! version of the format. `CUSTOS_BLESS=1` writes them again.

use std::{fmt::Write, fs, path::PathBuf};

use custos_core::{Actor, Epoch, FailureDomain};
use custos_ledger::{Command, CommandBatch, Envelope};
use data_encoding::HEXLOWER;

use crate::{
    cluster_world::{
        admit, claim, create, damage, init, new_placement_group, register_disks, register_node,
        release_disk, remove_disk, repair, report, restore, retire, shard, with_nodes,
    },
    world::{
        ORIGIN, START_MS, World, abort, complete, developer, open, parts, policy, seal, station,
        view,
    },
};

pub(crate) fn check(name: &str, actual: &str) {
    let path = PathBuf::from("tests/golden").join(name);
    if std::env::var_os("CUSTOS_BLESS").is_some() {
        fs::write(&path, actual).expect("the golden file can be written");
    }
    let expected = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        expected == actual,
        "{} differs: a persisted format changed\n--- expected\n{expected}\n--- actual\n{actual}",
        path.display()
    );
}

pub(crate) fn line(text: &mut String, name: &str, bytes: &[u8]) {
    writeln!(text, "{name} {}", HEXLOWER.encode(bytes)).expect("a string takes all");
}

fn envelopes(commands: &[Envelope]) -> String {
    let mut text = String::new();
    commands.iter().for_each(|it| line(&mut text, "envelope", &it.encode()));
    text
}

/// Keys and values whose key begins with one of these bytes.
pub(crate) fn state(world: &World, is_shown: impl Fn(u8) -> bool) -> String {
    let mut text = String::new();
    for (key, value) in world.kv.iter().filter(|(key, _)| is_shown(key[0])) {
        line(&mut text, &format!("{} =", HEXLOWER.encode(key)), value);
    }
    text
}

pub(crate) fn leaves(world: &World) -> String {
    let mut text = String::new();
    for entry in world.log() {
        line(&mut text, &format!("{} {}", entry.index, entry.action), &entry.leaf);
    }
    text
}

pub(crate) fn root(world: &World) -> String {
    let mut text = String::new();
    line(&mut text, "root", &world.checkpoint().root);
    text
}

fn sent(commands: impl IntoIterator<Item = (Actor, Command)>) -> (World, Vec<Envelope>) {
    let mut world = World::new();
    let mut envelopes = Vec::new();
    for (actor, command) in commands {
        let envelope = world.envelope(&actor, command);
        let _ = world.apply(&envelope);
        envelopes.push(envelope);
    }
    (world, envelopes)
}

/// Each command on evidence.
pub(crate) fn evidence() -> (World, Vec<Envelope>) {
    sent([
        (developer(), init(ORIGIN, policy())),
        (station(), open(1, complete())),
        (station(), seal(1, parts(20_000_000))),
        (station(), open(2, complete())),
        (station(), abort(2)),
        (station(), open(3, complete())),
        (developer(), view(1, 0, 65_536)),
        (developer(), view(9, 0, 1)),
    ])
}

/// Each command on nodes, disks, placement groups and damage.
pub(crate) fn cluster() -> (World, Vec<Envelope>) {
    let placement_groups = vec![new_placement_group(FailureDomain::Disk, &[1, 2, 3, 4, 5, 6])];
    let commands = [
        init(ORIGIN, policy()),
        register_node(1),
        register_disks(1, (1..=7).map(|number| claim(number, 1)).collect()),
        Command::CreatePlacementGroups { placement_groups, planned_at: Epoch(2) },
        remove_disk(7),
        report(1, damage(1, 0)),
        report(2, damage(1, 1)),
        repair(2, shard(1, 1)),
        Command::AdoptKey { key_id: *b"kek-0001" },
        register_disks(1, vec![claim(8, 1)]),
        release_disk(8),
    ];
    sent(commands.map(|command| (developer(), command)))
}

pub(crate) fn ledger_members() -> (World, Vec<Envelope>) {
    let commands = [init(ORIGIN, policy()), admit(1), admit(2), retire(1), admit(3)];
    sent(commands.map(|command| (developer(), command)))
}

pub(crate) fn backups() -> (World, Vec<Envelope>) {
    let commands = [init(ORIGIN, policy()), admit(1), Command::RecordBackup, restore(9)];
    sent(commands.map(|command| (developer(), command)))
}

#[test]
fn the_bytes_of_evidence_stay() {
    let (world, commands) = evidence();
    let mut text = envelopes(&commands);
    let stamped = custos_core::Timestamp::from_millis(START_MS);
    line(
        &mut text,
        "batch",
        &CommandBatch { stamped: stamped.into(), envelopes: commands }.encode(),
    );
    check("commands.txt", &text);
    check("custody_leaves.txt", &(leaves(&world) + &root(&world)));
    check("state.txt", &state(&world, |_| true));
}

#[test]
fn the_bytes_of_the_cluster_stay() {
    let (world, commands) = cluster();
    check("cluster_commands.txt", &envelopes(&commands));
    check("cluster_custody_leaves.txt", &(leaves(&world) + &root(&world)));
    check("cluster_state.txt", &state(&world, |key| matches!(key, 0x04..=0x06 | 0x50..=0x60)));
}

#[test]
fn the_bytes_of_ledger_members_and_backups_stay() {
    let (world, commands) = ledger_members();
    check("ledger_member_commands.txt", &envelopes(&commands));
    let members = state(&world, |key| matches!(key, 0x07 | 0x53));
    check("ledger_member_state.txt", &(members + &leaves(&world)));
    let (world, commands) = backups();
    let members = state(&world, |key| matches!(key, 0x07 | 0x42 | 0x53));
    check("backup.txt", &(envelopes(&commands) + &members + &leaves(&world)));
}

/// The ledger remembers accepted and rejected commands.
#[test]
fn the_bytes_of_remembered_requests_stay() {
    let mut world = with_nodes(1);
    let group = create(&world, vec![new_placement_group(FailureDomain::Disk, &[1])]);
    let commands = [
        (developer(), report(1, damage(1, 0))),
        (developer(), admit(1)),
        (developer(), admit(2)),
        (developer(), retire(1)),
        (developer(), retire(9)),
        (developer(), group),
        (station(), admit(3)),
        (station(), open(1, complete())),
        (station(), seal(1, parts(1))),
        (developer(), view(1, 0, 1)),
    ];
    for (actor, command) in commands {
        let _ = world.execute(&actor, command);
    }
    let text = state(&world, |key| matches!(key, 0x02 | 0x42 | 0x43));
    check("remembered_requests.txt", &text);
}

#[test]
fn the_bytes_of_repair_stay() {
    let (world, commands) = crate::repair::every_command();
    let stored = state(&world, |key| matches!(key, 0x08 | 0x52 | 0x62..=0x65));
    check("repair.txt", &(envelopes(&commands) + &stored + &root(&world)));
}

/// The fuzz targets of the ledger start from the states of these histories.
#[test]
fn the_bytes_of_whole_histories_stay() {
    let records = crate::records_golden::applied();
    let worlds = [
        evidence(),
        cluster(),
        backups(),
        crate::repair::every_command(),
        (crate::maintenance::history(), Vec::new()),
        records,
    ];
    let mut text = String::new();
    for (world, _) in worlds {
        for (stamp, envelope) in world.history {
            line(&mut text, &stamp.as_millis().to_string(), &envelope.encode());
        }
    }
    check("histories.txt", &text);
}
