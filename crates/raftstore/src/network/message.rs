use bytes::Bytes;
use custos_core::{LedgerMemberId, LedgerMemberReport};
use custos_ledger::Outcome;
use custos_ports::{LedgerError, RaftPeer};
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest, VoteResponse};

use super::MemberList;
use crate::raft_types::{LogId, TypeConfig, Vote};

/// Request of one member to another.
#[derive(Debug, Clone)]
pub(crate) enum Request {
    Append(AppendEntriesRequest<TypeConfig>),
    Vote(VoteRequest<u64>),
    /// Starts to send a snapshot. `manifest` has the contents of its file `SNAPSHOT`.
    SnapshotOffer {
        vote: Vote,
        manifest: Bytes,
    },
    /// Part of a snapshot file. `file` is the file's position in the manifest.
    SnapshotPiece {
        snapshot_id: String,
        file: u32,
        offset: u64,
        data: Bytes,
    },
    /// Installs the snapshot after all its pieces have been sent.
    SnapshotInstall {
        vote: Vote,
        snapshot_id: String,
    },
    /// An encoded envelope for the leader.
    Submit(Bytes),
    /// Asks the leader which index the state must reach for a linearizable read.
    ReadIndex,
    Status,
    /// Asks for the members of the group.
    Peers,
    /// Asks whether the member hears a leader, and where its log ends.
    PreVote,
    /// Asks the member to stand for election.
    Elect,
    /// Asks the leader to change the membership.
    Change(MemberChange),
}

impl Request {
    /// Returns the vote with which the sender leads or stands for election.
    pub(super) fn vote(&self) -> Option<Vote> {
        match self {
            Self::Append(AppendEntriesRequest { vote, .. })
            | Self::Vote(VoteRequest { vote, .. })
            | Self::SnapshotOffer { vote, .. }
            | Self::SnapshotInstall { vote, .. } => Some(*vote),
            _ => None,
        }
    }
}

pub(crate) enum Response {
    Append(AppendEntriesResponse<u64>),
    Vote(VoteResponse<u64>),
    /// Number of bytes that the receiver has of each file.
    SnapshotOffer(Vec<u64>),
    /// The receiver's vote after the installation.
    SnapshotInstall(Vote),
    Submit(Box<Outcome>),
    ReadIndex(u64),
    Status(LedgerMemberReport),
    Peers(MemberList),
    PreVote(PreVote),
    /// Success of the other requests.
    Done,
    Failure(LedgerError),
}

/// Response of a member before an election.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PreVote {
    /// Last entry of the member's log.
    pub(crate) last_log: Option<LogId>,
    /// Whether the member leads, or its lease for the leader is valid, so that it would not vote.
    pub(crate) hears_leader: bool,
    /// Whether the member knows the sender as a member.
    pub(crate) knows_sender: bool,
}

/// A change of the group's membership, or of its leader.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum MemberChange {
    /// Adds a member that receives the log and has no vote.
    AddLearner(RaftPeer),
    /// Makes a learner a voter.
    Promote(LedgerMemberId),
    Remove(LedgerMemberId),
    /// Transfers the leadership to a voter.
    Lead(LedgerMemberId),
}
