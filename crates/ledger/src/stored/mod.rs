//! The state of the ledger: a folder for each topic, and in it one file for each kind of record,
//! with its keys and values.
//!
//! A key starts with one byte that identifies the kind and the layout of the record. Numbers are
//! big-endian, so that keys sort like the numbers. Keys of an evidence item or upload continue with
//! its partition, so that the ledger can be split later without a migration (ADR 11).
//! `docs/formats/ledger.md` lists all keys. A changed layout takes a new first byte.
//!
//! Only this crate writes these values, and the store verifies their checksums. Reading a value
//! that does not decode therefore panics, which stops the replica before it applies anything wrong.

pub(crate) mod access;
pub(crate) mod apply;
pub(crate) mod cluster;
pub(crate) mod custody;
pub(crate) mod derived;
pub(crate) mod evidence;
pub(crate) mod filing;
pub(crate) mod records;
pub(crate) mod redactions;
pub(crate) mod retention;
pub(crate) mod successor;

use std::any::type_name;

use custos_wire::ProtoField;
use prost::Message;
use sha2::{Digest, Sha256};

use crate::{Kv, KvRead, convert::decode};

/// First bytes of keys. A number is never reused.
mod prefix {
    pub(super) const CLUSTER: u8 = 0x01;
    pub(super) const CLOCK: u8 = 0x02;
    pub(super) const LOG_SIZE: u8 = 0x03;
    pub(super) const MAP_EPOCH: u8 = 0x04;
    pub(super) const DAMAGE_COUNT: u8 = 0x05;
    pub(super) const KEY_ID: u8 = 0x06;
    pub(super) const LEDGER_MEMBER_LAST_ID: u8 = 0x07;
    pub(super) const REPAIR_STATE: u8 = 0x08;
    pub(super) const RESTORED_LOG: u8 = 0x09;
    pub(super) const SIGNED_CHECKPOINT: u8 = 0x0a;
    pub(super) const LAST_KEY_SET: u8 = 0x0b;
    pub(super) const COSIGNED_CHECKPOINT: u8 = 0x0c;
    pub(super) const LAST_TIME_STAMP: u8 = 0x0d;
    pub(super) const MODE: u8 = 0x0e;
    pub(super) const KEKS: u8 = 0x0f;
    pub(super) const EVIDENCE: u8 = 0x10;
    pub(super) const UPLOAD_NAME: u8 = 0x11;
    pub(super) const OPEN_UPLOADS: u8 = 0x12;
    pub(super) const DATA_KEY: u8 = 0x13;
    pub(super) const QUOTA_DAY: u8 = 0x14;
    pub(super) const INSPECTIONS: u8 = 0x18;
    pub(super) const DETAILS: u8 = 0x19;
    pub(super) const GAP_EXPLAINED: u8 = 0x1a;
    pub(super) const LIST_BY_ID: u8 = 0x20;
    pub(super) const LIST_BY_CASE: u8 = 0x21;
    pub(super) const LIST_BY_RECORDING: u8 = 0x22;
    pub(super) const LIST_BY_FORMER_CASE: u8 = 0x23;
    pub(super) const LIST_DESTROYED_BY_CASE: u8 = 0x24;
    pub(super) const LISTED_DISPOSITIONS: u8 = 0x25;
    pub(super) const INVENTORY: u8 = 0x26;
    pub(super) const LIST_BY_CONTENT: u8 = 0x28;
    pub(super) const CONTENT_INDEXED: u8 = 0x29;
    pub(super) const FURTHER_UPLOADER: u8 = 0x2a;
    pub(super) const LOG_LEAF: u8 = 0x30;
    pub(super) const LOG_PRIVATE: u8 = 0x31;
    pub(super) const LOG_NODE: u8 = 0x32;
    pub(super) const LOG_BY_EVIDENCE: u8 = 0x33;
    pub(super) const LOG_BY_RECORD: u8 = 0x34;
    pub(super) const REACH: u8 = 0x35;
    pub(super) const KEY_SET: u8 = 0x36;
    pub(super) const TIME_STAMP: u8 = 0x37;
    pub(super) const REQUEST: u8 = 0x42;
    pub(super) const REQUEST_ORDER: u8 = 0x43;
    pub(super) const REJECTIONS: u8 = 0x44;
    pub(super) const NODE: u8 = 0x50;
    pub(super) const DISK: u8 = 0x51;
    pub(super) const PLACEMENT_GROUP: u8 = 0x52;
    pub(super) const LEDGER_MEMBER: u8 = 0x53;
    pub(super) const REVOKED_NODE: u8 = 0x54;
    pub(super) const GATEWAY: u8 = 0x55;
    pub(super) const PROCESS: u8 = 0x56;
    pub(super) const PROTOCOL: u8 = 0x57;
    pub(super) const DAMAGE: u8 = 0x60;
    pub(super) const GROUP_ITEM: u8 = 0x62;
    pub(super) const INCOMPLETE_ITEM: u8 = 0x63;
    pub(super) const INCOMPLETE_TOTAL: u8 = 0x64;
    pub(super) const GROUP_USAGE: u8 = 0x65;
    pub(super) const REVISION: u8 = 0x70;
    pub(super) const EARLIER_REVISION: u8 = 0x71;
    pub(super) const RECORD_INDEX: u8 = 0x72;
    pub(super) const RECORD_NUMBER: u8 = 0x73;
    pub(super) const RECORDER_SEEN: u8 = 0x74;
    pub(super) const ZONE: u8 = 0x78;
    pub(super) const TOKEN: u8 = 0x80;
    pub(super) const TOKEN_OF_OWNER: u8 = 0x81;
    pub(super) const USED_SIGNATURE: u8 = 0x82;
    pub(super) const LAST_REVOCATION: u8 = 0x83;
    pub(super) const PROVIDER: u8 = 0x84;
    pub(super) const ACCOUNT: u8 = 0x85;
    pub(super) const SIGNED_OUT: u8 = 0x86;
    pub(super) const CERTIFICATE: u8 = 0x87;
    pub(super) const FILING: u8 = 0x90;
    pub(super) const DISPATCH_RULE: u8 = 0x91;
    pub(super) const FILING_INDEX: u8 = 0x92;
    pub(super) const STATION_HEALTH: u8 = 0x93;
    pub(super) const SETTINGS: u8 = 0xa0;
    pub(super) const ENDORSER_FAULTS: u8 = 0xa1;
    pub(super) const MEDIUM_FAILURE: u8 = 0xa2;
    pub(super) const CONSOLE_ACCOUNT: u8 = 0xb0;
    pub(super) const ACCOUNT_HANDLE: u8 = 0xb1;
    pub(super) const SIGN_IN_FAILURES: u8 = 0xb2;
    pub(super) const UNCONFIRMED: u8 = 0xb3;
    pub(super) const ADMINISTRATOR: u8 = 0xb4;
    pub(super) const PROPOSAL: u8 = 0xb8;
    pub(super) const JOIN_CODE: u8 = 0xbc;
    pub(super) const JOINED_KEY: u8 = 0xbd;
    pub(super) const DERIVED: u8 = 0xc1;
    pub(super) const ORIGINAL: u8 = 0xc2;
    pub(super) const JOB_LANE: u8 = 0xc3;
    pub(super) const JOB_QUEUE: u8 = 0xc4;
    pub(super) const JOB_COUNTS: u8 = 0xc5;
    pub(super) const TRANSCRIPT_CHANGE: u8 = 0xc6;
    pub(super) const REDACTION: u8 = 0xc7;
}

/// `prefix ‖ partition of name (u16) ‖ name`. The partition is the first ten bits of the name's
/// SHA-256.
fn partitioned_key(prefix: u8, name: &[u8]) -> Vec<u8> {
    let digest = Sha256::digest(name);
    let partition = u16::from_be_bytes([digest[0], digest[1]]) >> 6;
    [&[prefix][..], &partition.to_be_bytes(), name].concat()
}

/// Decodes a value that this crate stored as message `M`.
fn decode_stored<M: Message + Default, T: ProtoField<M>>(bytes: &[u8]) -> T {
    let value = decode::<M, T>(type_name::<M>(), bytes);
    value.unwrap_or_else(|error| panic!("stored state does not decode: {error}"))
}

/// Loads a value that is stored as message `M`.
fn load_message<M: Message + Default, T: ProtoField<M>>(kv: &impl KvRead, key: &[u8]) -> Option<T> {
    kv.get(key).map(|bytes| decode_stored(&bytes))
}

/// Stores a value as message `M`.
fn save_message<M: Message>(kv: &mut impl Kv, key: &[u8], value: &impl ProtoField<M>) {
    kv.put(key, value.to_proto().encode_to_vec());
}

/// Loads all values whose keys start with `prefix`, in order of the keys. Only for kinds of records
/// whose number is limited.
fn load_all<M: Message + Default, T: ProtoField<M>>(kv: &impl KvRead, prefix: u8) -> Vec<T> {
    let found = scan_after(kv, &[prefix], None, usize::MAX);
    found.iter().map(|(_, bytes)| decode_stored(bytes)).collect()
}

/// Loads a number, which is 0 if the key is absent.
fn load_number(kv: &impl KvRead, key: &[u8]) -> u64 {
    kv.get(key).map_or(0, |bytes| {
        u64::from_be_bytes(bytes.try_into().expect("a number is stored as 8 bytes"))
    })
}

fn save_number(kv: &mut impl Kv, key: &[u8], number: u64) {
    kv.put(key, number.to_be_bytes().to_vec());
}

/// Returns up to `limit` entries whose keys start with `prefix`, beginning after the key `after`.
fn scan_after(
    kv: &impl KvRead,
    prefix: &[u8],
    after: Option<Vec<u8>>,
    limit: usize,
) -> Vec<(Vec<u8>, Vec<u8>)> {
    let next = after.map_or_else(Vec::new, |key| [&key[..], &[0]].concat());
    scan_from(kv, prefix, &next, limit)
}

/// Returns up to `limit` entries whose keys start with `prefix`, beginning at the key `from`.
fn scan_from(
    kv: &impl KvRead,
    prefix: &[u8],
    from: &[u8],
    limit: usize,
) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut end = prefix.to_vec();
    while end.pop_if(|last| *last == u8::MAX).is_some() {}
    *end.last_mut().expect("no key starts with 0xff") += 1;
    let start = from.max(prefix);
    if start < &end[..] { kv.scan(start, &end, limit) } else { Vec::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_evidence_start_with_its_partition() {
        // SHA-256 of the empty string starts with e3 b0: 1110001110 in binary.
        assert_eq!(partitioned_key(7, b""), [7, 0b11, 0b1000_1110]);
    }
}
