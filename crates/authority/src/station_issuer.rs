//! The issuer of the certificates of stations (ADR 51). The cluster's authority has not signed it, so
//! only the gateways that are configured with it accept its certificates, and only for stations.

use std::path::{Path, PathBuf};

use custos_core::{Role, Timestamp};
use rcgen::{CertificateSigningRequestParams, ExtendedKeyUsagePurpose, KeyPair, PublicKeyData};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use x509_parser::prelude::Pem;

use crate::{
    Authority, AuthorityError, Issued, certificate_path,
    directory::read,
    issuer::ca_params,
    key_path,
    renewals::{inspect, validity},
};

/// Name of the files of the issuer.
pub const STATION_ISSUER: &str = "station-issuer";
const VALID_DAYS: u32 = 90;
/// A certificate is replaced this long before it expires.
const MARGIN_DAYS: u32 = 60;

/// What a station sends to get a certificate.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StationRequest {
    /// A certificate signing request in PEM. Only its key is used.
    pub request: String,
    /// The certificate that the station has, in PEM.
    pub current: Option<String>,
    /// Needed until its key is registered.
    pub proof: Option<CodeProof>,
}

/// Shows that a station has a [`JoinCode`](crate::JoinCode), without revealing it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CodeProof {
    /// The public key of the code, in hexadecimal digits.
    pub code_key: String,
    /// Its signature for the key of the station, in hexadecimal digits.
    pub signature: String,
}

/// The answer to a [`StationRequest`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StationAnswer {
    /// Name of the station.
    pub station: String,
    /// The certificate to use, in PEM.
    pub certificate: String,
    /// Where the station reaches the cluster.
    #[serde(flatten)]
    pub addresses: StationAddresses,
}

/// Where stations reach a cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StationAddresses {
    /// For uploads.
    pub gateways: Vec<String>,
    /// For certificates.
    pub consoles: Vec<String>,
}

/// The files with which a gateway serves stations. They are read at each use, so they can be replaced.
#[derive(Debug, Clone)]
pub struct StationIssuer {
    /// The certificate of the issuer.
    pub certificate: PathBuf,
    /// Its key.
    pub key: PathBuf,
    /// The authorities of the servers.
    pub authorities: PathBuf,
    /// What stations are told.
    pub addresses: StationAddresses,
}

/// Creates an issuer in a directory, or replaces it. Returns its files.
///
/// # Errors
/// A file cannot be written.
pub fn create_station_issuer(dir: &Path, now: Timestamp) -> Result<Vec<PathBuf>, AuthorityError> {
    let key = KeyPair::generate()?;
    let mut params = ca_params("Custos station issuer", &key, now);
    params.insert_extended_key_usage(ExtendedKeyUsagePurpose::ClientAuth);
    let certificate = params.self_signed(&key)?.pem();
    Issued { certificate, key: key.serialize_pem() }.write(dir, STATION_ISSUER)?;
    Ok(vec![certificate_path(dir, STATION_ISSUER), key_path(dir, STATION_ISSUER)])
}

/// Checks that those who trust the authorities do not thereby trust the issuer.
///
/// # Errors
/// What is wrong with the issuer.
pub fn check_station_issuer(issuer_pem: &str, authorities_pem: &str) -> Result<(), &'static str> {
    let own = inspect(issuer_pem, |it| (it.public_key().raw.to_vec(), it.verify_signature(None)));
    let (key, self_signed) = own.ok_or("is not a certificate in PEM")?;
    let is_authority = Pem::iter_from_buffer(authorities_pem.as_bytes())
        .map_while(Result::ok)
        .any(|pem| pem.parse_x509().is_ok_and(|it| it.public_key().raw == key));
    if is_authority || self_signed.is_err() {
        return Err("is in tls.ca or signed by an authority, so it could certify more than \
                    stations; create one with `custos ca station-issuer`");
    }
    Ok(())
}

impl StationRequest {
    /// Returns the SHA-256 of the key of the station.
    ///
    /// # Errors
    /// The request is invalid, or not signed with that key.
    pub fn fingerprint(&self) -> Result<[u8; 32], AuthorityError> {
        let key = CertificateSigningRequestParams::from_pem(&self.request)?.public_key;
        Ok(Sha256::digest(key.subject_public_key_info()).into())
    }
}

#[allow(clippy::missing_errors_doc, reason = "all fail for an invalid file")]
impl StationIssuer {
    /// Returns the authorities of the servers in PEM, without anything else that their file has.
    pub fn authorities(&self) -> Result<String, AuthorityError> {
        Ok(crate::join_code::certificates_only(&read(&self.authorities, "check tls.ca")?))
    }

    /// Checks that its key belongs to its certificate.
    pub fn check(&self, now: Timestamp) -> Result<(), AuthorityError> {
        self.open(now).map(drop)
    }

    /// Confirms the certificate that a station has, or issues a new one. The clock of the station
    /// has no say in this.
    pub fn answer(
        &self,
        station: String,
        request: &StationRequest,
        now: Timestamp,
    ) -> Result<StationAnswer, AuthorityError> {
        let (issuer, fingerprint) = (self.open(now)?, request.fingerprint()?);
        let own = issuer.own.parse_x509().expect("it was parsed when it was opened");
        let is_good = |pem: &String| {
            let checked = inspect(pem, |it| {
                let (from, until) = validity(it);
                from <= now
                    && now.plus_days(MARGIN_DAYS) < until
                    && Sha256::digest(it.public_key().raw)[..] == fingerprint
                    && it.verify_signature(Some(own.public_key())).is_ok()
            });
            checked == Some(true)
        };
        let certificate = match request.current.clone().filter(is_good) {
            Some(current) => current,
            None => issuer.sign(&request.request, &station, Role::Station, now)?.0,
        };
        Ok(StationAnswer { station, certificate, addresses: self.addresses.clone() })
    }

    fn open(&self, now: Timestamp) -> Result<Authority, AuthorityError> {
        let hint = "check [stations] in the configuration of the gateway";
        let (key, certificate) = (read(&self.key, hint)?, read(&self.certificate, hint)?);
        let issuer =
            KeyPair::from_pem(&key).and_then(|it| Authority::new(it, Some(certificate), now));
        let mut issuer = issuer.map_err(|_| {
            let (key, certificate) = (self.key.display(), self.certificate.display());
            AuthorityError::Invalid(format!("{key} is not the key of {certificate}; {hint}"))
        })?;
        issuer.valid_days = VALID_DAYS;
        Ok(issuer)
    }
}
