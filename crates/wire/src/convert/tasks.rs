//! Tasks and failed copies.

use custos_core::{
    records::CopyFailure,
    tasks::{Task, WorkList},
};

use crate::{FieldError, ProtoField, proto_field::text_in_proto, proto_message, v1};

text_in_proto!(WorkList);
proto_message!(CopyFailure => v1::CopyFailure { copy } required { failed });

proto_message!(Task => v1::Task { kind, id, evidence, case, org_unit, causes, detail, person, time, overdue });
