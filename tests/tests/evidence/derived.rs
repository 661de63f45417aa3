//! Derived files in one process, with the real ffmpeg: from the upload to the destruction.

mod ffmpeg;

use std::fs;

use custos_tests::{
    Agency, Cli, ClusterStatus, DevCluster, DevOptions, JOB_LIMIT, Scratch, remove_disk, text,
    tool_dir, unplayable_video, wait_until,
};

fn status(cli: &Cli) -> ClusterStatus {
    serde_json::from_value(cli.run_json(&["cluster", "status"])).expect("a status")
}

#[test]
fn i3_i9_derived_files_are_repaired_and_destroyed_like_evidence_but_are_in_no_list() {
    let Some(_) = tool_dir("CUSTOS_FOOTAGE_DIR") else { return };
    let scratch = Scratch::new("derived");
    let mut cluster =
        DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(&scratch) });
    let agency = Agency::register(&cluster, &scratch);
    let Agency { developer, custodian, administrator, .. } = &agency;
    let put = |file| {
        custodian.run(custos_tests::put_args(file, &["--kind", "video"])).receipt().evidence_id
    };
    let files = [
        unplayable_video(&scratch, 2),
        unplayable_video(&scratch, 1800),
        scratch.text_file("false.mp4", "no video"),
    ];
    let [short, long, broken] = files.each_ref().map(|it| put(it.as_path()));
    assert_eq!(custodian.wait_for_job(&short, "pictures", &["queued"])["code"], "no-worker");

    cluster.restart_ahead(366);
    agency.confirm_clock();
    agency.approved_disposition(&[&short, &long, &broken]);
    cluster.restart_ahead(380);
    // On a busy machine, a job that nobody waits for can take long.
    custodian.run_json(&["derived", "make", &long, "pictures"]);
    cluster.daemon.restart_with_media();
    custodian.wait_for_job(&short, "pictures", &["done"]);
    let derived = custodian.derive(&short, "viewing-copy");
    let contents = Vec::from_iter(derived.iter().map(|it| custodian.content(it)));
    let [poster, sprite, copy] = &contents[..] else { panic!("{derived:?}") };
    assert_eq!([&poster[..2], &sprite[..2], &copy[4..8]], [&b"\xff\xd8"[..], b"\xff\xd8", b"ftyp"]);
    developer.expect_same(&files[0], &short);
    administrator.expect_rejected(
        &["get", &derived[2], "--scope=view", "-o", &scratch.path().join("x").to_string_lossy()],
        "R23",
        "role",
    );
    assert!(
        custodian
            .run_json(&["show", &derived[2]])
            .to_string()
            .contains(&format!("derived from {short}"))
    );
    assert_eq!((custodian.list_ids().len(), custodian.run_json_lines(&["find"]).len()), (3, 3));

    let failed = custodian.wait_for_job(&broken, "pictures", &["failed"]);
    assert_eq!(failed["attempts"], 1);
    custodian
        .run(["derived", "make", &broken, "pictures"])
        .expect_message(&[text(&failed, "detail"), "--retry"]);

    let package = scratch.path().join("package").display().to_string();
    developer.run(["export", &short, "-o", &package]).expect_exit(0);
    let keys = scratch.path().join("keys").display().to_string();
    fs::write(&keys, &developer.run(["log", "keys"]).expect_exit(0).stdout).expect("written");
    developer.run(["verify", &package, "--keys", &keys]).expect_exit(0);

    custodian.wait_for_job(&long, "pictures", &["done"]);
    let lost = cluster.disk_dir(0);
    cluster.daemon.terminate();
    remove_disk(&lost);
    cluster.daemon.restart();
    // Each disk has a shard of every chunk: those of three originals, four pictures and one copy.
    let mut chunks = 0;
    wait_until("the reports of two disks", JOB_LIMIT, || {
        let counts = Vec::from_iter(status(developer).disks().map(|it| it.shards()));
        chunks = counts.iter().copied().max().unwrap_or(0);
        chunks >= 8 && counts.iter().sum::<u64>() == 2 * chunks
    });
    developer.run_json(&["disk", "add", "--node", "dev", &lost.to_string_lossy(), "--create"]);
    wait_until("the repair", JOB_LIMIT, || {
        let now = status(developer);
        now.fully_redundant && now.shards() == 3 * chunks
    });

    custodian.run_json(&["derived", "make", &long, "viewing-copy"]);
    custodian.wait_for_job(&long, "viewing-copy", &["running"]);
    agency.confirm_clock();
    wait_until("the destruction", JOB_LIMIT, || {
        custodian.list_ids().is_empty() && status(developer).shards() == 0
    });
    custodian.run(["get", &derived[2], "-o", "-"]).expect_message(&["destroyed"]);
    wait_until("the end of the job", JOB_LIMIT, || {
        cluster
            .daemon
            .log()
            .lines()
            .any(|it| ["job ended", &long, "viewing-copy"].iter().all(|word| it.contains(word)))
    });
    let jobs = &developer.run_json(&["cluster", "status"])["media"]["jobs"];
    assert!(jobs.as_object().expect("counts").values().all(|it| it == 0), "{jobs}");
}
