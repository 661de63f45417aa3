use clap::Subcommand;
use custos_core::NodeIdentity;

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

/// The commands of `custos node`.
#[derive(Debug, Subcommand)]
pub(crate) enum NodeCommand {
    /// List the storage nodes
    #[command(after_help = LS_HELP)]
    Ls,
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
