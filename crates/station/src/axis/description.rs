//! Turns the metadata of an object into a descriptor. It rejects nothing: footage with a wrong time or
//! an unknown user is still evidence, and the checks of the store show what it lacks.

use custos_core::{
    Descriptor, EvidenceKind, Timestamp,
    details::{DescriptorDetails, Position},
    limits::{DESCRIPTOR_NAME_BYTES_MAX, DESCRIPTOR_NOTE_BYTES_MAX},
};
use serde::{Deserialize, Serialize};

use super::{
    config::Category,
    containers::Container,
    metadata::Metadata,
    numbering::{self, Span},
};

/// The object in which the agent seals the metadata of a complete recording.
pub(super) const SUMMARY: &str = "recording.json";
const REJECTED: &str = "RejectedContent_";
const ORIGINAL: &str = "RejectedContentOriginalContainer";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ObjectKind {
    /// With its media type.
    Clip(&'static str),
    Bookmark,
    Track,
    Summary,
    Other,
}

impl ObjectKind {
    pub(super) fn of(name: &str) -> Self {
        match &*name.to_ascii_lowercase() {
            SUMMARY => Self::Summary,
            name if name.starts_with("bookmark_") => Self::Bookmark,
            name if name.ends_with("gpstrail.json") => Self::Track,
            name if name.ends_with(".mp4") => Self::Clip("video/mp4"),
            name if name.ends_with(".mkv") => Self::Clip("video/x-matroska"),
            _ => Self::Other,
        }
    }
}

/// The recording that an object belongs to.
pub(super) struct Origin<'a> {
    recording: &'a str,
    pub(super) user: Option<&'a str>,
    pub(super) camera: Option<&'a str>,
    began: Option<Timestamp>,
}

impl<'a> Origin<'a> {
    /// Old firmware omits keys, but a recording is named `USER_CAMERA_TIME`.
    pub(super) fn of(container: &'a Container, object: &'a Metadata) -> Self {
        let metadata = &container.metadata;
        let recording = object.get(ORIGINAL).or(metadata.get(ORIGINAL)).unwrap_or(&container.name);
        let (user, camera, began) = match recording.split('_').collect::<Vec<_>>()[..] {
            [user, camera, time] if !recording.starts_with(REJECTED) => {
                (Some(user), Some(camera), time.parse::<jiff::Timestamp>().ok())
            }
            _ => (None, None, None),
        };
        let began = began.map(|it| Timestamp::from_millis(it.as_millisecond()));
        Self {
            recording,
            user: metadata.get("UserID").or(user),
            camera: metadata.get("BWCSerialNumber").or(camera),
            began: metadata.time("StartTime").or(metadata.time("TriggerOnTime")).or(began),
        }
    }
}

/// What is known about an object when it arrives, besides its container.
pub(super) struct Arrival<'a> {
    pub(super) name: &'a str,
    pub(super) metadata: &'a Metadata,
    /// The start of the content.
    pub(super) head: &'a [u8],
    pub(super) user: &'a Metadata,
    pub(super) categories: &'a [Category],
    /// For footage without a position.
    pub(super) location: Option<&'a str>,
}

/// The fields of a descriptor that do not follow from the name of the object.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Description {
    recording: Option<String>,
    recorder: Option<String>,
    officer: Option<String>,
    from: Option<Timestamp>,
    until: Option<Timestamp>,
    sequence: Option<u64>,
    location: Option<String>,
    note: Option<String>,
    pub(super) details: DescriptorDetails,
}

impl Description {
    pub(super) fn new(container: &Container, arrival: &Arrival<'_>) -> Self {
        let (kind, own, whole) =
            (ObjectKind::of(arrival.name), arrival.metadata, &container.metadata);
        let origin = Origin::of(container, own);
        let start = own.time("StartTime");
        let from = start.or(origin.began);
        let until = match kind {
            ObjectKind::Track | ObjectKind::Summary => whole.time("StopTime"),
            _ => own.time("StopTime").or(own.time("EndTime")),
        };
        let until = until.filter(|it| from <= Some(*it));
        let position = own.position("Location").or(whole.position("TriggerOnLocation"));
        let mut details = DescriptorDetails { position, ..Default::default() };
        let is_segment =
            matches!(kind, ObjectKind::Clip(_)) && !container.name.starts_with(REJECTED);
        let recording = field(origin.recording);
        let sequence = (is_segment && recording.is_some()).then(|| {
            let known = container.deliveries.values().map(|it| &it.description);
            let numbered =
                |it: &Self| Some((it.sequence?, Span { from: it.from, until: it.until }));
            let clips = Vec::from_iter(known.clone().filter_map(numbered));
            let clip = Span { from: start, until };
            let all = Span { from: whole.time("StartTime"), until: whole.time("StopTime") };
            let number = numbering::number(clip, all, &clips);
            let (first, last) = numbering::ends(number, clip, all);
            let stated = known.filter_map(|it| it.details.first_sequence);
            details.first_sequence = first.map(|it| stated.fold(it, u64::min));
            details.last_sequence = last;
            number
        });
        let place = details.position.as_ref().map(Position::to_string);
        Self {
            recording,
            recorder: origin.camera.and_then(field),
            officer: arrival.user.get("UserID").and_then(field),
            from,
            until,
            sequence,
            location: place.or(arrival.location.and_then(field)),
            note: cut(&note(container, arrival), DESCRIPTOR_NOTE_BYTES_MAX),
            details,
        }
    }

    pub(super) fn descriptor(&self, name: &str) -> Descriptor {
        let (kind, media_type) = match ObjectKind::of(name) {
            ObjectKind::Clip(media_type) => (EvidenceKind::Video, media_type),
            ObjectKind::Bookmark => (EvidenceKind::Electronic, "text/plain"),
            ObjectKind::Track | ObjectKind::Summary => {
                (EvidenceKind::Electronic, "application/json")
            }
            ObjectKind::Other => (EvidenceKind::Electronic, "application/octet-stream"),
        };
        let recording = self.recording.as_deref().unwrap_or_default();
        Descriptor {
            file_name: field(&name.replace(['/', '\\'], "_")),
            media_type: Some(media_type.to_owned()),
            source: field(&format!("Axis recording {recording}")),
            // Anything but a clip would count as a segment without a number.
            recording: self.recording.clone().filter(|_| kind == EvidenceKind::Video),
            sequence: self.sequence,
            recorder: self.recorder.clone(),
            officers: Vec::from_iter(self.officer.clone()),
            captured_at: self.from,
            captured_until: self.until,
            location: self.location.clone(),
            note: self.note.clone(),
            ..Descriptor::of_kind(kind)
        }
    }
}

fn note(container: &Container, arrival: &Arrival<'_>) -> String {
    let get = |key| arrival.metadata.get(key).or(container.metadata.get(key));
    let configured = arrival.categories.iter().find(|it| Some(&*it.id) == get("CategoryID"));
    let is_rejected = container.name.starts_with(REJECTED);
    let head = String::from_utf8_lossy(arrival.head);
    let (title, text) = match ObjectKind::of(arrival.name) {
        ObjectKind::Bookmark => (Some("Bookmark"), Some(head.trim()).filter(|it| !it.is_empty())),
        ObjectKind::Track => (Some("GPS track"), None),
        ObjectKind::Summary => (Some("Metadata of the recording"), None),
        ObjectKind::Clip(_) | ObjectKind::Other => (None, None),
    };
    let facts = [
        ("", title),
        (
            "Rejected content: ",
            is_rejected.then(|| get("RejectedContentReason").unwrap_or("no reason")),
        ),
        (
            "Category: ",
            get("CategoryName").or(configured.map(|it| &*it.name)).or(get("CategoryID")),
        ),
        ("Tags: ", get("Tags")),
        ("User: ", arrival.user.get("Name").or(get("UserID"))),
        ("Started by: ", get("TriggerOn").filter(|_| title.is_none())),
        ("Stopped by: ", get("TriggerOff").filter(|_| title.is_none())),
        ("Text: ", text),
    ];
    let facts = facts.into_iter().filter_map(|(label, value)| Some(format!("{label}{}", value?)));
    facts.collect::<Vec<_>>().join(". ")
}

fn field(text: &str) -> Option<String> {
    cut(text, DESCRIPTOR_NAME_BYTES_MAX)
}

/// Returns as much of a text as a descriptor accepts.
fn cut(text: &str, bytes_max: usize) -> Option<String> {
    let text = text.replace(char::is_control, " ");
    let text = text.trim();
    Some(text[..text.floor_char_boundary(bytes_max)].to_owned()).filter(|it| !it.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::axis::containers::Delivery;

    fn metadata(pairs: &[(&str, &str)]) -> Metadata {
        Metadata(
            pairs.iter().map(|(key, value)| (key.to_lowercase(), (*value).to_owned())).collect(),
        )
    }

    fn deliver(container: &mut Container, name: &str, pairs: &[(&str, &str)]) -> Description {
        let metadata = &metadata(pairs);
        let arrival = Arrival {
            name,
            metadata,
            head: &[0xff; 4096],
            user: metadata,
            categories: &[],
            location: None,
        };
        let description = Description::new(container, &arrival);
        let descriptor = description.descriptor(name);
        assert_eq!(descriptor.check().and(description.details.check(&descriptor)), Ok(()));
        let delivery = Delivery {
            name: name.to_owned(),
            blake3: String::new(),
            description: description.clone(),
            evidence_id: None,
        };
        container.deliveries.insert(name.to_owned(), delivery);
        description
    }

    #[test]
    fn r5_clips_are_numbered_so_that_a_missing_one_is_found() {
        let metadata = metadata(&[("StartTime", "100"), ("StopTime", "400")]);
        let mut container = Container { name: "r".to_owned(), metadata, ..Container::default() };
        for (start, stop, number, last) in
            [("201", "300", 2, 3), ("100", "200", 1, 2), ("300", "399", 3, 3)]
        {
            let times = [("StartTime", start), ("StopTime", stop)];
            let it = deliver(&mut container, &format!("{start}.mkv"), &times);
            let numbers = [it.details.first_sequence, it.sequence, it.details.last_sequence];
            assert_eq!(numbers, [1, number, last].map(Some), "{start}");
        }
    }

    #[test]
    fn the_name_of_the_container_stands_in_for_missing_and_wrong_metadata() {
        let mut container =
            Container { name: "u_B8A4_20260417T083000Z".to_owned(), ..Container::default() };
        let long = "证\0".repeat(3000);
        for value in ["NaN", "-1", "1e300", "0,0", "91;7", " ", &long] {
            let pairs = ["StartTime", "Location", "UserID", "Tags"].map(|key| (key, value));
            for name in ["a/b\\c.mp4", "bookmark_1", &long] {
                let it =
                    deliver(&mut container, name, &[&pairs[..], &[("StopTime", "5")]].concat());
                assert_eq!((it.from, it.until), ("2026-04-17T08:30:00Z".parse().ok(), None));
                assert_eq!((it.recorder.as_deref(), it.details.position), (Some("B8A4"), None));
            }
        }
    }
}
