use std::{
    collections::BTreeMap,
    fs, io,
    net::IpAddr,
    path::{Path, PathBuf},
};

use custos_core::{
    NodeIdentity, NodeRole, Role, Timestamp,
    derived::{WORKER_PREFIX, worker_name},
    is_node_name, text,
};
use custos_fsutil::{DirectoryLock, Readers, create_directory};
use rcgen::{KeyPair, PublicKeyData};
use x509_parser::prelude::{CertificateRevocationList, FromDer, GeneralName, Pem, X509Certificate};

use crate::{
    Authority, AuthorityError, CA, Issued, certificate_path, create_station_issuer, issuer::write,
    key_path, renewals, renewals_path,
};

/// The revocation lists of all authorities of `ca.pem`.
pub const CRL_FILE: &str = "crl.pem";

type Result<T> = std::result::Result<T, AuthorityError>;

/// What a certificate is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Subject {
    /// A `custosd` process.
    Node {
        /// Its roles.
        roles: Vec<NodeRole>,
        /// Its DNS names and IP addresses; its name if there is none.
        hosts: Vec<String>,
    },
    /// A person or service.
    Client(Role),
    /// A process whose only role is `media`. The ledger registers its key like that of a client.
    Worker,
}

/// The files of an authority, and of the certificates that it has issued. Each method returns the
/// files that it has written. None replaces a key by mistake.
#[derive(Debug, Clone, Copy)]
pub struct Directory<'a> {
    /// The directory.
    pub path: &'a Path,
    /// The current time.
    pub now: Timestamp,
}

/// The revocation list of one authority.
struct List {
    issuer: Vec<u8>,
    /// Serial numbers, and when they were revoked.
    revoked: Vec<(Vec<u8>, Timestamp)>,
    pem: String,
}

fn invalid<T>(message: String) -> Result<T> {
    Err(AuthorityError::Invalid(message))
}

#[allow(clippy::missing_errors_doc, reason = "all fail for an invalid name or file")]
impl Directory<'_> {
    /// Creates an authority that is valid for ten years, with an empty revocation list.
    pub fn init(self) -> Result<Vec<PathBuf>> {
        if let Some(found) = self.files_of(CA).iter().find(|it| it.symlink_metadata().is_ok()) {
            let found = found.display();
            return invalid(format!(
                "{found} already exists, and may be the only copy; it is never replaced"
            ));
        }
        create_directory(self.path).map_err(|it| AuthorityError::File(self.path.to_owned(), it))?;
        let pair = KeyPair::generate()?;
        let key = pair.serialize_pem();
        let authority = Authority::new(pair, None, self.now)?;
        Issued { certificate: authority.ca_pem().to_owned(), key }.write(self.path, CA)?;
        let list = self.path.join(CRL_FILE);
        write(list.clone(), &authority.revocation_list(&[], self.now)?, Readers::Everyone)?;
        Ok([self.files_of(CA), vec![list]].concat())
    }

    /// Issues the first certificate of a name, with a new key.
    pub fn issue(self, name: &str, subject: Subject, days: u32) -> Result<Vec<PathBuf>> {
        let authority = self.open(name, days)?;
        let path = certificate_path(self.path, name);
        if path.exists() {
            return invalid(format!(
                "{} already exists; `custos ca renew` replaces it",
                path.display()
            ));
        }
        self.certify(&authority, name, subject, &KeyPair::generate()?)
    }

    /// Signs the later certificates of a node in advance, for the key of its current one.
    pub fn issue_renewals(self, name: &str) -> Result<PathBuf> {
        let authority = self.open(name, renewals::VALID_DAYS)?;
        let Subject::Node { roles, hosts } = self.subject(name)? else {
            return invalid(format!("{name} is not a node; only nodes have renewals"));
        };
        let path = certificate_path(self.path, name);
        let key = self.with_certificate(name, |it| {
            check_issued(&authority, it, name, &path).map(|()| it.public_key().raw.to_vec())
        })?;
        let signed = authority.renewals(name, &roles, &hosts, &key, self.now)?;
        // A revocation must cover them.
        write(self.earlier_path(name), &(self.earlier(name)? + &signed), Readers::Everyone)?;
        write(renewals_path(&path), &signed, Readers::Everyone)?;
        Ok(renewals_path(&path))
    }

    /// Makes a new key for a server with all roles, and keeps no copy of it. Returns the name and the
    /// content of each file that the server needs.
    pub fn server_files(
        self,
        name: &str,
        hosts: Vec<String>,
    ) -> Result<[(&'static str, String); 4]> {
        let subject = Subject::Node { roles: NodeRole::ALL.to_vec(), hosts };
        let (certificate, key) = (certificate_path(self.path, name), key_path(self.path, name));
        match certificate.exists().then(|| self.subject(name)).transpose()? {
            Some(Subject::Client(role)) => return invalid(format!("{name} has the role {role}")),
            Some(Subject::Worker) => return invalid(format!("{name} has the role media")),
            Some(Subject::Node { .. }) => self.renew(name, subject, renewals::VALID_DAYS, None)?,
            None => self.issue(name, subject, renewals::VALID_DAYS)?,
        };
        let files = [
            ("ca.pem", read(&certificate_path(self.path, CA), "")?),
            ("node.key.pem", read(&key, "")?),
            ("node.pem", read(&certificate, "")?),
            ("node.renewals.pem", read(&self.issue_renewals(name)?, "")?),
        ];
        fs::remove_file(&key).map_err(|it| AuthorityError::File(key, it))?;
        Ok(files)
    }

    /// Writes the [files of a server](Self::server_files) and a new issuer for stations into `dir`.
    pub fn install_server(
        self,
        name: &str,
        hosts: Vec<String>,
        dir: &Path,
    ) -> Result<Vec<PathBuf>> {
        let files = self.server_files(name, hosts)?;
        create_directory(dir).map_err(|it| AuthorityError::File(dir.to_owned(), it))?;
        let mut written = create_station_issuer(dir, self.now)?;
        for (file, text) in files {
            let is_key = file.ends_with(".key.pem");
            write(
                dir.join(file),
                &text,
                if is_key { Readers::OwnerOnly } else { Readers::Everyone },
            )?;
            written.push(dir.join(file));
        }
        Ok(written)
    }

    /// Writes the configuration with which `custos` uses a certificate.
    pub fn configure(self, name: &str, endpoint: &str) -> Result<PathBuf> {
        let (certificate, key) = (format!("{name}.pem"), format!("{name}.key.pem"));
        let config =
            toml::toml! { endpoint = endpoint ca = "ca.pem" certificate = certificate key = key };
        let path = self.path.join(format!("{name}.toml"));
        write(path.clone(), &config.to_string(), Readers::Everyone)?;
        Ok(path)
    }

    /// Returns what the current certificate of a name is for.
    pub fn subject(self, name: &str) -> Result<Subject> {
        self.with_certificate(name, |certificate| {
            let names = certificate.subject_alternative_name().ok().flatten();
            let (mut roles, mut hosts) = (Vec::new(), Vec::new());
            for name in names.iter().flat_map(|it| &it.value.general_names) {
                match *name {
                    GeneralName::URI(uri) if worker_name(uri).is_some() => {
                        return Ok(Subject::Worker);
                    }
                    GeneralName::URI(uri) => {
                        roles.extend(uri.parse::<NodeIdentity>().map(|it| it.role))
                    }
                    GeneralName::DNSName(name) => hosts.push(name.to_owned()),
                    GeneralName::IPAddress(bytes) => {
                        hosts.extend(address_of(bytes).map(|it| it.to_string()))
                    }
                    _ => {}
                }
            }
            let mut units = certificate.subject().iter_organizational_unit();
            match units.find_map(|it| Role::from_name(it.as_str().ok()?)) {
                _ if !roles.is_empty() => Ok(Subject::Node { roles, hosts }),
                Some(role) => Ok(Subject::Client(role)),
                None => invalid(format!("the certificate of {name} has no role")),
            }
        })
    }

    /// Replaces the certificate of a name. A client keeps its key, which the ledger has registered,
    /// unless `key` is given. A node always gets a new one.
    pub fn renew(
        self,
        name: &str,
        subject: Subject,
        days: u32,
        key: Option<KeyPair>,
    ) -> Result<Vec<PathBuf>> {
        let authority = self.open(name, days)?;
        let path = certificate_path(self.path, name);
        let (serial, public_key) = self.with_certificate(name, |it| {
            check_issued(&authority, it, name, &path)?;
            Ok((it.raw_serial().to_vec(), it.public_key().raw.to_vec()))
        })?;
        let same_key = match subject {
            Subject::Client(role) if key.is_none() => {
                Some(authority.renew_client(name, role, &public_key, self.now)?)
            }
            Subject::Worker if key.is_none() => {
                Some(authority.certify_worker(name, &public_key, self.now)?)
            }
            _ => None,
        };
        if same_key.is_some()
            && self.path.join(CRL_FILE).exists()
            && self.lists()?.iter().any(|it| it.revoked.iter().any(|it| it.0 == serial))
        {
            return invalid(format!("the key of {name} is revoked; add --new-key"));
        }
        // A later revocation must also cover the replaced certificate.
        let earlier = self.earlier(name)? + &read(&path, "")?;
        write(self.earlier_path(name), &earlier, Readers::Everyone)?;
        let Some(certificate) = same_key else {
            return self.certify(
                &authority,
                name,
                subject,
                &key.map_or_else(KeyPair::generate, Ok)?,
            );
        };
        write(path.clone(), &certificate, Readers::Everyone)?;
        Ok(vec![path])
    }

    /// Adds all certificates that the current authority has issued for a name to its revocation list.
    pub fn revoke(self, name: &str) -> Result<Vec<PathBuf>> {
        let authority = self.open(name, 0)?;
        let lock = DirectoryLock::try_acquire(self.path);
        let Some(_lock) = lock.map_err(|it| AuthorityError::File(self.path.to_owned(), it))? else {
            return invalid("another revocation is running; repeat this one".to_owned());
        };
        let all = read(&certificate_path(self.path, name), "check NAME and --dir")?
            + &self.earlier(name)?;
        let serial = |pem: Pem| {
            let certificate = pem.parse_x509().ok()?;
            is_own(&authority, certificate.issuer().as_raw())
                .then(|| certificate.raw_serial().to_vec())
        };
        let serials: Vec<_> = Pem::iter_from_buffer(all.as_bytes())
            .map_while(|it| it.ok())
            .filter_map(serial)
            .collect();
        if serials.is_empty() {
            return invalid(format!(
                "the certificate of {name} is of another authority; revoke it in the ledger"
            ));
        }
        let (own, others): (Vec<_>, Vec<_>) =
            self.lists()?.into_iter().partition(|it| is_own(&authority, &it.issuer));
        let mut revoked: BTreeMap<_, _> = serials.into_iter().map(|it| (it, self.now)).collect();
        revoked.extend(own.into_iter().flat_map(|it| it.revoked));
        let mut text = authority.revocation_list(&Vec::from_iter(revoked), self.now)?;
        text.extend(others.into_iter().map(|it| it.pem));
        let path = self.path.join(CRL_FILE);
        write(path.clone(), &text, Readers::Everyone)?;
        Ok(vec![path])
    }

    /// A missing or damaged file is an error, because a new one would lack its revocations.
    fn lists(self) -> Result<Vec<List>> {
        const END: &str = "-----END X509 CRL-----\n";
        let path = self.path.join(CRL_FILE);
        let parse = |text: &str| {
            let der = Pem::iter_from_buffer(text.as_bytes()).next()?.ok()?.contents;
            let (_, list) = CertificateRevocationList::from_der(&der).ok()?;
            let revoked = list.iter_revoked_certificates().map(|it| {
                (
                    it.raw_serial().to_vec(),
                    Timestamp::from_millis(it.revocation_date.timestamp() * 1000),
                )
            });
            Some(List {
                issuer: list.issuer().as_raw().to_vec(),
                revoked: revoked.collect(),
                pem: text.to_owned(),
            })
        };
        let text = read(&path, "restore it from a server")?;
        match text.split_inclusive(END).map(parse).collect::<Option<Vec<_>>>() {
            Some(lists) if !lists.is_empty() => Ok(lists),
            _ => invalid(format!(
                "{} is not a revocation list in PEM; restore it from a server",
                path.display()
            )),
        }
    }

    fn earlier_path(self, name: &str) -> PathBuf {
        self.path.join(format!("{name}.earlier"))
    }

    /// Returns the certificates of a name that were replaced or signed in advance, in PEM.
    fn earlier(self, name: &str) -> Result<String> {
        let path = self.earlier_path(name);
        if path.exists() { read(&path, "") } else { Ok(String::new()) }
    }

    fn certify(
        self,
        authority: &Authority,
        name: &str,
        subject: Subject,
        key: &KeyPair,
    ) -> Result<Vec<PathBuf>> {
        let issued = match subject {
            Subject::Node { .. } if !is_node_name(name) => {
                return invalid(format!(
                    "NAME is {name:?}; must be 1 to 64 letters, digits, dots, underscores or hyphens"
                ));
            }
            Subject::Node { roles, mut hosts } => {
                hosts.extend(hosts.is_empty().then(|| name.to_owned()));
                authority.issue_node(name, &roles, hosts, key, self.now)
            }
            Subject::Worker
                if worker_name(&format!("custos://{WORKER_PREFIX}{name}")).is_none() =>
            {
                return invalid(format!(
                    "NAME is {name:?}; must be 1 to 58 letters, digits, dots, underscores or hyphens"
                ));
            }
            Subject::Worker => authority
                .certify_worker(name, &key.subject_public_key_info(), self.now)
                .map(|certificate| Issued { certificate, key: key.serialize_pem() }),
            Subject::Client(role) => authority.issue_client(name, role, key, self.now),
        };
        issued?.write(self.path, name)?;
        Ok(self.files_of(name))
    }

    /// Reads the authority, and checks that the files of `name` are no others.
    fn open(self, name: &str, days: u32) -> Result<Authority> {
        let is_reserved = [CA, "crl"].contains(&name) || name.ends_with(".key");
        if is_reserved
            || !(1..=64).contains(&name.len())
            || name.contains(|c: char| c == '/' || c.is_control())
        {
            return invalid(format!(
                "NAME is {name:?}; must be 1 to 64 bytes without a slash, not \"ca\" or \"crl\", and not \
                 end with \".key\""
            ));
        }
        let hint = "check --dir, or run `custos ca init`";
        let key = KeyPair::from_pem(&read(&key_path(self.path, CA), hint)?)?;
        let pem = read(&certificate_path(self.path, CA), hint)?;
        let mut authority = Authority::new(key, Some(pem), self.now)?;
        authority.valid_days = days;
        Ok(authority)
    }

    fn with_certificate<T>(
        self,
        name: &str,
        use_it: impl FnOnce(&X509Certificate<'_>) -> Result<T>,
    ) -> Result<T> {
        let path = certificate_path(self.path, name);
        let text = read(&path, "check NAME and --dir")?;
        let pem = Pem::iter_from_buffer(text.as_bytes()).next().and_then(|it| it.ok());
        match pem.as_ref().and_then(|it| it.parse_x509().ok()) {
            Some(certificate) => use_it(&certificate),
            None => invalid(format!("{} is not a certificate in PEM", path.display())),
        }
    }

    fn files_of(self, name: &str) -> Vec<PathBuf> {
        vec![certificate_path(self.path, name), key_path(self.path, name)]
    }
}

/// A renewal copies the role and the key of a certificate, and that file can come from its holder.
fn check_issued(
    authority: &Authority,
    certificate: &X509Certificate<'_>,
    name: &str,
    path: &Path,
) -> Result<()> {
    let path = path.display();
    let has_signed = |pem: Pem| {
        pem.parse_x509().is_ok_and(|it| certificate.verify_signature(Some(it.public_key())).is_ok())
    };
    if !Pem::iter_from_buffer(authority.ca_pem().as_bytes()).map_while(|it| it.ok()).any(has_signed)
    {
        return invalid(format!(
            "{path} is not signed by an authority in ca.pem; append its authority there, or remove \
             the file and run `custos ca issue`"
        ));
    }
    match certificate.subject().iter_common_name().next().and_then(|it| it.as_str().ok()) {
        Some(holder) if holder == name => Ok(()),
        holder => invalid(format!("{path} is not for {name}, but for {:?}", holder.unwrap_or(""))),
    }
}

fn is_own(authority: &Authority, issuer: &[u8]) -> bool {
    authority.own.parse_x509().is_ok_and(|it| it.subject().as_raw() == issuer)
}

fn address_of(bytes: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
}

pub(crate) fn read(path: &Path, hint: &str) -> Result<String> {
    let decode = |bytes: Vec<u8>| text::decode(&bytes).map_err(io::Error::other);
    match fs::read(path).and_then(decode).map(|it| text::tidy(&it)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            invalid(format!("{} does not exist; {hint}", path.display()))
        }
        read => read.map_err(|it| AuthorityError::File(path.to_owned(), it)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLIENT: Subject = Subject::Client(Role::Auditor);

    fn at(path: &Path) -> Directory<'_> {
        Directory { path, now: Timestamp::from_millis(1 << 40) }
    }

    #[test]
    fn no_command_replaces_a_key_by_mistake() {
        let dir = tempfile::tempdir().expect("tempdir");
        let ca = at(dir.path());
        ca.init().and_then(|_| ca.issue("me", CLIENT, 1)).expect("issued");
        let keys = || [CA, "me"].map(|it| fs::read(key_path(ca.path, it)).expect(it));
        let (before, none) = (keys(), dir.path().join("none"));
        for (result, message) in [
            (ca.init(), "already exists"),
            (ca.issue("me", CLIENT, 1), "custos ca renew"),
            (ca.renew("ca", CLIENT, 1, KeyPair::generate().ok()), "NAME is"),
            (ca.issue("ca.key", CLIENT, 1), "NAME is"),
            (ca.issue("./ca", CLIENT, 1), "NAME is"),
            (at(&none).issue("a", CLIENT, 1), "check --dir"),
            (ca.revoke("nobody"), "check NAME"),
        ] {
            let error = result.expect_err(message).to_string();
            assert!(error.contains(message), "{error}");
        }
        ca.renew("me", CLIENT, 2, None).expect("renewed");
        assert_eq!(keys(), before);
    }

    #[test]
    fn a_planted_certificate_is_not_renewed() {
        let dirs = [(); 2].map(|()| tempfile::tempdir().expect("tempdir"));
        let [ca, foreign] = dirs.each_ref().map(|it| at(it.path()));
        for it in [ca, foreign] {
            it.init().and_then(|_| it.issue("admin", CLIENT, 1)).expect("issued");
        }
        ca.issue("thief", CLIENT, 1).expect("issued");
        let pem = |it: Directory<'_>, name| read(&certificate_path(it.path, name), "").expect(name);
        // The issuer has the right name, but another key.
        let key = KeyPair::generate().expect("generated");
        let issuer = rcgen::Issuer::from_ca_cert_pem(&pem(ca, CA), &key).expect("parsed");
        let mut params = rcgen::CertificateParams::default();
        params.distinguished_name.push(rcgen::DnType::CommonName, "admin");
        let forged = params.signed_by(&key, &issuer).expect("signed").pem();
        for (planted, message) in [
            (pem(foreign, "admin"), "not signed by an authority"),
            (forged, "not signed by an authority"),
            (pem(ca, "thief"), "is not for admin"),
        ] {
            fs::write(certificate_path(ca.path, "admin"), &planted).expect("written");
            for key in [None, KeyPair::generate().ok()] {
                let error = ca.renew("admin", CLIENT, 1, key).expect_err(message).to_string();
                assert!(error.contains(message), "{error}");
            }
            assert_eq!(pem(ca, "admin"), planted);
            assert!(!ca.earlier_path("admin").exists());
        }
    }

    #[test]
    fn a_second_authority_renews_with_the_same_subject_and_keeps_the_revocations_of_the_first() {
        let [dir, next] = [(); 2].map(|()| tempfile::tempdir().expect("tempdir"));
        let ca = at(dir.path());
        let hosts = ["a.example", "10.0.0.1", "::1"].map(String::from).to_vec();
        let node = Subject::Node { roles: NodeRole::ALL.to_vec(), hosts };
        ca.init().and_then(|_| ca.issue("node", node.clone(), 1)).expect("issued");
        for name in ["a", "b"] {
            ca.issue(name, CLIENT, 1).and_then(|_| ca.revoke(name)).expect("revoked");
        }
        ca.renew("a", CLIENT, 1, None).expect_err("the same key");
        ca.renew("node", node.clone(), 1, None).and_then(|_| ca.revoke("node")).expect("revoked");

        at(next.path()).init().expect("created");
        fs::rename(key_path(next.path(), CA), key_path(ca.path, CA)).expect("moved");
        ca.renew("node", node.clone(), 1, None).expect_err("ca.pem lacks its certificate");
        let both =
            [ca.path, next.path()].map(|it| fs::read(certificate_path(it, CA)).expect("read"));
        fs::write(certificate_path(ca.path, CA), both.concat()).expect("written");
        ca.revoke("node").expect_err("of the first authority");
        ca.renew("a", CLIENT, 1, None).expect_err("revoked by the first authority");
        ca.renew("node", ca.subject("node").expect("read"), 1, None).expect("renewed");
        assert_eq!(ca.subject("node").expect("read"), node);
        ca.revoke("node").expect("revoked");
        let counts: Vec<_> = ca.lists().expect("read").iter().map(|it| it.revoked.len()).collect();
        assert_eq!(counts, [1, 4]);

        for damaged in ["", "junk"] {
            fs::write(ca.path.join(CRL_FILE), damaged).expect("written");
            ca.revoke("node").expect_err("it would lose the others");
        }
    }
}
