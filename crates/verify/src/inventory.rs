//! The inventory of a case: the entry with which the ledger lists all evidence of a case for one
//! package (ADR 44). It is in the history of each listed item, so nobody can remove it.

use std::collections::BTreeSet;

use crate::{
    Invalid, Result, ensure,
    entry::{Entry, action},
    report::Item,
    text::{self, format_time},
    within,
};

/// What a package proves about a case.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Inventory {
    /// The ID of the case.
    pub case: String,
    /// The entry with the list.
    pub index: u64,
    /// The last copy of a listed item. The ledger has checked the list again at this entry.
    pub last_index: u64,
    /// The ledger's time of that copy.
    pub until_ms: i64,
    /// The evidence that the package has.
    pub included: Vec<String>,
    /// Evidence of the case that the exporting person could not copy.
    pub withheld: Absent,
    /// Evidence that was moved from this case to another one.
    pub reassigned: Absent,
    /// Evidence that has been in the case, and whose destruction is authorized or complete.
    pub destroyed: Absent,
}

/// Evidence that the package lacks for one reason.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Absent {
    /// Number of items.
    pub count: u64,
    /// Those that the exporting person may know of.
    pub named: Vec<String>,
}

impl Inventory {
    fn parse(Entry { leaf, private }: &Entry) -> Result<Self> {
        let private = private.as_ref().ok_or(Invalid::new("its private part was removed"))?;
        let case = private.record.as_deref().and_then(|it| it.strip_prefix("case/"));
        let values = |name: &str, start: &str| -> Vec<String> {
            let found = private.parameters.iter().filter(|(key, _)| key == name);
            found.filter_map(|(_, value)| value.strip_prefix(start)).map(str::to_owned).collect()
        };
        let absent = |start| {
            let count = text::number(values("excluded-count", start).first().map_or("", |it| it));
            count.map(|count| Absent { count, named: values("missing", start) })
        };
        Ok(Self {
            case: case.ok_or(Invalid::new("names no case"))?.to_owned(),
            index: leaf.index,
            last_index: leaf.index,
            until_ms: leaf.time_ms,
            included: values("evidence", ""),
            withheld: absent("withheld ")?,
            reassigned: absent("reassigned ")?,
            destroyed: absent("destroyed ")?,
        })
    }

    /// Returns what the package lacks, each with the name of its reason.
    #[must_use]
    pub fn absent(&self) -> [(&'static str, &Absent); 3] {
        let Self { withheld, reassigned, destroyed, .. } = self;
        [("withheld", withheld), ("reassigned", reassigned), ("destroyed", destroyed)]
    }

    /// Returns what is proven about the case.
    #[must_use]
    pub fn proven(&self) -> String {
        format!(
            "These numbers cover all evidence that the case had up to entry {}, dated {}. No item \
             was removed from the package.",
            self.last_index,
            format_time(self.until_ms)
        )
    }

    /// Returns what a reader must not overlook, although the package verifies.
    #[must_use]
    pub fn cautions(&self) -> Vec<String> {
        let texts = [
            "This is NOT the whole case. Items outside the exporter's clearance or grant",
            "Items that were moved from this case to another one",
            "Items of this case that were destroyed, or are being destroyed",
        ];
        let all = texts.into_iter().zip(self.absent().map(|(_, it)| it.count));
        all.filter(|it| it.1 > 0).map(|(text, count)| format!("{text}: {count}.")).collect()
    }
}

/// Collects the inventory from the histories of a package.
#[derive(Default)]
pub(crate) struct Collector {
    found: Option<Inventory>,
    /// The items whose histories have it.
    holders: BTreeSet<String>,
}

impl Collector {
    /// Looks at a verified entry of the history of evidence `id`.
    pub(crate) fn add(&mut self, id: &str, entry: &Entry) -> Result<()> {
        if entry.leaf.action != action::RECORDS_EXPORTED {
            return Ok(());
        }
        let index = entry.leaf.index;
        within(format_args!("entry {index}, the inventory of the case"), || {
            let earlier = self.found.replace(Inventory::parse(entry)?);
            self.holders.insert(id.to_owned());
            ensure(earlier.is_none_or(|it| it.index == index), "belongs to another package")
        })
    }

    /// Checks that the package has each listed item, as it was copied for this inventory.
    pub(crate) fn finish(self, items: &[Item]) -> Result<Option<Inventory>> {
        let Some(mut found) = self.found else { return Ok(None) };
        if let Some(id) = found.included.iter().find(|id| !self.holders.contains(*id)) {
            let Inventory { case, index, .. } = &found;
            return Err(Invalid(format!(
                "evidence {id} was removed or replaced: the inventory of case {case} in entry \
                 {index} lists it"
            )));
        }
        let listed = items.iter().filter(|it| self.holders.contains(&it.evidence_id));
        if let Some(last) = listed.filter_map(|it| it.history).max_by_key(|it| it.last_index) {
            (found.last_index, found.until_ms) = (last.last_index, last.until_ms);
        }
        Ok(Some(found))
    }
}
