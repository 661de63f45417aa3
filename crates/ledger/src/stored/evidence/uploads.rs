//! Upload keys, and the number of open uploads of each actor.
//!
//! - `0x11 ‖ partition ‖ upload key` → `UploadName`: the evidence item of the upload key. It is
//!   never deleted, so that a key cannot be reused.
//! - `0x12 ‖ role ‖ 0x00 ‖ name of the actor` → `OpenUploads` (invariant I10); absent for 0.

use custos_core::{Actor, EvidenceId, UploadKey};
use custos_wire::ProtoField;
use prost::Message;
use sha2::{Digest, Sha256};

use crate::{
    Kv, KvRead, proto,
    stored::{partitioned_key, prefix},
};

pub(crate) fn evidence_of(kv: &impl KvRead, upload_key: UploadKey) -> Option<EvidenceId> {
    let bytes = kv.get(&partitioned_key(prefix::UPLOAD_NAME, upload_key.as_bytes()))?;
    let stored = proto::UploadName::decode(&bytes[..]).expect("an upload name is stored");
    Some(EvidenceId::from_proto(stored.evidence_id).expect("an upload name has an evidence ID"))
}

pub(crate) fn save(kv: &mut impl Kv, upload_key: UploadKey, id: EvidenceId) {
    let stored = proto::UploadName { evidence_id: id.to_proto() };
    let key = partitioned_key(prefix::UPLOAD_NAME, upload_key.as_bytes());
    kv.put(&key, stored.encode_to_vec());
}

/// Returns the upload key under which the file key of an actor is stored.
pub(crate) fn of_file_key(actor: &Actor, file_key: UploadKey) -> UploadKey {
    UploadKey(
        Sha256::new_with_prefix(file_key.0).chain_update(actor_bytes(actor)).finalize().into(),
    )
}

pub(crate) fn open_count(kv: &impl KvRead, actor: &Actor) -> u64 {
    let Some(bytes) = kv.get(&open_key(actor)) else { return 0 };
    proto::OpenUploads::decode(&bytes[..]).expect("a number of uploads is stored").count
}

pub(crate) fn add_open(kv: &mut impl Kv, actor: &Actor) {
    let count = open_count(kv, actor) + 1;
    kv.put(&open_key(actor), proto::OpenUploads { count }.encode_to_vec());
}

pub(crate) fn remove_open(kv: &mut impl Kv, actor: &Actor) {
    match open_count(kv, actor).saturating_sub(1) {
        0 => kv.delete(&open_key(actor)),
        count => kv.put(&open_key(actor), proto::OpenUploads { count }.encode_to_vec()),
    }
}

fn open_key(actor: &Actor) -> Vec<u8> {
    [&[prefix::OPEN_UPLOADS][..], &actor_bytes(actor)].concat()
}

pub(in crate::stored) fn actor_bytes(actor: &Actor) -> Vec<u8> {
    [actor.role.name().as_bytes(), &[0], actor.name.as_bytes()].concat()
}
