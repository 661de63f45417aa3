//! As much of Matroska as carries raw frames and sound with their times from one ffmpeg, and to another.

use std::time::Duration;

use crate::{Running, error::Result, ffmpeg::SIDE_PIXELS_MAX, running::invalid_output};

const EBML: u64 = 0x1a45_dfa3;
const DOC_TYPE: u64 = 0x4282;
const SEGMENT: u64 = 0x1853_8067;
const INFO: u64 = 0x1549_a966;
const TIMESTAMP_SCALE: u64 = 0x2a_d7b1;
const TRACKS: u64 = 0x1654_ae6b;
const TRACK_ENTRY: u64 = 0xae;
const TRACK_NUMBER: u64 = 0xd7;
const TRACK_TYPE: u64 = 0x83;
const CODEC_ID: u64 = 0x86;
const DEFAULT_DURATION: u64 = 0x23_e383;
const VIDEO: u64 = 0xe0;
const PIXEL_WIDTH: u64 = 0xb0;
const PIXEL_HEIGHT: u64 = 0xba;
const DISPLAY_WIDTH: u64 = 0x54b0;
const DISPLAY_HEIGHT: u64 = 0x54ba;
const FOUR_CC: u64 = 0x2e_b524;
const COLOUR: u64 = 0x55b0;
/// The matrix, the transfer function and the primaries.
const COLOUR_CODES: [u64; 3] = [0x55b1, 0x55ba, 0x55bb];
const AUDIO: u64 = 0xe1;
const SAMPLING_FREQUENCY: u64 = 0xb5;
const CHANNELS: u64 = 0x9f;
const BIT_DEPTH: u64 = 0x6264;
const CLUSTER: u64 = 0x1f43_b675;
const TIMESTAMP: u64 = 0xe7;
const BLOCK_GROUP: u64 = 0xa0;
const BLOCK: u64 = 0xa1;
const SIMPLE_BLOCK: u64 = 0xa3;

const UNKNOWN_SIZE: usize = (1 << 56) - 1;
/// A block starts with its track, a time within its cluster, and flags.
const BLOCK_HEADER_BYTES: usize = 4;
const SOUND_BLOCK_BYTES_MAX: usize = 16 << 20;
const OTHER_ELEMENT_BYTES_MAX: usize = 1 << 20;

/// The type of a track, and also its number.
#[derive(Clone, Copy)]
pub(crate) enum Track {
    Picture = 1,
    Sound = 2,
}

/// Describes frames in planar YUV 4:2:0 with 8 bits and limited range.
#[derive(Clone, Copy, Debug, Default)]
pub struct FrameFormat {
    /// In pixels.
    pub width: u32,
    /// In pixels.
    pub height: u32,
    /// The width of a pixel, divided by its height.
    pub pixel_aspect: f64,
    /// How long a frame lasts on average.
    pub interval: Duration,
    /// The values of [`COLOUR_CODES`]; 0 if unknown.
    colours: [u8; 3],
}

/// Describes interleaved little-endian samples of 16 bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SoundFormat {
    /// Samples per second in each channel.
    pub rate: u32,
    /// One or two.
    pub channels: u32,
}

/// Reads a stream with one track of raw frames or of raw sound.
pub struct FrameReader {
    input: Running,
    format: FrameFormat,
    display: [u64; 2],
    has_begun: bool,
    cluster_time: u64,
}

impl FrameReader {
    /// Reads nothing yet.
    pub fn new(input: Running) -> Self {
        let (format, display, has_begun, cluster_time) = Default::default();
        Self { input, format, display, has_begun, cluster_time }
    }

    /// It is known from the first frame on, and cannot change.
    pub(crate) fn format(&self) -> FrameFormat {
        let [width, height] = self.display.map(|it| it as f64);
        let aspect = width * f64::from(self.format.height) / height / f64::from(self.format.width);
        let pixel_aspect = if (0.1..=10.0).contains(&aspect) { aspect } else { 1.0 };
        FrameFormat { pixel_aspect, ..self.format }
    }

    /// Returns the time stamp and the pixels of the next frame.
    pub fn read(&mut self) -> Result<Option<(u64, Vec<u8>)>> {
        let Some(bytes) = self.find_block()? else { return Ok(None) };
        let (width, height) = (side(self.format.width)?, side(self.format.height)?);
        let is_frame = bytes == width * height + 2 * width.div_ceil(2) * height.div_ceil(2);
        if is_frame { self.block(bytes).map(Some) } else { Err(invalid_output()) }
    }

    /// Returns the time stamp and the samples of the next block of sound.
    pub(crate) fn read_sound(&mut self) -> Result<Option<(u64, Vec<u8>)>> {
        let Some(bytes) = self.find_block()? else { return Ok(None) };
        if bytes <= SOUND_BLOCK_BYTES_MAX {
            self.block(bytes).map(Some)
        } else {
            Err(invalid_output())
        }
    }

    /// Returns the size of the content of the next block.
    fn find_block(&mut self) -> Result<Option<usize>> {
        while self.input.has_more()? {
            let (id, size) = (self.marked_number()?, self.marked_number()?);
            match (id, (size - (1 << size.ilog2())) as usize) {
                (SEGMENT | TRACKS | TRACK_ENTRY | VIDEO | COLOUR | CLUSTER | BLOCK_GROUP, _) => {}
                (SIMPLE_BLOCK | BLOCK, size) => {
                    return size
                        .checked_sub(BLOCK_HEADER_BYTES)
                        .map(Some)
                        .ok_or_else(invalid_output);
                }
                (_, size @ ..=OTHER_ELEMENT_BYTES_MAX) => {
                    let value = big_endian(0, &self.input.read_exact(size)?);
                    self.note(id, value);
                }
                _ => return Err(invalid_output()),
            }
        }
        Ok(None)
    }

    /// The first bit that is set tells the length.
    fn marked_number(&mut self) -> Result<u64> {
        match self.input.read_exact(1)?[0] {
            0 => Err(invalid_output()),
            first => Ok(big_endian(first, &self.input.read_exact(first.leading_zeros() as usize)?)),
        }
    }

    fn note(&mut self, id: u64, value: u64) {
        match id {
            TIMESTAMP => self.cluster_time = value,
            _ if self.has_begun => {}
            PIXEL_WIDTH => self.format.width = value as u32,
            PIXEL_HEIGHT => self.format.height = value as u32,
            DISPLAY_WIDTH => self.display[0] = value,
            DISPLAY_HEIGHT => self.display[1] = value,
            _ => {
                if let Some(at) = COLOUR_CODES.iter().position(|it| *it == id) {
                    self.format.colours[at] = value as u8;
                }
            }
        }
    }

    fn block(&mut self, bytes: usize) -> Result<(u64, Vec<u8>)> {
        self.has_begun = true;
        let header = self.input.read_exact(BLOCK_HEADER_BYTES)?;
        let offset = i16::from_be_bytes([header[1], header[2]]);
        Ok((self.cluster_time.saturating_add_signed(offset.into()), self.input.read_exact(bytes)?))
    }
}

/// Checks a width or height that a child has stated.
pub(crate) fn side(pixels: u32) -> Result<usize> {
    (1..=SIDE_PIXELS_MAX).contains(&pixels).then_some(pixels as usize).ok_or_else(invalid_output)
}

fn big_endian(first: u8, rest: &[u8]) -> u64 {
    rest.iter().fold(first.into(), |sum, it| sum << 8 | u64::from(*it))
}

/// Returns the start of a stream whose times are microseconds.
pub(crate) fn header(frames: Option<FrameFormat>, sound: Option<SoundFormat>) -> Vec<u8> {
    let tracks =
        Vec::from_iter(frames.map(picture_track).into_iter().chain(sound.map(sound_track)));
    [
        parent(EBML, &[element(DOC_TYPE, b"matroska")]),
        head(SEGMENT, UNKNOWN_SIZE),
        parent(INFO, &[number(TIMESTAMP_SCALE, 1000)]),
        parent(TRACKS, &tracks),
    ]
    .concat()
}

/// Returns what precedes so many bytes of a track.
pub(crate) fn block_header(track: Track, time: Duration, bytes: usize) -> Vec<u8> {
    const KEY_FRAME: u8 = 0x80;
    let start = [
        number(TIMESTAMP, time.as_micros() as u64),
        head(SIMPLE_BLOCK, BLOCK_HEADER_BYTES + bytes),
        vec![0x80 | track as u8, 0, 0, KEY_FRAME],
    ]
    .concat();
    [head(CLUSTER, start.len() + bytes), start].concat()
}

fn picture_track(format: FrameFormat) -> Vec<u8> {
    let known = COLOUR_CODES.into_iter().zip(format.colours).filter(|(_, code)| *code != 0);
    let video = [
        number(PIXEL_WIDTH, format.width.into()),
        number(PIXEL_HEIGHT, format.height.into()),
        element(FOUR_CC, b"I420"),
        parent(COLOUR, &Vec::from_iter(known.map(|(id, code)| number(id, code.into())))),
    ];
    let interval = number(DEFAULT_DURATION, format.interval.as_nanos() as u64);
    track(Track::Picture, b"V_UNCOMPRESSED", [interval, parent(VIDEO, &video)].concat())
}

fn sound_track(format: SoundFormat) -> Vec<u8> {
    let audio = [
        number(SAMPLING_FREQUENCY, f64::from(format.rate).to_bits()),
        number(CHANNELS, format.channels.into()),
        number(BIT_DEPTH, 16),
    ];
    track(Track::Sound, b"A_PCM/INT/LIT", parent(AUDIO, &audio))
}

fn track(track: Track, codec: &[u8], details: Vec<u8>) -> Vec<u8> {
    let [id, kind] = [TRACK_NUMBER, TRACK_TYPE].map(|it| number(it, track as u64));
    parent(TRACK_ENTRY, &[id, kind, element(CODEC_ID, codec), details])
}

fn head(id: u64, size: usize) -> Vec<u8> {
    let size = (1 << 56 | size as u64).to_be_bytes();
    [&id.to_be_bytes()[id.leading_zeros() as usize / 8..], &size].concat()
}

fn element(id: u64, body: &[u8]) -> Vec<u8> {
    [&head(id, body.len()), body].concat()
}

fn number(id: u64, value: u64) -> Vec<u8> {
    element(id, &value.to_be_bytes())
}

fn parent(id: u64, children: &[Vec<u8>]) -> Vec<u8> {
    element(id, &children.concat())
}
