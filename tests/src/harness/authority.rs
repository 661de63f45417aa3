use std::{
    net::IpAddr,
    path::{Path, PathBuf},
    time::SystemTime,
};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, SanType,
};
use serde::Serialize;

use super::scratch::write;

/// A certificate authority with its files in one directory.
#[derive(Debug)]
pub struct Authority {
    dir: PathBuf,
    issuer: Issuer<'static, KeyPair>,
}

/// PEM files for one side of a TLS connection.
#[derive(Debug, Clone, Serialize)]
pub struct TlsFiles {
    pub ca: PathBuf,
    pub certificate: PathBuf,
    pub key: PathBuf,
}

impl Authority {
    pub fn new(dir: &Path) -> Self {
        let key = KeyPair::generate().expect("a new key");
        write(&dir.join("ca.key.pem"), key.serialize_pem());
        let mut params = params("Custos test CA");
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let certificate = params.self_signed(&key).expect("a valid certificate");
        write(&dir.join("ca.pem"), certificate.pem());
        Self { dir: dir.to_path_buf(), issuer: Issuer::new(params, key) }
    }

    /// Issues the certificate of a person or service. The common name is the name of the actor, the
    /// organizational unit its role.
    pub fn issue(&self, name: &str, role: &str) -> TlsFiles {
        let mut params = params(name);
        params.distinguished_name.push(DnType::OrganizationalUnitName, role);
        self.sign(name, params)
    }

    /// Issues the certificate of a node at `address` with these roles, such as `storage`.
    #[allow(clippy::disallowed_methods, reason = "an authority dates its certificates")]
    pub fn issue_node(&self, name: &str, roles: &[&str], address: IpAddr) -> TlsFiles {
        // As OpenSSL does. Revocations depend on it.
        self.issue_node_since(name, roles, address, SystemTime::now())
    }

    /// Issues the certificate of a node that is valid from `since`.
    pub fn issue_node_since(
        &self,
        name: &str,
        roles: &[&str],
        address: IpAddr,
        since: SystemTime,
    ) -> TlsFiles {
        let mut params = params(name);
        params.not_before = since.into();
        params.subject_alt_names = vec![
            SanType::DnsName("localhost".try_into().expect("ASCII")),
            SanType::IpAddress(address),
        ];
        params.subject_alt_names.extend(roles.iter().map(|role| {
            SanType::URI(format!("custos://{role}/{name}").try_into().expect("ASCII"))
        }));
        self.sign(name, params)
    }

    fn sign(&self, name: &str, mut params: CertificateParams) -> TlsFiles {
        let key = KeyPair::generate().expect("a new key");
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        let certificate = params.signed_by(&key, &self.issuer).expect("a valid certificate");
        let files = TlsFiles {
            ca: self.dir.join("ca.pem"),
            certificate: self.dir.join(format!("{name}.pem")),
            key: self.dir.join(format!("{name}.key.pem")),
        };
        write(&files.certificate, certificate.pem());
        write(&files.key, key.serialize_pem());
        files
    }
}

fn params(common_name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, common_name);
    params
}
