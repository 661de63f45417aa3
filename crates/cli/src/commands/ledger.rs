use custos_core::{LedgerMemberId, LedgerMemberStatus, health::entries_behind};
use custos_wire::v1::{RemoveLedgerMemberRequest, TransferLeadershipRequest};
use serde::Serialize;
use serde_json::json;

use super::{Session, unconfirmed_lines};
use crate::{
    args::LedgerCommand,
    cluster::{find_member, ledger_rows},
    error::{CliError, Result},
};

/// Output of `ledger ls` for a member.
#[derive(Debug, Serialize)]
pub(super) struct MemberObject<'a> {
    #[serde(flatten)]
    member: &'a LedgerMemberStatus,
    entries_behind: Option<u64>,
}

/// Returns the JSON objects of all members.
pub(super) fn objects(members: &[LedgerMemberStatus]) -> Vec<MemberObject<'_>> {
    let object = |member| MemberObject { member, entries_behind: entries_behind(members, member) };
    members.iter().map(object).collect()
}

pub(super) async fn run(session: &Session<'_>, command: LedgerCommand) -> Result<()> {
    let members = session.client.list_ledger_members().await?;
    let find = |name: &str| -> Result<LedgerMemberId> {
        find_member(&members, name).map_err(|source| CliError::Name { argument: "NODE", source })
    };
    match command {
        LedgerCommand::Ls => {
            session.console.list(objects(&members), ledger_rows(&members), "no ledger nodes")
        }
        LedgerCommand::Remove { node, reason } => {
            let id = find(&node)?;
            let request = RemoveLedgerMemberRequest { member: id.0, reason };
            let unconfirmed = session.change(request).await?.unconfirmed_nodes;
            let lines = [
                format!("ledger node {id} is removed permanently: stop its process"),
                "its replacement needs a new certificate and an empty directory".to_owned(),
            ];
            let lines = lines.into_iter().chain(unconfirmed_lines(&unconfirmed));
            session.console.print(&json!({"id": id, "unconfirmed_nodes": unconfirmed}), lines)
        }
        LedgerCommand::TransferLeadership { node } => {
            let id = find(&node)?;
            session.change(TransferLeadershipRequest { member: id.0 }).await?;
            session.console.print(&json!({"id": id}), [format!("ledger node {id} is the leader")])
        }
    }
}
