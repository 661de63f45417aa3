//! Repeating `put` is always right, and the same file twice is one item.

use std::{
    ffi::OsStr,
    fs::{self, File},
    io::Write,
    os::unix::ffi::OsStrExt,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::{Duration, SystemTime},
};

use custos_core::{Descriptor, EvidenceKind};
use custos_gateway_client::{Client, ClientConfig, PutOptions, PutReport, upload_key_of};
use custos_tests::{
    Agency, Cli, CliChild, Content, DevCluster, DevOptions, PutReceipt, Scratch, put_args, text,
    wait_until,
};

const CLIP: &[u8] = include_bytes!("../../../crates/media/tests/cameras/VID0007.MP4");
const LIMIT: Duration = Duration::from_secs(120);

pub(crate) fn start(name: &str) -> (Scratch, DevCluster, Cli) {
    let scratch = Scratch::new(name);
    let cluster =
        DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
    let cli = cluster.cli();
    (scratch, cluster, cli)
}

#[track_caller]
pub(crate) fn put(cli: &Cli, file: &Path, options: &[&str]) -> PutReceipt {
    cli.run(put_args(file, options)).receipt()
}

fn card(scratch: &Scratch, folder: &str) -> PathBuf {
    let path = scratch.folder(folder).join("VID0007.MP4");
    fs::write(&path, CLIP).expect("written");
    path
}

fn modified(path: &Path) -> SystemTime {
    path.metadata().and_then(|it| it.modified()).expect("a time")
}

/// Writes `head` and then zeros. An existing file keeps its time, but gets another inode.
fn mount(path: &Path, head: &[u8], size: u64) {
    let new = path.with_extension("new");
    let mut file = File::create(&new).expect("created");
    file.write_all(head).and_then(|()| file.set_len(size)).expect("written");
    if path.exists() {
        file.set_modified(modified(path)).expect("changed");
    }
    fs::rename(new, path).expect("renamed");
}

fn settling(cli: &Cli, time: &str) -> Cli {
    cli.with_environment(vec![("CUSTOS_SETTLE", time.to_owned())])
}

/// Starts the upload of a new file, and stops the client on its way.
fn paused(cli: &Cli, file: &Path, read: u64) -> CliChild {
    settling(cli, "1m").spawn(put_args(file, &[])).pause_after(read)
}

fn entries(cli: &Cli, action: &str) -> usize {
    cli.run_json_lines(&["log", "show"]).iter().filter(|it| it["action"] == action).count()
}

fn put_with_library(cluster: &DevCluster, file: &Path, options: PutOptions) -> PutReport {
    let config = ClientConfig::load(&cluster.client_toml()).expect("valid");
    let put = async { Client::connect(&config)?.put_file(file, options, |_| {}).await };
    tokio::runtime::Runtime::new().expect("started").block_on(put).expect("sealed")
}

#[test]
fn a_file_with_another_inode_continues_its_upload_and_gets_its_first_receipt() {
    let (scratch, _cluster, cli) = start("other-inode");
    let (file, size) = (scratch.path().join("clip.bin"), 144 << 20);
    mount(&file, b"first", size);
    paused(&cli, &file, 104 << 20).process.kill9();
    mount(&file, b"first", size);
    let first = put(&cli, &file, &[]);
    assert!(first.resumed_from > 0 && !first.already_sealed, "{first:?}");
    mount(&file, b"first", size);
    let again = put(&cli, &file, &[]);
    assert!(again.already_sealed, "{again:?}");
    assert_eq!((&again.evidence_id, again.log_index), (&first.evidence_id, first.log_index));
    assert_eq!(entries(&cli, "upload-opened"), 1);

    // The card of another camera has a file with the same path, size and time.
    let small = scratch.path().join("small.bin");
    for head in [b"one", b"two"] {
        mount(&small, head, 100);
        cli.expect_same(&small, &put(&cli, &small, &[]).evidence_id);
    }
}

#[test]
fn an_upload_that_was_aborted_or_has_expired_starts_anew() {
    let (scratch, mut cluster, cli) = start("start-anew");
    let agency = Agency::register(&cluster, &scratch);
    let file = scratch.path().join("clip.bin");
    mount(&file, b"", 64 << 20);
    let (handle, time) = (File::open(&file).expect("opened"), modified(&file));
    let child = paused(&cli, &file, 4 << 20);
    handle.set_modified(SystemTime::UNIX_EPOCH).expect("changed");
    child.resume();
    child.wait().expect_exit(5).expect_message(&["changed"]);
    handle.set_modified(time).expect("changed");
    assert_eq!(entries(&cli, "upload-aborted"), 1);

    paused(&cli, &file, 4 << 20).process.kill9();
    cluster.restart_ahead(31);
    agency.confirm_clock();
    // A gateway looks for expired uploads when it starts.
    cluster.restart_ahead(31);
    wait_until("the upload to expire", LIMIT, || entries(&cli, "upload-aborted") == 2);
    let receipt = put(&cli, &file, &[]);
    assert_eq!((receipt.resumed_from, receipt.already_sealed), (0, false));
    assert_eq!(put(&cli, &file, &[]).evidence_id, receipt.evidence_id);
    assert_eq!(cli.list_ids(), [receipt.evidence_id]);
}

#[test]
fn r32_a_card_that_is_docked_again_is_one_item_unless_it_is_for_another_case() {
    let (scratch, cluster, cli) = start("docked-again");
    let [a, b, c] = ["a", "b", "c"].map(|folder| card(&scratch, folder));
    let (first, second) = (put(&cli, &a, &[]), put(&cli, &b, &[]));
    assert_eq!((second.already_sealed, &second.evidence_id), (true, &first.evidence_id));
    assert_eq!(entries(&cli, "upload-opened"), 1, "the bytes are not sent again");
    let printed = cli.run(["put".as_ref(), c.as_os_str()]).stdout;
    assert!(String::from_utf8_lossy(&printed).contains("was uploaded before"));
    assert_ne!(put(&cli, &b, &["--again"]).evidence_id, first.evidence_id);
    let file_name = Some("VID0007.MP4".to_owned());
    let descriptor = Descriptor { file_name, ..Descriptor::of_kind(EvidenceKind::Video) };
    let unasked = put_with_library(&cluster, &c, PutOptions::new(descriptor));
    assert!(!unasked.receipt.already_sealed, "a client must ask for the merge");

    let at_once =
        cli.run([put_args(&a, &["--case=C-1"]), vec![b.clone().into(), c.into()]].concat());
    let receipts = at_once.expect_exit(0).json_lines();
    assert!(receipts.iter().all(|it| it["evidence_id"] == receipts[0]["evidence_id"]));
    assert_eq!(receipts.iter().filter(|it| it["already_sealed"] == true).count(), 2);
    let other_case = put(&cli, &b, &["--case=C-2"]).evidence_id;
    let found = cli.run_json_lines(&["find", "--finding", "equal-content"]);
    let mut found: Vec<_> = found.iter().map(|it| text(it, "evidence_id")).collect();
    found.sort_unstable();
    assert_eq!(found, [text(&receipts[0], "evidence_id"), &other_case]);
}

#[test]
fn r23_a_second_station_gets_the_receipt_of_the_first_and_nothing_else() {
    let (scratch, _cluster, cli) = start("second-station");
    let path = |name: &str| scratch.path().join(name).display().to_string();
    cli.run_json(&["unit", "add", "city", "--title", "City"]);
    let [north, south] = ["north", "south"].map(|name| {
        let config = path(&format!("{name}.toml"));
        cli.run_json(&["station", "add", name, "--unit", "city", "--out", &config]);
        Cli::new(config.into(), scratch.path())
    });
    let [a, b] = ["a", "b"].map(|folder| card(&scratch, folder));
    let id = put(&north, &a, &["--recorder=BWC-1", "--device-ahead-ms=5"]).evidence_id;
    south.run(["receipt", "get", &id]).expect_exit(3);
    let (receipt, keys) = (path("receipt"), path("keys"));
    for _ in 0..2 {
        let again =
            put(&south, &b, &["--recorder=BWC-1", "--device-ahead-ms=9", "--receipt", &receipt]);
        assert_eq!((again.already_sealed, &again.evidence_id), (true, &id));
    }
    assert_eq!(cli.list_ids(), [id.as_str()]);
    fs::write(&keys, cli.run(["log", "keys"]).stdout).expect("written");
    let content = path("b/VID0007.MP4");
    south
        .run(["receipt", "verify", &receipt, "--keys", &keys, "--content", &content])
        .expect_exit(0);
    for command in ["show", "get"] {
        south.run([command, &id]).expect_exit(3);
    }
    cli.expect_same(&a, &id);
    // Without a recorder, nothing says that two uploaders have the same source.
    assert_ne!(put(&north, &a, &[]).evidence_id, put(&south, &a, &[]).evidence_id);
}

#[test]
fn a_receipt_file_is_replaced_only_by_one_of_the_same_evidence() {
    let (scratch, _cluster, cli) = start("receipt-file");
    let [a, b] = ["a", "b"].map(|name| scratch.text_file(name, name));
    let receipt = scratch.path().join("receipt");
    let option = |path: &Path| format!("--receipt={}", path.display());
    let ids = [(); 2].map(|()| put(&cli, &a, &[&option(&receipt)]).evidence_id);
    for (file, target, more) in
        [(&b, &receipt, "--quiet"), (&b, &b, "--quiet"), (&a, &receipt, "--again")]
    {
        let before = fs::read(target).expect("read");
        let run = cli.run(put_args(file, &[&option(target), more]));
        run.expect_exit(2).expect_message(&["already exists"]);
        assert!(!run.stderr.contains("--force"), "{}", run.stderr);
        assert_eq!(fs::read(target).expect("read"), before);
    }
    assert_eq!(cli.list_ids(), ids[1..]);
}

#[test]
fn an_upload_with_the_key_and_descriptor_of_the_first_release_is_found() {
    let (scratch, cluster, cli) = start("first-release");
    let file = scratch.path().join(OsStr::from_bytes(b"\xc4\xcf.dat"));
    fs::write(&file, CLIP).expect("written");
    let file_name = Some("\u{fffd}\u{fffd}.dat".to_owned());
    let descriptor = Descriptor { file_name, ..Descriptor::of_kind(EvidenceKind::Electronic) };
    let upload_key = Some(upload_key_of(&file, &file.metadata().expect("exists"), &descriptor));
    let old =
        put_with_library(&cluster, &file, PutOptions { upload_key, ..PutOptions::new(descriptor) });
    assert_eq!(put(&cli, &file, &[]).evidence_id, old.receipt.evidence_id.to_string());
}

#[test]
fn a_file_that_is_still_being_written_is_not_sealed() {
    let (scratch, _cluster, cli) = start("still-written");
    let file = scratch.source_file("clip.bin", Content { seed: 1, size: 1000 }).path;
    let append = || File::options().append(true).open(&file).expect("opened");

    // A writer on another machine shows only in the changes of the file.
    let child = settling(&cli, "1m").spawn(put_args(&file, &[]));
    wait_until("the upload", LIMIT, || entries(&cli, "upload-opened") == 1);
    append().write_all(b"more").expect("written");
    child.wait().expect_exit(5).expect_message(&["1000 bytes before, 1004 now"]);

    let stalled = append();
    stalled.set_modified(modified(&file) - Duration::from_secs(3600)).expect("changed");
    let mut writer =
        Command::new("cat").stdin(Stdio::piped()).stdout(stalled).spawn().expect("started");
    let cli = settling(&cli, "1s");
    cli.run(put_args(&file, &[])).expect_exit(5).expect_message(&["still open for writing"]);
    assert_eq!(cli.list_ids(), [""; 0]);
    writer.wait().expect("ends with its input");

    // Neither a reader nor the caller of `put` is in the way.
    let (_own, read_only) = (append(), File::open(&file).expect("opened"));
    let mut reader =
        Command::new("cat").stdin(Stdio::piped()).stdout(read_only).spawn().expect("started");
    assert_eq!(put(&cli, &file, &[]).digests.size, 1004);
    reader.wait().expect("ends with its input");
}
