//! Encrypts and authenticates backups (`docs/formats/backup.md`, ADR 18).
//!
//! Encryption is deterministic, so that an unchanged file keeps its hash and is transferred once.
//! Each piece has a key of its own, which is derived from its content. The signature covers the
//! hashes of the encrypted files, and with them the order and number of the pieces.

use std::io::{self, Read, Write};

use aws_lc_rs::aead::{AES_256_GCM, Aad, LessSafeKey, Nonce, UnboundKey};
use custos_core::{Checkpoint, LedgerMemberId, Timestamp};
use custos_raftstore::LogPosition;
use zeroize::Zeroizing;

/// Plaintext bytes of each piece of a file but the last.
pub(crate) const PIECE_BYTES: usize = 512 << 10;
const SALT_BYTES: usize = 32;
/// The tag and the salt that follow each piece.
const TRAILER_BYTES: usize = 16 + SALT_BYTES;

/// The key of backups. Only the members of the ledger and the person who restores have it.
#[derive(Clone)]
pub struct BackupKey {
    /// Names the key in errors and signatures.
    pub id: [u8; 8],
    /// The secret.
    pub secret: Zeroizing<[u8; 32]>,
}

impl BackupKey {
    /// Returns the size of an encrypted file with `bytes` of plaintext.
    pub(crate) fn encrypted_size(bytes: u64) -> u64 {
        bytes + bytes.div_ceil(PIECE_BYTES as u64) * TRAILER_BYTES as u64
    }

    /// Encrypts one piece of a file.
    pub(crate) fn encrypt(&self, mut piece: Vec<u8>) -> Vec<u8> {
        let salt = blake3::keyed_hash(&self.derive("custos backup 1 salt"), &piece);
        let (cipher, nonce) = self.cipher(salt.as_bytes());
        piece.reserve_exact(TRAILER_BYTES);
        cipher
            .seal_in_place_append_tag(nonce, Aad::empty(), &mut piece)
            .expect("a piece is shorter than the cipher's limit");
        piece.extend_from_slice(salt.as_bytes());
        piece
    }

    /// Decrypts a file. The caller must have verified its hash and the [`BackupSignature`].
    ///
    /// # Errors
    /// Reading or writing fails, or a piece was not encrypted with this key.
    pub fn decrypt(&self, mut from: impl Read, mut to: impl Write) -> io::Result<()> {
        let altered = || io::Error::new(io::ErrorKind::InvalidData, "a piece was altered");
        let mut piece = Vec::new();
        while from.by_ref().take((PIECE_BYTES + TRAILER_BYTES) as u64).read_to_end(&mut piece)? > 0
        {
            let (text, salt) = piece.split_last_chunk_mut().ok_or_else(altered)?;
            let (cipher, nonce) = self.cipher(salt);
            to.write_all(cipher.open_in_place(nonce, Aad::empty(), text).map_err(|_| altered())?)?;
            piece.clear();
        }
        Ok(())
    }

    /// The nonce is constant, because the key encrypts only one plaintext.
    fn cipher(&self, salt: &[u8; SALT_BYTES]) -> (LessSafeKey, Nonce) {
        let key = blake3::keyed_hash(&self.derive("custos backup 1 piece"), salt);
        let key = UnboundKey::new(&AES_256_GCM, key.as_bytes()).expect("a key has 32 bytes");
        (LessSafeKey::new(key), Nonce::assume_unique_for_key([0; 12]))
    }

    fn derive(&self, context: &str) -> Zeroizing<[u8; 32]> {
        Zeroizing::new(blake3::derive_key(context, self.secret.as_slice()))
    }
}

/// A keyed hash of everything that the manifest of a backup says.
pub struct BackupSignature {
    key_id: [u8; 8],
    hasher: blake3::Hasher,
}

impl BackupSignature {
    /// Name of the last file of each backup.
    pub const FILE: &str = "SIGNATURE";
    /// Size of that file: the ID of the key, and the keyed hash.
    pub const BYTES: u64 = 8 + 32;

    /// Starts the signature of a backup.
    #[must_use]
    pub fn new(
        key: &BackupKey,
        taken: Timestamp,
        by: LedgerMemberId,
        LogPosition { term, node, index }: LogPosition,
        custody: &Checkpoint,
    ) -> Self {
        let mut hasher = blake3::Hasher::new_keyed(&key.derive("custos backup 1 signature"));
        hasher.update(&taken.as_millis().to_le_bytes());
        for number in [by.0, term, node, index] {
            hasher.update(&number.to_le_bytes());
        }
        let mut signature = Self { key_id: key.id, hasher };
        signature.add(&custody.origin, custody.size, &custody.root);
        signature
    }

    /// Adds the next encrypted file.
    pub fn add(&mut self, name: &str, size: u64, hash: &[u8; 32]) {
        self.hasher.update(&(name.len() as u64).to_le_bytes()).update(name.as_bytes());
        self.hasher.update(&size.to_le_bytes()).update(hash);
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        [self.key_id.as_slice(), self.hasher.finalize().as_bytes()].concat()
    }

    /// Compares the signature with the content of its file in constant time.
    #[must_use]
    pub fn matches(&self, stored: &[u8]) -> bool {
        aws_lc_rs::constant_time::verify_slices_are_equal(&self.encode(), stored).is_ok()
    }
}
