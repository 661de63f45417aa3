//! Tells from the start of a frame of H.264 or H.265 whether a decoder can begin with it.
//! Containers also mark frames as key frames that only begin to renew the picture.

use crate::fields::be;
use crate::reader::{FIELD_BYTES_MAX, Reader, Span};

/// Most NAL units that are read in front of a picture.
const UNITS_MAX: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Coding {
    H264,
    H265,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Frame {
    /// An IDR picture, which can follow any other frame.
    Reset,
    /// A complete picture, and no frame that is shown later needs an earlier one.
    Open,
    /// A complete picture that promises nothing about later frames.
    Intra,
    /// The picture is complete only some frames later.
    Refresh,
    Dependent,
}

impl Frame {
    pub(crate) fn is_complete(self) -> bool {
        matches!(self, Self::Reset | Self::Open | Self::Intra)
    }
}

impl Coding {
    pub(crate) fn of(codec: &str) -> Option<Self> {
        match codec {
            "h264" => Some(Self::H264),
            "hevc" => Some(Self::H265),
            _ => None,
        }
    }

    /// Returns the type of a NAL unit.
    pub(crate) fn kind(self, unit: &[u8]) -> Option<u8> {
        let code = unit.first().filter(|it| **it < 0x80)?;
        Some(if self == Self::H264 { code & 0x1f } else { code >> 1 })
    }

    /// Classifies a frame by the starts of its NAL units. Returns `None` if they have no picture.
    pub(crate) fn frame(self, units: impl Iterator<Item = impl AsRef<[u8]>>) -> Option<Frame> {
        let mut at_once = None;
        for unit in units.take(UNITS_MAX) {
            let unit = unit.as_ref();
            match (self, self.kind(unit)) {
                (Self::H264, Some(6)) => at_once = at_once.or(recovers_at_once(&unit[1..])),
                (Self::H265, Some(39)) => at_once = at_once.or(recovers_at_once(unit.get(2..)?)),
                (Self::H264, Some(5)) | (Self::H265, Some(19 | 20)) => return Some(Frame::Reset),
                (Self::H265, Some(16..=31)) => return Some(Frame::Open),
                (Self::H264, Some(1 | 2)) | (Self::H265, Some(..16)) => {
                    // 0x88 says that all slices are intra-coded, and 0xb_ that the first one is.
                    return Some(match (self, unit.get(1)?, at_once) {
                        (Self::H264, 0x88 | 0xb0..0xc0, Some(true)) => Frame::Open,
                        (Self::H264, 0x88, _) | (Self::H264, 0xb0..0xc0, None) => Frame::Intra,
                        (_, _, Some(_)) => Frame::Refresh,
                        (_, _, None) => Frame::Dependent,
                    });
                }
                _ => {}
            }
        }
        None
    }
}

/// Finds a recovery point among SEI messages, and returns whether its count of frames is 0.
fn recovers_at_once(messages: &[u8]) -> Option<bool> {
    const RECOVERY_POINT: usize = 6;
    let is_escape = |at: &usize| messages[..=*at].ends_with(&[0, 0, 3]);
    let mut bytes = (0..messages.len()).filter(|at| !is_escape(at)).map(|at| messages[at]);
    loop {
        let mut number = || {
            let (count, last) = bytes.by_ref().enumerate().find(|it| it.1 != 0xff)?;
            Some(0xff * count + usize::from(last))
        };
        let (kind, length) = (number()?, number()?);
        if kind == RECOVERY_POINT {
            return Some(bytes.next()? >= 0x80);
        }
        bytes.by_ref().take(length).for_each(drop);
    }
}

/// How MP4 and Matroska store a frame: as NAL units, each after its length.
#[derive(Clone, Copy)]
pub(crate) struct Framing {
    coding: Coding,
    length_bytes: usize,
}

impl Framing {
    /// `configuration` is the body of an `avcC` or `hvcC` box.
    pub(crate) fn new(coding: Coding, configuration: &[u8]) -> Option<Self> {
        let field = configuration.get(if coding == Coding::H264 { 4 } else { 21 })?;
        Some(Self { coding, length_bytes: usize::from(field & 3) + 1 })
    }

    pub(crate) fn frame(self, file: &mut Reader, mut rest: Span) -> Option<Frame> {
        self.coding.frame(std::iter::from_fn(|| {
            let length = be(&file.read(&rest, self.length_bytes)?, 0, self.length_bytes)?;
            let start = rest.start + self.length_bytes as u64;
            rest.start = Some(start + length).filter(|end| *end <= rest.end)?;
            file.read(&(start..rest.start), FIELD_BYTES_MAX)
        }))
    }
}
