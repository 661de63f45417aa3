use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    thread,
};

use custos_core::{ErrorKind, search::Search};
use custos_ledger::Command;
use custos_search::Commit;

use crate::world::{World, developer, video};

fn total(world: &World) -> Result<u64, String> {
    let page = world.index.search(&developer(), &Search { limit: 1, ..Search::default() });
    page.map(|it| it.total_size.expect("counted")).map_err(|error| {
        assert_eq!(error.kind(), ErrorKind::Unavailable);
        error.to_string()
    })
}

fn file_with(dir: &Path, suffix: &str) -> PathBuf {
    let mut files = fs::read_dir(dir).expect("listed").map(|it| it.expect("an entry").path());
    files.find(|it| it.to_string_lossy().ends_with(suffix)).expect("such a file")
}

/// Replaces the file, because a mapped one must not be truncated.
fn edit(file: &Path, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(file).expect("read");
    change(&mut bytes);
    fs::remove_file(file).and_then(|()| fs::write(file, bytes)).expect("written");
}

#[test]
fn a_damaged_or_missing_index_is_rebuilt() {
    let mut world = World::new();
    let id = world.put(video(-9));
    world.update(Commit::Now);
    let mut check = |what: &str, damage: &dyn Fn(&Path)| {
        world.restart();
        let segment = file_with(&world.dir(), ".idx");
        damage(&world.dir());
        world.update(Commit::AndVerify);
        assert_eq!(world.find(&developer(), Default::default()), [id], "{what}");
        assert_eq!(segment.exists(), what == "intact", "{what}");
    };
    check("intact", &|_| {});
    check("missing", &|dir| fs::remove_dir_all(dir).expect("removed"));
    for suffix in ["meta.json", ".idx", ".term", ".fast", ".store"] {
        check(suffix, &|dir| edit(&file_with(dir, suffix), |it| it[5] ^= 0x80));
        check(suffix, &|dir| edit(&file_with(dir, suffix), |it| it.truncate(it.len() / 2)));
        check(suffix, &|dir| fs::remove_file(file_with(dir, suffix)).expect("removed"));
    }
    for (old, new) in
        [(r#"format\":"#, r#"format\":9"#), (r#""segments":"#, r#""segments": [], "lost":"#)]
    {
        check(old, &|dir| {
            edit(&dir.join("meta.json"), |it| {
                *it = String::from_utf8_lossy(it).replace(old, new).into()
            })
        });
    }

    for suffix in [".idx", ".term", ".fast", ".store"] {
        fs::write(file_with(&world.dir(), suffix), []).expect("truncated while it is open");
        assert!(total(&world).is_err(), "{suffix}");
        world.update(Commit::Now);
        assert_eq!(total(&world), Ok(1));
    }
    fs::remove_dir_all(world.dir()).expect("removed while it is open");
    world.put(video(-9));
    assert!(world.index.update(Commit::Now).is_err());
    world.update(Commit::Now);
    assert_eq!(total(&world), Ok(2));
}

#[test]
fn the_index_of_a_restored_ledger_is_rebuilt_and_reports_its_progress() {
    let mut world = World::new();
    let backup = world.state.0.read().clone();
    world.put(video(-9));
    world.update(Commit::Now);
    *world.state.0.write() = backup;
    let id = world.put(video(-9));
    for _ in 0..20_000 {
        world.submit(&developer(), Command::RecordBackup).expect("entered");
    }
    world.restart();
    for percent in [0, 5, 10] {
        assert_eq!(total(&world), Err(format!("search_index: being rebuilt, {percent} %")));
        assert!(!world.index.update(Commit::WhenFull).expect("updated"));
    }
    world.update(Commit::Now);
    assert_eq!(world.find(&developer(), Default::default()), [id]);
}

#[test]
fn what_was_just_sealed_is_found_once_while_commits_run() {
    let mut world = World::new();
    let (index, is_done) = (world.index.clone(), AtomicBool::new(false));
    let totals: Vec<_> = thread::scope(|scope| {
        scope.spawn(|| {
            while !is_done.load(Ordering::Relaxed) {
                index.update(Commit::Now).expect("updated");
            }
        });
        let totals = (0..500)
            .map(|_| {
                world.put(video(-9));
                total(&world)
            })
            .collect();
        is_done.store(true, Ordering::Relaxed);
        totals
    });
    assert_eq!(totals, (1..=500).map(Ok).collect::<Vec<_>>());
}
