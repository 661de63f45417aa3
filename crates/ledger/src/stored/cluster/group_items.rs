//! The items of each placement group, so that repair reads only what it affects.
//!
//! - `0x62 ‖ placement group (u32) ‖ evidence ID` → empty: open uploads and sealed evidence.
//! - `0x63 ‖ placement group (u32) ‖ evidence ID` → empty for an open upload, `IncompleteChunks`
//!   for evidence with incomplete slots.
//! - `0x64 ‖ placement group (u32) ‖ slots (u32) ‖ missing (u64)` → `IncompleteChunks`: their sum.
//! - `0x65 ‖ placement group (u32)` → `GroupUsage`; absent without chunks.

use custos_core::{
    EvidenceId, EvidenceRecord, PlacementGroupId,
    limits::PAGE_ITEMS_MAX,
    repair::{GroupUsage, IncompleteChunks, SlotSet},
};

use crate::{
    Kv, KvRead, ListGroupItems, proto,
    stored::{decode_stored, load_all, load_message, prefix, save_message, scan_after},
};

/// Most sums in a response. The others follow when repair has completed these.
const TOTALS_MAX: usize = 65_536;

pub(crate) fn add_upload(kv: &mut impl Kv, group: PlacementGroupId, id: EvidenceId) {
    kv.put(&key(prefix::GROUP_ITEM, group, id.as_bytes()), Vec::new());
    kv.put(&key(prefix::INCOMPLETE_ITEM, group, id.as_bytes()), Vec::new());
}

pub(crate) fn remove_upload(kv: &mut impl Kv, group: PlacementGroupId, id: EvidenceId) {
    kv.delete(&key(prefix::GROUP_ITEM, group, id.as_bytes()));
    kv.delete(&key(prefix::INCOMPLETE_ITEM, group, id.as_bytes()));
}

/// Turns an open upload into complete evidence.
pub(crate) fn add_sealed(kv: &mut impl Kv, record: &EvidenceRecord) {
    kv.delete(&item_key(prefix::INCOMPLETE_ITEM, record));
    update_usage(kv, record, u64::saturating_add);
}

pub(crate) fn remove_sealed(kv: &mut impl Kv, record: &EvidenceRecord) {
    set_incomplete(kv, record, SlotSet::default(), 0);
    kv.delete(&item_key(prefix::GROUP_ITEM, record));
    update_usage(kv, record, u64::saturating_sub);
}

/// Returns the incomplete slots of evidence. Usually there are none.
pub(crate) fn incomplete(kv: &impl KvRead, record: &EvidenceRecord) -> IncompleteChunks {
    let key = item_key(prefix::INCOMPLETE_ITEM, record);
    load_message::<proto::IncompleteChunks, _>(kv, &key).unwrap_or(IncompleteChunks {
        placement_group: record.placement_group,
        slots: SlotSet::default(),
        missing: 0,
        chunks: record.manifest_root().chunks.into(),
    })
}

pub(crate) fn set_incomplete(
    kv: &mut impl Kv,
    record: &EvidenceRecord,
    slots: SlotSet,
    missing: usize,
) {
    let key = item_key(prefix::INCOMPLETE_ITEM, record);
    let before = incomplete(kv, record);
    if !before.slots.is_empty() {
        kv.delete(&key);
        update_total(kv, before, u64::saturating_sub);
    }
    if !slots.is_empty() && before.chunks > 0 {
        let after = IncompleteChunks { slots, missing, ..before };
        save_message::<proto::IncompleteChunks>(kv, &key, &after);
        update_total(kv, after, u64::saturating_add);
    }
}

pub(crate) fn page(kv: &impl KvRead, page: &ListGroupItems) -> Vec<EvidenceId> {
    if page.limit == 0 {
        return Vec::new();
    }
    let first = if page.incomplete_only { prefix::INCOMPLETE_ITEM } else { prefix::GROUP_ITEM };
    let prefix = key(first, page.placement_group, &[]);
    let after = page.after.map(|id| key(first, page.placement_group, id.as_bytes()));
    let found = scan_after(kv, &prefix, after, page.limit.min(PAGE_ITEMS_MAX));
    let id = |key: &[u8]| EvidenceId::from_slice(&key[prefix.len()..]).expect("ends with an ID");
    found.iter().map(|(key, _)| id(key)).collect()
}

pub(crate) fn usage(kv: &impl KvRead) -> Vec<GroupUsage> {
    load_all::<proto::GroupUsage, _>(kv, prefix::GROUP_USAGE)
}

pub(crate) fn incomplete_totals(kv: &impl KvRead) -> Vec<IncompleteChunks> {
    let found = scan_after(kv, &[prefix::INCOMPLETE_TOTAL], None, TOTALS_MAX);
    found.iter().map(|(_, bytes)| decode_stored::<proto::IncompleteChunks, _>(bytes)).collect()
}

fn update_usage(kv: &mut impl Kv, record: &EvidenceRecord, apply: fn(u64, u64) -> u64) {
    let placement_group = record.placement_group;
    let key = key(prefix::GROUP_USAGE, placement_group, &[]);
    let mut usage = load_message::<proto::GroupUsage, _>(kv, &key).unwrap_or(GroupUsage {
        placement_group,
        chunks: 0,
        slot_bytes: 0,
    });
    usage.chunks = apply(usage.chunks, record.manifest_root().chunks.into());
    usage.slot_bytes =
        apply(usage.slot_bytes, record.parts.size.div_ceil(record.profile.data() as u64));
    match usage.chunks {
        0 => kv.delete(&key),
        _ => save_message::<proto::GroupUsage>(kv, &key, &usage),
    }
}

fn update_total(kv: &mut impl Kv, item: IncompleteChunks, apply: fn(u64, u64) -> u64) {
    let class = [&item.slots.0.to_be_bytes()[..], &(item.missing as u64).to_be_bytes()].concat();
    let key = key(prefix::INCOMPLETE_TOTAL, item.placement_group, &class);
    let total = load_message::<proto::IncompleteChunks, IncompleteChunks>(kv, &key);
    match apply(total.map_or(0, |total| total.chunks), item.chunks) {
        0 => kv.delete(&key),
        chunks => {
            save_message::<proto::IncompleteChunks>(kv, &key, &IncompleteChunks { chunks, ..item })
        }
    }
}

fn item_key(prefix: u8, record: &EvidenceRecord) -> Vec<u8> {
    key(prefix, record.placement_group, record.evidence_id.as_bytes())
}

fn key(prefix: u8, group: PlacementGroupId, rest: &[u8]) -> Vec<u8> {
    [&[prefix][..], &group.0.to_be_bytes(), rest].concat()
}
