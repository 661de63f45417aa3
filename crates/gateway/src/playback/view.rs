use std::{ops::Range, sync::Arc};

use bytes::Bytes;
use custos_codec::{
    ChainingValue, DataKey, EvidenceManifest, OpenError, RangeProver, evidence_hash,
};
use custos_core::{
    Actor, ChunkIndex, EvidenceId, EvidenceRecord, EvidenceSummary, LogIndex, Rejection,
    RejectionCode, Rule, ViewSession, units::FRAME_BYTES,
};
use custos_ledger::{Command, GetEvidenceSummary, ViewRequest};
use custos_wire::WireError;
use tokio::task::JoinHandle;
use tracing::Instrument;

use super::{ChunkSource, fetch::OpenedChunk, grant_watch::GrantWatch};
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
    gateway: Gateway,
    record: EvidenceRecord,
    key: DataKey,
    manifest: Arc<EvidenceManifest>,
    /// Chaining value of each chunk from the manifest; empty for a single chunk.
    chunk_cvs: Vec<ChainingValue>,
    /// Created with the first chunk.
    prover: Option<RangeProver>,
    range: Range<u64>,
    log_index: LogIndex,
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
        let ViewSession { log_index, record, wrapped_key } = *session;
        let range = resume_offset.unwrap_or(start)..end.unwrap_or(record.parts.size);
        if range.start < start || range.start > range.end {
            let reason = format!("is {}; must be within {start}..{}", range.start, range.end);
            return Err(WireError::invalid("resume_offset", reason).into());
        }
        let key = self.inner.deps.key_ring.unwrap(&wrapped_key, evidence_id)?;
        let manifest = Arc::new(self.fetch_manifest(&record).await?);
        let chunk_cvs = chunk_cvs(&key, &record, &manifest)?;

        let frame_bytes = FRAME_BYTES as u64;
        let frames = match range.is_empty() {
            true => 0..0,
            false => range.start / frame_bytes..range.end.div_ceil(frame_bytes),
        };
        let watch = grant.map(|grant| GrantWatch::new(self.clone(), grant, evidence_id));
        Ok(View {
            gateway: self.clone(),
            record,
            key,
            manifest,
            chunk_cvs,
            prover: None,
            range,
            log_index,
            frames,
            ahead: None,
            watch,
            _running: RunningGuard::new(&self.metrics().streams_running),
        })
    }
}

/// Decrypts the chaining values of the chunks, and verifies them against the sealed hash.
fn chunk_cvs(
    key: &DataKey,
    record: &EvidenceRecord,
    manifest: &EvidenceManifest,
) -> Result<Vec<ChainingValue>, GatewayError> {
    if manifest.root().chunks < 2 {
        // The outboard of a single chunk proves the hash.
        return Ok(Vec::new());
    }
    let reason = match manifest.chaining_values(key, record.evidence_id) {
        Ok(cvs) if evidence_hash(&cvs) == record.parts.blake3 => return Ok(cvs),
        Ok(_) => "it does not match the hash in the ledger".to_owned(),
        Err(error) => error.to_string(),
    };
    Err(GatewayError::damaged(record.evidence_id, ChunkIndex::MANIFEST, reason))
}

impl View {
    /// Returns the record of the evidence.
    #[must_use]
    pub fn record(&self) -> &EvidenceRecord {
        &self.record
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
        self.log_index
    }

    /// Returns the requested frames of the next chunk, or `None` after the last chunk. Starts to
    /// read the chunk after it.
    ///
    /// # Errors
    /// If the chunk cannot be read or verified, or the grant has ended (rule R18).
    pub async fn next_frames(&mut self) -> Result<Option<Vec<ProvenFrame>>, GatewayError> {
        let Some((index, frames)) = self.next_span(self.frames.start) else { return Ok(None) };
        let fetch = match self.ahead.take() {
            Some(fetch) => fetch,
            None => self.spawn_fetch(index, frames.clone()),
        };
        let first = self.first_frame_of(index);
        let after = first + frames.end as u64;
        if let Some((index, frames)) = self.next_span(after) {
            self.ahead = Some(self.spawn_fetch(index, frames));
        }
        let opened = fetch.await.map_err(GatewayError::internal)??;
        self.check_chunk(index, &opened)?;
        if let Some(watch) = &self.watch {
            watch.check().await?;
        }
        let leaves = opened.outboard.leaves();
        let prover = self.prover.get_or_insert_with(|| {
            let only = [opened.outboard.cv()];
            let cvs = if self.chunk_cvs.is_empty() { &only } else { self.chunk_cvs.as_slice() };
            let EvidenceRecord { chunk_size, ref parts, .. } = self.record;
            RangeProver::new(parts.size, chunk_size, cvs, self.range.clone())
        });
        let proven = frames.map(|frame| ProvenFrame {
            parents: prover.parents_before(first + frame as u64, leaves).into(),
            data: opened.frame(frame),
        });
        let proven = proven.collect();
        self.frames.start = after;
        Ok(Some(proven))
    }

    /// Checks the outboard of a chunk against the sealed hash. The frames match the outboard
    /// already.
    fn check_chunk(&self, index: u32, opened: &OpenedChunk) -> Result<(), GatewayError> {
        let evidence_id = self.record.evidence_id;
        let chunk = ChunkIndex(index);
        let matches = match self.chunk_cvs.get(index as usize) {
            Some(cv) => opened.outboard.cv() == *cv,
            None => opened.hash_if_only() == self.record.parts.blake3,
        };
        if matches {
            return Ok(());
        }
        let reason = OpenError::WrongChunk { evidence_id, chunk };
        Err(GatewayError::damaged(evidence_id, chunk, reason))
    }

    fn first_frame_of(&self, chunk: u32) -> u64 {
        u64::from(chunk) * self.record.chunk_size.frames() as u64
    }

    /// Returns the chunk that contains frame `from`, and its requested frames, counted from the
    /// start of the chunk.
    fn next_span(&self, from: u64) -> Option<(u32, Range<usize>)> {
        if from >= self.frames.end {
            return None;
        }
        let per_chunk = self.record.chunk_size.frames() as u64;
        let index = u32::try_from(from / per_chunk).expect("evidence has at most 1 TiB");
        let first = self.first_frame_of(index);
        let end = self.frames.end.min(first + per_chunk);
        let within = |frame: u64| usize::try_from(frame - first).expect("a chunk is small");
        Some((index, within(from)..within(end)))
    }

    fn spawn_fetch(
        &self,
        index: u32,
        frames: Range<usize>,
    ) -> JoinHandle<Result<OpenedChunk, GatewayError>> {
        let (gateway, key) = (self.gateway.clone(), self.key.clone());
        let entry =
            self.manifest.entry(ChunkIndex(index)).expect("the range is within the evidence");
        let source = ChunkSource::of_evidence(&self.record, ChunkIndex(index), entry);
        tokio::spawn(
            async move { gateway.fetch_chunk(&key, source, frames).await }.in_current_span(),
        )
    }
}

impl Drop for View {
    fn drop(&mut self) {
        if let Some(fetch) = self.ahead.take() {
            fetch.abort();
        }
    }
}
