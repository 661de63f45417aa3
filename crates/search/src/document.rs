//! What the index has of evidence and cases. Changes here need a new `store::FORMAT`.

use std::fmt::Display;

use custos_core::{
    Actor, Descriptor, EvidenceId, EvidenceKind, Role, Timestamp,
    continuity::{Finding, FindingKind},
    media::{FileProperties, Format},
    records::{Case, EvidenceMetadata},
    reference::fold,
    statistics::{Dimension, Figure, Selector},
};
use custos_ledger::{
    KvRead,
    catalogue::{self, Item, ancestors_of},
    finding::numbers_in,
};

use crate::{
    conflicts::{Conflict, area},
    text::Tokens,
};

/// Only this much of the newest notes of an item is indexed.
const NOTES_BYTES_MAX: usize = 64 << 10;
/// One item adds at most a day to the recorded hours.
const DURATION_MS_MAX: u64 = 86_400_000;
/// One wrong number must not outweigh the uploads of a whole unit.
const MISSING_SEGMENTS_MAX: u64 = 100;

/// Name of an exact value. Its byte is the first one of the keyword.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Tag {
    // Links are the keywords that the projection looks up.
    Evidence = b'0',
    CaseRecord,
    Content,
    OfficerDay,
    /// Evidence that a finding involves.
    Involved,

    Kind = b'a',
    /// The unit and those above it; empty without a unit.
    Unit,
    Classification,
    Case,
    Stage,
    Recording,
    Recorder,
    Officer,
    Location,
    Uploader,
    /// An officer whose own evidence or case this is.
    Owner,
    Finding,
    /// The value is a keyword that the evidence no longer has.
    Past,
    CaseType,
    /// The value of a dimension of the statistics; see [`counted`].
    Counted,
    /// The value is the folded form of a keyword, if that differs.
    Folded,
    /// These two have each path that the value starts with; see [`paths`].
    Volume,
    MediaType,
    /// Whether an electronic notice has the consent of its recipient.
    Consent,
    Undescribed,
    Important,
    Unassigned,
    /// A lower classification waits for approval.
    Declassifying,
    /// A number in the ID of the case, or of the recorder of the evidence, without leading zeros.
    Serial,
}

impl Tag {
    pub(crate) fn of(self, value: impl Display) -> String {
        format!("{}{value}", char::from(self as u8))
    }

    /// Returns the keywords that find every spelling of a reference.
    pub(crate) fn alike(self, text: &str) -> Vec<String> {
        let folded = self.of(fold(text));
        vec![Self::Folded.of(&folded), folded]
    }

    /// Returns the keywords to index for references.
    fn references<'a>(
        self,
        texts: impl IntoIterator<Item = &'a String>,
    ) -> impl Iterator<Item = String> {
        texts.into_iter().flat_map(move |text| {
            let folded = Some(fold(text)).filter(|it| it != text);
            [self.of(text)].into_iter().chain(folded.map(|it| Self::Folded.of(self.of(it))))
        })
    }

    fn all(self, values: impl IntoIterator<Item: Display>) -> impl Iterator<Item = String> {
        values.into_iter().map(move |it| self.of(it))
    }
}

/// Returns the keyword of evidence that is attributed to a person, who owns it as an uploader does. A
/// case has it for its custodian.
pub(crate) fn holder(person: &str) -> String {
    Tag::Uploader.of(format_args!("holder/{person}"))
}

pub(crate) fn uploader(actor: &Actor) -> String {
    Tag::Uploader.of(format_args!("{}/{}", actor.role, actor.name))
}

/// Returns the keyword of a value in the statistics. An empty value is the prefix of all.
pub(crate) fn counted(dimension: Dimension, value: &str) -> String {
    Tag::Counted.of(format_args!("{}{value}", dimension as u8))
}

/// Returns the bit of a figure in [`Number::Flags`].
pub(crate) fn flag(figure: Figure) -> i64 {
    1 << figure.listed() as usize
}

/// Returns a media type in lower case, without parameters and wildcard.
pub(crate) fn plain_media_type(text: &str) -> String {
    let plain = text.split(';').next().unwrap_or_default();
    plain.trim().trim_end_matches(['*', '/']).to_ascii_lowercase()
}

/// Most uploaders state no media type.
fn media_type_of(file: &FileProperties) -> Option<&'static str> {
    Some(match (file.container, file.kind() == Some(EvidenceKind::Audio)) {
        (Format::Mp4, false) => "video/mp4",
        (Format::Mp4, true) => "audio/mp4",
        (Format::Matroska, false) => "video/matroska",
        (Format::Matroska, true) => "audio/matroska",
        (Format::MpegTs, _) => "video/mp2t",
        (Format::MpegPs, _) => "video/mpeg",
        (Format::Avi, _) => "video/x-msvideo",
        (Format::Dav, _) => "video/x-dav",
        (Format::Asf, false) => "video/x-ms-asf",
        (Format::Asf, true) => "audio/x-ms-wma",
        (Format::Wav, _) => "audio/wav",
        (Format::Amr, _) => "audio/amr",
        (Format::Jpeg, _) => "image/jpeg",
        (Format::Heif, _) => "image/heif",
        _ => return None,
    })
}

/// Returns `a`, `a/b` and `a/b/c` for the last one.
fn paths(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices('/').map(|(at, _)| &text[..at]).chain([text])
}

/// Returns the keywords for the conditions on the filing and the description of an item.
fn described_keywords(kv: &impl KvRead, item: &Item) -> Vec<String> {
    let descriptor = item.descriptor();
    let media_type = descriptor
        .media_type
        .as_deref()
        .or_else(|| media_type_of(item.inspection.properties.as_ref()?))
        .map(plain_media_type);
    let is_notice = item.record.descriptor.is_notice()
        || (descriptor.kind == EvidenceKind::Electronic
            && Descriptor { stage: item.metadata.stage, ..descriptor.clone() }.is_notice());
    let EvidenceMetadata { case, volume, requested_classification, .. } = &item.metadata;
    Tag::Volume
        .all(volume.iter().flat_map(|it| paths(it)))
        .chain(Tag::MediaType.all(media_type.iter().flat_map(|it| paths(it))))
        .chain(is_notice.then(|| Tag::Consent.of(descriptor.consent.is_some())))
        .chain((!item.missing_basics(kv).is_empty()).then(|| Tag::Undescribed.of("")))
        .chain(item.details.important.then(|| Tag::Important.of("")))
        .chain((case.is_none() && volume.is_none()).then(|| Tag::Unassigned.of("")))
        .chain(requested_classification.map(|_| Tag::Declassifying.of("")))
        .chain(Tag::Serial.all(numbers_in(&fold(descriptor.recorder.as_deref().unwrap_or("")))))
        .collect()
}

/// A field with text.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Text {
    Evidence,
    Location,
    Case,
}

/// A number that every document has.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Number {
    /// First and last millisecond of the capture. For a case, its opening and its deadline.
    First,
    Last,
    /// The halves of the evidence ID.
    IdHigh,
    IdLow,
    /// Hash of the case ID, by which assigned evidence and its case are joined; else 0.
    Case,
    /// Hashes that show which evidence cannot be in conflict.
    ListedCase,
    Place,
    /// The kinds of conflict that the evidence has.
    Conflicts,
    /// The time by which the statistics put evidence into a period.
    Sealed,
    DurationMs,
    MissingSegments,
    /// The figures to which the evidence adds 1.
    Flags,
    RetainedFrom,
    /// A later policy, or a higher classification of the case, can have extended it.
    RetainedUntil,
}

pub(crate) const TEXTS: [&str; 3] = ["text", "location", "case_text"];
pub(crate) const NUMBERS: [&str; 14] = [
    "first",
    "last",
    "id_high",
    "id_low",
    "case",
    "listed_case",
    "place",
    "conflicts",
    "sealed",
    "duration_ms",
    "missing_segments",
    "flags",
    "retained_from",
    "retained_until",
];

#[derive(Debug, Clone, Default)]
pub(crate) struct Document {
    /// The keyword that identifies the document.
    pub(crate) key: String,
    /// Sorted. Empty if the evidence was destroyed.
    pub(crate) keywords: Vec<String>,
    pub(crate) texts: [Tokens; TEXTS.len()],
    pub(crate) numbers: [i64; NUMBERS.len()],
    /// Current and earlier times of capture, as legal holds define them.
    pub(crate) hold_times: Vec<i64>,
    /// Without conflicts.
    pub(crate) findings: Vec<Finding>,
}

impl Document {
    pub(crate) fn destroyed(id: EvidenceId) -> Self {
        Self { key: Tag::Evidence.of(id), ..Self::default() }
    }

    pub(crate) fn of_case(kv: &impl KvRead, case: &Case) -> Self {
        let key = Tag::CaseRecord.of(&case.id);
        let mut keywords = vec![
            key.clone(),
            Tag::CaseType.of(case.case_type),
            counted(Dimension::CaseState, case.state.name()),
            Tag::Classification.of(case.classification),
        ];
        keywords.extend(Tag::Unit.all(ancestors_of(kv, &case.org_unit)));
        keywords.extend(Tag::Owner.all(&case.officers));
        keywords.push(holder(&case.custodian));
        keywords.extend(Tag::Serial.all(numbers_in(&fold(&case.id))));
        keywords.extend(case.requested_classification.map(|_| Tag::Declassifying.of("")));
        keywords.extend(crate::statistics::cases::keywords(kv, case));
        keywords.sort_unstable();
        let mut document = Self { key, keywords, ..Self::default() };
        let parties = case.parties.iter().map(|it| &it.name);
        document.texts[Text::Case as usize] =
            Tokens::of(case.title.iter().chain(&case.location).chain(parties).chain([&case.id]));
        document.texts[Text::Location as usize] = Tokens::of(&case.location);
        document.numbers[Number::Case as usize] = hash(&case.id);
        document.numbers[Number::Flags as usize] = crate::statistics::cases::flags(kv, case);
        document.numbers[Number::First as usize] = case.opened_at.as_millis();
        document.numbers[Number::Last as usize] = case.archive_due.map_or(0, Timestamp::as_millis);
        document
    }

    pub(crate) fn of_item(kv: &impl KvRead, item: &Item) -> Self {
        let Item { record, metadata, earlier, .. } = item;
        let (sealed, descriptor) = (&record.descriptor, item.descriptor());
        let key = Tag::Evidence.of(&metadata.id);
        let mut keywords = mutable_keywords(kv, sealed, metadata);
        let past = earlier.iter().flat_map(|it| mutable_keywords(kv, sealed, it));
        let past: Vec<_> = Tag::Past.all(past.filter(|it| !keywords.contains(it))).collect();
        keywords.extend(past);
        keywords.extend(described_keywords(kv, item));
        keywords.extend([
            key.clone(),
            Tag::Kind.of(sealed.kind),
            Tag::Classification.of(metadata.classification),
            uploader(&record.actor),
        ]);
        keywords.extend(Tag::Recording.references(&sealed.recording));
        keywords.extend(Tag::Owner.all(custos_ledger::filing::named_officers(kv, record)));
        if let Some((person, number)) = custos_ledger::filing::attributed(kv, record.evidence_id) {
            keywords.push(holder(&person));
            keywords.extend(Tag::Officer.references(&number));
            let former = custos_ledger::filing::former_officers(kv, record.evidence_id);
            keywords.extend(Tag::Past.all(Tag::Officer.references(&former)));
        }
        keywords.extend(Conflict::ALL.iter().flat_map(|it| it.links(item)));
        for Selector { dimension, mut values } in dimensions(kv, item) {
            values.resize(values.len().max(1), String::new());
            keywords.extend(values.iter().map(|it| counted(dimension, it)));
        }
        keywords.sort_unstable();
        keywords.dedup();

        let (notes, mut bytes): (Vec<_>, _) = (item.notes(kv).collect(), 0);
        let notes = notes.iter().rev().take_while(|it| {
            bytes += it.len();
            bytes <= NOTES_BYTES_MAX
        });
        let Descriptor { location, note, file_name, source, recorder, officers, .. } = descriptor;
        let Descriptor { document, signed_by, landmark, recipient, .. } = descriptor;
        let texts =
            [location, note, file_name, source, recorder, document, signed_by, landmark, recipient]
                .into_iter()
                .flatten()
                .chain(&descriptor.consent)
                .chain(officers)
                .chain(&item.details.others_present)
                .chain(notes);
        let text = Tokens::of(texts.map(String::as_str).chain(item.listed_case()));

        let (first, last) =
            capture(item).unwrap_or((record.sealed_at.as_millis(), record.sealed_at.as_millis()));
        let [high, low] = [0, 8]
            .map(|at| i64::from_be_bytes(std::array::from_fn(|i| record.evidence_id.0[at + i])));
        let [case, listed] =
            [metadata.case.as_deref(), item.listed_case()].map(|it| it.map_or(0, hash));
        let hold_time = |it: &EvidenceMetadata| {
            it.descriptor
                .as_ref()
                .unwrap_or(sealed)
                .captured_at
                .unwrap_or(record.sealed_at)
                .as_millis()
        };
        let mut hold_times: Vec<_> = earlier.iter().chain([metadata]).map(hold_time).collect();
        hold_times.dedup();
        let (is_audio_visual, has_passed) = (record.is_audio_visual(), item.has_passed(kv));
        let has_time =
            sealed.captured_at.or(record.parts.media.as_ref().and_then(|it| it.captured_at));
        let flags = [
            (Figure::Items, true),
            (Figure::AudioVisual, is_audio_visual),
            (Figure::Unassigned, metadata.case.is_none() && metadata.volume.is_none()),
            (Figure::LateUploads, is_audio_visual && has_time.is_none()),
            (Figure::Reviewed, is_audio_visual && has_passed.is_some()),
            (Figure::FailedReviews, is_audio_visual && has_passed == Some(false)),
            (Figure::MissingNotes, item.lacks_note(kv)),
        ];
        let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(it, _)| flag(it)).sum();
        let duration = if is_audio_visual { duration_ms(item) } else { 0 };
        let [retained_from, retained_until] = item.retention(kv).map(Timestamp::as_millis);
        let entered = item.entered_at(kv).as_millis();
        Self {
            key,
            keywords,
            texts: [text, Tokens::of(location), Tokens::default()],
            numbers: [
                first,
                last,
                high,
                low,
                case,
                listed,
                place(item),
                0,
                entered,
                duration,
                0,
                flags,
                retained_from,
                retained_until,
            ],
            hold_times,
            findings: Vec::new(),
        }
    }

    pub(crate) fn with_findings(mut self, mut findings: Vec<Finding>) -> Self {
        self.keywords.extend(Tag::Finding.all(findings.iter().map(|it| it.kind)));
        self.keywords.extend(Tag::Finding.all(findings.iter().map(|it| it.kind.general())));
        self.keywords.extend(Tag::Involved.all(findings.iter().filter_map(|it| it.previous)));
        self.keywords.sort_unstable();
        self.keywords.dedup();
        if self.numbers[Number::Flags as usize] & flag(Figure::AudioVisual) != 0 {
            findings.iter().for_each(|it| self.count(it));
        }
        for conflict in Conflict::ALL {
            if findings.extract_if(.., |it| it.kind == conflict.kind()).count() > 0 {
                self.numbers[Number::Conflicts as usize] |= conflict as i64;
            }
        }
        Self { findings, ..self }
    }

    fn count(&mut self, finding: &Finding) {
        let figure = match finding.kind.general() {
            FindingKind::LateUpload => Figure::LateUploads,
            FindingKind::NoNotice => Figure::MissingNotices,
            FindingKind::Gap | FindingKind::MissingNumber => Figure::Gaps,
            _ => return,
        };
        self.numbers[Number::Flags as usize] |= flag(figure);
        if let Some((first, last)) = finding.first_number.zip(finding.last_number) {
            let missing = (last - first).min(MISSING_SEGMENTS_MAX - 1) + 1;
            self.numbers[Number::MissingSegments as usize] += missing as i64;
        }
    }

    pub(crate) fn links(&self) -> impl Iterator<Item = &String> {
        self.keywords.iter().take_while(|it| it.as_bytes()[0] < Tag::Kind as u8)
    }

    /// Returns `None` for evidence.
    pub(crate) fn case_id(&self) -> Option<&str> {
        self.key.strip_prefix(char::from(Tag::CaseRecord as u8))
    }

    /// Estimates the memory that the document needs.
    pub(crate) fn bytes(&self) -> usize {
        let texts =
            self.texts.iter().map(Tokens::as_str).chain(self.keywords.iter().map(String::as_str));
        size_of::<Self>() + texts.map(|it| it.len() + 32).sum::<usize>() + 256 * self.findings.len()
    }
}

/// Returns the values of evidence in the dimensions of the statistics.
pub(crate) fn dimensions(kv: &impl KvRead, item: &Item) -> Vec<Selector> {
    let Item { record, metadata, .. } = item;
    let case = metadata.case.as_deref().and_then(|it| catalogue::case(kv, it));
    let routine = metadata.volume.as_deref().and_then(|it| it.rsplit('/').nth(1));
    let case_type = case.map(|it| it.case_type.name()).or(routine);
    let recorder = record.descriptor.recorder.as_ref().or(item.descriptor().recorder.as_ref());
    let station = (record.actor.role == Role::Station).then_some(record.actor.name.as_str());
    let one = |value: Option<&str>| Vec::from_iter(value.map(str::to_owned));
    let all = [
        (
            Dimension::OrgUnit,
            metadata.org_unit.iter().flat_map(|it| ancestors_of(kv, it)).collect(),
        ),
        (Dimension::Officer, catalogue::officers_of(kv, record, metadata)),
        (Dimension::Recorder, one(recorder.map(String::as_str))),
        (Dimension::Station, one(station)),
        (Dimension::CaseType, one(case_type)),
        (Dimension::Stage, one(metadata.stage.map(|it| it.name()))),
        (Dimension::Volume, one(metadata.volume.as_deref())),
    ];
    all.map(|(dimension, values)| Selector { dimension, values }).to_vec()
}

/// Returns the duration by the file, or else by the sealed descriptor.
fn duration_ms(Item { record, .. }: &Item) -> i64 {
    let Descriptor { captured_at, captured_until, .. } = record.descriptor;
    let claimed =
        captured_at.zip(captured_until).map(|(a, b)| b.as_millis().abs_diff(a.as_millis()));
    let stated = record.parts.media.as_ref().and_then(|it| it.duration_ms);
    stated.or(claimed).unwrap_or(0).min(DURATION_MS_MAX) as i64
}

/// Returns the keywords that assignments and corrections can change.
fn mutable_keywords(
    kv: &impl KvRead,
    sealed: &Descriptor,
    metadata: &EvidenceMetadata,
) -> Vec<String> {
    let descriptor = metadata.descriptor.as_ref().unwrap_or(sealed);
    let units =
        metadata.org_unit.as_ref().map_or_else(|| vec![String::new()], |it| ancestors_of(kv, it));
    Tag::Unit
        .all(units)
        .chain(Tag::Case.references(metadata.case.as_ref().or(sealed.case.as_ref())))
        .chain(Tag::Stage.all(metadata.stage.or(sealed.stage)))
        .chain(Tag::Recorder.references(&descriptor.recorder))
        .chain(Tag::Officer.references(&descriptor.officers))
        .chain(Tag::Location.references(&descriptor.location))
        .collect()
}

/// Returns the first and last millisecond of the capture, by the descriptor or else by the file.
pub(crate) fn capture(item: &Item) -> Option<(i64, i64)> {
    let (descriptor, media) = (item.descriptor(), item.inspection.properties.as_ref());
    let first = descriptor.captured_at.or_else(|| media?.captured_at)?.as_millis();
    let claimed_end = descriptor.captured_until.map(Timestamp::as_millis);
    let end = claimed_end.or_else(|| Some(first.saturating_add_unsigned(media?.duration_ms?)));
    Some((first, end.map_or(first, |end| first.max(end.saturating_sub(1)))))
}

fn place(item: &Item) -> i64 {
    let location = item.descriptor().location.as_deref().unwrap_or_default();
    match area(item) {
        Some(it) => hash(&format!("{location} {} {}", it.south_e7, it.west_e7)),
        None => hash(location),
    }
}

pub(crate) fn hash(text: &str) -> i64 {
    let hash = blake3::hash(text.as_bytes());
    i64::from_be_bytes(std::array::from_fn(|at| hash.as_bytes()[at]))
}
