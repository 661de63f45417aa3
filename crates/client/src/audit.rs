//! Verifies the whole custody log from its public tiles, and recomputes which evidence must be
//! present (invariants I4, I5). That needs no certificate. [`Audit::check_destructions`] and
//! [`Cosigned`] add the checks that need an auditor or a witness.

use std::path::Path;

use custos_gateway_client::audit as inner;
use custos_verify::{
    key_set::KeySet,
    note::{Checkpoint, VerifierKey},
};

pub use crate::shared::audit::*;
use crate::{Client, ClientError, core::EvidenceId};

/// What follows from the entries that were verified so far.
#[derive(Debug, Clone, Default)]
pub struct Audit(inner::Audit);

impl Audit {
    /// Returns the number of verified entries.
    #[must_use]
    pub fn entries(&self) -> u64 {
        self.0.entries()
    }

    /// Returns the number of items that were destroyed by a disposition after their retention.
    #[must_use]
    pub fn destroyed(&self) -> u64 {
        self.0.destroyed()
    }

    /// Returns the items that were sealed and not destroyed.
    pub fn present(&self) -> impl ExactSizeIterator<Item = EvidenceId> {
        self.0.present()
    }

    /// Verifies the new entries of the log at `url`, and calls `progress` with the numbers of the
    /// verified and of all entries. Returns the checkpoint.
    ///
    /// # Errors
    /// The log is unreachable, is not signed with `keys`, does not continue the verified entries,
    /// or breaks a rule.
    pub async fn update(
        self,
        url: &str,
        keys: &KeySet,
        progress: impl FnMut(u64, u64),
    ) -> Result<(Self, Checkpoint), ClientError> {
        let (audit, checkpoint) = self.0.update(url, keys, progress).await?;
        Ok((Self(audit), checkpoint))
    }

    /// Checks each authorized destruction as far as `auditor` may see it. Without a client, only
    /// the public log counts. A destruction that has passed all checks is not checked again.
    ///
    /// # Errors
    /// The store does not respond, or shows an entry that `checkpoint` does not have.
    pub async fn check_destructions(
        &mut self,
        checkpoint: &Checkpoint,
        auditor: Option<&Client>,
    ) -> Result<Vec<Destruction>, ClientError> {
        Ok(self.0.check_destructions(checkpoint, auditor.map(|client| &client.0)).await?)
    }

    /// Reads a state file. A missing one starts a new audit.
    ///
    /// # Errors
    /// It cannot be read or is damaged.
    pub fn load(path: &Path) -> Result<Self, ClientError> {
        Ok(Self(inner::Audit::load(path)?))
    }

    /// Replaces a state file atomically.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn save(&self, path: &Path) -> Result<(), ClientError> {
        Ok(self.0.save(path)?)
    }
}

/// A checkpoint that a witness has signed.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Cosigned {
    /// The name of the witness.
    pub witness: String,
    /// What it has seen.
    pub checkpoint: Checkpoint,
    fetched: inner::Cosigned,
}

impl Cosigned {
    /// Gets the checkpoint from the witness at `witness_url`, or else from the log. Call this before
    /// the audit, so that the audited log is not the older one.
    ///
    /// # Errors
    /// There is no checkpoint, this witness has not signed it, or it reports a split log.
    pub async fn fetch(
        key: &VerifierKey,
        witness_url: Option<&str>,
        log_url: &str,
    ) -> Result<Self, ClientError> {
        let fetched = inner::Cosigned::fetch(key, witness_url, log_url).await?;
        Ok(Self {
            witness: fetched.witness.clone(),
            checkpoint: fetched.checkpoint.clone(),
            fetched,
        })
    }

    /// Checks that the audited log continues this checkpoint.
    ///
    /// # Errors
    /// It does not, or its tiles cannot be read.
    pub async fn compare(&self, log_url: &str, audited: &Checkpoint) -> Result<(), ClientError> {
        // The caller can have changed the public field.
        let mut cosigned = self.fetched.clone();
        cosigned.checkpoint = self.checkpoint.clone();
        Ok(cosigned.compare(log_url, audited).await?)
    }
}
