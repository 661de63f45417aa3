//! The bytes of an upload: a plain file, or one that is encrypted (`docs/formats/station.md`).

use std::{
    fs::File,
    io::{self, Write},
    path::{Path, PathBuf},
    sync::Arc,
};

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use custos_core::Blake3Hash;
use custos_fsutil::portable::{FileExt, private_file};

use crate::{
    StationError,
    scan::{Found, Stamp},
};

const MAGIC: &[u8; 16] = b"custos spool v1\n";
const HEADER_BYTES: usize = MAGIC.len() + 32;
const BLOCK_BYTES: u64 = 64 << 10;
const TAG_BYTES: u64 = 16;

/// A file as it was at one moment. It holds no descriptor, so any number can wait.
#[derive(Debug, Clone)]
pub(crate) struct Content {
    pub(crate) path: PathBuf,
    pub(crate) size: u64,
    stamp: Stamp,
    cipher: Option<Arc<LessSafeKey>>,
}

impl Content {
    pub(crate) fn of(Found { path, stamp, .. }: &Found) -> Self {
        Self { path: path.to_path_buf(), size: stamp.size, stamp: *stamp, cipher: None }
    }

    /// Opens what an [`EncryptedWriter`] has written.
    pub(crate) fn open_encrypted(path: &Path, key: &[u8; 32]) -> Result<Self, StationError> {
        let open = || {
            let (file, mut header) = (File::open(path)?, [0; HEADER_BYTES]);
            let stamp = Stamp::of(&file.metadata()?);
            let stored = stamp.size.checked_sub(HEADER_BYTES as u64 + TAG_BYTES);
            let stored = stored.ok_or_else(damaged)?;
            file.read_exact_at(&mut header, 0)?;
            let size = stored - stored / (BLOCK_BYTES + TAG_BYTES) * TAG_BYTES;
            let cipher = Arc::new(cipher(key, &header));
            // Only the last block is short, so it proves the size.
            read_block(&file, &cipher, size, size / BLOCK_BYTES)?;
            Ok(Self { path: path.to_owned(), size, stamp, cipher: Some(cipher) })
        };
        open().map_err(StationError::file(path))
    }

    /// Checks that an open file is still the one that this describes.
    pub(crate) fn check(&self, file: &File) -> io::Result<()> {
        match Stamp::of(&file.metadata()?) == self.stamp {
            true => Ok(()),
            false => Err(io::Error::other("the file has changed")),
        }
    }

    pub(crate) fn read_at(&self, file: &File, mut at: u64, mut piece: &mut [u8]) -> io::Result<()> {
        let Some(cipher) = &self.cipher else { return file.read_exact_at(piece, at) };
        if at + piece.len() as u64 > self.size {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        while !piece.is_empty() {
            let block = read_block(file, cipher, self.size, at / BLOCK_BYTES)?;
            at += piece.write(&block[(at % BLOCK_BYTES) as usize..])? as u64;
        }
        Ok(())
    }

    /// Reads all of it.
    pub(crate) fn hash(&self) -> io::Result<Blake3Hash> {
        let (file, mut hasher) = (File::open(&self.path)?, blake3::Hasher::new());
        let mut buffer = vec![0; BLOCK_BYTES as usize];
        for offset in (0..self.size).step_by(BLOCK_BYTES as usize) {
            let piece = &mut buffer[..(self.size - offset).min(BLOCK_BYTES) as usize];
            self.read_at(&file, offset, piece)?;
            hasher.update(piece);
        }
        self.check(&file).map(|()| Blake3Hash(*hasher.finalize().as_bytes()))
    }

    /// Reads a small file as a whole.
    pub(crate) fn read(&self) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; self.size as usize];
        self.read_at(&File::open(&self.path)?, 0, &mut bytes).map(|()| bytes)
    }
}

fn read_block(file: &File, cipher: &LessSafeKey, size: u64, number: u64) -> io::Result<Vec<u8>> {
    let len = (size - number * BLOCK_BYTES).min(BLOCK_BYTES);
    let mut block = vec![0; (len + TAG_BYTES) as usize];
    file.read_exact_at(&mut block, HEADER_BYTES as u64 + number * (BLOCK_BYTES + TAG_BYTES))?;
    cipher.open_in_place(nonce(number), Aad::empty(), &mut block).map_err(|_| damaged())?;
    block.truncate(len as usize);
    Ok(block)
}

fn damaged() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "is damaged, or was encrypted with another key")
}

/// The header has a random salt, so each file has its own key.
fn cipher(key: &[u8; 32], header: &[u8]) -> LessSafeKey {
    let key = UnboundKey::new(&AES_256_GCM, blake3::keyed_hash(key, header).as_bytes());
    LessSafeKey::new(key.expect("the key has 32 bytes"))
}

fn nonce(block: u64) -> Nonce {
    let mut nonce = [0; 12];
    nonce[4..].copy_from_slice(&block.to_be_bytes());
    Nonce::assume_unique_for_key(nonce)
}

pub(crate) fn random_bytes() -> [u8; 32] {
    let mut bytes = [0; 32];
    aws_lc_rs::rand::fill(&mut bytes).expect("the system provides random bytes");
    bytes
}

/// Writes an encrypted file. It can be read only after [`finish`](Self::finish).
#[derive(Debug)]
pub(crate) struct EncryptedWriter {
    file: File,
    cipher: LessSafeKey,
    block: Vec<u8>,
    blocks: u64,
}

impl EncryptedWriter {
    pub(crate) fn create(path: &Path, key: &[u8; 32]) -> io::Result<Self> {
        let header = [&MAGIC[..], &random_bytes()].concat();
        let mut file = private_file().write(true).create(true).truncate(true).open(path)?;
        file.write_all(&header)?;
        Ok(Self { file, cipher: cipher(key, &header), block: Vec::new(), blocks: 0 })
    }

    /// Writes the last block, and makes the content durable.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.write_block()?;
        self.file.sync_all()
    }

    fn write_block(&mut self) -> io::Result<()> {
        self.cipher
            .seal_in_place_append_tag(nonce(self.blocks), Aad::empty(), &mut self.block)
            .expect("a block is short enough");
        self.blocks += 1;
        let written = self.file.write_all(&self.block);
        self.block.clear();
        written
    }
}

impl Write for EncryptedWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let taken = bytes.len().min(BLOCK_BYTES as usize - self.block.len());
        self.block.extend_from_slice(&bytes[..taken]);
        if self.block.len() == BLOCK_BYTES as usize {
            self.write_block()?;
        }
        Ok(taken)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn an_encrypted_file_is_read_whole_or_not_at_all() {
        let file = tempfile::NamedTempFile::new().expect("created");
        let read = |key| Content::open_encrypted(file.path(), &[key; 32]).ok()?.read().ok();
        for size in [0, 1, BLOCK_BYTES - 1, BLOCK_BYTES, 2 * BLOCK_BYTES + 7] {
            let plain: Vec<_> = (0..size).map(|it| (it % 251) as u8).collect();
            let mut writer = EncryptedWriter::create(file.path(), &[1; 32]).expect("created");
            writer.write_all(&plain).and_then(|()| writer.finish()).expect("written");
            assert_eq!((read(1), read(2)), (Some(plain), None));

            let mut stored = fs::read(file.path()).expect("read");
            for cut in 1..=40 {
                fs::write(file.path(), &stored[..stored.len() - cut]).expect("written");
                assert_eq!(read(1), None, "{size} bytes, {cut} cut off");
            }
            stored[HEADER_BYTES] ^= 1;
            fs::write(file.path(), stored).expect("written");
            assert_eq!(read(1), None);
        }
    }
}
