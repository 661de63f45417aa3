//! Which version of the protocols a command or a setting needs (ADR 31). A member of the ledger stops
//! at a command that it does not know, so a gateway sends none that is newer than its cluster.

use custos_core::{
    records::{RecordsCommand, Setting},
    redaction::RedactionStep,
};

use crate::{
    Command,
    derived::DerivedCommand,
    maintenance::{PROTOCOL_2, PROTOCOL_3},
    tokens::{OpenLink, TokenCommand},
};

/// Members with protocol 2 reject a longer ID of a mask.
const MASK_ID_BYTES_IN_PROTOCOL_2: usize = 24;

impl Command {
    /// Returns the oldest version of the protocols in which a gateway may send it.
    #[must_use]
    pub fn protocol(&self) -> u32 {
        match self {
            Self::Records { command, .. } => records_protocol(command),
            Self::Token(TokenCommand::OpenLink(OpenLink { visitor: Some(_), .. })) => PROTOCOL_3,
            Self::Derived(it) => derived_protocol(it),
            Self::Token(TokenCommand::Account(_)) => PROTOCOL_2,
            _ => 1,
        }
    }
}

fn derived_protocol(command: &DerivedCommand) -> u32 {
    let has_long_id = |step: &RedactionStep| {
        let RedactionStep::Save { draft, .. } = step else { return false };
        draft.masks.iter().any(|it| it.id.len() > MASK_ID_BYTES_IN_PROTOCOL_2)
    };
    match command {
        DerivedCommand::ConfirmRedaction(_) => PROTOCOL_3,
        DerivedCommand::AdvanceRedaction(it) if has_long_id(&it.step) => PROTOCOL_3,
        _ => PROTOCOL_2,
    }
}

fn records_protocol(command: &RecordsCommand) -> u32 {
    match command {
        RecordsCommand::UpdatePolicySettings(it) => {
            it.settings.iter().map(|(name, _)| setting_protocol(name)).fold(PROTOCOL_2, u32::max)
        }
        _ => command.rules().protocol,
    }
}

/// Returns the first version of the protocols in which a command can name a setting.
pub(crate) fn setting_protocol(name: &str) -> u32 {
    match Setting::from_name(name) {
        Some(Setting::PlayerLinks | Setting::RestrictPlayerLinks) => PROTOCOL_3,
        _ => PROTOCOL_2,
    }
}
