use std::{
    io,
    path::{Path, PathBuf},
};

use custos_backup::BackupError;
use custos_core::{ErrorKind, EvidenceId, Rejection, RejectionCode, Rule};
use custos_exchange::policy_file::PolicyFileError;
use custos_gateway_client::ClientError;
use custos_models::ModelError;

use crate::{
    cluster::NameError,
    interrupt::Signal,
    output_file::{self, OutputError},
};

/// Result of a command, or of a part of it.
pub(crate) type Result<T, E = CliError> = std::result::Result<T, E>;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CliError {
    /// Error of the server or the client library.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// An error whose message does not name its subject: a file, evidence or a range.
    #[error("{subject}: {source}")]
    About { subject: String, source: Box<CliError> },
    /// An error with a way out that only one command has.
    #[error("{source}; {advice}")]
    WithAdvice { source: Box<CliError>, advice: &'static str },
    /// The descriptor exceeds a limit. Nothing was sent.
    #[error(transparent)]
    Descriptor(#[from] Rejection),
    /// A file that a command reads is missing or invalid.
    #[error("{path}: {reason}")]
    InputFile { path: PathBuf, reason: String },
    #[error(
        "{path}: is still open for writing in {writer} and was not sealed; put it again when it is \
         complete, or use --settle 0s if it is"
    )]
    StillWritten { path: PathBuf, writer: String },
    /// A file does not have the hash that its table lists.
    #[error("{path}: {reason}; it may be damaged, and was not sealed")]
    OtherChecksum { path: PathBuf, reason: String },
    #[error("{path}: {source}")]
    PolicyFile { path: PathBuf, source: PolicyFileError },
    /// An argument is invalid in combination with others or with the data of the store.
    #[error("{argument}: {reason}")]
    Argument { argument: &'static str, reason: String },
    /// An argument does not name exactly one node, disk or ledger node.
    #[error("{argument}: {source}")]
    Name { argument: &'static str, source: NameError },
    /// No disk applied a change of the scrub settings.
    #[error("scrub settings unchanged: no online disk is reachable; run `custos disk ls`")]
    NoDiskReachable,
    #[error(transparent)]
    Output(#[from] OutputError),
    #[error(transparent)]
    Authority(#[from] custos_authority::AuthorityError),
    #[error(transparent)]
    Station(#[from] custos_station::StationError),
    #[error(transparent)]
    Model(#[from] ModelError),
    #[error("cannot download {0}; name a mirror with --hub, or use `custos model import`")]
    Download(#[from] custos_transport::WebError),
    #[error("standard output was closed")]
    StdoutClosed,
    /// Standard output was closed before the last byte of evidence.
    #[error("standard output was closed before the last byte")]
    ReaderGone,
    #[error("standard output: {source}")]
    Stdout { source: io::Error },
    #[error("evidence_id: the custody log has no entry about {evidence_id}")]
    NoEntries { evidence_id: EvidenceId },
    /// The custody log has only rejected attempts on this evidence.
    #[error("evidence_id: {evidence_id} does not exist; there were only rejected attempts")]
    OnlyRejections { evidence_id: EvidenceId },
    /// The proven entry is not about this evidence.
    #[error("entry {index} of the custody log does not prove {evidence_id}: {reason}")]
    OtherEntry { evidence_id: EvidenceId, index: u64, reason: String },
    /// A package has no fault, but one of its time-stamps cannot be checked.
    #[error(
        "{path} is UNDECIDED: {reason}. This is no sign of forgery, but the time is not proven. \
         Everything else verifies; run without --tsa-ca to see it"
    )]
    Undecided { path: PathBuf, reason: String },
    #[error("the audit is incomplete; unchecked items: {count}")]
    Unchecked { count: usize },
    /// Some of several files failed. Each was reported before.
    #[error("{failed} of {total} files were not put")]
    SomeFailed { failed: usize, total: usize, most_severe: ErrorKind },
    /// Lines of a CSV file are invalid. Each was reported before.
    #[error("{path}: {faults}; nothing was imported")]
    InvalidLines { path: PathBuf, faults: String },
    /// The store rejected lines of a CSV file. Each was reported before.
    #[error("{path}: {rejected} of {total} lines {were} rejected")]
    RejectedLines { path: PathBuf, rejected: u64, total: u64, were: &'static str },
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error("backup {name} is complete, but older ones were not removed: {source}")]
    NotPruned { name: String, source: BackupError },
    #[error("{damaged} of {total} backups are damaged")]
    DamagedBackups { damaged: usize, total: usize },
    #[error("interrupted by {}: {consequence}", signal.name)]
    Interrupted { signal: Signal, consequence: &'static str },
    /// The operating system denied a resource.
    #[error("cannot start: {source}")]
    Runtime { source: io::Error },
    #[error("internal error: {reason}")]
    Internal { reason: String },
}

impl CliError {
    /// Returns the class of the failure, which determines the exit code except for signals.
    pub(crate) fn kind(&self) -> ErrorKind {
        match self {
            Self::Client(error) => error.kind(),
            Self::About { source, .. } | Self::WithAdvice { source, .. } => source.kind(),
            Self::Descriptor(rejection) => rejection.kind(),
            Self::InputFile { .. }
            | Self::InvalidLines { .. }
            | Self::Argument { .. }
            | Self::Name { source: NameError::Several { .. }, .. } => ErrorKind::Invalid,
            // As when the ledger rejects the values of a policy.
            Self::PolicyFile { .. } | Self::RejectedLines { .. } => ErrorKind::FailedPrecondition,
            Self::Undecided { .. } | Self::Unchecked { .. } => ErrorKind::FailedPrecondition,
            // As for a file that changes while it is read.
            Self::StillWritten { .. } => ErrorKind::Integrity,
            Self::Stdout { source } => output_file::kind_of_write_error(source),
            Self::Output(error) => error.kind(),
            Self::Authority(error) => error.kind(),
            Self::Station(error) => error.kind(),
            Self::Model(ModelError::Invalid(..)) => ErrorKind::Invalid,
            Self::Model(ModelError::Damaged(..)) => ErrorKind::Integrity,
            Self::Model(ModelError::Write(_, source)) => output_file::kind_of_write_error(source),
            Self::Download(_) => ErrorKind::Unavailable,
            Self::NoEntries { .. }
            | Self::OnlyRejections { .. }
            | Self::Name { source: NameError::Nothing { .. }, .. } => ErrorKind::NotFound,
            Self::OtherChecksum { .. } | Self::OtherEntry { .. } | Self::DamagedBackups { .. } => {
                ErrorKind::Integrity
            }
            Self::Backup(error) | Self::NotPruned { source: error, .. } => error.kind(),
            Self::SomeFailed { most_severe, .. } => *most_severe,
            Self::Interrupted { .. }
            | Self::StdoutClosed
            | Self::ReaderGone
            | Self::NoDiskReachable => ErrorKind::Unavailable,
            Self::Runtime { .. } | Self::Internal { .. } => ErrorKind::Internal,
        }
    }

    /// Returns the rule that rejects the request.
    pub(crate) fn rule(&self) -> Option<Rule> {
        match self {
            Self::Client(error) => error.rule(),
            Self::About { source, .. } | Self::WithAdvice { source, .. } => source.rule(),
            Self::Descriptor(rejection) => Some(rejection.rule),
            Self::PolicyFile { .. } => Some(PolicyFileError::RULE),
            _ => None,
        }
    }

    /// Returns the reason of a rejection.
    pub(crate) fn code(&self) -> Option<RejectionCode> {
        match self {
            Self::Client(ClientError::Server(error)) => error.code,
            Self::About { source, .. } | Self::WithAdvice { source, .. } => source.code(),
            Self::Descriptor(rejection) => Some(rejection.code),
            _ => None,
        }
    }

    /// Returns the field that is wrong.
    pub(crate) fn field(&self) -> Option<&str> {
        match self {
            Self::Client(error) => error.field(),
            Self::About { source, .. } | Self::WithAdvice { source, .. } => source.field(),
            Self::Descriptor(rejection) => Some(&rejection.field),
            Self::PolicyFile { source, .. } => Some(&source.field),
            Self::Argument { argument, .. } | Self::Name { argument, .. } => Some(argument),
            Self::NoEntries { .. } | Self::OnlyRejections { .. } => Some("evidence_id"),
            _ => None,
        }
    }

    pub(crate) fn with_advice(self, advice: &'static str) -> Self {
        Self::WithAdvice { source: Box::new(self), advice }
    }

    /// Returns the file with whose name the message begins.
    fn file(&self) -> Option<&Path> {
        match self {
            Self::About { subject, .. } => Some(Path::new(subject)),
            Self::WithAdvice { source, .. } => source.file(),
            Self::InputFile { path, .. }
            | Self::StillWritten { path, .. }
            | Self::OtherChecksum { path, .. }
            | Self::Client(
                ClientError::File { path, .. }
                | ClientError::NotAFile(path)
                | ClientError::FileChanged { path, .. }
                | ClientError::OtherContent { path, .. },
            )
            | Self::Output(
                OutputError::Exists { path }
                | OutputError::NotAFile { path, .. }
                | OutputError::Io { path, .. },
            ) => Some(path),
            _ => None,
        }
    }

    /// Adds the name of the uploaded file unless the error names it.
    pub(crate) fn about_file(self, path: &Path) -> Self {
        let (subject, is_named) = (path.display().to_string(), self.file() == Some(path));
        if is_named { self } else { Self::About { subject, source: Box::new(self) } }
    }

    /// Adds the evidence ID unless the message contains it. An error of a server has it nowhere else.
    pub(crate) fn about_evidence(self, evidence_id: EvidenceId) -> Self {
        let subject = evidence_id.to_string();
        let is_named = self.to_string().contains(&subject);
        if is_named { self } else { Self::About { subject, source: Box::new(self) } }
    }

    /// Returns the exit code of the program.
    pub(crate) fn exit_code(&self) -> u8 {
        match self {
            Self::Interrupted { signal, .. } => signal.exit_code,
            // The reader of the pipe did not want more.
            Self::StdoutClosed => 0,
            // 128 + SIGPIPE, as of other programs, because evidence is incomplete.
            Self::ReaderGone => 141,
            _ => self.kind().exit_code(),
        }
    }
}

impl From<custos_verify::Invalid> for CliError {
    fn from(error: custos_verify::Invalid) -> Self {
        Self::Client(error.into())
    }
}

impl From<io::Error> for CliError {
    /// Only for standard output; other files have an error that names them.
    fn from(source: io::Error) -> Self {
        match source.kind() {
            io::ErrorKind::BrokenPipe => Self::StdoutClosed,
            _ => Self::Stdout { source },
        }
    }
}

/// Orders failures by severity: possibly wrong evidence, then errors of Custos, then errors that a
/// retry can solve, then errors of the request.
pub(crate) fn severity(kind: ErrorKind) -> u8 {
    match kind {
        ErrorKind::Integrity => 5,
        ErrorKind::Internal => 4,
        ErrorKind::Unavailable | ErrorKind::Exhausted | ErrorKind::Unknown => 3,
        ErrorKind::PermissionDenied | ErrorKind::FailedPrecondition | ErrorKind::Aborted => 2,
        ErrorKind::NotFound => 1,
        ErrorKind::Invalid => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_names_its_subject_once() {
        let error = CliError::Argument { argument: "--bytes", reason: "7 is no range".to_owned() };
        // The message contains the name of the file by chance.
        let error = error.about_file(Path::new("range")).about_file(Path::new("range"));
        assert_eq!(error.to_string(), "range: --bytes: 7 is no range");
        assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("--bytes")));
        let evidence_id = EvidenceId::from_bytes([1; 16]);
        let error = CliError::NoEntries { evidence_id };
        let message = error.to_string();
        assert_eq!(error.about_evidence(evidence_id).to_string(), message);
    }

    #[test]
    fn a_closed_pipe_is_not_a_failure() {
        let error = CliError::from(io::Error::from(io::ErrorKind::BrokenPipe));
        assert_eq!(error.exit_code(), 0);
    }

    #[test]
    fn the_most_severe_error_of_several_files_determines_the_exit_code() {
        let mut kinds = ErrorKind::ALL.to_vec();
        kinds.sort_by_key(|kind| std::cmp::Reverse(severity(*kind)));
        let mut codes: Vec<u8> = kinds.into_iter().map(ErrorKind::exit_code).collect();
        codes.dedup();
        assert_eq!(codes, [5, 1, 6, 3, 4, 2], "differs from the help of `custos put`");
    }
}
