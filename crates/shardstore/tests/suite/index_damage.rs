//! Damage in a file of the index neither hides a shard nor brings back a deleted one.

use std::path::Path;

use custos_ports::fakes::{FileDamage, copy_files};
use custos_ports::{ShardError, ShardStore};
use custos_shardstore::{LocalDisk, OpenMode, Options};

use crate::support::{AUTHORIZATION, ID, Random, key, shard};

fn open(dir: &Path, mode: OpenMode) -> LocalDisk {
    let mut options = Options::new(dir, "disk 0", mode);
    options.extent_bytes_max = 64 << 10;
    options.preallocate_bytes = 16 << 10;
    options.compaction_bytes_per_second = 0;
    LocalDisk::open(options).expect("opened")
}

#[tokio::test]
async fn i1_a_disk_has_exactly_its_shards_after_damage_in_any_file_of_its_index() {
    let [stopped, killed] = [(); 2].map(|()| tempfile::tempdir().expect("tempdir"));
    let mut disk = open(stopped.path(), OpenMode::Create { id: ID });
    for number in 0..20 {
        disk.write(shard(number, 100)).await.expect("written");
        if number == 5 {
            drop(disk);
            disk = open(stopped.path(), OpenMode::Existing);
        } else if number == 15 {
            disk.remove(&[0, 1, 2, 3, 4].map(key), AUTHORIZATION).await.expect("removed");
            // It flushes the index.
            assert!(disk.compact().await.expect("compacted").extents_removed > 0);
        }
    }
    let expected = disk.list_all(None, None, 100).await.expect("listed");
    copy_files(stopped.path(), killed.path());
    drop(disk);
    let parts = custos_testkit::short_or_long(3, 60);
    for image in [killed.path(), stopped.path()] {
        for (file, damage) in FileDamage::cases(&image.join("index"), parts, &mut Random::new(35)) {
            let copy = tempfile::tempdir().expect("tempdir");
            copy_files(image, copy.path());
            damage.apply(&copy.path().join("index").join(&file));
            let list =
                async || open(copy.path(), OpenMode::Existing).list_all(None, None, 100).await;
            let listed = match list().await {
                // A read has found a damaged table, so the next open rebuilds the index.
                Err(ShardError::Offline { .. }) => list().await,
                listed => listed,
            };
            assert!(listed.is_ok_and(|it| it == expected), "{file:?}, {damage:?}");
        }
    }
}
