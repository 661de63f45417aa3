//! The Raft port of the ledger rejects invalid clients, and they do not affect the group.

use std::io::{self, Read, Write};

use custos_tests::{
    Authority, ClientConfig, Content, HTTP2_HELLO, LedgerGroup, Scratch, SeededRandom,
    plain_stream, tls_stream,
};

const GARBAGE_BYTES: usize = 1 << 20;
/// Clients that connect and then neither read nor write.
const SILENT_CLIENTS: usize = 100;

#[test]
fn i6_invalid_and_silent_clients_of_the_raft_port_do_not_cause_an_election() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("strangers");
    let group = LedgerGroup::start(&scratch, 3);
    let leader = group.leader();
    let raft = group.raft_address(leader);
    let issue = |authority: &Authority| authority.issue_node("stranger", &["ledger"], raft.ip());
    let member = ClientConfig::new(raft, &issue(&group.authority));
    let foreign = issue(&Authority::new(&scratch.folder("foreign")));
    let foreign = ClientConfig::new(raft, &foreign);
    let garbage = std::iter::repeat_with(|| random.next_u64().to_le_bytes()).flatten();
    let garbage: Vec<u8> = garbage.take(GARBAGE_BYTES).collect();

    for request in [&garbage[..], HTTP2_HELLO] {
        expect_rejected("plain text", &mut plain_stream(&member), request);
        expect_rejected("no certificate", &mut tls_stream(&member, None), request);
        expect_rejected("another authority", &mut tls_stream(&member, Some(&foreign)), request);
    }
    expect_rejected("garbage of a member", &mut tls_stream(&member, Some(&member)), &garbage);

    let silent = (0..SILENT_CLIENTS).map(|_| {
        let mut stream = tls_stream(&member, Some(&member));
        // The server can reject the connection, because their number is limited.
        let _ = stream.write_all(HTTP2_HELLO).and_then(|()| stream.flush());
        stream
    });
    let silent: Vec<_> = silent.collect();
    let file = scratch.source_file("meanwhile.bin", Content { seed: 1, size: 50_000 });
    let id = group.cli.put(&file).evidence_id;
    assert_eq!(group.leader(), leader, "the leader has changed");
    drop(silent);
    group.cli.run(["log", "show", &id]).expect_exit(0);
    for member in &group.members {
        let log = member.daemon.log();
        assert!(!log.contains("panicked"), "{}:\n{log}", member.config.name);
    }
}

/// Checks that the server closes the connection, after at most an alert or an error frame.
fn expect_rejected(client: &str, stream: &mut (impl Read + Write), request: &[u8]) {
    let mut response = Vec::new();
    let closed = stream
        .write_all(request)
        .and_then(|()| stream.flush())
        .and_then(|()| stream.read_to_end(&mut response));
    if let Err(error) = closed {
        let timeouts = [io::ErrorKind::WouldBlock, io::ErrorKind::TimedOut];
        assert!(!timeouts.contains(&error.kind()), "{client}: the connection is open: {error}");
    }
    assert!(response.len() < 4096, "{client} received {} bytes", response.len());
}
