//! `0xa0` → `PolicySettings`: the settings of the policy that a command has named.

use custos_core::records::PolicySettings;

use crate::{
    Kv, KvRead, proto,
    stored::{load_message, prefix, save_message},
};

pub(crate) fn load(kv: &impl KvRead) -> PolicySettings {
    load_message::<proto::PolicySettings, _>(kv, &[prefix::SETTINGS]).unwrap_or_default()
}

pub(crate) fn save(kv: &mut impl Kv, settings: &PolicySettings) {
    save_message::<proto::PolicySettings>(kv, &[prefix::SETTINGS], settings);
}
