//! Clients and servers accept only certificates of the cluster's authority.

use std::{
    fs,
    io::{self, Read, Write},
    time::Duration,
};

use custos_tests::{
    Authority, Cli, ClientConfig, Content, DaemonConfig, DevCluster, DevOptions, HTTP2_HELLO, Role,
    Scratch, free_address, plain_stream, put_args, tls_stream, wait_until,
};

/// Type of a SETTINGS frame, the first frame of an HTTP/2 server.
const SETTINGS: u8 = 4;

#[test]
fn only_certificates_of_the_same_authority_are_accepted() {
    let scratch = Scratch::new("tls");
    let cluster = DevCluster::start(&scratch);
    let other_cluster = DevCluster::start_with(DevOptions {
        data_dir: scratch.path().join("other"),
        log: scratch.path().join("other.log"),
        ..DevOptions::new(&scratch)
    });
    let own = ClientConfig::read(&cluster.client_toml());
    let other = ClientConfig::read(&other_cluster.client_toml());
    assert!(is_served(&mut tls_stream(&own, Some(&own))), "the developer is served");
    assert!(!is_served(&mut plain_stream(&own)), "a client without TLS is served");
    assert!(!is_served(&mut tls_stream(&own, None)), "a client without certificate is served");
    let is_other_served = is_served(&mut tls_stream(&own, Some(&other)));
    assert!(!is_other_served, "a certificate of another authority is accepted");

    let client = |name: &str, config: ClientConfig| {
        let path = scratch.path().join(name);
        config.write(&path);
        Cli::new(path, scratch.path()).within(Duration::from_secs(60))
    };
    let ClientConfig { certificate, key, .. } = other.clone();
    let stranger = client("stranger.toml", ClientConfig { certificate, key, ..own.clone() });
    let run = stranger.run(["ls", "--json"]);
    run.expect_exit_in(&[3, 6]);
    assert!(run.stdout.is_empty(), "evidence was listed");

    // A client that trusts another authority must not retry, because that cannot help.
    let deceived = client("deceived.toml", ClientConfig { ca: other.ca, ..own.clone() });
    let file = scratch.source_file("source.bin", Content { seed: 1, size: 1000 });
    let run = deceived.run(put_args(&file.path, &[]));
    run.expect_exit(3).expect_message(&["certificate", "no trusted connection"]);
    deceived.run(["ls"]).expect_exit(3).expect_message(&["certificate"]);

    expect_explained_wait(&scratch, &own);
    cluster.cli().expect_working(&[], &scratch);
}

/// Starts a storage node with a certificate of another authority, and checks its log.
fn expect_explained_wait(scratch: &Scratch, own: &ClientConfig) {
    let (dir, listen) = (scratch.folder("s0"), free_address());
    let other = Authority::new(&scratch.folder("other-tls"));
    let config = DaemonConfig {
        name: "s0".to_owned(),
        listen,
        metrics: free_address(),
        namespace: None,
        tls: other.issue_node("s0", &["storage"], listen.ip()),
        role: Role::Storage { ledger: own.server(), disks: vec![dir.join("d0")], bucket: None },
        dir,
    };
    let _waiting = config.prepare().spawn();
    let message = ["WARN", "waiting for the ledger at", "invalid peer certificate"];
    wait_until("the message", Duration::from_secs(60), || {
        let log = fs::read_to_string(config.log()).unwrap_or_default();
        log.lines().any(|line| message.iter().all(|text| line.contains(text)))
    });
}

/// Returns whether the server responds with SETTINGS. An alert, a reset and the end of the
/// connection are rejections. A timeout is an error.
fn is_served(stream: &mut (impl Read + Write)) -> bool {
    let mut frame_head = [0; 9];
    let response = stream
        .write_all(HTTP2_HELLO)
        .and_then(|()| stream.flush())
        .and_then(|()| stream.read_exact(&mut frame_head));
    if let Err(error) = response {
        let timeouts = [io::ErrorKind::WouldBlock, io::ErrorKind::TimedOut];
        assert!(!timeouts.contains(&error.kind()), "no response in time");
        return false;
    }
    frame_head[3] == SETTINGS
}
