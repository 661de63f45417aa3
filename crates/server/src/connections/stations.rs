//! Accepts the certificates of the issuer for stations, if they are those of stations (ADR 51).

use std::sync::Arc;

use custos_authority::{StationAddresses, StationIssuer};
use custos_core::Timestamp;
use custos_remote::Caller;
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, SignatureScheme,
    client::danger::HandshakeSignatureValid,
    pki_types::{CertificateDer, UnixTime},
    server::danger::{ClientCertVerified, ClientCertVerifier},
};

use crate::{ServerError, config::ServerConfig};

/// Returns the issuer of a gateway whose gRPC services have this port, if it has the key.
pub(crate) fn issuer(
    config: &ServerConfig,
    console_url: Option<&str>,
    port: u16,
    now: Timestamp,
) -> Result<Option<StationIssuer>, ServerError> {
    let Some((table, url)) = config.stations().cloned().zip(console_url) else { return Ok(None) };
    let Some(key) = table.issuer_key else { return Ok(None) };
    let parsed: hyper::Uri = url.parse().map_err(ServerError::internal)?;
    let own = format!("https://{}:{port}", parsed.host().unwrap_or_default());
    let addresses = StationAddresses {
        gateways: table.gateways.unwrap_or_else(|| vec![own]),
        consoles: table.consoles.unwrap_or_else(|| vec![url.to_owned()]),
    };
    let authorities = config.tls.ca.clone();
    let issuer = StationIssuer { certificate: table.issuer, key, authorities, addresses };
    issuer.check(now).map_err(|it| ServerError::new(it.kind(), it.to_string()))?;
    Ok(Some(issuer))
}

/// Verifies the clients of the cluster's authorities, and the stations of the issuer.
#[derive(Debug)]
pub(super) struct WithStations {
    cluster: Arc<dyn ClientCertVerifier>,
    stations: Arc<dyn ClientCertVerifier>,
    hints: Vec<DistinguishedName>,
}

impl WithStations {
    pub(super) fn new(
        cluster: Arc<dyn ClientCertVerifier>,
        stations: Arc<dyn ClientCertVerifier>,
    ) -> Self {
        let hints = [cluster.root_hint_subjects(), stations.root_hint_subjects()].concat();
        Self { cluster, stations, hints }
    }
}

impl ClientCertVerifier for WithStations {
    fn verify_client_cert(
        &self,
        own: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        match self.cluster.verify_client_cert(own, intermediates, now) {
            // The same parser decides later who the caller is.
            Err(Error::InvalidCertificate(CertificateError::UnknownIssuer))
                if Caller::of(Some(own)).is_station() =>
            {
                self.stations.verify_client_cert(own, &[], now)
            }
            verdict => verdict,
        }
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.cluster.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.cluster.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.cluster.supported_verify_schemes()
    }
}

#[cfg(test)]
mod tests {
    use custos_authority::create_station_issuer;
    use custos_transport::Credentials;
    use rcgen::{CertificateParams, DnType, Issuer, KeyPair, SanType};

    use super::*;

    #[test]
    fn i8_a_station_that_is_also_a_node_is_rejected_and_other_servers_reject_all() {
        let dirs = [(); 2].map(|()| tempfile::tempdir().expect("tempdir"));
        let [(cluster, _), (stations, issuer)] = dirs.map(|dir| {
            let files = create_station_issuer(dir.path(), Timestamp::from_millis(1 << 40));
            let files = files.expect("created");
            let [pem, key] = [0, 1].map(|it| std::fs::read_to_string(&files[it]).expect("read"));
            let trust = Credentials { ca_pem: pem.as_bytes(), certificate_pem: b"", key_pem: b"" };
            let issuer = Issuer::from_ca_cert_pem(&pem, KeyPair::from_pem(&key).expect("a key"));
            (trust.client_verifier(b"").expect("valid"), issuer.expect("valid"))
        });
        let gateway = WithStations::new(cluster.clone(), stations);
        for uri in [None, Some("custos://ledger/a"), Some("custos:invalid")] {
            let mut params = CertificateParams::default();
            params.distinguished_name.push(DnType::OrganizationalUnitName, "station");
            params.subject_alt_names.extend(uri.map(|it| SanType::URI(it.try_into().expect(it))));
            let signed = params.signed_by(&KeyPair::generate().expect("a key"), &issuer);
            let (signed, now) = (signed.expect("signed"), UnixTime::now());
            assert_eq!(gateway.verify_client_cert(signed.der(), &[], now).is_ok(), uri.is_none());
            assert!(cluster.verify_client_cert(signed.der(), &[], now).is_err());
        }
    }
}
