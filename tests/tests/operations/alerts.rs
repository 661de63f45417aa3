//! A real Prometheus watches a cluster. Each alert fires because of its cause, and ends with it. Only
//! the durations in the rules are shortened.

use std::{
    cell::RefCell, collections::BTreeSet, fs, net::SocketAddr, process::Command, thread,
    time::Duration,
};

use custos_tests::{
    Cli, Content, Member, NodeCluster, Process, Scratch, SeededRandom, SmallDisk, TestWitness,
    flip_payload_bits, free_address, http_get, program, put_args, text, tool_dir, wait_until,
};
use serde_json::{Value, json};

const RULES: &str = include_str!("../../../deploy/kubernetes/components/monitoring/alerts.yaml");
const DASHBOARD: &str =
    include_str!("../../../deploy/kubernetes/components/monitoring/dashboard.json");
const GUIDE: &str = include_str!("../../../docs/operating/monitoring.md");
const RECOVERY: &str = "cluster/ledger/recovery";
const LIMIT: Duration = Duration::from_secs(120);

struct Prometheus {
    _process: Process,
    address: SocketAddr,
    fired: RefCell<BTreeSet<&'static str>>,
}

impl Prometheus {
    fn start(scratch: &Scratch, cluster: &NodeCluster) -> Self {
        let rules = RULES.split_once("\nspec:\n").expect("a PrometheusRule").1;
        let mut check = Command::new("promtool");
        check.args(["check", "rules"]).arg(scratch.text_file("rules.yml", rules));
        assert!(check.status().expect("promtool starts").success());
        let rules = rules.replace(" for:", " # for:");
        let rules = ["5m", "2h", "6h"].iter().fold(rules, |it, range| it.replace(range, "8s"));
        let targets: Vec<_> =
            cluster.members().into_iter().map(|it| cluster.config(it).metrics).collect();
        let config = json!({
            "global": { "scrape_interval": "1s", "evaluation_interval": "500ms" },
            "rule_files": [scratch.text_file("rules.yml", &rules)],
            "scrape_configs": [{ "job_name": "custos", "static_configs": [{ "targets": targets }] }],
        });
        scratch.text_file("prometheus.yml", &config.to_string());
        let (mut command, address) = (Command::new("prometheus"), free_address());
        command.args([
            "--config.file=prometheus.yml",
            "--storage.tsdb.path=tsdb",
            "--log.level=error",
        ]);
        command.arg(format!("--web.listen-address={address}")).current_dir(scratch.path());
        let process = Process::spawn("prometheus", &mut command);
        wait_until("Prometheus", LIMIT, || http_get(address, "/-/ready").is_ok());
        Self { _process: process, address, fired: RefCell::default() }
    }

    fn query(&self, query: &str) -> Vec<Value> {
        let encoded: String = query.bytes().map(|byte| format!("%{byte:02x}")).collect();
        let response = http_get(self.address, &format!("/api/v1/query?query={encoded}"));
        let response: Value = serde_json::from_str(&response.expect(query)).expect("JSON");
        response["data"]["result"].as_array().expect("a vector").clone()
    }

    fn firing(&self) -> BTreeSet<String> {
        thread::sleep(Duration::from_millis(200));
        self.query("ALERTS")
            .iter()
            .map(|it| text(&it["metric"], "alertname").replace("Custos", ""))
            .collect()
    }

    /// Repeats `cause` until all of `alerts` have fired.
    #[track_caller]
    fn expect_while(&self, alerts: &[&'static str], mut cause: impl FnMut()) {
        let mut seen = BTreeSet::new();
        wait_until(&format!("{alerts:?}"), LIMIT, || {
            cause();
            seen.extend(
                self.firing()
                    .into_iter()
                    .filter(|it| !seen.contains(it))
                    .inspect(|it| println!("{it} fires"))
                    .collect::<Vec<_>>(),
            );
            alerts.iter().all(|alert| seen.contains(*alert))
        });
        self.fired.borrow_mut().extend(alerts);
    }

    #[track_caller]
    fn expect(&self, alerts: &[&'static str]) {
        self.expect_while(alerts, || ());
    }

    /// Waits until all alerts have ended, except that for the missing backup.
    #[track_caller]
    fn expect_calm(&self) {
        let mut last = BTreeSet::new();
        wait_until("the end of all alerts", LIMIT, || {
            let firing = self.firing();
            if firing != last {
                println!("still firing: {firing:?}");
            }
            last = firing;
            last.iter().all(|alert| alert == "BackupOverdue")
        });
    }
}

#[test]
fn each_alert_fires_because_of_its_cause_and_ends_with_it() {
    // `cargo xtask test` installs Prometheus together with Kubernetes.
    let Some(_) = tool_dir("CUSTOS_KUBERNETES_DIR") else { return };
    let scratch = Scratch::new("alerts");
    let mount = |dir: &str| SmallDisk::mount_ext4(&scratch.folder(&format!("cluster/{dir}")), 1000);
    let dirs = (0..6).map(|node| format!("s{node}/d0")).chain(["ledger/data".to_owned()]);
    let Some(disks) = dirs.map(|dir| mount(&dir)).collect::<Option<Vec<_>>>() else { return };
    let mut init = Command::new(program("custos"));
    init.args(["recovery", "init", "-o"]).arg(scratch.path().join(RECOVERY));
    assert!(init.status().expect("starts").success());
    let mut cluster = NodeCluster::start_nodes(&scratch, 6, None);
    let prometheus = Prometheus::start(&scratch, &cluster);
    let file = scratch.source_file("clip.bin", Content { seed: 1, size: 1 << 20 });
    let id = cluster.cli(0).put(&file).evidence_id;
    prometheus.expect(&["BackupOverdue"]);
    wait_until("all targets", LIMIT, || prometheus.query("custos_ready == 1").len() == 9);
    prometheus.expect_calm();

    recovery_of_a_key(&prometheus, &cluster, &scratch);
    faults_of_outsiders(&prometheus, &mut cluster, &scratch);
    faults_of_stations(&prometheus, &cluster, &scratch);
    faults_of_disks_and_certificates(&prometheus, &cluster, &scratch, &disks);
    prometheus.expect_calm();
    faults_of_processes(&prometheus, &mut cluster, &id);
    prometheus.expect_calm();
    let backups = scratch.folder("backups");
    wait_until("the end of the last alert", LIMIT, || {
        cluster.cli(0).run_json(&["cluster", "backup", "--to", backups.to_str().expect("UTF-8")]);
        prometheus.firing().is_empty()
    });

    let defined = RULES.lines().filter_map(|line| line.trim().strip_prefix("- alert: Custos"));
    let explained =
        GUIDE.lines().filter_map(|line| line.strip_prefix("| `Custos")?.split('`').next());
    assert_eq!(*prometheus.fired.borrow(), defined.collect());
    assert_eq!(*prometheus.fired.borrow(), explained.collect());
}

fn recovery_of_a_key(prometheus: &Prometheus, cluster: &NodeCluster, scratch: &Scratch) {
    let words = |text: &'static str| text.split(' ').collect::<Vec<_>>();
    let developer = cluster.cli(0);
    developer.run_json(&words("unit add city --title City"));
    developer.run_json(&words("person add ann --unit city --role administrator"));
    let config = scratch.path().join("ann.toml");
    cluster.client("ann", "administrator", Member::Gateway(0)).write(&config);
    let shares = [1, 2].map(|number| {
        format!("--share={}/{RECOVERY}/recovery-{number}.share", scratch.path().display())
    });
    let recover = ["key", "recover", "--reason=lost", &shares[0], &shares[1]];
    Cli::new(config, scratch.path()).run_json(&recover);
    prometheus.expect(&["KeyRecovery"]);
    developer.run_json(&words("key revoke --holder ann --reason objection"));
}

fn faults_of_outsiders(prometheus: &Prometheus, cluster: &mut NodeCluster, scratch: &Scratch) {
    let (cli, file) = (cluster.cli(0), cluster.config(Member::Ledger).file());
    let [mut misled, mut silent] =
        ["misled", "silent"].map(|it| TestWitness::start(scratch, it, &cli));
    silent.stop();
    let plain = fs::read_to_string(&file).expect("exists");
    let outsiders = TestWitness::configuration(&[&misled, &silent]);
    let authority = format!("time_stamp_url = \"http://{}/\"", free_address());
    fs::write(&file, format!("{plain}{outsiders}{authority}")).expect("written");
    cluster.daemon(Member::Ledger).restart();
    misled.remember_another_log();
    prometheus.expect(&["WitnessSplit", "WitnessSilent", "TimeStampSilent"]);
    fs::write(&file, plain).expect("written");
    cluster.daemon(Member::Ledger).restart();
    cluster.wait_until_whole();
}

/// One station stops after its first report, and a file has waited at another for decades.
fn faults_of_stations(prometheus: &Prometheus, cluster: &NodeCluster, scratch: &Scratch) {
    let runtime = tokio::runtime::Runtime::new().expect("a runtime");
    let report = |name: &str, interval_seconds, since: Option<i64>| {
        let path = scratch.path().join(format!("{name}.toml"));
        cluster.client(name, "station", Member::Gateway(0)).write(&path);
        let config = custos_gateway_client::ClientConfig::load(&path).expect("a configuration");
        let report = custos_core::station::StationReport {
            interval_seconds,
            oldest_waiting_since: since.map(custos_core::Timestamp::from_millis),
            ..Default::default()
        };
        let send =
            async || custos_gateway_client::Client::connect(&config)?.report_station(&report).await;
        wait_until("an accepted report", LIMIT, || runtime.block_on(send()).is_ok());
    };
    report("dock-1", 1, None);
    report("dock-2", 3600, Some(0));
    prometheus.expect(&["StationSilent", "StationBehind"]);
    for name in ["dock-1", "dock-2"] {
        report(name, 3600, None);
    }
}

fn faults_of_disks_and_certificates(
    prometheus: &Prometheus,
    cluster: &NodeCluster,
    scratch: &Scratch,
    disks: &[SmallDisk],
) {
    let cli = cluster.cli(0);
    let mut renew = Command::new(program("custos"));
    renew.args("ca renew s0 --days 3 --dir".split(' '));
    assert!(renew.arg(scratch.folder("cluster/tls")).status().expect("starts").success());
    fs::write(&cluster.config(Member::Storage(1)).tls.certificate, "").expect("emptied");
    let fillers = [&disks[2], &disks[6]].map(|disk| disk.fill_to(87));
    flip_payload_bits(disks[3].path(), 4 << 20, &mut SeededRandom::draw());
    cli.run_json(&["scrub", "set", "--rate", "1GiB"]);
    cli.run_json(&["scrub", "start"]);
    prometheus.expect(&[
        "CertificateExpiring",
        "CertificateRejected",
        "DiskFillingUp",
        "LedgerFillingUp",
        "DiskCorrupting",
    ]);
    drop(fillers);
    for name in ["s0", "s1"] {
        cluster.authority.issue_node(name, &["storage"], prometheus.address.ip());
    }

    prometheus.expect_while(&["DiskSlow"], || {
        let file = scratch.source_file("slow.bin", Content { seed: 2, size: 1000 });
        let mut upload = None;
        disks[4].stall(|| {
            upload = Some(cli.spawn(put_args(&file.path, &[])));
            thread::sleep(Duration::from_secs(2));
        });
        upload.expect("started").wait().expect_exit(0);
    });
}

fn faults_of_processes(prometheus: &Prometheus, cluster: &mut NodeCluster, id: &str) {
    let (cli, [a, b, c, ..]) = (cluster.cli(0), cluster.storage_nodes());
    [a, b].into_iter().for_each(|node| cluster.daemon(node).kill9());
    prometheus.expect(&["ProcessDown", "RedundancyReduced", "LastFailure"]);
    expect_data_in_all_panels(prometheus);
    cluster.daemon(c).kill9();
    prometheus.expect_while(&["EvidenceUnreadable", "Outage", "RequestsFailing"], || {
        cli.run(["get", id]).expect_exit_in(&[5, 6]);
    });
    cli.run_json(&["repair", "set", "--delay", "1s"]);
    for node in [b, c] {
        cluster.daemon(node).restart();
    }
    prometheus.expect(&["RepairWithoutSpace"]);
    cli.run_json(&["repair", "pause"]);
    prometheus.expect(&["RepairStalled"]);
    cli.run_json(&["repair", "resume"]);

    cli.run_json(&["disk", "detach", "s3/disk 0"]);
    let others = [Member::Ledger, Member::Gateway(0), Member::Gateway(1)];
    others.into_iter().for_each(|member| cluster.daemon(member).kill9());
    let waiting = cluster.config(a).prepare().spawn();
    prometheus.expect(&["DiskOffline", "LedgerUnavailable", "NoGateway", "ProcessNotReady"]);
    drop(waiting);
    for member in others.into_iter().chain([a, Member::Storage(3)]) {
        cluster.daemon(member).restart();
    }
}

fn expect_data_in_all_panels(prometheus: &Prometheus) {
    let dashboard = DASHBOARD.replace("$namespace", ".*").replace("$__rate_interval", "1m");
    let dashboard: Value = serde_json::from_str(&dashboard).expect("JSON");
    for panel in dashboard["panels"].as_array().expect("a list") {
        for target in panel["targets"].as_array().expect("a list") {
            let query = text(target, "expr");
            wait_until(query, LIMIT, || !prometheus.query(query).is_empty());
        }
    }
}
