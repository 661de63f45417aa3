//! What a package needs from the cluster.

use async_trait::async_trait;
use bytes::Bytes;
use custos_core::{
    CustodyEntry, EvidenceId, EvidenceSummary, LogIndex,
    records::{CreateExport, DoubtfulTimes, Revision},
};
use custos_ledger::proofs::{EndorsementProof, GetRelease, Release};
use futures::stream::BoxStream;

use super::CaseStatus;

/// The evidence of a cluster, as the person who exports may read it.
#[async_trait]
pub trait Source: Sync {
    /// Why a call failed.
    type Error: Send;

    /// Executes the command, and returns the entry of its result. Returns `None` if the cluster
    /// cannot execute it yet, as during an upgrade.
    async fn create_export(
        &self,
        command: CreateExport,
    ) -> Result<Option<CustodyEntry>, Self::Error>;

    /// Returns the gaps and the open findings of a case.
    async fn case_status(&self, case: &str) -> CaseStatus;

    /// Lists the evidence of a case.
    async fn evidence_of_case(&self, case: &str) -> Result<Vec<EvidenceId>, Self::Error>;

    /// Returns the record of evidence.
    async fn evidence(&self, id: EvidenceId) -> Result<EvidenceSummary, Self::Error>;

    /// Returns the record of a grant.
    async fn grant(&self, id: &str) -> Result<Revision, Self::Error>;

    /// Records a copy of the whole evidence in the custody log, and streams it.
    async fn copy<'a>(
        &'a self,
        id: EvidenceId,
        grant: Option<&str>,
        purpose: Option<&str>,
    ) -> Result<Download<'a, Self::Error>, Self::Error>;

    /// Records a copy of the clip that a grant allows, and streams it.
    async fn copy_clip<'a>(
        &'a self,
        id: EvidenceId,
        grant: &str,
        purpose: Option<&str>,
    ) -> Result<ClipDownload<'a, Self::Error>, Self::Error>;

    /// Returns the signed note of a checkpoint with all entries so far, and the list of key sets.
    async fn signed_checkpoint(&self) -> Result<(String, String), Self::Error>;

    /// Streams the history that ends with a copy, in parts of complete lines. Its proofs lead to
    /// the checkpoint of `log_size` entries.
    fn history(&self, copy: LogIndex, log_size: u64) -> BoxStream<'_, Result<String, Self::Error>>;

    /// Returns the proof of a redacted copy, or `None` for any other ID.
    async fn release(&self, query: GetRelease) -> Result<Option<Release>, Self::Error>;

    /// Returns the entries that were made with a wrong or unconfirmed clock.
    async fn doubtful_times(&self) -> Result<DoubtfulTimes, Self::Error>;

    /// Lists the notes about evidence.
    async fn notes(&self, id: EvidenceId) -> Result<Vec<Revision>, Self::Error>;

    /// Returns the earliest time-stamp and the newest cosignatures that cover an entry.
    async fn endorsements(
        &self,
        entry: LogIndex,
        log_size: u64,
    ) -> Result<Vec<EndorsementProof>, Self::Error>;
}

/// A copy that has started.
pub struct Download<'a, E> {
    /// The entry that records it.
    pub log_index: LogIndex,
    /// Its length in bytes.
    pub size: u64,
    /// Its content. The check of the package verifies it.
    pub bytes: BoxStream<'a, Result<Bytes, E>>,
}

/// A copy of a clip that has started.
pub struct ClipDownload<'a, E> {
    /// The playable file.
    pub file: Download<'a, E>,
    /// The extension of its name, without a dot.
    pub extension: String,
    /// Which bytes of the evidence it has.
    pub layout: String,
    /// Leads from these bytes to the sealed hash.
    pub proof: Vec<u8>,
}
