//! The clips of Custos 0.1.0. Its grants have their hashes, so the output must not change.

use std::ops::Range;

use super::header;
use super::video::{KEY_DISTANCE_MAX, Video};
use crate::playback::ClipFile;
use crate::reader::{BLOCK, Reader};

/// `duration_ms` is the end of a clip that has the last frame.
pub(crate) fn clip(file: &mut Reader, ms: &Range<u64>, duration_ms: u64) -> Option<ClipFile> {
    let video = Video::find(file)?;
    let (mut from, mut distance, mut key) = (video.bisect(file, ms.start), BLOCK, None);
    let start = loop {
        video.find_frame(file, from, |frame| {
            if frame.is_key && (frame.ms <= ms.start || (from == 0 && key.is_none())) {
                key = Some(frame);
            }
            frame.ms > ms.start && (from > 0 || key.is_some())
        });
        if key.is_some() || from == 0 || distance > KEY_DISTANCE_MAX {
            break key?;
        }
        (from, distance) = (from.saturating_sub(distance), distance * 2);
    };
    let from = video.bisect(file, ms.end - 1).max(start.offset);
    let (end, end_ms) = match video.find_frame(file, from, |it| it.ms >= ms.end) {
        Some(frame) => (frame.offset, frame.ms),
        None if file.size - from > KEY_DISTANCE_MAX => return None,
        None => (file.size, duration_ms),
    };
    (start.offset < end && ms.start < end_ms).then_some(())?;
    let (header, index) = header(file, video.stride)?;
    let media = Vec::from_iter(Some(start.offset..end));
    Some(ClipFile { header, index, media, covered_ms: start.ms..end_ms })
}
