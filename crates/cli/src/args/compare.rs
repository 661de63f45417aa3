use std::path::PathBuf;

use clap::Args;

use super::OutsiderArgs;

const HELP: &str = "\
Examples:
  custos redaction compare redacted-copy-G3 original.mp4 --keys custos.keys
  custos redaction compare copy.mp4 original.mp4 --masks masks.json

Verifies the package as `custos verify` does, checks that the original has the sealed hashes,
and compares picture and sound outside the masks. The copy was encoded anew, so small
differences are accepted. Needs ffmpeg, but no configuration and no network. The copy in an
archive is extracted to the temporary directory.

With --masks, it only compares; nothing proves where the three files come from.

The exit code is 0 if the copy matches, and 5 if it differs, the package does not verify, or
the original is another file. Any other code means that there is no verdict.

JSON: matches, frames, differences (kind, start_ms and end_ms in the copy, area), keys_sha256
and redacted_copy (as for `custos verify`; null with --masks), not_proven.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct CompareArgs {
    /// Directory or archive of the package; with --masks, the file of the redacted copy
    #[arg(value_name = "PATH")]
    pub(crate) copy: PathBuf,
    /// The file of the original
    #[arg(value_name = "ORIGINAL")]
    pub(crate) original: PathBuf,
    /// The key file from `custos log keys`
    #[arg(long, value_name = "FILE", env = "CUSTOS_KEYS", required_unless_present = "masks")]
    pub(crate) keys: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) outsiders: OutsiderArgs,
    /// The masks.json of a copy that is not in a package
    #[arg(long, value_name = "FILE", conflicts_with_all = ["witnesses", "tsa_ca"])]
    pub(crate) masks: Option<PathBuf>,
}
