//! A disposition has one outcome, even if the server is killed at any time.

use std::{
    thread,
    time::{Duration, Instant},
};

use custos_tests::{
    Agency, Content, DevCluster, DevOptions, Scratch, SeededRandom, number, put_args, text,
    wait_until,
};
use serde_json::json;

/// Dispositions that are executed while the server is killed, and evidence items of each.
const DISPOSITIONS: usize = 36;
const ITEMS: usize = 2;
const KILLS_MAX: u32 = 60;
/// Least number of kills before all dispositions are done.
const KILLS_MIN: u32 = 4;
/// Kills between two queries of the state.
const KILLS_PER_QUERY: u32 = 4;
/// Days after which the retention of all evidence has expired, and the grace period of seven days.
const RETENTION_OVER: u32 = 4000;
const GRACE_OVER: u32 = RETENTION_OVER + 8;
const LIMIT: Duration = Duration::from_secs(120);
/// Each item has one chunk, and the profile is 2+1.
const SHARDS_PER_ITEM: usize = 3;

#[test]
fn i3_i8_a_disposition_has_one_outcome_when_the_server_is_killed() {
    let mut random = SeededRandom::draw();
    let scratch = Scratch::new("dispositions-killed");
    let options = DevOptions { profile: "2+1", ..DevOptions::new(&scratch) };
    let mut cluster = DevCluster::start_with(options);
    let agency = Agency::register(&cluster, &scratch);
    agency.create_case("C-1");
    agency.create_case("C-2");
    let mut put = |case: &str| {
        let content = Content { seed: random.next_u64(), size: 300_000 };
        let file = scratch.source_file("source.bin", content);
        let options = ["--kind", "photo", "--case", case, "--stage", "investigation"];
        let id = agency.officer.run(put_args(&file.path, &options)).receipt().evidence_id;
        (id, content)
    };
    let expired: Vec<[String; ITEMS]> =
        (0..DISPOSITIONS).map(|_| [put("C-1").0, put("C-1").0]).collect();
    let held = [put("C-2"), put("C-2")];
    let shards = || {
        let status = agency.developer.run_json(&["cluster", "status"]);
        let nodes = status["nodes"].as_array().expect("nodes").iter();
        let disks = nodes.flat_map(|node| node["disks"].as_array().expect("disks"));
        disks.map(|disk| number(&disk["report"], "shards")).sum::<u64>()
    };
    let all = ((DISPOSITIONS + 1) * ITEMS * SHARDS_PER_ITEM) as u64;
    wait_until("all shards to be reported", LIMIT, || shards() == all);

    cluster.restart_ahead(RETENTION_OVER);
    agency.confirm_clock();
    let approved = |items: &[String; ITEMS]| {
        agency.approved_disposition(&items.each_ref().map(String::as_str))
    };
    let dispositions: Vec<String> = expired.iter().map(approved).collect();
    let excluded = approved(&held.each_ref().map(|(id, _)| id.clone()));
    cluster.restart_ahead(GRACE_OVER);
    // The hold is placed before the second confirmation, which ends the grace period.
    agency.head.run_json(&["hold", "place", "--reason", "complaint", "--case", "C-2"]);
    agency.confirm_clock();

    let states = || -> Vec<String> {
        let dispositions = agency.developer.run_json_lines(&["dispose", "ls"]);
        dispositions.iter().map(|it| text(it, "state").to_owned()).collect()
    };
    let all_done = |states: &[String]| states.iter().all(|state| state == "done");
    let (mut kills, mut kills_before_done) = (0, 0);
    let start = Instant::now();
    loop {
        // The time until the next kill grows, so that the dispositions can complete.
        let delay_max = Duration::from_millis(10 + 10 * u64::from(kills));
        thread::sleep(delay_max.mul_f64(random.fraction()));
        cluster.daemon.kill9();
        cluster.daemon.restart();
        kills += 1;
        if kills % KILLS_PER_QUERY != 0 {
            continue;
        }
        let states = states();
        for state in &states {
            assert!(["approved", "executing", "done"].contains(&state.as_str()), "{states:?}");
        }
        let done = states.iter().filter(|state| *state == "done").count();
        println!("kill {kills}: {done} of {} done, {:?}", states.len(), start.elapsed());
        if all_done(&states) || kills == KILLS_MAX {
            break;
        }
        kills_before_done = kills;
    }
    assert!(kills_before_done >= KILLS_MIN, "done after {kills_before_done} of {kills} kills");
    wait_until("all dispositions to be done", LIMIT, || all_done(&states()));

    for (id, items) in dispositions.iter().zip(&expired) {
        let shown = agency.custodian.run_json(&["dispose", "show", id]);
        let destroyed = shown["destroyed"].as_array().expect("a list");
        assert_eq!(destroyed.len(), ITEMS, "{shown}");
        for item in items {
            assert!(destroyed.contains(&json!(item)), "{item}: {shown}");
            let entries = agency.custodian.run_json_lines(&["log", "show", item]);
            let count = |action| entries.iter().filter(|it| it["action"] == action).count();
            let counts = ["sealed", "disposition-executed", "destroyed"].map(count);
            assert_eq!(counts, [1, 1, 1], "{item}: {entries:?}");
            agency.custodian.run(["dispose", "certificate", item]).expect_exit(0);
            let output = scratch.path().join("destroyed.bin");
            let get = ["get", item, "-o", output.to_str().expect("UTF-8")];
            agency.developer.expect_rejected(&get, "I3", "evidence");
            assert!(!output.exists());
        }
    }
    // Evidence with a hold is excluded from its disposition.
    let shown = agency.custodian.run_json(&["dispose", "show", &excluded]);
    assert_eq!(shown["excluded"].as_array().map(Vec::len), Some(ITEMS), "{shown}");
    for (id, content) in &held {
        agency.developer.expect_content(*content, id);
    }
    let left = (ITEMS * SHARDS_PER_ITEM) as u64;
    wait_until("the deletion of all other shards", LIMIT, || shards() == left);
}
