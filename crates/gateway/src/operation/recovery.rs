//! Finds and seals evidence that a restored ledger lacks (ADR 26). The private recovery key stays
//! with the administrator, who opens one record at a time without seeing it.

use std::{fmt, str::FromStr};

use custos_codec::{EvidenceManifest, ManifestEntry, recovery};
use custos_core::{
    Actor, ChunkIndex, DiskId, ErrorKind, EvidenceId, EvidenceRecord, LogIndex, PlacementGroupId,
    Salt, ShardKey, ShardSlot, limits::PAGE_ITEMS_MAX,
};
use custos_ledger::{Command, GetShardPolicy, RecoverEvidence};
use data_encoding::HEXLOWER;

use crate::{Gateway, GatewayError};

/// A shard on a disk.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Location {
    disk: DiskId,
    key: ShardKey,
}

/// The result of searching a part of one disk.
#[derive(Default)]
pub(crate) struct LostPage {
    /// Evidence ID, its manifest, and the public key in its recovery record.
    pub(crate) items: Vec<(EvidenceId, Location, [u8; 32])>,
    pub(crate) failures: Vec<String>,
    pub(crate) next: Option<Location>,
}

impl Gateway {
    /// Searches the shards after `after` for manifests of evidence that is not sealed.
    pub(crate) async fn lost_evidence(
        &self,
        after: Option<Location>,
    ) -> Result<LostPage, GatewayError> {
        let map = self.inner.deps.cluster.map();
        let is_ahead = |disk: &DiskId| {
            after.is_none_or(|it| (*disk, Location::END) > (it.disk, it.key.placement_group))
        };
        let Some(disk) = map.disks_in_service().map(|it| it.disk_id).find(is_ahead) else {
            return Ok(LostPage::default());
        };
        let end = Location { disk, key: ShardKey::last_of(Location::END) };
        let mut page = LostPage { next: Some(end), ..LostPage::default() };
        let (store, after) = (self.store(disk), after.filter(|it| it.disk == disk));
        let listed = match store.list_all(after.map(|it| it.key), PAGE_ITEMS_MAX).await {
            Ok(listed) => listed,
            Err(error) => return Ok(LostPage { failures: vec![error.to_string()], ..page }),
        };
        for key in listed.items.iter().map(|it| it.key) {
            if listed.more {
                page.next = Some(Location { disk, key });
            }
            if key.chunk != ChunkIndex::MANIFEST {
                continue;
            }
            // Sealed, aborted and destroyed evidence has an authorization to delete something.
            if self.read(GetShardPolicy(key.evidence_id)).await?.deletion.is_some() {
                continue;
            }
            let public_key = store.read(&key).await.map(|read| {
                EvidenceManifest::split_recovery_record(&read.payload)?.1.first_chunk().copied()
            });
            match public_key {
                Ok(Some(it)) => page.items.push((key.evidence_id, Location { disk, key }, it)),
                Ok(None) => {
                    page.failures.push(format!("{} has no recovery record", key.evidence_id))
                }
                Err(error) => page.failures.push(error.to_string()),
            }
        }
        Ok(page)
    }

    /// Seals lost evidence, and returns the entry of the seal.
    pub(crate) async fn recover_evidence(
        &self,
        actor: &Actor,
        item: RecoverEvidence,
    ) -> Result<LogIndex, GatewayError> {
        let outcome = self.submit(actor, Command::RecoverEvidence(Box::new(item))).await?;
        Ok(Box::<EvidenceRecord>::try_from(outcome)?.seal_index)
    }

    /// Returns the unsigned command that seals the evidence of a manifest.
    pub(crate) async fn open_recovery_record(
        &self,
        Location { disk, key }: Location,
        shared_secret: &[u8; 32],
    ) -> Result<RecoverEvidence, GatewayError> {
        let id = key.evidence_id;
        let damaged = |reason: &dyn fmt::Display| {
            GatewayError::new(ErrorKind::Integrity, format!("cannot recover {id}: {reason}"))
        };
        let stored = self.store(disk).read(&key).await?.payload;
        let (manifest, record) =
            EvidenceManifest::split_recovery_record(&stored).unwrap_or_default();
        let plaintext =
            recovery::decrypt(shared_secret, manifest, record).map_err(|it| damaged(&it))?;
        let mut item = RecoverEvidence::decode(&plaintext).map_err(|it| damaged(&it))?;
        if (item.session.evidence_id, item.parts.head_salt) != (id, Some(key.salt)) {
            return Err(damaged(&"its manifest has the record of other evidence"));
        }
        // Anybody can encrypt to the recovery key, but only a gateway can wrap a data key.
        self.inner.deps.key_ring.unwrap(&item.wrapped_key, id)?;
        item.parts.manifest_root = ManifestEntry::of_manifest(key.salt, &stored).digest;
        item.parts.recovery_bytes = u32::try_from(record.len()).map_err(|it| damaged(&it))?;
        Ok(item)
    }
}

impl Location {
    /// No placement group has this ID, so it marks the end of a disk.
    const END: PlacementGroupId = PlacementGroupId(u32::MAX);
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ShardKey { placement_group, evidence_id, chunk, slot, salt } = self.key;
        let (group, salt) = (placement_group.0, HEXLOWER.encode(&salt.0));
        write!(f, "{}/{group}/{evidence_id}/{}/{}/{salt}", self.disk, chunk.0, slot.0)
    }
}

impl FromStr for Location {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let [disk, group, evidence, chunk, slot, salt] = text.split('/').collect::<Vec<_>>()[..]
        else {
            return Err(());
        };
        let key = ShardKey {
            placement_group: PlacementGroupId(group.parse().map_err(drop)?),
            evidence_id: evidence.parse().map_err(drop)?,
            chunk: ChunkIndex(chunk.parse().map_err(drop)?),
            slot: ShardSlot(slot.parse().map_err(drop)?),
            salt: Salt(HEXLOWER.decode(salt.as_bytes()).map_err(drop)?.try_into().map_err(drop)?),
        };
        Ok(Self { disk: disk.parse().map_err(drop)?, key })
    }
}
