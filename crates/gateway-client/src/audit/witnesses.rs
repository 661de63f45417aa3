//! Compares the audited log with what a witness has cosigned.

use std::{cell::RefCell, collections::BTreeMap};

use custos_transport::WebClient;
use custos_verify::{
    Invalid,
    merkle::{self, GrowingTree, Hash, Nodes},
    note::{Checkpoint, NOTE_BYTES_MAX, Note, VerifierKey},
    tiles::{TILE_WIDTH, Tile},
};

use super::unreachable;
use crate::ClientError;

/// A checkpoint that a witness has signed.
#[derive(Debug, Clone)]
pub struct Cosigned {
    /// The name of the witness.
    pub witness: String,
    /// What it has seen.
    pub checkpoint: Checkpoint,
}

impl Cosigned {
    /// Gets the checkpoint from the witness at `witness_url`, or else from the log. Call this before
    /// the audit, so that the audited log is not the older one.
    ///
    /// # Errors
    /// There is no checkpoint, this witness has not signed it, or it reports a split log.
    pub async fn fetch(
        key: &VerifierKey,
        witness_url: Option<&str>,
        log_url: &str,
    ) -> Result<Self, ClientError> {
        let url = match witness_url {
            Some(url) => format!("{url}/checkpoint"),
            None => format!("{log_url}/cosigned-checkpoint"),
        };
        let web = WebClient::new(NOTE_BYTES_MAX);
        let bytes = web.get(&url).await.map_err(unreachable)?;
        let text = String::from_utf8_lossy(&bytes);
        let note = Note::parse(&text).map_err(|it| Invalid(format!("{url}: {it}")))?;
        if !note.is_signed_by(key) {
            return Err(Invalid(format!("has not signed the checkpoint at {url}")).into());
        }
        // Witnesses of release 0.1.0 lack this resource.
        if let Some(url) = witness_url
            && web.get(&format!("{url}/split")).await.is_ok_and(|it| it.starts_with(b"split "))
        {
            return Err(Invalid("reports two signed versions of the log".to_owned()).into());
        }
        Ok(Self { witness: key.name.clone(), checkpoint: Checkpoint::of(&note)? })
    }

    /// Checks that the audited log continues this checkpoint.
    ///
    /// # Errors
    /// It does not, or its tiles cannot be read.
    pub async fn compare(&self, log_url: &str, audited: &Checkpoint) -> Result<(), ClientError> {
        let Checkpoint { origin, size, root } = &self.checkpoint;
        let fault = |reason| Err(Invalid(reason).into());
        if *origin != audited.origin {
            return fault(format!("has seen the log {origin}, but this one is {}", audited.origin));
        }
        if *size > audited.size {
            return fault(format!(
                "has seen {size} entries, but the log shows only {}",
                audited.size
            ));
        }
        // The first pass only finds out which hashes the proof has.
        let mut nodes = Subtrees::default();
        let _ = merkle::prove_consistency(&nodes, *size, audited.size);
        let web = WebClient::new(NOTE_BYTES_MAX);
        for (&(level, index), hash) in nodes.0.get_mut() {
            *hash = subtree(&web, log_url, audited.size, level, index).await?;
        }
        let path = merkle::prove_consistency(&nodes, *size, audited.size);
        merkle::verify_consistency(*size, root, audited.size, &audited.root, &path).or_else(|_| {
            fault(format!(
                "has seen another version of the first {size} entries: the log was split or \
                 rewritten, or its tiles are false"
            ))
        })
    }
}

/// Hashes by level and index. It adds those that it is asked for.
#[derive(Default)]
struct Subtrees(RefCell<BTreeMap<(u8, u64), Hash>>);

impl Nodes for Subtrees {
    fn node(&self, level: u8, index: u64) -> Hash {
        *self.0.borrow_mut().entry((level, index)).or_default()
    }
}

/// Computes the hash of a complete subtree from the tile below it.
async fn subtree(
    web: &WebClient,
    url: &str,
    log_size: u64,
    level: u8,
    index: u64,
) -> Result<Hash, ClientError> {
    let (tile_level, height) = (level / 8, level % 8);
    let (first, hashes) = (index << height, log_size >> (tile_level * 8));
    let index = first / TILE_WIDTH;
    let tile =
        Tile { level: Some(tile_level), index, width: TILE_WIDTH.min(hashes - index * TILE_WIDTH) };
    let bytes = web.get(&format!("{url}/{tile}")).await.map_err(unreachable)?;
    let mut tree = GrowingTree::default();
    for hash in bytes.as_chunks().0.iter().skip((first % TILE_WIDTH) as usize).take(1 << height) {
        tree.push(*hash);
    }
    Ok(tree.root())
}
