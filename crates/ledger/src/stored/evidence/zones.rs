//! `0x78 ‖ "recorder/" or "station/" ‖ ID` → `Zone`: the zone of a device that has its own.

use custos_core::media::{Zone, ZoneSource};
use custos_wire::v1;

use crate::{
    Kv, KvRead,
    stored::{load_message, prefix, save_message},
};

pub(crate) fn load(kv: &impl KvRead, source: ZoneSource, id: &str) -> Option<Zone> {
    load_message::<v1::Zone, _>(kv, &key(source, id))
}

pub(crate) fn save(kv: &mut impl Kv, source: ZoneSource, id: &str, minutes: Option<i32>) {
    match minutes {
        Some(minutes) => {
            save_message::<v1::Zone>(kv, &key(source, id), &Zone::new(minutes, source))
        }
        None => kv.delete(&key(source, id)),
    }
}

fn key(source: ZoneSource, id: &str) -> Vec<u8> {
    [&[prefix::ZONE], format!("{source}/{id}").as_bytes()].concat()
}
