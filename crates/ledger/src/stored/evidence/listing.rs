//! Indexes of sealed evidence. The values are empty.
//!
//! - `0x20 ‖ evidence ID`: all sealed evidence.
//! - `0x21 ‖ length of case (u16) ‖ case ‖ evidence ID`: the evidence of one case.
//! - `0x22 ‖ length of recording (u16) ‖ recording ‖ evidence ID`: the segments of one recording.
//! - `0x23 ‖ length of case (u16) ‖ case ‖ evidence ID`: evidence that was reassigned from a case.
//! - `0x24 ‖ length of case (u16) ‖ case ‖ evidence ID`: destroyed evidence that has been in a case.

use custos_core::EvidenceId;

use crate::{
    Kv, KvRead,
    stored::{prefix, scan_after},
};

/// One of the indexes.
#[derive(Clone, Copy)]
pub(crate) enum Listing<'a> {
    All,
    Case(&'a str),
    Recording(&'a str),
    FormerCase(&'a str),
    Destroyed(&'a str),
}

impl Listing<'_> {
    fn prefix(self) -> Vec<u8> {
        let (first, name) = match self {
            Self::All => return vec![prefix::LIST_BY_ID],
            Self::Case(name) => (prefix::LIST_BY_CASE, name),
            Self::Recording(name) => (prefix::LIST_BY_RECORDING, name),
            Self::FormerCase(name) => (prefix::LIST_BY_FORMER_CASE, name),
            Self::Destroyed(name) => (prefix::LIST_DESTROYED_BY_CASE, name),
        };
        // No stored name is longer than a u16 can say, so a longer one finds nothing.
        let len = u16::try_from(name.len()).unwrap_or(u16::MAX);
        [&[first][..], &len.to_be_bytes(), name.as_bytes()].concat()
    }

    fn key(self, id: EvidenceId) -> Vec<u8> {
        [&self.prefix()[..], id.as_bytes()].concat()
    }
}

pub(crate) fn add(kv: &mut impl Kv, listing: Listing<'_>, id: EvidenceId) {
    kv.put(&listing.key(id), Vec::new());
}

pub(crate) fn remove(kv: &mut impl Kv, listing: Listing<'_>, id: EvidenceId) {
    kv.delete(&listing.key(id));
}

/// Returns the recordings that have segments and are alike `text`.
pub(crate) fn recording_spellings(kv: &impl KvRead, text: &str) -> Vec<String> {
    crate::stored::records::spellings::find_with_length(kv, &[prefix::LIST_BY_RECORDING], text)
}

/// Returns up to `limit` IDs after `after`, in order.
pub(crate) fn page(
    kv: &impl KvRead,
    listing: Listing<'_>,
    after: Option<EvidenceId>,
    limit: usize,
) -> Vec<EvidenceId> {
    let prefix = listing.prefix();
    let found = scan_after(kv, &prefix, after.map(|id| listing.key(id)), limit);
    let id = |(key, _): (Vec<u8>, Vec<u8>)| {
        EvidenceId::from_slice(&key[prefix.len()..]).expect("the key ends with an ID")
    };
    found.into_iter().map(id).collect()
}
