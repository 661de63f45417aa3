//! Counts the requests to a server, and adds the behaviour of services that tests cannot run.

use std::{net::SocketAddr, sync::Arc};

use http_body_util::{BodyExt, Full};
use hyper::{
    Method, Request, Response,
    body::{Bytes, Incoming},
    server::conn::http1,
    service::service_fn,
};
use hyper_util::{
    client::legacy::Client,
    rt::{TokioExecutor, TokioIo},
};
use parking_lot::Mutex;
use tokio::net::TcpListener;

use crate::server::{BUCKET, Server};

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Behaviour {
    #[default]
    Unchanged,
    /// All shards are in the class `GLACIER`.
    Archive,
    /// The bucket must be in the host name.
    HostStyleOnly,
    /// The credentials lack the permission for requests with this text in their query.
    Deny(&'static str),
    /// Another server answers.
    Replaced(SocketAddr),
    /// Another server answers from the next write on.
    ReplacedAtWrite(SocketAddr),
}

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Traffic {
    pub(crate) writes: usize,
    pub(crate) listings: usize,
    /// Reads of `custos-disk.json`, which `reads` does not include.
    pub(crate) identity_checks: usize,
    pub(crate) reads: usize,
    pub(crate) read_bytes: usize,
}

pub(crate) struct Relay {
    pub(crate) address: SocketAddr,
    pub(crate) behaviour: Mutex<Behaviour>,
    pub(crate) traffic: Mutex<Traffic>,
    upstream: SocketAddr,
}

impl Relay {
    pub(crate) fn before(server: &Server) -> Arc<Self> {
        let listener = server.runtime.block_on(TcpListener::bind("127.0.0.1:0")).expect("bound");
        let relay = Arc::new(Self {
            address: listener.local_addr().expect("an address"),
            behaviour: Mutex::default(),
            traffic: Mutex::default(),
            upstream: server.address,
        });
        let served = relay.clone();
        server.runtime.spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let relay = served.clone();
                let service = service_fn(move |request| relay.clone().pass(request));
                tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(socket), service));
            }
        });
        relay
    }

    /// Returns the traffic since the last call.
    pub(crate) fn take_traffic(&self) -> Traffic {
        std::mem::take(&mut self.traffic.lock())
    }

    async fn pass(
        self: Arc<Self>,
        mut request: Request<Incoming>,
    ) -> anyhow::Result<Response<Full<Bytes>>> {
        let target = request.uri().path_and_query().map(ToString::to_string).unwrap_or_default();
        let is_listing = target.contains("prefix=");
        let is_read = request.method() == Method::GET && !is_listing;
        let is_check = is_read && target.contains("custos-disk.json");
        let behaviour = *self.behaviour.lock();
        let upstream = match behaviour {
            Behaviour::Replaced(other) => other,
            Behaviour::ReplacedAtWrite(other) if request.method() == Method::PUT => {
                *self.behaviour.lock() = Behaviour::Replaced(other);
                other
            }
            _ => self.upstream,
        };
        let rejection = match behaviour {
            Behaviour::Archive if is_read && !target.contains("custos-") => {
                Some("InvalidObjectState")
            }
            Behaviour::HostStyleOnly if target[1..].starts_with(BUCKET) => {
                Some("SecondLevelDomainForbidden")
            }
            Behaviour::Deny(text) if target.contains(text) => Some("AccessDenied"),
            _ => None,
        };
        if let Some(code) = rejection {
            let body = format!("<Error><Code>{code}</Code></Error>");
            return Ok(Response::builder().status(403).body(body.into())?);
        }
        *request.uri_mut() = format!("http://{upstream}{target}").parse()?;
        let client = Client::builder(TokioExecutor::new()).build_http();
        let (mut head, body) = client.request(request).await?.into_parts();
        let mut body = body.collect().await?.to_bytes();
        if is_listing && behaviour == Behaviour::Archive {
            head.headers.remove("content-length");
            body = String::from_utf8_lossy(&body).replace("STANDARD", "GLACIER").into();
        }
        let mut traffic = self.traffic.lock();
        traffic.listings += usize::from(is_listing);
        traffic.writes += usize::from(!is_listing && !is_read);
        traffic.identity_checks += usize::from(is_check);
        traffic.reads += usize::from(is_read && !is_check);
        traffic.read_bytes += if is_read { body.len() } else { 0 };
        Ok(Response::from_parts(head, body.into()))
    }
}
