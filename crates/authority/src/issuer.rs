use std::{
    fs, io,
    path::{Path, PathBuf},
    time::Duration,
};

use custos_core::{NodeIdentity, NodeRole, Role, Timestamp, derived::WORKER_PREFIX};
use custos_fsutil::{Readers, write_atomically};
use data_encoding::HEXLOWER;
use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams,
    CertificateSigningRequestParams, DistinguishedName, DnType, Error, ExtendedKeyUsagePurpose,
    IsCa, Issuer, KeyIdMethod, KeyPair, KeyUsagePurpose, PublicKeyData, RevokedCertParams, SanType,
    SerialNumber, string::Ia5String,
};
use sha2::{Digest, Sha256};
use x509_parser::prelude::Pem;

use crate::{AuthorityError, renewals};

/// Name of the files of the authority.
pub const CA: &str = "ca";
/// Default validity of the certificates of nodes and clients.
pub const LEAF_VALID_DAYS: u32 = 825;
/// Certificates are valid from this long before they are issued, because clocks differ. Those of
/// nodes are not, because a revocation in the ledger applies to all that were valid before it.
const BACKDATE: Duration = Duration::from_hours(24);
const CA_VALID_DAYS: u32 = 3650;

/// The key and the certificate of an authority. The serial numbers that it issues follow from the
/// certified key, so a revocation list also covers earlier certificates of that key.
pub struct Authority {
    issuer: Issuer<'static, KeyPair>,
    ca_pem: String,
    /// Its own certificate among those of `ca_pem`.
    pub(crate) own: Pem,
    /// Validity of the certificates that it issues.
    pub(crate) valid_days: u32,
}

/// A certificate and its private key in PEM.
pub struct Issued {
    pub(crate) certificate: String,
    pub(crate) key: String,
}

impl Issued {
    /// Writes the certificate last, so that a certificate always has its key.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn write(&self, dir: &Path, name: &str) -> Result<(), AuthorityError> {
        let (certificate, key) = (certificate_path(dir, name), key_path(dir, name));
        match fs::remove_file(&certificate) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(AuthorityError::File(certificate, error));
            }
            _ => write(key, &self.key, Readers::OwnerOnly)?,
        }
        write(certificate, &self.certificate, Readers::Everyone)
    }
}

pub(crate) fn write(path: PathBuf, text: &str, readers: Readers) -> Result<(), AuthorityError> {
    write_atomically(&path, text.as_bytes(), readers).map_err(|it| AuthorityError::File(path, it))
}

/// Returns the file of a certificate.
#[must_use]
pub fn certificate_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.pem"))
}

/// Returns the file of a private key.
#[must_use]
pub fn key_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.key.pem"))
}

#[allow(clippy::missing_errors_doc, reason = "all fail for an invalid key, certificate or name")]
impl Authority {
    /// Uses the certificate `ca_pem`, or creates one for the key. During a change of the authority,
    /// `ca_pem` also has a certificate of another key.
    pub fn new(key: KeyPair, ca_pem: Option<String>, now: Timestamp) -> Result<Self, Error> {
        let ca_pem = match ca_pem {
            Some(pem) => pem,
            None => ca_params("Custos CA", &key, now).self_signed(&key)?.pem(),
        };
        let is_own = |pem: &Pem| {
            pem.parse_x509()
                .is_ok_and(|it| it.public_key().subject_public_key.data == key.der_bytes())
        };
        let own = Pem::iter_from_buffer(ca_pem.as_bytes()).map_while(Result::ok).find(is_own);
        let own =
            own.ok_or_else(|| Error::X509("ca.pem has no certificate for ca.key.pem".to_owned()))?;
        let issuer = Issuer::from_ca_cert_der(&own.contents.clone().into(), key)?;
        Ok(Self { issuer, ca_pem, own, valid_days: LEAF_VALID_DAYS })
    }

    /// Returns the certificates that others must trust.
    #[must_use]
    pub fn ca_pem(&self) -> &str {
        &self.ca_pem
    }

    /// Issues the certificate of node `name`. `hosts` are its DNS names and IP addresses.
    pub fn issue_node(
        &self,
        name: &str,
        roles: &[NodeRole],
        hosts: Vec<String>,
        key: &KeyPair,
        now: Timestamp,
    ) -> Result<Issued, Error> {
        self.certify(&self.node_params(name, roles, hosts, now)?, key)
    }

    /// Returns the later certificates of a node in PEM, for a `SubjectPublicKeyInfo`. They overlap,
    /// and last as long as the authority.
    pub(crate) fn renewals(
        &self,
        name: &str,
        roles: &[NodeRole],
        hosts: &[String],
        key: &[u8],
        now: Timestamp,
    ) -> Result<String, Error> {
        let own = self.own.parse_x509().map_err(|it| Error::X509(it.to_string()))?;
        let end = renewals::validity(&own).1;
        let public = rcgen::SubjectPublicKeyInfo::from_der(key)?;
        let issued = format!("{}{}", NodeIdentity::ISSUED_URI_PREFIX, now.as_millis() / 1000);
        let days = (0..CA_VALID_DAYS).step_by(renewals::INTERVAL_DAYS as usize);
        let certify = |start: Timestamp| {
            let mut params = self.node_params(name, roles, hosts.to_vec(), start)?;
            params.not_after = params.not_after.min(own.validity().not_after.to_datetime());
            params.subject_alt_names.push(SanType::URI(issued.as_str().try_into()?));
            // Browsers reject a second certificate with the same serial number.
            let hash = Sha256::digest(format!("{key:?} {issued} {start}"));
            params.serial_number = Some([&[1], &hash[..19]].concat().into());
            Ok(params.signed_by(&public, &self.issuer)?.pem())
        };
        days.map(|it| now.plus_days(it)).filter(|start| *start < end).map(certify).collect()
    }

    fn node_params(
        &self,
        name: &str,
        roles: &[NodeRole],
        hosts: Vec<String>,
        now: Timestamp,
    ) -> Result<CertificateParams, Error> {
        let mut params = self.leaf_params(name, now);
        params.not_before += BACKDATE;
        params.subject_alt_names = CertificateParams::new(hosts)?.subject_alt_names;
        for role in roles {
            let identity = NodeIdentity { role: *role, name: name.to_owned() };
            let uri = Ia5String::try_from(identity.to_string())?;
            params.subject_alt_names.push(SanType::URI(uri));
        }
        params.insert_extended_key_usage(ExtendedKeyUsagePurpose::ServerAuth);
        Ok(params)
    }

    /// Issues the certificate of a person or service.
    pub fn issue_client(
        &self,
        name: &str,
        role: Role,
        key: &KeyPair,
        now: Timestamp,
    ) -> Result<Issued, Error> {
        self.certify(&self.client_params(name, role, now), key)
    }

    /// Returns a certificate in PEM for a `SubjectPublicKeyInfo`.
    pub(crate) fn renew_client(
        &self,
        name: &str,
        role: Role,
        key: &[u8],
        now: Timestamp,
    ) -> Result<String, Error> {
        let key = rcgen::SubjectPublicKeyInfo::from_der(key)?;
        Ok(self.client_params(name, role, now).signed_by(&key, &self.issuer)?.pem())
    }

    /// Returns the certificate of a media worker in PEM, for a `SubjectPublicKeyInfo`.
    pub(crate) fn certify_worker(
        &self,
        name: &str,
        key: &[u8],
        now: Timestamp,
    ) -> Result<String, Error> {
        let mut params = self.leaf_params(name, now);
        params.subject_alt_names =
            vec![SanType::URI(format!("custos://{WORKER_PREFIX}{name}").try_into()?)];
        Ok(params.signed_by(&rcgen::SubjectPublicKeyInfo::from_der(key)?, &self.issuer)?.pem())
    }

    /// Signs the public key of a certificate signing request. Returns the certificate in PEM, and
    /// the SHA-256 of the key.
    pub fn sign(
        &self,
        request_pem: &str,
        name: &str,
        role: Role,
        now: Timestamp,
    ) -> Result<(String, [u8; 32]), Error> {
        let key = CertificateSigningRequestParams::from_pem(request_pem)?.public_key;
        let certificate = self.client_params(name, role, now).signed_by(&key, &self.issuer)?;
        Ok((certificate.pem(), Sha256::digest(key.subject_public_key_info()).into()))
    }

    /// Returns a revocation list in PEM with these serial numbers and the times of their revocation.
    pub(crate) fn revocation_list(
        &self,
        revoked: &[(Vec<u8>, Timestamp)],
        now: Timestamp,
    ) -> Result<String, Error> {
        let entry = |(serial, at): &(Vec<u8>, Timestamp)| RevokedCertParams {
            serial_number: SerialNumber::from_slice(serial),
            revocation_time: rcgen::date_time_ymd(1970, 1, 1) + since_1970(*at),
            reason_code: None,
            invalidity_date: None,
        };
        let CertificateParams { not_before, not_after, .. } = valid_for(CA_VALID_DAYS, now);
        let params = CertificateRevocationListParams {
            this_update: not_before + BACKDATE,
            next_update: not_after,
            crl_number: (revoked.len() as u64 + 1).into(),
            issuing_distribution_point: None,
            revoked_certs: revoked.iter().map(entry).collect(),
            key_identifier_method: KeyIdMethod::Sha256,
        };
        params.signed_by(&self.issuer)?.pem()
    }

    fn certify(&self, params: &CertificateParams, key: &KeyPair) -> Result<Issued, Error> {
        let certificate = params.signed_by(key, &self.issuer)?;
        Ok(Issued { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    fn client_params(&self, name: &str, role: Role, now: Timestamp) -> CertificateParams {
        let mut params = self.leaf_params(name, now);
        params.distinguished_name.push(DnType::OrganizationalUnitName, role.name());
        params
    }

    fn leaf_params(&self, name: &str, now: Timestamp) -> CertificateParams {
        let mut params = valid_for(self.valid_days, now);
        params.distinguished_name = named(name);
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        params.insert_extended_key_usage(ExtendedKeyUsagePurpose::ClientAuth);
        params
    }
}

/// The name depends on the key only, so that the authority can be restored from its key.
pub(crate) fn ca_params(title: &str, key: &KeyPair, now: Timestamp) -> CertificateParams {
    let tag = HEXLOWER.encode(&Sha256::digest(key.der_bytes())[..4]);
    let mut params = valid_for(CA_VALID_DAYS, now);
    params.distinguished_name = named(&format!("{title} {tag}"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn named(name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::CommonName, name);
    subject
}

fn since_1970(time: Timestamp) -> Duration {
    Duration::from_millis(u64::try_from(time.as_millis()).unwrap_or(0))
}

fn valid_for(days: u32, now: Timestamp) -> CertificateParams {
    let mut params = CertificateParams::default();
    let now = rcgen::date_time_ymd(1970, 1, 1) + since_1970(now);
    params.not_before = now - BACKDATE;
    params.not_after = now + Duration::from_hours(24) * days;
    params
}
