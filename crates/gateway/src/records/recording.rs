use std::collections::HashSet;

use custos_core::{
    Actor, EvidenceId, Rejection, RejectionCode, Rule,
    continuity::{self, Limits, Report, SEGMENTS_MAX, Segment},
    limits::PAGE_ITEMS_MAX,
    records::{Record, RecordKind, RecordsPolicy},
};
use custos_ledger::{GetEvidenceSummary, ListEvidence};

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
        let (mut segments, is_complete) = self.segments(&Actor::system(), recording).await?;
        // Without this check, segments that the reader may not see would look like gaps.
        let (readable, _) = self.segments(reader, recording).await?;
        let readable: HashSet<EvidenceId> = readable.into_iter().map(|it| it.evidence).collect();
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
        Ok(CheckedRecording { report: continuity::check(&segments, limits), truncated })
    }

    /// Returns the segments that `reader` may read, and whether the list is complete.
    async fn segments(
        &self,
        reader: &Actor,
        recording: &str,
    ) -> Result<(Vec<Segment>, bool), GatewayError> {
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
            segments.extend(page.items.into_iter().map(Segment::from));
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
