//! Limits of the store (invariant I10). Sizes are in bytes, `_ITEMS_` are counts.

use crate::core::records::AnyCommand;
pub use crate::shared::limits::*;

/// Returns the size limit of a command on records.
#[must_use]
pub fn command_bytes_max(command: &AnyCommand) -> usize {
    match command {
        AnyCommand::UpdatePolicy(_)
        | AnyCommand::UpdatePolicySettings(_)
        | AnyCommand::ApproveChange(_) => POLICY_COMMAND_BYTES_MAX,
        _ => COMMAND_BYTES_MAX,
    }
}
