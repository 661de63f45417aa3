//! AMR speech files (RFC 4867, section 5). They state no duration, but each frame lasts 20 ms.

use crate::fields::duration_ms;
use crate::reader::{BLOCK, Reader};
use crate::scanner::{Scanner, Stream};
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

/// Counts frames.
#[derive(Clone, Copy)]
pub(crate) struct Frames {
    codec: &'static str,
    sizes: [u8; 16],
    /// The offset of the next frame.
    next: u64,
    count: u64,
    /// Has a bit for each size that has occurred.
    seen_sizes: u64,
}

impl Frames {
    pub(crate) fn new(head: &[u8]) -> Option<Self> {
        let &(signature, codec, sizes) = BANDS.iter().find(|it| head.starts_with(it.0))?;
        Some(Self { codec, sizes, next: signature.len() as u64, count: 0, seen_sizes: 0 })
    }

    /// Takes the bytes from `offset` on, which is not beyond the next frame.
    pub(crate) fn push(&mut self, offset: u64, bytes: &[u8]) {
        let mut at = (self.next - offset) as usize;
        while let Some(header) = bytes.get(at) {
            let size = usize::from(self.sizes[usize::from(header >> 3 & 15)]);
            // Within a run of equal frames, the processor need not wait for each header.
            let equal = bytes[at..].iter().step_by(size).take_while(|it| *it == header).count();
            at += equal * size;
            self.count += equal as u64;
            self.seen_sizes |= 1 << size;
        }
        self.next = offset + at as u64;
    }
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, scanner: &Scanner) -> Option<()> {
    let mut frames = match scanner.of_whole(file.size) {
        Some(Stream::Speech(frames)) => *frames,
        _ => Frames::new(&file.read(&(0..file.size), 16)?)?,
    };
    info.audio_codec = Some(frames.codec.to_owned());
    while frames.next < file.size {
        if !file.has_reserve() {
            // The duration stays unknown, but the file is not damaged.
            return Some(());
        }
        let start = frames.next / BLOCK * BLOCK;
        frames.push(start, &file.read(&(start..file.size), BLOCK_BYTES)?);
        // Most recorders never change the rate, so the other frames need not be read.
        let size = u64::from(frames.seen_sizes.trailing_zeros());
        let rest = file.size.saturating_sub(frames.next);
        if frames.seen_sizes.is_power_of_two() && size > 1 && rest.is_multiple_of(size) {
            (frames.next, frames.count) = (frames.next + rest, frames.count + rest / size);
        }
    }
    info.duration_ms = duration_ms(frames.count, FRAMES_PER_SECOND);
    (frames.count > 0 && frames.next == file.size).then_some(())
}
