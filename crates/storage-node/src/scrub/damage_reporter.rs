use std::sync::Arc;

use backon::Retryable;
use custos_core::{Actor, DiskId, ShardDamage, ShardKey};
use custos_ledger::{Command, Envelope, ListDamage};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerExt};

use crate::limits::REPORT_PAUSES;

/// Longest description of a damage, in bytes.
const WHAT_BYTES_MAX: usize = 200;

/// Reports damaged and repaired shards to the ledger.
#[derive(Clone)]
pub(crate) struct DamageReporter {
    pub(crate) ledger: Arc<dyn Ledger>,
    pub(crate) entropy: Arc<dyn Entropy>,
    pub(crate) actor: Actor,
}

/// Outcome of a report.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reported {
    Recorded,
    Rejected,
}

impl DamageReporter {
    /// Reports damage and retries until the ledger has accepted or rejected the report. The caller
    /// can drop the future, and must then check the shard again later.
    pub(crate) async fn report(&self, disk_id: DiskId, mut damage: ShardDamage) -> Reported {
        damage.what = one_line(&damage.what);
        let envelope = self.envelope(Command::ReportDamage { disk_id, damage });
        let reported = (|| self.ledger.submit(envelope.clone()))
            .retry(REPORT_PAUSES)
            .when(|error| !matches!(error, LedgerError::Rejected(_)))
            .notify(|error, _| tracing::warn!(%disk_id, %error, "retrying a damage report"))
            .await;
        match reported {
            Ok(_) => Reported::Recorded,
            Err(error) => {
                tracing::error!(%disk_id, %error, "the ledger rejected a damage report");
                Reported::Rejected
            }
        }
    }

    /// Returns a page of recorded damaged shards of a disk after `after`. An empty page is the end.
    pub(crate) async fn recorded_damage(
        &self,
        disk_id: DiskId,
        after: Option<ShardKey>,
    ) -> Result<Vec<ShardKey>, LedgerError> {
        let after = Some((disk_id, after.unwrap_or_else(ShardKey::first)));
        let page = self.ledger.read(ListDamage { after, limit: 0 }).await?;
        let of_disk = page.items.into_iter().take_while(|item| item.disk_id == disk_id);
        Ok(of_disk.map(|item| item.damage.key).collect())
    }

    /// Reports that a shard is no longer damaged.
    pub(crate) async fn report_repair(
        &self,
        disk_id: DiskId,
        key: ShardKey,
    ) -> Result<(), LedgerError> {
        let envelope = self.envelope(Command::ReportRepair { disk_id, key });
        self.ledger.submit(envelope).await.map(drop)
    }

    fn envelope(&self, command: Command) -> Envelope {
        Envelope {
            signature: None,
            request_id: self.entropy.array(),
            actor: self.actor.clone(),
            entry_salt: self.entropy.array(),
            command,
        }
    }
}

/// Replaces line breaks and truncates the text to the limit of the ledger.
fn one_line(text: &str) -> String {
    let mut line: String =
        text.chars().map(|char| if char.is_control() { ' ' } else { char }).collect();
    let mut end = line.len().min(WHAT_BYTES_MAX);
    while !line.is_char_boundary(end) {
        end -= 1;
    }
    line.truncate(end);
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damage_description_is_one_line_of_limited_length() {
        assert_eq!(one_line("a\nb"), "a b");
        let long = one_line(&"é".repeat(200));
        assert_eq!(long, "é".repeat(100));
    }
}
