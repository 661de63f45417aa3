use std::fmt;

/// An error of the index.
#[derive(Debug, Clone, thiserror::Error)]
pub(crate) enum IndexError {
    /// Its content is invalid, so it must be rebuilt.
    #[error("{0}")]
    Damaged(String),
    /// There was no space. Nothing was written.
    #[error("{0}")]
    NoSpace(String),
    /// The process lacks a resource. Nothing was written.
    #[error("{0}")]
    Shortage(String),
    /// The file system or the database failed.
    #[error("{0}")]
    Failed(String),
}

/// Keys with their new values; `None` removes a key. A batch is applied atomically.
pub(crate) type IndexBatch = Vec<(Vec<u8>, Option<Vec<u8>>)>;

pub(crate) type IndexPair = (Box<[u8]>, Box<[u8]>);

/// An ordered key-value store for the index.
///
/// A crash can lose the latest batches that were not flushed, but never a batch without all later
/// ones.
pub(crate) trait IndexStore: Send + Sync {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, IndexError>;

    /// All pairs from `start` on, ordered by key.
    fn scan<'a>(
        &'a self,
        start: &[u8],
    ) -> Box<dyn Iterator<Item = Result<IndexPair, IndexError>> + 'a>;

    fn write(&self, batch: IndexBatch) -> Result<(), IndexError>;

    /// Makes all batches durable.
    fn flush(&self) -> Result<(), IndexError>;
}

/// The location of an index.
pub(crate) trait IndexMedium: fmt::Debug {
    /// Opens the index, if it exists.
    fn open(&self) -> Result<Option<Box<dyn IndexStore>>, IndexError>;

    /// Replaces the index with an empty one.
    fn make(&self) -> Result<Box<dyn IndexStore>, IndexError>;
}
