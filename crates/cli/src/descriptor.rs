//! Descriptors that come from a JSON file, from options, and from the described file.

use std::{os::unix::ffi::OsStrExt, path::Path};

use custos_core::{
    Descriptor, EvidenceId, EvidenceKind, Stage, Timestamp,
    details::{DescriptorDetails, Position},
    records::{CaseType, Classification},
    text,
};
pub(crate) use custos_station::local::names::readable_path;
use custos_station::local::{
    kind as file_kind,
    names::{readable_name, valid_name},
};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{
    error::{CliError, Result},
    input_file, printable,
};

/// Largest descriptor file: 64 KiB, several times the longest descriptor.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// Descriptor fields that can be removed.
pub(crate) const CLEARABLE: [&str; 18] = [
    "captured_at",
    "captured_until",
    "recorder",
    "officers",
    "location",
    "note",
    "file_name",
    "media_type",
    "notice_at_ms",
    "device_ahead_ms",
    "station_at",
    "source",
    "document",
    "signed_by",
    "landmark",
    "recipient",
    "consent",
    "screenshot",
];

/// The given fields of a descriptor.
#[derive(Debug, Clone, Default, Serialize)]
pub(crate) struct DescriptorFields(Map<String, Value>);

/// All fields of a descriptor and of its details.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct KnownFields {
    kind: Option<EvidenceKind>,
    captured_at: Option<Timestamp>,
    recorder: Option<String>,
    officers: Option<Vec<String>>,
    case: Option<String>,
    stage: Option<Stage>,
    location: Option<String>,
    note: Option<String>,
    file_name: Option<String>,
    media_type: Option<String>,
    captured_until: Option<Timestamp>,
    recording: Option<String>,
    sequence: Option<u64>,
    notice_at_ms: Option<u64>,
    device_ahead_ms: Option<i64>,
    station_at: Option<Timestamp>,
    classification: Option<Classification>,
    source: Option<String>,
    document: Option<String>,
    signed_by: Option<String>,
    landmark: Option<String>,
    recipient: Option<String>,
    consent: Option<String>,
    screenshot: Option<EvidenceId>,
    routine: Option<CaseType>,
    recorder_signature: Option<String>,
    first_sequence: Option<u64>,
    last_sequence: Option<u64>,
    others_present: Option<Vec<String>>,
    position: Option<Position>,
    important: Option<bool>,
}

impl DescriptorFields {
    /// Reads a descriptor file; no fields if `path` is `None`.
    pub(crate) fn read(path: Option<&Path>) -> Result<Self> {
        let fields = Self::read_with_details(path)?;
        if fields.details()?.is_empty() {
            return Ok(fields);
        }
        let reason = "first_sequence, last_sequence, others_present, position and important are only for `custos put`";
        Err(CliError::Argument { argument: "--descriptor", reason: reason.to_owned() })
    }

    /// Like [`read`](Self::read), but the file can also have the [`details`](Self::details).
    pub(crate) fn read_with_details(path: Option<&Path>) -> Result<Self> {
        let Some(path) = path else { return Ok(Self::default()) };
        let text = input_file::read(path, FILE_BYTES_MAX)?;
        Self::parse(&text).map_err(|reason| CliError::InputFile { path: path.to_owned(), reason })
    }

    fn parse(text: &str) -> Result<Self, String> {
        if let Err(error) = serde_json::from_str::<serde::de::IgnoredAny>(text) {
            let line = text.lines().nth(error.line().saturating_sub(1)).unwrap_or_default();
            return Err(format!("is not JSON: {error}: {}", custos_core::text::quoted(line)));
        }
        let mut json = serde_json::Deserializer::from_str(text);
        let fields: KnownFields =
            serde_path_to_error::deserialize(&mut json).map_err(|error| error.to_string())?;
        Ok(Self::default().with(&fields))
    }

    /// Replaces the fields that `other` has: options or a descriptor.
    pub(crate) fn with(mut self, other: &impl Serialize) -> Self {
        if let Ok(Value::Object(given)) = serde_json::to_value(other) {
            self.0.extend(given.into_iter().filter(|(_, value)| !value.is_null()));
        }
        self
    }

    /// Removes fields.
    pub(crate) fn without(mut self, names: &[String]) -> Self {
        self.0.retain(|name, _| !names.contains(name));
        self
    }

    pub(crate) fn has_file_name(&self) -> bool {
        self.0.contains_key("file_name")
    }

    /// Returns the descriptor of a file, and a warning if its name had to be changed or may be misread.
    pub(crate) fn for_file(&self, path: &Path) -> Result<(Descriptor, Option<String>)> {
        let (has_kind, has_name) = (self.0.contains_key("kind"), self.has_file_name());
        let mut descriptor = self.as_first_released(path)?;
        if !has_kind {
            let by_content = Descriptor { kind: file_kind::of_file(path), ..descriptor.clone() };
            // Other fields can rule a kind out: a notice is electronic, also if it is a picture.
            if by_content.check().is_ok() {
                descriptor = by_content;
            }
        }
        let Some(name) = path.file_name().filter(|_| !has_name) else {
            return Ok((descriptor, None));
        };
        let readable = readable_name(name.as_bytes());
        let valid = valid_name(&readable);
        let problem = match name.to_str() {
            None => Some("is not UTF-8"),
            Some(_) => (valid != readable)
                .then_some("is too long or has control characters or backslashes"),
        };
        let problem = problem.map(str::to_owned).or_else(|| {
            let word = text::TwoReadings::find(name.as_bytes())?;
            Some(format!("may be in GBK, where {:?} is {:?}", word.as_utf8, word.as_gbk))
        });
        let path = printable::line(&readable_path(path));
        let warning = problem.map(|problem| format!("{path}: name {problem}; stored as {valid:?}"));
        Ok((Descriptor { file_name: Some(valid), ..descriptor }, warning))
    }

    /// Returns the descriptor that release 0.1.0 gave a file. Its uploads have keys that depend on it.
    pub(crate) fn as_first_released(&self, path: &Path) -> Result<Descriptor> {
        let mut fields = self.clone();
        fields.0.entry("kind").or_insert_with(|| file_kind::of_name(path).name().into());
        if let Some(name) = path.file_name() {
            fields
                .0
                .entry("file_name")
                .or_insert_with(|| valid_name(&name.to_string_lossy()).into());
        }
        fields.into_descriptor()
    }

    fn into_known(self) -> Result<KnownFields> {
        serde_json::from_value(Value::Object(self.0))
            .map_err(|error| CliError::Internal { reason: error.to_string() })
    }

    pub(crate) fn details(&self) -> Result<DescriptorDetails> {
        let (fields, mut details) = (self.clone().into_known()?, DescriptorDetails::default());
        details.first_sequence = fields.first_sequence;
        details.last_sequence = fields.last_sequence;
        details.others_present = fields.others_present.unwrap_or_default();
        details.position = fields.position;
        details.important = fields.important.unwrap_or_default();
        Ok(details)
    }

    pub(crate) fn into_descriptor(self) -> Result<Descriptor> {
        let fields = self.into_known()?;
        Ok(Descriptor {
            kind: fields.kind.unwrap_or(EvidenceKind::Electronic),
            captured_at: fields.captured_at,
            recorder: fields.recorder,
            officers: fields.officers.unwrap_or_default(),
            case: fields.case,
            stage: fields.stage,
            location: fields.location,
            note: fields.note,
            file_name: fields.file_name,
            media_type: fields.media_type,
            captured_until: fields.captured_until,
            recording: fields.recording,
            sequence: fields.sequence,
            notice_at_ms: fields.notice_at_ms,
            device_ahead_ms: fields.device_ahead_ms,
            station_at: fields.station_at,
            classification: fields.classification,
            source: fields.source,
            document: fields.document,
            signed_by: fields.signed_by,
            landmark: fields.landmark,
            recipient: fields.recipient,
            consent: fields.consent,
            screenshot: fields.screenshot,
            recorder_signature: fields.recorder_signature,
            routine: fields.routine,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;

    use super::*;
    use crate::args::{CorrectionArgs, DescriptorArgs};

    const FULL: &str = r#"{"kind": "video", "captured_at": "2026-03-01T08:30:00.000Z",
        "recorder": "BWC-7", "officers": ["110-1", "110-2"], "case": "C-17",
        "stage": "investigation", "location": "Gate 3", "note": "n", "file_name": "a.mp4",
        "media_type": "video/mp4", "captured_until": "2026-03-01T08:35:00.000Z", "recording": "R-1",
        "recorder_signature": "c2ln", "sequence": 4, "notice_at_ms": 900, "device_ahead_ms": -20,
        "station_at": "2026-03-01T18:00:00.000Z", "classification": "privacy",
        "source": "mail.example", "document": "decision", "signed_by": "Wei", "landmark": "tower",
        "recipient": "wei@mail.example", "consent": "form", "routine": "fee",
        "screenshot": "0190f6c2-8a3e-7b11-9a54-3c1d5e7f9b20"}"#;

    fn parse(text: &str) -> DescriptorFields {
        DescriptorFields::parse(text).expect("a descriptor")
    }

    #[test]
    fn a_descriptor_file_can_have_every_field_of_a_shown_descriptor() {
        let descriptor = parse(FULL).into_descriptor().expect("valid");
        let shown: Value = serde_json::to_value(&descriptor).expect("JSON");
        assert_eq!(shown, serde_json::from_str::<Value>(FULL).expect("JSON"));
        assert!(parse(r#"{"note": null}"#).0.is_empty());
    }

    #[test]
    fn an_error_names_line_and_problem() {
        for (json, line, words) in [
            ("{\"case\": \"C\",\n \"colour\": \"red\"}", 2, "`colour`, expected one of `kind`"),
            ("{\n\"stage\": \"afterwards\"}", 2, "stage: \"afterwards\" is not one of initiation"),
            ("{\"captured_at\": \"yesterday\"}", 1, "captured_at: not an RFC 3339"),
            ("{\"officers\": \"just one\"}", 1, "officers: invalid type"),
            ("{\"case\": \"a\", \"case\": \"b\"}", 1, "duplicate field `case`"),
            ("{", 1, "EOF"),
            ("[]", 1, "invalid length"),
            ("{} {}", 1, "trailing"),
        ] {
            let message = DescriptorFields::parse(json).expect_err(json);
            assert!(message.contains(words), "{message}");
            assert!(message.contains(&format!("at line {line} column ")), "{message}");
        }
    }

    #[test]
    fn options_take_precedence_over_the_descriptor_file() {
        let options = DescriptorArgs {
            case: Some("C-18".to_owned()),
            correctable: CorrectionArgs { officers: vec!["3".to_owned()], ..Default::default() },
            ..DescriptorArgs::default()
        };
        let fields = parse(r#"{"case": "C-17", "location": "Gate 3", "officers": ["1", "2"]}"#);
        let described = fields.with(&options).for_file(Path::new("a/clip.mp4")).expect("valid");
        let expected = Descriptor {
            case: Some("C-18".to_owned()),
            location: Some("Gate 3".to_owned()),
            officers: vec!["3".to_owned()],
            file_name: Some("clip.mp4".to_owned()),
            ..Descriptor::of_kind(EvidenceKind::Video)
        };
        assert_eq!(described, (expected, None));
    }

    #[test]
    fn r6_a_correction_keeps_the_fields_that_are_not_given() {
        let options = CorrectionArgs { recorder: Some("BWC-1".to_owned()), ..Default::default() };
        let corrected = parse(FULL).with(&options).into_descriptor().expect("valid");
        assert_eq!(corrected.location.as_deref(), Some("Gate 3"));
        assert_eq!(corrected.recorder.as_deref(), Some("BWC-1"));
        let cleared = parse(FULL).without(&CLEARABLE.map(str::to_owned));
        let remaining: Vec<_> = cleared.0.keys().map(String::as_str).collect();
        let fixed = "case classification kind recorder_signature recording routine sequence stage";
        assert_eq!(remaining.join(" "), fixed);
    }

    #[test]
    fn an_invalid_file_name_is_changed_with_a_warning() {
        for bytes in [&b"clip-\xff\xfe.mp4"[..], b"a\nb.mp4", b"a\\b.mp4", &[0xff; 255]] {
            let path = Path::new(OsStr::from_bytes(bytes));
            let (descriptor, warning) = DescriptorFields::default().for_file(path).expect("valid");
            assert!(warning.is_some(), "{path:?}");
            assert_eq!(descriptor.check(), Ok(()), "{path:?}");
        }
    }

    #[test]
    fn a_name_that_is_valid_in_two_encodings_is_kept_with_a_warning() {
        let described = |name| DescriptorFields::default().for_file(Path::new(name)).expect(name);
        let (descriptor, warning) = described("лƽ.txt");
        assert_eq!(descriptor.file_name.as_deref(), Some("лƽ.txt"));
        assert!(warning.is_some_and(|it| it.contains("谢平")));
        for name in ["谢平.txt", "José.txt", "Иван.txt"] {
            assert_eq!(described(name).1, None);
        }
    }
}
