//! Runs a program without files, network or other processes.
//!
//! The program preloads `confine.c`, which confines it and reports that. Only then does the
//! [`broker`] give it content. The [`watchdog`] limits its time.

mod broker;
pub(crate) mod program;
mod share;
mod system;
mod watchdog;

use std::{
    collections::BTreeMap,
    fmt,
    io::{self, ErrorKind, PipeReader, PipeWriter, Read},
    os::{
        fd::OwnedFd,
        unix::{
            net::UnixStream,
            process::{CommandExt, ExitStatusExt},
        },
    },
    process::{Command, ExitStatus},
    sync::mpsc,
    thread::{self, Builder},
};

use self::{
    broker::Broker,
    program::{Control, Program, locate},
    watchdog::{Activity, Watchdog},
};
use crate::error::{DecodeError, Reason, Result};

const LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/confine.so"));
/// Limit of each output that is kept in memory.
const OUTPUT_BYTES_MAX: usize = 256 << 20;
const STDERR_BYTES_MAX: usize = 1 << 20;
/// The exit code of the loader if a library is missing.
const EXIT_NOT_LOADED: i32 = 127;
/// How C, C++ and ONNX Runtime say that they have got no memory.
const OUT_OF_MEMORY: [&str; 3] = ["Cannot allocate memory", "bad_alloc", "Failed to allocate"];
/// How ffmpeg says that it lacks something. It also lists decoders that need a further library or a
/// graphics card.
const MISSING_PARTS: [(&str, &str); 8] = [
    ("No such filter", "a filter"),
    ("Bitstream filter not found", "a filter"),
    ("Option not found", "an option"),
    ("Unknown encoder", "an encoder"),
    ("not found for input stream", "a decoder"),
    ("no decoder found for", "a decoder"),
    ("Unable to create decoder", "a decoder"),
    ("hardware accelerated AV1", "a decoder"),
];

/// Takes the standard output of a child.
pub(crate) type Output<'a> = &'a mut dyn FnMut(&[u8]) -> Result<()>;

/// What keeps a child from files and the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Confinement {
    /// Two independent barriers.
    LandlockAndSeccomp,
    /// For kernels without Landlock. It denies the same.
    Seccomp,
    /// Only the limits on time and memory.
    None,
}

impl fmt::Display for Confinement {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        formatter.write_str(match self {
            Self::LandlockAndSeccomp => "Landlock and seccomp",
            Self::Seccomp => "seccomp",
            Self::None => "none",
        })
    }
}

/// What a child has written.
#[derive(Debug, Default)]
pub struct Finished {
    /// Empty if it was streamed.
    pub stdout: Vec<u8>,
    /// The end of its messages, which can disclose content.
    pub stderr: String,
    /// The files of [`Program::output`], by name.
    pub files: BTreeMap<String, Vec<u8>>,
}

/// A confinement that has been seen to work on this machine.
#[derive(Clone, Debug)]
pub struct Sandbox {
    confinement: Confinement,
}

impl Sandbox {
    /// Chooses the best confinement, but never [`Confinement::None`].
    pub fn detect() -> Result<Self> {
        match Self::new(Confinement::LandlockAndSeccomp) {
            Err(error) if error.reason == Reason::Unconfined => Self::new(Confinement::Seccomp),
            best => best,
        }
    }

    /// Tries a confinement on a trivial program.
    pub fn new(confinement: Confinement) -> Result<Self> {
        let sandbox = Self { confinement };
        match sandbox.run(Program::new("/bin/true"), &Control::interactive()) {
            Err(error) if error.reason == Reason::Unconfined => Err(error.reason.because(format!(
                "this system does not let a process confine itself (tried: {confinement})"
            ))),
            trial => trial.map(|_| sandbox),
        }
    }

    /// Returns what confines the children.
    pub fn confinement(&self) -> Confinement {
        self.confinement
    }

    /// Runs a program to its end. An exit code other than 0 is an error.
    pub fn run(&self, program: Program, control: &Control) -> Result<Finished> {
        let mut stdout = Vec::new();
        let finished =
            self.stream(program, control, &mut |it| append(&mut stdout, it, OUTPUT_BYTES_MAX))?;
        Ok(Finished { stdout, ..finished })
    }

    /// As [`Self::run`], but passes the standard output on as it comes. The child waits for `stdout`.
    pub fn stream(&self, program: Program, control: &Control, stdout: Output) -> Result<Finished> {
        let (status, finished) = self.execute(&program, control, stdout)?;
        match check_exit(status, &finished.stderr) {
            Err(error) if error.reason == Reason::Damaged && program.has_valid_input => {
                Err(Reason::ToolFault
                    .because(format!("the program fails on valid input ({status})")))
            }
            checked => checked.map(|()| finished),
        }
    }

    /// As [`Self::stream`], but leaves the exit status to the caller.
    pub(crate) fn execute(
        &self,
        program: &Program,
        control: &Control,
        output: Output,
    ) -> Result<(ExitStatus, Finished)> {
        control.check()?;
        let mut broker = Broker::new(program).map_err(DecodeError::system)?;
        let (channel, child_channel) = UnixStream::pair().map_err(DecodeError::system)?;
        let (stdout, child_stdout) = io::pipe().map_err(DecodeError::system)?;
        let (stderr, child_stderr) = io::pipe().map_err(DecodeError::system)?;
        let watchdog = self.spawn(program, child_channel, child_stderr)?;
        system::lower_priority(&watchdog.0, control.niceness());
        let activity = Activity::default();
        let ended = thread::scope(|scope| {
            let (output_open, output_closed) = mpsc::channel();
            let watch = || watchdog.watch(program.limits, control, &activity, output_closed);
            let status = Builder::new().spawn_scoped(scope, watch)?;
            let messages = Builder::new().spawn_scoped(scope, || last_messages(stderr))?;
            Builder::new()
                .spawn_scoped(scope, || broker.serve(channel, child_stdout, &activity))?;
            drain(stdout, |bytes| activity.attempt(|| output(bytes)))?;
            drop(output_open);
            io::Result::Ok((status.join().expect("no panic"), messages.join().expect("no panic")?))
        });
        let (status, stderr) = ended.map_err(DecodeError::system)?;
        let status = status?;
        activity.failure.into_inner().map_or(Ok(()), Err)?;
        if !broker.is_confined {
            return Err(failed_start(program, status));
        }
        let files = broker.into_files().map_err(DecodeError::system)?;
        Ok((status, Finished { stdout: Vec::new(), stderr, files }))
    }

    /// The library and the channel take the places of standard streams. Passing further descriptors
    /// would need a `fork` of the whole server.
    fn spawn(
        &self,
        program: &Program,
        channel: UnixStream,
        stderr: PipeWriter,
    ) -> Result<Watchdog> {
        let flag = |is_set| if is_set { "1" } else { "0" };
        let child = Command::new(locate(&program.path)?)
            .args(&program.arguments)
            .env_clear()
            // Otherwise the address space would depend on the number of processors.
            .envs([("MALLOC_ARENA_MAX", "2"), ("OPENBLAS_NUM_THREADS", "1")])
            .envs(program.environment.iter().cloned())
            .env("LD_PRELOAD", "/proc/self/fd/0")
            .env("CUSTOS_LANDLOCK", flag(self.confinement == Confinement::LandlockAndSeccomp))
            .env("CUSTOS_SECCOMP", flag(self.confinement != Confinement::None))
            .env("CUSTOS_MEMORY_BYTES", program.limits.memory_bytes.to_string())
            .env("CUSTOS_OUTPUT_BYTES", OUTPUT_BYTES_MAX.to_string())
            .stdin(system::sealed_file(LIBRARY, LIBRARY.len() as u64).map_err(DecodeError::system)?)
            .stdout(OwnedFd::from(channel))
            .stderr(stderr)
            // Ctrl-C is for the server.
            .process_group(0)
            .spawn();
        child.map(Watchdog::new).map_err(|error| match error.kind() {
            ErrorKind::NotFound | ErrorKind::PermissionDenied => Reason::MissingProgram
                .because(format!("cannot start {}: {error}", program.path.display())),
            _ => DecodeError::system(error),
        })
    }
}

fn failed_start(program: &Program, status: ExitStatus) -> DecodeError {
    let name = program.path.display();
    match (status.code(), status.signal()) {
        (Some(EXIT_NOT_LOADED), _) => {
            Reason::MissingProgram.because(format!("a library of {name} is missing"))
        }
        (_, Some(libc::SIGKILL | libc::SIGTERM)) => ended_from_outside(),
        _ => Reason::Unconfined
            .because(format!("cannot confine {name}; it must be a dynamically linked program")),
    }
}

fn ended_from_outside() -> DecodeError {
    Reason::System.because("the decoder was ended by an operator or by the system")
}

pub(crate) fn check_exit(status: ExitStatus, stderr: &str) -> Result<()> {
    Err(match (status.code(), status.signal()) {
        (Some(0), _) => return Ok(()),
        (_, Some(libc::SIGKILL | libc::SIGTERM)) => ended_from_outside(),
        (_, Some(libc::SIGXFSZ)) => too_much_output(),
        _ if OUT_OF_MEMORY.iter().any(|it| stderr.contains(it)) => {
            Reason::OutOfMemory.because("the decoder needs more memory than it may use")
        }
        (Some(code), _) => match MISSING_PARTS.iter().find(|it| stderr.contains(it.0)) {
            Some((_, part)) => Reason::ToolFault
                .because(format!("this build of ffmpeg lacks {part} that the job needs")),
            None => Reason::Damaged
                .because(format!("the decoder has rejected the file (exit code {code})")),
        },
        (None, _) => Reason::Crashed.because(format!("the decoder has crashed ({status})")),
    })
}

fn too_much_output() -> DecodeError {
    Reason::TooLarge.because("the decoder has written more than it may")
}

/// Adds output of a child to a buffer of limited size.
pub(crate) fn append(buffer: &mut Vec<u8>, bytes: &[u8], bytes_max: usize) -> Result<()> {
    if buffer.len() + bytes.len() > bytes_max {
        return Err(too_much_output());
    }
    buffer.extend_from_slice(bytes);
    Ok(())
}

/// Reads a pipe to its end, or until `take` returns `None`.
fn drain(mut pipe: PipeReader, mut take: impl FnMut(&[u8]) -> Option<()>) -> io::Result<()> {
    let mut buffer = vec![0; 64 << 10];
    loop {
        match pipe.read(&mut buffer) {
            Ok(count) if count == 0 || take(&buffer[..count]).is_none() => return Ok(()),
            Err(error) if error.kind() != ErrorKind::Interrupted => return Err(error),
            _ => {}
        }
    }
}

fn last_messages(stderr: PipeReader) -> io::Result<String> {
    let mut tail = Vec::new();
    drain(stderr, |bytes| {
        tail.extend_from_slice(bytes);
        if tail.len() > 2 * STDERR_BYTES_MAX {
            tail.drain(..STDERR_BYTES_MAX);
        }
        Some(())
    })?;
    Ok(String::from_utf8_lossy(&tail).into())
}
