use custos_core::{ChunkIndex, EvidenceId};

use crate::{
    ChainingValue, ChunkLayout, DataKey, OpenError, Outboard, Sha256Midstate, ShardHeader,
    chunk_cipher::{ChunkCipher, Piece},
    field_reader::FieldReader,
    layout::FRAME_TAG_BYTES,
    shard_header::{SEALED_PROGRESS_BYTES, chunk_offset, frame_offset},
    tree::frame_cv,
};

/// Decrypts and verifies a chunk. The shard header authenticates the outboard, and the outboard
/// authenticates each frame.
pub struct ChunkDecoder {
    cipher: ChunkCipher,
    evidence_id: EvidenceId,
    chunk: ChunkIndex,
    offset: u64,
    layout: ChunkLayout,
    associated_data: Vec<u8>,
    sealed_progress: [u8; SEALED_PROGRESS_BYTES],
}

/// Encrypted part of the shard headers of a chunk. An upload can be resumed after the chunk with
/// it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ChunkProgress {
    pub cv: ChainingValue,
    /// SHA-256 state of the evidence after this chunk; [`Sha256Midstate::ZERO`] if the chunk does
    /// not end at a block boundary.
    pub sha256_after: Sha256Midstate,
}

impl ChunkDecoder {
    /// `header` can be that of any shard of the write attempt. The other methods verify it.
    #[must_use]
    pub fn new(key: &DataKey, header: &ShardHeader) -> Self {
        let ShardHeader { evidence_id, chunk, chunk_size, salt, .. } = *header;
        Self {
            cipher: ChunkCipher::new(key, evidence_id, chunk, chunk_size, salt),
            evidence_id,
            chunk,
            offset: chunk_offset(chunk, chunk_size),
            layout: header.layout(),
            associated_data: header.associated_data(),
            sealed_progress: header.sealed_progress,
        }
    }

    /// Layout of the chunk according to the header.
    #[must_use]
    pub fn layout(&self) -> &ChunkLayout {
        &self.layout
    }

    /// Decrypts the encrypted part of the header, which authenticates all other fields except the
    /// slot.
    ///
    /// # Errors
    /// [`OpenError::Progress`].
    pub fn progress(&self) -> Result<ChunkProgress, OpenError> {
        let mut sealed = self.sealed_progress;
        let plain = self.cipher.open(Piece::Progress, &self.associated_data, &mut sealed).map_err(
            |_| OpenError::Progress { evidence_id: self.evidence_id, chunk: self.chunk },
        )?;
        let mut reader = FieldReader::new(plain);
        Ok(ChunkProgress {
            cv: ChainingValue(reader.array()),
            sha256_after: Sha256Midstate(reader.array()),
        })
    }

    /// Decrypts the bytes of [`ChunkLayout::outboard_range`] in place, and verifies them against
    /// the chaining value from [`progress`](Self::progress).
    ///
    /// # Errors
    /// [`OpenError::Progress`], [`OpenError::Length`], [`OpenError::Outboard`],
    /// [`OpenError::OutboardMismatch`].
    pub fn outboard(&self, sealed_outboard: &mut [u8]) -> Result<Outboard, OpenError> {
        let Self { evidence_id, chunk, .. } = *self;
        let progress = self.progress()?;
        self.check_len("outboard", self.layout.outboard_range().len(), sealed_outboard)?;
        let plain = self
            .cipher
            .open(Piece::Outboard, &[], sealed_outboard)
            .map_err(|_| OpenError::Outboard { evidence_id, chunk })?;
        let outboard = Outboard::from_bytes(plain);
        if outboard.cv() != progress.cv {
            return Err(OpenError::OutboardMismatch { evidence_id, chunk });
        }
        Ok(outboard)
    }

    /// Decrypts the bytes of [`ChunkLayout::frame_range`] in place, verifies the plaintext against
    /// the outboard, and returns it.
    ///
    /// # Errors
    /// [`OpenError::Length`], [`OpenError::Frame`], [`OpenError::FrameMismatch`]. The content of
    /// `sealed` is then undefined.
    ///
    /// # Panics
    /// If the chunk has no such frame, or the outboard belongs to a chunk of another length.
    pub fn frame<'a>(
        &self,
        outboard: &Outboard,
        frame: usize,
        sealed: &'a mut [u8],
    ) -> Result<&'a mut [u8], OpenError> {
        self.check_frame_len(outboard, frame, sealed)?;
        let opened = self.cipher.open(Piece::Frame(frame), &[], sealed);
        let plain = opened.map_err(|_| self.undecryptable(frame))?;
        self.verify(outboard, frame, plain)?;
        Ok(plain)
    }

    /// Like [`frame`](Self::frame), but writes the plaintext to `plain`, which must have its length.
    ///
    /// # Errors
    /// Those of [`frame`](Self::frame). The content of `plain` is then undefined.
    pub fn frame_into(
        &self,
        outboard: &Outboard,
        frame: usize,
        sealed: &[u8],
        plain: &mut [u8],
    ) -> Result<(), OpenError> {
        self.check_frame_len(outboard, frame, sealed)?;
        let opened = self.cipher.open_into(Piece::Frame(frame), sealed, plain);
        opened.map_err(|_| self.undecryptable(frame))?;
        self.verify(outboard, frame, plain)
    }

    fn check_frame_len(
        &self,
        outboard: &Outboard,
        frame: usize,
        sealed: &[u8],
    ) -> Result<(), OpenError> {
        assert_eq!(outboard.leaves().len(), self.layout.frames(), "outboard of another chunk");
        self.check_len("sealed frame", self.layout.frame_plain_len(frame) + FRAME_TAG_BYTES, sealed)
    }

    fn undecryptable(&self, frame: usize) -> OpenError {
        OpenError::Frame { evidence_id: self.evidence_id, chunk: self.chunk, frame }
    }

    fn verify(&self, outboard: &Outboard, frame: usize, plain: &[u8]) -> Result<(), OpenError> {
        let Self { evidence_id, chunk, .. } = *self;
        if frame_cv(plain, frame_offset(self.offset, frame)) != outboard.leaves()[frame] {
            return Err(OpenError::FrameMismatch { evidence_id, chunk, frame });
        }
        Ok(())
    }

    fn check_len(
        &self,
        what: &'static str,
        expected: usize,
        bytes: &[u8],
    ) -> Result<(), OpenError> {
        if bytes.len() == expected {
            return Ok(());
        }
        let Self { evidence_id, chunk, .. } = *self;
        Err(OpenError::Length { evidence_id, chunk, what, expected, found: bytes.len() })
    }
}

impl std::fmt::Debug for ChunkDecoder {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ChunkDecoder")
            .field("evidence_id", &self.evidence_id)
            .field("chunk", &self.chunk)
            .field("layout", &self.layout)
            .finish_non_exhaustive()
    }
}
