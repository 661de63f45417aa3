//! Field lists of the properties of files, and of the details of a descriptor.

use custos_core::{
    details::DescriptorDetails,
    media::{FileProperties, Format, Inspection, TimeSource, Zone, ZoneSource},
};

use crate::{FieldError, ProtoField, proto_message, v1};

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

pub(super) use open_enums;

open_enums!(Format, TimeSource, ZoneSource);
proto_message!(DescriptorDetails => v1::DescriptorDetails {
    first_sequence, last_sequence, others_present, position, important
});
proto_message!(Zone => v1::Zone { utc_offset_minutes, source });
proto_message!(Inspection => v1::Inspection { log_index, properties });
proto_message!(FileProperties => v1::FileProperties {
    container, duration_ms, captured_at, time_source, zone, video_codec, width, height,
    audio_codec, area, incomplete
});

const CONTAINERS: [(Format, v1::Container); 4] = [
    (Format::Mp4, v1::Container::Mp4),
    (Format::Matroska, v1::Container::Matroska),
    (Format::MpegTs, v1::Container::MpegTs),
    (Format::Avi, v1::Container::Avi),
];

/// Only for a [`FileProperties::summary`].
impl ProtoField<v1::MediaInfo> for FileProperties {
    fn to_proto(&self) -> v1::MediaInfo {
        let container = CONTAINERS.iter().find(|it| it.0 == self.container).expect("a summary").1;
        v1::MediaInfo {
            container: container.into(),
            duration_ms: self.duration_ms,
            captured_at: self.captured_at.to_proto(),
            video_codec: self.video_codec.clone(),
            width: self.width,
            height: self.height,
            audio_codec: self.audio_codec.clone(),
            area: self.area.to_proto(),
            incomplete: self.incomplete,
        }
    }

    fn from_proto(sent: v1::MediaInfo) -> Result<Self, FieldError> {
        let found = CONTAINERS.iter().find(|it| it.1 == sent.container());
        let (format, _) = found.ok_or_else(|| FieldError::required().in_field("container"))?;
        Ok(Self {
            duration_ms: sent.duration_ms,
            captured_at: ProtoField::from_proto(sent.captured_at)
                .map_err(|error| error.in_field("captured_at"))?,
            video_codec: sent.video_codec,
            width: sent.width,
            height: sent.height,
            audio_codec: sent.audio_codec,
            area: ProtoField::from_proto(sent.area)?,
            incomplete: sent.incomplete,
            ..Self::of_format(*format)
        })
    }
}
