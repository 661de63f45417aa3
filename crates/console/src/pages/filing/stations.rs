//! The stations and their health, and the newest rules of dispatch lists.

use std::collections::HashMap;

use askama::Template;
use axum::response::Response;
use custos_core::{
    records::{InviteStation, Record, RecordKind, Station, UpdateStation},
    station::{ProblemKind, StationState, StationStatus},
};
use custos_ledger::{
    filing::{ListRules, RulePage},
    tokens::Permission,
};
use custos_texts::text;
use serde_json::json;

use crate::{
    failure::Failure,
    page::{Page, render},
    pages::{
        Visit,
        directory::{Pending, Units, name_in_use},
        submission::Submission,
    },
    table::{Button, Cell, Table, Tone},
};

const RULES_MAX: usize = 50;

#[derive(Template)]
#[template(path = "filing/stations.html")]
struct StationsScreen {
    page: Page,
    stations: Stations,
    units: Units,
    dispatch: RulePage,
    pending: Pending,
}

pub(crate) struct Stations {
    /// Most urgent first.
    pub(crate) statuses: Vec<StationStatus>,
    /// Of the stations that the viewer may change.
    revisions: HashMap<String, u32>,
    can_join: bool,
}

impl Stations {
    pub(crate) async fn read(visit: &Visit) -> Result<Self, Failure> {
        let mut statuses = visit.console.gateway.stations(&visit.actor).await?;
        statuses.sort_by_key(|it| it.state);
        let mut revisions = HashMap::new();
        if visit.page.may(Permission::Register) {
            let records = visit.every(RecordKind::Station).await?;
            revisions.extend(records.iter().map(|it| (it.record.id().to_owned(), it.version)));
        }
        Ok(Self { statuses, revisions, can_join: visit.console.gateway.can_join_stations() })
    }

    pub(crate) fn brief_table(&self, page: &Page, units: &Units, rows_max: usize) -> Table {
        let row = |it| ([name(page, units, it), state(page, it)], self.buttons(page, it));
        let headings = [page.t("stations-station"), page.t("common-state")];
        Table::new(page, headings, self.statuses.iter().take(rows_max).map(row))
    }

    fn buttons(&self, page: &Page, station: &StationStatus) -> Vec<Button> {
        let Some(revision) = self.revisions.get(&station.id) else { return Vec::new() };
        let button = |dialog, label| {
            Button::opens(dialog, label)
                .with("id", &station.id)
                .with("summary", &station.id)
                .with("org_unit", station.org_unit.as_deref().unwrap_or_default())
        };
        let edit = button("edit-station", page.t("stations-edit"))
            .with("revision", revision)
            .with("active", station.state != StationState::Inactive);
        let join = self.can_join.then(|| button("join-again", page.t("stations-new-code")));
        join.into_iter().chain([edit]).collect()
    }
}

fn name(page: &Page, units: &Units, station: &StationStatus) -> Cell {
    let unit = station.org_unit.as_ref().map(|it| units.title(it));
    Cell::text(&station.id).note(unit.unwrap_or(page.t("stations-not-registered")))
}

fn state(page: &Page, station: &StationStatus) -> Cell {
    let cell = match station.state {
        StationState::Silent => Cell::tag(Tone::Alert, page.t("stations-silent")),
        StationState::Behind => Cell::tag(Tone::Alert, page.t("stations-behind")),
        StationState::Problems => Cell::tag(Tone::Alert, page.t("stations-has-problems")),
        StationState::Ok => Cell::tag(Tone::Good, page.t("stations-healthy")),
        StationState::NoAgent => Cell::tag(Tone::Alert, page.t("stations-never-reported")),
        StationState::Inactive => Cell::tag(Tone::Plain, page.t("stations-inactive")),
        _ => Cell::tag(Tone::Plain, page.t("stations-unknown")),
    };
    match station.reported_at {
        Some(time) => cell.note(page.t("stations-last-report")).time(time),
        None if station.state == StationState::NoAgent => cell.note(page.t("stations-join-advice")),
        None => cell,
    }
}

impl StationsScreen {
    fn table(&self) -> Table {
        let Self { page, stations, units, .. } = self;
        let row = |station: &StationStatus| {
            let report = station.report.as_ref();
            let cell = |text: Option<String>| Cell::text(text.unwrap_or_default());
            let cells = [
                name(page, units, station),
                state(page, station),
                cell(report.map(|it| match it.waiting_files {
                    0 => "0".to_owned(),
                    files => format!("{files} ({})", page.size(&it.waiting_bytes)),
                })),
                cell(station.oldest_waiting_seconds.map(|it| self.waited(&it))),
                cell(report.and_then(|it| it.free_bytes).map(|it| page.size(&it))),
                cell(station.clock_ahead_ms.map(|it| self.offset(&it))),
                cell(report.map(|it| it.version.clone())),
            ];
            (cells, stations.buttons(page, station))
        };
        let headings = [
            page.t("stations-station"),
            page.t("common-state"),
            page.t("stations-waiting-files"),
            page.t("stations-longest-wait"),
            page.t("stations-free"),
            page.t("stations-clock"),
            page.t("stations-version"),
        ];
        Table::new(page, headings, stations.statuses.iter().map(row))
            .if_empty(page.t("stations-none"))
    }

    fn waited(&self, seconds: &u64) -> String {
        match seconds / 60 {
            minutes @ ..120 => text!(self.page.language, "stations-minutes", minutes),
            minutes => text!(self.page.language, "stations-hours", hours = minutes / 60),
        }
    }

    fn offset(&self, ms: &i64) -> String {
        text!(self.page.language, "stations-seconds", seconds = format!("{:+}", ms / 1000))
    }

    fn problem(&self, kind: &ProblemKind) -> &'static str {
        match kind {
            ProblemKind::Other(_) => self.page.t("stations-another-problem"),
            _ => self.page.t(&format!("stations-problem-{kind}")),
        }
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.console.gateway.check_has_filing().await?;
    let (stations, units, pending) = tokio::try_join!(
        Stations::read(&visit),
        Units::read(&visit),
        Pending::read(&visit, &[RecordKind::Station])
    )?;
    let before = visit.query.parse("before")?;
    let dispatch =
        visit.read(ListRules { before, limit: RULES_MAX, ..ListRules::default() }).await?;
    Ok(render(&StationsScreen { page: visit.page, stations, units, dispatch, pending }))
}

pub(crate) async fn save(sent: Submission) -> Result<Response, Failure> {
    let (id, org_unit) = (sent.form.text("id"), sent.form.text("org_unit"));
    let active = sent.form.parse("active")?.unwrap_or(true);
    sent.save(UpdateStation { station: Station { id, org_unit, active } }).await
}

/// Lets a new station join, or with `again` a known one. A gateway without an issuer only registers it.
pub(crate) async fn invite(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit: Visit { console, page, .. }, form } = &sent;
    let (station, org_unit) = (form.text("id"), form.text("org_unit"));
    if !form.has("again") && sent.existing(RecordKind::Station, &station).await?.is_some() {
        return Err(name_in_use("id"));
    }
    if !console.gateway.can_join_stations() {
        return save(sent).await;
    }
    let code =
        console.gateway.new_join_code(blake3::hash(sent.secret()?.as_bytes()).into()).await?;
    let respond = |records: &[Record]| {
        let summary = match records {
            [Record::Change(_)] => page.t("stations-approve-then-install"),
            _ => page.t("stations-install"),
        };
        json!({ "dialog": "join", "summary": summary, "secret": code.command })
    };
    let command = InviteStation { station, org_unit, code_key: code.code_key.clone() };
    sent.send(vec![(command.into(), None)], respond).await
}

#[cfg(test)]
mod tests {
    use custos_texts::Language;

    use super::*;

    #[test]
    fn each_problem_has_its_text() {
        for kind in ProblemKind::ALL {
            let id = format!("stations-problem-{kind}");
            assert!(Language::all().all(|language| language.has(&id)), "{id}");
        }
    }
}
