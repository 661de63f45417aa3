//! The questions of First steps about the machine, each with what the server knows of the answer.

use std::{sync::Arc, time::Duration};

use custos_core::{derived::JobKind, health::ClusterAlarmKind};
use tokio::{task::spawn_blocking, time::timeout};

use super::Visit;
use crate::{failure::Failure, page::Page};

/// A network folder can hang.
const LOOK_TIME_MAX: Duration = Duration::from_secs(2);

/// What only the process around the console knows.
#[derive(Clone)]
pub struct Precautions {
    /// Alarms have a recipient.
    pub sends_alarms: bool,
    /// Looks at the drives, and can block the thread.
    pub backup_place: Arc<dyn Fn() -> BackupPlace + Send + Sync>,
}

/// Where the backups of the ledger are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackupPlace {
    /// This process takes none, or does not have the ledger.
    Unknown,
    /// On a drive that has the ledger.
    BesideRecords,
    /// On a file system that a restart empties.
    Memory,
    /// On another drive, or in a bucket.
    Elsewhere,
}

pub(super) struct Question {
    pub(super) name: &'static str,
    pub(super) text: &'static str,
    /// An error if the server knows that the answer is no.
    pub(super) known: Known,
}

type Known = Result<&'static str, &'static str>;

#[rustfmt::skip]
fn of_backups(page: &Page, place: BackupPlace) -> Known {
    match place {
        BackupPlace::Unknown => Ok(page.t("This server cannot tell where the backups are.", "本服务器无法得知备份的位置。")),
        BackupPlace::BesideRecords => Err(page.t(
            "No: they are on the same drive. If it fails, all evidence becomes unreadable.",
            "否：备份与档案库在同一块硬盘上。该硬盘一旦损坏，全部证据都将无法读取。",
        )),
        BackupPlace::Memory => Err(page.t("No: they are only in memory, and a restart deletes them.", "否：备份只存在于内存中，重启后即会丢失。")),
        BackupPlace::Elsewhere => Ok(page.t(
            "The server sees them in another place. It cannot tell whether virtual disks share a drive.",
            "服务器检测到备份位于其他位置，但无法判断虚拟磁盘是否共用同一块硬盘。",
        )),
    }
}

pub(super) async fn questions(visit: &Visit) -> Result<[Question; 3], Failure> {
    let Visit { console, page, .. } = visit;
    let Precautions { sends_alarms, backup_place } = console.options.precautions.clone();
    let place = timeout(LOOK_TIME_MAX, spawn_blocking(move || backup_place())).await;
    let place = place.ok().and_then(Result::ok).unwrap_or(BackupPlace::Unknown);
    let alarms = console.gateway.alarms().await?;
    let is_raised = |kind: ClusterAlarmKind| alarms.iter().any(|it| it.kind == kind.name());
    let keys = Question {
        name: "keys",
        text: page.t("Has the folder of keys been taken to a safe place?", "密钥文件夹是否已转移到别处妥善保管？"),
        known: Ok(page.t(
            "The server cannot see this. Without that folder, the loss of the system drive makes all evidence unreadable.",
            "服务器无法得知此事。如未另行保管，系统盘一旦损坏，全部证据都将无法读取。",
        )),
    };
    let backups = Question {
        name: "backups",
        text: page.t(
            "Are the backups on another drive than the records?",
            "备份是否与档案库存放在不同的硬盘上？",
        ),
        known: match is_raised(ClusterAlarmKind::BackupStale) {
            true => Err(page.t("No: the last backup has failed.", "否：最近一次备份未完成。")),
            false => of_backups(page, place),
        },
    };
    let known = if !sends_alarms {
        Err(page.t(
            "No: this server has no recipient for alarms. Without other monitoring, a failed disk shows only under System status.",
            "否：本服务器未设置告警接收方。如无其他监控，磁盘故障只在“系统状态”中显示。",
        ))
    } else if is_raised(ClusterAlarmKind::AlarmsUndelivered) {
        Err(page.t("No: a recipient cannot be reached.", "否：告警未能送达接收方。"))
    } else {
        Ok(page.t(
            "Alarms are set up. Ask their recipient for the test alarm.",
            "已设置告警，请向接收人核实是否收到测试告警。",
        ))
    };
    Ok([
        keys,
        backups,
        Question {
            name: "alarms", text: page.t("Do alarms arrive?", "是否能收到告警？"), known
        },
    ])
}

pub(super) async fn recognizes_speech(visit: &Visit) -> bool {
    let status = visit.console.gateway.media_status().await;
    status.is_ok_and(|it| it.workers.iter().any(|it| it.kinds.contains(&JobKind::Transcript)))
}
