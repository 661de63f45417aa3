//! The time of a transport stream whose clock can restart.
//!
//! A stream consists of *runs* with a steady clock, which play one after the other. The first frame
//! is shown at time 0. Restarts are found without reading the whole file: the clock is read at
//! evenly spread places, and an interval is halved if its time is negative or does not fit its size.

use std::collections::BTreeMap;

use mpeg2ts_reader::packet::Packet;
use mpeg2ts_reader::pes::{PesContents, PesHeader, PtsDts};

use super::{
    SEARCH_BLOCKS_MAX, SYNC_PACKETS, TICKS_PER_SECOND, TICKS_WRAP, packet, starts_in_sync,
};
use crate::BLOCK_BYTES;
use crate::fields::duration_ms;
use crate::reader::{BLOCK, Reader, Span};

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

/// The clock in the header of a PES packet.
#[derive(Clone, Copy)]
pub(super) struct Stamp {
    pub(super) shown: u64,
    pub(super) decoded: u64,
}

impl Stamp {
    pub(super) fn of(packet: &Packet) -> Option<Self> {
        let unit = packet.payload_unit_start_indicator().then(|| packet.payload())??;
        let [0, 0, 1, _, _, _, 0x80..0xc0, ..] = unit else { return None };
        let PesContents::Parsed(Some(contents)) = PesHeader::from_bytes(unit)?.contents() else {
            return None;
        };
        let (shown, decoded) = match contents.pts_dts().ok()? {
            PtsDts::PtsOnly(Ok(time)) => (time.value(), time.value()),
            PtsDts::Both { pts: Ok(pts), dts: Ok(dts) } => (pts.value(), dts.value()),
            _ => return None,
        };
        Some(Self { shown, decoded })
    }
}

/// Returns the ticks between two readings of a clock that wraps around.
fn elapsed(from: u64, to: u64) -> i64 {
    let half = TICKS_WRAP / 2;
    (to.wrapping_sub(from).wrapping_add(half) % TICKS_WRAP) as i64 - half as i64
}

/// Passes the packets in `span` with their offsets to `accept` until it returns a value.
pub(super) fn find_in<T>(
    file: &mut Reader,
    stride: usize,
    span: Span,
    mut accept: impl FnMut(u64, Packet) -> Option<T>,
) -> Option<T> {
    let (mut start, mut bytes, mut is_in_sync) = (span.start, Vec::new(), false);
    loop {
        let from = start + bytes.len() as u64;
        let more = file.read(&(from..span.end), BLOCK_BYTES - (from % BLOCK) as usize);
        bytes.extend(more.filter(|it| !it.is_empty())?);
        let mut at = 0;
        while bytes.len() - at >= stride * if is_in_sync { 1 } else { SYNC_PACKETS } {
            is_in_sync = is_in_sync || starts_in_sync(&bytes[at..], stride);
            if let Some(packet) = packet(&bytes[at..at + stride]).filter(|_| is_in_sync) {
                if let Some(found) = accept(start + at as u64, packet) {
                    return Some(found);
                }
                at += stride;
            } else {
                file.incomplete |= std::mem::take(&mut is_in_sync);
                let rest = &bytes[at + 1 + stride - Packet::SIZE..];
                at += 1 + memchr::memchr(Packet::SYNC_BYTE, rest).unwrap_or(rest.len());
            }
        }
        bytes.drain(..at);
        start += at as u64;
    }
}

struct Run {
    offset: u64,
    first: Stamp,
    /// Ticks from the start of the recording.
    start: i64,
    length: i64,
}

impl Run {
    /// Returns the ticks from the start of the recording. The clock counts from `first`.
    fn ticks(&self, first: u64, clock: u64) -> i64 {
        let half = self.length / 2;
        self.start + half + elapsed(first.wrapping_add_signed(half), clock)
    }
}

pub(super) struct Timeline {
    /// At least one.
    runs: Vec<Run>,
    /// Ticks and offsets of some frames, in the order of the file.
    landmarks: Vec<(i64, u64)>,
    frame_ticks: i64,
}

impl Timeline {
    /// Returns `None` if the stream has no frames, or too many restarts for the limits of `file`.
    pub(super) fn read(file: &mut Reader, stride: usize, pid: u16) -> Option<Self> {
        let mut search = Search { file, stride, pid, points: BTreeMap::new(), frame_ticks: 0 };
        search.read_ends()?;
        let [few, more, most] = PLACES;
        search.survey(if search.file.is_for_playback { most } else { few })?;
        if !search.file.is_for_playback && search.timeline().runs.len() > 1 {
            search.survey(more)?;
        }
        Some(search.timeline())
    }

    pub(super) fn duration_ms(&self) -> Option<u64> {
        let last = self.runs.last()?;
        duration_ms((last.start + last.length).try_into().ok()?, TICKS_PER_SECOND)
    }

    /// Returns the offsets of the frames at which the clock restarts.
    pub(super) fn restarts(&self) -> impl Iterator<Item = u64> {
        self.runs[1..].iter().map(|it| it.offset)
    }

    /// Returns how far the clock at `offset` is behind one that has never restarted.
    pub(super) fn shift_ms(&self, offset: u64) -> i64 {
        let (first, run) = (&self.runs[0], &self.runs[self.run_at(offset)]);
        (first.first.shown as i64 + run.start - run.first.shown as i64) / (SECOND / 1000)
    }

    /// Returns the offsets between which the frame is that is decoded at `ticks`.
    pub(super) fn surroundings(&self, ticks: i64) -> Span {
        let later = self.landmarks.partition_point(|it| it.0 < ticks);
        let start = later.checked_sub(1).map_or(0, |it| self.landmarks[it].1);
        start..self.landmarks.get(later).map_or(start, |it| it.1)
    }

    /// Returns the ticks from the decoding of the first frame to that of the frame at `offset`.
    pub(super) fn decoded_at(&self, offset: u64, clock: u64) -> i64 {
        let run = &self.runs[self.run_at(offset)];
        run.ticks(run.first.decoded, clock)
    }

    pub(super) fn shown_at(&self, offset: u64, clock: u64) -> i64 {
        let run = &self.runs[self.run_at(offset)];
        run.ticks(run.first.shown, clock)
    }

    /// Returns the time of a packet of another stream that is stored beside the frame at `near`.
    /// Its clock can restart a little earlier or later in the file.
    pub(super) fn shown_near(&self, offset: u64, clock: u64, near: i64) -> i64 {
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
    pub(super) fn is_jump(&self, step: i64) -> bool {
        is_jump(step, self.frame_ticks)
    }

    fn run_at(&self, offset: u64) -> usize {
        self.runs.partition_point(|it| it.offset <= offset).saturating_sub(1)
    }
}

fn is_jump(step: i64, frame_ticks: i64) -> bool {
    !(-SETBACK_MAX..=GAP_MAX.max(10 * frame_ticks)).contains(&step)
}

/// A frame that the search has read.
#[derive(Clone, Copy)]
struct Point {
    stamp: Stamp,
    /// The ticks since the preceding frame, if that was read too.
    step: Option<i64>,
}

struct Search<'a, 'b> {
    file: &'a mut Reader<'b>,
    stride: usize,
    pid: u16,
    /// By offset: the first and last frame of each scan, and the frames on both sides of a restart.
    points: BTreeMap<u64, Point>,
    /// The usual distance of frames.
    frame_ticks: i64,
}

impl Search<'_, '_> {
    fn read_ends(&mut self) -> Option<()> {
        let (size, reach) = (self.file.size, SEARCH_BLOCKS_MAX * BLOCK);
        let mut clocks = Vec::new();
        find_in(self.file, self.stride, 0..reach, |_, packet| {
            clocks.extend(Stamp::of(&packet).filter(|_| u16::from(packet.pid()) == self.pid));
            (clocks.len() == 4).then_some(())
        });
        let steps = clocks.windows(2).map(|it| elapsed(it[0].decoded, it[1].decoded));
        self.frame_ticks = steps.filter(|it| *it > 0).min().unwrap_or(0);
        (self.scan(0..reach, 1) > 0).then_some(())?;
        // Recorders that reserve space leave a long tail without frames.
        let blocks_max = if self.file.is_for_playback { 1 << 13 } else { SEARCH_BLOCKS_MAX };
        let mut starts =
            (0..=blocks_max.ilog2()).map(|it| size.div_ceil(BLOCK).saturating_sub(1 << it) * BLOCK);
        starts.any(|start| self.scan(start..size, usize::MAX) > 1 || start == 0).then_some(())
    }

    /// Reads up to `frames_max` frames in `span`, and returns their number.
    fn scan(&mut self, span: Span, frames_max: usize) -> usize {
        let Self { file, stride, pid, points, frame_ticks } = self;
        let (mut count, mut previous) = (0, None::<(u64, Point)>);
        find_in(file, *stride, span, |offset, packet| {
            let stamp = (u16::from(packet.pid()) == *pid).then(|| Stamp::of(&packet))??;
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
            let margin = (SYNC_PACKETS * self.stride) as u64;
            self.scan(span.start.saturating_sub(margin)..span.end + margin, usize::MAX);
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
        let (mut runs, mut landmarks) = (Vec::<Run>::new(), Vec::new());
        let (mut ticks, mut clock) = (0, 0);
        for (&offset, &Point { stamp, step }) in &self.points {
            let restarts = step.is_some_and(|it| is_jump(it, self.frame_ticks));
            let frame = step.filter(|it| *it > 0 && !restarts).unwrap_or(self.frame_ticks);
            let length = frame.min(SECOND);
            match runs.last_mut() {
                Some(run) if !restarts => {
                    ticks += elapsed(clock, stamp.decoded);
                    run.length = (ticks - run.start).max(0) + length;
                }
                run => {
                    ticks = run.map_or(0, |it| it.start + it.length);
                    runs.push(Run { offset, first: stamp, start: ticks, length });
                }
            }
            clock = stamp.decoded;
            landmarks.push((ticks, offset));
        }
        Timeline { runs, landmarks, frame_ticks: self.frame_ticks }
    }
}

/// Returns the ticks for each byte.
fn rate((span, ticks): &(Span, i64)) -> f64 {
    *ticks as f64 / (span.end - span.start) as f64
}
