//! Groups of several members: replication, failover, and changes of the membership.

use std::time::Duration;

use custos_core::{ErrorKind, LedgerMemberId, RaftRole, RaftVote, Rule};
use custos_ledger::Query;
use custos_ports::{Ledger, LedgerError};
use custos_raftstore::{Beginning, OpenError, Options};

use crate::support::{
    fabric::{Group, snapshots},
    has_upload, open_upload,
};

#[tokio::test(flavor = "multi_thread")]
async fn i6_every_member_serves_commands_and_current_reads() {
    let group = Group::of_three().await;
    for number in 0..30 {
        let writer = group.member(1 + number % 3);
        writer.submit(open_upload(number)).await.expect("committed");
        let reader = group.member(1 + (number + 1) % 3);
        assert!(has_upload(&reader, number).await, "upload {number}");
    }
    let members = group.member(2).members().await.expect("responses");
    assert_eq!(members.len(), 3);
    assert!(
        members.iter().all(|it| it.vote == RaftVote::Voter && it.report.is_some()),
        "{members:?}"
    );
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i6_a_stopped_leader_is_replaced_without_losing_commands() {
    let mut group = Group::of_three().await;
    for number in 0..10 {
        group.member(1).submit(open_upload(number)).await.expect("committed");
    }
    let leader = group.leader().await;
    group.stop(leader).await;
    let other = 1 + leader % 3;
    // Waits for the new leader.
    group.member(other).submit(open_upload(10)).await.expect("committed");
    for number in 0..=10 {
        assert!(has_upload(&group.member(other), number).await, "{number}");
    }
    group.start(leader, Beginning::Founding).await.expect("restarted");
    group.member(leader).wait_until_current().await.expect("it catches up");
    for number in 0..=10 {
        assert!(has_upload(&group.member(leader), number).await, "{number}");
    }
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i6_a_disconnected_leader_serves_no_reads_and_commits_nothing() {
    let mut group = Group::of_three().await;
    let leader = group.leader().await;
    let rest: Vec<u64> = (1..=3).filter(|id| *id != leader).collect();
    group.stop(leader).await;
    let options = group.options(leader, Beginning::Founding);
    let short = Options { request_timeout: Duration::from_millis(1500), ..options };
    group.start_with(leader, short).await.expect("restarted");
    group.member(leader).wait_until_current().await.expect("current");
    group.member(rest[0]).lead(LedgerMemberId(leader)).await.expect("it leads again");

    group.fabric.cut_off(LedgerMemberId(leader));
    group.member(rest[0]).submit(open_upload(1)).await.expect("the others continue");
    let cut_off = group.member(leader);
    let read = cut_off.query(Query::Checkpoint).await;
    assert!(matches!(read, Err(LedgerError::Unavailable { .. })), "{read:?}");
    let written = cut_off.submit(open_upload(2)).await;
    let kind = written.as_ref().expect_err("no quorum").kind();
    assert!(matches!(kind, ErrorKind::Unavailable | ErrorKind::Unknown), "{written:?}");

    group.fabric.heal();
    cut_off.wait_until_current().await.expect("it follows");
    assert!(has_upload(&cut_off, 1).await, "it has what the others committed");
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_snapshot_transfer_continues() {
    let mut group = Group::found().await;
    group.stop(1).await;
    let small = |options| Options { snapshot_entries: 50, snapshot_tail_entries: 0, ..options };
    group.start_with(1, small(group.options(1, Beginning::Founding))).await.expect("it opens");
    for number in 0..200 {
        group.member(1).submit(open_upload(number)).await.expect("committed");
    }
    while snapshots(&group.dir(1)) == 0 {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    // The manifest and one piece are delivered.
    group.fabric.break_after_pieces(2);
    group.start(2, Beginning::Joining).await.expect("it opens");
    group.member(1).add_learner(Group::peer(2)).await.expect("a learner");
    while *group.fabric.pieces.lock() < 4 {
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let status = group.member(2).status().expect("it runs");
    assert_eq!(status.report.applied, None, "the snapshot is incomplete");
    group.fabric.heal();
    group.member(2).wait_until_current().await.expect("it catches up");
    group.member(1).promote(LedgerMemberId(2)).await.expect("a voter");
    for number in 0..200 {
        assert!(has_upload(&group.member(2), number).await, "{number}");
    }
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn i6_a_removal_that_would_lose_the_quorum_is_rejected() {
    let mut group = Group::of_three().await;
    group.member(1).lead(LedgerMemberId(1)).await.expect("leads");
    group.stop(3).await;
    // Without member 2, only member 1 would respond.
    let rejected = group.member(1).remove_member(LedgerMemberId(2)).await.expect_err("rejected");
    let LedgerError::Rejected(rejection) = rejected else { panic!("{rejected:?}") };
    assert_eq!((rejection.kind(), rejection.rule), (ErrorKind::FailedPrecondition, Rule::I6));
    assert!(rejection.reason.contains("node 3 does not"), "{rejection}");

    // The stopped member can be removed and replaced.
    group.member(2).remove_member(LedgerMemberId(3)).await.expect("removed");
    group.join(4).await;
    group.stop(2).await;
    group.member(4).submit(open_upload(7)).await.expect("a quorum of 1 and 4");
    let members = group.member(4).members().await.expect("responses");
    let ids: Vec<u64> = members.iter().map(|member| member.id.0).collect();
    assert_eq!(ids, [1, 2, 4]);
    let last = group.member(4).remove_member(LedgerMemberId(1)).await.expect_err("rejected");
    assert_eq!(last.kind(), ErrorKind::FailedPrecondition);
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn leadership_is_transferred_on_request_and_before_a_planned_stop() {
    let mut group = Group::of_three().await;
    for heir in [2, 3, 1] {
        group.member(1).lead(LedgerMemberId(heir)).await.expect("handed over");
        assert_eq!(group.leader().await, heir);
    }
    group.member(1).leave_lead().await;
    let status = group.member(1).status().expect("it runs");
    assert_ne!(status.report.role, RaftRole::Leader);
    group.stop(1).await;
    group.member(2).submit(open_upload(1)).await.expect("at once");
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leader_accepts_commands_again_after_a_cancelled_transfer() {
    let group = Group::of_three().await;
    group.member(1).lead(LedgerMemberId(1)).await.expect("leads");
    let leader = group.member(1);
    // The transfer starts with a pause that is longer than this.
    let cancelled =
        tokio::time::timeout(Duration::from_millis(200), leader.lead(LedgerMemberId(2))).await;
    assert!(cancelled.is_err(), "the transfer was too fast");
    leader.lead(LedgerMemberId(1)).await.expect("it leads");
    leader.submit(open_upload(1)).await.expect("it accepts commands");
    assert!(has_upload(&group.member(3), 1).await);
    group.stop_all().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_moved_member_and_one_of_another_cluster_are_rejected() {
    let mut group = Group::of_three().await;
    // The other two can commit its admission before it has the entry with its endpoint.
    group.member(3).query(Query::Checkpoint).await.expect("it has caught up");
    group.stop(3).await;
    let mut moved = group.options(3, Beginning::Joining);
    let member = moved.group.as_mut().expect("it is in a group");
    member.endpoint = "https://elsewhere:7401".to_owned();
    let error = group.start_with(3, moved).await.expect_err("rejected");
    assert!(matches!(error, OpenError::Moved { .. }), "{error}");

    let mut foreign = group.options(3, Beginning::Joining);
    foreign.group.as_mut().expect("it has one").origin = "custos.test/ffffffff".to_owned();
    foreign.request_timeout = Duration::from_millis(1500);
    group.start_with(3, foreign).await.expect("it opens");
    let error = group.member(3).query(Query::Checkpoint).await.expect_err("ignored");
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    group.member(1).submit(open_upload(1)).await.expect("the others continue");
    group.stop_all().await;
}
