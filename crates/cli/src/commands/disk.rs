use custos_core::{DiskId, DiskStatus, NodeStatus, text};
use custos_wire::v1::{
    AddDiskRequest, DecommissionDiskRequest, DetachDiskRequest, DrainDiskRequest,
    ReleaseDiskRequest,
};
use serde::Serialize;
use serde_json::json;

use super::{Session, repair};
use crate::{
    args::{DiskCommand, DiskName},
    cluster::{Directory, disk_rows},
    error::{CliError, Result},
    table::{left, right},
};

/// Output of `disk ls` for a disk.
#[derive(Serialize)]
struct DiskObject<'a> {
    node: &'a str,
    node_id: custos_core::NodeId,
    #[serde(flatten)]
    disk: &'a DiskStatus,
}

pub(super) async fn run(session: &Session<'_>, command: DiskCommand) -> Result<()> {
    match command {
        DiskCommand::Ls { node } => ls(session, node.as_deref()).await,
        DiskCommand::Add { node, path, create } => {
            let status = session.client.cluster_status().await?;
            let node = find_node(&status, &node)?;
            let request = AddDiskRequest { node: node.id.to_string(), path: path.clone(), create };
            let id = session.change(request).await?.disk;
            let lines = [
                format!("disk {id} is in service on node {}", node.name),
                "slots move to it until it has its share: `custos repair status`".to_owned(),
            ];
            session.console.print(&json!({"node": node.name, "path": path, "id": id}), lines)
        }
        DiskCommand::Detach { disk } => {
            let id = find(session, "DISK", &disk).await?;
            session.change(DetachDiskRequest { disk: id.to_string() }).await?;
            let line = format!("disk {id} is out of service until its node restarts");
            session.console.print(&json!({"id": id}), [line])
        }
        DiskCommand::Drain { disk, options } => {
            let id = find(session, "DISK", &disk).await?.to_string();
            session.change(DrainDiskRequest { disk: id.clone(), cancel: options.cancel }).await?;
            let next = format!("custos disk decommission {id}");
            repair::follow_drain(session, &format!("disk {id}"), &[id], options, &next).await
        }
        DiskCommand::Decommission { disk, reason } => {
            let id = find(session, "DISK", &disk).await?;
            session.change(DecommissionDiskRequest { disk: id.to_string(), reason }).await?;
            session.console.print(&json!({"id": id}), [format!("disk {id} is decommissioned")])
        }
        DiskCommand::Release { disk, reason } => {
            let id = find(session, "DISK", &disk).await?;
            session.change(ReleaseDiskRequest { disk: id.to_string(), reason }).await?;
            let lines = [
                format!("disk {id} is released: any node can take it into service"),
                "to take it into service, run `custos disk add` for its new location".to_owned(),
            ];
            session.console.print(&json!({"id": id}), lines)
        }
        DiskCommand::Quarantine { disk, limit } => {
            let id = find(session, "DISK", &disk).await?;
            let items = session.client.list_quarantined_items(id, limit).await?;
            let rows = items.iter().map(|item| {
                vec![
                    right("SIZE", text::size(item.len)),
                    left("LOCATION", &item.location),
                    left("REASON", &item.reason),
                ]
            });
            session.console.list(&items, rows.collect(), "no quarantined items")?;
            if items.len() as u64 >= u64::from(limit) {
                session.console.warn("there can be more; the list ends at --limit");
            }
            Ok(())
        }
    }
}

async fn ls(session: &Session<'_>, node: Option<&str>) -> Result<()> {
    let status = session.client.cluster_status().await?;
    let only = node.map(|name| find_node(&status, name)).transpose()?;
    let disks =
        || status.disks().filter(move |(node, _)| only.is_none_or(|only| only.id == node.id));
    let objects =
        disks().map(|(node, disk)| DiskObject { node: &node.name, node_id: node.id, disk });
    session.console.list(objects, disk_rows(&status, disks()), "no disks")
}

fn find_node<'a>(status: &'a custos_core::ClusterStatus, name: &str) -> Result<&'a NodeStatus> {
    let node = Directory::new(status).node(name);
    node.map_err(|source| CliError::Name { argument: "--node", source })
}

/// Returns the disk that an argument names. Requests the names of all disks unless the argument is
/// a complete ID.
pub(super) async fn find(
    session: &Session<'_>,
    argument: &'static str,
    name: &DiskName,
) -> Result<DiskId> {
    if let DiskName::Id(id) = name {
        return Ok(*id);
    }
    let status = session.client.cluster_status().await?;
    let disk = Directory::new(&status).disk(name);
    disk.map_err(|source| CliError::Name { argument, source })
}
