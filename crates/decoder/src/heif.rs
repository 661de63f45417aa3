//! Unpacks a HEIC or AVIF photo (ISO/IEC 23008-12) to a stream with one frame for each tile. The ffmpeg
//! of most distributions cannot open such a photo, or decodes only one of its tiles.

use crate::{
    Source,
    error::{Reason, Result},
    ffmpeg::{SIDE_PIXELS_MAX, probe::too_large},
    mp4::{Kind, boxes, find, u32_at},
    source::Reader,
};

const HEIC_BRANDS: [&[u8]; 2] = [b"heic", b"heix"];
/// Those of any still picture. An animation has them too.
const STILL_BRANDS: [&[u8]; 3] = [b"avif", b"mif1", b"mif2"];
const MOVING_BRANDS: [&[u8]; 6] = [b"avis", b"msf1", b"isom", b"iso8", b"mp41", b"mp42"];
/// For AV1 with one frame in each second, and without a size.
const IVF_HEADER: &[u8; 32] = b"DKIF\0\0\x20\0AV01\0\0\0\0\x01\0\0\0\x01\0\0\0\0\0\0\0\0\0\0\0";
const AV1_DELIMITER: [u8; 2] = [0x12, 0];
const HEAD_BYTES: usize = 256;
/// Of the file, and of the stream.
const BYTES_MAX: usize = 128 << 20;
const META_BYTES_MAX: usize = 1 << 20;
const TILES_MAX: usize = 1024;

/// How ffmpeg makes the photo from the frames. No part of it is text from the file.
#[derive(Clone, Debug)]
pub struct Heif {
    /// Further options of the filter `scale`.
    pub(crate) colours: String,
    /// Filters that join, crop and turn the tiles.
    pub(crate) arrangement: String,
    size: [usize; 2],
}

/// Returns the stream of a HEIC or AVIF photo, or `None` for any other file.
pub fn unpack_heif(source: &dyn Source) -> Result<Option<(Vec<u8>, Heif)>> {
    let mut reader = Reader::new(source);
    let head = reader.read(0, HEAD_BYTES)?;
    let brands = find(&head, &[b"ftyp"]).unwrap_or_default();
    let has = |any: &[&[u8]]| brands.chunks(4).any(|it| any.contains(&it));
    let is_photo = has(&HEIC_BRANDS) || has(&STILL_BRANDS) && !has(&MOVING_BRANDS);
    if !is_photo {
        return Ok(None);
    }
    let file = reader.read(0, BYTES_MAX)?;
    let meta = find(&file, &[b"meta"]).and_then(|it| it.get(4..));
    let meta = meta.filter(|it| it.len() <= META_BYTES_MAX);
    match meta.and_then(|meta| Items { file: &file, meta }.primary()) {
        Some((_, it)) if it.size.iter().any(|it| *it > SIDE_PIXELS_MAX as usize) => {
            Err(too_large())
        }
        None if meta.is_some() && find(&file, &[b"mdat"]).is_some() => Err(Reason::Unrecognized
            .because("the photo is neither one picture nor a grid of tiles in H.265 or AV1")),
        None => Err(Reason::Damaged.because("the photo is incomplete")),
        unpacked => Ok(unpacked),
    }
}

/// Reads consecutive fields.
struct Fields<'a>(&'a [u8]);

impl<'a> Fields<'a> {
    fn bytes(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    fn number(&mut self, length: usize) -> Option<usize> {
        Some(self.bytes(length)?.iter().fold(0, |sum, it| sum << 8 | usize::from(*it)))
    }

    /// Reads a version and flags. IDs of items have four bytes from the version `wide` on.
    fn id_bytes(&mut self, wide: usize) -> Option<usize> {
        Some(if self.number(4)? >> 24 < wide { 2 } else { 4 })
    }

    /// Appends a unit of H.265, which follows its length.
    fn copy_unit(&mut self, length_bytes: usize, stream: &mut Vec<u8>) -> Option<()> {
        let length = self.number(length_bytes)?;
        stream.extend([0, 0, 0, 1].iter().chain(self.bytes(length)?));
        (stream.len() <= BYTES_MAX).then_some(())
    }
}

type Properties<'a> = Vec<(Kind, &'a [u8])>;

fn property<'a>(all: &Properties<'a>, kind: &Kind) -> Option<&'a [u8]> {
    all.iter().find(|it| it.0 == *kind).map(|it| it.1)
}

fn size_of(all: &Properties) -> Option<[usize; 2]> {
    let size = property(all, b"ispe")?;
    Some([u32_at(size, 4)? as usize, u32_at(size, 8)? as usize])
}

/// The picture, its tiles and its thumbnails are numbered items.
struct Items<'a> {
    file: &'a [u8],
    meta: &'a [u8],
}

impl<'a> Items<'a> {
    fn primary(&self) -> Option<(Vec<u8>, Heif)> {
        let mut fields = Fields(find(self.meta, &[b"pitm"])?);
        let primary = fields.id_bytes(1).and_then(|it| fields.number(it))?;
        let own = self.properties(primary)?;
        let (tiles, [rows, columns]) = match property(&own, b"hvcC").or(property(&own, b"av1C")) {
            Some(_) => (vec![primary], [1, 1]),
            None => {
                let grid = self.content(primary).filter(|it| matches!(it.len(), 8 | 12))?;
                (self.tiles(primary)?, [grid[2], grid[3]].map(|it| usize::from(it) + 1))
            }
        };
        if tiles.len() != rows * columns || tiles.len() > TILES_MAX {
            return None;
        }
        let mut stream = Vec::new();
        tiles
            .iter()
            .zip(0..)
            .try_for_each(|(it, stamp)| self.copy_frame(*it, stamp, &mut stream))?;
        let of_tile = self.properties(tiles[0])?;
        let (size, [tile_width, tile_height]) = (size_of(&own)?, size_of(&of_tile)?);
        let mut filters = vec![format!(
            "crop={tile_width}:{tile_height}:0:0,tile={columns}x{rows},crop={}:{}:0:0",
            size[0], size[1]
        )];
        filters.extend(own.iter().filter_map(|(kind, body)| transformation(kind, body)));
        let colours = own.iter().chain(&of_tile).find_map(|(kind, body)| colours(kind, body));
        let (colours, arrangement) = (colours.unwrap_or_default(), filters.join(","));
        Some((stream, Heif { colours, arrangement, size }))
    }

    fn copy_frame(&self, item: usize, stamp: u64, stream: &mut Vec<u8>) -> Option<()> {
        let (properties, content) = (self.properties(item)?, self.content(item)?);
        if property(&properties, b"av1C").is_some() {
            return copy_av1(&content, stamp, stream);
        }
        let mut settings = Fields(property(&properties, b"hvcC")?.get(21..)?);
        let length_bytes = (settings.number(1)? & 3) + 1;
        for _ in 0..settings.number(1)? {
            (0..settings.number(3)? & 0xffff).try_for_each(|_| settings.copy_unit(2, stream))?;
        }
        let mut units = Fields(&content);
        while !units.0.is_empty() {
            units.copy_unit(length_bytes, stream)?;
        }
        Some(())
    }

    /// Returns them in the order in which they apply.
    fn properties(&self, item: usize) -> Option<Properties<'a>> {
        let all = Vec::from_iter(boxes(find(self.meta, &[b"iprp", b"ipco"])?));
        let mut fields = Fields(find(self.meta, &[b"iprp", b"ipma"])?);
        let (bytes, mask) = if fields.0.get(3)? & 1 == 0 { (1, 0x7f) } else { (2, 0x7fff) };
        let id_bytes = fields.id_bytes(1)?;
        for _ in 0..fields.number(4)? {
            let (id, count) = (fields.number(id_bytes)?, fields.number(1)?);
            let numbers = fields.bytes(count * bytes)?.chunks(bytes);
            if id == item {
                let named = |it| all.get((Fields(it).number(bytes)? & mask).checked_sub(1)?);
                return Some(numbers.filter_map(named).copied().collect());
            }
        }
        None
    }

    fn tiles(&self, grid: usize) -> Option<Vec<usize>> {
        let mut references = Fields(find(self.meta, &[b"iref"])?);
        let id_bytes = references.id_bytes(1)?;
        boxes(references.0).filter(|it| it.0 == *b"dimg").find_map(|(_, body)| {
            let mut fields = Fields(body);
            fields.number(id_bytes).filter(|it| *it == grid)?;
            (0..fields.number(2)?).map(|_| fields.number(id_bytes)).collect()
        })
    }

    fn content(&self, item: usize) -> Option<Vec<u8>> {
        let mut fields = Fields(find(self.meta, &[b"iloc"])?);
        let (version, id_bytes, widths) =
            (*fields.0.first()?, fields.id_bytes(2)?, fields.number(2)?);
        let [offset, length, base, index] = [12, 8, 4, 0].map(|it| widths >> it & 15);
        let (method, index) = if version == 0 { (0, 0) } else { (2, index) };
        for _ in 0..fields.number(id_bytes)? {
            let [id, method, _, base, extents] =
                [id_bytes, method, 2, base, 2].map(|it| fields.number(it));
            if id? != item {
                fields.bytes(extents? * (index + offset + length))?;
                continue;
            }
            let data = if method? & 15 == 1 { find(self.meta, &[b"idat"])? } else { self.file };
            let mut content = Vec::new();
            for _ in 0..extents? {
                let [_, offset, length] = [index, offset, length].map(|it| fields.number(it));
                let rest = data.get(base?.checked_add(offset?)?..)?;
                content.extend(if length? == 0 { rest } else { rest.get(..length?)? });
                (content.len() <= data.len()).then_some(())?;
            }
            return Some(content);
        }
        None
    }
}

/// Appends a frame of IVF.
fn copy_av1(content: &[u8], stamp: u64, stream: &mut Vec<u8>) -> Option<()> {
    if stream.is_empty() {
        stream.extend(IVF_HEADER);
    }
    stream.extend(((AV1_DELIMITER.len() + content.len()) as u32).to_le_bytes());
    stream.extend(stamp.to_le_bytes().iter().chain(&AV1_DELIMITER).chain(content));
    (stream.len() <= BYTES_MAX).then_some(())
}

fn transformation(kind: &Kind, body: &[u8]) -> Option<String> {
    const TURNS: [&str; 4] = ["null", "transpose=cclock", "hflip,vflip", "transpose=clock"];
    let whole = |at| u32_at(body, at).map(|it| f64::from(it.cast_signed()));
    let fraction = |at| Some(whole(at)? / whole(at + 4)?.max(1.0));
    Some(match kind {
        b"irot" => TURNS[usize::from(body.first()? & 3)].to_owned(),
        b"imir" => ["vflip", "hflip"][usize::from(body.first()? & 1)].to_owned(),
        b"clap" => {
            let [width, height, x, y] = [0, 8, 16, 24].map(fraction);
            format!("crop={:.0}:{:.0}:(iw-ow)/2{:+.1}:(ih-oh)/2{:+.1}", width?, height?, x?, y?)
        }
        _ => return None,
    })
}

/// What the file says about colours overrides what the stream says.
fn colours(kind: &Kind, body: &[u8]) -> Option<String> {
    let codes = body.strip_prefix(b"nclx").filter(|_| kind == b"colr")?;
    let matrix = match codes.get(5)? {
        1 => "bt709",
        9 => "bt2020",
        _ => "bt601",
    };
    let range = if codes.get(6)? & 0x80 == 0 { "tv" } else { "pc" };
    Some(format!(":in_color_matrix={matrix}:in_range={range}"))
}
