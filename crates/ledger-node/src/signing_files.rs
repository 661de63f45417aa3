//! The files of a member's signing key, and of the largest checkpoint that it has signed (ADR 32).
//!
//! `signing-state` has the public key and that checkpoint under a checksum, so it reveals damage in
//! the two other files. Release 0.1.0 knows only those, so they keep their formats.

use std::{
    fs::{self, OpenOptions},
    io,
    os::unix::fs::FileExt,
    path::{Path, PathBuf},
};

use custos_fsutil::{Readers, read_small, write_atomically};
use custos_verify::{
    merkle::{self, Hash},
    note::SigningKey,
};
use data_encoding::HEXLOWER;
use zeroize::Zeroizing;

const KEY_FILE: &str = "signing-key";
const SIGNED_FILE: &str = "signed-checkpoint";
const STATE_FILE: &str = "signing-state";

/// Size and root of a checkpoint.
pub(crate) type Signed = (u64, Hash);

/// What the files must contain. All methods block the thread.
pub(crate) struct SigningFiles {
    dir: PathBuf,
    seed: Zeroizing<[u8; 32]>,
    public: [u8; 32],
    signed: Signed,
}

impl SigningFiles {
    /// Opens the files, or creates them with the secret `seed`.
    pub(crate) fn open(dir: &Path, seed: [u8; 32]) -> io::Result<Self> {
        let files = match Self::read(dir)? {
            Some(files) => files,
            None => {
                // It describes a key that was deleted on purpose.
                if dir.join(STATE_FILE).exists() {
                    fs::remove_file(dir.join(STATE_FILE))?;
                }
                Self::new(dir, seed, (0, merkle::empty_root()))
            }
        };
        files.write()?;
        Ok(files)
    }

    fn new(dir: &Path, seed: [u8; 32], signed: Signed) -> Self {
        let public = SigningKey::new(&seed).public();
        Self { dir: dir.to_owned(), seed: Zeroizing::new(seed), public, signed }
    }

    /// Returns `None` if the member needs a new key. Damage that the other files cannot make up for
    /// is an error of the kind `InvalidData`.
    pub(crate) fn read(dir: &Path) -> io::Result<Option<Self>> {
        let damaged = |name: &str, reason: &str| {
            let message = format!("{} is damaged: {reason}", dir.join(name).display());
            io::Error::new(io::ErrorKind::InvalidData, message)
        };
        let state = read_small(&dir.join(STATE_FILE))?.and_then(|it| parse_state(&it));
        let text = read_small(&dir.join(SIGNED_FILE))?;
        let copy = text.as_deref().and_then(parse_signed);
        let Some(key) = read_small(&dir.join(KEY_FILE))?.map(Zeroizing::new) else {
            let was_interrupted = state.is_none() && copy.is_some_and(|(size, _)| size == 0);
            return match text.is_none() || was_interrupted {
                true => Ok(None),
                false => Err(damaged(KEY_FILE, "it is missing")),
            };
        };
        let seed = hex(&key).ok_or_else(|| damaged(KEY_FILE, "it is not a key"))?;
        let signed = match (state, copy) {
            // Release 0.1.0 has signed more, after a rollback.
            (Some((_, (size, root))), Some(copy)) if copy.0 > size && copy.1 != root => copy,
            (Some((_, signed)), _) | (None, Some(signed)) => signed,
            (None, None) => return Err(damaged(SIGNED_FILE, "it is missing or not a checkpoint")),
        };
        let files = Self::new(dir, seed, signed);
        if state.is_some_and(|(public, _)| public != files.public) {
            return Err(damaged(KEY_FILE, "it is not the key that this member has used"));
        }
        Ok(Some(files))
    }

    pub(crate) fn key(&self) -> SigningKey {
        SigningKey::new(&self.seed)
    }

    pub(crate) fn signed(&self) -> Signed {
        self.signed
    }

    /// Makes a larger checkpoint durable.
    pub(crate) fn record(&mut self, signed: Signed) -> io::Result<()> {
        // Each text has a fixed length within one sector, so it is written atomically.
        let overwrite = |name: &str, text: String| {
            let file = OpenOptions::new().write(true).open(self.dir.join(name))?;
            file.write_all_at(text.as_bytes(), 0).map(|()| file)
        };
        overwrite(STATE_FILE, format_state(&self.public, signed))?.sync_data()?;
        self.signed = signed;
        overwrite(SIGNED_FILE, format_signed(signed)).map(drop)
    }

    /// Writes damaged files again from memory, unless somebody has asked for a new key.
    pub(crate) fn repair(&self) -> io::Result<()> {
        match [KEY_FILE, SIGNED_FILE].iter().any(|name| self.dir.join(name).exists()) {
            true => self.write(),
            false => Ok(()),
        }
    }

    /// Writes the files that differ. After a crash, [`read`](Self::read) relies on their order.
    fn write(&self) -> io::Result<()> {
        for (name, text, readers) in [
            (SIGNED_FILE, format_signed(self.signed), Readers::Everyone),
            (KEY_FILE, HEXLOWER.encode(&*self.seed), Readers::OwnerOnly),
            (STATE_FILE, format_state(&self.public, self.signed), Readers::Everyone),
        ] {
            let (path, text) = (self.dir.join(name), Zeroizing::new(text));
            match read_small(&path)?.map(Zeroizing::new) {
                Some(found) if *found == text.as_bytes() => continue,
                Some(_) => {
                    tracing::warn!(file = %path.display(), "replacing a damaged or outdated file");
                }
                None => {}
            }
            write_atomically(&path, text.as_bytes(), readers)?;
        }
        Ok(())
    }
}

fn hex(text: &[u8]) -> Option<[u8; 32]> {
    HEXLOWER.decode(text.trim_ascii_end()).ok()?.try_into().ok()
}

fn format_signed((size, root): Signed) -> String {
    format!("{size:020} {}\n", HEXLOWER.encode(&root))
}

fn parse_signed(text: &[u8]) -> Option<Signed> {
    let (size, root) = std::str::from_utf8(text).ok()?.split_once(' ')?;
    Some((size.parse().ok()?, hex(root.as_bytes())?))
}

fn format_state(public: &[u8; 32], signed: Signed) -> String {
    let lines = format!("{}\n{}", HEXLOWER.encode(public), format_signed(signed));
    format!("{lines}{}\n", blake3::hash(lines.as_bytes()))
}

fn parse_state(text: &[u8]) -> Option<([u8; 32], Signed)> {
    let mut lines = text.split(|byte| *byte == b'\n');
    let (public, signed) = (hex(lines.next()?)?, parse_signed(lines.next()?)?);
    (format_state(&public, signed).as_bytes() == text).then_some((public, signed))
}
