//! Finds what is wrong with a plan before anything is written.

use std::{
    fs, io,
    net::{SocketAddr, TcpListener},
    path::{Path, PathBuf},
};

use custos_backup::Repository;
use custos_core::ErrorKind;
use custos_texts::{Language, text};

use super::{Layout, Plan, invalid, machine, plan::PLAN_FILE};
use crate::{ServerError, config, connections::sockets::cannot_listen, durable_file};

/// The unit hides these from the service.
const HIDDEN_DIRS: [&str; 4] = ["/home", "/root", "/tmp", "/var/tmp"];
/// The ledger and the disks record these.
const FIXED: [&str; 5] = ["name", "cluster_name", "profile", "data", "disk"];

/// Accepts a directory that does not exist, or has only empty directories and `lost+found`.
pub(crate) fn check_empty(dir: &Path, language: Language) -> Result<(), ServerError> {
    let mut entries = match fs::read_dir(dir) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        entries => entries.map_err(ServerError::file("list", dir))?.flatten(),
    };
    let is_empty = |path| fs::read_dir(path).is_ok_and(|mut it| it.next().is_none());
    // The second name is the first file that an interrupted run can have left.
    let is_ignored = |name| name == "lost+found" || name == "init.toml.new";
    let Some(found) = entries.find(|it| !is_ignored(it.file_name()) && !is_empty(it.path())) else {
        return Ok(());
    };
    let (dir, found) = (dir.display(), format!("{:?}", found.file_name()));
    Err(invalid(text!(language, "init-not-empty", dir, found)))
}

pub(super) fn port(
    option: &str,
    address: SocketAddr,
    language: Language,
) -> Result<(), ServerError> {
    let port = address.port();
    TcpListener::bind(address).map(drop).map_err(|error| match error.kind() {
        io::ErrorKind::AddrInUse => ServerError::new(
            ErrorKind::Unavailable,
            text!(language, "init-port-used", port, option),
        ),
        _ => cannot_listen(address, &error),
    })
}

/// Checks a directory that the service will own.
pub(super) fn usable(dir: &Path, layout: &Layout, language: Language) -> Result<(), ServerError> {
    match HIDDEN_DIRS.iter().find(|it| layout.is_system && dir.starts_with(it)) {
        Some(hidden) => {
            Err(invalid(text!(language, "init-hidden-directory", dir = dir.display(), hidden)))
        }
        None if layout.etc.starts_with(dir) => {
            Err(invalid(text!(language, "init-contains-configuration", dir = dir.display())))
        }
        None => Ok(()),
    }
}

/// With three drives or more, two directories on one of them would only give up redundancy.
pub(super) fn drives(disks: &[PathBuf], language: Language) -> Result<(), ServerError> {
    distinct(disks, language)?;
    let groups = machine::by_drive(disks);
    let Some(shared) = groups.iter().find(|it| groups.len() >= 3 && it.len() > 1) else {
        return Ok(());
    };
    let (one, other) = (shared[0].display(), shared[1].display());
    Err(invalid(text!(language, "init-same-drive", one, other)))
}

/// Checks everything that does not depend on the content of directories. A running server has the
/// ports of the `earlier` plan.
pub(super) fn values(
    plan: &Plan,
    earlier: Option<&Plan>,
    layout: &Layout,
) -> Result<(), ServerError> {
    if !plan.mail_to.is_empty() && plan.mail_server.is_empty() {
        return Err(invalid("--mail-to needs --mail-server"));
    }
    if plan.mail_to.is_empty()
        && earlier.is_none()
        && !plan.is_restore
        && !plan.mail_server.is_empty()
    {
        return Err(invalid("--mail-server needs --mail-to"));
    }
    if plan.webhook.is_empty() && (plan.webhook_format.is_some() || !plan.webhook_secret.is_empty())
    {
        return Err(invalid("--webhook-format and --webhook-secret-file need --webhook"));
    }
    if plan.mail_application() == Some("") {
        return Err(invalid("--mail-oauth-url needs --mail-oauth-client"));
    }
    config::parse(&plan.configuration(), &layout.etc, &|_| None).map_err(invalid)?;
    let (profile, language) = (plan.profile(), plan.language);
    if plan.disk_dirs().len() < profile.total() {
        let (needed, given) = (profile.total(), plan.disk.len());
        return Err(invalid(format!(
            "--profile {profile} needs {needed} disks, but --disk names {given}"
        )));
    }
    directories(plan, layout)?;
    let addresses = plan.addresses();
    for (index, (option, address)) in addresses.into_iter().enumerate() {
        let has_port = |it: &(&str, SocketAddr)| it.1.port() == address.port();
        if let Some((other, _)) = addresses[..index].iter().find(|it| has_port(it)) {
            return Err(invalid(format!("{other} and {option} are both {}", address.port())));
        }
        if !earlier.is_some_and(|it| it.addresses().iter().any(has_port)) {
            port(option, address, language)?;
        }
    }
    Ok(())
}

fn distinct(dirs: &[PathBuf], language: Language) -> Result<(), ServerError> {
    let Some((_, dir)) = dirs.iter().enumerate().find(|(at, it)| dirs[..*at].contains(it)) else {
        return Ok(());
    };
    let dir = dir.display();
    Err(invalid(text!(language, "init-named-twice", dir)))
}

/// Checks that the service can use its directories, and that none is inside another.
pub(super) fn directories(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let language = plan.language;
    let mut dirs: Vec<_> = plan.disk.iter().chain([&plan.data]).map(PathBuf::as_path).collect();
    dirs.extend(plan.backup_dir());
    dirs.iter().try_for_each(|dir| usable(dir, layout, language))?;
    distinct(&plan.disk, language)?;
    // One drive can have everything, side by side.
    let disks = plan.disk_dirs();
    dirs.splice(..plan.disk.len(), disks.iter().chain([&plan.keep]).map(PathBuf::as_path));
    let own = ["tls", "keys", "admin"].map(|it| layout.etc.join(it));
    dirs.extend(own.iter().map(PathBuf::as_path));
    for (index, one) in dirs.iter().enumerate() {
        if let Some(other) =
            dirs[..index].iter().find(|it| it.starts_with(one) || one.starts_with(it))
        {
            distinct(&[one.into(), other.into()], language)?;
            let (one, other) = (one.display(), other.display());
            return Err(invalid(text!(language, "init-overlap", one, other)));
        }
    }
    Ok(())
}

/// Checks the places that the `earlier` plan does not use already.
pub(super) async fn places(plan: &Plan, earlier: Option<&Plan>) -> Result<(), ServerError> {
    if earlier.is_none_or(|it| it.disk != plan.disk) {
        drives(&plan.disk, plan.language)?;
    }
    let dirs = |it: &Plan| {
        let others = it.backup_dir().into_iter().chain([&*it.data]).map(Path::to_owned);
        it.disk.iter().cloned().chain(others).collect::<Vec<_>>()
    };
    let used = earlier.map(dirs).unwrap_or_default();
    let is_new = |dir: &&PathBuf| {
        // The server checks whose backups these are.
        let has_backups =
            earlier.is_some() && plan.backup_dir() == Some(dir) && dir.join("files").is_dir();
        !used.contains(dir) && !has_backups
    };
    dirs(plan).iter().filter(is_new).try_for_each(|dir| check_empty(dir, plan.language))?;
    if earlier.is_none_or(|it| it.backup_to != plan.backup_to) {
        let names = Repository::open(plan.backup_to.parse()?).await?.names().await?;
        if earlier.is_none() && !names.is_empty() {
            let to = &plan.backup_to;
            return Err(invalid(format!(
                "{to} has backups already; name another place, or use --restore"
            )));
        }
    }
    Ok(())
}

/// Returns whether the directory of the kept keys is that of this server.
pub(super) fn has_own_keep(plan: &Plan) -> Result<bool, ServerError> {
    Ok(Plan::load(&plan.keep.join(PLAN_FILE))?.is_some_and(|it| it.id == plan.id))
}

/// Rejects changes that a server with a ledger cannot follow.
pub(super) fn fixed_values(plan: &Plan, earlier: &Plan) -> Result<(), ServerError> {
    let (new, old) = (plan.table()?, earlier.table()?);
    // A restore can find the data at other paths.
    let fixed = if plan.is_restore { &FIXED[..3] } else { &FIXED[..] };
    let Some(key) = fixed.iter().find(|it| new.get(**it) != old.get(**it)) else { return Ok(()) };
    let (option, value) =
        (key.replace('_', "-"), old.get(*key).map(ToString::to_string).unwrap_or_default());
    let advice = if *key == "disk" { "; `custos disk add` adds a disk" } else { "" };
    Err(invalid(format!("--{option} cannot change after the setup, and stays {value}{advice}")))
}

/// Returns whether the configuration has values that none of these plans gives it.
pub(super) fn is_edited(layout: &Layout, plans: &[&Plan]) -> Result<bool, ServerError> {
    let values = |text: &str| text.parse::<toml::Table>().ok();
    let text = durable_file::read_text(&layout.config())?;
    Ok(text.is_some_and(|text| plans.iter().all(|it| values(&it.configuration()) != values(&text))))
}

/// Rejects a machine with the files of a server that `init` has not set up.
pub(super) fn no_other_server(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let mut traces = ["custosd.toml", "keys", "tls", "admin", "recovery.pub"]
        .map(|it| layout.etc.join(it))
        .to_vec();
    if layout.is_system && !plan.is_restore {
        traces.push(super::service::CLUSTER_DIR.into());
    }
    if let Some(found) =
        traces.iter().find(|it| it.exists() && check_empty(it, plan.language).is_err())
    {
        let found = found.display();
        return Err(invalid(text!(plan.language, "init-existing-server", found)));
    }
    if plan.is_restore { Ok(()) } else { check_empty(&plan.data, plan.language) }
}
