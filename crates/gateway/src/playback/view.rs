//! A recorded view as a stream. [`ReadAhead`] reads its frames, and [`FrameProver`] proves them.

use std::{ops::Range, pin::pin, time::Duration};

use custos_core::{
    Actor, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, Rejection, RejectionCode, Rule,
    ViewSession,
};
use custos_ledger::{Command, GetEvidenceSummary, ViewRequest};
use custos_transport::EncodedFrames;
use custos_wire::WireError;
use tokio::time::{Instant, timeout};

use super::{
    content::Content,
    frame_prover::{Edges, FrameProver},
    grant_watch::GrantWatch,
    read_ahead::{ReadAhead, ReadFrames},
};
use crate::{Gateway, GatewayError, metrics::RunningGuard};

/// Frames in one message: 256 KiB of data, which stay in the processor's cache until they are sent.
const FRAMES_PER_MESSAGE: usize = 4;
/// A client that reads nothing for this long has paused.
const PAUSED_AFTER: Duration = Duration::from_millis(500);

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

/// A stream of proven frames. The custody log has an entry for it.
pub struct View {
    pub(super) content: Content,
    range: Range<u64>,
    /// The frames that are read but not returned yet.
    unsent: Option<ReadFrames>,
    reads: ReadAhead,
    prover: FrameProver,
    /// When frames were last returned.
    returned_at: Instant,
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
        let edges = if session.is_limited { Edges::Cut } else { Edges::Whole };
        // A read-back or a whole download must show that the disks have everything now.
        if range == (0..session.record.parts.size) {
            self.inner.shared_reads.manifests.forget(evidence_id);
            self.inner.shared_reads.outboards.forget(evidence_id);
        }
        let content = Content::open(self.clone(), *session).await?;
        Ok(View {
            reads: ReadAhead::new(content.clone(), &range),
            prover: FrameProver::new(content.clone(), range.clone(), edges),
            content,
            range,
            unsent: None,
            returned_at: Instant::now(),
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

    /// Returns the next frames with their proofs, or `None` after the last one.
    ///
    /// # Errors
    /// If a chunk cannot be read or verified, or the grant has ended (rule R18). The view must then
    /// be dropped.
    pub async fn next_frames(&mut self) -> Result<Option<EncodedFrames>, GatewayError> {
        let client_took = self.returned_at.elapsed();
        let Some((mut part, mut chunk)) = self.take_unsent().await? else { return Ok(None) };
        let sent = part.take_first(FRAMES_PER_MESSAGE);
        self.reads.pace.record(sent.frames.len(), client_took);
        let message = self.prover.prove(sent, &mut chunk).await?;
        self.reads.read_on(&mut part, &chunk);
        self.unsent = (!part.frames.is_empty()).then_some((part, chunk));
        self.returned_at = Instant::now();
        Ok(Some(message))
    }

    /// Waits until the client is ready for more frames. If it pauses while buffers are short, the
    /// stream releases its own, and reads their frames again later.
    pub async fn wait_for_client<T>(&mut self, ready: impl Future<Output = T>) -> T {
        let mut ready = pin!(ready);
        loop {
            if let Ok(ready) = timeout(PAUSED_AFTER, &mut ready).await {
                return ready;
            }
            if self.content.gateway.playback_buffers.is_short() {
                self.reads.release(self.unsent.take());
            }
        }
    }

    /// Returns the rest of the last read, or else the next read if the grant still allows it.
    async fn take_unsent(&mut self) -> Result<Option<ReadFrames>, GatewayError> {
        if let Some(unsent) = self.unsent.take() {
            return Ok(Some(unsent));
        }
        let Some(read) = self.reads.next_part().await? else { return Ok(None) };
        if let Some(watch) = &self.watch {
            watch.check().await?;
        }
        Ok(Some(read))
    }
}
