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
pub type MemoryKv = std::collections::BTreeMap<Vec<u8>, Vec<u8>>;

impl KvRead for MemoryKv {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        std::collections::BTreeMap::get(self, key).cloned()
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
