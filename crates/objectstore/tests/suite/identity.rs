//! The identity of a disk: creation, recognition, and conflicts between processes.

use std::fs;

use custos_core::{DiskGeneration, DiskId, RunId};
use custos_objectstore::{OpenError, OpenMode, S3Store};
use custos_ports::fakes::conformance::{AUTHORIZATION, assert_whole, key, shard};
use custos_ports::{ShardError, ShardKey, ShardStore};

use crate::proxy::{Fault, Proxy};
use crate::server::Server;
use crate::support::{ID, PREFIX, behind_proxy, create, object, options};

const IDENTITY: &str = "custos/disk-7/custos-disk.json";
const RUNS: [RunId; 3] =
    [RunId::from_bytes([1; 16]), RunId::from_bytes([2; 16]), RunId::from_bytes([3; 16])];

async fn open(server: &Server) -> Result<S3Store, OpenError> {
    S3Store::open(options(&server.endpoint(), OpenMode::Existing)).await
}

/// Replaces text in the stored identity.
fn edit_identity(server: &Server, from: &str, to: &str) {
    let identity = fs::read_to_string(server.file(IDENTITY)).expect("read");
    assert!(identity.contains(from), "{identity}");
    fs::write(server.file(IDENTITY), identity.replace(from, to)).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_is_created_once_and_then_recognized() {
    let server = Server::start().await;
    let outcome = open(&server).await;
    assert!(matches!(outcome, Err(OpenError::NoIdentity { .. })), "{outcome:?}");
    let store = create(&server.endpoint()).await;
    assert_eq!((store.id(), store.generation()), (ID, DiskGeneration(0)));
    assert_eq!(store.name(), format!("cold 1 (bucket footage, prefix {PREFIX}/)"));
    store.write(shard(1, 5_000)).await.expect("written");
    drop(store);

    let outcome = S3Store::open(options(&server.endpoint(), OpenMode::Create { id: ID })).await;
    assert!(matches!(outcome, Err(OpenError::Exists { found: ID, .. })), "{outcome:?}");
    let mut other = options(&server.endpoint(), OpenMode::Existing);
    other.expected_id = Some(DiskId::from_bytes([1; 16]));
    let outcome = S3Store::open(other).await;
    assert!(matches!(outcome, Err(OpenError::WrongIdentity { found: ID, .. })), "{outcome:?}");

    let store = open(&server).await.expect("opened");
    assert_whole(&store, &shard(1, 5_000)).await;
    let status = store.status().await;
    assert_eq!((status.shards, status.payload_bytes), (1, 5_000));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_disk_is_not_created_over_objects_without_an_identity() {
    let server = Server::start().await;
    create(&server.endpoint()).await.write(shard(1, 10)).await.expect("written");
    fs::remove_file(server.file(IDENTITY)).expect("removed");
    let outcome = S3Store::open(options(&server.endpoint(), OpenMode::Create { id: ID })).await;
    assert!(matches!(outcome, Err(OpenError::Orphaned { .. })), "{outcome:?}");
    assert!(!server.file(IDENTITY).exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn newer_and_damaged_identities_are_rejected() {
    let server = Server::start().await;
    drop(create(&server.endpoint()).await);
    fs::write(server.file(IDENTITY), r#"{"format":"custos-disk","version":9}"#).expect("written");
    let outcome = open(&server).await;
    assert!(
        matches!(outcome, Err(OpenError::NewerFormat { found: 9, supported: 1, .. })),
        "{outcome:?}"
    );
    for damaged in ["", "{", r#"{"format":"x","version":1}"#] {
        fs::write(server.file(IDENTITY), damaged).expect("written");
        let outcome = open(&server).await;
        assert!(matches!(outcome, Err(OpenError::BadIdentity { .. })), "{damaged}: {outcome:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_remains_in_the_bucket_until_it_is_finished() {
    let server = Server::start().await;
    let store = create(&server.endpoint()).await;
    let claim = store.begin_opening(RUNS[0]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(1), RUNS[0]));
    assert_eq!(store.generation(), DiskGeneration(0));
    drop(store);

    let store = open(&server).await.expect("opened");
    let claim = store.begin_opening(RUNS[1]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(1), RUNS[0]), "the earlier claim is returned");
    for _ in 0..2 {
        assert_eq!(store.finish_opening().await.expect("finished"), DiskGeneration(1));
    }
    drop(store);

    let store = open(&server).await.expect("opened");
    assert_eq!(store.generation(), DiskGeneration(1));
    let claim = store.begin_opening(RUNS[1]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(2), RUNS[1]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_process_cannot_take_over_a_disk_in_service() {
    let server = Server::start().await;
    let first = create(&server.endpoint()).await;
    let second = open(&server).await.expect("opened");
    first.begin_opening(RUNS[0]).await.expect("begun");
    first.finish_opening().await.expect("finished");
    let error = second.begin_opening(RUNS[1]).await.expect_err("rejected");
    assert!(matches!(error, OpenError::Taken { .. }), "{error}");
    assert!(error.to_string().contains(&format!("disk {ID} of generation 1")), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_slower_of_two_concurrent_claims_is_rejected() {
    let server = Server::start().await;
    let proxy = Proxy::before(&server.address).await;
    let first = create(&server.endpoint()).await;
    let second = S3Store::open(options(&proxy.endpoint, OpenMode::Existing)).await.expect("opened");
    // The second process has read the identity, and the proxy delays its claim.
    proxy.set(Fault::HoldUploads);
    let slower = tokio::spawn(async move { second.begin_opening(RUNS[1]).await });
    proxy.held(1).await;
    let claim = first.begin_opening(RUNS[0]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(1), RUNS[0]));
    proxy.set(Fault::None);
    let error = slower.await.expect("ended").expect_err("rejected");
    assert!(matches!(error, OpenError::Taken { .. }), "{error}");
    assert!(error.to_string().contains("claimed as generation 1"), "{error}");
    drop(first);

    let store = open(&server).await.expect("opened");
    let claim = store.begin_opening(RUNS[2]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(1), RUNS[0]), "the first claim is still stored");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_that_the_ledger_rejected_does_not_block_the_disk() {
    let server = Server::start().await;
    let first = create(&server.endpoint()).await;
    first.begin_opening(RUNS[0]).await.expect("begun");
    // A service without conditional writes lets a second claim overwrite the first.
    edit_identity(&server, &RUNS[0].to_string(), &RUNS[1].to_string());
    // The ledger has accepted the first claim.
    assert_eq!(first.finish_opening().await.expect("finished"), DiskGeneration(1));
    let next = open(&server).await.expect("opened");
    let claim = next.begin_opening(RUNS[1]).await.expect("begun");
    assert_eq!(claim, (DiskGeneration(2), RUNS[1]));
    let error = first.begin_opening(RUNS[0]).await.expect_err("rejected");
    assert!(matches!(error, OpenError::Taken { .. }), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn shards_copied_from_another_disk_are_corrupt() {
    let server = Server::start().await;
    let store = create(&server.endpoint()).await;
    store.write(shard(1, 10)).await.expect("written");
    edit_identity(&server, &ID.to_string(), &DiskId::from_bytes([2; 16]).to_string());
    let store = open(&server).await.expect("opened");
    let error = store.verify(&shard(1, 10).key).await.expect_err("rejected");
    assert!(error.to_string().contains(&format!("belongs to disk {ID}")), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn i1_each_operation_notices_that_the_bucket_is_no_longer_the_disk() {
    let server = Server::start().await;
    let store = create(&server.endpoint()).await;
    let ShardKey { placement_group, evidence_id, chunk, .. } = key(1);
    let own = fs::read_to_string(server.file(IDENTITY)).expect("read");
    let other = own.replace(&ID.to_string(), &DiskId::from_bytes([2; 16]).to_string());
    for (identity, cause) in
        [(None, "is missing"), (Some(&*other), "belongs to disk"), (Some("{"), "is not valid")]
    {
        for operation in 0..8 {
            match identity {
                Some(text) => fs::write(server.file(IDENTITY), text).expect("written"),
                None => fs::remove_file(server.file(IDENTITY)).expect("removed"),
            }
            let error = match operation {
                0 => store.write(shard(1, 10)).await.err(),
                1 => store.remove(&[key(1)], AUTHORIZATION).await.err(),
                2 => store.read(&key(1), None).await.err(),
                3 => store.list(placement_group, evidence_id, None, 10).await.err(),
                4 => store.list_chunk(placement_group, evidence_id, chunk).await.err(),
                5 => store.list_all(None, None, 10).await.err(),
                6 => store.is_listed(&key(1)).await.err(),
                _ => store.quarantine(1).await.err(),
            };
            assert!(matches!(error, Some(ShardError::Offline { .. })), "{operation}: {error:?}");
            let reason = store.status().await.offline.expect("out of service");
            assert!(reason.contains(IDENTITY) && reason.contains(cause), "{reason}");
            fs::write(server.file(IDENTITY), &own).expect("written");
            store.check_in_place().await.expect("it is back");
            assert_eq!(store.status().await.offline, None);
        }
    }
    assert!(!server.file(&object(&key(1))).exists());
}

#[tokio::test(flavor = "multi_thread")]
async fn i1_a_shard_does_not_count_if_the_bucket_is_replaced_during_its_write() {
    let (store, proxy, server) = behind_proxy().await;
    proxy.set(Fault::HoldUploads);
    let replace = async {
        proxy.held(1).await;
        fs::remove_file(server.file(IDENTITY)).expect("removed");
        proxy.set(Fault::None);
    };
    let (written, ()) = tokio::join!(store.write(shard(1, 10)), replace);
    assert!(server.file(&object(&key(1))).exists());
    for outcome in [written, store.verify(&key(1)).await] {
        assert!(matches!(outcome, Err(ShardError::Offline { .. })), "{outcome:?}");
    }
}
