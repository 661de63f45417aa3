use std::sync::Arc;

use async_trait::async_trait;
use custos_core::{LedgerMemberId, LedgerMemberStatus, RaftVote};
use custos_gateway::LedgerAdmin;
use custos_ledger::Envelope;
use custos_ports::{Ledger, LedgerError, fakes::MemoryLedger};
use custos_remote::BackupParts;
use custos_wire::v1::{BackupHead, BackupLedgerResponse, backup_ledger_response::Message};
use parking_lot::Mutex;

/// A Raft group with one member.
pub(crate) struct RaftGroup {
    pub(crate) ledger: Arc<MemoryLedger>,
    pub(crate) is_silent: Mutex<bool>,
    /// Members to which the leadership was transferred.
    pub(crate) leaders: Mutex<Vec<LedgerMemberId>>,
}

#[async_trait]
impl LedgerAdmin for RaftGroup {
    async fn members(&self) -> Result<Vec<LedgerMemberStatus>, LedgerError> {
        if *self.is_silent.lock() {
            return Err(LedgerError::Unavailable { reason: "connection refused".to_owned() });
        }
        Ok(vec![LedgerMemberStatus {
            id: LedgerMemberId(1),
            name: None,
            endpoint: String::new(),
            vote: RaftVote::Voter,
            state: None,
            unreachable: None,
            report: None,
        }])
    }

    async fn remove_member(&self, envelope: Envelope) -> Result<(), LedgerError> {
        self.ledger.submit(envelope).await.map(drop)
    }

    async fn transfer_leadership(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.leaders.lock().push(id);
        Ok(())
    }

    async fn backup(&self, _known_files: Vec<u8>) -> Result<BackupParts, LedgerError> {
        let message = Some(Message::Head(BackupHead::default()));
        Ok(Box::pin(futures::stream::iter([Ok(BackupLedgerResponse { message })])))
    }
}
