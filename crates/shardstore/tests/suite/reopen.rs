use std::fs;
use std::path::Path;

use custos_core::Timestamp;
use custos_ports::{ShardError, ShardStore, ShardWrite};
use custos_shardstore::{DiskId, LocalDisk, OpenMode, Options, PooledBuffer};

use crate::support::{
    assert_absent, assert_whole, create, extent, files_named, flip, open, remove_index, shard,
};

async fn create_with_shards(dir: &Path, count: u64) {
    let disk = create(dir);
    for number in 0..count {
        disk.write(shard(number, 100)).await.expect("written");
    }
}

#[tokio::test]
async fn an_unusable_index_is_rebuilt() {
    let (dir, other) = (tempfile::tempdir().expect("tempdir"), tempfile::tempdir().expect("dir"));
    create_with_shards(dir.path(), 10).await;
    let mode = OpenMode::Create { id: DiskId::from_bytes([2; 16]) };
    let disk = LocalDisk::open(Options::new(other.path(), "other", mode)).expect("created");
    disk.write(shard(900, 50)).await.expect("written");
    drop(disk);
    let index = dir.path().join("index");
    let use_index_of_another_disk = || {
        remove_index(dir.path());
        fs::rename(other.path().join("index"), &index).expect("moved");
    };
    let overwrite_index = || {
        for entry in fs::read_dir(&index).expect("listed") {
            fs::write(entry.expect("entry").path(), b"rubbish").expect("written");
        }
    };
    let damages: [&dyn Fn(); 2] = [&use_index_of_another_disk, &overwrite_index];
    for damage in damages {
        damage();
        let disk = open(dir.path());
        assert_absent(&disk, 900).await;
        for number in 0..10 {
            assert_whole(&disk, &shard(number, 100)).await;
        }
    }
}

#[tokio::test]
async fn an_index_with_a_corrupt_table_is_rebuilt_on_reopen() {
    let dir = tempfile::tempdir().expect("tempdir");
    create_with_shards(dir.path(), 400).await;
    let files = fs::read_dir(dir.path().join("index")).expect("listed");
    let tables = files.map(|entry| entry.expect("entry").path());
    for table in tables.filter(|path| path.extension().is_some_and(|end| end == "sst")) {
        let middle = fs::metadata(&table).expect("metadata").len() / 2;
        flip(&table, usize::try_from(middle).expect("small"));
    }

    let error = open(dir.path()).list_all(None, None, 1000).await.expect_err("corrupt index");
    assert!(matches!(error, ShardError::Offline { .. }), "{error}");
    assert!(error.to_string().contains("index"), "{error}");
    let disk = open(dir.path());
    for number in 0..400 {
        assert_whole(&disk, &shard(number, 100)).await;
    }
    drop(disk);
    assert_eq!(open(dir.path()).scan_report().extents_scanned, 0, "it is rebuilt only once");
}

#[tokio::test]
async fn each_retention_month_has_one_extent_that_is_reused_after_a_reopen() {
    let dir = tempfile::tempdir().expect("tempdir");
    let in_month = |number: u64| ShardWrite {
        retain_until: Timestamp::from_millis(1_800_000_000_000)
            .plus_days(u32::try_from(number % 10).expect("small") * 30),
        ..shard(number, 2_000)
    };
    for round in 0..3 {
        let disk = if round == 0 { create(dir.path()) } else { open(dir.path()) };
        for number in round * 30..round * 30 + 30 {
            disk.write(in_month(number)).await.expect("written");
        }
        drop(disk);
        assert_eq!(files_named(dir.path(), "EXT-").len(), 10);
    }
    remove_index(dir.path());
    let disk = open(dir.path());
    for number in 0..90 {
        assert_whole(&disk, &in_month(number)).await;
    }
}

#[tokio::test]
async fn closing_a_disk_frees_preallocated_space() {
    let dir = tempfile::tempdir().expect("tempdir");
    let disk = create(dir.path());
    disk.write(shard(1, 5_000)).await.expect("written");
    let len = || fs::metadata(extent(dir.path(), 1)).expect("metadata").len();
    assert_eq!(len(), 16 << 20);
    drop(disk);
    // Extent header, record head and two payload blocks.
    assert_eq!(len(), 4 * 4096);
}

#[tokio::test]
async fn i1_payloads_that_are_written_without_a_copy_are_found_by_a_scan() {
    let dir = tempfile::tempdir().expect("tempdir");
    let lens = [100, 1 << 20, (1 << 20) + 5, 2 << 20, 4096, (3 << 20) - 1, 7];
    let shards = (0..).zip(lens).map(|(number, len)| {
        let shard = shard(number, len);
        let mut buffer = PooledBuffer::take(len);
        buffer.bytes_mut().fill(0xee);
        buffer.bytes_mut()[..len].copy_from_slice(&shard.payload);
        ShardWrite { payload: bytes::Bytes::from_owner(buffer).slice(..len), ..shard }
    });
    let shards: Vec<_> = shards.collect();
    let disk = std::sync::Arc::new(create(dir.path()));
    // Concurrent, so that they share commits.
    let writes = shards.iter().cloned().map(|shard| {
        let disk = disk.clone();
        async move { disk.write(shard).await.expect("written") }
    });
    writes.collect::<tokio::task::JoinSet<()>>().join_all().await;
    drop(disk);
    remove_index(dir.path());
    let disk = open(dir.path());
    for shard in &shards {
        assert_whole(&disk, shard).await;
    }
}
