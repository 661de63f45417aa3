use clap::Subcommand;

const LS_HELP: &str = "\
Examples:
  custos damage ls
  custos damage ls --limit 20
  custos damage ls --json | jq -r .evidence | sort -u

Damaged shards that are not repaired yet. Their nodes repair them if enough of
its other shards are intact.

JSON, one line per shard: disk, placement_group, evidence, chunk (a number, or
\"manifest\"), slot, salt, damage, reported_at, log_index.";

/// The commands of `custos damage`.
#[derive(Debug, Subcommand)]
pub(crate) enum DamageCommand {
    /// List damaged shards
    #[command(after_help = LS_HELP)]
    Ls {
        /// Maximum number of items [default: all]
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        limit: Option<u64>,
    },
}
