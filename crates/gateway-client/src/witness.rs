//! A witness (c2sp.org/tlog-witness): cosigns a checkpoint only if it continues the last one that
//! it has cosigned. With it, a log cannot show two versions unnoticed, even with all of its keys.

use std::{
    io,
    path::{Path, PathBuf},
};

use custos_fsutil::{DirectoryLock, Readers, create_directory, read_small, write_atomically};
use custos_verify::{
    Invalid,
    key_set::{KeySet, Trust},
    merkle::{self, Hash},
    note::{Checkpoint, KeyType, Note, SigningKey, VerifierKey},
    text,
};
use data_encoding::HEXLOWER;

use crate::{ClientError, random_upload_key};

const KEY_FILE: &str = "witness-key";
const KEYS_FILE: &str = "log-keys";
const CHECKPOINT_FILE: &str = "checkpoint";
/// Most hashes of a consistency proof.
const PROOF_HASHES_MAX: usize = 63;

/// A witness of one log. All methods block the thread.
pub struct Witness {
    dir: PathBuf,
    name: String,
    key: SigningKey,
    keys: KeySet,
    /// The last cosigned checkpoint, and its note.
    last: Option<(Checkpoint, String)>,
    _lock: DirectoryLock,
}

/// Why a checkpoint is not cosigned.
#[derive(Debug, thiserror::Error)]
pub enum NotCosigned {
    /// The request cannot be parsed.
    #[error("the request {0}")]
    Malformed(Invalid),
    /// The origin is another one.
    #[error("this witness does not know the log")]
    UnknownLog,
    /// No quorum has signed it.
    #[error("the checkpoint {0}")]
    NotSigned(Invalid),
    /// The proof must start at this size.
    #[error("{0}")]
    OtherSize(u64),
    /// The log has signed two versions, or the sender has a wrong proof. This file has the request.
    #[error("the signed checkpoint does not continue the last one; both are in {}", .0.display())]
    Inconsistent(PathBuf),
    /// The state cannot be stored.
    #[error("cannot store the checkpoint: {0}")]
    Io(#[from] io::Error),
}

impl NotCosigned {
    /// Returns the HTTP status.
    #[must_use]
    pub fn status(&self) -> u16 {
        match self {
            Self::Malformed(_) => 400,
            Self::NotSigned(_) => 403,
            Self::UnknownLog => 404,
            Self::OtherSize(_) => 409,
            Self::Inconsistent(_) => 422,
            Self::Io(_) => 500,
        }
    }
}

impl Witness {
    /// Opens the state in `dir`, or creates it with a new key. `keys` replaces the stored key set
    /// if it is a later one.
    ///
    /// # Errors
    /// The directory is in use, cannot be written, or is damaged.
    pub fn open(dir: &Path, name: &str, keys: KeySet) -> Result<Self, ClientError> {
        let failed = |source| ClientError::File { path: dir.to_owned(), source };
        let damaged = |file: &str| Invalid(format!("{}: is damaged", dir.join(file).display()));
        let read = |file| {
            let bytes = read_small(&dir.join(file)).map_err(failed)?;
            Ok::<_, ClientError>(bytes.map(|it| String::from_utf8_lossy(&it).into_owned()))
        };
        create_directory(dir).map_err(failed)?;
        let _lock = lock(dir).map_err(failed)?;
        if read(KEY_FILE)?.is_none() {
            let seed = HEXLOWER.encode(&random_upload_key().0);
            write_atomically(&dir.join(KEY_FILE), seed.as_bytes(), Readers::OwnerOnly)
                .map_err(failed)?;
        }
        let seed = HEXLOWER.decode(read(KEY_FILE)?.unwrap_or_default().trim().as_bytes());
        let seed = seed.ok().and_then(|it| it.try_into().ok()).ok_or_else(|| damaged(KEY_FILE))?;
        let stored = read(KEYS_FILE)?.map(|it| KeySet::parse(&it).map_err(|_| damaged(KEYS_FILE)));
        let age = |set: &KeySet| (set.restored.as_ref().map(|it| it.time_ms), set.number);
        let keys = stored.transpose()?.filter(|it| age(it) > age(&keys)).unwrap_or(keys);
        let last = read(CHECKPOINT_FILE)?.map(|note| {
            let checkpoint = Note::parse(&note).and_then(|it| Checkpoint::of(&it));
            checkpoint.map(|it| (it, note.clone())).map_err(|_| damaged(CHECKPOINT_FILE))
        });
        let (dir, name, key) = (dir.to_owned(), name.to_owned(), SigningKey::new(&seed));
        Ok(Self { dir, name, key, keys, last: last.transpose()?, _lock })
    }

    /// Returns the key with which others verify its cosignatures.
    #[must_use]
    pub fn verifier_key(&self) -> VerifierKey {
        self.key.verifier_key(&self.name, KeyType::Witness)
    }

    /// Returns the last checkpoint that it has cosigned, with the cosignature.
    #[must_use]
    pub fn checkpoint(&self) -> Option<&str> {
        self.last.as_ref().map(|(_, note)| note.as_str())
    }

    /// Returns the sizes for which it has seen two signed checkpoints, as long as their files are in
    /// its directory.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn splits(&self) -> io::Result<Vec<u64>> {
        let mut sizes = Vec::new();
        for entry in self.dir.read_dir()? {
            let name = entry?.file_name();
            sizes.extend(
                name.to_str().and_then(|it| it.strip_prefix("split-")?.parse::<u64>().ok()),
            );
        }
        sizes.sort_unstable();
        Ok(sizes)
    }

    /// Follows the changes of keys that the trusted keys have signed.
    ///
    /// # Errors
    /// The list is malformed, or the result cannot be stored.
    pub fn add_key_sets(&mut self, list: &str) -> Result<(), NotCosigned> {
        let keys = Trust::new(self.keys.clone()).follow(list).map_err(NotCosigned::Malformed)?.keys;
        if keys != self.keys {
            self.write(KEYS_FILE, &keys.to_string())?;
            self.keys = keys;
        }
        Ok(())
    }

    /// Handles the body of a request, and returns the line of the cosignature.
    ///
    /// # Errors
    /// The checkpoint is not proven to continue the last one.
    pub fn add_checkpoint(&mut self, request: &str, seconds: u64) -> Result<String, NotCosigned> {
        let (old, path, note, new) = parse_request(request).map_err(NotCosigned::Malformed)?;
        if new.origin != self.keys.origin {
            return Err(NotCosigned::UnknownLog);
        }
        Trust::new(self.keys.clone()).accept(note).map_err(NotCosigned::NotSigned)?;
        let last = self.last.as_ref().filter(|(last, _)| last.origin == new.origin);
        let (size, root) = last.map_or((0, merkle::empty_root()), |(it, _)| (it.size, it.root));
        let is_split = size == new.size && root != new.root;
        if old != size && !is_split {
            return Err(NotCosigned::OtherSize(size));
        }
        if merkle::verify_consistency(size, &root, new.size, &new.root, &path).is_err() {
            // Anybody can send a wrong proof, so it must not replace the proof of a split.
            let file = if is_split { format!("split-{size}") } else { "inconsistent".to_owned() };
            self.write(&file, &format!("{}\n{request}", self.checkpoint().unwrap_or_default()))?;
            return Err(NotCosigned::Inconsistent(self.dir.join(file)));
        }
        if let (None, Some((old, note))) = (last, &self.last) {
            // The last checkpoint of the old log shows how many entries a restore has lost.
            self.write(&format!("before-restore-{}", old.size), note)?;
        }
        let line = self.key.cosign(&self.name, &new.to_string(), seconds);
        let signed = note.split_inclusive('\n').take(4 + custos_verify::key_set::KEYS_MAX);
        let cosigned = signed.chain([line.as_str()]).collect::<String>();
        Note::parse(&cosigned).map_err(NotCosigned::Malformed)?;
        self.write(CHECKPOINT_FILE, &cosigned)?;
        self.last = Some((new, cosigned));
        Ok(line)
    }

    fn write(&self, file: &str, text: &str) -> io::Result<()> {
        write_atomically(&self.dir.join(file), text.as_bytes(), Readers::Everyone)
    }
}

fn lock(dir: &Path) -> io::Result<DirectoryLock> {
    DirectoryLock::try_acquire(dir)?.ok_or_else(|| io::Error::other("another witness uses it"))
}

fn parse_request(request: &str) -> Result<(u64, Vec<Hash>, &str, Checkpoint), Invalid> {
    let invalid = |reason: &str| Invalid(reason.to_owned());
    let (head, note) = request.split_once("\n\n").ok_or_else(|| invalid("has no checkpoint"))?;
    let mut lines = head.split('\n');
    let old =
        text::number(lines.next().and_then(|it| it.strip_prefix("old ")).unwrap_or_default())?;
    let path = lines.map(text::base64_hash).collect::<Result<Vec<_>, _>>()?;
    let checkpoint = Checkpoint::of(&Note::parse(note)?)?;
    if old > checkpoint.size || path.len() > PROOF_HASHES_MAX {
        return Err(invalid("has an old size above the new one, or too many hashes"));
    }
    Ok((old, path, note, checkpoint))
}
