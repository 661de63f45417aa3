//! The roles of people: what each is for, and which ones an office lacks.

use std::collections::HashSet;

use custos_core::Role;
use custos_ledger::staffing::Staffing;

use super::{Units, people::Member};
use crate::{
    page::Page,
    table::{Button, Cell, Table, Tone},
};

pub(crate) const OF_PEOPLE: &[Role] = &[
    Role::Officer,
    Role::Auxiliary,
    Role::Custodian,
    Role::UnitHead,
    Role::Reviewer,
    Role::Auditor,
    Role::Administrator,
    Role::Integration,
];
const NAMED_UNITS_MAX: usize = 5;

pub(crate) fn purpose(page: &Page, role: &Role) -> &'static str {
    match role {
        Role::Officer => page.t("role-officer-purpose"),
        Role::Auxiliary => page.t("role-auxiliary-purpose"),
        Role::Custodian => page.t("role-custodian-purpose"),
        Role::UnitHead => page.t("role-unit-head-purpose"),
        Role::Reviewer => page.t("role-reviewer-purpose"),
        Role::Auditor => page.t("role-auditor-purpose"),
        Role::Administrator => page.t("role-administrator-purpose"),
        _ => page.t("role-integration-purpose"),
    }
}

/// Returns the roles that an office needs, each with what cannot be done without it.
fn needed(page: &Page) -> [(Role, &'static str); 6] {
    [
        (Role::Administrator, page.t("role-administrator-lacking")),
        (Role::Custodian, page.t("role-custodian-lacking")),
        (Role::UnitHead, page.t("role-unit-head-lacking")),
        (Role::Officer, page.t("role-officer-lacking")),
        (Role::Auditor, page.t("role-auditor-lacking")),
        (Role::Reviewer, page.t("role-reviewer-lacking")),
    ]
}

pub(crate) fn count(staffing: &Staffing, role: Role) -> usize {
    staffing.groups.iter().filter(|it| it.role == role).map(|it| it.people).sum()
}

/// Returns the titles of the units with officers that no holder of a role is in or above.
fn uncovered<'a>(units: &'a Units, staffing: &Staffing, role: Role) -> Vec<&'a str> {
    let units_of = |role| -> HashSet<_> {
        staffing.groups.iter().filter(|it| it.role == role).map(|it| &it.org_unit).collect()
    };
    let (staffed, covered) = (units_of(Role::Officer), units_of(role));
    let lacks = |id: &String| {
        staffed.contains(id) && !units.path(id).iter().any(|it| covered.contains(&it.id))
    };
    units.active().filter(|it| lacks(&it.id)).map(|it| &*it.title).take(NAMED_UNITS_MAX).collect()
}

/// Lists the roles that are missing.
pub(crate) fn missing(
    page: &Page,
    units: &Units,
    staffing: &Staffing,
    newcomers: &[Member],
) -> Table {
    let row = |(role, consequence)| {
        let (text, places) = match (role, count(staffing, role)) {
            (_, 0) => (page.t("role-nobody"), Vec::new()),
            (Role::Administrator | Role::Officer, 1) => (page.t("role-only-one"), Vec::new()),
            (Role::Custodian | Role::UnitHead, _) => {
                let places = Some(uncovered(units, staffing, role)).filter(|it| !it.is_empty())?;
                (page.t("role-not-in-every-unit"), places)
            }
            _ => return None,
        };
        let state = match newcomers.iter().any(|it| it.person.role == role) {
            true => Cell::tag(Tone::Plain, page.t("role-invited")),
            false => Cell::tag(Tone::Alert, text),
        };
        let cells = [Cell::text(page.name(role)).note(consequence), state.note(page.list(places))];
        Some((cells, vec![Button::opens("invite", page.t("role-invite")).with("role", role)]))
    };
    let headings = [page.t("role-lacking-heading"), page.t("common-state")];
    Table::new(page, headings, needed(page).into_iter().filter_map(row))
        .if_empty(page.t("role-every-role-filled"))
}
