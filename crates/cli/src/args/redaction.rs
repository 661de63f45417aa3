use std::path::PathBuf;

use clap::{Args, Subcommand};
use custos_core::{EvidenceId, records::Clip};

use super::{CompareArgs, records::clip};

pub(super) const HELP: &str = "\
Examples:
  custos grant apply --scope copy --evidence EVIDENCE --purpose \"hearing\" \\
      --for \"Wei Ming\" --relationship respondent
  custos redaction start EVIDENCE --grant G1 --clip 1:05-2:05
  custos redaction propose RD1 --json > masks.jsonl
  custos redaction set RD1 masks.jsonl --label \"Wei Ming\"
  custos redaction render RD1 --wait
  custos redaction submit RD1
  custos get COPY --scope view -o copy.mp4            # a second person watches it
  custos redaction release RD1 --reason \"watched\"
  custos link create COPY --grant G1";

const MASKS_HELP: &str = r#"Each line has one mask. Times are milliseconds from the start of the original, and places are pixels
from the upper left corner of its upright picture. A mask without times lasts throughout.

  {"kind":"area","reason":"privacy","key_frames":[{"at_ms":0,"x":40,"y":60,"width":120,"height":30}]}
  {"kind":"picture","reason":"minor","start_ms":8000,"end_ms":9500}
  {"kind":"mute","reason":"witness","start_ms":12000,"end_ms":14000}

To leave a proposed face visible, add "off":true to its line. The reasons are privacy, minor, witness,
trade-secret, state-secret and enforcement, unless the policy has turned some off."#;

/// The commands of `custos redaction`.
#[derive(Debug, Subcommand)]
pub(crate) enum RedactionCommand {
    #[command(flatten)]
    Online(OnlineRedactionCommand),
    /// Check that a copy differs from its original only inside the declared masks
    Compare(CompareArgs),
}

/// Those that need a server.
#[derive(Debug, Subcommand)]
pub(crate) enum OnlineRedactionCommand {
    /// Start the redaction of a recording or photo, and the search for its faces
    #[command(after_help = HELP)]
    Start {
        /// Evidence ID
        evidence_id: EvidenceId,
        #[command(flatten)]
        part: RedactionPart,
    },
    /// Wait for the proposed masks of the faces, and print them
    #[command(after_help = MASKS_HELP)]
    Propose {
        /// A redaction such as RD1, or an evidence ID to start or continue one
        id: String,
        #[command(flatten)]
        part: RedactionPart,
        /// Search again if the search has failed
        #[arg(long)]
        retry: bool,
        #[command(flatten)]
        people: MaskedPeople,
    },
    /// Replace all masks with those of a file
    #[command(after_help = MASKS_HELP)]
    Set {
        #[command(flatten)]
        redaction: RedactionArg,
        /// The masks, as JSON lines or one JSON array; - reads standard input
        file: PathBuf,
        /// Write this into the picture, such as the recipient's name; "" removes it [default: as it is]
        #[arg(long, value_name = "TEXT")]
        label: Option<String>,
    },
    /// Print the saved masks
    #[command(after_help = MASKS_HELP)]
    Masks(RedactionArg),
    /// Let a media worker make the copy
    Render {
        #[command(flatten)]
        redaction: RedactionArg,
        /// Wait until it is done; fail if it fails, or if no worker can do it
        #[arg(long)]
        wait: bool,
        /// Make a copy although no mask hides anything
        #[arg(long)]
        unmasked: bool,
    },
    /// Narrow the application to the copy, and ask a second person to release it
    #[command(after_help = HELP)]
    Submit {
        #[command(flatten)]
        redaction: RedactionArg,
        /// The application from `custos grant apply`, if the redaction was started without one
        #[arg(long)]
        grant: Option<String>,
    },
    /// Release a copy that others have made and you have watched; this approves its grant
    #[command(after_help = HELP)]
    Release(RedactionDecision),
    /// Send a submitted copy back to its editors
    Return(RedactionDecision),
    /// Give a redaction up; its application stays pending
    Cancel(RedactionDecision),
    /// Show a redaction, its doubtful moments and its next step
    Show(RedactionArg),
    /// List redactions, newest first
    Ls {
        /// Only those of this evidence ID
        evidence_id: Option<EvidenceId>,
    },
}

#[derive(Debug, Args)]
pub(crate) struct RedactionArg {
    /// A redaction such as RD1, its grant, its copy, or evidence that has only one open redaction
    pub(crate) id: String,
}

#[derive(Debug, Args)]
pub(crate) struct RedactionDecision {
    #[command(flatten)]
    pub(crate) redaction: RedactionArg,
    /// Reason; the recipient can read that of a release
    #[arg(long, value_name = "TEXT")]
    pub(crate) reason: String,
}

#[derive(Debug, Args)]
pub(crate) struct MaskedPeople {
    /// Also mask each whole person, even where no face shows
    #[arg(long)]
    pub(crate) everybody: bool,
    /// Switch these masks off, such as face-1,person-2
    #[arg(long, value_name = "MASKS", value_delimiter = ',')]
    pub(crate) except: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct RedactionPart {
    /// Only this time range, such as 1:05-2:05 [default: what the application asks for, or all]
    #[arg(long, value_name = "FROM-TO", value_parser = clip)]
    pub(crate) clip: Option<Clip>,
    /// The pending application that the copy answers
    #[arg(long)]
    pub(crate) grant: Option<String>,
}
