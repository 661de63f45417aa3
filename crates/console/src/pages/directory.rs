//! What the screens for units, people and stations share. Their dialogs are in `directory.html`.

use custos_core::records::{ListPage, OrgUnit, Record, RecordKind, RecordList, Revision};

use super::{Visit, list};
use crate::{
    failure::Failure,
    page::Page,
    table::{Cell, Tone},
};

/// A screen reads at most 100,000 records of a kind.
const PAGES_MAX: usize = 100;

impl Visit {
    pub(super) async fn every(&self, kind: RecordKind) -> Result<Vec<Revision>, Failure> {
        let (mut all, mut after) = (Vec::new(), None);
        for _ in 0..PAGES_MAX {
            let page = ListPage { kind: Some(kind), after, ..list(RecordList::All, 1000) };
            let page = self.read(page).await?;
            all.extend(page.items);
            after = page.next;
            if after.is_none() {
                break;
            }
        }
        Ok(all)
    }

    /// Returns whether a change waits for a second administrator, if the viewer may know.
    pub(super) async fn has_pending_changes(&self) -> Result<bool, Failure> {
        let pending =
            Failure::unless_rejected(self.read(list(RecordList::ChangesPending, 1)).await)?;
        Ok(pending.is_some_and(|it| !it.items.is_empty()))
    }
}

/// All units with their revisions, sorted by ID.
pub(super) struct Units(Vec<(OrgUnit, u32)>);

impl Units {
    pub(super) async fn read(visit: &Visit) -> Result<Self, Failure> {
        let unit = |it: Revision| match it.record {
            Record::OrgUnit(unit) => Some((unit, it.version)),
            _ => None,
        };
        let mut units =
            Vec::from_iter(visit.every(RecordKind::OrgUnit).await?.into_iter().filter_map(unit));
        units.sort_by(|a, b| a.0.id.cmp(&b.0.id));
        Ok(Self(units))
    }

    fn get(&self, id: &str) -> Option<&OrgUnit> {
        self.0.binary_search_by_key(&id, |it| &it.0.id).ok().map(|at| &self.0[at].0)
    }

    pub(super) fn title<'a>(&'a self, id: &'a str) -> &'a str {
        self.get(id).map_or(id, |it| &it.title)
    }

    /// Returns a unit and those above it, from the agency down.
    pub(super) fn path(&self, id: &str) -> Vec<&OrgUnit> {
        let upwards = std::iter::successors(self.get(id), |it| self.get(it.parent.as_ref()?));
        let mut path = Vec::from_iter(upwards);
        path.reverse();
        path
    }

    /// Returns each unit before those below it.
    pub(super) fn tree(&self) -> Vec<&(OrgUnit, u32)> {
        let mut units = Vec::from_iter(&self.0);
        units.sort_by_cached_key(|it| {
            Vec::from_iter(self.path(&it.0.id).into_iter().map(|it| &it.id))
        });
        units
    }

    pub(super) fn active(&self) -> impl Iterator<Item = &OrgUnit> {
        self.tree().into_iter().map(|it| &it.0).filter(|it| it.active)
    }

    /// Returns the active units for a `choice`, indented by their level.
    pub(super) fn options(&self) -> Vec<(String, String)> {
        let indent = |id| "\u{3000}".repeat(self.path(id).len() - 1);
        self.active().map(|it| (it.id.clone(), indent(&it.id) + &it.title)).collect()
    }
}

pub(super) fn inactive(page: &Page) -> Cell {
    Cell::tag(Tone::Plain, page.t("Inactive", "已停用"))
}

pub(super) fn name_in_use(field: &'static str) -> Failure {
    Failure::said(field, "This name is in use. Choose another.", "此名称已被使用，请换一个。")
}
