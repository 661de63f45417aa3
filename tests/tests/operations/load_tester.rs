//! `custos-bench` with the clusters that it starts. No test asserts a speed.

use std::{
    fs,
    process::{Command, Output},
};

use custos_testkit::{short_or_long, skip};
use custos_tests::{S3Server, Scratch, program, tool_dir};
use serde_json::Value;

/// One round with little data.
const ROUND: &str = "--rounds=1 --clients=2 --files=2 --size=2MiB --small-files=3 --ranges=5";

/// Returns a command that loads a temporary cluster in `scratch`.
fn bench(scratch: &Scratch, args: &str) -> Command {
    command(scratch, &format!("{args} --spawn --clients=2"))
}

fn command(scratch: &Scratch, args: &str) -> Command {
    let mut bench = Command::new(program("custos-bench"));
    bench.args(args.split(' ')).args(["--json", "--profile=2+1"]);
    bench.arg("--dir").arg(scratch.folder("load")).current_dir(scratch.path());
    bench
}

/// Adds the comparison with a bucket.
fn compare(mut bench: Command, s3: &S3Server) -> Command {
    let bucket = s3.bucket_like_a_directory();
    bench.arg(format!("--compare=s3://{}/load", bucket.bucket));
    bench.args(["--compare-endpoint", &bucket.endpoint]);
    bench.env("AWS_ACCESS_KEY_ID", bucket.access_key_id);
    bench.env("AWS_SECRET_ACCESS_KEY", bucket.secret_access_key);
    bench
}

fn run(scratch: &Scratch, bench: &mut Command) -> Output {
    let output = bench.output().expect("it starts");
    let left = fs::read_dir(scratch.path().join("load")).expect("listed").count();
    assert_eq!(left, 0, "temporary files are left");
    output
}

fn reports(scratch: &Scratch, mut bench: Command) -> Vec<Value> {
    reports_in(run(scratch, &mut bench))
}

fn reports_in(output: Output) -> Vec<Value> {
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).expect("UTF-8");
    text.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

fn column<'a>(reports: &'a [Value], name: &str) -> Vec<&'a Value> {
    reports.iter().map(|it| &it[name]).collect()
}

/// Returns the number of processes of each role, and checks that the roles add up to the total.
fn roles(report: &Value) -> Vec<(&str, u64)> {
    let roles = report["roles"].as_array().expect("roles");
    for (total, part) in
        [("server_cpu_s_per_gib", "cpu_s_per_gib"), ("server_memory_peak_mib", "memory_peak_mib")]
    {
        let sum: f64 = roles.iter().map(|role| role[part].as_f64().expect(part)).sum();
        assert!((sum - report[total].as_f64().expect(total)).abs() < 1e-6, "{report}");
    }
    roles
        .iter()
        .map(|it| (it["role"].as_str().expect("role"), it["processes"].as_u64().expect("count")))
        .collect()
}

#[test]
fn a_cluster_of_processes_is_measured_by_role_and_compared_with_s3() {
    let scratch = Scratch::new("load-playback");
    let s3 = S3Server::start(&scratch);
    let args = "playback --processes --files=1 --size=9MiB --streams=4 --random-ranges=3";
    let reports = reports(&scratch, compare(bench(&scratch, args), &s3));
    assert_eq!(column(&reports, "system"), ["custos", "s3", "custos", "s3"]);
    assert_eq!(column(&reports, "bytes"), [36 << 20, 36 << 20, 3 << 20, 3 << 20]);
    for pair in reports.chunks(2) {
        assert_eq!(roles(&pair[0]), [("gateway", 1), ("ledger", 1), ("storage", 3)]);
        let [custos, s3, ratio] = [&pair[0], &pair[1], &pair[1]["custos_over_s3"]]
            .map(|it| it["mib_per_s"].as_f64().expect("a number"));
        assert!((ratio - custos / s3).abs() < 1e-6, "{pair:?}");
    }
    assert!(s3.objects("").is_empty());
}

#[test]
fn a_comparison_removes_only_its_own_objects() {
    let scratch = Scratch::new("load-ingest");
    let s3 = S3Server::start(&scratch);
    let other = scratch.folder("s3/footage/load").join("0");
    fs::write(&other, "of somebody else").expect("written");
    let reports = reports(&scratch, compare(bench(&scratch, "ingest --files=3 --size=1MiB"), &s3));
    assert_eq!(column(&reports, "bytes"), [3 << 20, 3 << 20]);
    assert_eq!(roles(&reports[0]), [("server", 1)]);
    assert_eq!(s3.objects(""), [other]);
}

#[test]
fn a_day_has_three_loads_and_a_report_with_plots() {
    let scratch = Scratch::new("load-mixed");
    let args = "mixed --seconds=2 --files=5 --size=1MiB --views=6 --searches=7 --report=<day>.html";
    let reports = reports(&scratch, bench(&scratch, args));
    assert_eq!(column(&reports, "done"), [5, 6, 7]);
    let (mut start, mut mib) = (0.0, 0.0);
    for interval in reports[0]["intervals"].as_array().expect("intervals") {
        let [end, rate] = ["end_s", "mib_per_s"].map(|it| interval[it].as_f64().expect(it));
        mib += rate * (end - std::mem::replace(&mut start, end));
    }
    assert!((mib - 5.0).abs() < 1e-3, "the time series has {mib} MiB");
    let page = fs::read_to_string(scratch.path().join("<day>.html")).expect("a report");
    assert_eq!(page.matches("<svg").count(), 9);
    assert!(!["<day>", "src=", "href="].iter().any(|it| page.contains(it)), "{page}");
}

#[test]
fn i10_a_wrong_comparison_or_report_is_rejected_before_any_load() {
    let scratch = Scratch::new("load-rejected");
    let s3 = S3Server::start(&scratch);
    let mut wrong_key = compare(bench(&scratch, "ingest"), &s3);
    wrong_key.env("AWS_SECRET_ACCESS_KEY", "wrong");
    let remote = "ingest --compare=s3://b --compare-endpoint=https://s3.example";
    for (mut command, message) in [
        (wrong_key, "AWS_SECRET_ACCESS_KEY"),
        (bench(&scratch, remote), "--i-own-this-cluster"),
        (bench(&scratch, "ingest --report=missing/report.html"), "--report"),
        (command(&scratch, "growth clients --clients=26"), "--factor"),
        (command(&scratch, "growth nodes --files=1000000 --size=1GiB"), "--dir has room"),
    ] {
        let Output { status, stdout, stderr } = run(&scratch, &mut command);
        let stderr = String::from_utf8_lossy(&stderr);
        assert!(!status.success() && stdout.is_empty() && stderr.contains(message), "{stderr}");
    }
}

fn list<'a>(report: &'a Value, name: &str) -> &'a [Value] {
    report[name].as_array().expect(name)
}

#[test]
fn minio_gets_the_same_loads_as_custos() {
    let Some(programs) = tool_dir("CUSTOS_S3_DIR") else { return };
    if !Command::new("unshare").args(["--net", "true"]).status().is_ok_and(|it| it.success()) {
        return skip("network namespaces are not available");
    }
    let layouts = [("--mask-sha", 1), ("--processes", 3)];
    for (option, processes) in layouts.into_iter().take(short_or_long(1, 2)) {
        let scratch = Scratch::new("load-minio");
        let mut bench = command(&scratch, &format!("minio {option} {ROUND} --minio=minio"));
        bench.current_dir(&programs);
        let output = run(&scratch, &mut bench);
        let notes = String::from_utf8_lossy(&output.stderr);
        assert!(notes.matches("development build").count() <= 1, "{notes}");
        assert!(notes.contains("Custos is /"), "{notes}");
        let reports = reports_in(output);
        assert_eq!(reports[0]["minio_processes"], processes);
        let results = list(&reports[1], "results");
        assert_eq!(column(results, "side"), ["MinIO", "Custos"].repeat(4));
        for (pair, mib) in results.chunks(2).zip([4, 3, 4, 5]) {
            for side in pair {
                assert_eq!(column(list(side, "rounds"), "bytes"), [mib << 20]);
            }
            let [minio, custos, ratio] =
                [&pair[0]["medians"], &pair[1]["medians"], &pair[1]["ratios"]]
                    .map(|it| it["mib_per_s"].as_f64().expect("a number"));
            assert!((ratio - custos / minio).abs() < 1e-6, "{pair:?}");
        }
    }
}

#[test]
fn a_cluster_is_compared_with_a_larger_one() {
    let cases = [("nodes", [3, 6]), ("clients", [2, 4]), ("items", [5, 10])];
    for (what, counts) in cases.into_iter().take(short_or_long(1, 3)) {
        let scratch = Scratch::new("load-growth");
        let args = format!("growth {what} --factor=2 --items=5 --idle-seconds=1 --loads=ranges");
        let reports = reports(&scratch, command(&scratch, &format!("{args} {ROUND}")));
        let sides = counts.map(|count| format!("{count} {what}"));
        assert_eq!(column(list(&reports[0], "results"), "side"), [&*sides[0], &*sides[1]]);
        if what == "nodes" {
            assert_eq!(column(list(&reports[1], "idle"), "processes"), [1, 1, 3, 1, 1, 6]);
        }
    }
}

#[test]
fn servers_are_compared_with_and_without_the_own_record_layer() {
    let scratch = Scratch::new("load-tls");
    let args = format!("tls --loads=upload {ROUND}");
    let reports = reports(&scratch, command(&scratch, &args));
    assert_eq!(column(list(&reports[0], "results"), "side"), ["rustls", "own records"]);
}

#[test]
fn no_transfer_is_faster_than_its_link() {
    let scratch = Scratch::new("load-link");
    let args = "link --round-trip-ms=10 --mbit=20 --size=1MiB --photos=3 --photo-size=256KiB";
    let reports = reports(&scratch, command(&scratch, args));
    let transfers = list(&reports[0], "transfers");
    assert_eq!(column(transfers, "bytes"), [1 << 20, 1 << 20, 768 << 10]);
    for share in column(transfers, "share_of_link") {
        assert!(share.as_f64().expect("a number") < 1.0, "{transfers:?}");
    }
}

#[test]
fn a_range_must_fit_into_the_files() {
    let scratch = Scratch::new("load-range");
    let args = format!("growth clients --factor=2 {ROUND} --range-bytes=3MiB");
    let output = run(&scratch, &mut command(&scratch, &args));
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains("at most --size"), "{error}");
}

#[test]
fn the_client_rejects_an_unknown_feature_in_the_mask() {
    let mut custos = Command::new(program("custos"));
    custos.args(["completions", "bash"]).env("CUSTOS_CPU_MASK", "shaa");
    let output = custos.output().expect("it starts");
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("CUSTOS_CPU_MASK has \"shaa\""));
}
