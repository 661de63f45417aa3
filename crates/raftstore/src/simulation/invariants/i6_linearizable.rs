//! Commands and strong reads are linearizable (invariant I6).
//!
//! A command takes effect at its position in the log, with the outcome that the ledger computes
//! there. A read takes effect after an entry whose state gives its response. A command with an
//! unknown outcome can have any position after its start, or none. A command that was reported as
//! failed must have none. [`linearizability`] checks that these positions agree with time.

use std::collections::BTreeMap;

use custos_core::Rejection;
use custos_ledger::{CommandBatch, Envelope, MemoryKv, Outcome, Query, QueryResponse};
use custos_testkit::linearizability::{self, Effect, Position};
use openraft::EntryPayload;

use crate::simulation::history::{Call, History, Moment, Operation, Reply, hex};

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
    let (mut sources, mut operations) = (Vec::new(), Vec::new());
    for operation in &history.operations {
        let Some(effect) = reference.effect(operation)? else { continue };
        let (invoked, returned) = (operation.invoked, operation.reply.as_ref().map(|it| it.0));
        operations.push(linearizability::Operation { invoked, returned, effect });
        sources.push(operation);
    }
    linearizability::check(&operations)
        .map_err(|violation| format!("{:?} {}", sources[violation.operation], violation.reason))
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

    /// Returns `None` for a read without a response, and for a command that is not in the log.
    fn effect<'a>(&'a self, operation: &'a Operation) -> Result<Option<Effect<'a>>, String> {
        match (&operation.call, &operation.reply) {
            (Call::Command(envelope), reply) => self.effect_of_command(envelope, reply.as_ref()),
            (Call::Read(query), Some((returned, Reply::Read(response)))) => {
                let earliest = |floor| self.position_of_read(query, response, floor, *returned);
                Ok(Some(Effect::Read(Box::new(earliest))))
            }
            (Call::Read(_), _) => Ok(None),
        }
    }

    fn effect_of_command(
        &self,
        envelope: &Envelope,
        reply: Option<&(Moment, Reply)>,
    ) -> Result<Option<Effect<'static>>, String> {
        let salt = &envelope.entry_salt;
        let steps = self.locations.get(salt).map(Vec::as_slice).unwrap_or_default();
        let acknowledged = match reply {
            Some((returned, Reply::Done(outcome))) => {
                Some(self.position_of_command(salt, &Ok((**outcome).clone()), *returned)?)
            }
            Some((returned, Reply::Rejected(rejection))) => {
                Some(self.position_of_command(salt, &Err(rejection.clone()), *returned)?)
            }
            Some((_, Reply::Failed)) if !steps.is_empty() => {
                let attempt = hex(&salt[..4]);
                return Err(format!("command {attempt} failed but took effect at steps {steps:?}"));
            }
            _ => None,
        };
        Ok(steps.first().map(|&first| Effect::Write { first, acknowledged }))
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
    ) -> Option<Position> {
        let last = self.steps.partition_point(|step| step.committed < returned);
        let fits = |position: &Position| {
            custos_ledger::query(&self.states[*position], query).as_ref() == Ok(response)
        };
        (floor..=last).find(fits)
    }
}
