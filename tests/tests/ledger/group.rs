//! The ledger on three members survives killed leaders, a lost quorum, replaced members and a full
//! disk.

use std::{
    fs,
    io::Write,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant},
};

use custos_tests::{
    Cli, Content, LedgerGroup, Scratch, SeededRandom, SmallDisk, put_args, release_preallocated,
    short_or_long, text, wait_until,
};

/// Clients that upload at the same time.
const CLIENTS: usize = 3;
/// Median time from the kill of a leader to the response to a query that was sent afterwards.
const MEDIAN_LIMIT: Duration = Duration::from_secs(2);
/// Size of a disk that gets full: several times the size of an empty ledger.
const FULL_DISK_MIB: u32 = 96;

#[test]
fn i6_a_follower_that_returns_with_an_old_copy_of_its_data_does_not_stop_the_leader() {
    let scratch = Scratch::new("follower-reverted");
    let mut group = LedgerGroup::start(&scratch, 3);
    let (cli, limit) = (group.cli.clone(), Duration::from_secs(60));
    let add_unit = |id| _ = cli.run(["unit", "add", id, "--title", id]).expect_exit(0);
    let leader = group.leader();
    let follower = (leader + 1) % 3;
    let (data, copy) = (group.members[follower].config.data_dir(), scratch.path().join("copy"));
    let term = group.term(leader);
    group.member(follower).kill9();
    custos_tests::copy_dir(&data, &copy);
    group.member(follower).restart();
    add_unit("before");
    group.wait_until_current(follower);
    // The leader sends this entry after it has received the acknowledgement of the previous one.
    add_unit("last");
    group.wait_until_current(follower);
    group.member(follower).kill9();
    fs::remove_dir_all(&data).and_then(|()| fs::rename(&copy, &data)).expect("moved");

    let reverted = group.members[follower].config.prepare().spawn();
    add_unit("after");
    wait_until("the leader to report the follower", limit, || {
        let log = group.members[leader].daemon.log();
        assert!(!log.contains("panicked"), "the leader has panicked");
        // After an election, nobody knows what the follower had, and it catches up.
        log.contains("has lost entries") || group.term(leader) > term
    });

    drop(reverted);
    fs::remove_dir_all(&data).expect("removed");
    group.member(follower).restart();
    group.wait_until_current(follower);
}

#[test]
fn i6_no_upload_fails_or_is_done_twice_when_leaders_are_killed() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("leaders-killed");
    let mut group = LedgerGroup::start(&scratch, 3);
    let cli = group.cli.clone();
    let stop = AtomicBool::new(false);
    let (mut ids, mut outages) = thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| {
                let (cli, stop, scratch, seed) = (&cli, &stop, &scratch, random.next_u64());
                scope.spawn(move || put_until(stop, cli, scratch, client, seed))
            })
            .collect();
        let mut outages = Vec::new();
        for _ in 0..short_or_long(9, 20) {
            let leader = group.leader();
            let killed = Instant::now();
            group.member(leader).kill9();
            cli.run(["log", "checkpoint", "--json"]).expect_exit(0);
            outages.push(killed.elapsed());
            group.member(leader).restart();
            group.wait_until_current(leader);
        }
        stop.store(true, Ordering::Release);
        let ids = clients.into_iter().flat_map(|client| client.join().expect("no upload failed"));
        (ids.collect::<Vec<_>>(), outages)
    });
    outages.sort_unstable();
    let median = outages[outages.len() / 2];
    eprintln!("{} uploads; outages {outages:?}, median {median:?}", ids.len());
    assert!(median <= MEDIAN_LIMIT, "median {median:?} of {outages:?}");

    let mut listed = cli.list_ids();
    listed.sort_unstable();
    ids.sort_unstable();
    assert_eq!(listed, ids, "each upload is listed once");
    for id in ids.iter().step_by(7) {
        let entries = cli.run_json_lines(&["log", "show", id]);
        let count = |action| entries.iter().filter(|it| text(it, "action") == action).count();
        assert_eq!((count("upload-opened"), count("sealed")), (1, 1), "{id}: {entries:?}");
    }
}

#[test]
fn i6_without_a_quorum_nothing_is_decided_and_lost_members_are_replaced() {
    let scratch = Scratch::new("members-replaced");
    let mut group = LedgerGroup::start(&scratch, 3);
    let cli = group.cli.clone();
    let put = |name: &str| {
        let file = scratch.source_file(name, Content { seed: 1, size: 100_000 });
        (cli.put(&file).evidence_id, file.path)
    };
    let (id, before) = put("before.bin");
    let survivor = group.leader();
    let others: Vec<usize> = (0..3).filter(|number| *number != survivor).collect();
    for &other in &others {
        group.member(other).kill9();
    }
    // A member must not respond from its own state, which can be old.
    cli.within(Duration::from_secs(60)).run(["log", "checkpoint"]).expect_exit(6);
    for &other in &others {
        group.member(other).restart();
    }
    cli.expect_same(&before, &id);
    others.iter().for_each(|&other| group.wait_until_current(other));

    let leader = group.leader();
    let stopped = Instant::now();
    assert!(group.member(leader).terminate().success());
    eprintln!("stopped in {:?}", stopped.elapsed());
    assert!(group.member(leader).log().contains("leadership transferred"));
    put("meanwhile.bin");

    // A member that has lost its data returns as a new member.
    fs::remove_dir_all(group.members[leader].config.data_dir()).expect("removed");
    let kinds = health_issue_kinds(&cli);
    for kind in ["ledger-unreachable", "ledger-no-redundancy"] {
        assert!(kinds.iter().any(|found| found == kind), "{kind}: {kinds:?}");
    }
    let lost = group.members[leader].config.name.clone();
    let remove = |name: &str| cli.run(["ledger", "remove", name, "--reason", "hardware failure"]);
    remove(&lost).expect_exit(0);
    assert_eq!(health_issue_kinds(&cli), ["ledger-even"]);
    let new = group.add(group.leader());
    group.wait_for_vote(new);
    put("after.bin");
    assert_eq!(health_issue_kinds(&cli), [""; 0]);

    let new_name = group.members[new].config.name.clone();
    cli.run(["ledger", "transfer-leadership", &new_name]).expect_exit(0);
    assert_eq!(group.leader(), new);
    let members = cli.run_json_lines(&["ledger", "ls"]);
    assert_eq!(members.len(), 3, "{members:?}");
    for member in &members {
        assert_ne!(member["name"], *lost, "{members:?}");
        let is_leader = member["report"]["role"] == "leader";
        assert_eq!(is_leader, member["name"] == *new_name, "{members:?}");
    }

    let followers: Vec<usize> = (0..3).filter(|number| *number != leader).collect();
    let [removed, killed] = followers[..] else { panic!("two followers: {followers:?}") };
    let removed_name = group.members[removed].config.name.clone();
    group.member(killed).kill9();
    // Two members would remain, and one of them does not run.
    remove(&removed_name).expect_exit(3);
    group.member(killed).restart();
    group.wait_until_current(killed);
    remove(&removed_name).expect_exit(0);
    wait_until("the end of the removed member", Duration::from_secs(60), || {
        group.member(removed).has_ended()
    });
    let log = group.member(removed).log();
    assert!(log.contains("was removed from the ledger's group"), "{log}");
    let again = group.members[removed].config.prepare().spawn().wait_until_ready();
    assert!(again.is_err(), "the removed member is ready again");
    put("last.bin");
}

#[test]
fn i1_a_member_with_a_full_disk_says_so_and_returns_while_the_others_continue() {
    let scratch = Scratch::new("log-full");
    let full = 1;
    let data = scratch.folder("group/ledger-1/data");
    let Some(disk) = SmallDisk::mount(&data, FULL_DISK_MIB) else { return };
    let mut group = LedgerGroup::start(&scratch, 3);
    let filler = disk.path().join("filler");
    let mut file = fs::File::create(&filler).expect("created");
    group.member(full).pause();
    release_preallocated(&data.join("ledger/log"));
    for piece in [1 << 20, 1 << 12, 1] {
        while file.write_all(&vec![0x5a; piece]).is_ok() {}
    }
    group.member(full).resume();
    let (cli, stop) = (group.cli.clone(), AtomicBool::new(false));
    let uploads: usize = thread::scope(|scope| {
        let (cli, stop, scratch) = (&cli, &stop, &scratch);
        let clients: Vec<_> = (0..CLIENTS as u64)
            .map(|client| scope.spawn(move || put_long_notes_until(stop, cli, scratch, client)))
            .collect();
        wait_until("the member to close its ledger", Duration::from_secs(240), || {
            thread::sleep(Duration::from_millis(50));
            group.member(full).log().contains("opens again by itself")
                || group.member(full).has_ended()
        });
        stop.store(true, Ordering::Release);
        clients.into_iter().map(|client| client.join().expect("no upload failed")).sum()
    });
    let log = group.member(full).log();
    assert!(log.contains("No space left on device"), "{log}");
    cli.put(&scratch.source_file("meanwhile.bin", Content { seed: 6, size: 20_000 }));
    assert_eq!(cli.list_ids().len(), uploads + 1);
    assert!(!group.member(full).has_ended(), "{log}");

    // An open file keeps its space.
    drop(file);
    fs::remove_file(&filler).expect("removed");
    group.wait_until_current(full);
    group.member(full).restart();
    group.wait_until_current(full);
    cli.put(&scratch.source_file("after.bin", Content { seed: 7, size: 20_000 }));
}

/// Uploads evidence with long notes, which are in the Raft log. Returns the number of uploads.
fn put_long_notes_until(stop: &AtomicBool, cli: &Cli, scratch: &Scratch, client: u64) -> usize {
    let note = "n".repeat(4096);
    let mut uploads = 0;
    while !stop.load(Ordering::Acquire) {
        let content = Content { seed: client << 32 | uploads as u64, size: 1_000 };
        let file = scratch.source_file(&format!("full-{client}.bin"), content);
        cli.run(put_args(&file.path, &["--note", &note])).expect_exit(0);
        uploads += 1;
    }
    uploads
}

/// Uploads files and returns their IDs.
fn put_until(
    stop: &AtomicBool,
    cli: &Cli,
    scratch: &Scratch,
    client: usize,
    seed: u64,
) -> Vec<String> {
    let mut ids = Vec::new();
    while !stop.load(Ordering::Acquire) {
        let content = Content { seed: seed.wrapping_add(ids.len() as u64), size: 20_000 };
        let file = scratch.source_file(&format!("{client}-{}.bin", ids.len()), content);
        ids.push(cli.put(&file).evidence_id);
    }
    ids
}

fn health_issue_kinds(cli: &Cli) -> Vec<String> {
    let status = cli.run_json(&["cluster", "status"]);
    let issues = status["health_issues"].as_array().expect("a list").iter();
    // All disks of the test are on one file system.
    issues
        .map(|issue| text(issue, "kind").to_owned())
        .filter(|kind| kind != "shared-file-system")
        .collect()
}
