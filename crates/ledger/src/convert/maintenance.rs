//! Commands that servers send by themselves, and their queries.

use custos_wire::{proto_message, proto_oneof};

use crate::{
    maintenance::{ChargeUpload, MaintenanceCommand, MaintenanceStatus, RewrapKeys},
    proto::{self, internal},
    sign_on::{Provider, ProviderKey, SignOnState},
};

proto_oneof!(MaintenanceCommand => proto::maintenance_command::Command {
    ReportProcess, RewrapKeys, ChargeUpload, PublishProvider,
});
proto_message!(RewrapKeys => proto::RewrapKeys {});
proto_message!(ChargeUpload => proto::ChargeUpload { evidence_id });
proto_message!(Provider => proto::Provider {
    issuer, authorization_endpoint, token_endpoint, keys,
});
proto_message!(ProviderKey => proto::ProviderKey { id, algorithm, public, exponent });
proto_message!(MaintenanceStatus => internal::MaintenanceStatus { quotas } required { keys });
proto_message!(SignOnState => internal::SignOnResponse { policy, provider });
