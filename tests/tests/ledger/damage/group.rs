//! A member of a group repairs itself from the others.

use std::{fs, path::PathBuf};

use custos_ports::fakes::FileDamage;
use custos_tests::{LedgerGroup, Scratch, http_get, wait_until};

use super::{End, LIMIT, errors, middle_of, replace_dir, upload};

const REPAIRED: &str = "the ledger is repaired";

/// Member 0 has tables afterwards. Its configuration names no other member.
fn start(scratch: &Scratch) -> LedgerGroup {
    let mut group = LedgerGroup::start(scratch, 3);
    upload(&group.cli, scratch, 0..3);
    group.member(0).restart();
    upload(&group.cli, scratch, 3..6);
    expect_healthy(&group, 6);
    group
}

fn ledger(group: &LedgerGroup, member: usize) -> PathBuf {
    group.members[member].config.data_dir().join("ledger")
}

fn expect_healthy(group: &LedgerGroup, items: usize) {
    for member in &group.members {
        let is_ready = || http_get(member.config.metrics, "/readyz").is_ok_and(|it| it == "ok\n");
        wait_until("a vote and the current state", LIMIT, is_ready);
        assert!(!member.config.data_dir().join("ledger.damaged").exists());
    }
    wait_until("full health", LIMIT, || errors(&group.cli).is_empty());
    assert_eq!(group.cli.list_ids().len(), items);
}

#[test]
fn i9_a_group_returns_to_full_health_after_damage_in_any_file_of_a_member() {
    let scratch = Scratch::new("member-damaged");
    let mut group = start(&scratch);
    let (dir, image) = (scratch.path().join("group"), scratch.path().join("image"));
    let stop_others = |group: &mut LedgerGroup| {
        group.gateway.kill9();
        group.members[1..].iter_mut().for_each(|it| it.daemon.kill9());
    };
    for end in [End::Killed, End::Stopped] {
        end.of(group.member(0));
        stop_others(&mut group);
        replace_dir(&dir, &image);
        for (file, damage) in end.cases(&ledger(&group, 0), 1) {
            println!("{end:?}, {file:?}, {damage:?}");
            group.member(0).kill9();
            stop_others(&mut group);
            replace_dir(&image, &dir);
            damage.apply(&ledger(&group, 0).join(&file));
            let starting: Vec<_> =
                group.members.iter().map(|it| it.config.prepare().spawn()).collect();
            for (member, starting) in group.members.iter_mut().zip(starting) {
                member.daemon = starting.expect_ready();
            }
            group.gateway.restart();
            expect_healthy(&group, 6);
        }
        if end == End::Killed {
            // A repaired member has no tables yet.
            group.member(0).restart();
        }
    }
}

#[test]
fn i6_a_damaged_member_does_not_elect_one_that_lacks_acknowledged_items() {
    let scratch = Scratch::new("member-short");
    let mut group = LedgerGroup::start(&scratch, 3);
    group.member(2).kill9();
    let wal = ledger(&group, 1).join(middle_of(&ledger(&group, 1), "log", "log").0);
    let shared = fs::read(&wal).expect("read").len();
    // Only members 0 and 1 have these items, and member 1 loses them.
    upload(&group.cli, &scratch, 0..3);
    group.member(0).kill9();
    group.member(1).kill9();
    FileDamage::Truncate(shared).apply(&wal);
    let starting = [1, 2].map(|it| (it, group.members[it].config.prepare().spawn()));
    wait_until("the damaged member to wait", LIMIT, || {
        let log = group.members[1].daemon.log();
        assert_eq!(log.matches("all roles are open").count(), 1, "it serves with a short log");
        log.contains("waiting for a majority of intact")
    });
    assert_eq!(fs::read(&wal).expect("it is kept").len(), shared);

    group.member(0).restart();
    for (member, starting) in starting {
        *group.member(member) = starting.expect_ready();
    }
    expect_healthy(&group, 3);
}

#[test]
fn i9_a_running_member_finds_damage_repairs_itself_and_signs_again() {
    let scratch = Scratch::new("member-scrubbed");
    let mut group = start(&scratch);
    let keys = group.cli.run_json(&["log", "keys"]);
    let table = middle_of(&ledger(&group, 0), "log", "sst").0;
    FileDamage::Flip(80).apply(&ledger(&group, 0).join(table));
    let key = ledger(&group, 1).join("signing-key");
    let intact = fs::read(&key).expect("read");
    FileDamage::Flip(8).apply(&key);
    wait_until("the key", LIMIT, || fs::read(&key).expect("read") == intact);
    // The scrub pauses a hundred times as long as its last pass has taken.
    wait_until("the repair", 3 * LIMIT, || group.members[0].daemon.log().contains(REPAIRED));
    expect_healthy(&group, 6);
    wait_until("its new key", LIMIT, || {
        let now = group.cli.run_json(&["log", "keys"]);
        now != keys && now.to_string().contains("ledger-0")
    });
    group.member(1).kill9();
    upload(&group.cli, &scratch, 6..7);
    wait_until("signatures", LIMIT, || !errors(&group.cli).contains(&"log-not-signed".into()));
}
