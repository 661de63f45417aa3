//! With profile 4+2, evidence survives two missing or corrupt disks. With three, downloads fail and
//! never return wrong bytes.

use std::fs;

use custos_tests::{
    Cli, Content, DevCluster, Scratch, SeededRandom, SourceFile, flip_bits, remove_disk,
};

/// More than two chunks, with an incomplete last one.
const SIZE: u64 = (2 << 23) + 1_234_567;

#[test]
fn i2_evidence_survives_two_removed_disks_and_a_restart_but_not_a_third() {
    let scratch = Scratch::new("disks-removed");
    let mut cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let files = put_files(&cli, &scratch, 1);
    for removed in [1, 4] {
        remove_disk(&cluster.disk_dir(removed));
        expect_same(&cli, &files);
    }
    cluster.daemon.kill9();
    cluster.daemon.restart();
    expect_same(&cli, &files);

    remove_disk(&cluster.disk_dir(2));
    expect_unreadable(&cli, &scratch, &files);
    assert!(!cluster.daemon.has_ended(), "the server ended");
    // Metadata does not need shards.
    cli.run(["show", "--json", &files[0].1]).expect_exit(0);
}

#[test]
fn i1_i2_evidence_survives_one_removed_and_one_corrupt_disk() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("removed-and-corrupt");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let files = put_files(&cli, &scratch, 2);
    remove_disk(&cluster.disk_dir(5));
    expect_same(&cli, &put_files(&cli, &scratch, 3));
    flip_bits(&cluster.disk_dir(4), &mut random);
    expect_same(&cli, &files);
}

#[test]
fn i2_evidence_survives_two_corrupt_disks_but_not_three() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("disks-corrupt");
    let cluster = DevCluster::start(&scratch);
    let cli = cluster.cli();
    let files = put_files(&cli, &scratch, 4);
    for corrupt in [0, 3] {
        flip_bits(&cluster.disk_dir(corrupt), &mut random);
        expect_same(&cli, &files);
    }
    // Downloads can have repaired the first two disks, so three others are damaged.
    for corrupt in [1, 2, 4] {
        flip_bits(&cluster.disk_dir(corrupt), &mut random);
    }
    expect_unreadable(&cli, &scratch, &files);
}

fn put_files(cli: &Cli, scratch: &Scratch, seed: u64) -> Vec<(SourceFile, String)> {
    let put = |size| {
        let file = scratch.source_file(&format!("{seed}-{size}.bin"), Content { seed, size });
        let id = cli.put(&file).evidence_id;
        (file, id)
    };
    [SIZE, 100_000].map(put).into()
}

fn expect_same(cli: &Cli, files: &[(SourceFile, String)]) {
    for (file, id) in files {
        cli.expect_same(&file.path, id);
    }
}

/// Checks that a download fails, returns only right bytes before the error, and leaves no file.
fn expect_unreadable(cli: &Cli, scratch: &Scratch, files: &[(SourceFile, String)]) {
    let dir = scratch.folder("output");
    let output = dir.join("copy.bin");
    for (file, id) in files {
        // Each can retry for a minute, so both run at once.
        let to_stdout = cli.spawn(["get", id]);
        let to_file = cli.run(["get", id, "-o", output.to_str().expect("UTF-8")]);
        to_file.expect_exit_in(&[5, 6]).expect_message(&[id]);
        assert_eq!(fs::read_dir(&dir).expect("listed").count(), 0, "a file was left");
        let to_stdout = to_stdout.wait();
        to_stdout.expect_exit_in(&[5, 6]).expect_message(&[id]);
        let len = to_stdout.stdout.len() as u64;
        assert!(to_stdout.stdout == file.content.bytes(0..len), "wrong bytes were returned");
    }
}
