use std::collections::HashSet;

use custos_core::{
    Actor, EvidenceId, EvidenceSummary, Rejection, RejectionCode, Rule,
    continuity::{self, Ends, Finding, FindingKind, Limits, Report, SEGMENTS_MAX, Segment},
    details::DescriptorDetails,
    limits::PAGE_ITEMS_MAX,
    media::{FileProperties, is_no_recording, segments_of},
    records::{Record, RecordKind, RecordsPolicy},
};
use custos_ledger::{
    GetEvidenceSummary, ListEvidence,
    details::GetDetails,
    inspections::{GetInspections, QUERY_ITEMS_MAX},
    maintenance::PROTOCOL_2,
};

use crate::{Gateway, GatewayError};

/// Pages that are read. Pages of long descriptors have few items.
const PAGES_MAX: usize = 200;

/// The result of [`Gateway::check_recording`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckedRecording {
    /// Gaps and other findings.
    pub report: Report,
    /// The recording has more segments than were checked.
    pub truncated: bool,
    /// Whether a missing first or last segment would be found.
    pub ends: Ends,
    /// Only a correction says when the party was notified.
    pub notice_marked_later: bool,
}

/// What the file of a segment says, and what its uploader has stated.
type File = (Option<FileProperties>, DescriptorDetails);

/// What is kept of each listed segment.
struct Listed {
    segment: Segment,
    /// Of video and audio.
    size: Option<u64>,
    has_sealed_notice: bool,
}

impl Gateway {
    /// Checks the continuity of a recording (rules R3, R5).
    ///
    /// # Errors
    /// `NotFound` for a recording without segments, or a rejection if the reader may not read all
    /// of them.
    pub async fn check_recording(
        &self,
        reader: &Actor,
        recording: &str,
    ) -> Result<CheckedRecording, GatewayError> {
        if recording.is_empty() {
            return Err(super::no_record("recording", recording).into());
        }
        let limits = self.time_limits().await?;
        let has_inspections = self.protocol().await? >= PROTOCOL_2;
        let segment = |it: EvidenceSummary| Listed {
            size: it.descriptor.kind.is_audio_visual().then_some(it.size),
            has_sealed_notice: it.descriptor.notice_at_ms.is_some(),
            segment: EvidenceSummary { media: it.media.filter(|_| !has_inspections), ..it }.into(),
        };
        let (mut segments, is_complete) =
            self.segments(&Actor::system(), recording, segment).await?;
        // Without this check, segments that the reader may not see would look like gaps.
        let (readable, _) = self.segments(reader, recording, |it| it.evidence_id).await?;
        let readable: HashSet<EvidenceId> = readable.into_iter().collect();
        for hidden in
            segments.iter().map(|it| &it.segment).filter(|it| !readable.contains(&it.evidence))
        {
            self.read_as(reader, GetEvidenceSummary(hidden.evidence)).await?;
        }
        if segments.is_empty() {
            let reason = format!("there is no sealed evidence of recording {recording}");
            let rejection = Rejection::new(RejectionCode::NotFound, Rule::R5, "recording", reason);
            return Err(rejection.into());
        }
        let truncated = !is_complete || segments.len() > SEGMENTS_MAX;
        segments.truncate(SEGMENTS_MAX);
        let files = match has_inspections {
            true => self.files(&segments).await?,
            false => vec![File::default(); segments.len()],
        };
        let (unreal, real): (Vec<_>, Vec<_>) =
            segments.iter().zip(&files).partition(|(it, (file, _))| {
                it.size.is_some_and(|size| is_no_recording(size, file.as_ref()))
            });
        let checked = segments_of(real.iter().map(|(it, (file, _))| (&it.segment, file.as_ref())));
        let mut report = continuity::check(&checked, limits);
        let (ends, at_ends) =
            continuity::check_ends(&checked, real.iter().map(|(_, (_, details))| details));
        report.findings.extend(at_ends);
        report.findings.sort_by_key(|it| it.kind != FindingKind::MissingStart);
        report.findings.extend(unreal.iter().map(|(it, _)| {
            let text = "is neither video nor audio, and does not count";
            Finding::new(FindingKind::NoRecording, it.segment.evidence, text)
        }));
        report.segments += unreal.len() as u32;
        let notice_marked_later = checked.iter().any(|it| it.notice_at_ms.is_some())
            && !real.iter().any(|(it, _)| it.has_sealed_notice);
        Ok(CheckedRecording { report, truncated, ends, notice_marked_later })
    }

    async fn files(&self, segments: &[Listed]) -> Result<Vec<File>, GatewayError> {
        let (mut files, system) = (Vec::new(), Actor::system());
        for part in segments.chunks(QUERY_ITEMS_MAX) {
            let ids: Vec<_> = part.iter().map(|it| it.segment.evidence).collect();
            let found = self.read_as(&system, GetInspections(ids.clone())).await?;
            let details = self.read_as(&system, GetDetails(ids)).await?;
            files.extend(found.into_iter().map(|it| it.current().properties).zip(details));
        }
        Ok(files)
    }

    /// Returns the segments that `reader` may read, and whether the list is complete.
    async fn segments<T>(
        &self,
        reader: &Actor,
        recording: &str,
        keep: impl Fn(EvidenceSummary) -> T,
    ) -> Result<(Vec<T>, bool), GatewayError> {
        let mut segments = Vec::new();
        let mut after = None;
        for _ in 0..PAGES_MAX {
            let query = ListEvidence {
                after,
                limit: PAGE_ITEMS_MAX,
                case: None,
                recording: Some(recording.to_owned()),
            };
            let page = self.read_as(reader, query).await?;
            segments.extend(page.items.into_iter().map(&keep));
            after = page.resume_after;
            if after.is_none() || segments.len() >= SEGMENTS_MAX {
                break;
            }
        }
        Ok((segments, after.is_none()))
    }

    async fn time_limits(&self) -> Result<Limits, GatewayError> {
        match self.record(&Actor::system(), RecordKind::Policy, RecordsPolicy::ID).await?.record {
            Record::Policy(policy) => Ok(Limits::from(&policy)),
            _ => Err(GatewayError::unexpected("GetPolicy")),
        }
    }
}
