//! The conformance suite of all shard stores, run on buckets.

use std::sync::Arc;

use custos_objectstore::{Addressing, OpenMode, S3Credentials, S3Store};
use custos_ports::fakes::conformance::check;

use crate::proxy::Fault;
use crate::server::Server;
use crate::support::{ID, behind_proxy, create, options};

async fn check_local_bucket() {
    let server = Server::start().await;
    check(Arc::new(create(&server.endpoint()).await)).await;
    assert_eq!(server.upload_leftovers(), Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_without_checksums_conforms() {
    let (store, proxy, _server) = behind_proxy().await;
    proxy.set(Fault::HideChecksums);
    check(Arc::new(store)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_without_a_prefix_conforms() {
    let server = Server::start().await;
    let mut options = options(&server.endpoint(), OpenMode::Create { id: ID });
    options.prefix = String::new();
    check(Arc::new(S3Store::open(options).await.expect("created"))).await;
}

/// Tests another S3 implementation, which `CUSTOS_TEST_S3_ENDPOINT`, `…_BUCKET`, `…_ACCESS_KEY` and
/// `…_SECRET_KEY` name. `…_REGION` and `…_ADDRESSING=host` are optional. Without the keys, the
/// default credentials of the AWS SDK apply. Without an endpoint, it tests a local server.
#[tokio::test(flavor = "multi_thread")]
async fn the_bucket_named_by_the_environment_or_a_local_one_conforms() {
    let variable = |name: &str| std::env::var(format!("CUSTOS_TEST_S3_{name}")).ok();
    let Some(endpoint) = variable("ENDPOINT") else { return check_local_bucket().await };
    let must = |name: &str| variable(name).unwrap_or_else(|| panic!("CUSTOS_TEST_S3_{name}"));
    let mut options = options(&endpoint, OpenMode::Create { id: ID });
    options.bucket = must("BUCKET");
    options.credentials = match variable("ACCESS_KEY") {
        Some(access_key_id) => S3Credentials::Keys {
            access_key_id,
            secret_access_key: must("SECRET_KEY"),
            session_token: None,
        },
        None => S3Credentials::UsualChain,
    };
    options.region = variable("REGION").unwrap_or_else(|| "us-east-1".to_owned());
    if variable("ADDRESSING").is_some_and(|addressing| addressing == "host") {
        options.addressing = Addressing::Host;
    }
    options.prefix = format!("custos-test/{}", std::process::id());
    check(Arc::new(S3Store::open(options).await.expect("created"))).await;
}
