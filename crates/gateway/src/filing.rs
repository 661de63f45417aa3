//! Reads about filing and stations, which a cluster has from protocol 2 on.

use custos_core::{
    Actor, ErrorKind, EvidenceId,
    filing::{AttributionReport, FilingReport},
    station::StationStatus,
};
use custos_ledger::{
    filing::{GetAttribution, GetFiling, ListStations, StationPage},
    maintenance::{PROTOCOL_2, PROTOCOL_3},
};

use crate::{Gateway, GatewayError};

impl Gateway {
    /// Checks that all servers know dispatch rules and the reports of stations.
    ///
    /// # Errors
    /// `FailedPrecondition` during an upgrade, or the ledger does not respond.
    pub async fn check_has_filing(&self) -> Result<(), GatewayError> {
        if self.protocol().await? >= PROTOCOL_2 {
            return Ok(());
        }
        let message = "this is available when all servers of the cluster are upgraded";
        Err(GatewayError::new(ErrorKind::FailedPrecondition, message))
    }

    /// Returns to whom evidence is attributed, and which rule has assigned it.
    ///
    /// # Errors
    /// `NotFound`, or a rejection if the reader may not read the evidence.
    pub async fn filing(
        &self,
        reader: &Actor,
        evidence: EvidenceId,
    ) -> Result<FilingReport, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return self.evidence(reader, evidence).await.map(|_| FilingReport::default());
        }
        self.read_as(reader, GetFiling { evidence }).await
    }

    /// Returns the conflict and the decisions about an attribution, or `None` before protocol 3.
    ///
    /// # Errors
    /// `NotFound`, or a rejection if the reader may not read the evidence.
    pub async fn attribution(
        &self,
        reader: &Actor,
        evidence: EvidenceId,
    ) -> Result<Option<AttributionReport>, GatewayError> {
        if self.protocol().await? < PROTOCOL_3 {
            return Ok(None);
        }
        self.read_as(reader, GetAttribution { evidence }).await.map(Some)
    }

    /// Returns all stations that the reader may read.
    ///
    /// # Errors
    /// The reader may read none, or the ledger does not respond.
    pub async fn stations(&self, reader: &Actor) -> Result<Vec<StationStatus>, GatewayError> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let page = self.station_page(reader, None, after, 0).await?;
            all.extend(page.statuses);
            after = page.next;
            if after.is_none() {
                return Ok(all);
            }
        }
    }

    pub(crate) async fn station_page(
        &self,
        reader: &Actor,
        station: Option<String>,
        after: Option<String>,
        limit: usize,
    ) -> Result<StationPage, GatewayError> {
        if self.protocol().await? < PROTOCOL_2 {
            return Ok(StationPage::default());
        }
        let now = self.cluster_time();
        self.read_as(reader, ListStations { station, after, limit, now }).await
    }
}
