//! The questions of First steps about the machine, each with what the server knows of the answer.

use std::{sync::Arc, time::Duration};

use custos_core::{derived::JobKind, health::AlarmKind};
use tokio::{task::spawn_blocking, time::timeout};

use crate::{failure::Failure, page::Page, pages::Visit};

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

pub(crate) struct Question {
    pub(crate) name: &'static str,
    pub(crate) text: &'static str,
    /// An error if the server knows that the answer is no.
    pub(crate) known: Known,
}

type Known = Result<&'static str, &'static str>;

#[rustfmt::skip]
fn of_backups(page: &Page, place: BackupPlace) -> Known {
    match place {
        BackupPlace::Unknown => Ok(page.t("precaution-backups-unknown")),
        BackupPlace::BesideRecords => Err(page.t(
            "precaution-backups-same-drive",
        )),
        BackupPlace::Memory => Err(page.t("precaution-backups-in-memory")),
        BackupPlace::Elsewhere => Ok(page.t(
            "precaution-backups-elsewhere",
        )),
    }
}

pub(crate) async fn questions(visit: &Visit) -> Result<[Question; 3], Failure> {
    let Visit { console, page, .. } = visit;
    let Precautions { sends_alarms, backup_place } = console.options.precautions.clone();
    let place = timeout(LOOK_TIME_MAX, spawn_blocking(move || backup_place())).await;
    let place = place.ok().and_then(Result::ok).unwrap_or(BackupPlace::Unknown);
    let alarms = console.gateway.alarms().await?;
    let is_raised = |kind: AlarmKind| alarms.iter().any(|it| it.kind == kind);
    let keys = Question {
        name: "keys",
        text: page.t("precaution-keys-question"),
        known: Ok(page.t("precaution-keys-unknown")),
    };
    let backups = Question {
        name: "backups",
        text: page.t("precaution-backups-question"),
        known: match is_raised(AlarmKind::BackupStale) {
            true => Err(page.t("precaution-backup-failed")),
            false => of_backups(page, place),
        },
    };
    let known = if !sends_alarms {
        Err(page.t("precaution-alarms-no-recipient"))
    } else if is_raised(AlarmKind::AlarmsUndelivered) {
        Err(page.t("precaution-alarms-unreachable"))
    } else {
        Ok(page.t("precaution-alarms-set-up"))
    };
    Ok([
        keys,
        backups,
        Question { name: "alarms", text: page.t("precaution-do-alarms-arrive"), known },
    ])
}

pub(crate) async fn recognizes_speech(visit: &Visit) -> bool {
    let status = visit.console.gateway.media_status().await;
    status.is_ok_and(|it| it.workers.iter().any(|it| it.kinds.contains(&JobKind::Transcript)))
}
