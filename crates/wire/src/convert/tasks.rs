//! Tasks and failed copies.

use custos_core::{
    records::CopyFailure,
    tasks::{Task, WorkList},
};

use crate::{FieldError, ProtoField, proto_field::text_in_proto, proto_message, v1};

text_in_proto!(WorkList);
proto_message!(CopyFailure => v1::CopyFailure { copy } required { failed });

impl ProtoField<v1::Task> for Task {
    fn to_proto(&self) -> v1::Task {
        let Self { kind, id, case, org_unit, causes, detail, person, overdue, .. } = self.clone();
        let (evidence, time) = (self.evidence.to_proto(), self.time.to_proto());
        v1::Task { kind, id, evidence, case, org_unit, causes, detail, person, time, overdue }
    }

    fn from_proto(sent: v1::Task) -> Result<Self, FieldError> {
        let mut task = Self::new(&sent.kind, sent.id);
        task.evidence =
            ProtoField::from_proto(sent.evidence).map_err(|it| it.in_field("evidence"))?;
        task.time = ProtoField::from_proto(sent.time).map_err(|it| it.in_field("time"))?;
        (task.case, task.org_unit, task.person) = (sent.case, sent.org_unit, sent.person);
        (task.causes, task.detail, task.overdue) = (sent.causes, sent.detail, sent.overdue);
        Ok(task)
    }
}
