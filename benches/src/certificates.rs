//! Certificates for the processes of a cluster on this machine, and their authority.

use std::{
    fs,
    net::{IpAddr, Ipv4Addr},
    path::Path,
};

use anyhow::{Context, Result};
use custos_transport::{Credentials, TlsError};
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    SanType,
};
use tonic::transport::{Certificate, ClientTlsConfig, Identity};

pub(crate) const CA_FILE: &str = "ca.pem";

/// Creates the authority, and a certificate for each node, which is both a ledger and a gateway.
pub(crate) fn write_all(dir: &Path, nodes: &[&str]) -> Result<()> {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, "custos-bench CA");
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    let key = KeyPair::generate()?;
    write(dir, CA_FILE, &params.self_signed(&key)?.pem())?;
    let issuer = Issuer::new(params, key);

    for name in nodes {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, *name);
        params.subject_alt_names = vec![SanType::IpAddress(IpAddr::V4(Ipv4Addr::LOCALHOST))];
        for role in ["ledger", "gateway"] {
            let uri = format!("custos://{role}/{name}");
            params.subject_alt_names.push(SanType::URI(uri.try_into()?));
        }
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        let key = KeyPair::generate()?;
        write(dir, &certificate_file(name), &params.signed_by(&key, &issuer)?.pem())?;
        write(dir, &key_file(name), &key.serialize_pem())?;
    }
    Ok(())
}

pub(crate) fn certificate_file(node: &str) -> String {
    format!("{node}.pem")
}

pub(crate) fn key_file(node: &str) -> String {
    format!("{node}.key.pem")
}

/// Calls `with` with the certificates of a node.
pub(crate) fn with_credentials<T>(
    dir: &Path,
    node: &str,
    with: impl FnOnce(Credentials<'_>) -> Result<T, TlsError>,
) -> Result<T> {
    let (ca, certificate) = (read(dir, CA_FILE)?, read(dir, &certificate_file(node))?);
    let key = read(dir, &key_file(node))?;
    let [ca_pem, certificate_pem, key_pem] = [&ca, &certificate, &key].map(String::as_bytes);
    with(Credentials { ca_pem, certificate_pem, key_pem }).map_err(anyhow::Error::from_boxed)
}

pub(crate) fn client_tls(dir: &Path, node: &str) -> Result<ClientTlsConfig> {
    Ok(ClientTlsConfig::new().ca_certificate(authority(dir)?).identity(identity(dir, node)?))
}

fn authority(dir: &Path) -> Result<Certificate> {
    Ok(Certificate::from_pem(read(dir, CA_FILE)?))
}

fn identity(dir: &Path, node: &str) -> Result<Identity> {
    Ok(Identity::from_pem(read(dir, &certificate_file(node))?, read(dir, &key_file(node))?))
}

fn read(dir: &Path, name: &str) -> Result<String> {
    let path = dir.join(name);
    fs::read_to_string(&path).with_context(|| format!("{}", path.display()))
}

fn write(dir: &Path, name: &str, text: &str) -> Result<()> {
    let path = dir.join(name);
    fs::write(&path, text).with_context(|| format!("{}", path.display()))
}
