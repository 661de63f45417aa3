use clap::Subcommand;
use custos_core::EvidenceId;

const HELP: &str = "\
JSON, one line per line of the transcript: line, start_ms, end_ms, text, proposed_notice, and for a
corrected one machine_text, corrected_by, corrected_at.";

#[derive(Debug, Subcommand)]
pub(crate) enum TranscriptCommand {
    /// Print what was said, with all corrections
    #[command(after_help = HELP)]
    Show {
        /// Evidence ID
        evidence_id: EvidenceId,
        /// Grant that allows you to watch the whole item
        #[arg(long, value_name = "ID")]
        grant: Option<String>,
    },
    /// Correct a line; the machine's version is kept
    #[command(after_help = HELP)]
    Correct {
        /// Evidence ID
        evidence_id: EvidenceId,
        /// Number of the line, as `show` prints it
        line: u32,
        /// What was said, or "" if nothing was
        text: String,
    },
}
