//! What an uploader can add to a [`Descriptor`] without making it another upload (rules R4, R5, R33;
//! ADR 47).

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

pub use crate::continuity::Ends;
use crate::{
    Descriptor, ParseError, Rejection, RejectionCode, Rule, Stage, descriptor::check_text,
    limits::DESCRIPTOR_NAME_BYTES_MAX, named::serde_as_text, text,
};

/// Most people in [`DescriptorDetails::others_present`].
pub const OTHERS_PRESENT_MAX: usize = 16;

/// Further claims of the uploader. They are fixed by the seal, and do not identify an upload.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DescriptorDetails {
    /// Number of the first segment of the recording. Any segment can state it.
    pub first_sequence: Option<u64>,
    /// Number of the last segment of the recording.
    pub last_sequence: Option<u64>,
    /// Who was present besides the officers and the parties.
    pub others_present: Vec<String>,
    pub position: Option<Position>,
    /// The officer has marked the recording on the camera.
    pub important: bool,
}

impl DescriptorDetails {
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Checks lengths, counts, and contradictions with the descriptor.
    ///
    /// # Errors
    /// A rejection of kind `Invalid` that names the field.
    pub fn check(&self, descriptor: &Descriptor) -> Result<(), Rejection> {
        use std::cmp::Ordering::{Greater, Less};
        for (field, stated, wrong, bound) in [
            ("first_sequence", self.first_sequence, Greater, "at most"),
            ("last_sequence", self.last_sequence, Less, "at least"),
        ] {
            let reason = match (stated, descriptor.sequence) {
                (Some(_), None) => "requires a recording and a sequence number".to_owned(),
                (Some(stated), Some(own)) if stated.cmp(&own) == wrong => {
                    format!("is {stated}; must be {bound} {own}, the number of this segment")
                }
                _ => continue,
            };
            return Err(Rejection::new(RejectionCode::InvalidValue, Rule::R5, field, reason));
        }
        if let Some(position) = self.position.filter(|it| !it.is_valid()) {
            let reason = format!("is {position}; must be within ±90 and ±180 degrees");
            return Err(Rejection::new(RejectionCode::OutOfRange, Rule::R33, "position", reason));
        }
        let (field, count) = ("others_present", self.others_present.len());
        if count > OTHERS_PRESENT_MAX {
            let reason = format!("has {count} items; must have at most {OTHERS_PRESENT_MAX}");
            return Err(Rejection::new(RejectionCode::TooManyItems, Rule::I10, field, reason));
        }
        self.others_present
            .iter()
            .try_for_each(|it| check_text(field, it, DESCRIPTOR_NAME_BYTES_MAX))
    }
}

/// A point in units of 1e-7 degrees (WGS 84). Its text is in degrees: `31.2304,121.4737`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position {
    pub latitude_e7: i32,
    pub longitude_e7: i32,
}

impl Position {
    /// Returns `None` unless the point is on Earth.
    #[must_use]
    pub fn from_degrees(latitude: f64, longitude: f64) -> Option<Self> {
        let [latitude_e7, longitude_e7] = [latitude, longitude].map(|it| (it * 1e7).round() as i32);
        (latitude.abs() <= 90.0 && longitude.abs() <= 180.0)
            .then_some(Self { latitude_e7, longitude_e7 })
    }

    fn is_valid(self) -> bool {
        self.latitude_e7.unsigned_abs() <= 900_000_000
            && self.longitude_e7.unsigned_abs() <= 1_800_000_000
    }
}

/// The custody log has this text, so it must not change.
impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [latitude, longitude] = [self.latitude_e7, self.longitude_e7].map(|e7| {
            let (sign, e7) = (if e7 < 0 { "-" } else { "" }, e7.unsigned_abs());
            let text = format!("{sign}{}.{:07}", e7 / 10_000_000, e7 % 10_000_000);
            text.trim_end_matches('0').trim_end_matches('.').to_owned()
        });
        write!(f, "{latitude},{longitude}")
    }
}

impl FromStr for Position {
    type Err = ParseError;

    fn from_str(given: &str) -> Result<Self, ParseError> {
        let narrow = text::narrow(given);
        let parse = || {
            let (latitude, longitude) = narrow.split_once(',')?;
            Self::from_degrees(latitude.trim().parse().ok()?, longitude.trim().parse().ok()?)
        };
        let expected = "a latitude (±90) and a longitude (±180), such as 31.2304,121.4737";
        parse().ok_or_else(|| ParseError::new(expected, given))
    }
}

serde_as_text!(Position);

/// The segments that one recording has in a stage of a case.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct CaseRecording {
    pub stage: Stage,
    /// Empty for the video and audio that names no recording.
    pub recording: String,
    pub segments: u32,
    pub ends: Ends,
    /// How many of the segments are damaged or have an unknown format.
    pub unconfirmed: u32,
    /// Further segments that are stored, but not in the case, as far as the reader may see them.
    pub outside_case: u32,
}

impl CaseRecording {
    #[must_use]
    pub fn new(stage: Stage, recording: String, segments: u32, ends: Ends) -> Self {
        Self { stage, recording, segments, ends, unconfirmed: 0, outside_case: 0 }
    }

    /// Whether Custos cannot tell that the case has a whole and real recording.
    #[must_use]
    pub fn is_in_doubt(&self) -> bool {
        !self.ends.are_known() || self.unconfirmed > 0 || self.outside_case > 0
    }
}

impl fmt::Display for CaseRecording {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { stage, recording, segments, ends, unconfirmed, outside_case } = self;
        let files = text::count((*segments).into(), "file", "files");
        match recording.as_str() {
            "" => write!(f, "{stage}, {files} without a recording ID: {ends}"),
            _ => write!(f, "{stage}, {files} of recording {recording}: {ends}"),
        }?;
        if *unconfirmed > 0 {
            let files = text::count((*unconfirmed).into(), "file is", "files are");
            write!(f, "; {files} damaged or of an unknown format, and may be no recording")?;
        }
        if *outside_case > 0 {
            let segments = text::count((*outside_case).into(), "segment is", "segments are");
            write!(f, "; {segments} stored outside this case")?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r33_a_position_is_a_point_on_earth() {
        for text in ["31.2304,121.4737", "-0.0000001,-180", "0,10", "90,0.5"] {
            assert_eq!(text.parse::<Position>().expect(text).to_string(), text);
        }
        assert_eq!("３１.５， 121".parse().ok(), Position::from_degrees(31.5, 121.0));
        for text in ["", "31.2", "121.4737,31.2304", "0,181", "NaN,0", "inf,0", "1,2,3"] {
            text.parse::<Position>().expect_err(text);
        }
    }
}
