//! Real camera footage is downloaded unchanged, whole and in part, also with two disks lost.

use std::{env, fs, path::PathBuf};

use custos_tests::{DevCluster, Scratch, put_args, remove_disk};

/// Returns the clips of `cargo xtask footage`.
fn clips() -> Vec<PathBuf> {
    let dir = env::var_os("CUSTOS_FOOTAGE_DIR")
        .expect("CUSTOS_FOOTAGE_DIR names the directory of clips: run `cargo xtask test footage`");
    let entries = fs::read_dir(&dir).expect("the directory of clips");
    let clips = entries.map(|entry| entry.expect("an entry").path());
    let clips: Vec<_> = clips
        .filter(|path| path.extension().is_some_and(|ending| ending == "mp4" || ending == "avi"))
        .collect();
    assert!(!clips.is_empty(), "no clip in {dir:?}");
    clips
}

#[test]
fn i2_real_footage_is_downloaded_unchanged_with_two_disks_lost() {
    let scratch = Scratch::new("footage");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let mut sealed = Vec::new();
    for original in clips() {
        let clip = scratch.path().join(original.file_name().expect("a file has a name"));
        fs::copy(&original, &clip).expect("copied");
        let id = cli.run(put_args(&clip, &[])).receipt().evidence_id;
        let shown = cli.run_json(&["show", &id]);
        let kind = shown.pointer("/descriptor/kind").or_else(|| shown.get("kind"));
        assert_eq!(kind.and_then(|kind| kind.as_str()), Some("video"), "{shown}");
        sealed.push((clip, id));
    }
    for lost in [None, Some(0), Some(3)] {
        if let Some(disk) = lost {
            remove_disk(&cluster.disk_dir(disk));
        }
        for (clip, id) in &sealed {
            cli.expect_same(clip, id);
            let bytes = fs::read(clip).expect("read");
            let (first, last) = (bytes.len() / 3, bytes.len() / 2);
            let range = cli.get_range(id, first as u64, last as u64);
            assert!(range == bytes[first..=last], "{first}-{last} of {}", clip.display());
        }
    }
}
