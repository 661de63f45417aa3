//! Members that are down or slow.

use std::process::Command;

use custos_tests::{LedgerGroup, Scratch, short_or_long};

use super::upload;

/// A library that delays each `fdatasync` by 300 ms while the file `SWITCH` exists.
const SLOW_SYNC: &str = "
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) {
    if (access(SWITCH, F_OK) == 0) usleep(300000);
    return syscall(SYS_fdatasync, file);
}";
const LINES_MAX: usize = 6;

fn expect_few_log_lines(group: &LedgerGroup, work: impl FnOnce()) {
    let daemons: Vec<_> =
        group.members.iter().map(|it| &it.daemon).chain([&group.gateway]).collect();
    let before: Vec<_> = daemons.iter().map(|it| it.log().len()).collect();
    work();
    for (daemon, before) in daemons.iter().zip(before) {
        let log = daemon.log().split_off(before);
        let lines = log.lines().filter(|it| it.contains("WARN") || it.contains("ERROR")).count();
        assert!(lines <= LINES_MAX, "{lines} warnings and errors");
    }
}

#[test]
fn a_member_that_is_down_costs_a_few_log_lines() {
    let scratch = Scratch::new("member-down");
    let mut group = LedgerGroup::start(&scratch, 3);
    let leader = group.leader();
    group.member((leader + 1) % 3).kill9();
    expect_few_log_lines(&group, || upload(&group.cli, &scratch, 0..short_or_long(10, 300)));
    assert!(group.members[leader].daemon.log().contains("is down or slow"));
}

#[test]
fn members_on_slow_disks_commit_and_elect_with_a_few_log_lines() {
    let scratch = Scratch::new("members-slow");
    let (source, library) =
        (scratch.text_file("slow.c", SLOW_SYNC), scratch.path().join("slow.so"));
    let switch = format!("-DSWITCH={:?}", scratch.path().join("slow"));
    let mut compile = Command::new("cc");
    compile.args(["-shared", "-fPIC", &switch, "-o"]).args([&library, &source]);
    assert!(compile.status().expect("cc runs").success());
    let mut group = LedgerGroup::start(&scratch, 3);
    for member in group.members.iter_mut().rev() {
        member.daemon.kill9();
        let mut options = member.config.prepare();
        options.environment.push(("LD_PRELOAD", library.display().to_string()));
        member.daemon = options.spawn().expect_ready();
    }
    upload(&group.cli, &scratch, 0..1);
    scratch.text_file("slow", "");
    expect_few_log_lines(&group, || upload(&group.cli, &scratch, 2..short_or_long(4, 20)));
    let leader = group.leader();
    group.member(leader).kill9();
    group.leader();
    upload(&group.cli, &scratch, 1..2);
}
