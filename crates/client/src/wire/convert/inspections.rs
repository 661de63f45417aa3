//! Field lists of the properties of files, and of other types to which later versions can add fields
//! and values.

use crate::{
    core::{
        details::DescriptorDetails,
        media::{FileProperties, Format, Inspection, TimeSource, Zone, ZoneSource},
        search::Refinement as SearchRefinement,
    },
    wire::{FieldError, ProtoField, v1},
};

/// An unknown name becomes `Other`, so that a client can show evidence in a later format.
macro_rules! open_enums {
    ($($name:ident),+) => {$(
        impl ProtoField<String> for $name {
            fn to_proto(&self) -> String {
                self.name().to_owned()
            }

            fn from_proto(name: String) -> Result<Self, FieldError> {
                Ok(Self::from_name(&name).unwrap_or(Self::Other))
            }
        }
    )+};
}

/// As `proto_message!`, for structs that are not exhaustive.
macro_rules! open_messages {
    ($($name:ident { $($field:ident),+ })+) => {$(
        impl ProtoField<v1::$name> for $name {
            fn to_proto(&self) -> v1::$name {
                v1::$name { $($field: self.$field.to_proto()),+ }
            }

            fn from_proto(message: v1::$name) -> Result<Self, FieldError> {
                let mut value = Self::default();
                $(value.$field = ProtoField::from_proto(message.$field)
                    .map_err(|error| error.in_field(stringify!($field)))?;)+
                Ok(value)
            }
        }
    )+};
}
pub(super) use open_enums;
pub(super) use open_messages;

open_enums!(Format, TimeSource, ZoneSource);
open_messages! {
    DescriptorDetails { first_sequence, last_sequence, others_present, position, important }
    SearchRefinement {
        stage, volume, media_type, consent, causes, undescribed, important, mine, unassigned,
        expires_before, expires_since, declassifying, lenient, among
    }
    Zone { utc_offset_minutes, source }
    Inspection { log_index, properties }
    FileProperties {
        container, duration_ms, captured_at, time_source, zone, video_codec, width, height,
        audio_codec, area, incomplete
    }
}
