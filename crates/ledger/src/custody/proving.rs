//! Answers the queries of [`proofs`](crate::proofs).

use std::fmt::Write;

use custos_core::{LogIndex, Rejection, RejectionCode, Role, Rule};
use custos_verify::{
    entry::{Content, Entry},
    merkle::{self, Nodes},
    package::HISTORY_HEADER,
    receipt,
    tiles::TILE_WIDTH,
    time_stamp::{NotVerified, TimeStamp},
};
use sha2::{Digest, Sha256};

use super::{disclosure::Disclosure, disposed, history, package_preview, release};
use crate::{
    KvRead, Subject,
    access::reading::Reader,
    apply::{
        checks::{check_count, reject},
        context::sealed,
        no_such_evidence,
    },
    custody,
    evidence::{duplicates, read_back},
    proofs::{
        DiscloseEntries, DisclosedEntries, Endorsement, EndorsementProof, Endorsements,
        GetEndorsements, GetHistory, GetReceipt, HistoryLines, ListTileItems, ProofQuery,
        ProofResponse, SignedCheckpoint, SignedReceipt, TileItems,
    },
    query::PAGE_BYTES_MAX,
    stored::{
        access::signatures::{self, Newest},
        custody::custody_log::{self, Tree},
        evidence::{self, EvidenceLifecycle},
    },
};

pub(crate) fn respond(
    kv: &impl KvRead,
    query: &ProofQuery,
    reader: Option<&Reader<'_>>,
) -> Result<ProofResponse, Rejection> {
    let required = Rejection::new(RejectionCode::FieldRequired, Rule::R26, "reader", "is required");
    Ok(match query {
        ProofQuery::GetSignedCheckpoint(_) => ProofResponse::SignedCheckpoint(SignedCheckpoint {
            note: Newest::Signed.load(kv).map(|(_, note)| note),
            key_sets: signatures::key_sets(kv),
        }),
        ProofQuery::GetReceipt(it) => {
            ProofResponse::SignedReceipt(signed_receipt(kv, it, reader.ok_or(required)?)?)
        }
        ProofQuery::GetHistory(it) => {
            ProofResponse::HistoryLines(history_lines(kv, it, reader.ok_or(required)?)?)
        }
        ProofQuery::GetEndorsements(it) => ProofResponse::Endorsements(endorsements(kv, it)?),
        ProofQuery::DiscloseEntries(it) => {
            ProofResponse::DisclosedEntries(disclose(kv, it, reader.ok_or(required)?)?)
        }
        ProofQuery::GetDisposedItems(it) => {
            ProofResponse::DisposedItems(disposed::items(kv, it, reader.ok_or(required)?)?)
        }
        ProofQuery::GetRelease(it) => {
            ProofResponse::FoundRelease(release::find(kv, it, reader.ok_or(required))?)
        }
        ProofQuery::PreviewPackage(it) => ProofResponse::PackagePreview(package_preview::respond(
            kv,
            it,
            reader.ok_or(required)?,
        )?),
        ProofQuery::ListTileItems(it) => ProofResponse::TileItems(tile_items(kv, it)),
    })
}

fn signed_receipt(
    kv: &impl KvRead,
    &GetReceipt { evidence_id }: &GetReceipt,
    reader: &Reader<'_>,
) -> Result<SignedReceipt, Rejection> {
    let (seal_index, blake3, sha256) = match evidence::load(kv, evidence_id) {
        Some(EvidenceLifecycle::Sealed(it)) => {
            duplicates::check_receipt_reader(kv, reader, &it)?;
            (it.seal_index, it.parts.blake3, it.parts.sha256)
        }
        Some(EvidenceLifecycle::Destroyed(it)) => {
            reader.check_evidence_id(kv, evidence_id)?;
            (it.seal_index, it.blake3, it.sha256)
        }
        _ => return Err(no_such_evidence(evidence_id)),
    };
    let content = content(kv, seal_index, blake3, sha256)?;
    let found = read_back::Findings::of(kv, evidence_id);
    if let Some(index) = found.failed {
        let reason = format!("was not read back as it was sealed (entry {index}); upload it again");
        return reject(RejectionCode::HashMismatch, Rule::R6, "evidence", reason);
    }
    let read_back = found.confirmed;
    let signed =
        Newest::Signed.load(kv).filter(|(size, _)| read_back.unwrap_or(seal_index).0 < *size);
    let text = signed.map(|(size, note)| {
        let entries = [seal_index].into_iter().chain(read_back);
        let entries: String = entries.map(|it| line(kv, it, size, None)).collect();
        format!("{}{content}{entries}{note}{}", receipt::HEADER, signatures::key_sets(kv))
    });
    Ok(SignedReceipt { seal_index, text, writers: found.writers(), read_back })
}

pub(super) fn content(
    kv: &impl KvRead,
    seal: LogIndex,
    blake3: custos_core::Blake3Hash,
    sha256: custos_core::Sha256Hash,
) -> Result<Content, Rejection> {
    match custody::private_at(kv, seal) {
        Some(private) => Ok(private.content(blake3, sha256)),
        None => reject(RejectionCode::NotFound, Rule::R26, "evidence", "has lost its salt"),
    }
}

pub(super) fn line(
    kv: &impl KvRead,
    index: LogIndex,
    size: u64,
    private: Option<Vec<u8>>,
) -> String {
    let leaf = custody_log::leaf(kv, index).expect("the log has no gaps");
    Entry::format(&leaf, private.as_deref(), &merkle::prove_inclusion(&Tree(kv), index.0, size))
}

pub(super) fn check_size(kv: &impl KvRead, entry: LogIndex, size: u64) -> Result<(), Rejection> {
    let current = custody_log::size(kv);
    if entry.0 < size && size <= current {
        return Ok(());
    }
    let reason = format!("is {size}; must be more than {entry} and at most {current}");
    reject(RejectionCode::OutOfRange, Rule::R26, "log_size", reason)
}

fn history_lines(
    kv: &impl KvRead,
    &GetHistory { copy, size, from }: &GetHistory,
    reader: &Reader<'_>,
) -> Result<HistoryLines, Rejection> {
    check_size(kv, copy, size)?;
    let rejected = |code, reason: &str| reject(code, Rule::R26, "log_index", reason);
    let is_own =
        custody::entry_at(kv, copy).is_some_and(|it| it.actor.as_ref() == Some(&reader.name));
    if !is_own {
        return rejected(RejectionCode::NotOwner, "is an entry of another actor");
    }
    let leaf = custody::leaf_at(kv, copy);
    let (Some(id), Subject::History(committed)) = (leaf.evidence_id, leaf.subject) else {
        let reason = "is not a copy, or the history has more than 100,000 entries";
        return rejected(RejectionCode::InvalidValue, reason);
    };
    let record = sealed(kv, id)?;
    let Some(indexes) = history::committed(kv, &record, copy, &committed) else {
        let reason = "is too old: the units have changed since; make a new copy";
        return rejected(RejectionCode::InvalidState, reason);
    };

    let disclosure = Disclosure::of_copy(kv, copy);
    let mut text = String::new();
    if from == LogIndex(0) {
        let content = content(kv, record.seal_index, record.parts.blake3, record.parts.sha256)?;
        write!(text, "{HISTORY_HEADER}{content}").expect("a string grows");
    }
    for &index in indexes.range(from..).chain([&copy]) {
        if text.len() >= PAGE_BYTES_MAX {
            return Ok(HistoryLines { text, next: Some(index) });
        }
        let mut entry = custody::entry_at(kv, index).expect("the log has no gaps");
        // Who may have a copy may know what it is, even with a grant from another unit.
        if index != record.seal_index {
            reader.redact(kv, &mut entry);
        }
        let is_allowed = disclosure.as_ref().is_none_or(|it| it.allows(kv, &entry));
        let private =
            entry.actor.filter(|_| is_allowed).and_then(|_| custody::private_at(kv, index));
        text += &line(kv, index, size, private.map(|it| it.disclosed()));
    }
    Ok(HistoryLines { text, next: None })
}

/// Only for auditors, because these entries still describe evidence after its destruction.
fn disclose(
    kv: &impl KvRead,
    DiscloseEntries { indexes, log_size }: &DiscloseEntries,
    reader: &Reader<'_>,
) -> Result<DisclosedEntries, Rejection> {
    const ENTRIES_MAX: usize = 256;
    if !matches!(reader.actor().role, Role::Auditor | Role::Developer) {
        let reason = format!("{} is not an auditor", reader.name);
        return reject(RejectionCode::PermissionDenied, Rule::R23, "actor", reason);
    }
    check_count("indexes", indexes.len(), ENTRIES_MAX)?;
    let mut text = String::new();
    for &index in indexes {
        check_size(kv, index, *log_size)?;
        if text.len() >= PAGE_BYTES_MAX {
            break;
        }
        let mut entry = custody::entry_at(kv, index).expect("the log has no gaps");
        reader.redact(kv, &mut entry);
        let private = entry.actor.and_then(|_| custody::private_at(kv, index));
        text += &line(kv, index, *log_size, private.map(|it| it.disclosed()));
    }
    Ok(DisclosedEntries { text })
}

fn endorsements(
    kv: &impl KvRead,
    &GetEndorsements { entry, size }: &GetEndorsements,
) -> Result<Endorsements, Rejection> {
    check_size(kv, entry, size)?;
    let cosigned =
        Newest::Cosigned.load(kv).map(|(_, note)| Endorsement { note, time_stamp: None });
    let prove = |Endorsement { note, time_stamp }| {
        let old =
            Some(signatures::size_of(&note)).filter(|old| (entry.0 + 1..=size).contains(old))?;
        let path = merkle::prove_consistency(&Tree(kv), old, size);
        Some(EndorsementProof { signed_note: note, time_stamp, path })
    };
    let found = time_stamp_for(kv, entry.0).into_iter().chain(cosigned);
    Ok(Endorsements { endorsements: found.filter_map(prove).collect() })
}

/// Returns the first time-stamp after an entry that is not damaged, or else the first. The ledger
/// can hold damaged ones, because `apply` does not verify their signatures.
fn time_stamp_for(kv: &impl KvRead, entry: u64) -> Option<Endorsement> {
    const TRIED_MAX: usize = 300;
    let is_damaged = |Endorsement { note, time_stamp }: &Endorsement| {
        let response = time_stamp.as_deref().unwrap_or_default();
        let parsed = TimeStamp::parse(response, &Sha256::digest(note).into());
        parsed.is_ok_and(|it| matches!(it.examine(None), Err(NotVerified::Invalid(_))))
    };
    let first = signatures::time_stamp_after(kv, entry);
    let next = |it: &Endorsement| signatures::time_stamp_after(kv, signatures::size_of(&it.note));
    std::iter::successors(first.clone(), next).take(TRIED_MAX).find(|it| !is_damaged(it)).or(first)
}

fn tile_items(
    kv: &impl KvRead,
    &ListTileItems { level, from, count }: &ListTileItems,
) -> TileItems {
    let height = level.unwrap_or(0).saturating_mul(8);
    let existing = custody_log::size(kv).checked_shr(height).unwrap_or(0);
    let count = count.min(TILE_WIDTH).min(existing.saturating_sub(from));
    let mut items = TileItems { count: 0, data: Vec::new() };
    if level.is_some() {
        let hashes = (from..from + count).flat_map(|index| Tree(kv).node(height as u8, index));
        return TileItems { count, data: hashes.collect() };
    }
    for leaf in custody_log::leaves(kv, LogIndex(from), count as usize) {
        // No command makes a longer leaf.
        let Ok(len) = u16::try_from(leaf.len()) else { break };
        items.data.extend(len.to_be_bytes());
        items.data.extend(leaf);
        items.count += 1;
        if items.data.len() >= PAGE_BYTES_MAX {
            break;
        }
    }
    items
}
