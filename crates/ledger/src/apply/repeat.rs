//! Retried commands. If the outcome of a command is unknown, the client sends it again with the
//! same request ID. The retry can arrive late or twice, and other commands can come in between. It
//! returns the first result and changes nothing (invariant I6).
//!
//! A retried view continues the recorded one, and releases the data key again. Therefore its actor
//! must still have access.
//!
//! Most commands are remembered by request ID for some time (`stored/request_memory.rs`). Commands
//! of uploads are not: their content identifies the result forever, which saves a write. Rejections
//! are remembered too. Otherwise a late retry could execute a command that its sender believes
//! rejected, or enter the same rejected attempt twice.

use custos_core::{Actor, LogIndex, Rejection, RejectionCode, Rule};
use custos_wire::ProtoField;
use prost::Message;
use sha2::{Digest, Sha256};

use super::{context::CommandContext, restore};
use crate::{
    Command, Envelope, Kv, KvRead, Outcome, Stamp,
    access::keys,
    evidence::views,
    proto, retention,
    stored::{
        apply::request_memory::{self, RememberedResult},
        evidence::uploads,
        retention::clock::Clock,
    },
};

pub(crate) enum Repeat {
    /// The command was executed before, with this result.
    Done(Result<Outcome, Rejection>),
    /// The request ID was used for another command, or for a view that can no longer continue.
    Rejected(Rejection),
    New,
}

/// Looks up a command by its request ID. `stamped` is the time at which it arrives.
pub(crate) fn find(kv: &impl KvRead, envelope: &Envelope, clock: &Clock, stamped: Stamp) -> Repeat {
    let Some(remembered) = request_memory::load(kv, &envelope.request_id) else {
        return Repeat::New;
    };
    if remembered.digest != digest(envelope) {
        return Repeat::Rejected(names_another_command());
    }
    match remembered.result {
        RememberedResult::Final(result) => Repeat::Done(result),
        RememberedResult::View(log_index) => {
            let clock = retention::clock::preview(kv, clock, stamped);
            match resume_view(kv, envelope, &clock, log_index) {
                Ok(outcome) => Repeat::Done(Ok(outcome)),
                Err(rejection) => Repeat::Rejected(rejection),
            }
        }
    }
}

fn resume_view(
    kv: &impl KvRead,
    envelope: &Envelope,
    clock: &Clock,
    log_index: LogIndex,
) -> Result<Outcome, Rejection> {
    let Command::RecordView(request) = &envelope.command else {
        unreachable!("the digest covers the command");
    };
    keys::check(kv, &envelope.actor)?;
    restore::check_confirmed(kv, clock, &envelope.command)?;
    views::resume(kv, &CommandContext::new(kv, envelope, clock)?, request, log_index)
}

/// Remembers the result of a [`Repeat::New`] command, unless a retry finds it by its content.
pub(crate) fn remember(
    kv: &mut impl Kv,
    clock: &mut Clock,
    envelope: &Envelope,
    result: &Result<Outcome, Rejection>,
) {
    // The upload of a known key determines the result, also if it is a rejection. An attempt of
    // another actor is in the custody log, and a retry must not enter it again.
    if let (Command::OpenUpload { upload_key, .. }, Err(rejection)) = (&envelope.command, result)
        && rejection.code != RejectionCode::NotOwner
        && uploads::evidence_of(kv, *upload_key).is_some()
    {
        return;
    }
    request_memory::remember(kv, clock, &envelope.request_id, || digest(envelope), result);
}

fn names_another_command() -> Rejection {
    let reason = "was already used for another command; use a new one for each request";
    Rejection::new(RejectionCode::RequestIdReused, Rule::R26, "request_id", reason)
}

/// Hashes actor and command. The fingerprint is left out, so that renewing a certificate does not
/// change the digest.
fn digest(envelope: &Envelope) -> [u8; 32] {
    let actor = Actor { fingerprint: [0; 32], ..envelope.actor.clone() };
    let content = proto::Envelope {
        actor: Some(actor.to_proto()),
        command: Some(envelope.command.to_proto()),
        ..Default::default()
    };
    Sha256::digest(content.encode_to_vec()).into()
}
