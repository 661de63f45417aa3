//! The write path: encrypts and erasure-codes an upload chunk by chunk, and seals the evidence.

mod abort;
mod active;
mod cleanup;
mod derived;
mod fanout;
mod file;
mod finish;
mod hashing;
mod holdings;
mod listing;
mod media;
mod presence;
mod reachability;
mod resume;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use bytes::Bytes;
use custos_codec::{
    ChainingValue, ChunkEncoder, ChunkLayout, DataKey, EvidenceSha256, ManifestEntry, SealedChunk,
    Sha256Midstate,
};
use custos_core::{
    Actor, Blake3Hash, ChunkIndex, ChunkSize, Descriptor, DiskId, ErasureProfile, EvidenceId,
    ManifestRoot, Receipt, RejectionCode, Salt, ShardSlot, UploadKey, UploadSession, limits,
};
use custos_ledger::{
    Command, MergeScope, Outcome, Recognition,
    derived::Origin,
    holdings::Holding,
    maintenance::{CHARGE_BYTES, ChargeUpload, MaintenanceCommand, PROTOCOL_2},
};
use custos_ports::LedgerError;
use custos_wire::WireError;
use tokio::task::JoinHandle;
use tracing::{Instrument, info_span};

pub(crate) use self::active::{ActiveUploads, Fenced};
pub(crate) use self::cleanup::remove_from;
pub(crate) use self::derived::DerivedPart;
use self::fanout::{ChunkTarget, WrittenChunk};
pub(crate) use self::hashing::HashPool;
use self::hashing::PooledSha256;
use crate::{Gateway, GatewayError, buffers::Buffer, playback::EncodedShard};

/// A request to open or resume an upload.
#[derive(Debug, Clone)]
pub struct OpenUpload {
    /// Key that the client has chosen. The same key resumes the upload.
    pub upload_key: UploadKey,
    /// The client's description of the evidence.
    pub descriptor: Descriptor,
    /// Erasure profile; the default of the gateway if `None`.
    pub profile: Option<ErasureProfile>,
}

/// The result of [`Gateway::open_upload`].
pub enum Opened {
    /// The client must send the bytes from [`Upload::durable_offset`] on.
    Upload(Box<Upload>),
    /// The evidence is sealed already.
    Sealed(Receipt),
}

/// An upload on one connection.
pub struct Upload {
    gateway: Gateway,
    session: UploadSession,
    upload_key: UploadKey,
    /// Whose evidence with the same content can take the place of this upload.
    merge: Option<MergeScope>,
    /// Further claims of the uploader, which the seal fixes.
    pub(crate) details: Option<Box<custos_core::details::DescriptorDetails>>,
    /// Set before a derived file is sealed.
    origin: Option<Origin>,
    /// The ledger must count the bytes.
    has_quota: bool,
    key: DataKey,
    /// All complete chunks in order, including those that are being written.
    manifest: Vec<(ManifestEntry, ChainingValue)>,
    sha256: PooledSha256,
    inspector: media::Inspector,
    /// Plaintext bytes from the client.
    received: u64,
    /// Plaintext bytes of durable chunks.
    durable: u64,
    current: Option<OpenChunk>,
    in_flight: VecDeque<InFlight>,
    /// BLAKE3 hash of the evidence if the first chunk is the only one.
    root_if_only: Option<Blake3Hash>,
    missing_shards: u32,
    /// The disks that have durable shards of each slot.
    holders: BTreeSet<(ShardSlot, DiskId)>,
    /// The holdings that came back with the last write.
    early_holdings: Vec<Holding>,
    /// The stores can have shards of repeated chunk writes.
    is_resumed: bool,
    fenced: Fenced,
}

struct OpenChunk {
    encoder: ChunkEncoder,
    buffer: Buffer,
}

struct InFlight {
    plain_len: usize,
    task: JoinHandle<Result<WrittenChunk, GatewayError>>,
}

impl Gateway {
    /// Opens an upload, or resumes the one with the same key.
    ///
    /// # Errors
    /// If the ledger rejects the upload or does not respond, or the profile has no placement group.
    pub async fn open_upload(
        &self,
        actor: &Actor,
        open: OpenUpload,
    ) -> Result<Opened, GatewayError> {
        self.open_or_recognize(actor, open, None).await
    }

    /// Like [`open_upload`](Self::open_upload), with further ways to find an earlier upload.
    pub(crate) async fn open_or_recognize(
        &self,
        actor: &Actor,
        open: OpenUpload,
        mut recognition: Option<Recognition>,
    ) -> Result<Opened, GatewayError> {
        if recognition.is_some() && self.protocol().await? < PROTOCOL_2 {
            recognition = None;
        }
        let profile = open.profile.unwrap_or(self.inner.options.profile);
        let placement_group = self.choose_placement_group(profile).await?;
        let deps = &self.inner.deps;
        let evidence_id = EvidenceId::from_parts(deps.clock.now(), deps.entropy.array());
        let data_key = DataKey::new(deps.entropy.array());
        let command = Command::OpenUpload {
            upload_key: open.upload_key,
            evidence_id,
            descriptor: open.descriptor,
            profile,
            chunk_size: self.inner.options.chunk_size,
            placement_group,
            wrapped_key: deps.key_ring.wrap(&data_key, evidence_id),
            gateway: self.inner.options.name.clone(),
            recognition,
        };
        let outcome = self.submit(actor, command).await.map_err(|error| match error {
            GatewayError::Ledger(LedgerError::Rejected(it))
                if it.code == RejectionCode::InsufficientDisks && it.field == "upload_key" =>
            {
                presence::unreadable(it.reason)
            }
            other => other,
        });
        let (session, wrapped_key, has_quota) = match outcome? {
            Outcome::UploadOpen { session, wrapped_key, has_quota } => {
                (*session, wrapped_key, has_quota)
            }
            Outcome::AlreadySealed(record) => {
                self.return_placement_group_turn();
                return Ok(Opened::Sealed(self.repeat_receipt(&record).await?));
            }
            _ => return Err(GatewayError::unexpected("OpenUpload")),
        };
        let key = deps.key_ring.unwrap(&wrapped_key, session.evidence_id)?;
        let is_resumed = session.evidence_id != evidence_id;
        // The key that has opened the upload can have ended since, as that of a session does.
        let session = UploadSession { actor: actor.clone(), ..session };
        let mut upload = Upload::new(self, session, open.upload_key, key);
        upload.merge = recognition.and_then(|it| it.merge);
        (upload.has_quota, upload.is_resumed) = (has_quota, is_resumed);
        if is_resumed {
            upload.resume().await?;
        }
        Ok(Opened::Upload(Box::new(upload)))
    }
}

impl Upload {
    fn new(gateway: &Gateway, session: UploadSession, upload_key: UploadKey, key: DataKey) -> Self {
        Self {
            gateway: gateway.clone(),
            fenced: gateway.inner.active_uploads.take_over(session.evidence_id),
            session,
            upload_key,
            merge: None,
            details: None,
            origin: None,
            has_quota: false,
            key,
            manifest: Vec::new(),
            sha256: PooledSha256::new(&gateway.inner.hash_pool, EvidenceSha256::new()),
            inspector: media::Inspector::default(),
            received: 0,
            durable: 0,
            current: None,
            in_flight: VecDeque::new(),
            root_if_only: None,
            missing_shards: 0,
            holders: BTreeSet::new(),
            early_holdings: Vec::new(),
            is_resumed: false,
        }
    }

    /// Returns the ID of the future evidence.
    #[must_use]
    pub fn evidence_id(&self) -> EvidenceId {
        self.session.evidence_id
    }

    /// Returns the plaintext bytes of a chunk.
    #[must_use]
    pub fn chunk_size(&self) -> ChunkSize {
        self.session.chunk_size
    }

    /// Returns the number of durable bytes.
    #[must_use]
    pub fn durable_offset(&self) -> u64 {
        self.durable
    }

    /// Returns whether [`push`](Self::push) can start another chunk before the next one is durable.
    /// While many uploads keep the disks busy, more chunks for each would only take memory.
    #[must_use]
    pub fn has_room(&self) -> bool {
        let is_busy = self.gateway.ingest_buffers.is_half_used();
        let chunks_max = if is_busy { 1 } else { self.gateway.inner.options.chunks_in_flight_max };
        self.in_flight.len() < chunks_max
    }

    /// Returns whether a chunk is being written.
    #[must_use]
    pub fn is_writing(&self) -> bool {
        !self.in_flight.is_empty()
    }

    pub(crate) fn fenced_handle(&self) -> Fenced {
        self.fenced.clone()
    }

    /// Hashes and encrypts the next bytes of the file. Starts to write each chunk when it is full.
    ///
    /// # Errors
    /// If the offset is wrong, the evidence is too large, or no buffer is free. After an error, the
    /// upload must be dropped; the client can resume it.
    pub async fn push(&mut self, offset: u64, data: &[u8]) -> Result<(), GatewayError> {
        self.push_pieces(offset, vec![Bytes::copy_from_slice(data)]).await
    }

    /// Like [`push`](Self::push), for data in the buffers in which it was received.
    pub(crate) async fn push_pieces(
        &mut self,
        offset: u64,
        data: Vec<Bytes>,
    ) -> Result<(), GatewayError> {
        let len = data.iter().map(|piece| piece.len()).sum();
        let (received, max) = (self.received, limits::PUSH_DATA_BYTES_MAX);
        if offset != received {
            let reason = format!("is {offset}, must be {received}");
            return Err(WireError::invalid("offset", reason).into());
        }
        if !(1..=max).contains(&len) {
            let reason = format!("has {len} bytes, must have 1 to {max}");
            return Err(WireError::invalid("data", reason).into());
        }
        let chunk_bytes = self.session.chunk_size.bytes() as u64;
        let size_max =
            limits::EVIDENCE_BYTES_MAX.min(chunk_bytes * u64::from(limits::EVIDENCE_CHUNKS_MAX));
        if received + len as u64 > size_max {
            let reason = format!("exceeds the limit of {size_max} bytes");
            return Err(WireError::invalid("data", reason).into());
        }
        if self.has_quota && received / CHARGE_BYTES < (received + len as u64) / CHARGE_BYTES {
            let charge = ChargeUpload { evidence_id: self.session.evidence_id };
            let command = MaintenanceCommand::ChargeUpload(charge).into();
            self.gateway.submit(&self.session.actor, command).await?;
        }
        for piece in data {
            self.encode(piece).await?;
        }
        Ok(())
    }

    async fn encode(&mut self, mut rest: Bytes) -> Result<(), GatewayError> {
        self.inspector.push(self.received, &rest);
        while !rest.is_empty() {
            if self.current.is_none() {
                self.current = Some(self.begin_chunk().await?);
            }
            let chunk = self.current.as_mut().expect("just begun");
            let taken = chunk.encoder.push(&rest, &mut chunk.buffer);
            self.sha256.update(rest.split_to(taken)).await;
            self.received += taken as u64;
            if chunk.encoder.is_full() {
                self.write_current().await;
            }
        }
        Ok(())
    }

    async fn begin_chunk(&self) -> Result<OpenChunk, GatewayError> {
        let UploadSession { evidence_id, profile, chunk_size, .. } = self.session;
        let len = ChunkLayout::new(profile, chunk_size.bytes()).total_len();
        let buffer = self.gateway.ingest_buffers.acquire(len).await?;
        let salt = Salt(self.gateway.inner.deps.entropy.array());
        let index = u32::try_from(self.manifest.len()).expect("evidence has at most 1 TiB");
        let encoder =
            ChunkEncoder::new(&self.key, evidence_id, ChunkIndex(index), chunk_size, profile, salt);
        Ok(OpenChunk { encoder, buffer })
    }

    /// Completes the current chunk and starts to write it.
    async fn write_current(&mut self) {
        let Some(mut chunk) = self.current.take() else { return };
        let midstate = self.sha256.state().await.midstate().unwrap_or(Sha256Midstate::ZERO);
        let sealed = chunk.encoder.finish(midstate, &mut chunk.buffer);
        let index = ChunkIndex(u32::try_from(self.manifest.len()).expect("checked before"));
        if self.manifest.is_empty() {
            self.root_if_only = Some(sealed.hash.root_if_only);
        }
        self.manifest.push((sealed.entry, sealed.hash.cv));
        let plain_len = sealed.layout.plain_len();
        let ManifestEntry { salt, digest } = sealed.entry;
        let is_last_write = index.0 == 0
            && plain_len < self.session.chunk_size.bytes()
            && self.gateway.inner.options.recovery_key.is_none();
        let root = ManifestRoot { chunks: 1, salt: Some(salt), digest, recovery_bytes: 0 };
        let shards = split_shards(sealed, &chunk.buffer.freeze());
        let task = self.spawn_write(index, salt, shards, is_last_write.then_some(root));
        self.in_flight.push_back(InFlight { plain_len, task });
    }

    fn spawn_write(
        &self,
        chunk: ChunkIndex,
        salt: Salt,
        shards: Vec<EncodedShard>,
        manifest: Option<ManifestRoot>,
    ) -> JoinHandle<Result<WrittenChunk, GatewayError>> {
        let gateway = self.gateway.clone();
        let target = ChunkTarget { manifest, ..self.target(chunk, salt) };
        let span = info_span!("write_chunk", evidence = %target.evidence_id, %chunk);

        let write = async move {
            fanout::write_chunk(&gateway, target, shards, BTreeMap::new(), BTreeSet::new()).await
        };
        tokio::spawn(write.instrument(span))
    }

    fn target(&self, chunk: ChunkIndex, salt: Salt) -> ChunkTarget {
        ChunkTarget {
            placement_group: self.session.placement_group,
            evidence_id: self.session.evidence_id,
            chunk,
            salt,
            profile: self.session.profile,
            retain_until: self.session.retain_until,
            manifest: None,
        }
    }

    async fn wait_for_writes(&mut self) -> Result<(), GatewayError> {
        while self.is_writing() {
            self.next_durable().await?;
        }
        Ok(())
    }

    /// Waits until the oldest chunk in flight is durable. Returns the new durable offset.
    ///
    /// Cancel-safe. Never returns if no chunk is in flight.
    ///
    /// # Errors
    /// If fewer shards than invariant I1 requires were written.
    pub async fn next_durable(&mut self) -> Result<u64, GatewayError> {
        let Some(oldest) = self.in_flight.front_mut() else { return std::future::pending().await };
        let written = (&mut oldest.task).await.map_err(GatewayError::internal);
        let done = self.in_flight.pop_front().expect("was just awaited");
        let written = written??;
        self.missing_shards = self.missing_shards.saturating_add(written.missing);
        self.holders.extend(written.durable);
        self.early_holdings = written.holdings;
        self.durable += done.plain_len as u64;
        let metrics = self.gateway.metrics();
        metrics.upload_bytes.inc_by(done.plain_len as u64);
        metrics.upload_chunks.inc();
        metrics.missing_shards.inc_by(u64::from(written.missing));
        Ok(self.durable)
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        self.gateway.inner.active_uploads.leave(self.session.evidence_id, &self.fenced);
    }
}

/// Returns the shards of an encrypted chunk as parts of its buffer.
fn split_shards(sealed: SealedChunk, buffer: &Bytes) -> Vec<EncodedShard> {
    let shard_len = sealed.layout.shard_len();
    let shards = sealed.headers.into_iter().enumerate().zip((0..).map(ShardSlot));
    let shards = shards.map(|((index, header), slot)| EncodedShard {
        slot,
        header: header.into(),
        payload: buffer.slice(index * shard_len..(index + 1) * shard_len),
    });
    shards.collect()
}
