//! `custosd join`: sets this machine up from the file that `custosd grow` has written for it.

use std::{
    net::UdpSocket,
    path::{self, Component, Path, PathBuf},
};

use clap::Args;
use custos_core::{ErasureProfile, LedgerMemberState};
use custos_ledger::ListLedgerMembers;
use custos_ports::LedgerExt;
use custos_remote::PeerTls;
use custos_texts::Language;

use super::{JoinFile, MACHINES, check_free, configuration::url, connect, invalid, start};
use crate::{
    ServerError,
    config::{self, ServerConfig},
    durable_file::{self, Readers},
    init::{Layout, Service, ServiceKind, check_empty},
};

const NOTES: &str = "\
Examples:
  sudo custosd join custos-2.example.join --disk /mnt/a --disk /mnt/b

The command starts the server, waits until it has joined, and deletes FILE. After a failure, repeat
it. With --service none, it only writes the files. docs/operating/growth.md describes all steps.";

const HEADER: &str = "\
# `custosd join` has written this file. docs/reference/configuration.md explains each key.
# Relative paths start at the directory of this file.
";

#[derive(Debug, Args)]
#[command(after_help = NOTES)]
pub(crate) struct JoinArgs {
    /// The file that `custosd grow` has written for this machine
    file: PathBuf,
    /// An empty directory for footage, one for each drive [default: directories in /srv/custos]
    #[arg(long = "disk", value_name = "DIR")]
    disks: Vec<PathBuf>,
    /// An empty directory for the ledger [default: /var/lib/custos]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// How the server runs [default: systemd if that runs, or else background]
    #[arg(long, value_name = "KIND")]
    service: Option<ServiceKind>,
    /// Keep everything in this directory, and create no user and no service
    #[arg(long)]
    dir: Option<PathBuf>,
}

/// Returns the output of the command.
pub(crate) async fn join(args: JoinArgs) -> Result<String, ServerError> {
    // The service must be able to pass through the parents of its directories.
    rustix::process::umask(0o022.into());
    let (layout, file) = (Layout::new(args.dir.as_deref())?, read(&args.file)?);
    let profile = file.configuration.get("profile").and_then(|it| it.as_str()?.parse().ok());
    let profile = profile.unwrap_or(ErasureProfile::P4_2);
    let (data, disks) = directories(&args, &layout, profile)?;
    let (mut table, text) = (file.configuration.clone(), |it: &PathBuf| it.display().to_string());
    table.insert("data_dir".into(), text(&data).into());
    table.insert("disks".into(), Vec::from_iter(disks.iter().map(text)).into());
    let text = format!("{HEADER}\n{table}");
    let config = config::parse(&text, &layout.etc, &|it| std::env::var(it).ok());
    let config = config.map_err(invalid)?.server;
    check_machine(&file, &layout, (&config, &text), &disks)?;
    let pem = |name: &str| file.files.get(name).cloned().unwrap_or_default();
    let tls = PeerTls {
        ca_pem: pem("tls/ca.pem"),
        certificate_pem: pem("tls/node.pem"),
        key_pem: pem("tls/node.key.pem"),
    };
    let members = connect(&file.sponsor, tls.clone())?.read(ListLedgerMembers).await;
    if !layout.config().exists() && members?.iter().all(|it| it.endpoint.is_empty()) {
        return Err(invalid(format!("{} has not restarted since `custosd grow`", file.sponsor)));
    }

    let mut service = Service::new(&layout, args.service)?;
    service.stop(&data)?;
    durable_file::create_dir(&layout.etc)?;
    disks.iter().chain([&data]).try_for_each(|it| service.create_dir(it))?;
    ["tls", "keys"].iter().try_for_each(|it| service.create_dir(&layout.etc.join(it)))?;
    let files = file.files.iter().map(|(name, text)| (layout.etc.join(name), text));
    for (path, text) in files.chain([(layout.config(), &text)]) {
        durable_file::replace(&path, text.as_bytes(), Readers::OwnerOnly)?;
        service.give(&path)?;
    }
    service.install(&data, &disks)?;
    let mut output = if service.kind == ServiceKind::None {
        format!(
            "This machine joins when you run: custosd run --config {}\n",
            layout.config().display()
        )
    } else {
        let own = connect(&url(&file.host, config.listen.port()), tls)?;
        start(&mut service, &own).await?;
        let members = own.read(ListLedgerMembers).await?;
        let next = match members.iter().filter(|it| it.state == LedgerMemberState::Admitted).count()
        {
            ..MACHINES => {
                "Join the third machine now: until then, the cluster stops if either one fails."
            }
            _ => {
                "Custos now moves data here, and the page Cluster of the console shows the progress.\n\
                  Old evidence is safe from the loss of a machine only when that has ended."
            }
        };
        format!("{} has joined the cluster.\n{next}\n", file.host)
    };
    if disks.len() == profile.parity() {
        output += "warning: with so few disks, uploads can stop while another machine is down\n";
    }
    if let Err(error) = durable_file::remove(&args.file) {
        output +=
            &format!("warning: {error}; delete it, because it has the keys to all evidence\n");
    }
    Ok(output)
}

fn read(path: &Path) -> Result<JoinFile, ServerError> {
    let problem = |what: &str| invalid(format!("{} {what}", path.display()));
    let text = durable_file::read_text(path)?.ok_or_else(|| problem("does not exist"))?;
    let is_below =
        |name: &String| Path::new(name).components().all(|it| matches!(it, Component::Normal(_)));
    // The error of the parser could quote a key.
    let file = toml::from_str::<JoinFile>(&text).ok().filter(|it| it.files.keys().all(is_below));
    let file = file.ok_or_else(|| problem("is damaged, or is not a file from `custosd grow`"))?;
    if file.version != env!("CARGO_PKG_VERSION") {
        return Err(problem(&format!(
            "is from Custos {}; install that version here",
            file.version
        )));
    }
    Ok(file)
}

/// Returns the data directory and the disks.
fn directories(
    args: &JoinArgs,
    layout: &Layout,
    profile: ErasureProfile,
) -> Result<(PathBuf, Vec<PathBuf>), ServerError> {
    let (given, needed) = (args.disks.len(), profile.parity());
    let absolute = |it: &PathBuf| path::absolute(it).map_err(ServerError::file("resolve", it));
    let disks: Vec<_> = match given {
        0 => (0..=needed).map(|it| layout.disks().join(format!("disk-{it}"))).collect(),
        _ if given < needed => {
            return Err(invalid(format!(
                "the profile {profile} needs --disk at least {needed} times"
            )));
        }
        _ => args.disks.iter().map(absolute).collect::<Result<_, _>>()?,
    };
    let data = args.data.as_ref().map_or_else(|| Ok(layout.data()), absolute)?;
    let all = || disks.iter().chain([&data]);
    let nested = all().find(|outer| all().filter(|it| it.starts_with(outer)).count() > 1);
    match nested {
        Some(dir) => {
            Err(invalid(format!("{} is named twice, or contains another directory", dir.display())))
        }
        None => Ok((data, disks)),
    }
}

/// Nothing that another installation needs may be replaced.
fn check_machine(
    file: &JoinFile,
    layout: &Layout,
    (config, text): (&ServerConfig, &str),
    disks: &[PathBuf],
) -> Result<(), ServerError> {
    let host = file.host.as_str();
    UdpSocket::bind((host, 0)).map_err(|error| {
        invalid(format!("the file is for {host}, which is not an address of this machine: {error}"))
    })?;
    let keys = file.files.iter().filter(|(name, _)| name.starts_with("keys/"));
    let keys = keys.map(|(name, text)| (layout.etc.join(name), text.as_str()));
    for (path, text) in [(layout.config(), text)].into_iter().chain(keys) {
        if durable_file::read_text(&path)?.is_some_and(|it| it != text) {
            return Err(invalid(format!(
                "{} exists with other content, and is never replaced; use a machine without a \
                 server, or the options of your first attempt",
                path.display()
            )));
        }
    }
    if layout.config().exists() {
        return Ok(());
    }
    for dir in disks.iter().filter(|_| !file.is_replacement).chain([&config.data_dir]) {
        check_empty(dir, Language::ENGLISH)
            .map_err(|_| invalid(format!("{} must be an empty or new directory", dir.display())))?;
    }
    let raft = config.ledger.as_ref().and_then(|it| Some(it.raft.as_ref()?.listen));
    let console = config.console().map(|it| it.listen);
    [Some(config.listen), config.metrics_listen, raft, console]
        .into_iter()
        .flatten()
        .try_for_each(check_free)
}
