//! A small file that says how far a database is durable (ADR 32).

use std::{
    fs::{self, File, OpenOptions},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use parking_lot::Mutex;

/// The contents of the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Synced {
    /// A number that identifies the user of the database.
    pub owner: u64,
    /// All changes up to this sequence number were synced.
    pub sequence: u64,
}

impl Synced {
    /// Returns `None` if the file is missing, unreadable or damaged.
    #[must_use]
    pub fn read(path: &Path) -> Option<Self> {
        let text = fs::read_to_string(path).ok()?;
        let mut numbers = text.split(' ').map(|it| it.parse().ok());
        let synced = Self { owner: numbers.next()??, sequence: numbers.next()?? };
        (synced.text() == text).then_some(synced)
    }

    /// The text has a fixed length within one sector, so it is overwritten atomically.
    fn text(self) -> String {
        let numbers = format!("{:020} {:020}", self.owner, self.sequence);
        format!("{numbers} {:08x}\n", crc_fast::crc32_iscsi(numbers.as_bytes()))
    }

    fn create(self, path: &Path) -> io::Result<File> {
        let file = OpenOptions::new().write(true).create(true).truncate(false).open(path)?;
        let text = self.text();
        file.write_all_at(text.as_bytes(), 0)?;
        file.set_len(text.len() as u64)?;
        Ok(file)
    }
}

/// Writes the file. It needs no sync of its own: it is written after the database was synced, so a
/// power failure can only leave a number that is too low.
#[derive(Debug)]
pub struct SyncMark {
    path: PathBuf,
    written: Mutex<(File, Synced)>,
}

impl SyncMark {
    /// Creates or overwrites the file.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn create(path: PathBuf, synced: Synced) -> io::Result<Self> {
        Ok(Self { written: Mutex::new((synced.create(&path)?, synced)), path })
    }

    /// Returns the path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns what was written last.
    pub fn get(&self) -> Synced {
        self.written.lock().1
    }

    /// Records that all changes up to `sequence` are synced.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn advance(&self, sequence: u64) -> io::Result<()> {
        let (file, synced) = &mut *self.written.lock();
        synced.sequence = synced.sequence.max(sequence);
        file.write_all_at(synced.text().as_bytes(), 0)
    }

    /// Makes the file durable, without delaying [`advance`](Self::advance). Writes it again if it
    /// was damaged or deleted.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn sync(&self) -> io::Result<()> {
        let file = {
            let (file, synced) = &mut *self.written.lock();
            if Synced::read(&self.path) != Some(*synced) {
                *file = synced.create(&self.path)?;
            }
            file.try_clone()?
        };
        file.sync_data()
    }
}
