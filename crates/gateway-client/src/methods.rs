//! The paths of the methods for [`Client::stream_at`](crate::Client::stream_at).

/// Streams the changes of evidence.
pub const WATCH_EVIDENCE: &str = "/custos.v1.EvidenceService/WatchEvidence";
/// Streams the changes of cases.
pub const WATCH_CASES: &str = "/custos.v1.CaseService/WatchCases";
/// Streams the records that the figures count.
pub const EXPORT_RECORDS: &str = "/custos.v1.StatisticsService/ExportRecords";
