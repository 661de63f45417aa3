use clap::Subcommand;

const LS_HELP: &str = "\
Examples:
  custos ledger ls
  custos ledger ls --json | jq -r 'select(.unreachable) | .name'

The ledger has 1, 3 or 5 nodes. It works while more than half of them respond: 3 nodes
survive 1 failure, 5 nodes survive 2. BEHIND is the number of entries that a node has
not applied yet. Names are unknown while there is no leader.

A node joins through its configuration (`[raft]` with `members`), not through a command.

JSON, one line per node: id, name, endpoint, vote (voter, learner, or none outside the
Raft group), state (admitted or retired), unreachable (why it does not respond, or
null), entries_behind, report. The report is null if the node is unreachable: role
(leader, follower, candidate, learner or stopped), term, leader, last_log, applied,
snapshot (positions in the Raft log), clock.";

const REMOVE_HELP: &str = "\
Examples:
  custos ledger remove ledger-3 --reason \"its machine burnt\"
  custos ledger remove 3 --reason \"its machine burnt\"

The node can be unreachable. Its ID is never used again; its name and endpoint are free.
Rejected if the remaining nodes would have no quorum, and for the last node. A leader
hands over first, which takes a second or two.

The command can be repeated; it completes an interrupted removal. A node that has only
lost its data needs no removal: it replaces itself when it starts again. Stop the
process of the removed node. Its certificates are revoked, for all of their roles: issue
a new one after the removal.

JSON, one object: id, unconfirmed_nodes (see `custos node revoke --help`).";

const LEAD_HELP: &str = "\
Examples:
  custos ledger transfer-leadership ledger-2

A ledger node that stops hands over by itself. Use this command to have the leader at a
certain location, such as near most gateways. Commands wait for about a second.

JSON, one object: id.";

const NODE_HELP: &str = "NODE is the name or ID of a ledger node: `custos ledger ls`.";

/// The commands of `custos ledger`.
#[derive(Debug, Subcommand)]
pub(crate) enum LedgerCommand {
    /// List the ledger nodes
    #[command(after_help = LS_HELP)]
    Ls,
    /// Remove a ledger node permanently
    #[command(after_help = format!("{REMOVE_HELP}\n\n{NODE_HELP}"))]
    Remove {
        /// Name or ID of the ledger node
        node: String,
        /// Reason, recorded in the custody log
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Make a ledger node the leader
    #[command(after_help = format!("{LEAD_HELP}\n\n{NODE_HELP}"))]
    TransferLeadership {
        /// Name or ID of the ledger node
        node: String,
    },
}
