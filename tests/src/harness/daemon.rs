use std::{
    ffi::OsString,
    fs::{self, File},
    io::{BufRead, BufReader},
    net::SocketAddr,
    path::{Path, PathBuf},
    process::{ExitStatus, Stdio},
    sync::mpsc::{self, Receiver, RecvTimeoutError},
    thread,
    time::{Duration, Instant},
};

use rustix::process::Signal;

use super::{cli::expect_message, process::Process, programs, scratch::unwrap_io};

/// For a process to become ready, also after a crash.
const READY_LIMIT: Duration = Duration::from_secs(60);
/// For a process to end after SIGTERM.
const STOP_LIMIT: Duration = Duration::from_secs(60);
/// Lines of the log that are shown when a test fails.
const LOG_TAIL_LINES: usize = 60;

/// The command line and surroundings of a `custosd`.
#[derive(Debug, Clone)]
pub struct DaemonOptions {
    pub name: String,
    pub args: Vec<OsString>,
    pub environment: Vec<(&'static str, String)>,
    /// Network namespace; `None` for that of the test.
    pub namespace: Option<String>,
    /// The expected address in the line `ready ADDRESS`.
    pub listen: SocketAddr,
    /// Receives standard error. A restarted process appends to it.
    pub log: PathBuf,
}

/// A `custosd` that has become ready.
#[derive(Debug)]
pub struct Daemon {
    pub(crate) options: DaemonOptions,
    pub process: Process,
}

/// A `custosd` that may not be ready yet.
#[derive(Debug)]
pub struct StartingDaemon {
    options: DaemonOptions,
    process: Process,
    ready: Receiver<String>,
    log_start: usize,
}

/// A `custosd` that ended before it was ready.
#[derive(Debug)]
pub struct FailedStart {
    status: ExitStatus,
    /// Standard error since this start.
    pub log: String,
}

impl FailedStart {
    /// Checks the exit code, and that the log contains each of these texts.
    #[track_caller]
    pub fn expect(&self, exit_code: i32, texts: &[&str]) {
        assert_eq!(self.status.code(), Some(exit_code), "exit code; log:\n{}", self.log);
        expect_message(&self.log, texts);
    }
}

impl DaemonOptions {
    pub fn spawn(self) -> StartingDaemon {
        let log_start = read_log(&self.log).len();
        let log = unwrap_io(&self.log, File::options().create(true).append(true).open(&self.log));
        let mut command = programs::command("custosd", self.namespace.as_deref());
        command.args(&self.args).envs(self.environment.iter().cloned());
        command.env_remove("RUST_LOG").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(log);
        let mut process = Process::spawn(format!("custosd {}", self.name), &mut command);
        let stdout = process.child().stdout.take().expect("standard output is a pipe");
        let ready = watch_for_ready(BufReader::new(stdout));
        StartingDaemon { options: self, process, ready, log_start }
    }
}

impl StartingDaemon {
    /// Waits until the process is ready or ends.
    pub fn wait_until_ready(mut self) -> Result<Daemon, FailedStart> {
        let log = || read_log(&self.options.log).split_off(self.log_start);
        match self.ready.recv_timeout(READY_LIMIT) {
            Ok(address) => {
                assert_eq!(address, self.options.listen.to_string(), "address after `ready`");
                Ok(Daemon { options: self.options, process: self.process })
            }
            Err(RecvTimeoutError::Disconnected) => {
                let status = self.process.wait(STOP_LIMIT);
                Err(FailedStart { status, log: log() })
            }
            Err(RecvTimeoutError::Timeout) => {
                let name = &self.options.name;
                panic!("custosd {name} is not ready after {READY_LIMIT:?}:\n{}", tail(&log()))
            }
        }
    }

    #[track_caller]
    pub fn expect_ready(self) -> Daemon {
        let name = self.options.name.clone();
        self.wait_until_ready().unwrap_or_else(|FailedStart { status, log }| {
            panic!("custosd {name} ended with {status} before it was ready:\n{}", tail(&log))
        })
    }
}

impl Daemon {
    pub fn listen(&self) -> SocketAddr {
        self.options.listen
    }

    /// Returns the log of all starts.
    pub fn log(&self) -> String {
        read_log(&self.options.log)
    }

    /// Ends the process with SIGKILL.
    pub fn kill9(&mut self) {
        self.process.kill9();
    }

    /// Ends the process with SIGTERM.
    pub fn terminate(&mut self) -> ExitStatus {
        self.process.signal(Signal::TERM);
        self.process.wait(STOP_LIMIT)
    }

    /// Stops the process until [`Self::resume`]. Its connections stay open.
    pub fn pause(&self) {
        self.process.signal(Signal::STOP);
    }

    pub fn resume(&self) {
        self.process.signal(Signal::CONT);
    }

    /// Starts the process again, after SIGTERM if it still runs. Returns the time until it is
    /// ready.
    pub fn restart(&mut self) -> Duration {
        if !self.has_ended() {
            self.terminate();
        }
        let start = Instant::now();
        *self = self.options.clone().spawn().expect_ready();
        start.elapsed()
    }

    pub fn has_ended(&mut self) -> bool {
        self.process.has_ended()
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("--- {} ends with:\n{}", self.options.log.display(), tail(&self.log()));
        }
    }
}

/// Reads standard output to its end. The channel receives the address of each `ready` line.
pub(crate) fn watch_for_ready(stdout: impl BufRead + Send + 'static) -> Receiver<String> {
    let (announce, ready) = mpsc::channel();
    thread::spawn(move || {
        for line in stdout.lines().map_while(Result::ok) {
            if let Some(address) = line.strip_prefix("ready ") {
                let _ = announce.send(address.trim().to_owned());
            }
        }
    });
    ready
}

fn read_log(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}

fn tail(log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n")
}
