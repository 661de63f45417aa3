//! What is known about evidence besides its record and its metadata.
//!
//! - `0x19 ‖ partition ‖ evidence ID` → `DetailsHistory`. Absent if there never were details.
//! - `0x1a ‖ partition ‖ evidence ID` → nothing: a finding about its continuity was closed.

use custos_core::{EvidenceId, details::DescriptorDetails};
use custos_wire::proto_message;

use crate::{
    Kv, KvRead, proto,
    stored::{load_message, partitioned_key, prefix, save_message},
};

struct History {
    items: Vec<DescriptorDetails>,
}

proto_message!(History => proto::DetailsHistory { items });

/// Returns the sealed details, and those after each correction.
pub(crate) fn history(kv: &impl KvRead, id: EvidenceId) -> Vec<DescriptorDetails> {
    let key = partitioned_key(prefix::DETAILS, id.as_bytes());
    load_message::<proto::DetailsHistory, History>(kv, &key)
        .map_or_else(|| vec![DescriptorDetails::default()], |it| it.items)
}

/// Returns the current details.
pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> DescriptorDetails {
    history(kv, id).pop().unwrap_or_default()
}

pub(crate) fn save(kv: &mut impl Kv, id: EvidenceId, items: Vec<DescriptorDetails>) {
    let key = partitioned_key(prefix::DETAILS, id.as_bytes());
    save_message::<proto::DetailsHistory>(kv, &key, &History { items });
}

pub(crate) fn is_gap_explained(kv: &impl KvRead, id: EvidenceId) -> bool {
    kv.get(&partitioned_key(prefix::GAP_EXPLAINED, id.as_bytes())).is_some()
}

pub(crate) fn set_gap_explained(kv: &mut impl Kv, id: EvidenceId) {
    kv.put(&partitioned_key(prefix::GAP_EXPLAINED, id.as_bytes()), Vec::new());
}

pub(crate) fn delete(kv: &mut impl Kv, id: EvidenceId) {
    for key in [prefix::DETAILS, prefix::GAP_EXPLAINED].map(|it| partitioned_key(it, id.as_bytes()))
    {
        if kv.get(&key).is_some() {
            kv.delete(&key);
        }
    }
}
