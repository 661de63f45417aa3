//! Restores a backup of the ledger into an empty data directory, as the first member of a new Raft
//! group.

use std::{
    fs,
    io::{self, Write},
    path::Path,
    sync::Arc,
};

use custos_backup::{BackupManifest, BackupName, ManifestFile, Repository};
use custos_codec::recovery::{KEY_NAME, RecoveryKey};
use custos_core::{ErrorKind, LedgerMemberId, LogIndex};
use custos_ledger::{
    Command, ListEntries, ListLedgerMembers, Outcome, merkle,
    proofs::{LogState, Publication},
};
use custos_ledger_node::{BackupKey, BackupSignature, SOLE_MEMBER_NAME, Signer};
use custos_ports::{Entropy, Ledger, LedgerState};
use custos_raftstore::{
    LogPosition, Options, RaftStore, RaftStoreHandle, RestoreDraft, RestoredState,
};
use tokio::task::spawn_blocking;

use crate::{
    ServerError,
    adapters::{
        clock::SystemClock,
        entropy::{SystemEntropy, system_envelope},
    },
    cli::RestoreArgs,
    config::{self, ServerConfig},
    data_dir::{DataDir, ForeignFiles, LEDGER_DIR, Manifest},
    durable_file,
    keys::{
        KekId,
        backup_key::{self, BackupKeyFile},
        recovery_key,
    },
    startup::raft_start,
};

/// Holds the restored ledger until it is verified.
const DRAFT_DIR: &str = "restore.draft";
/// Names that an empty data directory can have.
const IGNORED_NAMES: [&str; 2] = ["lock", "lost+found"];
/// Names that an interrupted restore can leave.
const DRAFT_NAMES: [&str; 4] =
    [DRAFT_DIR, "custosd.json", raft_start::TOKEN_FILE, backup_key::FILE_DEFAULT];

/// Restores a backup. Returns a summary for the user. A failed restore leaves an empty directory.
pub(crate) async fn restore(args: RestoreArgs) -> Result<String, ServerError> {
    let config = args.config.as_deref().map(config::load).transpose()?.map(|it| it.server);
    let ledger = config.as_ref().and_then(|config| config.ledger.as_ref());
    let data_dir = args.data.or_else(|| config.as_ref().map(|config| config.data_dir.clone()));
    let data_dir = data_dir.expect("the command line requires --data or --config");
    let cluster_name = args.cluster.or_else(|| ledger.map(|ledger| ledger.cluster_name.clone()));
    let key_file = args.key.or_else(|| ledger?.backup_key_file.clone());
    let backup_keys = load_keys(key_file.as_deref())?;
    let recovery = recovery_key::private(&args.recovery_shares)?;

    let repository = Repository::open(args.from.parse()?).await?;
    let name = repository.find(args.backup.as_deref()).await?;
    let backup = repository.manifest(&name).await?;
    let origin = &backup.custody.origin;
    if let Some(expected) = cluster_name.filter(|expected| expected != backup.cluster_name()) {
        let message = format!("backup {name} is of cluster {origin}, not of {expected}");
        return Err(ServerError::new(ErrorKind::Integrity, message));
    }
    check_empty(&data_dir)?;
    let locked = DataDir::lock(&data_dir, ForeignFiles::Allow)?;
    let dir = locked.path();
    check_empty(dir)?;
    let draft = dir.join(DRAFT_DIR);
    durable_file::remove_dir(&draft)?;
    let restored = async {
        durable_file::create_dir(&draft)?;
        let signed = signed_files(&draft, &repository, &name, &backup, &backup_keys).await?;
        if KekId(signed.key.id) != backup_keys.newest() {
            accept_replaced_key(&name, signed.key, args.backup.as_deref())?;
        }
        let restored =
            restore_to(&draft, &repository, &name, &backup, signed, recovery.as_ref()).await?;
        backup_keys.install(&backup_key::path(dir, ledger))?;
        Ok::<_, ServerError>(restored)
    };
    let (member, token) = restored.await.inspect_err(|_| {
        // If this fails too, the next restore removes the draft.
        let _ = durable_file::remove_dir(&draft);
    })?;
    // The ledger moves last: without it, `custosd run` does not start.
    raft_start::write_token(&dir.join(raft_start::TOKEN_FILE), &token)?;
    let profile = config.as_ref().and_then(ServerConfig::own_placement_group_profile);
    let backup_key_id = Some(backup_keys.newest());
    Manifest { profile, backup_key_id, ..Manifest::of_cluster(origin.clone()) }.save(dir)?;
    durable_file::rename(&draft.join(LEDGER_DIR), &dir.join(LEDGER_DIR))?;
    durable_file::remove_dir(&draft)?;
    let keys = match recovery {
        Some(_) => "The recovery key has signed its keys, so earlier key files stay valid",
        None => "Earlier key files do not lead to its keys: distribute `custos log keys` again",
    };
    Ok(format!(
        "restored backup {name} of {origin} to {}: ledger node {member}, custody log of {} \
         entries\n\
         Views, grants and dispositions are suspended. Repeat what was done since the backup, then \
         two people with different roles run `custos cluster clock confirm`.\n\
         The custody log has a new origin. {keys}.\n\
         With a recovery key, `custos recovery run` takes evidence that the backup lacks from the \
         storage nodes.\n",
        dir.display(),
        backup.custody.size
    ))
}

/// The holder of a replaced key can forge a backup with any date, so such a backup is never
/// restored just because it seems to be the newest.
fn accept_replaced_key(
    name: &BackupName,
    key: &BackupKey,
    requested: Option<&str>,
) -> Result<(), ServerError> {
    let fact = format!("backup {name} is encrypted with key {}, which was replaced", KekId(key.id));
    if requested.is_none() {
        let message = format!(
            "{fact}; if you took this backup before the replacement, select it with --backup {name}"
        );
        return Err(ServerError::new(ErrorKind::Invalid, message));
    }
    report(&format!("warning: {fact}; anybody who has that key can have written it"));
    Ok(())
}

/// The files of the ledger in a backup, and the key that has signed them.
struct Signed<'a> {
    files: &'a [ManifestFile],
    key: &'a BackupKey,
}

/// Restores and verifies the ledger in `draft`. Returns the new ledger member and its token.
async fn restore_to(
    draft: &Path,
    repository: &Repository,
    name: &BackupName,
    backup: &BackupManifest,
    signed: Signed<'_>,
    recovery: Option<&RecoveryKey>,
) -> Result<(LedgerMemberId, [u8; 16]), ServerError> {
    let ledger = draft.join(LEDGER_DIR);
    let restoring = RestoreDraft::begin(&ledger)?;
    let files = restoring.files_dir();
    report(&format!(
        "reading backup {name}: {} files, {} bytes",
        backup.files.len(),
        backup.bytes()
    ));
    for file in signed.files {
        let (encrypted, plain, key) =
            (draft.join("encrypted"), files.join(&file.name), signed.key.clone());
        repository.fetch(name, file, &encrypted).await?;
        let decrypt =
            move || decrypt(&key, &encrypted, &plain).map_err(ServerError::file("decrypt", &plain));
        spawn_blocking(decrypt).await.map_err(ServerError::internal)??;
    }
    custos_fsutil::sync_directory(&files).map_err(ServerError::file("sync", &files))?;

    report("verifying the custody log");
    let manifest = backup.clone();
    let opened = spawn_blocking(move || {
        let state = restoring.open().map_err(|error| match error.kind() {
            ErrorKind::Exhausted => error.into(),
            _ => damaged(error),
        })?;
        verify(&state, &manifest)?;
        let member = next_member(&state)?;
        state.give_to(member)?;
        Ok(member)
    });
    // The ledger panics if it reads a value that it cannot have written.
    let opened = opened.await.unwrap_or_else(|panic| Err(damaged(panic)));
    let member = opened.map_err(|error: ServerError| {
        ServerError::new(error.kind(), format!("backup {name} cannot be restored: {error}"))
    })?;

    let entropy: Arc<dyn Entropy> = Arc::new(SystemEntropy);
    let token = entropy.array();
    let BackupManifest { log_term, log_node, log_index, custody, .. } = backup;
    let source = format!(
        "backup {name} (Raft log {log_term}-{log_node}-{log_index}, custody log of {} entries)",
        custody.size
    );
    let options = Options::new(&ledger, Arc::new(SystemClock::default()));
    let store = RaftStore::open(Options { node_id: member, ..options }).await?;
    let command = Command::RestoreLedger { token, source };
    let outcome = store.submit(system_envelope(command, &entropy)).await;
    let vouched = match recovery.filter(|_| outcome.is_ok()) {
        Some(recovery) => vouch_for_new_key(&store, &ledger, recovery, &entropy).await,
        None => Ok(()),
    };
    store.shutdown().await;
    vouched?;
    match outcome? {
        Outcome::LedgerMemberAdmitted(admitted) if admitted.id == member => Ok((member, token)),
        other => Err(ServerError::internal(format!("unexpected response to a restore: {other:?}"))),
    }
}

/// Creates the signing key of the restored member, and signs its key set with the recovery key.
async fn vouch_for_new_key(
    store: &RaftStoreHandle,
    dir: &Path,
    recovery: &RecoveryKey,
    entropy: &Arc<dyn Entropy>,
) -> Result<(), ServerError> {
    let public = recovery.public().signing;
    let state = store.with_snapshot(|kv| LogState::read(&kv))?;
    if state.keys.as_ref().and_then(|it| it.recovery.as_ref()).is_some_and(|it| *it != public) {
        let message = "--recovery-share: the ledger has another recovery key";
        return Err(ServerError::new(ErrorKind::Invalid, message));
    }
    let signer = Signer::open(dir, SOLE_MEMBER_NAME, Some(public), entropy.array());
    let mut signer = signer.map_err(ServerError::file("create the signing key in", dir))?;
    let voters = [SOLE_MEMBER_NAME.to_owned()];
    let text = signer.next_key_set(&state, &voters).expect("the origin is new").to_string();
    let own = store.with_snapshot(|kv| signer.sign(&kv, &voters, &text))?;
    let own = own.map_err(ServerError::internal)?;
    let note = format!("{text}\n{own}{}", recovery.signing_key().sign(KEY_NAME, &text));
    store.submit(system_envelope(Command::Publish(Publication::KeySet(note)), entropy)).await?;
    Ok(())
}

fn load_keys(path: Option<&Path>) -> Result<BackupKeyFile, ServerError> {
    path.map(BackupKeyFile::load).transpose()?.flatten().ok_or_else(|| {
        let problem = match path {
            Some(path) => format!("key file {} does not exist", path.display()),
            None => "backups are encrypted".to_owned(),
        };
        let message = format!("{problem}; give a copy of the ledger's backup key file with --key");
        ServerError::new(ErrorKind::Invalid, message)
    })
}

/// Checks that a holder of one of `keys` made the backup, before RocksDB reads any of it.
async fn signed_files<'a>(
    draft: &Path,
    repository: &Repository,
    name: &BackupName,
    backup: &'a BackupManifest,
    keys: &'a BackupKeyFile,
) -> Result<Signed<'a>, ServerError> {
    let forged =
        || damaged(format!("backup {name} was altered or forged: it has no valid signature"));
    let (last, files) = backup.files.split_last().ok_or_else(forged)?;
    if (last.name.as_str(), last.bytes) != (BackupSignature::FILE, BackupSignature::BYTES) {
        return Err(forged());
    }
    let path = draft.join(BackupSignature::FILE);
    repository.fetch(name, last, &path).await?;
    let stored = fs::read(&path).map_err(ServerError::file("read", &path))?;
    let (needed, found) = (KekId(*stored.first_chunk().ok_or_else(forged)?), keys.newest());
    let key = keys.find(needed).ok_or_else(|| {
        damaged(format!(
            "backup {name} is encrypted with key {needed}, but the key file has key {found}; use \
             the newest copy of the file"
        ))
    })?;
    let mut signature =
        BackupSignature::new(key, backup.taken, backup.taken_by, position(backup), &backup.custody);
    for file in files {
        signature.add(&file.name, file.bytes, &file.blake3.0);
    }
    signature.matches(&stored).then_some(Signed { files, key }).ok_or_else(forged)
}

/// Replaces the file `encrypted` with the synced file `plain`.
fn decrypt(key: &BackupKey, encrypted: &Path, plain: &Path) -> io::Result<()> {
    let out = fs::File::create_new(plain)?;
    key.decrypt(fs::File::open(encrypted)?, &out)?;
    out.sync_all()?;
    fs::remove_file(encrypted)
}

fn position(backup: &BackupManifest) -> LogPosition {
    LogPosition { term: backup.log_term, node: backup.log_node, index: backup.log_index }
}

/// Checks that a restored ledger is the one that the manifest of its backup describes.
fn verify(state: &RestoredState, backup: &BackupManifest) -> Result<(), ServerError> {
    let expected = position(backup);
    if state.position() != expected {
        let found = state.position();
        return Err(damaged(format!(
            "its log ends at {found:?}, but its manifest says {expected:?}"
        )));
    }
    if *state.checkpoint() != backup.custody {
        let (found, expected) = (state.checkpoint(), &backup.custody);
        return Err(damaged(format!(
            "its custody log has checkpoint {found:?}, but its manifest says {expected:?}"
        )));
    }
    let tree = hash_custody_log(state)?;
    if (tree.size(), tree.root()) != (backup.custody.size, backup.custody.root) {
        return Err(damaged("the entries of its custody log do not match the root hash"));
    }
    Ok(())
}

/// Hashes all entries again instead of trusting the stored hashes.
fn hash_custody_log(state: &RestoredState) -> Result<merkle::GrowingTree, ServerError> {
    let mut tree = merkle::GrowingTree::default();
    let mut from = Some(LogIndex(0)).filter(|_| state.checkpoint().size > 0);
    while let Some(start) = from {
        let query = ListEntries { from: start, limit: usize::MAX, evidence_id: None, record: None };
        let page = state.read(query)?;
        for entry in &page.items {
            if entry.index.0 != tree.size() {
                return Err(damaged(format!(
                    "entry {} of its custody log is missing",
                    tree.size()
                )));
            }
            tree.push(merkle::leaf_hash(&entry.leaf));
        }
        from = page.next.filter(|next| *next > start);
    }
    Ok(tree)
}

/// Returns the ID that the ledger will assign to the next member. Member 1 is not recorded if it
/// ran the ledger alone.
fn next_member(state: &RestoredState) -> Result<LedgerMemberId, ServerError> {
    let members = state.read(ListLedgerMembers)?;
    Ok(LedgerMemberId(members.iter().map(|member| member.id.0).max().unwrap_or(1) + 1))
}

fn damaged(reason: impl ToString) -> ServerError {
    ServerError::new(ErrorKind::Integrity, reason.to_string())
}

/// Checks that a directory is missing, empty, or has only files of an interrupted restore.
fn check_empty(dir: &Path) -> Result<(), ServerError> {
    let list = || -> io::Result<Vec<String>> {
        fs::read_dir(dir)?.map(|entry| Ok(entry?.file_name().to_string_lossy().into())).collect()
    };
    let names = match list() {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        names => names.map_err(ServerError::file("list", dir))?,
    };
    let was_interrupted = names.iter().any(|name| name == DRAFT_DIR);
    let is_allowed = |name: &str| {
        IGNORED_NAMES.contains(&name) || was_interrupted && DRAFT_NAMES.contains(&name)
    };
    match names.iter().find(|name| !is_allowed(name)) {
        None => Ok(()),
        Some(found) => {
            let message = format!(
                "{} has {found:?}; a ledger can only be restored into an empty directory",
                dir.display()
            );
            Err(ServerError::new(ErrorKind::Invalid, message))
        }
    }
}

fn report(progress: &str) {
    // The restore continues if stderr is closed.
    let _ = writeln!(io::stderr(), "{progress}");
}
