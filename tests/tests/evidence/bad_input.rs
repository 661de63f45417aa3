//! Invalid input is rejected with a message and the right exit code, and changes nothing.

use std::{
    ffi::OsStr,
    fs::{self, File},
    io::Write,
    os::unix::ffi::OsStrExt,
    path::Path,
};

use custos_tests::{Cli, Content, DevCluster, FileDigests, Scratch, SourceFile, put_args};
use rustix::process::Signal;

const UNUSED_ID: &str = "01900000-0000-7000-8000-000000000000";

#[test]
fn invalid_arguments_are_rejected_and_change_nothing() {
    let scratch = Scratch::new("bad-input");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let file = scratch.source_file("source.bin", Content { seed: 1, size: 100_000 });
    let id = cli.put(&file).evidence_id;
    expect_download_errors(&cli, &scratch, &id);
    expect_descriptor_errors(&cli, &scratch, &file);

    scratch.folder("some-dir");
    for name in ["some-dir", "missing.mp4"] {
        let run = cli.run(put_args(&scratch.path().join(name), &[]));
        run.expect_exit(2).expect_message(&[name]);
        assert!(run.stdout.is_empty(), "a receipt was printed");
    }
    for args in [&["put", "--colour", "red", "f"][..], &["fetch"], &[], &["get"]] {
        cli.run(args).expect_exit(2).expect_message(&["Usage"]);
    }
    cli.run(["--help"]).expect_exit(0);
    cli.expect_working(&[&id], &scratch);
}

fn expect_download_errors(cli: &Cli, scratch: &Scratch, id: &str) {
    let output = scratch.folder("output");
    let existing = output.join("existing.bin");
    fs::write(&existing, b"existing").expect("written");
    let copy = output.join("copy.bin");
    let copy = copy.to_str().expect("UTF-8");
    // Empty, reversed, partly or completely after the end, and not a range.
    for range in
        ["10-9", "10-5", "0-100000", "99999-100000", "100000-", "200000-200001", "x-y", "7"]
    {
        let run = cli.run(["get", id, "--bytes", range, "-o", copy]);
        run.expect_exit(2).expect_message(&[range]);
    }
    for (id, code) in [(UNUSED_ID, 4), ("not-an-id", 2), ("", 2)] {
        let commands: [&[&str]; 4] =
            [&["get", id, "-o", copy], &["show", id], &["log", "show", id], &["log", "prove", id]];
        for command in commands {
            cli.run(command).expect_exit(code).expect_message(&[id]);
        }
    }
    // Existing files, missing directories, files used as directories, and directories.
    for (path, message) in [
        (&existing, "existing.bin"),
        (&output.join("nowhere/copy.bin"), "nowhere"),
        (&existing.join("copy.bin"), "existing"),
        (&output, "output"),
    ] {
        let run = cli.run(["get".as_ref(), id.as_ref(), "-o".as_ref(), path.as_os_str()]);
        run.expect_exit(2).expect_message(&[message]);
    }
    assert_eq!(fs::read(&existing).expect("the file still exists"), b"existing");
    assert_eq!(fs::read_dir(&output).expect("listed").count(), 1, "a file was left");
}

fn expect_descriptor_errors(cli: &Cli, scratch: &Scratch, file: &SourceFile) {
    let too_long = format!(r#"{{"location": "{}"}}"#, "x".repeat(257));
    let put = |descriptor: &Path, message: &str| {
        let options = ["--descriptor", descriptor.to_str().expect("UTF-8")];
        cli.run(put_args(&file.path, &options)).expect_exit(2).expect_message(&[message]);
    };
    for (json, message) in [
        (r#"{"case": "C-1", "colour": "red"}"#, "colour"),
        (r#"{"stage": "afterwards"}"#, "stage"),
        (r#"{"captured_at": "yesterday"}"#, "captured_at"),
        (r#"{"officers": "just one"}"#, "officers"),
        (r#"{"case": ""}"#, "case"),
        (r#"{"location": "a\nb"}"#, "location"),
        (&too_long, "location"),
        ("{", "descriptor.json"),
    ] {
        put(&scratch.text_file("descriptor.json", json), message);
    }
    put(&scratch.path().join("no-descriptor.json"), "no-descriptor.json");
}

#[test]
fn r4_empty_unusual_and_incompletely_described_files_are_accepted() {
    let scratch = Scratch::new("unusual-files");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let empty = scratch.source_file("empty.bin", Content { seed: 0, size: 0 });
    let receipt = cli.put(&empty);
    assert!(receipt.empty, "{receipt:?}");
    for field in ["captured_at", "officers", "case", "stage"] {
        let is_missing = receipt.missing_fields.iter().any(|name| name == field);
        assert!(is_missing, "{field} is missing: {receipt:?}");
    }
    let shown = cli.run_json(&["show", &receipt.evidence_id]);
    assert_eq!(shown["empty"], true, "{shown}");
    cli.expect_same(&empty.path, &receipt.evidence_id);
    let range = cli.run(["get", &receipt.evidence_id, "--bytes", "0-0"]);
    range.expect_exit(2).expect_message(&["0-0"]);

    let descriptor = scratch.text_file(
        "descriptor.json",
        r#"{"kind": "video", "captured_at": "2026-03-01T08:30:00Z", "recorder": "BWC-7",
            "officers": ["110-1", "110-2"], "case": "C-2026-17", "stage": "investigation",
            "location": "Gate 3", "note": "Inspection of the store room"}"#,
    );
    let described = scratch.source_file("described.mp4", Content { seed: 4, size: 1000 });
    let options = ["--descriptor", descriptor.to_str().expect("UTF-8")];
    let run = cli.run(put_args(&described.path, &options));
    // The descriptor is complete, but the case does not exist.
    assert_eq!(run.json()["unassigned"], true);
    let receipt = run.expect_receipt_of(&described);
    assert_eq!(receipt.missing_fields, [""; 0]);
    let shown = cli.run_json(&["show", &receipt.evidence_id]);
    for (field, value) in [("case", "C-2026-17"), ("location", "Gate 3"), ("recorder", "BWC-7")] {
        assert!(shown[field] == value || shown["descriptor"][field] == value, "{field}: {shown}");
    }

    let file = scratch.source_file("plain.bin", Content { seed: 5, size: 5000 });
    let not_utf8 = scratch.path().join(OsStr::from_bytes(b"clip-\xff\xfe.mp4"));
    fs::rename(&file.path, &not_utf8).expect("Linux accepts any name");
    let run = cli.run(put_args(&not_utf8, &[]));
    run.expect_message(&["UTF-8"]);
    cli.expect_same(&not_utf8, &run.expect_receipt_of(&file).evidence_id);

    let one_byte = scratch.path().join("one-byte.bin");
    fs::write(&one_byte, vec![0xaa_u8; 300_000_000]).expect("written");
    let receipt = cli.run(put_args(&one_byte, &[])).receipt();
    assert_eq!(receipt.digests, FileDigests::of(&one_byte));
    cli.expect_same(&one_byte, &receipt.evidence_id);
}

#[test]
fn a_file_that_changes_during_its_upload_is_not_sealed() {
    let scratch = Scratch::new("changing-files");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    type Change = fn(File);
    let changes: [(&str, Change); 2] = [
        ("shrinks.bin", |file| file.set_len(0).expect("truncated")),
        ("grows.bin", |mut file| file.write_all(&[0x55; 100_000]).expect("written")),
    ];
    for (name, change) in changes {
        let path = scratch.path().join(name);
        Content { seed: 7, size: 256 << 20 }.write_to(&path);
        let child = cli.spawn(put_args(&path, &[])).wait_until_read(16 << 20);
        // The client is paused, so that it cannot read the rest of the file before the change.
        child.process.signal(Signal::STOP);
        change(File::options().append(true).open(&path).expect("opened"));
        child.process.signal(Signal::CONT);
        child.wait().expect_exit(5).expect_message(&[name, "changed"]);
    }
    cli.expect_working(&[], &scratch);
}
