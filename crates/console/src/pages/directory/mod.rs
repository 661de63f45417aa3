//! What the screens for units, people, recorders and stations share. Their dialogs are in `directory.html`.

pub(crate) mod agency;
pub(crate) mod people;
pub(crate) mod recorders;
pub(crate) mod roles;
pub(crate) mod units;

use custos_core::records::{
    ListPage, OrgUnit, Record, RecordKind, RecordList, RecordName, Revision,
};
use custos_ledger::{
    finding::{FindRecords, FoundRecords},
    staffing::{GetStaffing, Staffing},
    tokens::Permission,
};
use serde_json::Value;

use super::{Visit, list};
use crate::{
    failure::Failure,
    names::UNNAMED_AGENCY,
    page::Page,
    table::{Cell, Tone},
    wording::Wording,
};

/// A screen reads at most 100,000 records of a kind.
const PAGES_MAX: usize = 100;
/// Rows of a page of people or recorders.
pub(crate) const PAGE_ITEMS: usize = 100;
const NAMED_CHANGES_MAX: usize = 5;
const READ_CHANGES_MAX: u32 = 200;

impl Visit {
    pub(crate) async fn every(&self, kind: RecordKind) -> Result<Vec<Revision>, Failure> {
        self.whole_list(ListPage { kind: Some(kind), ..list(RecordList::All, 1000) }).await
    }

    pub(crate) async fn whole_list(&self, list: ListPage) -> Result<Vec<Revision>, Failure> {
        let (mut all, mut after) = (Vec::new(), None);
        for _ in 0..PAGES_MAX {
            let page = self.read(ListPage { after, ..list.clone() }).await?;
            all.extend(page.items);
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        Ok(all)
    }

    /// Returns a page of records, and the query of the next one, whose offset is in `from`.
    pub(crate) async fn find_page(
        &self,
        query: FindRecords,
    ) -> Result<(FoundRecords, Option<String>), Failure> {
        let offset = query.offset;
        let found = self.console.gateway.find_records(&self.actor, query).await?;
        let end = offset + found.items.len();
        let next = (found.total > end as u64).then(|| self.query.with("from", &end.to_string()));
        Ok((found, next))
    }

    /// Returns whether all servers know the queries that came after 0.1.0.
    pub(crate) async fn is_upgraded(&self) -> Result<bool, Failure> {
        Ok(self.console.gateway.settings().await?.is_some())
    }

    pub(crate) async fn staffing(&self) -> Result<Staffing, Failure> {
        match self.is_upgraded().await? {
            true => self.read(GetStaffing).await,
            false => Ok(self.every(RecordKind::Person).await?.into_iter().collect()),
        }
    }

    pub(crate) async fn own_unit(&self) -> Result<Option<String>, Failure> {
        let own = RecordName { kind: RecordKind::Person, id: self.actor.name.clone() };
        Ok(match self.read(own).await?.map(|it| it.record) {
            Some(Record::Person(it)) => Some(it.org_unit),
            _ => None,
        })
    }
}

/// Returns the entry of the directory that a change is about, and its name.
pub(crate) fn subject_of(change: &Record) -> Option<(RecordName, String)> {
    let Record::Change(change) = change else { return None };
    let request: Value = change.request.parse().ok()?;
    let members = [
        ("person", RecordKind::Person),
        ("station", RecordKind::Station),
        ("org_unit", RecordKind::OrgUnit),
    ];
    members.into_iter().find_map(|(member, kind)| {
        let id = request[member]["id"].as_str().or(request[member].as_str())?;
        let title = request[member]["title"].as_str().unwrap_or(id);
        Some((RecordName { kind, id: id.to_owned() }, title.to_owned()))
    })
}

/// Names the first changes that wait for a second administrator. Only administrators see any.
pub(crate) struct Pending(pub(crate) Vec<String>);

impl Pending {
    /// Reads the changes of these kinds of records. Those without a subject count as the policy's.
    pub(crate) async fn read(visit: &Visit, kinds: &[RecordKind]) -> Result<Self, Failure> {
        if !visit.page.may(Permission::Register) {
            return Ok(Self(Vec::new()));
        }
        let found = visit.read(list(RecordList::ChangesPending, READ_CHANGES_MAX)).await?;
        let mut names = found.items.iter().filter_map(|it| {
            let Record::Change(change) = &it.record else { return None };
            let title = || Wording(visit.page.language).title(&change.proposed.reason);
            let subject = subject_of(&it.record);
            let kind = subject.as_ref().map_or(RecordKind::Policy, |it| it.0.kind);
            kinds.contains(&kind).then(|| subject.map_or_else(title, |it| it.1))
        });
        let mut shown = Vec::from_iter(names.by_ref().take(NAMED_CHANGES_MAX));
        shown.extend((names.next().is_some() || found.next.is_some()).then(|| "…".to_owned()));
        Ok(Self(shown))
    }
}

pub(crate) struct Units {
    /// With their revisions, sorted by ID.
    all: Vec<(OrgUnit, u32)>,
    /// The IDs of those that still have the title from the ledger.
    unnamed: Vec<String>,
}

impl Units {
    pub(crate) async fn read(visit: &Visit) -> Result<Self, Failure> {
        let (mut all, mut unnamed) = (Vec::new(), Vec::new());
        for Revision { record, version, .. } in visit.every(RecordKind::OrgUnit).await? {
            let Record::OrgUnit(mut unit) = record else { continue };
            if version == 1 && unit.title.eq_ignore_ascii_case(UNNAMED_AGENCY) {
                unnamed.push(unit.id.clone());
                unit.title = visit.page.unit_title(&unit.id, &unit.title).to_owned();
            }
            all.push((unit, version));
        }
        all.sort_by(|a, b| a.0.id.cmp(&b.0.id));
        Ok(Self { all, unnamed })
    }

    /// Keeps a unit and those below it, or all.
    pub(crate) fn within(self, top: Option<&str>) -> Self {
        let Some(top) = top else { return self };
        let kept = self.all.iter().filter(|it| self.path(&it.0.id).iter().any(|it| it.id == top));
        Self { all: kept.cloned().collect(), ..self }
    }

    fn get(&self, id: &str) -> Option<&OrgUnit> {
        self.all.binary_search_by_key(&id, |it| &it.0.id).ok().map(|at| &self.all[at].0)
    }

    pub(crate) fn title<'a>(&'a self, id: &'a str) -> &'a str {
        self.get(id).map_or(id, |it| &it.title)
    }

    /// Returns a unit and those above it, from the agency down.
    pub(crate) fn path(&self, id: &str) -> Vec<&OrgUnit> {
        let upwards = std::iter::successors(self.get(id), |it| self.get(it.parent.as_ref()?));
        let mut path = Vec::from_iter(upwards);
        path.reverse();
        path
    }

    /// Returns each unit before those below it.
    pub(crate) fn tree(&self) -> Vec<&(OrgUnit, u32)> {
        let mut units = Vec::from_iter(&self.all);
        units.sort_by_cached_key(|it| {
            Vec::from_iter(self.path(&it.0.id).into_iter().map(|it| &it.id))
        });
        units
    }

    pub(crate) fn active(&self) -> impl Iterator<Item = &OrgUnit> {
        self.tree().into_iter().map(|it| &it.0).filter(|it| it.active)
    }

    /// Returns the active units for a `choice`, indented by their level.
    pub(crate) fn options(&self) -> Vec<(String, String)> {
        let indent = |id| "\u{3000}".repeat(self.path(id).len() - 1);
        self.active().map(|it| (it.id.clone(), indent(&it.id) + &it.title)).collect()
    }
}

pub(crate) fn link(path: &str, field: &str, value: &str) -> String {
    format!(
        "{path}?{field}={}",
        String::from_iter(form_urlencoded::byte_serialize(value.as_bytes()))
    )
}

pub(crate) fn inactive(page: &Page) -> Cell {
    Cell::tag(Tone::Plain, page.t("directory-deactivated"))
}

pub(crate) fn name_in_use(field: &'static str) -> Failure {
    Failure::said(field, "directory-name-in-use")
}
