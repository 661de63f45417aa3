//! Field lists of dispatch rules, attribution and the health of stations.

use custos_core::{
    filing::{
        AttributionDecision, AttributionReport, DispatchLine, DispatchRule, DispatchVerdict, Doubt,
        Filing, FilingReport, PendingAttribution, Unattributed,
    },
    station::{StationProblem, StationReport, StationState, StationStatus},
};

use super::inspections::open_enums;
use crate::{FieldError, ProtoField, proto_message, v1};

open_enums!(Doubt, StationState, Unattributed);
proto_message!(AttributionReport => v1::AttributionReport {
    person, officer, conflicting, pending, decisions
});
proto_message!(DispatchVerdict => v1::DispatchVerdict {
    problem, problem_field, rule, matching, filed, doubtful
});
proto_message!(Filing => v1::Filing {
    attributed_to, officer, unattributed, rule, doubt, candidates, hold_undecided
});
proto_message!(StationReport => v1::StationReport {
    version, time, interval_seconds, waiting_files, waiting_bytes, oldest_waiting_since,
    free_bytes, total_bytes, cameras, problems, omitted_problems
});
proto_message!(StationStatus => v1::StationStatus {
    id, org_unit, state, reported_at, report, clock_ahead_ms, oldest_waiting_seconds, problems
});
proto_message!(StationProblem => v1::StationProblem { kind, subject, detail, since });
proto_message!(DispatchLine => v1::DispatchLine { officer, case, stage, reference } required { from, until });
proto_message!(PendingAttribution => v1::PendingAttribution { person } required { requested });
proto_message!(AttributionDecision => v1::AttributionDecision {
    person, officer, previous_person, previous_officer, overruled, log_index,
} required { requested, approved });
proto_message!(DispatchRule => v1::DispatchRule { id, key, log_index, withdrawn } required { line, added });
proto_message!(FilingReport => v1::GetFilingResponse { rules } required { filing });
