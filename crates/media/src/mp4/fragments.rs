//! Fragmented MP4, where the first and the last fragment give the duration.
//!
//! The index at the end of the file locates the last fragment. Without an index, the cheaper of two
//! ways applies: skipping from fragment to fragment, or searching backwards from the end.

use std::ops::Range;

use mp4_atom::{Tfdt, Tfhd, Trex, Trun, TrunSamples};

use super::positions::CAMM_POSITION_BYTES;
use super::{Track, child, decode, next_box, seek, value};
use crate::BLOCK_BYTES;
use crate::Properties;
use crate::fields::{be, duration_ms};
use crate::reader::{BLOCK, FIELD_BYTES_MAX, Reader, Span};

/// The decoded entries take up to ten times as much.
pub(super) const RUN_BYTES_MAX: usize = 512 << 10;

/// What the fragments read so far say about a track.
pub(super) struct Timeline {
    ticks: Option<Range<u64>>,
    defaults: Trex,
    /// Fragments state their start time, so others can be skipped.
    is_absolute: bool,
}

impl Timeline {
    /// Starts with the times of the samples in `moov`.
    pub(super) fn new(ticks: Option<Range<u64>>) -> Self {
        Self { ticks, defaults: Trex::default(), is_absolute: false }
    }
}

pub(super) fn parse(
    file: &mut Reader,
    info: &mut Properties,
    tracks: &mut [Track],
    mut extends: Span,
    mut rest: Span,
) -> Option<()> {
    while let Some(body) = seek(file, &mut extends, b"trex") {
        let defaults: Trex = decode(&file.read(&body, FIELD_BYTES_MAX)?)?;
        if let Some(track) = tracks.iter_mut().find(|track| track.id == defaults.track_id) {
            track.timeline.defaults = defaults;
        }
    }
    let start = rest.start;
    next_fragment(file, info, tracks, &mut rest);
    let mut index = Vec::new();
    let can_skip = !file.is_for_playback && tracks.iter().any(|track| track.timeline.is_absolute);
    if !rest.is_empty() && can_skip {
        index = read_index(file).unwrap_or_default();
        let fragment_bytes = rest.start - start;
        if let Some(&last) = index.last() {
            rest.start = rest.start.max(last);
        } else if file.size / fragment_bytes > fragment_bytes / BLOCK {
            let last = file.find_last(&rest, *b"moof", |file, at| {
                (file.read(&(at + 4..file.size), 8)? == b"\0\0\0\x10mfhd").then_some(at - 4)
            });
            rest.start = last.unwrap_or(rest.start);
        }
    }
    while next_fragment(file, info, tracks, &mut rest).is_some() {}
    if tracks.iter().any(|track| track.gps.is_some()) {
        file.sample(index.len() as u64, 1, |file, number| {
            next_fragment(file, info, tracks, &mut (index[number as usize]..file.size))
        });
    }
    (rest.is_empty() && info.duration_ms.is_some()).then_some(())
}

/// Returns the offsets of the fragments of the first indexed track.
fn read_index(file: &mut Reader) -> Option<Vec<u64>> {
    let footer = file.read(&(file.size.checked_sub(12)?..file.size), 12)?;
    let start = file.size.checked_sub(be(footer.strip_prefix(b"mfro")?, 4, 4)?)?;
    let body = child(file, &(start + 8..file.size), b"tfra")?;
    let bytes = file.read(&body, usize::MAX)?;
    let width = if *bytes.first()? == 1 { 8 } else { 4 };
    let widths = usize::from(*bytes.get(11)?);
    let entry_bytes = 2 * width + 3 + (widths >> 4 & 3) + (widths >> 2 & 3) + (widths & 3);
    let length = entry_bytes.checked_mul(be(&bytes, 12, 4)? as usize)?;
    let entries = bytes.get(16..)?.get(..length)?.chunks_exact(entry_bytes);
    entries.map(|entry| be(entry, width, width).filter(|&offset| offset < start)).collect()
}

fn next_fragment(
    file: &mut Reader,
    info: &mut Properties,
    tracks: &mut [Track],
    rest: &mut Span,
) -> Option<()> {
    let mut children = seek(file, rest, b"moof")?;
    let start = children.start - 8;
    while let Some(body) = seek(file, &mut children, b"traf") {
        file.incomplete |= track_fragment(file, info, tracks, body, start).is_none();
    }
    let data = next_box(file, rest);
    file.require(data).map(drop)
}

fn track_fragment(
    file: &mut Reader,
    info: &mut Properties,
    tracks: &mut [Track],
    mut body: Span,
    fragment_start: u64,
) -> Option<()> {
    let header: Tfhd = decode(&value(file, &body, b"tfhd")?)?;
    let track = tracks.iter_mut().find(|track| track.id == header.track_id)?;
    let Timeline { ticks, defaults, is_absolute } = &mut track.timeline;
    let duration = header.default_sample_duration.unwrap_or(defaults.default_sample_duration);
    let size = header.default_sample_size.unwrap_or(defaults.default_sample_size);
    if let Some(bytes) = value(file, &body, b"tfdt") {
        let time = decode::<Tfdt>(&bytes)?.base_media_decode_time;
        ticks.get_or_insert(time..time).end = time;
        *is_absolute = true;
    }
    let ticks = ticks.get_or_insert_default();
    while let Some(run) = seek(file, &mut body, b"trun") {
        let run: Trun = decode(&file.read(&run, RUN_BYTES_MAX)?)?;
        let (run_ticks, listed) = match &run.samples {
            TrunSamples::Inherited { count, .. } => (u64::from(*count) * u64::from(duration), 1),
            TrunSamples::Explicit(samples) => {
                let durations = samples.iter().map(|sample| sample.duration.unwrap_or(duration));
                (durations.map(u64::from).sum(), samples.len())
            }
        };
        let mut elapsed = ticks.end.saturating_sub(ticks.start);
        ticks.end = ticks.end.checked_add(run_ticks)?;
        let (Some(decoder), Some(offset)) = (track.gps, run.data_offset) else { continue };
        let mut start =
            header.base_data_offset.unwrap_or(fragment_start).checked_add_signed(offset.into())?;
        // The samples of a run are adjacent. The budget allows for about one block of them.
        let limit = start.checked_add(BLOCK)?;
        for sample in run.samples.iter().take(listed) {
            let length = u64::from(sample.size.unwrap_or(size));
            let end = start.checked_add(length)?;
            let is_position = &track.format != b"camm" || CAMM_POSITION_BYTES.contains(&length);
            if is_position && start < limit && file.has_reserve() {
                info.route.set_offset(Some(elapsed), track.timescale);
                decoder(info, &file.read(&(start..end), BLOCK_BYTES)?);
            }
            start = end;
            elapsed = elapsed.saturating_add(sample.duration.unwrap_or(duration).into());
        }
    }
    // Writers pad text tracks beyond the end of the recording.
    if track.gps.is_none() {
        let elapsed = duration_ms(ticks.end.saturating_sub(ticks.start), track.timescale);
        info.duration_ms = info.duration_ms.max(elapsed);
    }
    Some(())
}
