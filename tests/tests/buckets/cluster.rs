//! A ledger process, and a gateway with six disks in one bucket. The profile is 4+2.

use std::{
    env, fs,
    net::SocketAddr,
    path::{Path, PathBuf},
};

use custos_tests::{
    Agency, Authority, Cli, ClientConfig, ClusterStatus, Daemon, DaemonOptions, Scratch,
    free_address, text, wait_until,
};
use serde_json::{Value, json};

use crate::{
    LIMIT,
    server::{BUCKET, environment},
};

pub(crate) const DISKS: usize = 6;

pub(crate) struct Setup {
    /// Whether each disk is a directory whose shards move to the bucket at once.
    pub(crate) is_tiered: bool,
    pub(crate) disks: usize,
    /// The table `[buckets.NAME]` without its prefix.
    pub(crate) bucket: Value,
    pub(crate) environment: Vec<(&'static str, String)>,
    /// How far the clock of the ledger is behind.
    pub(crate) days_ago: u32,
}

impl Setup {
    pub(crate) fn new(s3: SocketAddr) -> Self {
        let bucket =
            json!({ "endpoint": format!("http://{s3}"), "bucket": BUCKET, "path_style": true });
        Self { is_tiered: false, disks: DISKS, bucket, environment: environment(s3), days_ago: 0 }
    }

    pub(crate) fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.bucket[key] = value.into();
        self
    }

    pub(crate) fn start(self, scratch: &Scratch) -> Cluster {
        let dir = scratch.folder("cluster");
        let authority = Authority::new(&dir);
        let prepare = |roles: &[&str], mut config: Value| {
            let (name, listen) = (roles[0].to_owned(), free_address());
            config["roles"] = json!(roles);
            config["profile"] = json!("4+2");
            config["listen"] = json!(listen);
            config["data_dir"] = json!(dir.join(&name));
            config["tls"] =
                json!(authority.issue_node_since(&name, roles, listen.ip(), std::time::UNIX_EPOCH));
            let (file, log) = (dir.join(format!("{name}.toml")), dir.join(format!("{name}.log")));
            fs::write(&file, toml::to_string(&config).expect("TOML")).expect("written");
            let args = vec!["run".into(), "--config".into(), file.into()];
            let environment = self.environment.clone();
            DaemonOptions { name, args, environment, namespace: None, listen, log }
        };
        let config =
            json!({ "cluster_name": "custos.test", "development": true, "expect_nodes": 1 });
        let ledger_options = prepare(&["ledger"], config);
        let ledger = start_in_the_past(&ledger_options, self.days_ago);
        let names = (0..self.disks).map(|number| format!("d{number}"));
        let disks = names.clone().map(|name| match self.is_tiered {
            true => json!({ "path": dir.join(&name), "cold": name, "cold_after_days": 0 }),
            false => json!({ "bucket": name }),
        });
        let mut config = json!({
            "ledger": [format!("https://{}", ledger.listen())],
            "key_file": dir.join("kek"),
            "node": { "name": "storage" },
            "disks": disks.collect::<Value>(),
        });
        for name in names {
            config["buckets"][&name] = self.bucket.clone();
            config["buckets"][&name]["prefix"] = json!(name);
        }
        let node = prepare(&["storage", "gateway"], config).spawn().expect_ready();
        let cli = client(&dir, &authority, &node, "developer", "developer");
        let cluster = Cluster { dir, authority, ledger_options, ledger, node, cli };
        cluster.wait_for("a healthy cluster", |status| status.healthy && status.is_whole());
        cluster
    }
}

pub(crate) struct Cluster {
    pub(crate) dir: PathBuf,
    authority: Authority,
    ledger_options: DaemonOptions,
    ledger: Daemon,
    pub(crate) node: Daemon,
    pub(crate) cli: Cli,
}

impl Cluster {
    pub(crate) fn agency(&self) -> Agency {
        Agency::register_with(&self.cli, |name, args| {
            let added = self.cli.run_json(args);
            client(&self.dir, &self.authority, &self.node, name, text(&added, "role"))
        })
    }

    /// Restarts the node with a changed list of disks. Returns the previous list.
    pub(crate) fn configure_disks(&mut self, change: impl FnOnce(&mut Vec<Value>)) -> Vec<Value> {
        let file = self.dir.join("storage.toml");
        let mut config: Value =
            toml::from_str(&fs::read_to_string(&file).expect("read")).expect("TOML");
        let disks = config["disks"].as_array_mut().expect("a list");
        let before = disks.clone();
        change(disks);
        fs::write(&file, toml::to_string(&config).expect("TOML")).expect("written");
        self.node.restart();
        before
    }

    pub(crate) fn set_ledger_clock(&mut self, days_ago: u32) {
        self.ledger.kill9();
        self.ledger = start_in_the_past(&self.ledger_options, days_ago);
        self.wait_for("the ledger", |_| true);
    }

    #[track_caller]
    pub(crate) fn wait_for(
        &self,
        what: &str,
        condition: impl Fn(&ClusterStatus) -> bool,
    ) -> ClusterStatus {
        let mut status = None;
        wait_until(what, LIMIT, || {
            status =
                serde_json::from_slice(&self.cli.run(["cluster", "status", "--json"]).stdout).ok();
            status.as_ref().is_some_and(&condition)
        });
        status.expect("the condition holds")
    }

    /// Runs one scrub pass on all disks. Returns the number of damaged shards that it has found.
    pub(crate) fn scrub(&self) -> u64 {
        let before =
            self.wait_for("the first pass", |it| it.disks().all(|it| it.scrub_ended().is_some()));
        self.cli.run_json(&["scrub", "start"]);
        let after = self.wait_for("the end of the pass", |status| {
            status.disks().all(|it| it.scrub_ended() > before.disk(&it.disk_id).scrub_ended())
        });
        after.disks().filter_map(|disk| Some(disk.scrub()?.damaged)).sum()
    }
}

fn client(dir: &Path, authority: &Authority, gateway: &Daemon, name: &str, role: &str) -> Cli {
    let config = dir.join(format!("{name}.toml"));
    ClientConfig::new(gateway.listen(), &authority.issue(name, role)).write(&config);
    Cli::new(config, dir)
}

/// S3 servers reject a client whose clock is ahead, so retention must have begun in the past.
fn start_in_the_past(options: &DaemonOptions, days_ago: u32) -> Daemon {
    let mut options = options.clone();
    if days_ago > 0 {
        let library =
            format!("/usr/lib/{}-linux-gnu/faketime/libfaketimeMT.so.1", env::consts::ARCH);
        assert!(Path::new(&library).exists(), "install libfaketime");
        options.environment.extend([
            ("LD_PRELOAD", library),
            ("FAKETIME", format!("-{days_ago}d")),
            ("FAKETIME_DONT_FAKE_MONOTONIC", "1".to_owned()),
        ]);
    }
    options.spawn().expect_ready()
}
