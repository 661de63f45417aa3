//! Spares a query reading the same units, cases and people again for each record that it checks.

use std::{cell::RefCell, collections::BTreeMap};

use custos_core::records::RecordKind;

use crate::{KvRead, stored::records::revisions};

/// Most values that one query keeps.
const VALUES_MAX: usize = 256;

/// The state during one query.
pub(super) struct Remembered<'a, K> {
    kv: &'a K,
    values: RefCell<BTreeMap<Vec<u8>, Option<Vec<u8>>>>,
}

impl<'a, K> Remembered<'a, K> {
    pub(super) fn new(kv: &'a K) -> Self {
        Self { kv, values: RefCell::default() }
    }
}

impl<K: KvRead> KvRead for Remembered<'_, K> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let kinds = [RecordKind::OrgUnit, RecordKind::Case, RecordKind::Person];
        if !kinds.iter().any(|it| revisions::is_key(*it, key)) {
            return self.kv.get(key);
        }
        let mut values = self.values.borrow_mut();
        if values.len() == VALUES_MAX {
            values.clear();
        }
        values.entry(key.to_vec()).or_insert_with(|| self.kv.get(key)).clone()
    }

    fn scan(&self, start: &[u8], end: &[u8], limit: usize) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.kv.scan(start, end, limit)
    }
}
