use std::{borrow::Cow, ops::Range};

use bytes::Bytes;
use custos_codec::{ChunkDecoder, DataKey, OpenError, Outboard, ShardHeader};
use custos_core::Blake3Hash;

use super::ChunkSource;
use crate::{Gateway, GatewayError, buffers::Reservation};

/// Encrypted parts of a chunk, in the buffers in which they were read.
#[derive(Default)]
pub(super) struct SealedBytes {
    /// With their offsets in the concatenated data shards, in that order.
    parts: Vec<(usize, Bytes)>,
    /// Whether this is the whole chunk, computed from shards that match the manifest.
    is_rebuilt: bool,
    _reservation: Option<Reservation>,
}

impl SealedBytes {
    pub(super) fn direct(mut parts: Vec<(usize, Bytes)>, reservation: Reservation) -> Self {
        parts.sort_unstable_by_key(|(start, _)| *start);
        Self { parts, is_rebuilt: false, _reservation: Some(reservation) }
    }

    pub(super) fn rebuilt(chunk: Vec<u8>, reservation: Reservation) -> Self {
        Self { parts: vec![(0, chunk.into())], is_rebuilt: true, _reservation: Some(reservation) }
    }

    /// Copies only if the range is in several parts. Bytes that were not read are left out.
    fn get(&self, range: Range<usize>) -> Cow<'_, [u8]> {
        let mut overlaps = self.parts.iter().filter_map(|(start, bytes)| {
            let within = |at: usize| at.saturating_sub(*start).min(bytes.len());
            Some(&bytes[within(range.start)..within(range.end)]).filter(|it| !it.is_empty())
        });
        match overlaps.next() {
            Some(all) if all.len() == range.len() => all.into(),
            first => first.into_iter().chain(overlaps).collect::<Vec<_>>().concat().into(),
        }
    }
}

/// Encrypted frames of a chunk, and its verified outboard. Each frame is decrypted and verified
/// when it is needed, directly into its destination.
pub(crate) struct OpenedChunk {
    gateway: Gateway,
    source: ChunkSource,
    decoder: ChunkDecoder,
    pub(super) outboard: Outboard,
    sealed: SealedBytes,
}

impl OpenedChunk {
    pub(super) fn new(
        gateway: &Gateway,
        key: &DataKey,
        source: ChunkSource,
        (header, sealed): (ShardHeader, SealedBytes),
    ) -> Result<Self, OpenError> {
        let decoder = ChunkDecoder::new(key, &header);
        let outboard = decoder.outboard(sealed.get(source.layout().outboard_range()).to_mut())?;
        Ok(Self { gateway: gateway.clone(), source, decoder, outboard, sealed })
    }

    /// Returns a copy of the encrypted outboard.
    pub(super) fn sealed_outboard(&self) -> Bytes {
        self.sealed.get(self.source.layout().outboard_range()).into_owned().into()
    }

    /// Returns whether all frames are available, not only the requested ones.
    pub(super) fn is_whole(&self) -> bool {
        self.sealed.is_rebuilt
    }

    pub(super) fn frame_len(&self, frame: usize) -> usize {
        self.decoder.layout().frame_plain_len(frame)
    }

    /// Writes the plaintext of a requested frame. If the frame does not verify, the chunk is read
    /// from other shards. After an error, `out` must not be used.
    pub(super) async fn frame_into(
        &mut self,
        frame: usize,
        out: &mut [u8],
    ) -> Result<(), GatewayError> {
        loop {
            let sealed = self.sealed.get(self.decoder.layout().frame_range(frame));
            let Err(error) = self.decoder.frame_into(&self.outboard, frame, &sealed, out) else {
                return Ok(());
            };
            if self.sealed.is_rebuilt {
                return Err(self.source.damaged(error));
            }
            // The read of the other shards may need this memory.
            self.sealed = SealedBytes::default();
            self.sealed = self.gateway.fetch_rebuilt(self.source, error.into()).await?.1;
        }
    }

    /// Returns the plaintext of a requested frame.
    pub(crate) async fn frame(&mut self, frame: usize) -> Result<Vec<u8>, GatewayError> {
        let mut plain = vec![0; self.frame_len(frame)];
        self.frame_into(frame, &mut plain).await?;
        Ok(plain)
    }

    /// Returns the BLAKE3 hash of the evidence if this is its only chunk.
    pub(crate) async fn hash_if_only(&mut self) -> Result<Blake3Hash, GatewayError> {
        let is_one_frame = self.decoder.layout().frames() == 1;
        let first = if is_one_frame { self.frame(0).await? } else { Vec::new() };
        Ok(self.outboard.hash_if_only(&first))
    }
}
