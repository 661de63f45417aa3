//! Signed checkpoints, receipts and tiles. The gateway only passes them on: it cannot sign.

use custos_core::{
    Actor, Checkpoint, ErrorKind, EvidenceId, LogIndex, Rejection, RejectionCode, Rule,
};
use custos_ledger::{
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    proofs::{
        GetEndorsements, GetReceipt, GetRelease, GetSignedCheckpoint, ListTileItems,
        PackagePreview, PreviewPackage, Release, SignedCheckpoint,
    },
};
use custos_verify::{
    note::{self, Note},
    tiles::{TILE_WIDTH, Tile},
};

use crate::{Gateway, GatewayError};

/// A checkpoint that a quorum has signed.
#[derive(Debug, Clone)]
pub struct Signed {
    /// What the note says.
    pub checkpoint: Checkpoint,
    /// The signed note.
    pub note: String,
    /// The list of key sets.
    pub key_sets: String,
}

/// A new key set discards the signed checkpoint, so the members are asked to sign this often.
const SIGNING_ATTEMPTS: usize = 3;

fn keys_have_changed() -> GatewayError {
    GatewayError::new(ErrorKind::Unavailable, "the keys of the ledger have just changed; retry")
}

impl Gateway {
    /// Returns a checkpoint with at least `min_size` entries, or with all that exist.
    ///
    /// # Errors
    /// No quorum of the ledger signs it.
    pub async fn signed_checkpoint(&self, min_size: u64) -> Result<Signed, GatewayError> {
        for _ in 0..SIGNING_ATTEMPTS {
            let SignedCheckpoint { note, key_sets } =
                self.read(GetSignedCheckpoint { min_size }).await?;
            let Some(note) = note else { continue };
            let parsed = Note::parse(&note).and_then(|it| note::Checkpoint::of(&it));
            let note::Checkpoint { origin, size, root } = parsed.map_err(GatewayError::internal)?;
            return Ok(Signed { checkpoint: Checkpoint { origin, size, root }, note, key_sets });
        }
        Err(keys_have_changed())
    }

    /// Returns the newest checkpoint that witnesses have cosigned. If there is none, the result can
    /// be one with a time-stamp.
    ///
    /// # Errors
    /// No quorum of the ledger signs.
    pub async fn cosigned_checkpoint(&self) -> Result<Option<String>, GatewayError> {
        let size = self.signed_checkpoint(u64::MAX).await?.checkpoint.size;
        let mut found = self.read(GetEndorsements { entry: LogIndex(0), size }).await?.endorsements;
        Ok(found.pop().map(|it| it.signed_note))
    }

    /// Rejects inventories and disclosures while a ledger member may not know them.
    pub(crate) async fn check_proofs_upgraded(&self) -> Result<(), GatewayError> {
        if self.protocol().await? >= PROTOCOL_2 {
            return Ok(());
        }
        let reason = "has servers that are not upgraded";
        Err(Rejection::new(RejectionCode::InvalidState, Rule::I6, "cluster", reason).into())
    }

    /// Says what a package under a grant would have. Returns `None` until all servers are upgraded.
    ///
    /// # Errors
    /// The grant does not exist, or the reader may not read it.
    pub async fn preview_package(
        &self,
        reader: &Actor,
        grant: &str,
    ) -> Result<Option<PackagePreview>, GatewayError> {
        if self.protocol().await? < PROTOCOL_3 {
            return Ok(None);
        }
        self.read_as(reader, PreviewPackage { grant: grant.to_owned() }).await.map(Some)
    }

    /// Returns the proof of a redacted copy, or `None` for any other ID.
    ///
    /// # Errors
    /// The copy is not released, or the reader has not copied it in that entry.
    pub async fn release_proof(
        &self,
        reader: &Actor,
        query: GetRelease,
    ) -> Result<Option<Release>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(None);
        }
        let found = match query.log_index {
            Some(_) => self.read_as(reader, query).await?,
            // A person without access must fail at the copy, where the custody log records the attempt.
            None => self.read(query).await?,
        };
        Ok(found.release)
    }

    pub(crate) async fn signed_receipt(
        &self,
        reader: &Actor,
        evidence_id: EvidenceId,
    ) -> Result<String, GatewayError> {
        let mut receipt = self.read_as(reader, GetReceipt { evidence_id }).await?;
        for _ in 0..SIGNING_ATTEMPTS {
            if receipt.text.is_some() {
                break;
            }
            let min_size = receipt.read_back.unwrap_or(receipt.seal_index).0 + 1;
            self.read(GetSignedCheckpoint { min_size }).await?;
            receipt = self.read_as(reader, GetReceipt { evidence_id }).await?;
        }
        receipt.text.ok_or_else(keys_have_changed)
    }

    /// Returns the content of a tile, or `None` if the log is shorter.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn tile(&self, tile: Tile) -> Result<Option<Vec<u8>>, GatewayError> {
        let Some(start) = tile.index.checked_mul(TILE_WIDTH) else { return Ok(None) };
        let (level, mut done, mut data) = (tile.level.map(u32::from), 0, Vec::new());
        while done < tile.width {
            let query = ListTileItems { level, from: start + done, count: tile.width - done };
            let items = self.read(query).await?;
            if items.count == 0 {
                return Ok(None);
            }
            done += items.count;
            data.extend(items.data);
        }
        Ok(Some(data))
    }
}
