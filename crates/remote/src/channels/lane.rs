use custos_core::with_causes;
use parking_lot::RwLock;
use tokio::{
    sync::{Mutex, watch},
    time::Instant,
};
use tonic::transport::Channel;

use super::{PeerTls, TlsVersion, backoff::Backoff};
use crate::limits::{CONNECT_TIMEOUT, KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT};

/// A connection that is opened on first use. Tonic reconnects by itself, but then each waiting call
/// makes a separate attempt. Therefore the connection is dropped after a failed attempt, and opened
/// again here once for all waiting calls.
pub(super) struct Lane {
    endpoint: String,
    tls: watch::Receiver<PeerTls>,
    link: RwLock<Option<(Link, TlsVersion)>>,
    connecting: Mutex<Backoff>,
}

#[derive(Clone)]
pub(super) struct Link {
    pub(super) channel: Channel,
    /// Distinguishes it from other connections of the lane.
    opened_at: Instant,
}

impl Lane {
    pub(super) fn new(endpoint: String, tls: watch::Receiver<PeerTls>) -> Self {
        Self { endpoint, tls, link: RwLock::new(None), connecting: Mutex::default() }
    }

    fn open_link(&self) -> Option<Link> {
        self.link.read().as_ref().filter(|(_, tls)| tls.is_current()).map(|(link, _)| link.clone())
    }

    /// Returns the connection, and opens it if necessary.
    pub(super) async fn link(&self) -> Result<Link, String> {
        if let Some(link) = self.open_link() {
            return Ok(link);
        }
        let mut backoff = self.connecting.lock().await;
        if let Some(link) = self.open_link() {
            return Ok(link);
        }
        if let Some(reason) = backoff.blocked(Instant::now()) {
            return Err(reason.to_owned());
        }
        let version = TlsVersion::of(&self.tls);
        let connector = self.tls.borrow().connector(&self.endpoint).map_err(|it| it.to_string())?;
        let endpoint = connector
            .endpoint()
            .connect_timeout(CONNECT_TIMEOUT)
            .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
            .keep_alive_timeout(KEEPALIVE_TIMEOUT)
            .keep_alive_while_idle(true);
        match endpoint.connect_with_connector(connector).await {
            Ok(channel) => {
                backoff.succeeded();
                let link = Link { channel, opened_at: Instant::now() };
                *self.link.write() = Some((link.clone(), version));
                Ok(link)
            }
            Err(error) => {
                let reason = with_causes(&error);
                backoff.failed(Instant::now(), reason.clone());
                Err(reason)
            }
        }
    }

    /// Drops a connection that could not reconnect.
    pub(super) fn discard(&self, link: &Link) {
        let mut current = self.link.write();
        if current.as_ref().is_some_and(|(current, _)| current.opened_at == link.opened_at) {
            *current = None;
        }
    }
}
