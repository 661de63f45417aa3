//! The certificates of a process: checked at the start, and read again when they are renewed.

use std::{
    collections::BTreeSet,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use custos_authority::{check_station_issuer, current_certificate, renewals_path};
use custos_core::{ErrorKind, NodeIdentity, NodeRole, Timestamp, keys::ProcessReport, with_causes};
use custos_remote::{Channels, PeerTls, nodes_in, worker_in};
use custos_transport::{Credentials, TlsError, TlsStream};
use parking_lot::RwLock;
use rustls::{
    CertificateError,
    pki_types::{CertificateDer, PrivateKeyDer, UnixTime, pem::PemObject},
    server::danger::ClientCertVerifier,
};
use tokio::{sync::watch, task::spawn_blocking, time::sleep};
use tokio_rustls::TlsAcceptor;
use x509_parser::prelude::{CertificateRevocationList, FromDer, Pem, X509Certificate};

use crate::{
    ServerError,
    config::{ServerConfig, TlsFiles},
    connections::{stations::WithStations, used_certificates::UsedCertificates},
    durable_file,
    metrics::CertificateMetrics,
};

/// Interval at which the files are read. Notifications would miss the links that Kubernetes swaps.
pub(crate) const RELOAD_INTERVAL: Duration = Duration::from_secs(2);

/// The current certificates of this process, for the connections that it accepts and opens.
pub(crate) struct Certificates {
    config: ServerConfig,
    pem: watch::Sender<PeerTls>,
    acceptor: RwLock<Acceptor>,
    /// Counts the changes of the revocation lists.
    revocations: AtomicU64,
    pub(crate) metrics: CertificateMetrics,
    /// Those of its callers, and its own.
    pub(crate) used: UsedCertificates,
}

struct Acceptor {
    config: Arc<rustls::ServerConfig>,
    verifier: Arc<dyn ClientCertVerifier>,
    crl_pem: String,
    station_issuer: Option<String>,
}

impl Certificates {
    pub(crate) fn load(
        config: &ServerConfig,
        metrics: CertificateMetrics,
    ) -> Result<Arc<Self>, ServerError> {
        let pem = peer_tls(&config.tls)?;
        let acceptor =
            acceptor(&config.tls, &pem, read_lists(&config.tls)?, read_issuer(config, &pem)?)?;
        if let Err(error) = verify(&pem, &acceptor) {
            tracing::warn!(%error, "other processes will probably reject the certificate of this one");
        }
        report_expiry(&metrics, &pem);
        let used = UsedCertificates::default();
        add_own(&used, &pem);
        Ok(Arc::new(Self {
            config: config.clone(),
            pem: watch::Sender::new(pem),
            acceptor: acceptor.into(),
            revocations: AtomicU64::new(1),
            metrics,
            used,
        }))
    }

    pub(crate) fn server_config(&self) -> Arc<rustls::ServerConfig> {
        self.acceptor.read().config.clone()
    }

    /// Checks the certificate of an open connection, if the revocation lists have changed since
    /// `checked`, which starts at 0. A change of the authority does not end connections.
    pub(crate) fn is_revoked(&self, stream: &TlsStream, checked: &mut u64) -> bool {
        let current = self.revocations.load(Ordering::Acquire);
        let is_revoked = *checked != current
            && stream.peer_chain().split_first().is_some_and(|(own, intermediates)| {
                let verifier = &self.acceptor.read().verifier;
                let verified = verifier.verify_client_cert(own, intermediates, UnixTime::now());
                verified.is_err_and(|it| it == CertificateError::Revoked.into())
            });
        if !is_revoked {
            *checked = current;
        }
        is_revoked
    }

    /// Returns the name in the certificate, and when it expires.
    pub(crate) fn report(&self) -> Option<(String, ProcessReport)> {
        let pem = self.pem.borrow().clone();
        let time = |seconds: i64| Timestamp::from_millis(seconds * 1000);
        let [certificate, authority] = expiry(&pem);
        let report = ProcessReport {
            time: time(UnixTime::now().as_secs().cast_signed()),
            certificate_expires_at: time(certificate?),
            authority_expires_at: time(authority?),
            kek: None,
            key_file_problem: None,
            protocol: *custos_ledger::maintenance::PROTOCOLS.end(),
            is_ledger_member: self.config.ledger.is_some(),
        };
        let nodes = nodes_of(&pem.certificate_pem).ok()?;
        let ServerConfig { ledger, gateway, .. } = &self.config;
        let role = match (ledger, gateway) {
            (Some(_), _) => NodeRole::Ledger,
            (None, Some(_)) => NodeRole::Gateway,
            (None, None) => NodeRole::Storage,
        };
        let named = nodes.iter().find(|it| it.role == role).or(nodes.first());
        Some((named?.name.clone(), report))
    }

    /// Returns new, separate connections to other processes.
    pub(crate) fn channels(&self) -> Channels {
        Channels::renewing(self.pem.subscribe())
    }

    /// Returns the current certificate, and each renewal.
    pub(crate) fn changes(&self) -> watch::Receiver<PeerTls> {
        self.pem.subscribe()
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
        let crl_pem = read_lists(files)?;
        let has_new_lists = crl_pem != self.acceptor.read().crl_pem;
        let issuer = read_issuer(&self.config, &pem)?;
        let has_new_issuer = issuer != self.acceptor.read().station_issuer;
        if pem == *self.pem.borrow() && !has_new_lists && !has_new_issuer {
            return Ok(());
        }
        let acceptor = acceptor(files, &pem, crl_pem, issuer)?;
        check_identity_in(&self.config, &pem.certificate_pem)?;
        verify(&pem, &acceptor).map_err(|error| invalid(files, &error))?;
        check_hosts(&self.config, &pem).map_err(|error| invalid(files, &error))?;
        *self.acceptor.write() = acceptor;
        self.revocations.fetch_add(has_new_lists.into(), Ordering::Release);
        report_expiry(&self.metrics, &pem);
        add_own(&self.used, &pem);
        if pem != *self.pem.borrow() {
            self.pem.send_replace(pem);
        }
        tracing::info!("certificates reloaded");
        Ok(())
    }
}

fn add_own(used: &UsedCertificates, pem: &PeerTls) {
    if let Some(own) = certificates(&pem.certificate_pem).unwrap_or_default().first() {
        used.add(own);
    }
}

/// A chain is valid until any of its certificates expires.
/// Of several authorities, the newest replaces the others.
fn report_expiry(metrics: &CertificateMetrics, pem: &PeerTls) {
    let [node, authority] = expiry(pem);
    metrics.set_expiry("node", node);
    metrics.set_expiry("authority", authority);
}

/// Returns when the certificate and its authority expire, in seconds since 1970.
fn expiry(pem: &PeerTls) -> [Option<i64>; 2] {
    let ends = |pem: &str| {
        certificates(pem).unwrap_or_default().into_iter().filter_map(|der| {
            Some(X509Certificate::from_der(&der).ok()?.1.validity().not_after.timestamp())
        })
    };
    [ends(&pem.certificate_pem).min(), ends(&pem.ca_pem).max()]
}

/// Selects aws-lc-rs for all TLS connections of this process.
pub(crate) fn install_crypto_provider() {
    // The only error is that a provider is installed already.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
}

/// Requires client certificates that the cluster's authority or its issuer for stations signed.
fn acceptor(
    files: &TlsFiles,
    pem: &PeerTls,
    crl_pem: String,
    station_issuer: Option<String>,
) -> Result<Acceptor, ServerError> {
    let (own, invalid) = (pem.credentials(), |error| invalid(files, &error));
    let mut verifier = own.client_verifier(crl_pem.as_bytes()).map_err(invalid)?;
    if let Some(issuer) = &station_issuer {
        let stations = Credentials { ca_pem: issuer.as_bytes(), ..own }.client_verifier(b"");
        verifier = Arc::new(WithStations::new(verifier, stations.map_err(invalid)?));
    }
    let config = own.server_config_with(verifier.clone()).map_err(invalid)?;
    Ok(Acceptor { config, verifier, crl_pem, station_issuer })
}

fn read_issuer(config: &ServerConfig, pem: &PeerTls) -> Result<Option<String>, ServerError> {
    let Some(path) = config.stations().map(|it| &it.issuer) else { return Ok(None) };
    let issuer = read(path)?;
    check_station_issuer(&issuer, &pem.ca_pem).map_err(|reason| {
        ServerError::new(ErrorKind::Invalid, format!("stations.issuer {} {reason}", path.display()))
    })?;
    Ok(Some(issuer))
}

/// Reads a certificate, or the one of its renewals whose time has come.
fn read_current(path: &Path) -> Result<String, ServerError> {
    let installed = read(path)?;
    let Some(renewals) = durable_file::read_copied(&renewals_path(path))? else {
        return Ok(installed);
    };
    let now = Timestamp::from_millis(UnixTime::now().as_secs().cast_signed() * 1000);
    Ok(current_certificate(&installed, &renewals, now).to_owned())
}

/// A file without a list is an error, because it would revive all revoked certificates.
fn read_lists(files: &TlsFiles) -> Result<String, ServerError> {
    let Some(path) = &files.crl else { return Ok(String::new()) };
    let (text, mut issuers) = (read(path)?, BTreeSet::new());
    // Of two lists of one authority, only the first would count.
    let is_valid = Pem::iter_from_buffer(text.as_bytes()).all(|pem| {
        let der = pem.map(|it| it.contents).unwrap_or_default();
        CertificateRevocationList::from_der(&der)
            .is_ok_and(|(_, it)| issuers.insert(it.issuer().as_raw().to_vec()))
    });
    if is_valid && !issuers.is_empty() {
        return Ok(text);
    }
    let message = format!(
        "{} must have revocation lists in PEM, at most one for each authority",
        path.display()
    );
    Err(ServerError::new(ErrorKind::Invalid, message))
}

fn invalid(TlsFiles { ca, certificate, key, crl }: &TlsFiles, error: &TlsError) -> ServerError {
    let message = format!(
        "cannot set up TLS with {}, {}{} and {}: {}",
        ca.display(),
        crl.as_ref().map(|it| format!("{}, ", it.display())).unwrap_or_default(),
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
fn verify(tls: &PeerTls, acceptor: &Acceptor) -> Result<(), TlsError> {
    let chain = certificates(&tls.certificate_pem)?;
    let (own, intermediates) = chain.split_first().ok_or("the certificate is missing")?;
    match acceptor.verifier.verify_client_cert(own, intermediates, UnixTime::now()) {
        // The other revocations of that list must take effect.
        Ok(_) | Err(rustls::Error::InvalidCertificate(CertificateError::Revoked)) => Ok(()),
        Err(error) => Err(error.into()),
    }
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
    let (chain, key_pem) = (read_current(certificate)?, read(key)?);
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
pub(crate) fn peer_tls(files: &TlsFiles) -> Result<PeerTls, ServerError> {
    Ok(PeerTls {
        ca_pem: read(&files.ca)?,
        certificate_pem: read_current(&files.certificate)?,
        key_pem: read(&files.key)?,
    })
}

fn read(path: &Path) -> Result<String, ServerError> {
    durable_file::read_text(path)?.map(|pem| custos_core::text::tidy(&pem)).ok_or_else(|| {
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
    nodes.into_iter().find(|it| it.role == NodeRole::Gateway).map(|it| it.name)
}

fn check_identity_in(config: &ServerConfig, certificate: &str) -> Result<(), ServerError> {
    let path = &config.tls.certificate;
    let named = nodes_of(certificate).map_err(|reason| {
        let message = format!("certificate {} {reason}", path.display());
        ServerError::new(ErrorKind::Invalid, message)
    })?;
    if config.is_worker() && !(named.is_empty() && names_worker(certificate)) {
        let message = format!(
            "certificate {} is not for a media worker: issue one whose only URI is \
             custos://media/NAME (`custos ca issue NAME --role media`)",
            path.display()
        );
        return Err(ServerError::new(ErrorKind::Invalid, message));
    }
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

fn names_worker(pem: &str) -> bool {
    let chain = certificates(pem).unwrap_or_default();
    chain.first().and_then(|der| worker_in(&X509Certificate::from_der(der).ok()?.1)).is_some()
}

fn nodes_of(pem: &str) -> Result<Vec<NodeIdentity>, String> {
    let pem = Pem::iter_from_buffer(pem.as_bytes()).next().and_then(Result::ok);
    let pem = pem.ok_or("is not in PEM encoding")?;
    let (_, certificate) = X509Certificate::from_der(&pem.contents).map_err(|e| e.to_string())?;
    nodes_in(&certificate)
}

#[cfg(test)]
mod tests {
    use custos_authority::{CRL_FILE, Directory};
    use custos_core::{ClusterMap, RevokedNode};
    use custos_remote::{Caller, check_not_revoked};

    use super::*;

    #[test]
    fn i8_both_kinds_of_revocation_cover_the_renewals_that_are_not_valid_yet() {
        let dir = tempfile::tempdir().expect("tempdir");
        let ca = Directory { path: dir.path(), now: Timestamp::from_millis(1 << 40) };
        let files = ca.init().and_then(|_| ca.server_files("a", Vec::new())).expect("issued");
        let [authority, _, first, renewals] = files.map(|it| it.1);
        let later = ca.now.plus_days(2000);
        let renewal = &certificates(current_certificate(&first, &renewals, later)).expect("PEM")[0];

        let mut caller = tonic::Extensions::new();
        caller.insert(Caller::of(Some(renewal)));
        for (revoked_at, is_valid) in [(Timestamp::from_millis(0), true), (ca.now, false)] {
            let identity = "custos://ledger/a".parse().expect("valid");
            let revoked_nodes = vec![RevokedNode { identity, revoked_at }];
            let map = ClusterMap { revoked_nodes, ..ClusterMap::default() };
            assert_eq!(check_not_revoked(&caller, &map).is_ok(), is_valid);
        }

        ca.revoke("a").expect("revoked");
        let trust =
            Credentials { ca_pem: authority.as_bytes(), certificate_pem: b"", key_pem: b"" };
        let list = read(&ca.path.join(CRL_FILE)).expect("read");
        let verifier = trust.client_verifier(list.as_bytes()).expect("valid");
        let then = UnixTime::since_unix_epoch(Duration::from_millis(later.as_millis() as u64));
        let verdict = verifier.verify_client_cert(renewal, &[], then);
        assert_eq!(verdict.err(), Some(CertificateError::Revoked.into()));
    }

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
