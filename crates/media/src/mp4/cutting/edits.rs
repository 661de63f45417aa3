//! Edit lists, which say when a player shows which part of a track.

use std::ops::{ControlFlow, Range};

use crate::fields::be;
use crate::mp4::child;
use crate::mp4::samples::{Movie, Track};
use crate::playback::{TIME_MAX, Times, nanos, ticks};
use crate::reader::{READ_BYTES_MAX, Reader};

pub(super) const NORMAL_RATE: u32 = 1 << 16;

/// A part of a track that is shown. Pauses are the gaps between edits.
pub(super) struct Edit {
    pub(super) shown: Times,
    pub(super) has_normal_rate: bool,
    /// The ticks of the track at the start.
    first: i64,
    timescale: u32,
}

impl Edit {
    /// Returns the ticks of the track that this edit shows during `times`.
    pub(super) fn ticks(&self, times: &Times) -> Range<i64> {
        let [start, end] = [times.start, times.end].map(|time| {
            let time = time.clamp(self.shown.start, self.shown.end) - self.shown.start;
            self.first.saturating_add(ticks(time, self.timescale))
        });
        start..end
    }

    /// Returns when this edit shows `ticks`.
    pub(super) fn times(&self, ticks: &Range<i64>) -> Times {
        let all = self.ticks(&self.shown);
        let [start, end] = [ticks.start, ticks.end].map(|it| match it < all.end {
            true => self.shown.start + nanos(it.max(self.first) - self.first, self.timescale),
            false => self.shown.end,
        });
        start..end
    }
}

/// Returns the edits of each track with picture or sound.
pub(super) fn read(file: &mut Reader, movie: &Movie) -> Option<Vec<Vec<Edit>>> {
    let tracks = movie.tracks.iter().take_while(|it| it.is_video() || it.is_sound());
    let mut lists: Vec<_> = tracks.map(|it| of_track(file, movie, it)).collect::<Option<_>>()?;
    if movie.is_fragmented {
        // The recording starts with the earliest fragment, whatever time that states.
        let mut starts = Vec::new();
        for (number, edits) in lists.iter().enumerate() {
            let Some(edit) = edits.first() else { continue };
            movie.samples(file, number, |sample| {
                // Some count from 1970, which exceeds the range of other times.
                let ticks = i128::from((sample.decoded_at - edit.first).max(0));
                starts.push((ticks, i128::from(edit.timescale)));
                ControlFlow::Break(())
            })?;
        }
        let earliest = starts.into_iter().min_by(|a, b| (a.0 * b.1).cmp(&(b.0 * a.1)));
        let (start, timescale) = earliest.unwrap_or((0, 1));
        for edit in lists.iter_mut().flatten() {
            let start = start * i128::from(edit.timescale) / timescale;
            edit.first = edit.first.checked_add(start.try_into().ok()?)?;
        }
    }
    Some(lists)
}

fn of_track(file: &mut Reader, movie: &Movie, track: &Track) -> Option<Vec<Edit>> {
    let timescale = track.timescale;
    let list = child(file, &track.trak, b"edts").and_then(|it| child(file, &it, b"elst"));
    let list = file.read_all(&list.unwrap_or_default(), READ_BYTES_MAX / movie.tracks.len())?;
    let width = if list.first() == Some(&1) { 8 } else { 4 };
    let entries = list.get(8..).unwrap_or_default().chunks_exact(2 * width + 4);
    let (mut edits, mut time) = (Vec::<Edit>::new(), 0);
    for entry in entries.take(be(&list, 4, 4).unwrap_or(0) as usize) {
        (movie.timescale > 0).then_some(())?;
        let length = nanos(be(entry, 0, width)?.try_into().unwrap_or(i64::MAX), movie.timescale);
        let shown = time..TIME_MAX.min(time + length);
        time = shown.end;
        if entry[width] >= 0x80 {
            continue;
        }
        let first = be(entry, width, width)? as i64;
        let has_normal_rate = be(entry, 2 * width, 4)? == u64::from(NORMAL_RATE);
        let is_continued = |last: &&mut Edit| {
            (last.shown.end, last.ticks(&last.shown).end) == (shown.start, first)
                && last.has_normal_rate == has_normal_rate
        };
        match edits.last_mut().filter(is_continued) {
            Some(last) => last.shown.end = shown.end,
            None => edits.push(Edit { shown, has_normal_rate, first, timescale }),
        }
    }
    match &mut edits[..] {
        [] if time == 0 => {
            edits.push(Edit { shown: 0..TIME_MAX, has_normal_rate: true, first: 0, timescale });
        }
        // The list was written before the length was known.
        [only] if movie.is_fragmented || only.shown.is_empty() => only.shown.end = TIME_MAX,
        _ => {}
    }
    Some(edits)
}
