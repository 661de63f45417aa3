//! The content of evidence after a recorded view has released its key.

use std::{ops::Range, sync::Arc};

use custos_codec::{
    ChainingValue, DataKey, EvidenceManifest, OpenError, RangeProver, evidence_hash, frame_cv,
    subtree_cv, write_partial_frame,
};
use custos_core::{
    ChunkIndex, EvidenceRecord, LogIndex, ShardSlot, ViewSession, units::FRAME_BYTES,
};

use super::{ChunkSource, opened_chunk::OpenedChunk, shared_reads::Viewer};
use crate::{Gateway, GatewayError};

pub(super) const FRAME: u64 = FRAME_BYTES as u64;

/// Reads and verifies any part of the evidence. Clones share their state.
#[derive(Clone)]
pub(crate) struct Content {
    pub(super) gateway: Gateway,
    opened: Arc<Opened>,
}

struct Opened {
    record: EvidenceRecord,
    log_index: LogIndex,
    key: DataKey,
    manifest: Arc<EvidenceManifest>,
    /// Chaining value of each chunk from the manifest; empty for a single chunk.
    chunk_cvs: Vec<ChainingValue>,
    _viewer: Viewer,
}

/// Frames of one chunk.
#[derive(Clone)]
pub(super) struct ChunkPart {
    index: u32,
    /// First frame of the chunk, counted from the start of the evidence.
    pub(super) first: u64,
    /// Counted from the start of the chunk.
    pub(super) frames: Range<usize>,
}

impl ChunkPart {
    /// Returns the frame after this part, counted from the start of the evidence.
    pub(super) fn end(&self) -> u64 {
        self.first + self.frames.end as u64
    }

    /// Removes up to `count` frames from the start, and returns them.
    pub(super) fn take_first(&mut self, count: usize) -> Self {
        let frames = self.frames.start..self.frames.end.min(self.frames.start + count);
        self.frames.start = frames.end;
        Self { frames, ..*self }
    }
}

/// Returns the frames that have the bytes of a range.
pub(super) fn frames_of(range: &Range<u64>) -> Range<u64> {
    if range.is_empty() { 0..0 } else { range.start / FRAME..range.end.div_ceil(FRAME) }
}

impl Content {
    /// # Errors
    /// If the key or the manifest does not verify.
    pub(crate) async fn open(gateway: Gateway, view: ViewSession) -> Result<Self, GatewayError> {
        let ViewSession { log_index, record, wrapped_key, .. } = view;
        let key = gateway.inner.deps.key_ring.unwrap(&wrapped_key, record.evidence_id)?;
        let viewer = gateway.inner.shared_reads.join(record.evidence_id);
        let fetch = || manifest(&gateway, &record);
        let manifest = viewer.manifest.get_or_try_init(fetch).await?.clone();
        let chunk_cvs = chunk_cvs(&key, &record, &manifest)?;
        let opened = Opened { record, log_index, key, manifest, chunk_cvs, _viewer: viewer };
        Ok(Self { gateway, opened: Arc::new(opened) })
    }

    pub(crate) fn record(&self) -> &EvidenceRecord {
        &self.opened.record
    }

    pub(super) fn log_index(&self) -> LogIndex {
        self.opened.log_index
    }

    /// Returns the first of `frames`, up to the end of their chunk.
    pub(super) fn first_part(&self, frames: Range<u64>) -> Option<ChunkPart> {
        let per_chunk = self.record().chunk_size.frames() as u64;
        let first = frames.start / per_chunk * per_chunk;
        let within = |frame: u64| usize::try_from(frame - first).expect("a chunk is small");
        (!frames.is_empty()).then(|| ChunkPart {
            index: u32::try_from(first / per_chunk).expect("evidence has at most 1 TiB"),
            first,
            frames: within(frames.start)..within(frames.end.min(first + per_chunk)),
        })
    }

    /// Reads frames, and verifies their outboard against the sealed hash.
    pub(super) async fn fetch(&self, part: ChunkPart) -> Result<OpenedChunk, GatewayError> {
        let Opened { record, key, manifest, chunk_cvs, .. } = &*self.opened;
        let (evidence_id, chunk) = (record.evidence_id, ChunkIndex(part.index));
        let entry = manifest.entry(chunk).expect("the range is within the evidence");
        let source = ChunkSource::of_evidence(record, chunk, entry);
        let mut opened = self.gateway.fetch_chunk(key, source, part.frames).await?;
        let matches = match chunk_cvs.get(part.index as usize) {
            Some(cv) => opened.outboard.cv() == *cv,
            None => opened.hash_if_only().await? == record.parts.blake3,
        };
        if !matches {
            let reason = OpenError::WrongChunk { evidence_id, chunk };
            return Err(GatewayError::damaged(evidence_id, chunk, reason));
        }
        Ok(opened)
    }

    /// Returns the prover of a range, given its first chunk.
    pub(super) fn prover(&self, range: Range<u64>, first: &OpenedChunk) -> RangeProver {
        let Opened { record, chunk_cvs, .. } = &*self.opened;
        let only = [first.outboard.cv()];
        let cvs = if chunk_cvs.is_empty() { &only } else { chunk_cvs.as_slice() };
        RangeProver::new(record.parts.size, record.chunk_size, cvs, range)
    }

    /// Appends the bytes of a range. The copy frees the buffer of the chunk, for which others wait.
    pub(crate) async fn read(
        &self,
        range: Range<u64>,
        out: &mut Vec<u8>,
    ) -> Result<(), GatewayError> {
        self.each_frame(&range, |_, offset, frame| {
            let within = |at: u64| at.saturating_sub(offset).min(frame.len() as u64) as usize;
            out.extend_from_slice(&frame[within(range.start)..within(range.end)]);
        })
        .await
    }

    /// Appends a range with its proof (`docs/formats/codec.md`, "Range proof over HTTP").
    pub(super) async fn prove(
        &self,
        range: Range<u64>,
        out: &mut Vec<u8>,
    ) -> Result<(), GatewayError> {
        let mut prover = None;
        self.each_frame(&range, |chunk, offset, frame| {
            let prover = prover.get_or_insert_with(|| self.prover(range.clone(), chunk));
            out.extend(prover.parents_before(offset / FRAME, chunk.outboard.leaves()));
            write_partial_frame(frame, offset, &range, out);
        })
        .await
    }

    /// Verifies every frame of a chunk, and that its parity shards belong to its data.
    pub(super) async fn check_chunk(&self, index: u32) -> Result<(), GatewayError> {
        let Opened { record, manifest, .. } = &*self.opened;
        let (chunk, bytes) = (ChunkIndex(index), record.chunk_size.bytes() as u64);
        let start = u64::from(index) * bytes;
        self.each_frame(&(start..record.parts.size.min(start + bytes)), |_, _, _| {}).await?;
        let entry = manifest.entry(chunk).expect("the chunk is within the evidence");
        let slots: Vec<_> = (0..).map(ShardSlot).take(record.profile.total()).collect();
        self.gateway.recode(ChunkSource::of_evidence(record, chunk, entry), &slots).await.map(drop)
    }

    /// Returns the chaining value of a subtree of the hash tree, other than the whole.
    pub(super) async fn subtree(&self, range: Range<u64>) -> Result<ChainingValue, GatewayError> {
        let Opened { record, chunk_cvs, .. } = &*self.opened;
        let bytes = record.chunk_size.bytes() as u64;
        if range.start.is_multiple_of(bytes)
            && range.end >= record.parts.size.min(range.start + bytes)
        {
            let chunks = (range.start / bytes) as usize..range.end.div_ceil(bytes) as usize;
            return Ok(subtree_cv(&chunk_cvs[chunks]));
        }
        let mut cvs = Vec::new();
        self.each_frame(&range, |_, offset, frame| {
            let (start, end) = (range.start.max(offset), range.end.min(offset + FRAME));
            cvs.push(frame_cv(&frame[(start - offset) as usize..(end - offset) as usize], start));
        })
        .await?;
        Ok(subtree_cv(&cvs))
    }

    async fn each_frame(
        &self,
        range: &Range<u64>,
        mut visit: impl FnMut(&OpenedChunk, u64, &[u8]),
    ) -> Result<(), GatewayError> {
        let (mut frames, mut plain) = (frames_of(range), Vec::new());
        while let Some(part) = self.first_part(frames.clone()) {
            let mut chunk = self.fetch(part.clone()).await?;
            for frame in part.frames.clone() {
                plain.resize(chunk.frame_len(frame), 0);
                chunk.frame_into(frame, &mut plain).await?;
                visit(&chunk, (part.first + frame as u64) * FRAME, &plain);
            }
            frames.start = part.end();
        }
        Ok(())
    }
}

async fn manifest(
    gateway: &Gateway,
    record: &EvidenceRecord,
) -> Result<Arc<EvidenceManifest>, GatewayError> {
    let (recent, root) = (&gateway.inner.shared_reads.manifests, record.manifest_root());
    let key = (record.evidence_id, root.digest);
    if let Some(manifest) = recent.get(key) {
        return Ok(manifest);
    }
    let manifest = Arc::new(gateway.fetch_manifest(record).await?);
    if root.is_stored() {
        recent.add(key, EvidenceManifest::stored_len(root), manifest.clone());
    }
    Ok(manifest)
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
