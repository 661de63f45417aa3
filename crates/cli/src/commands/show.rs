use std::fmt::Display;

use custos_core::{
    CustodyEvent, Descriptor, EvidenceId, EvidenceKind, EvidenceSummary, SignatureCheck,
    continuity::{Finding, Length},
    details::DescriptorDetails,
    filing::{AttributionReport, FilingReport, Unattributed},
    media::{FileProperties, Inspection, TimeSource},
    records::{Classification, Record},
    search::SearchFilter,
    text,
};
use custos_verify::entry::Leaf;
use custos_wire::v1::ListEntriesRequest;
use futures::TryStreamExt;
use serde::Serialize;
use serde_json::json;

use super::{Session, find};
use crate::{
    error::Result,
    json::EvidenceObject,
    records,
    table::{self, Fields, OrDash, joined},
};

#[derive(Serialize)]
struct ShownObject {
    #[serde(flatten)]
    evidence: EvidenceObject,
    findings: Option<Vec<Finding>>,
    details: Option<DescriptorDetails>,
    notice_marked_later: bool,
    read_back: Option<ReadBack>,
    inspections: Option<Vec<Inspection>>,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
enum ReadBack {
    Confirmed,
    Failed,
}

/// Shows an evidence item.
pub(super) async fn run(session: &Session<'_>, evidence_id: EvidenceId) -> Result<()> {
    let evidence = session.evidence(evidence_id).await?;
    let filter = SearchFilter { evidence: Some(evidence_id), ..SearchFilter::default() };
    let findings = find::findings(&session.client, &filter, 1).try_concat().await;
    let filing = session.client.filing(evidence_id).await.ok();
    let mut fields = fields(&evidence, filing.as_ref());
    fields.extend(filing.iter().flat_map(filing_fields));
    let attribution = session.client.attribution(evidence_id).await.ok();
    fields.extend(attribution.iter().flat_map(attribution_fields));
    let details = session.client.details(evidence_id).await.ok();
    fields.extend(details.iter().flat_map(detail_fields));
    // A server of version 0.1.0 has only the properties in `evidence`.
    let inspections = session.client.inspections(evidence_id).await.ok();
    let mut earlier = inspections.clone().unwrap_or_default();
    let current = earlier.pop().unwrap_or_else(|| Inspection::at_seal(&evidence));
    fields.extend(current.properties.as_ref().map(|it| ("the file says", media(it))));
    fields.extend(earlier.iter().rev().map(|it| {
        ("read earlier as", format!("{}\ncustody entry {}", describe(it), it.log_index))
    }));
    fields.push((
        "findings",
        match &findings {
            Ok(findings) => joined(findings.iter().map(finding), "\n"),
            Err(error) => format!("unknown: {error}"),
        },
    ));
    let time_doubtful = session.is_doubtful(evidence.log_index).await;
    if let Some((_, text)) = fields.iter_mut().find(|it| time_doubtful && it.0 == "sealed at") {
        let time = super::session::marked(evidence.sealed_at, time_doubtful);
        *text = format!("{time}, custody entry {}", evidence.log_index);
    }
    let read_back = read_back(session, evidence_id).await;
    fields.extend(read_back.map(|it| {
        let text = match it {
            ReadBack::Confirmed => "confirmed by another gateway",
            ReadBack::Failed => "FAILED: keep the original and upload it again",
        };
        ("read-back", text.to_owned())
    }));
    let object = ShownObject {
        details,
        notice_marked_later: evidence.is_notice_marked_later(),
        evidence: evidence.into(),
        inspections,
        findings: findings.ok(),
        read_back,
    };
    let mut object = json!(object);
    object["filing"] = json!(filing);
    object["attribution"] = json!(attribution);
    object["media"] = json!(current.properties);
    session.console.print(&object, table::fields(&fields))
}

fn filing_fields(FilingReport { filing, rules, .. }: &FilingReport) -> Fields {
    let rule = |id: &String| match rules.iter().find(|it| it.id == *id) {
        Some(it) => {
            let (line, signer) = (&it.line, &it.added.actor);
            format!("rule {id} of {signer}: case {}, {} to {}", line.case, line.from, line.until)
        }
        None => format!("rule {id}"),
    };
    let nobody = filing.unattributed.map(|cause| match cause {
        Unattributed::RecorderUnregistered => "nobody: the recorder was not registered",
        Unattributed::NotIssued => "nobody: the recorder was not issued at the time of capture",
        Unattributed::NoTime => "nobody: the time of capture is missing",
        Unattributed::ClockImplausible => "nobody: the camera's clock is implausible",
        Unattributed::OtherUploader => "nobody: the uploader did not have the recorder",
        _ => "nobody",
    });
    let person = filing
        .attributed_to
        .as_ref()
        .map(|it| joined([it].into_iter().chain(&filing.officer), ", "));
    let undecided = "undecided; run `custos hold place` or `custos hold decline`";
    let fields = [
        ("attributed to", person.or(nobody.map(str::to_owned))),
        ("filed by", filing.rule.as_ref().map(rule)),
        (
            "doubtful match",
            filing
                .doubt
                .map(|it| format!("{it}\n{}", joined(filing.candidates.iter().map(rule), "\n"))),
        ),
        ("hold", filing.hold_undecided.then(|| undecided.to_owned())),
    ];
    fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

fn attribution_fields(report: &AttributionReport) -> Fields {
    let mut lines = Vec::new();
    if !report.conflicting.is_empty() {
        let named = report.conflicting.join(", ");
        lines.push(format!("CONFLICT: the file names {named}; run `custos evidence attribute`"));
    }
    for it in &report.decisions {
        let previous = it.previous_person.as_deref().unwrap_or("nobody");
        let result = match it.is_confirmation() {
            true => format!("confirmed for {previous}"),
            false => format!("corrected from {previous} to {}", it.person),
        };
        let (first, second) = (&it.requested.actor, &it.approved.actor);
        lines.push(format!("{result} by {first} and {second}, custody entry {}", it.log_index));
    }
    if let Some(it) = &report.pending {
        let by = &it.requested;
        lines.push(format!("requested for {} by {}: {}", it.person, by.actor, by.reason));
    }
    Vec::from_iter((!lines.is_empty()).then(|| ("attribution", lines.join("\n"))))
}

/// Returns the result of the last read-back, if there is one that the reader may see.
async fn read_back(session: &Session<'_>, id: EvidenceId) -> Option<ReadBack> {
    // The ledger enters none after so many entries.
    let request =
        ListEntriesRequest { evidence: Some(id.to_string()), page_size: 256, ..Default::default() };
    let entries = session.client.custody_entries(request).try_next().await.ok()??;
    let last = entries.iter().rfind(|it| it.action == CustodyEvent::ReadBack)?;
    Some(match Leaf::parse(&last.leaf).ok()?.read_back_chunks {
        0 => ReadBack::Failed,
        _ => ReadBack::Confirmed,
    })
}

/// Describes what the ledger found about the signature of the recorder.
pub(super) fn signature_text(check: SignatureCheck) -> String {
    let text = match check {
        SignatureCheck::Valid => "valid",
        SignatureCheck::Invalid => "INVALID: the registered key has not signed this content",
        SignatureCheck::Missing => "MISSING, although the recorder has a registered key",
        SignatureCheck::NoKey => "not checked: the recorder has no registered key",
    };
    text.to_owned()
}

fn finding(finding: &Finding) -> String {
    let other = finding.previous.map(|it| format!("; see {it}")).unwrap_or_default();
    format!("{} ({}): {}{other}", finding.kind, finding.kind.rule(), finding.text)
}

fn detail_fields(details: &DescriptorDetails) -> Fields {
    let fields = [
        ("first segment", details.first_sequence.map(|it| it.to_string())),
        ("last segment", details.last_sequence.map(|it| it.to_string())),
        ("others present", Some(details.others_present.join(", ")).filter(|it| !it.is_empty())),
        ("position", details.position.map(|it| it.to_string())),
        ("important", details.important.then(|| "yes".to_owned())),
    ];
    fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
}

/// Describes a reading of the content in a few lines.
pub(super) fn describe(inspection: &Inspection) -> String {
    inspection.properties.as_ref().map_or_else(|| "no known format".to_owned(), media)
}

fn time_source(media: &FileProperties) -> String {
    let source = match (media.time_source, media.zone) {
        (Some(TimeSource::Header), Some(zone)) => {
            &format!("the header, taken as local time at {zone}")
        }
        (_, Some(zone)) => &format!("the camera's local time at {zone}"),
        (Some(TimeSource::Gps), _) => "GPS",
        (Some(TimeSource::ZonedTag), _) => "a tag with a zone",
        (Some(TimeSource::HeaderEnd), _) => "the end time that Android writes, minus the duration",
        (Some(TimeSource::Header), _) => "the header, taken as UTC",
        _ => "an unrecorded source; see `custos evidence reinspect`",
    };
    format!("from {source}")
}

fn media(media: &FileProperties) -> String {
    let is_photo = media.kind() == Some(EvidenceKind::Photo);
    let degrees = |e7| f64::from(e7) / 1e7;
    let tracks = [
        Some(media.container.to_string()),
        media.duration_ms.and_then(|ms| Some(Length(ms.try_into().ok()?).to_string())),
        media.video_codec.clone(),
        media.width.zip(media.height).map(|(width, height)| format!("{width}x{height}")),
        media
            .audio_codec
            .as_ref()
            .map(|it| format!("sound ({it})"))
            .or_else(|| (!media.incomplete && !is_photo).then(|| "no sound".to_owned())),
    ];
    let lines = [
        Some(joined(tracks.into_iter().flatten(), ", ")),
        media.captured_at.map(|it| format!("created at {it}, {}", time_source(media))),
        media.area.map(|it| {
            let [south, north, west, east] =
                [it.south_e7, it.north_e7, it.west_e7, it.east_e7].map(degrees);
            format!("latitude {south:.5} to {north:.5}, longitude {west:.5} to {east:.5}")
        }),
        media.incomplete.then(|| "a part of the file is damaged or was not read".to_owned()),
    ];
    joined(lines.into_iter().flatten(), "\n")
}

/// Returns the current value, and what the uploader has stated if that differs.
fn with_claim<T: Display + PartialEq>(current: Option<T>, stated: Option<T>) -> String {
    match stated.filter(|it| current.as_ref() != Some(it)) {
        Some(stated) => format!("{} (uploaded with {stated})", current.or_dash()),
        None => current.or_dash(),
    }
}

fn fields(evidence: &EvidenceSummary, report: Option<&FilingReport>) -> Fields {
    let descriptor = evidence.current_descriptor();
    let recording = match (&descriptor.recording, descriptor.sequence) {
        (Some(recording), Some(number)) => format!("{recording}, segment {number}"),
        (recording, _) => recording.or_dash(),
    };
    let notice = descriptor.notice_at_ms.map(text::grouped);
    let later = if evidence.is_notice_marked_later() { ", marked later" } else { "" };
    let notice = notice.map(|ms| format!("{ms} ms after the start of the capture{later}"));
    let (case, stage, classification) = match evidence.metadata.as_ref().map(|it| &it.record) {
        Some(Record::Evidence(it)) => (&it.case, it.stage, Some(it.classification)),
        _ => (&descriptor.case, descriptor.stage, descriptor.classification),
    };
    let mut fields = vec![
        ("evidence", evidence.evidence_id.to_string()),
        ("kind", descriptor.kind.to_string()),
        ("size", text::exact_size(evidence.size)),
        ("blake3", evidence.blake3.to_string()),
        ("sha256", evidence.sha256.to_string()),
        ("case", with_claim(case.as_ref(), descriptor.case.as_ref())),
        ("stage", with_claim(stage, descriptor.stage)),
        ("captured at", descriptor.captured_at.or_dash()),
        ("captured until", descriptor.captured_until.or_dash()),
        ("recording", recording),
        ("recorder", descriptor.recorder.or_dash()),
        ("officers", joined(&descriptor.officers, ", ")),
        ("location", descriptor.location.or_dash()),
        ("note", descriptor.note.or_dash()),
        ("file name", descriptor.file_name.or_dash()),
        ("media type", descriptor.media_type.or_dash()),
        ("source", descriptor.source.or_dash()),
        (
            "classification",
            with_claim(
                classification.or(Some(Classification::Ordinary)),
                descriptor.classification,
            ),
        ),
        ("notice given", notice.or_dash()),
        ("clocks", clocks(descriptor)),
        ("uploaded by", evidence.uploaded_by.clone()),
        ("opened at", evidence.opened_at.to_string()),
        ("sealed at", format!("{}, custody entry {}", evidence.sealed_at, evidence.log_index)),
        ("retained at least until", evidence.retain_until.to_string()),
        ("stored as", format!("{} in chunks of {}", evidence.profile, evidence.chunk_size)),
    ];
    let rare = [
        ("document", descriptor.document.clone()),
        ("signed by", descriptor.signed_by.clone()),
        ("landmark", descriptor.landmark.clone()),
        ("recipient", descriptor.recipient.clone()),
        ("consent", descriptor.consent.clone()),
        ("screenshot", descriptor.screenshot.map(|it| it.to_string())),
        ("recorder signature", evidence.recorder_signature.map(signature_text)),
        ("routine", descriptor.routine.map(|it| it.to_string())),
    ];
    fields.extend(rare.into_iter().filter_map(|(name, value)| Some((name, value?))));
    if evidence.missing_shards > 0 {
        let count = evidence.missing_shards;
        let late = format!("{count} were not yet written when their chunk was acknowledged");
        fields.push(("late shards", late));
    }
    if *descriptor != evidence.descriptor {
        fields.push(("corrected", "yes; --json also shows the sealed descriptor".to_owned()));
    }
    let mut missing = descriptor.missing_fields();
    missing.retain(|field| match *field {
        "officers" => report.is_none_or(|it| it.filing.officer.is_none()),
        "case" | "stage" => report.is_none_or(|it| it.filing.rule.is_none()),
        _ => true,
    });
    if !missing.is_empty() {
        fields.push(("missing", missing.join(", ")));
    }
    if let Some(metadata) = &evidence.metadata {
        fields.push(("metadata", records::state(&metadata.record)));
    }
    fields
}

/// Returns the clock offsets of the descriptor (rule R3).
fn clocks(descriptor: &Descriptor) -> String {
    let device = descriptor.device_ahead_ms.map(|ms| {
        let side = if ms < 0 { "behind" } else { "ahead" };
        format!("device {} ms {side}", text::grouped(ms.unsigned_abs()))
    });
    let station = descriptor.station_at.map(|time| format!("station at {time}"));
    joined(device.into_iter().chain(station), ", ")
}
