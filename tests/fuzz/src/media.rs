//! The parsers of the properties of media files. Each has its own seeds and corpus.

use custos_core::media::{FileProperties, Format};
use custos_media::{BLOCK_BYTES, Scanner};

use crate::{read, selecting};

/// The first byte selects the pieces for the scanner, or a huge size.
fn inspect(input: &[u8]) -> Option<FileProperties> {
    let (&first, file) = input.split_first()?;
    let size = if first < 0xe0 { file.len() as u64 } else { u64::MAX >> (first - 0xe0) };
    let mut scanner = Scanner::default();
    file.chunks(1 + 16 * usize::from(first)).for_each(|it| scanner.push(it));
    let properties = custos_media::inspect(size, &scanner, &mut blocks(file, size))?;
    assert!(properties.is_valid(), "{properties:?}");
    Some(properties)
}

/// Reads a file that is filled up to `size` with zeros.
pub(crate) fn blocks(file: &[u8], size: u64) -> impl FnMut(u64) -> Option<Vec<u8>> {
    move |index| {
        let start = index * BLOCK_BYTES as u64;
        assert!(start < size, "block {index} is beyond the end");
        let stored = file.chunks(BLOCK_BYTES).nth(index as usize).unwrap_or_default();
        let mut block = vec![0; (size - start).min(BLOCK_BYTES as u64) as usize];
        block[..stored.len()].copy_from_slice(stored);
        Some(block)
    }
}

macro_rules! formats {
    ($($name:ident: $format:ident),+) => {$(
        pub(crate) fn $name(input: &[u8]) -> bool {
            inspect(input).is_some_and(|it| it.container == Format::$format)
        }
    )+};
}

formats!(asf: Asf, amr: Amr, dav: Dav, heif: Heif, jpeg: Jpeg, mpeg_ps: MpegPs, wav: Wav);

pub(crate) fn positions(input: &[u8]) -> bool {
    inspect(input).is_some_and(|it| it.area.is_some())
}

pub(crate) fn positions_seeds() -> Vec<Vec<u8>> {
    [
        "gopro_outlier.mp4",
        "nmea_in_free_box.mp4",
        "novatek.ts",
        "novatek_degrees.mp4",
        "novatek_no_index.mp4",
    ]
    .map(seed)
    .to_vec()
}

pub(crate) fn kind(file: &[u8]) -> bool {
    let size = file.len() as u64;
    custos_media::kind_of(size, &mut blocks(file, size)).is_some()
}

pub(crate) fn kind_seeds() -> Vec<Vec<u8>> {
    let mp3_frame = [&b"\xff\xe3\x18"[..], &[0; 69]].concat();
    vec![
        [&b"ID3\x04\0\0\0\0\0\x01\0"[..], &mp3_frame.repeat(4)].concat(),
        b"\xff\xf1\x50\x40\x01\x1f\xfc\0".repeat(4),
        [&b"OggS\0\x02"[..], &[0; 20], b"\x01\x08OpusHead"].concat(),
        b"\0\0\x01\xb3\x04\0\x30\x13\0\0\x01\xb8".to_vec(),
        read("crates/media/tests/cameras/photo.jpg").repeat(3),
    ]
}

/// Returns a file, and its start, in which most mutations hit a header.
pub(crate) fn seeds(name: &str) -> Vec<Vec<u8>> {
    vec![seed(name), seed(name).into_iter().take(800).collect()]
}

fn seed(name: &str) -> Vec<u8> {
    selecting(130, &read(&format!("crates/media/tests/cameras/{name}")))
}
