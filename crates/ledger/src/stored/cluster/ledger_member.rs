//! Members of the ledger.
//!
//! - `0x07` → the last ID that was assigned (u64); absent for none.
//! - `0x53 ‖ member ID (u64)` → `LedgerMember`.

use custos_core::{LedgerMember, LedgerMemberId};

use crate::{
    Kv, KvRead, proto,
    stored::{load_all, load_number, prefix, save_message, save_number},
};

const LAST_ID_KEY: [u8; 1] = [prefix::LEDGER_MEMBER_LAST_ID];

pub(crate) fn save(kv: &mut impl Kv, member: &LedgerMember) {
    let key = [&[prefix::LEDGER_MEMBER][..], &member.id.0.to_be_bytes()].concat();
    save_message::<proto::LedgerMember>(kv, &key, member);
}

/// Returns all current and former members, in order of ID.
pub(crate) fn all(kv: &impl KvRead) -> Vec<LedgerMember> {
    load_all::<proto::LedgerMember, _>(kv, prefix::LEDGER_MEMBER)
}

/// Assigns the next ID, from 1 on.
pub(crate) fn next_id(kv: &mut impl Kv) -> LedgerMemberId {
    let id = load_number(kv, &LAST_ID_KEY) + 1;
    save_number(kv, &LAST_ID_KEY, id);
    LedgerMemberId(id)
}
