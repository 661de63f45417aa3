use std::{
    ffi::{OsStr, OsString},
    fs,
    io::Read,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::mpsc::{Receiver, Sender, channel},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use rustix::process::Signal;
use serde::Deserialize;
use serde_json::Value;

use super::{
    content::Content,
    digests::{FileDigests, assert_same_bytes},
    process::Process,
    programs,
    scratch::{Scratch, SourceFile, unwrap_io},
};

const RUN_LIMIT: Duration = Duration::from_secs(120);

/// Runs `custos` with one client configuration.
#[derive(Debug, Clone)]
pub struct Cli {
    config: PathBuf,
    home: PathBuf,
    /// What runs in place of `custos`, with its first arguments.
    program: Vec<String>,
    namespace: Option<String>,
    environment: Vec<(&'static str, String)>,
    limit: Duration,
}

/// A running `custos`.
#[derive(Debug)]
pub struct CliChild {
    command_line: String,
    pub process: Process,
    stdout: JoinHandle<Vec<u8>>,
    /// Standard output is read only after this sender is dropped.
    stdout_gate: Option<Sender<()>>,
    stderr: JoinHandle<Vec<u8>>,
    limit: Duration,
    started: Instant,
}

/// The result of a `custos` or `custosd` that has ended.
#[derive(Debug)]
pub struct CliRun {
    pub command_line: String,
    /// `None` if a signal ended the process.
    pub exit_code: Option<i32>,
    pub stdout: Vec<u8>,
    pub stderr: String,
    pub elapsed: Duration,
    /// See [`Process::bytes_read`].
    pub bytes_read: u64,
}

/// The output of `custos put --json` for one file.
#[derive(Debug, Clone, Deserialize)]
pub struct PutReceipt {
    pub evidence_id: String,
    #[serde(flatten)]
    pub digests: FileDigests,
    pub sealed_at: String,
    pub log_index: u64,
    #[serde(default)]
    pub missing_fields: Vec<String>,
    #[serde(default)]
    pub empty: bool,
    #[serde(default)]
    pub resumed_from: u64,
    #[serde(default)]
    pub already_sealed: bool,
}

/// Returns the arguments of `custos put --json`.
pub fn put_args(file: &Path, options: &[&str]) -> Vec<OsString> {
    let args = ["put", "--json"].iter().chain(options).map(OsString::from);
    args.chain([file.into()]).collect()
}

impl Cli {
    /// Creates a client that keeps its state, such as uploads to resume, below `home`.
    pub fn new(config: PathBuf, home: &Path) -> Self {
        let home = home.to_path_buf();
        Self {
            config,
            home,
            program: Vec::new(),
            namespace: None,
            environment: Vec::new(),
            limit: RUN_LIMIT,
        }
    }

    /// Returns the client with another time limit for each run.
    pub fn within(&self, limit: Duration) -> Self {
        Self { limit, ..self.clone() }
    }

    /// Returns a client that runs this command line in place of `custos`.
    pub fn with_program(&self, words: &[&str]) -> Self {
        Self { program: words.iter().map(ToString::to_string).collect(), ..self.clone() }
    }

    /// Returns the client in a network namespace.
    pub fn in_namespace(&self, namespace: String) -> Self {
        Self { namespace: Some(namespace), ..self.clone() }
    }

    /// Returns the client with additional environment variables.
    pub fn with_environment(&self, environment: Vec<(&'static str, String)>) -> Self {
        Self { environment, ..self.clone() }
    }

    /// Starts `custos` with these arguments after `--config FILE`.
    pub fn spawn<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> CliChild {
        let mut child = self.spawn_unread(args);
        child.stdout_gate = None;
        child
    }

    /// Starts `custos`, and reads its standard output only in [`CliChild::wait`]. The process
    /// blocks when the pipe is full.
    pub fn spawn_unread<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> CliChild {
        let args: Vec<OsString> = args.into_iter().map(|arg| arg.as_ref().to_owned()).collect();
        let mut command = match self.program.first() {
            Some(program) => Command::new(program),
            None => programs::command("custos", self.namespace.as_deref()),
        };
        command.args(self.program.iter().skip(1));
        command.arg("--config").arg(&self.config).args(&args);
        let inherited = ["CUSTOS_CONFIG", "RUST_LOG"];
        let xdg = ["XDG_CONFIG_HOME", "XDG_STATE_HOME", "XDG_DATA_HOME", "XDG_CACHE_HOME"];
        for name in inherited.into_iter().chain(xdg) {
            command.env_remove(name);
        }
        // Tests must see each failed connection.
        command.env("CUSTOS_CONNECT_FOR", "0s");
        // Tests upload files that they have just written.
        command.env("CUSTOS_SETTLE", "0s");
        command.env("HOME", &self.home).envs(self.environment.iter().cloned());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let words: Vec<_> = args.iter().map(|arg| arg.to_string_lossy()).collect();
        let command_line = format!("custos {}", words.join(" "));
        let started = Instant::now();
        let mut process = Process::spawn(command_line.clone(), &mut command);
        let (stdout_gate, gate) = channel();
        let stdout = process.child().stdout.take().expect("standard output is a pipe");
        let stderr = process.child().stderr.take().expect("standard error is a pipe");
        CliChild {
            command_line,
            process,
            stdout: collect_after(gate, stdout),
            stdout_gate: Some(stdout_gate),
            stderr: collect_after(channel().1, stderr),
            limit: self.limit,
            started,
        }
    }

    /// Runs `custos` with these arguments.
    pub fn run<S: AsRef<OsStr>>(&self, args: impl IntoIterator<Item = S>) -> CliRun {
        self.spawn(args).wait()
    }

    /// Runs a command that must succeed, and returns the JSON object that it prints.
    #[track_caller]
    pub fn run_json(&self, args: &[&str]) -> Value {
        self.run([args, &["--json"]].concat()).expect_exit(0).json()
    }

    /// Runs a command that must succeed, and returns the JSON objects that it prints.
    #[track_caller]
    pub fn run_json_lines(&self, args: &[&str]) -> Vec<Value> {
        self.run([args, &["--json"]].concat()).expect_exit(0).json_lines()
    }

    /// Runs a command that must be rejected because of `rule` and `field`.
    #[track_caller]
    pub fn expect_rejected(&self, args: &[&str], rule: &str, field: &str) {
        self.run([args, &["--json"]].concat()).expect_rejected(rule, field);
    }

    /// Uploads a file and checks the receipt.
    #[track_caller]
    pub fn put(&self, file: &SourceFile) -> PutReceipt {
        self.run(put_args(&file.path, &[])).expect_receipt_of(file)
    }

    /// Downloads evidence into a file.
    #[track_caller]
    pub fn get(&self, evidence_id: &str, output: &Path) {
        let args = ["get".as_ref(), evidence_id.as_ref(), "-o".as_ref(), output.as_os_str()];
        self.run(args).expect_exit(0);
    }

    /// Downloads evidence and compares it with the file that was uploaded.
    #[track_caller]
    pub fn expect_same(&self, file: &Path, evidence_id: &str) {
        let copy = file.with_extension("copy");
        self.get(evidence_id, &copy);
        assert_same_bytes(file, &copy);
        unwrap_io(&copy, fs::remove_file(&copy));
    }

    /// Downloads evidence to standard output and compares it with the content that was uploaded.
    #[track_caller]
    pub fn expect_content(&self, content: Content, evidence_id: &str) {
        let run = self.run(["get", evidence_id]);
        run.expect_exit(0);
        assert!(run.stdout == content.bytes(0..content.size), "{evidence_id} differs");
    }

    /// Downloads evidence and compares it with its content, while a download can fail because too
    /// few disks are reachable. A failed download must return an error and no wrong bytes.
    #[track_caller]
    pub fn expect_same_or_error(&self, content: Content, evidence_id: &str) {
        let run = self.run(["get", evidence_id]);
        run.expect_exit_in(&[0, 5, 6]);
        let len = run.stdout.len() as u64;
        assert!(run.stdout == content.bytes(0..len), "wrong bytes were returned");
        if run.exit_code == Some(0) {
            assert_eq!(len, content.size, "an incomplete download succeeded");
        } else {
            run.expect_message(&[evidence_id]);
        }
    }

    /// Downloads the bytes `first..=last`.
    #[track_caller]
    pub fn get_range(&self, evidence_id: &str, first: u64, last: u64) -> Vec<u8> {
        let run = self.run(["get", evidence_id, "--bytes", &format!("{first}-{last}")]);
        run.expect_exit(0);
        run.stdout
    }

    /// Checks that the cluster lists exactly this evidence, in order of creation, and that a new
    /// upload can be downloaded: earlier failures have left nothing behind.
    #[track_caller]
    pub fn expect_working(&self, evidence_ids: &[&str], scratch: &Scratch) {
        assert_eq!(self.list_ids(), evidence_ids, "listed evidence");
        let probe = scratch.source_file("probe.bin", Content { seed: 77, size: 70_000 });
        let id = self.put(&probe).evidence_id;
        self.expect_same(&probe.path, &id);
    }

    /// Returns the IDs of all evidence.
    #[track_caller]
    pub fn list_ids(&self) -> Vec<String> {
        self.run_json_lines(&["ls"]).iter().map(|line| text(line, "evidence_id").into()).collect()
    }
}

impl CliChild {
    /// Waits until the process has read this many bytes from files, and still runs.
    #[track_caller]
    pub fn wait_until_read(mut self, bytes: u64) -> Self {
        super::deadline::wait_until("a part of the file to be read", self.limit, || {
            self.process.has_ended() || self.process.bytes_read() >= bytes
        });
        if self.process.has_ended() {
            let run = self.wait();
            panic!("`{}` ended too early:\n{}", run.command_line, run.stderr);
        }
        self
    }

    /// Stops the process when it has read this many bytes, so that it cannot end before
    /// [`resume`](Self::resume).
    #[track_caller]
    pub fn pause_after(self, bytes: u64) -> Self {
        let child = self.wait_until_read(bytes);
        child.process.signal(Signal::STOP);
        child
    }

    pub fn resume(&self) {
        self.process.signal(Signal::CONT);
    }

    /// Waits until the process has ended.
    #[track_caller]
    pub fn wait(mut self) -> CliRun {
        self.stdout_gate = None;
        let status = self.process.wait(self.limit);
        let stderr = self.stderr.join().expect("the reader of standard error ends");
        CliRun {
            command_line: self.command_line,
            exit_code: status.code(),
            stdout: self.stdout.join().expect("the reader of standard output ends"),
            stderr: String::from_utf8_lossy(&stderr).into_owned(),
            elapsed: self.started.elapsed(),
            bytes_read: self.process.bytes_read(),
        }
    }
}

impl CliRun {
    #[track_caller]
    pub fn expect_exit(&self, code: i32) -> &Self {
        self.expect_exit_in(&[code])
    }

    #[track_caller]
    pub fn expect_exit_in(&self, codes: &[i32]) -> &Self {
        let Self { command_line, exit_code, stderr, .. } = self;
        assert!(
            exit_code.is_some_and(|code| codes.contains(&code)),
            "`{command_line}` ended with {exit_code:?}, expected {codes:?}:\n{stderr}"
        );
        self
    }

    /// Checks for exit code 3 and an error, as JSON, that names `rule` and `field`.
    #[track_caller]
    pub fn expect_rejected(&self, rule: &str, field: &str) -> &Self {
        self.expect_exit(3);
        // Lines about the progress of a transfer come first.
        let line = self.stderr.trim().lines().last().unwrap_or_default();
        let error: Value = serde_json::from_str(line).expect("a JSON object");
        let error = &error["error"];
        assert_eq!((&error["rule"], &error["field"]), (&rule.into(), &field.into()), "{error}");
        self
    }

    /// Checks that the message contains each of these texts and is not a panic.
    #[track_caller]
    pub fn expect_message(&self, texts: &[&str]) -> &Self {
        expect_message(&self.stderr, texts);
        self
    }

    /// Returns the JSON objects of standard output, one for each line.
    #[track_caller]
    pub fn json_lines(&self) -> Vec<Value> {
        let text = std::str::from_utf8(&self.stdout).expect("JSON output is UTF-8");
        text.lines()
            .map(|line| serde_json::from_str(line).unwrap_or_else(|e| panic!("{e}: {line}")))
            .collect()
    }

    /// Returns the only JSON object of standard output.
    #[track_caller]
    pub fn json(&self) -> Value {
        let mut lines = self.json_lines();
        assert_eq!(lines.len(), 1, "`{}` prints one line: {lines:?}", self.command_line);
        lines.remove(0)
    }

    #[track_caller]
    pub fn receipt(&self) -> PutReceipt {
        let json = self.expect_exit(0).json();
        serde_json::from_value(json.clone()).unwrap_or_else(|e| panic!("no receipt ({e}): {json}"))
    }

    /// Returns the receipt after a comparison with the file.
    #[track_caller]
    pub fn expect_receipt_of(&self, file: &SourceFile) -> PutReceipt {
        let receipt = self.receipt();
        assert_eq!(receipt.digests, file.digests, "receipt of {}", file.path.display());
        receipt
    }
}

/// Runs `custosd` for a command that ends by itself.
pub fn run_custosd<S: AsRef<OsStr>>(
    args: impl IntoIterator<Item = S>,
    environment: &[(&'static str, String)],
) -> CliRun {
    let mut command = programs::command("custosd", None);
    command.args(args).envs(environment.iter().cloned()).env_remove("RUST_LOG");
    let command_line = format!("{command:?}");
    let started = Instant::now();
    let output = command.stdin(Stdio::null()).output();
    let output = output.unwrap_or_else(|e| panic!("{command_line}: {e}"));
    CliRun {
        command_line,
        exit_code: output.status.code(),
        stdout: output.stdout,
        stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
        elapsed: started.elapsed(),
        bytes_read: 0,
    }
}

/// Returns a text field of a JSON object.
#[track_caller]
pub fn text<'a>(json: &'a Value, field: &str) -> &'a str {
    json[field].as_str().unwrap_or_else(|| panic!("no text {field:?} in {json}"))
}

/// Returns a number field of a JSON object.
#[track_caller]
pub fn number(json: &Value, field: &str) -> u64 {
    json[field].as_u64().unwrap_or_else(|| panic!("no number {field:?} in {json}"))
}

#[track_caller]
pub(crate) fn expect_message(output: &str, texts: &[&str]) {
    for text in texts {
        assert!(output.contains(text), "{text:?} is missing in:\n{output}");
    }
    assert!(!output.contains("panicked at"), "a panic instead of a message:\n{output}");
}

/// Reads a pipe to its end after the sender of `gate` was dropped.
fn collect_after(gate: Receiver<()>, mut pipe: impl Read + Send + 'static) -> JoinHandle<Vec<u8>> {
    thread::spawn(move || {
        let _ = gate.recv();
        let mut bytes = Vec::new();
        // After an error, the exit code shows what happened.
        let _ = pipe.read_to_end(&mut bytes);
        bytes
    })
}
