//! Reads the fields of a protobuf message.

use crate::{Invalid, Result};

/// The value of a field.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Value<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// A message whose fields are all well-formed.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Message<'a>(&'a [u8]);

impl<'a> Message<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Result<Self> {
        let mut rest = bytes;
        while !rest.is_empty() {
            field(&mut rest).ok_or(Invalid::new("has a malformed protobuf message"))?;
        }
        Ok(Self(bytes))
    }

    pub(crate) fn fields(mut self) -> impl Iterator<Item = (u64, Value<'a>)> {
        std::iter::from_fn(move || field(&mut self.0))
    }

    /// Returns 0 if the field is absent.
    pub(crate) fn number(self, wanted: u64) -> u64 {
        let found = self.fields().find_map(|field| match field {
            (number, Value::Number(value)) if number == wanted => Some(value),
            _ => None,
        });
        found.unwrap_or_default()
    }

    pub(crate) fn repeated(self, wanted: u64) -> impl Iterator<Item = &'a [u8]> {
        self.fields().filter_map(move |field| match field {
            (number, Value::Bytes(value)) if number == wanted => Some(value),
            _ => None,
        })
    }

    pub(crate) fn bytes(self, wanted: u64) -> Option<&'a [u8]> {
        self.repeated(wanted).next()
    }

    pub(crate) fn text(self, wanted: u64) -> Option<String> {
        self.bytes(wanted).map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    pub(crate) fn message(self, wanted: u64) -> Result<Option<Self>> {
        self.bytes(wanted).map(Self::parse).transpose()
    }
}

fn field<'a>(bytes: &mut &'a [u8]) -> Option<(u64, Value<'a>)> {
    let (key, number) = (varint(bytes)?, varint(bytes)?);
    let value = match key & 7 {
        0 => Value::Number(number),
        2 => Value::Bytes(bytes.split_off(..usize::try_from(number).ok()?)?),
        _ => return None,
    };
    Some((key >> 3, value))
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0;
    for shift in (0..64).step_by(7) {
        let byte = *bytes.split_off_first()?;
        value |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}
