//! Opening an existing directory: all acknowledged commands are there, or an error names the
//! damage.

use std::{fs, path::Path};

use custos_core::{ErrorKind, LedgerMemberId};
use custos_ports::{Ledger, fakes::copy_files};
use custos_raftstore::{OpenError, Options, RaftStore, RaftStoreHandle};

use crate::support::{self, has_upload, log_size, open, open_begun, open_upload, options};
use tempfile::TempDir;

async fn filled(dir: &Path, uploads: u64) -> RaftStoreHandle {
    let store = open_begun(dir).await;
    for number in 0..uploads {
        store.submit(open_upload(number)).await.expect("the upload opens");
    }
    store
}

async fn fill(dir: &Path, uploads: u64) {
    filled(dir, uploads).await.shutdown().await;
}

async fn open_error(options: Options) -> OpenError {
    match RaftStore::open(options).await {
        Ok(_) => panic!("it opened"),
        Err(error) => error,
    }
}

/// Fills a store, and returns a copy of its files as a kill of the process would leave them.
async fn filled_and_killed(dir: &Path, uploads: u64) -> TempDir {
    let store = filled(dir, uploads).await;
    let image = crash_image(dir);
    store.shutdown().await;
    image
}

/// Copies the files of a running store: the log, and the part of the state that was flushed.
fn crash_image(dir: &Path) -> TempDir {
    let image = tempfile::tempdir().expect("temporary directory");
    // A purge can still be running, and no crash leaves a mark that is ahead of the log.
    let mark = fs::read(dir.join("log-synced")).expect("read");
    copy_files(dir, image.path());
    fs::write(image.path().join("log-synced"), mark).expect("written");
    image
}

#[tokio::test]
async fn i1_acknowledged_commands_survive_restarts() {
    let dir = tempfile::tempdir().expect("temporary directory");
    fill(dir.path(), 20).await;
    let mut last_term = 0;
    for _ in 0..3 {
        let store = open(dir.path()).await;
        assert_eq!(log_size(&store).await, 21);
        for number in 0..20 {
            assert!(has_upload(&store, number).await, "upload {number}");
        }
        let term = store.status().expect("running").report.term;
        assert!(term >= last_term, "the term went back");
        last_term = term;
        store.shutdown().await;
    }
}

#[tokio::test]
async fn i1_an_unflushed_state_is_rebuilt_from_the_log() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let image = filled_and_killed(dir.path(), 20).await;
    let store = open(image.path()).await;
    assert_eq!(log_size(&store).await, 21);
    assert!(has_upload(&store, 0).await && has_upload(&store, 19).await);
    store.shutdown().await;
}

#[tokio::test]
async fn i1_an_unflushed_state_is_rebuilt_from_a_snapshot_and_the_purged_log() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let options =
        |dir: &Path| Options { snapshot_entries: 20, snapshot_tail_entries: 5, ..options(dir) };
    let store = RaftStore::open(options(dir.path())).await.expect("opens");
    store.submit(support::init()).await.expect("the cluster begins");
    // Snapshots are taken concurrently, so continue until the log was purged after one.
    let mut uploads = 0;
    while store.status().expect("running").purged.is_none_or(|purged| purged < 40) {
        assert!(uploads < 4000, "no snapshot was followed by a purge");
        store.submit(open_upload(uploads)).await.expect("the upload opens");
        uploads += 1;
    }
    let image = crash_image(dir.path());
    store.shutdown().await;

    let store = RaftStore::open(options(image.path())).await.expect("opens again");
    assert_eq!(log_size(&store).await, uploads + 1);
    for number in 0..uploads {
        assert!(has_upload(&store, number).await, "upload {number} of {uploads}");
    }
    store.shutdown().await;
}

#[tokio::test]
async fn a_directory_can_be_open_only_once() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let error = open_error(options(dir.path())).await;
    assert!(matches!(error, OpenError::InUse { .. }), "{error}");
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    // The first store continues.
    store.submit(open_upload(1)).await.expect("the upload opens");
    store.shutdown().await;
    open(dir.path()).await.shutdown().await;
}

#[tokio::test]
async fn unsuitable_directories_are_rejected_and_not_changed() {
    let dir = tempfile::tempdir().expect("temporary directory");
    fs::write(dir.path().join("thesis.txt"), b"years of work").expect("write");
    let error = open_error(options(dir.path())).await;
    assert!(matches!(&error, OpenError::NotARaftStore { found, .. } if found == "thesis.txt"));

    let dir = tempfile::tempdir().expect("temporary directory");
    fill(dir.path(), 1).await;
    let other = Options { node_id: LedgerMemberId(2), ..options(dir.path()) };
    let error = open_error(other).await;
    assert!(matches!(error, OpenError::WrongNode { found: 1, expected: 2, .. }), "{error}");

    let identity = dir.path().join("raftstore.json");
    fs::write(&identity, b"{ \"format").expect("write");
    let error = open_error(options(dir.path())).await;
    assert!(matches!(error, OpenError::DamagedIdentity { .. }), "{error}");

    let newer = r#"{ "format_version": 2, "something": "new" }"#;
    fs::write(&identity, newer).expect("write");
    let error = open_error(options(dir.path())).await;
    assert!(matches!(error, OpenError::NewerFormat { found: 2, supported: 1, .. }), "{error}");
    assert_eq!(fs::read_to_string(identity).expect("read"), newer);
}

#[tokio::test]
async fn a_node_that_lost_its_log_does_not_start() {
    let dir = tempfile::tempdir().expect("temporary directory");
    fill(dir.path(), 5).await;
    fs::remove_dir_all(dir.path().join("log")).expect("remove");
    let error = open_error(options(dir.path())).await;
    assert!(matches!(error, OpenError::Damaged { .. }), "{error}");
    // Without the sync mark, the state and the identity reveal an empty log.
    fs::remove_file(dir.path().join("log-synced")).expect("remove");
    drop(custos_rocksdb::DB::open_default(dir.path().join("log")).expect("created"));
    let error = open_error(options(dir.path())).await;
    assert!(error.is_damage() && error.to_string().contains("applied entries are lost"), "{error}");
    fs::remove_dir_all(dir.path().join("state")).expect("remove");
    let error = open_error(options(dir.path())).await;
    assert!(matches!(error, OpenError::LogLost { .. }), "{error}");
    assert_eq!(error.kind(), ErrorKind::Integrity);
}

#[tokio::test]
async fn a_damaged_log_entry_is_reported() {
    let dir = tempfile::tempdir().expect("temporary directory");
    fill(dir.path(), 5).await;
    let log = custos_rocksdb::DB::open_default(dir.path().join("log")).expect("open");
    let last =
        log.iterator(custos_rocksdb::IteratorMode::End).next().expect("entries").expect("read");
    log.put(&last.0, b"\xff\xff\xff").expect("write");
    drop(log);
    let error = open_error(options(dir.path())).await;
    assert!(error.to_string().contains("damaged log entry"), "{error}");
    // The failed attempt has released the lock.
    let again = open_error(options(dir.path())).await;
    assert!(!matches!(again, OpenError::InUse { .. }), "{again}");
}

#[tokio::test]
async fn a_missing_log_entry_is_reported() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let image = filled_and_killed(dir.path(), 5).await;
    let log = custos_rocksdb::DB::open_default(image.path().join("log")).expect("open");
    let keys: Vec<_> = log
        .iterator(custos_rocksdb::IteratorMode::Start)
        .map(|pair| pair.expect("read").0)
        .filter(|key| key[0] == 1)
        .collect();
    log.delete(&keys[keys.len() / 2]).expect("delete");
    drop(log);
    let error = open_error(options(image.path())).await;
    assert!(error.to_string().contains("is missing"), "{error}");
}

#[tokio::test]
async fn dropping_a_store_closes_it() {
    let dir = tempfile::tempdir().expect("temporary directory");
    drop(open_begun(dir.path()).await);
    // The tasks end one by one while the loop yields to them.
    let mut attempts = 0;
    let store = loop {
        match RaftStore::open(options(dir.path())).await {
            Ok(store) => break store,
            Err(OpenError::InUse { .. }) if attempts < 100_000 => attempts += 1,
            Err(error) => panic!("after {attempts} attempts: {error}"),
        }
    };
    assert_eq!(log_size(&store).await, 1);
    store.shutdown().await;
}
