use std::{collections::BTreeMap, time::Duration};

use custos_core::{
    LedgerMember, LedgerMemberId, LedgerMemberState, LedgerMemberStatus, RaftVote, Rejection,
    RejectionCode, Rule,
};
use custos_ledger::{Command, Envelope, ListLedgerMembers, check_retire_ledger_member};
use custos_ports::{Ledger, LedgerError, LedgerExt};
use custos_raftstore::RaftStoreHandle;
use custos_remote::BackupParts;
use tokio::time::timeout;
use tracing::info;

use crate::{BackupKeys, backup::BackupSource};

/// Longest wait for the names of the members, which are unavailable without a leader.
const RECORD_DEADLINE: Duration = Duration::from_millis(1500);

/// Administration of the ledger's Raft group. Any member can serve it, and forwards to the leader.
#[derive(Clone)]
pub struct RaftAdmin {
    pub(crate) store: RaftStoreHandle,
    backups: BackupSource,
}

impl RaftAdmin {
    /// Administers the group of `store`.
    #[must_use]
    pub fn new(store: RaftStoreHandle, backup_keys: BackupKeys) -> Self {
        Self { backups: BackupSource::new(store.clone(), backup_keys), store }
    }

    /// Returns the number of members of the Raft group.
    pub(crate) fn size(&self) -> Result<u64, LedgerError> {
        Ok(self.store.peers()?.len() as u64)
    }

    /// Lists the members that are in the Raft group or recorded as admitted. Works without a
    /// leader.
    ///
    /// # Errors
    /// This member is stopped.
    pub async fn members(&self) -> Result<Vec<LedgerMemberStatus>, LedgerError> {
        let recorded = timeout(RECORD_DEADLINE, self.store.read(ListLedgerMembers));
        let (members, recorded) = tokio::join!(self.store.members(), recorded);
        // Without a leader the names are unknown, and the members matter most.
        let recorded = recorded.ok().and_then(Result::ok).unwrap_or_default();
        Ok(merge(members?, recorded))
    }

    /// Removes a member from the Raft group and retires it in the ledger. `envelope` has the
    /// command `RetireLedgerMember`. Repeating the call completes an interrupted removal.
    ///
    /// The group comes first, because only it can tell whether the change would lose the quorum. If
    /// the ledger retired the member first and the group then kept it, the member would count for
    /// the quorum but could not start again. An interrupted removal leaves a member that is out of
    /// the group and still admitted, which only blocks its name and endpoint. The checks of the
    /// ledger run before.
    ///
    /// # Errors
    /// A rejection by the ledger or the group. `Unavailable` and `Unknown` can be retried.
    pub async fn remove(&self, envelope: Envelope) -> Result<(), LedgerError> {
        let Command::RetireLedgerMember { id, reason } = &envelope.command else {
            let reason = "must retire a ledger node";
            return Err(
                Rejection::new(RejectionCode::InvalidValue, Rule::R14, "command", reason).into()
            );
        };
        let id = *id;
        let recorded = self.store.read(ListLedgerMembers).await?;
        check_retire_ledger_member(&recorded, &envelope.actor, id, reason)?;
        self.store.remove_member(id).await?;
        let member: LedgerMember = self.store.submit(envelope).await?.try_into()?;
        info!(%id, name = member.name, "member removed and retired");
        Ok(())
    }

    /// Makes a member the leader. The ledger accepts no commands for about a second.
    ///
    /// # Errors
    /// A rejection if the member is not in the group or has no vote. `Unavailable` and `Unknown`
    /// can be retried.
    pub async fn lead(&self, id: LedgerMemberId) -> Result<(), LedgerError> {
        self.store.lead(id).await
    }

    /// Streams an encrypted copy of the ledger. `known_files` has the hashes of files to leave out.
    ///
    /// # Errors
    /// `Unavailable` if this member is behind or stopped, or already streams too many backups.
    pub async fn backup(&self, known_files: &[u8]) -> Result<BackupParts, LedgerError> {
        self.backups.begin(known_files).await
    }
}

/// Merges the members of the Raft group with those of the ledger. Leaves out retired members that
/// are not in the group any more.
fn merge(members: Vec<LedgerMemberStatus>, recorded: Vec<LedgerMember>) -> Vec<LedgerMemberStatus> {
    let mut all: BTreeMap<_, _> = members.into_iter().map(|member| (member.id, member)).collect();
    for record in recorded {
        if record.state == LedgerMemberState::Admitted {
            all.entry(record.id).or_insert_with(|| LedgerMemberStatus {
                id: record.id,
                name: None,
                endpoint: record.endpoint,
                vote: RaftVote::None,
                state: None,
                unreachable: None,
                report: None,
            });
        }
        if let Some(member) = all.get_mut(&record.id) {
            member.name = Some(record.name);
            member.state = Some(record.state);
        }
    }
    all.into_values().collect()
}

#[cfg(test)]
mod tests {
    use custos_core::Timestamp;

    use super::*;

    fn member(id: u64, vote: RaftVote) -> LedgerMemberStatus {
        LedgerMemberStatus {
            id: LedgerMemberId(id),
            name: None,
            endpoint: format!("https://10.0.0.{id}:7402"),
            vote,
            state: None,
            unreachable: Some("connection refused".to_owned()),
            report: None,
        }
    }

    fn record(id: u64, state: LedgerMemberState) -> LedgerMember {
        LedgerMember {
            id: LedgerMemberId(id),
            name: format!("ledger-{id}"),
            endpoint: format!("https://10.0.0.{id}:7402"),
            token: [0; 16],
            state,
            admitted_at: Timestamp::from_millis(0),
        }
    }

    #[test]
    fn members_of_group_or_ledger_are_listed_and_removed_ones_are_not() {
        use LedgerMemberState::{Admitted, Retired};
        use RaftVote::{Learner, Voter};
        let recorded = [(1, Admitted), (2, Retired), (3, Retired), (5, Admitted)];
        let recorded = recorded.map(|(id, state)| record(id, state)).to_vec();
        let members = [(1, Voter), (3, Voter), (4, Learner)];
        let members = members.map(|(id, vote)| member(id, vote)).to_vec();
        let all = merge(members, recorded);
        let shown: Vec<_> =
            all.iter().map(|it| (it.id.0, it.name.as_deref(), it.vote, it.state)).collect();
        let expected = [
            (1, Some("ledger-1"), Voter, Some(Admitted)),
            // Interrupted removals.
            (3, Some("ledger-3"), Voter, Some(Retired)),
            (4, None, Learner, None),
            (5, Some("ledger-5"), RaftVote::None, Some(Admitted)),
        ];
        assert_eq!(shown, expected);
        assert_eq!(all[0].unreachable.as_deref(), Some("connection refused"));
        assert_eq!((all[3].endpoint.as_str(), &all[3].report), ("https://10.0.0.5:7402", &None));
    }
}
