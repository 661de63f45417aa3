use std::{
    collections::{HashMap, VecDeque},
    time::Duration,
};

use custos_core::{Blake3Hash, EvidenceId};
use parking_lot::Mutex;
use tokio::time::Instant;

const KEPT_BYTES_MAX: usize = 4 << 20;
/// Is counted for each value, in addition to its length.
const ENTRY_BYTES: usize = 256;
/// An older value is read again, so that damage on the disks does not stay hidden.
const AGE_MAX: Duration = Duration::from_secs(60);

/// The evidence, and the digest by which its seal names the value.
type Key = (EvidenceId, Blake3Hash);

/// Small verified parts of evidence, which each seek would otherwise read again. They are encrypted
/// as on the disks.
pub(super) struct RecentlyRead<T>(Mutex<State<T>>);

struct State<T> {
    values: HashMap<Key, T>,
    /// With their times and counted bytes, oldest first.
    keys: VecDeque<(Key, Instant, usize)>,
    bytes: usize,
}

impl<T> Default for RecentlyRead<T> {
    fn default() -> Self {
        Self(Mutex::new(State { values: HashMap::new(), keys: VecDeque::new(), bytes: 0 }))
    }
}

impl<T: Clone> RecentlyRead<T> {
    pub(super) fn get(&self, key: Key) -> Option<T> {
        let mut state = self.0.lock();
        state.trim(Instant::now());
        state.values.get(&key).cloned()
    }

    pub(super) fn forget(&self, evidence_id: EvidenceId) {
        let State { values, keys, bytes } = &mut *self.0.lock();
        keys.retain(|(key, _, len)| {
            if key.0 == evidence_id {
                values.remove(key);
                *bytes -= len;
            }
            key.0 != evidence_id
        });
    }

    pub(super) fn add(&self, key: Key, len: usize, value: T) {
        let (mut state, now, bytes) = (self.0.lock(), Instant::now(), len + ENTRY_BYTES);
        if bytes <= KEPT_BYTES_MAX && state.values.insert(key, value).is_none() {
            state.keys.push_back((key, now, bytes));
            state.bytes += bytes;
            state.trim(now);
        }
    }
}

impl<T> State<T> {
    fn trim(&mut self, now: Instant) {
        while let Some((key, _, bytes)) =
            self.keys.pop_front_if(|(_, at, _)| self.bytes > KEPT_BYTES_MAX || now - *at > AGE_MAX)
        {
            self.values.remove(&key);
            self.bytes -= bytes;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn i10_values_are_limited_in_bytes_and_age() {
        let recent = RecentlyRead::default();
        let key = |it| (EvidenceId::from_bytes([1; 16]), Blake3Hash([it; 32]));
        let kept = || (0..9).filter_map(|it| recent.get(key(it))).collect::<Vec<_>>();
        [0, 1, 2, 2].into_iter().for_each(|it| recent.add(key(it), KEPT_BYTES_MAX / 3, it));
        recent.add(key(3), KEPT_BYTES_MAX, 3);
        assert_eq!(kept(), [1, 2]);
        recent.0.lock().trim(Instant::now() + AGE_MAX * 2);
        assert!(kept().is_empty());
    }
}
