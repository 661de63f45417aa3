//! Commands that operate the cluster.

use custos_core::{
    DamagedShard, EvidenceId, Fullness, LedgerMemberId, LedgerMemberReport, LedgerMemberState,
    LedgerMemberStatus, LogIndex, Quarantined, RaftRole, RaftVote, Rejection, RejectionCode, Rule,
    Timestamp,
};
use custos_wire::v1::{
    self, AddDiskRequest, DecommissionDiskRequest, DetachDiskRequest, ReleaseDiskRequest,
    RemoveLedgerMemberRequest, RevokeNodeRequest, TransferLeadershipRequest,
    UpdateScrubSettingsRequest,
};
use serde_json::{Value, json};

use crate::{
    fake::{Fake, change},
    fixture,
};

const DISK_0: &str = "0a777777777777777777777777777777";
const DISK_1: &str = "0a77ffffffffffffffffffffffffffff";
const DISK_2: &str = "0b777777777777777777777777777777";

/// Starts a cluster of two nodes. `store-1` has a disk that is nearly full and a copy of a disk,
/// `store-2` is unreachable.
async fn unhealthy() -> Fake {
    let mut nearly_full = fixture::disk("disk 0", 0x0a);
    let report = nearly_full.report.as_mut().expect("reported");
    (report.fullness, report.free_bytes) = (Fullness::NearFull, 1 << 30);
    let mut copy = fixture::disk("disk 1", 0x0a);
    copy.id = DISK_1.parse().expect("an ID");
    let report = copy.report.as_mut().expect("reported");
    report.offline = Some("it is a copy of a disk on store-9".to_owned());
    let mut silent = fixture::disk("disk 0", 0x0b);
    silent.report = None;
    let mut away = fixture::node("store-2", vec![silent]);
    away.unreachable = Some("connection refused".to_owned());
    let mut status =
        fixture::cluster(vec![fixture::node("store-1", vec![nearly_full, copy]), away]);
    status.damaged_shards = 2;
    status.repair.damaged_shards = 2;
    status.repair.fully_redundant = false;
    let fake = Fake::start().await;
    let mut state = fake.state();
    state.status = status;
    state.scrub_disks = 2;
    state.damaged = vec![damaged("7", 40), damaged("manifest", 41)];
    state.quarantined = vec![Quarantined {
        location: "extents/\u{1b}[2J".to_owned(),
        len: 4096,
        reason: "unknown name".to_owned(),
        is_version_left: false,
    }];
    drop(state);
    fake
}

fn damaged(chunk: &str, log_index: u64) -> DamagedShard {
    DamagedShard {
        disk: DISK_0.parse().expect("an ID"),
        placement_group: 3,
        evidence: EvidenceId::from_bytes([0x11; 16]),
        chunk: chunk.to_owned(),
        slot: 5,
        salt: "05".repeat(16),
        damage: "block 3 does not verify".to_owned(),
        reported_at: Timestamp::from_millis(2_000),
        log_index: LogIndex(log_index),
    }
}

#[tokio::test]
async fn a_status_starts_with_the_errors() {
    let fake = unhealthy().await;
    let run = fake.custos(&["cluster", "status"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    let expected = "\
Errors:
  2 damaged shards: `custos damage ls`
  node store-2 at https://store-2:7400 is unreachable: connection refused
  disk store-1/disk 1 (0a77ffff) is out of service: it is a copy of a disk on store-9

Notices:
  disk store-1/disk 0 (0a777777) is nearly full: 1.0 GiB of 100.0 GiB are free

cluster           custos.test/1, epoch 7, 1970-01-01T00:00:01.000Z
placement groups  3 of 4+2, one slot per host
shards            2,400 with 6.0 GiB
redundancy        2 damaged shards
moves             none
certificates      -

NODE ";
    assert!(run.stdout.starts_with(expected), "{}", run.stdout);
    assert!(run.stdout.contains("\nstore-2/disk 0  0b777777  -"), "{}", run.stdout);
}

#[tokio::test]
async fn a_status_in_json_has_the_health() {
    let fake = unhealthy().await;
    let status = &fake.json(&["cluster", "status"]).await[0];
    assert_eq!(status["healthy"], false);
    let issue = json!({
        "severity": "error", "kind": "node-unreachable", "node": "store-2", "disk": null,
        "message": "node store-2 at https://store-2:7400 is unreachable: connection refused",
    });
    assert_eq!(status["health_issues"][1], issue);
    assert_eq!(
        status["placement_groups"][0],
        json!({"erasure_profile": "4+2", "failure_domain": "host", "count": 3})
    );
    assert_eq!(status["nodes"][1]["unreachable"], "connection refused");
    let disk = &status["nodes"][0]["disks"][0];
    assert_eq!(disk["id"], DISK_0);
    assert_eq!(disk["report"]["fullness"], "near-full");
    assert_eq!(disk["report"]["offline"], Value::Null);
    assert_eq!(fake.json(&["node", "ls"]).await[0], status["nodes"][0]);
    let disks = fake.json(&["disk", "ls", "--node", "store-1"]).await;
    assert_eq!((&disks[0]["node"], &disks[0]["id"]), (&json!("store-1"), &disk["id"]));
    assert_eq!((disks.len(), &disks[0]["report"]), (2, &disk["report"]));
}

#[tokio::test]
async fn placement_groups_are_created_with_the_given_parameters() {
    let fake = unhealthy().await;
    let line = ["cluster", "placement-groups", "create", "--profile", "4+2", "--level", "host"];
    let run = fake.custos(&line).await;
    let created = "created 3 placement groups of 4+2, one slot per host, epoch 18\n";
    assert_eq!(run.stdout, created, "{}", run.stderr);
    let run = fake.custos(&[&line[..], &["--count", "3", "--json"]].concat()).await;
    assert!(run.stderr.contains("skipped: disk store-1/disk 1 (0a1b), which is full"));
    let expected = json!({
        "erasure_profile": "4+2", "created": 3, "failure_domain": "host", "epoch": 18,
        "skipped_disks": ["disk store-1/disk 1 (0a1b), which is full"],
    });
    assert_eq!(run.objects(), [expected]);
    let request = |count| v1::CreatePlacementGroupsRequest {
        erasure_profile: "4+2".to_owned(),
        failure_domain: v1::FailureDomain::Host.into(),
        count,
    };
    assert_eq!(fake.state().changes, [change(&request(0)), change(&request(3))]);
    let rejection = Rejection::new(
        RejectionCode::InsufficientDisks,
        Rule::I1,
        "erasure_profile",
        "10+4 needs 14 disks, 3 are in service",
    );
    fake.state().rejections.insert("10+4".to_owned(), rejection);
    let line = ["cluster", "placement-groups", "create", "--profile", "10+4"];
    let run = fake.custos(&line).await;
    assert_eq!(run.code, 3, "{}", run.stderr);
    assert!(run.stderr.contains("rule I1: erasure_profile: 10+4 needs 14 disks"), "{}", run.stderr);
}

#[tokio::test]
async fn a_disk_is_detached_by_any_unique_name() {
    let fake = unhealthy().await;
    for (name, disk) in [("0a7777", DISK_0), ("store-2/disk 0", DISK_2), (DISK_1, DISK_1)] {
        let run = fake.custos(&["disk", "detach", name]).await;
        assert_eq!(run.code, 0, "{}", run.stderr);
        assert!(run.stdout.ends_with("is out of service until its node restarts\n"));
        let request = DetachDiskRequest { disk: disk.to_owned() };
        assert_eq!(fake.state().changes.last(), Some(&change(&request)));
    }
    let line = ["disk", "decommission", "0b77", "--reason", "worn out"];
    assert_eq!(fake.json(&line).await, [json!({"id": DISK_2})]);
    let (disk, reason) = (DISK_2.to_owned(), "worn out".to_owned());
    let request = DecommissionDiskRequest { disk, reason };
    assert_eq!(fake.state().changes.last(), Some(&change(&request)));
}

#[tokio::test]
async fn a_node_is_revoked_by_role_and_name() {
    let fake = unhealthy().await;
    let line = ["node", "revoke", "gateway/gateway-2", "--reason", "stolen"];
    assert_eq!(
        fake.json(&line).await,
        [json!({"node": "gateway/gateway-2", "unconfirmed_nodes": []})]
    );
    let (node, reason) = ("gateway/gateway-2".to_owned(), "stolen".to_owned());
    let request = RevokeNodeRequest { node, reason };
    assert_eq!(fake.state().changes.last(), Some(&change(&request)));
    let run = fake.custos(&["node", "revoke", "gateway-2", "--reason", "stolen"]).await;
    assert_eq!(run.code, 2, "{}", run.stderr);
}

#[tokio::test]
async fn a_disk_is_released_with_a_reason() {
    let fake = unhealthy().await;
    let line = ["disk", "release", "store-2/disk 0"];
    let run = fake.custos(&line).await;
    assert_eq!(run.code, 2, "without a reason: {}", run.stderr);
    let run = fake.custos(&[&line[..], &["--reason", "moves to store-4"]].concat()).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert!(run.stdout.starts_with(&format!("disk {DISK_2} is released")), "{}", run.stdout);
    let (disk, reason) = (DISK_2.to_owned(), "moves to store-4".to_owned());
    assert_eq!(fake.state().changes, [change(&ReleaseDiskRequest { disk, reason })]);
}

#[tokio::test]
async fn an_ambiguous_or_unknown_name_changes_nothing() {
    let fake = unhealthy().await;
    let run = fake.custos(&["disk", "detach", "0A77", "--json"]).await;
    assert_eq!(run.code, 2, "{}", run.stderr);
    let error = run.error();
    assert_eq!(error["field"], "DISK");
    for disk in [DISK_0, DISK_1] {
        assert!(error["message"].as_str().is_some_and(|m| m.contains(disk)), "{error}");
    }
    for line in [
        &["disk", "detach", "ffff"][..],
        &["disk", "release", "ffff", "--reason", "why"],
        &["disk", "quarantine", "store-1/disk 9"],
        &["disk", "ls", "--node", "store-9"],
        &["disk", "add", "--node", "store-9", "/srv/d"],
        &["scrub", "pause", "--disk", "ffff"],
    ] {
        let run = fake.custos(line).await;
        assert_eq!(run.code, 4, "{line:?}: {}", run.stderr);
    }
    assert_eq!(fake.state().changes, [""; 0]);
}

#[tokio::test]
async fn a_disk_is_added_to_the_named_node() {
    let fake = unhealthy().await;
    let run = fake.custos(&["disk", "add", "--node", "store-1", "/srv/d", "--create"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    assert!(run.stdout.contains(" is in service on node store-1\n"), "{}", run.stdout);
    let node = fake.state().status.nodes[0].id.to_string();
    let request = AddDiskRequest { node, path: "/srv/d".to_owned(), create: true };
    assert_eq!(fake.state().changes, [change(&request)]);
}

#[tokio::test]
async fn the_scrub_is_changed_on_all_disks_or_one() {
    let fake = unhealthy().await;
    let all = UpdateScrubSettingsRequest::default;
    let one = || UpdateScrubSettingsRequest { disk: DISK_0.to_owned(), ..all() };
    for (line, request) in [
        (
            &["scrub", "set", "--rate", "50MiB"][..],
            UpdateScrubSettingsRequest { bytes_per_second: Some(50 << 20), ..all() },
        ),
        (
            &["scrub", "set", "--disk", "0a7777", "--rate", "1B", "--period-days", "14"],
            UpdateScrubSettingsRequest {
                bytes_per_second: Some(1),
                period_days: Some(14),
                ..one()
            },
        ),
        (&["scrub", "start"], UpdateScrubSettingsRequest { start: true, ..all() }),
        (
            &["scrub", "pause", "--disk", "store-1/disk 0"],
            UpdateScrubSettingsRequest { paused: Some(true), ..one() },
        ),
        (&["scrub", "resume"], UpdateScrubSettingsRequest { paused: Some(false), ..all() }),
    ] {
        let run = fake.custos(line).await;
        let changed = "changed the scrub of 2 disks\n";
        assert_eq!((run.code, run.stdout.as_str()), (0, changed), "{}", run.stderr);
        assert_eq!(fake.state().changes.last(), Some(&change(&request)));
    }
    let scrubs = fake.json(&["scrub", "status"]).await;
    assert_eq!((&scrubs[0]["running"], &scrubs[2]["scrub"]), (&json!(true), &Value::Null));
    assert_eq!(scrubs[0]["scrub"]["progress_permille"], 255);
    let run = fake.custos(&["scrub", "status"]).await;
    assert!(run.stdout.contains("running  25.5 %"), "{}", run.stdout);
}

#[tokio::test]
async fn a_change_of_the_scrub_that_reaches_no_disk_fails() {
    let fake = Fake::start().await;
    let run = fake.custos(&["scrub", "pause"]).await;
    assert_eq!(run.code, 6, "{}", run.stderr);
    assert!(run.stderr.contains("no online disk is reachable"), "{}", run.stderr);
}

#[tokio::test]
async fn damaged_shards_are_listed_over_all_pages() {
    let fake = unhealthy().await;
    let shards = fake.json(&["damage", "ls"]).await;
    assert_eq!(shards.len(), 2);
    let expected = json!({
        "disk": DISK_0, "placement_group": 3, "evidence": "11111111-1111-1111-1111-111111111111",
        "chunk": "manifest", "slot": 5, "salt": "05".repeat(16),
        "damage": "block 3 does not verify", "reported_at": "1970-01-01T00:00:02.000Z",
        "log_index": 41,
    });
    assert_eq!(shards[1], expected);
    let run = fake.custos(&["damage", "ls", "--limit", "1"]).await;
    assert_eq!(run.stdout.lines().count(), 2, "a heading and one row: {}", run.stdout);
    assert!(run.stderr.contains("there can be more"), "{}", run.stderr);
}

#[tokio::test]
async fn names_of_quarantined_items_cannot_control_the_terminal() {
    let fake = unhealthy().await;
    let run = fake.custos(&["disk", "quarantine", "0a7777", "--limit", "1"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    let expected =
        "   SIZE  LOCATION           REASON\n4.0 KiB  extents/\\u{1b}[2J  unknown name\n";
    assert_eq!(run.stdout, expected);
    assert!(run.stderr.contains("there can be more"), "{}", run.stderr);
}

#[tokio::test]
async fn an_empty_cluster_has_an_issue_and_empty_lists() {
    let fake = Fake::start().await;
    let run = fake.custos(&["cluster", "status"]).await;
    assert!(run.stdout.contains("no storage node has registered yet"), "{}", run.stdout);
    for line in [["node", "ls"], ["disk", "ls"], ["damage", "ls"], ["scrub", "status"]] {
        let run = fake.custos(&line).await;
        assert_eq!((run.code, run.stdout.as_str()), (0, ""), "{line:?}: {}", run.stderr);
    }
}

/// Starts a cluster whose ledger has three nodes, one of which has failed.
async fn with_a_failed_ledger_node() -> Fake {
    let member = |id: u64, report| LedgerMemberStatus {
        id: LedgerMemberId(id),
        name: Some(format!("ledger-{id}")),
        endpoint: format!("https://ledger-{id}:7402"),
        vote: RaftVote::Voter,
        state: Some(LedgerMemberState::Admitted),
        unreachable: None,
        report,
    };
    let report = |role, applied| LedgerMemberReport {
        role,
        term: 4,
        leader: Some(LedgerMemberId(1)),
        last_log: Some(1_234),
        applied: Some(applied),
        snapshot: None,
        clock: Timestamp::from_millis(1_000),
    };
    let mut failed = member(3, None);
    failed.unreachable = Some("connection refused".to_owned());
    let fake = Fake::start().await;
    fake.state().status.ledger_members = vec![
        member(1, Some(report(RaftRole::Leader, 1_234))),
        member(2, Some(report(RaftRole::Follower, 1_200))),
        failed,
    ];
    fake
}

#[tokio::test]
async fn a_status_shows_the_nodes_of_the_ledger_and_the_failed_one() {
    let fake = with_a_failed_ledger_node().await;
    let run = fake.custos(&["cluster", "status"]).await;
    assert_eq!(run.code, 0, "{}", run.stderr);
    for line in [
        "  2 of 3 ledger nodes are online: after one more failure, all uploads and reads fail",
        "  ledger node ledger-3 at https://ledger-3:7402 is unreachable: connection refused",
        "NODE      ID  ROLE      BEHIND  ENDPOINT               STATE",
        "ledger-1   1  leader         0  https://ledger-1:7402  online",
        "ledger-2   2  follower      34  https://ledger-2:7402  online",
        "ledger-3   3  voter          -  https://ledger-3:7402  unreachable: connection refused",
    ] {
        assert!(run.stdout.lines().any(|it| it == line), "{line:?} in {}", run.stdout);
    }
    let status = &fake.json(&["cluster", "status"]).await[0];
    assert_eq!(status["healthy"], false);
    let report = json!({
        "role": "follower", "term": 4, "leader": 1, "last_log": 1234, "applied": 1200,
        "snapshot": null, "clock": "1970-01-01T00:00:01.000Z",
    });
    let expected = json!({
        "id": 2, "name": "ledger-2", "endpoint": "https://ledger-2:7402", "vote": "voter",
        "state": "admitted", "unreachable": null, "entries_behind": 34, "report": report,
    });
    assert_eq!(status["ledger_members"][1], expected);
    assert_eq!(Some(&fake.json(&["ledger", "ls"]).await), status["ledger_members"].as_array());
}

#[tokio::test]
async fn ledger_nodes_are_named_by_name_or_id() {
    let fake = with_a_failed_ledger_node().await;
    let rejection =
        Rejection::new(RejectionCode::QuorumRequired, Rule::I6, "member", "node 3 is unreachable");
    fake.state().rejections.insert("1".to_owned(), rejection);
    let run = fake.custos(&["ledger", "remove", "ledger-3", "--reason", "it burnt"]).await;
    assert!(run.stdout.starts_with("ledger node 3 is removed permanently"), "{}", run.stderr);
    let removed = fake.json(&["ledger", "remove", "7", "--reason", "again"]).await;
    assert_eq!(removed, [json!({"id": 7, "unconfirmed_nodes": []})]);
    let run = fake.custos(&["ledger", "transfer-leadership", "ledger-2"]).await;
    assert_eq!(run.stdout, "ledger node 2 is the leader\n", "{}", run.stderr);
    let remove = |member, reason: &str| {
        change(&RemoveLedgerMemberRequest { member, reason: reason.to_owned() })
    };
    let leader = change(&TransferLeadershipRequest { member: 2 });
    let changes = [remove(3, "it burnt"), remove(7, "again"), leader];
    assert_eq!(fake.state().changes, changes);

    for (line, code) in [
        (&["ledger", "remove", "ledger-3"][..], 2),
        (&["ledger", "remove", "ledger-1", "--reason", "why"], 3),
        (&["ledger", "remove", "ledger-9", "--reason", "why"], 4),
        (&["ledger", "transfer-leadership", "ledger-9"], 4),
    ] {
        let run = fake.custos(line).await;
        assert_eq!(run.code, code, "{line:?}: {}", run.stderr);
    }
    assert_eq!(fake.state().changes, changes);
}
