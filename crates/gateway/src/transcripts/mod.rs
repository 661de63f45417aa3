//! Reads and corrects transcripts. `indexer` keeps the index of spoken words, and `search` uses it
//! (ADR 56).

mod indexer;
mod search;

use std::collections::BTreeMap;

use custos_core::{
    Actor, ErrorKind, EvidenceId, Rejection, RejectionCode, Rule,
    derived::{Derivation, DerivedKind, JobKind},
};
use custos_ledger::maintenance::PROTOCOL_2;
use custos_transcript::{Correction, Transcript};

pub(crate) use self::indexer::SpokenWords;
pub use self::search::{SpokenPage, SpokenResult};
use crate::{Gateway, GatewayError};

/// Most transcripts that one request holds in memory.
const TRANSCRIPTS_MAX: usize = 50;
/// How often a correction is applied again because somebody else has stored one meanwhile.
const CONFLICTS_MAX: usize = 5;

/// The current version of a transcript.
struct Version {
    /// The ID of its derived file.
    file: EvidenceId,
    transcript: Transcript,
}

impl Gateway {
    /// Returns a transcript with its corrections, after the custody log has recorded the read.
    ///
    /// # Errors
    /// The reader may not watch the item, or `NotFound` with the reason why it has no transcript.
    pub async fn transcript(
        &self,
        reader: &Actor,
        original: EvidenceId,
        grant: Option<&str>,
    ) -> Result<Transcript, GatewayError> {
        Ok(self.version(reader, original, grant).await?.transcript)
    }

    /// Gives lines, counted from 1, another text, and stores the result as a further derived file.
    ///
    /// # Errors
    /// A line or text is invalid, or the actor may not both watch the item and write notes.
    pub async fn correct_transcript(
        &self,
        actor: &Actor,
        original: EvidenceId,
        lines: &[(u32, String)],
    ) -> Result<Transcript, GatewayError> {
        let mut conflicts = 0;
        loop {
            let Version { file, mut transcript } = self.version(actor, original, None).await?;
            let mut changed = 0;
            for (line, text) in lines {
                let (text, by, at) = (text.clone(), actor.name.clone(), self.now());
                changed += usize::from(transcript.correct(*line, Correction { text, by, at })?);
            }
            if changed == 0 {
                return Ok(transcript);
            }
            let (kind, settings) = (DerivedKind::Correction, format!("corrected lines: {changed}"));
            let derivation = Derivation::new(kind, Transcript::MEDIA_TYPE, "custos", settings)
                .with_fact("replaces", file);
            match self.store_derived(actor, original, derivation, transcript.encode().into()).await
            {
                Err(error) if error.kind() == ErrorKind::Aborted && conflicts < CONFLICTS_MAX => {
                    conflicts += 1
                }
                stored => return stored.map(|_| transcript),
            }
        }
    }

    async fn version(
        &self,
        reader: &Actor,
        original: EvidenceId,
        grant: Option<&str>,
    ) -> Result<Version, GatewayError> {
        self.check_cluster_has(PROTOCOL_2).await?;
        if let Some((_, version)) = self.versions(reader, &[original], grant).await?.pop_first() {
            return Ok(version);
        }
        self.evidence(reader, original).await?;
        let derivatives = self.derivatives(reader, &[original], grant).await?;
        if derivatives.iter().any(|it| it.file(DerivedKind::Transcript).is_some()) {
            let reason = "a transcript needs a role, or a valid grant, to watch the whole item";
            return Err(
                Rejection::new(RejectionCode::GrantRequired, Rule::R18, "grant", reason).into()
            );
        }
        let reason = match derivatives.first().and_then(|it| it.job(JobKind::Transcript)) {
            Some(job) if job.detail.is_empty() => {
                format!("there is none; its job is {}", job.state)
            }
            Some(job) => format!("there is none; its job is {}: {}", job.state, job.detail),
            None => format!("there is none; run `custos derived make {original} transcript`"),
        };
        Err(Rejection::new(RejectionCode::NotFound, Rule::R26, "transcript", reason).into())
    }

    /// Leaves out the items that have no transcript, or that the reader may not watch.
    async fn versions(
        &self,
        reader: &Actor,
        originals: &[EvidenceId],
        grant: Option<&str>,
    ) -> Result<BTreeMap<EvidenceId, Version>, GatewayError> {
        let kinds = [DerivedKind::Transcript, DerivedKind::Correction];
        let mut files = self.read_derived(reader, originals, &kinds, grant).await?;
        files.sort_by_key(|(file, _)| {
            (file.original, file.derivation.kind != DerivedKind::Correction)
        });
        files.dedup_by_key(|(file, _)| file.original);
        let versions = files.into_iter().map(|(file, bytes)| {
            let transcript = Transcript::decode(&bytes).map_err(|it| {
                GatewayError::new(ErrorKind::Integrity, format!("{}: {it}", file.id))
            })?;
            Ok((file.original, Version { file: file.id, transcript }))
        });
        blocking(|| versions.collect()).await?
    }

    /// As [`versions`](Self::versions), but a transcript that cannot be read is `None`, so that it
    /// does not hide the others.
    async fn readable_transcripts(
        &self,
        reader: &Actor,
        originals: &[EvidenceId],
        grant: Option<&str>,
    ) -> BTreeMap<EvidenceId, Option<Transcript>> {
        let (mut found, mut batches) = (BTreeMap::new(), vec![originals]);
        while let Some(batch) = batches.pop() {
            match (self.versions(reader, batch, grant).await, batch) {
                (Ok(read), _) => {
                    found.extend(read.into_iter().map(|(id, it)| (id, Some(it.transcript))))
                }
                (Err(error), [evidence]) => {
                    tracing::warn!(%evidence, %error, "a transcript cannot be read");
                    found.insert(*evidence, None);
                }
                (Err(GatewayError::Ledger(error)), _) if error.kind() == ErrorKind::Unavailable => {
                    found.extend(batch.iter().map(|it| (*it, None)))
                }
                (Err(_), _) => batches.extend(batch.chunks(1)),
            }
        }
        found
    }
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, GatewayError> {
    tokio::task::spawn_blocking(work).await.map_err(GatewayError::internal)
}
