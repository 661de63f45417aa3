//! Field lists of dispatch rules, attribution and the health of stations.

use custos_core::{
    LogIndex,
    filing::{
        AttributionDecision, AttributionReport, DispatchLine, DispatchRule, DispatchVerdict, Doubt,
        Filing, FilingReport, PendingAttribution, Unattributed,
    },
    station::{StationProblem, StationReport, StationState, StationStatus},
};

use super::inspections::{open_enums, open_messages};
use crate::{FieldError, ProtoField, proto_message, v1};

open_enums!(Doubt, StationState, Unattributed);
open_messages! {
    AttributionReport { person, officer, conflicting, pending, decisions }
    DispatchVerdict { problem, problem_field, rule, matching, filed, doubtful }
    Filing { attributed_to, officer, unattributed, rule, doubt, candidates, hold_undecided }
    StationReport {
        version, time, interval_seconds, waiting_files, waiting_bytes, oldest_waiting_since,
        free_bytes, total_bytes, cameras, problems, omitted_problems
    }
    StationStatus {
        id, org_unit, state, reported_at, report, clock_ahead_ms, oldest_waiting_seconds, problems
    }
}
proto_message!(StationProblem => v1::StationProblem { kind, subject, detail, since });
proto_message!(DispatchLine => v1::DispatchLine { officer, case, stage, reference } required { from, until });
proto_message!(PendingAttribution => v1::PendingAttribution { person } required { requested });
proto_message!(AttributionDecision => v1::AttributionDecision {
    person, officer, previous_person, previous_officer, overruled, log_index,
} required { requested, approved });

fn required<M, T: ProtoField<M>>(field: &str, message: Option<M>) -> Result<T, FieldError> {
    message
        .ok_or_else(FieldError::required)
        .and_then(T::from_proto)
        .map_err(|it| it.in_field(field))
}

impl ProtoField<v1::DispatchRule> for DispatchRule {
    fn to_proto(&self) -> v1::DispatchRule {
        v1::DispatchRule {
            id: self.id.clone(),
            line: Some(self.line.to_proto()),
            added: Some(self.added.to_proto()),
            key: self.key.clone(),
            log_index: self.log_index.0,
            withdrawn: self.withdrawn.to_proto(),
        }
    }

    fn from_proto(message: v1::DispatchRule) -> Result<Self, FieldError> {
        let v1::DispatchRule { id, line, added, key, log_index, withdrawn } = message;
        let (line, added) = (required("line", line)?, required("added", added)?);
        let mut rule = Self::new(id, line, added, key, LogIndex(log_index));
        rule.withdrawn = ProtoField::from_proto(withdrawn)?;
        Ok(rule)
    }
}

impl ProtoField<v1::GetFilingResponse> for FilingReport {
    fn to_proto(&self) -> v1::GetFilingResponse {
        v1::GetFilingResponse { filing: Some(self.filing.to_proto()), rules: self.rules.to_proto() }
    }

    fn from_proto(message: v1::GetFilingResponse) -> Result<Self, FieldError> {
        let mut report = Self::default();
        report.filing = required("filing", message.filing)?;
        report.rules = ProtoField::from_proto(message.rules)?;
        Ok(report)
    }
}
