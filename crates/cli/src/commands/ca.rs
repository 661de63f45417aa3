//! The certificate authority for clusters without a PKI.

use std::path::Path;

use custos_authority::{
    AuthorityError, Directory, STATION_ISSUER, Subject, certificate_path, create_station_issuer,
    key_path, renewals_path,
};
use custos_core::{NodeRole, Role, Timestamp};
use rcgen::KeyPair;
use serde_json::json;

use crate::{
    args::CaCommand,
    error::{CliError, Result},
    output::Console,
    printable,
};

fn directory(path: &Path) -> Directory<'_> {
    Directory { path, now: Timestamp::from_millis(jiff::Timestamp::now().as_millisecond()) }
}

fn invalid(argument: &'static str, reason: &str) -> CliError {
    CliError::Argument { argument, reason: reason.to_owned() }
}

pub(super) fn run(command: CaCommand, console: &Console) -> Result<()> {
    let mut next = None;
    let files = match command {
        CaCommand::Init { dir } => directory(&dir).init()?,
        CaCommand::StationIssuer { dir } => {
            if key_path(&dir, STATION_ISSUER).exists() {
                return Err(invalid("--dir", "has an issuer; to replace it, delete its two files"));
            }
            next = Some("copy them to all gateways, and name them under [stations]");
            create_station_issuer(&dir, directory(&dir).now)?
        }
        CaCommand::Issue { args, roles, endpoint } => {
            let (ca, subject) = (directory(&args.dir), subject_of(&roles, args.hosts)?);
            match (&subject, &endpoint) {
                (Subject::Client(_), None) => {
                    return Err(invalid("--endpoint", "is required for this role"));
                }
                (Subject::Node { .. } | Subject::Worker, Some(_)) => {
                    return Err(invalid("--endpoint", "is not for a node"));
                }
                (Subject::Worker, None) => next = Some("register its key with `custos key add`"),
                _ => {}
            }
            let renews = has_renewals(ca, &args.name, &subject, args.renewals)?;
            let mut files = ca.issue(&args.name, subject, args.days)?;
            files.extend(renews.then(|| ca.issue_renewals(&args.name)).transpose()?);
            files.extend(endpoint.map(|it| ca.configure(&args.name, &it)).transpose()?);
            files
        }
        CaCommand::Renew { args, new_key } => {
            let ca = directory(&args.dir);
            let subject = match ca.subject(&args.name)? {
                subject if args.hosts.is_empty() => subject,
                Subject::Node { roles, .. } => Subject::Node { roles, hosts: args.hosts },
                Subject::Client(_) | Subject::Worker => {
                    return Err(invalid("--host", "is only for a node"));
                }
            };
            let key = new_key.then(KeyPair::generate).transpose().map_err(AuthorityError::from)?;
            let renews = has_renewals(ca, &args.name, &subject, args.renewals)?;
            let mut files = ca.renew(&args.name, subject, args.days, key)?;
            files.extend(renews.then(|| ca.issue_renewals(&args.name)).transpose()?);
            files
        }
        CaCommand::Revoke { name, dir } => {
            next = Some(match directory(&dir).subject(&name)? {
                Subject::Node { .. } => {
                    "copy it to `tls.crl` of all servers, and run `custos node revoke`"
                }
                Subject::Client(_) | Subject::Worker => {
                    "copy it to `tls.crl` of all servers, and run `custos key revoke`"
                }
            });
            directory(&dir).revoke(&name)?
        }
    };
    let files: Vec<_> = files.iter().map(|it| it.display().to_string()).collect();
    let line = printable::line(&format!("wrote {}", files.join(", ")));
    console.print(&json!({ "files": files }), [line].into_iter().chain(next.map(str::to_owned)))
}

fn has_renewals(ca: Directory<'_>, name: &str, subject: &Subject, is_asked: bool) -> Result<bool> {
    match subject {
        Subject::Client(_) | Subject::Worker if is_asked => {
            Err(invalid("--renewals", "is only for a node"))
        }
        Subject::Client(_) | Subject::Worker => Ok(false),
        Subject::Node { .. } => {
            Ok(is_asked || renewals_path(&certificate_path(ca.path, name)).exists())
        }
    }
}

fn subject_of(roles: &[String], hosts: Vec<String>) -> Result<Subject> {
    if roles == ["media"] {
        return Ok(Subject::Worker);
    }
    if let Some(roles) = roles.iter().map(|it| NodeRole::from_name(it)).collect() {
        return Ok(Subject::Node { roles, hosts });
    }
    let known = Role::ALL.iter().filter(|it| **it != Role::System);
    match known.clone().find(|it| roles == [it.name()]) {
        Some(role) => Ok(Subject::Client(*role)),
        None => {
            let known = crate::table::joined(known, ", ");
            Err(invalid(
                "--role",
                &format!("must be any of ledger, storage and gateway, or one of {known}, media"),
            ))
        }
    }
}
