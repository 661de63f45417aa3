//! Checks the frames that the tables of a track call key frames.

use std::ops::ControlFlow;

use super::SAMPLES_MAX;
use crate::codec;
use crate::mp4::samples::{Movie, Sample, Track};
use crate::mp4::{child, value};
use crate::playback::frames::{Coding, Frame, Framing};
use crate::playback::{LEAD_MAX, ticks};
use crate::reader::Reader;

/// Where the boxes of the first entry start in the `stsd` of a picture.
const ENTRY_BOXES_AT: u64 = 8 + 86;

fn coding(file: &mut Reader, track: &Track) -> Option<Coding> {
    Coding::of(&codec::name(value(file, &track.stbl, b"stsd")?.get(12..16)?))
}

fn frame(file: &mut Reader, track: &Track, sample: &Sample) -> Option<Frame> {
    let (coding, entries) = (coding(file, track)?, child(file, &track.stbl, b"stsd")?);
    let kind = if coding == Coding::H264 { b"avcC" } else { b"hvcC" };
    let configuration = value(file, &(entries.start + ENTRY_BOXES_AT..entries.end), kind)?;
    Framing::new(coding, &configuration)?.frame(file, sample.span())
}

/// Whether a key frame can follow any other frame.
pub(super) fn resets_decoder(file: &mut Reader, track: &Track, key: &Sample) -> bool {
    coding(file, track).is_none() || frame(file, track, key) == Some(Frame::Reset)
}

pub(super) fn is_complete(file: &mut Reader, track: &Track, key: &Sample) -> bool {
    frame(file, track, key).is_none_or(Frame::is_complete)
}

/// Returns the ticks of the last complete key frame that is shown shortly before `start`.
pub(super) fn complete_before(
    file: &mut Reader,
    movie: &Movie,
    number: usize,
    start: i64,
) -> Option<i64> {
    let (track, mut keys) = (&movie.tracks[number], Vec::new());
    let near = start.saturating_sub(ticks(LEAD_MAX, track.timescale))..=start;
    movie.samples(file, number, |sample| {
        keys.extend(Some(sample).filter(|it| it.is_key && near.contains(&it.shown_at())));
        match sample.decoded_at.min(sample.shown_at()) > start || keys.len() == SAMPLES_MAX {
            true => ControlFlow::Break(()),
            false => ControlFlow::Continue(()),
        }
    });
    keys.iter().rfind(|it| is_complete(file, track, it)).map(Sample::shown_at)
}
