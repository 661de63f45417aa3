use custos_core::Quarantined;
use custos_ports::ShardKey;

use crate::head::HEAD_BYTES;
use crate::limits::UNKNOWN_NAMES_MAX;
use crate::object_name::ObjectNames;

/// Number and size of the shards in a bucket.
///
/// A background task counts them page by page after the bucket is opened; afterwards writes and
/// deletions of this process update the numbers. A shard that is written at the current position of
/// the count can be missed. The numbers are for display only.
#[derive(Debug, Default)]
pub(crate) struct ShardCount {
    pub(crate) shards: u64,
    pub(crate) payload_bytes: u64,
    /// Objects under the prefix that are not shards; at most [`UNKNOWN_NAMES_MAX`] are listed.
    pub(crate) unknown: Vec<Quarantined>,
    pub(crate) unknown_count: u64,
    /// Last shard that was counted.
    counted_to: Option<ShardKey>,
    is_complete: bool,
}

impl ShardCount {
    /// Counts the next page of names.
    pub(crate) fn count(&mut self, names: &ObjectNames, page: &[(String, u64)], is_last: bool) {
        for (name, len) in page {
            if let Some(key) = names.parse(name) {
                self.counted_to = Some(key);
                self.shards += 1;
                self.payload_bytes += payload_len(*len);
            } else if *name != names.identity() {
                self.unknown_count += 1;
                if self.unknown.len() < UNKNOWN_NAMES_MAX {
                    let reason = "not a valid shard name".to_owned();
                    let location = name.chars().take(1024).collect();
                    self.unknown.push(Quarantined::new(location, *len, reason));
                }
            }
        }
        self.is_complete = is_last;
    }

    fn is_counted(&self, key: &ShardKey) -> bool {
        self.is_complete || self.counted_to.is_some_and(|last| *key <= last)
    }

    pub(crate) fn added(&mut self, key: &ShardKey, payload_len: u64) {
        if self.is_counted(key) {
            self.shards += 1;
            self.payload_bytes += payload_len;
        }
    }

    pub(crate) fn deleted(&mut self, key: &ShardKey, object_len: u64) {
        if self.is_counted(key) {
            self.shards = self.shards.saturating_sub(1);
            self.payload_bytes = self.payload_bytes.saturating_sub(payload_len(object_len));
        }
    }
}

pub(crate) fn payload_len(object_len: u64) -> u64 {
    object_len.saturating_sub(HEAD_BYTES as u64)
}

#[cfg(test)]
mod tests {
    use custos_ports::fakes::conformance::key;

    use super::*;

    #[test]
    fn shards_written_during_the_count_are_counted_once() {
        let names = ObjectNames::new("p").expect("valid prefix");
        let name = |number| (names.shard(&key(number)), HEAD_BYTES as u64 + 10);
        let mut shard_count = ShardCount::default();
        shard_count.count(&names, &[name(1), name(5)], false);
        shard_count.added(&key(3), 7);
        shard_count.added(&key(8), 10);
        shard_count.count(&names, &[name(8), name(9)], true);
        shard_count.added(&key(11), 1);
        shard_count.deleted(&key(1), HEAD_BYTES as u64 + 10);
        assert_eq!((shard_count.shards, shard_count.payload_bytes), (5, 10 + 7 + 10 + 10 + 1));
    }
}
