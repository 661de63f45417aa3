//! Divides fragmented MP4 into the pieces that a player takes.

use std::{mem, time::Duration};

use crate::{
    error::{Reason, Result},
    mp4::{self, Track, find, u32_at, u64_at},
    sandbox::append,
};

const PIECE_BYTES_MAX: usize = 64 << 20;

/// A part of a viewing copy. In their order, the pieces are the file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    /// The first piece.
    Header {
        /// The boxes `ftyp` and `moov`.
        bytes: Vec<u8>,
        /// The media type with its codecs.
        mime: String,
    },
    /// Frames from a key frame on, and their sound.
    Fragment {
        /// The time of its first frame.
        start: Duration,
        /// How long it plays.
        duration: Duration,
        /// The boxes `moof` and `mdat`.
        bytes: Vec<u8>,
    },
}

impl Piece {
    /// Returns the content.
    pub fn bytes(&self) -> &[u8] {
        let (Self::Header { bytes, .. } | Self::Fragment { bytes, .. }) = self;
        bytes
    }

    /// Returns the content.
    pub fn into_bytes(self) -> Vec<u8> {
        let (Self::Header { bytes, .. } | Self::Fragment { bytes, .. }) = self;
        bytes
    }
}

/// Finds the pieces in the output of ffmpeg.
#[derive(Default)]
pub struct Splitter {
    pending: Vec<u8>,
    /// The end of the complete boxes in `pending`.
    complete: usize,
    timescales: Vec<u32>,
}

impl Splitter {
    /// Takes the next bytes, and returns the pieces that they complete.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Vec<Piece>> {
        let invalid = || Reason::Damaged.because("the decoder has written invalid MP4");
        append(&mut self.pending, bytes, PIECE_BYTES_MAX)?;
        let mut pieces = Vec::new();
        while let Some((kind, header_bytes, size)) = mp4::header(&self.pending[self.complete..])
            && size <= (self.pending.len() - self.complete) as u64
        {
            if size < header_bytes as u64 {
                return Err(invalid());
            }
            self.complete += size as usize;
            if matches!(&kind, b"moov" | b"mdat") {
                let end = mem::take(&mut self.complete);
                let bytes = self.pending[..end].to_vec();
                self.pending.drain(..end);
                let piece = if self.timescales.is_empty() {
                    self.header(bytes)
                } else {
                    self.fragment(bytes)
                };
                pieces.push(piece.ok_or_else(invalid)?);
            }
        }
        Ok(pieces)
    }

    fn header(&mut self, bytes: Vec<u8>) -> Option<Piece> {
        let (mut kind, mut codecs) = ("audio", Vec::new());
        for track in Track::all(find(&bytes, &[b"moov"])?) {
            self.timescales.push(track.timescale);
            if &track.handler == b"vide" {
                let profile_and_level = u32_at(track.video_settings(b"avcC")?, 0)? & 0xff_ffff;
                codecs.push(format!("avc1.{profile_and_level:06x}"));
                kind = "video";
            } else {
                codecs.push("mp4a.40.2".into());
            }
        }
        let mime = format!("{kind}/mp4; codecs=\"{}\"", codecs.join(","));
        (!codecs.is_empty()).then_some(Piece::Header { bytes, mime })
    }

    fn fragment(&self, bytes: Vec<u8>) -> Option<Piece> {
        let track = find(&bytes, &[b"moof", b"traf"])?;
        let defaults = find(track, &[b"tfhd"])?;
        let timescale = *self.timescales.get(u32_at(defaults, 4)?.checked_sub(1)? as usize)?;
        // Rounding can put the first frame a tick before 0.
        let start = u64_at(find(track, &[b"tfdt"])?, 4)?.cast_signed().max(0).cast_unsigned();
        let ticks = mp4::boxes(track)
            .filter(|(kind, _)| kind == b"trun")
            .try_fold(0_u64, |sum, (_, run)| sum.checked_add(run_ticks(run, defaults)?))?;
        let [start, duration] = [start, ticks].map(|it| Duration::from_secs(it) / timescale);
        start.checked_add(duration).map(|_| Piece::Fragment { start, duration, bytes })
    }
}

/// Returns the duration of a `trun`. Flags say which optional fields it and its `tfhd` have.
fn run_ticks(run: &[u8], defaults: &[u8]) -> Option<u64> {
    const SAMPLE_DURATION: u32 = 0x100;
    const SAMPLE_FIELDS: u32 = 0xf00;
    const RUN_FIELDS: u32 = 0x5;
    const DESCRIPTION_INDEX: u32 = 0x2;
    let bytes_of = |fields: u32| 4 * fields.count_ones() as usize;
    let (flags, count) = (u32_at(run, 0)?, u32_at(run, 4)?);
    if flags & SAMPLE_DURATION == 0 {
        let each = u32_at(defaults, 8 + bytes_of(u32_at(defaults, 0)? & DESCRIPTION_INDEX))?;
        return Some(u64::from(each) * u64::from(count));
    }
    let samples =
        run.get(8 + bytes_of(flags & RUN_FIELDS)..)?.chunks(bytes_of(flags & SAMPLE_FIELDS));
    samples.map(|it| u32_at(it, 0).map(u64::from)).sum()
}
