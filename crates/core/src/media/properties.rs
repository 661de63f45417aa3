//! The properties of files of all formats, with the origin of their time of capture (ADR 40).

use std::{fmt, str::FromStr};

use serde::Serialize;

use super::{Area, CODEC_BYTES_MAX};
use crate::{
    EvidenceKind, EvidenceSummary, LogIndex, ParseError, Timestamp, continuity::Segment,
    named::named_enum,
};

named_enum!(
    /// Format of a media file, recognized by its content.
    #[derive(Default)]
    #[non_exhaustive]
    Format {
        /// Includes QuickTime (MOV) and 3GP.
        Mp4 = "mp4",
        /// Includes WebM.
        Matroska = "matroska",
        MpegTs = "mpeg-ts",
        Avi = "avi",
        MpegPs = "mpeg-ps",
        /// The format of Dahua's recorders.
        Dav = "dav",
        /// Includes WMV and WMA.
        Asf = "asf",
        Wav = "wav",
        Amr = "amr",
        Jpeg = "jpeg",
        /// Includes HEIC and AVIF.
        Heif = "heif",
        /// This format and the next three are recorded only for a file that claims to be a recording.
        Picture = "picture",
        /// PDF or the file of an office program.
        Document = "document",
        Text = "text",
        Zeros = "zeros",
        /// Only a later version knows it.
        #[default]
        Other = "other",
    }
);

named_enum!(
    /// Where a file states its time of capture, from the least to the most reliable.
    #[derive(Default)]
    #[non_exhaustive]
    TimeSource {
        /// Only a later version knows it.
        #[default]
        Other = "other",
        /// The clock of the camera, without a zone.
        Local = "local",
        /// A field that the format defines as UTC, but into which many cameras write local time.
        Header = "header",
        /// The header minus the duration, because Android writes the end of the recording in UTC.
        HeaderEnd = "header-end",
        /// A tag that states its offset from UTC.
        ZonedTag = "zoned-tag",
        Gps = "gps",
    }
);

named_enum!(
    /// The record that has a zone.
    #[derive(Default)]
    #[non_exhaustive]
    ZoneSource {
        Recorder = "recorder",
        Station = "station",
        /// The policy.
        Agency = "agency",
        /// Only a later version knows it.
        #[default]
        Other = "other",
    }
);

/// Minutes east of UTC, written as `UTC+08:00`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UtcOffset(pub i32);

impl UtcOffset {
    /// Whether a place on Earth can have it.
    #[must_use]
    pub fn is_valid(self) -> bool {
        (-720..=840).contains(&self.0)
    }
}

impl fmt::Display for UtcOffset {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (sign, minutes) = (if self.0 < 0 { '-' } else { '+' }, self.0.unsigned_abs());
        write!(f, "UTC{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }
}

impl FromStr for UtcOffset {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let upper = crate::text::narrow(text).trim().to_ascii_uppercase();
        let number = |digits: &str| {
            let is_number = digits.bytes().all(|it| it.is_ascii_digit());
            digits.parse::<u8>().ok().filter(|it| is_number && *it < 60).map(i32::from)
        };
        let parse = || {
            let rest = match upper.strip_prefix("UTC").or(upper.strip_prefix("GMT")) {
                Some("") => "+0",
                rest => rest.unwrap_or(&upper),
            };
            let digits = rest.strip_prefix(['+', '-'])?;
            let joined = digits.split_at_checked(2).filter(|_| digits.len() == 4);
            let (hours, minutes) = digits.split_once(':').or(joined).unwrap_or((digits, "0"));
            let minutes = number(hours)? * 60 + number(minutes)?;
            Some(Self(if rest.starts_with('-') { -minutes } else { minutes }))
        };
        let expected = "an offset from -12:00 to +14:00, such as +08:00, UTC-5 or UTC";
        parse().filter(|it| it.is_valid()).ok_or_else(|| ParseError::new(expected, text))
    }
}

/// The zone to which the clock of a camera is set.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct Zone {
    pub utc_offset_minutes: i32,
    pub source: ZoneSource,
}

impl Zone {
    #[must_use]
    pub fn new(utc_offset_minutes: i32, source: ZoneSource) -> Self {
        Self { utc_offset_minutes, source }
    }

    /// Converts a local time that was read as if it were UTC.
    #[must_use]
    pub fn to_utc(self, local: Timestamp) -> Timestamp {
        let offset_ms = i64::from(self.utc_offset_minutes) * 60_000;
        Timestamp::from_millis(local.as_millis().saturating_sub(offset_ms))
    }
}

impl fmt::Display for Zone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, the zone of the {}", UtcOffset(self.utc_offset_minutes), self.source)
    }
}

/// What a file says about itself. Absent properties are not stated in it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct FileProperties {
    pub container: Format,
    pub duration_ms: Option<u64>,
    /// Start of the capture. Until the ledger has applied a zone, a local time counts as UTC.
    pub captured_at: Option<Timestamp>,
    /// Version 0.1.0 did not record it.
    pub time_source: Option<TimeSource>,
    /// Present if `captured_at` was converted from the local time of a camera.
    pub zone: Option<Zone>,
    /// Codec of the first video track or of the picture, such as `h264`.
    pub video_codec: Option<String>,
    pub width: Option<u32>,
    pub height: Option<u32>,
    /// Codec of the first audio track, such as `aac`.
    pub audio_codec: Option<String>,
    /// Bounding box of the GPS positions.
    pub area: Option<Area>,
    /// The file is damaged, or a limit ended the reading. Properties can be missing.
    pub incomplete: bool,
}

impl FileProperties {
    /// A file of which only the format is known.
    #[must_use]
    pub fn of_format(container: Format) -> Self {
        Self { container, ..Self::default() }
    }

    /// Returns the kind of evidence that the content is, if it shows one.
    #[must_use]
    pub fn kind(&self) -> Option<EvidenceKind> {
        match self.container {
            Format::Jpeg | Format::Heif => Some(EvidenceKind::Photo),
            Format::Wav | Format::Amr => Some(EvidenceKind::Audio),
            _ if self.video_codec.is_some() => Some(EvidenceKind::Video),
            _ if self.audio_codec.is_some() && !self.incomplete => Some(EvidenceKind::Audio),
            _ => None,
        }
    }

    /// Whether the ledger accepts the values from a gateway.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let is_name = |name: &String| {
            (1..=CODEC_BYTES_MAX).contains(&name.len())
                && name.bytes().all(|c| c.is_ascii_graphic())
        };
        self.container != Format::Other
            && self.time_source != Some(TimeSource::Other)
            && self.zone.is_none()
            && self.video_codec.iter().chain(&self.audio_codec).all(is_name)
            && self.area.is_none_or(Area::is_valid)
    }

    /// Returns what the seal and the lists of evidence can hold. They have only four formats, and no
    /// origin of the time.
    #[must_use]
    pub fn summary(&self) -> Option<Self> {
        matches!(self.container, Format::Mp4 | Format::Matroska | Format::MpegTs | Format::Avi)
            .then(|| Self { time_source: None, zone: None, ..self.clone() })
    }
}

/// One reading of the content of evidence.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Inspection {
    /// Custody log entry of the seal or of the later reading.
    pub log_index: LogIndex,
    /// `None` if the content had no known media format.
    pub properties: Option<FileProperties>,
}

impl Inspection {
    #[must_use]
    pub fn new(log_index: LogIndex, properties: Option<FileProperties>) -> Self {
        Self { log_index, properties }
    }

    /// Returns the only reading that a server of version 0.1.0 knows.
    #[must_use]
    pub fn at_seal(evidence: &EvidenceSummary) -> Self {
        Self::new(evidence.log_index, evidence.media.as_deref().cloned())
    }
}

/// Whether content is known to be neither video nor audio. An unknown format can be that of a maker,
/// and a damaged file can have tracks that were not found.
#[must_use]
pub fn is_no_recording(size: u64, file: Option<&FileProperties>) -> bool {
    size == 0
        || file.is_some_and(|it| it.kind().map_or(!it.incomplete, |kind| !kind.is_audio_visual()))
}

/// Completes the segments of one recording with the times of their files, where the descriptors
/// have none. One camera has written all headers: if one has local time, the others have too.
#[must_use]
pub fn segments_of<'a>(
    claimed: impl Iterator<Item = (&'a Segment, Option<&'a FileProperties>)> + Clone,
) -> Vec<Segment> {
    let is_header = |it: &FileProperties| it.time_source == Some(TimeSource::Header);
    let zone = claimed.clone().find_map(|(_, file)| file.filter(|it| is_header(it))?.zone);
    let complete = |(segment, file): (&Segment, Option<&FileProperties>)| {
        let zone = zone.filter(|_| file.is_some_and(|it| is_header(it) && it.zone.is_none()));
        let stated = || Some(zone.unwrap_or_default().to_utc(file?.captured_at?));
        let captured_at = segment.captured_at.or_else(stated);
        let end_ms = || Some(captured_at?.as_millis().saturating_add_unsigned(file?.duration_ms?));
        let captured_until =
            segment.captured_until.or_else(|| end_ms().map(Timestamp::from_millis));
        Segment { captured_at, captured_until, ..segment.clone() }
    };
    claimed.map(complete).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn offsets_have_the_usual_spellings() {
        for (text, minutes) in
            [("+08:00", 480), ("utc+8", 480), ("+0545", 345), ("GMT-3:30", -210), ("UTC", 0)]
        {
            assert_eq!(text.parse(), Ok(UtcOffset(minutes)));
            assert_eq!(UtcOffset(minutes).to_string().parse(), Ok(UtcOffset(minutes)));
        }
        for text in ["", "8", "+480", "+15", "-13", "+8:60", "++8", "Asia/Shanghai"] {
            text.parse::<UtcOffset>().expect_err(text);
        }
    }
}
