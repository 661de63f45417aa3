use bytes::Bytes;
use custos_codec::{EvidenceManifest, ManifestEntry, evidence_hash};
use custos_core::{
    Blake3Hash, ChunkIndex, ErrorKind, EvidenceRecord, ManifestRoot, Receipt, RejectionCode, Salt,
    SealedParts, ShardSlot, UploadSession,
};
use custos_ledger::{
    Command, GetEvidence, GetShardPolicy, Outcome, RecoverEvidence, derived::SealDerived,
    holdings::Written,
};
use custos_ports::LedgerError;
use custos_wire::WireError;
use tracing::{info, warn};

use super::{Upload, cleanup};
use crate::{
    GatewayError,
    buffers::with_guard,
    playback::{ChunkSource, EncodedShard},
};

impl Upload {
    /// Writes the last chunk and the manifest, and seals the evidence.
    ///
    /// # Errors
    /// If the received bytes do not have this size and hash, in which case the upload is aborted,
    /// or if the stores or the ledger fail.
    pub async fn finish(mut self, size: u64, blake3: Blake3Hash) -> Result<Receipt, GatewayError> {
        self.write_current().await;
        self.wait_for_writes().await?;
        let received = self.content_hash().await?;
        if size != self.received {
            let received = self.received.to_string();
            return self.reject_content("size", size.to_string(), received).await;
        }
        if blake3 != received {
            return self.reject_content("blake3", blake3.to_string(), received.to_string()).await;
        }
        let mut parts = SealedParts {
            size,
            blake3,
            sha256: self.sha256.state().await.finalize(),
            head_salt: None,
            manifest_root: Blake3Hash([0; 32]),
            missing_shards: self.missing_shards,
            media: self.read_media().await?.map(Box::new),
            recovery_bytes: 0,
        };
        let head = match self.manifest.as_slice() {
            [] => None,
            [(only, _)] if self.gateway.inner.options.recovery_key.is_none() => Some(*only),
            _ => Some(self.write_manifest(&mut parts).await?),
        };
        if let Some(ManifestEntry { salt, digest }) = head {
            (parts.head_salt, parts.manifest_root) = (Some(salt), digest);
        }
        parts.missing_shards = self.missing_shards;
        self.seal(parts).await
    }

    pub(super) async fn content_hash(&self) -> Result<Blake3Hash, GatewayError> {
        match (self.manifest.as_slice(), self.root_if_only) {
            ([], _) => Ok(custos_codec::EMPTY_BLAKE3),
            ([_], Some(root)) => Ok(root),
            ([(only, _)], None) => {
                // Another connection has written the only chunk. Its outboard proves the hash.
                let source = ChunkSource::of_upload(&self.session, ChunkIndex(0), *only);
                self.gateway.fetch_chunk(&self.key, source, 0..1).await?.hash_if_only().await
            }
            (chunks, _) => Ok(evidence_hash(&chunks.iter().map(|(_, cv)| *cv).collect::<Vec<_>>())),
        }
    }

    /// Writes a copy of the manifest to each slot, and notes the length of its recovery record.
    async fn write_manifest(
        &mut self,
        parts: &mut SealedParts,
    ) -> Result<ManifestEntry, GatewayError> {
        let UploadSession { evidence_id, profile, .. } = self.session;
        let salt = Salt(self.gateway.inner.deps.entropy.array());
        let mut bytes = EvidenceManifest::encode(&self.key, evidence_id, salt, &self.manifest);
        if let Some(recovery_key) = &self.gateway.inner.options.recovery_key {
            let item = RecoverEvidence {
                upload_key: self.upload_key,
                session: self.session.clone(),
                wrapped_key: self.gateway.inner.deps.key_ring.wrap(&self.key, evidence_id),
                parts: SealedParts { head_salt: Some(salt), ..parts.clone() },
                signature: Vec::new(),
                origin: self.origin.clone(),
            };
            let random = self.gateway.inner.deps.entropy.array();
            let record = recovery_key.encrypt(&bytes, item.encode(), random);
            parts.recovery_bytes = u32::try_from(record.len()).expect("a descriptor is limited");
            bytes.extend(record);
        }
        let entry = ManifestEntry::of_manifest(salt, &bytes);
        let reservation = self.gateway.ingest_buffers.reserve(bytes.len()).await?;
        let payload = with_guard(bytes, reservation);
        let copy = move |slot| EncodedShard {
            slot: ShardSlot(slot),
            header: Bytes::new(),
            payload: payload.clone(),
        };
        let copies = (0..).map(copy).take(profile.total()).collect();
        let root = ManifestRoot {
            salt: Some(salt),
            digest: entry.digest,
            ..parts.manifest(self.session.chunk_size)
        };
        let task = self.spawn_write(ChunkIndex::MANIFEST, salt, copies, Some(root));
        let written = task.await.map_err(GatewayError::internal)??;
        self.missing_shards = self.missing_shards.saturating_add(written.missing);
        self.holders.extend(written.durable);
        self.early_holdings = written.holdings;
        Ok(entry)
    }

    async fn seal(mut self, parts: SealedParts) -> Result<Receipt, GatewayError> {
        let evidence_id = self.session.evidence_id;
        let (size, blake3) = (parts.size, parts.blake3);
        match self.submit_seal(parts).await {
            Ok(original) if original.evidence_id != evidence_id => {
                info!(upload = %evidence_id, evidence = %original.evidence_id, "uploaded again");
                self.delete_shards().await;
                self.gateway.repeat_receipt(&original).await
            }
            Ok(record) => {
                info!(evidence = %evidence_id, size, log_index = record.seal_index.0, "sealed");
                self.gateway.metrics().sealed.inc_by(self.origin.is_none().into());
                if self.is_resumed {
                    let kept = self.manifest.iter().map(|(entry, _)| entry.salt).collect();
                    cleanup::spawn_sealed(self.gateway.clone(), &record, kept);
                }
                Ok(record.receipt(false))
            }
            // Another connection may have just sealed the same bytes.
            Err(error) => match self.gateway.read(GetEvidence(evidence_id)).await {
                Ok(Some(record)) if record.parts.size == size && record.parts.blake3 == blake3 => {
                    Ok(record.receipt(true))
                }
                _ => Err(error),
            },
        }
    }

    /// Frees the space of an upload that the ledger has discarded. If that fails, repair does it.
    async fn delete_shards(&self) {
        let UploadSession { evidence_id, placement_group, .. } = self.session;
        match self.gateway.read(GetShardPolicy(evidence_id)).await.map(|it| it.deletion) {
            Ok(Some(deletion)) => {
                let upload = (placement_group, evidence_id);
                cleanup::spawn_aborted(self.gateway.clone(), upload, deletion.ledger_index);
            }
            found => {
                warn!(upload = %evidence_id, error = ?found.err(), "cannot delete stale shards")
            }
        }
    }

    /// Returns the new evidence, or the earlier one with the same content.
    async fn submit_seal(
        &mut self,
        parts: SealedParts,
    ) -> Result<Box<EvidenceRecord>, GatewayError> {
        let mut verifies = false;
        loop {
            let holdings = self.collect_holdings(&parts, verifies).await?;
            let written = Written {
                properties: self.inspector.properties.clone(),
                gateway: self.gateway.inner.options.name.clone(),
                holdings,
                merge: self.merge,
                details: self.details.clone(),
            };
            let (evidence_id, parts) = (self.session.evidence_id, parts.clone());
            let command = match self.origin.clone() {
                None => Command::Seal { evidence_id, parts, written },
                Some(origin) => {
                    let (parts, holdings) = (Box::new(parts), written.holdings);
                    SealDerived { id: evidence_id, origin, parts, holdings }.into()
                }
            };
            match self.gateway.submit(&self.session.actor, command).await {
                // A node has signed falsely, or has restarted with a new key since.
                Err(GatewayError::Ledger(LedgerError::Rejected(error)))
                    if error.code == RejectionCode::InsufficientDisks =>
                {
                    if std::mem::replace(&mut verifies, true) {
                        return Err(GatewayError::new(ErrorKind::Unavailable, error.to_string()));
                    }
                    self.gateway.inner.deps.cluster.refresh().await?;
                }
                Ok(Outcome::AlreadySealed(original)) => return Ok(original),
                done => return Ok(done?.try_into()?),
            }
        }
    }

    /// Aborts the upload, so that a retry does not resume with wrong bytes.
    async fn reject_content(
        self,
        field: &str,
        claimed: String,
        received: String,
    ) -> Result<Receipt, GatewayError> {
        let message = format!("{field} is {claimed}, but the server received {received}");
        let UploadSession { evidence_id, placement_group, ref actor, .. } = self.session;
        let aborted = self.gateway.abort(actor, evidence_id, Some(placement_group), &message).await;
        // Outside development mode, only the client can sign that.
        let next = if aborted.is_ok() { "upload aborted" } else { "abort the upload" };
        let error = WireError::new(ErrorKind::Integrity, format!("{message}; {next}"));
        Err(WireError { field: Some(field.to_owned()), ..error }.into())
    }
}
