use std::fmt;

use serde::{Deserialize, Serialize};

use crate::core::{EvidenceId, Rule, named::named_enum};

named_enum!(
    /// Kind of fault; the [module](super) describes those of continuity.
    FindingKind {
        Gap = "gap",
        Overlap = "overlap",
        RepeatedNumber = "repeated-number",
        MissingNumber = "missing-number",
        ClockJump = "clock-jump",
        OutOfOrder = "out-of-order",
        LateUpload = "late-upload",
        ClockOffset = "clock-offset",
        NoCaptureTime = "no-capture-time",
        NoNumber = "no-number",
        NoNotice = "no-notice",
        /// Evidence of another case has the same content.
        EqualContent = "equal-content",
        /// Other evidence shows the same officer in another place at the same time.
        TwoPlaces = "two-places",
        /// The file contradicts its descriptor.
        MediaMismatch = "media-mismatch",
        /// The media file is truncated or malformed.
        DamagedMedia = "damaged-media",
    }
);

impl FindingKind {
    /// The violated rule.
    #[must_use]
    pub fn rule(self) -> Rule {
        match self {
            Self::LateUpload | Self::ClockOffset => Rule::R3,
            Self::NoNotice => Rule::R8,
            Self::EqualContent | Self::TwoPlaces => Rule::R32,
            Self::MediaMismatch | Self::DamagedMedia => Rule::R6,
            _ => Rule::R5,
        }
    }
}

/// A fault of a recording.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Finding {
    pub kind: FindingKind,
    /// The affected segment.
    pub evidence: EvidenceId,
    /// The segment that it was compared with: the previous one, or for
    /// [out-of-order](FindingKind::OutOfOrder) the nearest one that shows the wrong order.
    pub previous: Option<EvidenceId>,
    /// Depends on the kind:
    ///
    /// - gap, missing-number: length of the hole
    /// - overlap: length of the overlap
    /// - clock-jump: size of the step; negative if the clock was set back
    /// - out-of-order: time between the two uploads
    /// - late-upload: time between capture and upload
    /// - clock-offset: difference of the clocks; negative if the clock is behind
    pub duration_ms: Option<i64>,
    /// First missing or repeated number.
    pub first_number: Option<u64>,
    /// Last missing or repeated number.
    pub last_number: Option<u64>,
    /// One line for people, without IDs.
    pub text: String,
}

/// Formats milliseconds without the sign: `4.250 s`, `3 min 04.250 s`, `27 h 03 min 04.250 s`, and
/// from two days on `400 d 03 h 04 min`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Length(pub i64);

impl fmt::Display for Length {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let all_ms = self.0.unsigned_abs();
        let (minutes, ms) = (all_ms / 60_000, all_ms % 60_000);
        let (hours, minutes) = (minutes / 60, minutes % 60);
        let (seconds, ms) = (ms / 1_000, ms % 1_000);
        match (hours, minutes) {
            (0, 0) => write!(f, "{seconds}.{ms:03} s"),
            (0, _) => write!(f, "{minutes} min {seconds:02}.{ms:03} s"),
            (48.., _) => write!(f, "{} d {:02} h {minutes:02} min", hours / 24, hours % 24),
            _ => write!(f, "{hours} h {minutes:02} min {seconds:02}.{ms:03} s"),
        }
    }
}
