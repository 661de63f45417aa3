//! Signs the statements of all disks of a node. Concurrent ones share a signature (ADR 27).

use custos_ledger::holdings::{NodeKey, NodeSignature};
use parking_lot::Mutex;
use tokio::sync::oneshot;

pub(crate) struct Signer {
    key: NodeKey,
    /// At most one item for each running request.
    waiting: Mutex<Vec<(Vec<u8>, oneshot::Sender<NodeSignature>)>>,
}

impl Signer {
    pub(crate) fn new(seed: &[u8; 32]) -> Self {
        Self { key: NodeKey::new(seed), waiting: Mutex::default() }
    }

    pub(crate) fn public_key(&self) -> [u8; 32] {
        self.key.public()
    }

    pub(crate) async fn sign(&self, statement: Vec<u8>) -> NodeSignature {
        let (sender, signed) = oneshot::channel();
        self.waiting.lock().push((statement, sender));
        tokio::task::yield_now().await;
        let batch = std::mem::take(&mut *self.waiting.lock());
        if !batch.is_empty() {
            let (statements, senders): (Vec<_>, Vec<_>) = batch.into_iter().unzip();
            for (sender, signature) in senders.into_iter().zip(self.key.sign_batch(&statements)) {
                // Its caller can have given up.
                let _ = sender.send(signature);
            }
        }
        signed.await.expect("who takes a statement signs it")
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    #[tokio::test]
    async fn concurrent_statements_share_one_signature() {
        let signer = Signer::new(&[1; 32]);
        let batch = join_all((0..5).map(|it| signer.sign(vec![it]))).await;
        let statements: Vec<_> = (0..5).map(|it| vec![it]).collect();
        assert_eq!(batch, NodeKey::new(&[1; 32]).sign_batch(&statements));
        assert_eq!(signer.sign(vec![5]).await.size, 1);
    }
}
