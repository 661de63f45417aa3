use clap::Args;

const HELP: &str = "\
Examples:
  custos ls
  custos ls --case C-2026-17 --long
  custos ls --recording R-2026-0301-7
  custos ls --limit 20
  custos ls --json | jq -r 'select(.unassigned) | .evidence_id'

The order is that of the IDs, which begin with the gateway's time at the start of the upload.
If that clock was wrong, the item is out of place; `custos log show` has the true order.";

#[derive(Debug, Args)]
#[command(after_help = HELP)]
pub(crate) struct LsArgs {
    /// Only evidence of this case
    #[arg(long, value_name = "ID")]
    pub(crate) case: Option<String>,
    /// Only segments of this recording
    #[arg(long, value_name = "ID", conflicts_with = "case")]
    pub(crate) recording: Option<String>,
    /// Maximum number of items [default: all]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    pub(crate) limit: Option<u64>,
    /// Show more columns
    #[arg(short, long)]
    pub(crate) long: bool,
}
