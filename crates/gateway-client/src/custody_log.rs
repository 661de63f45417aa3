use custos_core::{
    Blake3Hash, Checkpoint, CustodyEntry, EvidenceId, InclusionProof, LogIndex, RejectionCode,
};
use custos_verify::{
    key_set::{self, KeySet, Trust},
    merkle, receipt,
    report::Item,
};
use custos_wire::{FieldError, ProtoField, statement, v1};

use crate::{Client, ClientConfig, ClientError, pages::Pages};

/// With two gateways, all of them lead to the same one once in a million times.
const READ_BACK_CONNECTIONS_MAX: usize = 20;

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

fn last_key_set(text: &str) -> Result<KeySet, ClientError> {
    let (_, list) = key_set::split_at_first(text);
    Ok(key_set::parse_list(list)?.pop().expect("a list is not empty").0)
}

impl ClientError {
    /// Returns whether the request needs a newer server, or the end of an upgrade.
    #[must_use]
    pub fn needs_upgrade(&self) -> bool {
        let Self::Server(error) = self else { return false };
        error.is_unimplemented
            || (error.rule, self.field()) == (Some(custos_core::Rule::I6), Some("cluster"))
    }
}

impl Client {
    /// Returns a signed checkpoint with all entries so far.
    ///
    /// # Errors
    /// The signatures do not verify, or the ledger cannot sign.
    pub async fn signed_checkpoint(&self) -> Result<SignedCheckpoint, ClientError> {
        let v1::GetCheckpointResponse { signed_note: note, key_sets, .. } =
            self.call(v1::GetCheckpointRequest {}).await?;
        let keys = last_key_set(&format!("{note}{key_sets}"))?;
        let (checkpoint, _) = Trust::new(keys.clone()).accept(&note)?;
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
        let evidence = evidence.to_string();
        let request = v1::GetReceiptRequest { evidence: evidence.clone(), read_back: false };
        let text = match known {
            Some(text) => text,
            None => self.call(request).await?.signed_receipt,
        };
        let item = receipt::verify(text.as_bytes(), &last_key_set(&text)?)?.items.pop();
        let item = item.filter(|it| it.evidence_id == evidence);
        Ok((text, item.ok_or_else(|| ClientError::protocol("the receipt is for other evidence"))?))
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
        let request = v1::GetReceiptRequest { evidence: evidence.to_string(), read_back: true };
        let statement = statement::read_back(evidence, blake3);
        let mut attempts = 1..READ_BACK_CONNECTIONS_MAX;
        let mut config = config.clone();
        loop {
            // The first gateway of a list has usually received the upload.
            config = config.rotated(1);
            let client = Self::connect(&config)?;
            match client.call_signed(request.clone(), &statement).await {
                Err(ClientError::Server(error))
                    if error.code == Some(RejectionCode::SameGateway)
                        && attempts.next().is_some() => {}
                response => return client.receipt(evidence, Some(response?.signed_receipt)).await,
            }
        }
    }

    /// Returns size and root hash of the custody log.
    ///
    /// # Errors
    /// A server that does not respond.
    pub async fn checkpoint(&self) -> Result<Checkpoint, ClientError> {
        parse_checkpoint(self.call(v1::GetCheckpointRequest {}).await?.checkpoint)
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
        let response = self.call(v1::GetInclusionProofRequest { index: index.0 }).await?;
        let proof = InclusionProof {
            index,
            leaf: response.leaf,
            path: ProtoField::from_proto(response.path)?,
            checkpoint: parse_checkpoint(response.checkpoint)?,
        };
        let Checkpoint { size, root, .. } = &proof.checkpoint;
        merkle::verify_inclusion(&proof.leaf, index.0, *size, &proof.path, root).map_err(
            |error| {
                ClientError::Protocol(format!(
                    "the proof of entry {index} does not verify: {error}"
                ))
            },
        )?;
        Ok(proof)
    }
}

fn parse_checkpoint(checkpoint: Option<v1::Checkpoint>) -> Result<Checkpoint, ClientError> {
    let checkpoint = checkpoint.ok_or_else(FieldError::required);
    let checkpoint = checkpoint.and_then(Checkpoint::from_proto);
    Ok(checkpoint.map_err(|error| error.in_field("checkpoint"))?)
}
