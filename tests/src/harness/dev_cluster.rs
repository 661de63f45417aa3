use std::{net::SocketAddr, path::PathBuf};

use super::{
    cli::Cli,
    daemon::{Daemon, DaemonOptions, FailedStart},
    port,
    scratch::Scratch,
};

/// The command line of a [`DevCluster`].
#[derive(Debug, Clone)]
pub struct DevOptions {
    pub data_dir: PathBuf,
    pub listen: SocketAddr,
    /// Erasure profile. There is one disk for each shard.
    pub profile: &'static str,
    /// Days that the clock of the cluster is ahead.
    pub days_ahead: u32,
    pub log: PathBuf,
}

impl DevOptions {
    /// Returns the options of a cluster with six disks in `data`.
    pub fn new(scratch: &Scratch) -> Self {
        Self {
            data_dir: scratch.path().join("data"),
            listen: port::free_address(),
            profile: "4+2",
            days_ahead: 0,
            log: scratch.path().join("custosd.log"),
        }
    }

    pub fn daemon(&self) -> DaemonOptions {
        let Self { data_dir, listen, profile, days_ahead, log } = self;
        let (listen_text, days_ahead) = (listen.to_string(), days_ahead.to_string());
        let mut args = vec!["dev".into(), "--data".into(), data_dir.into()];
        let options = ["--listen", &listen_text, "--profile", profile, "--days-ahead", &days_ahead];
        args.extend(options.map(Into::into));
        DaemonOptions {
            name: "dev".to_owned(),
            args,
            environment: Vec::new(),
            namespace: None,
            listen: *listen,
            log: log.clone(),
        }
    }
}

/// A running `custosd dev`: a cluster in one process.
#[derive(Debug)]
pub struct DevCluster {
    pub options: DevOptions,
    pub daemon: Daemon,
}

impl DevCluster {
    /// Starts a cluster with six disks.
    pub fn start(scratch: &Scratch) -> Self {
        Self::start_with(DevOptions::new(scratch))
    }

    pub fn start_with(options: DevOptions) -> Self {
        let daemon = options.daemon().spawn().expect_ready();
        Self { options, daemon }
    }

    /// Starts a cluster that must not become ready. `reason` describes why.
    #[track_caller]
    pub fn expect_failure(options: &DevOptions, reason: &str) -> FailedStart {
        options.daemon().spawn().wait_until_ready().expect_err(reason)
    }

    /// Returns a client with the role `developer`.
    pub fn cli(&self) -> Cli {
        let home = self.options.log.parent().expect("a file is in a directory");
        Cli::new(self.client_toml(), home)
    }

    pub fn client_toml(&self) -> PathBuf {
        self.options.data_dir.join("client.toml")
    }

    /// Returns the directory of a disk, from 0.
    pub fn disk_dir(&self, number: usize) -> PathBuf {
        self.options.data_dir.join("disks").join(number.to_string())
    }

    /// Restarts the cluster with a clock that is this number of days ahead.
    pub fn restart_ahead(&mut self, days: u32) {
        self.daemon.terminate();
        self.options.days_ahead = days;
        self.daemon = self.options.daemon().spawn().expect_ready();
    }
}
