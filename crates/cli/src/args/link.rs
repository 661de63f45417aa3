use clap::{Args, Subcommand};
use custos_core::{EvidenceId, TokenId};

use super::{ByteRange, amounts};

pub(crate) const LOGIN_HELP: &str = "\
Examples:
  custos login
  custos logout

The link works once, within ten minutes. The browser then acts with your name and role
until it is idle for 30 minutes, and for at most 12 hours. `logout` also revokes your links,
except those for external parties.

JSON, one object: url for login, log_index for logout.";

const HELP: &str = "\
Examples:
  custos link create 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --purpose \"review of the shift\"
  custos link create 0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20 --grant G1
  custos link ls
  custos link revoke 6f1ed002ab5595859014ebf0951522d9

Browsers, VLC, ffmpeg and curl open the URL. It is a secret, and is shown only once. All its
requests are one view in the custody log, in your name.

With a grant for an external party, the URL opens a page that asks for a code. Send the two
separately.

JSON, one line per link: id, evidence, range, purpose, grant, needs_code, blocked,
log_index, expires_at; for create also url and code. For revoke: log_index.";

/// The commands of `custos link`.
#[derive(Debug, Subcommand)]
pub(crate) enum LinkCommand {
    /// Create a link, and print its URL
    #[command(after_help = HELP)]
    Create(LinkCreateArgs),
    /// List your links that have not expired
    #[command(after_help = HELP)]
    Ls,
    /// Revoke a link; its streams end
    #[command(after_help = HELP)]
    Revoke {
        /// Link ID
        id: TokenId,
    },
}

#[derive(Debug, Args)]
pub(crate) struct LinkCreateArgs {
    /// Evidence ID
    #[arg(value_name = "ID")]
    pub(crate) evidence: EvidenceId,
    /// Reason, recorded in the custody log [default: that of the grant]
    #[arg(long, value_name = "TEXT", required_unless_present = "grant")]
    pub(crate) purpose: Option<String>,
    /// Grant that allows the view
    #[arg(long, value_name = "ID")]
    pub(crate) grant: Option<String>,
    /// Only this byte range: A-B (inclusive), A- or -N
    #[arg(long, value_name = "A-B", allow_hyphen_values = true)]
    pub(crate) bytes: Option<ByteRange>,
    /// Validity, at most 1d [default: 1h; for an external party, that of the grant]
    #[arg(long, value_name = "TIME", value_parser = seconds)]
    pub(crate) valid_for: Option<u32>,
}

pub(super) fn seconds(text: &str) -> Result<u32, &'static str> {
    let seconds = u32::try_from(amounts::time_span(text)?.as_secs()).unwrap_or(u32::MAX);
    Some(seconds).filter(|it| *it > 0).ok_or("must be at least 1s")
}
