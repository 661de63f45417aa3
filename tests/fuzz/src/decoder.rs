//! What the media worker parses outside the sandbox: an MP4 without its index, the healthy file
//! that lends its settings, the boxes of a HEIC photo, and the output of ffmpeg.

use std::sync::Arc;

use custos_decoder::{Control, FrameReader, Piece, Splitter, rebuild_index};

use crate::read;

/// The input is both files, because the recovery ignores the index of the damaged one.
pub(crate) fn recovery(input: &[u8]) -> bool {
    let file = Arc::new(input.to_vec());
    let Ok(indexed) = rebuild_index(file.clone(), &*file, &Control::default()) else {
        return false;
    };
    let bytes = indexed.read_at(0, indexed.size() as usize).expect("it has its size");
    let (content, index) = bytes.split_at(input.len());
    assert_eq!(content[16..], input[16..]);
    assert_eq!(index[..8], [(index.len() as u32).to_be_bytes(), *b"moov"].concat());
    true
}

pub(crate) fn recovery_seeds() -> Vec<Vec<u8>> {
    let names = ["files/clip.mp4", "cameras/android_end_time_2.mp4", "cameras/hev1.mp4"];
    names.map(|it| read(&format!("crates/media/tests/{it}"))).to_vec()
}

pub(crate) fn pieces(input: &[u8]) -> bool {
    let mut splitter = Splitter::default();
    let pieces: Vec<_> =
        input.chunks(99).map_while(|it| splitter.push(it).ok()).flatten().collect();
    assert!(input.starts_with(&pieces.iter().map(Piece::bytes).collect::<Vec<_>>().concat()));
    pieces.len() > 1
}

pub(crate) fn pieces_seeds() -> Vec<Vec<u8>> {
    vec![read("crates/media/tests/files/fragments.mp4")]
}

pub(crate) fn raw_frames(input: &[u8]) -> bool {
    let (mut reader, mut bytes) = (FrameReader::new(input.to_vec().into()), 0);
    while let Ok(Some((_, pixels))) = reader.read() {
        bytes += pixels.len();
    }
    assert!(bytes <= input.len());
    bytes > 0
}

/// A width and a height of 2, a time, and one frame.
pub(crate) fn raw_frames_seeds() -> Vec<Vec<u8>> {
    vec![b"\xe0\x86\xb0\x81\x02\xba\x81\x02\xe7\x81\x28\xa3\x8a\x81\0\0\x80YYYYUV".to_vec()]
}

pub(crate) fn orientation(input: &[u8]) -> bool {
    custos_decoder::orientation(input).is_some()
}

pub(crate) fn orientation_seeds() -> Vec<Vec<u8>> {
    let tiff = b"II*\0\x08\0\0\0\x01\0\x12\x01\x03\0\x01\0\0\0\x06\0\0\0\0\0\0\0";
    let starts: [&[u8]; 2] =
        [b"\xff\xd8\xff\xe1\0\x22Exif\0\0", b"\x89PNG\r\n\x1a\n\0\0\0\x1aeXIf"];
    starts.map(|it| [it, tiff].concat()).into()
}

pub(crate) fn heif_tiles(input: &[u8]) -> bool {
    matches!(custos_decoder::unpack_heif(&input.to_vec()), Ok(Some(_)))
}

pub(crate) fn heif_tiles_seeds() -> Vec<Vec<u8>> {
    ["photo", "tiles"].map(|it| read(&format!("crates/redactor/tests/recordings/{it}.heic"))).into()
}
