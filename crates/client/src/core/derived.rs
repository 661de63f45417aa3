//! Files that are made from evidence, and the jobs of the media workers that make them (ADR 54).

use std::collections::BTreeMap;

use serde::Serialize;

use crate::core::{
    Blake3Hash, EvidenceId, LogIndex, Timestamp, named::named_enum, records::Classification,
};

/// The name of a worker's actor starts with this, as does the path of the URI in its certificate.
pub const WORKER_PREFIX: &str = "media/";
/// Most originals in one request.
pub const ORIGINALS_MAX: usize = 200;
/// Longest settings of a tool, reason of a failure, or problem of a worker.
pub const TEXT_BYTES_MAX: usize = 1024;
/// Largest derived file that is read as a whole, which is any but a copy: 16 MiB.
pub const SMALL_FILE_BYTES_MAX: u64 = 16 << 20;
/// Longest read of a worker: 1 MiB.
pub const SOURCE_READ_BYTES_MAX: u32 = 1 << 20;

named_enum!(
    #[non_exhaustive]
    DerivedKind {
        /// The recording in a format that browsers play.
        ViewingCopy = "viewing-copy",
        Poster = "poster",
        /// One picture with small frames of the whole recording.
        Sprite = "sprite",
        Transcript = "transcript",
        /// What people have corrected in the transcript.
        Correction = "correction",
        /// The face tracks that are proposed for a redaction.
        Proposals = "proposals",
        RedactedCopy = "redacted-copy",
    }
);

impl DerivedKind {
    /// Returns the job that makes it, or `None` if people do.
    #[must_use]
    pub fn job(self) -> Option<JobKind> {
        match self {
            Self::ViewingCopy => Some(JobKind::ViewingCopy),
            Self::Poster | Self::Sprite => Some(JobKind::Pictures),
            Self::Transcript => Some(JobKind::Transcript),
            Self::Proposals => Some(JobKind::Detection),
            Self::RedactedCopy => Some(JobKind::Redaction),
            Self::Correction => None,
        }
    }

    /// Whether it shows the original itself, and can be as large.
    #[must_use]
    pub fn is_copy(self) -> bool {
        matches!(self, Self::ViewingCopy | Self::RedactedCopy)
    }

    /// Whether it has spoken words.
    #[must_use]
    pub fn is_text(self) -> bool {
        matches!(self, Self::Transcript | Self::Correction)
    }
}

named_enum!(
    /// The order matches the stored numbers.
    #[non_exhaustive]
    JobKind {
        /// Runs only on request.
        ViewingCopy = "viewing-copy",
        /// Makes the poster and the sprite.
        Pictures = "pictures",
        Transcript = "transcript",
        /// Finds the faces for a redaction.
        Detection = "detection",
        /// Renders a redacted copy.
        Redaction = "redaction",
    }
);

impl JobKind {
    /// Whether only a step of a redaction starts it.
    #[must_use]
    pub fn is_for_redaction(self) -> bool {
        matches!(self, Self::Detection | Self::Redaction)
    }
}

named_enum!(
    JobState {
        Queued = "queued",
        Running = "running",
        Done = "done",
        /// Only a person starts it again.
        Failed = "failed",
        /// The policy does not allow it. It is queued again when that changes.
        Excluded = "excluded",
    }
);

/// How a file was made. The ledger stores this, so it must not have any of the content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Derivation {
    pub kind: DerivedKind,
    pub media_type: String,
    /// The program and its version.
    pub tool: String,
    pub settings: String,
    /// Properties of the result, such as the number of tiles of a sprite.
    pub facts: BTreeMap<String, String>,
}

impl Derivation {
    pub fn new(
        kind: DerivedKind,
        media_type: impl Into<String>,
        tool: impl Into<String>,
        settings: impl Into<String>,
    ) -> Self {
        let (media_type, tool, settings) = (media_type.into(), tool.into(), settings.into());
        Self { kind, media_type, tool, settings, facts: BTreeMap::new() }
    }

    #[must_use]
    pub fn with_fact(mut self, name: &str, value: impl ToString) -> Self {
        self.facts.insert(name.to_owned(), value.to_string());
        self
    }

    #[must_use]
    pub fn fact(&self, name: &str) -> Option<&str> {
        self.facts.get(name).map(String::as_str)
    }
}

/// A sealed file that was made from evidence. It never changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct DerivedFile {
    pub id: EvidenceId,
    pub original: EvidenceId,
    pub original_blake3: Blake3Hash,
    #[serde(flatten)]
    pub derivation: Derivation,
    pub size: u64,
    pub blake3: Blake3Hash,
    pub made_by: String,
    pub sealed_at: Timestamp,
    /// The entry of the custody log that binds it to its original.
    pub log_index: LogIndex,
}

/// Work of a media worker on one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Job {
    pub kind: JobKind,
    pub state: JobState,
    pub attempts: u32,
    pub percent: u32,
    /// The worker of the last attempt.
    pub worker: String,
    /// Why it waits, has failed or is excluded, as a stable name such as `no-sound`.
    pub code: String,
    /// The same for people.
    pub detail: String,
}

impl Job {
    #[must_use]
    pub fn queued(kind: JobKind) -> Self {
        let (worker, code, detail) = Default::default();
        Self { kind, state: JobState::Queued, attempts: 0, percent: 0, worker, code, detail }
    }
}

/// All that is derived from one item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Derivatives {
    pub original: EvidenceId,
    /// Oldest first.
    pub files: Vec<DerivedFile>,
    pub jobs: Vec<Job>,
    /// The reader may watch the item without a grant.
    pub may_watch: bool,
    /// The policy lets this view deliver only a viewing copy.
    pub original_needs_grant: bool,
}

impl Derivatives {
    /// Returns the newest file of a kind.
    #[must_use]
    pub fn file(&self, kind: DerivedKind) -> Option<&DerivedFile> {
        self.files.iter().rfind(|it| it.derivation.kind == kind)
    }

    #[must_use]
    pub fn job(&self, kind: JobKind) -> Option<&Job> {
        self.jobs.iter().find(|it| it.kind == kind)
    }
}

/// A transcript or correction was sealed, or was destroyed with its original.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TranscriptChange {
    pub log_index: LogIndex,
    pub original: EvidenceId,
}

/// The last report of a process with the role `media`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MediaWorker {
    pub name: String,
    /// The jobs that it can do.
    pub kinds: Vec<JobKind>,
    /// What it lacks for the others, and any other warning.
    pub problems: Vec<String>,
    pub reported_at: Timestamp,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct JobCounts {
    pub queued: u64,
    pub running: u64,
    pub done: u64,
    pub failed: u64,
    pub excluded: u64,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct MediaStatus {
    /// Those that have reported recently.
    pub workers: Vec<MediaWorker>,
    /// What the policy lets them read.
    pub classifications: Vec<Classification>,
    pub jobs: JobCounts,
}

/// Returns the name of a worker's actor, if this URI of a certificate is `custos://media/NAME`.
#[must_use]
pub fn worker_name(uri: &str) -> Option<&str> {
    let name =
        uri.strip_prefix("custos://").filter(|it| it.len() <= crate::core::limits::ID_BYTES_MAX)?;
    crate::core::is_node_name(name.strip_prefix(WORKER_PREFIX)?).then_some(name)
}
