//! Reads duration, capture time, codecs, resolution and GPS area from media files, and cuts
//! videos into clips and segments.
//!
//! Owns the recognition and parsing of each [`Format`]. Must not know I/O, clocks
//! or async code: the caller supplies the blocks.
//!
//! The content is untrusted. This crate walks the structure of a file within the limits in
//! `reader.rs`. Libraries decode only short pieces, so that no size or count in a file can cause a
//! large allocation.
//!
//! Start with [`inspect`], then [`clip`].

mod amr;
mod asf;
mod avi;
mod codec;
mod dav;
mod exif;
mod extensions;
mod fields;
mod gps;
mod jpeg;
mod matroska;
mod mp4;
mod mpeg_ps;
mod mpeg_ts;
mod other_content;
mod playback;
mod reader;
mod route;
mod scanner;
mod signatures;
mod timeline;
mod wav;

use std::ops::{Deref, DerefMut};
use std::panic::{AssertUnwindSafe, catch_unwind};

use custos_core::media::{FileProperties, Format, TimeSource};
use custos_core::{EvidenceKind, Timestamp};

pub use crate::extensions::{kind_of_name, likely_kind};
pub use crate::other_content::other_content;
pub use crate::playback::{ClipError, ClipFile, Playlist, clip, clip_v1, gps_track, playlist};
use crate::reader::Reader;
pub use crate::scanner::Scanner;

/// Unit in which [`inspect`] reads a file.
pub const BLOCK_BYTES: usize = 64 << 10;

/// Returns the block with a number. Only the last block can be short.
pub type ReadBlock<'a> = &'a mut dyn FnMut(u64) -> Option<Vec<u8>>;

/// The start of a file that tells its format.
const HEAD_BYTES: usize = 2048;

/// What the parsers fill in: the properties that the ledger keeps, and the positions behind their
/// area.
#[derive(Default)]
struct Properties {
    info: FileProperties,
    route: route::Route,
    /// The route without outliers, once the file is parsed.
    track: Vec<[i32; 2]>,
    is_android: bool,
    picture: TrackChoice,
    sound: TrackChoice,
}

/// Chooses among the tracks of one kind as players do: the first default one, or else the first.
#[derive(Default)]
struct TrackChoice {
    /// Of the track that is chosen so far.
    is_default: Option<bool>,
}

impl TrackChoice {
    /// Returns whether the next track replaces the choice.
    fn takes(&mut self, is_default: bool) -> bool {
        let is_better = Some(is_default) > self.is_default;
        self.is_default = self.is_default.max(Some(is_default));
        is_better
    }
}

impl Deref for Properties {
    type Target = FileProperties;

    fn deref(&self) -> &FileProperties {
        &self.info
    }
}

impl DerefMut for Properties {
    fn deref_mut(&mut self) -> &mut FileProperties {
        &mut self.info
    }
}

impl Properties {
    /// Takes a time of capture, unless one is known that is at least as reliable.
    fn offer_time(&mut self, time: Option<Timestamp>, source: TimeSource) {
        if time.is_some() && Some(source) > self.time_source {
            (self.info.captured_at, self.info.time_source) = (time, Some(source));
        }
    }

    /// Offers the time in the text of a tag.
    fn offer_tag(&mut self, text: &str) {
        if let Some((time, source)) = fields::parse_time(text) {
            self.offer_time(Some(time), source);
        }
    }

    fn finish(&mut self) {
        if self.width.unwrap_or(0) == 0 || self.height.unwrap_or(0) == 0 {
            (self.info.width, self.info.height) = (None, None);
        }
        if self.is_android
            && self.time_source == Some(TimeSource::Header)
            && let Some((end, ms)) = self.captured_at.zip(self.duration_ms)
        {
            let start = fields::time(end.as_millis().saturating_sub_unsigned(ms));
            self.offer_time(start, TimeSource::HeaderEnd);
        }
        self.route.remove_outliers(self.info.duration_ms);
        self.offer_time(self.route.start(&self.info), TimeSource::Gps);
        (self.info.area, self.track) = (self.route.area(), self.route.track());
    }
}

/// Recognizes the format from the start of a file, unless that is long padding.
fn format_of(head: &[u8]) -> Option<Format> {
    Some(match head {
        _ if mp4::heif::matches(head) => Format::Heif,
        _ if mp4::matches(head) => Format::Mp4,
        _ if matroska::matches(head) => Format::Matroska,
        _ if avi::matches(head) => Format::Avi,
        _ if wav::matches(head) => Format::Wav,
        _ if asf::matches(head) => Format::Asf,
        _ if amr::matches(head) => Format::Amr,
        _ if jpeg::matches(head) => Format::Jpeg,
        _ if dav::start(head).is_some() => Format::Dav,
        _ if mpeg_ps::start(head).is_some() => Format::MpegPs,
        _ => mpeg_ts::stride(head).map(|_| Format::MpegTs)?,
    })
}

/// Reads the properties of a file of `size` bytes. `scanner` has seen as much of it as the caller
/// had at hand, which can be nothing.
///
/// `read_block` is called at most once per block, at most 256 times, and never again after it has
/// returned `None`.
///
/// Returns `None` if the format is not recognized, which includes an unreadable first block.
pub fn inspect(size: u64, scanner: &Scanner, read_block: ReadBlock) -> Option<FileProperties> {
    parse_scanned(Reader::new(size, read_block), scanner).map(|it| it.info)
}

/// As [`inspect`], but only for the formats that every client knows.
pub fn probe(size: u64, read_block: ReadBlock) -> Option<FileProperties> {
    parse(Reader::new(size, read_block))?.summary()
}

/// Tells video, audio and photos apart by their content. Returns `None` if it does not tell.
pub fn kind_of(size: u64, read_block: ReadBlock) -> Option<EvidenceKind> {
    let mut file = Reader::new(size, read_block);
    file.wants_positions = false;
    match file.leniently(recognize) {
        Some(_) => parse(file)?.kind(),
        None => catch_unwind(AssertUnwindSafe(|| signatures::kind(&mut file))).ok()?,
    }
}

fn recognize(file: &mut Reader) -> Option<Format> {
    let head = file.read(&(0..file.size), HEAD_BYTES)?;
    match format_of(&head) {
        Some(Format::Jpeg) if jpeg::is_video(file) => None,
        None => mp4::follows_padding(file).then_some(Format::Mp4),
        format => format,
    }
}

fn parse(file: Reader) -> Option<Properties> {
    parse_scanned(file, &Scanner::default())
}

fn parse_scanned(mut file: Reader, scanner: &Scanner) -> Option<Properties> {
    let head = file.read(&(0..file.size), HEAD_BYTES)?;
    let format = recognize(&mut file)?;
    let mut info = Properties { info: FileProperties::of_format(format), ..Properties::default() };
    // Each parser fills in what it finds and returns `None` if it cannot continue.
    let parse = |file: &mut Reader, info: &mut Properties| match format {
        Format::Mp4 => mp4::parse(file, info),
        Format::Matroska => matroska::parse(file, info),
        Format::MpegTs => mpeg_ts::parse(file, info, scanner),
        Format::Avi => avi::parse(file, info, scanner),
        Format::MpegPs => mpeg_ps::parse(file, info, scanner, mpeg_ps::start(&head)?),
        Format::Dav => dav::parse(file, info, dav::start(&head)?),
        Format::Asf => asf::parse(file, info),
        Format::Wav => wav::parse(file, info),
        Format::Amr => amr::parse(file, info, scanner),
        Format::Jpeg => jpeg::parse(file, info),
        Format::Heif => mp4::heif::parse(file, info),
        _ => None,
    };
    let outcome = catch_unwind(AssertUnwindSafe(|| parse(&mut file, &mut info)));
    info.incomplete = file.incomplete || !matches!(outcome, Ok(Some(())));
    info.finish();
    Some(info)
}
