//! Collects the signatures of the members over checkpoints and key sets, and commits them
//! (ADR 25). Any member does this when a caller needs a checkpoint, so an idle log costs nothing.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use custos_core::{Actor, ErrorKind};
use custos_ledger::{
    Command, Envelope,
    proofs::{LogState, Publication, checkpoint_at},
};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerState, RaftPeer};
use custos_raftstore::RaftStoreHandle;
use custos_remote::RaftTransport;
use custos_verify::{
    key_set::KeySet,
    note::{Checkpoint, Note},
    text::base64_hash,
};
use custos_wire::internal_v1::SignRequest;
use futures::{FutureExt, StreamExt, future::join_all, stream::FuturesUnordered};
use parking_lot::Mutex;
use tokio::{
    task::spawn_blocking,
    time::{sleep, timeout},
};
use tracing::{info, warn};

use crate::signer::{SOLE_MEMBER_NAME, Signer, size_in};

/// Interval at which the key set is compared with the members.
const KEYS_INTERVAL: Duration = Duration::from_secs(1);
/// Longest wait of a caller for a checkpoint. A gateway waits 5 s, and must learn the reason.
const PUBLISH_TIME_MAX: Duration = Duration::from_secs(4);
/// Longest wait for another member to say what it has signed.
const COMPARE_TIME_MAX: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_millis(100);
/// A key set is reported if it cannot be changed for so many intervals.
const FAILURES_BEFORE_WARNING: u32 = 30;

/// The part of a member that signs the custody log.
#[derive(Clone)]
pub struct Checkpoints(Arc<Shared>);

struct Shared {
    store: RaftStoreHandle,
    signer: Mutex<Signer>,
    public_key: [u8; 32],
    group: Option<Group>,
    entropy: Arc<dyn Entropy>,
    /// Callers that wait for it share the next checkpoint.
    publishing: tokio::sync::Mutex<()>,
}

/// The Raft group of a member.
pub struct Group {
    /// Name of this member.
    pub name: String,
    /// Connections to the others.
    pub transport: RaftTransport,
    /// Their endpoints in the configuration, which a leader cannot change.
    pub configured: Vec<String>,
    /// Whether a signature needs the responses of all of them, and of all voters.
    pub compare_with_all: bool,
}

fn unavailable(reason: impl ToString) -> LedgerError {
    LedgerError::Unavailable { reason: reason.to_string() }
}

/// Returns `None` for a checkpoint of another log.
fn parse_checkpoint(text: &str, origin: &str) -> Option<Checkpoint> {
    let root = base64_hash(text.lines().nth(2)?).ok()?;
    let checkpoint = Checkpoint { origin: origin.to_owned(), size: size_in(text)?, root };
    (checkpoint.to_string() == text).then_some(checkpoint)
}

impl Checkpoints {
    /// `group` is `None` for a ledger without Raft.
    #[must_use]
    pub fn new(
        store: RaftStoreHandle,
        signer: Signer,
        group: Option<Group>,
        entropy: Arc<dyn Entropy>,
    ) -> Self {
        let (public_key, signer, publishing) = (signer.public_key(), signer.into(), ().into());
        Self(Arc::new(Shared { store, signer, public_key, group, entropy, publishing }))
    }

    pub(crate) fn store(&self) -> &RaftStoreHandle {
        &self.0.store
    }

    /// Reads a few small values, which are nearly always in memory.
    pub(crate) fn state(&self) -> Result<LogState, LedgerError> {
        self.0.store.with_snapshot(|kv| LogState::read(&kv))
    }

    /// Keeps the key set equal to the voters, and the own key files intact. Never returns.
    pub async fn maintain_keys(self) {
        let mut failures = 0;
        loop {
            let shared = self.0.clone();
            let repair = move || shared.signer.lock().repair_files().map_err(unavailable);
            let repaired = spawn_blocking(repair).await.map_err(unavailable).flatten();
            match self.update_keys().await.and(repaired) {
                Ok(()) => failures = 0,
                Err(error) => {
                    failures += 1;
                    if failures == FAILURES_BEFORE_WARNING {
                        warn!(%error, "cannot maintain the keys of the custody log");
                    }
                }
            }
            sleep(KEYS_INTERVAL).await;
        }
    }

    /// Returns when a committed checkpoint has `min_size` entries, or all that exist now.
    pub(crate) async fn publish(&self, min_size: u64) -> Result<(), LedgerError> {
        let mut state = self.state()?;
        if !(1..=state.size).contains(&min_size) {
            self.0.store.wait_until_current().await?;
            state = self.state()?;
        }
        let wanted = min_size.clamp(1, state.size.max(1));
        if state.signed_size >= wanted {
            return Ok(());
        }
        let mut failure =
            "the members have not signed in time; check `custos ledger ls`".to_owned();
        let attempts = async {
            let _turn = self.0.publishing.lock().await;
            while let Err(error) = self.try_publish(wanted).await {
                failure = error.to_string();
                // A member may have joined or lost its key. The next attempt reports a failure.
                let _ = self.update_keys().await;
                sleep(RETRY_PAUSE).await;
            }
        };
        let published = timeout(PUBLISH_TIME_MAX, attempts).await;
        published.map_err(|_| {
            warn!(failure, "no signed checkpoint");
            unavailable(format!("no signed checkpoint: {failure}"))
        })
    }

    async fn try_publish(&self, wanted: u64) -> Result<(), LedgerError> {
        let state = self.state()?;
        if state.signed_size >= wanted {
            return Ok(());
        }
        let keys = state.keys.ok_or_else(|| unavailable("the members have no key set yet"))?;
        let checkpoint = self.0.store.with_snapshot(|kv| checkpoint_at(&kv, state.size))?;
        let text = checkpoint.ok_or_else(|| unavailable("the state was replaced"))?.to_string();
        let note = self.collect(&text, &keys).await?;
        self.submit(Publication::Checkpoint(note)).await
    }

    async fn update_keys(&self) -> Result<(), LedgerError> {
        let state = self.state()?;
        let is_known = |keys: &KeySet| keys.keys.iter().any(|it| it.public == self.0.public_key);
        if !state.keys.as_ref().is_some_and(is_known) {
            let others = self.other_voters()?;
            join_all(others.iter().map(|peer| self.ask(peer, &state.origin, ""))).await;
        }
        let voters = self.voter_names()?;
        let Some(next) = self.0.signer.lock().next_key_set(&state, &voters) else { return Ok(()) };
        let signers = state.signers_of(&next);
        let note = self.collect(&next.to_string(), signers).await?;
        self.submit(Publication::KeySet(note)).await?;
        let (number, keys) = (next.number, next.keys.len());
        if number > 1 && *signers == next {
            warn!(number, keys, "the earlier keys could not sign the new key set; publish it");
        } else {
            info!(number, keys, "new key set of the custody log");
        }
        Ok(())
    }

    /// Commits signatures, and waits until this member has applied them.
    pub(crate) async fn submit(&self, publication: Publication) -> Result<(), LedgerError> {
        self.submit_command(Command::Publish(publication)).await
    }

    pub(crate) async fn submit_command(&self, command: Command) -> Result<(), LedgerError> {
        let Shared { store, entropy, .. } = &*self.0;
        let (request_id, entry_salt) = (entropy.array(), entropy.array());
        store
            .submit(Envelope {
                signature: None,
                request_id,
                actor: Actor::system(),
                entry_salt,
                command,
            })
            .await?;
        store.wait_until_current().await
    }

    /// Returns the note as soon as a quorum of `keys` has signed the text.
    async fn collect(&self, text: &str, keys: &KeySet) -> Result<String, LedgerError> {
        let others = self.other_voters()?;
        let mut responses: FuturesUnordered<_> =
            others.iter().map(|peer| self.ask(peer, &keys.origin, text).boxed()).collect();
        responses.push(self.sign(text.to_owned(), None).boxed());
        let (mut note, mut missing, mut failures) =
            (format!("{text}\n"), keys.keys.clone(), vec![]);
        while let Some(response) = responses.next().await {
            let signer = response.and_then(|line| {
                let alone = format!("{text}\n{line}");
                let parsed = Note::parse(&alone).ok().filter(|_| line.lines().count() == 1);
                let at = parsed.and_then(|it| missing.iter().position(|key| it.is_signed_by(key)));
                at.map(|at| (at, line)).ok_or_else(|| unavailable("a signature is invalid"))
            });
            match signer {
                Ok((at, line)) => {
                    missing.remove(at);
                    note += &line;
                }
                Err(LedgerError::Unavailable { reason }) => failures.push(reason),
                Err(error) => failures.push(error.to_string()),
            }
            if keys.keys.len() - missing.len() >= keys.quorum() {
                return Ok(note);
            }
        }
        let (quorum, failures) = (keys.quorum(), failures.join("; "));
        Err(unavailable(format!("fewer than {quorum} members have signed ({failures})")))
    }

    async fn ask(&self, peer: &RaftPeer, origin: &str, text: &str) -> Result<String, LedgerError> {
        let Group { transport, .. } =
            self.0.group.as_ref().expect("only a group has other members");
        let (origin, text) = (origin.to_owned(), text.to_owned());
        let request = SignRequest { origin, public_key: self.0.public_key.to_vec(), text };
        transport.sign(&peer.endpoint, request).await.map_err(unavailable)
    }

    /// Handles the request of the member that has the certificate for `name`.
    pub(crate) async fn respond(
        &self,
        name: &str,
        SignRequest { origin, public_key, text }: SignRequest,
    ) -> Result<String, LedgerError> {
        let state = self.state()?;
        let public_key = public_key.try_into().ok().filter(|_| origin == state.origin);
        let public_key = public_key.ok_or_else(|| unavailable("the caller is of another log"))?;
        self.0.signer.lock().introduce(name, public_key);
        if text.is_empty() {
            return Ok(String::new());
        }
        if size_in(&text).is_none_or(|size| size > state.size) {
            self.0.store.wait_until_current().await?;
        }
        self.sign(text, Some(name)).await
    }

    /// Notes what the member `name` has signed, and returns what this one has signed.
    pub(crate) fn compare(&self, name: &str, checkpoint: &str) -> Result<String, LedgerError> {
        let origin = self.state()?.origin;
        let mut signer = self.0.signer.lock();
        let Some(theirs) = parse_checkpoint(checkpoint, &origin) else { return Ok(String::new()) };
        signer.hear(name, theirs);
        Ok(signer.signed(&origin).map(|it| it.to_string()).unwrap_or_default())
    }

    /// Compares what it has signed with all members that respond, except the one that has asked for
    /// the signature. Two majorities of three can share only a member that lies.
    async fn compare_with_others(&self, asker: Option<&str>) -> Result<(), LedgerError> {
        let Shared { store, signer, group, .. } = &*self.0;
        let origin = self.state()?.origin;
        let (Some(group), Some(own)) = (group, signer.lock().signed(&origin)) else {
            return Ok(());
        };
        let others = self.other_voters()?.into_iter().filter(|it| Some(it.name.as_str()) != asker);
        // The leader controls the addresses of the voters, so the asker can be among the configured ones.
        let endpoints: BTreeSet<_> =
            others.map(|it| it.endpoint).chain(group.configured.clone()).collect();
        let compare = |it| group.transport.compare_signed(it, own.to_string(), COMPARE_TIME_MAX);
        let responses = join_all(endpoints.iter().map(String::as_str).map(compare)).await;
        for (endpoint, response) in endpoints.iter().zip(responses) {
            match response.map(|it| parse_checkpoint(&it, &origin)) {
                Ok(Some(theirs)) => signer.lock().hear(endpoint, theirs),
                // A leader can separate the others with invented revocations.
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {
                    return Err(unavailable(error));
                }
                Err(error) if group.compare_with_all => {
                    return Err(unavailable(format!(
                        "raft.compare_with_all needs all members: {error}"
                    )));
                }
                Ok(None) | Err(_) => {}
            }
        }
        let (heard, size) = (signer.lock().heard(), self.state()?.size);
        if heard.iter().any(|(_, it)| it.size > size) {
            store.wait_until_current().await?;
        }
        store.with_snapshot(|kv| signer.lock().check_heard(&kv, heard))?.map_err(unavailable)
    }

    async fn sign(&self, text: String, asker: Option<&str>) -> Result<String, LedgerError> {
        let is_checkpoint = size_in(&text).is_some();
        let (shared, voters) = (self.0.clone(), self.voter_names()?);
        let sign = move || {
            // The lock is first, so that the snapshot has everything that was signed before.
            let mut signer = shared.signer.lock();
            shared.store.with_snapshot(|kv| signer.sign(&kv, &voters, &text))
        };
        let line = spawn_blocking(sign).await.map_err(unavailable)??.map_err(unavailable)?;
        if is_checkpoint {
            // After the own checkpoint is recorded, so that of two members at least one sees both.
            self.compare_with_others(asker).await?;
        }
        Ok(line)
    }

    fn voters(&self) -> Result<Vec<RaftPeer>, LedgerError> {
        let ids = self.0.store.status().map(|it| it.voters).unwrap_or_default();
        let mut peers = self.0.store.peers()?;
        peers.retain(|peer| ids.contains(&peer.id));
        Ok(peers)
    }

    fn other_voters(&self) -> Result<Vec<RaftPeer>, LedgerError> {
        let Some(Group { name: own, .. }) = &self.0.group else { return Ok(Vec::new()) };
        let mut voters = self.voters()?;
        voters.retain(|peer| peer.name != *own && !peer.endpoint.is_empty());
        Ok(voters)
    }

    fn voter_names(&self) -> Result<Vec<String>, LedgerError> {
        match self.0.group {
            Some(_) => Ok(self.voters()?.into_iter().map(|peer| peer.name).collect()),
            None => Ok(vec![SOLE_MEMBER_NAME.to_owned()]),
        }
    }
}
