//! A server with the keys and certificates that `custosd` creates, from its start to its stop.

use std::{fs, path::Path, process::Command, time::Duration};

use custos_client::{Client, ClientConfig, ClientError};

use crate::{
    node::{DEADLINE, Node, check_rejected, custosd, free_address},
    observability::get,
};

const CONFIG: &str = r#"
roles = ["ledger", "storage", "gateway"]
data_dir = "data"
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

fn provision(dir: &Path, listen: &str) {
    for line in [
        "key new kek",
        "key new backup-key --kind backup",
        "certificate authority --dir k",
        "certificate node local --dir k --role ledger,storage,gateway --host 127.0.0.1",
        &format!("certificate client me --dir k --role developer --endpoint https://{listen}"),
    ] {
        assert!(command(dir, line).status().expect("starts").success(), "{line}");
    }
}

#[test]
fn no_command_replaces_a_key_by_mistake() {
    let dir = tempfile::tempdir().expect("tempdir");
    provision(dir.path(), "localhost:7400");
    let keys = || {
        ["kek", "k/ca.key.pem", "k/me.key.pem"].map(|it| fs::read(dir.path().join(it)).expect(it))
    };
    let before = keys();
    for (line, message) in [
        ("key new kek", "already exists"),
        ("certificate authority --dir k", "already exists"),
        ("certificate node me --dir k --role storage", "--renew"),
        ("certificate node ca --dir k --role storage --renew", "NAME is"),
        ("certificate node ca.key --dir k --role storage --renew", "NAME is"),
        ("certificate node a --dir none --role storage", "check --dir"),
        ("certificate node a --dir k --role storage --host a:1", "without a port"),
        ("certificate client ./ca --dir k --role auditor --endpoint https://a:1", "NAME is"),
        ("certificate client a --dir k --role system --endpoint https://a:1", "--role"),
    ] {
        check_rejected(command(dir.path(), line), 2, &[message]);
    }
    assert_eq!(keys(), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_client_waits_for_a_starting_server_and_is_served_by_a_stopping_one() {
    let dir = tempfile::tempdir().expect("tempdir");
    let (dir, listen, metrics) = (dir.path(), free_address(), free_address());
    provision(dir, &listen);
    // The renewed certificate keeps its host, and comes from the second of two authorities.
    let succeeds = |line| command(dir, line).status().expect("starts").success();
    let renew = "certificate node local --dir k --role ledger,storage,gateway --renew";
    assert!(succeeds("certificate authority --dir next"));
    fs::rename(dir.join("next/ca.key.pem"), dir.join("k/ca.key.pem")).expect("moved");
    check_rejected(command(dir, renew), 2, &["no certificate for ca.key.pem"]);
    let both = ["k/ca.pem", "next/ca.pem"].map(|it| fs::read(dir.join(it)).expect(it));
    fs::write(dir.join("k/ca.pem"), both.concat()).expect("written");
    assert!(succeeds(renew));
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
