//! A key in a file. It has four lines of text, so that it can be kept on paper:
//!
//! ```text
//! custos key-encryption key, format 1
//! id 0011223344556677
//! key (64 hexadecimal digits)
//! check (16 hexadecimal digits: the first 8 bytes of the SHA-256 of the three lines above)
//! ```

use std::{fmt, fs, os::unix::fs::MetadataExt, path::Path};

use aws_lc_rs::digest;
use custos_core::ErrorKind;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{ServerError, durable_file};

const FORMAT: u32 = 1;
const KEY_LINES: usize = 4;
/// In the first line of the file. The file of the backup key differs only in this.
pub(super) const KIND: &str = "key-encryption key";

/// ID of a key-encryption key. Each wrapped data key names it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub(crate) struct KekId(pub(crate) [u8; 8]);

impl fmt::Display for KekId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

impl From<KekId> for String {
    fn from(id: KekId) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for KekId {
    type Error = &'static str;

    fn try_from(digits: String) -> Result<Self, Self::Error> {
        hex(&digits).map(Self).ok_or("the key ID must be 16 hexadecimal digits")
    }
}

/// A key-encryption key.
pub(crate) struct Kek {
    pub(super) id: KekId,
    pub(super) key: Zeroizing<[u8; 32]>,
}

impl Kek {
    /// Parses the text of one or more keys.
    pub(super) fn parse_all(path: &Path, kind: &str, text: &str) -> Result<Vec<Self>, ServerError> {
        let lines: Vec<_> = text.trim_end().split('\n').collect();
        let parse = |lines: &[&str]| Self::parse(path, kind, &Zeroizing::new(lines.join("\n")));
        lines.chunks(KEY_LINES).map(parse).collect()
    }

    pub(super) fn read_private(path: &Path) -> Result<Option<Zeroizing<String>>, ServerError> {
        let Some(text) = durable_file::read_copied(path)? else {
            return Ok(None);
        };
        if text.trim().is_empty() {
            let message = format!(
                "key file {} is damaged: it is empty; restore it from a copy",
                path.display()
            );
            return Err(ServerError::new(ErrorKind::Integrity, message));
        }
        let metadata = fs::metadata(path).map_err(ServerError::file("read", path))?;
        let mode = metadata.mode() & 0o777;
        if !is_private(mode, metadata.uid(), rustix::process::geteuid().as_raw()) {
            let message = format!(
                "key file {} has mode {mode:03o}, so other users may have copied it; must be 600, \
                 or 440 if root owns it and custosd has another user",
                path.display()
            );
            return Err(ServerError::new(ErrorKind::Invalid, message));
        }
        Ok(Some(text))
    }

    pub(super) fn text(&self, kind: &str) -> Zeroizing<String> {
        let key = Zeroizing::new(HEXLOWER.encode(self.key.as_slice()));
        let body = Zeroizing::new(format!(
            "custos {kind}, format {FORMAT}\nid {}\nkey {}\n",
            self.id, *key
        ));
        Zeroizing::new(format!("{}check {}\n", *body, check(&body)))
    }

    pub(super) fn parse(path: &Path, kind: &str, text: &str) -> Result<Self, ServerError> {
        let damaged = |reason| {
            let message =
                format!("key file {} is damaged: {reason}; restore it from a copy", path.display());
            ServerError::new(ErrorKind::Integrity, message)
        };
        let title = format!("custos {kind}, format ");
        let format = text.lines().next().and_then(|line| line.strip_prefix(&title));
        let format = format.and_then(|format| format.parse::<u32>().ok());
        let format = format.ok_or_else(|| {
            let message = format!(
                "key file {} is damaged or not a {kind}: its first line must start with {title:?}; \
                 restore it from a copy",
                path.display()
            );
            ServerError::new(ErrorKind::Integrity, message)
        })?;
        if format > FORMAT {
            let message = format!(
                "key file {} was written by a newer custosd: its format is {format}, this version \
                 reads {FORMAT}",
                path.display()
            );
            return Err(ServerError::new(ErrorKind::Invalid, message));
        }
        let (body, checked) = text
            .rfind("check ")
            .map(|at| text.split_at(at))
            .ok_or_else(|| damaged("its check line is missing"))?;
        if checked.trim_end() != format!("check {}", check(body)) {
            return Err(damaged("its check line does not match"));
        }
        let line =
            |name: &str| body.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
        let id = hex(line("id ")).ok_or_else(|| damaged("its ID is not 16 digits"))?;
        let key = hex(line("key ")).ok_or_else(|| damaged("its key is not 64 digits"))?;
        Ok(Self { id: KekId(id), key: Zeroizing::new(key) })
    }
}

impl fmt::Debug for Kek {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Kek").field("id", &self.id).finish_non_exhaustive()
    }
}

/// Kubernetes mounts a Secret as a file of root that the group of the pod can read.
fn is_private(mode: u32, owner: u32, user: u32) -> bool {
    let forbidden = if owner == 0 && user != 0 { 0o037 } else { 0o077 };
    mode & forbidden == 0
}

fn check(body: &str) -> String {
    let digest = digest::digest(&digest::SHA256, body.as_bytes());
    HEXLOWER.encode(&digest.as_ref()[..8])
}

fn hex<const N: usize>(digits: &str) -> Option<[u8; N]> {
    let bytes = Zeroizing::new(HEXLOWER.decode(digits.as_bytes()).ok()?);
    bytes.as_slice().try_into().ok()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::*;
    use crate::{adapters::entropy::SystemEntropy, keys::KeyFile};

    const ID: KekId = KekId([0xab; 8]);

    #[test]
    fn a_group_may_read_only_a_key_file_that_root_provides() {
        assert!(is_private(0o440, 0, 10001) && is_private(0o600, 7, 7));
        for (mode, owner, user) in [(0o444, 0, 7), (0o460, 0, 7), (0o440, 7, 7), (0o440, 0, 0)] {
            assert!(!is_private(mode, owner, user), "{mode:o} of {owner} for {user}");
        }
    }

    #[test]
    fn a_key_file_reads_back_and_must_be_private() {
        let dir = tempfile::tempdir().expect("tempdir");
        let path = dir.path().join("kek");
        assert!(KeyFile::load(&path).expect("no file").is_none());
        let created = KeyFile::create(&path, ID, &SystemEntropy).expect("created");
        let mode = fs::metadata(&path).expect("metadata").permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
        let read = KeyFile::load(&path).expect("readable").expect("exists");
        assert_eq!((read.id(), &read.keks), (ID, &created.keks));
        assert!(!format!("{read:?}").contains("key:"));
        for mode in [0o640, 0o604, 0o666] {
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("chmod");
            let error = KeyFile::load(&path).expect_err("rejected");
            assert!(error.to_string().contains("must be 600"), "{error}");
        }
    }

    #[test]
    fn every_altered_or_missing_character_is_detected() {
        let key = Zeroizing::new([7; 32]);
        let text = Kek { id: ID, key }.text(KIND).to_string();
        let parse = |text: &str| Kek::parse(Path::new("kek"), KIND, text);
        parse(&text).expect("not altered");
        // The final line feed is optional.
        for at in 0..text.len() - 1 {
            let mut altered = text.clone().into_bytes();
            altered[at] ^= 1;
            let altered = String::from_utf8(altered).expect("still ASCII");
            assert!(parse(&altered).is_err(), "character {at}");
            assert!(parse(&text[..at]).is_err(), "cut at {at}");
        }
        let newer = parse(&format!("custos {KIND}, format 2\nwhatever\n")).expect_err("newer");
        assert_eq!(newer.kind(), ErrorKind::Invalid);
    }
}
