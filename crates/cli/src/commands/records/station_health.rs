//! Shows stations with their health.

use std::collections::{BTreeMap, BTreeSet};

use custos_core::{
    ErrorKind,
    continuity::Length,
    records::Revision,
    reference::{Reference, ReferenceKind},
    station::{StationProblem, StationStatus},
    text,
};
use custos_wire::v1::{GetStationRequest, ListStationsRequest};
use futures::TryStreamExt;
use serde_json::{Value, json};

use super::Session;
use crate::{
    commands::session::page_size,
    error::Result,
    records,
    table::{self, Fields, OrDash, Row, joined, left},
};

/// A station can report without being registered, and a server of version 0.1.0 knows no health.
#[derive(Default)]
struct Station {
    record: Option<Revision>,
    health: Option<StationStatus>,
}

impl Station {
    fn object(&self, id: &str) -> Value {
        let mut object = self
            .record
            .as_ref()
            .map_or_else(|| json!({ "kind": "station", "id": id }), |it| json!(it));
        object["health"] = json!(self.health);
        object
    }

    fn row(&self, id: &str) -> Row {
        let health = self.health.as_ref();
        let state = match (&self.record, health.and_then(|it| it.org_unit.as_ref())) {
            (Some(it), _) => records::state(&it.record),
            (_, Some(unit)) => unit.clone(),
            _ => "not registered".to_owned(),
        };
        let kinds: BTreeSet<_> =
            health.iter().flat_map(|it| &it.problems).map(|it| it.kind.name()).collect();
        let mut row = vec![left("STATION", id), left("STATE", state)];
        row.extend(
            figures(health).into_iter().map(|(name, value)| left(name.to_uppercase(), value)),
        );
        row.push(left("PROBLEMS", joined(kinds, ",")));
        row
    }
}

fn figures(health: Option<&StationStatus>) -> Fields {
    let report = health.and_then(|it| it.report.as_ref());
    let backlog = report.map(|it| {
        format!(
            "{}, {}",
            text::count(it.waiting_files, "file", "files"),
            text::size(it.waiting_bytes)
        )
    });
    let oldest = health.and_then(|it| {
        Some(Length(it.oldest_waiting_seconds?.checked_mul(1000)?.try_into().ok()?))
    });
    vec![
        ("health", health.map(|it| it.state).or_dash()),
        ("last report", health.and_then(|it| it.reported_at).or_dash()),
        ("backlog", backlog.or_dash()),
        ("oldest", oldest.or_dash()),
        ("free", report.and_then(|it| it.free_bytes).map(text::size).or_dash()),
        (
            "clock",
            health
                .and_then(|it| it.clock_ahead_ms)
                .map(|ms| format!("{:+} s", ms / 1000))
                .or_dash(),
        ),
        ("agent", report.map(|it| &it.version).or_dash()),
    ]
}

fn problem(StationProblem { kind, subject, detail, since, .. }: &StationProblem) -> String {
    let since = since.map(|it| format!(" (since {it})")).unwrap_or_default();
    joined([kind.name(), subject, detail].into_iter().filter(|it| !it.is_empty()), ": ") + &since
}

async fn statuses(session: &Session<'_>, station: Option<String>) -> Vec<StationStatus> {
    session.client.station_statuses(station).try_concat().await.unwrap_or_else(|error| {
        if error.kind().is_retryable() {
            session.console.warn(&format!("the health of stations is unknown: {error}"));
        }
        Vec::new()
    })
}

/// Operators, and a station itself, may read its health but not its record.
fn can_have_health(kind: ErrorKind) -> bool {
    matches!(kind, ErrorKind::PermissionDenied | ErrorKind::NotFound)
}

pub(super) async fn ls(
    session: &Session<'_>,
    org_unit: Option<String>,
    limit: Option<u64>,
) -> Result<()> {
    let request = ListStationsRequest {
        org_unit: org_unit.clone(),
        page_size: page_size(None),
        ..Default::default()
    };
    let registered = match session.client.list(request).try_concat().await {
        Err(error) if !can_have_health(error.kind()) || org_unit.is_some() => {
            return Err(error.into());
        }
        listed => listed,
    };
    let statuses = statuses(session, None).await;
    let mut stations = BTreeMap::<_, Station>::new();
    for record in if statuses.is_empty() { registered? } else { registered.unwrap_or_default() } {
        stations
            .insert(record.record.id().to_owned(), Station { record: Some(record), health: None });
    }
    for status in statuses {
        if org_unit.is_none() || stations.contains_key(&status.id) {
            let station = stations.entry(status.id.clone()).or_default();
            station.health = Some(status);
        }
    }
    let shown =
        || stations.iter().take(limit.and_then(|it| it.try_into().ok()).unwrap_or(usize::MAX));
    let rows = shown().map(|(id, it)| it.row(id)).collect();
    session.console.list(shown().map(|(id, it)| it.object(id)), rows, "no station")?;
    if stations.is_empty() {
        session.warn_of_unknown(Reference::some(ReferenceKind::OrgUnit, &org_unit)).await;
    }
    Ok(())
}

pub(super) async fn show(session: &Session<'_>, id: &str) -> Result<()> {
    let record = match session.client.get::<GetStationRequest>(id).await {
        Err(error) if !can_have_health(error.kind()) => return Err(error.into()),
        found => found,
    };
    let health = statuses(session, Some(id.to_owned())).await.pop();
    let station =
        Station { record: if health.is_none() { Some(record?) } else { record.ok() }, health };
    let mut fields =
        station.record.as_ref().map_or_else(|| vec![("station", id.to_owned())], records::fields);
    if let Some(health) = &station.health {
        let report = health.report.as_ref();
        let omitted = report
            .filter(|it| it.omitted_problems > 0)
            .map(|it| format!("{} more in its log", it.omitted_problems));
        fields.extend(figures(Some(health)));
        fields.push(("cameras", report.map(|it| it.cameras).or_dash()));
        fields.push(("problems", joined(health.problems.iter().map(problem).chain(omitted), "\n")));
    }
    session.console.print(&station.object(id), table::fields(&fields))?;
    if let Some(record) = &station.record
        && session.is_doubtful(record.log_index).await
    {
        session.note("the time of its last change is doubtful; see `custos cluster clock show`");
    }
    Ok(())
}
