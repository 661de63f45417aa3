//! Stores key sets, signed checkpoints and their endorsements, after verifying them (ADR 25).

use custos_core::{Rejection, RejectionCode, Rule, Timestamp};
use custos_verify::{
    Invalid,
    key_set::{KEY_SETS_MAX, KeySet, Restored, Trust},
    note::{Checkpoint, Note},
    time_stamp::TimeStamp,
};
use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};

use crate::{
    Envelope, Kv, KvRead, Outcome,
    cluster::operation::check_operator,
    proofs::{Endorsement, LogState, Publication, checkpoint_at},
    stored::{
        access::signatures::{self, Newest},
        cluster,
        custody::custody_log,
    },
};

pub(crate) fn publish(
    kv: &mut impl Kv,
    envelope: &Envelope,
    publication: &Publication,
) -> Result<Outcome, Rejection> {
    check_operator(&envelope.actor)?;
    let published = match publication {
        Publication::KeySet(note) => publish_key_set(kv, note),
        Publication::Checkpoint(note) => verified_size(kv, note).map(|size| {
            if size > Newest::Signed.size(kv) {
                Newest::Signed.save(kv, note);
            }
        }),
        Publication::Endorsement(endorsement) => endorse(kv, endorsement),
    };
    let rejection = |Invalid(it)| Rejection::new(RejectionCode::InvalidValue, Rule::I8, "note", it);
    published.map(|()| Outcome::Published).map_err(rejection)
}

fn invalid<T>(reason: &str) -> Result<T, Invalid> {
    Err(Invalid(reason.to_owned()))
}

fn publish_key_set(kv: &mut impl Kv, given: &str) -> Result<(), Invalid> {
    let note = Note::parse(given)?;
    let (next, state) = (KeySet::parse(note.text)?, LogState::read(kv));
    if state.keys.as_ref() == Some(&next) {
        return Ok(());
    }
    if state.next_key_set(next.keys.clone(), next.recovery.clone()).as_ref() != Some(&next) {
        return invalid("does not follow the current key set");
    }
    if next.number > KEY_SETS_MAX as u64 {
        return invalid("exceeds the limit of 1,024 key sets");
    }
    let signers = state.signers_of(&next);
    if signers.signatures(&note) < signers.quorum() {
        return invalid("is not signed by a quorum");
    }
    signatures::add_key_set(kv, next.number, given);
    Newest::Signed.delete(kv);
    Ok(())
}

/// Checks that a note is a checkpoint of this log that a quorum of the current keys has signed.
fn verified_size(kv: &impl KvRead, note: &str) -> Result<u64, Invalid> {
    let Some(keys) = signatures::key_set(kv) else { return invalid("there is no key set yet") };
    let (checkpoint, _) = Trust::new(keys).accept(note)?;
    match checkpoint_at(kv, checkpoint.size) {
        Some(own) if own == checkpoint => Ok(own.size),
        _ => invalid("is not a checkpoint of this log"),
    }
}

fn endorse(kv: &mut impl Kv, endorsement: &Endorsement) -> Result<(), Invalid> {
    let Endorsement { note, time_stamp } = endorsement;
    let size = verified_size(kv, note)?;
    match time_stamp {
        Some(response) => {
            TimeStamp::parse(response, &Sha256::digest(note).into())?;
            if size > signatures::stamped_size(kv) {
                signatures::add_time_stamp(kv, size, endorsement);
            }
        }
        None if size >= Newest::Cosigned.size(kv) => Newest::Cosigned.save(kv, note),
        None => {}
    }
    Ok(())
}

/// Gives a restored log a new origin, because the old one may have grown after the backup. Returns
/// the origin.
pub(crate) fn start_new_log(kv: &mut impl Kv, now: Timestamp, token: [u8; 16]) -> String {
    let from: Checkpoint = checkpoint_at(kv, custody_log::size(kv)).expect("the current size");
    let cluster = cluster::origin(kv).expect("the cluster is initialized");
    let origin = format!("{cluster}/{}", HEXLOWER.encode(&Sha256::digest(token)[..4]));
    let time_ms = u64::try_from(now.as_millis()).unwrap_or_default();
    signatures::save_origin(kv, &origin, &Restored { time_ms, from });
    Newest::Signed.delete(kv);
    origin
}
