//! Servers whose clocks are wrong. libfaketime changes the wall clock of one process.

use std::{
    fs,
    io::{Read, Write},
    net::TcpStream,
    process::Command,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use custos_core::Timestamp;
use custos_tests::{
    Agency, Cli, Content, DaemonOptions, DevCluster, DevOptions, FakeClock, LedgerGroup,
    PutReceipt, Scratch, free_address, text, wait_until,
};
use serde_json::Value;

const LIMIT: Duration = Duration::from_secs(90);
/// The right time in tests with several processes, so that their new certificates are also valid for
/// a clock that is behind.
const BASE: &str = "+20m";

fn single_server(scratch: &Scratch) -> DevCluster {
    DevCluster::start_with(DevOptions { profile: "2+1", ..DevOptions::new(scratch) })
}

#[track_caller]
fn wait_for_issues(cli: &Cli, expected: &[&str]) {
    wait_until(&format!("the issues of clocks are {expected:?}"), LIMIT, || {
        let run = cli.run(["--json", "cluster", "status"]);
        run.exit_code == Some(0) && {
            let status = run.json();
            let issues = status["health_issues"].as_array().expect("a list").iter();
            let kinds = issues.map(|it| text(it, "kind")).filter(|it| it.contains("clock"));
            kinds.eq(expected.iter().copied())
        }
    });
}

fn put(cli: &Cli, scratch: &Scratch, seed: u64) -> PutReceipt {
    cli.put(&scratch.source_file(&format!("{seed}.bin"), Content { seed, size: 1000 }))
}

/// Returns by how many whole hours a time is ahead of the true one.
#[expect(clippy::disallowed_methods, reason = "the test needs the true time")]
fn hours_ahead(time: &str) -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
    let time = time.parse::<Timestamp>().expect("a time").as_millis() / 1000;
    (time - now.cast_signed() + 1800).div_euclid(3600)
}

fn link(cli: &Cli, id: &str, valid_for: &str) -> Option<String> {
    let run =
        cli.run(["--json", "link", "create", id, "--purpose", "a test", "--valid-for", valid_for]);
    (run.exit_code == Some(0)).then(|| text(&run.json(), "url").to_owned())
}

fn serves(url: &str) -> bool {
    let (host, path) = url.trim_start_matches("http://").split_once('/').expect("a URL");
    let mut stream = TcpStream::connect(host).expect("connected");
    write!(stream, "GET /{path} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n")
        .expect("sent");
    let mut response = Vec::new();
    stream.read_to_end(&mut response).expect("received");
    response.starts_with(b"HTTP/1.1 200")
}

/// Checks that a link for nine minutes serves, and that one for two seconds expires long before.
/// Returns both.
fn expect_links_to_expire(cli: &Cli, id: &str) -> [String; 2] {
    let long = link(cli, id, "9m").expect("created");
    let mut short = None;
    // On a busy machine, it can expire before the response.
    wait_until("a short link is created", LIMIT, || {
        short = link(cli, id, "2s");
        short.is_some()
    });
    let short = short.expect("created");
    wait_until("the short link expires", LIMIT, || !serves(&short));
    assert!(serves(&long));
    [long, short]
}

fn seal_entry(cli: &Cli, receipt: &PutReceipt) -> Value {
    cli.run_json(&["log", "show", "--from", &receipt.log_index.to_string(), "--limit", "1"])
}

#[test]
fn r3_cluster_time_follows_a_clock_that_was_a_day_behind_at_the_start() {
    let scratch = Scratch::new("clock-behind");
    let Some(clock) = FakeClock::new(&scratch, "clock", "-1d") else { return };
    let mut server = single_server(&scratch);
    let cli = server.cli();
    clock.restart(&mut server.daemon, server.options.daemon());
    let [first, second] = [1, 2].map(|seed| put(&cli, &scratch, seed));
    assert!(first.sealed_at < second.sealed_at, "time stands still at {}", first.sealed_at);
    wait_for_issues(&cli, &["clock-behind"]);
    expect_links_to_expire(&cli, &first.evidence_id);

    clock.set("+0");
    wait_for_issues(&cli, &[]);
    let third = put(&cli, &scratch, 3);
    assert!(second.sealed_at < third.sealed_at && hours_ahead(&third.sealed_at) == 0);
    assert_eq!(seal_entry(&cli, &third)["time_doubtful"], false);
    expect_links_to_expire(&cli, &first.evidence_id);
}

#[test]
fn r3_r18_two_people_bring_back_the_time_after_a_start_20_days_ahead() {
    let scratch = Scratch::new("clock-ahead");
    let Some(clock) = FakeClock::new(&scratch, "clock", "+20d") else { return };
    let mut server = single_server(&scratch);
    let (agency, cli) = (Agency::register(&server, &scratch), server.cli());
    let (mut options, log_address) = (server.options.daemon(), free_address());
    options.args.push(format!("--log-listen={log_address}").into());
    clock.restart(&mut server.daemon, options.clone());
    let wrong = put(&cli, &scratch, 1);
    assert_eq!(hours_ahead(&wrong.sealed_at), 480);

    clock.set("+0");
    clock.restart(&mut server.daemon, options);
    let [long, short] = expect_links_to_expire(&cli, &wrong.evidence_id);
    wait_for_issues(&cli, &["clock-behind"]);
    agency.confirm_clock();
    assert!(serves(&long) && !serves(&short));
    wait_for_issues(&cli, &[]);
    expect_links_to_expire(&cli, &wrong.evidence_id);

    let right = put(&cli, &scratch, 2);
    let entry = seal_entry(&cli, &right);
    assert_eq!((hours_ahead(&right.sealed_at), hours_ahead(text(&entry, "time"))), (0, 480));
    assert_eq!(entry["corrected_time"], right.sealed_at);
    for (receipt, is_doubtful) in [(&wrong, true), (&right, false)] {
        let (id, time) = (receipt.evidence_id.as_str(), &receipt.sealed_at);
        for args in [&["log", "show"][..], &["ls"], &["show", id]] {
            let shown = String::from_utf8(cli.run(args).stdout).expect("UTF-8");
            assert!(shown.contains(time), "{shown}");
            assert_eq!(shown.contains(&format!("{time} (doubtful)")), is_doubtful, "{shown}");
        }
    }
    let keys = scratch.text_file("keys", text(&cli.run_json(&["log", "keys"]), "text"));
    let receipt = scratch.path().join("receipt");
    fs::write(&receipt, cli.run(["receipt", "get", &right.evidence_id]).stdout).expect("written");
    let [receipt, key_file] = [&receipt, &keys].map(|it| it.to_str().expect("UTF-8"));
    let report = cli.run_json(&["receipt", "verify", receipt, "--keys", key_file]).to_string();
    assert!(report.contains(&format!("corrects it to {}", right.sealed_at)), "{report}");
    let audit = ["log", "audit", &format!("http://{log_address}"), "--keys", key_file];
    wait_until("the audit has both seals", LIMIT, || cli.run_json(&audit)["accepted"] == 2);

    let package = scratch.path().join("package");
    let folder = package.to_str().expect("UTF-8");
    cli.run_json(&["export", &wrong.evidence_id, &right.evidence_id, "-o", folder]);
    let read = |name| fs::read_to_string(package.join(name)).expect("read");
    for page in ["cover.html", "certification.html"].map(read) {
        assert!(page.contains(&format!("{} (存疑 doubtful)", wrong.sealed_at)), "{page}");
        assert!(page.contains(&format!("<td>{}</td>", right.sealed_at)), "{page}");
        assert!(page.contains("wrong or unconfirmed"), "{page}");
    }
    let cover = read("cover.html");
    let (_, rest) = cover.split_once("Exported at (UTC)</th><td>").expect("has the time");
    assert_eq!(hours_ahead(rest.split_once('<').expect("ends").0), 0);

    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/verifiers/verify.py");
    let corrected = format!("{:.19} UTC (corrected from", right.sealed_at.replace('T', " "));
    // The package also has the two copies.
    for (path, count) in [(receipt, 1), (folder, 3)] {
        let output = Command::new("python3").args([script, path, "--keys", key_file]).output();
        let shown = String::from_utf8(output.expect("has run").stdout).expect("UTF-8");
        assert!(shown.contains(&corrected), "{shown}");
        assert_eq!(shown.matches("corrected from").count(), count, "{shown}");
    }
}

#[test]
fn r10_a_clock_that_is_corrected_while_the_server_is_stopped_shortens_no_retention() {
    let scratch = Scratch::new("clock-stopped");
    let mut server = single_server(&scratch);
    let (agency, cli) = (Agency::register(&server, &scratch), server.cli());
    // After an outage of 20 days, the clock continues where it was.
    server.restart_ahead(0);
    let id = put(&cli, &scratch, 1).evidence_id;
    let until = || -> Timestamp {
        text(&cli.run_json(&["retention", "show", &id]), "retain_until").parse().expect("a time")
    };
    let due = until().plus_days(20);
    server.restart_ahead(20);
    agency.confirm_clock();
    assert!((due..due.plus_days(1)).contains(&until()), "{} instead of {due}", until());
}

#[test]
fn r3_r18_commands_allow_for_a_cluster_that_is_ahead() {
    let scratch = Scratch::new("clock-grant");
    let mut server = single_server(&scratch);
    let agency = Agency::register(&server, &scratch);
    agency.create_case("C-1");
    // The second grant is approved while cluster time is still ahead, but the clock is not.
    for days in [1, 0] {
        server.restart_ahead(days);
        let apply = ["grant", "apply", "--scope", "view", "--purpose", "appeal", "--case", "C-1"];
        let grant = agency.officer.run_json(&apply);
        let approve = ["grant", "approve", text(&grant, "id"), "--reason", "ok", "--until", "2h"];
        assert_eq!(hours_ahead(text(&agency.head.run_json(&approve), "valid_until")), 26);
    }

    server.restart_ahead(2);
    let (cli, show) = (server.cli(), ["cluster", "clock", "show"]);
    put(&cli, &scratch, 1);
    assert!(cli.run_json(&show)["doubtful_entries"][1].is_object(), "two ranges overlap");
    let shown = String::from_utf8(cli.run(show).stdout).expect("UTF-8");
    assert!(shown.contains("entries from") && shown.matches("entr").count() == 1, "{shown}");
}

#[test]
fn r3_a_certificate_of_destruction_has_doubtful_and_corrected_times() {
    let scratch = Scratch::new("clock-certificate");
    let mut server = single_server(&scratch);
    let agency = Agency::register(&server, &scratch);
    agency.create_case("C-1");
    server.restart_ahead(20);
    let file = scratch.source_file("1.bin", Content { seed: 1, size: 1000 });
    let id = agency.put_into_case(&file.path, "C-1");
    let mut travel = |days| {
        server.restart_ahead(days);
        agency.confirm_clock();
    };
    [0, 4100, 4000].into_iter().for_each(&mut travel);
    agency.approved_disposition(&[&id]);
    travel(4008);

    let (cli, args) = (&agency.custodian, ["dispose", "certificate", &id]);
    wait_until("the evidence is destroyed", LIMIT, || cli.run(args).exit_code == Some(0));
    let (object, shown) = (cli.run_json(&args), cli.run(args).stdout);
    let shown = String::from_utf8(shown).expect("UTF-8");
    let record = &object["destruction_record"];
    assert!(shown.contains(&format!("{} (doubtful)", text(record, "sealed_at"))), "{shown}");
    let times = [text(&object["destroyed"], "corrected_time"), text(record, "destroyed_at")];
    assert_eq!(times.map(hours_ahead), [4008 * 24, 4100 * 24]);
    assert!(shown.contains(&format!("{}, custody entry", times[0])), "{shown}");
    assert!(shown.contains(times[1]), "{shown}");
}

#[test]
fn r3_one_wrong_clock_among_three_members_changes_nothing_and_all_three_recover() {
    let scratch = Scratch::new("clock-members");
    let clocks = ["a", "b", "c"].iter().map(|name| FakeClock::new(&scratch, name, BASE));
    let Some(clocks) = clocks.collect::<Option<Vec<_>>>() else { return };
    let mut group = LedgerGroup::start(&scratch, 3);
    for (number, clock) in clocks.iter().enumerate() {
        let options = group.members[number].config.prepare();
        clock.restart(group.member(number), options);
    }
    let (cli, mut seeds) = (&group.cli, 0..);
    let mut entry_of_upload =
        || seal_entry(cli, &put(cli, &scratch, seeds.next().expect("endless")));
    for offset in custos_testkit::short_or_long(&["+20d"][..], &["+20d", "+0"]) {
        let leader = &clocks[group.leader()];
        leader.set(offset);
        wait_for_issues(cli, &["ledger-clock"]);
        let entry = entry_of_upload();
        assert!(
            hours_ahead(text(&entry, "time")) == 0 && entry["time_doubtful"] == false,
            "{entry}"
        );
        leader.set(BASE);
        wait_for_issues(cli, &[]);
    }
    clocks.iter().for_each(|it| it.set("+0"));
    wait_for_issues(cli, &["clock-behind"]);
    wait_until("times are doubtful", LIMIT, || entry_of_upload()["time_doubtful"] == true);
    clocks.iter().for_each(|it| it.set(BASE));
    wait_for_issues(cli, &[]);
    assert_eq!(hours_ahead(text(&entry_of_upload(), "time")), 0);
}

#[test]
fn r18_the_clock_of_a_gateway_neither_ends_nor_extends_a_link() {
    let scratch = Scratch::new("clock-gateway");
    let Some(clock) = FakeClock::new(&scratch, "clock", "+0") else { return };
    let Some(right) = FakeClock::new(&scratch, "right", BASE) else { return };
    let mut group = LedgerGroup::start(&scratch, 1);
    let id = put(&group.cli, &scratch, 1).evidence_id;
    let options = group.members[0].config.prepare();
    right.restart(group.member(0), options);
    let member = &group.members[0].config;
    let file = member.dir.with_file_name("gateway").join("custosd.toml");
    let mut config = fs::OpenOptions::new().append(true).open(&file).expect("opened");
    writeln!(config, "[console]\nlisten = \"{}\"", free_address()).expect("written");
    let options = DaemonOptions {
        name: "gateway".to_owned(),
        log: file.with_file_name("custosd.log"),
        args: vec!["run".into(), "--config".into(), file.into()],
        listen: group.gateway.listen(),
        environment: Vec::new(),
        namespace: None,
    };
    for offset in ["+20d", "+0"] {
        clock.set(offset);
        clock.restart(&mut group.gateway, options.clone());
        // A gateway uses its own clock until the ledger has first told it the time.
        wait_until("a link is created", LIMIT, || link(&group.cli, &id, "9m").is_some());
        expect_links_to_expire(&group.cli, &id);
    }
}
