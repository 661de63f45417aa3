//! Decides when a member stands for election, in place of openraft's timer.
//!
//! openraft draws one election timeout for the life of a process and checks it every 1.5
//! heartbeats. Two members that notice the loss of the leader together then split the votes, and
//! the one with the shorter log blocks the other for another 1.5 s.
//!
//! So members hold a pre-vote (Ongaro, "Consensus: Bridging Theory and Practice", section 9.6):
//! they ask the others whether they hear a leader, and where their logs end. A member becomes a
//! candidate only if a majority would elect it. Among several such members, the one with the
//! longest log and then the highest ID becomes the candidate. A member that reconnects after a
//! partition therefore does not disturb the group. A removed member also notices its removal here,
//! because the others no longer know it.
//!
//! None of this affects safety: openraft grants votes by its own rules.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use custos_core::LedgerMemberId;
use custos_ports::PeerLane;
use futures::future::join_all;
use openraft::{
    ServerState,
    error::{Fatal, RaftError},
    raft::VoteRequest,
};
use tokio::time::{Instant, sleep};

use crate::{
    fault::Fault,
    network::{Group, PreVote, Request, Response},
    raft_types::{LogId, Membership, Raft, Vote},
    tasks,
};

/// A follower rejects other candidates for this long after a heartbeat of the leader.
pub(crate) const LEADER_LEASE: Duration = Duration::from_millis(800);
/// A follower looks for a new leader after this long without a heartbeat: the lease, and some time
/// for a late heartbeat. Much longer than an fsync.
const SILENCE_MAX: Duration = Duration::from_millis(1000);
/// Time for a candidate to be elected.
const CANDIDACY: Duration = Duration::from_millis(500);
/// An election takes four fsyncs in a row, so slow disks need more time. Each term without a leader
/// adds one [`CANDIDACY`], up to so many.
const CANDIDACIES_MAX: u32 = 5;
/// Time for a better candidate to stand. It may be unable to reach the others.
const BETTER_CANDIDATE_WAIT: Duration = Duration::from_millis(600);
/// Longest wait for a pre-vote.
const PRE_VOTE_DEADLINE: Duration = Duration::from_millis(200);
/// Pause after a pre-vote without a majority, or in favor of another member.
const RETRY_PAUSE: Duration = Duration::from_millis(50);
/// Pause while this member leads or is a learner.
const LOOK_PAUSE: Duration = Duration::from_millis(200);

/// Starts elections until it is dropped.
pub(crate) struct Elections {
    raft: Raft,
    group: Group,
    fault: Fault,
    began: Instant,
    /// The last term in which this member knew a leader, or else the term at its start.
    followed_term: AtomicU64,
}

/// Raft state of this member.
struct View {
    me: u64,
    vote: Vote,
    /// Time of the vote, or of the last heartbeat of its leader.
    vote_at: Option<Instant>,
    last_log: Option<LogId>,
    leads: bool,
    /// Last membership in the log.
    membership: Membership,
    /// Last committed membership.
    committed: Membership,
}

impl Elections {
    pub(crate) fn start(raft: Raft, group: Group, fault: Fault) -> Arc<Self> {
        let (began, followed_term) = (Instant::now(), AtomicU64::new(u64::MAX));
        let elections = Arc::new(Self { raft, group, fault, began, followed_term });
        tasks::spawn(keep(Arc::downgrade(&elections)));
        elections
    }

    /// Responds to the pre-vote of another member. Fails if Raft has stopped.
    pub(crate) async fn pre_vote(&self, sender: LedgerMemberId) -> Result<PreVote, Fatal<u64>> {
        Ok(self.view().await?.pre_vote(Instant::now(), sender))
    }

    /// Checks whether to stand for election. Returns the pause until the next check.
    async fn round(&self) -> Result<Duration, Fatal<u64>> {
        let view = self.view().await?;
        let patience = self.patience(view.vote);
        if view.leads {
            return Ok(LOOK_PAUSE);
        }
        let due = view.vote_at.map_or(self.began, |at| at + patience);
        let now = Instant::now();
        if now < due {
            return Ok((due - now).min(SILENCE_MAX));
        }
        let mut responses = vec![(view.me, view.pre_vote(now, LedgerMemberId(view.me)))];
        responses.extend(self.pre_votes(&view).await);
        if was_removed(&responses, &view.committed) {
            self.fault.raise_removal(view.me);
        }
        if !view.voters().contains(&view.me) {
            return Ok(LOOK_PAUSE);
        }
        let is_overdue = Instant::now() >= due + BETTER_CANDIDATE_WAIT;
        let configs = view.membership.get_joint_config();
        if !configs.iter().all(|voters| would_elect(&responses, voters))
            || !(is_overdue || is_best(&responses))
        {
            return Ok(RETRY_PAUSE);
        }
        // An election may have begun or ended during the pre-vote.
        if self.view().await?.vote != view.vote {
            return Ok(RETRY_PAUSE);
        }
        tracing::info!(after = ?now.duration_since(due), "no leader, standing for election");
        self.raft.trigger().elect().await?;
        Ok(CANDIDACY)
    }

    /// How long to wait after a vote or a heartbeat.
    fn patience(&self, vote: Vote) -> Duration {
        let term = vote.leader_id.term;
        if vote.committed {
            self.followed_term.store(term, Ordering::Relaxed);
            return SILENCE_MAX;
        }
        let terms = term.saturating_sub(self.followed_term.fetch_min(term, Ordering::Relaxed));
        CANDIDACY * u32::try_from(terms).unwrap_or(u32::MAX).clamp(1, CANDIDACIES_MAX)
    }

    async fn pre_votes(&self, view: &View) -> Vec<(u64, PreVote)> {
        let calls = view.voters().into_iter().filter(|id| *id != view.me).map(|id| async move {
            let node = view.membership.get_node(&id)?;
            let peer = node.peer(id);
            let (lane, request) = (PeerLane::Control, &Request::PreVote);
            match self.group.call(&peer, lane, request, PRE_VOTE_DEADLINE).await {
                Ok(Response::PreVote(pre_vote)) => Some((id, pre_vote)),
                Ok(_) | Err(_) => None,
            }
        });
        join_all(calls).await.into_iter().flatten().collect()
    }

    async fn view(&self) -> Result<View, Fatal<u64>> {
        let me = self.group.me().0;
        let last_log = self.last_log().await?;
        let view = self.raft.with_raft_state(move |state| View {
            me,
            vote: *state.vote_ref(),
            vote_at: state.vote_last_modified(),
            last_log,
            leads: state.server_state == ServerState::Leader,
            membership: state.membership_state.effective().membership().clone(),
            committed: state.membership_state.committed().membership().clone(),
        });
        view.await
    }

    /// Returns the last entry of this member's log. openraft reveals it only in a response to a
    /// vote request, so this sends one that is always rejected: from a candidate without a log, in
    /// the term before the first.
    async fn last_log(&self) -> Result<Option<LogId>, Fatal<u64>> {
        match self.raft.vote(VoteRequest::new(Vote::default(), None)).await {
            Ok(response) => Ok(response.last_log_id),
            Err(RaftError::Fatal(fatal)) => Err(fatal),
            Err(RaftError::APIError(never)) => match never {},
        }
    }
}

async fn keep(elections: Weak<Elections>) {
    loop {
        let Some(kept) = elections.upgrade() else { return };
        let pause = match kept.round().await {
            Ok(pause) => pause,
            // Raft publishes all other reasons for a stop in its metrics.
            Err(Fatal::Panicked) => return kept.fault.raise("raft stopped: it has panicked"),
            Err(_) => return,
        };
        drop(kept);
        sleep(pause).await;
    }
}

impl View {
    fn voters(&self) -> BTreeSet<u64> {
        self.membership.voter_ids().collect()
    }

    fn pre_vote(&self, now: Instant, sender: LedgerMemberId) -> PreVote {
        let knows = |membership: &Membership| membership.get_node(&sender.0).is_some();
        let is_heard = self.vote_at.is_some_and(|at| now <= at + LEADER_LEASE);
        PreVote {
            last_log: self.last_log,
            hears_leader: self.leads || (self.vote.committed && is_heard),
            knows_sender: knows(&self.membership) || knows(&self.committed),
        }
    }
}

// The first response in each of these functions is that of this member.

/// Whether a majority of `voters` would elect this member.
fn would_elect(responses: &[(u64, PreVote)], voters: &BTreeSet<u64>) -> bool {
    let log = responses[0].1.last_log;
    let votes = responses
        .iter()
        .filter(|(id, it)| voters.contains(id) && !it.hears_leader && it.last_log <= log);
    votes.count() > voters.len() / 2
}

/// Whether a majority of the `committed` voters no longer knows this member. Uncommitted
/// memberships do not count, because other members may never have received them.
fn was_removed(responses: &[(u64, PreVote)], committed: &Membership) -> bool {
    let do_not_know = |voters: &BTreeSet<u64>| {
        let strangers = responses.iter().filter(|(id, it)| voters.contains(id) && !it.knows_sender);
        strangers.count() > voters.len() / 2
    };
    let configs = committed.get_joint_config();
    committed.get_node(&responses[0].0).is_some() && configs.iter().all(do_not_know)
}

/// Whether this member has the longest log, and among equals the highest ID.
fn is_best(responses: &[(u64, PreVote)]) -> bool {
    let rank = |(id, it): &(u64, PreVote)| (it.last_log, *id);
    responses.iter().all(|other| rank(other) <= rank(&responses[0]))
}

#[cfg(test)]
mod tests {
    use openraft::CommittedLeaderId;

    use super::*;

    fn silent(index: u64) -> PreVote {
        let last_log = Some(LogId::new(CommittedLeaderId::new(1, 1), index));
        PreVote { last_log, hears_leader: false, knows_sender: true }
    }

    #[test]
    fn a_member_that_a_majority_does_not_know_was_removed() {
        let group = |ids: &[u64]| {
            let voters: BTreeSet<u64> = ids.iter().copied().collect();
            Membership::new(vec![voters.clone()], voters)
        };
        let stranger = || PreVote { knows_sender: false, ..silent(5) };
        let (one, two, three) = ((1, silent(5)), (2, stranger()), (3, stranger()));
        assert!(was_removed(&[one.clone(), two.clone(), three.clone()], &group(&[1, 2, 3])));
        assert!(!was_removed(&[one.clone(), two.clone()], &group(&[1, 2, 3])), "no majority");
        assert!(!was_removed(&[one, two, three], &group(&[2, 3])), "it was never a member");
    }

    #[test]
    fn a_majority_elects_a_member_with_the_longest_log_if_it_hears_no_leader() {
        let voters = BTreeSet::from([1, 2, 3]);
        assert!(!would_elect(&[(1, silent(5))], &voters), "alone");
        assert!(would_elect(&[(1, silent(5)), (2, silent(5))], &voters));
        assert!(would_elect(&[(1, silent(5)), (2, silent(4))], &voters));
        assert!(!would_elect(&[(1, silent(5)), (2, silent(6))], &voters), "shorter log");
        let hears = PreVote { hears_leader: true, ..silent(5) };
        assert!(!would_elect(&[(1, silent(5)), (2, hears.clone())], &voters), "leader exists");
        assert!(would_elect(&[(1, silent(5)), (2, hears), (3, silent(5))], &voters));
        assert!(!would_elect(&[(1, silent(5)), (9, silent(5))], &voters), "9 is not a voter");
        assert!(would_elect(&[(1, silent(5))], &BTreeSet::from([1])), "only voter");
    }

    #[test]
    fn exactly_one_of_several_members_is_the_best_candidate() {
        let (one, two, three) = ((1, silent(7)), (2, silent(7)), (3, silent(6)));
        assert!(!is_best(&[one.clone(), two.clone(), three.clone()]));
        assert!(is_best(&[two.clone(), one.clone(), three.clone()]));
        assert!(!is_best(&[three, one, two]));
    }
}
