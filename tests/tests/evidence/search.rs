//! Search, findings and the change feed as people use them.

use std::{fs, process::Command, time::Duration};

use custos_tests::{
    Agency, Cli, DevCluster, LedgerGroup, Scratch, code_blocks, metrics_page, program, put_args,
    text, wait_until,
};

const CLIP: &[u8] = include_bytes!("../../../crates/media/tests/files/clip.mp4");
const LIMIT: Duration = Duration::from_secs(60);

fn put(cli: &Cli, scratch: &Scratch, name: &str, options: &[&str]) -> String {
    let file = scratch.path().join(name);
    fs::write(&file, CLIP).expect("written");
    cli.run(put_args(&file, options)).receipt().evidence_id
}

fn find(cli: &Cli, args: &[&str]) -> Vec<String> {
    cli.run_json_lines(&[&["find"], args].concat())
        .iter()
        .map(|it| text(it, "evidence_id").into())
        .collect()
}

#[test]
fn r15_r24_people_find_evidence_and_its_faults_and_watch_it() {
    let scratch = Scratch::new("find");
    let cluster = DevCluster::start(&scratch);
    let agency = Agency::register(&cluster, &scratch);
    let Agency { officer, custodian, developer, .. } = &agency;
    agency.create_case("C1");
    let common = ["--officer=110421", "--location=South Gate 南门市场", "--stage=investigation"];
    let old = put(officer, &scratch, "old.mp4", &[&common[..], &["--case=C1"]].concat());
    let shown = custodian.run_json(&["show", &old]);
    assert!(
        shown["media"]["width"] == 64 && shown["descriptor"]["captured_at"].is_null(),
        "{shown}"
    );
    let new = put(
        officer,
        &scratch,
        "new.avi",
        &[&common[..], &["--case=C2", "--captured-at", text(&shown, "sealed_at")]].concat(),
    );

    assert_eq!(
        find(officer, &["South Gate", "--officer", "110421", "--since", "yesterday"]),
        [&*new]
    );
    assert_eq!(find(officer, &["门市", "--oldest-first"]), [&*old, &new]);
    assert_eq!(find(officer, &[&old]), [&*old]);
    officer.run(["find", "--officer=li.na"]).expect_message(&["certificate number"]);
    let in_china = officer.with_environment(vec![("TZ", "CST-8".into())]);
    assert_eq!(find(&in_china, &["--until=2026-03-01", "--time-of-day=16:00-16:01"]), [&*old]);
    assert_eq!(find(officer, &["stalls", "wei ming"]), [&*old]);
    officer.run_json(&["hold", "place", "--reason=complaint", "--case=C1"]);
    assert_eq!([["--hold=H1"], ["--not-held"]].map(|it| find(officer, &it)), [[&*old], [&new]]);
    officer.run(["find", "--limit=1"]).expect_message(&["2 items match"]);
    officer.run(["find", "--since=soon"]).expect_exit(2).expect_message(&["--since", "yesterday"]);
    let mut shell = Command::new("bash");
    let examples = code_blocks(include_str!("../../../docs/reference/search.md"), "sh")
        .replace("custos ", "\"$0\" ");
    shell
        .args(["-ec", &examples])
        .arg(program("custos"))
        .env("CUSTOS_CONFIG", cluster.client_toml());
    assert!(shell.status().expect("bash starts").success());

    let tasks = custodian.run_json_lines(&["tasks"]);
    let kinds: Vec<_> =
        tasks.iter().filter(|it| it["evidence"] == *new).map(|it| text(it, "kind")).collect();
    assert_eq!(kinds, ["no-notice", "media-mismatch", "media-mismatch", "equal-content"]);
    assert!(custodian.run_json(&["show", &old])["findings"].to_string().contains(&new));

    officer.expect_rejected(&["watch"], "R23", "role");
    let [evidence, cases] = [&["watch", "--once"][..], &["watch", "--once", "--cases"]]
        .map(|args| (args, custodian.run_json(args)));
    developer.run_json(&["case", "classify", "C1", "--to=privacy", "--reason=test"]);
    assert_eq!(find(custodian, &[]), [&*new]);
    for ((args, list), id) in [(evidence, &*old), (cases, "C1")] {
        let change = &custodian
            .run_json(&[args, &["--position", text(&list, "position")]].concat())["changes"][0];
        assert_eq!((text(change, "kind"), text(change, "id")), ("withdrawn", id));
    }
    let watching = custodian.spawn(["watch"]);
    wait_until("an entry for each stream", LIMIT, || {
        developer
            .run_json_lines(&["log", "show"])
            .iter()
            .filter(|it| it["action"] == "watch-opened")
            .count()
            == 5
    });
    developer.run_json(&["person", "set", "li.na", "--active=false"]);
    watching.wait().expect_exit(3).expect_message(&["was revoked"]);
}

#[test]
fn another_member_answers_while_an_index_cannot_be_built() {
    let scratch = Scratch::new("search-members");
    let mut group = LedgerGroup::start(&scratch, 3);
    let id = put(&group.cli, &scratch, "clip.avi", &[]);
    let obstacle = |group: &LedgerGroup, number: usize| {
        group.members[number].config.data_dir().join("search/meta.json")
    };
    for number in 0..3 {
        assert_eq!(find(&group.cli, &["clip"]), [&*id]);
        group.member(number).terminate();
        let path = obstacle(&group, number);
        fs::remove_file(&path).and_then(|()| fs::create_dir(&path)).expect("replaced");
        group.member(number).restart();
    }
    group.cli.run(["find"]).expect_exit(6).expect_message(&["being rebuilt, 0 %"]);
    assert!(group.cli.run_json(&["show", &id])["findings"].is_null());
    group.cli.run(["tasks"]).expect_exit(0).expect_message(&["findings are not listed"]);
    put(&group.cli, &scratch, "clip.mp4", &[]);

    fs::remove_dir(obstacle(&group, 2)).expect("removed");
    let page = || metrics_page(group.members[2].config.metrics).expect("a page");
    wait_until("the rebuild", LIMIT, || {
        page().contains("custos_search_findings{kind=\"media-mismatch\"} 1")
    });
    wait_until("both items", LIMIT, || {
        group.cli.run(["find", "clip", "--json"]).json_lines().len() == 2
    });
}

#[test]
fn r19_results_equal_those_of_a_scan_while_evidence_and_permissions_change() {
    let scratch = Scratch::new("search-scan");
    let mut bench = Command::new(program("custos-bench"));
    bench.args(["search", "--records=2000", "--searches=150", "--dir"]).arg(scratch.path());
    assert!(bench.status().expect("it starts").success());
}
