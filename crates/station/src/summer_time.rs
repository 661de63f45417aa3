//! Finds the offset from UTC that a camera's clock had, also in the hour that occurs twice.
//!
//! Only the other files of the camera can tell the two hours apart. A file starts where the one before
//! it ends, and a higher number of the counter is not from an earlier time.

use jiff::{
    civil::DateTime,
    tz::{AmbiguousOffset, Offset, TimeZone},
};

use crate::recordings::{Member, Part, TOLERANCE_MS, UNKNOWN_DURATION_MS_MAX};

/// Files are compared with those that start at most this much earlier or later.
const NEAR_MS: i128 = 3 * 3_600_000;
/// Each pair of them is compared. With more files, the hour stays undecided.
const NEAR_FILES_MAX: usize = 2000;
/// A recording can begin with what the camera has buffered before the button was pressed.
const BUFFER_MS_MAX: i128 = 120_000;
/// At a larger step, the counter has probably started again.
const COUNTER_STEP_MAX: u32 = 100;

/// How the time in a name relates to UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Clock {
    /// No zone is configured. Those of the cluster have no summer time.
    Unzoned,
    Known(Offset),
    /// The time occurs twice, with these offsets. The first is assumed.
    Undecided([Offset; 2]),
    /// The zone skips the time, so the camera has kept the earlier offset.
    Skipped(Offset),
    /// The recording runs on through a change, as if there were none.
    Unchanged(Offset),
}

impl Clock {
    pub(crate) fn new(zone: &TimeZone, time: DateTime) -> Self {
        match zone.to_ambiguous_timestamp(time).offset() {
            AmbiguousOffset::Unambiguous { offset } => Self::Known(offset),
            AmbiguousOffset::Fold { before, after } => Self::Undecided([before, after]),
            AmbiguousOffset::Gap { before, .. } => Self::Skipped(before),
        }
    }

    /// Returns the possible offsets, first the one that gives the earlier moment.
    fn offsets(&self) -> &[Offset] {
        match self {
            Self::Unzoned => &[],
            Self::Undecided(both) => both,
            Self::Known(it) | Self::Skipped(it) | Self::Unchanged(it) => std::slice::from_ref(it),
        }
    }

    pub(crate) fn offset(self) -> Option<Offset> {
        self.offsets().first().copied()
    }

    pub(crate) fn is_undecided(self) -> bool {
        matches!(self, Self::Undecided(_))
    }

    pub(crate) fn fault(self) -> Option<&'static str> {
        match self {
            Self::Unzoned | Self::Known(_) => None,
            Self::Undecided(_) => {
                Some("has a time that occurs twice when summer time ends; the first is assumed")
            }
            Self::Skipped(_) | Self::Unchanged(_) => {
                Some("is from a clock that has not followed the start or end of summer time")
            }
        }
    }

    fn settle(&mut self, offset: Offset) {
        if self.is_undecided() {
            *self = Self::Known(offset);
        }
    }
}

/// Returns the milliseconds since 1970.
pub(crate) fn moment(time: DateTime, offset: Offset) -> i128 {
    let epoch = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
    time.duration_since(epoch).as_millis() - i128::from(offset.seconds()) * 1000
}

fn start(file: &Member, offset: Offset) -> i128 {
    file.start.map_or(0, |it| moment(it, offset))
}

/// Decides the hour of each file for which the others leave only one possibility.
pub(crate) fn decide<'a>(files: impl Iterator<Item = &'a mut Member>) {
    let files = files.filter(|it| it.clock != Clock::Unzoned && it.part == Part::Single);
    let mut files = Vec::from_iter(files);
    if !files.iter().any(|it| it.clock.is_undecided()) {
        return;
    }
    files.sort_by(|a, b| (a.stream.counted(), a.start).cmp(&(b.stream.counted(), b.start)));
    for mut rest in files.chunk_by_mut(|a, b| a.stream.counted() == b.stream.counted()) {
        while let Some(first) = rest.iter().find(|it| it.clock.is_undecided()) {
            let middle = start(first, Offset::UTC);
            let [from, until] = [middle - NEAR_MS, middle + NEAR_MS]
                .map(|limit| rest.partition_point(|it| start(it, Offset::UTC) < limit));
            let (earlier, later) = std::mem::take(&mut rest).split_at_mut(until);
            if until - from <= NEAR_FILES_MAX {
                decide_night(&mut earlier[from..]);
            }
            rest = later;
        }
    }
}

fn decide_night(files: &mut [&mut Member]) {
    files.sort_by_key(|it| it.counter);
    let chains = chains(files);
    follow_seams(files, &chains);
    // Numbers that repeat are counted within each recording, and say nothing about the order.
    if files.windows(2).all(|it| it[0].counter.is_none() || it[0].counter != it[1].counter) {
        let runs = files.chunk_by_mut(|a, b| {
            a.counter.zip(b.counter).is_some_and(|(a, b)| b - a <= COUNTER_STEP_MAX)
        });
        runs.for_each(follow_counter);
        follow_seams(files, &chains);
    }
}

/// Returns the pairs of offsets with which `next` starts at the end of `file`.
fn seams(file: &Member, next: &Member) -> Vec<[Offset; 2]> {
    let fits = |[own, other]: &[Offset; 2]| {
        let distance = start(next, *other) - start(file, *own);
        distance > 0
            && match file.found.duration_ms {
                Some(duration) => (distance - i128::from(duration)).abs() <= TOLERANCE_MS,
                None => file.counter.is_some() && distance <= UNKNOWN_DURATION_MS_MAX,
            }
    };
    let offsets = file.clock.offsets().iter();
    let pairs = offsets.flat_map(|own| next.clock.offsets().iter().map(move |it| [*own, *it]));
    pairs.filter(fits).collect()
}

/// Returns the positions of files of which each can continue only the one before it. `files` are in the
/// order of their counter.
fn chains(files: &[&mut Member]) -> Vec<Vec<usize>> {
    let (mut successors, mut predecessors) = (Vec::new(), vec![0_usize; files.len()]);
    for (at, file) in files.iter().enumerate() {
        // A photo also advances the counter.
        let photos = files[at + 1..].iter().take_while(|it| it.stream != file.stream).count();
        let is_counted = |next: &Member| {
            file.counter.zip(next.counter).is_none_or(|(own, next)| {
                (own + 1..=own + 1 + photos as u32).contains(&next)
                    || (own % 1000 == 999 && next <= 1)
            })
        };
        let follows = |next: &Member| {
            is_counted(next) && next.stream == file.stream && !seams(file, next).is_empty()
        };
        let others = (0..files.len()).filter(|it| *it != at && file.found.kind.is_audio_visual());
        let found = Vec::from_iter(others.filter(|it| follows(files[*it])));
        found.iter().for_each(|it| predecessors[*it] += 1);
        successors.push(found.first().copied().filter(|_| found.len() == 1));
    }
    let next = |at: &usize| successors[*at].filter(|it| predecessors[*it] == 1);
    let mut is_first = vec![true; files.len()];
    (0..files.len()).filter_map(|it| next(&it)).for_each(|it| is_first[it] = false);
    let firsts = (0..files.len()).filter(|it| is_first[*it]);
    firsts.map(|it| std::iter::successors(Some(it), next).collect()).collect()
}

/// Goes forwards first, so that the start of a recording decides if its clock has missed the change.
fn follow_seams(files: &mut [&mut Member], chains: &[Vec<usize>]) {
    for pair in chains.iter().flat_map(|it| it.windows(2).chain(it.windows(2).rev())) {
        if let [[own, other]] = seams(files[pair[0]], files[pair[1]])[..] {
            files[pair[0]].clock.settle(own);
            files[pair[1]].clock.settle(other);
        }
    }
}

/// Compares the earliest and the latest times that keep the files in their order.
fn follow_counter(files: &mut [&mut Member]) {
    let (mut earliest, mut limit) = (Vec::new(), i128::MIN);
    for file in files.iter() {
        let offset = file.clock.offsets().iter().find(|it| start(file, **it) >= limit);
        // The counter contradicts the times.
        let Some(&offset) = offset else { return };
        earliest.push(offset);
        limit = start(file, offset) - BUFFER_MS_MAX;
    }
    limit = i128::MAX;
    for (file, earliest) in files.iter_mut().zip(earliest).rev() {
        let latest = file.clock.offsets().iter().rfind(|it| start(file, **it) <= limit);
        let latest = latest.copied().unwrap_or(earliest);
        limit = start(file, latest) + BUFFER_MS_MAX;
        if latest == earliest {
            file.clock.settle(latest);
        }
    }
}
