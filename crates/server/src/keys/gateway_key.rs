//! Checks that a gateway has the key-encryption key of its cluster.

use std::{path::Path, sync::Arc};

use custos_core::ErrorKind;
use custos_ledger::{Command, maintenance::GetMaintenance};
use custos_ports::{Entropy, Ledger, LedgerError, LedgerExt};

use crate::{
    ServerError,
    adapters::entropy::system_envelope,
    data_dir::create_key,
    durable_file,
    keys::{KekId, KeyFile, LocalKeyRing},
    startup::waiting::wait_for,
};

/// Compares the key file at `path` with the first key that the ledger knows. Writes nothing.
pub(crate) async fn check(
    ledger: &dyn Ledger,
    path: &Path,
    file: Option<&KeyFile>,
) -> Result<(), ServerError> {
    let status = wait_for("the keys of the cluster", || ledger.read(GetMaintenance), is_retryable);
    let Some(first) = status.await?.keys.keks.into_iter().next() else { return Ok(()) };
    let needed = KekId(first.key.id);
    match file {
        None => Err(missing(path, needed)),
        Some(file) if file.id() != needed => Err(other_key(path, file.id(), needed)),
        // Two attempts of one first start create keys with the same ID.
        Some(file) if file.public(0).as_ref() != Some(&first.key) => {
            let message = format!(
                "key file {} has another key than this cluster, although both have the ID \
                 {needed}: move the file aside (it may be the only copy) and copy the key file of \
                 another gateway, or restore it",
                path.display()
            );
            Err(ServerError::new(ErrorKind::Integrity, message))
        }
        Some(_) => Ok(()),
    }
}

/// Returns a key ring that has all keys of the cluster.
pub(crate) async fn key_ring(
    ledger: &dyn Ledger,
    path: &Path,
    file: KeyFile,
    entropy: &Arc<dyn Entropy>,
) -> Result<LocalKeyRing, ServerError> {
    let status = wait_for("the keys of the cluster", || ledger.read(GetMaintenance), is_retryable);
    let ring = LocalKeyRing::new(file, entropy.clone());
    ring.follow(&status.await?.keys.keks, None).map_err(|id| lacking(path, &id))?;
    Ok(ring)
}

pub(crate) fn lacking(path: &Path, id: &str) -> ServerError {
    let message = format!(
        "key file {} lacks key {id}, with which this cluster encrypts: copy the key file of \
         another gateway, or restore it",
        path.display()
    );
    ServerError::new(ErrorKind::Integrity, message)
}

/// Returns the key file of the cluster: `kek` if it is the right one, or a new key if the cluster has
/// none.
///
/// A new key is written beside the key file, registered in the ledger, and only then renamed. If
/// two gateways start at once, the ledger registers one key and the other gateway reports a missing
/// key.
pub(crate) async fn resolve(
    ledger: &dyn Ledger,
    path: &Path,
    kek: Option<KeyFile>,
    entropy: &Arc<dyn Entropy>,
) -> Result<KeyFile, ServerError> {
    let Some(kek) = kek else { return create(ledger, path, entropy).await };
    let needed = register(ledger, kek.id(), entropy).await?;
    if kek.id() == needed { Ok(kek) } else { Err(other_key(path, kek.id(), needed)) }
}

/// Creates the first key of a cluster, unless another gateway has registered one.
async fn create(
    ledger: &dyn Ledger,
    path: &Path,
    entropy: &Arc<dyn Entropy>,
) -> Result<KeyFile, ServerError> {
    let draft = path.with_extension("first");
    let kek = match KeyFile::load(&draft)? {
        Some(kek) => kek,
        None => create_key(&draft, KekId(entropy.array()), entropy)?,
    };
    let needed = register(ledger, kek.id(), entropy).await?;
    if kek.id() != needed {
        // Nothing was encrypted with the draft.
        durable_file::remove(&draft)?;
        return Err(missing(path, needed));
    }
    durable_file::rename(&draft, path)?;
    Ok(kek)
}

/// Registers a key if the cluster has none. Returns the key of the cluster.
async fn register(
    ledger: &dyn Ledger,
    key: KekId,
    entropy: &Arc<dyn Entropy>,
) -> Result<KekId, ServerError> {
    let envelope = system_envelope(Command::AdoptKey { key_id: key.0 }, entropy);
    let submit = || async { Ok(ledger.submit(envelope.clone()).await?.try_into()?) };
    Ok(KekId(wait_for("the ledger to register the gateway key", submit, is_retryable).await?))
}

fn is_retryable(error: &LedgerError) -> bool {
    error.kind().is_retryable()
}

fn missing(path: &Path, needed: KekId) -> ServerError {
    let message = format!(
        "key file {} does not exist, and this cluster encrypts with key {needed}: copy the key \
         file of another gateway, or restore it",
        path.display()
    );
    ServerError::new(ErrorKind::Unavailable, message)
}

fn other_key(path: &Path, found: KekId, needed: KekId) -> ServerError {
    let message = format!(
        "key file {} has key {found}, but this cluster encrypts with key {needed}: move the file \
         aside (do not overwrite it, it may be the only copy) and copy the key file of another \
         gateway, or restore it",
        path.display()
    );
    ServerError::new(ErrorKind::Integrity, message)
}
