use std::{net::IpAddr, path::Path, sync::Arc};

use custos_authority::{Authority, CA, Issued, certificate_path, key_path};
use custos_core::{ErrorKind, NodeRole, Role, Timestamp};
use custos_gateway::{CertificateAuthority, SignedCertificate};
use custos_ports::Clock;
use rcgen::KeyPair;
use x509_parser::prelude::{FromDer, GeneralName, Pem, X509Certificate};

use super::NODE_NAME;
use crate::{
    ServerError,
    durable_file::{self, Readers},
};

/// Certificates are renewed this long before they expire.
const RENEW_BEFORE_SECONDS: i64 = 30 * 86_400;
/// Client certificates of development mode: file name and common name, and role.
const CLIENTS: [(&str, Role); 2] = [(super::USER, Role::Developer), ("dev-station", Role::Station)];
const SERVER: &str = "server";

/// Creates the certificates in `dir` that are missing, expire soon or have another address. Writes
/// no file otherwise, so that a full disk does not prevent a restart.
pub(super) fn prepare(
    dir: &Path,
    ip: IpAddr,
    clock: Arc<dyn Clock>,
) -> Result<DevAuthority, ServerError> {
    durable_file::create_dir(dir)?;
    let now = clock.now();
    let authority = open_authority(dir, now)?;
    let write = |issued: Result<Issued, rcgen::Error>, name| {
        let written = issued.map_err(ServerError::internal)?.write(dir, name);
        written.map_err(|error| ServerError::new(error.kind(), error.to_string()))
    };
    let is_current = |name: &str| -> Result<bool, ServerError> {
        let has_key = durable_file::read_text(&key_path(dir, name))?.is_some();
        Ok(has_key && check(&certificate_path(dir, name), |it| is_valid(it, now))?)
    };
    if !is_current(SERVER)? || !check(&certificate_path(dir, SERVER), |it| is_for(it, ip))? {
        let mut hosts = Vec::from(["localhost", "127.0.0.1", "::1"].map(String::from));
        hosts.extend(Some(ip.to_string()).filter(|it| !ip.is_unspecified() && !hosts.contains(it)));
        let issued = KeyPair::generate()
            .and_then(|key| authority.issue_node(NODE_NAME, NodeRole::ALL, hosts, &key, now));
        write(issued, SERVER)?;
    }
    for (name, role) in CLIENTS {
        if !is_current(name)? {
            write(
                KeyPair::generate().and_then(|key| authority.issue_client(name, role, &key, now)),
                name,
            )?;
        }
    }
    Ok(DevAuthority { authority, clock })
}

/// Issues the certificates of `custos person add --out`.
pub(super) struct DevAuthority {
    authority: Authority,
    clock: Arc<dyn Clock>,
}

impl CertificateAuthority for DevAuthority {
    fn sign(&self, request_pem: &str, name: &str, role: Role) -> Result<SignedCertificate, String> {
        let signed = self.authority.sign(request_pem, name, role, self.clock.now());
        let (certificate_pem, fingerprint) =
            signed.map_err(|error| format!("cannot sign the request: {error}"))?;
        let ca_pem = self.authority.ca_pem().to_owned();
        Ok(SignedCertificate { certificate_pem, ca_pem, fingerprint })
    }
}

fn open_authority(dir: &Path, now: Timestamp) -> Result<Authority, ServerError> {
    let (path, key_path) = (certificate_path(dir, CA), key_path(dir, CA));
    let key = match durable_file::read_text(&key_path)? {
        Some(pem) => KeyPair::from_pem(&pem).map_err(|error| {
            let message = format!(
                "{} is damaged: {error}; restore it, or remove the directory to create new \
                 certificates",
                key_path.display()
            );
            ServerError::new(ErrorKind::Integrity, message)
        })?,
        None => {
            // Certificates of the lost authority are useless.
            for name in [CA, SERVER, CLIENTS[0].0, CLIENTS[1].0] {
                durable_file::remove(&certificate_path(dir, name))?;
            }
            let key = KeyPair::generate().map_err(ServerError::internal)?;
            durable_file::replace(&key_path, key.serialize_pem().as_bytes(), Readers::OwnerOnly)?;
            key
        }
    };
    let is_current = check(&path, |certificate| is_valid(certificate, now))?;
    let ca_pem = if is_current { durable_file::read_text(&path)? } else { None };
    let authority = Authority::new(key, ca_pem, now).map_err(ServerError::internal)?;
    if !is_current {
        durable_file::replace(&path, authority.ca_pem().as_bytes(), Readers::Everyone)?;
    }
    Ok(authority)
}

fn is_valid(certificate: &X509Certificate<'_>, now: Timestamp) -> bool {
    certificate.validity().not_after.timestamp() > now.as_millis() / 1000 + RENEW_BEFORE_SECONDS
}

/// Returns whether a server at `ip` can use a certificate.
fn is_for(certificate: &X509Certificate<'_>, ip: IpAddr) -> bool {
    let octets = match ip {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let names = certificate.subject_alternative_name().ok().flatten();
    ip.is_unspecified()
        || names.is_some_and(|names| {
            names.value.general_names.contains(&GeneralName::IPAddress(&octets))
        })
}

/// Checks the first certificate of a file. A missing or unreadable one fails the check.
fn check(path: &Path, is_good: impl Fn(&X509Certificate<'_>) -> bool) -> Result<bool, ServerError> {
    let Some(text) = durable_file::read_text(path)? else { return Ok(false) };
    let Some(Ok(pem)) = Pem::iter_from_buffer(text.as_bytes()).next() else { return Ok(false) };
    Ok(X509Certificate::from_der(&pem.contents).is_ok_and(|(_, certificate)| is_good(&certificate)))
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use rcgen::CertificateParams;

    use super::*;

    struct FixedClock(Timestamp);

    impl Clock for FixedClock {
        fn now(&self) -> Timestamp {
            self.0
        }
    }

    fn prepare_at(dir: &Path, ip: [u8; 4], days: u32) -> Result<DevAuthority, ServerError> {
        let now: Timestamp = "2026-03-01T08:00:00Z".parse().expect("valid");
        prepare(dir, IpAddr::from(ip), Arc::new(FixedClock(now.plus_days(days))))
    }

    #[track_caller]
    fn check_certificate(pem: &str, name: &str, role: Option<&str>) -> Vec<u8> {
        let is_server = role.is_none();
        let pem = Pem::iter_from_buffer(pem.as_bytes()).next().expect("one").expect("PEM");
        let (_, certificate) = X509Certificate::from_der(&pem.contents).expect("X.509");
        let subject = certificate.subject();
        let common_name = subject.iter_common_name().next().expect("a name").as_str();
        let unit = subject.iter_organizational_unit().next().map(|unit| unit.as_str());
        assert_eq!((common_name, unit), (Ok(name), role.map(Ok)));
        let usage = certificate.extended_key_usage().expect("valid").expect("set").value;
        assert_eq!((usage.client_auth, usage.server_auth), (true, is_server));
        let names = certificate.subject_alternative_name().expect("valid");
        assert_eq!(names.is_some(), is_server);
        certificate.public_key().subject_public_key.data.to_vec()
    }

    #[test]
    fn certificates_have_name_and_role_and_keys_are_private() {
        let dir = tempfile::tempdir().expect("tempdir");
        prepare_at(dir.path(), [10, 1, 2, 3], 0).expect("prepared");
        for (file, name, role) in [
            ("server", NODE_NAME, None),
            ("dev-user", "dev-user", Some("developer")),
            ("dev-station", "dev-station", Some("station")),
        ] {
            let pem = fs::read_to_string(certificate_path(dir.path(), file)).expect("read");
            check_certificate(&pem, name, role);
        }
        for file in [CA, "server", "dev-user", "dev-station"] {
            let metadata = fs::metadata(key_path(dir.path(), file)).expect("exists");
            assert_eq!(metadata.permissions().mode() & 0o777, 0o600, "{file}");
        }
    }

    #[test]
    fn only_missing_expiring_and_mismatching_certificates_are_replaced() {
        let dir = tempfile::tempdir().expect("tempdir");
        let prepare = |ip, days| {
            prepare_at(dir.path(), ip, days).expect("prepared");
            ["ca", "server", "dev-user", "dev-station"]
                .map(|name| fs::read(certificate_path(dir.path(), name)).expect("read"))
        };
        let first = prepare([10, 1, 2, 3], 0);
        fs::remove_file(key_path(dir.path(), "dev-station")).expect("removed");
        let second = prepare([10, 1, 2, 3], 0);
        assert!(first[..3] == second[..3] && first[3] != second[3]);
        let later = prepare([10, 1, 2, 3], 800);
        assert!(second[0] == later[0] && second[1..].iter().zip(&later[1..]).all(|(a, b)| a != b));
        let moved = prepare([10, 9, 9, 9], 800);
        assert!(later[1] != moved[1] && later[2..] == moved[2..]);
    }

    #[test]
    fn a_damaged_authority_key_is_reported_and_not_replaced() {
        let dir = tempfile::tempdir().expect("tempdir");
        let path = key_path(dir.path(), CA);
        fs::write(&path, "no key").expect("write");
        let error = prepare_at(dir.path(), [127, 0, 0, 1], 0).err().expect("damaged");
        assert!(error.to_string().contains("ca.key.pem is damaged"), "{error}");
        assert_eq!(fs::read_to_string(&path).expect("read"), "no key");
    }

    #[test]
    fn r26_only_the_public_key_of_a_certificate_request_is_used() {
        let dir = tempfile::tempdir().expect("tempdir");
        let authority = prepare_at(dir.path(), [127, 0, 0, 1], 0).expect("prepared");
        let key = KeyPair::generate().expect("key");
        let params = CertificateParams::new(["evil.example".to_owned()]).expect("params");
        let request = params.serialize_request(&key).expect("request").pem().expect("PEM");
        let signed = authority.sign(&request, "zhao.min", Role::Officer).expect("signed");
        let public_key = check_certificate(&signed.certificate_pem, "zhao.min", Some("officer"));
        assert_eq!(public_key, key.public_key_raw());
        for invalid in ["", "no PEM", &signed.ca_pem] {
            authority.sign(invalid, "zhao.min", Role::Officer).expect_err("not a request");
        }
    }
}
