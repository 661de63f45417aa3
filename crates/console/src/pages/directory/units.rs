//! The agency and its units.

use std::collections::HashMap;

use askama::Template;
use axum::response::Response;
use custos_core::{
    limits::ID_BYTES_MAX,
    media::UtcOffset,
    records::{OrgUnit, Record, RecordKind, RecordsPolicy, UpdateOrgUnit, UpdatePolicy},
};
use custos_ledger::{accounts::FIRST_UNIT, staffing::Staffing, tokens::Permission};
use custos_texts::text;

use super::{Pending, Units, inactive, link, name_in_use};
use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{Visit, submission::Submission},
    table::{Button, Cell, Table, Tone},
};

/// The zones in use that are not whole hours from UTC, in minutes.
const ODD_ZONES: [i32; 11] = [-570, -210, 210, 270, 330, 345, 390, 525, 570, 630, 765];

#[derive(Template)]
#[template(path = "directory/units.html")]
struct UnitsScreen {
    page: Page,
    units: Units,
    agency: Agency,
    table: Table,
    pending: Pending,
}

/// The viewer's agency, as its form shows it.
pub(crate) struct Agency {
    pub(crate) id: String,
    /// Empty while the agency has the name that the ledger gave it.
    pub(crate) title: String,
    pub(crate) zone: UtcOffset,
}

impl Agency {
    pub(crate) async fn read(visit: &Visit, units: &Units) -> Result<Self, Failure> {
        let Visit { console, actor, .. } = visit;
        let unit = match visit.own_unit().await? {
            Some(own) => units.path(&own).first().copied(),
            None => units.active().next(),
        };
        let named = unit.filter(|unit| !units.unnamed.contains(&unit.id));
        Ok(Self {
            id: unit.map_or(FIRST_UNIT, |it| &it.id).to_owned(),
            title: named.map(|it| it.title.clone()).unwrap_or_default(),
            zone: UtcOffset(console.policy(actor).await?.supervision.utc_offset_minutes),
        })
    }

    pub(crate) fn zones(&self, page: &Page) -> Vec<(String, String)> {
        zones(page, self.zone.0)
    }
}

/// Returns the time zones for a `choice`, by their minutes ahead of UTC.
pub(crate) fn zones(page: &Page, current: i32) -> Vec<(String, String)> {
    let is_offered = |it: &i32| it % 60 == 0 || ODD_ZONES.contains(it) || *it == current;
    let option = |minutes: i32| {
        let name = match UtcOffset(minutes) {
            zone @ UtcOffset(480) => text!(page.language, "units-zone-beijing", zone),
            zone => zone.to_string(),
        };
        (minutes.to_string(), name)
    };
    (-720..=840).filter(is_offered).map(option).collect()
}

fn table(page: &Page, units: &Units, staffing: &Staffing) -> Table {
    let mut people = HashMap::new();
    for group in &staffing.groups {
        for unit in units.path(&group.org_unit) {
            *people.entry(&unit.id).or_insert(0) += group.people;
        }
    }
    let row =
        |(unit, revision): &(OrgUnit, u32)| {
            let parent = unit.parent.as_deref().unwrap_or_default();
            let state = match unit.active {
                true => Cell::tag(Tone::Good, page.t("directory-active")),
                false => inactive(page),
            };
            let edit = Button::opens("edit-unit", page.t("units-edit"))
                .with("id", &unit.id)
                .with("revision", revision)
                .with("parent", parent)
                .with("title", &unit.title)
                .with("active", unit.active);
            let people = Cell::number(people.get(&unit.id).unwrap_or(&0))
                .link(link("/people", "unit", &unit.id));
            let id = text!(page.language, "units-with-id", id = unit.id);
            let name = Cell::text(&unit.title)
                .id(if unit.id == unit.title || unit.id == FIRST_UNIT { "" } else { &id });
            ([name, Cell::text(units.title(parent)), people, state], vec![edit])
        };
    let headings = [
        page.t("common-unit"),
        page.t("units-part-of"),
        page.t("units-people"),
        page.t("common-state"),
    ];
    Table::new(page, headings, units.tree().into_iter().map(row))
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Register)?;
    let units = Units::read(&visit).await?;
    let (agency, pending) = (
        Agency::read(&visit, &units).await?,
        Pending::read(&visit, &[RecordKind::OrgUnit, RecordKind::Policy]).await?,
    );
    let table = table(&visit.page, &units, &visit.staffing().await?);
    Ok(render(&UnitsScreen { page: visit.page, units, agency, table, pending }))
}

pub(crate) async fn save(sent: Submission) -> Result<Response, Failure> {
    let (title, parent) = (sent.form.text("title"), sent.form.optional("parent"));
    let id = match sent.form.optional("id") {
        Some(id) => id,
        None => new_id(&Units::read(&sent.visit).await?, &title, parent.as_deref())?,
    };
    let active = sent.form.parse("active")?.unwrap_or(true);
    sent.save(UpdateOrgUnit { org_unit: OrgUnit { id, title, parent, active } }).await
}

/// Derives the ID of a new unit from its title. Units in different places can have the same title.
fn new_id(units: &Units, title: &str, parent: Option<&str>) -> Result<String, Failure> {
    let units = units.tree();
    if units.iter().any(|(it, _)| it.title == title && it.parent.as_deref() == parent) {
        return Err(name_in_use("title"));
    }
    let title = title.to_lowercase();
    let words = title.split(|it: char| !it.is_alphanumeric()).filter(|it| !it.is_empty());
    let stem = Vec::from_iter(words).join("-");
    let stem = &stem[..stem.floor_char_boundary(ID_BYTES_MAX - "-100000".len())];
    let mut ids = (1..=units.len() + 1)
        .map(|it| if it == 1 { stem.to_owned() } else { format!("{stem}-{it}") });
    ids.find(|id| units.iter().all(|(it, _)| it.id != *id)).ok_or_else(|| name_in_use("title"))
}

/// Saves what has changed of the agency's name and the policy's time zone.
pub(crate) async fn save_agency(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    let agency = Agency::read(visit, &Units::read(visit).await?).await?;
    let (title, minutes) = (form.text("title"), form.required("zone")?);
    let mut commands = Vec::new();
    let current =
        visit.console.gateway.record(&visit.actor, RecordKind::Policy, RecordsPolicy::ID).await?;
    if title != agency.title || title.is_empty() {
        let org_unit = OrgUnit { id: agency.id, title, parent: None, active: true };
        commands.push((UpdateOrgUnit { org_unit }.into(), None));
    }
    if let (Record::Policy(mut policy), true) = (current.record, minutes != agency.zone.0) {
        policy.supervision.utc_offset_minutes = minutes;
        commands.push((UpdatePolicy { policy }.into(), Some(current.version)));
    }
    sent.save_all(commands).await
}
