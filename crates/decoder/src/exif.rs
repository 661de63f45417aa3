//! Reads how a browser turns a photo. Versions of ffmpeg differ in that.

use crate::mp4::u32_at;

const ORIENTATION_TAG: u32 = 0x112;
const ENTRY_BYTES: usize = 12;

/// Returns the EXIF orientation from the start of a JPEG or PNG file.
pub fn orientation(file: &[u8]) -> Option<u32> {
    let tiff = in_jpeg(file).or_else(|| in_png(file))?;
    let number = |at: usize, length: usize| {
        let mut bytes = tiff.get(at..at + length)?.to_vec();
        if tiff.starts_with(b"II") {
            bytes.reverse();
        }
        Some(bytes.iter().fold(0, |sum, it| sum << 8 | u32::from(*it)))
    };
    let table = number(4, 4)? as usize;
    let mut entries = (0..number(table, 2)? as usize).map(|it| table + 2 + ENTRY_BYTES * it);
    number(entries.find(|at| number(*at, 2) == Some(ORIENTATION_TAG))? + 8, 2)
}

fn in_jpeg(file: &[u8]) -> Option<&[u8]> {
    const APP1: u8 = 0xe1;
    const START_OF_SCAN: u8 = 0xda;
    let mut rest = file.strip_prefix(b"\xff\xd8")?;
    loop {
        rest = match *rest {
            [0xff, START_OF_SCAN, ..] => return None,
            [0xff, APP1, _, _, b'E', b'x', b'i', b'f', 0, ..] => return rest.get(10..),
            [0xff, 0xc0..=0xfe, high, low, ..] => {
                rest.get(2 + usize::from(u16::from_be_bytes([high, low]))..)?
            }
            _ => rest.get(1..)?,
        };
    }
}

fn in_png(file: &[u8]) -> Option<&[u8]> {
    let mut rest = file.strip_prefix(b"\x89PNG\r\n\x1a\n")?;
    loop {
        rest = match rest.get(4..8)? {
            b"IDAT" => return None,
            b"eXIf" => return rest.get(8..),
            _ => rest.get(12 + u32_at(rest, 0)? as usize..)?,
        };
    }
}
