//! Takes, verifies and prunes the backups of the table `[backup]`, and raises an alarm if that fails.

use std::{sync::Arc, time::Duration};

use custos_backup::{BackupManifest, Intake, ManifestFile, Repository};
use custos_core::{
    Actor, Checkpoint, ErrorKind, Timestamp,
    health::{Alarm, AlarmKind::BackupStale},
    with_causes,
};
use custos_gateway::Gateway;
use custos_gateway_client::{BackupFile, BackupHead};
use custos_ports::Clock;
use custos_wire::{ProtoField, v1::backup_ledger_response::Message};
use futures::TryStreamExt;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

use crate::{ServerError, config::BackupConfig};

const RETRY_PAUSE_MAX: Duration = Duration::from_mins(5);
/// A network file system can hang. The next attempt keeps the files that are complete.
const ATTEMPT_TIME_MAX: Duration = Duration::from_hours(2);
/// The pause grows by this much with each stored backup, until it reaches the interval. So the
/// people who are added in the first minutes of a server are soon in a backup.
const FIRST_PAUSE: Duration = Duration::from_mins(1);

pub(crate) struct Backups {
    pub(crate) config: BackupConfig,
    pub(crate) origin: String,
    pub(crate) gateway: Gateway,
    pub(crate) clock: Arc<dyn Clock>,
}

#[derive(Default)]
struct Progress {
    /// When the newest intact backup was taken.
    newest: Option<Timestamp>,
    has_failed: bool,
    /// The next backup must not reuse stored files.
    has_found_damage: bool,
}

impl Backups {
    /// Never returns.
    pub(crate) async fn run(self) {
        let mut progress = Progress::default();
        loop {
            let result = timeout(ATTEMPT_TIME_MAX, self.take_if_due(&mut progress)).await;
            let result = result.unwrap_or_else(|_| Err(failure("it did not end within two hours")));
            progress.has_failed = result.is_err();
            let alarm = result.as_ref().err().map(|error| {
                let (to, cause) = (&self.config.to, with_causes(error));
                warn!(error = cause, "the backup has failed");
                let newest = progress.newest.map(|it| format!("; the last good one is from {it}"));
                format!("the backup to {to} has failed: {cause}{}", newest.unwrap_or_default())
            });
            self.gateway
                .set_own_alarm(BackupStale, alarm.map(|text| Alarm::new(BackupStale, text)));
            sleep(result.unwrap_or(self.interval().min(RETRY_PAUSE_MAX))).await;
        }
    }

    fn interval(&self) -> Duration {
        Duration::from_secs(self.config.interval_seconds.get().into())
    }

    /// Returns the time until the next backup is due.
    async fn take_if_due(&self, progress: &mut Progress) -> Result<Duration, ServerError> {
        let repository = Repository::open(self.config.to.parse()?).await?;
        let mut intake = repository.begin(&self.origin).await?;
        let (names, keep) = (repository.names().await?, self.config.keep.get());
        let pause = match u32::try_from(names.len() + 1) {
            Ok(count) if names.len() < keep => self.interval().min(FIRST_PAUSE * count),
            _ => self.interval(),
        };
        // A server that restarts again and again must not push out its older backups.
        if let Some(name) =
            names.last().filter(|_| progress.newest.is_none() && !progress.has_failed)
            && let Ok(BackupManifest { taken, .. }) = repository.manifest(name).await
            && let Ok(age) = u64::try_from(self.clock.now().as_millis() - taken.as_millis())
        {
            progress.newest = Some(taken);
            return Ok(pause.saturating_sub(Duration::from_millis(age)));
        }
        let manifest = self.receive(&mut intake, progress).await?;
        let verified = repository.verify(&[manifest.name()], drop).await?;
        let damage = verified.iter().find_map(|it| it.damage.first());
        progress.has_found_damage = damage.is_some();
        if let Some(damage) = damage {
            return Err(failure(damage));
        }
        progress.newest = Some(manifest.taken);
        self.gateway.metrics().own_backups.inc();
        info!(name = %manifest.name(), "backup stored and verified");
        intake.prune(keep).await?;
        Ok(pause)
    }

    async fn receive(
        &self,
        intake: &mut Intake,
        progress: &mut Progress,
    ) -> Result<BackupManifest, ServerError> {
        let known = if progress.has_found_damage { Vec::new() } else { intake.known_files() };
        let known = known.iter().flat_map(|hash| hash.0).collect();
        let mut parts =
            self.gateway.begin_backup(&Actor::system(), known).await.map_err(failure)?;
        let (mut head, mut files) = (None, 0);
        while let Some(part) = parts.try_next().await.map_err(failure)? {
            match part.message.ok_or_else(|| failure("a part of it is empty"))? {
                Message::Head(it) => head = Some(BackupHead::from_proto(it).map_err(failure)?),
                Message::Data(it) => intake.write(it.data).await?,
                Message::File(it) => {
                    let BackupFile { name, size, blake3, sent } =
                        BackupFile::from_proto(it).map_err(failure)?;
                    let file = ManifestFile { name, bytes: size, blake3 };
                    files += 1;
                    if sent {
                        intake.receive(file).await?;
                    } else if !intake.reuse(file)? {
                        progress.has_found_damage = true;
                        return Err(failure("a stored file has the wrong size"));
                    }
                }
            }
        }
        let head =
            head.filter(|it| it.files == files).ok_or_else(|| failure("it is incomplete"))?;
        let manifest = BackupManifest {
            taken: head.created_at,
            taken_by: head.member,
            log_term: head.log_term,
            log_node: head.log_node,
            log_index: head.log_index,
            custody: Checkpoint {
                origin: head.origin,
                size: head.custody_size,
                root: head.custody_root,
            },
            files: Vec::new(),
        };
        Ok(intake.publish(manifest).await?)
    }
}

fn failure(cause: impl ToString) -> ServerError {
    ServerError::new(ErrorKind::Unavailable, cause.to_string())
}
