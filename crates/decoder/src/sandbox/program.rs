//! What a child process runs, what it may use, and how urgent it is.

use std::{
    env,
    ffi::{OsStr, OsString},
    io::PipeReader,
    num::NonZero,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

use crate::{
    Source,
    error::{Reason, Result},
};

/// Gives a child a tenth of the share of each busy thread of the server, so that it still advances.
pub(super) const BACKGROUND_NICENESS: i32 = 10;
const INTERACTIVE_NICENESS: i32 = 1;
const INTERACTIVE_THREADS_MAX: usize = 4;

/// The priority of a job, and a way to stop it. Clones belong to the same job.
#[derive(Clone, Debug, Default)]
pub struct Control {
    pub(super) is_interactive: bool,
    is_parallel: bool,
    is_cancelled: Arc<AtomicBool>,
}

impl Control {
    /// For work that yields to everything else. This is the default.
    pub fn background() -> Self {
        Self::default()
    }

    /// For work that somebody waits for.
    pub fn interactive() -> Self {
        Self { is_interactive: true, is_parallel: true, ..Self::default() }
    }

    /// Ends the children of the job, and starts no others.
    pub fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }

    /// Whether [`Self::cancel`] was called.
    pub fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Relaxed)
    }

    /// Returns the same job with its threads, but with the priority of the background.
    pub(crate) fn yielding(&self) -> Self {
        Self { is_interactive: false, ..self.clone() }
    }

    pub(crate) fn check(&self) -> Result<()> {
        match self.is_cancelled() {
            true => Err(Reason::Cancelled.because("the work was cancelled")),
            false => Ok(()),
        }
    }

    pub(crate) fn threads(&self) -> usize {
        let most = if self.is_parallel { INTERACTIVE_THREADS_MAX } else { 1 };
        thread::available_parallelism().map_or(1, NonZero::get).min(most)
    }

    pub(super) fn niceness(&self) -> i32 {
        if self.is_interactive { INTERACTIVE_NICENESS } else { BACKGROUND_NICENESS }
    }
}

/// What a child may use.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Its address space, which includes its libraries.
    pub memory_bytes: u64,
    /// The time of all its threads together.
    pub processor_time: Duration,
    /// How long it may compute without reading or writing. It may be idle five times as long.
    /// Waiting for the caller does not count, nor does computing slowly on a busy machine.
    pub stall: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            memory_bytes: 4 << 30,
            processor_time: Duration::from_hours(1),
            stall: Duration::from_mins(1),
        }
    }
}

/// A dynamically linked program with its arguments, and all the files that it can open.
#[derive(Default)]
#[must_use]
pub struct Program {
    pub(super) path: PathBuf,
    pub(super) arguments: Vec<OsString>,
    pub(super) environment: Vec<(OsString, OsString)>,
    pub(super) limits: Limits,
    pub(super) readable: Vec<PathBuf>,
    pub(super) inputs: Vec<(String, Vec<u8>)>,
    pub(super) pipes: Vec<(String, PipeReader)>,
    pub(super) outputs: Vec<String>,
    pub(super) sources: Vec<(String, Arc<dyn Source>)>,
    pub(super) has_valid_input: bool,
}

impl Program {
    /// Takes a path, or a name to look for in `PATH`.
    pub fn new(path: impl AsRef<Path>) -> Self {
        Self { path: path.as_ref().into(), ..Self::default() }
    }

    /// Returns the path at which the child finds an input, output or source.
    pub fn path(name: &str) -> String {
        format!("/custos/{name}")
    }

    /// Adds an argument.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item = impl AsRef<OsStr>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|it| it.as_ref().into()));
        self
    }

    /// Sets a variable. The child inherits none.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.environment.push((name.as_ref().into(), value.as_ref().into()));
        self
    }

    /// Replaces the default limits.
    pub fn limits(self, limits: Limits) -> Self {
        Self { limits, ..self }
    }

    /// Declares that Custos has made all its input, so that no original is to blame for an error.
    pub fn with_valid_input(self) -> Self {
        Self { has_valid_input: true, ..self }
    }

    /// Lets it read a file, or the files below a folder.
    pub fn readable(mut self, path: impl AsRef<Path>) -> Self {
        self.readable.push(path.as_ref().into());
        self
    }

    /// Lets it read a file in memory.
    pub fn input(mut self, name: impl AsRef<str>, content: Vec<u8>) -> Self {
        self.inputs.push((name.as_ref().into(), content));
        self
    }

    /// Lets it read what the caller writes meanwhile. Waiting for that counts as being idle.
    pub fn pipe(mut self, name: impl AsRef<str>, pipe: PipeReader) -> Self {
        self.pipes.push((name.as_ref().into(), pipe));
        self
    }

    /// Lets it write a file in memory.
    pub fn output(mut self, name: impl AsRef<str>) -> Self {
        self.outputs.push(name.as_ref().into());
        self
    }

    /// Lets it read a file of any size with `open`, `lseek` and `read`.
    pub fn source(mut self, name: impl AsRef<str>, source: Arc<dyn Source>) -> Self {
        self.sources.push((name.as_ref().into(), source));
        self
    }
}

/// Finds a program as a shell would.
pub(crate) fn locate(program: &Path) -> Result<PathBuf> {
    let folders = env::var_os("PATH").unwrap_or_else(|| "/usr/local/bin:/usr/bin:/bin".into());
    let candidates = match program.components().count() {
        1 => env::split_paths(&folders).map(|it| it.join(program)).collect(),
        _ => vec![program.to_owned()],
    };
    let missing =
        || Reason::MissingProgram.because(format!("{} is not installed", program.display()));
    candidates.into_iter().find(|it| it.is_file()).ok_or_else(missing)
}
