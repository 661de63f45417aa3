//! Finds out which jobs this machine can do.

use std::{
    collections::BTreeMap,
    env,
    path::{Path, PathBuf},
    sync::Arc,
};

use custos_core::derived::JobKind;
use custos_decoder::{Confinement, Ffmpeg, Sandbox};

use crate::{
    Failure, Job, Options, failure::one_line, pictures, proposals, redacted_copy, transcript,
    viewing_copy,
};

const DEFAULT_ENGINES_DIR: &str = "/usr/lib/custos/engines";

/// Does one kind of job, on a thread of its own.
pub(crate) trait Maker: Send + Sync {
    fn make(&self, job: &Job) -> Result<(), Failure>;
}

/// Tries ffmpeg again before it blames a file, because an update can break it at any time.
struct Checked(Arc<dyn Maker>, Ffmpeg);

impl Maker for Checked {
    fn make(&self, job: &Job) -> Result<(), Failure> {
        let made = self.0.make(job);
        if made.as_ref().is_err_and(Failure::can_be_due_to_ffmpeg) {
            self.1.try_out()?;
        }
        made
    }
}

/// Returns a maker, or says what is missing and what to do about it.
type Find = fn(&Tools) -> Result<Arc<dyn Maker>, String>;

const KINDS: [(JobKind, Find); 5] = [
    (JobKind::ViewingCopy, viewing_copy::maker),
    (JobKind::Pictures, pictures::maker),
    (JobKind::Transcript, transcript::maker),
    (JobKind::Detection, proposals::maker),
    (JobKind::Redaction, redacted_copy::maker),
];

/// What all makers need.
#[derive(Clone)]
pub(crate) struct Tools {
    pub(crate) sandbox: Sandbox,
    pub(crate) ffmpeg: Ffmpeg,
    /// What ffmpeg cannot do. Only the jobs that need it fail.
    shortcomings: Vec<String>,
    pub(crate) models_dir: Option<PathBuf>,
    pub(crate) engines_dir: PathBuf,
    pub(crate) language: Option<String>,
}

impl Tools {
    fn find(options: &Options) -> Result<Self, String> {
        let Options { ffmpeg, models_dir, engines_dir, language, .. } = options.clone();
        let sandbox = match Sandbox::detect() {
            Err(_) if options.allow_unconfined => {
                Sandbox::new(Confinement::None).map_err(|it| it.to_string())
            }
            found => found
                .map_err(|it| format!("{it}; to run decoders anyway, set media.allow_unconfined")),
        }?;
        let ffmpeg =
            Ffmpeg::new(sandbox.clone(), ffmpeg.as_deref()).map_err(|it| it.to_string())?;
        let shortcomings = ffmpeg.try_out().map_err(|it| it.to_string())?;
        tracing::info!(ffmpeg = ffmpeg.version(), confinement = %sandbox.confinement(), "decoder found");
        let dir = engines_dir.or(env::var_os("CUSTOS_ENGINES_DIR").map(Into::into));
        let dir = dir.unwrap_or_else(|| DEFAULT_ENGINES_DIR.into());
        let engines_dir = std::path::absolute(&dir).unwrap_or(dir);
        Ok(Self { sandbox, ffmpeg, shortcomings, models_dir, engines_dir, language })
    }

    /// Whether an ffmpeg with shortcomings was exchanged.
    fn is_outdated(&self, options: &Options) -> bool {
        !self.shortcomings.is_empty()
            && Ffmpeg::new(self.sandbox.clone(), options.ffmpeg.as_deref())
                .is_ok_and(|it| !it.is_same_build(&self.ffmpeg))
    }

    fn maker(&self, find: Find) -> Result<Arc<dyn Maker>, String> {
        Ok(Arc::new(Checked(find(self)?, self.ffmpeg.clone())))
    }
}

/// Names the software of a file whose content Custos has computed itself.
pub(crate) fn custos_and(ffmpeg: &Ffmpeg) -> String {
    format!("custos {}, {}", env!("CARGO_PKG_VERSION"), ffmpeg.version())
}

pub(crate) fn not_installed(what: &str, path: &Path) -> String {
    format!("the {what} {} is missing: install the package custos-engines", path.display())
}

#[derive(Clone, Default)]
pub(crate) struct Abilities {
    tools: Option<Tools>,
    pub(crate) makers: BTreeMap<JobKind, Arc<dyn Maker>>,
    pub(crate) problems: Vec<String>,
    /// The speech model was left for the next search, so that the other jobs can start at once.
    pub(crate) is_unfinished: bool,
}

impl Abilities {
    /// Looks for all that is still missing, so that an installation needs no restart. Blocks.
    pub(crate) fn complete(mut self, options: &Options) -> Self {
        if self.tools.take_if(|it| it.is_outdated(options)).is_some() {
            self.makers.clear();
        }
        let (known, is_first) = (std::mem::take(&mut self.problems), self.tools.is_none());
        self.is_unfinished = false;
        match self.tools.take().map_or_else(|| Tools::find(options), Ok) {
            Ok(tools) => {
                self.is_unfinished = is_first;
                self.add_makers(tools);
            }
            Err(problem) => self.problems.push(one_line(&problem)),
        }
        for problem in self.problems.iter().filter(|it| !known.contains(it)) {
            tracing::warn!(problem, "the media worker lacks something");
        }
        if self.is_unfinished {
            self.problems.push("the worker is checking its speech model".to_owned());
        }
        self
    }

    fn add_makers(&mut self, tools: Tools) {
        let is_due = |kind| !self.is_unfinished || kind != JobKind::Transcript;
        for (kind, find) in KINDS.into_iter().filter(|it| is_due(it.0)) {
            match self.makers.remove(&kind).map_or_else(|| tools.maker(find), Ok) {
                Ok(maker) => drop(self.makers.insert(kind, maker)),
                Err(problem) => self.problems.push(one_line(&problem)),
            }
        }
        self.problems.extend(tools.shortcomings.iter().map(|it| one_line(it)));
        if matches!(tools.sandbox.confinement(), Confinement::None) {
            self.problems
                .push("decoders run unconfined, as media.allow_unconfined permits".to_owned());
        }
        self.tools = Some(tools);
    }
}
