//! Conversion between domain values and protobuf fields.
//!
//! A conversion is a list of fields. [`proto_message!`] does not compile if either side has a field
//! that is not in the list.

use custos_core::{
    Blake3Hash, ChunkIndex, ChunkSize, CustodyEvent, DiskGeneration, DiskId, Epoch, ErasureProfile,
    EvidenceId, LedgerMemberId, LogIndex, NodeId, NodeIdentity, PlacementGroupId, RejectionCode,
    RemovalReason, Role, Rule, RunId, Salt, Sha256Hash, ShardSlot, Timestamp, TokenId, UploadKey,
    feed::Feed,
    records::{Classification, RecordKind, RecordList},
    repair::SlotSet,
    search::SortKey,
    statistics::Figure,
};
use prost::bytes::Bytes;
use prost_types::Timestamp as ProtoTimestamp;

use crate::WireError;

/// A value with a protobuf form `M`.
pub trait ProtoField<M>: Sized {
    fn to_proto(&self) -> M;

    /// # Errors
    /// If a field has no valid value.
    fn from_proto(message: M) -> Result<Self, FieldError>;
}

/// A field of a message without a valid value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{field}: {reason}")]
pub struct FieldError {
    /// Path from the outermost message: `hold.target.kind`.
    pub field: String,
    pub code: RejectionCode,
    pub reason: String,
}

impl FieldError {
    /// Creates an error for the parsed value itself.
    pub fn new(reason: impl ToString) -> Self {
        let code = RejectionCode::InvalidValue;
        Self { field: String::new(), code, reason: reason.to_string() }
    }

    /// Creates an error for an absent message or enum value.
    #[must_use]
    pub fn required() -> Self {
        Self { code: RejectionCode::FieldRequired, ..Self::new("is required") }
    }

    /// Adds the field of the enclosing message to the path.
    #[must_use]
    pub fn in_field(mut self, field: &str) -> Self {
        self.field = match self.field.is_empty() {
            true => field.to_owned(),
            false => format!("{field}.{}", self.field),
        };
        self
    }
}

/// Parses a required field of a request.
///
/// # Errors
/// If the field is absent or invalid.
pub fn parse_field<M, T: ProtoField<M>>(field: &str, message: Option<M>) -> Result<T, WireError> {
    let value = message.ok_or_else(FieldError::required).and_then(T::from_proto);
    value.map_err(|error| error.in_field(field).into())
}

macro_rules! same_in_proto {
    ($($kind:ty),+) => {$(
        impl ProtoField<$kind> for $kind {
            fn to_proto(&self) -> $kind {
                self.clone()
            }

            fn from_proto(message: $kind) -> Result<Self, FieldError> {
                Ok(message)
            }
        }
    )+};
}

same_in_proto!(String, Bytes, bool, u8, u32, u64, i32, i64);

impl<M, T: ProtoField<M>> ProtoField<Option<M>> for Option<T> {
    fn to_proto(&self) -> Option<M> {
        self.as_ref().map(T::to_proto)
    }

    fn from_proto(message: Option<M>) -> Result<Self, FieldError> {
        message.map(T::from_proto).transpose()
    }
}

impl<M, T: ProtoField<M>> ProtoField<Vec<M>> for Vec<T> {
    fn to_proto(&self) -> Vec<M> {
        self.iter().map(T::to_proto).collect()
    }

    fn from_proto(message: Vec<M>) -> Result<Self, FieldError> {
        message.into_iter().map(T::from_proto).collect()
    }
}

impl<M, T: ProtoField<M>> ProtoField<M> for Box<T> {
    fn to_proto(&self) -> M {
        self.as_ref().to_proto()
    }

    fn from_proto(message: M) -> Result<Self, FieldError> {
        T::from_proto(message).map(Self::new)
    }
}

/// A number of items. A number that does not fit is larger than every limit anyway.
impl ProtoField<u64> for usize {
    fn to_proto(&self) -> u64 {
        *self as u64
    }

    fn from_proto(message: u64) -> Result<Self, FieldError> {
        Ok(Self::try_from(message).unwrap_or(Self::MAX))
    }
}

/// Milliseconds since 1970, as the ledger stores times.
impl ProtoField<i64> for Timestamp {
    fn to_proto(&self) -> i64 {
        self.as_millis()
    }

    fn from_proto(message: i64) -> Result<Self, FieldError> {
        Ok(Self::from_millis(message))
    }
}

impl ProtoField<ProtoTimestamp> for Timestamp {
    fn to_proto(&self) -> ProtoTimestamp {
        let millis = self.as_millis();
        let nanos = i32::try_from(millis.rem_euclid(1_000) * 1_000_000).expect("below 10^9");
        ProtoTimestamp { seconds: millis.div_euclid(1_000), nanos }
    }

    /// Truncates to milliseconds.
    fn from_proto(message: ProtoTimestamp) -> Result<Self, FieldError> {
        // The sum can be in range where the seconds alone are not: the earliest time is negative.
        let millis = i128::from(message.seconds) * 1_000 + i128::from(message.nanos / 1_000_000);
        let in_range = (0..1_000_000_000).contains(&message.nanos);
        i64::try_from(millis)
            .ok()
            .filter(|_| in_range)
            .map(Self::from_millis)
            .ok_or_else(|| FieldError::new("is not a valid timestamp"))
    }
}

macro_rules! number_in_proto {
    ($($kind:ident: $number:ty),+ $(,)?) => {$(
        impl ProtoField<$number> for $kind {
            fn to_proto(&self) -> $number {
                self.0
            }

            fn from_proto(message: $number) -> Result<Self, FieldError> {
                Ok(Self(message))
            }
        }
    )+};
}

number_in_proto!(
    LogIndex: u64,
    Epoch: u64,
    DiskGeneration: u64,
    LedgerMemberId: u64,
    PlacementGroupId: u32,
    ChunkIndex: u32,
    SlotSet: u32,
);

impl ProtoField<u32> for ShardSlot {
    fn to_proto(&self) -> u32 {
        self.0.into()
    }

    fn from_proto(message: u32) -> Result<Self, FieldError> {
        u8::try_from(message).map(Self).map_err(FieldError::new)
    }
}

impl ProtoField<u32> for ChunkSize {
    fn to_proto(&self) -> u32 {
        u32::try_from(self.bytes()).expect("at most 64 MiB")
    }

    fn from_proto(message: u32) -> Result<Self, FieldError> {
        Self::new(message.into()).ok_or_else(|| FieldError::new("is not a valid chunk size"))
    }
}

macro_rules! text_in_proto {
    ($($kind:ty),+ $(,)?) => {$(
        impl ProtoField<String> for $kind {
            fn to_proto(&self) -> String {
                self.to_string()
            }

            fn from_proto(message: String) -> Result<Self, FieldError> {
                match message.as_str() {
                    "" => Err(FieldError::required()),
                    text => text.parse().map_err(FieldError::new),
                }
            }
        }
    )+};
}
pub(crate) use text_in_proto;

text_in_proto!(
    EvidenceId,
    DiskId,
    NodeId,
    RunId,
    ErasureProfile,
    RecordList,
    RecordKind,
    Classification,
    Role,
    RejectionCode,
    Rule,
    CustodyEvent,
    NodeIdentity,
    RemovalReason,
    Feed,
    SortKey,
    Figure,
    TokenId,
);

macro_rules! bytes_in_proto {
    ($($kind:ty),+) => {$(
        impl ProtoField<Vec<u8>> for $kind {
            fn to_proto(&self) -> Vec<u8> {
                self.as_bytes().to_vec()
            }

            fn from_proto(message: Vec<u8>) -> Result<Self, FieldError> {
                let (len, expected) = (message.len(), size_of::<Self>());
                Self::from_slice(&message).ok_or_else(|| match len {
                    0 => FieldError::required(),
                    _ => FieldError::new(format_args!("is {len} bytes; must be {expected}")),
                })
            }
        }
    )+};
}

bytes_in_proto!(
    Blake3Hash, Sha256Hash, EvidenceId, DiskId, NodeId, RunId, Salt, TokenId, UploadKey
);

impl<const N: usize> ProtoField<Vec<u8>> for [u8; N] {
    fn to_proto(&self) -> Vec<u8> {
        self.to_vec()
    }

    fn from_proto(message: Vec<u8>) -> Result<Self, FieldError> {
        let len = message.len();
        message.try_into().map_err(|_| FieldError::new(format_args!("is {len} bytes; must be {N}")))
    }
}

/// Implements [`ProtoField`] for an enum whose values have the same names in protobuf.
#[macro_export]
macro_rules! proto_enum {
    ($domain:ty => $message:ty { $($value:ident),+ $(,)? }) => {
        impl $crate::ProtoField<i32> for $domain {
            fn to_proto(&self) -> i32 {
                type Message = $message;
                match self {
                    $(Self::$value => Message::$value.into()),+
                }
            }

            fn from_proto(number: i32) -> Result<Self, $crate::FieldError> {
                type Message = $message;
                match Message::try_from(number) {
                    $(Ok(Message::$value) => Ok(Self::$value),)+
                    Ok(Message::Unspecified) => Err($crate::FieldError::required()),
                    Err(_) => Err($crate::FieldError::new(format_args!("{number} is unknown"))),
                }
            }
        }
    };
}

/// Implements [`ProtoField`] for a struct. Fields are listed once, in groups:
///
/// - first those with the same name and presence on both sides,
/// - `required`: messages that must be present,
/// - `renamed`: `domain as message`,
/// - `header`: fields of the message alone, left at their default and ignored when parsing.
#[macro_export]
macro_rules! proto_message {
    (
        $domain:ty => $message:ty { $($field:ident),* $(,)? }
        $(required { $($required:ident),* $(,)? })?
        $(renamed { $($from:ident as $to:ident),* $(,)? })?
        $(header { $($header:ident),* $(,)? })?
    ) => {
        impl $crate::ProtoField<$message> for $domain {
            fn to_proto(&self) -> $message {
                type Message = $message;
                Message {
                    $($field: $crate::ProtoField::to_proto(&self.$field),)*
                    $($($required: Some($crate::ProtoField::to_proto(&self.$required)),)*)?
                    $($($to: $crate::ProtoField::to_proto(&self.$from),)*)?
                    $($($header: Default::default(),)*)?
                }
            }

            fn from_proto(message: $message) -> Result<Self, $crate::FieldError> {
                type Message = $message;
                let Message {
                    $($field,)* $($($required,)*)? $($($to,)*)? $($($header: _,)*)?
                } = message;
                Ok(Self {
                    $($field: $crate::ProtoField::from_proto($field)
                        .map_err(|error| error.in_field(stringify!($field)))?,)*
                    $($($required: $required
                        .ok_or_else($crate::FieldError::required)
                        .and_then($crate::ProtoField::from_proto)
                        .map_err(|error| error.in_field(stringify!($required)))?,)*)?
                    $($($from: $crate::ProtoField::from_proto($to)
                        .map_err(|error| error.in_field(stringify!($to)))?,)*)?
                })
            }
        }
    };
}

/// Implements [`ProtoField`] for an enum of structs that is a `oneof` in protobuf.
#[macro_export]
macro_rules! proto_oneof {
    ($domain:ty => $message:ty { $($value:ident),+ $(,)? }) => {
        impl $crate::ProtoField<$message> for $domain {
            fn to_proto(&self) -> $message {
                type Message = $message;
                match self {
                    $(Self::$value(it) => Message::$value($crate::ProtoField::to_proto(it))),+
                }
            }

            fn from_proto(message: $message) -> Result<Self, $crate::FieldError> {
                type Message = $message;
                Ok(match message {
                    $(Message::$value(it) => Self::$value($crate::ProtoField::from_proto(it)?)),+
                })
            }
        }
    };
}
