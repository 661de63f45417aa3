//! What a verification has proven, and what it has not.

use std::{fmt, ops::Deref};

use data_encoding::HEXLOWER;

use crate::{
    clip::Layout,
    entry::{Content, Private},
    inventory::Inventory,
    key_set::Trust,
    merkle::Hash,
    note::{Checkpoint, VerifierKey},
    redacted::RedactedCopy,
    text::format_time,
};

/// A time-stamp that is this much earlier than the seal shows a wrong clock: one hour.
const CLOCK_TOLERANCE_MS: i64 = 3_600_000;
const FILES_FOR_PEOPLE: &str = "The cover sheet, the certification and the other files for people. \
                                Compare them with this result.";
const NO_WITNESS: &str = "That the agency shows the same log to everybody: no witness was checked.";

/// A receipt or package that verifies.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Report {
    /// The log that has all entries.
    pub checkpoint: Checkpoint,
    /// Number of ledger members that have signed it.
    pub signatures: usize,
    /// Their keys.
    pub trust: Trust,
    /// For a package: the SHA-256 of its tag manifest, which identifies it.
    pub package: Option<Hash>,
    /// The evidence.
    pub items: Vec<Item>,
}

/// A [`Report`], and what its package proves about a case or a redacted copy.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Verified {
    /// The log and the items.
    pub report: Report,
    /// `None` unless it is the package of a case.
    pub case: Option<Inventory>,
    /// `None` unless it is the package of a redacted copy, which has no items.
    pub redacted_copy: Option<RedactedCopy>,
}

impl Deref for Verified {
    type Target = Report;

    fn deref(&self) -> &Report {
        &self.report
    }
}

impl From<Report> for Verified {
    fn from(report: Report) -> Self {
        Self { report, case: None, redacted_copy: None }
    }
}

impl Verified {
    /// Returns what is not proven about any item, or about the case.
    #[must_use]
    pub fn not_proven(&self) -> Vec<String> {
        if let Some(copy) = &self.redacted_copy {
            let general = [
                "That the original is true, or that the reasons justify the masks.",
                "The description and the history of the original, or what happened after the release.",
                FILES_FOR_PEOPLE,
            ];
            let unseen = copy.release.witnesses.is_empty().then_some(NO_WITNESS);
            let mut lines = self.report.limits_of_keys();
            lines.extend(general.into_iter().chain(unseen).map(str::to_owned));
            return lines;
        }
        match self.case {
            None => self.report.not_proven(),
            Some(_) => self.report.limits(
                "What happened after this copy, or that everything that was recorded was uploaded \
                 and filed under this case.",
            ),
        }
    }
}

/// Sealed evidence.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Item {
    /// Evidence ID.
    pub evidence_id: String,
    /// Bytes.
    pub size: u64,
    /// Hashes.
    pub content: Content,
    /// The entry that seals it.
    pub seal_index: u64,
    /// The ledger's time of that entry.
    pub sealed_at_ms: i64,
    /// Storage nodes have signed for at least so many shards of each chunk.
    pub durable_shards: u64,
    /// So many suffice to read a chunk.
    pub needed_shards: u64,
    /// Chunks in which another gateway has found the sealed bytes.
    pub read_back_chunks: u64,
    /// The private part of the seal.
    pub private: Option<Private>,
    /// Present if the package has only a part of the content.
    pub clip: Option<Layout>,
    /// `None` for a receipt.
    pub history: Option<History>,
    /// The earliest one that covers the seal.
    pub time_stamp: Option<Stamp>,
    /// The trusted witnesses that have seen the seal, and the size of the log that they saw.
    pub witnesses: Vec<(VerifierKey, u64)>,
}

/// The complete history of evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct History {
    /// Number of entries.
    pub entries: u64,
    /// Number of entries without their private part.
    pub withheld: u64,
    /// Number of entries that have changed its description, case or classification. A first filing
    /// is no change. An entry that could be one counts if its private part is withheld.
    pub changes: u64,
    /// It was sealed again after a restore of the ledger.
    pub is_recovered: bool,
    /// A read-back has failed.
    pub is_unreadable: bool,
    /// The entry of the copy.
    pub last_index: u64,
    /// The ledger's time of the copy.
    pub until_ms: i64,
}

/// The time in a time-stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    /// Milliseconds since 1970.
    pub time_ms: i64,
    /// Whether the signature of a trusted authority was verified.
    pub is_verified: bool,
}

/// A fact about an item that a reader must not overlook.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caution<'a> {
    /// The check of the recorder's signature had this result.
    RecorderSignature(&'a str),
    /// So many entries have changed the description, the case or the classification.
    Changed(u64),
    /// It was sealed again after a restore.
    Recovered,
    /// A gateway has reported that the shards lack the sealed content.
    ReadBackFailed,
    /// The package has only this part.
    Clip(&'a Layout),
}

impl fmt::Display for Caution<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::RecorderSignature(result) => {
                write!(f, "The recorder has NOT confirmed this file (signature: {result}).")
            }
            Self::Changed(count) => write!(
                f,
                "The description is that of the upload. Later entries that change it, the case or \
                 the classification: {count}. See the history."
            ),
            Self::Recovered => f.write_str(
                "It was recovered after a restore. Its earlier entries are lost, so its uploader \
                 and description are only the word of a gateway.",
            ),
            Self::ReadBackFailed => f.write_str(
                "A read-back has FAILED: a gateway has reported that the stored shards do not have \
                 the sealed content. See the history.",
            ),
            Self::Clip(Layout { time_ms, .. }) => {
                let [start, end] = [time_ms.start, time_ms.end]
                    .map(|ms| format!("{}:{:02}.{:03}", ms / 60_000, ms / 1000 % 60, ms % 1000));
                write!(
                    f,
                    "This is only a clip of the recording, from {start} to {end}. \
                     The size and the hashes are those of the whole."
                )
            }
        }
    }
}

impl Item {
    /// Returns the result of the ledger's check of the recorder's signature, if there was one.
    fn recorder_signature(&self) -> Option<&str> {
        self.private.as_ref()?.parameter("recorder-signature")
    }

    /// Returns the cluster time of the seal, if two people had set that back and the time of the leaf
    /// was still ahead.
    #[must_use]
    pub fn corrected_time_ms(&self) -> Option<i64> {
        // A gateway chooses what an ordinary salt is hashed from, and could search for the tag.
        // The bounds raise that work from 2^64 to about 2^87 hashes.
        self.content.corrected_time_ms().filter(|it| (0..self.sealed_at_ms).contains(it))
    }

    /// # Errors
    /// The evidence is not empty, and no second gateway has read it back.
    pub fn require_read_back(&self) -> crate::Result<()> {
        let is_read = self.size == 0 || self.read_back_chunks > 0;
        crate::ensure(is_read, "the receipt does not say that the evidence was read back")
    }

    /// Returns what a reader must not overlook, although the item verifies.
    #[must_use]
    pub fn cautions(&self) -> Vec<Caution<'_>> {
        let signature = self.recorder_signature().filter(|it| *it != "valid");
        let changes = self.history.map(|it| it.changes).filter(|count| *count > 0);
        let recovered = self.history.filter(|it| it.is_recovered).map(|_| Caution::Recovered);
        let failed = self.history.filter(|it| it.is_unreadable).map(|_| Caution::ReadBackFailed);
        let all = [
            signature.map(Caution::RecorderSignature),
            changes.map(Caution::Changed),
            recovered,
            failed,
        ];
        self.clip.iter().map(Caution::Clip).chain(all.into_iter().flatten()).collect()
    }

    /// Returns what is proven about this item.
    #[must_use]
    pub fn proven(&self) -> Vec<String> {
        let subject = match (&self.clip, self.history) {
            (Some(clip), _) => &format!(
                "After its header, the clip has {} bytes that are exactly a part of the content",
                clip.sealed_bytes()
            ),
            (None, Some(_)) => "The file has exactly the bytes that were",
            (None, None) => "Content with this size and these hashes was",
        };
        let (index, time) = (self.seal_index, format_time(self.sealed_at_ms));
        let mut lines = vec![format!("{subject} sealed in entry {index}, which is dated {time}.")];
        if let Some(time) = self.corrected_time_ms().map(format_time) {
            lines.push(format!(
                "That date is from a clock that had been ahead; the entry corrects it to {time}."
            ));
        }
        if let (None, durable @ 1..) = (self.history, self.durable_shards) {
            lines.push(format!(
                "Storage nodes have signed for at least {durable} shards of each chunk; {} suffice \
                 to read it.",
                self.needed_shards
            ));
        }
        if let (None, count @ 1..) = (self.history, self.read_back_chunks) {
            lines.push(format!("Another gateway has read it back. Verified chunks: {count}."));
        }
        if let Some(History { entries, last_index, until_ms, .. }) = self.history {
            lines.push(format!(
                "Its history of {entries} entries is complete up to this copy: entry \
                 {last_index}, dated {}.",
                format_time(until_ms)
            ));
        }
        if let Some(Stamp { time_ms, is_verified: true }) = self.time_stamp {
            let time = format_time(time_ms);
            lines.push(format!("A time-stamp authority confirms that it was sealed by {time}."));
        }
        for (key, size) in &self.witnesses {
            let (name, last) = (&key.name, size - 1);
            lines.push(format!("Witness {name} has seen the same log up to entry {last}."));
        }
        lines
    }

    /// Returns what is not proven about this item.
    #[must_use]
    pub fn not_proven(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(Layout { header_bytes, .. }) = self.clip {
            lines.push(format!(
                "The times and the first {header_bytes} bytes of the clip, which tell a player how \
                 to show it: a gateway has made them, and the log has their hash. Nor the SHA-256 \
                 of the whole."
            ));
        }
        if self.history.is_none() && self.size > 0 {
            if self.durable_shards == 0 {
                lines.push("That it is stored: no storage node has signed for it.".to_owned());
            }
            if self.read_back_chunks == 0 {
                let line = "That the shards have this content: no other gateway has read it back.";
                lines.push(line.to_owned());
            }
        }
        if let Some(History { withheld: count @ 1.., .. }) = self.history {
            lines.push(format!(
                "The details of {count} entries, which can include notes and corrections. They \
                 are withheld; whoever had the package can have removed them."
            ));
        }
        lines.extend(match self.time_stamp {
            None => Some("The time: it is only that of the ledger's own clock.".to_owned()),
            Some(Stamp { is_verified: false, .. }) => Some(
                "The time: there is a time-stamp, but no certificate of its authority was given."
                    .to_owned(),
            ),
            Some(it) if it.time_ms < self.sealed_at_ms.saturating_sub(CLOCK_TOLERANCE_MS) => Some(
                "The date of the seal: it is later than the time-stamp, so a clock was wrong."
                    .to_owned(),
            ),
            Some(_) => None,
        });
        lines
    }
}

impl Report {
    /// Returns what is proven about all items.
    #[must_use]
    pub fn proven(&self) -> String {
        let Checkpoint { origin, size, .. } = &self.checkpoint;
        format!(
            "{} of {} ledger members have signed the log {origin} with {size} entries (key set \
             {}). The key file has SHA-256 {}.",
            self.signatures,
            self.trust.keys.keys.len(),
            self.trust.keys.number,
            HEXLOWER.encode(&self.trust.key_file)
        )
    }

    /// Returns what is not proven about any item.
    #[must_use]
    pub fn not_proven(&self) -> Vec<String> {
        self.limits(
            "What happened after this copy, or that the package has all evidence of a case.",
        )
    }

    fn limits_of_keys(&self) -> Vec<String> {
        let mut lines = Vec::new();
        if self.trust.relies_on_one_key {
            lines.push(
                "That more than one machine vouches for this: the key file leads through a key \
                 set with a single key. If the ledger has more members, get its current key file."
                    .to_owned(),
            );
        }
        if let Some(restored) = &self.trust.keys.restored {
            lines.push(format!(
                "What happened between entry {} and {}: the ledger was then restored from a \
                 backup, and the entries after the backup are lost.",
                restored.from.size - 1,
                format_time(restored.time_ms.cast_signed())
            ));
        }
        lines
    }

    fn limits(&self, completeness: &str) -> Vec<String> {
        let mut lines = self.limits_of_keys();
        let general: &[&str] = match self.items.iter().any(|item| item.history.is_some()) {
            true => &[
                "That the content and its description are true, or unchanged before the upload.",
                completeness,
                FILES_FOR_PEOPLE,
            ],
            false => &["That the shards are still on the disks today."],
        };
        lines.extend(general.iter().map(|it| (*it).to_owned()));
        if self.items.iter().any(|item| item.witnesses.is_empty()) {
            lines.push(NO_WITNESS.to_owned());
        }
        lines
    }
}
