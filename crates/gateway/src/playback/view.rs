use std::{ops::Range, pin::pin, time::Duration};

use custos_codec::{RangeProver, write_partial_frame};
use custos_core::{
    Actor, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, Rejection, RejectionCode, Rule,
    ViewSession, units::FRAME_BYTES,
};
use custos_ledger::{Command, GetEvidenceSummary, ViewRequest};
use custos_transport::{EncodedFrames, FrameBatchBuffer};
use custos_wire::WireError;
use tokio::{
    task::JoinHandle,
    time::{Instant, timeout},
};
use tracing::Instrument;

use super::{
    content::{ChunkPart, Content, frames_of},
    grant_watch::GrantWatch,
    opened_chunk::OpenedChunk,
    pace::Pace,
};
use crate::{Gateway, GatewayError, metrics::RunningGuard};

/// Frames in one message: 256 KiB of data, which stay in the processor's cache until they are sent.
const FRAMES_PER_MESSAGE: usize = 4;
/// A range with more frames starts with a read of its first frame alone.
const FIRST_READ_FRAMES_MAX: u64 = 32;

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
    /// Created with the first chunk.
    prover: Option<RangeProver>,
    range: Range<u64>,
    /// The first and the last frame are cut to the range.
    is_limited: bool,
    /// Frames after those of `current`, counted from the start of the evidence.
    frames: Range<u64>,
    /// The frames that are read but not returned yet.
    current: Option<(ChunkPart, OpenedChunk)>,
    /// The read of the frames after them.
    ahead: Option<(ChunkPart, JoinHandle<Result<OpenedChunk, GatewayError>>)>,
    pace: Pace,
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
        Ok(View {
            is_limited: session.is_limited,
            content: Content::open(self.clone(), *session).await?,
            prover: None,
            frames: frames_of(&range),
            range,
            current: None,
            ahead: None,
            pace: Pace::default(),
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
        let (mut part, mut chunk) = match self.current.take() {
            Some(current) => current,
            None if self.frames.is_empty() => return Ok(None),
            None => self.next_part().await?,
        };
        let prover =
            self.prover.get_or_insert_with(|| self.content.prover(self.range.clone(), &chunk));
        let frames: Vec<_> = part.frames.by_ref().take(FRAMES_PER_MESSAGE).collect();
        self.pace.record(frames.len(), client_took);
        let (mut proofs, mut cut) = (Vec::new(), Vec::new());
        for &frame in &frames {
            let (number, len) = (part.first + frame as u64, chunk.frame_len(frame));
            let (offset, mut partial) = (number * FRAME_BYTES as u64, Vec::new());
            if self.is_limited
                && (offset < self.range.start || self.range.end < offset + len as u64)
            {
                let mut whole = vec![0; len];
                chunk.frame_into(frame, &mut whole).await?;
                write_partial_frame(&whole, offset, &self.range, &mut partial);
            }
            let len = if partial.is_empty() { len } else { partial.len() };
            proofs.push((prover.parents_before(number, chunk.outboard.leaves()), len));
            cut.push(partial);
        }
        let mut batch = FrameBatchBuffer::new(&proofs);
        for (index, (frame, partial)) in frames.into_iter().zip(cut).enumerate() {
            match partial.is_empty() {
                true => chunk.frame_into(frame, batch.data_mut(index)).await?,
                false => batch.data_mut(index).copy_from_slice(&partial),
            }
        }
        self.read_on(&mut part, &chunk);
        self.current = (!part.frames.is_empty()).then_some((part, chunk));
        self.returned_at = Instant::now();
        Ok(Some(batch.freeze()))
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
                self.cancel_read();
                if let Some((part, _)) = self.current.take() {
                    self.frames.start = part.first + part.frames.start as u64;
                }
            }
        }
    }

    /// Returns the next frames of one chunk, and reads the frames after them ahead.
    async fn next_part(&mut self) -> Result<(ChunkPart, OpenedChunk), GatewayError> {
        let rest_of_chunk = self.content.first_part(self.frames.clone()).expect("frames are left");
        let (mut part, chunk) = match self.ahead.take() {
            Some((part, fetch)) => {
                // Within a chunk it must wait, because this read can return the whole chunk.
                if part.end() == rest_of_chunk.end() {
                    self.read_ahead(&part);
                }
                (part, fetch.await.map_err(GatewayError::internal)??)
            }
            None => {
                let mut part = rest_of_chunk;
                if self.frames.end - self.frames.start > FIRST_READ_FRAMES_MAX {
                    part.frames.end = part.frames.start + 1;
                }
                (part.clone(), self.content.fetch(part).await?)
            }
        };
        self.frames.start = part.end();
        self.read_on(&mut part, &chunk);
        if let Some(watch) = &self.watch {
            watch.check().await?;
        }
        Ok((part, chunk))
    }

    /// Starts the read after `part`, unless it runs. If the chunk was rebuilt, it first extends
    /// `part` to the end of the chunk, so that it is not rebuilt again.
    fn read_on(&mut self, part: &mut ChunkPart, chunk: &OpenedChunk) {
        let next = self.content.first_part(self.frames.clone());
        if let Some(rest) = next.filter(|next| chunk.is_whole() && next.first == part.first) {
            (part.frames.end, self.frames.start) = (rest.frames.end, rest.end());
            self.cancel_read();
        }
        if self.ahead.is_none() {
            self.read_ahead(part);
        }
    }

    fn read_ahead(&mut self, after: &ChunkPart) {
        let content = self.content.clone();
        self.ahead =
            content.first_part(self.pace.limit(after.end()..self.frames.end)).map(|part| {
                let fetch = part.clone();
                (part, tokio::spawn(async move { content.fetch(fetch).await }.in_current_span()))
            });
    }

    fn cancel_read(&mut self) {
        if let Some((_, fetch)) = self.ahead.take() {
            fetch.abort();
        }
    }
}

impl Drop for View {
    fn drop(&mut self) {
        self.cancel_read();
    }
}
