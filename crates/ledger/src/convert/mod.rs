//! Conversions between domain types and the messages that the ledger stores or sends to other
//! processes. Encoding never fails. Decoding errors name the message and the field.
//! Start with `command.rs` for what the log stores, and with `query.rs` for what is asked.

/// Converts an enum to the stored enum whose values have the same names, and back.
macro_rules! stored_enum {
    ($name:ident => { $($value:ident),+ $(,)? }) => {
        impl From<$name> for crate::proto::$name {
            fn from(value: $name) -> Self {
                match value { $($name::$value => Self::$value),+ }
            }
        }

        impl TryFrom<crate::proto::$name> for $name {
            type Error = FieldError;

            fn try_from(stored: crate::proto::$name) -> Result<Self, FieldError> {
                match stored {
                    crate::proto::$name::Unspecified => Err(FieldError::required()),
                    $(crate::proto::$name::$value => Ok(Self::$value)),+
                }
            }
        }
    };
}

mod accounts;
mod cluster;
mod command;
mod custody;
mod derived;
mod evidence;
mod maintenance;
mod outcome;
mod proofs;
mod query;
mod records;
mod repair;
mod response;
mod standing;
mod tasks;
mod tokens;

use custos_wire::{FieldError, ProtoField};
use prost::Message;

use crate::DecodeError;

pub(crate) use command::{envelope_of, stored_envelope};

/// Decodes a message.
pub(crate) fn parse<M: Message + Default>(
    message: &'static str,
    bytes: &[u8],
) -> Result<M, DecodeError> {
    M::decode(bytes).map_err(|source| DecodeError::Malformed { message, source })
}

/// Decodes a message into its domain type.
pub(crate) fn decode<M: Message + Default, T: ProtoField<M>>(
    message: &'static str,
    bytes: &[u8],
) -> Result<T, DecodeError> {
    T::from_proto(parse::<M>(message, bytes)?)
        .map_err(|error| DecodeError::Field { message, error })
}

/// Converts a field. An error names the field.
pub(crate) fn field<M, T: ProtoField<M>>(name: &str, value: M) -> Result<T, FieldError> {
    T::from_proto(value).map_err(|error| error.in_field(name))
}

/// Converts a field that must be present.
pub(crate) fn required<M, T: ProtoField<M>>(name: &str, value: Option<M>) -> Result<T, FieldError> {
    field(name, value.ok_or_else(|| FieldError::required().in_field(name))?)
}

/// Rejects any version but the known one.
pub(crate) fn version(message: &'static str, found: u32, known: u32) -> Result<(), DecodeError> {
    if found == known { Ok(()) } else { Err(DecodeError::Version { message, found, known }) }
}
