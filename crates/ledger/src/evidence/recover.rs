//! Seals evidence again that was sealed after the backup from which the ledger was restored
//! (ADR 26).

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Rule, ShardSlot,
};
use custos_verify::{key_set::recovery_message, note::is_signature};
use sha2::{Digest, Sha256};

use super::{
    seal,
    uploads::{check_placement_group, check_wrapped_key},
};
use crate::{
    Envelope, Kv, Outcome, RecoverEvidence,
    apply::{
        check_opener,
        checks::{check_actor, reject},
    },
    cluster::operation::check_operator,
    custody::{self, NewEntry},
    derived::files,
    holdings::Coverage,
    stored::{
        access::signatures,
        cluster::group_items,
        evidence::{self, EvidenceLifecycle, data_key, uploads},
        retention::clock::Clock,
    },
};

/// Repeating the command changes nothing. The permissions of the uploader are not checked again:
/// the backup can lack its registration.
pub(crate) fn recover(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &Clock,
    item: &RecoverEvidence,
) -> Result<Outcome, Rejection> {
    let RecoverEvidence { upload_key, session, wrapped_key, parts, signature, origin } = item;
    check_operator(&envelope.actor)?;
    if signatures::origin(kv).1.is_none() {
        let reason = "was never restored, so it has lost no evidence";
        return reject(RejectionCode::InvalidState, Rule::I3, "ledger", reason);
    }
    let key = signatures::key_set(kv).and_then(|keys| keys.recovery);
    let message = recovery_message(&item.digest());
    if !key.is_some_and(|key| is_signature(&key.public, &message, signature)) {
        let reason = "is not one of the recovery key in the key set";
        return reject(RejectionCode::PermissionDenied, Rule::I8, "signature", reason);
    }
    check_actor(&session.actor)?;
    session.descriptor.check()?;
    check_wrapped_key(wrapped_key)?;
    // Gateways keep only the keys that the ledger knows.
    let keks = data_key::KekState::load(kv).keks;
    if !keks.is_empty() && !keks.iter().any(|it| wrapped_key.get(1..9) == Some(&it.key.id)) {
        let reason = "needs a key-encryption key from after the backup; repeat the rotations first, \
                      see `custos kek status`";
        return reject(RejectionCode::InvalidState, Rule::I3, "wrapped_key", reason);
    }
    check_placement_group(kv, session)?;
    seal::check_parts(parts)?;
    origin.iter().try_for_each(|it| files::check_origin(kv, it).map(drop))?;
    let id = session.evidence_id;
    let open = match evidence::load(kv, id) {
        Some(EvidenceLifecycle::Sealed(record) | EvidenceLifecycle::Derived(record)) => {
            return Ok(Outcome::Sealed(record));
        }
        Some(EvidenceLifecycle::Open(open)) => {
            check_opener(&open.actor, &session.actor)?;
            *open
        }
        Some(_) => {
            let reason = "was aborted or destroyed";
            return reject(RejectionCode::InvalidState, Rule::I3, "evidence", reason);
        }
        None => {
            // The station can have uploaded the file again since the restore.
            if origin.is_none() && uploads::evidence_of(kv, *upload_key).is_none() {
                uploads::save(kv, *upload_key, id);
            }
            uploads::add_open(kv, &session.actor);
            group_items::add_upload(kv, session.placement_group, id);
            data_key::save(kv, id, wrapped_key);
            session.clone()
        }
    };
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "recover_evidence")
        .with(ParameterKey::PreviousTime, session.opened_at);
    let entry = NewEntry::new(envelope, clock.time, CustodyEvent::ClusterChanged, parameters);
    custody::enter(kv, &NewEntry { evidence_id: Some(id), ..entry });

    let salt = Sha256::new().chain_update([10]).chain_update(envelope.entry_salt).finalize();
    let entry_salt = *salt.first_chunk().expect("a digest has 32 bytes");
    let of_uploader = Envelope { actor: session.actor.clone(), entry_salt, ..envelope.clone() };
    // It is unknown where the shards are, so each disk checks its slot.
    let incomplete = (0..).map(ShardSlot).take(open.profile.total()).collect();
    let coverage = Coverage { incomplete, ..Coverage::default() };
    if let Some(origin) = origin {
        return Ok(files::complete(kv, &of_uploader, clock.time, open, parts, origin, coverage));
    }
    let details = &Default::default();
    let stored = seal::Stored { gateway: None, coverage, properties: None, details };
    Ok(seal::complete(kv, &of_uploader, clock, open, parts, stored))
}
