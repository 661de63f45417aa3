//! Commands and queries of derived files.

use custos_core::derived::TranscriptChange;
use custos_wire::{FieldError, ProtoField, proto_message, proto_oneof};

use crate::{
    derived::{
        AbortDerived, AddSibling, AdvanceRedaction, Assignment, AssignmentId, ClaimJob,
        ConfirmRedaction, DerivedCommand, DerivedOutcome, DerivedQuery, DerivedResponse,
        GetAssignment, GetDerivatives, GetMediaStatus, GetPlan, GetRedaction, IsClaimDue,
        ListDerivedShards, ListRedactions, ListTranscriptChanges, OpenDerived, Origin, ReadDerived,
        ReadProposals, ReleasedFile, RequestJob, SealDerived, Shards, StartRedaction, UpdateJob,
    },
    proto::{self, internal},
};

impl ProtoField<Vec<u8>> for AssignmentId {
    fn to_proto(&self) -> Vec<u8> {
        [&self.original.as_bytes()[..], &self.nonce].concat()
    }

    fn from_proto(bytes: Vec<u8>) -> Result<Self, FieldError> {
        let bytes = <[u8; 32]>::from_proto(bytes)?;
        let halves = bytes.as_chunks().0;
        Ok(Self { original: custos_core::EvidenceId::from_bytes(halves[0]), nonce: halves[1] })
    }
}

proto_oneof!(DerivedCommand => proto::derived_command::Command {
    RequestJob, ClaimJob, UpdateJob, AddSibling, OpenDerived, SealDerived, AbortDerived, ReadDerived,
    StartRedaction, AdvanceRedaction, ReadProposals, ConfirmRedaction,
});
proto_message!(RequestJob => proto::RequestJob { original, kind, grant, retry });
proto_message!(ClaimJob => proto::ClaimJob {
    nonce, host, kinds, problems, requested, background, lease_seconds,
});
proto_message!(UpdateJob => proto::UpdateJob { assignment, state, percent, code, detail });
proto_message!(AddSibling => proto::AddSibling { assignment, candidates });
proto_message!(OpenDerived => proto::OpenDerived { original, kind, assignment, wrapped_key }
    required { session });
proto_message!(SealDerived => proto::SealDerived { id, holdings } required { origin, parts });
proto_message!(Origin => proto::DerivedOrigin { original } required { derivation });
proto_message!(AbortDerived => proto::AbortDerived { id });
proto_message!(ReadDerived => proto::ReadDerived { originals, kinds, grant });
proto_message!(StartRedaction => proto::StartRedaction { original, start_ms, end_ms, grant });
proto_message!(AdvanceRedaction => proto::AdvanceRedaction { redaction } required { step });
proto_message!(ReadProposals => proto::ReadProposals { redaction });
proto_message!(ConfirmRedaction => proto::ConfirmRedaction { redaction, reason });

proto_message!(DerivedOutcome => internal::DerivedOutcome { assignment, files, redaction });
proto_message!(Assignment => internal::JobAssignment { id, kind, is_requested, stored, siblings }
    required { original });
proto_message!(ReleasedFile => internal::ReleasedFile {} required { file, view });

proto_oneof!(DerivedQuery => internal::derived_query::Query {
    GetDerivatives, GetAssignment, IsClaimDue, GetMediaStatus, ListTranscriptChanges,
    ListDerivedShards, GetRedaction, ListRedactions, GetPlan,
});
proto_message!(GetDerivatives => internal::DerivativesQuery { evidence, grant }
    renamed { now as now_ms });
proto_message!(GetAssignment => internal::AssignmentQuery { id } renamed { now as now_ms });
proto_message!(IsClaimDue => internal::ClaimQuery {} required { claim } renamed { now as now_ms });
proto_message!(GetMediaStatus => internal::MediaStatusQuery {} renamed { now as now_ms });
proto_message!(ListTranscriptChanges => internal::TranscriptChangesQuery { from });
proto_message!(ListDerivedShards => internal::DerivedShardsQuery { original });
proto_message!(GetRedaction => internal::RedactionQuery { id } renamed { now as now_ms });
proto_message!(ListRedactions => internal::RedactionsQuery { original, after });
proto_message!(GetPlan => internal::AssignmentQuery { id } renamed { now as now_ms });
proto_message!(DerivedResponse => internal::DerivedResponse {
    derivatives, assignment, is_due, changes, shards, redaction, plan,
} required { status, redactions });
proto_message!(Shards => internal::DerivedShards { id, placement_group });
proto_message!(TranscriptChange => internal::TranscriptChange { log_index, original });
