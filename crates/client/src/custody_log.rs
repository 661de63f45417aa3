use custos_gateway_client as inner;
use custos_verify::{key_set::KeySet, report::Item};

use crate::{
    Client, ClientConfig, ClientError, Pages,
    bridge::from_inner,
    core::{Blake3Hash, Checkpoint, CustodyEntry, EvidenceId, InclusionProof, LogIndex},
    wire::{ProtoField, v1},
};

/// A checkpoint that a quorum of the last of its key sets has signed. Only a key file from another
/// source shows that these are the right keys.
#[derive(Debug, Clone)]
pub struct SignedCheckpoint {
    /// What the note says.
    pub checkpoint: custos_verify::note::Checkpoint,
    /// The signed note.
    pub note: String,
    /// The list of key sets.
    pub key_sets: String,
    /// The last of them.
    pub keys: KeySet,
}

impl Client {
    /// Returns a signed checkpoint with all entries so far.
    ///
    /// # Errors
    /// The signatures do not verify, or the ledger cannot sign.
    pub async fn signed_checkpoint(&self) -> Result<SignedCheckpoint, ClientError> {
        let inner::SignedCheckpoint { checkpoint, note, key_sets, keys, .. } =
            self.0.signed_checkpoint().await?;
        Ok(SignedCheckpoint { checkpoint, note, key_sets, keys })
    }

    /// Returns the signed receipt of sealed or destroyed evidence, and what it says. `known` is the
    /// one from the upload, if there is one. It is verified only against its own keys.
    ///
    /// # Errors
    /// It does not verify, is for other evidence, or the ledger cannot sign.
    pub async fn receipt(
        &self,
        evidence: EvidenceId,
        known: Option<String>,
    ) -> Result<(String, Item), ClientError> {
        Ok(self.0.receipt(evidence, known).await?)
    }

    /// Lets a gateway that has not received the upload read it back, and returns the receipt as
    /// [`receipt`](Self::receipt) does. Tries several connections, because a load balancer can lead
    /// to any gateway. The ledger permits it only if the evidence has the hash `blake3`.
    ///
    /// # Errors
    /// The chunks are wrong, or no other gateway is at that address.
    pub async fn read_back(
        config: &ClientConfig,
        evidence: EvidenceId,
        blake3: Blake3Hash,
    ) -> Result<(String, Item), ClientError> {
        Ok(inner::Client::read_back(&config.to_inner(), evidence, blake3).await?)
    }

    /// Returns size and root hash of the custody log.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn checkpoint(&self) -> Result<Checkpoint, ClientError> {
        from_inner(&self.0.checkpoint().await?)
    }

    /// Lists entries of the custody log, as the filters of the request select them.
    pub fn custody_entries(&self, request: v1::ListEntriesRequest) -> Pages<'_, CustodyEntry> {
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.entries)?, response.next_page_token)),
        )
    }

    /// Returns the proof that an entry is in the custody log, after verifying it.
    ///
    /// # Errors
    /// `NotFound`, a proof that does not verify, or a server that does not respond.
    pub async fn inclusion_proof(&self, index: LogIndex) -> Result<InclusionProof, ClientError> {
        let proof = self.0.inclusion_proof(index).await?;
        let checkpoint = from_inner(&proof.checkpoint)?;
        Ok(InclusionProof { index, leaf: proof.leaf, path: proof.path, checkpoint })
    }
}
