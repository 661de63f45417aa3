use std::ops::Range;

use bytes::Bytes;
use custos_codec::RangeProver;
use custos_core::{
    Actor, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, Rejection, RejectionCode, Rule,
    ViewSession,
};
use custos_ledger::{Command, GetEvidenceSummary, ViewRequest};
use custos_wire::WireError;
use tokio::task::JoinHandle;
use tracing::Instrument;

use super::{
    content::{ChunkPart, Content, frames_of},
    fetch::OpenedChunk,
    grant_watch::GrantWatch,
};
use crate::{Gateway, GatewayError, metrics::RunningGuard};

/// A request to stream evidence.
#[derive(Debug, Clone)]
pub struct StreamRequest {
    /// The view that the custody log records.
    pub view: ViewRequest,
    /// The same ID continues the same view; random if `None`.
    pub request_id: Option<[u8; 16]>,
    /// First byte to send, within the range of the view; its start if `None`.
    pub resume_offset: Option<u64>,
}

impl From<ViewRequest> for StreamRequest {
    fn from(view: ViewRequest) -> Self {
        Self { view, request_id: None, resume_offset: None }
    }
}

/// A frame with its proof.
#[derive(Debug, Clone)]
pub struct ProvenFrame {
    /// Parent nodes of the hash tree that were not sent yet, in pre-order, 64 bytes each.
    pub parents: Bytes,
    /// Plaintext of the whole frame.
    pub data: Bytes,
}

/// A stream of proven frames. The custody log has an entry for it.
pub struct View {
    pub(super) content: Content,
    /// Created with the first chunk.
    prover: Option<RangeProver>,
    range: Range<u64>,
    /// Frames that were not returned yet, counted from the start of the evidence.
    frames: Range<u64>,
    /// Read of the next chunk.
    ahead: Option<JoinHandle<Result<OpenedChunk, GatewayError>>>,
    watch: Option<GrantWatch>,
    _running: RunningGuard,
}

impl Gateway {
    /// Returns sealed evidence as clients see it.
    ///
    /// # Errors
    /// `NotFound`, or a rejection if the reader may not read it.
    pub async fn evidence(
        &self,
        reader: &Actor,
        evidence_id: EvidenceId,
    ) -> Result<EvidenceSummary, GatewayError> {
        let found = self.read_as(reader, GetEvidenceSummary(evidence_id)).await?;
        found.map(|record| *record).ok_or_else(|| {
            let reason = format!("there is no sealed evidence {evidence_id}");
            Rejection::new(RejectionCode::NotFound, Rule::R26, "evidence", reason).into()
        })
    }

    /// Starts to stream evidence, after the custody log has recorded the view. Only then does the
    /// ledger release the data key.
    ///
    /// # Errors
    /// If the ledger rejects the view, or the key or the manifest does not verify.
    pub async fn open_view(
        &self,
        actor: &Actor,
        request: impl Into<StreamRequest>,
    ) -> Result<View, GatewayError> {
        let StreamRequest { view, request_id, resume_offset } = request.into();
        let ViewRequest { evidence_id, start, end, ref grant, .. } = view;
        let grant = grant.clone();
        let mut envelope = self.envelope(actor, Command::RecordView(view));
        envelope.request_id = request_id.unwrap_or(envelope.request_id);
        let session: Box<ViewSession> = self.submit_envelope(envelope).await?.try_into()?;
        let range = resume_offset.unwrap_or(start)..end.unwrap_or(session.record.parts.size);
        if range.start < start || range.start > range.end {
            let reason = format!("is {}; must be within {start}..{}", range.start, range.end);
            return Err(WireError::invalid("resume_offset", reason).into());
        }
        let watch = grant.map(|grant| GrantWatch::new(self.clone(), grant, evidence_id));
        Ok(View {
            content: Content::open(self.clone(), *session).await?,
            prover: None,
            frames: frames_of(&range),
            range,
            ahead: None,
            watch,
            _running: RunningGuard::new(&self.metrics().streams_running),
        })
    }
}

impl View {
    /// Returns the record of the evidence.
    #[must_use]
    pub fn record(&self) -> &EvidenceRecord {
        self.content.record()
    }

    /// Returns the streamed range in bytes.
    #[must_use]
    pub fn range(&self) -> Range<u64> {
        self.range.clone()
    }

    /// Returns the watch of the grant that allows the view, if any.
    #[must_use]
    pub fn watch(&self) -> Option<GrantWatch> {
        self.watch.clone()
    }

    /// Returns the entry of the custody log that records the view.
    #[must_use]
    pub fn log_index(&self) -> LogIndex {
        self.content.log_index()
    }

    /// Returns the requested frames of the next chunk, or `None` after the last chunk. Starts to
    /// read the chunk after it.
    ///
    /// # Errors
    /// If the chunk cannot be read or verified, or the grant has ended (rule R18).
    pub async fn next_frames(&mut self) -> Result<Option<Vec<ProvenFrame>>, GatewayError> {
        let Some(part) = self.content.first_part(self.frames.clone()) else { return Ok(None) };
        let fetch = self.ahead.take().unwrap_or_else(|| self.spawn_fetch(part.clone()));
        let next = self.content.first_part(part.end()..self.frames.end);
        self.ahead = next.map(|next| self.spawn_fetch(next));
        let opened = fetch.await.map_err(GatewayError::internal)??;
        if let Some(watch) = &self.watch {
            watch.check().await?;
        }
        let leaves = opened.outboard.leaves();
        let prover =
            self.prover.get_or_insert_with(|| self.content.prover(self.range.clone(), &opened));
        self.frames.start = part.end();
        let proven = part.frames.map(|frame| ProvenFrame {
            parents: prover.parents_before(part.first + frame as u64, leaves).into(),
            data: opened.frame(frame),
        });
        Ok(Some(proven.collect()))
    }

    fn spawn_fetch(&self, part: ChunkPart) -> JoinHandle<Result<OpenedChunk, GatewayError>> {
        let content = self.content.clone();
        tokio::spawn(async move { content.fetch(part).await }.in_current_span())
    }
}

impl Drop for View {
    fn drop(&mut self) {
        if let Some(fetch) = self.ahead.take() {
            fetch.abort();
        }
    }
}
