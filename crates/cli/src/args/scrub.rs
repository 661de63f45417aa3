use clap::{Args, Subcommand};

use super::{DiskName, amounts, disk::DISK_HELP};

const STATUS_HELP: &str = "\
Examples:
  custos scrub status
  custos scrub status --json | jq 'select(.scrub.damaged > 0)'

The scrub reads and verifies every shard of every disk within its period. `custos
damage ls` lists the damaged shards.

JSON, one line per disk: node, id, name, running, scrub (null if the disk does not
respond: pass_started, pass_ended, shards_checked, bytes_checked, damaged,
damaged_total, progress_permille, bytes_per_second, period_days, paused).";

const SET_HELP: &str = "\
Examples:
  custos scrub set --rate 50MiB
  custos scrub set --period-days 14
  custos scrub set --disk 0a1b2c3d --rate 5MiB

Takes effect immediately on all reachable disks, or on the given one.";

const START_HELP: &str = "\
Examples:
  custos scrub start
  custos scrub start --disk \"store-1/disk 2\"

A running pass starts again. A paused scrub stays paused until `custos scrub resume`.";

const PAUSE_HELP: &str = "\
Examples:
  custos scrub pause
  custos scrub pause --disk \"store-1/disk 2\"";

const RESUME_HELP: &str = "\
Examples:
  custos scrub resume
  custos scrub resume --disk \"store-1/disk 2\"";

const JSON_HELP: &str = "JSON, one object: disk (null for all), disks (number of changed disks).";

/// The commands of `custos scrub`.
#[derive(Debug, Subcommand)]
pub(crate) enum ScrubCommand {
    /// Show progress and findings of each disk's scrub
    #[command(after_help = STATUS_HELP)]
    Status,
    /// Change rate or period
    #[command(after_help = format!("{SET_HELP}\n\n{DISK_HELP}\n\n{JSON_HELP}"))]
    Set {
        #[command(flatten)]
        target: ScrubTarget,
        #[command(flatten)]
        pace: ScrubPace,
    },
    /// Start a new pass
    #[command(after_help = format!("{START_HELP}\n\n{DISK_HELP}\n\n{JSON_HELP}"))]
    Start(ScrubTarget),
    /// Pause the scrub
    #[command(after_help = format!("{PAUSE_HELP}\n\n{DISK_HELP}\n\n{JSON_HELP}"))]
    Pause(ScrubTarget),
    /// Resume the scrub
    #[command(after_help = format!("{RESUME_HELP}\n\n{DISK_HELP}\n\n{JSON_HELP}"))]
    Resume(ScrubTarget),
}

/// Selects disks.
#[derive(Debug, Args)]
pub(crate) struct ScrubTarget {
    /// Only this disk [default: all]
    #[arg(long, value_name = "DISK")]
    pub(crate) disk: Option<DiskName>,
}

/// The settings, at least one.
#[derive(Debug, Args)]
#[group(required = true, multiple = true)]
pub(crate) struct ScrubPace {
    /// Maximum rate on each disk per second, such as 50MiB
    #[arg(long, value_name = "SIZE", value_parser = amounts::rate)]
    pub(crate) rate: Option<u64>,
    /// Verify every shard within this number of days
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=3650))]
    pub(crate) period_days: Option<u32>,
}
