use std::fmt;

use serde::{Serialize, Serializer, ser::SerializeStruct};

use crate::{EvidenceId, Rule, named::named_enum};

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
        /// Segments from the stated first one on have not arrived.
        MissingStart = "missing-start",
        /// Segments up to the stated last one have not arrived.
        MissingEnd = "missing-end",
        /// Video or audio is empty, or its content is known to be something else.
        NoRecording = "no-recording",
        /// The registered key of the recorder has not signed the content.
        InvalidSignature = "invalid-signature",
        /// The recorder has a registered key, but the upload has no signature.
        MissingSignature = "missing-signature",
        /// A gateway has read other bytes than the sealed ones.
        FailedReadBack = "failed-read-back",
    }
);

named_enum!(
    /// The part of a descriptor that its file contradicts.
    Claim {
        MediaType = "media-type",
        FileName = "file-name",
        Kind = "kind",
        CaptureTime = "capture-time",
        Duration = "duration",
    }
);

impl FindingKind {
    /// The kind under which the API, JSON and the metrics list it. Released clients reject other
    /// values there, so each new kind needs a row.
    #[must_use]
    pub fn general(self) -> Self {
        match self {
            Self::MissingStart | Self::MissingEnd => Self::MissingNumber,
            Self::NoRecording | Self::InvalidSignature | Self::MissingSignature => {
                Self::MediaMismatch
            }
            Self::FailedReadBack => Self::DamagedMedia,
            general => general,
        }
    }

    #[must_use]
    pub fn is_general(self) -> bool {
        self == self.general()
    }

    /// As a filter, these kinds match every finding.
    #[must_use]
    pub fn all_general() -> Vec<Self> {
        Self::ALL.iter().copied().filter(|kind| kind.is_general()).collect()
    }

    /// The violated rule.
    #[must_use]
    pub fn rule(self) -> Rule {
        match self.general() {
            Self::LateUpload | Self::ClockOffset => Rule::R3,
            Self::NoNotice => Rule::R8,
            Self::EqualContent | Self::TwoPlaces => Rule::R32,
            Self::MediaMismatch | Self::DamagedMedia => Rule::R6,
            _ => Rule::R5,
        }
    }
}

/// A fault of a recording.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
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
    /// Only of a [media mismatch](FindingKind::MediaMismatch).
    pub claim: Option<Claim>,
    /// One English line for people, without IDs.
    pub text: String,
}

impl Finding {
    pub fn new(kind: FindingKind, evidence: EvidenceId, text: impl Into<String>) -> Self {
        let (previous, duration_ms, first_number, last_number, claim) = Default::default();
        Self {
            kind,
            evidence,
            previous,
            duration_ms,
            first_number,
            last_number,
            claim,
            text: text.into(),
        }
    }

    /// Returns the text that goes with the [general](FindingKind::general) kind. It begins with the exact one.
    #[must_use]
    pub fn general_text(&self) -> String {
        match self.kind.is_general() {
            true => self.text.clone(),
            false => format!("{}: {}", self.kind, self.text),
        }
    }
}

impl Serialize for Finding {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut object = serializer.serialize_struct("Finding", 7)?;
        object.serialize_field("kind", &self.kind.general())?;
        object.serialize_field("evidence", &self.evidence)?;
        object.serialize_field("previous", &self.previous)?;
        object.serialize_field("duration_ms", &self.duration_ms)?;
        object.serialize_field("first_number", &self.first_number)?;
        object.serialize_field("last_number", &self.last_number)?;
        object.serialize_field("text", &self.general_text())?;
        object.end()
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_has_the_general_kind_and_the_exact_one_in_the_text() {
        let id = "0198c0de-0000-7000-8000-000000000001";
        let finding = Finding::new(FindingKind::MissingEnd, id.parse().expect("an ID"), "words");
        let released = serde_json::json!({
            "kind": "missing-number", "evidence": id, "previous": null, "duration_ms": null,
            "first_number": null, "last_number": null, "text": "missing-end: words",
        });
        assert_eq!(serde_json::json!(finding), released);
    }

    #[test]
    fn lengths_are_formatted_for_people() {
        for (ms, shown) in [
            (0, "0.000 s"),
            (-1_001, "1.001 s"),
            (61_020, "1 min 01.020 s"),
            (97_384_250, "27 h 03 min 04.250 s"),
            (172_799_999, "47 h 59 min 59.999 s"),
            (172_800_000, "2 d 00 h 00 min"),
            (i64::MIN, "106751991167 d 07 h 12 min"),
        ] {
            assert_eq!(Length(ms).to_string(), shown);
        }
    }
}
