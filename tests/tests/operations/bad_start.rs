//! Invalid directories, ports and configurations are rejected with a message, and a full disk loses
//! no evidence.

use std::{
    fs::{self, File},
    io::Write,
    net::TcpListener,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_tests::{
    Authority, Cli, ClientConfig, Content, DaemonConfig, DevCluster, DevOptions, Role, Scratch,
    SmallDisk, free_address, put_args,
};
use serde_json::Value;
use toml::Table;

#[test]
fn invalid_directories_ports_and_configurations_are_rejected() {
    let scratch = Scratch::new("bad-start");
    let other_dir = |data_dir: PathBuf| DevOptions { data_dir, ..DevOptions::new(&scratch) };
    let file = scratch.text_file("a-file", "existing");
    let failed = DevCluster::expect_failure(&other_dir(file.clone()), "the directory is a file");
    failed.expect(2, &[file.to_str().expect("UTF-8")]);
    assert_eq!(fs::read_to_string(&file).expect("still exists"), "existing");
    let foreign = scratch.folder("other-files");
    fs::write(foreign.join("thesis.txt"), "existing").expect("written");
    let failed = DevCluster::expect_failure(&other_dir(foreign.clone()), "there are other files");
    failed.expect(2, &[foreign.to_str().expect("UTF-8")]);
    let names = fs::read_dir(&foreign).expect("still exists").map(|it| it.expect("an entry"));
    assert_eq!(names.map(|it| it.file_name()).collect::<Vec<_>>(), ["thesis.txt"]);

    let options = DevOptions::new(&scratch);
    let data_dir = options.data_dir.to_str().expect("UTF-8");
    let listener = TcpListener::bind(options.listen).expect("the port is free");
    let failed = DevCluster::expect_failure(&options, "the port is in use");
    failed.expect(6, &[&options.listen.to_string()]);
    drop(listener);

    let mut cluster = DevCluster::start_with(options.clone());
    let cli = cluster.cli();
    let file = scratch.source_file("source.bin", Content { seed: 1, size: 100_000 });
    let id = cli.put(&file).evidence_id;
    let log = scratch.path().join("second.log");
    let second = DevOptions { listen: free_address(), log, ..options.clone() };
    let failed = DevCluster::expect_failure(&second, "another server uses the directory");
    failed.expect(6, &["in use", data_dir]);
    expect_client_config_errors(&cluster, &scratch);

    cluster.daemon.terminate();
    cli.run(["ls"]).expect_exit(6).expect_message(&[&options.listen.to_string()]);
    let other_profile = DevOptions { profile: "2+1", ..options.clone() };
    let failed = DevCluster::expect_failure(&other_profile, "the profile differs");
    failed.expect(2, &["2+1", "4+2"]);
    expect_newer_formats_rejected(&options);

    cluster.daemon.restart();
    cli.expect_same(&file.path, &id);
    cli.expect_working(&[&id], &scratch);
}

#[test]
fn i8_a_node_with_a_wrong_certificate_says_what_to_issue() {
    let scratch = Scratch::new("bad-certificate");
    let authority = Authority::new(&scratch.folder("tls"));
    let (dir, listen) = (scratch.folder("s1"), free_address());
    for (name, roles, found) in [
        ("s1", &[][..], "found: names no node"),
        ("s2", &["storage"], "found: URI:custos://storage/s2"),
        ("s1", &["gateway"], "found: URI:custos://gateway/s1"),
    ] {
        let config = DaemonConfig {
            name: "s1".to_owned(),
            dir: dir.clone(),
            listen,
            metrics: free_address(),
            namespace: None,
            tls: authority.issue_node(name, roles, listen.ip()),
            role: Role::Storage {
                ledger: free_address(),
                disks: vec![dir.join("d0")],
                bucket: None,
            },
        };
        let failed = config.prepare().spawn().wait_until_ready().expect_err("it does not start");
        let advice = "issue one with the subject alternative name URI:custos://storage/s1";
        failed.expect(2, &[advice, found]);
    }
}

fn expect_client_config_errors(cluster: &DevCluster, scratch: &Scratch) {
    let expect_error = |name: &str, bytes: &[u8], message: &str| {
        let path = scratch.path().join(name);
        fs::write(&path, bytes).expect("written");
        let run = Cli::new(path, scratch.path()).run(["ls"]);
        run.expect_exit(2).expect_message(&[name, message]);
    };
    let valid = toml::to_string(&ClientConfig::read(&cluster.client_toml())).expect("TOML");
    expect_error("not-toml.toml", b"endpoint = \"https://\n[[[", "");
    expect_error("half.toml", &valid.as_bytes()[..valid.len() / 2], "");
    expect_error("empty.toml", b"", "");
    expect_error("binary.toml", &[0xff, 0xfe, 0, 1, 2], "");
    expect_error("unknown-key.toml", format!("colour = \"red\"\n{valid}").as_bytes(), "colour");
    let missing = Cli::new(scratch.path().join("missing.toml"), scratch.path()).run(["ls"]);
    missing.expect_exit(2).expect_message(&["missing.toml"]);
    let valid: Table = valid.parse().expect("TOML");
    for key in valid.keys() {
        let mut table = valid.clone();
        table.remove(key);
        expect_error("missing-key.toml", table.to_string().as_bytes(), key);
        table.insert(key.clone(), "\u{1}nonsense".into());
        expect_error("invalid-value.toml", table.to_string().as_bytes(), key);
    }
}

/// Raises the format version of each JSON file in turn, and checks that the server does not start.
fn expect_newer_formats_rejected(options: &DevOptions) {
    let mut changed = 0;
    for path in json_files(&options.data_dir, 3) {
        // The position of the scrub is not needed to start.
        if path.components().any(|part| part.as_os_str() == "scrub") {
            continue;
        }
        let original = fs::read_to_string(&path).expect("read");
        let Some(newer) = with_newer_format(&original) else { continue };
        changed += 1;
        fs::write(&path, &newer).expect("written");
        let failed = DevCluster::expect_failure(options, &path.display().to_string());
        // The message names at least the directory of the file.
        let dir = path.parent().and_then(Path::to_str).expect("UTF-8");
        failed.expect(2, &[dir, "newer"]);
        assert_eq!(fs::read_to_string(&path).expect("still exists"), newer, "it was changed");
        fs::write(&path, original).expect("written");
    }
    assert_eq!(changed, 2 + 2 + 6, "files of the directory, ledger, storage node and six disks");
}

/// Returns the JSON files down to `depth` levels of subdirectories.
fn json_files(dir: &Path, depth: usize) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).expect("a directory") {
        let path = entry.expect("an entry").path();
        if path.is_dir() && depth > 0 {
            found.extend(json_files(&path, depth - 1));
        } else if path.extension().is_some_and(|extension| extension == "json") {
            found.push(path);
        }
    }
    found
}

/// Returns the text with a higher format version, or `None` if it has no version.
fn with_newer_format(text: &str) -> Option<String> {
    let mut json: Value = serde_json::from_str(text).ok()?;
    let version = json.as_object_mut()?.iter_mut().find_map(|(name, value)| {
        ((name.contains("format") || name == "version") && value.is_u64()).then_some(value)
    })?;
    *version = Value::from(version.as_u64()? + 1000);
    Some(json.to_string())
}

#[test]
fn i10_when_uploads_have_filled_the_disk_only_uploads_are_rejected() {
    let scratch = Scratch::new("full-by-puts");
    let Some(disk) = SmallDisk::mount(&scratch.folder("small"), 700) else { return };
    let mut cluster = start_on(&disk, &scratch);
    let cli = cluster.cli().within(Duration::from_secs(300));
    let filler = disk.path().join("filler");
    Content { seed: 0, size: 150 << 20 }.write_to(&filler);

    let file = scratch.source_file("source.bin", Content { seed: 1, size: 32 << 20 });
    let mut ids = Vec::new();
    let rejected = loop {
        assert!(ids.len() < 20, "uploads of 32 MiB never fill the disk");
        let note = format!("--note=copy {}", ids.len());
        let run = cli.run(put_args(&file.path, &[&note, "--retry-for=5s"]));
        if run.exit_code != Some(0) {
            break run;
        }
        ids.push(run.expect_receipt_of(&file).evidence_id);
    };
    rejected.expect_exit(6).expect_message(&["space"]);
    assert!(rejected.stdout.is_empty(), "a receipt was printed");
    assert!(!cluster.daemon.has_ended(), "the server ended");

    cli.expect_same(&file.path, &ids[0]);
    cluster.daemon.kill9();
    cluster.daemon.restart();
    cli.expect_same(&file.path, ids.last().expect("the first upload fits"));
    fs::remove_file(&filler).expect("removed");
    cli.expect_working(&ids.iter().map(String::as_str).collect::<Vec<_>>(), &scratch);
}

#[test]
fn i1_when_other_files_fill_the_disk_completely_no_acknowledged_evidence_is_lost() {
    let scratch = Scratch::new("full-by-others");
    let Some(disk) = SmallDisk::mount(&scratch.folder("small"), 500) else { return };
    let mut cluster = start_on(&disk, &scratch);
    let cli = cluster.cli().within(Duration::from_secs(300));
    let file = scratch.source_file("source.bin", Content { seed: 1, size: 10 << 20 });
    let id = cli.put(&file).evidence_id;

    let filler = disk.path().join("filler");
    let mut writer = File::create(&filler).expect("created");
    for len in [1 << 20, 4096] {
        while writer.write_all(&vec![0; len]).is_ok() {}
    }
    // Larger than the space that is preallocated for extents.
    let other = scratch.source_file("other.bin", Content { seed: 2, size: 150 << 20 });
    let rejected = cli.run(put_args(&other.path, &["--retry-for=5s"]));
    rejected.expect_exit(6);
    assert!(rejected.stdout.is_empty(), "a receipt was printed");
    // An open file keeps its space.
    drop(writer);
    fs::remove_file(&filler).expect("removed");

    cluster.daemon.kill9();
    cluster.daemon.restart();
    cli.expect_same(&file.path, &id);
    cli.expect_working(&[&id], &scratch);
}

fn start_on(disk: &SmallDisk, scratch: &Scratch) -> DevCluster {
    let data_dir = disk.path().join("data");
    DevCluster::start_with(DevOptions { data_dir, ..DevOptions::new(scratch) })
}
