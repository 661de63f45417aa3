//! Field lists of dispatch rules, attribution and the health of stations.

use super::inspections::{open_enums, open_messages};
use crate::{
    core::{
        filing::{
            DispatchLine, DispatchRule, DispatchVerdict, Doubt, Filing, FilingReport, Unattributed,
        },
        station::{StationProblem, StationReport, StationState, StationStatus},
    },
    wire::{FieldError, ProtoField, proto_message, v1},
};

open_enums!(Doubt, StationState, Unattributed);
open_messages! {
    DispatchVerdict { problem, rule, matching, filed, doubtful }
    Filing { attributed_to, officer, unattributed, rule, doubt, candidates, hold_undecided }
    StationProblem { kind, subject, detail, since }
    StationReport {
        version, time, interval_seconds, waiting_files, waiting_bytes, oldest_waiting_since,
        free_bytes, total_bytes, cameras, problems, omitted_problems
    }
    StationStatus {
        id, org_unit, state, reported_at, report, clock_ahead_ms, oldest_waiting_seconds, problems
    }
}
proto_message!(DispatchLine => v1::DispatchLine { officer, case, stage, reference } required { from, until });
proto_message!(DispatchRule => v1::DispatchRule { id, key, log_index, withdrawn } required { line, added });
proto_message!(FilingReport => v1::GetFilingResponse { rules } required { filing });
