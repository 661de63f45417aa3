//! Accepts connections of peers that have shown no certificate. They have a limit of their own, and
//! a new one replaces an old one, so that silent connections lock nobody out (invariant I10).

use std::{
    collections::{BTreeMap, HashMap},
    net::IpAddr,
    time::Duration,
};

use tokio::{
    net::{TcpListener, TcpStream},
    task::{AbortHandle, JoinSet},
    time::{sleep, timeout},
};

/// Connections of strangers on one port.
const STRANGERS_MAX: usize = 256;
/// Longest TLS handshake, or request for the metrics page.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(10);
/// Pause after a failed accept, which usually means that no file descriptors are left.
const ACCEPT_RETRY_AFTER: Duration = Duration::from_millis(100);

/// The connections of strangers on one port, each with a task that returns `T`.
pub(crate) struct Strangers<T> {
    listener: TcpListener,
    count_max: usize,
    timeout: Duration,
    running: JoinSet<(u64, Option<T>)>,
    /// By number, in the order of their start.
    waiting: BTreeMap<u64, (IpAddr, AbortHandle)>,
    last: u64,
}

impl<T: Send + 'static> Strangers<T> {
    pub(crate) fn new(listener: TcpListener) -> Self {
        Self::with_limits(listener, STRANGERS_MAX, TIMEOUT)
    }

    pub(crate) fn with_limits(listener: TcpListener, count_max: usize, timeout: Duration) -> Self {
        Self {
            listener,
            count_max,
            timeout,
            running: JoinSet::new(),
            waiting: BTreeMap::new(),
            last: 0,
        }
    }

    /// Runs `serve` for each new connection. Returns the next result that is ready in time.
    pub(crate) async fn next<F>(&mut self, serve: impl Fn(TcpStream) -> F) -> (IpAddr, T)
    where
        F: Future<Output = T> + Send + 'static,
    {
        loop {
            tokio::select! {
                accepted = self.listener.accept() => match accepted {
                    Ok((stream, peer)) => {
                        if let Err(error) = stream.set_nodelay(true) {
                            tracing::debug!(%error, "cannot set TCP_NODELAY");
                        }
                        self.start(peer.ip().to_canonical(), serve(stream));
                    }
                    Err(error) => {
                        tracing::warn!(%error, "cannot accept a connection");
                        sleep(ACCEPT_RETRY_AFTER).await;
                    }
                },
                Some(finished) = self.running.join_next() => {
                    // An aborted task is not waiting any more.
                    if let Ok((number, result)) = finished
                        && let Some((address, _)) = self.waiting.remove(&number)
                        && let Some(result) = result
                    {
                        return (address, result);
                    }
                }
            }
        }
    }

    /// Starts a task. Aborts another one if there are too many.
    fn start(&mut self, address: IpAddr, task: impl Future<Output = T> + Send + 'static) {
        if self.waiting.len() >= self.count_max {
            let addresses = self.waiting.iter().map(|(number, (address, _))| (*number, *address));
            if let Some((_, oldest)) = to_abort(addresses).and_then(|it| self.waiting.remove(&it)) {
                oldest.abort();
            }
        }
        self.last += 1;
        let (number, limit) = (self.last, self.timeout);
        let running = self.running.spawn(async move { (number, timeout(limit, task).await.ok()) });
        self.waiting.insert(number, (address, running));
    }
}

/// Selects the connection to abort: the oldest one of the address that has the most. A real client
/// finishes within milliseconds, so it is rarely the oldest.
fn to_abort(connections: impl Iterator<Item = (u64, IpAddr)>) -> Option<u64> {
    let mut by_address: HashMap<IpAddr, (usize, u64)> = HashMap::new();
    for (number, address) in connections {
        by_address.entry(address).or_insert((0, number)).0 += 1;
    }
    let busiest =
        by_address.into_values().max_by_key(|(count, oldest)| (*count, u64::MAX - oldest));
    busiest.map(|(_, oldest)| oldest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_the_oldest_connection_of_the_busiest_address_is_aborted() {
        let [one, two] = [1, 2].map(|host| IpAddr::from([10, 0, 0, host]));
        let connections = [(1, one), (2, two), (3, two), (4, one), (5, two)];
        assert_eq!(to_abort(connections.into_iter()), Some(2));
        assert_eq!(to_abort([(7, one), (8, two)].into_iter()), Some(7));
        assert_eq!(to_abort(std::iter::empty()), None);
    }
}
