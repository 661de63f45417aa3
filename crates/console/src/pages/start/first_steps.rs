//! What a new office must do before its daily work. The state of each step follows from the records.

use std::sync::atomic::Ordering;

use askama::Template;
use axum::response::Response;
use custos_core::{
    Role,
    records::{ClusterMode, RecordKind},
    station::StationState,
};
use custos_ledger::{finding::FindRecords, staffing::Staffing, tokens::Permission};

use super::precautions::{self, Question};
use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    pages::{
        Visit,
        directory::{
            Pending, Units,
            people::{self, Member},
            roles,
            units::Agency,
        },
        filing::stations::Stations,
    },
    table::Table,
};

/// The screens for people, units and stations have the others.
const ROWS_MAX: usize = 12;

#[derive(Template)]
#[template(path = "start/first_steps.html")]
struct FirstSteps {
    page: Page,
    questions: [Question; 3],
    recognizes_speech: bool,
    agency: Agency,
    units: Units,
    staffing: Staffing,
    newcomers: Vec<Member>,
    /// The first administrators, and the first of the others.
    members: Vec<Member>,
    stations: Stations,
    pending: Pending,
}

async fn first_members(visit: &Visit) -> Result<Vec<Member>, Failure> {
    let all = FindRecords { limit: 2 * ROWS_MAX, ..FindRecords::of(RecordKind::Person) };
    let (mut found, next) = visit.find_page(all.clone()).await?;
    if next.is_some() {
        let administrators = FindRecords { role: Some(Role::Administrator), ..all };
        let more = visit.find_page(administrators).await?.0.items;
        found.items.retain(|it| !more.contains(it));
        found.items.extend(more);
    }
    Member::of(visit, found.items).await
}

impl FirstSteps {
    async fn read(visit: Visit) -> Result<Self, Failure> {
        let (units, staffing, newcomers, members, stations, pending) = tokio::try_join!(
            Units::read(&visit),
            visit.staffing(),
            Member::newcomers(&visit),
            first_members(&visit),
            Stations::read(&visit),
            Pending::read(&visit, RecordKind::ALL),
        )?;
        let agency = Agency::read(&visit, &units).await?;
        Ok(Self {
            questions: precautions::questions(&visit).await?,
            recognizes_speech: precautions::recognizes_speech(&visit).await,
            page: visit.page,
            agency,
            units,
            staffing,
            newcomers,
            members,
            stations,
            pending,
        })
    }

    fn is_named(&self) -> bool {
        !self.agency.title.is_empty()
    }

    fn has_second_administrator(&self) -> bool {
        !self.page.is_in_setup && roles::count(&self.staffing, Role::Administrator) >= 2
    }

    fn has_custodian(&self) -> bool {
        roles::count(&self.staffing, Role::Custodian) > 0
    }

    fn has_station(&self) -> bool {
        self.stations
            .statuses
            .iter()
            .any(|it| !matches!(it.state, StationState::NoAgent | StationState::Inactive))
    }

    fn people(&self, is_wanted: impl Fn(Role) -> bool) -> Table {
        let members =
            self.newcomers.iter().chain(&self.members).filter(|it| is_wanted(it.person.role));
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

impl Console {
    pub(crate) async fn is_in_setup(&self) -> Result<bool, Failure> {
        if self.is_past_setup.load(Ordering::Relaxed) {
            return Ok(false);
        }
        let is_open = self.gateway.signing_context().await?.mode == ClusterMode::Setup;
        self.is_past_setup.store(!is_open, Ordering::Relaxed);
        Ok(is_open)
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Register)?;
    Ok(render(&FirstSteps::read(visit).await?))
}

/// Returns whether the viewer is an administrator with steps to take. An office needs no station.
pub(crate) async fn are_open(visit: &Visit) -> Result<bool, Failure> {
    if !visit.page.is_for_administrator() {
        return Ok(false);
    }
    let mode = visit.console.gateway.signing_context().await?.mode;
    if mode != ClusterMode::Production {
        return Ok(mode == ClusterMode::Setup);
    }
    let (units, staffing) = tokio::try_join!(Units::read(visit), visit.staffing())?;
    Ok(roles::count(&staffing, Role::Administrator) < 2
        || roles::count(&staffing, Role::Custodian) == 0
        || Agency::read(visit, &units).await?.title.is_empty())
}
