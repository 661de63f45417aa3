//! What a media file says about itself, as opposed to what its uploader claims.

mod properties;

use std::{fmt, str::FromStr};

use serde::Serialize;

pub use self::properties::{
    FileProperties, Format, Inspection, TimeSource, UtcOffset, Zone, ZoneSource, is_no_recording,
    segments_of,
};
use crate::ParseError;

/// Longest name of a codec.
pub const CODEC_BYTES_MAX: usize = 32;

/// A time from the start of a recording in milliseconds, written as `1:05`, `1:05.250` or
/// `2:01:05`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Position(pub u64);

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (seconds, ms) = (self.0 / 1000, self.0 % 1000);
        match seconds / 3600 {
            0 => write!(f, "{}:{:02}", seconds / 60, seconds % 60)?,
            hours => write!(f, "{hours}:{:02}:{:02}", seconds / 60 % 60, seconds % 60)?,
        }
        if ms > 0 { write!(f, ".{ms:03}") } else { Ok(()) }
    }
}

impl FromStr for Position {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let text = &crate::text::narrow(text);
        let number = |digits: &str| {
            let is_number = digits.bytes().all(|it| it.is_ascii_digit());
            digits.parse::<u32>().ok().filter(|_| is_number).map(u64::from)
        };
        let parse = || {
            let (whole, fraction) = text.trim().split_once('.').unwrap_or((text.trim(), "0"));
            let ms = number(&format!("{fraction:0<3}")).filter(|_| fraction.len() <= 3)?;
            let parts: Vec<_> = whole.split([':', '：']).map(number).collect::<Option<_>>()?;
            let is_valid = parts.len() <= 3 && parts[1..].iter().all(|it| *it < 60);
            is_valid.then(|| Self(parts.iter().fold(0, |sum, it| sum * 60 + it) * 1000 + ms))
        };
        parse().ok_or_else(|| ParseError::new("a position such as 65, 1:05 or 1:05.250", text))
    }
}

/// A bounding box in units of 10⁻⁷ degrees (WGS 84).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Area {
    pub south_e7: i32,
    pub west_e7: i32,
    pub north_e7: i32,
    pub east_e7: i32,
}

impl Area {
    fn is_valid(self) -> bool {
        [-900_000_000, self.south_e7, self.north_e7, 900_000_000].is_sorted()
            && [-1_800_000_000, self.west_e7, self.east_e7, 1_800_000_000].is_sorted()
    }

    /// Estimates the distance between the nearest points of two areas.
    #[must_use]
    pub fn meters_to(self, other: Self) -> f64 {
        const METERS_PER_DEGREE: f64 = 111_195.0;
        let degrees = |e7: i32| f64::from(e7) / 1e7;
        let gap = |low, high| (degrees(low) - degrees(high)).max(0.0);
        let north = gap(self.south_e7.max(other.south_e7), self.north_e7.min(other.north_e7));
        let east = gap(self.west_e7.max(other.west_e7), self.east_e7.min(other.east_e7));
        let latitude = degrees(self.south_e7).midpoint(degrees(other.south_e7));
        north.hypot(east.min(360.0 - east) * latitude.to_radians().cos()) * METERS_PER_DEGREE
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_are_written_as_players_show_them() {
        for (text, ms) in [("0:00", 0), ("1:05.250", 65_250), ("2:01:05", 7_265_000)] {
            assert_eq!(text.parse(), Ok(Position(ms)));
            assert_eq!(Position(ms).to_string(), text);
        }
        assert_eq!("90.5".parse(), Ok(Position(90_500)));
        for text in ["", "1:", "1:60", "-1", "+1", "1.0001", "1:1:1:1", "1e3", "99999999999"] {
            text.parse::<Position>().expect_err(text);
        }
    }
}
