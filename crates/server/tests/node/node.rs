use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    net::{SocketAddr, TcpListener},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::mpsc,
    thread,
    time::Duration,
};

use rustix::process::{Pid, Signal, kill_process};

/// Far longer than any step takes.
pub(crate) const DEADLINE: Duration = Duration::from_secs(60);

const LOG_POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Returns an address with a free port.
pub(crate) fn free_address() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("free port");
    listener.local_addr().expect("address").to_string()
}

/// A running `custosd`. It is killed on drop.
pub(crate) struct Node {
    child: Child,
    stdout: mpsc::Receiver<String>,
    log: PathBuf,
}

/// Returns a `custosd` command without the environment variables that it reads.
pub(crate) fn custosd<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_custosd"));
    command.env("CUSTOS_MEDIA", "off");
    command.args(arguments).env_remove("CUSTOS_LOG").env_remove("OTEL_EXPORTER_OTLP_ENDPOINT");
    command
}

/// Returns the command of a small development cluster in `dir`.
pub(crate) fn dev(dir: &Path) -> Command {
    let dir = dir.to_str().expect("UTF-8");
    custosd(["dev", "--data", dir, "--profile", "2+1", "--listen", "127.0.0.1:0"])
}

impl Node {
    /// Starts a development cluster. Its log is beside `dir`.
    pub(crate) fn dev(dir: &Path) -> Self {
        Self::spawn(dev(dir), &dir.with_extension("log"))
    }

    pub(crate) fn spawn(mut command: Command, log: &Path) -> Self {
        let stderr = File::create(log).expect("log file");
        let mut child =
            command.stdout(Stdio::piped()).stderr(stderr).spawn().expect("custosd starts");
        let out = BufReader::new(child.stdout.take().expect("piped"));
        let (lines, stdout) = mpsc::channel();
        thread::spawn(move || {
            for line in out.lines().map_while(Result::ok) {
                if lines.send(line).is_err() {
                    break;
                }
            }
        });
        Self { child, stdout, log: log.to_owned() }
    }

    /// Waits for the `ready` line. Returns its address.
    pub(crate) fn ready(&self) -> SocketAddr {
        let line = self.stdout.recv_timeout(DEADLINE).unwrap_or_else(|error| {
            panic!("no ready line ({error}); log:\n{}", self.log());
        });
        let address = line.strip_prefix("ready ").unwrap_or_else(|| panic!("{line:?}"));
        address.parse().expect("an address")
    }

    /// Waits until the log contains `text`.
    pub(crate) async fn wait_for_log(&self, text: &str) {
        let poll = async {
            while !self.log().contains(text) {
                tokio::time::sleep(LOG_POLL_INTERVAL).await;
            }
        };
        if tokio::time::timeout(DEADLINE, poll).await.is_err() {
            panic!("{text:?} is not in the log:\n{}", self.log());
        }
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(&self.log).expect("log file")
    }

    /// Returns a file of the process in `/proc`.
    pub(crate) fn proc_file(&self, name: &str) -> String {
        let bytes = fs::read(format!("/proc/{}/{name}", self.child.id())).expect("it runs");
        String::from_utf8_lossy(&bytes).into_owned()
    }

    /// Sends SIGTERM.
    pub(crate) fn terminate(&self) {
        let pid = i32::try_from(self.child.id()).ok().and_then(Pid::from_raw).expect("a pid");
        kill_process(pid, Signal::TERM).expect("it runs");
    }

    /// Sends SIGTERM and checks that the process exits with code 0. Returns the log.
    pub(crate) fn stop(mut self) -> String {
        self.terminate();
        // The process closes its output when it exits.
        loop {
            match self.stdout.recv_timeout(DEADLINE) {
                Ok(_line) => {}
                Err(mpsc::RecvTimeoutError::Disconnected) => break,
                Err(mpsc::RecvTimeoutError::Timeout) => panic!("still runs; log:\n{}", self.log()),
            }
        }
        let status = self.child.wait().expect("it exits");
        assert!(status.success(), "{}", self.log());
        self.log()
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Fails if the process has exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs a command that must fail with this exit code and an error message that contains all
/// `parts`.
#[track_caller]
pub(crate) fn check_rejected(mut command: Command, exit_code: i32, parts: &[&str]) {
    let output = command.output().expect("custosd starts");
    let message = String::from_utf8(output.stderr).expect("UTF-8");
    assert!(output.stdout.is_empty(), "{:?}", String::from_utf8_lossy(&output.stdout));
    assert_eq!(output.status.code(), Some(exit_code), "{message}");
    for part in parts {
        assert!(message.contains(part), "{part:?} is not in {message}");
    }
}
