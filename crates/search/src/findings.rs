//! The checks that run over new evidence (rules R3, R5, R6, R8); `docs/search.md` lists their
//! conditions. Changes here need a new `store::FORMAT`.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    EvidenceId, EvidenceKind, EvidenceRecord, EvidenceSummary, LogIndex, Role, Timestamp,
    continuity::{self, Finding, FindingKind, Length, Limits, Segment},
    media::{FileProperties, Format, Inspection, segments_of},
};
use custos_ledger::{
    KvRead,
    catalogue::{Item, agency_of, limits_at, segments},
};

/// The claimed duration may differ from that of the file by this much, plus 1 %.
const DURATION_TOLERANCE_MS: u64 = 2_000;

/// File extensions and media subtypes of common pictures, sounds and documents.
const FORMATS_WITHOUT_VIDEO: [&str; 20] = [
    "bmp", "csv", "doc", "docx", "flac", "html", "jpeg", "jpg", "mp3", "ofd", "pdf", "plain",
    "png", "tif", "tiff", "txt", "wav", "x-wav", "xls", "xlsx",
];

/// The findings of each checked segment.
pub(crate) type ByEvidence = BTreeMap<EvidenceId, Vec<Finding>>;

pub(crate) fn finding(kind: FindingKind, item: &Item, text: String) -> Finding {
    Finding {
        kind,
        evidence: item.record.evidence_id,
        previous: None,
        duration_ms: None,
        first_number: None,
        last_number: None,
        text,
    }
}

/// The segments with one recording ID, each with its seal, its agency at that time, and its file.
type Segments = Vec<(LogIndex, Option<String>, Inspection, Segment)>;

/// Returns a segment with only the times of its descriptor.
fn claimed(record: EvidenceRecord) -> Segment {
    EvidenceSummary { media: None, ..record.into() }.into()
}

/// Segments that are compared with each other. Other kinds than video and audio, and the uploads of
/// each officer, are apart, so that they can neither fill nor cause a gap in the uploads of a station.
pub(crate) struct Recording(BTreeMap<(bool, Option<String>), Segments>);

impl Recording {
    pub(crate) fn load(kv: &impl KvRead, id: &str) -> Self {
        let (mut agencies, mut parts) = (BTreeMap::new(), BTreeMap::<_, Segments>::new());
        for Item { record, metadata, earlier, inspection } in segments(kv, id) {
            let unit = earlier.into_iter().next().unwrap_or(metadata).org_unit;
            let agency = unit
                .map(|it| agencies.entry(it).or_insert_with_key(|it| agency_of(kv, it)).clone());
            let is_recorded_by_uploader =
                matches!(record.actor.role, Role::Officer | Role::Auxiliary);
            let part = (
                record.is_audio_visual(),
                is_recorded_by_uploader.then(|| record.actor.name.clone()),
            );
            parts.entry(part).or_default().push((
                record.seal_index,
                agency,
                inspection,
                claimed(record),
            ));
        }
        Self(parts)
    }

    /// Whether the file of a segment was read again since the log had `log_size` entries.
    pub(crate) fn is_reinspected(&self, log_size: u64) -> bool {
        self.0
            .values()
            .flatten()
            .any(|(seal, _, it, _)| it.log_index > *seal && it.log_index.0 >= log_size)
    }

    /// Checks the segments that were sealed when the log had `log_size` entries.
    pub(crate) fn check(&self, kv: &impl KvRead, log_size: u64) -> ByEvidence {
        self.0.values().flat_map(|segments| check(kv, segments, log_size)).collect()
    }
}

/// Segments of different agencies are not compared, because they can use the same ID.
fn check(kv: &impl KvRead, segments: &Segments, log_size: u64) -> ByEvidence {
    let sealed = segments.iter().filter(|(seal, ..)| seal.0 < log_size);
    let mut found = ByEvidence::new();
    for agency in sealed.clone().map(|(_, agency, ..)| agency).collect::<BTreeSet<_>>() {
        let compared =
            sealed.clone().filter(|(_, it, ..)| it == agency || it.is_none() || agency.is_none());
        let first = compared.clone().map(|(seal, ..)| *seal).min().unwrap_or_default();
        let own = compared.clone().filter(|(_, it, ..)| it == agency);
        let mut own: ByEvidence = own.map(|(.., it)| (it.evidence, Vec::new())).collect();
        let segments = segments_of(compared.map(|(.., file, it)| (it, file.properties.as_ref())));
        for finding in continuity::check(&segments, limits_at(kv, first)).findings {
            own.entry(finding.evidence).and_modify(|it| it.push(finding));
        }
        found.append(&mut own);
    }
    found
}

/// Checks evidence that is not checked with a recording.
pub(crate) fn of_single(kv: &impl KvRead, Item { record, inspection, .. }: &Item) -> Vec<Finding> {
    if !record.is_audio_visual() {
        return Vec::new();
    }
    let segments =
        segments_of([(&claimed(record.clone()), inspection.properties.as_ref())].into_iter());
    let mut found = continuity::check(&segments, limits_at(kv, record.seal_index)).findings;
    // Only segments need a number and an end.
    found.retain(|it| !matches!(it.kind, FindingKind::NoNumber | FindingKind::NoCaptureTime));
    found
}

/// Compares the file with its descriptor.
pub(crate) fn of_media(kv: &impl KvRead, item: &Item) -> Vec<Finding> {
    let Item { record, inspection, .. } = item;
    let mut mismatches = Vec::from_iter(format_mismatch(item));
    if let Some(media) = &inspection.properties {
        mismatches.extend(kind_mismatch(item, media));
        mismatches.extend(time_mismatch(item, media, limits_at(kv, record.seal_index)));
        mismatches.extend(duration_mismatch(item, media));
    }
    let damaged = inspection.properties.iter().filter(|it| it.incomplete);
    let damaged = damaged.map(|it| {
        finding(
            FindingKind::DamagedMedia,
            item,
            format!("a part of the {} file is missing or cannot be parsed", it.container),
        )
    });
    mismatches
        .into_iter()
        .map(|text| finding(FindingKind::MediaMismatch, item, text))
        .chain(damaged)
        .collect()
}

fn format_mismatch(item: &Item) -> Option<String> {
    let descriptor = item.descriptor();
    let found = item.inspection.properties.as_ref().map(|it| it.container);
    let claims =
        [("media type", &descriptor.media_type, '/'), ("file name", &descriptor.file_name, '.')];
    claims.into_iter().find_map(|(field, claim, separator)| {
        let suffix = claim.as_ref()?.rsplit_once(separator)?.1.split(';').next()?;
        let suffix = suffix.trim().to_ascii_lowercase();
        // Video recorders export program streams under the name `.mp4`.
        if let (Some(Format::Jpeg), "jpg" | "jpeg")
        | (Some(Format::Wav), "wav" | "x-wav")
        | (Some(Format::MpegPs), "mp4") = (found, suffix.as_str())
        {
            return None;
        }
        if FORMATS_WITHOUT_VIDEO.contains(&suffix.as_str()) {
            let fact = match found {
                Some(container) => format!("the content is {container}"),
                None if descriptor.kind == EvidenceKind::Video => "the kind is video".to_owned(),
                None => return None,
            };
            return Some(format!("the {field} says {suffix}, but {fact}"));
        }
        let claimed = match suffix.as_str() {
            "mp4" | "m4v" | "m4a" | "mov" | "quicktime" | "3gp" | "3gpp" => Format::Mp4,
            "mkv" | "mka" | "webm" | "matroska" | "x-matroska" => Format::Matroska,
            "ts" | "mts" | "m2ts" | "mp2t" => Format::MpegTs,
            "avi" | "x-msvideo" => Format::Avi,
            _ => return None,
        };
        let content = found.map_or("not", Format::name);
        (found != Some(claimed))
            .then(|| format!("the {field} says {claimed}, but the content is {content}"))
    })
}

fn kind_mismatch(item: &Item, media: &FileProperties) -> Option<String> {
    let kind = item.descriptor().kind;
    let has = match (kind, media.kind() == Some(EvidenceKind::Video)) {
        (EvidenceKind::Video, false) if !media.incomplete => "no video",
        (EvidenceKind::Audio, _) if !media.incomplete && media.audio_codec.is_none() => "no sound",
        (EvidenceKind::Photo | EvidenceKind::Document, true) => "video",
        _ => return None,
    };
    Some(format!("the kind is {kind}, but the file has {has}"))
}

fn time_mismatch(item: &Item, media: &FileProperties, limits: Limits) -> Option<String> {
    // The time of a document is not that of its scan.
    if media.kind() == Some(EvidenceKind::Photo) && item.descriptor().kind != EvidenceKind::Photo {
        return None;
    }
    let (claimed, stated) = (item.descriptor().captured_at?, media.captured_at?);
    let tolerance_ms = u64::from(limits.clock_tolerance_seconds) * 1000;
    // Some recorders write the time at which they close the file.
    let ends = [0, media.duration_ms.unwrap_or(0)]
        .map(|ms| claimed.as_millis().saturating_add_unsigned(ms));
    // Version 0.1.0 recorded the local time of AVI, which differs from UTC by quarters of an hour.
    let is_local = media.container == Format::Avi && media.time_source.is_none();
    let quarters = if is_local { -48..=56 } else { 0..=0 };
    let mut in_utc = quarters.map(|it| stated.as_millis().saturating_sub(it * 900_000));
    let differs = in_utc.all(|utc| ends.iter().all(|ms| ms.abs_diff(utc) > tolerance_ms));
    differs.then(|| {
        let zone = media.zone.map(|it| format!(" if its clock is at {it}")).unwrap_or_default();
        format!("the capture is claimed at {claimed}, but the file says {stated}{zone}")
    })
}

fn duration_mismatch(item: &Item, media: &FileProperties) -> Option<String> {
    let descriptor = item.descriptor();
    let [from, until] =
        [descriptor.captured_at?, descriptor.captured_until?].map(Timestamp::as_millis);
    let (claimed, stated) = (until.abs_diff(from), media.duration_ms?);
    let differs = claimed.abs_diff(stated) > DURATION_TOLERANCE_MS + claimed / 100;
    let [claimed, stated] = [claimed, stated].map(|ms| Length(ms.try_into().unwrap_or(i64::MAX)));
    differs.then(|| format!("the capture is claimed to last {claimed}, but the file has {stated}"))
}
