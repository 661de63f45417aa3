//! Encrypted copies of files that cannot be uploaded now, so that their cameras can leave.

use std::{
    collections::HashMap,
    fs::{self, File},
    io::{self, Write},
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use custos_core::{Blake3Hash, Timestamp, station::ProblemKind, text};
use custos_fsutil::{DirectoryLock, sync_directory};
use futures::{StreamExt, stream};
use parking_lot::Mutex;

use crate::{
    Config, Content, EncryptedWriter, Station, StationError,
    agent::{lock_directory, random_file},
    blocking,
    board::{Backlog, Board},
    config::SpoolConfig,
    journal::{Entry, FileKey},
    link::{Priority, Slots},
    system,
};

/// Stays free for receipts and the journal, which can be on the same file system.
const FREE_BYTES_MIN: u64 = 256 << 20;
const PIECE_BYTES: u64 = 1 << 20;
const COPIES_MAX: usize = 16;
/// Most files that are uploaded before important ones are looked for again.
const BATCH_FILES: usize = 256;
const RETRY_AFTER: Duration = Duration::from_secs(30);

#[derive(Debug)]
pub(crate) struct Spool {
    folder: PathBuf,
    bytes_max: u64,
    key: [u8; 32],
    pub(crate) copies: Slots,
    index: Mutex<Index>,
    _lock: DirectoryLock,
}

/// The name that a file has in the spool, or would get.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Place {
    Copied(FileKey),
    Free(FileKey),
}

#[derive(Debug, Default)]
struct Index {
    /// `None` while the file is copied.
    items: HashMap<FileKey, Option<Item>>,
    bytes: u64,
}

#[derive(Debug, Clone, Copy)]
struct Item {
    size: u64,
    priority: Priority,
    first_seen: Timestamp,
    due: Instant,
}

impl Item {
    fn new(entry: &Entry, content: &Content, priority: Priority) -> Self {
        Self { size: content.size, priority, first_seen: entry.first_seen, due: Instant::now() }
    }
}

impl Spool {
    pub(crate) fn open(
        SpoolConfig { path, size, key }: &SpoolConfig,
        config: &Config,
        board: &Board,
    ) -> Result<Self, StationError> {
        let spool = Self {
            _lock: lock_directory(path)?,
            folder: path.clone(),
            bytes_max: *size,
            key: random_file(&key.clone().unwrap_or_else(|| config.state.join("spool.key")))?,
            copies: Slots::new(COPIES_MAX),
            index: Mutex::default(),
        };
        for file in fs::read_dir(path).map_err(StationError::file(path))? {
            let name = file.map_err(StationError::file(path))?.file_name();
            let key = name.to_str().and_then(|it| it.strip_suffix(".content")?.parse().ok());
            let Some(key) = key else { continue };
            if !spool.path(key, "entry").try_exists().map_err(StationError::file(path))? {
                spool.delete(key).map_err(StationError::file(path))?;
                continue;
            }
            match spool.read(key) {
                Ok((entry, content)) => {
                    let item = Item::new(&entry, &content, Priority::of_mark(entry.plan.important));
                    let mut index = spool.index.lock();
                    index.bytes += item.size;
                    index.items.insert(key, Some(item));
                }
                Err(error) => board.report(ProblemKind::Unreadable, &subject(key), error),
            }
        }
        Ok(spool)
    }

    fn path(&self, key: FileKey, extension: &str) -> PathBuf {
        self.folder.join(format!("{key}.{extension}"))
    }

    fn read(&self, key: FileKey) -> Result<(Entry, Content), StationError> {
        let path = self.path(key, "entry");
        let json = Content::open_encrypted(&path, &self.key_of(key))?.read();
        let entry = json.and_then(|it| Ok(serde_json::from_slice(&it)?));
        let content = Content::open_encrypted(&self.path(key, "content"), &self.key_of(key))?;
        Ok((entry.map_err(StationError::file(&path))?, content))
    }

    /// Binds a copy to its name, so that it cannot get the description of another one.
    fn key_of(&self, key: FileKey) -> [u8; 32] {
        *blake3::keyed_hash(&self.key, &key.0).as_bytes()
    }

    pub(crate) fn contains(&self, key: FileKey) -> bool {
        matches!(self.index.lock().items.get(&key), Some(Some(_)))
    }

    /// Looks for a copy that can be read, and has exactly these bytes. Blocks.
    pub(crate) fn find(&self, mut key: FileKey, content: &Content) -> io::Result<Place> {
        let mut wanted = None;
        while self.contains(key) {
            let hash = wanted.map_or_else(|| content.hash(), Ok)?;
            wanted = Some(hash);
            if self.read(key).is_ok_and(|(_, copy)| copy.hash().is_ok_and(|it| it == hash)) {
                return Ok(Place::Copied(key));
            }
            key = Blake3Hash(*blake3::hash(&key.0).as_bytes());
        }
        Ok(Place::Free(key))
    }

    pub(crate) fn backlog(&self) -> Backlog {
        let of_item = |it: &Item| Backlog::new(1, it.size, it.first_seen);
        self.index.lock().items.values().flatten().map(of_item).sum()
    }

    /// Returns the free and the total bytes.
    pub(crate) fn space(&self) -> (u64, u64) {
        let on_disk = system::space(&self.folder).map_or(0, |it| it.free);
        let unused = self.bytes_max.saturating_sub(self.index.lock().bytes);
        (unused.min(on_disk.saturating_sub(FREE_BYTES_MIN)), self.bytes_max)
    }

    /// Copies a file durably. Blocks.
    pub(crate) fn add(
        &self,
        key: FileKey,
        entry: &Entry,
        content: &Content,
        priority: Priority,
        on_progress: impl Fn(u64),
    ) -> io::Result<()> {
        let (free, _) = self.space();
        let mut index = self.index.lock();
        if index.items.contains_key(&key) {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        // Files that were sealed once leave half of the spool to new footage.
        let bytes_max = if entry.evidence.is_some() { self.bytes_max / 2 } else { self.bytes_max };
        let free = free.min(bytes_max.saturating_sub(index.bytes));
        if content.size > free {
            let [size, free] = [content.size, free].map(text::size);
            let reason =
                format!("a file needs {size}, but {free} are free; it stays on its camera");
            return Err(io::Error::new(io::ErrorKind::StorageFull, reason));
        }
        index.bytes += content.size;
        index.items.insert(key, None);
        drop(index);
        let written = self.write(key, entry, content, on_progress);
        if written.is_ok() {
            self.index.lock().items.insert(key, Some(Item::new(entry, content, priority)));
        } else {
            // Otherwise the next start deletes it.
            let _undeleted = self.delete(key);
            self.forget(key, content.size);
        }
        written
    }

    /// The entry gets its name last, and marks the copy as complete.
    fn write(
        &self,
        key: FileKey,
        entry: &Entry,
        content: &Content,
        on_progress: impl Fn(u64),
    ) -> io::Result<()> {
        let original = File::open(&content.path)?;
        let mut copy = EncryptedWriter::create(&self.path(key, "content"), &self.key_of(key))?;
        let mut buffer = vec![0; content.size.min(PIECE_BYTES) as usize];
        for offset in (0..content.size).step_by(PIECE_BYTES as usize) {
            let piece = &mut buffer[..(content.size - offset).min(PIECE_BYTES) as usize];
            content.read_at(&original, offset, piece)?;
            copy.write_all(piece)?;
            on_progress(offset);
        }
        content.check(&original)?;
        copy.finish()?;
        let mut described = EncryptedWriter::create(&self.path(key, "new"), &self.key_of(key))?;
        serde_json::to_writer(&mut described, entry)?;
        described.finish()?;
        fs::rename(self.path(key, "new"), self.path(key, "entry"))?;
        sync_directory(&self.folder)
    }

    fn delete(&self, key: FileKey) -> io::Result<()> {
        for extension in ["entry", "new", "content"] {
            match fs::remove_file(self.path(key, extension)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
        Ok(())
    }

    fn forget(&self, key: FileKey, size: u64) {
        let mut index = self.index.lock();
        index.items.remove(&key);
        index.bytes -= size;
    }

    /// Returns the next items to upload: important ones first, then the oldest.
    fn due(&self, count: usize) -> Vec<(FileKey, Item)> {
        let (index, now) = (self.index.lock(), Instant::now());
        let items = index.items.iter().filter_map(|(key, item)| Some((*key, (*item)?)));
        let mut due: Vec<_> = items.filter(|(_, it)| it.due <= now).collect();
        drop(index);
        let order = |(_, it): &(FileKey, Item)| (it.priority, it.first_seen);
        if due.len() > count {
            due.select_nth_unstable_by_key(count, order);
            due.truncate(count);
        }
        due.sort_unstable_by_key(order);
        due
    }
}

fn subject(key: FileKey) -> String {
    format!("spool/{key}")
}

/// Uploads copies until none is due, or the link is closed.
pub(crate) async fn drain(station: &Arc<Station>) {
    let Some(spool) = &station.spool else { return };
    while station.link.check_open().is_ok() {
        let due = spool.due(BATCH_FILES);
        if due.is_empty() {
            return;
        }
        let each = stream::iter(due).for_each_concurrent(
            station.config.files_in_progress(),
            |(key, item)| async move {
                match upload(station, spool, key).await {
                    Ok(()) => {
                        spool.forget(key, item.size);
                        station.resolved(&subject(key));
                        station.resolved("spool");
                    }
                    Err(error) if error.is_of_link() => {}
                    Err(error) => {
                        station.report(&subject(key), &error);
                        match error {
                            // The copy stays for an administrator, and the camera's file takes its place.
                            StationError::File { path, .. } if path.starts_with(&spool.folder) => {
                                spool.forget(key, item.size);
                            }
                            _ => {
                                let later = Item { due: Instant::now() + RETRY_AFTER, ..item };
                                spool.index.lock().items.insert(key, Some(later));
                            }
                        }
                    }
                }
            },
        );
        each.await;
    }
}

async fn upload(
    station: &Arc<Station>,
    spool: &Arc<Spool>,
    key: FileKey,
) -> Result<(), StationError> {
    let (reader, deleter) = (spool.clone(), spool.clone());
    let (mut entry, content) = blocking(move || reader.read(key)).await?;
    let original = entry.copy_of.take().unwrap_or(key);
    let upload = entry.upload(original, content);
    if !station.was_destroyed(entry.evidence, &upload.content).await? {
        let evidence = match station.seal(&upload).await {
            // Another station has sealed the original, and reads it back before it deletes that.
            Err(StationError::NotReadBack(id)) => id,
            sealed => sealed?.evidence_id,
        };
        if entry.evidence.replace(evidence) != Some(evidence) {
            station.board.count_seal(&entry);
        }
        station.remember(original, entry).await?;
    }
    blocking(move || deleter.delete(key)).await.map_err(StationError::file(&spool.folder))
}
