//! Keeps the index of spoken words current. It follows the ledger's list of changed transcripts, and
//! is rebuilt from the start of that list whenever it cannot be used.

use std::{path::PathBuf, sync::Arc, time::Duration};

use custos_codec::DataKey;
use custos_core::{Actor, ErrorKind, EvidenceId, LogIndex};
use custos_transcript::{Entry, IndexError, Phrases, Progress, TranscriptIndex};
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};
use tracing::{debug, warn};

use super::{TRANSCRIPTS_MAX, blocking};
use crate::{Gateway, GatewayError};

const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Each attempt to read transcripts is an entry of the custody log, so the pauses grow up to this.
const PAUSE_MAX: Duration = Duration::from_secs(3600);
/// The key of the index is wrapped like the data key of evidence with this ID, which none has.
const KEY_OWNER: EvidenceId = EvidenceId(*b"index of speech\0");

/// What searches share with the indexer.
#[derive(Default)]
pub(crate) struct SpokenWords(Mutex<Option<(Arc<TranscriptIndex>, Progress)>>);

impl SpokenWords {
    /// There is no index before the first transcript, nor after a failure.
    fn current(&self) -> Option<(Arc<TranscriptIndex>, Progress)> {
        self.0.lock().clone()
    }

    /// Runs work on the index. If it fails, the indexer verifies the index before its next use.
    async fn guarded<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> Result<T, IndexError> + Send + 'static,
    ) -> Result<T, GatewayError> {
        let result = blocking(|| work().map_err(|it| it.to_string())).await;
        result.unwrap_or_else(|panic| Err(panic.to_string())).map_err(|cause| {
            self.0.lock().take();
            GatewayError::new(ErrorKind::Unavailable, format!("the index of spoken words: {cause}"))
        })
    }
}

/// The sorted items in which the phrases of a search can be spoken.
pub(super) struct Candidates {
    pub(super) items: Vec<EvidenceId>,
    pub(super) is_incomplete: bool,
}

impl Gateway {
    /// Keeps the index of spoken words in a directory. It never returns.
    pub async fn run_transcript_index(self, dir: PathBuf) {
        let retries = Retries { at: Instant::now(), pause: POLL_INTERVAL, after: None };
        let (mut indexer, mut pause) = (Indexer { gateway: self, dir, retries }, POLL_INTERVAL);
        loop {
            match indexer.step().await {
                Ok(Step::Behind) => continue,
                Ok(Step::Current) => pause = POLL_INTERVAL,
                Err(GatewayError::Ledger(error)) => debug!(%error, "transcripts are indexed later"),
                Err(error) => {
                    warn!(%error, dir = %indexer.dir.display(), "transcripts cannot be indexed");
                    pause = PAUSE_MAX.min(2 * pause);
                }
            }
            sleep(pause).await;
        }
    }

    pub(super) async fn candidates(&self, phrases: Phrases) -> Result<Candidates, GatewayError> {
        let words = &self.inner.spoken_words;
        let Some((index, progress)) = words.current() else {
            let is_incomplete = !self.transcript_changes(LogIndex(0)).await?.is_empty();
            return Ok(Candidates { items: Vec::new(), is_incomplete });
        };
        // A busy cluster always has a few transcripts of the last seconds.
        let behind = self.transcript_changes(LogIndex(progress.log_index)).await?.len();
        let search = move || {
            let is_incomplete = behind > TRANSCRIPTS_MAX || !index.unread()?.is_empty();
            Ok(Candidates { items: index.candidates(&phrases)?, is_incomplete })
        };
        words.guarded(search).await
    }
}

enum Step {
    Behind,
    Current,
}

struct Indexer {
    gateway: Gateway,
    dir: PathBuf,
    retries: Retries,
}

/// The next pass over the transcripts that could not be read.
struct Retries {
    at: Instant,
    pause: Duration,
    after: Option<EvidenceId>,
}

impl Indexer {
    fn words(&self) -> &SpokenWords {
        &self.gateway.inner.spoken_words
    }

    async fn step(&mut self) -> Result<Step, GatewayError> {
        // Deleting the directory is the way to ask for a rebuild.
        if !TranscriptIndex::exists(&self.dir) || self.words().current().is_none() {
            self.open().await?;
        }
        let (index, progress) = self.words().current().unzip();
        let from = LogIndex(progress.map_or(0, |it| it.log_index));
        let changes = self.gateway.transcript_changes(from).await?.into_iter();
        let mut changes: Vec<_> = changes
            .map(|it| Progress { log_index: it.log_index.0, original: it.original })
            .collect();
        if let Some(progress) = progress {
            let Some(at) = changes.iter().position(|it| *it == progress) else {
                self.discard("it belongs to another custody log").await?;
                return Ok(Step::Behind);
            };
            changes.drain(..=at);
        }
        changes.truncate(TRANSCRIPTS_MAX);
        match (changes.last().copied(), index, progress) {
            (Some(last), index, _) => {
                self.update(index, changes.iter().map(|it| it.original).collect(), last).await?;
                Ok(if changes.len() == TRANSCRIPTS_MAX { Step::Behind } else { Step::Current })
            }
            (None, Some(index), Some(progress)) if Instant::now() >= self.retries.at => {
                self.retry(index, progress).await
            }
            _ => Ok(Step::Current),
        }
    }

    async fn open(&self) -> Result<(), GatewayError> {
        let (dir, keys) = (self.dir.clone(), self.gateway.inner.deps.key_ring.clone());
        let open = move || {
            let unwrap = |wrapped: &[u8]| Some(*keys.unwrap(wrapped, KEY_OWNER).ok()?.expose());
            TranscriptIndex::exists(&dir).then(|| TranscriptIndex::open(&dir, unwrap)).transpose()
        };
        match self.words().guarded(open).await {
            Ok(opened) => *self.words().0.lock() = opened.map(|(it, at)| (Arc::new(it), at)),
            Err(error) => self.discard(&error.to_string()).await?,
        }
        Ok(())
    }

    async fn discard(&self, cause: &str) -> Result<(), GatewayError> {
        warn!(cause, "the index of spoken words is rebuilt");
        self.words().0.lock().take();
        let dir = self.dir.clone();
        self.words().guarded(move || Ok(TranscriptIndex::delete(&dir)?)).await
    }

    async fn create(&self) -> Result<Arc<TranscriptIndex>, GatewayError> {
        let (deps, dir) = (&self.gateway.inner.deps, self.dir.clone());
        let key = (*deps.entropy).array();
        let wrapped = deps.key_ring.wrap(&DataKey::new(key), KEY_OWNER);
        self.words()
            .guarded(move || TranscriptIndex::create(&dir, key, wrapped).map(Arc::new))
            .await
    }

    async fn update(
        &self,
        index: Option<Arc<TranscriptIndex>>,
        mut items: Vec<EvidenceId>,
        progress: Progress,
    ) -> Result<(), GatewayError> {
        let index = match index {
            Some(index) => index,
            None => self.create().await?,
        };
        items.sort_unstable();
        items.dedup();
        let mut read = self.gateway.readable_transcripts(&Actor::system(), &items, None).await;
        let entries = items.into_iter().map(move |id| match read.remove(&id) {
            Some(Some(transcript)) => (id, Entry::Transcript(transcript)),
            Some(None) => (id, Entry::Unread),
            None => (id, Entry::Destroyed),
        });
        let update = move || index.update(entries, progress).map(|()| index);
        let index = self.words().guarded(update).await?;
        *self.words().0.lock() = Some((index, progress));
        Ok(())
    }

    async fn retry(
        &mut self,
        index: Arc<TranscriptIndex>,
        progress: Progress,
    ) -> Result<Step, GatewayError> {
        let asked = index.clone();
        let mut items = self.words().guarded(move || asked.unread()).await?;
        let Retries { at, pause, after } = &mut self.retries;
        let next_pause = if items.is_empty() { POLL_INTERVAL } else { PAUSE_MAX.min(2 * *pause) };
        items.retain(|it| Some(*it) > *after);
        items.truncate(TRANSCRIPTS_MAX);
        *after = items.last().copied();
        if items.is_empty() {
            (*at, *pause) = (Instant::now() + next_pause, next_pause);
            return Ok(Step::Current);
        }
        self.update(Some(index), items, progress).await.map(|()| Step::Behind)
    }
}
