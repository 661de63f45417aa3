//! Commands and queries through the `Ledger` port.

use custos_core::{ErrorKind, Rule};
use custos_ledger::Outcome;
use custos_ports::{Ledger, LedgerError};
use custos_raftstore::{Options, RaftStore};
use futures::future::join_all;

use crate::support::{
    self, has_upload, init, log_size, open, open_begun, open_upload, view_of_nothing,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_commands_share_raft_entries_and_each_has_its_own_result() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let entries_before = store.status().expect("running").report.last_log.expect("entries");
    let log_before = log_size(&store).await;

    let responses = join_all((0..200).map(|number| store.submit(open_upload(number)))).await;
    for (number, response) in (0..).zip(responses) {
        match response.expect("the upload opens") {
            Outcome::UploadOpen { session, .. } => {
                assert_eq!(session.evidence_id, support::evidence_id(number));
            }
            other => panic!("upload {number}: {other:?}"),
        }
    }

    assert_eq!(log_size(&store).await, log_before + 200, "each command took effect once");
    let entries_after = store.status().expect("running").report.last_log.expect("entries");
    let entries = entries_after - entries_before;
    assert!((1..200).contains(&entries), "200 commands used {entries} raft entries");
    store.shutdown().await;
}

#[tokio::test]
async fn a_rejection_names_its_rule_and_field() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open(dir.path()).await;
    let too_early = store.submit(open_upload(1)).await.expect_err("no cluster");
    let LedgerError::Rejected(rejection) = &too_early else { panic!("{too_early:?}") };
    assert_eq!((rejection.rule, rejection.field.as_str()), (Rule::R10, "cluster"));

    store.submit(init()).await.expect("initialized");
    let nothing = store.submit(view_of_nothing(1)).await.expect_err("nothing to view");
    assert_eq!(nothing.kind(), ErrorKind::NotFound);
    let LedgerError::Rejected(rejection) = &nothing else { panic!("{nothing:?}") };
    assert_eq!(rejection.field, "evidence");
    // The rejected view is on the custody log.
    assert_eq!(log_size(&store).await, 2);
    store.shutdown().await;
}

#[tokio::test]
async fn a_command_over_the_size_limit_is_not_written_to_the_log() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let entries = store.status().expect("running").report.last_log;
    let mut envelope = open_upload(1);
    envelope.actor.name = "x".repeat(custos_core::limits::COMMAND_BYTES_MAX);
    let error = store.submit(envelope).await.expect_err("too large");
    let LedgerError::Rejected(rejection) = &error else { panic!("{error:?}") };
    assert_eq!((rejection.rule, rejection.kind()), (Rule::I10, ErrorKind::Invalid));
    log_size(&store).await;
    assert_eq!(store.status().expect("running").report.last_log, entries);
    store.shutdown().await;
}

// Single-threaded, so that all commands are queued before the batcher runs.
#[tokio::test]
async fn i10_commands_over_the_queue_limit_are_rejected() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let options = Options { queue_items_max: 8, ..support::options(dir.path()) };
    let store = RaftStore::open(options).await.expect("opens");
    store.submit(init()).await.expect("initialized");

    let responses = join_all((0..100).map(|number| store.submit(open_upload(number)))).await;
    let (done, shed): (Vec<_>, Vec<_>) = responses.into_iter().partition(Result::is_ok);
    assert_eq!((done.len(), shed.len()), (8, 92));
    for error in shed.into_iter().map(|response| response.expect_err("rejected")) {
        assert!(matches!(error, LedgerError::QueueFull { limit: 8 }), "{error:?}");
        assert_eq!(error.kind(), ErrorKind::Exhausted);
    }
    assert!(!has_upload(&store, 99).await, "a rejected command took effect");
    store.shutdown().await;
}

// Single-threaded, so that the call is cancelled before the batcher runs.
#[tokio::test]
async fn a_command_cancelled_in_the_queue_has_no_effect() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let mut cancelled = Box::pin(store.submit(open_upload(1)));
    assert!(futures::poll!(&mut cancelled).is_pending());
    drop(cancelled);
    store.submit(open_upload(2)).await.expect("the upload opens");
    assert!(!has_upload(&store, 1).await);
    store.shutdown().await;
}

#[tokio::test]
async fn a_stopped_store_is_unavailable() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    store.shutdown().await;
    store.shutdown().await;
    assert_eq!(store.status(), None);
    let error = store.submit(open_upload(1)).await.expect_err("stopped");
    assert_eq!(error.kind(), ErrorKind::Unavailable);
}
