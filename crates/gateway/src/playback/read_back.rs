//! Checks that another gateway has stored the content that it has sealed (ADR 27).

use std::collections::BTreeSet;

use custos_core::{
    Actor, ErrorKind, EvidenceId, Rejection, RejectionCode, Rule, records::GrantScope,
};
use custos_ledger::{
    Command, GetCheckpoint, GetEvidence, ViewRequest,
    proofs::{ConfirmReadBack, GetReceipt, check_reader},
};
use sha2::{Digest, Sha256};
use tracing::error;

use crate::{Gateway, GatewayError};

/// Most chunks that are read back.
const CHUNKS_MAX: u32 = 4;

impl Gateway {
    /// Reads and verifies some chunks, and enters the result in the custody log. It does not rely on
    /// an earlier confirmation. Empty evidence has nothing to read.
    ///
    /// # Errors
    /// The actor is not the uploader, this gateway has taken part in the upload, or a chunk is wrong.
    pub async fn read_back(
        &self,
        actor: &Actor,
        evidence_id: EvidenceId,
    ) -> Result<(), GatewayError> {
        let receipt = self.read_as(actor, GetReceipt { evidence_id }).await?;
        let record = self.read(GetEvidence(evidence_id)).await?;
        if record.as_ref().is_some_and(|it| it.parts.size == 0) {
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
        check_reader(&receipt.writers, &gateway)?;

        let (purpose, scope) =
            (Some(custos_wire::statement::READ_BACK.to_owned()), GrantScope::View);
        let view = ViewRequest { evidence_id, start: 0, end: None, purpose, scope, grant: None };
        let opened =
            self.for_client(actor).open_view(actor, view).await.map(|it| it.content.clone());
        // It has the entry of this view with its salt, so the other gateway cannot foresee its hash.
        let checkpoint = self.read(GetCheckpoint).await?;
        let checked = async {
            let content = opened?;
            let chunks = choose(&checkpoint.root, content.record().manifest_root().chunks);
            for chunk in &chunks {
                content.check_chunk(*chunk).await?;
            }
            Ok::<_, GatewayError>(chunks.len() as u32)
        };
        let (chunks, result) = match checked.await {
            Ok(chunks) => (chunks, Ok(())),
            Err(failure) if failure.kind() == ErrorKind::Integrity => {
                error!(evidence = %evidence_id, writers = ?receipt.writers, %failure, "read-back failed");
                (0, Err(failure))
            }
            Err(failure) => return Err(failure),
        };
        let confirmation =
            ConfirmReadBack { evidence_id, gateway, log_size: checkpoint.size, chunks };
        result.and(self.submit(actor, Command::ConfirmReadBack(confirmation)).await.map(drop))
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
