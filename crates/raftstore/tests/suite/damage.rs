//! Damage in any file either loses nothing, or is reported. A power failure is not damage (ADR 32).

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_ports::{
    Ledger,
    fakes::{FileDamage, Random, copy_files, files_below},
};
use custos_raftstore::{OpenError, Options, RaftStore, RaftStoreHandle};
use custos_testkit::short_or_long;

use crate::support::{self, has_upload, log_size, open_begun, open_upload};
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

const UPLOADS: u64 = 30;
const LIMIT: Duration = Duration::from_secs(60);

fn copy_of(dir: &Path) -> TempDir {
    let copy = tempfile::tempdir().expect("temporary directory");
    copy_files(dir, copy.path());
    copy
}

fn contents(dir: &Path) -> Vec<(Vec<u8>, PathBuf)> {
    let files = files_below(dir).into_iter().filter(|it| it != Path::new("lock"));
    files.map(|it| (fs::read(dir.join(&it)).expect("read"), it)).collect()
}

/// Returns the last file below `folder` whose name has `part`.
fn file(dir: &Path, folder: &str, part: &str) -> PathBuf {
    let mut files = files_below(&dir.join(folder)).into_iter();
    dir.join(folder).join(files.rfind(|it| it.to_string_lossy().contains(part)).expect(part))
}

async fn until(mut condition: impl FnMut() -> bool) {
    let waiting = async {
        while !condition() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(LIMIT, waiting).await.expect("the condition holds in time");
}

/// Returns an idle store with each kind of file: tables, a snapshot, a purged log, and entries that
/// are only in the write-ahead log.
async fn filled(dir: &Path, scrub_pause_min: Duration) -> RaftStoreHandle {
    let options = Options { scrub_pause_min, ..support::options(dir) };
    let purging = Options { snapshot_entries: 15, snapshot_tail_entries: 2, ..options.clone() };
    let mut store = RaftStore::open(purging).await.expect("opens");
    store.submit(support::init()).await.expect("the cluster begins");
    for number in 0..UPLOADS {
        // The log has 15 entries now. Entries that are applied during the snapshot get a table of
        // their own, and with one table more, RocksDB merges them all when the store stops.
        if number == 12 {
            until(|| store.status().expect("running").purged.is_some()).await;
        }
        if number == 20 {
            store.shutdown().await;
            store = RaftStore::open(options.clone()).await.expect("opens");
        }
        store.submit(open_upload(number)).await.expect("the upload opens");
    }
    store
}

/// Opens a store, and checks that it has exactly these uploads.
async fn reopen(dir: &Path, uploads: u64, case: &str) -> Result<(), OpenError> {
    let node_id = RaftStore::node_of(dir).ok().flatten();
    let options = support::options(dir);
    let options = Options { node_id: node_id.unwrap_or(options.node_id), ..options };
    let store = RaftStore::open(options).await?;
    assert_eq!(log_size(&store).await, uploads + 1, "{case}");
    for number in 0..uploads {
        assert!(has_upload(&store, number).await, "{case}: upload {number} is lost");
    }
    store.shutdown().await;
    Ok(())
}

#[tokio::test]
async fn i1_damage_in_any_file_loses_nothing_or_is_reported_and_changes_nothing() {
    let stopped = tempfile::tempdir().expect("temporary directory");
    let store = filled(stopped.path(), LIMIT).await;
    let killed = copy_of(stopped.path());
    store.shutdown().await;
    let (mut random, mut opened, mut refused) = (Random::new(35), 0, 0);
    for (end, image) in [("killed", killed), ("stopped", stopped)] {
        for (file, damage) in FileDamage::cases(image.path(), short_or_long(1, 60), &mut random) {
            let (copy, case) = (copy_of(image.path()), format!("{end}, {file:?}, {damage:?}"));
            damage.apply(&copy.path().join(&file));
            let before = contents(copy.path());
            let checked = RaftStore::check(copy.path()).await;
            let Err(error) = reopen(copy.path(), UPLOADS, &case).await else {
                checked.expect(&case);
                opened += 1;
                continue;
            };
            refused += 1;
            assert!(
                checked.is_err_and(|it| it.is_damage()) && error.is_damage(),
                "{case}: {error}"
            );
            assert!(before == contents(copy.path()), "{case}: files were changed");
            let name = file.file_name().expect("a name").to_string_lossy();
            // Nothing records the number of the write-ahead log.
            let is_unknown = damage == FileDamage::Delete && name.ends_with(".log");
            let name = if is_unknown { "*.log" } else { &name };
            assert!(error.to_string().contains(name), "{case}: {error}");
            assert!(!file.starts_with("snapshots"), "{case}: {error}");
        }
    }
    println!("{opened} opened with all uploads, {refused} refused");
    assert!(opened > 0 && refused > 0);
}

#[tokio::test]
async fn i1_a_log_that_is_torn_anywhere_in_its_last_unsynced_record_opens() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let wal = || fs::read(file(dir.path(), "log", ".log")).expect("read");
    // The last record has two fragments, because it crosses a block.
    let mut uploads = 0;
    let (image, synced, whole) = loop {
        let (image, synced) = (copy_of(dir.path()), wal().len());
        store.submit(open_upload(uploads)).await.expect("the upload opens");
        if wal().len() > 32 << 10 {
            break (image, synced, wal());
        }
        uploads += 1;
    };
    store.shutdown().await;
    for at in (synced + 1..whole.len()).step_by(short_or_long(61, 1)) {
        let (mut no_end, mut no_start) = (whole.clone(), whole.clone());
        no_end[at..].fill(0);
        no_start[synced..at].fill(0);
        for torn in [&whole[..at], &no_end, &no_start].into_iter().filter(|it| *it != whole) {
            let (copy, case) = (copy_of(image.path()), format!("torn at {at}"));
            fs::write(file(copy.path(), "log", ".log"), torn).expect("written");
            for _ in 0..2 {
                reopen(copy.path(), uploads, &case).await.expect(&case);
            }
        }
    }
}

#[tokio::test]
async fn i1_later_records_reveal_damage_if_the_sync_mark_is_old_or_missing() {
    let dir = tempfile::tempdir().expect("temporary directory");
    let store = open_begun(dir.path()).await;
    let old_mark = fs::read(dir.path().join("log-synced")).expect("read");
    let mut starts = Vec::new();
    for number in 0..3 {
        starts.push(fs::read(file(dir.path(), "log", ".log")).expect("read").len());
        store.submit(open_upload(number)).await.expect("the upload opens");
    }
    for (mark, start) in [(old_mark, starts[1]), (Vec::new(), starts[0])] {
        // The checksum, the length, the type and the contents of a record.
        for offset in [0, 5, 6, 40] {
            let copy = copy_of(dir.path());
            fs::write(copy.path().join("log-synced"), &mark).expect("written");
            FileDamage::Flip((start + offset) * 8 + 5).apply(&file(copy.path(), "log", ".log"));
            let error = reopen(copy.path(), 3, "flipped").await.expect_err("damaged");
            assert!(error.to_string().contains(&format!("record at byte {start}")), "{error}");
        }
    }
    store.shutdown().await;
}

#[tokio::test]
async fn i1_a_short_log_without_a_sync_mark_is_found_before_anything_changes() {
    let stopped = tempfile::tempdir().expect("temporary directory");
    let store = filled(stopped.path(), LIMIT).await;
    let killed = copy_of(stopped.path());
    store.shutdown().await;
    for (image, damage) in [
        (&stopped, FileDamage::Truncate(0)),
        (&stopped, FileDamage::Truncate(1000)),
        (&killed, FileDamage::Delete),
    ] {
        let copy = copy_of(image.path());
        // Release 0.1.0 has none.
        fs::remove_file(copy.path().join("log-synced")).expect("removed");
        damage.apply(&file(copy.path(), "log", ".log"));
        let error = RaftStore::check(copy.path()).await.expect_err("damaged");
        assert!(error.is_damage() && error.to_string().contains(".log"), "{damage:?}: {error}");
    }
}

#[tokio::test]
async fn a_record_type_that_rocksdb_would_read_for_ever_is_reported() {
    let dir = tempfile::tempdir().expect("temporary directory");
    filled(dir.path(), LIMIT).await.shutdown().await;
    for (folder, part) in [("log", "MANIFEST"), ("log", ".log"), ("state", "MANIFEST")] {
        let copy = copy_of(dir.path());
        let path = file(copy.path(), folder, part);
        let bytes = fs::read(&path).expect("read");
        let second = 7 + usize::from(u16::from_le_bytes([bytes[4], bytes[5]]));
        FileDamage::Flip((second + 6) * 8 + 2).apply(&path);
        let error = RaftStore::check(copy.path()).await.expect_err("damaged");
        assert!(error.is_damage() && error.to_string().contains(part), "{error}");
    }
}

#[tokio::test]
async fn a_state_that_was_moved_aside_is_rebuilt_only_from_a_complete_log() {
    let [young, old] = [(); 2].map(|()| tempfile::tempdir().expect("temporary directory"));
    let store = open_begun(young.path()).await;
    store.submit(open_upload(0)).await.expect("the upload opens");
    store.shutdown().await;
    filled(old.path(), LIMIT).await.shutdown().await;
    for dir in [&young, &old] {
        fs::remove_dir_all(dir.path().join("state")).expect("removed");
    }
    reopen(young.path(), 1, "complete").await.expect("opens");
    assert!(reopen(old.path(), UPLOADS, "purged").await.is_err_and(|it| it.is_damage()));
}

#[tokio::test]
async fn i9_the_scrub_finds_damage_that_nothing_reads() {
    for (folder, part) in [
        ("log", ".sst"),
        ("log", "MANIFEST"),
        ("state", ".sst"),
        ("state", "ACTIVE"),
        ("snapshots", "MANIFEST"),
        ("", "raftstore.json"),
    ] {
        let dir = tempfile::tempdir().expect("temporary directory");
        let store = filled(dir.path(), Duration::from_millis(200)).await;
        let path = file(dir.path(), folder, part);
        FileDamage::Flip(80).apply(&path);
        let fault = timeout(LIMIT, store.failed()).await.expect(part).to_string();
        assert!(fault.contains(path.to_str().expect("UTF-8")), "{fault}");
        store.shutdown().await;
        assert!(RaftStore::is_suspect(dir.path()));
        let opens = reopen(dir.path(), UPLOADS, part).await.is_ok();
        assert_eq!((opens, RaftStore::is_suspect(dir.path())), (folder == "snapshots", !opens));
    }
}

#[tokio::test]
async fn i9_the_scrub_repairs_the_write_ahead_log_from_memory() {
    for damage in [FileDamage::Flip(8000), FileDamage::Truncate(1000), FileDamage::Delete] {
        let dir = tempfile::tempdir().expect("temporary directory");
        let store = filled(dir.path(), Duration::from_millis(200)).await;
        let table = file(dir.path(), "log", ".sst");
        damage.apply(&file(dir.path(), "log", ".log"));
        until(|| file(dir.path(), "log", ".sst") != table).await;
        store.submit(open_upload(UPLOADS)).await.expect("the store continues");
        store.shutdown().await;
        assert!(!RaftStore::is_suspect(dir.path()));
        reopen(dir.path(), UPLOADS + 1, "repaired").await.expect("opens");
    }
}
