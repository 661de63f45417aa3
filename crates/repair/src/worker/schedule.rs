//! The tasks of a disk, and which of them runs next.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use custos_core::{
    ClusterMap, DiskId, Epoch, EvidenceId, PlacementGroupId, ShardKey, ShardSlot,
    repair::{DiskRepairReport, MoveId, RepairCounts},
};
use tokio::time::{Duration, Instant};

use crate::{RepairError, situation::margin};

/// Pause before a task runs again. It doubles while the task does not succeed.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// A task that has skipped something pauses this many times as long as it has run.
const REPEAT_FACTOR: u32 = 4;
/// Interval at which the chunks of open uploads are completed.
const UPLOADS_INTERVAL: Duration = Duration::from_secs(300);
/// The first time is earlier, because a disk has missed writes while its node was down.
const UPLOADS_AFTER_START: Duration = Duration::from_secs(60);

/// Among tasks with the same margin, the first one runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Task {
    /// Restores the shards that the ledger records as damaged.
    Damage,
    /// Restores the shards of evidence that the ledger records as incomplete.
    Complete(PlacementGroupId),
    /// Restores missing shards of open uploads.
    Uploads(PlacementGroupId),
    /// Finds the placement groups of other disks of which this disk has shards.
    Search,
    /// Deletes shards that belong elsewhere. With `own_slot`, also examines those of this disk.
    Clean {
        group: PlacementGroupId,
        own_slot: bool,
    },
    Receive(MoveId),
    /// Restores missing shards of all items.
    Check(PlacementGroupId),
    /// Checks and cleans all placement groups of the disk.
    Audit,
}

impl fmt::Display for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, group) = match self {
            Self::Damage => return f.write_str("restoring damaged shards"),
            Self::Search | Self::Audit => return f.write_str("listing the disk"),
            Self::Receive(id) => ("receiving", &id.placement_group),
            Self::Clean { group, .. } => ("cleaning up", group),
            Self::Complete(id) | Self::Uploads(id) | Self::Check(id) => ("completing", id),
        };
        write!(f, "{verb} placement group {group}")
    }
}

/// Position of a task.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Cursor {
    /// The last item that is done.
    pub(super) item: Option<EvidenceId>,
    /// An item that is done up to this chunk.
    pub(super) partial: Option<(EvidenceId, u32)>,
    /// Some of the chunks of `partial` could not be rebuilt.
    pub(super) is_partial_unreadable: bool,
    /// The last shard that is done.
    pub(super) key: Option<ShardKey>,
    /// Bytes of the shards that are done.
    pub(super) bytes: u64,
    /// Something was skipped, so the task must run again later.
    pub(super) has_skipped: bool,
}

/// The result of a step.
pub(super) enum Progress {
    Continue(Cursor),
    RepeatLater,
    Done,
}

impl Cursor {
    pub(super) fn progress(self, has_more: bool) -> Progress {
        match (has_more, self.has_skipped) {
            (true, _) => Progress::Continue(self),
            (false, true) => Progress::RepeatLater,
            (false, false) => Progress::Done,
        }
    }
}

#[derive(Default)]
struct TaskState {
    cursor: Cursor,
    not_before: Option<Instant>,
    pause: Duration,
    /// Duration of the steps up to the cursor.
    busy: Duration,
    /// Time of the first failure in a row, and the last error.
    failure: Option<(Instant, String)>,
}

pub(super) struct Schedule {
    disk: DiskId,
    tasks: BTreeMap<Task, TaskState>,
    /// The slots of the disk in the last cluster map, and whether each was assigned to it.
    held: BTreeSet<(PlacementGroupId, ShardSlot, bool)>,
    /// The moves to the disk in that map that are not copied yet.
    incoming: Vec<MoveId>,
    /// The epoch of that map. Only a new map is searched, because it grows with the cluster.
    epoch: Option<Epoch>,
    search_interval: Duration,
    next_search: Instant,
    next_uploads: Instant,
}

impl Schedule {
    pub(super) fn new(disk: DiskId, search_interval: Duration) -> Self {
        let (next_search, next_uploads) = (Instant::now(), Instant::now() + UPLOADS_AFTER_START);
        Self {
            disk,
            tasks: BTreeMap::new(),
            held: BTreeSet::new(),
            incoming: Vec::new(),
            epoch: None,
            search_interval,
            next_search,
            next_uploads,
        }
    }

    pub(super) fn request(&mut self, task: Task) {
        self.tasks.entry(task).or_default();
    }

    pub(super) fn has(&self, task: Task) -> bool {
        self.tasks.contains_key(&task)
    }

    /// Returns the most urgent task that can run, with its margin and position.
    pub(super) fn next(
        &mut self,
        map: &ClusterMap,
        counts: &RepairCounts,
    ) -> Option<(Task, usize, Cursor)> {
        let now = Instant::now();
        if self.epoch.replace(map.epoch) != Some(map.epoch) {
            self.follow_slots(map);
        }
        let recorded = self.recorded_tasks(map, counts);
        self.tasks.retain(|task, _| !is_recorded(*task) || recorded.contains_key(task));
        recorded.keys().for_each(|task| self.request(*task));
        if self.next_uploads <= now {
            self.next_uploads = now + UPLOADS_INTERVAL;
            for (group, ..) in &self.held {
                self.tasks.entry(Task::Uploads(*group)).or_default();
            }
        }
        if self.next_search <= now {
            self.next_search = now + self.search_interval;
            self.request(Task::Search);
        }
        let ready = self.tasks.iter().filter(|(_, it)| it.not_before.is_none_or(|at| at <= now));
        let ready =
            ready.map(|(task, it)| (*task, *recorded.get(task).unwrap_or(&usize::MAX), it.cursor));
        ready.min_by_key(|(_, margin, _)| *margin).filter(|_| !map.repair.settings.paused)
    }

    /// Returns the tasks that follow from the ledger, with their margins. `map` is that of the last
    /// call of [`next`](Self::next).
    pub(super) fn recorded_tasks(
        &self,
        map: &ClusterMap,
        counts: &RepairCounts,
    ) -> BTreeMap<Task, usize> {
        let mut tasks = BTreeMap::new();
        if counts.damaged_shards > 0 {
            tasks.insert(Task::Damage, 1);
        }
        for id in &self.incoming {
            if let Some(group) = map.placement_group(id.placement_group) {
                tasks.insert(Task::Receive(*id), margin(map, counts, group));
            }
        }
        for it in &counts.incomplete {
            if let Some(group) = map.placement_group(it.placement_group)
                && let Some(slot) = group.slot_on(self.disk)
                && it.slots.contains(slot)
                && group.move_of(slot).is_none()
            {
                // A fallback disk can have failed, so this has the full rate.
                let margin = margin(map, counts, group).min(group.profile.parity());
                tasks.insert(Task::Complete(it.placement_group), margin);
            }
        }
        tasks
    }

    /// Requests the tasks for slots that the disk has gained or lost.
    fn follow_slots(&mut self, map: &ClusterMap) {
        let incoming = map.moves().filter(|(_, it)| it.to == self.disk && !it.copied);
        self.incoming = incoming.map(|(group, it)| it.id(group.placement_group_id)).collect();
        let held = map.placement_groups.iter().filter_map(|group| {
            let slot = group.slot_on(self.disk)?;
            Some((group.placement_group_id, slot, group.disk(slot) == Some(self.disk)))
        });
        let held: BTreeSet<_> = held.collect();
        let before = std::mem::take(&mut self.held);
        for &(group, slot, _) in before.difference(&held) {
            self.tasks.insert(Task::Clean { group, own_slot: false }, TaskState::default());
            if held.contains(&(group, slot, true)) {
                // Open uploads have written to the old disk until now.
                self.request(Task::Check(group));
            }
        }
        self.held = held;
    }

    pub(super) fn record(
        &mut self,
        task: Task,
        result: Result<Progress, RepairError>,
        took: Duration,
    ) {
        let now = Instant::now();
        let Some(mut state) = self.tasks.remove(&task) else { return };
        let since = state.failure.take().map_or(now, |(since, _)| since);
        state.busy += took;
        let longer = (2 * state.pause).clamp(PAUSE_MIN, PAUSE_MAX);
        match result {
            Ok(Progress::Continue(cursor)) => {
                self.tasks.insert(task, TaskState { cursor, ..state });
                return;
            }
            Ok(Progress::Done) if !is_recorded(task) => return,
            // The cached state of the ledger still has the task for a moment.
            Ok(Progress::Done) => {
                state = TaskState { pause: 2 * PAUSE_MIN, ..TaskState::default() }
            }
            Ok(Progress::RepeatLater) => {
                state = TaskState {
                    pause: longer.max(REPEAT_FACTOR * state.busy),
                    ..TaskState::default()
                }
            }
            Err(error) => {
                (state.pause, state.failure) = (longer, Some((since, format!("{task}: {error}"))))
            }
        }
        self.tasks.insert(task, TaskState { not_before: Some(now + state.pause), ..state });
    }

    /// Returns the part of the report that is about tasks.
    pub(super) fn report(&self) -> DiskRepairReport {
        let received = self.tasks.iter().filter(|(task, _)| matches!(task, Task::Receive(_)));
        let failure = self.tasks.values().filter_map(|it| it.failure.as_ref()).min();
        DiskRepairReport {
            received_bytes: received.map(|(_, it)| it.cursor.bytes).sum(),
            error: failure.map(|(_, error)| error.clone()),
            failing_seconds: failure.map_or(0, |(since, _)| since.elapsed().as_secs()),
            ..DiskRepairReport::default()
        }
    }
}

/// Returns whether a task exists as long as the ledger records its cause.
fn is_recorded(task: Task) -> bool {
    matches!(task, Task::Damage | Task::Complete(_) | Task::Receive(_))
}
