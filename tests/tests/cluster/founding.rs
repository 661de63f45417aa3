//! Members with one configuration found one cluster, and never a second one (ADR 20).

use std::{fs, time::Duration};

use custos_tests::{
    Authority, Content, Daemon, DaemonConfig, LedgerGroup, RaftMember, Role, Scratch,
    StartingDaemon, free_address, http_get, swap_dirs, wait_until, wipe,
};

const LIMIT: Duration = Duration::from_secs(60);

/// The first member is the founder.
fn members(scratch: &Scratch) -> [DaemonConfig; 3] {
    let authority = Authority::new(&scratch.folder("tls"));
    let mut members: Vec<_> = (0..3).map(|_| free_address()).collect();
    members.sort_by_key(ToString::to_string);
    std::array::from_fn(|number| {
        let (name, listen) = (format!("m{number}"), members[number]);
        DaemonConfig {
            dir: scratch.folder(&name),
            listen: free_address(),
            metrics: free_address(),
            namespace: None,
            tls: authority.issue_node(&name, &["ledger"], listen.ip()),
            role: Role::Ledger {
                expect_nodes: 1,
                raft: Some(RaftMember {
                    listen,
                    members: members.clone(),
                    compare_with_all: false,
                }),
            },
            name,
        }
    })
}

fn raft(config: &mut DaemonConfig) -> &mut RaftMember {
    let Role::Ledger { raft: Some(raft), .. } = &mut config.role else { panic!("a member") };
    raft
}

fn spawn(config: &DaemonConfig) -> StartingDaemon {
    fs::write(config.log(), "").expect("emptied");
    config.prepare().spawn()
}

fn origin(config: &DaemonConfig) -> Option<serde_json::Value> {
    let text = fs::read_to_string(config.data_dir().join("custosd.json")).ok()?;
    Some(serde_json::from_str::<serde_json::Value>(&text).expect("JSON")["origin"].take())
}

fn wait_for_probe(config: &DaemonConfig, expected: &str) {
    wait_until(expected, LIMIT, || {
        http_get(config.metrics, "/readyz").unwrap_or_else(|it| it.to_string()).contains(expected)
    });
}

#[track_caller]
fn expect_waiting(config: &DaemonConfig, reason: &str) {
    wait_until(reason, LIMIT, || {
        fs::read_to_string(config.log()).is_ok_and(|log| log.contains(reason))
    });
    wait_for_probe(config, "starting");
    assert!(http_get(config.metrics, "/livez").is_ok());
    assert!(!config.data_dir().join("ledger").exists());
}

fn expect_one_cluster(configs: &[DaemonConfig; 3], starting: [StartingDaemon; 3]) -> [Daemon; 3] {
    let running = starting.map(StartingDaemon::expect_ready);
    for config in configs {
        wait_for_probe(config, "ok\n");
        assert_eq!(origin(config), origin(&configs[0]));
    }
    running
}

#[test]
fn i6_a_cluster_is_founded_only_if_all_members_respond_and_are_empty() {
    let scratch = Scratch::new("founding");
    let all @ [a, b, c] = &members(&scratch);
    let second = spawn(b);
    expect_waiting(b, "cannot connect");
    let first = spawn(a);
    expect_waiting(a, "cannot connect");
    let mut other_list = c.clone();
    raft(&mut other_list).members.remove(0);
    let third = spawn(&other_list);
    expect_waiting(&other_list, "has other raft.members");
    drop(third);
    drop(expect_one_cluster(all, [first, second, spawn(c)]));
    let founded = origin(a);

    swap_dirs(&b.data_dir(), &c.data_dir());
    let swapped = spawn(b).wait_until_ready().expect_err("it has the data of another member");
    swapped.expect(2, &["m1/data", "belongs to member m2", "mount the right volume"]);
    swap_dirs(&b.data_dir(), &c.data_dir());

    // The founder has lost its data, and starts before the others.
    wipe(&a.data_dir());
    let first = spawn(a);
    expect_waiting(a, "cannot connect");
    let [first, second, _third] = expect_one_cluster(all, [first, spawn(b), spawn(c)]);
    assert_eq!(origin(a), founded);

    // An empty majority must not outvote the only member with data.
    drop((first, second));
    wait_for_probe(c, "reaches no majority");
    let _empty = [b, a].map(|member| {
        wipe(&member.data_dir());
        spawn(member)
    });
    expect_waiting(a, "waiting for the ledger's group");
    expect_waiting(a, "m0/data has no ledger; unless this member is new, mount its volume");
}

#[test]
fn i6_a_storage_node_skips_an_endpoint_of_another_cluster() {
    let scratch = Scratch::new("foreign-endpoint");
    let mut group = LedgerGroup::start(&scratch, 3);
    // Its configuration has no other members, so it founds a cluster of its own.
    group.member(0).terminate();
    wipe(&group.members[0].config.data_dir());
    group.member(0).restart();
    assert_ne!(origin(&group.members[0].config), origin(&group.members[1].config));
    group.cli.run_json(&["log", "checkpoint"]);
    group.gateway.restart();
    group.cli.put(&scratch.source_file("clip.bin", Content { seed: 1, size: 1000 }));
}
