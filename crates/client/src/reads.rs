use custos_gateway_client::random_request_id;
use serde::Serialize;

use crate::{
    Client, ClientError,
    core::{
        ClusterStatus, DamagedShard, EvidenceId, EvidenceSummary, LedgerMemberStatus, Quarantined,
        continuity::Report,
        details::DescriptorDetails,
        media::{Inspection, Zone},
        records::{
            CaseReport, ClockState, DestructionRecord, GrantScope, RecordKind, RetentionStatus,
            SampleReport,
        },
        repair::RepairStatus,
    },
    pages::Pages,
    wire::{ProtoField, statement, v1},
};

/// Continuity of a recording.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RecordingReport {
    /// Recording ID.
    pub recording: String,
    /// What was found.
    #[serde(flatten)]
    pub report: Report,
    /// The recording has more segments than were checked.
    pub truncated: bool,
}

/// Defines a method that returns one item: the field of a response, as its domain type.
macro_rules! reads {
    ($(
        $(#[$doc:meta])*
        $name:ident($($argument:ident: $kind:ty),*) -> $item:ty {
            $request:ident.$field:ident
        }
    )+) => {
        impl Client {$(
            $(#[$doc])*
            ///
            /// # Errors
            /// What the server rejects, or a server that does not respond.
            pub async fn $name(&self, $($argument: $kind),*) -> Result<$item, ClientError> {
                let request = v1::$request { $($argument: $argument.to_string()),* };
                let item = self.call(request).await?.$field;
                item.ok_or_else(|| ClientError::missing(stringify!($field)))
                    .and_then(|item| Ok(ProtoField::from_proto(item)?))
            }
        )+}
    };
}

reads! {
    /// Returns sealed evidence.
    evidence(evidence: EvidenceId) -> EvidenceSummary { GetEvidenceRequest.evidence }
    /// Returns the details of the descriptor, with all corrections.
    details(evidence: EvidenceId) -> DescriptorDetails { GetEvidenceDetailsRequest.details }
    /// Returns the retention of evidence and the holds that cover it.
    retention_status(evidence: EvidenceId) -> RetentionStatus { GetRetentionStatusRequest.status }
    /// Returns what remains of destroyed evidence.
    destruction_record(evidence: EvidenceId) -> DestructionRecord {
        GetDestructionRecordRequest.record
    }
    /// Counts the evidence of each stage of a case and names what is missing.
    case_report(case: &str) -> CaseReport { GetCaseReportRequest.report }
    /// Returns a sample with its evidence, and what the caller can review of it.
    sample_report(sample: &str) -> SampleReport { GetSampleReportRequest.report }
    /// Returns the zone of a recorder or station, or else that of the agency.
    zone(kind: RecordKind, id: &str) -> Zone { GetZoneRequest.zone }
    /// Returns the cluster time, and the compliance time that retention is measured by.
    clock() -> ClockState { GetClockRequest.clock }
}

impl Client {
    /// Lists evidence in order of upload, as the filters of the request select it.
    pub fn list_evidence(&self, request: v1::ListEvidenceRequest) -> Pages<'_, EvidenceSummary> {
        self.pages(
            request,
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.evidence)?, response.next_page_token)),
        )
    }

    /// Returns the properties that were read from the content, oldest first. The last are current.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn inspections(&self, evidence: EvidenceId) -> Result<Vec<Inspection>, ClientError> {
        let request = v1::GetInspectionsRequest { evidence: evidence.to_string() };
        Ok(ProtoField::from_proto(self.call(request).await?.inspections)?)
    }

    /// Has the server read the properties again. Returns all readings, and whether it has added one.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond. The call can be repeated.
    pub async fn reinspect(
        &self,
        evidence: EvidenceId,
        reason: Option<String>,
    ) -> Result<(Vec<Inspection>, bool), ClientError> {
        let view = statement::view(evidence, GrantScope::View, None, Some(statement::REINSPECTION));
        let (request_id, evidence) = (random_request_id(), evidence.to_string());
        let request = v1::ReinspectEvidenceRequest { request_id, evidence, reason };
        let response = self.call_signed(request, &view).await?;
        Ok((ProtoField::from_proto(response.inspections)?, response.changed))
    }

    /// Reports gaps and other faults of a recording (rules R3, R5).
    ///
    /// # Errors
    /// `NotFound` for a recording without segments, or a server that does not respond.
    pub async fn check_recording(&self, recording: &str) -> Result<RecordingReport, ClientError> {
        let request = v1::CheckRecordingRequest { recording: recording.to_owned() };
        let report = self.call(request).await?.report;
        let mut report = report.ok_or_else(|| ClientError::missing("report"))?;
        Ok(RecordingReport {
            recording: std::mem::take(&mut report.recording),
            truncated: report.truncated,
            report: ProtoField::from_proto(report)?,
        })
    }

    /// Returns the cluster map together with what each node reports of itself. Nodes that do not
    /// respond are marked.
    ///
    /// # Errors
    /// What the server rejects, or a server that does not respond.
    pub async fn cluster_status(&self) -> Result<ClusterStatus, ClientError> {
        let response = self.call(v1::GetClusterStatusRequest {}).await?;
        Ok(ProtoField::from_proto(response)?)
    }

    /// Returns the redundancy of the stored evidence and the progress of repair.
    ///
    /// # Errors
    /// The ledger does not respond.
    pub async fn repair_status(&self) -> Result<RepairStatus, ClientError> {
        let response = self.call(v1::GetRepairStatusRequest {}).await?;
        Ok(ProtoField::from_proto(response.status.unwrap_or_default())?)
    }

    /// Lists the members of the ledger's Raft group. Works without a leader.
    ///
    /// # Errors
    /// No ledger node responds.
    pub async fn list_ledger_members(&self) -> Result<Vec<LedgerMemberStatus>, ClientError> {
        let response = self.call(v1::ListLedgerMembersRequest {}).await?;
        Ok(ProtoField::from_proto(response.members)?)
    }

    /// Lists damaged shards that are not repaired yet.
    pub fn list_damaged_shards(&self) -> Pages<'_, DamagedShard> {
        self.pages(
            v1::ListDamagedShardsRequest::default(),
            |request, token| request.page_token = token,
            |response| Ok((ProtoField::from_proto(response.shards)?, response.next_page_token)),
        )
    }

    /// Lists at most `page_size` items on a disk that the store does not recognize.
    ///
    /// # Errors
    /// `NotFound` for an unknown disk, or a node that does not respond.
    pub async fn list_quarantined_items(
        &self,
        disk: crate::core::DiskId,
        page_size: u32,
    ) -> Result<Vec<Quarantined>, ClientError> {
        let request = v1::ListQuarantinedItemsRequest { disk: disk.to_string(), page_size };
        Ok(ProtoField::from_proto(self.call(request).await?.items)?)
    }
}
