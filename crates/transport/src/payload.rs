//! Messages whose last field is a payload. Only the bytes before the payload are encoded and
//! decoded here. Any other order of fields is left to prost.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use custos_wire::{
    internal_v1::{ReadResponse, WriteRequest, read_response, write_request},
    v1::{UploadChunk, UploadEvidenceRequest, upload_evidence_request},
};
use prost::{
    DecodeError, Message,
    encoding::{WireType, decode_varint, encode_key, encode_varint, encoded_len_varint, uint64},
};

use crate::Pieces;

/// The number of the field `data` in all these messages, and of `UploadEvidenceRequest.chunk`.
const DATA: u32 = 2;
/// The number of `UploadChunk.offset`.
const OFFSET: u32 = 1;

/// A message that can have a large payload.
pub trait WithPayload: Message + Default {
    /// Returns the payload, if this kind of message has one.
    fn payload(&mut self) -> Option<&mut Bytes>;

    /// Writes the fields before a payload of `len` bytes.
    fn encode_before(&self, len: usize, out: &mut BytesMut) {
        encode_field_start(DATA, len, out);
    }

    /// Reads the fields before the payload. Returns `None` unless a payload is all that follows.
    fn decode_before(bytes: &mut Pieces) -> Option<Self>;

    /// Returns the message with an empty payload, and the payload.
    ///
    /// # Errors
    /// If the bytes are not such a message.
    fn decode_apart(bytes: Pieces) -> Result<(Self, Pieces), DecodeError> {
        let mut payload = bytes.clone();
        if let Some(message) = Self::decode_before(&mut payload) {
            return Ok((message, payload));
        }
        let mut message = Self::decode(bytes)?;
        let payload = message.payload().map(std::mem::take).unwrap_or_default();
        Ok((message, payload.into()))
    }
}

pub(crate) fn encode_field_start(number: u32, len: usize, out: &mut impl BufMut) {
    encode_key(number, WireType::LengthDelimited, out);
    encode_varint(len as u64, out);
}

/// Returns the encoded length of a field with a number below 16 and `len` bytes of content.
pub(crate) fn field_len(len: usize) -> usize {
    1 + encoded_len_varint(len as u64) + len
}

fn skip_key(number: u32, wire_type: WireType, bytes: &mut Pieces) -> bool {
    let key = number << 3 | wire_type as u32;
    let is_next = bytes.chunk().first().is_some_and(|byte| u32::from(*byte) == key);
    bytes.advance(is_next.into());
    is_next
}

/// Skips the start of the field [`DATA`], if that field has all remaining bytes.
fn enter_last_field(bytes: &mut Pieces) -> Option<()> {
    skip_key(DATA, WireType::LengthDelimited, bytes).then_some(())?;
    (decode_varint(bytes).ok()? == bytes.remaining() as u64).then_some(())
}

impl WithPayload for UploadEvidenceRequest {
    fn payload(&mut self) -> Option<&mut Bytes> {
        match &mut self.message {
            Some(upload_evidence_request::Message::Chunk(chunk)) => Some(&mut chunk.data),
            _ => None,
        }
    }

    fn encode_before(&self, len: usize, out: &mut BytesMut) {
        if let Some(upload_evidence_request::Message::Chunk(chunk)) = &self.message {
            let chunk_len = uint64::encoded_len(OFFSET, &chunk.offset) + field_len(len);
            encode_field_start(DATA, chunk_len, out);
            uint64::encode(OFFSET, &chunk.offset, out);
            encode_field_start(DATA, len, out);
        }
    }

    fn decode_before(bytes: &mut Pieces) -> Option<Self> {
        enter_last_field(bytes)?;
        let has_offset = skip_key(OFFSET, WireType::Varint, bytes);
        let offset = if has_offset { decode_varint(bytes).ok()? } else { 0 };
        enter_last_field(bytes)?;
        let chunk = UploadChunk { offset, data: Bytes::new() };
        Some(Self { message: Some(upload_evidence_request::Message::Chunk(chunk)) })
    }
}

macro_rules! head_or_data {
    ($message:ty, $module:ident) => {
        impl WithPayload for $message {
            fn payload(&mut self) -> Option<&mut Bytes> {
                match &mut self.message {
                    Some($module::Message::Data(data)) => Some(data),
                    _ => None,
                }
            }

            fn decode_before(bytes: &mut Pieces) -> Option<Self> {
                enter_last_field(bytes)?;
                Some(Self { message: Some($module::Message::Data(Bytes::new())) })
            }
        }
    };
}

head_or_data!(WriteRequest, write_request);
head_or_data!(ReadResponse, read_response);
