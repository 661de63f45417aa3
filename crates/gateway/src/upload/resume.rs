use std::collections::{BTreeMap, BTreeSet, HashMap};

use custos_codec::{ChunkDecoder, ChunkProgress, EvidenceSha256, ManifestEntry, ShardHeader};
use custos_core::{ChunkIndex, DiskId, Salt, ShardSlot, placement};
use custos_ports::ShardEntry;
use futures::future::join_all;
use tracing::{info, warn};

use super::{Upload, fanout, listing::Listing};
use crate::{
    GatewayError, assigned_disks::AssignedDisks, misplaced_shards::ListedShard,
    playback::ChunkSource,
};

impl Upload {
    /// Finds the durable chunks of an upload: the longest sequence of full chunks that can be
    /// acknowledged, or completed from the remaining shards. Reads only shard headers unless shards
    /// are missing.
    pub(super) async fn resume(&mut self) -> Result<(), GatewayError> {
        let (group, id) = (self.session.placement_group, self.session.evidence_id);
        let assigned = self.gateway.assigned_disks(group, self.session.profile).await?;
        let listing = |(_, disk)| Listing::new(self.gateway.store(disk), (group, id));
        let mut listings: Vec<_> = assigned.slots().map(listing).collect();
        let mut sha256_after = None;
        loop {
            let index = u32::try_from(self.manifest.len()).expect("evidence has at most 1 TiB");
            let chunk = ChunkIndex(index);
            if chunk == ChunkIndex::MANIFEST {
                break;
            }
            let Some(attempt) = self.resume_chunk(&assigned, &mut listings, chunk).await else {
                break;
            };
            self.manifest.push((attempt.entry, attempt.progress.cv));
            self.missing_shards = self.missing_shards.saturating_add(attempt.missing(&assigned));
            self.holders.extend(attempt.shards);
            sha256_after = Some(attempt.progress.sha256_after);
        }
        self.durable = self.manifest.len() as u64 * self.session.chunk_size.bytes() as u64;
        self.received = self.durable;
        if let Some(midstate) = sha256_after {
            let resumed = EvidenceSha256::resume(midstate, self.durable);
            self.sha256 = super::PooledSha256::new(&self.gateway.inner.hash_pool, resumed);
        }
        info!(evidence = %id, durable = self.durable, "upload resumed");
        Ok(())
    }

    /// Returns a durable attempt at writing a chunk, or `None` if the client must send the chunk
    /// again.
    async fn resume_chunk(
        &self,
        assigned: &AssignedDisks,
        listings: &mut [Listing],
        chunk: ChunkIndex,
    ) -> Option<Attempt> {
        let mut found = join_all(listings.iter_mut().map(|it| it.take_chunk(chunk))).await.concat();
        let attempts = self.attempts(chunk, &found);
        if let Some(durable) = attempts.into_iter().find(|it| it.can_acknowledge(assigned)) {
            return Some(durable);
        }
        // The assigned disks may have been suspect when the chunk was written, so that all of its
        // shards are misplaced.
        let session = &self.session;
        let is_complete = |misplaced: &[ListedShard]| {
            let mut slots: HashMap<Salt, BTreeSet<ShardSlot>> = HashMap::new();
            for ListedShard { entry, .. } in found.iter().chain(misplaced) {
                slots.entry(entry.key.salt).or_default().insert(entry.key.slot);
            }
            slots.values().any(|slots| slots.len() >= session.profile.total())
        };
        let location = (session.placement_group, session.evidence_id, chunk);
        let misplaced = self.gateway.find_misplaced_shards(assigned, location, is_complete).await;
        found.extend(misplaced);
        let mut attempts = self.attempts(chunk, &found);
        if let Some(at) = attempts.iter().position(|it| it.can_acknowledge(assigned)) {
            return Some(attempts.swap_remove(at));
        }
        for attempt in attempts {
            if attempt.shards.len() >= session.profile.data()
                && let Some(completed) = self.complete(attempt, chunk).await
            {
                return Some(completed);
            }
        }
        None
    }

    /// Groups shards by their attempt. Ignores shards without an authentic header of a full chunk.
    fn attempts(&self, chunk: ChunkIndex, found: &[ListedShard]) -> Vec<Attempt> {
        let mut attempts = HashMap::new();
        for shard in found {
            let Some((entry, progress)) = self.read_header(chunk, &shard.entry) else { continue };
            let attempt = attempts.entry(entry).or_insert(Attempt {
                entry,
                progress,
                shards: BTreeMap::new(),
            });
            // Assigned disks are listed first, so they win over misplaced copies.
            attempt.shards.entry(shard.entry.key.slot).or_insert(shard.disk);
        }
        attempts.into_values().collect()
    }

    /// Returns `None` if the header is damaged or does not belong to a full chunk.
    fn read_header(
        &self,
        chunk: ChunkIndex,
        shard: &ShardEntry,
    ) -> Option<(ManifestEntry, ChunkProgress)> {
        let header = ShardHeader::decode(&shard.header).and_then(|header| {
            let id = self.session.evidence_id;
            header.expect_identity(id, chunk, shard.key.slot, shard.key.salt)?;
            Ok(header)
        });
        let header = header
            .inspect_err(|error| warn!(%error, key = ?shard.key, "damaged shard header"))
            .ok()
            .filter(|header| header.plain_len == self.session.chunk_size.bytes())?;
        ChunkDecoder::new(&self.key, &header)
            .progress()
            .map(|progress| (header.entry(), progress))
            .inspect_err(|error| warn!(%error, key = ?shard.key, "damaged shard header"))
            .ok()
    }

    /// Encodes and writes the missing shards of an attempt, so that the client need not send the
    /// chunk again. Returns `None` if this fails.
    async fn complete(&self, attempt: Attempt, chunk: ChunkIndex) -> Option<Attempt> {
        let source = ChunkSource::of_upload(&self.session, chunk, attempt.entry);
        let written = self.complete_chunk(source, attempt.shards.clone(), BTreeSet::new()).await;
        let shards = written.inspect_err(|error| warn!(%error, "cannot complete a chunk")).ok()?;
        Some(Attempt { shards, ..attempt })
    }

    /// Rebuilds and writes the shards that are not `durable`. Returns the disk of each durable shard.
    pub(super) async fn complete_chunk(
        &self,
        source: ChunkSource,
        durable: BTreeMap<ShardSlot, DiskId>,
        excluded: BTreeSet<DiskId>,
    ) -> Result<BTreeMap<ShardSlot, DiskId>, GatewayError> {
        let slots = (0..).map(ShardSlot).take(self.session.profile.total());
        let missing: Vec<_> = slots.filter(|slot| !durable.contains_key(slot)).collect();
        let recoded = self.gateway.recode(source, &missing).await?;
        let target = self.target(source.chunk, source.entry.salt);
        let written =
            fanout::write_chunk(&self.gateway, target, recoded.shards.clone(), durable, excluded)
                .await?;
        info!(
            evidence = %self.session.evidence_id, chunk = %source.chunk, shards = missing.len(),
            "chunk completed from its remaining shards"
        );
        Ok(written.durable)
    }
}

/// An attempt at writing a full chunk.
struct Attempt {
    entry: ManifestEntry,
    progress: ChunkProgress,
    /// Disk of each shard.
    shards: BTreeMap<ShardSlot, DiskId>,
}

impl Attempt {
    fn can_acknowledge(&self, assigned: &AssignedDisks) -> bool {
        let domains: Vec<_> = self.shards.values().map(|disk| assigned.domain(*disk)).collect();
        placement::may_acknowledge(assigned.placement_group().profile, &domains)
    }

    /// Returns the number of shards that are not on their assigned disks.
    fn missing(&self, assigned: &AssignedDisks) -> u32 {
        let missing = assigned.slots().filter(|(slot, disk)| self.shards.get(slot) != Some(disk));
        u32::try_from(missing.count()).expect("at most 14 shards")
    }
}
