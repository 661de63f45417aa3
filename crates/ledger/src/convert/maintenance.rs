//! Commands that servers send by themselves, and their queries.

use custos_wire::{proto_message, proto_oneof};

use crate::{
    maintenance::{
        ChargeUpload, MaintenanceCommand, MaintenanceStatus, RewrapKeys, UsedCertificate,
    },
    proto::{self, internal},
    sign_on::{Provider, ProviderKey, SignOnState},
};

proto_oneof!(MaintenanceCommand => proto::maintenance_command::Command {
    ReportProcess, RewrapKeys, ChargeUpload, PublishProvider, RecordCertificate, ReportStation, ReportEndorsers,
    JoinStation,
});
proto_message!(RewrapKeys => proto::RewrapKeys {});
proto_message!(ChargeUpload => proto::ChargeUpload { evidence_id });
proto_message!(UsedCertificate => proto::UsedCertificate { fingerprint, key, holder, issuer }
    renamed { valid_from as valid_from_ms, valid_until as valid_until_ms });
proto_message!(Provider => proto::Provider {
    issuer, authorization_endpoint, token_endpoint, keys,
});
proto_message!(ProviderKey => proto::ProviderKey { id, algorithm, public, exponent });
proto_message!(MaintenanceStatus => internal::MaintenanceStatus { quotas, pending_recoveries } required { keys });
proto_message!(SignOnState => internal::SignOnResponse { policy, provider });
