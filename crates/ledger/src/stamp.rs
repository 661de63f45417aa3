//! The time that the leader gives to a batch of commands.

use custos_core::Timestamp;
use custos_wire::proto_message;

use crate::proto;

/// The time of a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stamp {
    /// What cluster time follows in protocol 1.
    pub time: Timestamp,
    /// What it follows from protocol 2 on. `None` if the leader has not reached a majority.
    pub reading: Option<ClockReading>,
}

impl From<Timestamp> for Stamp {
    fn from(time: Timestamp) -> Self {
        Self { time, reading: None }
    }
}

/// Wall time and monotonic time of one moment. Two readings of the same leadership show how much
/// time has really passed between them, and so whether the wall clock was set.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockReading {
    /// The clock of the ledger: the lower median of the voters' wall clocks.
    pub clock: Timestamp,
    /// `clock` at the start of the leadership, which it identifies.
    pub since: Timestamp,
    /// Monotonic time since then.
    pub elapsed_ms: i64,
}

proto_message!(ClockReading => proto::ClockReading { elapsed_ms }
    renamed { clock as clock_ms, since as since_ms });
