//! What the agent has to tell: the source of the status page, the health reports and the log.

use std::{
    collections::{BTreeMap, HashMap},
    iter::Sum,
    ops::Add,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use custos_core::{
    Timestamp,
    station::{ProblemKind, StationProblem},
};
use parking_lot::Mutex;
use serde::Serialize;
use tracing::{info, warn};

use crate::{
    camera::{Attachment, Camera},
    journal::Entry,
    now,
};

pub(crate) const PROBLEMS_OF_KIND_MAX: usize = 100;
/// A problem that is neither resolved nor reported again is shown for this long.
const PROBLEM_LIFETIME: Duration = Duration::from_secs(86_400);
/// Most recent file names that are compared between cameras.
const NAMES_MAX: usize = 10_000;

/// Files that are not sealed.
#[derive(Debug, Clone, Copy, Default, Serialize)]
pub(crate) struct Backlog {
    pub(crate) files: u64,
    pub(crate) bytes: u64,
    pub(crate) since: Option<Timestamp>,
}

impl Backlog {
    pub(crate) fn new(files: u64, bytes: u64, since: Timestamp) -> Self {
        Self { files, bytes, since: (files > 0).then_some(since) }
    }
}

impl Add for Backlog {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        let since = self.since.into_iter().chain(other.since).min();
        Self { files: self.files + other.files, bytes: self.bytes + other.bytes, since }
    }
}

impl Sum for Backlog {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), Add::add)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum CameraState {
    Finished,
    /// All files are sealed or in the spool, but the camera is not wiped yet.
    Copied,
    Waiting,
    Working,
    Failed,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct CameraStatus {
    pub(crate) name: String,
    pub(crate) recorder: Option<String>,
    pub(crate) officer: Option<String>,
    pub(crate) is_folder: bool,
    pub(crate) state: CameraState,
    pub(crate) safe_to_remove: bool,
    /// All that was found since it was docked.
    pub(crate) files: u64,
    pub(crate) bytes: u64,
    /// The part that is only on the camera.
    pub(crate) waiting: Backlog,
}

impl CameraStatus {
    pub(crate) fn new(camera: &Camera) -> Self {
        Self {
            name: camera.name.clone(),
            recorder: camera.recorder.clone(),
            officer: None,
            is_folder: matches!(camera.attachment, Attachment::Inbox),
            state: CameraState::Working,
            safe_to_remove: false,
            files: 0,
            bytes: 0,
            waiting: Backlog::default(),
        }
    }
}

/// The board at one moment.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct Snapshot {
    /// Files since the start of the agent.
    pub(crate) sealed: u64,
    pub(crate) deleted: u64,
    pub(crate) cameras: Vec<CameraStatus>,
    pub(crate) problems: Vec<StationProblem>,
    /// What the cluster has added to the last health report.
    pub(crate) cluster_problems: Vec<StationProblem>,
}

#[derive(Debug, Default)]
pub(crate) struct Board(Mutex<Notes>);

#[derive(Debug, Default)]
struct Notes {
    /// Without cameras and problems.
    general: Snapshot,
    cameras: BTreeMap<PathBuf, CameraStatus>,
    /// By kind and subject, with the time of the last report.
    problems: BTreeMap<ProblemKind, BTreeMap<String, (StationProblem, Instant)>>,
    names: HashMap<String, (String, [u8; 16])>,
}

impl Board {
    pub(crate) fn show(&self, root: &Path, status: CameraStatus) {
        let (camera, is_safe) = (status.name.clone(), status.safe_to_remove && !status.is_folder);
        let before = self.0.lock().cameras.insert(root.to_owned(), status);
        match before {
            None => info!(camera, "found"),
            Some(before) if is_safe && !before.safe_to_remove => info!(camera, "safe to remove"),
            Some(_) => {}
        }
    }

    pub(crate) fn remove(&self, root: &Path) {
        let removed = self.0.lock().cameras.remove(root);
        info!(camera = removed.map(|it| it.name), "removed");
    }

    pub(crate) fn count_seal(&self, Entry { camera, plan, evidence, .. }: &Entry) {
        self.0.lock().general.sealed += 1;
        info!(
            camera,
            file = plan.file_name,
            evidence = evidence.map(tracing::field::display),
            "sealed"
        );
    }

    pub(crate) fn count_deletion(&self, file: &str) {
        self.0.lock().general.deleted += 1;
        info!(file, "deleted");
    }

    pub(crate) fn report(&self, kind: ProblemKind, subject: &str, detail: impl ToString) {
        let (detail, mut notes) = (detail.to_string(), self.0.lock());
        let of_kind = notes.problems.entry(kind.clone()).or_default();
        if let Some((known, reported)) = of_kind.get_mut(subject) {
            (known.detail, *reported) = (detail, Instant::now());
        } else if of_kind.len() < PROBLEMS_OF_KIND_MAX {
            let problem = StationProblem::new(kind.clone(), subject, &detail, Some(now()));
            of_kind.insert(subject.to_owned(), (problem, Instant::now()));
            drop(notes);
            warn!("{kind}: {subject}: {detail}");
        }
    }

    pub(crate) fn resolve(&self, kind: ProblemKind, subject: &str) {
        if let Some(of_kind) = self.0.lock().problems.get_mut(&kind) {
            of_kind.remove(subject);
        }
    }

    pub(crate) fn resolve_all(&self, subject: &str) {
        for of_kind in self.0.lock().problems.values_mut() {
            of_kind.remove(subject);
        }
    }

    /// Reports a camera that names a file as another camera has named other content.
    pub(crate) fn compare_name(&self, camera: &str, name: &str, sample: [u8; 16]) {
        let mut notes = self.0.lock();
        if notes.names.len() == NAMES_MAX {
            notes.names.clear();
        }
        let earlier = notes.names.insert(name.to_owned(), (camera.to_owned(), sample));
        drop(notes);
        if let Some((other, _)) = earlier.filter(|it| it.0 != camera && it.1 != sample) {
            let detail =
                format!("{other} has another file with the name {name}; both are uploaded");
            self.report(ProblemKind::NameCollision, camera, detail);
        }
    }

    pub(crate) fn note_answer(&self, problems: Vec<StationProblem>) {
        let general = &mut self.0.lock().general;
        let known = |new: &StationProblem| {
            general.cluster_problems.iter().any(|it| it.subject == new.subject)
        };
        for new in problems.iter().filter(|it| !known(it)) {
            warn!("{}: {}: {}", new.kind, new.subject, new.detail);
        }
        general.cluster_problems = problems;
    }

    pub(crate) fn snapshot(&self) -> Snapshot {
        let (mut notes, mut ranked) = (self.0.lock(), Vec::new());
        for of_kind in notes.problems.values_mut() {
            of_kind.retain(|_, (_, reported)| reported.elapsed() < PROBLEM_LIFETIME);
            ranked.extend(of_kind.values().map(|(it, _)| it.clone()).enumerate());
        }
        // The kinds take turns, so that a shortened list has each of them.
        ranked.sort_by_key(|(rank, it)| (*rank, it.kind != ProblemKind::WrongReceipt));
        Snapshot {
            cameras: notes.cameras.values().cloned().collect(),
            problems: ranked.into_iter().map(|(_, it)| it).collect(),
            ..notes.general.clone()
        }
    }
}
