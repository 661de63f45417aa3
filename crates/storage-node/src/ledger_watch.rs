//! Notices a ledger that has gone back in time, for example to an old copy of its directory
//! (ADR 32). Such a ledger can lack a seal or a legal hold, so the node deletes nothing on its word.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use custos_core::Checkpoint;
use custos_core::health::{Suspicion, SuspicionKind};
use custos_ledger::proofs::GetSignedCheckpoint;
use custos_ledger::{GetCheckpoint, ProveConsistency};
use custos_ports::{Ledger, LedgerError, LedgerExt};
use custos_verify::{key_set, merkle};
use parking_lot::Mutex;
use tokio::time::Instant;

use crate::node_folder::SeenCheckpoint;

/// Members of release 0.1.0 deny storage nodes the proofs, and record each attempt.
const DENIED_PAUSE: Duration = Duration::from_secs(600);

pub(crate) struct LedgerWatch {
    ledger: Arc<dyn Ledger>,
    file: PathBuf,
    seen: Mutex<Option<SeenCheckpoint>>,
    alarm: Mutex<Option<Suspicion>>,
    denied_at: Mutex<Option<Instant>>,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum NotCurrent {
    #[error("{0}")]
    Behind(String),
    #[error(transparent)]
    Ledger(#[from] LedgerError),
}

impl LedgerWatch {
    /// Blocks the thread for one small read.
    pub(crate) fn open(ledger: Arc<dyn Ledger>, file: PathBuf) -> io::Result<Self> {
        let seen = Mutex::new(SeenCheckpoint::load(&file)?);
        Ok(Self { ledger, file, seen, alarm: Mutex::default(), denied_at: Mutex::default() })
    }

    /// Returns the message for people if the last check found the ledger behind.
    pub(crate) fn alarm(&self) -> Option<Suspicion> {
        self.alarm.lock().clone()
    }

    /// Returns the checkpoint of the ledger, if its log continues the one that this node has seen,
    /// or if it records a restore since then.
    pub(crate) async fn check(&self) -> Result<Checkpoint, NotCurrent> {
        let seen = self.seen.lock().clone();
        let current = self.ledger.read(GetCheckpoint).await?;
        let Some(seen) = seen else { return Ok(current) };
        if self.continues(&seen, &current).await? || self.was_restored_since(&seen).await {
            *self.alarm.lock() = None;
            return Ok(current);
        }
        let rest = format!(
            ": its custody log does not begin with the {} entries that this node \
             has seen, and no restore is on record. The node deletes nothing until the ledger's \
             newest data is back or a backup is restored; see docs/operating/ledger-damage.md",
            seen.size
        );
        let suspicion = Suspicion::new(SuspicionKind::LedgerBehind, rest);
        let message = suspicion.to_string();
        if self.alarm.lock().replace(suspicion).is_none() {
            tracing::error!(entries = current.size, "{message}");
        }
        Err(NotCurrent::Behind(message))
    }

    /// Checks the ledger, and remembers its checkpoint.
    pub(crate) async fn follow(&self) -> Result<(), NotCurrent> {
        let current = self.check().await?;
        let Checkpoint { size, root, .. } = current;
        if self.seen.lock().as_ref().is_some_and(|seen| seen.root == root) {
            return Ok(());
        }
        let Some(mut restores) = self.restores().await? else { return Ok(()) };
        // Otherwise one member could stop all deletions for good with an invented checkpoint.
        let confirmed = self.ledger.read_majority(ProveConsistency { old: size, size: Some(size) });
        if self.unless_denied(confirmed).await?.flatten().is_none_or(|it| it.checkpoint != current)
        {
            return Ok(());
        }
        restores.extend(self.seen.lock().iter().flat_map(|it| it.restores.clone()));
        restores.sort();
        restores.dedup();
        let (seen, file) = (SeenCheckpoint { size, root, restores }, self.file.clone());
        *self.seen.lock() = Some(seen.clone());
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || seen.save(&file)).await {
            tracing::warn!(%error, file = %self.file.display(), "cannot record the checkpoint");
        }
        Ok(())
    }

    /// The size is not enough, because a log that was cut grows again.
    async fn continues(
        &self,
        seen: &SeenCheckpoint,
        now: &Checkpoint,
    ) -> Result<bool, LedgerError> {
        if now.size <= seen.size {
            return Ok(now.root == seen.root);
        }
        let proof = self.ledger.read(ProveConsistency { old: seen.size, size: Some(now.size) });
        let Some(proof) = self.unless_denied(proof).await? else {
            return Ok(self.alarm().is_none());
        };
        Ok(proof.is_some_and(|it| {
            merkle::verify_consistency(seen.size, &seen.root, now.size, &now.root, &it.path).is_ok()
        }))
    }

    /// A ledger that is behind may be unable to sign, so an error must not hide the alarm.
    async fn was_restored_since(&self, seen: &SeenCheckpoint) -> bool {
        let restores = self.restores().await.ok().flatten().unwrap_or_default();
        restores.iter().any(|it| !seen.restores.contains(it))
    }

    /// Returns the origins that restores have given to the log.
    async fn restores(&self) -> Result<Option<Vec<String>>, LedgerError> {
        let signed = self.ledger.read(GetSignedCheckpoint { min_size: 1 });
        Ok(self.unless_denied(signed).await?.map(|signed| {
            let sets = key_set::parse_list(&signed.key_sets).unwrap_or_default().into_iter();
            sets.filter_map(|(set, _)| set.restored.map(|_| set.origin)).collect()
        }))
    }

    /// Returns `None` if a member denies the query, or has denied one recently.
    async fn unless_denied<T>(
        &self,
        query: impl Future<Output = Result<T, LedgerError>>,
    ) -> Result<Option<T>, LedgerError> {
        if self.denied_at.lock().is_some_and(|at| at.elapsed() < DENIED_PAUSE) {
            return Ok(None);
        }
        match query.await {
            Err(LedgerError::Rejected(_)) => {
                *self.denied_at.lock() = Some(Instant::now());
                Ok(None)
            }
            response => response.map(Some),
        }
    }
}
