//! Fetches a public document from a server whose authority is not known yet.

use std::sync::Arc;

use bytes::Bytes;
use rustls::{
    DigitallySignedStruct, Error, SignatureScheme,
    client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
    crypto::{self, WebPkiSupportedAlgorithms},
    pki_types::{CertificateDer, ServerName, UnixTime},
};

use crate::{WebClient, WebError, web::tls_builder};

/// Gets a document without checking who sends it. The caller must compare it with a known hash.
///
/// # Errors
/// There is no response with status 200.
pub async fn get_unverified(url: &str, bytes_max: usize) -> Result<Bytes, WebError> {
    let builder = tls_builder();
    let anybody = Arc::new(Anybody(builder.crypto_provider().signature_verification_algorithms));
    let tls = builder.dangerous().with_custom_certificate_verifier(anybody);
    WebClient::with_tls(tls.with_no_client_auth(), bytes_max).get(url).await
}

#[derive(Debug)]
struct Anybody(WebPkiSupportedAlgorithms);

impl ServerCertVerifier for Anybody {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
