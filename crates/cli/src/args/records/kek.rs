//! `custos kek`.

use clap::Subcommand;

const HELP: &str = "\
Examples:
  custos kek rotate sha256:FINGERPRINT --reason \"yearly rotation\"
  custos kek status --wait

`custosd key add FILE` creates the new key and prints its fingerprint. All gateways must have that
file. A second administrator compares the fingerprint with `custosd key show` of the copy at the
other site, and runs `custos approve`. Uploads and playback continue during the rotation.

JSON of status, one object: keks (id, fingerprint, since), rotation_percent, rewrapped_keys,
gateways (name, next_fingerprint).";

/// The commands of `custos kek`.
#[derive(Debug, Subcommand)]
pub(crate) enum KekCommand {
    /// Show the keys, the progress of a rotation, and which gateways have the next key
    #[command(after_help = HELP)]
    Status {
        /// Wait until the running rotation is complete
        #[arg(long)]
        wait: bool,
    },
    /// Encrypt all data keys with the next key; needs a second administrator
    #[command(after_help = HELP)]
    Rotate {
        /// Fingerprint of the key, as `custosd key add` prints it
        fingerprint: String,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}
