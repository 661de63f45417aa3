use std::{
    fs,
    path::{Path, PathBuf},
};

use serde_json::Value;

use super::{
    cli::{Cli, CliRun, run_custosd, text},
    daemon::{Daemon, DaemonOptions},
    port::free_address,
    scratch::{Scratch, unwrap_io},
};

/// A running server that `custosd init` has set up in one directory. Its setup has not ended.
#[derive(Debug)]
pub struct SingleServer {
    pub dir: PathBuf,
    /// Enrols the first administrator.
    pub link: String,
    /// URL of the console.
    pub console: String,
    /// The output of `custosd init --json`.
    pub report: Value,
    pub daemon: Daemon,
}

/// Returns the arguments of a first `custosd init` in `dir`. Unless `options` say otherwise, the
/// server has free ports of `localhost`, and does not keep running.
pub fn init_args(dir: &Path, options: &[&str]) -> Vec<String> {
    let port = || free_address().port().to_string();
    let defaults = [
        ("--dir", dir.display().to_string()),
        ("--host", "localhost".to_owned()),
        ("--service", "none".to_owned()),
        ("--language", "en".to_owned()),
        ("--port", port()),
        ("--console-port", port()),
        ("--metrics-port", port()),
    ];
    let defaults = defaults.into_iter().filter(|it| !options.contains(&it.0));
    let given = ["init"].iter().chain(options).map(|it| it.to_string());
    given.chain(defaults.map(|(option, value)| format!("{option}={value}"))).collect()
}

/// Runs `custosd init --yes` for an existing `dir`, with only these options.
pub fn init_again(dir: &Path, options: &[&str]) -> CliRun {
    run_custosd([&["init", "--yes", "--dir", &dir.to_string_lossy()], options].concat(), &[])
}

impl SingleServer {
    pub fn start(scratch: &Scratch) -> Self {
        Self::start_with(scratch, &[])
    }

    /// `options` are further options of `custosd init`.
    pub fn start_with(scratch: &Scratch, options: &[&str]) -> Self {
        let dir = scratch.path().join("server");
        let args = init_args(&dir, &[&["--yes", "--json"], options].concat());
        Self::run(dir, run_custosd(args, &[]).expect_exit(0).json())
    }

    /// Starts the server that `custosd init --json` has reported.
    pub fn run(dir: PathBuf, report: Value) -> Self {
        let config = dir.join("custosd.toml");
        let values: toml::Table =
            unwrap_io(&config, unwrap_io(&config, fs::read_to_string(&config)).parse());
        let options = DaemonOptions {
            name: "single".to_owned(),
            args: vec!["run".into(), "--config".into(), config.into()],
            environment: Vec::new(),
            namespace: None,
            listen: values["listen"].clone().try_into().expect("an address"),
            log: dir.join("custosd.log"),
        };
        let link = report["link"].as_str().unwrap_or_default().to_owned();
        let console = text(&report, "console").to_owned();
        Self { dir, link, console, report, daemon: options.spawn().expect_ready() }
    }

    pub fn config(&self) -> PathBuf {
        self.dir.join("custosd.toml")
    }

    pub fn ca(&self) -> PathBuf {
        self.dir.join("tls/ca.pem")
    }

    /// Returns the directory of the keys that people keep elsewhere.
    pub fn keep(&self) -> PathBuf {
        text(&self.report, "keep").into()
    }

    pub fn endpoint(&self) -> String {
        format!("https://{}", self.daemon.listen())
    }

    /// Returns the administrator who can act alone until the setup ends.
    pub fn setup(&self) -> Cli {
        Cli::new(self.dir.join("admin/setup.toml"), &self.dir)
    }

    pub fn operator(&self) -> Cli {
        Cli::new(self.dir.join("admin/operator.toml"), &self.dir)
    }

    /// Issues a certificate for a person or station of the directory, and registers its key.
    pub fn certify(&self, name: &str, role: &str) -> Cli {
        let (keep, endpoint) = (text(&self.report, "keep"), self.endpoint());
        let issue = ["ca", "issue", name, "--dir", keep, "--role", role, "--endpoint", &endpoint];
        self.setup().run(issue).expect_exit(0);
        self.setup().run(["key", "add", &format!("{keep}/{name}.pem")]).expect_exit(0);
        Cli::new(self.keep().join(format!("{name}.toml")), &self.dir)
    }
}
