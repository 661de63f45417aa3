//! An installation with the profile 2+1. Each process has its data directory, its key file and each
//! disk in a directory of its own, as if they were volumes.

use std::{
    fs,
    net::SocketAddr,
    path::PathBuf,
    time::{Duration, Instant},
};

use custos_tests::{
    Authority, Cli, CliRun, ClientConfig, Content, Daemon, DaemonOptions, FailedStart, Scratch,
    free_address, http_get, put_args, wait_until,
};
use serde_json::{Value, json};

pub(super) const LIMIT: Duration = Duration::from_secs(60);

/// The roles of each process. The first process is the one that has the accidents.
pub(super) type Layout = &'static [&'static [&'static str]];

pub(super) const SINGLE: Layout = &[&["ledger", "storage", "gateway"]];
pub(super) const SOLE_LEDGER: Layout = &[&["ledger"], &["storage", "gateway"]];
pub(super) const MEMBER: Layout = &[&["ledger"], &["ledger"], &["ledger", "storage", "gateway"]];
pub(super) const STORAGE: Layout = &[&["storage"], &["ledger", "storage"], &["storage", "gateway"]];
pub(super) const GATEWAY: Layout = &[&["gateway"], &["ledger", "storage"]];

pub(super) struct Host {
    pub(super) dir: PathBuf,
    pub(super) data: PathBuf,
    /// The key-encryption key of a gateway, or else the backup key of a ledger member.
    pub(super) key: PathBuf,
    pub(super) disks: Vec<PathBuf>,
    pub(super) metrics: SocketAddr,
    pub(super) options: DaemonOptions,
    pub(super) daemon: Option<Daemon>,
}

impl Host {
    pub(super) fn start(&mut self) -> Result<(), FailedStart> {
        self.daemon = Some(self.options.clone().spawn().wait_until_ready()?);
        Ok(())
    }

    pub(super) fn stop(&mut self) {
        if let Some(mut daemon) = self.daemon.take() {
            daemon.terminate();
        }
    }

    pub(super) fn log(&self) -> String {
        fs::read_to_string(&self.options.log).expect("a log")
    }

    pub(super) fn origin(&self) -> String {
        let manifest = fs::read(self.data.join("custosd.json")).expect("a manifest");
        let manifest: Value = serde_json::from_slice(&manifest).expect("JSON");
        custos_tests::text(&manifest, "origin").to_owned()
    }

    pub(super) fn wait_until_ready(&self) {
        wait_until("readiness", LIMIT, || http_get(self.metrics, "/readyz").is_ok());
    }
}

pub(super) struct Site<'a> {
    pub(super) hosts: Vec<Host>,
    pub(super) cli: Cli,
    pub(super) receipts: Vec<(Content, String)>,
    uploads: u64,
    scratch: &'a Scratch,
}

impl<'a> Site<'a> {
    /// Founds a cluster, and stores an item. The processes have the directories `p0`, `p1` and so on.
    pub(super) fn found(scratch: &'a Scratch, layout: Layout) -> Self {
        let authority = Authority::new(&scratch.folder("tls"));
        let mut hosts = configure(scratch, &authority, layout);
        let starting: Vec<_> = hosts.iter().map(|it| it.options.clone().spawn()).collect();
        for (host, starting) in hosts.iter_mut().zip(starting) {
            host.daemon = Some(starting.expect_ready());
        }
        if layout == MEMBER {
            let has_vote = |host: &Host| host.log().contains("has a vote");
            wait_until("all votes", LIMIT, || hosts.iter().all(has_vote));
        }
        let gateway = layout.iter().position(|it| it.contains(&"gateway")).expect("a gateway");
        let config = scratch.path().join("client.toml");
        let developer = authority.issue("developer", "developer");
        ClientConfig::new(hosts[gateway].options.listen, &developer).write(&config);
        let cli = Cli::new(config, scratch.path());
        let mut site = Self { hosts, cli, receipts: Vec::new(), uploads: 0, scratch };
        site.expect_upload();
        site
    }

    /// Tries one upload, and keeps its receipt.
    pub(super) fn upload(&mut self) -> CliRun {
        self.uploads += 1;
        let content = Content { seed: self.uploads, size: 20_000 };
        let file = self.scratch.source_file(&format!("{}.bin", self.uploads), content);
        // The note makes the ledger grow.
        let options = ["--retry-for=0s", "--note", &"n".repeat(4000)];
        let run = self.cli.run(put_args(&file.path, &options));
        if run.exit_code == Some(0) {
            self.receipts.push((content, run.expect_receipt_of(&file).evidence_id));
        }
        run
    }

    #[track_caller]
    pub(super) fn expect_upload(&mut self) {
        until_success(|| self.upload());
    }

    #[track_caller]
    pub(super) fn expect_all_evidence(&self) {
        for (content, id) in &self.receipts {
            let run = until_success(|| self.cli.run(["get", id]));
            assert!(run.stdout == content.bytes(0..content.size), "{id} differs");
        }
    }
}

/// Repeats a command, and shows its last error if it does not succeed within [`LIMIT`].
#[track_caller]
pub(super) fn until_success(mut command: impl FnMut() -> CliRun) -> CliRun {
    let started = Instant::now();
    loop {
        let run = command();
        if run.exit_code == Some(0) || started.elapsed() > LIMIT {
            run.expect_exit(0);
            return run;
        }
        std::thread::sleep(Duration::from_millis(300));
    }
}

fn configure(scratch: &Scratch, authority: &Authority, layout: Layout) -> Vec<Host> {
    let addresses = || -> Vec<_> { layout.iter().map(|_| free_address()).collect() };
    let (listen, raft) = (addresses(), addresses());
    let with = |role: &'static str| (0..layout.len()).filter(move |it| layout[*it].contains(&role));
    let ledger = |all: &[SocketAddr]| -> Vec<_> {
        with("ledger").map(|it| format!("https://{}", all[it])).collect()
    };
    let nodes = with("storage").count();
    let host = |(number, roles): (usize, &&[&str])| {
        let (name, metrics) = (format!("p{number}"), free_address());
        let dir = scratch.folder(&name);
        let (data, key) = (dir.join("data"), scratch.folder(&format!("{name}/keys")).join("key"));
        let mut config = json!({
            "roles": roles, "data_dir": data, "listen": listen[number], "metrics": metrics,
            "tls": authority.issue_node(&name, roles, metrics.ip()),
        });
        if roles.contains(&"ledger") {
            config["cluster_name"] = json!("custos.test");
            config["development"] = json!(true);
            config["expect_nodes"] = json!(nodes);
            if with("ledger").count() > 1 {
                config["raft"] =
                    json!({ "name": name, "listen": raft[number], "members": ledger(&raft) });
            }
        } else {
            config["ledger"] = json!(ledger(&listen));
        }
        if *roles != ["storage"] {
            config["profile"] = json!("2+1");
            config[if roles.contains(&"gateway") { "key_file" } else { "backup_key_file" }] =
                json!(key);
        }
        let mut disks = Vec::new();
        if roles.contains(&"storage") {
            let count = if nodes == 1 { 3 } else { 2 };
            disks.extend((0..count).map(|disk| dir.join(format!("d{disk}"))));
            config["disks"] = json!(disks);
            config["node"] = json!({ "name": name, "host": name });
        }
        let text = toml::to_string(&config).expect("valid TOML");
        let file = scratch.text_file(&format!("{name}.toml"), &text);
        let options = DaemonOptions {
            log: file.with_extension("log"),
            name,
            args: vec!["run".into(), "--config".into(), file.into()],
            environment: Vec::new(),
            namespace: None,
            listen: listen[number],
        };
        Host { dir, data, key, disks, metrics, options, daemon: None }
    };
    layout.iter().enumerate().map(host).collect()
}
