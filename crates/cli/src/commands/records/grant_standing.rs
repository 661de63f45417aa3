//! Shows grants together with what suspends them or makes them void.

use custos_core::{
    Timestamp,
    records::{GrantState, Record, Revision},
    reference::{Reference, ReferenceKind},
};
use custos_gateway_client::{Client, ClientError};
use custos_wire::v1::{
    GetGrantObstaclesRequest, GetGrantRequest, GrantObstacle, ListGrantsRequest,
};
use futures::TryStreamExt;
use serde::Serialize;

use super::Session;
use crate::{error::Result, records, table};

#[derive(Serialize)]
struct Judged {
    #[serde(flatten)]
    revision: Revision,
    #[serde(skip_serializing_if = "Option::is_none")]
    obstacle: Option<serde_json::Value>,
    #[serde(skip)]
    state: String,
}

fn state(record: &Record, obstacle: Option<&GrantObstacle>, now: Timestamp) -> String {
    let recorded = records::state_at(record, Some(now));
    let Some(GrantObstacle { description, is_void, is_partial, .. }) = obstacle else {
        return recorded;
    };
    if matches!(record, Record::Grant(it) if it.state == GrantState::Pending) {
        return format!("{recorded}; cannot be approved, because {description}");
    }
    let state = if *is_void { "void" } else { "suspended" };
    let extent = if *is_partial { " for some items" } else { "" };
    format!("{state}{extent}, because {description}; was {recorded}")
}

async fn judge(
    client: &Client,
    page: Vec<Revision>,
    now: Timestamp,
) -> Result<Vec<Judged>, ClientError> {
    let grants = page.iter().map(|it| it.record.id().to_owned()).collect();
    let obstacles = match client.call(GetGrantObstaclesRequest { grants }).await {
        Err(error) if error.needs_upgrade() => Vec::new(),
        response => response?.obstacles,
    };
    let judged = page.into_iter().map(|revision| {
        let found = obstacles.iter().find(|it| it.grant == revision.record.id());
        let obstacle = found.map(|GrantObstacle { cause, is_void, is_partial, .. }| {
            serde_json::json!({ "cause": cause, "is_void": is_void, "is_partial": is_partial })
        });
        Judged { state: state(&revision.record, found, now), revision, obstacle }
    });
    Ok(judged.collect())
}

pub(super) async fn ls(
    session: &Session<'_>,
    request: ListGrantsRequest,
    limit: Option<u64>,
) -> Result<()> {
    let (client, now) = (&session.client, session.cluster_time().await?);
    let units = Reference::some(ReferenceKind::OrgUnit, &request.org_unit);
    let pages = client.list(request).and_then(|page| judge(client, page, now));
    let row = |it: &Judged| records::row_in_state(&it.revision.record, &it.state);
    if session.list(pages, limit, "no grant", row, |it| it).await? == 0 {
        session.warn_of_unknown(units).await;
    }
    Ok(())
}

pub(super) async fn show(session: &Session<'_>, id: &str) -> Result<()> {
    let revision = session.client.get::<GetGrantRequest>(id).await?;
    let judged =
        judge(&session.client, vec![revision], session.cluster_time().await?).await?.remove(0);
    let fields = records::fields_in_state(&judged.revision, judged.state.clone());
    session.console.print(&judged, table::fields(&fields))?;
    session.note_doubtful_time(&judged.revision).await;
    Ok(())
}
