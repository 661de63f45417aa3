//! The ledger is backed up while it serves clients, and restored after the loss of all members.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    thread,
};

use custos_ledger::merkle;
use custos_tests::{
    BucketUsage, Cli, CliRun, Content, DevCluster, LedgerGroup, S3Server, Scratch, SourceFile,
    copy_dir, number, run_custosd, text,
};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};

/// Files that are uploaded before the first backup.
const FILES: usize = 24;
/// Clients that upload during the first backup.
const CLIENTS: usize = 3;

/// A file of a backup, from its manifest.
struct BackupFile {
    name: String,
    len: u64,
    hash: String,
}

fn backup(cli: &Cli, location: &str, options: &[&str]) -> CliRun {
    cli.run([&["cluster", "backup", "--to", location, "--json"], options].concat())
}

fn back_up(cli: &Cli, location: &str, options: &[&str]) -> Value {
    backup(cli, location, options).expect_exit(0).json()
}

fn put_some(cli: &Cli, scratch: &Scratch, name: &str, files: usize) -> Vec<(String, SourceFile)> {
    let put = |number: usize| {
        let content = Content { seed: number as u64, size: 20_000 };
        let file = scratch.source_file(&format!("{name}-{number}.bin"), content);
        (cli.put(&file).evidence_id, file)
    };
    (0..files).map(put).collect()
}

fn key_file(cluster: &DevCluster) -> PathBuf {
    cluster.options.data_dir.join("backup-key")
}

fn files_of(location: &Path, name: &str) -> Vec<BackupFile> {
    let manifest = location.join("backups").join(format!("{name}.manifest"));
    let manifest = fs::read_to_string(&manifest).expect("the manifest");
    let files = manifest.lines().filter_map(|line| line.strip_prefix("file "));
    let file = |line: &str| {
        let [len, hash, name] = line.splitn(3, ' ').collect::<Vec<_>>()[..] else {
            panic!("{line}");
        };
        BackupFile { name: name.into(), len: len.parse().expect("a length"), hash: hash.into() }
    };
    files.map(file).collect()
}

#[test]
fn a_lost_ledger_is_restored_with_everything_before_its_backup() {
    let scratch = Scratch::new("ledger-backup");
    let location = scratch.path().join("backups");
    let to = location.to_str().expect("UTF-8");
    let mut group = LedgerGroup::start(&scratch, 3);
    let cli = group.cli.clone();
    let before = put_some(&cli, &scratch, "before", FILES);

    let stop = AtomicBool::new(false);
    let first = thread::scope(|scope| {
        for client in 0..CLIENTS {
            let (cli, stop, scratch) = (&cli, &stop, &scratch);
            scope.spawn(move || {
                for round in (0..).take_while(|_| !stop.load(Ordering::Acquire)) {
                    put_some(cli, scratch, &format!("meanwhile-{client}-{round}"), 1);
                }
            });
        }
        let first = back_up(&cli, to, &[]);
        stop.store(true, Ordering::Release);
        first
    });
    assert_eq!(first["sent_bytes"], first["bytes"], "{first}");

    // Without concurrent uploads, no table is rewritten between the next two backups.
    let quiet = back_up(&cli, to, &[]);
    put_some(&cli, &scratch, "between", 2);
    let listed = cli.list_ids();
    let entries = number(&cli.run_json(&["log", "checkpoint"]), "size");
    let second = back_up(&cli, to, &["--keep", "5"]);
    expect_incremental(&location, &quiet, &second);
    assert_eq!(number(&second, "recorded_at"), entries, "the backup contains its own entry");
    assert_eq!(number(&second, "custody_size"), entries + 1);
    let (late_id, late) = put_some(&cli, &scratch, "late", 1).remove(0);
    let verify = ["cluster", "backup", "verify", "--from", to];
    assert!(cli.run_json_lines(&verify).iter().all(|backup| backup["intact"] == true));

    // The members that joined have received the key of the first one.
    let key_of = |number: usize| group.members[number].config.data_dir().join("backup-key");
    let keys = [0, 1, 2].map(|number| fs::read(key_of(number)).expect("a key"));
    assert!(keys.iter().all(|key| *key == keys[0]));
    let key = scratch.path().join("key-at-another-site");
    fs::copy(key_of(2), &key).expect("copied");
    let key = key.to_str().expect("UTF-8");
    for member in &mut group.members {
        member.daemon.kill9();
    }
    for member in &group.members {
        fs::remove_dir_all(member.config.data_dir()).expect("removed");
        // `wait_for_vote` searches the log for messages of the restored member.
        fs::remove_file(member.config.log()).expect("removed");
    }
    let config = group.members[0].config.file();
    let config = config.to_str().expect("UTF-8");
    let restored = run_custosd(["restore", "--from", to, "--config", config, "--key", key], &[]);
    restored.expect_exit(0);
    assert!(String::from_utf8_lossy(&restored.stdout).contains("ledger node 4"), "{restored:?}");
    for number in 0..3 {
        group.member(number).restart();
        group.wait_for_vote(number);
    }
    assert!(group.gateway.terminate().success());
    group.gateway.restart();

    confirm_restore(&group);
    assert_eq!(cli.list_ids(), listed, "evidence of the backup");
    assert!(!listed.contains(&late_id));
    for (id, file) in before.iter().step_by(7) {
        cli.expect_same(&file.path, id);
    }
    expect_restored_custody_log(&cli, &second);
    let members = cli.run_json_lines(&["ledger", "ls"]);
    let ids: Vec<u64> = members.iter().map(|member| number(member, "id")).collect();
    assert_eq!(ids, [4, 5, 6], "IDs of lost members are not used again");
    put_some(&cli, &scratch, "after", 2);
    cli.put(&late);
    let status = cli.run_json(&["cluster", "status"]);
    assert_eq!(status["healthy"], true, "{status}");
    let third = back_up(&cli, to, &["--keep", "1"]);
    assert_eq!(third["pruned"].as_array().map(Vec::len), Some(3), "{third}");
    assert_eq!(cli.run_json(&verify)["name"], third["name"]);
}

fn confirm_restore(group: &LedgerGroup) {
    group.cli.run_json(&["unit", "add", "city", "--title", "City bureau"]);
    let person = ["person", "add", "zheng.yi", "--role", "auditor", "--unit", "city"];
    group.cli.run_json(&person);
    for cli in [&group.cli, &group.cli_of("zheng.yi", "auditor")] {
        cli.run_json(&["cluster", "clock", "confirm", "--reason", "everything was repeated"]);
    }
}

fn expect_incremental(location: &Path, first: &Value, second: &Value) {
    let before = files_of(location, text(first, "name"));
    let after = files_of(location, text(second, "name"));
    let is_reused = |file: &&BackupFile| before.iter().any(|it| it.hash == file.hash);
    let reused: u64 = after.iter().filter(is_reused).map(|file| file.len).sum();
    let tables = before.iter().filter(|file| file.name.ends_with(".sst"));
    let tables: u64 = tables.map(|file| file.len).sum();
    let (sent, bytes) = (number(second, "sent_bytes"), number(second, "bytes"));
    eprintln!("first {first}\nsecond {second}\n{tables} bytes of tables, {reused} reused");
    assert!(tables > 0 && reused >= tables, "a table of the first backup was sent again");
    assert_eq!(sent + reused, bytes);
    assert!(sent * 2 < bytes, "more than half was sent");
}

/// Checks the entries of the backup, and the next entry, which records the restore.
fn expect_restored_custody_log(cli: &Cli, backup: &Value) {
    let entries = number(backup, "custody_size");
    let mut tree = merkle::GrowingTree::default();
    for entry in cli.run_json_lines(&["log", "show", "--limit", &entries.to_string()]) {
        let leaf = HEXLOWER.decode(text(&entry, "leaf").as_bytes()).expect("hexadecimal");
        tree.push(merkle::leaf_hash(&leaf));
    }
    assert_eq!(tree.size(), entries);
    assert_eq!(HEXLOWER.encode(&tree.root()), text(backup, "custody_root"));
    let next = entries.to_string();
    let entry = cli.run_json(&["log", "show", "--from", &next, "--limit", "1"]);
    let detail = text(&entry, "detail");
    assert!(detail.contains(text(backup, "name")) && detail.contains("member 4"), "{detail}");
    cli.run(["log", "prove", "--entry", &next, "--json"]).expect_exit(0);
}

/// A cluster in one process with two backups in a directory.
struct Backups {
    scratch: Scratch,
    cluster: DevCluster,
    location: PathBuf,
    names: [String; 2],
}

#[test]
fn i2_damaged_backups_are_not_restored_and_failed_backups_keep_the_old_ones() {
    let scratch = Scratch::new("backups");
    let cluster = DevCluster::start(&scratch);
    let location = scratch.path().join("backups");
    let names = ["a", "b"].map(|name| {
        put_some(&cluster.cli(), &scratch, name, 2);
        text(&back_up(&cluster.cli(), location.to_str().expect("UTF-8"), &[]), "name").to_owned()
    });
    let mut backups = Backups { scratch, cluster, location, names };
    backups.expect_damage_found();
    backups.expect_invalid_restores_rejected();
    backups.expect_truncated_file_replaced();
    backups.expect_failed_backups_ignored();
}

impl Backups {
    fn to(&self) -> &str {
        self.location.to_str().expect("UTF-8")
    }

    fn restore(&self, location: &Path, target: &Path, options: &[&str]) -> CliRun {
        let key = key_file(&self.cluster);
        let [from, data, key] = [location, target, &key].map(|path| path.to_str().expect("UTF-8"));
        run_custosd(
            [&["restore", "--from", from, "--data", data, "--key", key], options].concat(),
            &[],
        )
    }

    fn verify(&self, location: &Path) -> CliRun {
        let location = location.to_str().expect("UTF-8");
        self.cluster.cli().run(["cluster", "backup", "verify", "--from", location])
    }

    /// Returns a table file that only the second backup contains.
    fn newest_table(&self, location: &Path) -> PathBuf {
        let before = files_of(location, &self.names[0]);
        let is_new = |file: &BackupFile| {
            file.name.ends_with(".sst") && before.iter().all(|it| it.hash != file.hash)
        };
        let mut files = files_of(location, &self.names[1]).into_iter();
        location.join("files").join(files.find(is_new).expect("a new table").hash)
    }

    fn manifest(&self, location: &Path) -> PathBuf {
        location.join("backups").join(format!("{}.manifest", self.names[1]))
    }

    fn expect_damage_found(&self) {
        let table = |location: &Path| self.newest_table(location);
        let manifest = |location: &Path| self.manifest(location);
        let truncate = |bytes: &mut Vec<u8>| bytes.truncate(bytes.len() - 1);
        type File<'a> = &'a dyn Fn(&Path) -> PathBuf;
        type Change<'a> = &'a dyn Fn(&mut Vec<u8>);
        let cases: [(&str, File<'_>, Change<'_>, &str); 4] = [
            ("truncated", &table, &truncate, "is cut short"),
            ("altered", &table, &|bytes| bytes[40] ^= 0x20, "was altered"),
            ("manifest", &manifest, &|bytes| bytes[60] ^= 0x20, "its manifest was altered"),
            ("manifest-truncated", &manifest, &|bytes| bytes.truncate(10), "its manifest"),
        ];
        for (name, file, change, message) in cases {
            self.expect_damaged(name, message, |location| {
                let path = file(location);
                let mut bytes = fs::read(&path).expect("read");
                change(&mut bytes);
                fs::write(&path, bytes).expect("written");
            });
        }
        let remove = |location: &Path| fs::remove_file(table(location)).expect("removed");
        self.expect_damaged("missing", "is missing", remove);

        let location = self.scratch.path().join("newer");
        copy_dir(&self.location, &location);
        let manifest = self.manifest(&location);
        let newer =
            fs::read_to_string(&manifest).expect("read").replacen("format 1", "format 2", 1);
        fs::write(&manifest, newer).expect("written");
        let target = self.scratch.path().join("newer-target");
        self.restore(&location, &target, &[]).expect_exit(2).expect_message(&["has format 2"]);
        assert!(!target.exists());
    }

    /// Damages the second backup in a copy of the directory. Only the first can then be restored.
    fn expect_damaged(&self, name: &str, message: &str, damage: impl FnOnce(&Path)) {
        let location = self.scratch.path().join(name);
        copy_dir(&self.location, &location);
        damage(&location);
        let target = self.scratch.path().join(format!("{name}-target"));
        let run = self.restore(&location, &target, &[]);
        run.expect_exit(5).expect_message(&[message, &self.names[1]]);
        let left = fs::read_dir(&target).into_iter().flatten();
        let left: Vec<_> = left.map(|entry| entry.expect("an entry").file_name()).collect();
        assert!(left.iter().all(|name| name == "lock"), "{left:?}");
        let verified = self.verify(&location);
        verified.expect_exit(5).expect_message(&["1 of 2 backups are damaged"]);
        assert!(String::from_utf8_lossy(&verified.stdout).contains(message), "{verified:?}");
        self.restore(&location, &target, &["--backup", &self.names[0]]).expect_exit(0);
        for file in ["ledger/raftstore.json", "custosd.json"] {
            assert!(target.join(file).exists(), "{file}");
        }
    }

    fn expect_invalid_restores_rejected(&self) {
        let (location, scratch) = (&self.location, self.scratch.path());
        let target = scratch.join("target");
        let unknown = self.restore(location, &target, &["--backup", "2020-01-01T000000.000Z-1"]);
        unknown.expect_exit(4).expect_message(&["holds no backup \"2020", &self.names[1]]);
        let empty = self.restore(&scratch.join("nowhere"), &target, &[]);
        empty.expect_exit(4).expect_message(&["holds no backup"]);
        let other = self.restore(location, &target, &["--cluster", "custos.other"]);
        other.expect_exit(5).expect_message(&["custos.dev/", "not of custos.other"]);
        assert!(!target.exists());
        self.restore(location, &target, &["--cluster", "custos.dev"]).expect_exit(0);
        let again = self.restore(location, &target, &[]);
        again.expect_exit(2).expect_message(&["into an empty directory"]);
        let foreign = scratch.join("foreign");
        fs::create_dir(&foreign).expect("created");
        fs::write(foreign.join("holiday.jpg"), "x").expect("written");
        self.restore(location, &foreign, &[]).expect_exit(2).expect_message(&["\"holiday.jpg\""]);
        assert_eq!(fs::read_dir(&foreign).expect("listed").count(), 1);

        // The files of an interrupted restore are replaced.
        let interrupted = scratch.join("interrupted");
        fs::create_dir_all(interrupted.join("restore.draft/ledger/state")).expect("created");
        fs::write(interrupted.join("custosd.json"), "{}").expect("written");
        self.restore(location, &interrupted, &[]).expect_exit(0);
        assert!(!interrupted.join("restore.draft").exists());
    }

    /// Truncates a file that the next backup also needs.
    fn expect_truncated_file_replaced(&self) {
        let table = self.newest_table(&self.location);
        let len = fs::metadata(&table).expect("exists").len();
        fs::write(&table, "short").expect("written");
        self.verify(&self.location).expect_exit(5);
        back_up(&self.cluster.cli(), self.to(), &[]);
        assert_eq!(fs::metadata(&table).expect("exists").len(), len);
        self.verify(&self.location).expect_exit(0);
    }

    fn expect_failed_backups_ignored(&mut self) {
        let cli = self.cluster.cli();
        let file = self.scratch.text_file("file", "");
        let below_file = file.join("location");
        backup(&cli, below_file.to_str().expect("UTF-8"), &[])
            .expect_exit(2)
            .expect_message(&["cannot create folder", "file/location"]);
        backup(&cli, "ftp://x", &[]).expect_exit(2).expect_message(&["write a folder or s3://"]);
        let no_keys = cli.with_environment(vec![("AWS_ACCESS_KEY_ID", String::new())]);
        backup(&no_keys, "s3://x", &[]).expect_exit(2).expect_message(&["AWS_SECRET_ACCESS_KEY"]);
        let lock = fs::File::open(self.location.join("lock")).expect("the lock");
        lock.try_lock().expect("free");
        let locked = backup(&cli, self.to(), &[]);
        locked.expect_exit(6).expect_message(&["another backup is being written"]);
        drop(lock);

        let to = self.to().to_owned();
        let list = || cli.run_json_lines(&["cluster", "backup", "ls", "--from", &to]);
        let before = list();
        self.cluster.daemon.kill9();
        backup(&cli, &to, &[]).expect_exit(6);
        assert_eq!(list(), before);
        self.cluster.daemon.restart();
        // The next backup removes the files of an interrupted one.
        let orphan = self.location.join("files").join("0".repeat(64));
        fs::write(&orphan, "half").expect("written");
        let staging = self.location.join("staging");
        fs::create_dir_all(&staging).expect("created");
        fs::write(staging.join("x"), "half").expect("written");
        let last = back_up(&cli, &to, &["--keep", "2"]);
        assert_eq!(last["pruned"], json!(self.names));
        assert!(!orphan.exists() && !staging.exists());
        let names: Vec<_> = list().iter().map(|backup| backup["name"].clone()).collect();
        assert_eq!(names, [&before[2]["name"], &last["name"]].map(Value::clone));
        self.verify(&self.location).expect_exit(0);

        let scratch = Scratch::new("backup-other-cluster");
        let other = DevCluster::start(&scratch);
        backup(&other.cli(), &to, &[]).expect_exit(5).expect_message(&["holds backups of cluster"]);

        // With another key, the ledger would make backups that the saved key cannot restore.
        self.cluster.daemon.kill9();
        fs::copy(key_file(&other), key_file(&self.cluster)).expect("copied");
        DevCluster::expect_failure(&self.cluster.options, "it has another backup key")
            .expect(5, &["but this ledger encrypts backups with key"]);
    }
}

#[test]
fn backups_in_a_bucket_are_incremental_and_can_be_verified_and_restored() {
    let scratch = Scratch::new("backup-bucket");
    let server = S3Server::start(&scratch);
    let environment = server.bucket(BucketUsage::Disk { weight: 1 }).backup_environment();
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli().with_environment(environment.clone());
    let location = "s3://footage/ledger/backups";
    put_some(&cli, &scratch, "a", 2);
    let first = back_up(&cli, location, &[]);
    put_some(&cli, &scratch, "b", 1);
    let second = back_up(&cli, location, &["--keep", "2"]);
    assert!(number(&second, "sent_bytes") < number(&second, "bytes"), "{second}");
    let verify = ["cluster", "backup", "verify", "--from", location];
    assert_eq!(cli.run_json_lines(&verify).len(), 2);
    let key = key_file(&cluster);
    let key = key.to_str().expect("UTF-8");
    let restore = |target: &str, options: &[&str]| {
        let target = scratch.path().join(target);
        let target = target.to_str().expect("UTF-8");
        let args =
            [&["restore", "--from", location, "--data", target, "--key", key], options].concat();
        run_custosd(args, &environment)
    };
    restore("newest", &[]).expect_exit(0);
    let third = back_up(&cli, location, &["--keep", "1"]);
    assert_eq!(third["pruned"], json!([first["name"], second["name"]]));
    restore("pruned", &["--backup", text(&first, "name")]).expect_exit(4);
    let wrong = server.bucket(BucketUsage::Disk { weight: 1 }).with_wrong_secret();
    let wrong = cluster.cli().with_environment(wrong.backup_environment());
    backup(&wrong, location, &[]).expect_exit(6).expect_message(&["check the access key"]);

    let files = server.objects("ledger/backups/files");
    let largest = files.iter().max_by_key(|file| fs::metadata(file).map_or(0, |it| it.len()));
    let largest = largest.expect("the backup has files");
    let mut bytes = fs::read(largest).expect("read");
    bytes[7] ^= 1;
    fs::write(largest, bytes).expect("written");
    cli.run(verify).expect_exit(5);
    restore("damaged", &[]).expect_exit(5).expect_message(&["was altered"]);
    assert!(!scratch.path().join("damaged/custosd.json").exists());
}

#[test]
fn after_the_key_is_replaced_old_backups_restore_and_the_old_key_opens_no_new_one() {
    let scratch = Scratch::new("backup-key-replaced");
    let path = |name: &str| scratch.path().join(name).to_str().expect("UTF-8").to_owned();
    let [to, old_file, new_file] = ["backups", "old-key", "new-key"].map(path);
    let mut group = LedgerGroup::start(&scratch, 3);
    let cli = group.cli.clone();
    let files = [0, 1, 2].map(|it| group.members[it].config.data_dir().join("backup-key"));
    let restore = |key: &str, options: &[&str]| {
        let data = tempfile::tempdir_in(scratch.path()).expect("a directory");
        let dir = data.path().to_str().expect("UTF-8");
        let args = ["restore", "--from", &to, "--data", dir, "--key", key];
        let run = run_custosd([&args, options].concat(), &[]);
        if run.exit_code == Some(0) {
            assert_eq!(fs::read(data.path().join("backup-key")).ok(), fs::read(key).ok());
        }
        run
    };
    let expect_new_key = || {
        let backup = back_up(&cli, &to, &[]);
        restore(&old_file, &[]).expect_exit(5).expect_message(&["is encrypted with key"]);
        restore(&new_file, &[]).expect_exit(0);
        backup
    };
    put_some(&cli, &scratch, "before", 2);
    let old = back_up(&cli, &to, &[]);
    let old = text(&old, "name");
    for copy in [&old_file, &new_file] {
        fs::copy(&files[0], copy).expect("copied");
    }
    run_custosd(["key", "add", &new_file], &[]).expect_exit(0);
    let shown = String::from_utf8(run_custosd(["key", "show", &new_file], &[]).stdout);
    let shown = shown.expect("UTF-8");
    let states: Vec<_> = shown.lines().filter_map(|it| it.split_whitespace().nth(1)).collect();
    assert_eq!(states, ["replaced", "current"]);
    // The newest backup could be a forgery by the holder of the old key.
    restore(&new_file, &[]).expect_exit(2).expect_message(&["was replaced", "--backup"]);

    // The members that lack the new key leave the backup to the one that has it.
    fs::copy(&new_file, &files[2]).expect("copied");
    expect_new_key();
    assert!(group.member(0).log().contains("lacks backup key"));
    // The first member must not reuse anything that it has encrypted with the old key.
    for file in &files[..2] {
        fs::copy(&new_file, file).expect("copied");
    }
    let new = expect_new_key();
    let [before, after] = [old, text(&new, "name")].map(|name| files_of(to.as_ref(), name));
    assert!(after.iter().all(|new| new.len == 0 || before.iter().all(|it| it.hash != new.hash)));
    restore(&new_file, &["--backup", old]).expect_exit(0).expect_message(&["was replaced"]);
    restore(&old_file, &["--backup", old]).expect_exit(0);

    let joined = group.add(1);
    let received = group.members[joined].config.data_dir().join("backup-key");
    assert_eq!(fs::read(received).ok(), fs::read(&new_file).ok());

    // An old copy of the file does not bring the old key back, with or without a restart.
    fs::copy(&old_file, &files[0]).expect("copied");
    expect_new_key();
    group.member(0).kill9();
    let started = group.members[0].config.prepare().spawn().wait_until_ready();
    started.expect_err("an old key file").expect(5, &["but this ledger encrypts backups with key"]);
}
