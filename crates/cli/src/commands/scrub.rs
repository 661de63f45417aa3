use custos_core::{DiskState, ScrubStatus, text};
use custos_wire::v1::UpdateScrubSettingsRequest;
use serde_json::json;

use super::{Session, disk};
use crate::{
    args::{ScrubCommand, ScrubPace, ScrubTarget},
    cluster::scrub_rows,
    error::{CliError, Result},
    output::OutputFormat,
};

pub(super) async fn run(session: &Session<'_>, command: ScrubCommand) -> Result<()> {
    let unchanged = UpdateScrubSettingsRequest::default();
    let (target, change) = match command {
        ScrubCommand::Status => return status(session).await,
        ScrubCommand::Set { target, pace: ScrubPace { rate, period_days } } => {
            let change =
                UpdateScrubSettingsRequest { bytes_per_second: rate, period_days, ..unchanged };
            (target, change)
        }
        ScrubCommand::Start(target) => {
            (target, UpdateScrubSettingsRequest { start: true, ..unchanged })
        }
        ScrubCommand::Pause(target) => {
            (target, UpdateScrubSettingsRequest { paused: Some(true), ..unchanged })
        }
        ScrubCommand::Resume(target) => {
            (target, UpdateScrubSettingsRequest { paused: Some(false), ..unchanged })
        }
    };
    update(session, &target, change).await
}

/// Shows the progress of each disk's scrub.
async fn status(session: &Session<'_>) -> Result<()> {
    let status = session.client.cluster_status().await?;
    let disks = status.disks().filter(|(_, disk)| disk.state == DiskState::InService);
    let objects = disks.map(|(node, disk)| {
        let scrub = disk.report.as_ref().and_then(|report| report.scrub.as_ref());
        json!({
            "node": node.name,
            "id": disk.id,
            "name": disk.name,
            "running": scrub.is_some_and(ScrubStatus::is_running),
            "scrub": scrub,
        })
    });
    session.console.list(objects, scrub_rows(&status), "no disk is in service")?;
    if status.damaged_shards > 0 && session.console.format() == OutputFormat::Human {
        let count = text::count(status.damaged_shards, "damaged shard", "damaged shards");
        session.console.lines([String::new(), format!("{count}: `custos damage ls`")])?;
    }
    Ok(())
}

async fn update(
    session: &Session<'_>,
    target: &ScrubTarget,
    mut change: UpdateScrubSettingsRequest,
) -> Result<()> {
    let disk = match &target.disk {
        Some(name) => Some(disk::find(session, "--disk", name).await?),
        None => None,
    };
    change.disk = disk.map(|id| id.to_string()).unwrap_or_default();
    let disks = session.change(change).await?.disks;
    if disks == 0 {
        return Err(CliError::NoDiskReachable);
    }
    let count = text::count(disks.into(), "disk", "disks");
    let line = format!("changed the scrub of {count}");
    session.console.print(&json!({"disk": disk, "disks": disks}), [line])
}
