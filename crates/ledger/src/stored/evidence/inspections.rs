//! `0x18 ‖ partition ‖ evidence ID` → `Inspections`: what was read from the content, oldest first.

use custos_core::EvidenceId;
use custos_wire::proto_message;

use crate::{
    Kv, KvRead,
    inspections::Inspections,
    proto,
    stored::{load_message, partitioned_key, prefix, save_message},
};

proto_message!(Inspections => proto::Inspections { items });

pub(crate) fn load(kv: &impl KvRead, id: EvidenceId) -> Option<Inspections> {
    load_message::<proto::Inspections, _>(kv, &key(id))
}

pub(crate) fn save(kv: &mut impl Kv, id: EvidenceId, inspections: &Inspections) {
    save_message::<proto::Inspections>(kv, &key(id), inspections);
}

pub(crate) fn delete(kv: &mut impl Kv, id: EvidenceId) {
    if kv.get(&key(id)).is_some() {
        kv.delete(&key(id));
    }
}

fn key(id: EvidenceId) -> Vec<u8> {
    partitioned_key(prefix::INSPECTIONS, id.as_bytes())
}
