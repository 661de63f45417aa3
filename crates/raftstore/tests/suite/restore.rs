//! Backup and restore of a ledger.

use std::{fs, path::Path};

use custos_core::{LedgerMemberId, RaftVote};
use custos_ledger::{Query, QueryResponse};
use custos_ports::Ledger;
use custos_raftstore::{
    ExportedFile, LedgerExport, OpenError, Options, RaftStore, RaftStoreHandle, RestoreDraft,
};

use crate::support::{has_upload, log_size, open_begun, open_upload, options};

fn copy_to(export: &LedgerExport, draft: &RestoreDraft) {
    for ExportedFile { name, bytes, path } in &export.files {
        let copied = fs::copy(path, draft.files_dir().join(name)).expect("copied");
        assert_eq!(copied, *bytes);
    }
}

async fn restored(export: &LedgerExport, dir: &Path, node: LedgerMemberId) -> RaftStoreHandle {
    let draft = RestoreDraft::begin(dir).expect("an empty directory");
    copy_to(export, &draft);
    let state = draft.open().expect("opened");
    assert_eq!(state.position(), export.position);
    assert_eq!(*state.checkpoint(), export.checkpoint);
    state.give_to(node).expect("restored");
    RaftStore::open(Options { node_id: node, ..options(dir) }).await.expect("opened")
}

async fn checkpoint(store: &RaftStoreHandle) -> custos_core::Checkpoint {
    match store.query(Query::Checkpoint).await {
        Ok(QueryResponse::Checkpoint(checkpoint)) => checkpoint,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn a_copy_includes_what_was_acknowledged_before_it() {
    let home = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(&home.path().join("old")).await;
    for number in 0..30 {
        store.submit(open_upload(number)).await.expect("it opens");
    }
    let export = store.export().await.expect("a copy");
    assert_eq!(export.by, LedgerMemberId(1));
    assert_eq!(export.checkpoint, checkpoint(&store).await);
    store.submit(open_upload(99)).await.expect("the store continues");
    let term = store.status().expect("running").report.term;

    let dir = home.path().join("new");
    let node = LedgerMemberId(7);
    let copy = restored(&export, &dir, node).await;
    assert_eq!(checkpoint(&copy).await, export.checkpoint);
    assert!(has_upload(&copy, 29).await && !has_upload(&copy, 99).await);
    let status = copy.status().expect("running");
    assert!(status.report.term > term, "{status:?}");
    assert!(status.report.last_log > Some(export.position.index), "{status:?}");
    let members = copy.members().await.expect("itself");
    assert_eq!(
        members.iter().map(|it| (it.id, it.vote)).collect::<Vec<_>>(),
        [(node, RaftVote::Voter)]
    );
    copy.submit(open_upload(50)).await.expect("it takes commands");
    copy.shutdown().await;

    // The directory can be opened and copied like any other.
    let again = RaftStore::open(Options { node_id: node, ..options(&dir) }).await.expect("again");
    assert!(has_upload(&again, 50).await && has_upload(&again, 0).await);
    assert_eq!(log_size(&again).await, 32);
    let second = again.export().await.expect("a copy of the copy");
    let third = restored(&second, &home.path().join("third"), LedgerMemberId(8)).await;
    assert!(has_upload(&third, 50).await);
    drop(second);
    third.shutdown().await;
    again.shutdown().await;
    let other = RaftStore::open(options(&dir)).await;
    assert!(matches!(other, Err(OpenError::WrongNode { .. })), "opened with the old node ID");
    drop(export);
    store.shutdown().await;
}

#[tokio::test]
async fn copies_share_table_files_and_are_deleted_on_drop() {
    let home = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(home.path()).await;
    let tables = |export: &LedgerExport| {
        let files = export.files.iter().filter(|file| file.name.ends_with(".sst"));
        files.map(|file| (file.name.clone(), file.bytes)).collect::<Vec<_>>()
    };
    store.submit(open_upload(1)).await.expect("it opens");
    let first = store.export().await.expect("a copy");
    store.submit(open_upload(2)).await.expect("it opens");
    let second = store.export().await.expect("a copy");
    let (before, after) = (tables(&first), tables(&second));
    assert!(!before.is_empty());
    assert!(before.iter().all(|file| after.contains(file)), "{before:?} {after:?}");
    assert!(after.len() > before.len());
    let dir = first.files[0].path.parent().expect("a directory").to_owned();
    assert!(dir.exists());
    drop(first);
    assert!(!dir.exists());
    drop(second);
    store.shutdown().await;
}

#[tokio::test]
async fn an_incomplete_or_damaged_copy_cannot_be_restored() {
    let home = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(&home.path().join("old")).await;
    store.submit(open_upload(1)).await.expect("it opens");
    let export = store.export().await.expect("a copy");
    let table = export.files.iter().find(|file| file.name.ends_with(".sst")).expect("a table");
    for damage in ["remove", "flip"] {
        let dir = home.path().join(damage);
        let draft = RestoreDraft::begin(&dir).expect("an empty directory");
        copy_to(&export, &draft);
        let path = draft.files_dir().join(&table.name);
        if damage == "remove" {
            fs::remove_file(&path).expect("removed");
        } else {
            let mut bytes = fs::read(&path).expect("read");
            bytes[10] ^= 1;
            fs::write(&path, bytes).expect("written");
        }
        assert!(draft.open().is_err(), "{damage}");
        assert!(RestoreDraft::begin(&dir).is_err(), "the directory is not empty");
    }
    drop(export);
    store.shutdown().await;
}
