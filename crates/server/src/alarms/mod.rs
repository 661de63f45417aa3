//! Sends the problems of a cluster by mail and webhook, for installations without Prometheus.
//!
//! Start reading at [`Alarms::run`]. It collects the problems, [`tracker`] decides when a message is
//! due, [`message`] words it, and [`channel`] delivers it. [`heartbeat`] covers what a server
//! cannot report itself.

mod channel;
mod failure;
mod forecast;
mod heartbeat;
mod mail;
mod message;
mod replies;
mod tracker;
mod webhook;

use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Duration};

use custos_core::{
    ErrorKind, Timestamp,
    health::{Alarm, AlarmKind},
    with_causes,
};
use custos_gateway::Gateway;
use custos_ledger::maintenance::GetMaintenance;
use custos_ports::{Clock, Ledger, LedgerExt};
use custos_texts::text;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::watch,
    task::spawn_blocking,
    time::{Instant, sleep, timeout},
};
use tracing::{debug, info, warn};

use self::{
    channel::Channel,
    forecast::Forecast,
    message::{Event, Message},
    tracker::{Delivered, Tracker},
};
pub(crate) use self::{
    mail::{MailServer, mailbox},
    webhook::WebhookFormat,
};
use crate::{
    ServerError,
    config::{AlarmsConfig, ServerConfig},
    data_dir::Manifest,
    durable_file::{self, Readers},
};

const STATE_FILE: &str = "alarms.json";
const CHECK_TIME_MAX: Duration = Duration::from_secs(60);
/// Checks after which a failed delivery is repeated. Mail services lock out eager senders.
const RETRY_CHECKS: u32 = 4;
const LEDGER_VOLUME_PERCENT_MAX: u64 = 80;
/// These notices report the progress of something that an administrator has started.
const PROGRESS_KINDS: [AlarmKind; 2] = [AlarmKind::KekRotating, AlarmKind::LedgerLearner];

pub(crate) struct Alarms {
    pub(crate) config: AlarmsConfig,
    /// How messages name the server.
    pub(crate) server: String,
    pub(crate) data_dir: PathBuf,
    pub(crate) gateway: Gateway,
    pub(crate) ledger: Arc<dyn Ledger>,
    pub(crate) clock: Arc<dyn Clock>,
}

/// What outlasts a restart. Without it, current alarms are sent again.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct State {
    tracker: Tracker,
    forecast: Forecast,
    /// By the name of the channel.
    delivered: BTreeMap<String, Delivered>,
}

impl Alarms {
    /// Never returns.
    pub(crate) async fn run(self) {
        // A server that keeps crashing before its first check sends no heartbeat.
        let (report_working, is_working) = watch::channel(false);
        let (report_failure, heartbeat_failure) = watch::channel(None);
        tokio::join!(
            self.check_and_deliver(report_working, heartbeat_failure),
            heartbeat::run(&self.config, is_working, report_failure),
        );
    }

    async fn check_and_deliver(
        &self,
        is_working: watch::Sender<bool>,
        heartbeat_failure: watch::Receiver<Option<Alarm>>,
    ) {
        let channels = Channel::all(&self.config);
        let stored = durable_file::read_text(&self.data_dir.join(STATE_FILE)).ok().flatten();
        let mut state: State =
            stored.and_then(|it| serde_json::from_str(&it).ok()).unwrap_or_default();
        let interval = Duration::from_secs(self.config.interval_seconds.get().into());
        let mut failures = BTreeMap::<String, (Instant, Alarm)>::new();
        loop {
            sleep(interval).await;
            let (before, now) = (state.clone(), self.clock.now());
            let has_ledger = self.check(&mut state, now).await;
            for &channel in &channels {
                let name = channel.to_string();
                if failures.get(&name).is_some_and(|it| it.0.elapsed() < interval * RETRY_CHECKS) {
                    continue;
                }
                let delivered =
                    state.delivered.entry(name.clone()).or_insert(Delivered::new([], now));
                match self.deliver(channel, &state.tracker, delivered, now).await {
                    Ok(()) => failures.remove(&name),
                    Err(error) => {
                        warn!(error, "alarms were not delivered");
                        let alarm = failure::undelivered(name.clone(), error);
                        failures.insert(name, (Instant::now(), alarm))
                    }
                };
            }
            let is_heard = channels.is_empty()
                || channels.iter().any(|it| !failures.contains_key(&it.to_string()));
            is_working.send_replace(has_ledger && is_heard);
            let failure = failures.values().next().map(|it| it.1.clone());
            let failure = failure.or_else(|| heartbeat_failure.borrow().clone());
            self.gateway.set_own_alarm(AlarmKind::AlarmsUndelivered, failure);
            if state != before {
                self.save(&state).await;
            }
        }
    }

    async fn deliver(
        &self,
        channel: Channel<'_>,
        tracker: &Tracker,
        delivered: &mut Delivered,
        now: Timestamp,
    ) -> Result<(), String> {
        let alarms = tracker.raised();
        let Some(event) = delivered.due(&alarms, now, &self.config) else { return Ok(()) };
        let (resolved, language) = (delivered.resolved(&alarms), self.config.language);
        let message =
            Message { event, server: &self.server, time: now, alarms, resolved, language };
        channel.send(&message).await?;
        info!(%channel, subject = message.subject(), "alarms sent");
        *delivered = Delivered::new(message.alarms, now);
        Ok(())
    }

    /// Returns whether the ledger has responded.
    async fn check(&self, state: &mut State, now: Timestamp) -> bool {
        let found = timeout(CHECK_TIME_MAX, self.of_cluster(&mut state.forecast, now)).await;
        let found = found.unwrap_or_else(|_| Err("no response within a minute".into()));
        let has_ledger = found.is_ok();
        let mut found = found.unwrap_or_else(|error| {
            let message = format!("uploads and playback have stopped: {}", with_causes(&*error));
            // Nothing is known about the other problems, so none of them counts as resolved.
            [vec![Alarm::new(AlarmKind::LedgerUnavailable, message)], state.tracker.raised()]
                .concat()
        });
        found.extend(self.of_data_volume());
        state.tracker.observe(found);
        has_ledger
    }

    async fn of_cluster(
        &self,
        forecast: &mut Forecast,
        now: Timestamp,
    ) -> Result<Vec<Alarm>, Box<dyn std::error::Error + Send + Sync>> {
        let status = self.gateway.cluster_status().await?;
        let mut alarms = Alarm::all_of(&status);
        alarms.retain(|alarm| !PROGRESS_KINDS.contains(&alarm.kind));
        alarms.extend(self.gateway.alarms().await?);
        alarms.extend(forecast.alarms(&status, now));
        if self.ledger.read(GetMaintenance).await?.pending_recoveries > 0 {
            let message = "the recovery key has registered a key for an administrator; if nobody \
                           has agreed to that, revoke it within 72 hours";
            alarms.push(Alarm::new(AlarmKind::KeyRecovery, message));
        }
        Ok(alarms)
    }

    fn of_data_volume(&self) -> Option<Alarm> {
        let volume = rustix::fs::statvfs(&self.data_dir).ok()?;
        let used = volume.f_blocks.saturating_sub(volume.f_bfree);
        let percent = (100 * used).checked_div(used + volume.f_bavail)?;
        let mut alarm = Alarm::new(AlarmKind::LedgerFilling, "");
        alarm.parameters.name = Some(self.data_dir.display().to_string());
        alarm.parameters.free_bytes = Some(volume.f_bavail * volume.f_frsize);
        alarm.parameters.used_percent = Some(percent);
        (percent > LEDGER_VOLUME_PERCENT_MAX).then(|| message::worded(alarm))
    }

    async fn save(&self, state: &State) {
        let (dir, bytes) =
            (self.data_dir.clone(), serde_json::to_vec(state).expect("plain values"));
        let save = move || match Manifest::load(&dir)? {
            Some(_) => durable_file::replace(&dir.join(STATE_FILE), &bytes, Readers::OwnerOnly),
            // The volume is not mounted.
            None => Ok(()),
        };
        if let Ok(Ok(Err(error))) = timeout(CHECK_TIME_MAX, spawn_blocking(save)).await {
            debug!(%error, "the state of the alarms stays in memory");
        }
    }
}

/// Returns the address by which people know a server.
pub(crate) fn server_name(config: &ServerConfig) -> String {
    config.console().and_then(|it| it.url.clone()).unwrap_or_else(|| config.listen.to_string())
}

/// Sends a test message to every channel, and one heartbeat. Returns a line for each.
pub(crate) async fn test(server: &ServerConfig, time: Timestamp) -> Result<String, ServerError> {
    let Some(config) = server.gateway.as_ref().and_then(|it| it.alarms.as_ref()) else {
        let message = "the configuration has no table [alarms]; add it, or run `custosd init` with \
                       --mail-to and --mail-server, or with --webhook";
        return Err(ServerError::new(ErrorKind::Invalid, message));
    };
    let (server, language) = (&server_name(server), config.language);
    let message = Message {
        event: Event::Test,
        server,
        time,
        alarms: Vec::new(),
        resolved: Vec::new(),
        language,
    };
    let (mut failed, mut sent) = (Vec::new(), Vec::new());
    for channel in Channel::all(config) {
        match channel.send(&message).await {
            Ok(()) => sent.push(text!(language, "alarm-test-sent", channel)),
            Err(error) => failed.push(error),
        }
    }
    if let Some(url) = &config.heartbeat {
        let monitor = channel::public_part(url);
        match heartbeat::call(url, language).await {
            Ok(()) => sent.push(text!(language, "alarm-heartbeat-sent", monitor)),
            Err(error) => failed.push(error),
        }
    }
    match failed.is_empty() {
        true => Ok(sent.join("\n") + "\n"),
        false => Err(ServerError::new(ErrorKind::Unavailable, [failed, sent].concat().join("\n"))),
    }
}
