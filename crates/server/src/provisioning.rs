//! The commands that create the keys and certificates of a cluster before it starts. Each returns
//! its output.

use std::{path::Path, sync::Arc};

use custos_core::{ErrorKind, is_node_name};
use custos_ports::Entropy;
use rcgen::KeyPair;

use crate::{
    ServerError,
    authority::{Authority, CA, Issued, certificate_path, hosts_of, key_path},
    cli::{CertificateCommand, IssueArgs, KeyKind},
    clock::SystemClock,
    config::check_endpoint,
    data_dir::create_key,
    durable_file::{self, Readers},
    entropy::SystemEntropy,
    keys::{KekId, backup_key},
};

pub(crate) fn new_key(kind: KeyKind, file: &Path) -> Result<String, ServerError> {
    if file == Path::new("-") {
        return Err(invalid(
            "FILE is \"-\"; must be a file, because keys are never printed".to_owned(),
        ));
    }
    check_absent(file)?;
    let path = std::path::absolute(file).map_err(ServerError::file("resolve", file))?;
    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let (id, loss) = match kind {
        KeyKind::Gateway => {
            (create_key(&path, KekId(entropy.array()), &entropy)?.id(), "no evidence can be read")
        }
        KeyKind::Backup => {
            (KekId(backup_key::resolve(&path, None, &*entropy)?.id), "no backup can be restored")
        }
    };
    Ok(format!(
        "created {} with key {id}; keep a copy at another site: without it, {loss}\n",
        file.display()
    ))
}

pub(crate) fn new_certificate(command: CertificateCommand) -> Result<String, ServerError> {
    match command {
        CertificateCommand::Authority { dir } => {
            check_absent(&key_path(&dir, CA))?;
            check_absent(&certificate_path(&dir, CA))?;
            durable_file::create_dir(&dir)?;
            let issued = KeyPair::generate().and_then(|pair| {
                let key = pair.serialize_pem();
                let authority = Authority::new(pair, None, Arc::new(SystemClock::default()))?;
                Ok(Issued { certificate: authority.ca_pem().to_owned(), key })
            });
            write(issued, &dir, CA)
        }
        CertificateCommand::Node { args, roles, mut hosts } => {
            if !is_node_name(&args.name) {
                return Err(invalid_name(
                    &args.name,
                    "1 to 64 letters, digits, dots, underscores or hyphens",
                ));
            }
            if hosts.is_empty() {
                let old = durable_file::read_text(&certificate_path(&args.dir, &args.name))?;
                hosts = old.as_deref().and_then(hosts_of).unwrap_or_default();
            }
            if hosts.is_empty() {
                hosts.push(args.name.clone());
            }
            write(open(&args)?.issue_node(&args.name, &roles, hosts), &args.dir, &args.name)
        }
        CertificateCommand::Client { args, role, endpoint } => {
            check_endpoint("--endpoint", &endpoint).map_err(invalid)?;
            let IssueArgs { dir, name, .. } = &args;
            let created = write(open(&args)?.issue_client(name, role), dir, name)?;
            let (certificate, key) = (format!("{name}.pem"), format!("{name}.key.pem"));
            let config = toml::toml! { endpoint = endpoint ca = "ca.pem" certificate = certificate key = key };
            let path = dir.join(format!("{name}.toml"));
            durable_file::replace(&path, config.to_string().as_bytes(), Readers::Everyone)?;
            Ok(format!("{created}created {} for `custos --config`\n", path.display()))
        }
    }
}

/// Reads the authority, and checks that the files of the new certificate replace no others.
fn open(IssueArgs { name, dir, days, renew }: &IssueArgs) -> Result<Authority, ServerError> {
    let is_reserved = name == CA || name.ends_with(".key");
    if is_reserved
        || !(1..=64).contains(&name.len())
        || name.contains(|c: char| c == '/' || c.is_control())
    {
        return Err(invalid_name(
            name,
            "1 to 64 bytes without a slash, not \"ca\", and not end with \".key\"",
        ));
    }
    let path = certificate_path(dir, name);
    if *renew != path.exists() {
        let problem = if *renew {
            "does not exist; check NAME, or omit --renew"
        } else {
            "already exists; add --renew to replace it"
        };
        return Err(invalid(format!("{} {problem}", path.display())));
    }
    let read = |path: &Path| {
        durable_file::read_text(path)?.ok_or_else(|| {
            invalid(format!(
                "{} does not exist; check --dir, or run `custosd certificate authority`",
                path.display()
            ))
        })
    };
    let (key, pem) = (read(&key_path(dir, CA))?, read(&certificate_path(dir, CA))?);
    let clock = Arc::new(SystemClock::default());
    let authority = KeyPair::from_pem(&key).and_then(|key| Authority::new(key, Some(pem), clock));
    let mut authority = authority.map_err(|error| {
        invalid(format!("cannot use the authority in {}: {error}", dir.display()))
    })?;
    authority.valid_days = *days;
    Ok(authority)
}

fn write(
    issued: Result<Issued, rcgen::Error>,
    dir: &Path,
    name: &str,
) -> Result<String, ServerError> {
    issued
        .map_err(|error| invalid(format!("cannot issue a certificate: {error}")))?
        .write(dir, name)?;
    Ok(format!(
        "created {} and {}\n",
        certificate_path(dir, name).display(),
        key_path(dir, name).display()
    ))
}

fn check_absent(path: &Path) -> Result<(), ServerError> {
    match path.symlink_metadata() {
        Ok(_) => Err(invalid(format!(
            "{} already exists, and may be the only copy; it is never replaced",
            path.display()
        ))),
        Err(_) => Ok(()),
    }
}

fn invalid_name(name: &str, expected: &str) -> ServerError {
    invalid(format!("NAME is {name:?}; must be {expected}"))
}

fn invalid(message: String) -> ServerError {
    ServerError::new(ErrorKind::Invalid, message)
}
