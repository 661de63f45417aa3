//! Cheaper forms of `Write` and `Read` of storage nodes, which a caller requests in metadata (ADR 24).
//!
//! A server offers them in each response once the cluster uses protocol 2 (ADR 31). An offer lasts
//! only briefly, so a caller with little to do makes the plain calls.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use custos_ledger::{GetCluster, maintenance::PROTOCOL_2};
use custos_ports::{Ledger, LedgerExt};
use parking_lot::Mutex;
use tokio::time::Instant;
use tonic::codegen::http::{HeaderMap, HeaderName};

pub(crate) const OFFERING_SERVICE: &str = "/custos.internal.v1.ShardService/";
/// In a response: the server understands the following metadata.
pub(crate) const OFFER: HeaderName = HeaderName::from_static("custos-shortcuts");
/// In `Write` and `Read`: the head has no CRC-32C, because the receiver has a stronger check.
pub const NO_CHECKSUM: &str = "custos-no-checksum";
/// In the request of `Write`, an encoded `HoldingRequest`. In its response, the `Holding`.
pub const HOLDING: &str = "custos-holding-bin";

const OFFER_LIFETIME: Duration = Duration::from_secs(1);
/// Pause between queries for the protocol, while it is too old.
const PROTOCOL_POLL_INTERVAL: Duration = Duration::from_secs(10);

/// What a caller knows about the shortcuts of one server.
#[derive(Default)]
pub(crate) struct Shortcuts {
    /// The end of its offer.
    until: Mutex<Option<Instant>>,
}

impl Shortcuts {
    /// Notes a response, or `None` for a call without one.
    pub(crate) fn note(&self, response: Option<&HeaderMap>) {
        let is_offered = response.is_some_and(|it| it.contains_key(OFFER));
        *self.until.lock() = is_offered.then(|| Instant::now() + OFFER_LIFETIME);
    }

    pub(crate) fn are_offered(&self) -> bool {
        self.until.lock().is_some_and(|until| Instant::now() < until)
    }
}

/// Finds out whether a server may make the offer.
#[derive(Default)]
pub(crate) struct ProtocolWatch {
    is_new_enough: AtomicBool,
    asked_at: Mutex<Option<Instant>>,
}

impl ProtocolWatch {
    /// Returns what is known. It asks the ledger in the background.
    pub(crate) fn allows_offer(self: &Arc<Self>, ledger: &Arc<dyn Ledger>) -> bool {
        if self.is_new_enough.load(Ordering::Relaxed) {
            return true;
        }
        let mut asked_at = self.asked_at.lock();
        if asked_at.is_none_or(|it| it.elapsed() >= PROTOCOL_POLL_INTERVAL) {
            *asked_at = Some(Instant::now());
            let (watch, ledger) = (self.clone(), ledger.clone());
            tokio::spawn(async move {
                if let Ok(Some(cluster)) = ledger.read(GetCluster).await {
                    watch.is_new_enough.fetch_or(cluster.protocol >= PROTOCOL_2, Ordering::Relaxed);
                }
            });
        }
        false
    }
}
