//! Signatures over the custody log, and the proofs that lead to them (ADR 25).
//! `docs/formats/proof.md` has the formats of all texts.

use custos_core::{
    EvidenceId, LogIndex, Rejection, RejectionCode, Rule, Timestamp, records::DestructionRecord,
};
use custos_verify::{
    key_set::{KeySet, Restored},
    merkle::{self, Hash},
    note::{Checkpoint, VerifierKey},
};

pub use super::package_preview::{PackageInventory, PackageNote, PackagePreview, PreviewPackage};
pub use crate::evidence::read_back::has_failed_read_back;
use crate::{
    KvRead, LedgerQuery, Query, QueryResponse,
    stored::{
        access::signatures::{self, Newest},
        custody::custody_log::{self, Tree},
    },
};

/// Signed notes that the ledger verifies and stores.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Publication {
    /// The next key set.
    KeySet(String),
    /// A checkpoint with a quorum of signatures.
    Checkpoint(String),
    /// A checkpoint that outsiders have confirmed.
    Endorsement(Endorsement),
}

/// A checkpoint that outsiders have confirmed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endorsement {
    /// The signed note, with the cosignatures of witnesses.
    pub note: String,
    /// RFC 3161 response for the SHA-256 of the note.
    pub time_stamp: Option<Vec<u8>>,
}

/// What a member needs to decide what to sign.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogState {
    /// Name of the log. It is that of the cluster until the first restore.
    pub origin: String,
    /// The restore with which the log has started.
    pub restored: Option<Restored>,
    /// The current key set. After a restore, it is that of the old log at first.
    pub keys: Option<KeySet>,
    /// Number of entries.
    pub size: u64,
    /// Size of the newest checkpoint that the current keys have signed.
    pub signed_size: u64,
    /// Size of the newest checkpoint with a time-stamp.
    pub stamped_size: u64,
}

impl LogState {
    /// Reads the state of a member.
    pub fn read(kv: &impl KvRead) -> Self {
        let (origin, restored) = signatures::origin(kv);
        Self {
            origin,
            restored,
            keys: signatures::key_set(kv),
            size: custody_log::size(kv),
            signed_size: Newest::Signed.size(kv),
            stamped_size: signatures::stamped_size(kv),
        }
    }

    /// Returns the key set that would follow the current one, or `None` if nothing would change.
    #[must_use]
    pub fn next_key_set(
        &self,
        mut keys: Vec<VerifierKey>,
        recovery: Option<VerifierKey>,
    ) -> Option<KeySet> {
        keys.sort_by(|a, b| a.name.cmp(&b.name));
        let current = self.keys.as_ref();
        let next = KeySet {
            origin: self.origin.clone(),
            number: current.map_or(1, |it| it.number + 1),
            previous: current.map(KeySet::hash),
            restored: self.restored.clone(),
            recovery: recovery.or_else(|| current?.recovery.clone()),
            keys,
        };
        let is_same = |it: &KeySet| {
            (&it.origin, &it.recovery, &it.keys) == (&next.origin, &next.recovery, &next.keys)
        };
        (!current.is_some_and(is_same)).then_some(next)
    }

    /// Returns the set of which a quorum must sign `next`: the current one, unless too few of its
    /// keys remain. Then the new keys sign, and earlier key files do not lead to them.
    #[must_use]
    pub fn signers_of<'a>(&'a self, next: &'a KeySet) -> &'a KeySet {
        let remains = |key: &&VerifierKey| next.keys.iter().any(|it| it.public == key.public);
        let can_sign = |it: &&KeySet| {
            it.origin == next.origin && it.keys.iter().filter(remains).count() >= it.quorum()
        };
        self.keys.as_ref().filter(can_sign).unwrap_or(next)
    }
}

/// Returns the checkpoint of the first `size` entries, if there are so many.
pub fn checkpoint_at(kv: &impl KvRead, size: u64) -> Option<Checkpoint> {
    (size <= custody_log::size(kv)).then(|| Checkpoint {
        origin: signatures::origin(kv).0,
        size,
        root: merkle::root(&Tree(kv), size),
    })
}

macro_rules! proof_queries {
    ($($query:ident => $response:ident,)+) => {
        /// A query for signatures, receipts, histories or tiles.
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the structs are documented")]
        pub enum ProofQuery { $($query($query),)+ }

        /// The response to a [`ProofQuery`].
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[allow(missing_docs, reason = "the structs are documented")]
        pub enum ProofResponse { $($response($response),)+ }

        $(impl LedgerQuery for $query {
            type Response = $response;

            fn into_query(self) -> Query {
                Query::Proof(ProofQuery::$query(self))
            }

            fn from_response(response: QueryResponse) -> Option<$response> {
                match response {
                    QueryResponse::Proof(ProofResponse::$response(it)) => Some(it),
                    _ => None,
                }
            }
        })+
    };
}

proof_queries! {
    GetSignedCheckpoint => SignedCheckpoint,
    GetReceipt => SignedReceipt,
    GetHistory => HistoryLines,
    GetEndorsements => Endorsements,
    ListTileItems => TileItems,
    DiscloseEntries => DisclosedEntries,
    GetDisposedItems => DisposedItems,
    GetRelease => FoundRelease,
    PreviewPackage => PackagePreview,
}

/// Requests the newest signed checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetSignedCheckpoint {
    /// The member first collects signatures unless the checkpoint has so many entries, or all.
    pub min_size: u64,
}

/// The newest signed checkpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedCheckpoint {
    /// `None` if the current keys have not signed yet.
    pub note: Option<String>,
    /// The list of all key sets.
    pub key_sets: String,
}

/// Requests the receipt of sealed or destroyed evidence. It needs a reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetReceipt {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
}

/// The proof of a seal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedReceipt {
    /// The entry of the seal.
    pub seal_index: LogIndex,
    /// `None` if no signed checkpoint has that entry and `read_back` yet.
    pub text: Option<String>,
    /// The gateways that have taken part in the upload; empty if they are unknown.
    pub writers: Vec<String>,
    /// The entry with which another gateway has confirmed the content.
    pub read_back: Option<LogIndex>,
}

/// A gateway has read chunks of evidence that others have received, and compared them with the seal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ConfirmReadBack {
    /// Evidence ID.
    pub evidence_id: EvidenceId,
    /// Name of the gateway. The ledger takes it from the certificate of a caller.
    pub gateway: String,
    /// Size of the checkpoint whose hash has chosen the chunks.
    pub log_size: u64,
    /// Their number, or 0 if one was wrong.
    pub chunks: u32,
}

/// Checks that a gateway may read evidence back, given [`SignedReceipt::writers`].
///
/// # Errors
/// It may have written shards of it.
pub fn check_reader(writers: &[String], gateway: &str) -> Result<(), Rejection> {
    let reason = match writers {
        [] => "it is unknown which gateways have taken part in the upload".to_owned(),
        _ if writers.iter().any(|it| it == gateway) => format!(
            "{gateway} has taken part in the upload; ask another one, or upload the file again"
        ),
        _ => return Ok(()),
    };
    Err(Rejection::new(RejectionCode::SameGateway, Rule::I8, "gateway", reason))
}

/// Requests a part of the history to which a copy commits. The reader must have made that copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetHistory {
    /// The entry of the copy.
    pub copy: LogIndex,
    /// Size of the checkpoint to which the proofs lead.
    pub size: u64,
    /// The first entry; 0 also returns the lines before it.
    pub from: LogIndex,
}

/// A part of the file of a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HistoryLines {
    /// Complete lines.
    pub text: String,
    /// `from` of the next part.
    pub next: Option<LogIndex>,
}

/// Requests what the package of a redacted copy has in place of a history. It is rejected if that copy
/// is not released. Needs protocol 2, and with `log_index` a reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetRelease {
    /// The redacted copy.
    pub evidence: EvidenceId,
    /// The entry in which the reader has copied it. Without it, the response has only the extension.
    pub log_index: Option<LogIndex>,
    /// Size of the checkpoint to which the proofs lead.
    pub log_size: u64,
}

impl GetRelease {
    /// Asks only whether an ID is that of a released copy, before a grant is used for it.
    #[must_use]
    pub fn check(evidence: EvidenceId) -> Self {
        Self { evidence, log_index: None, log_size: 0 }
    }
}

/// The response to [`GetRelease`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FoundRelease {
    /// `None` if the ID is not that of a redacted copy.
    pub release: Option<Release>,
}

/// The proof of a redacted copy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Release {
    /// For the name of the copy, without a dot.
    pub extension: String,
    /// The file `release.txt`.
    pub text: String,
    /// The file `masks.json`.
    pub masks: String,
}

/// Starts the purpose of a copy for the package of a case.
const CASE_PURPOSE: &str = "case inventory #";

/// Returns the purpose of a copy for the package of a case. The actor signs the purpose, so no
/// gateway can separate the copy from its inventory.
#[must_use]
pub fn case_purpose(inventory: LogIndex, purpose: Option<&str>) -> String {
    let rest = purpose.map(|it| format!(": {it}")).unwrap_or_default();
    format!("{CASE_PURPOSE}{inventory}{rest}")
}

pub(crate) fn parse_case_purpose(text: &str) -> Option<(LogIndex, Option<&str>)> {
    let text = text.strip_prefix(CASE_PURPOSE)?;
    let (index, rest) = text.split_once(": ").map_or((text, None), |it| (it.0, Some(it.1)));
    Some((LogIndex(custos_verify::text::number(index).ok()?), rest))
}

/// Requests up to 256 entries with their private parts and proofs. The reader must be an auditor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DiscloseEntries {
    /// The entries.
    pub indexes: Vec<LogIndex>,
    /// Size of the checkpoint to which the proofs lead.
    pub log_size: u64,
}

/// The first of the requested entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DisclosedEntries {
    /// One line for each, as in a history.
    pub text: String,
}

/// Requests the earliest time-stamp and the newest cosignatures that cover an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetEndorsements {
    /// The entry.
    pub entry: LogIndex,
    /// Size of the checkpoint to which the proofs lead.
    pub size: u64,
}

/// Up to two endorsements.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Endorsements {
    /// The one with a time-stamp is first.
    pub endorsements: Vec<EndorsementProof>,
}

/// An [`Endorsement`] with its consistency proof.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndorsementProof {
    /// The earlier checkpoint.
    pub signed_note: String,
    /// Its time-stamp.
    pub time_stamp: Option<Vec<u8>>,
    /// The proof.
    pub path: Vec<Hash>,
}

/// Requests up to 256 hashes or entries.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListTileItems {
    /// Hashes of subtrees with 256^level leaves, or entries if `None`.
    pub level: Option<u32>,
    /// Position of the first one.
    pub from: u64,
    /// The response has fewer at the end of the log, and if entries are large.
    pub count: u64,
}

/// Hashes or entries.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TileItems {
    /// Their number.
    pub count: u64,
    /// Their bytes as in a tile.
    pub data: Vec<u8>,
}

/// Requests the items of a disposition, before or after their destruction. Needs protocol 2.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct GetDisposedItems {
    /// Its ID.
    pub disposition: String,
}

/// The items of a disposition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DisposedItems {
    /// Those that the reader may know of.
    pub items: Vec<DisposedItem>,
    /// The number of the others.
    pub withheld: u64,
}

/// What identifies evidence on a certificate of destruction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DisposedItem {
    /// Its ID.
    pub evidence: EvidenceId,
    /// After the destruction, only for auditors and for those who have proposed or approved it.
    pub file_name: Option<String>,
    /// Its last case, if the reader may read that.
    pub case: Option<String>,
    /// Bytes.
    pub size: u64,
    /// The time of the entry of its seal.
    pub sealed_at: Timestamp,
    /// The end of its retention. It is unknown for some destroyed evidence, such as that of 0.1.0.
    pub retained_until: Option<Timestamp>,
    /// Present if this or another disposition has destroyed it.
    pub destruction: Option<DestructionRecord>,
}
