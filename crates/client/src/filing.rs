//! Calls about attribution, dispatch rules and the health of stations.

use crate::{
    Client, ClientError,
    core::{
        EvidenceId,
        filing::{DispatchLine, DispatchRule, DispatchVerdict, FilingReport, LINES_MAX},
        station::{StationReport, StationStatus},
    },
    pages::Pages,
    wire::{ProtoField, v1},
};

impl Client {
    /// Reports the health of the calling station, shortened to the limits of a report. Returns what
    /// administrators now see.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn report_station(
        &self,
        report: &StationReport,
    ) -> Result<StationStatus, ClientError> {
        let report = Some(report.clone().within_limits().to_proto());
        let status = self.call(v1::ReportStationRequest { report }).await?.status;
        Ok(ProtoField::from_proto(status.ok_or_else(|| ClientError::missing("status"))?)?)
    }

    /// Lists the health of all stations, or of one.
    pub fn station_statuses(&self, station: Option<String>) -> Pages<'_, StationStatus> {
        self.pages(
            v1::ListStationStatusesRequest { station, ..Default::default() },
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.statuses)?, response.next_page_token)),
        )
    }

    /// Returns to whom evidence is attributed, and which rule has assigned it.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn filing(&self, evidence: EvidenceId) -> Result<FilingReport, ClientError> {
        let request = v1::GetFilingRequest { evidence: evidence.to_string() };
        Ok(ProtoField::from_proto(self.call(request).await?)?)
    }

    /// Tells for each line of a dispatch list whether it is valid, and what its rule has done.
    ///
    /// # Errors
    /// The caller may not sign dispatch lists, or the server does not respond.
    pub async fn check_dispatch_lines(
        &self,
        lines: &[DispatchLine],
    ) -> Result<Vec<DispatchVerdict>, ClientError> {
        let mut verdicts = Vec::new();
        for part in lines.chunks(LINES_MAX) {
            let lines = part.iter().map(ProtoField::to_proto).collect();
            verdicts.extend(self.call(v1::CheckDispatchLinesRequest { lines }).await?.verdicts);
        }
        if verdicts.len() != lines.len() {
            return Err(ClientError::missing("a verdict for each line"));
        }
        Ok(ProtoField::from_proto(verdicts)?)
    }

    /// Lists dispatch rules, newest first.
    pub fn dispatch_rules(&self, request: v1::ListDispatchRulesRequest) -> Pages<'_, DispatchRule> {
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.rules)?, response.next_page_token)),
        )
    }
}
