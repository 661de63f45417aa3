//! What is suspended after the ledger was restored from a backup (invariants I3, I8). The restored
//! state lacks the holds, cancellations, revocations and deactivations since the backup. Until two
//! persons confirm that these were repeated, nothing is destroyed or revealed because they are
//! missing.

use custos_core::{
    Rejection, Timestamp,
    records::{ClockState, rules::AfterRestore},
};

use crate::{
    Command, KvRead,
    stored::{
        evidence::{self, EvidenceLifecycle},
        retention::clock::Clock,
    },
    tokens::TokenCommand,
};

/// Rejects suspended commands.
pub(crate) fn check_confirmed(
    kv: &impl KvRead,
    clock: &Clock,
    command: &Command,
) -> Result<(), Rejection> {
    match &clock.restored {
        Some(restored)
            if is_suspended(kv, clock.log_time_ahead().unwrap_or(restored.at), command) =>
        {
            ClockState::from(clock.clone()).check_restore_confirmed()
        }
        _ => Ok(()),
    }
}

fn is_suspended(kv: &impl KvRead, restored_at: Timestamp, command: &Command) -> bool {
    match command {
        // The actor or the holder of the grant may have lost access since.
        Command::RecordView { .. }
        | Command::Derived(_)
        | Command::Token(TokenCommand::CreateLink(_) | TokenCommand::OpenLink(_)) => true,
        // The upload may have been sealed since.
        Command::AbortUpload { evidence_id, .. } => matches!(
            evidence::load(kv, *evidence_id),
            Some(EvidenceLifecycle::Open(session)) if session.opened_at <= restored_at
        ),
        Command::Records { command, .. } => command.rules().after_restore != AfterRestore::Allowed,
        _ => false,
    }
}
