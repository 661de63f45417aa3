//! Derived files (ADR 54). This file serves people, and `workers.rs` the media workers.

mod redactions;
mod workers;

use bytes::Bytes;
use custos_core::{
    Actor, EvidenceId, LogIndex, Rejection, RejectionCode, Rule, ViewSession,
    derived::{
        Derivation, Derivatives, DerivedFile, DerivedKind, JobKind, JobState, MediaStatus,
        TranscriptChange,
    },
};
use custos_ledger::{
    derived::{
        DerivedOutcome, GetDerivatives, GetMediaStatus, ListTranscriptChanges, ReadDerived,
        ReleasedFile, RequestJob,
    },
    maintenance::PROTOCOL_2,
};
use custos_wire::statement::{CLIP_INDEX, READ_BACK, REINSPECTION};
use futures::{StreamExt, TryStreamExt, stream};
use tracing::warn;

pub(crate) use self::workers::worker_service;
use crate::{Gateway, GatewayError, playback::Content, upload::DerivedPart};

/// Files of one request that are read at a time.
const CONCURRENT_READS_MAX: usize = 8;
/// Most bytes that one request returns: 256 MiB.
const READ_BYTES_MAX: u64 = 256 << 20;

impl Gateway {
    /// Returns the derived files and the jobs of those items that the reader may read. Of several
    /// items, it returns only the newest file of each kind.
    ///
    /// # Errors
    /// There are too many items, or the ledger does not respond.
    pub async fn derivatives(
        &self,
        reader: &Actor,
        evidence: &[EvidenceId],
        grant: Option<&str>,
    ) -> Result<Vec<Derivatives>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(Vec::new());
        }
        let (evidence, grant) = (evidence.to_vec(), grant.map(str::to_owned));
        self.read_as(reader, GetDerivatives { evidence, grant, now: self.cluster_time() }).await
    }

    /// Like [`derivatives`](Self::derivatives) for one item, but says why it cannot be read.
    pub(crate) async fn derivatives_of(
        &self,
        reader: &Actor,
        id: EvidenceId,
        grant: Option<&str>,
    ) -> Result<Derivatives, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        if let Some(found) = self.derivatives(reader, &[id], grant).await?.pop() {
            return Ok(found);
        }
        self.evidence(reader, id).await?;
        let reason = format!("{} may not read derived files", reader.role);
        Err(Rejection::new(RejectionCode::PermissionDenied, Rule::R23, "role", reason).into())
    }

    /// Moves a job to the front of the queue. A failed job starts again only with `retry`.
    ///
    /// # Errors
    /// The actor may not watch the item, or the job makes no sense for it.
    pub async fn request_job(
        &self,
        actor: &Actor,
        evidence: EvidenceId,
        kind: JobKind,
        grant: Option<&str>,
        retry: bool,
    ) -> Result<Derivatives, GatewayError> {
        let found = self.derivatives_of(actor, evidence, grant).await?;
        // The ledger decides whether any other file is made again.
        let is_final = |DerivedFile { derivation, .. }: &DerivedFile| match kind {
            JobKind::ViewingCopy => derivation.suits_editor(),
            _ => derivation.has_timeline(),
        };
        let made = DerivedKind::ALL.iter().filter(|it| it.job() == Some(kind));
        let are_final = made.filter_map(|it| found.file(*it)).all(is_final);
        let state = found.job(kind).map(|it| it.state);
        if state == Some(JobState::Running) || state == Some(JobState::Done) && are_final {
            return Ok(found);
        }
        let request =
            RequestJob { original: found.original, kind, grant: grant.map(str::to_owned), retry };
        *self.inner.job_requested_at.lock() = Some(tokio::time::Instant::now());
        self.submit(actor, request.into()).await?;
        self.derivatives_of(actor, evidence, grant).await
    }

    /// Returns the newest pictures or transcripts of the originals that the actor may watch. That is
    /// one entry in the custody log. A picture that cannot be read is left out.
    ///
    /// # Errors
    /// The ledger rejects the request, or a transcript cannot be read.
    pub async fn read_derived(
        &self,
        actor: &Actor,
        originals: &[EvidenceId],
        kinds: &[DerivedKind],
        grant: Option<&str>,
    ) -> Result<Vec<(DerivedFile, Vec<u8>)>, GatewayError> {
        if originals.is_empty() || self.protocol().await? < PROTOCOL_2 {
            return Ok(Vec::new());
        }
        let (originals, kinds) = (originals.to_vec(), kinds.to_vec());
        let request = ReadDerived { originals, kinds, grant: grant.map(str::to_owned) };
        let released: Box<DerivedOutcome> = self.submit(actor, request.into()).await?.try_into()?;
        let bytes: u64 = released.files.iter().map(|it| it.file.size).sum();
        if bytes > READ_BYTES_MAX {
            let reason = format!("has files of {bytes} bytes; must have at most {READ_BYTES_MAX}");
            return Err(Rejection::new(
                RejectionCode::LimitExceeded,
                Rule::I10,
                "evidence",
                reason,
            )
            .into());
        }
        let gateway = self.for_client(actor);
        let reads = stream::iter(released.files).map(move |it| gateway.clone().read_released(it));
        let files: Vec<_> = reads.buffered(CONCURRENT_READS_MAX).try_collect().await?;
        Ok(files.into_iter().flatten().collect())
    }

    async fn read_released(
        self,
        ReleasedFile { file, view }: ReleasedFile,
    ) -> Result<Option<(DerivedFile, Vec<u8>)>, GatewayError> {
        match self.read_whole(view).await {
            Err(error) if !file.derivation.kind.is_text() => {
                warn!(evidence = %file.original, %error, "cannot read a picture");
                Ok(None)
            }
            read => read.map(|bytes| Some((file, bytes))),
        }
    }

    async fn read_whole(self, view: ViewSession) -> Result<Vec<u8>, GatewayError> {
        let (size, mut bytes) = (view.record.parts.size, Vec::new());
        Content::open(self, view).await?.read(0..size, &mut bytes).await?;
        Ok(bytes)
    }

    /// Stores a derived file that a person has made.
    ///
    /// # Errors
    /// The ledger rejects it, or the disks fail.
    pub async fn store_derived(
        &self,
        actor: &Actor,
        original: EvidenceId,
        derivation: Derivation,
        content: Bytes,
    ) -> Result<DerivedFile, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        let upload =
            self.for_client(actor).open_derived(actor, original, derivation.kind, None).await?;
        let parts = [DerivedPart::Data(content), DerivedPart::End(derivation, None)].map(Ok);
        let id = upload.receive_derived(original, stream::iter(parts)).await?;
        let mut files = self.derivatives_of(actor, original, None).await?.files.into_iter();
        files.find(|it| it.id == id).ok_or_else(|| GatewayError::unexpected("GetDerivatives"))
    }

    /// Returns the next seals and destructions of transcripts, from an entry of the custody log on.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn transcript_changes(
        &self,
        from: LogIndex,
    ) -> Result<Vec<TranscriptChange>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(Vec::new());
        }
        self.read(ListTranscriptChanges { from }).await
    }

    /// Returns the media workers and the counts of their jobs.
    ///
    /// # Errors
    /// The cluster is not upgraded yet, or the ledger does not respond.
    pub async fn media_status(&self) -> Result<MediaStatus, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        self.read(GetMediaStatus { now: self.cluster_time() }).await
    }

    /// A client must not stream under one of the gateway's own purposes. Its view would look like a
    /// routine check, and the ledger would release a withheld original.
    pub(crate) fn check_client_purpose(purpose: Option<&str>) -> Result<(), GatewayError> {
        if matches!(purpose, Some(READ_BACK | CLIP_INDEX | REINSPECTION)) {
            let reason = "is reserved for the checks of the gateway; state another one";
            return Err(
                Rejection::new(RejectionCode::InvalidValue, Rule::R18, "purpose", reason).into()
            );
        }
        Ok(())
    }
}
