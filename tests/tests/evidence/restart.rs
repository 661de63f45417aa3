//! Uploads resume after the server or the client has ended, and evidence survives restarts.

use std::{fs::File, io::Write, time::Duration};

use custos_tests::{
    Agency, Cli, Content, DevCluster, Scratch, SourceFile, number, put_args, text, wait_until,
};

const SIZE: u64 = 384 << 20;
/// Server or client are ended when the client has read this part of the file.
const READ_BEFORE: u64 = 256 << 20;
/// Most bytes that the client has read and the server has not acknowledged: flow control windows,
/// chunks that are being encoded and written, and what any program reads when it starts.
const UNACKNOWLEDGED_MAX: u64 = 96 << 20;

#[test]
fn i2_an_interrupted_upload_resumes_and_its_receipt_is_never_for_other_content() {
    let scratch = Scratch::new("resume");
    let mut cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let file = scratch.source_file("client.bin", Content { seed: 11, size: SIZE });
    let mut child = cli.spawn(put_args(&file.path, &[])).wait_until_read(READ_BEFORE);
    child.process.kill9();
    assert_eq!(cli.list_ids(), [""; 0], "an unsealed upload is not evidence");
    let receipt = cli.put(&file);
    let resumed_from = receipt.resumed_from;
    assert!(resumed_from >= READ_BEFORE - UNACKNOWLEDGED_MAX, "resumed at {resumed_from}");
    cli.expect_same(&file.path, &receipt.evidence_id);
    let again = cli.put(&file);
    assert_eq!((&again.evidence_id, again.log_index), (&receipt.evidence_id, receipt.log_index));

    let file = scratch.source_file("server.bin", Content { seed: 12, size: SIZE });
    let child = cli.spawn(put_args(&file.path, &[])).wait_until_read(READ_BEFORE);
    cluster.daemon.kill9();
    cluster.daemon.restart();
    let run = child.wait();
    let second = run.expect_receipt_of(&file).evidence_id;
    let read = run.bytes_read;
    println!("read {} MiB of a file of {} MiB", read >> 20, SIZE >> 20);
    assert!(read < SIZE + UNACKNOWLEDGED_MAX, "read {read} bytes: acknowledged bytes were resent");
    cli.expect_same(&file.path, &second);

    let file = scratch.source_file("clip.bin", Content { seed: 1, size: 70_000 });
    let third = cli.put(&file).evidence_id;
    expect_other_content_rejected(&cli, &file, &third);
    assert_eq!(cli.list_ids(), [receipt.evidence_id, second, third]);
}

/// Replaces the content of an uploaded file without changing its name, size and time, as if the
/// card of another camera was mounted at the same path.
fn expect_other_content_rejected(cli: &Cli, file: &SourceFile, evidence_id: &str) {
    let modified = file.path.metadata().and_then(|metadata| metadata.modified()).expect("a time");
    let mut bytes = file.content.bytes(0..file.content.size);
    bytes[12_345] ^= 1;
    let mut handle = File::options().write(true).open(&file.path).expect("opened");
    handle.write_all(&bytes).expect("written");
    handle.set_modified(modified).expect("changed");
    drop(handle);
    let run = cli.run(put_args(&file.path, &[]));
    run.expect_exit(5).expect_message(&["other content", evidence_id]);
    assert!(run.stdout.is_empty(), "a receipt was printed");
}

#[test]
fn r18_a_download_continues_after_a_crash_of_the_server_as_the_same_view() {
    let scratch = Scratch::new("resume-get");
    let mut cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    // More than fits into the buffers between a disk and a client that does not read.
    let file = scratch.source_file("source.bin", Content { seed: 21, size: 256 << 20 });
    let id = agency.officer.put(&file).evidence_id;
    let apply = ["grant", "apply", "--scope", "view", "--evidence", &id, "--purpose", "appeal"];
    let applied = agency.auditor.run_json(&apply);
    let grant = text(&applied, "id");
    let approve = ["grant", "approve", grant, "--reason", "party to the case", "--uses", "1"];
    agency.head.run_json(&approve);

    let views = || {
        let entries = agency.head.run_json_lines(&["log", "show", &id]);
        entries.iter().filter(|entry| entry["action"] == "viewed").count()
    };
    let download = agency.auditor.spawn_unread(["get", &id, "--grant", grant, "-o", "-"]);
    wait_until("the entry of the view", Duration::from_secs(60), || views() == 1);
    cluster.daemon.kill9();
    cluster.daemon.restart();
    let run = download.wait();
    run.expect_exit(0);
    assert!(run.stderr.contains("stream interrupted"), "not interrupted:\n{}", run.stderr);
    assert!(run.stdout == file.content.bytes(0..file.content.size), "wrong bytes were received");
    assert_eq!(views(), 1, "one viewing has one entry");
    assert_eq!(number(&agency.head.run_json(&["grant", "show", grant]), "uses"), 1);
}

#[test]
fn after_sigterm_the_server_exits_with_0_and_continues_with_the_same_data() {
    let scratch = Scratch::new("restart");
    let mut cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let before = scratch.source_file("before.bin", Content { seed: 1, size: 9 << 20 });
    let before_id = cli.put(&before).evidence_id;
    let origin = || cli.run_json(&["log", "checkpoint"])["origin"].clone();
    let origin_before = origin();
    for _ in 0..3 {
        assert_eq!(cluster.daemon.terminate().code(), Some(0));
        cluster.daemon.restart();
    }
    cli.expect_same(&before.path, &before_id);

    let during = scratch.source_file("during.bin", Content { seed: 3, size: 256 << 20 });
    let child = cli.spawn(put_args(&during.path, &[])).wait_until_read(24 << 20);
    assert_eq!(cluster.daemon.terminate().code(), Some(0));
    cluster.daemon.restart();
    let during_id = child.wait().expect_receipt_of(&during).evidence_id;
    cli.expect_same(&during.path, &during_id);
    cli.expect_working(&[&before_id, &during_id], &scratch);
    assert_eq!(origin(), origin_before, "the custody log is the same");
}
