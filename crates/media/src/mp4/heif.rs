//! Photos in HEIF, such as HEIC and AVIF (ISO/IEC 23008-12). The picture, its tiles, thumbnails and
//! Exif data are numbered items.

use super::{child, next_box, seek, value};
use crate::fields::be;
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};
use crate::{BLOCK_BYTES, Properties, codec, exif};

const BRANDS: [&[u8]; 5] = [b"mif1", b"mif2", b"heic", b"heix", b"avif"];

pub(crate) fn matches(head: &[u8]) -> bool {
    let size = be(head, 0, 4).unwrap_or(0) as usize;
    head.get(4..8) == Some(b"ftyp")
        && size <= FIELD_BYTES_MAX
        && head.chunks(4).take(size / 4).any(|brand| BRANDS.contains(&brand))
}

/// Reads consecutive big-endian numbers.
struct Numbers<'a>(&'a [u8]);

impl Numbers<'_> {
    fn take(&mut self, length: u64) -> Option<u64> {
        let bytes = self.0.split_off(..length as usize)?;
        be(bytes, 0, bytes.len())
    }
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut meta = child(file, &(0..file.size), b"meta")?;
    meta.start += 4;
    // Reveals truncation. Only after the first data can a vendor append bytes that are no boxes.
    let mut rest = 0..file.size;
    seek(file, &mut rest, b"mdat");
    file.incomplete |= file.leniently(|file| {
        let mut is_cut = false;
        while seek(file, &mut rest, b"mdat").is_some() {
            is_cut = file.incomplete;
        }
        is_cut
    });
    let mut entries = child(file, &meta, b"iinf")?;
    entries.start += if file.read(&entries, 1)? == [0] { 6 } else { 8 };
    let mut exif_item = None;
    while let Some(entry) = seek(file, &mut entries, b"infe") {
        let entry = file.read(&entry, 16)?;
        let width = if *entry.first()? == 3 { 4 } else { 2 };
        match entry.get(6 + width..10 + width)? {
            b"Exif" => exif_item = exif_item.or(be(&entry, 4, width)),
            kind @ (b"hvc1" | b"av01" | b"avc1" | b"jpeg") => {
                _ = info.video_codec.get_or_insert_with(|| codec::name(kind))
            }
            _ => {}
        }
    }
    (info.width, info.height) = primary_size(file, &meta).unzip();
    if let Some(item) = exif_item {
        let span = locate(file, &meta, item)?;
        let skipped = be(&file.read(&span, 4)?, 0, 4)?;
        exif::parse(file, info, span.start + 4 + skipped..span.end);
    }
    info.width.map(drop)
}

fn primary_size(file: &mut Reader, meta: &Span) -> Option<(u32, u32)> {
    let primary = value(file, meta, b"pitm")?;
    let primary = be(&primary, 4, if *primary.first()? == 0 { 2 } else { 4 })?;
    let parent = child(file, meta, b"iprp")?;
    let bytes = child(file, &parent, b"ipma").and_then(|it| file.read(&it, BLOCK_BYTES))?;
    let mut numbers = Numbers(&bytes);
    let (version, flags, _count) = (numbers.take(1)?, numbers.take(3)?, numbers.take(4)?);
    let (width, mask) = if flags & 1 == 0 { (1, 0x7f) } else { (2, 0x7fff) };
    let own = loop {
        let item = numbers.take(if version == 0 { 2 } else { 4 })?;
        let indexes: Vec<_> = (0..numbers.take(1)?)
            .map(|_| Some(numbers.take(width)? & mask))
            .collect::<Option<_>>()?;
        if item == primary {
            break indexes;
        }
    };
    let mut rest = child(file, &parent, b"ipco")?;
    let mut properties = (1..).zip(std::iter::from_fn(|| next_box(file, &mut rest)));
    let (_, (_, size)) =
        properties.find(|(index, (kind, _))| kind == b"ispe" && own.contains(index))?;
    let size = file.read(&size, 12)?;
    Some((be(&size, 4, 4)? as u32, be(&size, 8, 4)? as u32))
}

/// Returns the first extent of an item.
fn locate(file: &mut Reader, meta: &Span, wanted: u64) -> Option<Span> {
    let bytes = child(file, meta, b"iloc").and_then(|it| file.read(&it, BLOCK_BYTES))?;
    let mut numbers = Numbers(&bytes);
    let (version, widths) = (numbers.take(4)? >> 24, numbers.take(2)?);
    let [offset_bytes, length_bytes, base_bytes, index_bytes] =
        [12, 8, 4, 0].map(|it| widths >> it & 15);
    let (method_bytes, index_bytes) = if version == 0 { (0, 0) } else { (2, index_bytes) };
    let id_bytes = if version < 2 { 2 } else { 4 };
    for _ in 0..numbers.take(id_bytes)? {
        let [item, method, _, base, extents] =
            [id_bytes, method_bytes, 2, base_bytes, 2].map(|it| numbers.take(it));
        if item? == wanted {
            let origin = if method? & 15 == 1 { child(file, meta, b"idat")?.start } else { 0 };
            let [_, offset, length] =
                [index_bytes, offset_bytes, length_bytes].map(|it| numbers.take(it));
            let start = origin.checked_add(base?)?.checked_add(offset?)?;
            return Some(start..start.checked_add(length?).filter(|end| *end <= file.size)?);
        }
        numbers.take(extents? * (index_bytes + offset_bytes + length_bytes))?;
    }
    None
}
