//! Reads duration, capture time, codecs, resolution and GPS area from video files, and cuts
//! them into clips and segments.
//!
//! Owns the recognition and parsing of MP4, Matroska, MPEG-TS and AVI. Must not know I/O, clocks
//! or async code: the caller supplies the blocks.
//!
//! The content is untrusted. This crate walks the structure of a file within the limits in
//! `reader.rs`. Libraries decode only short pieces, so that no size or count in a file can cause a
//! large allocation.
//!
//! Start with [`probe`], then [`clip`].

mod avi;
mod codec;
mod fields;
mod gps;
mod matroska;
mod mp4;
mod mpeg_ts;
mod playback;
mod reader;

use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind};

use custos_core::media::{Container, MediaInfo};

pub use crate::playback::{ClipFile, Playlist, clip, gps_track, playlist};
use crate::reader::Reader;

/// Unit in which [`probe`] reads a file.
pub const BLOCK_BYTES: usize = 64 << 10;

/// Returns the block with a number. Only the last block can be short.
pub type ReadBlock<'a> = &'a mut dyn FnMut(u64) -> Option<Vec<u8>>;

/// What the parsers fill in: the properties that the ledger keeps, and the positions behind their
/// area.
struct Properties {
    info: MediaInfo,
    track: Vec<[i32; 2]>,
}

impl Deref for Properties {
    type Target = MediaInfo;

    fn deref(&self) -> &MediaInfo {
        &self.info
    }
}

impl DerefMut for Properties {
    fn deref_mut(&mut self) -> &mut MediaInfo {
        &mut self.info
    }
}

/// Recognizes the format from the first block, or from the whole file if it is shorter.
#[must_use]
pub fn sniff(head: &[u8]) -> Option<Container> {
    if mp4::matches(head) {
        Some(Container::Mp4)
    } else if matroska::matches(head) {
        Some(Container::Matroska)
    } else if avi::matches(head) {
        Some(Container::Avi)
    } else {
        mpeg_ts::stride(head).map(|_| Container::MpegTs)
    }
}

/// Reads the properties of a file of `size` bytes.
///
/// `read_block` is called at most once per block, at most 256 times, and never again after it has
/// returned `None`.
///
/// Returns `None` if the format is not recognized, which includes an unreadable first block.
pub fn probe(size: u64, read_block: ReadBlock) -> Option<MediaInfo> {
    parse(Reader::new(size, read_block)).map(|it| it.info)
}

fn parse(mut file: Reader) -> Option<Properties> {
    let container = sniff(&file.read(&(0..file.size), BLOCK_BYTES)?)?;
    let mut info = Properties { info: MediaInfo::of_container(container), track: Vec::new() };
    // Each parser fills in what it finds and returns `None` if it cannot continue.
    let parse = match info.container {
        Container::Mp4 => mp4::parse,
        Container::Matroska => matroska::parse,
        Container::MpegTs => mpeg_ts::parse,
        Container::Avi => avi::parse,
    };
    let outcome = catch_unwind(AssertUnwindSafe(|| parse(&mut file, &mut info)));
    info.incomplete = file.incomplete || !matches!(outcome, Ok(Some(())));
    if info.width.unwrap_or(0) == 0 || info.height.unwrap_or(0) == 0 {
        (info.width, info.height) = (None, None);
    }
    Some(info)
}
