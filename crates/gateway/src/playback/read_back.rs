//! Checks that another gateway has stored the content that it has sealed (ADR 27).

use std::collections::BTreeSet;

use custos_core::{Actor, EvidenceId, Rejection, RejectionCode, Rule, records::GrantScope};
use custos_ledger::{
    Command, GetCheckpoint, GetEvidence, ViewRequest,
    proofs::{ConfirmReadBack, GetReceipt},
};
use sha2::{Digest, Sha256};

use super::content::Content;
use crate::{Gateway, GatewayError};

/// Most chunks that are read back.
const CHUNKS_MAX: u32 = 4;

impl Gateway {
    /// Reads and verifies some chunks, and enters this in the custody log. Does nothing if that was
    /// done before, or the evidence is empty.
    ///
    /// # Errors
    /// The actor is not the uploader, this gateway has received the upload, or a chunk is wrong.
    pub async fn read_back(
        &self,
        actor: &Actor,
        evidence_id: EvidenceId,
    ) -> Result<(), GatewayError> {
        let receipt = self.read_as(actor, GetReceipt { evidence_id }).await?;
        let record = self.read(GetEvidence(evidence_id)).await?;
        if receipt.read_back.is_some() || record.as_ref().is_some_and(|it| it.parts.size == 0) {
            return Ok(());
        }
        // The ledger checks the same, but only after it has recorded a view.
        let gateway = self.inner.options.name.clone();
        if record.is_some_and(|it| (&it.actor.name, it.actor.role) != (&actor.name, actor.role)) {
            let reason = "only the uploader can ask for it";
            return Err(
                Rejection::new(RejectionCode::NotOwner, Rule::R26, "read_back", reason).into()
            );
        }
        if receipt.gateway.is_none_or(|sealer| sealer == gateway) {
            let reason = format!("{gateway} may have received the upload itself; ask another one");
            return Err(
                Rejection::new(RejectionCode::SameGateway, Rule::I8, "gateway", reason).into()
            );
        }

        let (purpose, scope) = (Some("read back after the upload".to_owned()), GrantScope::View);
        let view = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
        let content: Content = self.for_client(actor).open_view(actor, view).await?.content.clone();
        // It has the entry of this view with its salt, so the other gateway cannot foresee its hash.
        let checkpoint = self.read(GetCheckpoint).await?;
        let chunks = choose(&checkpoint.root, content.record().manifest_root().chunks);
        for chunk in &chunks {
            content.check_chunk(*chunk).await?;
        }
        let (log_size, chunks) = (checkpoint.size, chunks.len() as u32);
        let confirmation = ConfirmReadBack { evidence_id, gateway, log_size, chunks };
        self.submit(actor, Command::ConfirmReadBack(confirmation)).await.map(drop)
    }
}

/// Returns distinct chunks out of `count` (`docs/proof.md`).
fn choose(root: &[u8; 32], count: u32) -> BTreeSet<u32> {
    let (mut chosen, mut hash) = (BTreeSet::new(), *root);
    while chosen.len() < count.min(CHUNKS_MAX) as usize {
        hash = Sha256::digest(hash).into();
        let number = u64::from_be_bytes(*hash.first_chunk().expect("a digest has 32 bytes"));
        chosen.insert((number % u64::from(count)) as u32);
    }
    chosen
}
