use std::sync::Arc;

use custos_core::Actor;
use custos_ledger::{Command, Envelope};
use custos_ports::Entropy;

/// The random source of the operating system.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct SystemEntropy;

impl Entropy for SystemEntropy {
    fn fill(&self, out: &mut [u8]) {
        aws_lc_rs::rand::fill(out).expect("the operating system provides random bytes");
    }
}

/// Returns the envelope of a command that the process itself sends to the ledger.
pub(crate) fn system_envelope(command: Command, entropy: &Arc<dyn Entropy>) -> Envelope {
    Envelope {
        signature: None,
        request_id: entropy.array(),
        actor: Actor::system(),
        entry_salt: entropy.array(),
        command,
    }
}
