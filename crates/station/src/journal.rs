//! What the agent knows of the files that it has not deleted (`docs/formats/station.md`).
//!
//! The journal keeps descriptors the same. No file is deleted or passed over on its word, so a lost
//! or damaged line costs only time. All functions block.

use std::{
    collections::HashMap,
    fs::{self, File},
    io::{self, BufRead, BufReader, BufWriter, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

use custos_core::{Blake3Hash, EvidenceId, Timestamp, UploadKey};
use custos_fsutil::portable::FileExt;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tracing::warn;

use crate::{Content, Plan, Upload};

/// The journal is rewritten when it has this many lines more than three for each entry.
const SPARE_LINES_MAX: usize = 10_000;

/// Finds a file again, wherever its camera is docked. Files with other bytes can have the same.
pub(crate) type FileKey = Blake3Hash;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) plan: Plan,
    pub(crate) first_seen: Timestamp,
    /// The camera on which the file was seen, or from which it was sealed.
    pub(crate) camera: String,
    pub(crate) evidence: Option<EvidenceId>,
    /// Only in the spool: the key of the file, if a copy of other bytes had taken that name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) copy_of: Option<FileKey>,
}

impl Entry {
    pub(crate) fn upload(&self, key: FileKey, content: Content) -> Upload {
        let (descriptor, details) = (self.plan.descriptor(), self.plan.details());
        Upload { content, key: UploadKey(key.0), descriptor, details }
    }
}

#[derive(Debug)]
pub(crate) struct Journal {
    pub(crate) path: PathBuf,
    log: Mutex<Log>,
    /// The number of writes that are durable.
    synced: Mutex<u64>,
}

#[derive(Debug)]
struct Log {
    file: Arc<File>,
    end: u64,
    lines: usize,
    writes: u64,
    /// Offset and length of the last line of each file.
    places: HashMap<FileKey, (u64, usize)>,
}

impl Log {
    fn open(path: &Path) -> io::Result<Self> {
        let file =
            File::options().read(true).write(true).create(true).truncate(false).open(path)?;
        custos_fsutil::sync_parent(path)?;
        let file = Arc::new(file);
        let mut log =
            Self { file: file.clone(), end: 0, lines: 0, writes: 0, places: HashMap::new() };
        let (mut reader, mut line) = (BufReader::new(file), Vec::new());
        // The next write replaces a last line that is incomplete.
        while reader.read_until(b'\n', &mut line)? > 0 && line.ends_with(b"\n") {
            match decode(&line) {
                Some((key, entry)) => log.note(key, entry.as_ref(), line.len()),
                None => {
                    warn!(path = %path.display(), offset = log.end, "skipped a damaged line");
                    log.end += line.len() as u64;
                }
            }
            line.clear();
        }
        Ok(log)
    }

    fn note(&mut self, key: FileKey, entry: Option<&Entry>, len: usize) {
        match entry {
            Some(_) => self.places.insert(key, (self.end, len)),
            None => self.places.remove(&key),
        };
        self.end += len as u64;
        self.lines += 1;
    }

    fn read(&self, (offset, len): (u64, usize)) -> io::Result<Vec<u8>> {
        let mut line = vec![0; len];
        self.file.read_exact_at(&mut line, offset).map(|()| line)
    }

    fn compact(&mut self, path: &Path) -> io::Result<()> {
        let temporary = path.with_extension("new");
        let mut new = BufWriter::new(File::create(&temporary)?);
        self.places.values().try_for_each(|it| new.write_all(&self.read(*it)?))?;
        new.into_inner()?.sync_all()?;
        let compacted = Self::open(&temporary)?;
        fs::rename(temporary, path)?;
        *self = Self { writes: self.writes, ..compacted };
        custos_fsutil::sync_parent(path)
    }
}

fn checksum(json: &str) -> String {
    blake3::hash(json.as_bytes()).to_hex()[..8].to_owned()
}

fn decode(line: &[u8]) -> Option<(FileKey, Option<Entry>)> {
    let (sum, json) = str::from_utf8(line).ok()?.trim_end().split_once(' ')?;
    serde_json::from_str(json).ok().filter(|_| sum == checksum(json))
}

impl Journal {
    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        Ok(Self { path: path.to_owned(), log: Mutex::new(Log::open(path)?), synced: Mutex::new(0) })
    }

    pub(crate) fn get(&self, key: FileKey) -> io::Result<Option<Entry>> {
        let log = self.log.lock();
        let line = log.places.get(&key).map(|it| log.read(*it)).transpose()?;
        Ok(line.and_then(|it| decode(&it)?.1))
    }

    /// Replaces or removes an entry. It is durable after [`sync`](Self::sync).
    pub(crate) fn set(&self, key: FileKey, entry: Option<&Entry>) -> io::Result<()> {
        let json = serde_json::to_string(&(key, entry))?;
        let line = format!("{} {json}\n", checksum(&json));
        let mut log = self.log.lock();
        log.file.write_all_at(line.as_bytes(), log.end)?;
        log.note(key, entry, line.len());
        log.writes += 1;
        if log.lines > 3 * log.places.len() + SPARE_LINES_MAX {
            log.compact(&self.path)?;
        }
        Ok(())
    }

    /// Callers that wait at the same time share one call of the system.
    pub(crate) fn sync(&self) -> io::Result<()> {
        let needed = self.log.lock().writes;
        let mut synced = self.synced.lock();
        if *synced < needed {
            let log = self.log.lock();
            let (file, writes) = (log.file.clone(), log.writes);
            drop(log);
            file.sync_data()?;
            *synced = writes;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry() -> Entry {
        let json = r#"{"plan": {"file_name": "a.mp4", "kind": "video", "important": false},
            "first_seen": "2026-03-01T08:00:00Z", "camera": "A42", "is_read_back": false}"#;
        serde_json::from_str(json).expect("valid")
    }

    fn present(path: &Path) -> Vec<u8> {
        let journal = Journal::open(path).expect("opens");
        (0..4)
            .filter(|it| journal.get(Blake3Hash([*it; 32])).expect("read") == Some(entry()))
            .collect()
    }

    fn add(path: &Path, key: u8) {
        let journal = Journal::open(path).expect("opens");
        journal.set(Blake3Hash([key; 32]), Some(&entry())).expect("written");
    }

    #[test]
    fn a_torn_or_damaged_line_loses_only_itself() {
        let folder = tempfile::tempdir().expect("created");
        let path = folder.path().join("journal");
        (0..3).for_each(|it| add(&path, it));
        let text = fs::read_to_string(&path).expect("read").replacen("A42", "A43", 1);
        for cut in [1, 2, 100] {
            fs::write(&path, &text[..text.len() - cut]).expect("written");
            add(&path, 3);
            assert_eq!(present(&path), [1, 3]);
        }
    }

    #[test]
    fn i10_the_journal_does_not_grow_with_deleted_files() {
        let folder = tempfile::tempdir().expect("created");
        let path = folder.path().join("journal");
        (0..2).for_each(|it| add(&path, it));
        let journal = Journal::open(&path).expect("opens");
        for _ in 0..SPARE_LINES_MAX + 5 {
            journal.set(Blake3Hash([0; 32]), None).expect("written");
        }
        journal.set(Blake3Hash([2; 32]), Some(&entry())).expect("written");
        assert!(path.metadata().expect("exists").len() < 2000);
        assert_eq!(present(&path), [1, 2]);
    }
}
