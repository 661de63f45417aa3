//! A server from `custosd init` grows into three machines, as in `docs/operating/growth.md`. The
//! machines are directories with loopback addresses of their own.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_tests::{
    Cli, CliRun, Content, DaemonOptions, Process, Scratch, SingleServer, free_address, init_again,
    is_long, program, run_custosd, text, tool_dir, wait_until,
};
use rustix::process::{Pid, Signal, kill_process};

const LIMIT: Duration = Duration::from_secs(600);
const HOSTS: [&str; 2] = ["127.0.0.2", "127.0.0.3"];

fn utf8(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

/// A single server with a station that has uploaded some items.
struct Office {
    server: SingleServer,
    station: Cli,
    items: Vec<(Content, String)>,
    scratch: Scratch,
}

impl Office {
    fn open(host: &str, profile: &str, disks: usize) -> Self {
        let scratch = Scratch::new("growth");
        let disks = Vec::from_iter((0..disks).map(|it| scratch.folder(&format!("disk-{it}"))));
        let mut options = vec!["--host", host, "--profile", profile];
        options.extend(disks.iter().flat_map(|it| ["--disk", utf8(it)]));
        let (server, dock) = (SingleServer::start_with(&scratch, &options), scratch.folder("dock"));
        server.setup().run(["unit", "add", "agency", "--title", "Agency"]).expect_exit(0);
        let invited = server.setup().run_json(&["station", "invite", "dock", "--unit", "agency"]);
        let station = Cli::new(dock.join("client.toml"), &dock);
        let join = text(&invited, "command").split(' ').skip(1);
        station.run(join.chain(["--dir", utf8(&dock)])).expect_exit(0);
        let mut office = Self { server, station, items: Vec::new(), scratch };
        [1, 70_000, 300_000].into_iter().for_each(|size| office.upload(size));
        office
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join(name)
    }

    fn add_person(&self, name: &str, role: &str) -> Cli {
        let add = ["person", "add", name, "--role", role, "--unit", "agency"];
        self.server.setup().run(add).expect_exit(0);
        self.server.certify(name, role)
    }

    fn upload(&mut self, size: u64) {
        let content = Content { seed: self.items.len() as u64, size };
        let file = self.scratch.source_file(&format!("{}.bin", content.seed), content);
        self.items.push((content, self.station.put(&file).evidence_id));
    }

    fn grow(&self, machine: &str, hosts: &[&str]) -> CliRun {
        let (dir, keep) = (self.path(machine), self.path("stick"));
        if !keep.exists() {
            fs::rename(self.server.keep(), &keep).expect("carried away");
        }
        let port = format!("--raft-port={}", free_address().port());
        let places =
            ["--dir", utf8(&dir), "--keep", utf8(&keep), "--out", utf8(self.scratch.path())];
        run_custosd([&["grow", &port], &places[..], hosts].concat(), &[])
    }

    fn join(&self, host: &str, machine: &str, service: &str) -> CliRun {
        let (file, dir) = (self.path(&format!("{host}.join")), self.path(machine));
        run_custosd(["join", utf8(&file), "--dir", utf8(&dir), "--service", service], &[])
    }

    fn wait_until_spread(&self) {
        let operator = self.server.operator().within(LIMIT);
        wait_until("three votes and further placement groups", LIMIT, || {
            let members = operator.run_json_lines(&["ledger", "ls"]);
            let status = operator.run(["cluster", "status", "--json"]).json();
            let groups = status["placement_groups"].as_array().expect("a list").iter();
            members.iter().filter(|it| it["vote"] == "voter").count() == 3
                && groups.filter_map(|it| it["count"].as_u64()).sum::<u64>() > 1
        });
        operator.run(["repair", "status", "--wait"]).expect_exit(0);
    }

    /// Returns a client of the same identity that calls another machine.
    fn through(&self, config: &str, host: &str) -> Cli {
        let (path, port) = (self.path(config), self.server.daemon.listen().port());
        let mut table: toml::Table =
            fs::read_to_string(&path).expect("read").parse().expect("TOML");
        table["endpoint"] = format!("https://{host}:{port}").into();
        fs::write(path.with_extension(host), table.to_string()).expect("written");
        Cli::new(path.with_extension(host), self.scratch.path())
    }

    fn expect_all_items(&self, host: &str) {
        let reader = self.through("dock/client.toml", host);
        wait_until("a leader", LIMIT, || reader.run(["log", "checkpoint"]).exit_code == Some(0));
        self.items.iter().for_each(|(content, id)| reader.expect_content(*content, id));
    }

    /// Lets the agent upload a file, with the configuration from the time of the single server.
    fn dock(&self, name: &str) {
        let settings = fs::read_to_string(self.path("dock/station.toml")).expect("read");
        let settings = settings.replace("[[folder]]", "[[folder]]\nsettle = '0s'");
        let settings = self.scratch.text_file("dock/quick.toml", &settings);
        self.scratch.text_file(&format!("dock/inbox/{name}"), name);
        let run = || self.station.run(["station", "run", utf8(&settings), "--once"]);
        wait_until("the upload of the agent", LIMIT, || run().exit_code == Some(0));
    }

    /// Kills the server that `custosd` has started in the background, if it runs.
    fn kill(&self, machine: &str) -> bool {
        let pid = fs::read_to_string(self.path(machine).join("custosd.pid")).unwrap_or_default();
        let command =
            fs::read_to_string(format!("/proc/{}/cmdline", pid.trim())).unwrap_or_default();
        let pid = pid.trim().parse().ok().and_then(Pid::from_raw);
        command.contains(utf8(&self.path(machine)))
            && pid.is_some_and(|it| kill_process(it, Signal::KILL).is_ok())
    }
}

impl Drop for Office {
    fn drop(&mut self) {
        for machine in ["server", "replacement"].into_iter().chain(HOSTS) {
            self.kill(machine);
        }
    }
}

#[test]
fn i1_a_server_grows_only_with_approval_keys_and_keeps_its_evidence() {
    let mut office = Office::open("127.0.0.1", "2+1", 3);
    let before = fs::read(office.server.config()).expect("read");
    office.grow("server", &HOSTS[..1]).expect_exit(2).expect_message(&["exactly two"]);
    office
        .grow("server", &["127.0.0.1", HOSTS[0]])
        .expect_exit(2)
        .expect_message(&["this machine"]);
    office.grow("server", &HOSTS).expect_exit(3).expect_message(&["/approvals/keys"]);
    assert_eq!(fs::read(office.server.config()).expect("read"), before);

    fs::rename(office.path("stick"), office.server.keep()).expect("brought back");
    let [ann, _] = ["ann", "bob"].map(|name| office.add_person(name, "administrator"));
    let policy = || String::from_utf8(ann.run(["policy", "show"]).stdout).expect("UTF-8");
    assert!(policy().contains("console_approvals = true"), "{}", policy());
    office.grow("server", &HOSTS).expect_exit(0);
    fs::rename(office.path("stick"), office.server.keep()).expect("brought back");
    office.join(HOSTS[0], HOSTS[0], "none").expect_exit(2).expect_message(&["not restarted"]);
    office.join(HOSTS[0], "server", "none").expect_exit(2).expect_message(&["never replaced"]);
    office.server.daemon.restart();
    let _others = HOSTS.map(|host| {
        office.join(host, host, "none").expect_exit(0);
        assert!(!office.path(&format!("{host}.join")).exists());
        let options = DaemonOptions {
            name: host.to_owned(),
            args: vec![
                "run".into(),
                "--config".into(),
                office.path(host).join("custosd.toml").into(),
            ],
            environment: Vec::new(),
            namespace: None,
            listen: format!("{host}:{}", office.server.daemon.listen().port()).parse().expect(host),
            log: office.path(host).join("custosd.log"),
        };
        options.spawn().expect_ready()
    });
    assert!(policy().contains("console_approvals = false"), "{}", policy());
    office.expect_all_items(HOSTS[1]);
    // Each move takes several rounds of the repair controller.
    if !is_long() {
        return;
    }
    office.wait_until_spread();
    office.dock("before.txt");

    office.server.daemon.kill9();
    office.expect_all_items(HOSTS[0]);
    office.dock("after.txt");
}

#[test]
#[ignore = "only with --long, because it drives a browser and rebuilds a machine"]
fn i8_an_office_grows_approves_without_a_terminal_and_replaces_its_first_machine() {
    let Some(drivers) = tool_dir("CUSTOS_BROWSER_DIR") else { return };
    let mut office = Office::open("localhost", "4+2", 6);
    office.add_person("reader", "custodian");
    office.add_person("head", "unit-head");
    office.server.daemon.terminate();
    let started = init_again(&office.server.dir, &["--service", "background", "--json"]);
    (1..=20).for_each(|number| office.upload(number * 500_000));

    let mut script = Command::new("node");
    script
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("console/growth.mjs"))
        .args([program("custosd"), program("custos"), drivers])
        .env("CUSTOS_LINK", text(&started.expect_exit(0).json(), "link"))
        .current_dir(office.scratch.folder("browser"));
    let mut browser = Process::spawn("growth.mjs", &mut script);
    wait_until("the first steps", LIMIT, || {
        assert!(!browser.has_ended(), "the script has failed");
        office.path("browser/prepared").exists()
    });
    office.grow("server", &HOSTS).expect_exit(0);
    for host in HOSTS {
        office.join(host, host, "background").expect_exit(0);
        office.upload(2_000_000);
    }
    office.wait_until_spread();
    office.upload(2_000_000);
    office.scratch.text_file("browser/grown", "");
    assert!(browser.wait(LIMIT).success());
    office.dock("before.txt");

    // This includes what the browser and the agent have uploaded. `get` verifies all content.
    let [reader, head] =
        ["stick/reader.toml", "stick/head.toml"].map(|it| office.through(it, "localhost"));
    let all = reader.list_ids();
    assert!(all.len() >= office.items.len() + 2);
    let mut apply = vec!["grant", "apply", "--scope", "copy", "--purpose", "check", "--evidence"];
    apply.extend(all.iter().map(String::as_str));
    let grant = text(&reader.run_json(&apply), "id").to_owned();
    head.run(["grant", "approve", &grant, "--reason", "check"]).expect_exit(0);
    let lose = |machine| {
        assert!(office.kill(machine));
        office.expect_all_items(HOSTS[0]);
        let reader = office.through("stick/reader.toml", HOSTS[0]);
        for id in &all {
            let copy = office.path(machine).join(id);
            reader.run(["get", id, "--grant", &grant, "-o", utf8(&copy)]).expect_exit(0);
        }
    };
    lose("server");
    office.dock("after.txt");
    office.grow(HOSTS[0], &["localhost", HOSTS[1]]).expect_exit(0);
    office.join("localhost", "replacement", "background").expect_exit(0);
    // It has three disks instead of six.
    for disk in ["custos-1/disk 3", "custos-1/disk 4", "custos-1/disk 5"] {
        office.server.operator().run(["disk", "drain", disk]).expect_exit(0);
    }
    office.wait_until_spread();
    lose(HOSTS[1]);
}
