//! Which version of the protocols a command or a setting needs (ADR 31). A member of the ledger stops
//! at a command that it does not know, so a gateway sends none that is newer than its cluster.

use custos_core::records::{AnyCommand, Setting};

use crate::{
    Command,
    derived::DerivedCommand,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    tokens::{OpenLink, TokenCommand},
};

impl Command {
    /// Returns the oldest version of the protocols in which a gateway may send it.
    #[must_use]
    pub fn protocol(&self) -> u32 {
        match self {
            Self::Records { command, .. } => records_protocol(command),
            Self::Token(TokenCommand::OpenLink(OpenLink { visitor: Some(_), .. })) => PROTOCOL_3,
            Self::Derived(it) if matches!(**it, DerivedCommand::ConfirmRedaction(_)) => PROTOCOL_3,
            Self::Token(TokenCommand::Account(_)) | Self::Derived(_) => PROTOCOL_2,
            _ => 1,
        }
    }
}

fn records_protocol(command: &AnyCommand) -> u32 {
    match command {
        AnyCommand::UpdatePolicySettings(it) => {
            it.settings.iter().map(|(name, _)| setting_protocol(name)).fold(PROTOCOL_2, u32::max)
        }
        AnyCommand::IncludeNotes(_) => PROTOCOL_3,
        _ if command.of_first_release().is_none() => PROTOCOL_2,
        _ => 1,
    }
}

/// Returns the first version of the protocols in which a command can name a setting.
pub(crate) fn setting_protocol(name: &str) -> u32 {
    match Setting::from_name(name) {
        Some(Setting::PlayerLinks | Setting::RestrictPlayerLinks) => PROTOCOL_3,
        _ => PROTOCOL_2,
    }
}
