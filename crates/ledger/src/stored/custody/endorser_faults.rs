//! `0xa1` → `EndorserFaults`: the last report about witnesses and the time-stamp authority.

use crate::{
    Kv, KvRead,
    alarms::EndorserFaults,
    proto,
    stored::{load_message, prefix, save_message},
};

pub(crate) fn load(kv: &impl KvRead) -> EndorserFaults {
    load_message::<proto::EndorserFaults, _>(kv, &[prefix::ENDORSER_FAULTS]).unwrap_or_default()
}

pub(crate) fn save(kv: &mut impl Kv, faults: &EndorserFaults) {
    save_message(kv, &[prefix::ENDORSER_FAULTS], faults);
}
