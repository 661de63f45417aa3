//! Writes the `moov` for the samples that were found, with only the boxes that ffmpeg needs.

use super::{
    Model,
    walk::{Sample, Samples},
};
use crate::mp4::{Track, boxed};

const MOVIE_TIMESCALE: u32 = 1000;
/// The usual frame rates have a whole number of these ticks.
const VIDEO_TIMESCALE: u32 = 120_000;
const IDENTITY_MATRIX: [u32; 9] = [1 << 16, 0, 0, 0, 1 << 16, 0, 0, 0, 1 << 30];

pub(super) fn write(model: &Model, samples: &Samples) -> Vec<u8> {
    let clock = |timescale| Clock {
        timescale,
        frame_seconds: model.frame_seconds,
        frames: samples.frames.len() as u32,
    };
    let rate_and_volume = words([1 << 16, 1 << 24, 0, 0]);
    let header = boxed(
        b"mvhd",
        &[&clock(MOVIE_TIMESCALE).header(), &rate_and_volume, &words(IDENTITY_MATRIX), &[0; 28]],
    );
    let keys = boxed(
        b"stss",
        &[&words([0, samples.keys.len() as u32]), &words(samples.keys.iter().copied())],
    );
    let video = track(&model.video, &clock(VIDEO_TIMESCALE), &samples.frames, &keys);
    let sound = model.sound.as_ref().filter(|_| !samples.sound.is_empty());
    let sound = sound.map(|it| track(it, &clock(it.timescale), &samples.sound, &[]));
    boxed(b"moov", &[&header, &video, &sound.unwrap_or_default()])
}

/// Converts numbers of frames to the ticks of a track.
struct Clock {
    timescale: u32,
    frame_seconds: f64,
    frames: u32,
}

impl Clock {
    fn ticks(&self, frame: u32) -> u64 {
        (f64::from(frame) * self.frame_seconds * f64::from(self.timescale)).round() as u64
    }

    /// Returns the start of `mvhd` and `mdhd` in version 1.
    fn header(&self) -> Vec<u8> {
        [&words([1 << 24, 0, 0, 0, 0, self.timescale])[..], &self.ticks(self.frames).to_be_bytes()]
            .concat()
    }
}

/// Each sample is a chunk of its own.
fn track(model: &Track, clock: &Clock, samples: &[Sample], keys: &[u8]) -> Vec<u8> {
    let count = samples.len() as u32;
    let ends = samples.iter().skip(1).map(|it| it.frame).chain([clock.frames]);
    let durations =
        samples.iter().zip(ends).map(|(it, end)| clock.ticks(end) - clock.ticks(it.frame));
    let offsets: Vec<u8> = samples.iter().flat_map(|it| it.offset.to_be_bytes()).collect();
    let tables = boxed(
        b"stbl",
        &[
            &boxed(b"stsd", &[&words([0, 1]), &boxed(&model.codec, &[model.entry])]),
            &boxed(
                b"stts",
                &[&words([0, count]), &words(durations.flat_map(|it| [1, it.max(1) as u32]))],
            ),
            keys,
            &boxed(b"stsc", &[&words([0, 1, 1, 1, 1])]),
            &boxed(b"stsz", &[&words([0, 0, count]), &words(samples.iter().map(|it| it.bytes))]),
            &boxed(b"co64", &[&words([0, count]), &offsets]),
        ],
    );
    let media = boxed(
        b"mdia",
        &[
            &boxed(b"mdhd", &[&clock.header(), &[0; 4]]),
            &boxed(b"hdlr", &[&[0; 8], &model.handler, &[0; 13]]),
            &boxed(b"minf", &[&tables]),
        ],
    );
    boxed(b"trak", &[&boxed(b"tkhd", &[model.header]), &media])
}

fn words(numbers: impl IntoIterator<Item = u32>) -> Vec<u8> {
    numbers.into_iter().flat_map(u32::to_be_bytes).collect()
}
