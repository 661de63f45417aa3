use std::{
    fmt::Debug,
    fs::{File, Metadata},
    io::{self, Read, Seek, SeekFrom},
    path::{Path, PathBuf},
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use bytes::{Bytes, BytesMut};
use custos_core::{Blake3Hash, Receipt, limits, text};
use custos_fsutil::portable::MetadataExt;
use custos_wire::v1::{
    UploadChunk, UploadEvidenceRequest, UploadFinish, upload_evidence_request::Message,
};
use tokio::sync::mpsc;

use crate::ClientError;

/// Bytes sent in one message.
const PIECE_BYTES: usize = 512 << 10;
/// Bytes from the start of a file that its key depends on.
const HEAD_BYTES: u64 = 16 << 10;
const _: () = assert!(PIECE_BYTES <= limits::PUSH_DATA_BYTES_MAX);
/// Interval at which a file is checked while it settles.
const SETTLE_CHECK: Duration = Duration::from_millis(100);
/// A file whose time is further in the future has it from a camera in another time zone.
const CLOCK_AHEAD_MAX: Duration = Duration::from_secs(300);

/// Returns the BLAKE3 hash of a file. Blocks while it reads.
///
/// # Errors
/// A path that is not a regular file, or cannot be read.
pub fn blake3_of_file(path: &Path) -> Result<Blake3Hash, ClientError> {
    let (mut file, _) = SourceFile::open(path)?;
    file.hash_up_to(file.size())?;
    file.check_unchanged()?;
    Ok(file.hash())
}

/// Reads the content of an upload from its file, for example to decrypt it or to limit its rate. The
/// methods may block. An error ends the upload as [`ClientError::File`], and leaves it open.
pub trait ContentReader: Debug + Send + Sync {
    /// Returns the bytes of the content.
    fn size(&self, file: &File) -> io::Result<u64>;

    /// Fills `piece` with the content at `offset`.
    fn read_at(&self, file: &File, offset: u64, piece: &mut [u8]) -> io::Result<()>;

    /// Is called for each piece that is sent, but not for one that is only hashed.
    fn before_sending(&self, bytes: usize) -> io::Result<()>;
}

/// A file that is being uploaded. It is hashed once, and read again from where the upload resumes.
pub(crate) struct SourceFile {
    path: PathBuf,
    file: File,
    reader: Option<Arc<dyn ContentReader>>,
    /// Of the content. Without a reader, it is `file_size`.
    size: u64,
    file_size: u64,
    modified: (i64, i64),
    /// From then on, the file counts as complete if it has not changed.
    settled_at: Instant,
    /// The file was found to be complete after all of it was read.
    is_complete: bool,
    hasher: blake3::Hasher,
    /// Bytes from the start that are hashed.
    hashed: u64,
}

impl SourceFile {
    pub(crate) fn open(path: &Path) -> Result<(Self, Metadata), ClientError> {
        let error = |source| ClientError::File { path: path.to_owned(), source };
        // Checked before opening, because opening a FIFO blocks until it has a writer.
        if !std::fs::metadata(path).map_err(error)?.is_file() {
            return Err(ClientError::NotAFile(path.to_owned()));
        }
        let file = File::open(path).map_err(error)?;
        let metadata = file.metadata().map_err(error)?;
        if !metadata.is_file() {
            return Err(ClientError::NotAFile(path.to_owned()));
        }
        let source = Self {
            path: path.to_owned(),
            file,
            reader: None,
            size: metadata.len(),
            file_size: metadata.len(),
            modified: (metadata.mtime(), metadata.mtime_nsec()),
            settled_at: Instant::now(),
            is_complete: false,
            hasher: blake3::Hasher::new(),
            hashed: 0,
        };
        Ok((source, metadata))
    }

    pub(crate) fn read_with(&mut self, reader: Arc<dyn ContentReader>) -> Result<(), ClientError> {
        self.size = reader.size(&self.file).map_err(|it| self.error(it))?;
        self.reader = Some(reader);
        Ok(())
    }

    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    pub(crate) fn check_size(&self, bytes_max: u64) -> Result<(), ClientError> {
        if self.size <= bytes_max {
            return Ok(());
        }
        let [size, max] = [self.size, bytes_max].map(text::exact_size);
        let reason = format!("has {size}; evidence can have at most {max}");
        Err(self.error(io::Error::new(io::ErrorKind::InvalidInput, reason)))
    }

    /// Delays the end of the upload until the last change of the file is this old.
    pub(crate) fn settle_for(&mut self, quiet: Duration) {
        let Ok(modified) = self.file.metadata().and_then(|it| it.modified()) else { return };
        self.settled_at += match modified.elapsed() {
            Ok(age) => quiet.saturating_sub(age),
            // FAT rounds times up, and the clock of a file server can be a little ahead.
            Err(ahead) if ahead.duration() < CLOCK_AHEAD_MAX => quiet,
            Err(_) => Duration::ZERO,
        };
    }

    /// Returns the first bytes of the file.
    pub(crate) fn head(&mut self) -> Result<Vec<u8>, ClientError> {
        self.seek(0)?;
        let mut head = Vec::new();
        (&self.file).take(HEAD_BYTES).read_to_end(&mut head).map_err(|it| self.error(it))?;
        Ok(head)
    }

    /// Sends the content from `offset` on, and the final message. Blocks on file and channel.
    ///
    /// Returns early, without an error, if the channel is closed.
    pub(crate) fn send_from(
        &mut self,
        offset: u64,
        messages: &mpsc::Sender<UploadEvidenceRequest>,
    ) -> Result<(), ClientError> {
        if offset > self.size {
            let size = self.size;
            return Err(
                self.changed(format!("{offset} bytes are stored, its size is {size} bytes"))
            );
        }
        self.hash_up_to(offset)?;
        self.seek(offset)?;
        let mut at = offset;
        while at < self.size {
            let piece = self.read_piece(at)?;
            let end = at + piece.len() as u64;
            if end > self.hashed {
                // Content that was sent before the connection broke is hashed already.
                let seen = usize::try_from(self.hashed.saturating_sub(at)).expect("within a piece");
                self.hasher.update(&piece[seen..]);
                self.hashed = end;
            }
            if let Some(reader) = &self.reader {
                reader.before_sending(piece.len()).map_err(|it| self.error(it))?;
            }
            let chunk = Message::Chunk(UploadChunk { offset: at, data: piece });
            at = end;
            if messages.blocking_send(UploadEvidenceRequest { message: Some(chunk) }).is_err() {
                return Ok(());
            }
        }
        self.check_complete()?;
        let blake3 = self.hash().0.to_vec();
        let finish = Message::Finish(UploadFinish { size: self.size, blake3 });
        // If the channel is closed, the error of the connection says why.
        let _closed = messages.blocking_send(UploadEvidenceRequest { message: Some(finish) });
        Ok(())
    }

    /// Checks that a receipt is for the current content of the file. Reads what was not read yet.
    pub(crate) fn check_receipt(&mut self, receipt: &Receipt) -> Result<(), ClientError> {
        if !self.is_complete {
            self.hash_up_to(self.size)?;
            self.check_complete()?;
        }
        if (receipt.size, receipt.blake3) == (self.size, self.hash()) {
            return Ok(());
        }
        Err(ClientError::OtherContent {
            path: self.path.clone(),
            evidence_id: receipt.evidence_id,
            sealed: receipt.blake3.to_string(),
        })
    }

    /// Returns the hash of the content that was read so far.
    fn hash(&self) -> Blake3Hash {
        Blake3Hash(*self.hasher.finalize().as_bytes())
    }

    /// Hashes content that an earlier run of the client has sent.
    fn hash_up_to(&mut self, offset: u64) -> Result<(), ClientError> {
        self.seek(self.hashed)?;
        while self.hashed < offset {
            let mut piece = self.read_piece(self.hashed)?;
            let wanted = offset - self.hashed;
            piece.truncate(usize::try_from(wanted).unwrap_or(usize::MAX));
            self.hasher.update(&piece);
            self.hashed += piece.len() as u64;
        }
        Ok(())
    }

    fn read_piece(&mut self, at: u64) -> Result<Bytes, ClientError> {
        let wanted = usize::try_from(self.size - at).unwrap_or(usize::MAX).min(PIECE_BYTES);
        let mut piece = BytesMut::zeroed(wanted);
        let read = match &self.reader {
            Some(reader) => reader.read_at(&self.file, at, &mut piece),
            None => self.file.read_exact(&mut piece),
        };
        match read {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                // Names both sizes, unless the metadata is outdated.
                self.check_unchanged()?;
                Err(self.changed("it is shorter than before".to_owned()))
            }
            read => read.map(|()| piece.freeze()).map_err(|source| self.error(source)),
        }
    }

    fn seek(&mut self, offset: u64) -> Result<(), ClientError> {
        let sought = self.file.seek(SeekFrom::Start(offset));
        sought.map(|_| ()).map_err(|source| self.error(source))
    }

    fn check_complete(&mut self) -> Result<(), ClientError> {
        self.check_unchanged()?;
        while let Some(rest) = self.settled_at.checked_duration_since(Instant::now()) {
            thread::sleep(rest.min(SETTLE_CHECK));
            self.check_unchanged()?;
        }
        self.is_complete = true;
        Ok(())
    }

    fn check_unchanged(&self) -> Result<(), ClientError> {
        let metadata = self.file.metadata().map_err(|source| self.error(source))?;
        if metadata.len() != self.file_size {
            let (before, now) = (self.file_size, metadata.len());
            return Err(self.changed(format!("{before} bytes before, {now} now")));
        }
        if (metadata.mtime(), metadata.mtime_nsec()) != self.modified {
            return Err(self.changed("it was modified".to_owned()));
        }
        Ok(())
    }

    fn error(&self, source: io::Error) -> ClientError {
        ClientError::File { path: self.path.clone(), source }
    }

    fn changed(&self, what: String) -> ClientError {
        ClientError::FileChanged { path: self.path.clone(), what }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_that_becomes_shorter_is_reported_with_both_sizes() {
        let folder = tempfile::tempdir().expect("temporary directory");
        let path = folder.path().join("clip.mp4");
        std::fs::write(&path, [7_u8; 100]).expect("written");
        let (mut source, _) = SourceFile::open(&path).expect("opens");
        std::fs::write(&path, [7_u8; 40]).expect("written");
        let error = source.hash_up_to(100).expect_err("shorter");
        assert!(error.to_string().contains("100 bytes before, 40 now"), "{error}");
    }
}
