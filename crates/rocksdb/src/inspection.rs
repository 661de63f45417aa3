//! Looks for damage in a database without changing it (ADR 32).
//!
//! When RocksDB opens a database for writing, it takes whatever ends early for the result of a
//! crash, and deletes the files that it no longer knows. So the inspection must come first.

use std::{
    fs::{self, File},
    io,
    ops::ControlFlow,
    path::{Path, PathBuf},
};

use rocksdb::{DB, ErrorKind, Options, ReadOptions};
use rustix::{fs::Advice, io::Errno};

use crate::wal;

/// RocksDB does not always say which table is damaged. A message then lists up to so many.
const NAMED_TABLES_MAX: usize = 8;

/// Why an inspection did not pass.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    /// Stored data is wrong, missing or unreadable.
    #[error("{file} is damaged: {reason}")]
    Damaged {
        /// The file that is most likely to be the damaged one.
        file: PathBuf,
        /// What was found.
        reason: String,
    },
    /// The process lacks a resource or a permission. The data may be intact.
    #[error("{0}")]
    Failed(String),
}

impl InspectError {
    /// Reports damage in `file`.
    pub fn damaged(file: impl Into<PathBuf>, reason: impl ToString) -> Self {
        Self::Damaged { file: file.into(), reason: reason.to_string() }
    }

    /// Classifies the error of reading a file that must exist.
    #[must_use]
    pub fn of_file(file: &Path, error: &io::Error) -> Self {
        match Errno::from_io_error(error) {
            Some(Errno::NOENT) => Self::damaged(file, "it is missing"),
            Some(Errno::IO | Errno::BADMSG) => Self::damaged(file, error),
            _ => Self::Failed(format!("cannot read {}: {error}", file.display())),
        }
    }
}

/// Returns whether an error of RocksDB means that stored data is wrong, missing or unreadable.
#[must_use]
pub fn is_damage(error: &rocksdb::Error) -> bool {
    // RocksDB has the cause only in its message, and calls some failed reads corruption.
    let says = |causes: [&str; 3]| causes.iter().any(|it| error.as_ref().contains(it));
    match error.kind() {
        _ if says(["Too many open files", "Permission denied", "Cannot allocate"]) => false,
        ErrorKind::IOError => says(["No such file", "Input/output error", "Bad message"]),
        ErrorKind::Corruption
        | ErrorKind::NotFound
        | ErrorKind::NotSupported
        | ErrorKind::InvalidArgument => true,
        _ => false,
    }
}

/// The bytes at the end of the write-ahead log that RocksDB will drop.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tail {
    /// The file that has them.
    pub file: PathBuf,
    /// Where they begin.
    pub offset: usize,
    /// How many they are.
    pub bytes: usize,
    /// Intact records among them and in later files.
    pub later_records: usize,
}

impl Tail {
    /// Reports the tail as damage, because it had been synced.
    #[must_use]
    pub fn into_damage(self) -> InspectError {
        let reason = format!("the record at byte {} was synced, and is invalid now", self.offset);
        InspectError::damaged(self.file, reason)
    }
}

/// A database that is open for reading only. If another instance writes to it, that one must not
/// delete files during [`open`](Self::open) and [`check_log`](Self::check_log).
pub struct Inspection {
    db: DB,
    dir: PathBuf,
    manifest: PathBuf,
}

impl Inspection {
    /// Opens the database in `dir`.
    ///
    /// # Errors
    /// Its manifest is damaged, or does not match the tables.
    pub fn open(dir: &Path, mut options: Options) -> Result<Self, InspectError> {
        let current = dir.join("CURRENT");
        let name = fs::read(&current).map_err(|error| InspectError::of_file(&current, &error))?;
        let name = String::from_utf8_lossy(&name);
        let manifest = name.strip_suffix('\n').map(|it| dir.join(it)).filter(|it| it.is_file());
        let manifest = manifest.ok_or_else(|| {
            let reason = format!("the manifest that it names, {:?}, is missing", name.trim_end());
            InspectError::damaged(current, reason)
        })?;
        for file in numbered_files(dir, ".log")?.iter().chain([&manifest]) {
            let bytes = fs::read(file).map_err(|error| InspectError::of_file(file, &error))?;
            if let Some(at) = wal::endless_fragment(&bytes) {
                let reason = format!("the record at byte {at} has an invalid type");
                return Err(InspectError::damaged(file, reason));
            }
        }
        options.create_if_missing(false);
        // Open tables stay readable when a compaction deletes them.
        options.set_max_open_files(-1);
        options.set_max_file_opening_threads(1);
        // Old versions of a key are read too, because a compaction would fail on them.
        options.set_max_sequential_skip_in_iterations(u64::MAX);
        match DB::open_for_read_only(&options, dir, false) {
            Ok(db) => Ok(Self { db, dir: dir.to_owned(), manifest }),
            Err(error) => Err(locate(&manifest, &error)),
        }
    }

    /// Returns the database.
    pub fn db(&self) -> &DB {
        &self.db
    }

    /// Returns the path of the file that lists the tables.
    pub fn manifest(&self) -> &Path {
        &self.manifest
    }

    /// Classifies the error of a read.
    pub fn error(&self, error: &rocksdb::Error) -> InspectError {
        locate(&self.manifest, error)
    }

    /// Makes the operating system read the files from the disk again, instead of from its cache.
    pub fn forget_cached(&self) {
        let files = fs::read_dir(&self.dir).into_iter().flatten().flatten();
        // Closing the lock file would release the lock of the instance that writes.
        let files = files.filter(|it| it.file_name() != "LOCK");
        for file in files.filter_map(|it| File::open(it.path()).ok()) {
            // Without the advice, the cached copy is verified.
            let _ = rustix::fs::fadvise(file, 0, None, Advice::DontNeed);
        }
    }

    /// Reads all pairs, so that RocksDB verifies the checksum of every block. `pace` gets the size
    /// of each pair, and can wait or end the reading.
    ///
    /// # Errors
    /// A table is damaged.
    pub fn read_tables(
        &self,
        pace: &mut dyn FnMut(usize) -> ControlFlow<()>,
    ) -> Result<(), InspectError> {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        #[allow(deprecated, reason = "nothing else reads the blocks of deleted ranges")]
        options.set_ignore_range_deletions(true);
        let mut pairs = self.db.raw_iterator_opt(options);
        pairs.seek_to_first();
        while pairs.item().is_some_and(|(key, value)| pace(key.len() + value.len()).is_continue()) {
            pairs.next();
        }
        pairs.status().map_err(|error| self.error(&error))
    }

    /// Checks that the write-ahead log continues the tables without a gap, at least up to the
    /// sequence number `synced`. All writes to the database must use that log. Returns what RocksDB
    /// will drop after that.
    ///
    /// # Errors
    /// Changes are missing that no crash can lose.
    pub fn check_log(
        dir: &Path,
        mut options: Options,
        synced: u64,
    ) -> Result<Option<Tail>, InspectError> {
        // The parent has no write-ahead log, so this shows where the tables end.
        options.set_wal_dir(dir.join(".."));
        let tables = Self::open(dir, options)?;
        let mut next = tables.db.latest_sequence_number() + 1;
        let (files, mut tail) = (numbered_files(dir, ".log")?, None::<Tail>);
        for file in &files {
            let bytes = fs::read(file).map_err(|error| InspectError::of_file(file, &error))?;
            let wal::Contents { records, end, stranded } = wal::read(&bytes);
            for record in records {
                if record.start == next {
                    (next, tail) = (record.end, None);
                } else if record.start > next {
                    let Some(tail) = &mut tail else {
                        return Err(tables.missing(next, record.start - 1));
                    };
                    tail.later_records += 1;
                }
            }
            if end < bytes.len() {
                let (file, bytes) = (file.clone(), bytes.len() - end);
                let tail = tail.get_or_insert(Tail { file, offset: end, bytes, later_records: 0 });
                tail.later_records += stranded.iter().filter(|first| **first >= next).count();
            }
        }
        match tail {
            // RocksDB starts a new file before it deletes one.
            _ if files.is_empty() && synced == 0 => Err(tables.ends_early("changes may be lost")),
            _ if next > synced => Ok(tail),
            Some(tail) => Err(tail.into_damage()),
            None => Err(tables.missing(next, synced)),
        }
    }

    fn missing(&self, first: u64, last: u64) -> InspectError {
        self.ends_early(&format!("changes {first} to {last} are lost"))
    }

    /// Reports a `loss`. A file that was cut between two records looks intact, so this names all
    /// that can be the one.
    pub fn ends_early(&self, loss: &str) -> InspectError {
        let logs = numbered_files(&self.dir, ".log").unwrap_or_default();
        let cause = match logs[..] {
            [] => "its write-ahead log (*.log) is missing".to_owned(),
            _ => format!(
                "{} ends too early, or a write-ahead log (*.log) is missing",
                names(logs.iter().chain([&self.manifest]))
            ),
        };
        InspectError::damaged(&self.dir, format!("{loss}: {cause}"))
    }
}

/// Returns the tables or the files of the write-ahead log, oldest first.
fn numbered_files(dir: &Path, suffix: &str) -> Result<Vec<PathBuf>, InspectError> {
    let paths = fs::read_dir(dir).and_then(|all| all.map(|it| Ok(it?.path())).collect());
    let mut paths: Vec<PathBuf> = paths.map_err(|error| InspectError::of_file(dir, &error))?;
    let number =
        |path: &PathBuf| path.file_name()?.to_str()?.strip_suffix(suffix)?.parse::<u64>().ok();
    paths.retain(|path| number(path).is_some());
    paths.sort_by_key(number);
    Ok(paths)
}

/// Attributes an error to the table that its message names, or else to the manifest.
fn locate(manifest: &Path, error: &rocksdb::Error) -> InspectError {
    if !is_damage(error) {
        return InspectError::Failed(error.to_string());
    }
    let table = error.as_ref().split_once(".sst").and_then(|(path, _)| path.rsplit('/').next());
    if let Some(number) = table {
        return InspectError::damaged(manifest.with_file_name(format!("{number}.sst")), error);
    }
    let tables = numbered_files(&manifest.with_file_name(""), ".sst").unwrap_or_default();
    let other = match tables.len() {
        0 => String::new(),
        1..=NAMED_TABLES_MAX => format!(" (the damage can also be in {})", names(&tables)),
        _ => " (the damage can also be in a table, *.sst)".to_owned(),
    };
    InspectError::damaged(manifest, format!("{error}{other}"))
}

fn names<'a>(files: impl IntoIterator<Item = &'a PathBuf>) -> String {
    files.into_iter().filter_map(|it| it.file_name()?.to_str()).collect::<Vec<_>>().join(" or ")
}
