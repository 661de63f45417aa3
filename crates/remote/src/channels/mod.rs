//! Connections to other nodes. Each endpoint has separate connections for shards so that their
//! payloads do not delay other calls.

mod backoff;
mod lane;
mod peer;
mod tls;
mod traced;

pub(crate) use peer::{Call, CallError, Peer, RpcError};
pub use tls::PeerTls;
pub(crate) use tls::TlsVersion;
pub(crate) use traced::Channel;
pub use traced::code_name;

use std::{collections::HashMap, sync::Arc};

use parking_lot::RwLock;
use tokio::sync::watch;

use crate::PeerError;

/// The connections of a process, which are opened on first use. Clones share them.
#[derive(Clone)]
pub struct Channels {
    inner: Arc<Inner>,
}

struct Inner {
    tls: watch::Receiver<PeerTls>,
    peers: RwLock<HashMap<String, Arc<Peer>>>,
}

impl Channels {
    #[must_use]
    pub fn new(tls: PeerTls) -> Self {
        Self::renewing(watch::channel(tls).1)
    }

    /// Opens new connections whenever the certificates change. Calls in progress continue.
    #[must_use]
    pub fn renewing(tls: watch::Receiver<PeerTls>) -> Self {
        Self { inner: Arc::new(Inner { tls, peers: RwLock::default() }) }
    }

    /// Returns the connections to an endpoint, such as `https://10.0.0.7:7400`. Its certificate
    /// must be for this host.
    pub(crate) fn peer(&self, endpoint: &str) -> Result<Arc<Peer>, PeerError> {
        if let Some(peer) = self.inner.peers.read().get(endpoint) {
            return Ok(peer.clone());
        }
        let made = Arc::new(Peer::new(endpoint, &self.inner.tls)?);
        let mut peers = self.inner.peers.write();
        Ok(peers.entry(endpoint.to_owned()).or_insert(made).clone())
    }

    /// Removes the connections to other endpoints. Calls in progress continue.
    pub(crate) fn retain(&self, endpoints: impl Fn(&str) -> bool) {
        self.inner.peers.write().retain(|endpoint, _| endpoints(endpoint));
    }
}
