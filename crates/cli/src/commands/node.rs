use custos_core::Timestamp;
use custos_wire::{
    ProtoField,
    v1::{DrainNodeRequest, RemoveNodeRequest, RevokeNodeRequest, SetNodeMaintenanceRequest},
};
use serde_json::json;

use super::{Session, repair, unconfirmed_lines};
use crate::{
    args::NodeCommand,
    cluster::{Directory, node_rows},
    error::{CliError, Result},
};

pub(super) async fn run(session: &Session<'_>, command: NodeCommand) -> Result<()> {
    let console = session.console;
    match command {
        NodeCommand::Ls => {
            let status = session.client.cluster_status().await?;
            console.list(&status.nodes, node_rows(&status), "no storage node has registered yet")
        }
        NodeCommand::Revoke { node, reason } => {
            let node = format!("{}/{}", node.role, node.name);
            let request = RevokeNodeRequest { node: node.clone(), reason };
            let unconfirmed = session.change(request).await?.unconfirmed_nodes;
            // A certificate can be revoked before its first use, so any name is accepted.
            let line = format!("certificates of {node} that were issued until now are revoked");
            let hint =
                format!("the name was not checked: the certificate must have custos://{node}");
            let lines = [line, hint].into_iter().chain(unconfirmed_lines(&unconfirmed));
            console.print(&json!({ "node": node, "unconfirmed_nodes": unconfirmed }), lines)
        }
        NodeCommand::Drain { node, options } => {
            let node = find(session, &node).await?;
            let request = DrainNodeRequest { node: node.clone(), cancel: options.cancel };
            let disks = session.change(request).await?.disks;
            let next = format!("custos node remove {node}");
            repair::follow_drain(session, &format!("node {node}"), &disks, options, &next).await
        }
        NodeCommand::Remove { node, reason } => {
            let node = find(session, &node).await?;
            session.change(RemoveNodeRequest { node: node.clone(), reason }).await?;
            let lines = [
                format!("node {node} is removed, and its disks are decommissioned"),
                format!("stop it, and run `custos node revoke storage/{node} --reason TEXT`"),
            ];
            console.print(&json!({ "node": node }), lines)
        }
        NodeCommand::Maintenance { node, seconds, .. } => {
            let node = find(session, &node).await?;
            let request = SetNodeMaintenanceRequest {
                node: node.clone(),
                duration_seconds: seconds.unwrap_or(0),
            };
            let until =
                session.change(request).await?.until.and_then(|it| Timestamp::from_proto(it).ok());
            let line = match until {
                Some(until) => format!("node {node} can be absent without repair until {until}"),
                None => format!("node {node} is not in maintenance"),
            };
            console.print(&json!({ "node": node, "until": until }), [line])
        }
    }
}

/// Returns the name of the node that an argument names.
async fn find(session: &Session<'_>, name: &str) -> Result<String> {
    let status = session.client.cluster_status().await?;
    let node = Directory::new(&status).node(name);
    node.map(|it| it.name.clone()).map_err(|source| CliError::Name { argument: "NODE", source })
}
