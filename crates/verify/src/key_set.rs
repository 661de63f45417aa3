//! The keys of the ledger members, and how trust passes from one set of them to the next.

use std::fmt;

use data_encoding::BASE64;
use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result, ensure,
    merkle::Hash,
    note::{Checkpoint, KeyType, NOTE_BYTES_MAX, Note, VerifierKey, is_name},
    text, within,
};

const HEADER: &str = "custos key set v1\n";
/// Most keys of a set.
pub const KEYS_MAX: usize = 9;
/// Most key sets of a list.
pub const KEY_SETS_MAX: usize = 1024;

/// The keys of which a quorum signs the checkpoints of a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeySet {
    /// Name of the log.
    pub origin: String,
    /// From 1 on.
    pub number: u64,
    /// Hash of the previous set.
    pub previous: Option<Hash>,
    /// Present if the log continues a backup.
    pub restored: Option<Restored>,
    /// The offline key that vouches for the keys of a restored ledger.
    pub recovery: Option<VerifierKey>,
    /// In order of their names.
    pub keys: Vec<VerifierKey>,
}

/// The restore with which a log has started.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Restored {
    /// Milliseconds since 1970.
    pub time_ms: u64,
    /// The last known checkpoint of the old log.
    pub from: Checkpoint,
}

impl KeySet {
    /// Parses the text of a key set, which is also the format of a key file.
    ///
    /// # Errors
    /// It is malformed.
    pub fn parse(given: &str) -> Result<Self> {
        let body = given.strip_prefix(HEADER).filter(|_| given.len() <= NOTE_BYTES_MAX);
        let body = body.ok_or(Invalid::new("is not a key set"))?;
        let mut lines = text::lines(body)?.peekable();
        let mut field = |name: &str| {
            let value = lines.peek()?.strip_prefix(name)?.strip_prefix(' ')?;
            lines.next().map(|_| value)
        };
        let set = Self {
            origin: field("origin").unwrap_or_default().to_owned(),
            number: text::number(field("number").unwrap_or_default())?,
            previous: field("previous").map(text::base64_hash).transpose()?,
            restored: field("restored").map(str::parse).transpose()?,
            recovery: field("recovery").map(str::parse).transpose()?,
            keys: std::iter::from_fn(|| field("key")).map(str::parse).collect::<Result<_>>()?,
        };
        ensure(lines.next().is_none() && is_name(&set.origin), "has an invalid line")?;
        ensure(set.number > 0 && (set.number > 1) == set.previous.is_some(), "has a wrong number")?;
        let is_valid = |(at, key): (usize, &VerifierKey)| {
            set.keys[..at].iter().all(|it| it.name < key.name && it.public != key.public)
        };
        ensure(
            (1..=KEYS_MAX).contains(&set.keys.len())
                && set.keys.iter().enumerate().all(is_valid)
                && set.keys.iter().chain(&set.recovery).all(|it| it.key_type == KeyType::Note),
            "does not have 1 to 9 distinct keys in order",
        )?;
        Ok(set)
    }

    /// Returns the SHA-256 of the text.
    #[must_use]
    pub fn hash(&self) -> Hash {
        Sha256::digest(self.to_string()).into()
    }

    /// Returns the number of signatures that a note needs.
    #[must_use]
    pub fn quorum(&self) -> usize {
        self.keys.len() / 2 + 1
    }

    /// Returns the number of keys that have signed a note.
    #[must_use]
    pub fn signatures(&self, note: &Note<'_>) -> usize {
        self.keys.iter().filter(|key| note.is_signed_by(key)).count()
    }

    /// Returns whether trust passes from this set to `next`, which is the text of `note`.
    #[must_use]
    pub fn vouches_for(&self, next: &Self, note: &Note<'_>) -> bool {
        if (&next.origin, &next.restored) == (&self.origin, &self.restored) {
            return next.previous == Some(self.hash())
                && next.number == self.number + 1
                && self.signatures(note) >= self.quorum();
        }
        // The time prevents a return to the single key of an earlier restore.
        let restored_at = |set: &Self| set.restored.as_ref().map(|it| it.time_ms);
        restored_at(next) > restored_at(self)
            && self.recovery.as_ref().is_some_and(|key| note.is_signed_by(key))
    }
}

impl fmt::Display for KeySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{HEADER}origin {}\nnumber {}\n", self.origin, self.number)?;
        if let Some(previous) = &self.previous {
            writeln!(f, "previous {}", BASE64.encode(previous))?;
        }
        if let Some(restored) = &self.restored {
            writeln!(f, "restored {restored}")?;
        }
        if let Some(recovery) = &self.recovery {
            writeln!(f, "recovery {recovery}")?;
        }
        self.keys.iter().try_for_each(|key| writeln!(f, "key {key}"))
    }
}

impl std::str::FromStr for Restored {
    type Err = Invalid;

    fn from_str(line: &str) -> Result<Self> {
        let [time, from @ ..] = text::fields::<4>(line)?;
        Ok(Self { time_ms: text::number(time)?, from: Checkpoint::of_fields(from)? })
    }
}

impl fmt::Display for Restored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Checkpoint { origin, size, root } = &self.from;
        write!(f, "{} {origin} {size} {}", self.time_ms, BASE64.encode(root))
    }
}

/// Splits a text before its first key set.
#[must_use]
pub fn split_at_first(text: &str) -> (&str, &str) {
    text.split_at(text.find(&format!("\n{HEADER}")).map_or(text.len(), |at| at + 1))
}

/// Parses a list of key sets, without verifying their signatures.
///
/// # Errors
/// It is malformed, empty or too long.
pub fn parse_list(mut list: &str) -> Result<Vec<(KeySet, Note<'_>)>> {
    let mut sets = Vec::new();
    while sets.is_empty() || !list.is_empty() {
        ensure(sets.len() < KEY_SETS_MAX, "has more than 1,024 key sets")?;
        let (note, rest) = split_at_first(list);
        let note = Note::parse(note)?;
        sets.push((KeySet::parse(note.text)?, note));
        list = rest;
    }
    Ok(sets)
}

/// Returns what the recovery key signs to let a restored ledger seal lost evidence again.
#[must_use]
pub fn recovery_message(digest: &[u8]) -> Vec<u8> {
    format!("custos recovered evidence v1\n{}\n", data_encoding::HEXLOWER.encode(digest)).into()
}

/// The key set that a verifier trusts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trust {
    /// The current set.
    pub keys: KeySet,
    /// This set or one that led to it has a single key, so one machine can forge checkpoints.
    pub relies_on_one_key: bool,
    /// SHA-256 of the key file, which has the first set.
    pub key_file: Hash,
}

impl Trust {
    /// Trusts the content of a key file.
    #[must_use]
    pub fn new(keys: KeySet) -> Self {
        Self { relies_on_one_key: keys.keys.len() == 1, key_file: keys.hash(), keys }
    }

    /// Follows the changes in a list that the trusted keys have signed, and skips the others.
    ///
    /// # Errors
    /// The list is malformed.
    pub fn follow(mut self, list: &str) -> Result<Self> {
        for (next, note) in within("key sets", || parse_list(list))? {
            if self.keys.vouches_for(&next, &note) {
                self.relies_on_one_key |= next.keys.len() == 1;
                self.keys = next;
            }
        }
        Ok(self)
    }

    /// Verifies a checkpoint, and returns it with the number of its signatures.
    ///
    /// # Errors
    /// It belongs to another log, or no quorum has signed it.
    pub fn accept(&self, note: &str) -> Result<(Checkpoint, usize)> {
        let note = Note::parse(note)?;
        let checkpoint = Checkpoint::of(&note)?;
        let (found, keys) = (&checkpoint.origin, &self.keys);
        ensure(
            *found == keys.origin,
            format_args!(
                "is of log {found}, but the key file leads to log {}; it needs the key file of \
                 another agency, or of the time before a restore",
                keys.origin
            ),
        )?;
        let (signatures, quorum) = (keys.signatures(&note), keys.quorum());
        ensure(
            signatures >= quorum,
            format_args!(
                "has {signatures} of the {quorum} needed signatures of key set {}; it is forged \
                 or damaged, or needs the key file of another time",
                keys.number
            ),
        )?;
        Ok((checkpoint, signatures))
    }
}
