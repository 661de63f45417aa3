//! What a compromised gateway or ledger member can send. A panic of `apply` would stop all members.

use std::sync::LazyLock;

use custos_core::{Actor, Epoch, EvidenceId, Role, Timestamp};
use custos_ledger::{
    Command, Envelope, KvRead, MemoryKv, Outcome, Query, QueryResponse, apply, check_successor,
    holdings::{Holding, HoldingRequest},
};

use crate::{hex, read_text, select, selecting};

/// A command of the golden files, and the state in which the ledger accepts it.
struct Step {
    state: MemoryKv,
    now: Timestamp,
    envelope: Envelope,
    outcome: Outcome,
}

static STEPS: LazyLock<Vec<Step>> = LazyLock::new(|| {
    let mut state = MemoryKv::new();
    let step = |line: &str| {
        let (stamp, bytes) = line.split_once(' ')?;
        let now = Timestamp::from_millis(stamp.parse().ok()?);
        let envelope = Envelope::decode(&hex(bytes)?).ok()?;
        if matches!(envelope.command, Command::InitCluster { .. }) {
            state.clear();
        }
        let before = state.clone();
        let outcome = apply(&mut state, &envelope, now).expect("a golden command");
        Some(Step { state: before, now, envelope, outcome })
    };
    let text = read_text("crates/ledger/tests/golden/histories.txt").expect("exists");
    text.lines().map(step).collect::<Option<_>>().expect("a history")
});

/// The first byte selects a state. Commands must leave one that other members accept.
pub(crate) fn command(input: &[u8]) -> bool {
    let (step, bytes) = select(&STEPS, input);
    let Ok(envelope) = Envelope::decode(bytes) else { return false };
    if let Command::Records { command, expected_revision } = &envelope.command {
        let _ = custos_wire::statement::to_sign(command, *expected_revision);
    }
    let mut later = step.state.clone();
    let outcome = apply(&mut later, &envelope, step.now);
    if let Ok(outcome) = &outcome {
        assert_eq!(Outcome::decode(&outcome.encode()).as_ref(), Ok(outcome));
    }
    // A restored ledger does not continue another one.
    if !matches!(envelope.command, Command::RestoreLedger { .. }) {
        assert_eq!(check_successor(&step.state, &later), Ok(()), "{envelope:?}");
    }
    outcome.is_ok()
}

pub(crate) fn command_seeds() -> Vec<Vec<u8>> {
    STEPS.iter().enumerate().map(|(at, it)| selecting(at, &it.envelope.encode())).collect()
}

/// The first byte selects a state.
pub(crate) fn query(input: &[u8]) -> bool {
    let (step, bytes) = select(&STEPS, input);
    Query::decode(bytes).is_ok_and(|query| respond(&step.state, &query).is_some())
}

fn respond(state: &impl KvRead, query: &Query) -> Option<Vec<u8>> {
    let response = custos_ledger::query(state, query).ok()?;
    let bytes = response.encode();
    assert_eq!(QueryResponse::decode(&bytes), Ok(response));
    Some(bytes)
}

fn queries() -> Vec<Query> {
    let id = EvidenceId::from_bytes([3; 16]);
    let reader = Actor { name: "dev".to_owned(), role: Role::Developer, fingerprint: [9; 32] };
    let plain = [
        Query::Cluster,
        Query::Checkpoint,
        Query::Evidence(id),
        Query::EvidenceSummary(id),
        Query::ShardPolicy(id),
        Query::ClusterMap { newer_than: Epoch(0) },
    ];
    let by = Query::By { reader, query: Box::new(Query::EvidenceSummary(id)) };
    plain.into_iter().chain([by]).collect()
}

pub(crate) fn query_seeds() -> Vec<Vec<u8>> {
    // The evidence exists before the commands that destroy it.
    queries().iter().map(|query| selecting(STEPS.len() - 15, &query.encode())).collect()
}

/// What a node gets from a ledger member or a storage node.
pub(crate) fn response(input: &[u8]) -> bool {
    let _ = (Holding::decode(input), HoldingRequest::decode(input));
    Outcome::decode(input).is_ok() | QueryResponse::decode(input).is_ok()
}

pub(crate) fn response_seeds() -> Vec<Vec<u8>> {
    let state = &STEPS[STEPS.len() - 15].state;
    let responses = queries().into_iter().filter_map(|query| respond(state, &query));
    STEPS.iter().map(|it| it.outcome.encode()).chain(responses).collect()
}
