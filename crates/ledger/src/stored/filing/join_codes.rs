//! - `0xbc ‖ public key of a code` → `JoinCode`: a code with which a station can still join.
//! - `0xbd ‖ key ID` → nothing: a key that a station has registered with a code.

use custos_core::Timestamp;
use custos_wire::proto_message;

use crate::{
    Kv, KvRead, proto,
    stored::{load_all, load_message, prefix, retention::clock::plus_ms, save_message},
};

pub(crate) struct JoinCode {
    pub(crate) code_key: String,
    pub(crate) station: String,
    pub(crate) expires_at: Timestamp,
}

proto_message!(JoinCode => proto::JoinCode { code_key, station } renamed { expires_at as expires_ms });

pub(crate) fn load(kv: &impl KvRead, code_key: &str) -> Option<JoinCode> {
    load_message::<proto::JoinCode, _>(kv, &key(prefix::JOIN_CODE, code_key))
}

pub(crate) fn all(kv: &impl KvRead) -> Vec<JoinCode> {
    load_all::<proto::JoinCode, _>(kv, prefix::JOIN_CODE)
}

pub(crate) fn save(kv: &mut impl Kv, code: &JoinCode) {
    save_message::<proto::JoinCode>(kv, &key(prefix::JOIN_CODE, &code.code_key), code);
}

pub(crate) fn delete_if(kv: &mut impl Kv, is_void: impl Fn(&JoinCode) -> bool) {
    for code in all(kv).into_iter().filter(is_void) {
        kv.delete(&key(prefix::JOIN_CODE, &code.code_key));
    }
}

/// Takes the codes along on a step of cluster time.
pub(crate) fn move_all(kv: &mut impl Kv, step_ms: i64) {
    for code in all(kv) {
        save(kv, &JoinCode { expires_at: plus_ms(code.expires_at, step_ms), ..code });
    }
}

pub(crate) fn has_joined(kv: &impl KvRead, key_id: &str) -> bool {
    kv.get(&key(prefix::JOINED_KEY, key_id)).is_some()
}

pub(crate) fn save_joined(kv: &mut impl Kv, key_id: &str) {
    kv.put(&key(prefix::JOINED_KEY, key_id), Vec::new());
}

fn key(prefix: u8, name: &str) -> Vec<u8> {
    [&[prefix], name.as_bytes()].concat()
}
