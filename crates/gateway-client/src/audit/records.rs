//! What an auditor may read beyond the public log. The checkpoint proves the private parts of
//! entries. Records, such as the target of a hold, are the word of the store.

use std::collections::{BTreeSet, HashMap};

use custos_core::{
    ErrorKind,
    records::{Record, RecordKind, RecordsPolicy, Revision},
};
use custos_verify::{
    Invalid,
    entry::{Entry, Private, action},
    note::Checkpoint,
};
use custos_wire::v1::{self, DiscloseEntriesRequest};
use futures::TryStreamExt;

use super::{
    facts::Facts,
    trail::{Authorization, Trail},
};
use crate::{Client, ClientError};

/// Most entries of one request.
const ENTRIES_MAX: usize = 256;
/// More than any tree of units has.
const UNIT_LEVELS_MAX: usize = 16;

/// It lacks what the store has refused to show.
#[derive(Default)]
pub(super) struct Records {
    pub(super) private: HashMap<u64, Private>,
    /// Empty for a record that does not exist, and `None` for one that is not shown.
    pub(super) revisions: HashMap<(RecordKind, String), Option<Vec<Revision>>>,
}

impl Records {
    pub(super) fn history(&self, kind: RecordKind, id: &str) -> Option<&[Revision]> {
        self.revisions.get(&(kind, id.to_owned()))?.as_deref()
    }

    pub(super) fn first(&self, kind: RecordKind, id: &str) -> Option<&Record> {
        Some(&self.history(kind, id)?.first()?.record)
    }

    /// Returns a unit and those above it.
    pub(super) fn ancestors<'a>(&'a self, unit: &'a str) -> Option<Vec<&'a str>> {
        let mut units = vec![unit];
        while units.len() < UNIT_LEVELS_MAX {
            let Record::OrgUnit(it) = self.first(RecordKind::OrgUnit, units.last()?)? else {
                break;
            };
            let Some(parent) = &it.parent else { return Some(units) };
            units.push(parent);
        }
        None
    }

    /// Reads what the checks of some destructions need. It keeps earlier records, but no entries.
    pub(super) async fn read(
        &mut self,
        client: &Client,
        checkpoint: &Checkpoint,
        trail: &Trail,
        batch: &[Authorization<'_>],
    ) -> Result<(), ClientError> {
        let events = batch.iter().flat_map(|it| it.steps.iter().chain(&it.changes));
        self.disclose(client, checkpoint, events.map(|it| it.index).collect()).await?;
        self.fetch(client, RecordKind::Policy, RecordsPolicy::ID).await?;
        let facts = batch.iter().filter_map(|it| Facts::of(it, self));
        let mut named = BTreeSet::new();
        for it in facts {
            let holders = it.parameters(action::SEALED, "holder");
            for (kind, ids) in
                [(RecordKind::Case, it.values("case")), (RecordKind::Person, holders)]
            {
                named.extend(ids.into_iter().map(|id| (kind, id.to_owned())));
            }
        }
        for (kind, id) in named {
            self.fetch(client, kind, &id).await?;
        }
        for number in BTreeSet::from_iter(batch.iter().map(|it| it.executed.number)) {
            self.fetch_with_units(client, RecordKind::Disposition, &format!("D{number}")).await?;
        }
        for number in BTreeSet::from_iter(batch.iter().flat_map(|it| trail.holds_at(it))) {
            self.fetch_with_units(client, RecordKind::Hold, &format!("H{number}")).await?;
        }
        Ok(())
    }

    async fn disclose(
        &mut self,
        client: &Client,
        checkpoint: &Checkpoint,
        mut wanted: BTreeSet<u64>,
    ) -> Result<(), ClientError> {
        self.private.clear();
        while !wanted.is_empty() {
            let indexes = wanted.iter().copied().take(ENTRIES_MAX).collect();
            let request = DiscloseEntriesRequest { indexes, log_size: checkpoint.size };
            let text = match client.call(request).await {
                Err(it) if it.kind() == ErrorKind::PermissionDenied || it.needs_upgrade() => break,
                response => response?.text,
            };
            for line in custos_verify::text::lines(&text)? {
                let Entry { leaf, private } = Entry::verify(line, checkpoint)?;
                if !wanted.remove(&leaf.index) {
                    return Err(Invalid(format!("entry {} was not requested", leaf.index)).into());
                }
                self.private.extend(private.map(|it| (leaf.index, it)));
            }
        }
        Ok(())
    }

    async fn fetch_with_units(
        &mut self,
        client: &Client,
        kind: RecordKind,
        id: &str,
    ) -> Result<(), ClientError> {
        let (mut kind, mut id) = (kind, id.to_owned());
        for _ in 0..UNIT_LEVELS_MAX {
            self.fetch(client, kind, &id).await?;
            let unit = match self.first(kind, &id) {
                Some(Record::Hold(it)) => it.org_unit.clone(),
                Some(Record::Disposition(it)) => it.org_unit.clone(),
                Some(Record::OrgUnit(it)) => it.parent.clone(),
                _ => None,
            };
            let Some(unit) = unit else { break };
            (kind, id) = (RecordKind::OrgUnit, unit);
        }
        Ok(())
    }

    async fn fetch(
        &mut self,
        client: &Client,
        kind: RecordKind,
        id: &str,
    ) -> Result<(), ClientError> {
        let key = (kind, id.to_owned());
        if self.revisions.contains_key(&key) {
            return Ok(());
        }
        // The checks need only those fields of the other kinds that never change.
        let found = match kind {
            RecordKind::Policy | RecordKind::Case | RecordKind::Person => {
                client.revisions(kind, id).try_concat().await
            }
            RecordKind::Hold => client.get::<v1::GetHoldRequest>(id).await.map(|it| vec![it]),
            RecordKind::OrgUnit => client.get::<v1::GetOrgUnitRequest>(id).await.map(|it| vec![it]),
            _ => client.get::<v1::GetDispositionRequest>(id).await.map(|it| vec![it]),
        };
        let found = match found {
            Err(error) if error.kind() == ErrorKind::PermissionDenied => None,
            Err(error) if error.kind() == ErrorKind::NotFound => Some(Vec::new()),
            found => Some(found?),
        };
        self.revisions.insert(key, found);
        Ok(())
    }
}
