use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use custos_core::{
    DiskId, DiskKind, Pace, ScrubChange, ScrubStatus, ShardDamage, ShardEntry, ShardKey,
};
use custos_objectstore::is_archived;
use custos_ports::{Clock, LedgerError, ShardError, ShardStore};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::damage_reporter::{DamageReporter, Reported};
use super::progress::Next;
use super::{ScrubProgress, ScrubSettings};

/// Shards per page.
const PAGE_ITEMS: usize = 256;
/// The cursor is saved at least after this many shards. A crash repeats at most these.
const SAVE_AFTER_SHARDS: u32 = 64;
/// Pause after a store could not be listed or read.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_secs(60);
/// Longest single wait, so that clock changes are detected.
const SLEEP_MAX: Duration = Duration::from_secs(3600);
/// After this many unreadable shards in a row, the disk and not the shards count as damaged.
const UNREADABLE_IN_ROW_MAX: u32 = 16;
/// Number of attempts before a shard, and not its store, counts as damaged.
const TRIES_MAX: u32 = 3;
/// Number of other shards that are read to distinguish the two.
const OTHERS_MAX: usize = 16;

/// Settings and requests of a running scrubber.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Requests {
    settings: ScrubSettings,
    /// Increases with each request to start a new pass.
    starts: u64,
}

/// A running scrubber.
pub(crate) struct ScrubHandle {
    // The task ends when the sender is dropped.
    requests: Mutex<Option<watch::Sender<Requests>>>,
    progress: watch::Receiver<ScrubProgress>,
    task: Mutex<Option<JoinHandle<()>>>,
    configured: ScrubSettings,
}

impl ScrubHandle {
    pub(crate) fn change(&self, change: ScrubChange) {
        if let Some(requests) = &*self.requests.lock() {
            requests.send_modify(|requests| {
                requests.settings = requests.settings.changed(change);
                requests.starts += u64::from(change.start);
            });
        }
    }

    /// Progress and settings. `shards` is the number of shards on the disk.
    pub(crate) fn status(&self, shards: u64) -> ScrubStatus {
        let requests = self.requests.lock();
        let settings = requests.as_ref().map_or(self.configured, |it| it.borrow().settings);
        let progress = *self.progress.borrow();
        ScrubStatus {
            pass_started: progress.pass_started,
            pass_ended: progress.pass_ended,
            shards_checked: progress.shards_checked,
            bytes_checked: progress.bytes_checked,
            damaged: progress.damaged,
            damaged_total: progress.damaged_ever,
            progress_permille: progress.permille(shards),
            bytes_per_second: settings.bytes_per_second,
            period_days: settings.period_days,
            paused: settings.paused,
        }
    }

    pub(crate) fn progress(&self) -> watch::Receiver<ScrubProgress> {
        self.progress.clone()
    }

    /// Stops after the current shard and saves the cursor.
    pub(crate) async fn stop(&self) {
        self.requests.lock().take();
        let task = self.task.lock().take();
        if let Some(task) = task
            && task.await.is_err()
        {
            tracing::error!("a scrub task panicked");
        }
    }
}

/// A disk as the scrubber sees it.
#[async_trait]
pub(crate) trait ScrubbedStore: ShardStore {
    /// If the shard must be downloaded from a bucket: the bytes that one pass may download.
    async fn download_budget(&self, _key: &ShardKey) -> Option<u64> {
        None
    }
}

/// Verifies the shards of one disk, pass after pass.
pub(crate) struct Scrubber {
    pub(crate) disk_id: DiskId,
    pub(crate) kind: DiskKind,
    pub(crate) store: Arc<dyn ScrubbedStore>,
    pub(crate) reporter: DamageReporter,
    pub(crate) clock: Arc<dyn Clock>,
    /// File of the cursor.
    pub(crate) file: PathBuf,
    /// [`RETRY_PAUSE`], except in tests.
    pub(crate) retry_pause: Duration,
}

impl Scrubber {
    pub(crate) fn start(self, settings: ScrubSettings) -> ScrubHandle {
        let settings = settings.changed(ScrubChange::default());
        let (requests, received) = watch::channel(Requests { settings, starts: 0 });
        let (published, progress) = watch::channel(ScrubProgress::default());
        let run = Run {
            scrubber: self,
            requests: received,
            starts_seen: 0,
            published,
            progress: ScrubProgress::default(),
            unsaved: 0,
            pace: Pace::default(),
            began: Instant::now(),
            unreadable_in_row: 0,
            tried: None,
        };
        ScrubHandle {
            requests: Mutex::new(Some(requests)),
            progress,
            task: Mutex::new(Some(tokio::spawn(run.run()))),
            configured: settings,
        }
    }
}

/// The scrubber was stopped.
struct Stopped;

/// How to continue a pass after a shard.
enum After {
    NextShard,
    /// The store failed or the settings changed. List the shards after the cursor again.
    ListAgain,
}

struct Run {
    scrubber: Scrubber,
    requests: watch::Receiver<Requests>,
    starts_seen: u64,
    published: watch::Sender<ScrubProgress>,
    progress: ScrubProgress,
    unsaved: u32,
    pace: Pace,
    began: Instant,
    unreadable_in_row: u32,
    /// The last shard that could not be read, and the number of attempts.
    tried: Option<(ShardKey, u32)>,
}

impl Run {
    async fn run(mut self) {
        let (file, disk_id) = (self.scrubber.file.clone(), self.scrubber.disk_id);
        let loaded = tokio::task::spawn_blocking(move || ScrubProgress::load(&file, disk_id));
        self.progress = loaded.await.unwrap_or_default();
        self.published.send_replace(self.progress);
        while self.turn().await.is_ok() {}
        self.save().await;
    }

    async fn turn(&mut self) -> Result<(), Stopped> {
        let requests = *self.requests.borrow_and_update();
        if requests.starts != self.starts_seen {
            self.starts_seen = requests.starts;
            self.begin().await;
        }
        if requests.settings.paused {
            return self.settings_changed().await;
        }
        match self.progress.next(self.scrubber.clock.now(), requests.settings) {
            Next::Begin => self.begin().await,
            Next::GoOn => {}
            Next::WaitMillis(millis) => {
                return self.pause(Duration::from_millis(millis).min(SLEEP_MAX)).await;
            }
        }
        self.page().await
    }

    async fn begin(&mut self) {
        self.progress.begin(self.scrubber.clock.now());
        tracing::info!(disk = self.scrubber.store.name(), "scrub pass started");
        self.save().await;
    }

    async fn page(&mut self) -> Result<(), Stopped> {
        let listed = self.scrubber.store.list_all(None, self.progress.after, PAGE_ITEMS).await;
        let page = match listed {
            Ok(page) => page,
            Err(error) => return self.wait_for_disk(&error).await,
        };
        for entry in &page.items {
            if let After::ListAgain = self.check(entry).await? {
                return Ok(());
            }
        }
        if !page.more {
            if let Err(error) = self.review_record().await? {
                let disk = self.scrubber.store.name();
                tracing::warn!(disk, %error, "cannot review recorded damage");
            }
            self.progress.end(self.scrubber.clock.now());
            let (checked, damaged) = (self.progress.shards_checked, self.progress.damaged);
            let disk = self.scrubber.store.name();
            tracing::info!(disk, checked, damaged, "scrub pass completed");
            self.save().await;
        }
        Ok(())
    }

    /// Removes shards that are readable again from the damage records. Missing shards stay
    /// recorded.
    async fn review_record(&mut self) -> Result<Result<(), LedgerError>, Stopped> {
        let Scrubber { disk_id, store, reporter, .. } = &self.scrubber;
        let mut after = None;
        loop {
            let keys = match reporter.recorded_damage(*disk_id, after).await {
                Ok(keys) => keys,
                Err(error) => return Ok(Err(error)),
            };
            let Some(last) = keys.last() else { return Ok(Ok(())) };
            after = Some(*last);
            for key in keys {
                // Checks for a stop.
                self.requests.has_changed().map_err(|_| Stopped)?;
                if store.verify(&key).await.is_err() {
                    continue;
                }
                if let Err(error) = reporter.report_repair(*disk_id, key).await {
                    return Ok(Err(error));
                }
                tracing::info!(disk = store.name(), %key, "recorded shard is no longer damaged");
            }
        }
    }

    /// Waits for the rate limit, verifies one shard, and reports damage.
    async fn check(&mut self, entry: &ShardEntry) -> Result<After, Stopped> {
        if let After::ListAgain = self.wait_for_pace().await? {
            return Ok(After::ListAgain);
        }
        let budget = self.scrubber.store.download_budget(&entry.key).await;
        if budget.is_some_and(|budget| !self.progress.may_download(entry.key, budget)) {
            self.progress.checked(entry.key, 0);
            self.published.send_replace(self.progress);
            return Ok(After::NextShard);
        }
        let verified = self.verify(entry).await;
        self.pace.charge(entry.payload_len);
        match verified {
            Ok(()) => self.unreadable_in_row = 0,
            Err(Found::Gone | Found::Archived) => {}
            Err(Found::Unavailable(error)) if self.is_shard_at_fault(entry.key).await => {
                let what = format!("cannot be read: {error}");
                self.report(ShardDamage { key: entry.key, what }).await?;
            }
            Err(Found::Unavailable(error)) => {
                self.wait_for_disk(&error).await?;
                return Ok(After::ListAgain);
            }
            Err(Found::Damage(what)) => {
                self.report(ShardDamage { key: entry.key, what }).await?;
            }
        }
        self.progress.checked(entry.key, entry.payload_len);
        self.progress.downloaded += budget.map_or(0, |_| entry.payload_len);
        self.unsaved += 1;
        if self.unsaved >= SAVE_AFTER_SHARDS {
            self.save().await;
        }
        self.published.send_replace(self.progress);
        Ok(After::NextShard)
    }

    async fn wait_for_pace(&mut self) -> Result<After, Stopped> {
        loop {
            let Requests { settings, starts } = *self.requests.borrow_and_update();
            if settings.paused || starts != self.starts_seen {
                return Ok(After::ListAgain);
            }
            self.pace.settle(self.began.elapsed(), settings.bytes_per_second);
            let wait = self.pace.wait(settings.bytes_per_second);
            if wait.is_zero() {
                // Check for a stop even without a wait.
                return self.requests.has_changed().map(|_| After::NextShard).map_err(|_| Stopped);
            }
            self.pause(wait.min(SLEEP_MAX)).await?;
            // The elapsed time counts at the old rate.
            self.pace.settle(self.began.elapsed(), settings.bytes_per_second);
        }
    }

    async fn verify(&mut self, entry: &ShardEntry) -> Result<(), Found> {
        let store = &self.scrubber.store;
        let first = store.verify(&entry.key).await;
        let outcome = match first {
            Err(error) if is_archived(&error) => return Err(Found::Archived),
            // Retry once, because temporary errors are not damage.
            Err(ShardError::Io { .. }) => store.verify(&entry.key).await,
            other => other,
        };
        match outcome {
            Ok(()) => Ok(()),
            Err(ShardError::NotFound { .. }) => Err(Found::Gone),
            Err(ShardError::Corrupt { what, .. }) => Err(Found::Damage(what)),
            Err(ShardError::Io { reason, .. })
                if self.scrubber.kind == DiskKind::Local
                    && self.unreadable_in_row < UNREADABLE_IN_ROW_MAX =>
            {
                self.unreadable_in_row += 1;
                Err(Found::Damage(format!("cannot be read: {reason}")))
            }
            Err(error) => Err(Found::Unavailable(error)),
        }
    }

    /// Whether only this shard is unreadable: it failed repeatedly, while others can be read.
    async fn is_shard_at_fault(&mut self, key: ShardKey) -> bool {
        let tries = match self.tried {
            Some((tried, tries)) if tried == key => tries + 1,
            _ => 1,
        };
        self.tried = Some((key, tries));
        if tries < TRIES_MAX {
            return false;
        }
        let store = self.scrubber.store.clone();
        // Try the shards after it, then the first ones.
        for after in [Some(key), None] {
            let Ok(page) = store.list_all(None, after, OTHERS_MAX).await else { return false };
            for other in page.items.iter().filter(|other| other.key != key) {
                let verified = store.verify(&other.key).await;
                self.pace.charge(other.payload_len);
                if verified.is_ok() {
                    return true;
                }
            }
        }
        false
    }

    async fn report(&mut self, damage: ShardDamage) -> Result<(), Stopped> {
        let (key, what) = (damage.key, damage.what.clone());
        tracing::error!(disk = self.scrubber.store.name(), %key, what, "damaged shard found");
        let reporter = self.scrubber.reporter.clone();
        let report = reporter.report(self.scrubber.disk_id, damage);
        tokio::pin!(report);
        let reported = loop {
            tokio::select! {
                reported = &mut report => break reported,
                changed = self.requests.changed() => changed.map_err(|_| Stopped)?,
            }
        };
        // Settings that changed meanwhile apply to the next shard.
        self.requests.mark_changed();
        self.progress.damaged += 1;
        self.progress.damaged_ever += 1;
        self.progress.unrecorded_ever += u64::from(reported == Reported::Rejected);
        self.unsaved = SAVE_AFTER_SHARDS;
        Ok(())
    }

    async fn wait_for_disk(&mut self, error: &ShardError) -> Result<(), Stopped> {
        let disk = self.scrubber.store.name();
        tracing::warn!(disk, %error, "scrub paused: the disk is unavailable");
        self.unreadable_in_row = 0;
        self.save().await;
        self.pause(self.scrubber.retry_pause).await
    }

    /// Waits for this time, or until the settings change.
    async fn pause(&mut self, time: Duration) -> Result<(), Stopped> {
        tokio::select! {
            () = tokio::time::sleep(time) => Ok(()),
            requests = self.settings_changed() => requests,
        }
    }

    async fn settings_changed(&mut self) -> Result<(), Stopped> {
        let changed = self.requests.changed().await.map_err(|_| Stopped);
        // The next read of the settings must also detect the change.
        self.requests.mark_changed();
        changed
    }

    async fn save(&mut self) {
        self.unsaved = 0;
        self.published.send_replace(self.progress);
        let (progress, file) = (self.progress, self.scrubber.file.clone());
        let disk_id = self.scrubber.disk_id;
        let saved = tokio::task::spawn_blocking(move || progress.save(&file, disk_id)).await;
        if let Ok(Err(error)) = saved {
            let file = self.scrubber.file.display();
            tracing::warn!(%file, %error, "cannot save the scrub cursor");
        }
    }
}

/// Why a shard did not verify.
enum Found {
    /// The shard was removed meanwhile.
    Gone,
    /// The shard is not damaged, and the bucket raises its own alarm.
    Archived,
    Damage(String),
    /// The store is unavailable.
    Unavailable(ShardError),
}
