//! Commands and strong reads are linearizable (invariant I6).
//!
//! The log gives the order of all commands, so no search is needed. A command takes effect at its
//! position in the log, with the outcome that the ledger computes there. A read takes effect after
//! an entry whose state gives its response. The check is that this order agrees with time: an
//! operation that began after another one had returned must come after it.
//!
//! Each operation gets the earliest position that its response allows. A position only restricts
//! later operations, so if these positions do not agree with time, no others do: the check is
//! exact. A command with an unknown outcome can have any position after its start, or none. A
//! command that was reported as failed must have none.

use std::collections::BTreeMap;

use custos_core::Rejection;
use custos_ledger::{CommandBatch, MemoryKv, Outcome, Query, QueryResponse};
use openraft::EntryPayload;

use crate::simulation::history::{Call, History, Moment, Operation, Reply, hex};

/// Number of steps before which an operation takes effect.
type Position = usize;

/// One command in the log.
struct Step {
    outcome: Result<Outcome, Rejection>,
    /// When its entry was first applied on any node.
    committed: Moment,
}

/// The log, executed by the ledger.
struct Reference {
    steps: Vec<Step>,
    /// States by the number of steps.
    states: Vec<MemoryKv>,
    /// Positions by salt, which identifies an attempt. A duplicated message has several.
    locations: BTreeMap<[u8; 16], Vec<Position>>,
}

pub(super) fn check(history: &History) -> Result<(), String> {
    let reference = Reference::of(history)?;
    // Starts and ends of all operations in order.
    let mut events: Vec<(Moment, bool, &Operation)> = Vec::new();
    for operation in &history.operations {
        events.push((operation.invoked, true, operation));
        if let Some((returned, _)) = &operation.reply {
            events.push((*returned, false, operation));
        }
    }
    events.sort_unstable_by_key(|(moment, ..)| *moment);

    let mut floor: Position = 0;
    let mut floors: BTreeMap<Moment, Position> = BTreeMap::new();
    for (_, begins, operation) in events {
        if begins {
            floors.insert(operation.invoked, floor);
            reference.check_not_before(operation, floor)?;
        } else {
            let position = reference.position(operation, floors[&operation.invoked])?;
            floor = floor.max(position.unwrap_or(0));
        }
    }
    Ok(())
}

impl Reference {
    fn of(history: &History) -> Result<Self, String> {
        let mut state = MemoryKv::new();
        let mut reference =
            Self { steps: Vec::new(), states: vec![state.clone()], locations: BTreeMap::new() };
        for committed in history.committed.values() {
            let EntryPayload::Normal(batch) = &committed.entry.payload else { continue };
            let batch = CommandBatch::decode(&batch.bytes).map_err(|error| error.to_string())?;
            for envelope in &batch.envelopes {
                let outcome = custos_ledger::apply(&mut state, envelope, batch.stamped);
                reference.steps.push(Step { outcome, committed: committed.moment });
                reference.states.push(state.clone());
                let locations = reference.locations.entry(envelope.entry_salt).or_default();
                locations.push(reference.steps.len());
            }
        }
        Ok(reference)
    }

    /// Checks that a command takes effect after the operations that had returned when it began.
    fn check_not_before(&self, operation: &Operation, floor: Position) -> Result<(), String> {
        let Call::Command(envelope) = &operation.call else { return Ok(()) };
        let first =
            self.locations.get(&envelope.entry_salt).and_then(|locations| locations.first());
        match first {
            Some(position) if *position <= floor => Err(format!(
                "command {} took effect at step {position}, but began after step {floor} had \
                 returned",
                hex(&envelope.entry_salt[..4])
            )),
            _ => Ok(()),
        }
    }

    /// Returns the earliest position that the reply allows, or `None` if it implies no position.
    fn position(&self, operation: &Operation, floor: Position) -> Result<Option<Position>, String> {
        let Some((returned, reply)) = &operation.reply else { return Ok(None) };
        let (envelope, outcome) = match (&operation.call, reply) {
            (Call::Read(query), Reply::Read(response)) => {
                return self.position_of_read(query, response, floor, *returned).map(Some);
            }
            (Call::Command(envelope), Reply::Done(outcome)) => (envelope, Ok((**outcome).clone())),
            (Call::Command(envelope), Reply::Rejected(rejection)) => {
                (envelope, Err(rejection.clone()))
            }
            (Call::Command(envelope), Reply::Failed) => {
                let attempt = hex(&envelope.entry_salt[..4]);
                return match self.locations.get(&envelope.entry_salt) {
                    None => Ok(None),
                    Some(steps) => {
                        Err(format!("command {attempt} failed but took effect at steps {steps:?}"))
                    }
                };
            }
            _ => return Ok(None),
        };
        self.position_of_command(&envelope.entry_salt, &outcome, *returned).map(Some)
    }

    fn position_of_command(
        &self,
        salt: &[u8; 16],
        outcome: &Result<Outcome, Rejection>,
        returned: Moment,
    ) -> Result<Position, String> {
        let attempt = hex(&salt[..4]);
        let locations = self.locations.get(salt).map(Vec::as_slice).unwrap_or_default();
        let fits = |position: &&Position| {
            let step = &self.steps[**position - 1];
            step.committed < returned && step.outcome == *outcome
        };
        locations.iter().find(fits).copied().ok_or_else(|| {
            format!("command {attempt} returned {outcome:?}, unlike any of the steps {locations:?}")
        })
    }

    fn position_of_read(
        &self,
        query: &Query,
        response: &QueryResponse,
        floor: Position,
        returned: Moment,
    ) -> Result<Position, String> {
        let last = self.steps.partition_point(|step| step.committed < returned);
        let fits = |position: &Position| {
            custos_ledger::query(&self.states[*position], query).as_ref() == Ok(response)
        };
        (floor..=last).find(fits).ok_or_else(|| {
            format!(
                "{query:?} returned {response:?}, unlike the state after steps {floor}..={last}"
            )
        })
    }
}
