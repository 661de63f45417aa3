//! Stations join with a code, and they and their server renew their certificates (ADR 51).

use std::{
    fs,
    io::{Read, Write},
    path::{Path, PathBuf},
    time::Duration,
};

use custos_tests::{
    Authority, Cli, CliChild, CliRun, ClientConfig, Content, FakeClock, HTTP2_HELLO, Scratch,
    SingleServer, run_custosd, text, tls_stream, wait_until,
};

const LIMIT: Duration = Duration::from_secs(120);

fn start(scratch: &Scratch) -> SingleServer {
    let server = SingleServer::start_with(scratch, &["--host", "127.0.0.1"]);
    server.setup().run(["unit", "add", "docks", "--title", "Docks"]).expect_exit(0);
    server
}

fn invite(administrator: &Cli) -> String {
    let invited = administrator.run_json(&["station", "invite", "dock", "--unit", "docks"]);
    text(&invited, "code").to_owned()
}

fn utf8(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

struct Station {
    dir: PathBuf,
    cli: Cli,
}

impl Station {
    fn new(scratch: &Scratch, name: &str) -> Self {
        let dir = scratch.path().join(name);
        Self { cli: Cli::new(dir.join("client.toml"), scratch.path()), dir }
    }

    fn join(&self, server: &SingleServer, code: &str) -> CliRun {
        self.cli.run(["station", "join", &server.console, code, "--dir", utf8(&self.dir)])
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.dir.join(file)).expect(file)
    }

    /// Runs the agent as it was configured, but without its pauses.
    fn spawn(&self, options: &[&str]) -> CliChild {
        let settings = (self.read("station.toml"))
            .replace("[[folder]]", "status = '127.0.0.1:0'\n[[folder]]\nsettle = '0s'")
            .replace("[renewal]", "[renewal]\nevery = '1s'");
        let file = self.dir.join("quick.toml");
        fs::write(&file, settings).expect("written");
        self.cli.spawn([&["station", "run", utf8(&file), "--json"], options].concat())
    }

    fn deliver(&self, seed: u64) {
        Content { seed, size: 1000 }.write_to(&self.dir.join("draft"));
        let name = format!("inbox/{seed}.bin");
        fs::rename(self.dir.join("draft"), self.dir.join(name)).expect("moved");
    }

    fn expect_upload(&self, seed: u64) {
        self.deliver(seed);
        assert_eq!(self.spawn(&["--once"]).wait().expect_exit(0).json()["sealed"], 1);
    }

    fn receipts(&self) -> usize {
        let days = fs::read_dir(self.dir.join("state/receipts")).into_iter().flatten().flatten();
        let files = days.flat_map(|it| fs::read_dir(it.path()).expect("a folder")).flatten();
        files.filter(|it| it.path().extension().is_some_and(|it| it == "receipt")).count()
    }
}

#[test]
fn i8_a_station_joins_once_with_an_approved_code_and_only_its_own_server() {
    let scratch = Scratch::new("join");
    let server = start(&scratch);
    let [ann, bob] = ["ann", "bob"].map(|name| {
        let add = ["person", "add", name, "--role", "administrator", "--unit", "docks"];
        server.setup().run(add).expect_exit(0);
        server.certify(name, "administrator")
    });
    let (station, code) = (Station::new(&scratch, "dock"), invite(&ann));
    station.join(&server, &code).expect_exit(3).expect_message(&["second administrator"]);
    bob.run(["approve", "--all", "--yes"]).expect_exit(0);
    station.join(&server, &code[1..]).expect_exit(2).expect_message(&["eight groups"]);

    let own = fs::read(server.ca()).expect("read");
    Authority::new(&scratch.folder("other"));
    fs::copy(scratch.path().join("other/ca.pem"), server.ca()).expect("copied");
    station.join(&server, &code).expect_exit(5).expect_message(&["not the server"]);
    fs::write(server.ca(), own).expect("written");

    // The code is accepted, but the station cannot finish. Only it can use the code again.
    fs::create_dir(station.dir.join("client.toml")).expect("created");
    station.join(&server, &code).expect_exit(6).expect_message(&["client.toml"]);
    Station::new(&scratch, "thief").join(&server, &code).expect_exit(3).expect_message(&["used"]);
    fs::remove_dir(station.dir.join("client.toml")).expect("removed");
    for _ in 0..2 {
        station.join(&server, &code).expect_exit(0);
    }
    station.expect_upload(1);

    ann.run(["key", "revoke", "--holder", "dock", "--reason", "stolen"]).expect_exit(0);
    station.spawn(&["--once"]).wait().expect_message(&["join again with a new code"]);
    let (code, settings) = (invite(&ann), station.read("station.toml"));
    bob.run(["approve", "--all", "--yes"]).expect_exit(0);
    station.join(&server, &code).expect_exit(0);
    assert_eq!(station.read("station.toml"), settings);
    station.expect_upload(2);
}

#[test]
fn i8_the_issuer_for_stations_certifies_no_person_node_or_server() {
    let scratch = Scratch::new("issuer");
    let mut server = start(&scratch);
    let (stolen, tls) = (scratch.folder("stolen"), server.dir.join("tls"));
    let copy = |from: &Path, to: &Path| {
        for end in ["pem", "key.pem"] {
            fs::copy(from.with_extension(end), to.with_extension(end)).expect("copied");
        }
    };
    copy(&tls.join("station-issuer"), &stolen.join("ca"));
    let (endpoint, setup) = (server.endpoint(), server.setup());
    let issue = |name: &str, role, option: [&str; 2]| {
        let args = ["ca", "issue", name, "--dir", utf8(&stolen), "--role", role];
        setup.run([&args[..], &option].concat()).expect_exit(0);
        let [certificate, key] = ["pem", "key.pem"].map(|it| stolen.join(name).with_extension(it));
        ClientConfig { endpoint: endpoint.clone(), ca: tls.join("ca.pem"), certificate, key }
    };
    let is_served = |client: &ClientConfig| {
        let mut stream = tls_stream(client, Some(client));
        stream.write_all(HTTP2_HELLO).and_then(|()| stream.read_exact(&mut [0; 9])).is_ok()
    };
    for role in ["administrator", "custodian", "operator", "playback", "backup"] {
        assert!(!is_served(&issue(role, role, ["--endpoint", &endpoint])), "{role}");
    }
    assert!(!is_served(&issue("custos-1", "ledger,storage,gateway", ["--host", "127.0.0.1"])));

    let station = issue("dock", "station", ["--endpoint", &endpoint]);
    assert!(is_served(&station));
    station.write(&stolen.join("dock.toml"));
    let unregistered = Cli::new(stolen.join("dock.toml"), scratch.path());
    unregistered.run(["ls"]).expect_exit(3).expect_message(&["not registered"]);

    // With the issuer in its chain, a certificate is no better.
    server.daemon.terminate();
    copy(&stolen.join("custos-1"), &tls.join("node"));
    let append_issuer = |file: &str| {
        let parts = [tls.join(file), stolen.join("ca.pem")].map(|it| fs::read(it).expect("read"));
        fs::write(tls.join(file), parts.concat()).expect("written");
    };
    append_issuer("node.pem");
    server.daemon.restart();
    setup.run(["unit", "ls"]).expect_exit(3).expect_message(&["no trusted connection"]);

    server.daemon.terminate();
    append_issuer("ca.pem");
    let started = run_custosd(["run", "--config", utf8(&server.config())], &[]);
    started.expect_exit(2).expect_message(&["could certify more than stations"]);
}

#[test]
fn a_server_and_its_station_renew_while_they_run_and_after_years_without_power() {
    let scratch = Scratch::new("self-renewal");
    let Some(clock) = FakeClock::new(&scratch, "clock", "+0") else { return };
    let (mut server, mut station) = (start(&scratch), Station::new(&scratch, "dock"));
    station.join(&server, &invite(&server.setup())).expect_exit(0);
    fs::remove_dir_all(server.keep()).expect("the authority is offline");
    clock.attach(&mut server.daemon);
    station.cli = station.cli.with_environment(clock.environment());
    let (mut agent, first) = (station.spawn(&[]), station.read("tls/station.pem"));
    station.deliver(1);
    wait_until("the first receipt", LIMIT, || station.receipts() == 1);
    assert_eq!(station.read("tls/station.pem"), first, "renewed too early");

    // Both certificates have expired then.
    clock.set("+900d");
    wait_until("a new certificate", LIMIT, || station.read("tls/station.pem") != first);
    wait_until("the server", LIMIT, || server.daemon.log().contains("certificates reloaded"));
    // The agent must connect again.
    server.daemon.restart();
    station.deliver(2);
    wait_until("the second receipt", LIMIT, || station.receipts() == 2);

    agent.process.kill9();
    server.daemon.terminate();
    clock.set("+3000d");
    server.daemon.restart();
    station.deliver(3);
    station.spawn(&["--once"]).wait().expect_exit(0);
    assert_eq!(station.receipts(), 3);
}
