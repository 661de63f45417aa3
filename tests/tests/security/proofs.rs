//! Receipts and packages verify without the cluster, with our verifiers and with those of others.
//! `proofs.py` takes over the processes of a cluster and plays all parties.

use std::{path::Path, process::Command, time::Duration};

use custos_tests::{
    Agency, Cli, Daemon, LedgerGroup, Role, Scratch, free_address, program, tool_dir, wait_until,
};
use serde_json::json;

fn repository() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the directory of the workspace")
}

#[test]
fn i7_r21_r22_outsiders_verify_receipts_packages_and_the_log_also_after_a_restore() {
    let (Some(python), Some(go)) = (tool_dir("CUSTOS_PYTHON_DIR"), tool_dir("CUSTOS_GO_DIR"))
    else {
        return;
    };
    let scratch = Scratch::new("proofs");
    let mut group = LedgerGroup::start(&scratch, 3);
    let agency = Agency::register_in_group(&group);
    agency.create_case("C-1");
    agency.create_case("C-2");
    let gateways = [group.gateway.listen(), group.prepare_gateway("second")];
    group.gateway.terminate();
    let members = group.members.iter_mut().map(|member| {
        member.daemon.kill9();
        member.config.dir.clone()
    });
    let cluster = json!({
        "members": members.collect::<Vec<_>>(),
        "dir": scratch.path().join("group"),
        "gateways": gateways,
        "ports": ([(); 3].map(|()| free_address().port())),
        "custos": program("custos"),
        "custosd": program("custosd"),
    });
    let status = Command::new(python.join("python"))
        .arg(repository().join("tests/tests/proofs.py"))
        .arg(cluster.to_string())
        .env("GOPATH", go)
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .current_dir(scratch.folder("outside"))
        .status();
    assert!(status.expect("python starts").success());
}

const LIMIT: Duration = Duration::from_secs(90);

fn wait_for_success(cli: &Cli, args: &[&str]) {
    wait_until(&args.join(" "), LIMIT, || cli.run(args).exit_code == Some(0));
}

fn wait_for_three_keys(cli: &Cli) {
    wait_until("three keys", LIMIT, || {
        String::from_utf8_lossy(&cli.run(["log", "keys"]).stdout).matches("\nkey ").count() == 3
    });
}

fn start<const N: usize>(group: &LedgerGroup, members: [usize; N]) -> [Daemon; N] {
    members.map(|it| group.members[it].config.prepare().spawn()).map(|it| it.expect_ready())
}

/// Member 0 has two copies of its directory. It commits one entry with member 1, which `with_first`
/// sees, and another one with member 2. Returns the members; member 1 is paused.
fn split_log(
    scratch: &Scratch,
    group: &mut LedgerGroup,
    with_first: impl FnOnce(&LedgerGroup),
) -> [Daemon; 3] {
    let cli = group.cli.clone();
    let add_unit = |id| wait_for_success(&cli, &["unit", "add", id, "--title", id]);
    wait_for_three_keys(&cli);
    (0..3).for_each(|it| group.wait_until_current(it));
    (0..3).for_each(|it| group.member(it).kill9());
    let (data, copy) = (group.members[0].config.data_dir(), scratch.path().join("copy"));
    custos_tests::copy_dir(&data, &copy);

    // At another port, so that the gateway does not get the first version from it later.
    group.members[1].config.listen = free_address();
    let [liar, first] = start(group, [0, 1]);
    add_unit("first");
    with_first(group);
    drop(liar);
    let first_term = group.term(1);
    // It stays alive, because it cannot start under a leader with another log.
    first.pause();
    std::fs::remove_dir_all(&data).and_then(|()| std::fs::rename(&copy, &data)).expect("moved");
    let [liar, second] = start(group, [0, 2]);
    // Otherwise member 1 can have the higher vote, and depose the leader when it returns.
    let mut successors = ["ledger-0", "ledger-2"].into_iter().cycle();
    wait_until("a later term", LIMIT, || {
        cli.run(["ledger", "transfer-leadership", successors.next().expect("endless")]);
        group.term(2) > first_term
    });
    add_unit("second");
    [liar, first, second]
}

/// Takes effect at the next start of these members.
fn compare_with_all(group: &mut LedgerGroup, members: &[usize]) {
    let all: Vec<_> = (0..3).map(|it| group.raft_address(it)).collect();
    for member in members {
        if let Role::Ledger { raft: Some(raft), .. } = &mut group.members[*member].config.role {
            (raft.members, raft.compare_with_all) = (all.clone(), true);
        }
    }
}

fn expect_no_checkpoint_without(group: &LedgerGroup, silent: usize) {
    wait_until("a refusal that names the silent member", LIMIT, || {
        let run = group.cli.run(["log", "checkpoint"]);
        assert_ne!(run.exit_code, Some(0), "signed without member {silent}");
        let reason = run.stderr.split_once("raft.compare_with_all").unwrap_or_default().1;
        reason.contains(&group.raft_address(silent).to_string())
    });
}

#[test]
fn i4_i8_with_compare_with_all_a_leader_gets_no_signatures_from_members_that_it_has_separated() {
    let scratch = Scratch::new("proofs-separated");
    let mut group = LedgerGroup::start(&scratch, 3);
    compare_with_all(&mut group, &[1, 2]);
    let [_liar, first, _second] =
        split_log(&scratch, &mut group, |it| expect_no_checkpoint_without(it, 2));
    drop(first);
    expect_no_checkpoint_without(&group, 1);
}

#[test]
fn with_compare_with_all_checkpoints_are_signed_again_when_a_member_returns() {
    let scratch = Scratch::new("proofs-all");
    let mut group = LedgerGroup::start(&scratch, 3);
    compare_with_all(&mut group, &[0, 1, 2]);
    wait_for_three_keys(&group.cli);
    (0..3).for_each(|it| group.member(it).kill9());
    let _two = start(&group, [0, 1]);
    wait_for_success(&group.cli, &["unit", "add", "east", "--title", "East"]);
    expect_no_checkpoint_without(&group, 2);
    let _third = start(&group, [2]);
    wait_for_success(&group.cli, &["log", "checkpoint"]);
}

#[test]
fn i4_i8_a_leader_that_gives_the_other_members_different_logs_gets_only_one_of_them_signed() {
    let scratch = Scratch::new("proofs-split");
    let mut group = LedgerGroup::start(&scratch, 3);
    let cli = group.cli.clone();
    let [_liar, honest, _second] =
        split_log(&scratch, &mut group, |_| wait_for_success(&cli, &["log", "checkpoint"]));
    honest.resume();
    // Member 0 has the honest program, so the test needs the refusal of member 2.
    let is_refused = || {
        let run = cli.run(["log", "checkpoint"]);
        assert_ne!(run.exit_code, Some(0), "a second version was signed");
        let refusals = |it: &str| it.matches("that the log of this member does not have").count();
        run.stderr.split("no signed checkpoint").any(|it| refusals(it) == 2)
    };
    wait_until("both refusals", LIMIT, is_refused);
    assert!(cli.run_json(&["cluster", "status"]).to_string().contains("log-not-signed"));
    drop(honest);
    wait_until("both refusals without the other member", LIMIT, is_refused);
}

#[test]
fn i7_the_python_verifier_detects_every_changed_byte() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let scratch = Scratch::new("proofs-python");
    let status = Command::new(python.join("python"))
        .arg(repository().join("tests/tests/proofs_changes.py"))
        .arg(custos_tests::short_or_long("1000", "10000"))
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn i7_the_page_verifies_a_package_and_a_receipt_without_a_server() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let (scratch, golden) =
        (Scratch::new("proofs-page"), repository().join("crates/verify/tests/golden"));
    let changed = scratch.path().join("changed");
    custos_tests::copy_dir(&golden.join("package"), &changed);
    std::fs::write(changed.join("cover.html"), "another cover").expect("written");
    for (path, exit_code) in ["package", "receipt", "clip"]
        .map(|it| (golden.join(it), 0))
        .into_iter()
        .chain([(changed, 1)])
    {
        let mut node = Command::new("node");
        node.arg(repository().join("tests/console/verifier.mjs")).arg(golden.join("keys"));
        let status = node.arg(&path).arg(&drivers).status().expect("node starts");
        assert_eq!(status.code(), Some(exit_code), "{}", path.display());
    }
}

#[test]
fn i7_all_verifiers_agree_on_each_time_stamp_of_one_table() {
    let Some(python) = tool_dir("CUSTOS_PYTHON_DIR") else { return };
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("proofs-time-stamps");
    let status = Command::new(python.join("python"))
        .arg(repository().join("tests/tests/time_stamps.py"))
        .args([program("custos"), drivers])
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}

#[test]
fn i7_all_verifiers_agree_on_unusual_signatures() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let scratch = Scratch::new("proofs-signatures");
    let status = Command::new("python3")
        .arg("-B")
        .arg(repository().join("tests/tests/signatures.py"))
        .args([program("custos"), drivers])
        .current_dir(scratch.path())
        .status();
    assert!(status.expect("python starts").success());
}
