//! `--restore`: brings a server back from its kept keys, its backups and its disks.

use std::{
    io,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::Arc,
};

use custos_backup::Repository;
use custos_core::{Epoch, ErrorKind};
use custos_ledger::GetClusterMap;
use custos_ports::LedgerExt;
use custos_raftstore::{Options, RaftStore};
use custos_storage_node::continue_as;
use custos_texts::text;

use super::{
    Layout, Plan, check_empty, invalid, note,
    plan::PLAN_FILE,
    secrets::{self, OPERATOR},
    service::own_program,
};
use crate::{
    ServerError,
    adapters::{clock::SystemClock, entropy::SystemEntropy},
    cli::RestoreArgs,
    config,
    data_dir::{LEDGER_DIR, NODE_DIR},
    durable_file,
    keys::recovery_key,
    restore::restore,
    startup::storage_start,
};

/// Returns the plan of the server to restore. One that is still on the machine is the newer one.
pub(super) fn plan(keep: &Path, earlier: Option<&Plan>) -> Result<Plan, ServerError> {
    let shown = keep.display();
    let missing = || {
        invalid(format!(
            "{shown} has no {PLAN_FILE}; name the directory that `custosd init` told you to keep"
        ))
    };
    let kept = Plan::load(&keep.join(PLAN_FILE))?.ok_or_else(missing)?;
    if earlier.is_some_and(|it| it.id != kept.id) {
        return Err(invalid(format!(
            "{shown} belongs to another server than the one that is set up here"
        )));
    }
    Ok(Plan { keep: keep.to_owned(), is_restore: true, ..earlier.cloned().unwrap_or(kept) })
}

/// Returns two shares, or none.
fn shares(plan: &Plan) -> Vec<PathBuf> {
    let found: Vec<_> = secrets::shares(&plan.keep).into_iter().filter(|it| it.exists()).collect();
    found.get(..2).unwrap_or_default().into()
}

pub(super) async fn check(
    plan: &Plan,
    layout: &Layout,
    backup: Option<&str>,
    is_resumed: bool,
) -> Result<(), ServerError> {
    let (language, data, keep) = (plan.language, plan.data.display(), plan.keep.display());
    secrets::check_complete(&plan.keep)?;
    if !is_resumed && check_empty(&plan.data, language).is_err() {
        return Err(invalid(text!(language, "init-restore-not-empty", data)));
    }
    let found = Repository::open(plan.backup_to.parse()?).await?.find(backup).await;
    let name = found.map_err(|it| {
        ServerError::from(it).with_advice("mount the backups, or name their place with --backup-to")
    })?;
    let config = config::parse(&plan.configuration(), &layout.etc, &|_| None).map_err(invalid)?;
    let used =
        storage_start::used_disks(&config.server.storage.expect("it has all roles")).await?.len();
    if used < plan.profile().data() {
        let disks =
            plan.disk.iter().map(|it| it.display().to_string()).collect::<Vec<_>>().join(", ");
        return Err(invalid(text!(language, "init-restore-no-disks", disks)));
    }
    note(&text!(language, "init-restore-backup", name));
    if recovery_key::private(&shares(plan))?.is_none() {
        note(&text!(language, "init-restore-no-shares", keep));
    }
    Ok(())
}

pub(super) async fn restore_ledger(
    plan: &Plan,
    layout: &Layout,
    backup: Option<String>,
) -> Result<(), ServerError> {
    if plan.data.join(LEDGER_DIR).exists() {
        return continue_as_node(plan).await;
    }
    let (from, config) = (plan.backup_to.clone(), Some(layout.config()));
    let args = RestoreArgs {
        from,
        backup,
        key: None,
        data: None,
        config,
        recovery_shares: shares(plan),
        cluster: None,
    };
    restore(args).await?;
    continue_as_node(plan).await
}

/// By itself, a node with an empty directory finds its identity only at its old address.
async fn continue_as_node(plan: &Plan) -> Result<(), ServerError> {
    let dir = plan.data.join(LEDGER_DIR);
    let mut options = Options::new(&dir, Arc::new(SystemClock::default()));
    options.node_id = RaftStore::node_of(&dir)?.unwrap_or(options.node_id);
    let ledger = RaftStore::open(options).await?;
    let map = ledger.read(GetClusterMap { newer_than: Epoch(0) }).await;
    ledger.shutdown().await;
    if let Some([node]) = map?.as_ref().map(|it| &it.nodes[..]) {
        return Ok(continue_as(node.node_id, &plan.data.join(NODE_DIR), &SystemEntropy)?);
    }
    // It must never start beside the other members.
    durable_file::remove_dir(&dir)?;
    Err(invalid(format!(
        "the backup is of a cluster with several servers, which init does not restore; empty {}, \
         and replace this member or restore the cluster as docs/operating/backup-and-restore.md describes",
        plan.data.display()
    )))
}

/// Takes the evidence that is newer than the backup from the disks.
pub(super) fn recover_evidence(plan: &Plan, layout: &Layout) -> Result<(), ServerError> {
    let [one, other] = &shares(plan)[..] else { return Ok(()) };
    let mut command = Command::new(own_program()?.with_file_name("custos"));
    command.arg("--config").arg(layout.client(OPERATOR)).args(["recovery", "run"]);
    command.arg("--share").arg(one).arg("--share").arg(other);
    if command.stdin(Stdio::null()).stdout(io::stderr()).status().is_ok_and(|it| it.success()) {
        return Ok(());
    }
    let message =
        format!("evidence that is newer than the backup may be missing; repeat {command:?}");
    Err(ServerError::new(ErrorKind::Integrity, message))
}
