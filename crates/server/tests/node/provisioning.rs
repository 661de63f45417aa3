//! A server with the keys and certificates that Custos creates, from its start to its stop.

use std::{
    fs,
    path::Path,
    process::Command,
    time::{Duration, SystemTime},
};

use custos_authority::{Directory, Subject};
use custos_core::{NodeRole, Role, Timestamp};
use custos_gateway_client::{Client, ClientConfig, ClientError};

use crate::{
    node::{DEADLINE, Node, check_rejected, custosd, free_address},
    observability::get,
};

const CONFIG: &str = r#"
roles = ["ledger", "storage", "gateway"]
data_dir = "data"
development = true
listen = "${LISTEN}"
metrics = "${METRICS}"
shutdown_delay_seconds = 300
profile = "2+1"
expect_nodes = "${NODES:-1}"
disks = ["a", "b", "c"]
key_file = "kek"
backup_key_file = "backup-key"
tls = { ca = "k/ca.pem", certificate = "k/local.pem", key = "k/local.key.pem" }
"#;

fn command(dir: &Path, line: &str) -> Command {
    let mut command = custosd(line.split(' '));
    command.current_dir(dir);
    command
}

#[allow(clippy::disallowed_methods, reason = "an authority dates its certificates")]
fn provision(dir: &Path, listen: &str) {
    for line in ["key new kek", "key new backup-key --kind backup"] {
        assert!(command(dir, line).status().expect("starts").success(), "{line}");
    }
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).expect("after 1970");
    let ca =
        Directory { path: &dir.join("k"), now: Timestamp::from_millis(now.as_millis() as i64) };
    let node = Subject::Node { roles: NodeRole::ALL.to_vec(), hosts: vec!["127.0.0.1".to_owned()] };
    ca.init().and_then(|_| ca.issue("local", node, 1)).expect("issued");
    ca.issue("me", Subject::Client(Role::Developer), 1).expect("issued");
    ca.configure("me", &format!("https://{listen}")).expect("written");
}

#[test]
fn no_command_replaces_a_key_by_mistake() {
    let dir = tempfile::tempdir().expect("tempdir");
    provision(dir.path(), "localhost:7400");
    let key = || fs::read(dir.path().join("kek")).expect("exists");
    let before = key();
    check_rejected(command(dir.path(), "key new kek"), 2, &["already exists"]);
    assert_eq!(key(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_waits_for_a_starting_server_and_is_served_by_a_stopping_one() {
    let dir = tempfile::tempdir().expect("tempdir");
    let (dir, listen, metrics) = (dir.path(), free_address(), free_address());
    provision(dir, &listen);
    fs::write(dir.join("config"), CONFIG).expect("written");
    let config = ClientConfig::load(&dir.join("k/me.toml")).expect("valid");
    let call = async |time| Client::connect(&config)?.connect_for(time).cluster_status().await;
    assert!(matches!(call(Duration::ZERO).await, Err(ClientError::Connect { .. })));

    let mut run = command(dir, "run --config config");
    run.env("LISTEN", &listen).env("METRICS", &metrics);
    let node = Node::spawn(run, &dir.join("log"));
    call(DEADLINE).await.expect("the client connects again");
    let probe = async |expected: &str| {
        while !get(&metrics, "/readyz").ends_with(expected) {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(DEADLINE, probe("ok\n")).await.expect("ready");
    node.terminate();
    tokio::time::timeout(DEADLINE, probe("stopping\n")).await.expect("not ready");
    assert!(get(&metrics, "/readyz").starts_with("HTTP/1.1 503"));
    assert!(get(&metrics, "/livez").starts_with("HTTP/1.1 200"));
    call(Duration::ZERO).await.expect("a new connection during the delay");
}
