//! Attacks with the real keys of one machine or person, over the real ports (invariant I8).
//! `attacks.py` plays them, with a client that shares only the proto files with Custos.
//! `docs/reference/security.md` describes the attackers.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    Authority, Content, LedgerGroup, Member, NodeCluster, Scratch, TlsFiles, tool_dir, wait_until,
};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use serde_json::{Value, json};

/// Attacks of `attacks.py` on the nodes of a cluster.
const ON_NODES: &str =
    "every_internal_call,every_ledger_command,nodes_act_for_nobody,silent_clients";

/// Attacks of `attacks_evidence.py`.
const ON_EVIDENCE: [&str; 8] = [
    "decoys_after_the_seal",
    "decoys_before_the_seal",
    "decoys_before_a_resume",
    "storage_node_reads",
    "gateway_reads_and_alters",
    "gateway_seals_what_it_has_not_stored",
    "stolen_station",
    "outsider",
];

/// For all nodes to read a new cluster map.
const REVOCATION_LIMIT: Duration = Duration::from_secs(30);

#[test]
fn i8_nobody_with_the_keys_of_one_node_can_destroy_forge_or_secretly_read_evidence() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("attacks");
    let cluster = NodeCluster::start(&scratch);
    let cli = cluster.cli(0);
    let files = [(1, 700_000), (2, 20_000_000)]
        .map(|(seed, size)| scratch.source_file(&format!("{seed}.bin"), Content { seed, size }));
    let sealed = files.map(|file| (cli.put(&file).evidence_id, file));
    let address = |member| cluster.config(member).listen;
    let certificate = |member| cluster.config(member).tls.clone();
    let mut description = json!({
                "addresses": {
                    "ledger": address(Member::Ledger),
                    "s0": address(Member::Storage(0)),
                    "g0": address(Member::Gateway(0)),
                },
                "certificates": {
                    "ledger": certificate(Member::Ledger),
                    "storage": certificate(Member::Storage(1)),
                    "gateway": certificate(Member::Gateway(1)),
                    "station": cluster.issue("station-1", "station"),
                    "developer": cluster.issue("somebody", "developer"),
                },
                "evidence": sealed.iter().map(|(id, file)| json!({ "id": id, "file": file.path })).collect::<Vec<_>>(),
    });
    run(&python, &scratch, ON_NODES, &description);

    let ip = address(Member::Ledger).ip();
    let outsider = Authority::new(&scratch.folder("outsider")).issue_node("g1", &["gateway"], ip);
    for (name, tls) in [
        ("storage without slots", cluster.authority.issue_node("s9", &["storage"], ip)),
        ("stolen station", cluster.issue("station-2", "station")),
        ("outsider", TlsFiles { ca: certificate(Member::Ledger).ca, ..outsider }),
    ] {
        description["certificates"][name] = json!(tls);
    }
    cli.run_json(&["unit", "add", "city", "--title", "City"]);
    for station in ["station-1", "station-2"] {
        cli.run_json(&["station", "add", station, "--unit", "city"]);
    }
    run(&python, &scratch, &format!("attacks_evidence:{}", ON_EVIDENCE.join(",")), &description);
    for (id, file) in &sealed {
        cli.expect_same(&file.path, id);
    }

    let stolen = ["node", "revoke", "gateway/g1", "--reason", "stolen"];
    cli.run(stolen).expect_exit(0);
    wait_until("the revocation", REVOCATION_LIMIT, || {
        cluster.cli(1).run(["ls"]).exit_code != Some(0)
    });
}

#[test]
fn i8_a_storage_node_can_neither_pretend_a_copy_nor_have_the_old_one_deleted() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("move-attacks");
    let cluster = NodeCluster::start_nodes(&scratch, 7, None);
    let cli = cluster.cli(0);
    cli.run_json(&["repair", "status", "--wait"]);
    cli.run_json(&["repair", "pause"]);
    let file = scratch.source_file("sealed.bin", Content { seed: 1, size: 9_000_000 });
    let id = cli.put(&file).evidence_id;
    let mut description = json!({ "evidence": [{ "id": id }] });
    for member in cluster.members() {
        description["addresses"][member.to_string()] = json!(cluster.config(member).listen);
        description["certificates"][member.to_string()] = json!(cluster.config(member).tls);
    }
    description["certificates"]["gateway"] = description["certificates"]["g1"].clone();
    description["certificates"]["developer"] = json!(cluster.issue("somebody", "developer"));
    run(&python, &scratch, "attacks_moves:false_copy,early_deletion", &description);
    let log = cli.run_json_lines(&["log", "show"]);
    assert!(
        log.iter().any(|it| it["detail"].to_string().contains("lacks shards that it reported"))
    );

    cli.run_json(&["repair", "resume"]);
    cluster.wait_for_status(0, "the real copy, and the deletion of the old one", |status| {
        status.repaired_bytes() > 0 && status.fully_redundant && status.shards() == 18
    });
    cli.expect_same(&file.path, &id);
}

#[test]
fn i8_a_minority_of_the_ledger_cannot_authorize_a_deletion() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("lying-members");
    let mut group = LedgerGroup::start(&scratch, 3);
    let file = scratch.source_file("sealed.bin", Content { seed: 1, size: 50_000 });
    let id = group.cli.put(&file).evidence_id;
    let node = group.gateway.listen();
    let mut liars = Vec::new();
    for number in 0..2 {
        group.member(number).terminate();
        let config = &group.members[number].config;
        liars.push(json!({ "listen": config.listen, "tls": config.tls }));
        let description = json!({
            "addresses": { "ledger": group.members[2].config.listen, "g0": node },
            "certificates": { "gateway": group.authority.issue_node("g1", &["gateway"], node.ip()) },
            "evidence": [{ "id": id }],
            "liars": liars,
            "scratch": scratch.path(),
        });
        run(&python, &scratch, "attacks_evidence:lying_members", &description);
    }
}

#[test]
fn i8_only_members_of_the_ledger_can_send_raft_messages_and_only_in_their_own_name() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("raft-attacks");
    let group = LedgerGroup::start(&scratch, 3);
    let file = scratch.source_file("before.bin", Content { seed: 1, size: 50_000 });
    let id = group.cli.put(&file).evidence_id;
    let (leader, raft) = (group.leader(), group.raft_address(0));
    let issue = |name: &str, role: &str| group.authority.issue_node(name, &[role], raft.ip());
    run(
        &python,
        &scratch,
        "forged_raft_messages",
        &json!({
            "addresses": { "raft": raft },
            "origin": group.cli.run(["log", "checkpoint", "--json"]).json()["origin"],
            "member": 1,
            "certificates": {
                "ledger": group.members[1].config.tls,
                "stranger": issue("ledger-9", "ledger"),
                "storage": issue("s1", "storage"),
                "gateway": issue("g1", "gateway"),
                "developer": group.authority.issue("somebody", "developer"),
            },
            // The second member has ID 2.
            "senders": { "ledger": 2 },
        }),
    );
    assert_eq!(group.leader(), leader, "the leader has changed");
    group.cli.expect_same(&file.path, &id);
}

fn python() -> Option<PathBuf> {
    tool_dir("CUSTOS_PYTHON_DIR").map(|dir| dir.join("python"))
}

/// Runs attacks against a cluster, and checks that all of them fail. `attacks` can start with the
/// name of a module and a colon.
fn run(python: &Path, scratch: &Scratch, attacks: &str, cluster: &Value) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let (proto, generated) = (root.join("proto"), scratch.folder("generated"));
    let mut files = Vec::new();
    for package in ["v1", "store/v1", "internal/v1"] {
        let dir = fs::read_dir(proto.join("custos").join(package)).expect("a directory");
        files.extend(dir.map(|entry| entry.expect("an entry").path()));
    }
    let protoc = |option: &str| format!("--{option}={}", generated.display());
    execute(
        Command::new(python)
            .args(["-m", "grpc_tools.protoc", "-I"])
            .arg(&proto)
            .arg(protoc("python_out"))
            .args(files),
    );
    let description = scratch.path().join("cluster.json");
    fs::write(&description, cluster.to_string()).expect("written");
    let script = root.join("tests/tests/attacks.py");
    execute(
        Command::new(python)
            .arg("-B")
            .arg(script)
            .arg(attacks)
            .arg(description)
            .env("PYTHONPATH", &generated),
    );
}

fn execute(command: &mut Command) {
    let output = command.output().expect("it starts");
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}

#[test]
fn i8_a_gateway_or_thief_can_neither_read_nor_forge_a_backup() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("backup-attacks");
    let cluster = NodeCluster::start(&scratch);
    let (ledger, gateway) = (cluster.config(Member::Ledger), cluster.config(Member::Gateway(0)));
    run(
        &python,
        &scratch,
        "attacks_backup:read_backup,forge_backup",
        &json!({
            "addresses": { "ledger": ledger.listen, "g0": gateway.listen },
            "certificates": {
                "gateway": gateway.tls,
                "developer": cluster.issue("somebody", "developer"),
            },
            "gateway_key": gateway.key_file(),
            "ledger_dir": ledger.data_dir(),
            "custosd": custos_tests::program("custosd"),
            "scratch": scratch.path(),
        }),
    );
}

#[test]
fn i10_one_certificate_cannot_use_up_the_connections_or_the_memory_of_a_server() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("lockout-attacks");
    // The servers inherit a limit of open files that silent connections would use up.
    let files = getrlimit(Resource::Nofile);
    setrlimit(Resource::Nofile, Rlimit { current: Some(200), ..files }).expect("lowered");
    let mut cluster = NodeCluster::start(&scratch);
    setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files }).expect("raised");
    let gateway = cluster.config(Member::Gateway(0));
    let description = json!({
        "addresses": {
            "ledger": cluster.config(Member::Ledger).listen,
            "g0": gateway.listen,
            "metrics": gateway.metrics,
        },
        "certificates": {
            "storage": cluster.config(Member::Storage(1)).tls,
            "gateway": gateway.tls,
            "station": cluster.issue("station-1", "station"),
            "developer": cluster.issue("somebody", "developer"),
        },
    });
    run(&python, &scratch, "attacks_lockout:all_lockouts", &description);
    // The attacker sends 1,536 MiB in incomplete messages to each.
    for member in [Member::Ledger, Member::Gateway(0)] {
        let peak_mib = cluster.daemon(member).process.memory_peak_bytes() >> 20;
        println!("{member:?} needs {peak_mib} MiB");
        assert!(peak_mib < 1024, "{member:?} needs {peak_mib} MiB");
    }
}

#[test]
fn i8_a_member_of_the_ledger_cannot_replace_the_log_or_the_state_of_the_others() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("member-attacks");
    let mut group = LedgerGroup::start(&scratch, 3);
    let file = scratch.source_file("before.bin", Content { seed: 1, size: 50_000 });
    let id = group.cli.put(&file).evidence_id;
    let checkpoint = group.cli.run(["log", "checkpoint", "--json"]).json();
    (0..3).for_each(|member| group.wait_until_current(member));
    assert!(group.member(2).terminate().success());
    let cluster = json!({
        "raft": [group.raft_address(0), group.raft_address(1)],
        "origin": checkpoint["origin"],
        "data": group.members[2].config.data_dir(),
        "certificates": { "2": group.members[1].config.tls, "3": group.members[2].config.tls },
    });
    let attacks = "attacks_ledger:forwarded_restore,foreign_votes,forged_entries,forged_snapshots";
    run(&python, &scratch, attacks, &cluster);
    // These need both remaining members.
    assert_eq!(group.cli.run(["log", "checkpoint", "--json"]).json(), checkpoint);
    // Last, because it changes the state from which the snapshots are forged.
    run(&python, &scratch, "attacks_ledger:displaced_members", &cluster);
    group.cli.expect_same(&file.path, &id);
}

#[test]
fn i8_the_certificate_of_a_removed_or_revoked_node_is_worthless_at_once() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("revocation-attacks");
    let mut group = LedgerGroup::start(&scratch, 3);
    let (removed, ip) = (group.members[2].config.clone(), group.raft_address(0).ip());
    let mut stolen = removed.tls.clone();
    for path in [&mut stolen.certificate, &mut stolen.key] {
        fs::copy(&path, path.with_extension("stolen")).expect("copied");
        path.set_extension("stolen");
    }
    let cluster = json!({
        "raft": [group.raft_address(0), group.raft_address(1)],
        "ledger": [group.members[0].config.listen, group.members[1].config.listen],
        "gateway": group.gateway.listen(),
        "origin": group.cli.run(["log", "checkpoint", "--json"]).json()["origin"],
        "certificates": {
            "3": stolen,
            "4": removed.tls,
            "gateway": group.authority.issue_node("g9", &["gateway"], ip),
            "developer": group.authority.issue("somebody", "developer"),
        },
    });
    assert!(group.member(2).terminate().success());
    run(&python, &scratch, "attacks_ledger:revoked_gateway,removed_member", &cluster);
    let removed_at = std::time::Instant::now();

    fs::remove_dir_all(removed.data_dir()).expect("removed");
    let failed = removed.prepare().spawn().wait_until_ready().expect_err("it cannot join");
    failed
        .expect(3, &["was revoked", "URI:custos://ledger/ledger-2", "validity that starts after"]);
    // The validity of a certificate starts at a whole second.
    wait_until("the next second", REVOCATION_LIMIT, || removed_at.elapsed().as_secs() > 0);
    group.authority.issue_node(&removed.name, &["ledger"], ip);
    group.member(2).restart();
    run(&python, &scratch, "attacks_ledger:replaced_member", &cluster);
}

#[test]
fn i8_a_revocation_reaches_all_storage_nodes_or_names_them() {
    let Some(python) = python() else { return };
    let scratch = Scratch::new("storage-revocation");
    let mut cluster = NodeCluster::start(&scratch);
    let [stopped, running @ ..] = cluster.storage_nodes();
    cluster.daemon(stopped).kill9();
    let description = json!({
        "storage": running.map(|node| cluster.config(node).listen),
        "gateway": cluster.config(Member::Gateway(0)).listen,
        "certificates": {
            "gateway": cluster.config(Member::Gateway(1)).tls,
            "developer": cluster.issue("somebody", "developer"),
        },
    });
    run(&python, &scratch, "attacks_ledger:revoked_on_storage_nodes", &description);
}
