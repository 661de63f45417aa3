//! `0x93 ‖ station ID` → `StationHealth`: the last report of a station.

use custos_core::{
    Timestamp,
    station::{StationProblem, StationReport},
};
use custos_wire::proto_message;

use crate::{
    Kv, KvRead, proto,
    stored::{load_message, prefix, save_message, scan_after},
};

#[derive(Default)]
pub(crate) struct StationHealth {
    pub(crate) reported_at: Option<Timestamp>,
    pub(crate) report: Option<StationReport>,
    /// The recorders that were not registered when the station sealed their evidence.
    pub(crate) unregistered: Vec<StationProblem>,
}

proto_message!(StationHealth => proto::StationHealth { report, unregistered } renamed { reported_at as reported_ms });

pub(crate) fn load(kv: &impl KvRead, id: &str) -> StationHealth {
    load_message::<proto::StationHealth, _>(kv, &key(id)).unwrap_or_default()
}

pub(crate) fn save(kv: &mut impl Kv, id: &str, health: &StationHealth) {
    save_message::<proto::StationHealth>(kv, &key(id), health);
}

pub(crate) fn ids(kv: &impl KvRead, after: Option<&str>, limit: usize) -> Vec<String> {
    let found = scan_after(kv, &[prefix::STATION_HEALTH], after.map(key), limit);
    found.iter().map(|(key, _)| String::from_utf8_lossy(&key[1..]).into_owned()).collect()
}

fn key(id: &str) -> Vec<u8> {
    [&[prefix::STATION_HEALTH], id.as_bytes()].concat()
}
