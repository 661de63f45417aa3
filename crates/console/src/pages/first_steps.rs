//! What a new office must do before its daily work. The state of each step follows from the records.

use askama::Template;
use axum::response::{Redirect, Response};
use custos_core::{Role, records::ClusterMode, station::StationState};
use custos_ledger::tokens::Permission;

use super::{
    Visit,
    directory::Units,
    people::{self, Member},
    roles,
    stations::Stations,
    units::Agency,
};
use crate::{
    failure::Failure,
    page::{Page, render},
    table::Table,
};

/// The screens for people, units and stations have the others.
const ROWS_MAX: usize = 12;

#[derive(Template)]
#[template(path = "first_steps.html")]
struct FirstSteps {
    page: Page,
    mode: ClusterMode,
    agency: Agency,
    units: Units,
    members: Vec<Member>,
    stations: Stations,
    has_pending: bool,
}

impl FirstSteps {
    async fn read(visit: Visit) -> Result<Self, Failure> {
        let (units, members, stations, has_pending) = tokio::try_join!(
            Units::read(&visit),
            Member::read_all(&visit),
            Stations::read(&visit),
            visit.has_pending_changes(),
        )?;
        let agency = Agency::read(&visit, &units).await?;
        let mode = visit.console.gateway.signing_context().await?.mode;
        Ok(Self { page: visit.page, mode, agency, units, members, stations, has_pending })
    }

    fn is_named(&self) -> bool {
        !self.agency.title.is_empty()
    }

    fn has_second_administrator(&self) -> bool {
        self.mode != ClusterMode::Setup && roles::count(&self.members, Role::Administrator) >= 2
    }

    fn has_custodian(&self) -> bool {
        roles::count(&self.members, Role::Custodian) > 0
    }

    fn has_station(&self) -> bool {
        self.stations
            .statuses
            .iter()
            .any(|it| !matches!(it.state, StationState::NoAgent | StationState::Inactive))
    }

    /// An office can work without a station.
    fn is_ready(&self) -> bool {
        self.is_named() && self.has_second_administrator() && self.has_custodian()
    }

    fn people(&self, is_wanted: impl Fn(Role) -> bool) -> Table {
        let members = self.members.iter().filter(|it| is_wanted(it.person.role));
        people::table(&self.page, &self.units, members.take(ROWS_MAX))
    }

    fn administrators(&self) -> Table {
        self.people(|it| it == Role::Administrator)
    }

    fn staff(&self) -> Table {
        self.people(|it| it != Role::Administrator)
    }

    fn unit_titles(&self) -> Vec<&str> {
        let below = self.units.active().filter(|it| it.parent.is_some());
        below.map(|it| &*it.title).take(ROWS_MAX).collect()
    }

    fn first_stations(&self) -> Table {
        self.stations.brief_table(&self.page, &self.units, ROWS_MAX)
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Register)?;
    Ok(render(&FirstSteps::read(visit).await?))
}

/// Leads an administrator to the first steps until they are done, and everybody else to the search.
pub(crate) async fn home(visit: Visit) -> Result<Redirect, Failure> {
    if visit.page.is_for_administrator() {
        let steps = FirstSteps::read(visit).await?;
        if steps.mode != ClusterMode::Development && !steps.is_ready() {
            return Ok(Redirect::to("/first-steps"));
        }
    }
    Ok(Redirect::to("/search"))
}
