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

/// Converts an enum to and from a message with one `oneof`, whose enum is imported as `Sent`. Each
/// variant is listed once: `plain` ones are the alternative itself, `empty` ones have no content,
/// `wrapped` ones are the only field of a message, and `nested` ones are another `oneof` in it.
macro_rules! alternatives {
    (
        $domain:ident => $message:ident.$oneof:ident
        plain { $($plain:ident),* $(,)? }
        empty { $($empty:ident),* $(,)? }
        wrapped { $($wrapped:ident: $($wrapper:ident)::+.$field:ident,)* }
        nested { $($nested:ident: $($nest:ident)::+,)* }
        others_to { $($to:tt)* }
        others_from { $($from:tt)* }
    ) => {
        impl ProtoField<$message> for $domain {
            fn to_proto(&self) -> $message {
                let sent = match self {
                    $(Self::$plain(it) => Sent::$plain(it.to_proto()),)*
                    $(Self::$empty => Sent::$empty(internal::Nothing {}),)*
                    $(Self::$wrapped(it) => Sent::$wrapped($($wrapper)::+ { $field: it.to_proto() }),)*
                    $(Self::$nested(it) => Sent::$nested($($nest)::+ { $oneof: Some(it.to_proto()) }),)*
                    $($to)*
                };
                $message { $oneof: Some(sent) }
            }

            fn from_proto(sent: $message) -> Result<Self, FieldError> {
                let oneof = stringify!($oneof);
                Ok(match sent.$oneof.ok_or_else(|| FieldError::required().in_field(oneof))? {
                    $(Sent::$plain(it) => Self::$plain(field(stringify!($plain), it)?),)*
                    $(Sent::$empty(_) => Self::$empty,)*
                    $(Sent::$wrapped(it) => Self::$wrapped(field(stringify!($field), it.$field)?),)*
                    $(Sent::$nested(it) => Self::$nested(required(oneof, it.$oneof)?),)*
                    $($from)*
                })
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
