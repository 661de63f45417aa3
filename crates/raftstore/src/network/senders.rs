use std::time::Duration;

use custos_core::LedgerMemberId;
use custos_ports::{PeerFault, PeerLane, RaftPeer};
use futures::future::join_all;
use parking_lot::RwLock;
use tokio::sync::Mutex;

use super::{Group, Request, Response};
use crate::raft_types::Raft;

/// Longest wait for the members that another one knows.
const PEERS_DEADLINE: Duration = Duration::from_secs(1);

/// The members of the group at an index of the log.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct MemberList {
    pub(crate) index: u64,
    pub(crate) peers: Vec<RaftPeer>,
}

impl MemberList {
    fn name_of(&self, id: LedgerMemberId) -> Option<&str> {
        self.peers.iter().find(|peer| peer.id == id).map(|peer| peer.name.as_str())
    }
}

/// Checks that each message comes from the member that it names (invariant I8). Otherwise the holder
/// of any certificate could lead the group and replace the ledger.
pub(crate) struct Senders {
    raft: Raft,
    group: Group,
    /// Newer members than those in the log of this node. A new node has an empty log, and a node
    /// that was offline can miss changes.
    introduced: RwLock<MemberList>,
    asking: Mutex<()>,
}

impl Senders {
    /// `introduced` are the members that a new node joins.
    pub(crate) fn new(raft: Raft, group: Group, introduced: Vec<RaftPeer>) -> Self {
        let introduced = RwLock::new(MemberList { index: 0, peers: introduced });
        Self { raft, group, introduced, asking: Mutex::default() }
    }

    /// Returns the members in the log of this node.
    pub(crate) fn members(&self) -> MemberList {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow();
        let stored = &metrics.membership_config;
        MemberList {
            index: stored.log_id().map_or(0, |id| id.index),
            peers: stored.nodes().map(|(id, node)| node.peer(*id)).collect(),
        }
    }

    /// Checks that member `from` has the name `sender` in its certificate. Asks the other members if
    /// this node does not know `from`.
    pub(crate) async fn check(&self, from: LedgerMemberId, sender: &str) -> Result<(), PeerFault> {
        let mut name = self.name_of(from);
        if name.is_none() {
            let _one_at_a_time = self.asking.lock().await;
            name = self.name_of(from);
            if name.is_none() {
                self.ask_members().await;
                name = self.name_of(from);
            }
        }
        let reason = match name {
            Some(name) if name == sender => return Ok(()),
            Some(name) => format!(
                "the message is from node {from} ({name}), but the certificate is that of {sender}"
            ),
            None => format!("node {from} ({sender}) is not a member of the group"),
        };
        Err(PeerFault::Rejected { reason })
    }

    fn name_of(&self, id: LedgerMemberId) -> Option<String> {
        name_of(&self.members(), &self.introduced.read(), id).map(str::to_owned)
    }

    /// Asks all known members, and keeps the newest list.
    async fn ask_members(&self) {
        let known = [self.members().peers, self.introduced.read().peers.clone()].concat();
        let others = known.iter().filter(|peer| peer.id != self.group.me());
        let responses = others
            .map(|peer| self.group.call(peer, PeerLane::Control, &Request::Peers, PEERS_DEADLINE));
        for response in join_all(responses).await {
            if let Ok(Response::Peers(members)) = response {
                let mut introduced = self.introduced.write();
                if members.index > introduced.index {
                    *introduced = members;
                }
            }
        }
    }
}

/// Returns the name of a member. One member alone can have sent the `introduced` list, so it can add
/// members, but neither rename nor remove those in the `own` log.
fn name_of<'a>(
    own: &'a MemberList,
    introduced: &'a MemberList,
    id: LedgerMemberId,
) -> Option<&'a str> {
    match own.name_of(id) {
        // A restored member has no name in its first snapshot. A later entry names it.
        Some("") => introduced.name_of(id),
        None if introduced.index > own.index || own.peers.is_empty() => introduced.name_of(id),
        known => known,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(index: u64, members: &[(u64, &str)]) -> MemberList {
        let peer = |&(id, name): &(u64, &str)| RaftPeer {
            id: LedgerMemberId(id),
            name: name.to_owned(),
            endpoint: String::new(),
        };
        MemberList { index, peers: members.iter().map(peer).collect() }
    }

    #[test]
    fn i8_the_list_of_another_member_neither_renames_nor_removes_known_members() {
        let own = list(5, &[(1, "a"), (2, "b"), (3, "c")]);
        let forged = list(u64::MAX, &[(2, "c"), (3, "c"), (4, "d")]);
        let names = [1, 2, 4].map(|id| name_of(&own, &forged, LedgerMemberId(id)));
        assert_eq!(names, [Some("a"), Some("b"), Some("d")]);
        assert_eq!(name_of(&own, &list(4, &[(4, "removed")]), LedgerMemberId(4)), None);
    }
}
