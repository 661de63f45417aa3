//! Protects what this member knows as committed from a member that claims to lead (ADR 17).
//!
//! openraft trusts the leader. For example, an entry with a high term and a low index moves the
//! commit index back, after which committed entries can be replaced.

use openraft::{
    EntryPayload,
    raft::{AppendEntriesRequest, AppendEntriesResponse},
};
use tokio::sync::Mutex;

use super::continuity::is_continuous;
use crate::{
    raft_types::{LogId, Raft, Snapshot, TypeConfig, Vote},
    state::StateReader,
    tasks,
};

type Append = AppendEntriesRequest<TypeConfig>;

/// Checks entries and snapshots, and passes them to Raft one at a time.
pub(crate) struct Follower {
    raft: Raft,
    /// `None` in simulations, whose snapshots are not databases.
    state: Option<StateReader>,
    /// Leader and last committed entry after the last successful append. Saves a request to Raft.
    following: Mutex<Option<(Vote, Option<LogId>)>>,
}

impl Follower {
    pub(crate) fn new(raft: Raft, state: Option<StateReader>) -> Self {
        Self { raft, state, following: Mutex::default() }
    }

    pub(super) async fn append(
        &self,
        mut append: Append,
    ) -> Result<AppendEntriesResponse<u64>, String> {
        if !is_continuous(&append) {
            return Err("the entries have a gap".to_owned());
        }
        // `apply` cannot skip such an entry, because a member with another release may decode it.
        for entry in &append.entries {
            if let EntryPayload::Normal(batch) = &entry.payload {
                let id = entry.log_id;
                batch.check().map_err(|error| format!("cannot decode entry {id}: {error}"))?;
            }
        }
        let vote = append.vote;
        let mut following = self.following.lock().await;
        let committed = match following.take() {
            Some((leader, committed)) if leader == vote => committed,
            _ => match self.follow(vote).await? {
                Some(higher) => return Ok(AppendEntriesResponse::HigherVote(higher)),
                None => self.committed().await?,
            },
        };
        let entries = append.entries.iter().map(|entry| entry.log_id);
        let ids: Vec<_> = append.prev_log_id.into_iter().chain(entries).collect();
        // The request proves nothing about later entries.
        append.leader_commit = append.leader_commit.min(ids.last().copied());
        check_one_log(vote, ids.into_iter().chain(append.leader_commit).chain(committed))?;
        let committed = committed.max(append.leader_commit);
        let response = self.raft.append_entries(append).await.map_err(|it| it.to_string())?;
        *following = response.is_success().then_some((vote, committed));
        Ok(response)
    }

    /// Installs a snapshot if it continues the state. Returns this member's vote afterwards.
    pub(super) async fn install(&self, vote: Vote, snapshot: Snapshot) -> Result<Vote, String> {
        let (meta, committed) = (&snapshot.meta, self.committed().await?);
        if meta.last_log_id <= committed {
            return Ok(self.follow(vote).await?.unwrap_or(vote));
        }
        let membership = *meta.last_membership.log_id();
        check_one_log(vote, [committed, membership, meta.last_log_id].into_iter().flatten())?;
        if let Some(state) = &self.state {
            let applied = tasks::wait_for(self.raft.metrics(), |it| it.last_applied >= committed);
            applied.await.map_err(|error| error.to_string())?;
            let checked = state.check_snapshot(*snapshot.snapshot.clone()).await;
            checked.map_err(|error| error.to_string())?;
        }
        // The check can take minutes, so it does not hold the lock.
        let mut following = self.following.lock().await;
        *following = None;
        if let Some(higher) = self.follow(vote).await? {
            return Ok(higher);
        }
        if self.committed().await? != committed {
            return Err("entries were committed while the snapshot was checked".to_owned());
        }
        let installed = self.raft.install_full_snapshot(vote, snapshot).await;
        Ok(installed.map_err(|error| error.to_string())?.vote)
    }

    /// Accepts a leader, so that this member commits nothing by itself. Returns this member's vote
    /// instead if it is higher.
    async fn follow(&self, vote: Vote) -> Result<Option<Vote>, String> {
        if !vote.committed {
            return Err("the vote is not that of a leader".to_owned());
        }
        let empty = Append { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
        match self.raft.append_entries(empty).await.map_err(|error| error.to_string())? {
            AppendEntriesResponse::HigherVote(higher) => Ok(Some(higher)),
            _ => Ok(None),
        }
    }

    async fn committed(&self) -> Result<Option<LogId>, String> {
        self.raft.with_raft_state(|state| state.committed).await.map_err(|error| error.to_string())
    }
}

/// Checks that the log of `leader` can have all these entries: each index has one entry, and terms
/// neither go back nor exceed that of the leader.
fn check_one_log(leader: Vote, ids: impl Iterator<Item = LogId>) -> Result<(), String> {
    let mut ids: Vec<_> = ids.collect();
    ids.sort_unstable();
    ids.dedup();
    if let Some([first, second]) = ids.windows(2).find(|pair| pair[0].index >= pair[1].index) {
        return Err(format!("entry {second} contradicts entry {first}"));
    }
    match ids.last() {
        Some(last) if last.leader_id > leader.leader_id => {
            Err(format!("entry {last} is newer than its leader {leader}"))
        }
        _ => Ok(()),
    }
}
