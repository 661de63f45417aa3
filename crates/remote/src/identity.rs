use std::sync::Arc;

use custos_core::{
    Actor, ClusterMap, NodeIdentity, NodeRole, Rejection, RejectionCode, Role, Rule, Timestamp,
    derived::{WORKER_PREFIX, worker_name},
};
use custos_wire::WireError;
use tonic::{
    Extensions, Request,
    transport::server::{TcpConnectInfo, TlsConnectInfo},
};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate};

const NAME_BYTES_MAX: usize = 64;

/// The client of a connection, as its certificate names it: a person or service of the public API,
/// a media worker, or a node of the cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Identity {
    Actor(Actor),
    /// Only the services for workers accept it.
    Worker(Actor),
    Node {
        /// One for each role of the node.
        nodes: Vec<NodeIdentity>,
        /// Start of the certificate's validity, or the earlier time at which it was signed.
        issued_at: Timestamp,
    },
}

/// The client of a connection. Servers add it to the extensions of each request, so that the
/// certificate is parsed only once.
#[derive(Debug, Clone)]
pub struct Caller(Arc<Result<Identity, String>>);

impl Caller {
    /// `certificate` is in DER encoding.
    #[must_use]
    pub fn of(certificate: Option<&[u8]>) -> Self {
        Self(Arc::new(certificate.ok_or_else(|| "is missing".to_owned()).and_then(parse)))
    }

    /// Returns the media worker in the process of a gateway, which needs no certificate.
    #[must_use]
    pub fn local_worker() -> Self {
        let worker = Actor { name: format!("{WORKER_PREFIX}local"), ..Actor::system() };
        Self(Arc::new(Ok(Identity::Worker(worker))))
    }

    /// Returns a name that all certificates of one person, service or node share. It is empty if
    /// the certificate names nobody.
    #[must_use]
    pub fn name(&self) -> String {
        match &*self.0 {
            Ok(Identity::Actor(actor) | Identity::Worker(actor)) => actor.name.clone(),
            Ok(Identity::Node { nodes, .. }) => nodes[0].to_string(),
            Err(_) => String::new(),
        }
    }

    /// Returns name and role, or all nodes, if the certificate names any.
    #[must_use]
    pub fn description(&self) -> Option<String> {
        Some(match self.0.as_ref().as_ref().ok()? {
            Identity::Actor(actor) | Identity::Worker(actor) => {
                format!("{} ({})", actor.name, actor.role)
            }
            Identity::Node { nodes, .. } => {
                nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
            }
        })
    }

    /// Returns whether the certificate is that of a station.
    #[must_use]
    pub fn is_station(&self) -> bool {
        matches!(*self.0, Ok(Identity::Actor(Actor { role: Role::Station, .. })))
    }

    /// Returns whether the certificate is that of a node of the cluster.
    #[must_use]
    pub fn is_node(&self) -> bool {
        matches!(*self.0, Ok(Identity::Node { .. }))
    }
}

/// Returns the actor from the client certificate of the connection (rule R26).
///
/// # Errors
/// If there is no certificate, it has no name or role, or it is that of a node: nodes have no
/// permissions of people.
pub fn actor_of<T>(request: &Request<T>) -> Result<Actor, WireError> {
    actor_in(request.extensions())
}

pub(crate) fn actor_in(extensions: &Extensions) -> Result<Actor, WireError> {
    match &*caller_of(extensions).0 {
        Err(reason) => Err(rejected(Rule::R26, reason)),
        Ok(Identity::Actor(actor)) => Ok(actor.clone()),
        Ok(Identity::Worker(worker)) => Err(rejected(
            Rule::I8,
            format!("is that of worker {}; must name a person", worker.name),
        )),
        Ok(Identity::Node { nodes, .. }) => {
            let nodes: Vec<_> = nodes.iter().map(ToString::to_string).collect();
            let reason = format!("is that of node {}; must name a person", nodes.join(" and "));
            Err(rejected(Rule::I8, reason))
        }
    }
}

/// Returns the media worker from the client certificate of the connection.
///
/// # Errors
/// If the caller is anybody else.
pub fn worker_of<T>(request: &Request<T>) -> Result<Actor, WireError> {
    match &*caller_of(request.extensions()).0 {
        Ok(Identity::Worker(worker)) => Ok(worker.clone()),
        _ => Err(rejected(Rule::I8, "must name only a node with the role media")),
    }
}

/// Returns the node from the client certificate of the connection, in the first of `roles` that it
/// has.
///
/// # Errors
/// If there is no certificate, or it names no node with one of these roles.
pub fn node_of(extensions: &Extensions, roles: &[NodeRole]) -> Result<NodeIdentity, WireError> {
    let found = match &*caller_of(extensions).0 {
        Err(reason) => return Err(rejected(Rule::R26, reason)),
        Ok(Identity::Actor(actor) | Identity::Worker(actor)) => {
            format!("is that of {} ({})", actor.name, actor.role)
        }
        Ok(Identity::Node { nodes, .. }) => {
            let permitted = roles.iter().find_map(|role| nodes.iter().find(|it| it.role == *role));
            if let Some(node) = permitted {
                return Ok(node.clone());
            }
            let nodes: Vec<_> = nodes.iter().map(ToString::to_string).collect();
            format!("is that of node {}", nodes.join(" and "))
        }
    };
    let needed = match roles {
        [] => "no node may do this".to_owned(),
        _ => {
            let roles: Vec<_> = roles.iter().map(|role| role.name()).collect();
            format!("must name a node with the role {}", roles.join(" or "))
        }
    };
    Err(rejected(Rule::I8, format!("{found}; {needed}")))
}

/// Checks that the node in the client certificate of the connection is not revoked.
///
/// # Errors
/// If it is.
pub fn check_not_revoked(extensions: &Extensions, map: &ClusterMap) -> Result<(), WireError> {
    if let Ok(Identity::Node { nodes, issued_at }) = &*caller_of(extensions).0
        && let Some(node) = nodes.iter().find(|node| map.is_revoked(node, *issued_at))
        && let Some(revoked) = map.revoked_nodes.iter().find(|it| it.identity == *node)
    {
        let reason = format!(
            "is that of node {node} and was revoked; issue one with a new key, the subject \
             alternative name URI:{node}, and a validity that starts after {} (found: {issued_at})",
            revoked.revoked_at
        );
        return Err(rejected(Rule::I8, reason));
    }
    Ok(())
}

/// Returns the caller for the custody log, if the certificate names one.
pub(crate) fn caller_name(extensions: &Extensions) -> Option<String> {
    match caller_of(extensions).0.as_ref().as_ref().ok()? {
        Identity::Actor(actor) | Identity::Worker(actor) => {
            Some(format!("{} ({})", actor.name, actor.role))
        }
        Identity::Node { nodes, .. } => nodes.first().map(ToString::to_string),
    }
}

fn caller_of(extensions: &Extensions) -> Caller {
    extensions.get::<Caller>().cloned().unwrap_or_else(|| {
        // A server that uses the TLS of tonic.
        let connection = extensions.get::<TlsConnectInfo<TcpConnectInfo>>();
        let certificates = connection.and_then(TlsConnectInfo::peer_certs).unwrap_or_default();
        Caller::of(certificates.first().map(AsRef::as_ref))
    })
}

/// Returns the identity in a certificate in DER encoding, or why it has none.
fn parse(certificate: &[u8]) -> Result<Identity, String> {
    let (_, parsed) = X509Certificate::from_der(certificate).map_err(|_| "cannot be parsed")?;
    let nodes = nodes_in(&parsed)?;
    if !nodes.is_empty() {
        return Ok(Identity::Node { nodes, issued_at: issued_at(&parsed) });
    }
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, parsed.public_key().raw);
    let fingerprint = digest.as_ref().try_into().expect("SHA-256 gives 32 bytes");
    if let Some(name) = worker_in(&parsed) {
        // Its key is registered like that of any other service that reads content (ADR 54).
        return Ok(Identity::Worker(Actor { name, role: Role::Playback, fingerprint }));
    }
    let subject = parsed.subject();
    let name = subject
        .iter_common_name()
        .next()
        .and_then(|name| name.as_str().ok())
        .filter(|name| !name.is_empty() && name.len() <= NAME_BYTES_MAX)
        .ok_or("has no valid common name (CN)")?;
    let role = subject
        .iter_organizational_unit()
        .find_map(|unit| unit.as_str().ok().and_then(Role::from_name))
        // Commands of the role `system` come from Custos itself, never from a client.
        .filter(|role| *role != Role::System)
        .ok_or("has no valid role (OU)")?;
    Ok(Identity::Actor(Actor { name: name.to_owned(), role, fingerprint }))
}

/// A revocation must also cover the renewals that were signed before it.
fn issued_at(certificate: &X509Certificate<'_>) -> Timestamp {
    let names = certificate.subject_alternative_name().ok().flatten();
    let stated =
        names.iter().flat_map(|it| &it.value.general_names).filter_map(|name| match name {
            GeneralName::URI(uri) => {
                uri.strip_prefix(NodeIdentity::ISSUED_URI_PREFIX)?.parse().ok()
            }
            _ => None,
        });
    let seconds = stated.fold(certificate.validity().not_before.timestamp(), i64::min);
    Timestamp::from_millis(seconds.max(0) * 1000)
}

/// Returns the nodes that a certificate names: its URIs that begin with `custos://`.
///
/// # Errors
/// If such a URI is invalid.
pub fn nodes_in(certificate: &X509Certificate<'_>) -> Result<Vec<NodeIdentity>, String> {
    let names = certificate.subject_alternative_name();
    let names = names.map_err(|_| "has invalid subject alternative names")?;
    let names = names.map(|it| it.value.general_names.as_slice()).unwrap_or_default();
    let uris = names.iter().filter_map(|name| match name {
        GeneralName::URI(uri) if uri.starts_with("custos:") && worker_name(uri).is_none() => {
            Some(uri)
        }
        _ => None,
    });
    uris.map(|uri| uri.parse().map_err(|error| format!("names {error}"))).collect()
}

/// Returns the media worker that a certificate names, such as `media/pool`.
#[must_use]
pub fn worker_in(certificate: &X509Certificate<'_>) -> Option<String> {
    let names = certificate.subject_alternative_name().ok()??;
    names.value.general_names.iter().find_map(|name| match name {
        GeneralName::URI(uri) => worker_name(uri).map(str::to_owned),
        _ => None,
    })
}

pub(crate) fn rejected(rule: Rule, reason: impl Into<String>) -> WireError {
    Rejection::new(RejectionCode::PermissionDenied, rule, "client_certificate", reason).into()
}
