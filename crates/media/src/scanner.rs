//! Looks at the content while it passes by. Streams state neither their duration nor where their
//! GPS packets are, and reading them back would cost far more.

use crate::{HEAD_BYTES, amr, avi, mpeg_ps, mpeg_ts};

/// The frames of a larger file are not followed, so that a second reading need not fetch all of it.
const FOLLOWED_BYTES_MAX: u64 = 256 << 20;

/// Sees consecutive bytes of a file, from any offset on, and keeps at most 128 KiB. It stops at once
/// unless they are a transport stream, a program stream, AMR, or an AVI that states no length.
#[derive(Default)]
pub struct Scanner {
    seen_bytes: u64,
    /// The first bytes, until they tell the format.
    head: Vec<u8>,
    pub(crate) stream: Option<Stream>,
}

pub(crate) enum Stream {
    Transport(mpeg_ts::scanner::Packets),
    Program(mpeg_ps::Packets),
    Speech(amr::Frames),
    Avi(avi::chunks::Chunks),
}

impl Scanner {
    /// Whether further bytes can change the properties of a file of at least `size` bytes.
    #[must_use]
    pub fn wants_more(&self, size: u64) -> bool {
        match &self.stream {
            Some(Stream::Transport(it)) if it.can_have_positions(self.seen_bytes) => true,
            // Nothing else tells its duration.
            Some(Stream::Avi(_)) => true,
            Some(_) => size <= FOLLOWED_BYTES_MAX,
            None => self.seen_bytes < HEAD_BYTES as u64,
        }
    }

    /// Takes the next bytes.
    pub fn push(&mut self, mut bytes: &[u8]) {
        if !self.wants_more(self.seen_bytes) {
            return;
        }
        if self.stream.is_none() {
            let length = bytes.len().min(HEAD_BYTES - self.head.len());
            self.head.extend_from_slice(&bytes[..length]);
            bytes = &bytes[length..];
            if self.head.len() < HEAD_BYTES {
                return;
            }
            let head = std::mem::take(&mut self.head);
            self.stream = amr::Frames::new(&head)
                .map(Stream::Speech)
                .or_else(|| avi::chunks::Chunks::if_needed(&head).map(Stream::Avi))
                .or_else(|| mpeg_ps::Packets::new(&head).map(Stream::Program))
                .or_else(|| mpeg_ts::scanner::Packets::new(&head).map(Stream::Transport));
            self.forward(&head);
        }
        self.forward(bytes);
    }

    fn forward(&mut self, bytes: &[u8]) {
        match &mut self.stream {
            Some(Stream::Transport(it)) => _ = it.push(bytes),
            Some(Stream::Program(it)) => it.push(self.seen_bytes, bytes),
            Some(Stream::Speech(it)) => it.push(self.seen_bytes, bytes),
            Some(Stream::Avi(it)) => it.push(self.seen_bytes, bytes),
            None => {}
        }
        self.seen_bytes += bytes.len() as u64;
    }

    /// Returns what was found, if all of a file has passed by.
    pub(crate) fn of_whole(&self, size: u64) -> Option<&Stream> {
        self.stream.as_ref().filter(|_| self.seen_bytes == size)
    }
}
