//! The time of a transport or program stream whose clock can restart.
//!
//! A stream consists of *runs* with a steady clock, which play one after the other. The first frame
//! is shown at time 0. A [`Follower`] sees every restart. A search does not read the whole file: it
//! reads the clock at evenly spread places, and halves an interval if its time is negative or does not
//! fit its size.

use std::collections::BTreeMap;

use crate::fields::duration_ms;
use crate::reader::{BLOCK, Reader, Span};

pub(crate) const TICKS_PER_SECOND: u32 = 90_000;
pub(crate) const TICKS_WRAP: u64 = 1 << 33;
/// Most blocks searched at each end for a table, a parameter set or a time.
pub(crate) const SEARCH_BLOCKS_MAX: u64 = 64;
const SECOND: i64 = TICKS_PER_SECOND as i64;
/// The number of places at which the clock is read: during an upload, during the upload of a file
/// with a restart, and for playback. Twice as many reads can go to intervals that do not fit.
const PLACES: [u64; 3] = [8, 32, 128];
/// A shorter step forward is a gap in the recording, as it is for ffmpeg.
const GAP_MAX: i64 = 10 * SECOND;
/// A shorter step back is the reordering of frames that state no decoding time.
const SETBACK_MAX: i64 = SECOND / 2;
/// Bit rates vary, so a smaller factor between time and size means nothing.
const MISFIT_MIN: f64 = 2.0;
const POINTS_MAX: usize = 4096;
const FOLLOWED_POINTS_MAX: usize = 512;
/// So many frames at the start give the usual distance of frames.
const FIRST_FRAMES: usize = 4;

/// Passes the frames in a span, with their offsets, to a function until that returns a value.
type Frames<'a> =
    &'a dyn Fn(&mut Reader, Span, &mut dyn FnMut(u64, Stamp) -> Option<()>) -> Option<()>;

/// The clock in the header of a PES packet.
#[derive(Clone, Copy)]
pub(crate) struct Stamp {
    pub(crate) shown: u64,
    pub(crate) decoded: u64,
}

/// Returns the ticks between two readings of a clock that wraps around.
pub(crate) fn elapsed(from: u64, to: u64) -> i64 {
    let half = TICKS_WRAP / 2;
    (to.wrapping_sub(from).wrapping_add(half) % TICKS_WRAP) as i64 - half as i64
}

struct Run {
    offset: u64,
    first: Stamp,
    /// Ticks from the start of the recording.
    start: i64,
    length: i64,
    /// The part of the length that follows the last reading of the clock.
    tail: i64,
}

impl Run {
    /// Returns the ticks from the start of the recording. The clock counts from `first`.
    fn ticks(&self, first: u64, clock: u64) -> i64 {
        let half = self.length / 2;
        self.start + half + elapsed(first.wrapping_add_signed(half), clock)
    }
}

pub(crate) struct Timeline {
    /// At least one.
    runs: Vec<Run>,
    /// Ticks and offsets of some frames, in the order of the file.
    landmarks: Vec<(i64, u64)>,
    frame_ticks: i64,
}

impl Timeline {
    fn new(points: &BTreeMap<u64, Point>, frame_ticks: i64) -> Self {
        let (mut runs, mut landmarks) = (Vec::<Run>::new(), Vec::new());
        let (mut ticks, mut clock) = (0, 0);
        for (&offset, &Point { stamp, step }) in points {
            let restarts = step.is_some_and(|it| is_jump(it, frame_ticks));
            let frame = step.filter(|it| *it > 0 && !restarts).unwrap_or(frame_ticks);
            let tail = frame.min(SECOND);
            match runs.last_mut() {
                Some(run) if !restarts => {
                    ticks += elapsed(clock, stamp.decoded);
                    (run.length, run.tail) = ((ticks - run.start).max(0) + tail, tail);
                }
                run => {
                    ticks = run.map_or(0, |it| it.start + it.length);
                    runs.push(Run { offset, first: stamp, start: ticks, length: tail, tail });
                }
            }
            clock = stamp.decoded;
            landmarks.push((ticks, offset));
        }
        Self { runs, landmarks, frame_ticks }
    }

    /// Returns `None` if the stream has no frames, or too many restarts for the limits of `file`.
    /// `frames` needs `margin` bytes around a frame to find it.
    pub(crate) fn search(file: &mut Reader, margin: u64, frames: Frames) -> Option<Self> {
        let mut search = Search { file, frames, margin, points: BTreeMap::new(), frame_ticks: 0 };
        search.read_ends()?;
        let [few, more, most] = PLACES;
        search.survey(if search.file.is_for_playback { most } else { few })?;
        if !search.file.is_for_playback && search.timeline().runs.len() > 1 {
            search.survey(more)?;
        }
        Some(search.timeline())
    }

    pub(crate) fn duration_ms(&self) -> Option<u64> {
        let last = self.runs.last()?;
        duration_ms((last.start + last.length).try_into().ok()?, TICKS_PER_SECOND)
    }

    /// Returns the ticks between the first and the last reading of the clock, summed over all runs.
    pub(crate) fn stated_ticks(&self) -> u64 {
        self.runs.iter().map(|it| it.length.abs_diff(it.tail)).sum()
    }

    /// Returns the offsets of the frames at which the clock restarts.
    pub(crate) fn restarts(&self) -> impl Iterator<Item = u64> {
        self.runs[1..].iter().map(|it| it.offset)
    }

    /// Returns how far the clock at `offset` is behind one that has never restarted.
    pub(crate) fn shift_ms(&self, offset: u64) -> i64 {
        let (first, run) = (&self.runs[0], &self.runs[self.run_at(offset)]);
        (first.first.shown as i64 + run.start - run.first.shown as i64) / (SECOND / 1000)
    }

    /// Returns the offsets between which the frame is that is decoded at `ticks`.
    pub(crate) fn surroundings(&self, ticks: i64) -> Span {
        let later = self.landmarks.partition_point(|it| it.0 < ticks);
        let start = later.checked_sub(1).map_or(0, |it| self.landmarks[it].1);
        start..self.landmarks.get(later).map_or(start, |it| it.1)
    }

    /// Returns the ticks from the decoding of the first frame to that of the frame at `offset`.
    pub(crate) fn decoded_at(&self, offset: u64, clock: u64) -> i64 {
        let run = &self.runs[self.run_at(offset)];
        run.ticks(run.first.decoded, clock)
    }

    pub(crate) fn shown_at(&self, offset: u64, clock: u64) -> i64 {
        let run = &self.runs[self.run_at(offset)];
        run.ticks(run.first.shown, clock)
    }

    /// Returns the time of a packet of another stream that is stored beside the frame at `near`.
    /// Its clock can restart a little earlier or later in the file.
    pub(crate) fn shown_near(&self, offset: u64, clock: u64, near: i64) -> i64 {
        let number = self.run_at(offset);
        let runs = self.runs[number.saturating_sub(1)..self.runs.len().min(number + 2)].iter();
        let misfit = |run: &Run| {
            let ticks = run.ticks(run.first.shown, clock);
            let outside = ticks - ticks.clamp(run.start, run.start + run.length);
            ((ticks - near).abs() + outside.abs(), ticks)
        };
        runs.map(misfit).min().map_or(near, |it| it.1)
    }

    /// Whether the ticks between two consecutive frames mean a restart.
    pub(crate) fn is_jump(&self, step: i64) -> bool {
        is_jump(step, self.frame_ticks)
    }

    fn run_at(&self, offset: u64) -> usize {
        self.runs.partition_point(|it| it.offset <= offset).saturating_sub(1)
    }
}

fn is_jump(step: i64, frame_ticks: i64) -> bool {
    !(-SETBACK_MAX..=GAP_MAX.max(10 * frame_ticks)).contains(&step)
}

fn frame_ticks(first_steps: impl Iterator<Item = i64>) -> i64 {
    first_steps.filter(|it| *it > 0).min().unwrap_or(0)
}

/// A frame that has been read.
#[derive(Clone, Copy)]
struct Point {
    stamp: Stamp,
    /// The ticks since the preceding frame, if that was read too.
    step: Option<i64>,
}

/// Sees every frame of the first stream that it is given, in the order of the file.
#[derive(Clone, Default)]
pub(crate) struct Follower {
    stream: Option<u16>,
    /// By offset: the first frames, those on both sides of a restart, and one for each hour, so that
    /// the clock cannot wrap around between two.
    points: BTreeMap<u64, Point>,
    latest: Option<(u64, Point)>,
    ticks_since_point: i64,
}

impl Follower {
    pub(crate) fn push(&mut self, stream: u16, offset: u64, stamp: Stamp) {
        if *self.stream.get_or_insert(stream) != stream || self.points.len() > FOLLOWED_POINTS_MAX {
            return;
        }
        let step = self.latest.map(|it| elapsed(it.1.stamp.decoded, stamp.decoded));
        let previous = self.latest.replace((offset, Point { stamp, step }));
        self.ticks_since_point += step.unwrap_or(0).abs();
        if self.points.len() < FIRST_FRAMES
            || step.is_some_and(|it| is_jump(it, 0))
            || self.ticks_since_point > 3600 * SECOND
        {
            self.points.extend(previous.into_iter().chain(self.latest));
            self.ticks_since_point = 0;
        }
    }

    /// Returns `None` if it has followed another stream, or has seen too many restarts.
    pub(crate) fn finish(mut self, stream: u16) -> Option<Timeline> {
        (self.stream == Some(stream) && self.points.len() <= FOLLOWED_POINTS_MAX).then_some(())?;
        self.points.extend(self.latest);
        let steps = self.points.values().take(FIRST_FRAMES).filter_map(|it| it.step);
        Some(Timeline::new(&self.points, frame_ticks(steps)))
    }
}

struct Search<'a, 'b> {
    file: &'a mut Reader<'b>,
    frames: Frames<'a>,
    margin: u64,
    /// By offset: the first and last frame of each scan, and the frames on both sides of a restart.
    points: BTreeMap<u64, Point>,
    /// The usual distance of frames.
    frame_ticks: i64,
}

impl Search<'_, '_> {
    fn read_ends(&mut self) -> Option<()> {
        let (size, reach) = (self.file.size, SEARCH_BLOCKS_MAX * BLOCK);
        let mut clocks = Vec::new();
        (self.frames)(self.file, 0..reach, &mut |_, stamp| {
            clocks.push(stamp);
            (clocks.len() == FIRST_FRAMES).then_some(())
        });
        self.frame_ticks =
            frame_ticks(clocks.windows(2).map(|it| elapsed(it[0].decoded, it[1].decoded)));
        (self.scan(0..reach, 1) > 0).then_some(())?;
        // Recorders that reserve space leave a long tail without frames.
        let blocks_max = if self.file.is_for_playback { 1 << 13 } else { SEARCH_BLOCKS_MAX };
        let mut starts =
            (0..=blocks_max.ilog2()).map(|it| size.div_ceil(BLOCK).saturating_sub(1 << it) * BLOCK);
        starts.any(|start| self.scan(start..size, usize::MAX) > 1 || start == 0).then_some(())
    }

    /// Reads up to `frames_max` frames in `span`, and returns their number.
    fn scan(&mut self, span: Span, frames_max: usize) -> usize {
        let Self { file, frames, points, frame_ticks, .. } = self;
        let (mut count, mut previous) = (0, None::<(u64, Point)>);
        frames(file, span, &mut |offset, stamp| {
            let known = points.get(&offset).copied();
            let step = previous.map(|it| elapsed(it.1.stamp.decoded, stamp.decoded));
            let point = Point { stamp, step: step.or(known.and_then(|it| it.step)) };
            if known.is_some() || step.is_none_or(|it| is_jump(it, *frame_ticks)) {
                points.extend(previous.into_iter().chain([(offset, point)]));
            }
            (count, previous) = (count + 1, Some((offset, point)));
            (count == frames_max || points.len() > POINTS_MAX).then_some(())
        });
        points.extend(previous);
        count
    }

    fn survey(&mut self, places: u64) -> Option<()> {
        let blocks = self.file.size.div_ceil(BLOCK);
        if blocks <= places {
            self.scan(0..self.file.size, usize::MAX);
            return self.has_room().then_some(());
        }
        for place in 1..places {
            self.has_room().then_some(())?;
            let start = blocks * place / places * BLOCK;
            self.scan(start..start + 4 * BLOCK, 1);
        }
        let mut rates: Vec<_> = self.unread().map(|it| rate(&it)).filter(|it| *it > 0.0).collect();
        rates.sort_unstable_by(f64::total_cmp);
        let usual = rates.get(rates.len().saturating_sub(1) / 2).copied().unwrap_or(0.0);
        let mut spare = 2 * places;
        loop {
            let timeline = self.timeline();
            let is_thorough = self.file.is_for_playback || timeline.runs.len() > 1;
            let misfits = self.unread().map(|it| {
                // A restart from the same value leaves the time of an interval positive if the
                // interval is longer than its run so far.
                let before = it.0.start - timeline.runs[timeline.run_at(it.0.start)].offset;
                let can_hide = is_thorough && it.0.end - it.0.start > before;
                (self.misfit(&it, usual).max(if can_hide { MISFIT_MIN } else { 0.0 }), it.0)
            });
            match misfits.max_by(|a, b| a.0.total_cmp(&b.0)) {
                Some((f64::INFINITY, span)) => self.has_room().then(|| self.divide(span))??,
                Some((MISFIT_MIN.., span)) if spare > 0 && self.has_room() => {
                    spare = self.divide(span).map_or(0, |()| spare - 1);
                }
                _ => return Some(()),
            }
        }
    }

    /// Returns the factor between the time of an interval and the time that its size suggests. It
    /// is infinite for a certain restart, and 0 if the difference is too small for one.
    fn misfit(&self, interval: &(Span, i64), usual_rate: f64) -> f64 {
        let (span, ticks) = interval;
        let expected = ((span.end - span.start) as f64 * usual_rate).clamp(1.0, 1e18);
        let factor = (*ticks).max(1) as f64 / expected;
        match is_jump(ticks - expected as i64, self.frame_ticks) {
            _ if *ticks < -SETBACK_MAX => f64::INFINITY,
            true => factor.max(1.0 / factor),
            false => 0.0,
        }
    }

    /// Reads a frame in the middle between two frames, or else all between them.
    fn divide(&mut self, span: Span) -> Option<()> {
        let middle = span.start.midpoint(span.end) / BLOCK * BLOCK;
        if middle <= span.start || self.scan(middle..span.end, 1) == 0 {
            let end = span.end + self.margin.max(1);
            self.scan(span.start.saturating_sub(self.margin)..end, usize::MAX);
            self.points.get(&span.end)?.step?;
        }
        Some(())
    }

    /// Returns the offsets and ticks of the intervals between points that can have further frames.
    fn unread(&self) -> impl Iterator<Item = (Span, i64)> {
        let pairs = self.points.iter().zip(self.points.iter().skip(1));
        pairs
            .filter(|(_, b)| b.1.step.is_none())
            .map(|(a, b)| (*a.0..*b.0, elapsed(a.1.stamp.decoded, b.1.stamp.decoded)))
    }

    fn has_room(&self) -> bool {
        self.file.has_reserve() && self.points.len() <= POINTS_MAX
    }

    fn timeline(&self) -> Timeline {
        Timeline::new(&self.points, self.frame_ticks)
    }
}

/// Returns the ticks for each byte.
fn rate((span, ticks): &(Span, i64)) -> f64 {
    *ticks as f64 / (span.end - span.start) as f64
}
