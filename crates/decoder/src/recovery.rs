//! Rebuilds the index of an MP4 whose recorder stopped before it wrote one.
//!
//! A healthy file of the same recorder gives the settings of the codecs and the frame rate. The
//! frames are recognized in the content ([`frames`], [`walk`]), and what lies between them is the
//! sound. The [`index`] is appended to a view of the original, which is neither changed nor copied.

mod frames;
mod index;
mod walk;

use std::{io, ops::Range, sync::Arc};

use self::{frames::Codec, walk::Walk};
use crate::{
    Control, Source,
    error::{Reason, Result},
    mp4::{self, Kind, Track, find, u32_at, u64_at},
    source::Reader,
};

const INDEX_BYTES_MAX: u64 = 32 << 20;
const TOP_BOXES_MAX: usize = 64;
/// The header of a box with a size of 64 bits.
const HEADER_BYTES: usize = 16;
/// How much of the healthy file is read to learn how the recorder begins its frames.
const EXAMPLE_BYTES: usize = 12 << 20;
const EXAMPLES_MAX: usize = 500;

/// Returns `source` with an index for its H.264 or H.265 frames and its sound. It decodes nothing,
/// so it does not notice if the settings of `healthy` do not fit.
pub fn rebuild_index(
    source: Arc<dyn Source>,
    healthy: &dyn Source,
    control: &Control,
) -> Result<Arc<dyn Source>> {
    let failure = |why| Reason::Unrecoverable.because(why);
    let mut healthy = Reader::new(healthy);
    let moov =
        top_box(&mut healthy, b"moov")?.ok_or_else(|| failure("the healthy file has no index"))?;
    let moov = healthy.read(moov.start, (moov.end - moov.start).min(INDEX_BYTES_MAX) as usize)?;
    let model = Model::parse(&moov)
        .ok_or_else(|| failure("the healthy file lists no H.264 or H.265 frames"))?;

    let mut walk = Walk::new(model.codec, model.sound_unit_bytes());
    let chunks: Vec<u64> = model.chunk_offsets().take(EXAMPLES_MAX).collect();
    if let Some(&first) = chunks.first() {
        let example = healthy.read(first, EXAMPLE_BYTES)?;
        chunks
            .iter()
            .filter_map(|it| example.get(it.checked_sub(first)? as usize..))
            .for_each(|it| walk.learn(it));
    }

    let mut reader = Reader::new(&*source);
    // The size that `mdat` claims was never corrected, and its header can be missing.
    let start = top_box(&mut reader, b"mdat")?.map_or(0, |it| it.start).max(HEADER_BYTES as u64);
    let samples = walk.run(&mut reader, start, control)?;
    if samples.frames.is_empty() {
        return Err(failure("the file has no complete key frame of the healthy file's codec"));
    }
    let (content_bytes, index) = (reader.size, index::write(&model, &samples));
    Ok(Arc::new(Indexed { source, content_bytes, index }))
}

/// Returns where the body of a box claims to be.
fn top_box(file: &mut Reader, wanted: &Kind) -> Result<Option<Range<u64>>> {
    let mut offset = 0_u64;
    for _ in 0..TOP_BOXES_MAX {
        let Some((kind, header_bytes, size)) = mp4::header(&file.read(offset, HEADER_BYTES)?)
        else {
            break;
        };
        let body = offset + header_bytes as u64;
        offset = offset.saturating_add(size).max(body);
        if kind == *wanted {
            return Ok(Some(body..offset));
        }
    }
    Ok(None)
}

/// What is taken from the healthy file.
struct Model<'a> {
    video: Track<'a>,
    sound: Option<Track<'a>>,
    codec: Codec,
    frame_seconds: f64,
}

impl<'a> Model<'a> {
    fn parse(moov: &'a [u8]) -> Option<Self> {
        let track = |handler: &Kind| Track::all(moov).find(|it| it.handler == *handler);
        let video = track(b"vide")?;
        let codec = match &video.codec {
            b"avc1" | b"avc3" => Codec::h264(video.video_settings(b"avcC")?),
            b"hvc1" | b"hev1" => Codec::H265,
            _ => return None,
        };
        let (mut frames, mut ticks) = (0.0, 0.0);
        for run in find(video.tables, &[b"stts"])?.get(8..)?.chunks_exact(8) {
            let count = f64::from(u32_at(run, 0)?);
            frames += count;
            ticks += count * f64::from(u32_at(run, 4)?);
        }
        let frame_seconds = ticks / frames / f64::from(video.timescale);
        (1e-3..60.0).contains(&frame_seconds).then(|| Self {
            video,
            sound: track(b"soun"),
            codec,
            frame_seconds,
        })
    }

    fn chunk_offsets(&self) -> impl Iterator<Item = u64> {
        let table =
            |kind| find(self.video.tables, &[kind]).and_then(|it| it.get(8..)).unwrap_or_default();
        let short = table(b"stco").chunks(4).filter_map(|it| u32_at(it, 0).map(u64::from));
        short.chain(table(b"co64").chunks(8).filter_map(|it| u64_at(it, 0)))
    }

    /// Returns a number that divides the length of every piece of sound.
    fn sound_unit_bytes(&self) -> u64 {
        match self.sound.as_ref().map(|it| &it.codec) {
            Some(b"sowt" | b"twos") => 2,
            _ => 1,
        }
    }
}

/// The whole original as one `mdat`, whose header covers its first bytes, and then the index.
struct Indexed {
    source: Arc<dyn Source>,
    content_bytes: u64,
    index: Vec<u8>,
}

impl Source for Indexed {
    fn size(&self) -> u64 {
        self.content_bytes + self.index.len() as u64
    }

    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        let of_content = self.content_bytes.saturating_sub(offset).min(length as u64) as usize;
        let mut bytes =
            if of_content == 0 { Vec::new() } else { self.source.read_at(offset, of_content)? };
        let header = [*b"\0\0\0\x01mdat", self.content_bytes.to_be_bytes()].concat();
        bytes
            .iter_mut()
            .zip(header.iter().skip(offset as usize))
            .for_each(|(byte, new)| *byte = *new);
        bytes.append(
            &mut self
                .index
                .read_at(offset.saturating_sub(self.content_bytes), length - of_content)?,
        );
        Ok(bytes)
    }
}
