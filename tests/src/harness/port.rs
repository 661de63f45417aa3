use std::{
    net::{Ipv4Addr, SocketAddr, TcpListener},
    sync::{
        LazyLock,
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

/// Returns a free loopback address, each time a different one. Clients find a restarted server at
/// the same address, which port 0 would not allow.
pub fn free_address() -> SocketAddr {
    let mut addresses = (0..PORT_COUNT).map(|_| {
        let port = PORT_FIRST + NEXT.fetch_add(1, Ordering::Relaxed) % PORT_COUNT;
        SocketAddr::from((Ipv4Addr::LOCALHOST, u16::try_from(port).expect("below 32000")))
    });
    let free = addresses.find(|address| TcpListener::bind(address).is_ok());
    free.expect("a port between 16000 and 32000 is free")
}
