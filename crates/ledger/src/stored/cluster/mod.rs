//! What is set once for a cluster, or only advances.
//!
//! - `0x01` → `Cluster`: origin line of the custody log.
//! - `0x06` → ID of the key-encryption key (8 bytes); absent before the first gateway starts.
//! - `0x0e` → the mode (u64): absent for development, 1 for setup, 2 for production.
//! - `0x57` → the version of the protocols between servers (u64); absent for 1.
//! - `0x82 ‖ SHA-256 of header and payload` → nothing: a signature that was used.
//! - `0x83 ‖ holder` → time of the last revocation of one of its keys (u64).

pub(crate) mod cluster_map;
pub(crate) mod damage;
pub(crate) mod group_items;
pub(crate) mod ledger_member;
pub(crate) mod maintenance;

use custos_core::{Timestamp, records::ClusterMode};
use prost::Message;

use super::{load_number, prefix, save_number};
use crate::{
    Kv, KvRead,
    convert::{parse, version},
    proto,
};

const KEY: [u8; 1] = [prefix::CLUSTER];
const KEY_ID_KEY: [u8; 1] = [prefix::KEY_ID];

/// Layout of the ledger's keys and values.
const FORMAT: u32 = 1;

/// Returns the origin, or `None` before the cluster is initialized.
pub(crate) fn origin(kv: &impl KvRead) -> Option<String> {
    let stored = parse::<proto::Cluster>("Cluster", &kv.get(&KEY)?).and_then(|stored| {
        version("Cluster", stored.format, FORMAT)?;
        Ok(stored.origin)
    });
    Some(stored.unwrap_or_else(|error| panic!("stored state does not decode: {error}")))
}

pub(crate) fn save_origin(kv: &mut impl Kv, origin: &str) {
    let stored = proto::Cluster { format: FORMAT, origin: origin.to_owned() };
    kv.put(&KEY, stored.encode_to_vec());
}

pub(crate) fn key_id(kv: &impl KvRead) -> Option<[u8; 8]> {
    kv.get(&KEY_ID_KEY).map(|bytes| bytes.try_into().expect("a key ID is stored as 8 bytes"))
}

pub(crate) fn save_key_id(kv: &mut impl Kv, key_id: [u8; 8]) {
    kv.put(&KEY_ID_KEY, key_id.to_vec());
}

pub(crate) fn protocol(kv: &impl KvRead) -> u32 {
    u32::try_from(load_number(kv, &[prefix::PROTOCOL])).unwrap_or(u32::MAX).max(1)
}

pub(crate) fn save_protocol(kv: &mut impl Kv, version: u32) {
    save_number(kv, &[prefix::PROTOCOL], version.into());
}

pub(crate) fn mode(kv: &impl KvRead) -> ClusterMode {
    match load_number(kv, &[prefix::MODE]) {
        0 => ClusterMode::Development,
        1 => ClusterMode::Setup,
        _ => ClusterMode::Production,
    }
}

pub(crate) fn begin_setup(kv: &mut impl Kv) {
    save_number(kv, &[prefix::MODE], 1);
}

pub(crate) fn end_setup(kv: &mut impl Kv) {
    save_number(kv, &[prefix::MODE], 2);
}

/// Returns whether the signature is used for the first time.
pub(crate) fn use_signature(kv: &mut impl Kv, id: &[u8; 32]) -> bool {
    let key = [&[prefix::USED_SIGNATURE][..], id].concat();
    let is_new = kv.get(&key).is_none();
    if is_new {
        kv.put(&key, Vec::new());
    }
    is_new
}

pub(crate) fn last_revocation(kv: &impl KvRead, holder: &str) -> Option<Timestamp> {
    let millis = load_number(kv, &revocation_key(holder)).cast_signed();
    (millis != 0).then(|| Timestamp::from_millis(millis))
}

pub(crate) fn save_last_revocation(kv: &mut impl Kv, holder: &str, time: Timestamp) {
    save_number(kv, &revocation_key(holder), time.as_millis().cast_unsigned());
}

fn revocation_key(holder: &str) -> Vec<u8> {
    [&[prefix::LAST_REVOCATION], holder.as_bytes()].concat()
}
