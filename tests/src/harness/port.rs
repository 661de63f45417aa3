use std::{
    collections::VecDeque,
    net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket},
    sync::{
        LazyLock, Mutex,
        atomic::{AtomicU64, Ordering},
    },
};

use super::seed::{self, SeededRandom};

/// Below the ephemeral ports of Linux (32768 and up), so that no outgoing connection takes the port
/// of a server that is down.
const PORT_FIRST: u64 = 16_000;
const PORT_COUNT: u64 = 16_000;

/// Starts at a random port, because other tests run at the same time.
static NEXT: LazyLock<AtomicU64> =
    LazyLock::new(|| AtomicU64::new(SeededRandom::new(seed::fresh()).below(PORT_COUNT)));

/// More than one cluster has, and far below the usual limit of open files.
const RESERVED_MAX: usize = 256;

/// The TCP port of a server that is down looks free, so a test reserves it by holding the UDP port
/// with the same number.
static RESERVED: Mutex<VecDeque<UdpSocket>> = Mutex::new(VecDeque::new());

/// Returns a free loopback address, each time a different one. Clients find a restarted server at
/// the same address, which port 0 would not allow.
pub fn free_address() -> SocketAddr {
    let mut addresses = (0..PORT_COUNT).map(|_| {
        let port = PORT_FIRST + NEXT.fetch_add(1, Ordering::Relaxed) % PORT_COUNT;
        SocketAddr::from((Ipv4Addr::LOCALHOST, u16::try_from(port).expect("below 32000")))
    });
    let free = addresses.find(|address| reserve(*address));
    free.expect("a port between 16000 and 32000 is free")
}

/// Returns false if the port is in use, or if a test has reserved it.
fn reserve(address: SocketAddr) -> bool {
    // This comes first, because the probe must not be in the way of a server that starts.
    let Ok(reservation) = UdpSocket::bind(address) else { return false };
    if TcpListener::bind(address).is_err() {
        return false;
    }
    let mut reserved = RESERVED.lock().expect("no thread panics with the lock");
    reserved.push_front(reservation);
    reserved.truncate(RESERVED_MAX);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_port_is_free_for_its_server_but_not_for_another_test() {
        let address = free_address();
        assert!(!reserve(address));
        // A process that another thread starts has a copy of the probe for a moment.
        let limit = std::time::Duration::from_secs(60);
        crate::wait_until("the port", limit, || TcpListener::bind(address).is_ok());
    }
}
