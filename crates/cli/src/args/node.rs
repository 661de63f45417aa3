use clap::Subcommand;
use custos_core::NodeIdentity;

use super::{DrainArgs, amounts};

const LS_HELP: &str = "\
Examples:
  custos node ls
  custos node ls --json | jq -r 'select(.unreachable) | .name'

JSON, one line per node: id, name, endpoint, zone, rack, host, unreachable (why it does
not respond, or null), version, disks (see `custos disk ls --help`),
unregistered_disks (name and reason of configured disks that are not in the cluster).";

const REVOKE_HELP: &str = "\
Examples:
  custos node revoke gateway/gateway-2 --reason \"stolen\"

NODE is the role and the name in the certificate of the node. When the command returns,
the other nodes reject its certificates that were issued before, for all of their roles.
The command lists the nodes that did not confirm this. To let the node return, issue a
new certificate afterwards. For members of the ledger, use `custos ledger remove`.

JSON, one object: node, unconfirmed_nodes.";

const DRAIN_HELP: &str = "\
Examples:
  custos node drain store-4 --wait
  custos node drain store-4 --cancel

Each old copy stays until the new one is verified. If the node is unreachable, its shards
are rebuilt at once. Rejected if too few failure domains would remain.

JSON, one object: disks, state (draining, drained or in-service).";

const REMOVE_HELP: &str = "\
Examples:
  custos node remove store-4 --reason \"end of lease\"

Decommissions all disks of the node. Rejected until it is drained or repaired. Stop the
node afterwards. Its certificate stays valid until `custos node revoke`.

JSON, one object: node.";

const MAINTENANCE_HELP: &str = "\
Examples:
  custos node maintenance store-4 --for 2h
  custos node maintenance store-4 --end

The slots of the node stay on it while it is absent, so its evidence has one shard less.
It gets the shards that it has missed when it returns.

JSON, one object: node, until (null after --end).";

/// The commands of `custos node`.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// List the storage nodes
    #[command(after_help = LS_HELP)]
    Ls,
    /// Move all slots off a node
    #[command(after_help = DRAIN_HELP)]
    Drain {
        /// Name or ID of the node
        node: String,
        #[command(flatten)]
        options: DrainArgs,
    },
    /// Remove a drained or lost node permanently
    #[command(after_help = REMOVE_HELP)]
    Remove {
        /// Name or ID of the node
        node: String,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Let a node be absent for a time without repair
    #[command(after_help = MAINTENANCE_HELP)]
    Maintenance {
        /// Name or ID of the node
        node: String,
        /// Duration, such as 2h, at most 7d
        #[arg(long = "for", value_name = "TIME", required_unless_present = "end")]
        #[arg(value_parser = amounts::seconds_within_a_week)]
        seconds: Option<u32>,
        /// End the maintenance now
        #[arg(long, conflicts_with = "seconds")]
        end: bool,
    },
    /// Revoke the certificates of a node
    #[command(after_help = REVOKE_HELP)]
    Revoke {
        /// Role and name, such as gateway/gateway-2
        node: NodeIdentity,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
}
