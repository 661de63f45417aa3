//! Ties the directory of a tiered disk to its bucket. Without the bucket, a destruction would miss the
//! shards there. The record is in the directory, so that it moves with the disk.

use std::io;
use std::path::Path;

use custos_core::DiskId;
use custos_fsutil::{Readers, read_small, write_atomically};
use tokio::task::spawn_blocking;

const FILE: &str = "cold_location";

/// Checks that a disk which had a bucket is configured with it. `known` is the record of the node.
pub(super) async fn check(
    folder: &Path,
    disk_id: DiskId,
    known: Option<&str>,
    configured: Option<&str>,
) -> Result<(), String> {
    let stored = read(folder).await;
    let stored =
        stored.map_err(|error| format!("cannot read {}: {error}", folder.join(FILE).display()))?;
    let Some(before) = stored.as_deref().or(known).filter(|it| Some(*it) != configured) else {
        return Ok(());
    };
    // `custos disk add` ignores the record of the node.
    record(folder, before).await;
    Err(format!(
        "disk {disk_id} had its bucket at {before}, but {} is configured: configure the bucket with \
         its shards as `cold`. To stop using that bucket, then drain and decommission the disk",
        configured.unwrap_or("none")
    ))
}

/// Records the bucket. A full disk must still open, so a failure is only logged.
pub(super) async fn record(folder: &Path, location: &str) {
    if let Ok(Some(_)) = read(folder).await {
        return;
    }
    let (file, line) = (folder.join(FILE), format!("{location}\n"));
    let written =
        spawn_blocking(move || write_atomically(&file, line.as_bytes(), Readers::Everyone));
    if let Err(error) = written.await.unwrap_or_else(|error| Err(error.into())) {
        tracing::warn!(folder = %folder.display(), %error, "cannot record the bucket of the disk");
    }
}

async fn read(folder: &Path) -> io::Result<Option<String>> {
    let file = folder.join(FILE);
    let bytes = spawn_blocking(move || read_small(&file)).await??;
    Ok(bytes.map(|bytes| String::from_utf8_lossy(&bytes).trim_end().to_owned()))
}
