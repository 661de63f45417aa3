//! Opens a store again after it has run out of space, inodes, descriptors or threads (ADR 36).
//!
//! A failed write is never repeated in the open databases. They are closed, verified and recovered,
//! exactly as after a crash.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::Path,
    thread,
    time::Duration,
};

use parking_lot::RwLock;

use crate::{
    dir_lock::LockEnd,
    error::{OpenError, StoreError},
    handle::Running,
    identity::Identity,
    options::Options,
    raftstore::{blocking, open_running},
};

/// Pause before an attempt. It doubles with each one.
pub(crate) const PAUSE_MIN: Duration = Duration::from_millis(500);
pub(crate) const PAUSE_MAX: Duration = Duration::from_secs(8);

const PROBE_FILE: &str = "probe";
/// About what the two databases of a small ledger need to open.
const PROBE_FILES: usize = 32;
const PROBE_FILE_BYTES: usize = 32 << 10;
const PROBE_THREADS: usize = 8;

/// Opens the store that was in `options.dir`. Never creates one.
pub(crate) async fn open_again(options: Options) -> Result<(Running, LockEnd), OpenError> {
    let dir = options.dir.clone();
    blocking(move || {
        if Identity::node_of(&dir)?.is_none() {
            let reason = format!("the ledger is no longer in {}; mount its volume", dir.display());
            return Err(OpenError::Storage { reason });
        }
        probe_files(&dir).map_err(StoreError::io("create files in", &dir))?;
        Ok(probe_threads().map_err(StoreError::io("start threads for", &dir))?)
    })
    .await?;
    open_running(options).await
}

/// Each failed attempt of RocksDB would leave files that make the shortage worse.
fn probe_files(dir: &Path) -> io::Result<()> {
    let (path, bytes) = (dir.join(PROBE_FILE), vec![1; PROBE_FILE_BYTES]);
    let mut held = Vec::new();
    for _ in 0..PROBE_FILES {
        let mut file = File::create(&path)?;
        fs::remove_file(&path)?;
        file.write_all(&bytes)?;
        held.push(file);
    }
    Ok(())
}

/// RocksDB aborts the process if it cannot start a thread.
fn probe_threads() -> io::Result<()> {
    let gate = RwLock::new(());
    thread::scope(|scope| {
        let closed = gate.write();
        let spawn = |_| thread::Builder::new().spawn_scoped(scope, || drop(gate.read()));
        let threads = (0..PROBE_THREADS).map(spawn).collect::<io::Result<Vec<_>>>()?;
        drop(closed);
        // The end of the scope does not wait until the threads have exited.
        threads.into_iter().for_each(|it| it.join().expect("it only waits"));
        Ok(())
    })
}
