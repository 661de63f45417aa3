//! Selects the next extent to compact, from the usage counters only.

use std::collections::BTreeMap;

use crate::index::extent_usage::ExtentUsage;

/// An extent to remove after its live records were copied.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Choice {
    pub(crate) extent: u64,
    /// Blocks to copy first.
    pub(crate) blocks_to_move: u32,
    /// No other extent can hold a record older than the tombstones of this one, so they need no
    /// copy.
    pub(crate) is_oldest: bool,
}

/// Selects the extent with the fewest blocks to copy: one without live records, or one with more
/// than half garbage. An extent for which `is_kept` returns true is never selected, and one for
/// which `is_open` returns true only if it has no live records.
///
/// An extent with unknown blocks is never selected. Nor is the one with the highest number or the
/// highest sequence number, because recovery continues from these numbers.
pub(crate) fn choose(
    usage: &BTreeMap<u64, ExtentUsage>,
    is_open: impl Fn(u64) -> bool,
    is_kept: impl Fn(u64) -> bool,
) -> Option<Choice> {
    let sequence_min =
        |extent_usage: &ExtentUsage| extent_usage.checkpoint.map_or(0, |known| known.sequence_min);
    let newest = *usage.keys().next_back()?;
    let last =
        |extent_usage: &ExtentUsage| extent_usage.checkpoint.map_or(0, |known| known.sequence_max);
    let sequence_max = usage.values().map(last).max()?;
    // The two lowest values give the lowest value of all other extents for each extent.
    let mut lowest = (u64::MAX, u64::MAX);
    for extent_usage in usage.values() {
        let minimum = sequence_min(extent_usage);
        if minimum < lowest.0 {
            lowest = (minimum, lowest.0);
        } else if minimum < lowest.1 {
            lowest.1 = minimum;
        }
    }
    let choices = usage.iter().filter_map(|(&extent, extent_usage)| {
        let known = extent_usage.checkpoint?;
        let is_unknown = known.unknown_blocks > 0 || is_kept(extent);
        if is_unknown || extent == newest || known.sequence_max == sequence_max {
            return None;
        }
        let others_min = if sequence_min(extent_usage) == lowest.0 { lowest.1 } else { lowest.0 };
        let is_oldest = others_min > known.sequence_max;
        let tombstones = if is_oldest { 0 } else { extent_usage.tombstones };
        let blocks_to_move = extent_usage.live_blocks.saturating_add(tombstones);
        let is_needed = extent_usage.live_shards > 0 || blocks_to_move > 0;
        if is_needed
            && (is_open(extent) || blocks_to_move >= extent_usage.used_blocks().div_ceil(2))
        {
            return None;
        }
        Some(Choice { extent, blocks_to_move, is_oldest })
    });
    choices.min_by_key(|choice| choice.blocks_to_move)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::index::extent_usage::Checkpoint;

    fn extent_usage(sequences: (u64, u64), used: u32, live: u32, tombstones: u32) -> ExtentUsage {
        let checkpoint = Checkpoint {
            end_block: used + 1,
            sequence_min: sequences.0,
            sequence_max: sequences.1,
            ..Checkpoint::default()
        };
        let live_shards = u32::from(live > 0);
        ExtentUsage { checkpoint: Some(checkpoint), live_shards, live_blocks: live, tombstones }
    }

    /// Selects from these extents and a newer one that can never be selected.
    fn chosen(usage: &[ExtentUsage]) -> Option<Choice> {
        choose(&with_newest(usage), |_| false, |_| false)
    }

    fn with_newest(usage: &[ExtentUsage]) -> BTreeMap<u64, ExtentUsage> {
        let newest = extent_usage((1000, 1001), 2, 0, 0);
        (1..).zip(usage.iter().copied().chain([newest])).collect()
    }

    #[test]
    fn the_cheapest_extent_with_more_than_half_garbage_is_selected() {
        let full = extent_usage((1, 10), 10, 10, 0);
        assert_eq!(chosen(&[full]), None);
        assert_eq!(
            chosen(&[full, extent_usage((11, 20), 10, 5, 0)]),
            None,
            "exactly half is not enough"
        );
        let usage = [full, extent_usage((11, 20), 10, 4, 0), extent_usage((21, 30), 20, 3, 0)];
        let choice = chosen(&usage).expect("one");
        assert_eq!((choice.extent, choice.blocks_to_move), (3, 3));
    }

    #[test]
    fn tombstones_are_dropped_only_if_all_other_extents_are_newer() {
        let oldest = extent_usage((1, 10), 10, 0, 8);
        let choice = chosen(&[oldest, extent_usage((11, 20), 10, 10, 0)]).expect("one");
        assert_eq!(choice, Choice { extent: 1, blocks_to_move: 0, is_oldest: true });
        let overlapping = extent_usage((5, 20), 10, 10, 0);
        assert_eq!(chosen(&[oldest, overlapping]), None, "eight tombstones must be copied");
        let few = extent_usage((1, 10), 10, 0, 2);
        let choice = chosen(&[few, overlapping]).expect("one");
        assert_eq!(choice, Choice { extent: 1, blocks_to_move: 2, is_oldest: false });
        let unread = ExtentUsage::default();
        assert_eq!(chosen(&[oldest, unread]), None, "an unread extent may hold older records");
    }

    #[test]
    fn extents_with_unknown_blocks_and_the_newest_extent_are_never_selected() {
        let mut unknown = extent_usage((1, 10), 10, 0, 0);
        assert!(chosen(&[unknown]).is_some());
        unknown.checkpoint.as_mut().expect("known").unknown_blocks = 1;
        assert_eq!(chosen(&[unknown]), None);
        assert_eq!(chosen(&[]), None);
        let last_written = extent_usage((1, 5000), 10, 0, 0);
        assert_eq!(chosen(&[last_written]).map(|choice| choice.extent), None);
    }

    #[test]
    fn an_open_extent_is_selected_only_without_live_records() {
        let is_open = |extent| extent == 1;
        let some = with_newest(&[extent_usage((1, 10), 10, 1, 0)]);
        assert_eq!(choose(&some, is_open, |_| false), None);
        let nothing = with_newest(&[extent_usage((1, 10), 10, 0, 0)]);
        assert!(choose(&nothing, is_open, |_| false).is_some());
        assert_eq!(choose(&nothing, is_open, |_| true), None, "a kept extent is never selected");
    }
}
