//! The custody log only grows: a consistency proof shows that every checkpoint returned to a client
//! is a prefix of the final log.

use custos_core::Checkpoint;
use custos_ledger::{Query, QueryResponse, merkle};

use crate::simulation::history::{History, Reply};

pub(super) fn check(history: &History) -> Result<(), String> {
    let Some(ending) = &history.ending else { return Ok(()) };
    let shown = history.operations.iter().filter_map(|operation| match &operation.reply {
        Some((_, Reply::Read(response))) => match &**response {
            QueryResponse::Checkpoint(checkpoint) => Some(checkpoint),
            _ => None,
        },
        _ => None,
    });
    let Some(state) = ending.states.values().next() else { return Ok(()) };
    for old in shown {
        let query =
            Query::ProveConsistency(custos_ledger::ProveConsistency { old: old.size, size: None });
        let Ok(QueryResponse::Consistency(proof)) = custos_ledger::query(&*state.kv, &query) else {
            return Err("unexpected response to a consistency query".to_owned());
        };
        let Some(proof) = proof else {
            return Err(format!("the log has shrunk below {} entries", old.size));
        };
        let Checkpoint { size, root, .. } = &proof.checkpoint;
        merkle::verify_consistency(old.size, &old.root, *size, root, &proof.path)
            .map_err(|error| format!("the first {} entries have changed: {error}", old.size))?;
    }
    Ok(())
}
