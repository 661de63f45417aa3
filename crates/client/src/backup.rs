use bytes::Bytes;
use custos_gateway_client as inner;

use crate::{
    Client, ClientError,
    bridge::from_inner,
    core::{Blake3Hash, LedgerMemberId, LogIndex, Timestamp},
    wire::{proto_message, v1},
};

/// What a backup of the ledger contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupHead {
    /// Name of the custody log.
    pub origin: String,
    /// Wall clock of the ledger member that made it.
    pub created_at: Timestamp,
    /// The ledger member that made it.
    pub member: LedgerMemberId,
    /// Raft term of the last command in it.
    pub log_term: u64,
    /// Leader that proposed that command.
    pub log_node: u64,
    /// Raft log position of that command.
    pub log_index: u64,
    /// Entries of the custody log in it.
    pub custody_size: u64,
    /// Root hash of the custody log in it.
    pub custody_root: [u8; 32],
    /// Number of files.
    pub files: u32,
    /// Total size of the files.
    pub size: u64,
    /// Entry of the custody log that records the backup.
    pub recorded_at: LogIndex,
}

/// A file of a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BackupFile {
    /// Unique in the backup, without directories.
    pub name: String,
    /// Bytes.
    pub size: u64,
    /// Hash that the server reports. The receiver must verify it.
    pub blake3: Blake3Hash,
    /// Whether the content follows.
    pub sent: bool,
}

proto_message!(BackupHead => v1::BackupHead {
    origin, member, log_term, log_node, log_index, custody_size, custody_root, files, size,
    recorded_at,
} required { created_at });
proto_message!(BackupFile => v1::BackupFile { name, size, blake3, sent });

/// The next part of a backup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum BackupPart {
    /// Starts a file.
    File(BackupFile),
    /// Next bytes of that file.
    Data(Bytes),
}

/// A backup of the ledger that is being received. Its memory use does not depend on the size.
pub struct BackupStream {
    head: BackupHead,
    parts: inner::BackupStream,
}

impl Client {
    /// Makes a backup of the ledger. Files whose hash is in `known`, at most 65,536, are listed but
    /// not sent.
    ///
    /// # Errors
    /// `PermissionDenied`, or a server that does not respond.
    pub async fn backup_ledger(&self, known: &[Blake3Hash]) -> Result<BackupStream, ClientError> {
        let parts = self.0.backup_ledger(known).await?;
        Ok(BackupStream { head: from_inner(parts.head())?, parts })
    }
}

impl BackupStream {
    /// Returns what the backup contains.
    #[must_use]
    pub fn head(&self) -> &BackupHead {
        &self.head
    }

    /// Returns the next part; `None` at the end. The caller must check that all files are complete.
    ///
    /// # Errors
    /// A server that fails or does not respond. Start the backup again.
    pub async fn next(&mut self) -> Result<Option<BackupPart>, ClientError> {
        Ok(match self.parts.next().await? {
            None => None,
            Some(inner::BackupPart::File(file)) => Some(BackupPart::File(from_inner(&file)?)),
            Some(inner::BackupPart::Data(data)) => Some(BackupPart::Data(data)),
            #[allow(unreachable_patterns, reason = "the inner enum can grow")]
            Some(_) => return Err(ClientError::Protocol("a part of the backup is unknown".into())),
        })
    }
}
