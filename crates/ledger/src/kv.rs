use std::collections::BTreeMap;

/// Read access to the ordered key-value store that holds the state. Keys sort as bytes.
pub trait KvRead {
    /// Returns the value of `key`.
    fn get(&self, key: &[u8]) -> Option<Vec<u8>>;

    /// Returns up to `limit` pairs with `start <= key < end`, in order.
    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)>;
}

impl KvRead for &dyn KvRead {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        (**self).get(key)
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        (**self).scan(start, end, limit)
    }
}

/// Write access to the store. Reads see earlier writes. The implementation must commit all writes
/// of one [`apply`](crate::apply) atomically.
pub trait Kv: KvRead {
    /// Sets `key` to `value`.
    fn put(&mut self, key: &[u8], value: Vec<u8>);

    /// Deletes `key`, if it exists.
    fn delete(&mut self, key: &[u8]);
}

/// A store in memory, for tests and simulations.
pub type MemoryKv = BTreeMap<Vec<u8>, Vec<u8>>;

impl KvRead for MemoryKv {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        BTreeMap::get(self, key).cloned()
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        if start >= end {
            return Vec::new();
        }
        let found = self.range(start.to_vec()..end.to_vec()).take(limit);
        found.map(|(key, value)| (key.clone(), value.clone())).collect()
    }
}

impl Kv for MemoryKv {
    fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.insert(key.to_vec(), value);
    }

    fn delete(&mut self, key: &[u8]) {
        self.remove(key);
    }
}

/// A state whose changes stay in memory.
pub(crate) struct Overlay<'a> {
    base: &'a dyn KvRead,
    /// `None` for a deleted key.
    changes: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
}

impl<'a> Overlay<'a> {
    pub(crate) fn new(base: &'a dyn KvRead) -> Self {
        Self { base, changes: BTreeMap::new() }
    }

    /// Returns the keys and values that were put.
    pub(crate) fn written(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        self.changes.iter().filter_map(|(key, value)| Some((&key[..], value.as_deref()?)))
    }
}

impl KvRead for Overlay<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.changes.get(key).cloned().unwrap_or_else(|| self.base.get(key))
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        if start >= end {
            return Vec::new();
        }
        let changes = self.changes.range(start.to_vec()..end.to_vec());
        let deleted = changes.clone().filter(|(_, value)| value.is_none()).count();
        let mut found =
            BTreeMap::from_iter(self.base.scan(start, end, limit.saturating_add(deleted)));
        for (key, value) in changes {
            match value {
                Some(value) => found.insert(key.clone(), value.clone()),
                None => found.remove(key),
            };
        }
        found.into_iter().take(limit).collect()
    }
}

impl Kv for Overlay<'_> {
    fn put(&mut self, key: &[u8], value: Vec<u8>) {
        self.changes.insert(key.to_vec(), Some(value));
    }

    fn delete(&mut self, key: &[u8]) {
        self.changes.insert(key.to_vec(), None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_overlay_reads_as_a_changed_copy_does() {
        let base: MemoryKv = (0..8).step_by(2).map(|key| (vec![key], vec![])).collect();
        let mut copy = base.clone();
        let mut overlay = Overlay { base: &base, changes: BTreeMap::new() };
        for step in 0..24 {
            let key = [step * 5 % 8];
            for kv in [&mut copy as &mut dyn Kv, &mut overlay] {
                if step % 3 == 1 { kv.put(&key, vec![step]) } else { kv.delete(&key) }
            }
            for (start, limit) in
                (0..8).flat_map(|start| [1, 2, usize::MAX].map(|it| ([start], it)))
            {
                assert_eq!(overlay.scan(&start, &[7], limit), copy.scan(&start, &[7], limit));
                assert_eq!(overlay.get(&start), KvRead::get(&copy, &start));
            }
        }
    }
}
