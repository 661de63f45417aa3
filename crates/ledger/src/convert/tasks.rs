//! Work lists, the reports behind alarms, and the settings of the policy.

use custos_core::records::PolicySettings;
use custos_wire::{FieldError, ProtoField, proto_message};

use super::field;
use crate::{
    alarms::{EndorserFault, EndorserFaults},
    proto::{self, internal},
    tasks::{ListTasks, TaskPage},
};

proto_message!(ListTasks => internal::TaskListing { list, org_unit, found, after, limit }
    renamed { now as now_ms });
proto_message!(TaskPage => internal::TaskPage { tasks, next });
proto_message!(EndorserFaults => proto::EndorserFaults { faults });
proto_message!(EndorserFault => proto::EndorserFault { kind, name, error });

impl ProtoField<proto::PolicySettings> for PolicySettings {
    fn to_proto(&self) -> proto::PolicySettings {
        proto::PolicySettings { settings: ProtoField::to_proto(self) }
    }

    fn from_proto(stored: proto::PolicySettings) -> Result<Self, FieldError> {
        field("settings", stored.settings)
    }
}
