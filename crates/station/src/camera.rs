//! Serves one camera or folder for as long as it is there: scans it, and works through its queue.

use std::{
    collections::{HashMap, VecDeque},
    mem,
    path::{Path, PathBuf},
    sync::Arc,
    time::{Duration, Instant},
};

use custos_core::{Timestamp, station::ProblemKind, text};
use parking_lot::Mutex;
use tokio::{
    task::JoinSet,
    time::{sleep, timeout},
};

use crate::{
    Station, Until, blocking,
    board::{Backlog, CameraState, CameraStatus},
    disks::Device,
    joined,
    link::BYTES_PER_SLOT,
    local::names::readable_path,
    now,
    profile::Profiles,
    scan::{Scan, Scanner},
    system::{self, Space},
    transfer::{Job, Outcome, Transfer},
    treatment::LeftOut,
};

const TICK: Duration = Duration::from_millis(250);
const SCAN_PAUSE_MIN: Duration = Duration::from_secs(1);
const SCAN_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The pause after a scan is this many times as long as the scan.
const SCAN_PAUSE_FACTOR: u32 = 50;
const RETRY_PAUSE_MIN: Duration = Duration::from_secs(5);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(600);

#[derive(Debug)]
pub(crate) enum Attachment {
    /// A folder that stays.
    Inbox,
    /// A folder that comes and goes with its camera.
    Folder,
    Disk(Device),
}

#[derive(Debug)]
pub(crate) struct Camera {
    pub(crate) name: String,
    pub(crate) root: PathBuf,
    pub(crate) attachment: Attachment,
    /// Applies to files whose names have none.
    pub(crate) recorder: Option<String>,
    pub(crate) profiles: Profiles,
    pub(crate) settle: Duration,
    pub(crate) trusts_settle: bool,
    pub(crate) deletes: bool,
}

impl Camera {
    /// Blocks.
    pub(crate) fn is_docked(&self) -> bool {
        match &self.attachment {
            Attachment::Inbox => true,
            Attachment::Folder => self.root.is_dir(),
            Attachment::Disk(device) => device.is_present(),
        }
    }

    /// Whether the agent has mounted it, so that no other program writes to it.
    pub(crate) fn is_private(&self) -> bool {
        cfg!(unix) && matches!(self.attachment, Attachment::Disk(_))
    }

    /// Returns the recorder, unless it is the name of a folder, which can differ at the next docking.
    pub(crate) fn lasting_recorder(&self) -> Option<&str> {
        let is_folder = matches!(self.attachment, Attachment::Folder);
        self.recorder.as_deref().filter(|it| !is_folder || *it != self.name)
    }

    /// Names a file in a report.
    pub(crate) fn subject(&self, path: &Path) -> String {
        format!("{}/{}", self.name, readable_path(path.strip_prefix(&self.root).unwrap_or(path)))
    }

    pub(crate) fn report_pulled(&self, station: &Station) {
        let detail = match self.attachment {
            Attachment::Inbox => "files have disappeared before they were finished",
            _ => "was removed before it was finished; dock it again",
        };
        station.board.report(ProblemKind::CameraPulled, &self.name, detail);
    }

    /// A card that was full has probably missed a recording. Blocks.
    fn check_space(&self, station: &Station) {
        let Some(Space { free, total }) = system::space(&self.root) else { return };
        if free < total / 50 && free < 1 << 30 {
            let detail = format!("had only {} free; recordings can be missing", text::size(free));
            station.board.report(ProblemKind::CardFull, &self.name, detail);
        }
    }
}

/// The work on one camera.
pub(crate) struct Session {
    station: Arc<Station>,
    camera: Arc<Camera>,
    scanner: Arc<Mutex<Scanner>>,
    /// The last scan, without its recordings.
    scan: Scan,
    next_scan: Instant,
    queue: VecDeque<Arc<Job>>,
    running: Vec<Arc<Job>>,
    tasks: JoinSet<(Arc<Job>, Outcome)>,
    deferred: Vec<(Arc<Job>, Outcome)>,
    retry_at: Instant,
    retry_pause: Duration,
    /// Counts only the finished recordings.
    finished: CameraStatus,
}

impl Session {
    pub(crate) fn new(station: Arc<Station>, camera: Arc<Camera>) -> Self {
        let scanner = Scanner::new(camera.clone());
        let finished = CameraStatus::new(&camera);
        for kind in [
            ProblemKind::CameraPulled,
            ProblemKind::CardReadOnly,
            ProblemKind::NotDeleted,
            ProblemKind::MountFailed,
        ] {
            station.board.resolve(kind, &camera.name);
        }
        station.board.show(&camera.root, finished.clone());
        Self {
            station,
            camera,
            scanner: Arc::new(Mutex::new(scanner)),
            scan: Scan::default(),
            next_scan: Instant::now(),
            queue: VecDeque::new(),
            running: Vec::new(),
            tasks: JoinSet::new(),
            deferred: Vec::new(),
            retry_at: Instant::now(),
            retry_pause: RETRY_PAUSE_MIN,
            finished,
        }
    }

    /// Serves a folder until it is removed.
    pub(crate) async fn serve(mut self, until: Until) {
        loop {
            self.work(until).await;
            if until == Until::Stopped && !self.is_docked().await {
                return self.undock();
            }
            self.show(self.state());
            if until == Until::Idle && !self.expects_more() {
                return;
            }
            sleep(self.next_scan.saturating_duration_since(Instant::now())).await;
            if !self.is_docked().await {
                return self.undock();
            }
        }
    }

    pub(crate) async fn is_docked(&self) -> bool {
        let camera = self.camera.clone();
        blocking(move || camera.is_docked()).await
    }

    pub(crate) fn undock(self) {
        if self.status(self.state()).waiting.files > 0 {
            self.camera.report_pulled(&self.station);
        }
        self.station.board.remove(&self.camera.root);
    }

    /// Works until a scan finds nothing that can be done now.
    pub(crate) async fn work(&mut self, until: Until) {
        let mut next_display = Instant::now();
        loop {
            let is_idle = self.running.is_empty() && self.queue.is_empty();
            if is_idle || Instant::now() >= self.next_scan {
                if until == Until::Stopped {
                    self.drop_outdated().await;
                    self.retry();
                }
                self.scan().await;
            }
            self.start_jobs();
            if self.running.is_empty() {
                return;
            }
            if Instant::now() >= next_display {
                self.show(CameraState::Working);
                next_display = Instant::now() + TICK;
            }
            if let Ok(Some(ended)) = timeout(TICK, self.tasks.join_next()).await {
                let (job, outcome) = joined(ended).await;
                self.end_job(job, outcome);
            }
        }
    }

    async fn scan(&mut self) {
        let (scanner, camera, station) =
            (self.scanner.clone(), self.camera.clone(), self.station.clone());
        let started = Instant::now();
        let scan = blocking(move || {
            camera.check_space(&station);
            let scan = scanner.lock().scan();
            scan.map_err(|it| camera.is_docked().then_some(it))
        });
        let mut scan = match scan.await {
            Ok(scan) => scan,
            Err(Some(error)) => {
                Scan { unreadable: vec![(self.camera.root.clone(), error)], ..Scan::default() }
            }
            Err(None) => {
                if self.scan.settling_files > 0 {
                    self.camera.report_pulled(&self.station);
                }
                self.deferred.extend(self.queue.drain(..).map(|it| (it, Outcome::Changed)));
                Scan::default()
            }
        };
        let pause = (started.elapsed() * SCAN_PAUSE_FACTOR).clamp(SCAN_PAUSE_MIN, SCAN_PAUSE_MAX);
        self.next_scan =
            Instant::now() + if scan.expects_more { pause.min(self.camera.settle) } else { pause };
        self.report_files(&scan);

        let ready = mem::take(&mut scan.ready);
        if let Some(stream) =
            ready.iter().map(|it| &it.files[0].stream).rfind(|it| it.recorder.is_some())
            && !self.finished.is_folder
        {
            self.finished.recorder = stream.recorder.as_deref().map(str::to_owned);
            self.finished.officer = stream.entered_officer().map(str::to_owned);
        }
        let first_seen = now();
        self.queue.extend(ready.into_iter().map(|it| Arc::new(Job::new(it, first_seen))));
        self.queue.make_contiguous().sort_by_key(|it| it.priority);
        self.scan = scan;
    }

    /// Reports the faults that a scan has found, and withdraws those of the last one that are gone.
    fn report_files(&self, new: &Scan) {
        let faults = |scan: &Scan| -> HashMap<_, _> {
            let fault = |kind, path, detail| ((kind, self.camera.subject(path)), detail);
            let overdue = scan
                .overdue
                .iter()
                .map(|(path, it)| fault(ProblemKind::FileGrowing, &**path, it.clone()));
            let unreadable = scan
                .unreadable
                .iter()
                .map(|(path, it)| fault(ProblemKind::Unreadable, &**path, it.to_string()));
            let left_out = scan
                .left_out
                .iter()
                .map(|(path, it)| fault(it.problem(), &**path, it.reason(scan.left_out.len())));
            let links = scan.links.iter().map(|path| {
                let detail = "is a link, so nothing behind it is uploaded";
                fault(ProblemKind::NotUnderstood, &**path, detail.to_owned())
            });
            overdue.chain(left_out).chain(unreadable).chain(links).collect()
        };
        let (board, new) = (&self.station.board, faults(new));
        for (kind, subject) in faults(&self.scan).into_keys().filter(|it| !new.contains_key(it)) {
            board.resolve(kind, &subject);
        }
        for ((kind, subject), detail) in new {
            board.report(kind, &subject, detail);
        }
    }

    /// A camera offers about twice as much as the slots take, so that cameras have turns. Ordinary
    /// recordings wait until the important files leave a slot free.
    fn has_room_for(&self, next: &Job) -> bool {
        let config = &self.station.config;
        let peers = self.running.iter().filter(|it| it.priority <= next.priority);
        let ahead = self.running.iter().filter(|it| it.priority < next.priority);
        let files: usize = peers.clone().map(|it| it.recording.files.len()).sum();
        (files < config.files_in_progress() || peers.clone().count() < 2)
            && peers.map(|it| it.backlog().bytes.min(BYTES_PER_SLOT)).sum::<u64>()
                < 2 * BYTES_PER_SLOT * config.jobs as u64
            && ahead.map(|it| it.backlog().files).sum::<u64>() < config.jobs as u64
    }

    fn start_jobs(&mut self) {
        while self.queue.front().is_some_and(|it| self.has_room_for(it))
            && let Some(job) = self.queue.pop_front()
        {
            let (station, camera) = (self.station.clone(), self.camera.clone());
            let transfer = Transfer { station, camera, job: job.clone() };
            self.running.push(job.clone());
            self.tasks.spawn(async move { (job, transfer.run().await) });
        }
    }

    fn end_job(&mut self, job: Arc<Job>, outcome: Outcome) {
        self.running.retain(|it| !Arc::ptr_eq(it, &job));
        if outcome == Outcome::Finished {
            self.scanner.lock().finish(&job.recording);
            self.finished.files += job.recording.files.len() as u64;
            self.finished.bytes += job.recording.bytes();
            return;
        }
        if matches!(outcome, Outcome::Failed | Outcome::Changed) && self.retry_at <= Instant::now()
        {
            self.retry_at = Instant::now() + self.retry_pause;
            self.retry_pause = (self.retry_pause * 2).min(RETRY_PAUSE_MAX);
        }
        self.deferred.push((job, outcome));
    }

    fn is_due(&self, outcome: Outcome) -> bool {
        let Station { link, spool, .. } = &*self.station;
        match outcome {
            Outcome::Spooled(key) if spool.as_ref().is_some_and(|it| it.contains(key)) => false,
            Outcome::Failed | Outcome::Changed => self.retry_at <= Instant::now(),
            Outcome::WithoutZone => link.is_online(),
            _ => link.check_open().is_ok(),
        }
    }

    /// Whether another attempt can achieve something now.
    pub(crate) fn has_work(&self) -> bool {
        self.deferred.iter().any(|(_, outcome)| self.is_due(*outcome))
    }

    /// Scans a drive that other programs can write to, if that is due. Returns whether there is news.
    pub(crate) async fn look_again(&mut self) -> bool {
        if self.camera.is_private() || Instant::now() < self.next_scan {
            return false;
        }
        let before = self.state();
        self.scan().await;
        self.state() != before || !self.queue.is_empty()
    }

    fn is_settling(&self) -> bool {
        self.scan.settling_files > 0 || self.expects_more()
    }

    /// Whether a single run should wait for files that are not complete yet.
    pub(crate) fn expects_more(&self) -> bool {
        self.scan.expects_more
    }

    /// Drops the deferred jobs whose files were replaced or removed, as when a card is swapped.
    async fn drop_outdated(&mut self) {
        let deferred = mem::take(&mut self.deferred);
        let (scanner, camera, station) =
            (self.scanner.clone(), self.camera.clone(), self.station.clone());
        let is_current = move |(job, _): &(Arc<Job>, Outcome)| {
            let mut files = job.recording.files.iter().map(|it| it.found.has_stamp());
            let Some(other) = files.find(|it| !matches!(it, Ok(true))) else { return true };
            if other.is_err() && job.backlog().files > 0 {
                camera.report_pulled(&station);
            }
            scanner.lock().release(&job.recording);
            false
        };
        self.deferred = blocking(move || deferred.into_iter().filter(is_current).collect()).await;
    }

    fn retry(&mut self) {
        for (job, outcome) in mem::take(&mut self.deferred) {
            match outcome {
                _ if !self.is_due(outcome) => self.deferred.push((job, outcome)),
                Outcome::Changed => self.scanner.lock().release(&job.recording),
                _ => {
                    job.restart();
                    self.queue.push_back(job);
                }
            }
        }
    }

    /// Returns the state while nothing runs.
    pub(crate) fn state(&self) -> CameraState {
        let of_job = |(_, outcome): &(_, Outcome)| match outcome {
            Outcome::Finished => CameraState::Finished,
            Outcome::Undeleted | Outcome::Spooled(_) => CameraState::Copied,
            Outcome::Waiting | Outcome::WithoutZone => CameraState::Waiting,
            Outcome::Changed => CameraState::Working,
            Outcome::Failed => CameraState::Failed,
        };
        let of_left_out = |(_, why): &(_, LeftOut)| match why {
            LeftOut::Empty if self.finished.is_folder => CameraState::Waiting,
            LeftOut::Empty => CameraState::Finished,
            LeftOut::Hidden(_) => CameraState::Failed,
        };
        let states = self.deferred.iter().map(of_job);
        let states = states
            .chain(self.is_settling().then_some(CameraState::Working))
            .chain(self.scan.left_out.iter().map(of_left_out))
            .chain((!self.scan.unreadable.is_empty()).then_some(CameraState::Failed));
        states.max().unwrap_or(CameraState::Finished)
    }

    fn status(&self, state: CameraState) -> CameraStatus {
        let Scan { settling_files, settling_bytes, settling_for, .. } = self.scan;
        let since = Timestamp::from_millis(now().as_millis() - settling_for.as_millis() as i64);
        let waiting = Backlog::new(settling_files, settling_bytes, since);
        let mut status = CameraStatus { state, waiting, ..self.finished.clone() };
        status.files += settling_files;
        status.bytes += settling_bytes;
        let deferred = self.deferred.iter().map(|(job, _)| job);
        for job in self.queue.iter().chain(&self.running).chain(deferred) {
            status.files += job.recording.files.len() as u64;
            status.bytes += job.recording.bytes();
            status.waiting = status.waiting + job.backlog();
        }
        status.safe_to_remove = state <= CameraState::Copied;
        status
    }

    pub(crate) fn show(&mut self, state: CameraState) {
        if state == CameraState::Finished {
            self.retry_pause = RETRY_PAUSE_MIN;
        }
        self.station.board.show(&self.camera.root, self.status(state));
    }
}
