//! Reads and writes the boxes of MP4.

use std::iter;

pub(crate) type Kind = [u8; 4];

pub(crate) fn u32_at(bytes: &[u8], offset: usize) -> Option<u32> {
    Some(u32::from_be_bytes(*bytes.get(offset..)?.first_chunk()?))
}

pub(crate) fn u64_at(bytes: &[u8], offset: usize) -> Option<u64> {
    Some(u64::from_be_bytes(*bytes.get(offset..)?.first_chunk()?))
}

/// Returns the kind of the box at the start, the size of its header, and the size that it claims.
pub(crate) fn header(bytes: &[u8]) -> Option<(Kind, usize, u64)> {
    let kind = u32_at(bytes, 4)?.to_be_bytes();
    Some(match u32_at(bytes, 0)? {
        1 => (kind, 16, u64_at(bytes, 8)?),
        size => (kind, 8, size.into()),
    })
}

/// Lists the kinds and bodies of boxes, up to the first that is incomplete.
pub(crate) fn boxes(mut bytes: &[u8]) -> impl Iterator<Item = (Kind, &[u8])> {
    iter::from_fn(move || {
        let (kind, header_bytes, size) = header(bytes)?;
        let body = bytes.get(header_bytes..size as usize)?;
        bytes = &bytes[size as usize..];
        Some((kind, body))
    })
}

/// Returns the body of the first box at a path.
pub(crate) fn find<'a>(bytes: &'a [u8], path: &[&Kind]) -> Option<&'a [u8]> {
    path.iter()
        .try_fold(bytes, |parent, name| Some(boxes(parent).find(|(kind, _)| kind == *name)?.1))
}

pub(crate) fn boxed(kind: &Kind, parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&(body.len() as u32 + 8).to_be_bytes(), kind, &body[..]].concat()
}

/// What a `trak` says about its samples.
pub(crate) struct Track<'a> {
    pub(crate) header: &'a [u8],
    pub(crate) handler: Kind,
    /// Ticks per second; not 0.
    pub(crate) timescale: u32,
    /// The body of `stbl`.
    pub(crate) tables: &'a [u8],
    pub(crate) codec: Kind,
    /// The body of the first sample entry.
    pub(crate) entry: &'a [u8],
}

impl<'a> Track<'a> {
    pub(crate) fn all(moov: &'a [u8]) -> impl Iterator<Item = Self> {
        boxes(moov).filter(|(kind, _)| kind == b"trak").filter_map(|(_, trak)| Self::parse(trak))
    }

    fn parse(trak: &'a [u8]) -> Option<Self> {
        let times = find(trak, &[b"mdia", b"mdhd"])?;
        let tables = find(trak, &[b"mdia", b"minf", b"stbl"])?;
        let (codec, entry) = boxes(find(tables, &[b"stsd"])?.get(8..)?).next()?;
        Some(Self {
            header: find(trak, &[b"tkhd"])?,
            handler: u32_at(find(trak, &[b"mdia", b"hdlr"])?, 8)?.to_be_bytes(),
            timescale: u32_at(times, if *times.first()? == 1 { 20 } else { 12 })
                .filter(|it| *it > 0)?,
            tables,
            codec,
            entry,
        })
    }

    /// Returns a box with the settings of a video codec.
    pub(crate) fn video_settings(&self, kind: &Kind) -> Option<&'a [u8]> {
        const FIXED_BYTES: usize = 78;
        find(self.entry.get(FIXED_BYTES..)?, &[kind])
    }
}
