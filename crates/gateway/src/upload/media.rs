//! Reads what a media file says about itself. The few frames that the parser asks for are read back
//! from the shards, which also works for a resumed upload.

use std::collections::BTreeMap;

use custos_core::{ChunkIndex, media::FileProperties, units::FRAME_BYTES};
use custos_ledger::maintenance::PROTOCOL_2;
use custos_media::Scanner;

use super::Upload;
use crate::{
    Gateway, GatewayError,
    parser::{PARSER_BYTES, Parser},
    playback::ChunkSource,
};

/// The frames that parsers need most often, as far as this connection has received them.
#[derive(Default)]
pub(super) struct Inspector {
    first: Vec<u8>,
    /// The bytes after the last full frame.
    last: Vec<u8>,
    scanner: Scanner,
    /// The result, if the ledger understands it.
    pub(super) properties: Option<FileProperties>,
}

impl Inspector {
    // A profile must be able to tell this work from that of the caller.
    #[inline(never)]
    pub(super) fn push(&mut self, offset: u64, data: &[u8]) {
        self.scanner.push(data);
        if offset < FRAME_BYTES as u64 {
            self.first.extend_from_slice(&data[..data.len().min(FRAME_BYTES - self.first.len())]);
        }
        let last_len = (self.last.len() + data.len()) % FRAME_BYTES;
        if last_len <= data.len() {
            self.last.clear();
        }
        self.last.extend_from_slice(&data[data.len().saturating_sub(last_len)..]);
    }
}

impl Upload {
    /// Parses the received content, all of which must be durable.
    ///
    /// # Errors
    /// A frame cannot be read back. The client can resume the upload. No content causes an error.
    pub(super) async fn read_media(&mut self) -> Result<Option<FileProperties>, GatewayError> {
        let properties = self.inspect().await?.filter(FileProperties::is_valid);
        let media = properties.as_ref().and_then(FileProperties::summary);
        if properties.is_some() && self.gateway.protocol().await? >= PROTOCOL_2 {
            self.inspector.properties = properties;
        }
        Ok(media)
    }

    async fn inspect(&mut self) -> Result<Option<FileProperties>, GatewayError> {
        let size = self.received;
        let Inspector { mut first, last, scanner, .. } = std::mem::take(&mut self.inspector);
        if first.is_empty() && size > 0 {
            first = self.read_frame(0).await?;
        }
        let claims_recording = self.session.descriptor.kind.is_audio_visual();
        let mut kept = BTreeMap::from([(size / FRAME_BYTES as u64, last), (0, first)]);
        // A short recording needs no other frames, and parsing it costs less than waking a thread.
        let mut needs_more = false;
        let info = custos_media::inspect(size, &scanner, &mut |number| {
            needs_more = !kept.contains_key(&number);
            kept.get(&number).cloned()
        });
        let other = (claims_recording && info.is_none())
            .then(|| custos_media::other_content(size, &kept[&0]))
            .flatten();
        if !needs_more {
            return Ok(info.or(other));
        }
        let memory = self.gateway.parser_memory.reserve(PARSER_BYTES).await?;
        let mut parser = Parser::spawn(memory, move |read| {
            custos_media::inspect(size, &scanner, &mut |number| {
                kept.remove(&number).or_else(|| read(number))
            })
        });
        while let Some((number, reply)) = parser.next_request().await {
            if number < size.div_ceil(FRAME_BYTES as u64) {
                // The parser waits for the reply.
                let _ = reply.send(self.read_frame(number).await?);
            }
        }
        Ok(parser.result().await.flatten().or(other))
    }

    async fn read_frame(&self, number: u64) -> Result<Vec<u8>, GatewayError> {
        let chunk_size = self.session.chunk_size;
        let number = usize::try_from(number).expect("evidence has at most 1 TiB");
        let (chunk, frame) = (number / chunk_size.frames(), number % chunk_size.frames());
        let index = u32::try_from(chunk).expect("evidence has at most 1 TiB");
        let source = ChunkSource {
            plain_len: chunk_size.chunk_len(index, self.received),
            ..ChunkSource::of_upload(&self.session, ChunkIndex(index), self.manifest[chunk].0)
        };
        let gateway = Gateway {
            playback_buffers: self.gateway.media_buffers.clone(),
            ..self.gateway.clone()
        };
        gateway.fetch_chunk(&self.key, source, frame..frame + 1).await?.frame(frame).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_outer_frames_do_not_depend_on_the_size_of_messages() {
        let content: Vec<u8> = (0..251).cycle().take(3 * FRAME_BYTES + 500).collect();
        for len in [7, 4096, FRAME_BYTES, FRAME_BYTES + 1, content.len()] {
            let mut frames = Inspector::default();
            content
                .chunks(len)
                .zip((0..).step_by(len))
                .for_each(|(data, offset)| frames.push(offset, data));
            assert!(
                frames.first == content[..FRAME_BYTES] && frames.last == content[3 * FRAME_BYTES..],
                "{len}"
            );
        }
    }
}
