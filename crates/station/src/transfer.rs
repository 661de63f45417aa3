//! Takes one recording from its camera: describes its files, seals or spools them, and wipes them.

use std::{io, os::unix::ffi::OsStrExt, sync::Arc};

use custos_core::{Blake3Hash, Timestamp, station::problem};
use futures::{StreamExt, stream};
use jiff::tz::TimeZone;
use parking_lot::Mutex;

use crate::{
    Content, Plan, Station, StationError, blocking,
    board::Backlog,
    camera::Camera,
    journal::{Entry, FileKey},
    link::{Limit, Priority},
    now,
    recordings::{Member, Part, Recording},
    scan::Found,
    wipe, zones,
};

/// How far a file has come. A recording has the outcome of its file that is last in this order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outcome {
    /// It is sealed, and deleted if it should and can be.
    Finished,
    /// It is sealed. Its deletion waits for the link.
    Undeleted,
    Spooled(FileKey),
    /// It waits for the link.
    Waiting,
    /// It cannot be described or spooled until the cluster has told the zone of its camera.
    WithoutZone,
    Failed,
    /// It has changed or is gone, so the camera must be scanned again.
    Changed,
}

/// A recording in the queue of a camera.
#[derive(Debug)]
pub(crate) struct Job {
    pub(crate) recording: Recording,
    pub(crate) priority: Priority,
    pub(crate) progress: Mutex<Progress>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Progress {
    /// The files that are neither sealed nor spooled, and the bytes that they still lack.
    pub(crate) files: u64,
    pub(crate) bytes: u64,
    pub(crate) first_seen: Timestamp,
}

impl Job {
    pub(crate) fn new(recording: Recording, first_seen: Timestamp) -> Self {
        let (files, bytes) = (recording.files.len() as u64, recording.bytes());
        let priority = Priority::of_mark(recording.is_important());
        Self { recording, priority, progress: Mutex::new(Progress { files, bytes, first_seen }) }
    }

    /// Resets the progress for another attempt.
    pub(crate) fn restart(&self) {
        let mut progress = self.progress.lock();
        (progress.files, progress.bytes) =
            (self.recording.files.len() as u64, self.recording.bytes());
    }

    pub(crate) fn backlog(&self) -> Backlog {
        let Progress { files, bytes, first_seen } = *self.progress.lock();
        Backlog::new(files, bytes, first_seen)
    }
}

/// One attempt at a job.
#[derive(Clone)]
pub(crate) struct Transfer {
    pub(crate) station: Arc<Station>,
    pub(crate) camera: Arc<Camera>,
    pub(crate) job: Arc<Job>,
}

/// A file of a job, as the journal has it.
struct Planned {
    found: Found,
    key: FileKey,
    entry: Entry,
    is_to_delete: bool,
    /// The bytes that count as done in the progress of the job; `None` when the whole file does.
    counted: Mutex<Option<u64>>,
}

impl Planned {
    fn advance(&self, job: &Job, offset: u64) {
        if let Some(counted) = &mut *self.counted.lock() {
            let (offset, mut progress) = (offset.min(self.found.stamp.size), job.progress.lock());
            progress.bytes = progress.bytes + *counted - offset;
            *counted = offset;
        }
    }

    fn complete(&self, job: &Job) {
        self.advance(job, u64::MAX);
        if self.counted.lock().take().is_some() {
            job.progress.lock().files -= 1;
        }
    }
}

impl Transfer {
    pub(crate) async fn run(self) -> Outcome {
        let files = match self.plan().await {
            Ok(files) => files,
            Err(StationError::Offline) => return Outcome::WithoutZone,
            Err(error) => return self.judge(&self.job.recording.files[0].found, &error).await,
        };
        let outcomes = stream::iter(files.clone()).map(|it| self.deliver(it));
        let outcomes: Vec<_> =
            outcomes.buffer_unordered(self.station.config.files_in_progress()).collect().await;
        let outcome = outcomes.into_iter().max().unwrap_or(Outcome::Finished);
        let doomed = files.iter().filter(|it| it.is_to_delete);
        let doomed: Vec<_> = doomed.map(|it| (it.key, it.found.clone())).collect();
        if outcome != Outcome::Finished || doomed.is_empty() {
            return outcome;
        }
        blocking(move || wipe::delete(&self.station, &self.camera, &doomed)).await
    }

    async fn plan(&self) -> Result<Vec<Arc<Planned>>, StationError> {
        let Self { station, camera, job } = self;
        let (first, recorder) = (&job.recording.files[0], camera.recorder.as_deref());
        let zone = match zones::configured(&station.config, first) {
            Some(zone) => zone,
            None if first.start.is_none() => TimeZone::UTC,
            None => station.zone(first.stream.recorder.as_deref().or(recorder)).await?,
        };
        let plans =
            Plan::all_of(&job.recording, recorder, &zone, station.config.location.as_deref());
        let this = self.clone();
        blocking(move || this.enter(plans)).await.map_err(StationError::file(&station.journal.path))
    }

    /// Enters the plans of new files in the journal. The others keep the plan that they have.
    fn enter(&self, plans: Vec<Plan>) -> io::Result<Vec<Arc<Planned>>> {
        let Self { station, camera, job } = self;
        let (mut files, mut has_new) = (Vec::new(), false);
        for (file, plan) in job.recording.files.iter().zip(plans) {
            let key = self.key_of(file);
            let known = station.journal.get(key)?;
            let (is_new, first_seen) = (known.is_none(), job.progress.lock().first_seen);
            let entry = known.unwrap_or_else(|| {
                let camera = camera.name.clone();
                Entry { plan, first_seen, camera, evidence: None, is_read_back: false }
            });
            if is_new {
                station.journal.set(key, Some(&entry))?;
                has_new = true;
            }
            job.progress.lock().first_seen = first_seen.min(entry.first_seen);
            if entry.evidence.is_none() {
                let name = &entry.plan.file_name;
                if let Some(fault) = entry.plan.clock_fault(file, now()) {
                    let detail = format!("{name} {fault}; check the camera's clock and its zone");
                    station.board.report(problem::CLOCK_WRONG, &camera.name, detail);
                }
                let is_unknown = file.profile.is_none() && file.part == Part::Single;
                if is_unknown && file.found.kind.is_audio_visual() && camera.profiles.has_patterns()
                {
                    let detail =
                        format!("{name} fits no profile, so nothing is read from its name");
                    station.board.report(problem::NOT_UNDERSTOOD, &camera.name, detail);
                }
                if file.found.kind.is_audio_visual() {
                    station.board.compare_name(&camera.name, name, file.found.sample);
                }
            }
            let is_to_delete = wipe::is_to_delete(station, camera, file);
            let (found, counted) = (file.found.clone(), Mutex::new(Some(0)));
            files.push(Arc::new(Planned { found, key, entry, is_to_delete, counted }));
        }
        if has_new {
            station.journal.sync()?;
        }
        Ok(files)
    }

    fn key_of(&self, file: &Member) -> FileKey {
        let Found { path, stamp, sample, .. } = &file.found;
        let recorder = file.stream.recorder.as_deref().or(self.camera.lasting_recorder());
        let mut hasher = blake3::Hasher::new_derive_key("custos.v1 file at a station");
        for field in [
            recorder.unwrap_or_default().as_bytes(),
            path.strip_prefix(&self.camera.root).unwrap_or(path).as_os_str().as_bytes(),
            &stamp.size.to_le_bytes(),
            &stamp.modified_ns.to_le_bytes(),
            sample,
        ] {
            hasher.update(&(field.len() as u64).to_le_bytes()).update(field);
        }
        Blake3Hash(*hasher.finalize().as_bytes())
    }

    /// For a file that is to be deleted, `Finished` means that this attempt has proven it stored.
    async fn deliver(&self, file: Arc<Planned>) -> Outcome {
        let Self { station, camera, job } = self;
        let is_sealed = file.entry.evidence.is_some() && file.entry.camera == camera.name;
        if is_sealed {
            file.complete(job);
            if !file.is_to_delete {
                return Outcome::Finished;
            }
        }
        let is_spooled = station.spool.as_ref().is_some_and(|it| it.contains(file.key));
        let is_slow = station.link.limit() != Limit::Unlimited || !station.link.is_online();
        if is_spooled || (is_slow && !is_sealed && self.spool(&file).await) {
            file.complete(job);
            return Outcome::Spooled(file.key);
        }
        let Err(error) = self.seal(&file).await else {
            station.resolved(&camera.subject(&file.found.path));
            return Outcome::Finished;
        };
        let is_sealed = file.counted.lock().is_none();
        let is_of_cluster = error.problem() != problem::UNREADABLE && error.kind().is_retryable();
        if !is_sealed && (is_of_cluster || error.is_of_link()) && self.spool(&file).await {
            file.complete(job);
            return Outcome::Spooled(file.key);
        }
        file.advance(job, 0);
        match self.judge(&file.found, &error).await {
            Outcome::Waiting if is_sealed => Outcome::Undeleted,
            outcome => outcome,
        }
    }

    async fn seal(&self, file: &Planned) -> Result<(), StationError> {
        let Self { station, camera, job } = self;
        let mut entry = Entry { camera: camera.name.clone(), ..file.entry.clone() };
        let upload = entry.upload(file.key, Content::of(&file.found));
        let sealed = station.upload(&upload, job.priority, |it| file.advance(job, it)).await?;
        if entry.evidence.replace(sealed.evidence_id) != Some(sealed.evidence_id) {
            entry.is_read_back = false;
            station.board.count_seal(&entry);
        }
        station.remember(file.key, entry.clone()).await?;
        file.complete(job);
        if file.is_to_delete && station.config.read_back && !entry.is_read_back {
            station.read_back(sealed, job.priority).await?;
            station.remember(file.key, Entry { is_read_back: true, ..entry }).await?;
        }
        Ok(())
    }

    /// Returns whether the spool has taken the file.
    async fn spool(&self, file: &Arc<Planned>) -> bool {
        let Some(spool) = &self.station.spool else { return false };
        let _slot = spool.copies.take(self.job.priority, u64::MAX).await;
        let (spool, file, Self { station, camera, job }) =
            (spool.clone(), file.clone(), self.clone());
        blocking(move || {
            let entry = Entry { camera: camera.name.clone(), ..file.entry.clone() };
            let (content, advance) = (Content::of(&file.found), |it| file.advance(&job, it));
            let Err(error) = spool.add(file.key, &entry, &content, job.priority, advance) else {
                return true;
            };
            match error.kind() {
                io::ErrorKind::StorageFull => {
                    station.board.report(problem::SPOOL_FULL, "spool", error)
                }
                io::ErrorKind::AlreadyExists | io::ErrorKind::NotFound => {}
                _ => {
                    let detail = format!("cannot be copied to the spool: {error}");
                    station.board.report(
                        problem::UNREADABLE,
                        &camera.subject(&content.path),
                        detail,
                    );
                }
            }
            false
        })
        .await
    }

    /// Reports a failure, and decides how to go on.
    async fn judge(&self, found: &Found, error: &StationError) -> Outcome {
        if error.is_of_link() {
            return Outcome::Waiting;
        }
        let (subject, found, camera) =
            (self.camera.subject(&found.path), found.clone(), self.camera.clone());
        match blocking(move || (found.is_unchanged(), camera.is_docked())).await {
            (Ok(false), _) => Outcome::Changed,
            (Err(gone), is_docked) if gone.kind() == io::ErrorKind::NotFound || !is_docked => {
                self.camera.report_pulled(&self.station);
                Outcome::Changed
            }
            _ => {
                self.station.report(&subject, error);
                Outcome::Failed
            }
        }
    }
}
