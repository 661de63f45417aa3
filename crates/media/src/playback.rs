//! What players need of a file: clips, playlists and the GPS track.
//!
//! As for [`probe`](crate::probe), the caller supplies the blocks. Here a block can be requested
//! again, and up to 2 GiB are read.

mod error;
pub(crate) mod frames;
pub(crate) mod selection;
mod starts;

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use custos_core::limits::CLIP_RANGES_MAX;
use custos_core::media::Format;
use custos_core::records::Clip;

pub use self::error::ClipError;
use crate::reader::{Reader, Span};
use crate::{ReadBlock, matroska, mp4, mpeg_ts};

/// Segments of a playlist are at least this long, except for the last one.
const SEGMENT_MS_MIN: u64 = 2000;
/// Most byte ranges that the layout of a clip in a package can have.
pub(crate) const MEDIA_RANGES_MAX: usize = 256;
/// Most frames that are stored before a frame and shown after it.
pub(crate) const REORDER_FRAMES_MAX: usize = 16;

/// Nanoseconds from the start of the recording.
pub(crate) type Times = Range<i64>;
pub(crate) const MILLISECOND: i64 = 1_000_000;
pub(crate) const SECOND: i64 = 1000 * MILLISECOND;
/// Farthest that a clip starts before its mark because nearer key frames are of no use.
pub(crate) const LEAD_MAX: i64 = 10 * SECOND;
/// About nine years. Times and ticks are limited to it, so that sums of a few cannot overflow.
pub(crate) const TIME_MAX: i64 = 1 << 58;

/// A playable file with a time range of the evidence: a generated header, and then original bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClipFile {
    /// The start of the file.
    pub header: Vec<u8>,
    /// The bytes of the evidence that follow the header, in order.
    pub media: Vec<Range<u64>>,
    /// The bytes of the evidence that the header is made from.
    pub index: Vec<Range<u64>>,
    /// The time of the recording that a player shows.
    pub covered_ms: Range<u64>,
}

impl ClipFile {
    /// Returns all bytes of the evidence that a player needs, in order.
    #[must_use]
    pub fn needed_ranges(&self) -> Vec<Range<u64>> {
        merged([&self.index[..], &self.media].concat(), CLIP_RANGES_MAX)
    }
}

/// Segments of a file that start with key frames, for HTTP Live Streaming (RFC 8216).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Playlist {
    /// The bytes that a player needs before any segment.
    pub header: Option<Range<u64>>,
    /// Offset and time in milliseconds of each segment, and of the end of the last one.
    pub boundaries: Vec<(u64, u64)>,
    /// The offsets of the segments at which the clock of the file restarts, each with the
    /// milliseconds that a player must add to the times from there on.
    pub restarts: Vec<(u64, i64)>,
}

impl Playlist {
    pub(crate) fn new(header: Option<Span>) -> Self {
        Self { header, boundaries: Vec::new(), restarts: Vec::new() }
    }

    pub(crate) fn add_key_frame(&mut self, offset: u64, ms: u64) {
        if self.boundaries.last().is_none_or(|last| ms.saturating_sub(last.1) >= SEGMENT_MS_MIN) {
            self.boundaries.push((offset, ms));
        }
    }

    pub(crate) fn add_restart(&mut self, offset: u64, ms: u64, shift_ms: i64) {
        if self.boundaries.last().is_none_or(|last| last.1 < ms) {
            self.boundaries.push((offset, ms));
            self.restarts.push((offset, shift_ms));
        }
    }

    pub(crate) fn finish(mut self, end: u64, end_ms: u64) -> Option<Self> {
        self.boundaries.retain(|(offset, ms)| *offset < end && *ms < end_ms);
        self.boundaries.push((end, end_ms));
        (self.boundaries.len() > 1).then_some(self)
    }
}

/// Cuts the time that a player shows during `ms` out of a file.
///
/// A grant has the hash of the result. A version that changes the result must keep this one, as
/// [`clip_v1`] does.
///
/// # Errors
/// If no clip can show that time faithfully.
pub fn clip(size: u64, ms: &Range<u64>, read_block: ReadBlock) -> Result<ClipFile, ClipError> {
    let [start, end] = [ms.start, ms.end].map(|it| nanos(it.try_into().unwrap_or(i64::MAX), 1000));
    let mut file = Reader::for_playback(size, read_block);
    let cut = || match crate::recognize(&mut file) {
        _ if start >= end => Err(ClipError::NoFrames),
        Some(Format::Mp4) => mp4::cutting::clip(&mut file, &(start..end)),
        Some(Format::Matroska) => matroska::cutting::clip(&mut file, &(start..end)),
        Some(Format::MpegTs) => mpeg_ts::cutting::clip(&mut file, &(start..end)),
        _ => Err(ClipError::Format),
    };
    match catch_unwind(AssertUnwindSafe(cut)).unwrap_or(Err(ClipError::Damaged)) {
        _ if !file.is_readable() => Err(ClipError::Limit),
        Ok(clip) if clip.media.len() > MEDIA_RANGES_MAX => Err(ClipError::Interleaving),
        result => result,
    }
}

/// Cuts the clip of a grant that Custos 0.1.0 has made, exactly as that version did.
pub fn clip_v1(
    container: Format,
    size: u64,
    granted: &Clip,
    read_block: ReadBlock,
) -> Option<ClipFile> {
    let (ms, end_ms) = (&(granted.start_ms..granted.end_ms), granted.covered_end_ms);
    guarded(size, read_block, |file| match container {
        _ if ms.is_empty() => None,
        Format::Mp4 => mp4::cutting::v1::clip(file, ms),
        Format::Matroska => matroska::cutting::v1::clip(file, ms, end_ms),
        Format::MpegTs => mpeg_ts::cutting::v1::clip(file, ms, end_ms),
        _ => None,
    })
}

/// Returns the playlist of a transport stream or a fragmented MP4. Other files have an index, or
/// cannot be divided.
pub fn playlist(container: Format, size: u64, read_block: ReadBlock) -> Option<Playlist> {
    guarded(size, read_block, |file| match container {
        Format::Mp4 => mp4::cutting::playlist(file),
        Format::MpegTs => mpeg_ts::cutting::playlist(file),
        _ => None,
    })
}

/// Returns a sample of the GPS positions in the order of recording: latitude and longitude in
/// units of 10⁻⁷ degrees.
pub fn gps_track(size: u64, read_block: ReadBlock) -> Vec<[i32; 2]> {
    crate::parse(Reader::for_playback(size, read_block)).map(|it| it.track).unwrap_or_default()
}

fn guarded<T>(
    size: u64,
    read_block: ReadBlock,
    parse: impl FnOnce(&mut Reader) -> Option<T>,
) -> Option<T> {
    let mut file = Reader::for_playback(size, read_block);
    let result = catch_unwind(AssertUnwindSafe(|| parse(&mut file))).ok().flatten();
    result.filter(|_| file.is_readable())
}

pub(crate) fn nanos(ticks: i64, ticks_per_second: u32) -> i64 {
    scaled(ticks, SECOND, ticks_per_second.into())
}

pub(crate) fn ticks(nanos: i64, ticks_per_second: u32) -> i64 {
    scaled(nanos, ticks_per_second.into(), SECOND)
}

/// Rounds to the nearest number.
fn scaled(value: i64, factor: i64, divisor: i64) -> i64 {
    let product = i128::from(value) * i128::from(factor) + i128::from(divisor / 2);
    product.div_euclid(divisor.into()).clamp((-TIME_MAX).into(), TIME_MAX.into()) as i64
}

pub(crate) fn millis(nanos: i64) -> u64 {
    (nanos.max(0) / MILLISECOND).unsigned_abs()
}

pub(crate) fn covering_millis(times: &Times) -> Range<u64> {
    millis(times.start)..millis(times.end + MILLISECOND - 1)
}

/// Returns how many frames a clip must have so that it has the first `needed`, and lacks none that
/// is shown before its last one. `shown` has the times of the frames in the order of decoding.
pub(crate) fn closed_length(shown: &[i64], needed: usize) -> usize {
    let (mut length, mut end) = (needed, shown[..needed].iter().max());
    let mut latest = end;
    for (number, time) in shown.iter().enumerate().skip(needed) {
        latest = latest.max(Some(time));
        if Some(time) < end {
            (length, end) = (number + 1, latest);
        }
    }
    length
}

/// Returns how many bytes of `spans` precede an offset.
pub(crate) fn bytes_before(spans: &[Span], offset: u64) -> u64 {
    spans.iter().map(|it| offset.clamp(it.start, it.end) - it.start).sum()
}

/// Sorts and joins ranges. Closes the smallest gaps until at most `count_max` ranges remain.
pub(crate) fn merged(mut spans: Vec<Span>, count_max: usize) -> Vec<Span> {
    spans.retain(|it| !it.is_empty());
    spans.sort_unstable_by_key(|it| it.start);
    let join = |spans: &mut Vec<Span>, gap_max: u64| {
        spans.dedup_by(|next, kept| {
            let is_near = next.start.saturating_sub(kept.end) <= gap_max;
            if is_near {
                kept.end = kept.end.max(next.end);
            }
            is_near
        });
    };
    join(&mut spans, 0);
    let mut gaps: Vec<_> = spans.windows(2).map(|pair| pair[1].start - pair[0].end).collect();
    gaps.sort_unstable();
    if let Some(gap_max) = gaps.len().checked_sub(count_max).map(|at| gaps[at]) {
        join(&mut spans, gap_max);
    }
    spans
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_smallest_gaps_are_closed() {
        let spans = || vec![50..60, 0..10, 10..20, 5..8, 22..30, 40..40, 100..110];
        assert_eq!(merged(spans(), 4), [0..20, 22..30, 50..60, 100..110]);
        assert_eq!(merged(spans(), 3), [0..30, 50..60, 100..110]);
        assert_eq!(merged(spans(), 2), [0..60, 100..110]);
    }
}
