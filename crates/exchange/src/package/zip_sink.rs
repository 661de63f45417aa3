//! A ZIP file that is sent while it is written. It needs no disk, and keeps no large file in memory.
//!
//! The package is still verified before its last bytes leave. The verifier gets the hashes of what was
//! sent, and reads histories and clips from the source a second time.

use std::{
    collections::BTreeMap,
    io::{self, Read},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use bytes::Bytes;
use custos_kernels::Sha256;
use custos_verify::{
    Invalid,
    bag::{Files, Hashes},
};
use futures::{StreamExt, TryStreamExt, stream::BoxStream};
use tokio::{runtime::Handle, sync::mpsc};
use zip::DateTime;

use super::{Sink, Source, draft::Origin, zip_format::Encoder};

/// Most bytes of notes, checkpoints and manifests, which stay in memory for the verifier.
const KEPT_BYTES_MAX: usize = 64 << 20;
/// A receiver that takes nothing for this long loses the download.
const STALL_MAX: Duration = Duration::from_secs(600);

pub(super) struct ZipSink<S> {
    zip: Zip,
    /// The folder of the package in the ZIP file.
    folder: String,
    source: Arc<S>,
    current: Current,
    sent: BTreeMap<String, (Hashes, Stored)>,
    kept_bytes: usize,
}

/// The file that is being written.
#[derive(Default)]
struct Current {
    path: String,
    origin: Option<Origin>,
    blake3: blake3::Hasher,
    sha256: Sha256,
    kept: Vec<u8>,
}

#[derive(Clone)]
enum Stored {
    Here(Bytes),
    At(Origin),
}

impl<S> ZipSink<S> {
    pub(super) fn new(zip: Zip, folder: String, source: Arc<S>) -> Self {
        let (current, sent) = Default::default();
        Self { zip, folder, source, current, sent, kept_bytes: 0 }
    }

    /// Returns the unfinished ZIP file, and the paths of the package.
    pub(super) fn into_parts(self) -> (Zip, Vec<String>) {
        (self.zip, self.sent.into_keys().collect())
    }
}

#[async_trait]
impl<S: Source<Error: ToString> + Send + 'static> Sink for ZipSink<S> {
    fn announce(&mut self, origin: Origin) {
        self.current.origin = Some(origin);
    }

    async fn begin(&mut self, path: &str) -> io::Result<()> {
        let size = match self.current.origin {
            Some(Origin::Content { size } | Origin::Clip { size, .. }) => size,
            Some(Origin::History { .. }) | None => 0,
        };
        path.clone_into(&mut self.current.path);
        self.zip.begin(&format!("{}/{path}", self.folder), size)
    }

    async fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        let Current { path, origin, blake3, sha256, kept } = &mut self.current;
        blake3.update(bytes);
        sha256.update(bytes);
        // The files for people are written after the verification.
        if origin.is_none() && !custos_verify::bag::FOR_PEOPLE.contains(&path.as_str()) {
            self.kept_bytes += bytes.len();
            if self.kept_bytes > KEPT_BYTES_MAX {
                return Err(io::Error::other("notes and checkpoints exceed 64 MiB"));
            }
            kept.extend_from_slice(bytes);
        }
        self.zip.append(bytes).await
    }

    async fn end(&mut self) -> io::Result<()> {
        let Current { path, origin, blake3, sha256, kept } = std::mem::take(&mut self.current);
        let (size, blake3, sha256) = (blake3.count(), blake3.finalize().into(), sha256.finalize());
        let stored = origin.map_or(Stored::Here(kept.into()), Stored::At);
        self.sent.insert(path, (Hashes { size, blake3, sha256 }, stored));
        Ok(())
    }

    fn read_back(&self) -> Box<dyn Files + Send> {
        let (source, files) = (self.source.clone(), self.sent.clone());
        Box::new(Sent { source, files, runtime: Handle::current() })
    }
}

/// Sends a ZIP file in parts.
pub(super) struct Zip {
    encoder: Encoder,
    receiver: mpsc::Sender<Bytes>,
}

impl Zip {
    pub(super) fn new(receiver: mpsc::Sender<Bytes>, time: DateTime) -> Self {
        Self { encoder: Encoder::new([time.timepart(), time.datepart()]), receiver }
    }

    pub(super) fn begin(&mut self, path: &str, size: u64) -> io::Result<()> {
        self.encoder.begin(path, size)
    }

    pub(super) async fn append(&mut self, bytes: &[u8]) -> io::Result<()> {
        send(&self.receiver, self.encoder.append(bytes)).await
    }

    /// Sends the directory, without which the file is incomplete.
    pub(super) async fn finish(self) -> io::Result<()> {
        send(&self.receiver, self.encoder.finish()?).await
    }
}

async fn send(receiver: &mpsc::Sender<Bytes>, part: Vec<u8>) -> io::Result<()> {
    if part.is_empty() {
        return Ok(());
    }
    let sent = receiver.send_timeout(part.into(), STALL_MAX).await;
    sent.map_err(|_| io::Error::other("the receiver has stopped"))
}

/// The files that were sent, for the verifier.
struct Sent<S> {
    source: Arc<S>,
    files: BTreeMap<String, (Hashes, Stored)>,
    runtime: Handle,
}

impl<S: Source<Error: ToString>> Files for Sent<S> {
    fn list(&self) -> Result<Vec<String>, Invalid> {
        Ok(self.files.keys().cloned().collect())
    }

    fn known_hashes(&self, path: &str) -> Option<Hashes> {
        self.files.get(path).map(|(hashes, _)| *hashes)
    }

    fn open(&self, path: &str) -> io::Result<Box<dyn Read + '_>> {
        let (sent, stored) = self.files.get(path).ok_or(io::ErrorKind::NotFound)?;
        let failed = |error: S::Error| io::Error::other(error.to_string());
        let parts = match stored {
            Stored::Here(bytes) => return Ok(Box::new(&bytes[..])),
            // Its hashes suffice.
            Stored::At(Origin::Content { .. }) => return Err(io::ErrorKind::Unsupported.into()),
            Stored::At(Origin::History { copy, log_size }) => {
                self.source.history(*copy, *log_size).map_ok(Bytes::from).boxed()
            }
            Stored::At(Origin::Clip { evidence, grant, purpose, .. }) => {
                let copy = self.source.copy_clip(*evidence, grant, purpose.as_deref());
                self.runtime.block_on(copy).map_err(failed)?.file.bytes
            }
        };
        let (parts, runtime) = (parts.map_err(failed).fuse().boxed(), &self.runtime);
        Ok(Box::new(Reread { parts, runtime, rest: Bytes::new(), hash: <_>::default(), sent }))
    }
}

/// Reads a file again, and fails at its end unless it is what was sent.
struct Reread<'a> {
    parts: BoxStream<'a, io::Result<Bytes>>,
    runtime: &'a Handle,
    rest: Bytes,
    hash: blake3::Hasher,
    sent: &'a Hashes,
}

impl Read for Reread<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.rest.is_empty() {
            // The buffer of the last part must be free for the next one.
            self.rest = Bytes::new();
            match self.runtime.block_on(self.parts.try_next())? {
                Some(part) => self.rest = part,
                None if self.hash.finalize() == self.sent.blake3 => return Ok(0),
                None => return Err(io::Error::other("has changed during the export")),
            }
            self.hash.update(&self.rest);
        }
        let part = self.rest.split_to(buffer.len().min(self.rest.len()));
        buffer[..part.len()].copy_from_slice(&part);
        Ok(part.len())
    }
}
