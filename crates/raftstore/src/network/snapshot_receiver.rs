use std::{
    fs::OpenOptions,
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use bytes::Bytes;
use custos_core::LedgerMemberId;
use openraft::Snapshot as RaftSnapshot;
use tokio::sync::Mutex;

use crate::{
    durable,
    error::StoreError,
    raft_types::{Raft, Snapshot},
    state::{Manifest, SnapshotDir},
    tasks,
};

/// Size limit of a piece.
const PIECE_BYTES_MAX: usize = 1 << 20;

/// Receives one snapshot at a time. A transfer can continue after a lost connection. Another
/// snapshot, or that of another member, replaces an incomplete one.
#[derive(Default)]
pub(super) struct SnapshotReceiver {
    incoming: Mutex<Option<Incoming>>,
}

struct Incoming {
    from: LedgerMemberId,
    manifest: Manifest,
    dir: SnapshotDir,
    /// Number of bytes received of each file.
    have: Vec<u64>,
}

impl SnapshotReceiver {
    /// Starts or continues a transfer. Returns the number of bytes received of each file.
    pub(super) async fn offer(
        &self,
        raft: &Raft,
        from: LedgerMemberId,
        manifest: &Bytes,
    ) -> Result<Vec<u64>, String> {
        let manifest = Manifest::decode(manifest).map_err(|error| error.to_string())?;
        let mut incoming = self.incoming.lock().await;
        if let Some(known) = &*incoming
            && known.from == from
            && known.manifest == manifest
        {
            return Ok(known.have.clone());
        }
        let dir = raft.begin_receiving_snapshot().await.map_err(|error| error.to_string())?;
        tracing::info!(snapshot = manifest.meta.snapshot_id, "receiving a snapshot");
        let have = vec![0; manifest.files.len()];
        *incoming = Some(Incoming { from, manifest, dir: *dir, have: have.clone() });
        Ok(have)
    }

    /// Stores a piece that follows the bytes received so far. Ignores pieces received before.
    pub(super) async fn piece(
        &self,
        from: LedgerMemberId,
        snapshot_id: &str,
        file: u32,
        offset: u64,
        data: Bytes,
    ) -> Result<(), String> {
        let mut incoming = self.incoming.lock().await;
        let incoming = expected(&mut incoming, from, snapshot_id)?;
        let number = usize::try_from(file).map_err(|error| error.to_string())?;
        let (Some((name, bytes)), Some(have)) =
            (incoming.manifest.files.get(number), incoming.have.get(number).copied())
        else {
            return Err(format!("the snapshot has no file {file}"));
        };
        let end = offset.saturating_add(data.len() as u64);
        if data.is_empty() || data.len() > PIECE_BYTES_MAX || end > *bytes {
            return Err(format!(
                "{offset}..{end} is not a piece of {name}, which has {bytes} bytes"
            ));
        }
        if end <= have {
            return Ok(());
        }
        if offset != have {
            return Err(format!("expected {name} from offset {have}, not {offset}"));
        }
        let path = incoming.dir.path().join(name);
        let written = tasks::spawn_blocking(move || append(&path, offset, &data));
        written.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        incoming.have[number] = end;
        Ok(())
    }

    /// Ends the transfer, and returns the snapshot.
    pub(super) async fn complete(
        &self,
        from: LedgerMemberId,
        snapshot_id: &str,
    ) -> Result<Snapshot, String> {
        let mut slot = self.incoming.lock().await;
        let incoming = expected(&mut slot, from, snapshot_id)?;
        let mut files = incoming.manifest.files.iter().zip(&incoming.have);
        if let Some(((name, bytes), have)) = files.find(|((_, bytes), have)| bytes != *have) {
            return Err(format!("only {have} of {bytes} bytes of {name} were received"));
        }
        let Some(Incoming { manifest, dir, .. }) = slot.take() else {
            return Err("no snapshot is being received".to_owned());
        };
        let meta = manifest.meta.clone();
        let path = dir.path().to_owned();
        let finished = tasks::spawn_blocking(move || finish(&manifest, &path));
        finished.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())?;
        Ok(RaftSnapshot { meta, snapshot: Box::new(dir) })
    }
}

fn expected<'a>(
    incoming: &'a mut Option<Incoming>,
    from: LedgerMemberId,
    snapshot_id: &str,
) -> Result<&'a mut Incoming, String> {
    let incoming = incoming
        .as_mut()
        .filter(|incoming| incoming.from == from)
        .ok_or_else(|| format!("snapshot {snapshot_id} is unknown: offer it again"))?;
    match &incoming.manifest.meta.snapshot_id {
        id if id == snapshot_id => Ok(incoming),
        other => Err(format!("expected snapshot {other}, not {snapshot_id}")),
    }
}

fn append(path: &PathBuf, offset: u64, data: &[u8]) -> io::Result<()> {
    let file = OpenOptions::new().create(true).truncate(false).write(true).open(path)?;
    file.write_all_at(data, offset)
}

/// Syncs the received files, and writes the manifest last.
fn finish(manifest: &Manifest, dir: &Path) -> Result<(), StoreError> {
    for (name, bytes) in &manifest.files {
        let path = dir.join(name);
        if *bytes == 0 {
            std::fs::File::create(&path).map_err(StoreError::io("create", &path))?;
        }
        durable::sync_file(&path)?;
    }
    manifest.write(dir)
}
