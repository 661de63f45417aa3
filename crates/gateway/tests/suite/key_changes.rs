//! A new key set discards the signed checkpoint, also one that was just signed for a caller.

use std::sync::{
    Arc,
    atomic::{AtomicU8, Ordering},
};

use async_trait::async_trait;
use custos_core::{Actor, ErrorKind};
use custos_ledger::{
    Command, Envelope, Outcome, Query, QueryResponse,
    proofs::{ProofQuery, Publication},
};
use custos_ports::{Ledger, LedgerError, fakes::MemoryLedger};
use custos_verify::note::Checkpoint;

use crate::{
    exchange::{MEMBER, key_set, member_key},
    rig::{Rig, options},
};

/// Signs when it is asked, as a member does. The first caller finds only a new key set.
struct Overtaken(Arc<MemoryLedger>, AtomicU8);

#[async_trait]
impl Ledger for Overtaken {
    async fn submit(&self, envelope: Envelope) -> Result<Outcome, LedgerError> {
        self.0.submit(envelope).await
    }

    async fn query(&self, query: Query) -> Result<QueryResponse, LedgerError> {
        if let Query::Proof(ProofQuery::GetSignedCheckpoint(_)) = query
            && let QueryResponse::Checkpoint(log) = self.0.query(Query::Checkpoint).await?
        {
            let sign = |text: String| format!("{text}\n{}", member_key().sign(MEMBER, &text));
            let checkpoint = Checkpoint { origin: log.origin, size: log.size, root: log.root };
            let number = self.1.fetch_add(1, Ordering::Relaxed);
            let command = Command::Publish(match number {
                0 => Publication::KeySet(sign(key_set().to_string())),
                _ => Publication::Checkpoint(sign(checkpoint.to_string())),
            });
            let (request_id, actor) = ([100 + number; 16], Actor::system());
            self.submit(Envelope {
                signature: None,
                request_id,
                actor,
                entry_salt: [0; 16],
                command,
            })
            .await?;
        }
        self.0.query(query).await
    }
}

#[tokio::test]
async fn a_checkpoint_is_signed_again_if_the_keys_change_but_not_for_ever() {
    let profile = "2+1".parse().expect("a profile");
    let rig = Rig::with_ledger(3, 3, options(profile), |it| Arc::new(Overtaken(it, 0.into())));
    let signed = rig.gateway.signed_checkpoint(u64::MAX).await.expect("signed again");
    assert!(signed.note.contains(MEMBER), "{}", signed.note);

    let never_signed = Rig::new(profile).gateway.signed_checkpoint(u64::MAX).await;
    assert_eq!(never_signed.expect_err("nobody signs").kind(), ErrorKind::Unavailable);
}
