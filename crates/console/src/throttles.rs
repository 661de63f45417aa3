//! Makes each request wait for the turn of its session, its link or its address (ADR 34).
//!
//! A session or link has a limit of its own only after the ledger has accepted it. Until then its
//! requests count for the address, so that invented secrets gain nothing.

use std::net::{IpAddr, Ipv6Addr};

use axum::{
    Extension,
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use custos_gateway::throttle::{Throttle, Work};
use custos_ledger::tokens::{Token, TokenKind, id_of};

use crate::{Console, session::cookie};

/// The limits of the console's callers.
pub struct Throttles {
    /// For each session, and each link that is used without one.
    pub browsers: Throttle,
    /// For all other requests of an address.
    pub addresses: Throttle,
}

/// The address of the client. Each request must have it as an extension.
#[derive(Debug, Clone, Copy)]
pub struct ClientAddress(pub IpAddr);

impl ClientAddress {
    /// One machine can use all addresses of an IPv6 network.
    pub(crate) fn network(self) -> String {
        match self.0.to_canonical() {
            IpAddr::V4(it) => it.to_string(),
            IpAddr::V6(it) => format!("{}/64", Ipv6Addr::from_bits(it.to_bits() >> 64 << 64)),
        }
    }
}

impl Throttles {
    /// Gives a valid session or link its own limit.
    pub(crate) fn recognize(&self, token: &Token) {
        let kind = if matches!(token.kind, TokenKind::Session(_)) { "session" } else { "link" };
        let name = || format!("{kind} {} of {}", token.id, token.owner.name);
        self.browsers.allowance(&token.id.to_string(), name);
    }
}

pub(crate) async fn wait_for_turn(
    State(console): State<Console>,
    Extension(address): Extension<ClientAddress>,
    request: Request,
    next: Next,
) -> Response {
    let Throttles { browsers, addresses } = &*console.throttles;
    let mut segments = request.uri().path().split('/').skip(1);
    let (link, work) = match segments.next() {
        Some("links" | "share") => (segments.next(), Work::Transfer),
        Some("assets" | "worker.js") => (None, Work::Transfer),
        _ => (None, Work::Scan),
    };
    let session = cookie(request.headers(), &console.cookie_name("session"));
    let find = |secret: Option<&str>| browsers.find(&id_of(secret?).to_string());
    let turn = match find(session).or_else(|| find(link)) {
        Some(allowance) => allowance.turn(work),
        None => {
            let network = address.network();
            // Many people share an address, so a slow request must occupy nothing.
            addresses.allowance(&network, || format!("address {network}")).turn(Work::Transfer)
        }
    };
    let _turn = turn.await;
    next.run(request).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_network_counts_as_one_address() {
        let network = |text: &str| ClientAddress(text.parse().expect("an address")).network();
        assert_eq!(network("2001:db8:0:1:a:b:c:d"), "2001:db8:0:1::/64");
        assert_eq!(network("::ffff:192.0.2.7"), "192.0.2.7");
    }
}
