//! AMR speech files (RFC 4867, section 5). They state no duration, but each frame lasts 20 ms.

use crate::fields::duration_ms;
use crate::reader::{BLOCK, Reader};
use crate::{BLOCK_BYTES, Properties};

const FRAMES_PER_SECOND: u32 = 50;
/// Signature, codec, and the bytes of a frame of each type.
const BANDS: [(&[u8], &str, [u8; 16]); 2] = [
    (b"#!AMR\n", "amr_nb", [13, 14, 16, 18, 20, 21, 27, 32, 6, 1, 1, 1, 1, 1, 1, 1]),
    (b"#!AMR-WB\n", "amr_wb", [18, 24, 33, 37, 41, 47, 51, 59, 61, 6, 1, 1, 1, 1, 1, 1]),
];

pub(crate) fn matches(head: &[u8]) -> bool {
    BANDS.iter().any(|(signature, ..)| head.starts_with(signature))
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let head = file.read(&(0..file.size), 16)?;
    let (signature, name, sizes) = BANDS.iter().find(|it| head.starts_with(it.0))?;
    info.audio_codec = Some((*name).to_owned());
    let size_of = |header: &u8| u64::from(sizes[usize::from(header >> 3 & 15)]);
    let first = size_of(head.get(signature.len())?);
    let (mut at, mut frames, mut is_constant) = (signature.len() as u64, 0, true);
    while at < file.size {
        if !file.has_reserve() {
            // The duration stays unknown, but the file is not damaged.
            return Some(());
        }
        let start = at - at % BLOCK;
        let block = file.read(&(start..file.size), BLOCK_BYTES)?;
        while let Some(size) = block.get((at - start) as usize).map(size_of) {
            (at, frames, is_constant) = (at + size, frames + 1, is_constant && size == first);
        }
        // Most recorders never change the rate, so the other frames need not be read.
        if is_constant && first > 1 && at < file.size && (file.size - at).is_multiple_of(first) {
            (at, frames) = (file.size, frames + (file.size - at) / first);
        }
    }
    info.duration_ms = duration_ms(frames, FRAMES_PER_SECOND);
    (at == file.size).then_some(())
}
