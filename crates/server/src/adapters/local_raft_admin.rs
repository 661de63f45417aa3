use async_trait::async_trait;
use custos_core::{LedgerMemberId, LedgerMemberStatus};
use custos_gateway::LedgerAdmin;
use custos_ledger::Envelope;
use custos_ledger_node::RaftAdmin;
use custos_ports::LedgerError;
use custos_remote::BackupParts;

/// Administers the ledger's Raft group through the member in this process.
pub(crate) struct LocalRaftAdmin(pub(crate) RaftAdmin);

#[async_trait]
impl LedgerAdmin for LocalRaftAdmin {
    async fn members(&self) -> Result<Vec<LedgerMemberStatus>, LedgerError> {
        self.0.members().await
    }

    async fn remove_member(&self, order: Envelope) -> Result<(), LedgerError> {
        self.0.remove(order).await
    }

    async fn transfer_leadership(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.0.lead(id).await
    }

    async fn backup(&self, known_files: Vec<u8>) -> Result<BackupParts, LedgerError> {
        self.0.backup(&known_files).await
    }
}
