//! Tasks, alarms and failed copies.

use crate::{
    core::{
        health::{ClusterAlarm, ClusterAlarmKind},
        records::CopyFailure,
        tasks::{Task, WorkList},
    },
    wire::{FieldError, ProtoField, proto_field::text_in_proto, proto_message, v1},
};

text_in_proto!(WorkList, ClusterAlarmKind);
proto_message!(ClusterAlarm => v1::ClusterAlarm { kind, is_error, subject, message });
proto_message!(CopyFailure => v1::CopyFailure { copy } required { failed });
proto_message!(Task => v1::Task {
    kind, id, evidence, case, org_unit, causes, detail, person, time, overdue,
});
