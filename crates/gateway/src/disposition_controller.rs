//! The disposition controller: destroys evidence as the ledger authorizes, and sends the time to
//! the ledger.
//!
//! All gateways run it concurrently. The state is in the ledger and each step is idempotent, so any
//! gateway can continue after another has failed. The controller decides nothing: each storage node
//! checks the ledger's authorization before it deletes shards.

use std::time::Duration;

use custos_core::{
    Actor, ClusterMap, DiskState, ErrorKind, EvidenceId, RejectionCode, Timestamp,
    records::{
        ClockQuery, CompleteDestruction, DestructionRecord, Disposition, DispositionState,
        EvidenceMetadata, ExecuteDisposition, ListPage, Record, RecordKind, RecordList, RecordName,
        RecordsCommand,
    },
};
use custos_ledger::{
    Command, GetDestructionRecord, GetEvidence, GetRetentionStatus, GetShardPolicy,
    derived::{ListDerivedShards, Shards},
    maintenance::PROTOCOL_2,
};
use custos_ports::{DeletionAuthorization, LedgerError, RemovalReason, remains_key};
use futures::{StreamExt, stream};
use tokio::time::{Instant, MissedTickBehavior, interval};
use tracing::{debug, info, warn};

use crate::{Gateway, GatewayError, misplaced_shards::CONCURRENT_DISKS_MAX, upload::remove_from};

const ROUND_INTERVAL: Duration = Duration::from_secs(5);
const EXPIRY_INTERVAL: Duration = Duration::from_hours(24);
const PAGE_ITEMS: u32 = 100;

impl Gateway {
    /// Runs the disposition controller, which also aborts abandoned uploads. Never returns.
    pub async fn run_disposition_controller(self) {
        let mut rounds = interval(ROUND_INTERVAL);
        rounds.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut expired: Option<Instant> = None;
        loop {
            rounds.tick().await;
            if let Err(error) = self.keep_time().await {
                warn!(%error, "cannot send the time to the ledger");
            }
            if let Err(error) = self.process_dispositions().await {
                warn!(%error, "cannot process dispositions");
            }
            if expired.is_none_or(|at| at.elapsed() >= EXPIRY_INTERVAL) {
                match self.expire_uploads().await {
                    Ok(()) => expired = Some(Instant::now()),
                    Err(error) => debug!(%error, "cannot look for abandoned uploads"),
                }
            }
        }
    }

    async fn process_dispositions(&self) -> Result<(), GatewayError> {
        let clock = self.read(ClockQuery { limit: 0 }).await?;
        if clock.restored.is_some() {
            // The ledger would reject every step, and record each rejection.
            return Ok(());
        }
        let mut after = None;
        loop {
            let page = self.read(ListPage {
                list: RecordList::DispositionsPending,
                kind: None,
                org_unit: None,
                prefix: None,
                after,
                limit: PAGE_ITEMS,
            });
            let page = page.await?;
            for found in page.items {
                let Record::Disposition(disposition) = found.record else { continue };
                let id = disposition.id.clone();
                // One failed disposition must not block the rest.
                let processed = self.process_disposition(disposition, clock.compliance_time);
                if let Err(error) = processed.await {
                    warn!(disposition = %id, %error, "cannot process a disposition");
                }
            }
            after = page.next;
            if after.is_none() {
                let delayed = self.inner.delayed_destructions.end_round();
                self.inner
                    .deps
                    .metrics
                    .delayed_destructions
                    .set(delayed.try_into().unwrap_or(i64::MAX));
                return Ok(());
            }
        }
    }

    /// Executes an approved disposition after its grace period, then destroys its evidence.
    async fn process_disposition(
        &self,
        mut disposition: Disposition,
        compliance_time: Timestamp,
    ) -> Result<(), GatewayError> {
        let id = disposition.id.clone();
        if disposition.state == DispositionState::Approved {
            if disposition.grace_until.is_none_or(|until| compliance_time < until) {
                return Ok(());
            }
            let execute = ExecuteDisposition { disposition: id.clone() };
            self.submit(&Actor::system(), records(execute)).await?;
            info!(disposition = %id, "disposition executing");
            match self.record(&Actor::system(), RecordKind::Disposition, &id).await?.record {
                Record::Disposition(executing) => disposition = executing,
                _ => return Err(GatewayError::unexpected("GetDisposition")),
            }
        }
        if disposition.state != DispositionState::Executing {
            return Ok(());
        }
        let is_pending = |evidence: &EvidenceId| {
            !disposition.destroyed.contains(evidence)
                && !disposition.excluded.iter().any(|excluded| excluded.evidence == *evidence)
        };
        for evidence in disposition.evidence.iter().copied().filter(is_pending) {
            let delayed = &self.inner.delayed_destructions;
            if !delayed.visit(evidence, Instant::now()) {
                continue;
            }
            // An unreachable disk must not block other evidence.
            match self.destroy(&id, evidence).await {
                Ok(()) => info!(disposition = %id, %evidence, "evidence destroyed"),
                Err(error) => {
                    warn!(disposition = %id, %evidence, %error, "evidence not destroyed");
                    delayed.failed(evidence, error.to_string(), Instant::now());
                }
            }
        }
        Ok(())
    }

    /// Returns the record of a destruction. While the destruction is delayed, the error says why.
    pub(crate) async fn destruction_record(
        &self,
        reader: &Actor,
        evidence: EvidenceId,
    ) -> Result<DestructionRecord, GatewayError> {
        let mut record = self.read_as(reader, GetDestructionRecord(evidence)).await;
        if let Err(GatewayError::Ledger(LedgerError::Rejected(rejection))) = &mut record
            && rejection.code == RejectionCode::NotFound
            && let Some(reason) = self.inner.delayed_destructions.reason(evidence)
            // Only readers of the evidence may learn about it.
            && self.read_as(reader, GetRetentionStatus(evidence)).await.is_ok()
        {
            rejection.reason += &format!(" yet: {reason}");
        }
        record
    }

    /// Deletes all shards of evidence and of its derived files, then records its destruction.
    async fn destroy(&self, disposition: &str, evidence: EvidenceId) -> Result<(), GatewayError> {
        let name = RecordName { kind: RecordKind::Evidence, id: evidence.to_string() };
        let found = self.read(name).await?.map(|found| found.record);
        // The controller of another gateway can have completed the destruction.
        let Some(Record::Evidence(EvidenceMetadata { authorized_at: Some(ledger_index), .. })) =
            found
        else {
            return Ok(());
        };
        let Some(record) = self.read(GetEvidence(evidence)).await? else { return Ok(()) };
        let authorization =
            DeletionAuthorization { reason: RemovalReason::Disposition, ledger_index };
        let map = self.inner.deps.cluster.refresh().await?;
        let is_retry = self.inner.delayed_destructions.reason(evidence).is_some();
        let shards = Shards { id: evidence, placement_group: record.placement_group };
        let mut removed = self.remove_shards(&map, shards, authorization, is_retry).await;
        if self.protocol().await? >= PROTOCOL_2 {
            for shards in self.read(ListDerivedShards { original: evidence }).await? {
                // An aborted upload has an authorization of its own.
                let authorization =
                    self.read(GetShardPolicy(shards.id)).await?.deletion.unwrap_or(authorization);
                removed =
                    removed.and(self.remove_shards(&map, shards, authorization, is_retry).await);
            }
        }
        removed?;
        if let Some(disk) = map.disks.iter().find(|disk| disk.state == DiskState::Released) {
            let message = format!(
                "disk {} is released and can still have shards: add it to a node, or erase and \
                 decommission it",
                disk.disk_id
            );
            return Err(GatewayError::new(ErrorKind::Unavailable, message));
        }
        let complete = CompleteDestruction { disposition: disposition.to_owned(), evidence };
        self.submit(&Actor::system(), records(complete)).await?;
        Ok(())
    }

    async fn remove_shards(
        &self,
        map: &ClusterMap,
        Shards { id: evidence, placement_group: group }: Shards,
        authorization: DeletionAuthorization,
        is_retry: bool,
    ) -> Result<(), GatewayError> {
        let disks: Vec<_> = map.disks_in_service().map(|disk| disk.disk_id).collect();
        let removals = stream::iter(disks).map(|disk| async move {
            let store = self.store(disk);
            // One shard shows with few requests whether a lock still holds.
            if is_retry && let Some(first) = store.list(group, evidence, None, 1).await?.items.pop()
            {
                store.remove(&[first.key], authorization).await?;
            }
            remove_from(&store, (group, evidence), authorization, &[].into()).await?;
            store.remove(&[remains_key(group, evidence)], authorization).await
        });
        // A lock on one disk must not keep the shards on the others.
        let outcomes: Vec<_> = removals.buffer_unordered(CONCURRENT_DISKS_MAX).collect().await;
        Ok(outcomes.into_iter().collect::<Result<(), _>>()?)
    }
}

fn records(command: impl Into<RecordsCommand>) -> Command {
    Command::Records { command: Box::new(command.into()), expected_revision: None }
}
