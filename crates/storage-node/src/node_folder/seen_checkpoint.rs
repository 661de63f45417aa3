//! The file `seen-checkpoint`.

use std::io;
use std::path::Path;

use custos_core::Sha256Hash;
use custos_fsutil::{Readers, read_small, write_atomically};
use custos_verify::merkle;

const HEADER: &str = "custos seen checkpoint, format 1";

/// The newest checkpoint of the custody log that the node has seen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SeenCheckpoint {
    pub(crate) size: u64,
    pub(crate) root: [u8; 32],
    /// The origins that restores had given to the log until then.
    pub(crate) restores: Vec<String>,
}

impl SeenCheckpoint {
    /// Returns `None` if the file is missing or damaged. Blocks the thread.
    pub(crate) fn load(file: &Path) -> io::Result<Option<Self>> {
        let Some(bytes) = read_small(file)? else { return Ok(None) };
        let seen = str::from_utf8(&bytes).ok().and_then(Self::parse);
        if seen.is_none() {
            tracing::warn!(file = %file.display(), "replacing a damaged file");
        }
        Ok(seen)
    }

    /// Durable on return; blocks the thread.
    pub(crate) fn save(&self, file: &Path) -> io::Result<()> {
        write_atomically(file, self.text().as_bytes(), Readers::Everyone)
    }

    fn text(&self) -> String {
        let (size, root, restores) = (self.size, Sha256Hash(self.root), self.restores.join(" "));
        let lines = format!("{HEADER}\n{size}\n{root}\n{restores}\n");
        format!("{lines}{}\n", Sha256Hash(merkle::leaf_hash(lines.as_bytes())))
    }

    fn parse(text: &str) -> Option<Self> {
        let mut lines = text.lines().skip(1);
        let seen = Self {
            size: lines.next()?.parse().ok()?,
            root: lines.next()?.parse::<Sha256Hash>().ok()?.0,
            restores: lines.next()?.split_whitespace().map(str::to_owned).collect(),
        };
        (seen.text() == text).then_some(seen)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flipped_bit_anywhere_is_detected() {
        let seen = SeenCheckpoint { size: 17, root: [0x5a; 32], restores: vec!["a/1/2".into()] };
        let text = seen.text();
        assert!(text.starts_with(&format!("{HEADER}\n17\n{}\na/1/2\n", "5a".repeat(32))));
        assert_eq!(SeenCheckpoint::parse(&text), Some(seen));
        for at in 0..text.len() {
            let mut bytes = text.clone().into_bytes();
            bytes[at] ^= 1;
            assert_eq!(SeenCheckpoint::parse(str::from_utf8(&bytes).expect("ASCII")), None, "{at}");
        }
    }
}
