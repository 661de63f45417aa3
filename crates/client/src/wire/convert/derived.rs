//! Derived files, jobs and media workers.

use std::collections::BTreeMap;

use crate::{
    core::derived::{
        Derivation, Derivatives, DerivedFile, DerivedKind, Job, JobCounts, JobKind, JobState,
        MediaStatus, MediaWorker,
    },
    wire::{FieldError, ProtoField, proto_field::text_in_proto, proto_message, v1},
};

text_in_proto!(DerivedKind, JobKind, JobState);
proto_message!(Derivation => v1::Derivation { kind, media_type, tool, settings, facts });
proto_message!(DerivedFile => v1::DerivedFile {
    id, original, original_blake3, size, blake3, made_by, log_index,
} required { derivation, sealed_at });
proto_message!(Job => v1::Job { kind, state, attempts, percent, worker, code, detail });
proto_message!(Derivatives => v1::Derivatives {
    original, files, jobs, may_watch, original_needs_grant,
});
proto_message!(MediaWorker => v1::MediaWorker { name, kinds, problems } required { reported_at });
proto_message!(JobCounts => v1::JobCounts { queued, running, done, failed, excluded });
proto_message!(MediaStatus => v1::MediaStatus { workers, classifications } required { jobs });

/// A sorted list, because a map has no fixed encoding.
impl ProtoField<Vec<v1::DerivationFact>> for BTreeMap<String, String> {
    fn to_proto(&self) -> Vec<v1::DerivationFact> {
        self.clone().into_iter().map(|(name, value)| v1::DerivationFact { name, value }).collect()
    }

    fn from_proto(sent: Vec<v1::DerivationFact>) -> Result<Self, FieldError> {
        Ok(sent.into_iter().map(|it| (it.name, it.value)).collect())
    }
}
