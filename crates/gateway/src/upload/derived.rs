//! The upload of a derived file. It is never resumed: its job makes it again.

use std::pin::pin;

use bytes::Bytes;
use custos_codec::DataKey;
use custos_core::{
    Actor, Blake3Hash, Descriptor, ErrorKind, EvidenceId, EvidenceKind, UploadKey, UploadSession,
    derived::{Derivation, DerivedKind},
    limits::PUSH_DATA_BYTES_MAX,
};
use custos_ledger::{
    Outcome,
    derived::{AbortDerived, AssignmentId, OpenDerived, Origin},
};
use futures::{Stream, StreamExt};

use super::{Upload, cleanup};
use crate::{Gateway, GatewayError};

pub(crate) enum DerivedPart {
    Data(Bytes),
    /// With the hash of the content, if another process has sent it.
    End(Derivation, Option<Blake3Hash>),
}

/// Even a client that knows nothing of derived files shows that this is one.
fn descriptor(original: EvidenceId, derived: DerivedKind) -> Descriptor {
    let (kind, extension) = match derived {
        DerivedKind::ViewingCopy | DerivedKind::RedactedCopy => (EvidenceKind::Video, "mp4"),
        DerivedKind::Poster | DerivedKind::Sprite => (EvidenceKind::Photo, "jpg"),
        _ => (EvidenceKind::Electronic, "json"),
    };
    Descriptor {
        file_name: Some(format!("derived-{derived}-of-{original}.{extension}")),
        source: Some(format!("derived from {original}")),
        ..Descriptor::of_kind(kind)
    }
}

impl Gateway {
    pub(crate) async fn open_derived(
        &self,
        actor: &Actor,
        original: EvidenceId,
        kind: DerivedKind,
        assignment: Option<AssignmentId>,
    ) -> Result<Upload, GatewayError> {
        let (deps, options, now) = (&self.inner.deps, &self.inner.options, self.now());
        let session = Box::new(UploadSession {
            evidence_id: EvidenceId::from_parts(now, deps.entropy.array()),
            actor: actor.clone(),
            descriptor: descriptor(original, kind),
            opened_at: now,
            profile: options.profile,
            chunk_size: options.chunk_size,
            placement_group: self.choose_placement_group(options.profile).await?,
            retain_until: now,
        });
        let key = DataKey::new(deps.entropy.array());
        let wrapped_key = deps.key_ring.wrap(&key, session.evidence_id);
        let open = OpenDerived { original, kind, assignment, session, wrapped_key };
        match self.submit(actor, open.into()).await? {
            Outcome::UploadOpen { session, .. } => {
                Ok(Upload::new(self, *session, UploadKey([0; 32]), key))
            }
            _ => Err(GatewayError::unexpected("OpenDerived")),
        }
    }
}

impl Upload {
    /// Receives and seals a derived file, or else aborts it.
    pub(crate) async fn receive_derived(
        self,
        original: EvidenceId,
        parts: impl Stream<Item = Result<DerivedPart, GatewayError>>,
    ) -> Result<EvidenceId, GatewayError> {
        let (gateway, actor) = (self.gateway.clone(), self.session.actor.clone());
        let UploadSession { evidence_id: id, placement_group, .. } = self.session;
        let sealed = self.seal_derived(original, parts).await;
        // If this fails too, the ledger aborts it at the end of its job, and repair frees the space.
        if sealed.is_err()
            && let Ok(Outcome::Aborted(index)) =
                gateway.submit(&actor, AbortDerived { id }.into()).await
        {
            cleanup::spawn_aborted(gateway, (placement_group, id), index);
        }
        sealed.map(|()| id)
    }

    async fn seal_derived(
        mut self,
        original: EvidenceId,
        parts: impl Stream<Item = Result<DerivedPart, GatewayError>>,
    ) -> Result<(), GatewayError> {
        let mut parts = pin!(parts);
        while let Some(part) = parts.next().await {
            match part? {
                DerivedPart::Data(mut data) => {
                    while !data.is_empty() {
                        let piece = data.split_to(data.len().min(PUSH_DATA_BYTES_MAX));
                        self.push_pieces(self.received, vec![piece]).await?;
                        // One chunk at a time leaves the buffers and the disks to evidence.
                        self.wait_for_writes().await?;
                    }
                }
                DerivedPart::End(derivation, claimed) => {
                    self.write_current().await;
                    self.wait_for_writes().await?;
                    let (size, blake3) = (self.received, self.content_hash().await?);
                    if claimed.is_some_and(|it| it != blake3) {
                        return Err(GatewayError::new(
                            ErrorKind::Integrity,
                            "the file has changed on its way",
                        ));
                    }
                    self.origin = Some(Origin { original, derivation });
                    return self.finish(size, blake3).await.map(drop);
                }
            }
        }
        Err(GatewayError::new(
            ErrorKind::FailedPrecondition,
            "the file or its assignment has ended early",
        ))
    }
}
