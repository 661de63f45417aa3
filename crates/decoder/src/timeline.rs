//! The one definition of time in a recording (ADR 60).
//!
//! A file stamps its packets with its own *clock*. The *time* of the recording starts at 0 with the
//! earliest track, and runs with that clock, also through a gap in one track. Where the clock of a
//! stream jumps, a new *run* begins, which follows the one before it without a gap.
//!
//! A [`Survey`] of the packets finds the runs. A [`Follower`] then gives each decoded frame or block of
//! sound its time. All numbers are seconds.

use std::collections::BTreeMap;

use crate::error::{Reason, Result};

/// A muxer takes no negative stamp, so decoders add multiples of this, which is 76 hours.
pub(crate) const WRAP_MICROS: u64 = 1 << 38;
/// A longer step forward that no other track bridges is a jump of the clock.
const GAP_MAX: f64 = 10.0;
/// A shorter step back is jitter.
const SETBACK_MAX: f64 = 0.5;
/// After a longer step, a track can join a run that another track has begun.
const JITTER_MAX: f64 = 0.25;
/// If a run goes on for longer after the next one has begun, its tracks have separate clocks.
const INTERLEAVING_MAX: f64 = 2.0;
const STRETCHES_MAX: usize = 10_000;
/// So many frames or blocks in a row may have stamps that fit nowhere.
const OUTLIERS_MAX: u32 = 16;
/// One for each second of two days.
const KEYS_MAX: usize = 48 * 3600;

/// Maps the clock of a file to the time of the recording.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timeline {
    /// The clock at time 0.
    pub(crate) origin: f64,
    /// Whether there are several runs.
    pub(crate) has_jumps: bool,
    stretches: Vec<Stretch>,
    /// The time and the clock of key frames. Empty if a reading of the clock can occur twice.
    keys: Vec<(f64, f64)>,
}

/// The part of one track in one run.
#[derive(Clone, Copy, Debug)]
struct Stretch {
    track: u32,
    run: usize,
    first: f64,
    end: f64,
    /// The time at which the clock reads `first`.
    time: f64,
}

impl Stretch {
    fn time_of(&self, clock: f64) -> f64 {
        let wrap = WRAP_MICROS as f64 / 1e6;
        self.time + (clock - self.first + wrap / 2.0).rem_euclid(wrap) - wrap / 2.0
    }

    fn contains(&self, clock: f64) -> bool {
        let elapsed = self.time_of(clock) - self.time;
        (-JITTER_MAX..self.end - self.first + JITTER_MAX).contains(&elapsed)
    }
}

impl Timeline {
    /// For a file whose clock cannot jump.
    pub(crate) fn starting_at(origin: f64) -> Self {
        Self { origin, ..Self::default() }
    }

    /// Returns the clock of the last key frame at or before a time, if a seek can find it.
    pub(crate) fn key_before(&self, time: f64) -> Option<f64> {
        self.keys.iter().rfind(|it| it.0 <= time).map(|it| it.1)
    }

    pub(crate) fn follow(&self, track: u32) -> Follower {
        let own = self.stretches.iter().filter(|it| it.track == track && self.has_jumps);
        let whole = Stretch { track, run: 0, first: self.origin, end: f64::INFINITY, time: 0.0 };
        let mut later = Vec::from_iter(own.rev().copied());
        let current = later.pop().unwrap_or(whole);
        Follower { origin: self.origin, current, later, latest: None, outliers: 0, repeats: None }
    }
}

/// Follows the output of one decoder through the runs.
pub(crate) struct Follower {
    origin: f64,
    current: Stretch,
    /// The next one is last.
    later: Vec<Stretch>,
    latest: Option<f64>,
    outliers: u32,
    /// The last stamp and how often it was repeated, if the decoder hides setbacks.
    repeats: Option<(u64, u32)>,
}

impl Follower {
    /// For a decoder that repeats its highest stamp where the clock goes back.
    pub(crate) fn without_setbacks(self) -> Self {
        Self { repeats: Some((0, 0)), ..self }
    }

    /// Takes a stamp in microseconds from the origin. Returns `None` for a damaged one.
    pub(crate) fn time(&mut self, stamp: u64) -> Result<Option<f64>> {
        self.repeats =
            self.repeats.map(|(last, count)| (stamp, if last == stamp { count + 1 } else { 0 }));
        if self.repeats.is_some_and(|(_, count)| count > OUTLIERS_MAX) {
            return Err(Reason::ToolFault
                .because("the clock of the file goes back; that needs ffmpeg 4.4 or later"));
        }
        let clock = self.origin + (stamp % WRAP_MICROS) as f64 / 1e6;
        let step = |it: &Stretch| self.latest.map_or(0.0, |latest| it.time_of(clock) - latest);
        let has_left = !self.current.contains(clock) || step(&self.current) < -SETBACK_MAX * 0.8;
        if has_left && let Some(next) = self.later.iter().rposition(|it| it.contains(clock)) {
            self.current = self.later[next];
            self.later.truncate(next);
        }
        let step = step(&self.current);
        if step > -2.0 * SETBACK_MAX && (step < GAP_MAX || self.current.contains(clock)) {
            (self.latest, self.outliers) = (Some(self.current.time_of(clock)), 0);
            return Ok(self.latest);
        }
        self.outliers += 1;
        if self.outliers <= OUTLIERS_MAX {
            return Ok(None);
        }
        Err(Reason::Unmappable.because(format!(
            "at {:.1} s, the time stamps of a track jump by {step:.1} s, so that picture and sound \
             cannot be put in order",
            self.latest.unwrap_or_default()
        )))
    }
}

/// A packet of picture or sound.
#[derive(Clone, Copy)]
pub(crate) struct Packet {
    pub(crate) track: u32,
    pub(crate) is_picture: bool,
    pub(crate) is_key: bool,
    /// When it is decoded and when it is shown, if the file says so.
    pub(crate) stamps: Option<[f64; 2]>,
    pub(crate) length: f64,
}

#[derive(Clone, Copy)]
struct Run {
    first: f64,
    end: f64,
    /// The end of the run before it when this one began.
    fork: f64,
}

/// How far the survey of one track is.
#[derive(Clone, Copy)]
struct Position {
    stretch: usize,
    stamp: f64,
    packets_since_stamp: f64,
    /// The length of a packet between the last two stamps.
    pace: f64,
    expected: f64,
    /// From decoding a frame to showing it.
    delay: f64,
}

/// Finds the runs in the packets of a file.
#[derive(Default)]
pub(crate) struct Survey {
    can_jump: bool,
    runs: Vec<Run>,
    stretches: Vec<Stretch>,
    positions: BTreeMap<u32, Position>,
    /// The run of each, and when it is shown and decoded.
    keys: Vec<(usize, f64, f64)>,
}

/// The result of a [`Survey`].
pub(crate) struct Surveyed {
    pub(crate) timeline: Timeline,
    pub(crate) duration: f64,
    /// The time at which the last track begins.
    pub(crate) latest_start: f64,
}

impl Survey {
    /// For a stream, whose clock can jump. The default believes every stamp.
    pub(crate) fn of_stream() -> Self {
        Self { can_jump: true, ..Self::default() }
    }

    /// Takes the next packet of the file. Returns how much later it is than its track has suggested.
    pub(crate) fn add(&mut self, packet: Packet) -> Result<f64> {
        let known = self.positions.get(&packet.track).copied();
        let present = [self.runs.last().map_or(0.0, |it| it.end); 2];
        let implied = known.map_or(present, |it| [it.expected, it.expected + it.delay]);
        let [clock, shown] = packet.stamps.unwrap_or(implied);
        let run = self.run_of(packet, clock, known);
        if run == self.runs.len() {
            self.runs.push(Run { first: shown, end: shown, fork: present[0] });
        }
        let continued = known.filter(|it| self.stretches[it.stretch].run == run);
        let mut position = continued.unwrap_or_else(|| {
            let (track, stretch) = (packet.track, self.stretches.len());
            self.stretches.push(Stretch { track, run, first: shown, end: shown, time: 0.0 });
            let (stamp, expected, pace, delay) = (clock, clock, f64::INFINITY, shown - clock);
            Position { stretch, stamp, packets_since_stamp: 0.0, pace, expected, delay }
        });
        if self.stretches.len() > STRETCHES_MAX {
            let detail = format!("the clock of the file jumps more than {STRETCHES_MAX} times");
            return Err(Reason::Unmappable.because(detail));
        }
        let step = clock - position.expected;
        if packet.stamps.is_some() && clock > position.stamp {
            position.pace = (clock - position.stamp) / position.packets_since_stamp;
            (position.stamp, position.packets_since_stamp) = (clock, 0.0);
        }
        // After a change of the sample rate, ffprobe still states the former length.
        let is_estimate = !packet.is_picture && packet.stamps.is_none();
        let length = if is_estimate { packet.length.min(position.pace) } else { packet.length };
        position.packets_since_stamp += 1.0;
        position.expected = clock + length;
        self.positions.insert(packet.track, position);
        let (stretch, all) = (&mut self.stretches[position.stretch], &mut self.runs[run]);
        (stretch.first, stretch.end) = (stretch.first.min(shown), stretch.end.max(shown + length));
        (all.first, all.end) = (all.first.min(shown), all.end.max(stretch.end));
        let is_apart = self.keys.last().is_none_or(|it| (shown - it.1).abs() >= 1.0);
        if packet.is_key && is_apart && self.keys.len() < KEYS_MAX {
            self.keys.push((run, shown, clock));
        }
        Ok(step)
    }

    /// Returns the number of runs if the packet begins a new one.
    fn run_of(&self, packet: Packet, clock: f64, known: Option<Position>) -> usize {
        if !self.can_jump {
            return 0;
        }
        let own = known.map(|it| self.stretches[it.stretch].run);
        let step = known.map_or(f64::INFINITY, |it| clock - it.expected);
        let before = |it: Position| match packet.is_picture {
            true => it.expected - packet.length,
            false => it.stamp,
        };
        let goes_back = known.is_some_and(|it| clock < before(it) - SETBACK_MAX);
        // Reordered frames reach across a gap before the clock of their decoding does.
        let is_bridged = known.is_some_and(|it| clock < self.stretches[it.stretch].end);
        let steady = own.filter(|_| !goes_back && (step < GAP_MAX || is_bridged));
        if let Some(run) = steady.filter(|_| step < JITTER_MAX) {
            return run;
        }
        let fits = |run: &usize| {
            let Run { first, end, .. } = self.runs[*run];
            let earlier =
                self.stretches.iter().rfind(|it| (it.track, it.run) == (packet.track, *run));
            (first - GAP_MAX..end + GAP_MAX).contains(&clock)
                && earlier.is_none_or(|it| clock > it.end - SETBACK_MAX)
        };
        let others = self.positions.iter().filter(|(track, _)| **track != packet.track);
        let joined = others.map(|(_, it)| self.stretches[it.stretch].run).filter(fits).max();
        joined.max(steady).unwrap_or(self.runs.len())
    }

    /// Without an `origin`, time starts with the first packet.
    pub(crate) fn finish(mut self, origin: Option<f64>) -> Surveyed {
        let origin = origin.or(self.runs.first().map(|it| it.first)).unwrap_or_default();
        let (mut offsets, mut duration) = (Vec::<f64>::new(), 0.0_f64);
        for (number, run) in self.runs.iter().enumerate() {
            let offset = match offsets.last() {
                None => -origin,
                Some(offset) if self.runs[number - 1].end - run.fork > INTERLEAVING_MAX => {
                    run.fork + offset - run.first
                }
                Some(_) => duration - run.first,
            };
            offsets.push(offset);
            duration = duration.max(run.end + offset);
        }
        self.stretches.iter_mut().for_each(|it| it.time = it.first + offsets[it.run]);
        let start = |track| self.stretches.iter().find(|it| it.track == track).map(|it| it.time);
        let latest_start = self.positions.keys().copied().filter_map(start).fold(0.0, f64::max);
        let rises = |a: &Run, b: &Run| a.end < b.first && a.end - b.fork <= INTERLEAVING_MAX;
        let keys = if self.runs.is_sorted_by(rises) { self.keys } else { Vec::new() };
        let timeline = Timeline {
            origin,
            has_jumps: self.runs.len() > 1,
            stretches: self.stretches,
            keys: keys
                .into_iter()
                .map(|(run, shown, clock)| (shown + offsets[run], clock))
                .collect(),
        };
        Surveyed { timeline, duration, latest_start }
    }
}
