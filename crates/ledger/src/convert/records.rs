//! Commands, queries and responses on records. `custos-wire` converts the public messages in them.

use custos_core::records::{
    ClockQuery, CompleteDestruction, HistoryPage, ListPage, RecordInspection, RecordName,
    RecordPage, RecordsCommand, RecordsQuery, RecordsResponse, SigningQuery,
};
use custos_wire::{proto_message, proto_oneof};

use crate::proto::{self, internal};

proto_message!(CompleteDestruction => proto::CompleteDestruction { disposition, evidence });
proto_message!(RecordInspection => proto::RecordInspection { evidence, view, properties, reason });

macro_rules! stored_commands {
    ($($name:ident $permission:tt $fields:tt)+) => {
        proto_oneof!(RecordsCommand => proto::records_command::Command { $($name),+ });
    };
}
custos_core::with_commands!(stored_commands);

proto_message!(RecordName => internal::RecordName { kind, id });
proto_message!(HistoryPage => internal::HistoryPage { kind, id, after, limit });
proto_message!(ListPage => internal::ListPage { list, kind, org_unit, prefix, after, limit });
proto_message!(crate::finding::FindRecords => internal::FindRecords {
    kind, text, ids, org_unit, role, issued_to, active_only, mine, declassifying, case_state, case_type, offset,
    limit
});
proto_message!(crate::finding::FoundRecords => internal::FoundRecords { items, total });
proto_message!(ClockQuery => internal::ClockQuery { limit });
proto_message!(SigningQuery => internal::SigningQuery { caller, now });
proto_message!(RecordPage => internal::RecordPage { items, next });
proto_oneof!(RecordsQuery => internal::records_query::Query {
    Record, History, List, RetentionStatus, Case, Clock, DestructionRecord, Sample, Signing,
});
proto_oneof!(RecordsResponse => internal::records_response::Response {
    Records, RetentionStatus, Case, Clock, DestructionRecord, Sample, Signing,
});
