//! The zone of the times in file names: that of the profile, the configuration, or the cluster.

use std::{
    collections::{BTreeMap, HashMap},
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use custos_core::{
    media::{UtcOffset, ZoneSource},
    records::{Record, RecordKind},
};
use custos_fsutil::{Readers, write_atomically};
use custos_gateway_client::{Client, ClientError};
use jiff::tz::{Offset, TimeZone};
use serde::Deserialize;

use crate::{Config, Station, StationError, blocking, recordings::Member};

const ASK_EVERY: Duration = Duration::from_secs(60);
const RECORDERS_MAX: usize = 4096;
/// Stands for the zone of the station itself.
const NO_RECORDER: &str = "";

/// An offset from UTC, or the name of a zone with its daylight saving time.
#[derive(Debug, Clone, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Zone(pub(crate) TimeZone);

impl TryFrom<String> for Zone {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let zone = text.parse().map(|UtcOffset(it)| fixed(it)).or_else(|_| TimeZone::get(&text));
        zone.map(Self)
            .map_err(|_| "write an offset such as +08:00, or a zone such as Asia/Shanghai")
    }
}

fn fixed(minutes: i32) -> TimeZone {
    TimeZone::fixed(Offset::from_seconds(minutes.saturating_mul(60)).unwrap_or(Offset::UTC))
}

pub(crate) fn configured(config: &Config, file: &Member) -> Option<TimeZone> {
    let of_profile = file.profile.as_ref().and_then(|it| it.zone.as_ref());
    of_profile.or(config.zone.as_ref()).map(|it| it.0.clone())
}

/// The cluster's answers for each recorder. They are saved for the days without a network.
#[derive(Debug)]
pub(crate) struct KnownZones {
    path: PathBuf,
    minutes: BTreeMap<String, i32>,
    asked: HashMap<String, Instant>,
}

impl KnownZones {
    pub(crate) fn load(state: &Path) -> Self {
        let path = state.join("zones.json");
        let saved = std::fs::read(&path).ok().and_then(|it| serde_json::from_slice(&it).ok());
        Self { path, minutes: saved.unwrap_or_default(), asked: HashMap::new() }
    }
}

impl Station {
    /// Returns the zone that the cluster has for a recorder at this station.
    pub(crate) async fn zone(&self, recorder: Option<&str>) -> Result<TimeZone, StationError> {
        let recorder = recorder.unwrap_or(NO_RECORDER);
        let mut zones = self.zones.lock().await;
        let is_fresh = zones.asked.get(recorder).is_some_and(|it| it.elapsed() < ASK_EVERY);
        if !is_fresh && self.link.is_online() {
            let minutes =
                ask(&self.client(), recorder, &self.name).await.map_err(|it| self.noted(it.into()));
            match minutes {
                Ok(minutes) if zones.minutes.len() >= RECORDERS_MAX => return Ok(fixed(minutes)),
                Ok(minutes) => {
                    zones.asked.insert(recorder.to_owned(), Instant::now());
                    if zones.minutes.insert(recorder.to_owned(), minutes) != Some(minutes) {
                        let json = serde_json::to_vec(&zones.minutes).expect("keys are text");
                        let path = zones.path.clone();
                        blocking(move || write_atomically(&path, &json, Readers::OwnerOnly))
                            .await
                            .map_err(StationError::file(&zones.path))?;
                    }
                }
                Err(error) if error.is_of_link() => {}
                Err(error) => return Err(error),
            }
        }
        let minutes = zones.minutes.get(recorder).or(zones.minutes.get(NO_RECORDER));
        minutes.copied().map(fixed).ok_or(StationError::Offline)
    }
}

async fn ask(client: &Client, recorder: &str, station: &str) -> Result<i32, ClientError> {
    let devices = [(RecordKind::Recorder, recorder), (RecordKind::Station, station)];
    for (kind, id) in devices.into_iter().filter(|(_, id)| !id.is_empty()) {
        match client.zone(kind, id).await {
            Ok(zone) if kind == RecordKind::Recorder && zone.source == ZoneSource::Agency => {}
            // It is not registered, or the server is older.
            Err(ClientError::Server(error)) if !error.kind.is_retryable() => {}
            zone => return Ok(zone?.utc_offset_minutes),
        }
    }
    match client.policy().await?.record {
        Record::Policy(policy) => Ok(policy.supervision.utc_offset_minutes),
        _ => Err(ClientError::Protocol("the policy is a record of another kind".to_owned())),
    }
}
