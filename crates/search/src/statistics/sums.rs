//! Adds up counts. These are the inner loops of the statistics.

use std::collections::HashMap;

use custos_core::{
    Calendar, CalendarUnit, Period, Timestamp,
    statistics::{Counts, Dimension, Figure},
};
use fixedbitset::FixedBitSet;
use tantivy::Result;

use crate::{
    document::{Number, counted, flag},
    view::Part,
};

/// What one record adds to the counts.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Share {
    /// As [`Number::Flags`] of evidence.
    flags: u32,
    duration_ms: u32,
    missing_segments: u32,
}

const _: () = assert!(Figure::COUNTS.len() <= u32::BITS as usize);

impl Share {
    pub(super) fn of(figure: Figure) -> Self {
        Self::default().with(figure, true)
    }

    #[inline]
    pub(super) fn of_evidence(part: &Part, doc: usize) -> Self {
        Self {
            flags: part.number(Number::Flags, doc) as u32,
            duration_ms: part.number(Number::DurationMs, doc) as u32,
            missing_segments: part.number(Number::MissingSegments, doc) as u32,
        }
    }

    pub(super) fn with(self, figure: Figure, counts: bool) -> Self {
        if counts { Self { flags: self.flags | flag(figure) as u32, ..self } } else { self }
    }

    pub(super) fn get(self, figure: Figure) -> u64 {
        match figure {
            Figure::Hours => self.duration_ms.into(),
            Figure::MissingSegments => self.missing_segments.into(),
            _ => u64::from(i64::from(self.flags) & flag(figure) != 0),
        }
    }
}

/// A sum of shares.
#[derive(Default)]
pub(super) struct Tally {
    flags: [u64; Figure::COUNTS.len()],
    duration_ms: u64,
    missing_segments: u64,
}

impl Tally {
    #[inline]
    pub(super) fn add(&mut self, Share { mut flags, duration_ms, missing_segments }: Share) {
        while flags != 0 {
            self.flags[flags.trailing_zeros() as usize] += 1;
            flags &= flags - 1;
        }
        self.duration_ms += u64::from(duration_ms);
        self.missing_segments += u64::from(missing_segments);
    }

    pub(super) fn counts(&self) -> Counts {
        Counts::from_fn(|it| self.flags[it as usize])
            .with(Figure::Hours, self.duration_ms)
            .with(Figure::MissingSegments, self.missing_segments)
    }
}

pub(super) struct Sums {
    pub(super) total: Tally,
    groups: Vec<Tally>,
    /// The place of each key in `groups`.
    places: HashMap<String, usize>,
    calendar: Calendar,
    /// The days or months so far with their places, in order.
    periods: Vec<(Period, usize)>,
}

impl Sums {
    pub(super) fn new(calendar: Calendar) -> Self {
        let (groups, places, periods) = (Vec::new(), HashMap::new(), Vec::new());
        Self { total: Tally::default(), groups, places, calendar, periods }
    }

    pub(super) fn add_indexed(
        &mut self,
        (part, docs): (&Part, &FixedBitSet),
        time: Number,
        group_by: Option<Dimension>,
        share_of: impl Fn(usize) -> Share,
    ) -> Result<()> {
        match group_by {
            _ if docs.is_clear() => {}
            None => docs.ones().for_each(|doc| self.total.add(share_of(doc))),
            Some(dimension) if dimension.is_time() => docs.ones().for_each(|doc| {
                self.add(share_of(doc), Timestamp::from_millis(part.number(time, doc)), group_by);
            }),
            Some(dimension) => {
                // A document is in several groups, and is decoded once.
                let first = docs.ones().next().unwrap_or(0);
                let mut shares = Vec::new();
                for doc in docs.ones() {
                    let share = share_of(doc);
                    shares.resize(doc - first + 1, share);
                    self.total.add(share);
                }
                part.each_keyword(&counted(dimension, ""), docs, |key, docs| {
                    let sum = self.group(key);
                    docs.iter().for_each(|doc| sum.add(shares[doc - first]));
                })?;
            }
        }
        Ok(())
    }

    /// Adds to the total, and to a day or month if the groups are those.
    pub(super) fn add(&mut self, share: Share, time: Timestamp, group_by: Option<Dimension>) {
        self.total.add(share);
        let unit = match group_by {
            Some(Dimension::Day) => CalendarUnit::Day,
            Some(Dimension::Month) => CalendarUnit::Month,
            _ => return,
        };
        let at = self.periods.partition_point(|it| it.0.until <= time);
        if self.periods.get(at).is_none_or(|it| it.0.since > time) {
            let label = self.calendar.label(unit, time);
            let new = (self.calendar.around(unit, time), self.place(&label));
            self.periods.insert(at, new);
        }
        self.groups[self.periods[at].1].add(share);
    }

    pub(super) fn group(&mut self, key: &str) -> &mut Tally {
        let place = self.place(key);
        &mut self.groups[place]
    }

    fn place(&mut self, key: &str) -> usize {
        if let Some(place) = self.places.get(key) {
            return *place;
        }
        self.places.insert(key.to_owned(), self.groups.len());
        self.groups.push(Tally::default());
        self.groups.len() - 1
    }

    /// Returns the groups in order of their keys.
    pub(super) fn groups(&self) -> Vec<(&str, &Tally)> {
        let mut all: Vec<_> =
            self.places.iter().map(|(key, at)| (key.as_str(), &self.groups[*at])).collect();
        all.sort_unstable_by_key(|it| it.0);
        all
    }
}
