use clap::{ArgGroup, Args, Subcommand};

use super::amounts;

const STATUS_HELP: &str = "\
Examples:
  custos repair status
  custos repair status --wait
  custos repair status --json | jq .fully_redundant

JSON, one object: fully_redundant, settings, alarms (kind, message), degraded
(missing_shards, parity_shards, chunks), misplaced_chunks, damaged_shards, absent_disks
(disk, name, since, repair_at), draining_disks, maintenance (node, until), moves
(placement_group, slot, source, destination, reason, size, copied), remaining_moves,
remaining_bytes, bytes_per_second (written), estimated_end.";

const SET_HELP: &str = "\
Examples:
  custos repair set --rate 200MiB
  custos repair set --delay 30m

The rate counts the bytes that are read and written for one receiving disk. Drain and
rebalancing use a quarter of it. Repair uses four times as much if one more failure
would make evidence unreadable.";

const PAUSE_HELP: &str = "\
Examples:
  custos repair pause

Nothing is repaired or moved until `custos repair resume`. For planned work on one node,
use `custos node maintenance`.";

const RESUME_HELP: &str = "\
Examples:
  custos repair resume

Also ends the hour that repair waits after many failure domains have vanished together.";

const JSON_HELP: &str = "JSON, one object: paused, bytes_per_second, delay_seconds.";

/// The commands of `custos repair`.
#[derive(Debug, Subcommand)]
pub(crate) enum RepairCommand {
    /// Show redundancy, moves and alarms
    #[command(after_help = STATUS_HELP)]
    Status {
        /// Wait until redundancy is full and nothing moves
        #[arg(long)]
        wait: bool,
    },
    /// Change rate or delay
    #[command(after_help = format!("{SET_HELP}\n\n{JSON_HELP}"))]
    #[command(group = ArgGroup::new("settings").required(true).multiple(true))]
    Set {
        /// Rate for each disk per second, at first 128MiB
        #[arg(long, value_name = "SIZE", value_parser = amounts::rate, group = "settings")]
        rate: Option<u64>,
        /// Time for which a disk can be absent without repair, at first 10m
        #[arg(long, value_name = "TIME", group = "settings")]
        #[arg(value_parser = amounts::seconds_within_a_week)]
        delay: Option<u32>,
    },
    /// Pause repair, drain and rebalancing
    #[command(after_help = format!("{PAUSE_HELP}\n\n{JSON_HELP}"))]
    Pause,
    /// Resume repair, drain and rebalancing
    #[command(after_help = format!("{RESUME_HELP}\n\n{JSON_HELP}"))]
    Resume,
}

/// Options of `node drain` and `disk drain`.
#[derive(Debug, Clone, Copy, Args)]
pub(crate) struct DrainArgs {
    /// Wait until no slot and no shard is left
    #[arg(long)]
    pub(crate) wait: bool,
    /// End the drain, so that slots move back
    #[arg(long, conflicts_with = "wait")]
    pub(crate) cancel: bool,
}
