//! The GPS fixes of a file: which of them are plausible, and when the recording began by them.

use custos_core::Timestamp;
use custos_core::media::{Area, FileProperties};

use crate::fields::time;

const FIXES_MAX: usize = 1 << 16;
/// A camera does not move faster, apart from the error of its receiver.
const METERS_PER_SECOND_MAX: f64 = 100.0;
const ERROR_METERS_MAX: f64 = 300.0;
/// A receiver reports once a second, and the camera writes the report a moment later.
const DELAY_MS_MAX: i64 = 2000;
/// Zones differ by multiples of this.
const QUARTER_HOUR_MS: i64 = 900_000;
const DAY_MS: i64 = 86_400_000;
/// Old receivers fall back by 1024 weeks when the number of the week overflows.
const ROLLOVER_MS: i64 = 1024 * 7 * DAY_MS;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Fix {
    offset_ms: Option<i64>,
    unix_ms: Option<i64>,
    position_e7: [i32; 2],
}

impl Fix {
    fn area(&self) -> Area {
        let [north, east] = self.position_e7;
        Area { south_e7: north, west_e7: east, north_e7: north, east_e7: east }
    }
}

#[derive(Default)]
pub(crate) struct Route {
    fixes: Vec<Fix>,
    /// The time in the recording of the data that is being decoded, if the container states it.
    pub(crate) offset_ms: Option<u32>,
    /// The offsets are those of nearby frames.
    pub(crate) has_rough_offsets: bool,
    /// Some cameras of this kind write their own clock in place of the time of the receiver.
    pub(crate) can_have_local_time: bool,
}

impl Route {
    /// Adds a fix, unless it is out of range or the placeholder 0, 0.
    pub(crate) fn add(
        &mut self,
        latitude: f64,
        longitude: f64,
        time: Option<Timestamp>,
    ) -> Option<()> {
        let position_e7 = [latitude, longitude].map(|it| (it * 1e7).round() as i32);
        let is_valid = latitude.abs() <= 90.0 && longitude.abs() <= 180.0 && position_e7 != [0, 0];
        let (offset_ms, unix_ms) = (self.offset_ms.map(i64::from), time.map(Timestamp::as_millis));
        (is_valid && self.fixes.len() < FIXES_MAX)
            .then(|| self.fixes.push(Fix { offset_ms, unix_ms, position_e7 }))
    }

    pub(crate) fn set_offset(&mut self, ticks: Option<u64>, ticks_per_second: u32) {
        let ms = ticks.and_then(|it| it.checked_mul(1000)?.checked_div(ticks_per_second.into()));
        self.offset_ms = ms.and_then(|it| it.try_into().ok());
    }

    /// Removes the fixes that cannot be reached in time from the longest plausible stretch. If that
    /// would be half of them, the file is a time lapse or a flight, and all stay.
    pub(crate) fn remove_outliers(&mut self, duration_ms: Option<u64>) {
        let clocks: [fn(&Fix) -> Option<i64>; 2] = [|it| it.offset_ms, |it| it.unix_ms];
        let needed = (self.fixes.len() / 4).max(3);
        let clock =
            clocks.into_iter().find(|it| self.fixes.iter().filter_map(it).count() >= needed);
        let clock =
            clock.inspect(|clock| self.fixes.retain(|it| clock(it).is_some())).unwrap_or(|_| None);
        let mut sorted = self.fixes.clone();
        sorted.sort_unstable_by_key(|it| (clock(it), it.position_e7));
        sorted.dedup();
        let is_reachable = |a: &Fix, b: &Fix| {
            let between = clock(a).zip(clock(b)).map(|(a, b)| a.abs_diff(b));
            between.into_iter().chain(duration_ms).min().is_none_or(|ms| {
                a.area().meters_to(b.area())
                    <= ERROR_METERS_MAX + ms as f64 / 1000.0 * METERS_PER_SECOND_MAX
            })
        };
        let Some(longest) = sorted.chunk_by(is_reachable).max_by_key(|it| it.len()) else { return };
        if longest.len() == sorted.len() {
            return;
        }
        let (before, after) =
            sorted.split_at(sorted.iter().take_while(|it| **it != longest[0]).count());
        let mut outliers = Vec::new();
        for side in [&mut before.iter().rev() as &mut dyn Iterator<Item = &Fix>, &mut after.iter()]
        {
            let mut last = &longest[0];
            for fix in side {
                if is_reachable(last, fix) { last = fix } else { outliers.push(fix) }
            }
        }
        if 2 * outliers.len() < sorted.len() {
            outliers.sort_unstable();
            self.fixes.retain(|it| outliers.binary_search(&it).is_err());
        }
    }

    pub(crate) fn area(&self) -> Option<Area> {
        self.fixes.iter().map(Fix::area).reduce(|a, b| Area {
            south_e7: a.south_e7.min(b.south_e7),
            west_e7: a.west_e7.min(b.west_e7),
            north_e7: a.north_e7.max(b.north_e7),
            east_e7: a.east_e7.max(b.east_e7),
        })
    }

    pub(crate) fn track(&self) -> Vec<[i32; 2]> {
        let mut track: Vec<_> = self.fixes.iter().map(|it| it.position_e7).collect();
        track.dedup();
        track
    }

    /// Returns the start of the recording, if the fixes determine it. The first one can be minutes
    /// later, because a receiver has to find its satellites.
    pub(crate) fn start(&self, file: &FileProperties) -> Option<Timestamp> {
        let stated = file.captured_at.map(Timestamp::as_millis);
        let start = self
            .start_by_offsets()
            .or_else(|| self.start_by_span(file.duration_ms?.cast_signed(), stated))?;
        let is_near = |time: i64, ms: i64| stated.is_some_and(|it| (it - time).abs() <= ms);
        if self.can_have_local_time && is_near(start, DELAY_MS_MAX) {
            // Both can be UTC, or both local time.
            return None;
        }
        time(if is_near(start + ROLLOVER_MS, DAY_MS) { start + ROLLOVER_MS } else { start })
    }

    /// Takes the median of what the fixes imply, if most of them agree with it. In a time lapse or
    /// after a pause they do not, and only a fix at the very start counts.
    fn start_by_offsets(&self) -> Option<i64> {
        const FIRST_FIXES: usize = 5;
        let mut timed: Vec<_> =
            self.fixes.iter().filter_map(|it| it.offset_ms.zip(it.unix_ms)).collect();
        timed.sort_unstable();
        timed.dedup();
        let (first_offset, first) = *timed.first()?;
        let mut starts: Vec<_> =
            timed.iter().take(FIRST_FIXES).map(|(offset, time)| time - offset).collect();
        starts.sort_unstable();
        let median = starts[starts.len() / 2];
        let agreeing = starts.iter().filter(|it| (*it - median).abs() <= DELAY_MS_MAX).count();
        if 2 * agreeing <= starts.len() {
            return (first_offset <= DELAY_MS_MAX).then_some(first - first_offset);
        }
        Some(if self.has_rough_offsets { (median + 999).div_euclid(1000) * 1000 } else { median })
    }

    /// Without offsets, the recording must contain all fixes. Either they fill it, or there is only
    /// one zone with which the clock of the camera fits them.
    fn start_by_span(&self, duration_ms: i64, stated: Option<i64>) -> Option<i64> {
        let times = self.fixes.iter().filter_map(|it| it.unix_ms);
        let (earliest, latest) = (times.clone().max()? - duration_ms, times.min()?);
        if (latest - earliest).abs() <= DELAY_MS_MAX {
            return Some(latest);
        }
        let (stated, range) = (stated?, earliest - DELAY_MS_MAX..=latest + DELAY_MS_MAX);
        let mut fitting =
            (-48..=56).map(|it| stated - it * QUARTER_HOUR_MS).filter(|it| range.contains(it));
        fitting.next().filter(|_| fitting.next().is_none())
    }
}
