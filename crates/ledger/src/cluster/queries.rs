//! Queries for repair: the evidence of a placement group, and damaged shards.

use custos_core::{Rejection, repair::RepairCounts};

use super::moves::known_group;
use crate::{
    DamagePage, GroupItem, GroupPage, KvRead, ListDamage, ListGroupItems,
    evidence::queries::shard_policy,
    query::page_items,
    stored::cluster::{damage, group_items},
};

pub(crate) fn list_group(kv: &impl KvRead, page: &ListGroupItems) -> Result<GroupPage, Rejection> {
    let item = |evidence_id| GroupItem { evidence_id, policy: shard_policy(kv, evidence_id) };
    let items = group_items::page(kv, page).into_iter().map(item).collect();
    Ok(GroupPage { group: known_group(kv, page.placement_group)?, items })
}

/// Returns the counts without the usage of each placement group.
pub(crate) fn repair_counts(kv: &impl KvRead) -> RepairCounts {
    RepairCounts {
        usage: Vec::new(),
        incomplete: group_items::incomplete_totals(kv),
        damaged_shards: damage::count(kv),
    }
}

pub(crate) fn list_damage(
    kv: &impl KvRead,
    ListDamage { after, limit }: &ListDamage,
) -> DamagePage {
    let limit = page_items(*limit);
    let mut items = damage::page(kv, after.as_ref(), limit + 1);
    let more = items.len() > limit;
    items.truncate(limit);
    DamagePage { items, total: damage::count(kv), more }
}
