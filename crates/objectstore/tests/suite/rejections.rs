//! Failures of the service or its configuration: errors name the cause, and the store recovers.

use std::time::Duration;

use custos_core::{ErrorKind, Fullness};
use custos_objectstore::{OpenError, OpenMode, S3Credentials, S3Options, S3Store};
use custos_ports::fakes::conformance::{AUTHORIZATION, assert_whole, key, shard};
use custos_ports::{ShardError, ShardStore};

use crate::proxy::{Fault, Proxy};
use crate::server::{ACCESS_KEY, SECRET_KEY, Server};
use crate::support::{ID, behind_proxy, create, options};

async fn open_error(options: S3Options) -> OpenError {
    S3Store::open(options).await.expect_err("rejected")
}

fn keys(access: &str, secret: &str) -> S3Credentials {
    S3Credentials::Keys {
        access_key_id: access.to_owned(),
        secret_access_key: secret.to_owned(),
        session_token: None,
    }
}

/// Errors of every operation on an existing shard 1.
async fn errors(store: &S3Store) -> Vec<ShardError> {
    let errors = [
        store.write(shard(2, 100)).await.err(),
        store.read(&key(1), None).await.err(),
        store.verify(&key(1)).await.err(),
        store.list_all(None, None, 10).await.err(),
        store.remove(&[key(1)], AUTHORIZATION).await.err(),
    ];
    errors.into_iter().map(|error| error.expect("rejected")).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_credentials_buckets_and_endpoints_are_named() {
    type Change = fn(&mut S3Options);
    let server = Server::start().await;
    let changes: [(&str, Change); 3] = [
        ("rejects the credentials", |options| options.credentials = keys("nobody", SECRET_KEY)),
        ("rejects the credentials", |options| options.credentials = keys(ACCESS_KEY, "hidden")),
        ("bucket nowhere at http://127.0.0.1", |options| options.bucket = "nowhere".to_owned()),
    ];
    for (part, change) in changes {
        let mut options = options(&server.endpoint(), OpenMode::Create { id: ID });
        change(&mut options);
        let text = open_error(options).await.to_string();
        assert!(text.contains(part), "{text}");
        assert!(!text.contains("hidden"), "the secret leaks: {text}");
    }
    let error = open_error(options("http://127.0.0.1:9", OpenMode::Existing)).await;
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    assert!(error.to_string().contains("cannot connect to bucket footage at"), "{error}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_configuration_error_takes_the_disk_offline_until_it_is_fixed() {
    let (store, proxy, _server) = behind_proxy().await;
    proxy.set(Fault::Error { status: 403, code: "RequestTimeTooSkewed" });
    let outcome = store.write(shard(1, 100)).await;
    let Err(ShardError::Offline { reason, .. }) = outcome else { panic!("{outcome:?}") };
    assert!(reason.contains("synchronize the clocks"), "{reason}");
    assert!(store.status().await.offline.is_some());
    proxy.set(Fault::None);
    assert_eq!(store.status().await.offline, None, "the status probes the bucket");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_overloaded_service_makes_the_disk_suspect_until_it_recovers() {
    let (store, proxy, _server) = behind_proxy().await;
    let write = shard(1, 100_000);
    store.write(write.clone()).await.expect("written");
    proxy.set(Fault::Error { status: 503, code: "SlowDown" });
    let before = proxy.requests();
    for error in errors(&store).await {
        assert!(matches!(error, ShardError::Overloaded { .. }), "{error:?}");
        assert_eq!(error.kind(), ErrorKind::Exhausted);
        assert!(error.to_string().contains("retry later"), "{error}");
    }
    assert!(proxy.requests() - before <= 10, "more than two attempts for each of five operations");
    let suspect = store.status().await.suspect.expect("suspect").to_string();
    assert!(suspect.contains("5 consecutive failures"), "{suspect}");

    proxy.set(Fault::None);
    assert_whole(&store, &write).await;
    store.write(shard(2, 100)).await.expect("written");
    let status = store.status().await;
    assert_eq!((status.suspect, status.io_errors), (None, 5));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_404_page_of_a_proxy_does_not_mean_that_a_shard_is_missing() {
    let (store, proxy, _server) = behind_proxy().await;
    let write = shard(1, 100);
    store.write(write.clone()).await.expect("written");
    proxy.set(Fault::HtmlPage);
    for error in errors(&store).await {
        let ShardError::Offline { reason, .. } = &error else { panic!("{error:?}") };
        assert!(reason.contains("check the endpoint"), "{reason}");
    }
    for mode in [OpenMode::Existing, OpenMode::Create { id: ID }] {
        let text = open_error(options(&proxy.endpoint, mode)).await.to_string();
        assert!(text.contains("check the endpoint"), "{text}");
    }
    proxy.set(Fault::None);
    assert_whole(&store, &write).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_without_space_is_full_until_a_write_succeeds() {
    let (store, proxy, _server) = behind_proxy().await;
    proxy.set(Fault::Error { status: 507, code: "InsufficientStorage" });
    let outcome = store.write(shard(1, 100)).await;
    assert!(matches!(outcome, Err(ShardError::Full { .. })), "{outcome:?}");
    assert_eq!(store.status().await.fullness, Fullness::Full);
    proxy.set(Fault::None);
    store.write(shard(1, 100)).await.expect("written");
    assert_eq!(store.status().await.fullness, Fullness::Normal);
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_to_an_unresponsive_service_end_at_the_deadline() {
    let server = Server::start().await;
    let proxy = Proxy::before(&server.address).await;
    drop(create(&proxy.endpoint).await);
    let mut options = options(&proxy.endpoint, OpenMode::Existing);
    options.deadlines.attempt = Duration::from_millis(300);
    options.deadlines.operation = Duration::from_millis(500);
    let store = S3Store::open(options).await.expect("opened");
    proxy.set(Fault::NeverRespond);
    let outcome = store.read(&key(1), None).await;
    let Err(ShardError::Io { reason, .. }) = outcome else { panic!("{outcome:?}") };
    assert!(reason.contains("did not answer in time"), "{reason}");
    assert!(store.write(shard(1, 100)).await.is_err());
    proxy.set(Fault::None);
    let mut outcome = store.read(&key(1), None).await;
    // A machine under load can miss these deadlines too.
    for _ in 0..100 {
        if let Err(ShardError::Io { .. }) = outcome {
            outcome = store.read(&key(1), None).await;
        }
    }
    assert!(matches!(outcome, Err(ShardError::NotFound { .. })), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_options_are_rejected_by_name() {
    type Change = fn(&mut S3Options);
    let changes: [(&str, Change); 6] = [
        ("bucket", |options| options.bucket.clear()),
        ("region", |options| options.region.clear()),
        ("endpoint", |options| options.endpoint = Some("s3.example:9000".to_owned())),
        ("prefix", |options| options.prefix = "a/../b".to_owned()),
        ("attempts_max", |options| options.attempts_max = 0),
        ("operations_in_flight_max", |options| options.operations_in_flight_max = 0),
    ];
    for (name, change) in changes {
        let mut options = options("http://127.0.0.1:9", OpenMode::Existing);
        change(&mut options);
        let error = open_error(options).await;
        assert!(matches!(error, OpenError::Option { option, .. } if option == name), "{error:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closed_store_is_offline() {
    let server = Server::start().await;
    let store = create(&server.endpoint()).await;
    store.close().await;
    store.close().await;
    let outcome = store.read(&key(1), None).await;
    assert!(matches!(outcome, Err(ShardError::Offline { .. })), "{outcome:?}");
    assert_eq!(store.status().await.offline.as_deref(), Some("closed"));
}
