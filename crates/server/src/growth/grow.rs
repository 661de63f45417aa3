//! `custosd grow`: makes a running server ready for two more, and writes their join files.

use std::{
    collections::BTreeSet,
    net::{IpAddr, ToSocketAddrs},
    path::{Path, PathBuf},
};

use clap::Args;
use custos_authority::{CA, Directory, Subject, certificate_path, key_path};
use custos_core::{
    ErrorKind, LedgerMember, LedgerMemberState, Role, is_node_name,
    records::{Key, Record, Setting},
};
use custos_ledger::{GetSettings, ListApprovalKeys, ListLedgerMembers};
use custos_ports::{Clock, LedgerExt};
use custos_remote::RemoteLedger;

use super::{
    JoinFile, MACHINES, check_free,
    configuration::{Machines, url},
    connect, invalid, start,
};
use crate::{
    ServerError,
    adapters::clock::SystemClock,
    config::{self, ServerConfig},
    connections::tls::peer_tls,
    durable_file::{self, Readers},
    init::{Layout, Service},
};

const NOTES: &str = "\
Examples:
  sudo custosd grow --keep /media/usb/custos-keep custos-2.example custos-3.example

Run this on a server that `custosd init` has set up. It writes a file for `custosd join` on each of
the two machines, and restarts the server once. To replace a machine later, run it on one that
works, with the addresses of the two others. docs/operating/growth.md describes all steps.";

#[derive(Debug, Args)]
#[command(after_help = NOTES)]
pub(crate) struct GrowArgs {
    /// DNS names or IP addresses of the two other machines
    #[arg(value_name = "HOST", required = true, value_parser = host)]
    hosts: Vec<String>,
    /// The directory that `custosd init` told you to keep elsewhere
    #[arg(long, value_name = "DIR")]
    keep: PathBuf,
    /// Directory for the join files
    #[arg(long, value_name = "DIR", default_value = ".")]
    out: PathBuf,
    /// Port at which the machines replicate the ledger; it cannot change later
    #[arg(long, value_name = "PORT", default_value_t = 7402, value_parser = clap::value_parser!(u16).range(1..))]
    raft_port: u16,
    /// The --dir of `custosd init`, if it had one
    #[arg(long)]
    dir: Option<PathBuf>,
}

fn host(text: &str) -> Result<String, &'static str> {
    match text.parse::<IpAddr>() {
        Ok(ip) if !ip.is_unspecified() => Ok(ip.to_string()),
        Err(_) if is_node_name(text) => Ok(text.to_ascii_lowercase()),
        _ => Err("must be an IP address, or a DNS name of at most 64 characters, without a port"),
    }
}

/// Returns the output of the command.
pub(crate) async fn grow(args: GrowArgs) -> Result<String, ServerError> {
    let layout = Layout::new(args.dir.as_deref())?;
    let (path, config) = (layout.config(), config::load(&layout.config())?.server);
    let text = durable_file::read_text(&path)?.unwrap_or_default();
    let node = config.storage.as_ref().and_then(|it| Some((&it.name, it.endpoint.as_ref()?)));
    let (Some((name, endpoint)), Some(own), Some(_)) = (node, &config.ledger, &config.gateway)
    else {
        return Err(invalid(format!("{} must have all roles and node.endpoint", path.display())));
    };
    let [second, third] = &args.hosts[..] else {
        return Err(invalid(
            "name exactly two machines; a cluster needs three to survive the loss of one",
        ));
    };
    let address = endpoint.trim_start_matches("https://").rsplit_once(':').unwrap_or_default();
    let machines = Machines {
        config: &config,
        hosts: [address.0.trim_matches(['[', ']']), second, third],
        raft_port: own.raft.as_ref().map_or(args.raft_port, |it| it.listen.port()),
    };
    check_hosts(&machines)?;
    let tls = peer_tls(&config.tls)?;
    check_keep(&args.keep, &tls.ca_pem)?;
    if own.raft.is_none() {
        check_free((config.listen.ip(), args.raft_port).into())
            .map_err(|it| it.with_advice("choose another --raft-port"))?;
    }
    if !Service::is_running(&config.data_dir) {
        let message = "the server of this machine does not run; start it, and repeat this command";
        return Err(ServerError::new(ErrorKind::Unavailable, message));
    }
    let ledger = connect(endpoint, tls)?;
    let members = ledger.read(ListLedgerMembers).await?;
    let admitted = count_members(&machines, &members)?;
    let mut warnings = check_approvers(&ledger, &config).await?;
    if own.profile.total() > MACHINES * own.profile.parity() {
        let profile = own.profile;
        warnings += &format!(
            "warning: evidence with the profile {profile} survives the loss of a machine only with four storage nodes\n"
        );
    }
    // A restart could take the majority away from a cluster that lacks a machine.
    let is_configured = own.raft.as_ref().is_some_and(|it| it.members == machines.members());
    let restarts = admitted == 0 || (admitted == 1 && !is_configured);
    let grown = if is_configured { text } else { machines.first(&text, name)? };
    config::parse(&grown, &layout.etc, &|it| std::env::var(it).ok()).map_err(invalid)?;

    let mut commands = String::new();
    for host in [second, third] {
        let file = join_file(&args.keep, &machines, (&grown, &layout.etc), host, &members)?;
        let file_name = format!("{}.join", host.replace(':', "-"));
        let content = toml::to_string(&file).map_err(ServerError::internal)?;
        durable_file::create_dir(&args.out)?;
        durable_file::replace(&args.out.join(&file_name), content.as_bytes(), Readers::OwnerOnly)?;
        commands += &format!("  sudo custosd join {file_name} --disk DIR --disk DIR\n");
    }
    let mut service = Service::new(&layout, None)?;
    durable_file::replace(&path, grown.as_bytes(), Readers::OwnerOnly)?;
    service.give(&path)?;
    let state = match restarts.then(|| service.stop(&config.data_dir)) {
        Some(Err(_)) => "You have started this server yourself, so restart it now.",
        Some(Ok(())) => {
            start(&mut service, &ledger).await.map(|()| "This server has restarted.")?
        }
        None if is_configured => "This server is ready.",
        None => "When all have joined, restart this server, and copy raft.members to the others.",
    };
    let out = args.out.canonicalize().unwrap_or(args.out.clone());
    Ok(format!(
        "{warnings}{state}\nThe machines must reach each other at the ports {} and {}.\n\
         Take {} away from this machine again.\n\n\
         The join files in {} have the keys to all evidence.\n\
         Move each to its machine, leave no copy, and run there:\n{commands}",
        config.listen.port(),
        machines.raft_port,
        args.keep.display(),
        out.display(),
    ))
}

fn check_hosts(Machines { config, hosts, .. }: &Machines<'_>) -> Result<(), ServerError> {
    let mut seen = BTreeSet::new();
    for (number, host) in hosts.iter().enumerate() {
        let found = (*host, 0).to_socket_addrs();
        let found =
            found.map_err(|it| invalid(format!("cannot find the address of {host}: {it}")))?;
        for ip in BTreeSet::from_iter(found.map(|it| it.ip())) {
            if !seen.insert(ip) {
                return Err(invalid(format!("{host} is this machine, or is named twice")));
            }
            if number > 0 && ip.is_loopback() != config.listen.ip().is_loopback() {
                return Err(invalid(format!(
                    "{host} and this server at {} cannot reach each other, because one is a loopback \
                     address; `custosd init --host` changes that of the server",
                    config.listen
                )));
            }
        }
    }
    Ok(())
}

fn check_keep(keep: &Path, authorities: &str) -> Result<(), ServerError> {
    let problem = match durable_file::read_copied(&certificate_path(keep, CA))? {
        _ if !key_path(keep, CA).exists() => "has no ca.key.pem",
        Some(kept) if kept.trim() == authorities.trim() => return Ok(()),
        _ => "does not have the ca.pem of this server",
    };
    let keep = keep.display();
    Err(invalid(format!(
        "{keep} {problem}; name the directory that `custosd init` told you to keep"
    )))
}

/// Counts the members that others can reach. All must be among the three machines.
fn count_members(machines: &Machines<'_>, members: &[LedgerMember]) -> Result<usize, ServerError> {
    let admitted = members
        .iter()
        .filter(|it| it.state == LedgerMemberState::Admitted && !it.endpoint.is_empty());
    match admitted.clone().find(|it| !machines.members().contains(&it.endpoint)) {
        Some(LedgerMember { name, endpoint, .. }) => Err(invalid(format!(
            "the cluster has the member {name} at {endpoint}; name that machine, or first run \
             `custos ledger remove {name}`"
        ))),
        None => Ok(admitted.count()),
    }
}

/// The ledger would reject the new machines too, but only after this server has changed. Returns a
/// warning or nothing.
async fn check_approvers(
    ledger: &RemoteLedger,
    config: &ServerConfig,
) -> Result<String, ServerError> {
    if !ledger.read(GetSettings).await?.is_on(Setting::ConsoleApprovals) {
        return Ok(String::new());
    }
    let keys = ledger.read(ListApprovalKeys).await?.items;
    let holders = |wanted: Role| {
        let names = keys.iter().filter_map(|it| match &it.record {
            Record::Key(Key { holder, role, .. }) if *role == Some(wanted) => Some(holder),
            _ => None,
        });
        BTreeSet::from_iter(names).len()
    };
    let console = config.console().and_then(|it| it.url.as_deref()).unwrap_or_default();
    if let count @ 0..2 = holders(Role::Administrator) {
        let message = format!(
            "a cluster accepts no approvals from the console, so two administrators need an approval \
             key (found: {count}); register them at {console}/approvals/keys. Nothing was changed"
        );
        return Err(ServerError::new(ErrorKind::FailedPrecondition, message));
    }
    let roles = [Role::Custodian, Role::UnitHead, Role::Auditor].into_iter();
    Ok(match Vec::from_iter(roles.filter(|it| holders(*it) == 0).map(Role::name)).join(", ") {
        lacking if lacking.is_empty() => lacking,
        lacking => format!(
            "warning: these roles cannot approve until they have a key from {console}/approvals/keys: {lacking}\n"
        ),
    })
}

fn join_file(
    keep: &Path,
    machines: &Machines<'_>,
    first: (&str, &Path),
    host: &str,
    members: &[LedgerMember],
) -> Result<JoinFile, ServerError> {
    let earlier = members.iter().rfind(|it| it.endpoint == url(host, machines.raft_port));
    let name = earlier.map_or_else(|| host.replace(':', "-"), |it| it.name.clone());
    if machines.config.storage.as_ref().is_some_and(|it| it.name == name) {
        return Err(invalid(format!("{name} is the name of this server; use the full DNS name")));
    }
    let (configuration, mut files) = machines.further(first, host, &name)?;
    let authority = Directory { path: keep, now: SystemClock::default().now() };
    let hosts = match authority.subject(&name) {
        Ok(Subject::Node { hosts, .. }) if hosts.iter().any(|it| it == host) => hosts,
        _ => vec![host.to_owned()],
    };
    let own = authority.server_files(&name, hosts);
    let own = own.map_err(|it| ServerError::new(it.kind(), it.to_string()))?;
    files.extend(own.map(|(file, text)| (format!("tls/{file}"), text)));
    Ok(JoinFile {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        host: host.to_owned(),
        sponsor: url(machines.hosts[0], machines.config.listen.port()),
        is_replacement: earlier.is_some(),
        configuration,
        files,
    })
}
