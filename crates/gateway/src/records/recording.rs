use std::collections::HashSet;

use custos_core::{
    Actor, EvidenceId, EvidenceSummary, Rejection, RejectionCode, Rule,
    continuity::{self, Limits, Report, SEGMENTS_MAX, Segment},
    limits::PAGE_ITEMS_MAX,
    media::segments_of,
    records::{Record, RecordKind, RecordsPolicy},
};
use custos_ledger::{
    GetEvidenceSummary, ListEvidence,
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
        let segment = |it: EvidenceSummary| {
            Segment::from(EvidenceSummary { media: it.media.filter(|_| !has_inspections), ..it })
        };
        let (mut segments, is_complete) =
            self.segments(&Actor::system(), recording, segment).await?;
        // Without this check, segments that the reader may not see would look like gaps.
        let (readable, _) = self.segments(reader, recording, |it| it.evidence_id).await?;
        let readable: HashSet<EvidenceId> = readable.into_iter().collect();
        for hidden in segments.iter().filter(|it| !readable.contains(&it.evidence)) {
            self.read_as(reader, GetEvidenceSummary(hidden.evidence)).await?;
        }
        if segments.is_empty() {
            let reason = format!("there is no sealed evidence of recording {recording}");
            let rejection = Rejection::new(RejectionCode::NotFound, Rule::R5, "recording", reason);
            return Err(rejection.into());
        }
        let truncated = !is_complete || segments.len() > SEGMENTS_MAX;
        segments.truncate(SEGMENTS_MAX);
        if has_inspections {
            segments = self.with_times_of_files(&segments).await?;
        }
        Ok(CheckedRecording { report: continuity::check(&segments, limits), truncated })
    }

    async fn with_times_of_files(
        &self,
        segments: &[Segment],
    ) -> Result<Vec<Segment>, GatewayError> {
        let mut files = Vec::new();
        for part in segments.chunks(QUERY_ITEMS_MAX) {
            let query = GetInspections(part.iter().map(|it| it.evidence).collect());
            let found = self.read_as(&Actor::system(), query).await?;
            files.extend(found.into_iter().map(|it| it.current().properties));
        }
        Ok(segments_of(segments.iter().zip(files.iter().map(Option::as_ref))))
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
