//! The certificates of a process: checked at the start, and read again when they are renewed.

use std::{path::Path, sync::Arc, time::Duration};

use custos_core::{ErrorKind, NodeIdentity, NodeRole, with_causes};
use custos_remote::{Channels, PeerTls, nodes_in};
use custos_transport::TlsError;
use parking_lot::RwLock;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject};
use tokio::{sync::watch, task::spawn_blocking, time::sleep};
use tokio_rustls::TlsAcceptor;
use x509_parser::prelude::{FromDer, Pem, X509Certificate};

use crate::{
    ServerError,
    config::{ServerConfig, TlsFiles},
    durable_file,
    metrics::CertificateMetrics,
};

/// Interval at which the files are read. Notifications would miss the links that Kubernetes swaps.
pub(crate) const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// The current certificates of this process, for the connections that it accepts and opens.
pub(crate) struct Certificates {
    config: ServerConfig,
    pem: watch::Sender<PeerTls>,
    acceptor: RwLock<Arc<rustls::ServerConfig>>,
    metrics: CertificateMetrics,
}

impl Certificates {
    pub(crate) fn load(
        config: &ServerConfig,
        metrics: CertificateMetrics,
    ) -> Result<Arc<Self>, ServerError> {
        let pem = peer_tls(&config.tls)?;
        let acceptor = RwLock::new(acceptor(&config.tls, &pem)?);
        if let Err(error) = verify(&pem) {
            tracing::warn!(%error, "other processes will probably reject the certificate of this one");
        }
        report_expiry(&metrics, &pem);
        Ok(Arc::new(Self {
            config: config.clone(),
            pem: watch::Sender::new(pem),
            acceptor,
            metrics,
        }))
    }

    pub(crate) fn server_config(&self) -> Arc<rustls::ServerConfig> {
        self.acceptor.read().clone()
    }

    /// Returns new, separate connections to other processes.
    pub(crate) fn channels(&self) -> Channels {
        Channels::renewing(self.pem.subscribe())
    }

    /// Uses changed files as soon as they are valid. Never returns.
    pub(crate) async fn follow_renewals(self: Arc<Self>) {
        let mut logged = None;
        loop {
            sleep(RELOAD_INTERVAL).await;
            let certificates = self.clone();
            let Ok(reloaded) = spawn_blocking(move || certificates.reload()).await else {
                continue;
            };
            let error = reloaded.err().map(|error| error.to_string());
            // The error for an expired certificate has the current time.
            let reason = error.as_ref().map(|it| it.replace(char::is_numeric, ""));
            if reason.is_some() && reason != logged {
                tracing::warn!(error, "keeping the previous certificates");
            }
            self.metrics.rejected.set(error.is_some().into());
            logged = reason;
        }
    }

    fn reload(&self) -> Result<(), ServerError> {
        let files = &self.config.tls;
        let pem = peer_tls(files)?;
        if pem == *self.pem.borrow() {
            return Ok(());
        }
        check_identity_in(&self.config, &pem.certificate_pem)?;
        verify(&pem).map_err(|error| invalid(files, &error))?;
        check_hosts(&self.config, &pem).map_err(|error| invalid(files, &error))?;
        *self.acceptor.write() = acceptor(files, &pem)?;
        report_expiry(&self.metrics, &pem);
        self.pem.send_replace(pem);
        tracing::info!("certificates reloaded");
        Ok(())
    }
}

/// A chain is valid until any of its certificates expires.
/// Of several authorities, the newest replaces the others.
fn report_expiry(metrics: &CertificateMetrics, pem: &PeerTls) {
    let ends = |pem: &str| {
        certificates(pem).unwrap_or_default().into_iter().filter_map(|der| {
            Some(X509Certificate::from_der(&der).ok()?.1.validity().not_after.timestamp())
        })
    };
    metrics.set_expiry("node", ends(&pem.certificate_pem).min());
    metrics.set_expiry("authority", ends(&pem.ca_pem).max());
}

/// Selects aws-lc-rs for all TLS connections of this process.
pub(crate) fn install_crypto_provider() {
    // The only error is that a provider is installed already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
}

/// Requires client certificates that the cluster's authority signed.
fn acceptor(files: &TlsFiles, pem: &PeerTls) -> Result<Arc<rustls::ServerConfig>, ServerError> {
    pem.credentials().server_config().map_err(|error| invalid(files, &error))
}

fn invalid(TlsFiles { ca, certificate, key }: &TlsFiles, error: &TlsError) -> ServerError {
    let message = format!(
        "cannot set up TLS with {}, {} and {}: {}",
        ca.display(),
        certificate.display(),
        key.display(),
        with_causes(&**error)
    );
    ServerError::new(ErrorKind::Invalid, message)
}

fn certificates(pem: &str) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    Ok(CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<_, _>>()?)
}

/// Checks that a process with the same authorities accepts the certificate now.
fn verify(tls: &PeerTls) -> Result<(), TlsError> {
    let chain = certificates(&tls.certificate_pem)?;
    let (own, intermediates) = chain.split_first().ok_or("the certificate is missing")?;
    tls.credentials().client_verifier()?.verify_client_cert(own, intermediates, UnixTime::now())?;
    Ok(())
}

/// Checks that the certificate is for the endpoints at which other processes reach this one.
fn check_hosts(config: &ServerConfig, tls: &PeerTls) -> Result<(), TlsError> {
    let raft = config.ledger.as_ref().and_then(|it| Some(&it.raft.as_ref()?.endpoint));
    let storage = config.storage.as_ref().and_then(|it| it.endpoint.as_ref());
    let own = CertificateDer::from_pem_slice(tls.certificate_pem.as_bytes())?;
    for endpoint in raft.into_iter().chain(storage) {
        if let Some((host, _)) = endpoint.trim_start_matches("https://").rsplit_once(':') {
            rustls::client::verify_server_name(
                &(&own).try_into()?,
                &host.trim_matches(['[', ']']).try_into()?,
            )?;
        }
    }
    Ok(())
}

/// Reads a certificate and its key for browsers, which have no certificate of their own.
pub(crate) fn browser_acceptor(certificate: &Path, key: &Path) -> Result<TlsAcceptor, ServerError> {
    let (chain, key_pem) = (read(certificate)?, read(key)?);
    let config = || -> Result<_, TlsError> {
        let key = PrivateKeyDer::from_pem_slice(key_pem.as_bytes())?;
        let builder = rustls::ServerConfig::builder().with_no_client_auth();
        Ok(builder.with_single_cert(certificates(&chain)?, key)?)
    };
    config().map(|config| Arc::new(config).into()).map_err(|error| {
        let (certificate, key, error) =
            (certificate.display(), key.display(), with_causes(&*error));
        let message =
            format!("cannot set up TLS of the console with {certificate} and {key}: {error}");
        ServerError::new(ErrorKind::Invalid, message)
    })
}

/// Reads the files with which this process connects to the rest of its cluster.
fn peer_tls(files: &TlsFiles) -> Result<PeerTls, ServerError> {
    Ok(PeerTls {
        ca_pem: read(&files.ca)?,
        certificate_pem: read(&files.certificate)?,
        key_pem: read(&files.key)?,
    })
}

fn read(path: &Path) -> Result<String, ServerError> {
    durable_file::read_text(path)?.ok_or_else(|| {
        let message = format!("TLS file {} does not exist", path.display());
        ServerError::new(ErrorKind::Invalid, message)
    })
}

/// Checks that the certificate of this process names it in each of its roles. Otherwise the rest of
/// the cluster rejects it.
pub(crate) fn check_identity(config: &ServerConfig) -> Result<(), ServerError> {
    check_identity_in(config, &read(&config.tls.certificate)?)
}

/// Returns the name that the certificate has for a gateway.
pub(crate) fn gateway_name(files: &TlsFiles) -> Option<String> {
    let nodes = nodes_of(&read(&files.certificate).ok()?).ok()?;
    nodes.into_iter().find(|it| it.role == custos_core::NodeRole::Gateway).map(|it| it.name)
}

fn check_identity_in(config: &ServerConfig, certificate: &str) -> Result<(), ServerError> {
    let path = &config.tls.certificate;
    let named = nodes_of(certificate).map_err(|reason| {
        let message = format!("certificate {} {reason}", path.display());
        ServerError::new(ErrorKind::Invalid, message)
    })?;
    let missing = missing_identities(&config.nodes(), &named);
    if missing.is_empty() {
        return Ok(());
    }
    let uris = |nodes: &[NodeIdentity]| {
        nodes.iter().map(|node| format!("URI:{node}")).collect::<Vec<_>>().join(", ")
    };
    let found = if named.is_empty() { "names no node".to_owned() } else { uris(&named) };
    let message = format!(
        "certificate {} is not for this process: issue one with the subject alternative name {} \
         (found: {found})",
        path.display(),
        uris(&missing)
    );
    Err(ServerError::new(ErrorKind::Invalid, message))
}

/// Returns the identities that the roles of a process need and that its certificate lacks.
fn missing_identities(
    roles: &[(NodeRole, Option<&str>)],
    named: &[NodeIdentity],
) -> Vec<NodeIdentity> {
    // A role without a name of its own can use that of another role.
    let default = roles.iter().find_map(|(_, name)| *name);
    let is_named = |(role, name): &&(NodeRole, Option<&str>)| {
        named.iter().any(|node| node.role == *role && name.is_none_or(|name| name == node.name))
    };
    let missing = roles.iter().filter(|role| !is_named(role)).map(|(role, name)| NodeIdentity {
        role: *role,
        name: name.or(default).map_or_else(|| format!("{role}-1"), str::to_owned),
    });
    missing.collect()
}

fn nodes_of(pem: &str) -> Result<Vec<NodeIdentity>, String> {
    let pem = Pem::iter_from_buffer(pem.as_bytes()).next().and_then(Result::ok);
    let pem = pem.ok_or("is not in PEM encoding")?;
    let (_, certificate) = X509Certificate::from_der(&pem.contents).map_err(|e| e.to_string())?;
    nodes_in(&certificate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_must_name_the_node_in_each_of_its_roles() {
        let node = |uri: &str| uri.parse::<NodeIdentity>().expect("valid");
        let roles = [(NodeRole::Storage, Some("s1")), (NodeRole::Gateway, None)];
        for (named, missing) in [
            (vec!["custos://storage/s1", "custos://gateway/any"], vec![]),
            (vec!["custos://storage/s2", "custos://gateway/any"], vec!["custos://storage/s1"]),
            (vec![], vec!["custos://storage/s1", "custos://gateway/s1"]),
        ] {
            let [named, missing] =
                [named, missing].map(|uris| -> Vec<_> { uris.into_iter().map(node).collect() });
            assert_eq!(missing_identities(&roles, &named), missing);
        }
        let missing = missing_identities(&[(NodeRole::Gateway, None)], &[]);
        assert_eq!(missing, [node("custos://gateway/gateway-1")]);
    }
}
