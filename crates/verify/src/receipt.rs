//! The proof that the ledger has sealed certain content.

use std::io::Read;

use crate::{
    Invalid, Result, bag, ensure,
    entry::{Content, Entry, action},
    key_set::{self, KeySet, Trust},
    report::{Item, Report},
    text, within,
};

/// The first line of a receipt.
pub const HEADER: &str = "custos receipt v1\n";
/// Largest receipt: 4 MiB.
pub const RECEIPT_BYTES_MAX: usize = 4 << 20;

/// Verifies a receipt with the content of a key file. The report has one item.
///
/// # Errors
/// The first fault.
pub fn verify(receipt: &[u8], keys: &KeySet) -> Result<Report> {
    ensure(receipt.len() <= RECEIPT_BYTES_MAX, "is larger than 4 MiB, so it is not a receipt")?;
    let body = receipt.strip_prefix(HEADER.as_bytes()).ok_or(Invalid::new("is not a receipt"))?;
    let [content, entry, rest] = text::utf8(body)?.splitn(3, '\n').collect::<Vec<_>>()[..] else {
        return Err(Invalid::new("is incomplete"));
    };
    let second = rest.split_once('\n').filter(|(line, _)| line.starts_with("entry "));
    let (checkpoint, key_sets) = key_set::split_at_first(second.map_or(rest, |(_, rest)| rest));
    let trust = Trust::new(keys.clone()).follow(key_sets)?;
    let (checkpoint, signatures) = within("checkpoint", || trust.accept(checkpoint))?;
    let seal = Entry::verify(entry, &checkpoint)?;
    let (id, mut item) = (seal.leaf.evidence_id, sealed_item(seal, Content::parse(content)?)?);
    if let Some((line, _)) = second {
        let Entry { leaf, .. } = Entry::verify(line, &checkpoint)?;
        ensure(
            (leaf.action, leaf.evidence_id) == (action::READ_BACK, id)
                && leaf.index > item.seal_index,
            format_args!("entry {} is not a read-back of this evidence", leaf.index),
        )?;
        item.read_back_chunks = leaf.read_back_chunks;
    }
    Ok(Report { checkpoint, signatures, trust, package: None, items: vec![item] })
}

/// Checks that an entry seals this content.
pub(crate) fn sealed_item(Entry { leaf, private }: Entry, content: Content) -> Result<Item> {
    let (action::SEALED, Some(id), Some(sealed)) = (leaf.action, leaf.evidence_id, leaf.sealed)
    else {
        return Err(Invalid(format!("entry {} does not seal evidence", leaf.index)));
    };
    ensure(content.commitment() == sealed.content_commitment, "has other hashes than were sealed")?;
    Ok(Item {
        evidence_id: text::format_id(&id),
        size: sealed.size,
        content,
        seal_index: leaf.index,
        sealed_at_ms: leaf.time_ms,
        durable_shards: sealed.durable_shards,
        needed_shards: sealed.needed_shards,
        read_back_chunks: 0,
        private,
        clip: None,
        history: None,
        time_stamp: None,
        witnesses: Vec::new(),
    })
}

/// Checks that a file is the content of an item.
///
/// # Errors
/// It cannot be read, or has other bytes.
pub fn check_content(item: &Item, file: impl Read) -> Result<()> {
    check_hashes(item, &bag::hash_file(file, |_| {})?)
}

pub(crate) fn check_hashes(item: &Item, found: &bag::Hashes) -> Result<()> {
    let bag::Hashes { size, blake3, sha256 } = *found;
    ensure(size == item.size, format_args!("has {size} bytes, but {} were sealed", item.size))?;
    ensure(
        (blake3, sha256) == (item.content.blake3, item.content.sha256),
        "differs from the content that was sealed",
    )
}
