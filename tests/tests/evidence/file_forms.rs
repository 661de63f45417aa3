//! Names, sizes and lists of files as cameras and offices produce them, and outputs that are full.

use std::{
    ffi::OsStr,
    fs::{self, File},
    io::{Read, Write},
    net::TcpStream,
    os::unix::ffi::OsStrExt,
    path::PathBuf,
    process::Command,
    time::Duration,
};

use custos_tests::{Cli, Scratch, program, put_args, text};
use serde_json::Value;

use crate::repeated_put::{put, start};

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/..");

fn named(scratch: &Scratch, name: &[u8], content: &[u8]) -> PathBuf {
    let path = scratch.path().join(OsStr::from_bytes(name));
    fs::write(&path, content).expect("written");
    path
}

fn descriptor(cli: &Cli, id: &str) -> Value {
    cli.run_json(&["show", id])["descriptor"].take()
}

#[test]
fn names_in_other_encodings_stay_readable_and_distinct() {
    let (scratch, _cluster, cli) = start("encoded-names");
    for (name, stored) in [
        (&b"\xc4\xcf\xc3\xc5\xcf\xd6\xb3\xa1.mp4"[..], "南门现场.mp4"),
        (b"\xc4\xcf\xc3\xc5_01.mp4", "南门_01.mp4"),
        (b"\xb1\xb1\xc3\xc5_01.mp4", "北门_01.mp4"),
        (b"caf\xe9.mp4", "caf%E9.mp4"),
        (b"Stra\xdfe.mp4", "Stra%DFe.mp4"),
    ] {
        let id = put(&cli, &named(&scratch, name, b"x"), &[]).evidence_id;
        assert_eq!(descriptor(&cli, &id)["file_name"], stored);
    }
}

#[test]
fn a_file_name_cannot_control_the_terminal() {
    let (scratch, _cluster, cli) = start("escaped-names");
    let file = named(&scratch, "a\u{1b}[31m\u{9b}\u{202e}\rred.mp4".as_bytes(), b"x");
    for (file, code) in [(file.with_extension("missing"), 2), (file, 0)] {
        for args in [vec!["put".into(), file.clone().into()], put_args(&file, &[])] {
            let run = cli.run(args);
            run.expect_exit(code).expect_message(&["a\\u{1b}[31m"]);
            let printed = format!("{}{}", run.stderr, String::from_utf8_lossy(&run.stdout));
            assert!(!printed.contains(['\u{1b}', '\u{9b}', '\u{202e}', '\r']), "{printed:?}");
        }
    }
}

#[test]
fn a_descriptor_can_have_a_byte_order_mark() {
    let (scratch, _cluster, cli) = start("descriptor-bom");
    let option = format!("--descriptor={REPOSITORY}/tests/office/descriptor-bom.json");
    let id = put(&cli, &scratch.text_file("clip.txt", "x"), &[&option]).evidence_id;
    assert_eq!(descriptor(&cli, &id)["location"], "南门市场");
}

#[test]
fn r2_the_kind_follows_the_content_unless_the_uploader_states_it() {
    let (scratch, _cluster, cli) = start("kind-of-content");
    let camera =
        |name| fs::read(format!("{REPOSITORY}/crates/media/tests/cameras/{name}")).expect("read");
    for (name, content, options, kind) in [
        ("FILE0001.CHK", camera("VID0007.MP4"), &[][..], "video"),
        ("video.jpg", camera("VID0007.MP4"), &[], "video"),
        ("export", camera("nvr_export.dav"), &[], "video"),
        ("memo.3gp", camera("voice_memo.3gp"), &[], "audio"),
        ("photo.mp4", camera("photo.jpg"), &[], "photo"),
        ("scan", b"%PDF-1.7\n".to_vec(), &[], "document"),
        ("fax.mp4", b"II*\0\x08\0\0\0".to_vec(), &[], "document"),
        ("raw.nef", b"MM\0*\0\0\0\x08".to_vec(), &[], "photo"),
        ("screen.mp4", b"\x89PNG\r\n\x1a\n".to_vec(), &[], "photo"),
        ("webcam", camera("photo.jpg").repeat(5), &[], "video"),
        ("encrypted.mp4", b"unknown".to_vec(), &[], "video"),
        ("scan.jpg", camera("photo.jpg"), &["--kind=document"], "document"),
        ("notice", camera("photo.jpg"), &["--recipient=wei@mail.example"], "electronic"),
    ] {
        let id = put(&cli, &named(&scratch, name.as_bytes(), &content), options).evidence_id;
        assert_eq!(descriptor(&cli, &id)["kind"], kind, "{name}");
    }
}

#[test]
fn i10_the_limits_of_an_upload_are_named_before_anything_is_sent() {
    let (scratch, mut cluster, cli) = start("put-limits");
    cluster.daemon.kill9();
    let (small, huge) = (scratch.text_file("small.mp4", "x"), scratch.path().join("huge.mp4"));
    File::create(&huge).and_then(|it| it.set_len((1 << 40) + 1)).expect("a sparse file");
    let long = |option| format!("--{option}={}", "x".repeat(100_000));
    for (file, options, limit) in [
        (&huge, vec![], "at most 1,099,511,627,776 bytes"),
        (&small, vec![&*long("note")], "at most 4096"),
        (&small, vec![&*long("case")], "at most 256"),
        (&small, vec!["--officer=1"; 33], "at most 32"),
        (&small, vec!["--descriptor=/dev/zero"], "64.0 KiB"),
        (&small, vec!["--settle=2m"], "at most 1m"),
    ] {
        let run = cli.run(put_args(file, &[options, vec!["--retry-for=0s"]].concat()));
        run.expect_exit(2).expect_message(&[limit]);
        assert!(!run.stderr.contains("started"), "{}", run.stderr);
    }
}

#[test]
fn evidence_ids_can_come_from_a_list_that_windows_has_saved() {
    let (scratch, _cluster, cli) = start("ids-crlf");
    let export = |list: &str| {
        let output = scratch.path().join("out").display().to_string();
        cli.run(["export", "-o", &output].into_iter().chain(list.split_terminator('\n')))
    };
    // These IDs are valid, but belong to another cluster.
    export(include_str!("../../office/ids-crlf.txt")).expect_exit(4);
    let [a, b] = ["a", "b"].map(|name| put(&cli, &scratch.text_file(name, name), &[]).evidence_id);
    let printed = export(&format!("\u{feff}{a}\r\n{b}\r\n")).expect_exit(0).stdout.clone();
    assert!([&a, &b].iter().all(|id| String::from_utf8_lossy(&printed).contains(*id)));
    cli.run(["log", "show", &format!(" {a}\r")]).expect_exit(0);
}

#[test]
fn an_export_with_the_name_of_an_archive_is_never_a_directory() {
    let (scratch, _cluster, cli) = start("archive-names");
    let id = put(&cli, &scratch.text_file("a", "a"), &[]).evidence_id;
    let path = |name: &str| scratch.path().join(name).display().to_string();
    for name in ["x.zip", "x.ZIP", "x.tar.gz", "x.7z"] {
        cli.run(["export", &id, "-o", &path(name)]).expect_exit(2).expect_message(&[name, ".tar"]);
        assert!(!scratch.path().join(name).exists());
    }
    assert!(cli.run_json_lines(&["log", "show", &id]).iter().all(|it| it["action"] != "copied"));
    cli.run(["export", &id, "-o", &path("y.TAR")]).expect_exit(0);
    assert!(scratch.path().join("y.TAR").is_file());
    fs::write(path("keys"), cli.run(["log", "keys"]).stdout).expect("written");
    cli.run(["verify", &path("y.TAR"), "--keys", &path("keys")]).expect_exit(0);
}

#[test]
fn a_link_names_its_file_for_downloads() {
    let (scratch, _cluster, cli) = start("link-names");
    for (name, range, plain, encoded) in [
        ("gate 3.mp4", &[][..], "gate 3.mp4", "gate%203.mp4"),
        ("南\";\u{202e}.mp4", &[], "____.mp4", "%E5%8D%97%22%3B_.mp4"),
        ("gate.mp4", &["--bytes=1-2"], "gate-part.bin", "gate-part.bin"),
    ] {
        let id = put(&cli, &scratch.text_file(name, "content"), &[]).evidence_id;
        let link = cli.run_json(&[&["link", "create", &id, "--purpose=test"], range].concat());
        let (host, path) =
            text(&link, "url").trim_start_matches("http://").split_once('/').expect("a URL");
        let mut stream = TcpStream::connect(host).expect("connected");
        stream.set_read_timeout(Some(Duration::from_secs(120))).expect("set");
        write!(stream, "HEAD /{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
            .expect("sent");
        let mut head = String::new();
        stream.read_to_string(&mut head).expect("received");
        let expected =
            format!("disposition: inline; filename=\"{plain}\"; filename*=UTF-8''{encoded}\r");
        assert!(head.contains(&expected), "{head}");
    }
}

#[test]
fn standard_output_on_a_full_disk_ends_every_kind_of_command_with_6() {
    let (scratch, cluster, cli) = start("full-output");
    let id = put(&cli, &scratch.text_file("a", "a"), &[]).evidence_id;
    for line in [
        "custos get ID",
        "custos get ID -o -",
        "custos put a",
        "custos show ID --json",
        "custos ls",
        "custos log keys",
        "custos receipt get ID",
        "custos policy show",
        "custos cluster status",
        "custos completions bash",
        "custos --help",
        "custos --version",
        "custosd completions bash",
    ] {
        let mut words = line.split(' ').map(|it| it.replace("ID", &id));
        let mut command = Command::new(program(&words.next().expect("a program")));
        command.args(words).env("CUSTOS_CONFIG", cluster.client_toml()).current_dir(scratch.path());
        let full = File::options().write(true).open("/dev/full").expect("opened");
        let output = command.stdout(full).output().expect("started");
        let message = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(6), "{line}: {message}");
        assert!(message.contains("standard output: No space left"), "{line}: {message}");
    }
}
