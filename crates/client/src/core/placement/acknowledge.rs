use std::{cmp::Reverse, collections::HashMap};

use crate::core::{ErasureProfile, FailureDomainId};

/// Whether a chunk can be acknowledged before all its shards are written (invariant I1): enough
/// shards are fsynced, and k shards remain after the loss of the m−1 failure domains with the most
/// shards. `domains_of_written` has the failure domain of each written shard; all are on different
/// disks.
#[must_use]
pub fn may_acknowledge(profile: ErasureProfile, domains_of_written: &[FailureDomainId]) -> bool {
    if domains_of_written.len() < profile.ack_quorum() {
        return false;
    }
    let mut shards_in: HashMap<&FailureDomainId, usize> = HashMap::new();
    for domain in domains_of_written {
        *shards_in.entry(domain).or_default() += 1;
    }
    let mut counts: Vec<usize> = shards_in.into_values().collect();
    counts.sort_unstable_by_key(|count| Reverse(*count));
    let lost: usize = counts.iter().take(profile.parity() - 1).sum();
    domains_of_written.len() - lost >= profile.data()
}
