//! Which version of the protocols a command or a setting needs (ADR 31). A member of the ledger stops
//! at a command that it does not know, so a gateway sends none that is newer than its cluster.

use custos_core::{
    records::{RecordsCommand, RecordsPolicy, Setting},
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
            let settings = it.settings.iter().map(|(name, _)| setting_protocol(name));
            settings.chain(it.policy.as_ref().map(policy_protocol)).fold(PROTOCOL_2, u32::max)
        }
        RecordsCommand::UpdatePolicy(it) => policy_protocol(&it.policy),
        _ => command.rules().protocol,
    }
}

/// Members with protocol 2 decode only the figures of protocol 1 in a policy.
fn policy_protocol(policy: &RecordsPolicy) -> u32 {
    let newest = policy
        .supervision
        .assessment_weights
        .iter()
        .map(|it| it.figure.protocol())
        .fold(1, u32::max);
    if newest == PROTOCOL_2 { PROTOCOL_3 } else { newest }
}

/// Returns the first version of the protocols in which a command can name a setting.
pub(crate) fn setting_protocol(name: &str) -> u32 {
    match Setting::from_name(name) {
        Some(Setting::PlayerLinks | Setting::RestrictPlayerLinks) => PROTOCOL_3,
        _ => PROTOCOL_2,
    }
}

#[cfg(test)]
mod tests {
    use custos_core::{records::UpdatePolicy, statistics::Figure};

    use super::*;

    #[test]
    fn older_members_get_no_policy_that_they_cannot_decode() {
        let mut policy = RecordsPolicy::standard();
        assert_eq!(records_protocol(&UpdatePolicy { policy: policy.clone() }.into()), 1);
        policy.supervision.assessment_weights[0].figure = Figure::MissingNotes;
        assert_eq!(records_protocol(&UpdatePolicy { policy }.into()), PROTOCOL_3);
    }
}
