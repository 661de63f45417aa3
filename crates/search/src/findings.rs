//! The checks that run over new evidence (rules R3, R5, R6, R8, R23); `docs/reference/search.md` lists their
//! conditions. Changes here need a new `store::FORMAT`.

use custos_core::{
    EvidenceKind, SignatureCheck, Timestamp,
    continuity::{self, Claim, Finding, FindingKind, Length, Limits},
    media::{FileProperties, Format, segments_of},
};
use custos_ledger::{
    KvRead,
    catalogue::{Item, limits_at},
    proofs::has_failed_read_back,
};

/// The claimed duration may differ from that of the file by this much, plus 1 %.
const DURATION_TOLERANCE_MS: u64 = 2_000;

/// File extensions and media subtypes of common pictures, sounds and documents.
const FORMATS_WITHOUT_VIDEO: [&str; 20] = [
    "bmp", "csv", "doc", "docx", "flac", "html", "jpeg", "jpg", "mp3", "ofd", "pdf", "plain",
    "png", "tif", "tiff", "txt", "wav", "x-wav", "xls", "xlsx",
];

pub(crate) fn finding(kind: FindingKind, item: &Item, text: String) -> Finding {
    Finding::new(kind, item.record.evidence_id, text)
}

/// Checks evidence that is not checked with a recording.
pub(crate) fn of_single(kv: &impl KvRead, item: &Item) -> Vec<Finding> {
    let Item { record, inspection, .. } = item;
    let is_audio_visual = record.is_audio_visual();
    // A message or a web page can be of any age when it is collected.
    if !is_audio_visual && record.descriptor.kind == EvidenceKind::Electronic {
        return Vec::new();
    }
    let file =
        inspection.properties.as_ref().filter(|_| is_audio_visual || item.time_in_file().is_some());
    let segments = segments_of([(&item.claimed(), file)].into_iter());
    let mut found = continuity::check(&segments, limits_at(kv, record.seal_index)).findings;
    found.retain(|it| match it.kind {
        // Only segments need a number and an end.
        FindingKind::NoNumber | FindingKind::NoCaptureTime => false,
        FindingKind::NoNotice => is_audio_visual && !item.is_false_recording(),
        _ => true,
    });
    found
}

/// Returns the checks of the content that have failed at the seal or after it.
pub(crate) fn of_failed_checks(kv: &impl KvRead, Item { record, .. }: &Item) -> Vec<Finding> {
    let signature = match record.recorder_signature {
        Some(SignatureCheck::Invalid) => Some((
            FindingKind::InvalidSignature,
            "the key of the recorder has not signed this content",
        )),
        Some(SignatureCheck::Missing) => {
            Some((FindingKind::MissingSignature, "is not signed, although its recorder has a key"))
        }
        _ => None,
    };
    let read_back = has_failed_read_back(kv, record.evidence_id).then_some((
        FindingKind::FailedReadBack,
        "the stored bytes are not the sealed ones; upload the original again",
    ));
    let failed = signature.into_iter().chain(read_back);
    failed.map(|(kind, text)| Finding::new(kind, record.evidence_id, text)).collect()
}

fn false_recording(Item { record, inspection, .. }: &Item) -> Finding {
    let fact = match inspection.properties.as_ref().map(|it| it.container) {
        None => "is empty",
        Some(Format::Jpeg | Format::Heif | Format::Picture) => "is a picture",
        Some(Format::Document) => "is a document",
        Some(Format::Text) => "is text",
        Some(Format::Zeros) => "has only zeros",
        Some(_) => "has neither video nor sound",
    };
    let text = format!("the kind is {}, but the file {fact}", record.descriptor.kind);
    Finding::new(FindingKind::NoRecording, record.evidence_id, text)
}

/// Compares the file with its descriptor.
pub(crate) fn of_media(kv: &impl KvRead, item: &Item) -> Vec<Finding> {
    if item.is_false_recording() {
        return vec![false_recording(item)];
    }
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
        .map(|(claim, text)| Finding {
            claim: Some(claim),
            ..finding(FindingKind::MediaMismatch, item, text)
        })
        .chain(damaged)
        .collect()
}

fn format_mismatch(item: &Item) -> Option<(Claim, String)> {
    let descriptor = item.descriptor();
    let found = item.inspection.properties.as_ref().map(|it| it.container);
    let claims = [
        (Claim::MediaType, "media type", &descriptor.media_type, '/'),
        (Claim::FileName, "file name", &descriptor.file_name, '.'),
    ];
    claims.into_iter().find_map(|(claim, field, value, separator)| {
        let suffix = value.as_ref()?.rsplit_once(separator)?.1.split(';').next()?;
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
            return Some((claim, format!("the {field} says {suffix}, but {fact}")));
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
            .then(|| (claim, format!("the {field} says {claimed}, but the content is {content}")))
    })
}

fn kind_mismatch(item: &Item, media: &FileProperties) -> Option<(Claim, String)> {
    let kind = item.descriptor().kind;
    let has = match (kind, media.kind() == Some(EvidenceKind::Video)) {
        (EvidenceKind::Video, false) if !media.incomplete => "no video",
        (EvidenceKind::Audio, _) if !media.incomplete && media.audio_codec.is_none() => "no sound",
        (EvidenceKind::Photo | EvidenceKind::Document, true) => "video",
        _ => return None,
    };
    Some((Claim::Kind, format!("the kind is {kind}, but the file has {has}")))
}

fn time_mismatch(item: &Item, media: &FileProperties, limits: Limits) -> Option<(Claim, String)> {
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
        (
            Claim::CaptureTime,
            format!("the capture is claimed at {claimed}, but the file says {stated}{zone}"),
        )
    })
}

fn duration_mismatch(item: &Item, media: &FileProperties) -> Option<(Claim, String)> {
    let descriptor = item.descriptor();
    let [from, until] =
        [descriptor.captured_at?, descriptor.captured_until?].map(Timestamp::as_millis);
    let (claimed, stated) = (until.abs_diff(from), media.duration_ms?);
    let differs = claimed.abs_diff(stated) > DURATION_TOLERANCE_MS + claimed / 100;
    let [claimed, stated] = [claimed, stated].map(|ms| Length(ms.try_into().unwrap_or(i64::MAX)));
    differs.then(|| {
        (
            Claim::Duration,
            format!("the capture is claimed to last {claimed}, but the file has {stated}"),
        )
    })
}
