//! Logs the trouble with other members. A leader tries many times a second to reach a member, so a
//! line for each failure would bury everything else.

use std::{collections::BTreeMap, fmt::Display, time::Duration};

use custos_core::LedgerMemberId;
use custos_ports::RaftPeer;
use parking_lot::Mutex;
use tokio::time::Instant;

/// Shortest time between two lines about the same trouble with one member.
const INTERVAL: Duration = Duration::from_secs(60);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    NoResponse,
    Rejection,
    LostEntries,
    Snapshot,
}

#[derive(Default)]
pub(super) struct PeerLog(Mutex<BTreeMap<(LedgerMemberId, Trouble), Logged>>);

#[derive(Default)]
struct Logged {
    at: Option<Instant>,
    /// Failures since then.
    failures: u64,
    /// Whether the last line says that the trouble lasts.
    is_open: bool,
}

impl PeerLog {
    pub(super) fn failed(&self, peer: &RaftPeer, trouble: Trouble, reason: &dyn Display) {
        let mut all = self.0.lock();
        let logged = all.entry((peer.id, trouble)).or_default();
        logged.failures += 1;
        if logged.at.is_some_and(|at| at.elapsed() < INTERVAL) {
            return;
        }
        let what = match trouble {
            Trouble::NoResponse => "is down or slow",
            Trouble::Rejection => "rejects messages",
            Trouble::LostEntries => "cannot catch up",
            Trouble::Snapshot => "does not receive a snapshot",
        };
        let (member, failures) = (&peer.name, logged.failures);
        tracing::warn!(member, failures, %reason, "a ledger member {what}");
        *logged = Logged { at: Some(Instant::now()), failures: 0, is_open: true };
    }

    pub(super) fn responded(&self, peer: &RaftPeer) {
        if let Some(logged) = self.0.lock().get_mut(&(peer.id, Trouble::NoResponse))
            && std::mem::take(&mut logged.is_open)
        {
            tracing::info!(member = peer.name, "a ledger member responds again");
        }
    }
}
