//! What a process does about damage in its ledger (ADR 32).
//!
//! A member of a group may have lost entries and votes, so it must never act under its ID again. It
//! joins as a new member, like one that has lost its disk. Its files stay untouched until a majority
//! has admitted it, and are deleted when it has caught up. A single member does not start.

use std::{
    collections::BTreeSet,
    env, io,
    os::unix::process::CommandExt,
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use custos_core::{ErrorKind, LedgerMemberId};
use custos_ledger_node::Signer;
use custos_ports::Entropy;
use custos_raftstore::{OpenError, RaftStore, RaftStoreHandle};
use custos_remote::Joined;
use tokio::{task::spawn_blocking, time::sleep};

use crate::{
    ServerError,
    data_dir::LEDGER_DIR,
    durable_file::{self, Readers},
    startup::raft_start::{Member, TOKEN_FILE, load_token},
};

/// The damaged ledger, while the new one catches up.
const DAMAGED_DIR: &str = "ledger.damaged";
/// The token of the new member, until the group has admitted it.
const NEXT_TOKEN_FILE: &str = "group-token.next";
/// The endpoints of the other members. The configuration of the first member need not list them.
const MEMBERS_FILE: &str = "group-members";
const MEMBERS_INTERVAL: Duration = Duration::from_millis(500);

const RESTORE: &str = "Keep the damaged data directory, and restore the newest backup into an empty \
    one with `custosd restore`. With the recovery key, `custos recovery run` then takes the \
    evidence that the backup lacks from the disks. See docs/operating/ledger-damage.md";
const REBUILD: &str = "Move the directory ledger/state elsewhere and start again: if the log still \
    has all entries, nothing is lost. If that fails too, restore the newest backup with `custosd \
    restore`, and with the recovery key run `custos recovery run`. See docs/operating/ledger-damage.md";
const NEW_KEY: &str = "No evidence is lost. Put back a copy of the file, or delete signing-key and \
    signed-checkpoint to get a new key, which verifiers must then be given. A backup and a restore \
    with the recovery key keep their key files valid instead. See docs/operating/ledger-damage.md";

/// Checks the ledger in `data_dir`. If it is damaged, waits until the group of cluster `origin` has
/// admitted this process as a new member, and returns that membership. Continues an interrupted
/// repair in the same way.
pub(crate) async fn begin(
    data_dir: &Path,
    origin: &str,
    member: Option<&mut Member>,
    entropy: &(dyn Entropy + 'static),
) -> Result<Option<Joined>, ServerError> {
    let [ledger, aside, token, next_token] =
        [LEDGER_DIR, DAMAGED_DIR, TOKEN_FILE, NEXT_TOKEN_FILE].map(|name| data_dir.join(name));
    let damage = find_damage(&ledger).await?;
    if damage.is_none() && !aside.exists() {
        durable_file::remove(&next_token)?;
        return Ok(None);
    }
    let interrupted = || (format!("the repair of {} is not complete", ledger.display()), RESTORE);
    let (what, way_out) = damage.clone().unwrap_or_else(interrupted);
    let mut others = remembered_members(data_dir);
    others.extend(member.iter().flat_map(|it| it.configured_members()).cloned());
    let Some(member) = member.filter(|_| !others.is_empty()) else {
        let message = format!("{what}. No other ledger member has a copy. {way_out}");
        return Err(ServerError::new(ErrorKind::Integrity, message));
    };
    tracing::error!(
        "{what}. This member neither votes nor signs until it has a new copy from the others; if no \
         majority of them is intact, see docs/operating/ledger-damage.md"
    );
    let is_new = damage.is_some() || next_token.exists();
    let own = load_token(if is_new { &next_token } else { &token }, entropy)?;
    let joined = member.join_again(own, origin, &others).await?;
    if damage.is_some() {
        durable_file::remove_dir(&aside)?;
        durable_file::rename(&ledger, &aside)?;
    }
    if is_new {
        durable_file::rename(&next_token, &token)?;
    }
    Ok(Some(joined))
}

/// Deletes the damaged ledger, if there is one, after the new one has caught up. It must not stay,
/// because it has the keys of evidence that may be destroyed later.
pub(crate) fn finish(data_dir: &Path) -> Result<(), ServerError> {
    let aside = data_dir.join(DAMAGED_DIR);
    if aside.exists() {
        durable_file::remove_dir(&aside)?;
        custos_fsutil::sync_parent(&aside).map_err(ServerError::file("sync", data_dir))?;
        tracing::warn!("the ledger is repaired from the other members; check the disk");
    }
    Ok(())
}

/// Returns the damage, and the way out for a single member.
async fn find_damage(ledger: &Path) -> Result<Option<(String, &'static str)>, ServerError> {
    match RaftStore::check(ledger).await {
        Err(error) if error.is_damage() => {
            let state = ledger.join("state");
            let is_in_state =
                matches!(&error, OpenError::Damaged { file, .. } if file.starts_with(&state));
            let way_out = if is_in_state && state.exists() { REBUILD } else { RESTORE };
            return Ok(Some((error.to_string(), way_out)));
        }
        checked => checked?,
    }
    match Signer::check(ledger) {
        Ok(()) => Ok(None),
        Err(error) if error.kind() == io::ErrorKind::InvalidData => {
            Ok(Some((error.to_string(), NEW_KEY)))
        }
        Err(error) => Err(ServerError::file("read the signing key in", ledger)(error)),
    }
}

/// Executes this program again if its running ledger has found damage, so that [`begin`] deals with
/// it even without a service manager. Returns otherwise, or if that fails.
pub(crate) fn restart_if_damaged(data_dir: &Path) {
    if RaftStore::is_suspect(&data_dir.join(LEDGER_DIR))
        && let Ok(program) = env::current_exe()
    {
        tracing::warn!("starting again to verify and repair the ledger");
        let error = Command::new(program).args(env::args_os().skip(1)).exec();
        tracing::error!(%error, "cannot start again");
    }
}

fn remembered_members(data_dir: &Path) -> BTreeSet<String> {
    // Without the file, the configured members remain.
    let text = durable_file::read_text(&data_dir.join(MEMBERS_FILE)).ok().flatten();
    text.unwrap_or_default().lines().map(str::to_owned).collect()
}

/// Keeps the endpoints of the other members outside the ledger, until the ledger stops.
pub(crate) async fn remember_members(
    ledger: RaftStoreHandle,
    own: LedgerMemberId,
    data_dir: PathBuf,
) {
    let mut known = remembered_members(&data_dir);
    let mut has_failed = false;
    while !ledger.has_stopped() {
        let others = ledger.peers().map(|peers| {
            peers.into_iter().filter(|it| it.id != own).map(|it| it.endpoint).collect()
        });
        if let Some(others) = others.ok().filter(|it: &BTreeSet<String>| *it != known) {
            let text = others.iter().fold(String::new(), |text, it| text + it + "\n");
            let path = data_dir.join(MEMBERS_FILE);
            let write = move || durable_file::replace(&path, text.as_bytes(), Readers::Everyone);
            match spawn_blocking(write).await {
                Ok(Ok(())) => (known, has_failed) = (others, false),
                Ok(Err(error)) if !has_failed => {
                    tracing::warn!(%error, "cannot record the other members of the ledger");
                    has_failed = true;
                }
                _ => {}
            }
        }
        sleep(MEMBERS_INTERVAL).await;
    }
}
