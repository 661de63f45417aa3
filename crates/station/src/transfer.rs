//! Takes one recording from its camera: describes its files, seals or spools them, and wipes them.

use std::{
    collections::HashSet,
    io,
    sync::{Arc, OnceLock},
};

use custos_core::{Blake3Hash, EvidenceId, Timestamp, station::ProblemKind};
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
    seal::Sealed,
    spool::Place,
    treatment::Hidden,
    wipe::{self, Proven},
    zones,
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
    /// What was read back at this docking. A long recording can need several attempts on a slow link.
    read_back: Mutex<HashSet<EvidenceId>>,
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
        let progress = Mutex::new(Progress { files, bytes, first_seen });
        Self { recording, priority, progress, read_back: Mutex::default() }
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
    /// Is set when this attempt has done all that must precede the deletion.
    proof: OnceLock<Sealed>,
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
        let proven = |it: &Arc<Planned>| {
            Some(Proven { key: it.key, found: it.found.clone(), sealed: *it.proof.get()? })
        };
        let doomed: Vec<_> = files.iter().filter_map(proven).collect();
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
                Entry { plan, first_seen, camera, evidence: None, copy_of: None }
            });
            if is_new {
                station.journal.set(key, Some(&entry))?;
                has_new = true;
            }
            if entry.evidence.is_none() {
                job.progress.lock().first_seen = first_seen.min(entry.first_seen);
                let name = &entry.plan.file_name;
                if let Some(fault) = entry.plan.clock_fault(file, now()) {
                    let detail = format!("{name} {fault}; check the camera's clock and its zone");
                    station.board.report(ProblemKind::ClockWrong, &camera.name, detail);
                }
                if Hidden::of(&camera.root, &file.found.path).is_some() {
                    let detail =
                        format!("{name} has a hidden or temporary name, and is uploaded as it is");
                    station.board.report(ProblemKind::FootageHidden, &camera.name, detail);
                }
                let is_unknown = file.profile.is_none() && file.part == Part::Single;
                if is_unknown && file.found.kind.is_audio_visual() && camera.profiles.has_patterns()
                {
                    let detail =
                        format!("{name} fits no profile, so nothing is read from its name");
                    station.board.report(ProblemKind::NotUnderstood, &camera.name, detail);
                }
                if file.found.kind.is_audio_visual() {
                    station.board.compare_name(&camera.name, name, file.found.sample);
                }
            }
            let is_to_delete = wipe::is_to_delete(station, camera, file);
            let (found, counted) = (file.found.clone(), Mutex::new(Some(0)));
            files.push(Arc::new(Planned {
                found,
                key,
                entry,
                is_to_delete,
                proof: OnceLock::new(),
                counted,
            }));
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
            path.strip_prefix(&self.camera.root).unwrap_or(path).as_os_str().as_encoded_bytes(),
            &stamp.size.to_le_bytes(),
            &stamp.modified_ns.to_le_bytes(),
            sample,
        ] {
            hasher.update(&(field.len() as u64).to_le_bytes()).update(field);
        }
        Blake3Hash(*hasher.finalize().as_bytes())
    }

    /// A camera can leave after `Finished`, `Undeleted` and `Spooled`. Each means that this attempt has
    /// read the whole file, and has found those bytes on the disks of the cluster or in the spool.
    async fn deliver(&self, file: Arc<Planned>) -> Outcome {
        let Self { station, camera, job } = self;
        let spooled = |key| {
            file.complete(job);
            Outcome::Spooled(key)
        };
        let place = match self.place_in_spool(&file).await {
            Ok(Place::Copied(key)) => return spooled(key),
            Ok(Place::Free(key)) => key,
            Err(error) => return self.judge(&file.found, &error).await,
        };
        let is_slow = station.link.limit() != Limit::Unlimited || !station.link.is_online();
        if is_slow && file.entry.evidence.is_none() && self.spool(&file, place).await {
            return spooled(place);
        }
        let Err(error) = self.seal(&file).await else {
            station.resolved(&camera.subject(&file.found.path));
            return Outcome::Finished;
        };
        let is_sealed = file.counted.lock().is_none();
        let is_of_cluster =
            error.problem() != ProblemKind::Unreadable && error.kind().is_retryable();
        if !is_sealed && (is_of_cluster || error.is_of_link()) && self.spool(&file, place).await {
            return spooled(place);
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
        if entry.evidence.is_none() {
            station.link.check_open()?;
        }
        let upload = entry.upload(file.key, Content::of(&file.found));
        if !file.is_to_delete && station.was_destroyed(entry.evidence, &upload.content).await? {
            file.complete(job);
            return Ok(());
        }
        let sealed = station.upload(&upload, job.priority, |it| file.advance(job, it)).await?;
        if entry.evidence.replace(sealed.evidence_id) != Some(sealed.evidence_id) {
            station.board.count_seal(&entry);
        }
        if entry != file.entry {
            station.remember(file.key, entry).await?;
        }
        file.complete(job);
        if file.is_to_delete {
            if !job.read_back.lock().contains(&sealed.evidence_id) {
                station.read_back(sealed, job.priority).await?;
                job.read_back.lock().insert(sealed.evidence_id);
            }
            file.proof.get_or_init(|| sealed);
        }
        Ok(())
    }

    async fn place_in_spool(&self, file: &Planned) -> Result<Place, StationError> {
        let spool = self.station.spool.as_ref().filter(|it| it.contains(file.key));
        let Some(spool) = spool else { return Ok(Place::Free(file.key)) };
        let _slot = spool.copies.take(self.job.priority, u64::MAX).await;
        let (spool, key, content) = (spool.clone(), file.key, Content::of(&file.found));
        blocking(move || spool.find(key, &content))
            .await
            .map_err(StationError::file(&file.found.path))
    }

    /// Returns whether the spool has taken the file.
    async fn spool(&self, file: &Arc<Planned>, place: FileKey) -> bool {
        let Some(spool) = &self.station.spool else { return false };
        let _slot = spool.copies.take(self.job.priority, u64::MAX).await;
        let (spool, file, Self { station, camera, job }) =
            (spool.clone(), file.clone(), self.clone());
        blocking(move || {
            let copy_of = Some(file.key).filter(|it| *it != place);
            let entry = Entry { camera: camera.name.clone(), copy_of, ..file.entry.clone() };
            let (content, advance) = (Content::of(&file.found), |it| file.advance(&job, it));
            let Err(error) = spool.add(place, &entry, &content, job.priority, advance) else {
                return true;
            };
            match error.kind() {
                io::ErrorKind::StorageFull => {
                    station.board.report(ProblemKind::SpoolFull, "spool", error)
                }
                io::ErrorKind::AlreadyExists | io::ErrorKind::NotFound => {}
                _ => {
                    let detail = format!("cannot be copied to the spool: {error}");
                    station.board.report(
                        ProblemKind::Unreadable,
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
