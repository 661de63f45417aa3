//! Selects the key of a new backup: the newest one that any member has (ADR 35).

use std::{sync::Arc, time::Duration};

use custos_ports::LedgerError;
use custos_raftstore::RaftStoreHandle;
use futures::future::join_all;
use tokio::task::spawn_blocking;
use zeroize::Zeroizing;

use crate::{BackupKey, Group};

/// Longest wait for another member. One that is down must not prevent backups.
const MEMBER_DEADLINE: Duration = Duration::from_secs(2);

/// The backup keys of a member. They are read for each use, so a new key needs no restart.
#[derive(Clone)]
pub struct BackupKeys {
    read: Arc<dyn Fn() -> Result<Vec<BackupKey>, String> + Send + Sync>,
    group: Option<Arc<Group>>,
}

impl BackupKeys {
    /// `read` returns all keys, the oldest first. It may block.
    pub fn new(
        read: impl Fn() -> Result<Vec<BackupKey>, String> + Send + Sync + 'static,
        group: Option<Group>,
    ) -> Self {
        Self { read: Arc::new(read), group: group.map(Arc::new) }
    }

    async fn all(&self) -> Result<Vec<BackupKey>, LedgerError> {
        let read = self.read.clone();
        spawn_blocking(move || read()).await.map_err(unavailable)?.map_err(unavailable)
    }

    /// Returns ID and secret of each key, for a member that joins.
    pub(crate) async fn encode(&self) -> Result<Zeroizing<Vec<u8>>, LedgerError> {
        let keys = self.all().await?;
        let parts: Vec<_> = keys.iter().flat_map(|it| [&it.id[..], &it.secret[..]]).collect();
        Ok(Zeroizing::new(parts.concat()))
    }

    pub(crate) async fn newest_id(&self) -> Result<u64, LedgerError> {
        Ok(u64::from_be_bytes(newest(self.all().await?)?.id))
    }

    /// Returns the newest key, unless another member has replaced it.
    pub(crate) async fn current(&self, store: &RaftStoreHandle) -> Result<BackupKey, LedgerError> {
        let keys = self.all().await?;
        let Some(group) = &self.group else { return newest(keys) };
        let mut others = store.peers()?;
        others.retain(|it| it.name != group.name);
        let calls =
            others.iter().map(|it| group.transport.backup_key_id(&it.endpoint, MEMBER_DEADLINE));
        let ids = join_all(calls).await;
        for (other, id) in others.iter().zip(ids) {
            if let Ok(id) = id
                && !keys.iter().any(|it| it.id == id.to_be_bytes())
            {
                let reason = format!(
                    "ledger member {} lacks backup key {id:016x}, which {} uses; copy the newest \
                     backup key file to all members",
                    group.name, other.name
                );
                tracing::warn!(reason, "this member makes no backups");
                return Err(unavailable(reason));
            }
        }
        newest(keys)
    }
}

fn newest(mut keys: Vec<BackupKey>) -> Result<BackupKey, LedgerError> {
    keys.pop().ok_or_else(|| unavailable("the member has no backup key"))
}

/// The caller then tries another member.
fn unavailable(reason: impl ToString) -> LedgerError {
    LedgerError::Unavailable { reason: reason.to_string() }
}
