//! Calls an outside monitor, which raises its own alarm when the calls stop.

use std::time::Duration;

use custos_core::health::Alarm;
use custos_texts::Language;
use serde_json::Value;
use tokio::{sync::watch, time::sleep};
use tracing::warn;

use super::{
    channel::{public_part, web_client},
    failure::{Failure, undelivered},
};
use crate::config::AlarmsConfig;

/// Monitors tolerate a single lost call, so it raises no alarm.
const FAILURES_TO_REPORT: u32 = 2;

/// Calls the monitor, if there is one, for as long as the server `is_working`.
pub(super) async fn run(
    config: &AlarmsConfig,
    mut is_working: watch::Receiver<bool>,
    failure: watch::Sender<Option<Alarm>>,
) {
    let Some(url) = &config.heartbeat else { return };
    let mut failures = 0_u32;
    while is_working.wait_for(|it| *it).await.is_ok() {
        let error = call(url, config.language).await.err();
        if let Some(error) = &error {
            warn!(%error, "the heartbeat was not delivered");
        }
        failures = if error.is_some() { failures.saturating_add(1) } else { 0 };
        let alarm = error.map(|error| undelivered(recipient(url), error));
        failure.send_replace(alarm.filter(|_| failures >= FAILURES_TO_REPORT));
        sleep(Duration::from_secs(config.heartbeat_seconds.get().into())).await;
    }
}

/// Monitors can answer a call for a deleted check with status 200.
fn refusal(body: &[u8]) -> Option<&'static str> {
    let json: Value = serde_json::from_slice(body).unwrap_or_default();
    let known = ["OK (not found)", "OK (rate limited)"];
    let words = known.into_iter().find(|it| body.starts_with(it.as_bytes()));
    words.or((json["ok"] == false).then_some("`ok` is false"))
}

pub(super) async fn call(url: &str, language: Language) -> Result<(), String> {
    let cause = match web_client().get_response(url).await {
        Ok(response) if (200..300).contains(&response.status) => {
            let Some(words) = refusal(&response.body) else { return Ok(()) };
            format!("status {}, but the monitor has not counted it: {words}", response.status)
        }
        Ok(response) => format!("status {}", response.status),
        Err(error) => error.reason,
    };
    Err(Failure::from(cause).describe(recipient(url), language))
}

fn recipient(url: &str) -> String {
    format!("heartbeat {}", public_part(url))
}
