//! The alarms of the ledger and the settings of the policy, for the status and the metrics.

use std::time::Duration;

use custos_core::{
    health::{Alarm, AlarmKind},
    records::{PolicySettings, Setting},
};
use custos_ledger::{GetSettings, alarms::GetAlarms, maintenance::PROTOCOL_2};
use tokio::time::sleep;
use tracing::debug;

use crate::{Gateway, GatewayError};

const METRICS_INTERVAL: Duration = Duration::from_secs(2);

impl Gateway {
    /// Returns the current alarms.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn alarms(&self) -> Result<Vec<Alarm>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(Vec::new());
        }
        let mut alarms = self.read(GetAlarms { now: self.cluster_time() }).await?;
        alarms.extend_from_slice(&self.inner.own_alarms.lock());
        Ok(alarms)
    }

    /// Replaces or ends the alarm of a kind that only this process knows.
    pub fn set_own_alarm(&self, kind: AlarmKind, alarm: Option<Alarm>) {
        let mut alarms = self.inner.own_alarms.lock();
        alarms.retain(|it| it.kind != kind);
        alarms.extend(alarm.map(|alarm| alarm.of(&self.inner.options.name)));
    }

    /// Returns `None` until all servers are upgraded.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn settings(&self) -> Result<Option<PolicySettings>, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(None);
        }
        self.read(GetSettings).await.map(Some)
    }

    /// Returns the settings that the policy should turn on.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn recommended_settings(&self) -> Result<Vec<Setting>, GatewayError> {
        let settings = self.settings().await?.unwrap_or_default();
        let mut missing = settings.missing_safeguards();
        // During an upgrade, the cluster lacks the newest ones.
        missing.retain(|it| settings.iter().any(|(name, _)| name == it.name()));
        Ok(missing)
    }

    /// Puts alarms and stations into the metrics. Without the ledger, the last counts remain. Never returns.
    pub async fn count_alarms(self) {
        loop {
            match self.alarms().await {
                Ok(alarms) => {
                    for kind in AlarmKind::REPORTED {
                        let count = alarms.iter().map(|it| i64::from(it.kind == *kind)).sum();
                        self.metrics().alarms.get_or_create(&[("kind", kind.name())]).set(count);
                    }
                }
                Err(error) => debug!(%error, "cannot read the alarms"),
            }
            match self.stations(&custos_core::Actor::system()).await {
                Ok(stations) => self.metrics().stations.set(&stations),
                Err(error) => debug!(%error, "cannot read the health of stations"),
            }
            sleep(METRICS_INTERVAL).await;
        }
    }
}
