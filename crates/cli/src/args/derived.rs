use clap::{
    Subcommand,
    builder::{PossibleValuesParser, TypedValueParser},
};
use custos_core::{EvidenceId, derived::JobKind};

const HELP: &str = "\
Media workers make pictures and transcripts by themselves, and viewing copies on request. A derived
file follows the permissions of its original. `custos get` downloads it by its own ID.

JSON: original, files (id, kind, size, blake3, original_blake3, tool, settings, log_index), and jobs
(kind, state, attempts, percent, code, detail).";

/// The commands of `custos derived`.
#[derive(Debug, Subcommand)]
pub(crate) enum DerivedCommand {
    /// List the derived files of an item, and the state of their jobs
    #[command(after_help = HELP)]
    Ls {
        /// Evidence ID
        evidence_id: EvidenceId,
        /// The grant under which you may watch it
        #[arg(long)]
        grant: Option<String>,
    },
    /// Move a job to the front of the queue
    #[command(after_help = HELP)]
    Make {
        /// Evidence ID
        evidence_id: EvidenceId,
        /// What to make
        #[arg(value_parser = job_kind())]
        kind: JobKind,
        /// The grant under which you may watch it
        #[arg(long)]
        grant: Option<String>,
        /// Start it again if it has failed
        #[arg(long)]
        retry: bool,
        /// Wait until it is done; fail if it fails, or if no worker can do it
        #[arg(long)]
        wait: bool,
    },
}

fn job_kind() -> impl TypedValueParser<Value = JobKind> {
    PossibleValuesParser::new(
        JobKind::ALL.iter().filter(|it| !it.is_for_redaction()).map(|it| it.name()),
    )
    .try_map(|it| it.parse::<JobKind>())
}
