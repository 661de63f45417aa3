//! What the agent claims about a file.

use custos_core::{Descriptor, EvidenceKind, Timestamp, details::DescriptorDetails};
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use crate::{
    local::names::{readable_name, valid_name},
    recordings::{Member, Part, Recording},
};

/// The start of 2010. A camera that has lost its time restarts in 1970, 1980 or 2000.
const PLAUSIBLE_FROM_MS: i64 = 1_262_304_000_000;
const AHEAD_SECONDS_MAX: u64 = 1800;

/// The description of a file. It is stored before the upload, so that each attempt sends the same.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "the fields are those of a descriptor and its details")]
pub struct Plan {
    pub file_name: String,
    pub kind: EvidenceKind,
    pub captured_at: Option<Timestamp>,
    pub recorder: Option<String>,
    pub officer: Option<String>,
    pub location: Option<String>,
    pub recording: Option<String>,
    pub sequence: Option<u64>,
    pub first_sequence: Option<u64>,
    pub last_sequence: Option<u64>,
    pub important: bool,
    pub sidecar_of: Option<String>,
}

impl Plan {
    /// Describes each file of a recording. `recorder` applies if the names have none.
    pub(crate) fn all_of(
        Recording { files }: &Recording,
        recorder: Option<&str>,
        zone: &TimeZone,
        location: Option<&str>,
    ) -> Vec<Self> {
        let recorder = files[0].stream.recorder.as_deref().or(recorder);
        let sequence_of = |file: &Member| match file.part {
            Part::Segment { sequence } => Some(sequence),
            _ => None,
        };
        // The files on a card do not show whether others were deleted before or after them (rule R5). Only
        // a camera that counts within each recording states its start, and no name states the end.
        let is_counted = |it: &Member| {
            it.stated_sequence().is_some() || (it.stream.recording.is_some() && it.start.is_none())
        };
        let first = files.iter().filter_map(sequence_of).chain([files[0].first_sequence()]).min();
        let first = first.filter(|_| is_counted(&files[0]));
        let id = recording_id(&files[0], recorder);
        let plan = |file: &Member| {
            let owner = match file.part {
                Part::Sidecar { of: Some(at) } => Some(&files[at as usize]),
                _ => None,
            };
            let (named, sequence) = (owner.unwrap_or(file), sequence_of(file));
            let start = named.captured_at(zone);
            Self {
                file_name: name_of(file),
                kind: file.found.kind,
                captured_at: start.map(|it| Timestamp::from_millis(it.as_millisecond().max(0))),
                recorder: recorder.map(str::to_owned),
                officer: named.stream.entered_officer().map(str::to_owned),
                location: location.map(str::to_owned),
                recording: sequence.map(|_| id.clone()),
                sequence,
                first_sequence: sequence.and(first),
                last_sequence: None,
                important: file.is_important,
                sidecar_of: owner.map(name_of),
            }
        };
        files.iter().map(plan).collect()
    }

    /// Has no `station_at`, which would have to stay the same when an upload continues days later.
    #[must_use]
    pub fn descriptor(&self) -> Descriptor {
        Descriptor {
            captured_at: self.captured_at,
            recorder: self.recorder.clone(),
            officers: Vec::from_iter(self.officer.clone()),
            location: self.location.clone(),
            file_name: Some(self.file_name.clone()),
            recording: self.recording.clone(),
            sequence: self.sequence,
            note: self.sidecar_of.as_ref().map(|it| format!("Sidecar of {it}")),
            source: self.recorder.clone().filter(|_| self.kind == EvidenceKind::Electronic),
            ..Descriptor::of_kind(self.kind)
        }
    }

    /// Returns the fields that a descriptor does not have.
    #[must_use]
    pub fn details(&self) -> DescriptorDetails {
        let Self { first_sequence, last_sequence, important, .. } = *self;
        DescriptorDetails { first_sequence, last_sequence, important, ..Default::default() }
    }

    /// Says why the time of a file is wrong or in doubt.
    pub(crate) fn clock_fault(&self, file: &Member, now: Timestamp) -> Option<&'static str> {
        match self.captured_at {
            _ if file.has_invalid_time => Some("has a time that does not exist"),
            Some(time) if time.as_millis() < PLAUSIBLE_FROM_MS => Some("is dated before 2010"),
            Some(time) if time > now.plus_seconds(AHEAD_SECONDS_MAX) => {
                Some("is dated in the future")
            }
            _ => file.clock.fault(),
        }
    }
}

fn name_of(file: &Member) -> String {
    valid_name(&readable_name(file.found.path.file_name().unwrap_or_default().as_encoded_bytes()))
}

/// Ends with a hash, because counters and unset clocks repeat their values. The hash leaves out the
/// name, which changes when the camera marks the file.
fn recording_id(first: &Member, recorder: Option<&str>) -> String {
    let time = first.start.map(|it| it.strftime("%Y%m%d-%H%M%S").to_string());
    let counter = first.counter.unwrap_or_default().to_le_bytes();
    let channel = first.stream.channel.as_deref().unwrap_or_default();
    let hash =
        blake3::hash(&[&first.found.sample, &counter[..], channel.as_bytes()].concat()).to_hex();
    let parts = [recorder, time.as_deref().or(first.stream.recording.as_deref()), Some(&hash[..8])];
    let parts = parts.into_iter().flatten().map(|it| &it[..it.floor_char_boundary(100)]);
    Vec::from_iter(parts).join("-")
}
