use std::{
    net::IpAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use custos_core::{NodeIdentity, NodeRole, Role, Timestamp};
use custos_gateway::{CertificateAuthority, SignedCertificate};
use custos_ports::Clock;
use rcgen::{
    BasicConstraints, CertificateParams, CertificateSigningRequestParams, DistinguishedName,
    DnType, Error, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose, PublicKeyData,
    SanType, string::Ia5String,
};
use x509_parser::prelude::{GeneralName, Pem};

use crate::{
    ServerError,
    durable_file::{self, Readers},
};

/// Name of the files of the authority.
pub(crate) const CA: &str = "ca";
/// Certificates are valid from this long before they are issued, because clocks differ. Those of
/// nodes are not, because a revocation applies to all certificates that were valid before it.
const BACKDATE: Duration = Duration::from_hours(24);
const CA_VALID_DAYS: u32 = 3650;
pub(crate) const LEAF_VALID_DAYS: u32 = 825;

/// The certificate authority of `custosd dev` and `custosd certificate`.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
    ca_pem: String,
    clock: Arc<dyn Clock>,
    /// Validity of the certificates that it issues.
    pub(crate) valid_days: u32,
}

/// A certificate and its private key in PEM.
pub(crate) struct Issued {
    pub(crate) certificate: String,
    pub(crate) key: String,
}

impl Issued {
    /// Writes the certificate last, so that a certificate always has its key.
    pub(crate) fn write(&self, dir: &Path, name: &str) -> Result<(), ServerError> {
        let certificate = certificate_path(dir, name);
        durable_file::remove(&certificate)?;
        durable_file::replace(&key_path(dir, name), self.key.as_bytes(), Readers::OwnerOnly)?;
        durable_file::replace(&certificate, self.certificate.as_bytes(), Readers::Everyone)
    }
}

pub(crate) fn certificate_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.pem"))
}

pub(crate) fn key_path(dir: &Path, name: &str) -> PathBuf {
    dir.join(format!("{name}.key.pem"))
}

impl Authority {
    /// Uses the certificate `ca_pem`, or creates one for the key.
    pub(crate) fn new(
        key: KeyPair,
        ca_pem: Option<String>,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, Error> {
        let mut params = ca_params(&key);
        let ca_pem = match ca_pem {
            Some(pem) => pem,
            None => {
                set_validity(&mut params, clock.now(), CA_VALID_DAYS);
                params.self_signed(&key)?.pem()
            }
        };
        Ok(Self { issuer: issuer(&ca_pem, key)?, ca_pem, clock, valid_days: LEAF_VALID_DAYS })
    }

    pub(crate) fn ca_pem(&self) -> &str {
        &self.ca_pem
    }

    /// Issues the certificate of node `name`. `hosts` are its DNS names and IP addresses.
    pub(crate) fn issue_node(
        &self,
        name: &str,
        roles: &[NodeRole],
        hosts: Vec<String>,
    ) -> Result<Issued, Error> {
        let mut params = self.client_params(name);
        params.not_before += BACKDATE;
        params.subject_alt_names = CertificateParams::new(hosts)?.subject_alt_names;
        for role in roles {
            let identity = NodeIdentity { role: *role, name: name.to_owned() };
            let uri = Ia5String::try_from(identity.to_string())?;
            params.subject_alt_names.push(SanType::URI(uri));
        }
        params.insert_extended_key_usage(ExtendedKeyUsagePurpose::ServerAuth);
        self.issue(&params)
    }

    pub(crate) fn issue_client(&self, name: &str, role: Role) -> Result<Issued, Error> {
        self.issue(&self.actor_params(name, role))
    }

    fn issue(&self, params: &CertificateParams) -> Result<Issued, Error> {
        let key = KeyPair::generate()?;
        let certificate = params.signed_by(&key, &self.issuer)?;
        Ok(Issued { certificate: certificate.pem(), key: key.serialize_pem() })
    }

    fn actor_params(&self, name: &str, role: Role) -> CertificateParams {
        let mut params = self.client_params(name);
        params.distinguished_name.push(DnType::OrganizationalUnitName, role.name());
        params
    }

    fn client_params(&self, name: &str) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name = named(name);
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        params.insert_extended_key_usage(ExtendedKeyUsagePurpose::ClientAuth);
        set_validity(&mut params, self.clock.now(), self.valid_days);
        params
    }
}

impl CertificateAuthority for Authority {
    fn sign(&self, request_pem: &str, name: &str, role: Role) -> Result<SignedCertificate, String> {
        // Only the public key of the request is used.
        let signed = CertificateSigningRequestParams::from_pem(request_pem).and_then(|request| {
            self.actor_params(name, role).signed_by(&request.public_key, &self.issuer)
        });
        let certificate = signed.map_err(|error| format!("cannot sign the request: {error}"))?;
        Ok(SignedCertificate { certificate_pem: certificate.pem(), ca_pem: self.ca_pem.clone() })
    }
}

/// During a change of the authority, `ca_pem` also has a certificate of another key.
fn issuer(ca_pem: &str, key: KeyPair) -> Result<Issuer<'static, KeyPair>, Error> {
    let is_own = |pem: &Pem| {
        pem.parse_x509().is_ok_and(|it| it.public_key().subject_public_key.data == key.der_bytes())
    };
    let own = Pem::iter_from_buffer(ca_pem.as_bytes()).map_while(Result::ok).find(is_own);
    let own =
        own.ok_or_else(|| Error::X509("ca.pem has no certificate for ca.key.pem".to_owned()))?;
    Issuer::from_ca_cert_der(&own.contents.into(), key)
}

/// Returns the DNS names and IP addresses in a certificate.
pub(crate) fn hosts_of(pem: &str) -> Option<Vec<String>> {
    let pem = Pem::iter_from_buffer(pem.as_bytes()).next()?.ok()?;
    let certificate = pem.parse_x509().ok()?;
    let names = &certificate.subject_alternative_name().ok()??.value.general_names;
    let host = |name: &GeneralName<'_>| match *name {
        GeneralName::DNSName(name) => Some(name.to_owned()),
        GeneralName::IPAddress(&[a, b, c, d]) => Some(IpAddr::from([a, b, c, d]).to_string()),
        GeneralName::IPAddress(bytes) => {
            Some(IpAddr::from(<[u8; 16]>::try_from(bytes).ok()?).to_string())
        }
        _ => None,
    };
    Some(names.iter().filter_map(host).collect())
}

/// The name depends on the key only, so that the authority can be restored from its key.
fn ca_params(key: &KeyPair) -> CertificateParams {
    let digest = aws_lc_rs::digest::digest(&aws_lc_rs::digest::SHA256, key.der_bytes());
    let tag = data_encoding::HEXLOWER.encode(&digest.as_ref()[..4]);
    let mut params = CertificateParams::default();
    params.distinguished_name = named(&format!("Custos CA {tag}"));
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn named(name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::CommonName, name);
    subject
}

fn set_validity(params: &mut CertificateParams, now: Timestamp, days: u32) {
    let since_epoch = Duration::from_millis(u64::try_from(now.as_millis()).unwrap_or(0));
    let now = rcgen::date_time_ymd(1970, 1, 1) + since_epoch;
    params.not_before = now - BACKDATE;
    params.not_after = now + Duration::from_hours(24) * days;
}
