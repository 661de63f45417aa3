//! Recognizes a frame of H.264 or H.265: a chain of NAL units, each behind its length of four bytes.

use memchr::memmem::Finder;

use crate::mp4::u32_at;

pub(super) const FRAME_BYTES_MAX: usize = 4 << 20;
/// Limit of a unit that is not a slice.
const METADATA_BYTES_MAX: usize = 16 << 10;
const UNITS_MAX: usize = 256;
/// Recorders use few sets of picture parameters.
const PARAMETER_SET_ID_MAX: u32 = 3;

#[derive(Clone, Copy)]
pub(super) enum Codec {
    /// With the width of the field `frame_num`, or 0 if that is unknown.
    H264 {
        counter_bits: u32,
    },
    H265,
}

impl Codec {
    /// Takes the body of `avcC`.
    pub(super) fn h264(settings: &[u8]) -> Self {
        Self::H264 { counter_bits: counter_bits(settings).unwrap_or(0) }
    }
}

/// Reads the start of the first sequence parameter set (section 7.3.2.1.1 of H.264).
fn counter_bits(settings: &[u8]) -> Option<u32> {
    let (profile, mut bits) = (*settings.get(9)?, Bits::new(settings.get(12..)?));
    bits.number()?;
    if profile >= 100 {
        let (chroma_format, _, _) = (bits.number()?, bits.number()?, bits.number()?);
        let has_scaling_lists = bits.take(2) & 1 == 1;
        if chroma_format == 3 || has_scaling_lists {
            return None;
        }
    }
    Some(bits.number()? + 4).filter(|it| *it <= 16)
}

/// The first fields of a frame, of which a recorder uses few combinations.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Signature {
    /// The header of its first unit, which need not be a slice.
    opening: u8,
    header: u8,
    /// The slice type of H.264, or the temporal layer of H.265.
    class: u32,
    parameter_set: u32,
    pub(super) is_key: bool,
    pub(super) is_intra: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Frame {
    pub(super) bytes: usize,
    pub(super) signature: Signature,
    /// H.264 counts its frames. Without a count, both are 0.
    pub(super) counter: u32,
    pub(super) next_counter: u32,
}

enum Unit {
    /// Parameters, a delimiter or a message before the slices.
    Prefix,
    FirstSlice(Frame),
    FurtherSlice {
        header: u8,
    },
    Suffix,
}

pub(super) struct Recognizer {
    codec: Codec,
    zeros: Finder<'static>,
    /// The work so far, by which the caller bounds what a crafted file can cost.
    pub(super) examined_bytes: u64,
}

impl Recognizer {
    pub(super) fn new(codec: Codec) -> Self {
        Self { codec, zeros: Finder::new(&[0, 0]), examined_bytes: 0 }
    }

    /// Returns the frame with which `bytes` begin, if it is complete.
    pub(super) fn frame(&mut self, bytes: &[u8]) -> Option<Frame> {
        let bytes = &bytes[..bytes.len().min(FRAME_BYTES_MAX)];
        let (mut end, mut first) = (0, None::<Frame>);
        for _ in 0..UNITS_MAX {
            let Some((unit, body)) = self.unit(&bytes[end..]) else { break };
            let frame = match (unit, first) {
                (Unit::Prefix, None) if body.len() <= METADATA_BYTES_MAX => None,
                (Unit::FirstSlice(frame), None) => Some(frame),
                (Unit::FurtherSlice { header }, Some(it)) if header == it.signature.header => first,
                (Unit::Suffix, Some(_)) => first,
                _ => break,
            };
            if !self.is_escaped(body) {
                break;
            }
            (end, first) = (end + 4 + body.len(), frame);
        }
        let mut frame = first?;
        (frame.bytes, frame.signature.opening) = (end, bytes[4]);
        Some(frame)
    }

    fn unit<'a>(&self, bytes: &'a [u8]) -> Option<(Unit, &'a [u8])> {
        let body = bytes.get(4..4 + u32_at(bytes, 0)? as usize)?;
        let unit = match self.codec {
            Codec::H264 { counter_bits } => h264_unit(body, counter_bits),
            Codec::H265 => h265_unit(body),
        };
        Some((unit?, body))
    }

    /// An encoder never lets a byte below 3 follow two zeros, except in padding at the end.
    fn is_escaped(&mut self, body: &[u8]) -> bool {
        const PADDING_BYTES_MAX: usize = 64;
        let fault =
            self.zeros.find_iter(body).find(|it| body.get(it + 2).is_some_and(|next| *next < 3));
        let (examined, rest) = body.split_at(fault.unwrap_or(body.len()));
        self.examined_bytes += examined.len() as u64;
        rest.len() <= PADDING_BYTES_MAX && rest.iter().all(|it| *it == 0)
    }
}

/// The numbers are those of tables 7-1 and 7-6 of H.264.
fn h264_unit(body: &[u8], counter_bits: u32) -> Option<Unit> {
    let (&header, rest) = body.split_first()?;
    match (header >> 5, header & 0x1f) {
        (0, 6 | 9) | (1..=3, 7 | 8) => Some(Unit::Prefix),
        (0, 10..=12) => Some(Unit::Suffix),
        (0..=3, kind @ 1) | (1..=3, kind @ 5) => {
            let mut bits = Bits::new(rest);
            let (first_block, slice_type, parameter_set) =
                (bits.number()?, bits.number()?, bits.number()?);
            let (is_key, is_intra) = (kind == 5, slice_type % 5 == 2);
            let counter = bits.take(counter_bits);
            let is_reference = header >> 5 != 0;
            let next_counter = (counter + u32::from(is_reference)) % (1 << counter_bits);
            let signature = Signature {
                opening: header,
                header,
                class: slice_type,
                parameter_set,
                is_key,
                is_intra,
            };
            let is_valid = matches!(slice_type, 0..=2 | 5..=7)
                && parameter_set <= PARAMETER_SET_ID_MAX
                && (!is_key || is_intra && counter == 0);
            is_valid.then_some(match first_block {
                0 => {
                    Unit::FirstSlice(Frame { bytes: body.len(), signature, counter, next_counter })
                }
                _ => Unit::FurtherSlice { header },
            })
        }
        _ => None,
    }
}

/// The numbers are those of table 7-1 of H.265. Only the base layer is accepted.
fn h265_unit(body: &[u8]) -> Option<Unit> {
    let &[header, layer @ 1..=7, ref rest @ ..] = body else { return None };
    match (header >> 1, header & 1) {
        (32..=35 | 39, 0) => Some(Unit::Prefix),
        (36..=38 | 40, 0) => Some(Unit::Suffix),
        (kind @ (0..=9 | 16..=21), 0) => {
            let (mut bits, is_key) = (Bits::new(rest), kind >= 16);
            let is_first = bits.take(1) == 1;
            if is_key {
                bits.take(1);
            }
            let parameter_set = bits.number().filter(|it| *it <= PARAMETER_SET_ID_MAX)?;
            let signature = Signature {
                opening: header,
                header,
                class: layer.into(),
                parameter_set,
                is_key,
                is_intra: is_key,
            };
            let frame = Frame { bytes: body.len(), signature, counter: 0, next_counter: 0 };
            Some(if is_first { Unit::FirstSlice(frame) } else { Unit::FurtherSlice { header } })
        }
        _ => None,
    }
}

/// The first 64 bits of a slice.
struct Bits(u64);

impl Bits {
    fn new(bytes: &[u8]) -> Self {
        Self(u64::from_be_bytes(std::array::from_fn(|it| bytes.get(it).copied().unwrap_or(0))))
    }

    fn take(&mut self, count: u32) -> u32 {
        let value = self.0.unbounded_shr(64 - count);
        self.0 <<= count;
        value as u32
    }

    /// Reads an Exp-Golomb code.
    fn number(&mut self) -> Option<u32> {
        let zeros = self.0.leading_zeros();
        (zeros < 20).then(|| self.take(2 * zeros + 1) - 1)
    }
}
