use std::process::Command;

use custos_core::{ErrorKind, Fullness};
use custos_ports::{ShardError, ShardStore, ShardWrite, WritePurpose};
use custos_shardstore::{LocalDisk, OpenMode, Options};

use crate::support::{AUTHORIZATION, ID, assert_absent, assert_whole, create, key, open, shard};

#[tokio::test]
async fn a_full_disk_rejects_writes_and_accepts_reads_and_removals() {
    let dir = tempfile::tempdir().expect("tempdir");
    let disk = create(dir.path());
    for number in 1..4 {
        disk.write(shard(number, 50_000)).await.expect("written");
    }
    drop(disk);

    let mut options = Options::new(dir.path(), "full", OpenMode::Existing);
    options.reserved_bytes = u64::MAX;
    let disk = LocalDisk::open(options).expect("opened");
    for _ in 0..2 {
        let error = disk.write(shard(4, 50_000)).await.expect_err("no space");
        assert!(matches!(error, ShardError::Full { .. }), "{error}");
        assert_eq!(error.kind(), ErrorKind::Exhausted);
    }
    assert_whole(&disk, &shard(1, 50_000)).await;
    disk.remove(&[key(2)], AUTHORIZATION).await.expect("removals use the reserved space");
    assert_absent(&disk, 2).await;
    assert_absent(&disk, 4).await;
    assert_eq!(disk.status().await.offline, None);
    drop(disk);

    let disk = open(dir.path());
    disk.write(shard(4, 50_000)).await.expect("there is space again");
    for number in [1, 3, 4] {
        assert_whole(&disk, &shard(number, 50_000)).await;
    }
    assert_absent(&disk, 2).await;
}

#[tokio::test]
async fn repair_is_rejected_before_new_evidence() {
    let dir = tempfile::tempdir().expect("tempdir");
    drop(create(dir.path()));
    let mut options = Options::new(dir.path(), "filling", OpenMode::Existing);
    options.near_full_permille = 0;
    options.backfill_full_permille = 0;
    let disk = LocalDisk::open(options).expect("opened");
    assert_eq!(disk.status().await.fullness, Fullness::BackfillFull);
    let repair = ShardWrite { purpose: WritePurpose::Backfill, ..shard(1, 5_000) };
    let error = disk.write(repair.clone()).await.expect_err("too full for repair");
    assert!(matches!(error, ShardError::Full { .. }), "{error}");
    disk.write(shard(1, 5_000)).await.expect("new evidence is accepted");
    disk.write(repair).await.expect("it is already stored");
}

/// A small file system that is unmounted when it is dropped.
struct SmallFileSystem {
    dir: tempfile::TempDir,
}

impl SmallFileSystem {
    /// Returns `None` without the permission to mount one.
    fn mount(options: &str) -> Option<Self> {
        let dir = tempfile::tempdir().expect("tempdir");
        let mut mount = Command::new("mount");
        let mount = mount.args(["-t", "tmpfs", "-o", options, "tmpfs"]).arg(dir.path());
        let reason = match mount.output() {
            Ok(output) if output.status.success() => return Some(Self { dir }),
            Ok(output) => String::from_utf8_lossy(&output.stderr).trim().replace('\n', " "),
            Err(error) => error.to_string(),
        };
        custos_testkit::skip(&format!("cannot mount a tmpfs: {reason}"));
        None
    }

    fn options(&self, mode: OpenMode) -> Options {
        let mut options = Options::new(self.dir.path().join("disk"), "small", mode);
        options.extent_bytes_max = 4 << 20;
        options.preallocate_bytes = 1 << 20;
        options.reserved_bytes = 8 << 20;
        options.compaction_bytes_per_second = 0;
        options
    }
}

impl Drop for SmallFileSystem {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(self.dir.path()).status();
    }
}

#[tokio::test]
async fn compaction_frees_space_on_a_full_file_system() {
    let Some(small) = SmallFileSystem::mount("size=64m") else { return };
    let disk = LocalDisk::open(small.options(OpenMode::Create { id: ID })).expect("made");
    let mut seen = vec![Fullness::Normal];
    let mut written = 0;
    let error = loop {
        let outcome = disk.write(shard(written, 300_000)).await;
        let now = disk.status().await.fullness;
        if seen.last() != Some(&now) {
            seen.push(now);
        }
        match outcome {
            Ok(()) => written += 1,
            Err(error) => break error,
        }
    };
    assert!(matches!(error, ShardError::Full { .. }), "{error}");
    assert_eq!(seen, Fullness::ALL, "in this order");
    assert!(written > 140, "{written} shards of 300,000 bytes went into 64 MiB");
    let status = disk.status().await;
    assert_eq!(status.offline, None);
    assert!(status.free_bytes >= 8 << 20, "{status:?}");
    assert!(status.stored_bytes >= written * 300_000, "{status:?}");

    // Removals and compaction work on a full disk.
    let removed: Vec<_> = (0..written).filter(|number| number % 3 != 0).map(key).collect();
    disk.remove(&removed, AUTHORIZATION).await.expect("removed");
    let done = disk.compact().await.expect("compacted");
    assert!(done.bytes_freed > 10 << 20, "{done:?}");
    assert!(disk.status().await.fullness < Fullness::NearFull);
    disk.write(shard(10_000, 300_000)).await.expect("there is space again");
    drop(disk);
    let disk = LocalDisk::open(small.options(OpenMode::Existing)).expect("opened");
    for number in (0..written).filter(|number| number % 3 == 0) {
        assert_whole(&disk, &shard(number, 300_000)).await;
    }
    assert_absent(&disk, 1).await;
}

#[tokio::test]
async fn without_free_inodes_only_removals_are_accepted() {
    let Some(small) = SmallFileSystem::mount("size=64m,nr_inodes=90") else { return };
    let mut options = small.options(OpenMode::Create { id: ID });
    options.extent_bytes_max = 16 << 10;
    options.preallocate_bytes = 4 << 10;
    let disk = LocalDisk::open(options).expect("made");
    let mut written = 0;
    let error = loop {
        match disk.write(shard(written, 7_000)).await {
            Ok(()) => written += 1,
            Err(error) => break error,
        }
    };
    assert!(matches!(error, ShardError::Full { .. }), "{error}");
    let status = disk.status().await;
    assert_eq!((status.fullness, status.offline), (Fullness::Full, None));
    assert!(status.free_bytes > 32 << 20, "there are free bytes");
    assert!(status.suspect.expect("a reason").to_string().contains("of its 90 inodes are free"));
    disk.remove(&[key(0), key(1), key(2)], AUTHORIZATION).await.expect("removed");
    assert!(disk.compact().await.expect("compacted").extents_removed > 0);
    assert_whole(&disk, &shard(written - 1, 7_000)).await;
}
