//! Entries of the custody log, and the commitments in them.

use std::fmt;

use data_encoding::{BASE64, HEXLOWER};
use sha2::{Digest, Sha256};

use crate::{
    Invalid, Result,
    approval::Approval,
    ensure,
    merkle::{self, Hash},
    names,
    note::Checkpoint,
    protobuf::Message,
    text, within,
};

/// Longest line with an entry: 256 KiB.
pub const LINE_BYTES_MAX: usize = 256 << 10;
/// Most entries of a history, without the entry of the copy.
pub const HISTORY_ENTRIES_MAX: usize = 100_000;

/// Numbers of the actions that verifiers and auditors act on.
#[allow(missing_docs, reason = "docs/formats/ledger.md lists them")]
pub mod action {
    pub const SEALED: u64 = 3;
    pub const CLUSTER_CHANGED: u64 = 7;
    pub const CASE_CHANGED: u64 = 14;
    pub const ASSIGNED: u64 = 18;
    pub const NOTED: u64 = 19;
    pub const UPDATED: u64 = 20;
    pub const RELATED: u64 = 21;
    pub const CLASSIFIED: u64 = 22;
    pub const RETENTION_EXTENDED: u64 = 23;
    pub const HOLD_PLACED: u64 = 25;
    pub const HOLD_RELEASED: u64 = 27;
    pub const GRANT_REQUESTED: u64 = 28;
    pub const GRANT_APPROVED: u64 = 29;
    pub const COPIED: u64 = 32;
    pub const TAKEN_OUT: u64 = 33;
    pub const DISPOSITION_PROPOSED: u64 = 34;
    pub const DISPOSITION_APPROVED: u64 = 35;
    pub const DISPOSITION_CANCELLED: u64 = 36;
    pub const DISPOSITION_EXECUTED: u64 = 37;
    pub const DESTROYED: u64 = 38;
    pub const RECORDS_EXPORTED: u64 = 52;
    pub const READ_BACK: u64 = 53;
}

/// The public part of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leaf {
    /// Position in the log.
    pub index: u64,
    /// The ledger's time in milliseconds since 1970.
    pub time_ms: i64,
    /// See [`names::action`].
    pub action: u64,
    /// The evidence that the entry is about.
    pub evidence_id: Option<[u8; 16]>,
    /// The record that the entry is about, unless it is a case or a person.
    pub record: Option<String>,
    /// For the entry that seals evidence.
    pub sealed: Option<Sealed>,
    /// For a copy: the number of the earlier entries about the evidence, and their
    /// [`HistoryDigest`].
    pub history: Option<(u64, Hash)>,
    /// For a read-back: the number of chunks.
    pub read_back_chunks: u64,
    private_commitment: Hash,
}

/// What the seal of evidence publishes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sealed {
    /// Bytes of the content.
    pub size: u64,
    /// See [`Content::commitment`].
    pub content_commitment: Hash,
    /// The evidence must not be destroyed before this time.
    pub retain_until_ms: i64,
    /// Storage nodes have signed for at least so many shards of each chunk.
    pub durable_shards: u64,
    /// So many suffice to read a chunk.
    pub needed_shards: u64,
}

impl Leaf {
    /// Decodes a leaf.
    ///
    /// # Errors
    /// It is malformed or has another version.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let leaf = Message::parse(bytes)?;
        ensure(leaf.number(1) == 1, "has an unknown version; it needs a newer verifier")?;
        let hash = |message: Message<'_>, field| text::hash(message.bytes(field).unwrap_or(&[]));
        let sealed = leaf.message(7)?.map(|it| {
            let (size, retain_until_ms) = (it.number(1), it.number(5).cast_signed());
            hash(it, 2).map(|content_commitment| Sealed {
                size,
                content_commitment,
                retain_until_ms,
                durable_shards: it.number(7),
                needed_shards: it.number(8),
            })
        });
        let history = leaf.message(11)?.map(|it| hash(it, 2).map(|digest| (it.number(1), digest)));
        let evidence_id = leaf.bytes(5).map(TryInto::try_into).transpose();
        Ok(Self {
            index: leaf.number(2),
            time_ms: leaf.number(3).cast_signed(),
            action: leaf.number(4),
            evidence_id: evidence_id.map_err(|_| Invalid::new("has an invalid evidence ID"))?,
            record: leaf.text(8),
            sealed: sealed.transpose()?,
            history: history.transpose()?,
            read_back_chunks: leaf.number(12),
            private_commitment: hash(leaf, 15)?,
        })
    }
}

/// The private part of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Private {
    /// Name and role of who has acted.
    pub actor: String,
    /// The case that the entry is about.
    pub record: Option<String>,
    /// Names and values.
    pub parameters: Vec<(String, String)>,
    /// Names and values of the uploader's description, or of its correction.
    pub descriptor: Vec<(String, String)>,
    /// SHA-256 of the text of a note.
    pub note_hash: Option<Hash>,
    /// What the actor has signed. It is verified with the key that the entry names.
    pub approval: Option<Approval>,
}

impl Private {
    /// Returns the first value of a parameter.
    #[must_use]
    pub fn parameter(&self, name: &str) -> Option<&str> {
        self.parameters.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    /// Returns the cluster time of the entry (RFC 3339), if two people had set that back and the time
    /// of the leaf was still ahead.
    #[must_use]
    pub fn corrected_time(&self) -> Option<&str> {
        let mut times = self.parameters.iter().filter(|(key, _)| key == "time");
        let is_time = |it: &&str| it.chars().all(|c| c.is_ascii_digit() || "-:.TZ".contains(c));
        times.find_map(|(_, value)| value.strip_prefix("corrected ")).filter(is_time)
    }

    fn parse(body: &[u8]) -> Result<Self> {
        let body = Message::parse(body)?;
        let actor = body.message(1)?.unwrap_or_default();
        let [name, role] = [1, 2].map(|field| actor.text(field).unwrap_or_default());
        let parameter = |bytes| {
            let it = Message::parse(bytes)?;
            Ok((names::parameter(it.number(1)), it.text(2).unwrap_or_default()))
        };
        let approval = body.text(6).map(|it| within("its signature", || Approval::verify(&it)));
        let approval = approval.transpose()?;
        let is_own = approval.as_ref().is_none_or(|it| actor.bytes(3) == Some(&it.key[..]));
        ensure(is_own, "has the signature of another key than that of its actor")?;
        Ok(Self {
            approval,
            actor: format!("{name} ({role})"),
            record: body.text(2),
            parameters: body.repeated(3).map(parameter).collect::<Result<_>>()?,
            descriptor: names::descriptor(body.message(4)?.unwrap_or_default()),
            note_hash: body.bytes(5).map(text::hash).transpose()?,
        })
    }
}

/// Returns the commitment to a private part, given as its salt followed by its body.
#[must_use]
pub fn private_commitment(salt_and_body: &[u8]) -> Hash {
    crate::merkle::sha256(&[&[2], salt_and_body])
}

/// An entry that is proven to be in a checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The public part.
    pub leaf: Leaf,
    /// `None` if it is withheld.
    pub private: Option<Private>,
}

impl Entry {
    /// Formats the line of an entry, including its line feed.
    #[must_use]
    pub fn format(leaf: &[u8], salt_and_body: Option<&[u8]>, path: &[Hash]) -> String {
        let private = salt_and_body.map_or_else(|| "-".to_owned(), |it| BASE64.encode(it));
        format!("entry {} {private} {}\n", BASE64.encode(leaf), text::format_path(path))
    }

    /// Verifies the line of an entry, given without its line feed.
    ///
    /// # Errors
    /// It is malformed, not in the checkpoint, or has another private part.
    pub fn verify(line: &str, checkpoint: &Checkpoint) -> Result<Self> {
        let [word, leaf, private, path] = text::fields(line)?;
        ensure(word == "entry" && line.len() < LINE_BYTES_MAX, "has a line that is not an entry")?;
        let bytes = text::base64(leaf)?;
        let leaf = Leaf::parse(&bytes)?;
        let private = within(format_args!("entry {}", leaf.index), || {
            let Checkpoint { size, root, .. } = checkpoint;
            merkle::verify_inclusion(&bytes, leaf.index, *size, &text::path(path)?, root)
                .map_err(|error| Invalid(format!("is not in the signed log: {error}")))?;
            if private == "-" {
                return Ok(None);
            }
            let private = text::base64(private)?;
            let is_committed = private_commitment(&private) == leaf.private_commitment;
            let body = private.get(16..).filter(|_| is_committed);
            Private::parse(body.ok_or(Invalid::new("its private part was changed"))?).map(Some)
        })?;
        Ok(Self { leaf, private })
    }
}

/// The hashes of sealed content. The log has only a salted commitment to them, so that nobody can
/// test whether it has a certain file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Content {
    /// Known only to those who may read the record of the evidence.
    pub salt: Hash,
    /// BLAKE3 of the content.
    pub blake3: Hash,
    /// SHA-256 of the content.
    pub sha256: Hash,
}

/// Starts a salt that continues with a corrected time.
const CORRECTED_TAG: &[u8; 8] = b"settime:";

impl Content {
    /// Puts the corrected time of the seal into the first half of the salt. A receipt lacks the
    /// private part, and proves that time in this way.
    #[must_use]
    pub fn with_corrected_time(mut self, time_ms: i64) -> Self {
        self.salt[..8].copy_from_slice(CORRECTED_TAG);
        self.salt[8..16].copy_from_slice(&time_ms.to_be_bytes());
        self
    }

    /// Returns the time in the salt, which the caller must compare with that of the leaf.
    pub(crate) fn corrected_time_ms(&self) -> Option<i64> {
        Some(i64::from_be_bytes(*self.salt.strip_prefix(CORRECTED_TAG)?.first_chunk()?))
    }

    pub(crate) fn parse(line: &str) -> Result<Self> {
        let [word, hashes @ ..] = text::fields::<4>(line)?;
        ensure(word == "content", "has no line with the hashes of the content")?;
        let [salt, blake3, sha256] = hashes.map(text::hex_hash);
        Ok(Self { salt: salt?, blake3: blake3?, sha256: sha256? })
    }

    /// Returns the value that the log has.
    #[must_use]
    pub fn commitment(&self) -> Hash {
        Sha256::digest([&[7][..], &self.salt, &self.blake3, &self.sha256].concat()).into()
    }
}

/// The line, including its line feed.
impl fmt::Display for Content {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let hashes = [self.salt, self.blake3, self.sha256].map(|it| HEXLOWER.encode(&it));
        writeln!(f, "content {}", hashes.join(" "))
    }
}

/// Hashes the indexes of the entries of a history.
#[derive(Debug, Clone)]
pub struct HistoryDigest(Sha256);

impl Default for HistoryDigest {
    fn default() -> Self {
        Self(Sha256::new().chain_update([8]))
    }
}

impl HistoryDigest {
    /// Adds the next index.
    pub fn push(&mut self, index: u64) {
        self.0.update(index.to_be_bytes());
    }

    /// Returns the digest.
    #[must_use]
    pub fn finish(self) -> Hash {
        self.0.finalize().into()
    }
}
