use std::ops::Range;

use crate::{
    DeletionAuthorization, DiskReport, Quarantined, ShardEntry, ShardError, ShardKey, ShardPage,
    ShardRead, ShardStore, ShardWrite,
};
use async_trait::async_trait;
use custos_core::{ChunkIndex, EvidenceId, PlacementGroupId};
use custos_ledger::holdings::{Holding, HoldingRequest};

/// Replaces the store of an unavailable disk. All calls return `Offline`.
#[derive(Debug, Clone)]
pub struct OfflineStore {
    name: String,
    reason: String,
}

impl OfflineStore {
    #[must_use]
    pub fn new(name: impl Into<String>, reason: impl Into<String>) -> Self {
        Self { name: name.into(), reason: reason.into() }
    }

    fn error(&self) -> ShardError {
        ShardError::Offline { store: self.name.clone(), reason: self.reason.clone() }
    }
}

#[async_trait]
impl ShardStore for OfflineStore {
    fn name(&self) -> &str {
        &self.name
    }

    async fn write(&self, _: ShardWrite) -> Result<(), ShardError> {
        Err(self.error())
    }

    async fn read(&self, _: &ShardKey, _: Option<Range<u64>>) -> Result<ShardRead, ShardError> {
        Err(self.error())
    }

    async fn list(
        &self,
        _: PlacementGroupId,
        _: EvidenceId,
        _: Option<ShardKey>,
        _: usize,
    ) -> Result<ShardPage, ShardError> {
        Err(self.error())
    }

    async fn list_chunk(
        &self,
        _: PlacementGroupId,
        _: EvidenceId,
        _: ChunkIndex,
    ) -> Result<Vec<ShardEntry>, ShardError> {
        Err(self.error())
    }

    async fn list_all(
        &self,
        _: Option<PlacementGroupId>,
        _: Option<ShardKey>,
        _: usize,
    ) -> Result<ShardPage, ShardError> {
        Err(self.error())
    }

    async fn verify(&self, _: &ShardKey) -> Result<(), ShardError> {
        Err(self.error())
    }

    async fn sign_holding(&self, _: &HoldingRequest) -> Result<Holding, ShardError> {
        Err(self.error())
    }

    async fn quarantine(&self, _: usize) -> Result<Vec<Quarantined>, ShardError> {
        Err(self.error())
    }

    async fn remove(&self, _: &[ShardKey], _: DeletionAuthorization) -> Result<(), ShardError> {
        Err(self.error())
    }

    async fn status(&self) -> DiskReport {
        DiskReport { offline: Some(self.reason.clone()), ..DiskReport::default() }
    }
}
