//! Reads each key of a snapshot once. The items of a batch or a page share their units, cases and
//! recordings, and a lookup in the database costs many times more than one here.

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
};

use custos_ledger::KvRead;

/// Everything is forgotten at this size.
const BYTES_MAX: usize = 4 << 20;
const ENTRY_BYTES: usize = 96;

pub(crate) struct Remembered<'a> {
    snapshot: &'a dyn KvRead,
    values: RefCell<HashMap<Vec<u8>, Option<Vec<u8>>>>,
    bytes: Cell<usize>,
}

impl<'a> Remembered<'a> {
    pub(crate) fn new(snapshot: &'a dyn KvRead) -> Self {
        Self { snapshot, values: RefCell::default(), bytes: Cell::new(0) }
    }
}

impl KvRead for Remembered<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let mut values = self.values.borrow_mut();
        if let Some(known) = values.get(key) {
            return known.clone();
        }
        if self.bytes.get() > BYTES_MAX {
            values.clear();
            self.bytes.set(0);
        }
        let value = self.snapshot.get(key);
        let bytes = ENTRY_BYTES + key.len() + value.as_ref().map_or(0, Vec::len);
        self.bytes.set(self.bytes.get() + bytes);
        values.insert(key.to_vec(), value.clone());
        value
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.snapshot.scan(start, end, limit)
    }
}
