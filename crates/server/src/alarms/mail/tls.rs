//! TLS to a mail server, whose certificate is often self-signed.

use std::{io, path::Path, sync::Arc};

use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        WebPkiServerVerifier,
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    },
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, ServerName, UnixTime, pem::PemObject},
};
use tokio_rustls::TlsConnector;

use super::{
    STEP_TIME_MAX,
    smtp::{SCHEME, Stream},
    within,
};
use crate::alarms::{
    channel::read_file,
    failure::{Advice, Failure},
};

pub(super) const TRUST: Advice = "alarm-tls-trust";
pub(super) const NAME: Advice = "alarm-tls-name";
pub(super) const DATES: Advice = "alarm-tls-dates";
const LEGACY: Advice = "alarm-tls-legacy";

pub(super) async fn connect(
    stream: Stream,
    host: &str,
    ca_file: Option<&Path>,
) -> Result<Stream, Failure> {
    let connector = TlsConnector::from(Arc::new(client_config(ca_file)?));
    let name = ServerName::try_from(host.to_owned())?;
    match within(STEP_TIME_MAX, connector.connect(name, stream)).await? {
        Ok(stream) => Ok(Box::new(stream)),
        Err(error) => Err(Failure::advised(format!("TLS has failed: {error}"), advice(&error))),
    }
}

fn advice(error: &io::Error) -> Advice {
    use CertificateError::{
        Expired, ExpiredContext, NotValidForNameContext, NotValidYet, NotValidYetContext,
    };
    match error.get_ref().and_then(|it| it.downcast_ref::<Error>()) {
        Some(Error::InvalidCertificate(cause)) => match cause {
            Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. } => DATES,
            NotValidForNameContext { presented, .. } if !presented.is_empty() => NAME,
            // Such as version 1 of X.509, for which rustls has no variant.
            _ if format!("{cause:?}").contains("Unsupported") => LEGACY,
            _ => TRUST,
        },
        Some(Error::InvalidMessage(_)) => SCHEME,
        // Without a common cipher, some servers send an alert, and others just hang up.
        _ => LEGACY,
    }
}

fn client_config(ca_file: Option<&Path>) -> Result<ClientConfig, Failure> {
    let mut listed = Vec::new();
    if let Some(file) = ca_file {
        listed = CertificateDer::pem_slice_iter(read_file(file)?.as_bytes())
            .collect::<Result<_, _>>()
            .map_err(|error| format!("{}: {error}", file.display()))?;
    }
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    for certificate in &listed {
        roots.add(CertificateDer::clone(certificate))?;
    }
    let provider = Arc::new(aws_lc_rs::default_provider());
    let usual = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider.clone());
    let usual = usual.build().map_err(|it| Failure::advised(it, TRUST))?;
    Ok(ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier { listed, usual }))
        .with_no_client_auth())
}

/// Also accepts the very certificates of `ca_file` while they are valid. With the defaults of
/// OpenSSL, a self-signed one is marked as an authority and has no name that rustls reads.
#[derive(Debug)]
struct Verifier {
    listed: Vec<CertificateDer<'static>>,
    usual: Arc<WebPkiServerVerifier>,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if !self.listed.iter().any(|it| it[..] == certificate[..]) {
            return self.usual.verify_server_cert(certificate, intermediates, name, ocsp, now);
        }
        let (_, parsed) = x509_parser::parse_x509_certificate(certificate)
            .map_err(|_| CertificateError::BadEncoding)?;
        let validity = parsed.validity();
        match now.as_secs().cast_signed() {
            now if now < validity.not_before.timestamp() => {
                Err(CertificateError::NotValidYet.into())
            }
            now if now > validity.not_after.timestamp() => Err(CertificateError::Expired.into()),
            _ => Ok(ServerCertVerified::assertion()),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.usual.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.usual.supported_verify_schemes()
    }
}
