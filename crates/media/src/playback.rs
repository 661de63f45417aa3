//! What players need of a file: clips, playlists and the GPS track.
//!
//! As for [`probe`](crate::probe), the caller supplies the blocks. Here a block can be requested
//! again, and up to 2 GiB are read.

use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};

use custos_core::limits::CLIP_RANGES_MAX;
use custos_core::media::{Container, MediaInfo};

use crate::reader::{Reader, Span};
use crate::{ReadBlock, matroska, mp4, mpeg_ts};

/// Segments of a playlist are at least this long, except for the last one.
const SEGMENT_MS_MIN: u64 = 2000;

/// A playable file with a time range of the evidence: a generated header, and then original bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClipFile {
    /// The start of the file.
    pub header: Vec<u8>,
    /// The bytes of the evidence that follow the header, in order.
    pub media: Vec<Range<u64>>,
    /// The bytes of the evidence that the header is made from.
    pub index: Vec<Range<u64>>,
    /// The time that the media covers, from a key frame on.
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
}

impl Playlist {
    pub(crate) fn new(header: Option<Span>) -> Self {
        Self { header, boundaries: Vec::new() }
    }

    pub(crate) fn add_key_frame(&mut self, offset: u64, ms: u64) {
        if self.boundaries.last().is_none_or(|last| ms.saturating_sub(last.1) >= SEGMENT_MS_MIN) {
            self.boundaries.push((offset, ms));
        }
    }

    pub(crate) fn finish(mut self, end: u64, end_ms: u64) -> Option<Self> {
        self.boundaries.retain(|(offset, ms)| *offset < end && *ms < end_ms);
        self.boundaries.push((end, end_ms));
        (self.boundaries.len() > 1).then_some(self)
    }
}

/// Cuts a time range out of a file. Returns `None` for AVI, for a damaged index, and for a range
/// after the end or of more than about an hour.
pub fn clip(
    info: &MediaInfo,
    size: u64,
    ms: &Range<u64>,
    read_block: ReadBlock,
) -> Option<ClipFile> {
    guarded(size, read_block, |file| match info.container {
        _ if ms.is_empty() => None,
        Container::Mp4 => mp4::cutting::clip(file, ms),
        Container::Matroska => matroska::cutting::clip(file, ms, info.duration_ms?),
        Container::MpegTs => mpeg_ts::cutting::clip(file, ms),
        Container::Avi => None,
    })
}

/// Returns the playlist of a transport stream or a fragmented MP4. Other files have an index, or
/// cannot be divided.
pub fn playlist(container: Container, size: u64, read_block: ReadBlock) -> Option<Playlist> {
    guarded(size, read_block, |file| match container {
        Container::Mp4 => mp4::cutting::playlist(file),
        Container::MpegTs => mpeg_ts::cutting::playlist(file),
        Container::Matroska | Container::Avi => None,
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
