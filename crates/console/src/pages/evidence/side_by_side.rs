use askama::Template;
use axum::response::Response;
use custos_core::EvidenceId;
use custos_ledger::tokens::Permission;
use custos_wire::WireError;

use super::{
    NoteRow,
    item::{Item, Screen},
    notes,
};
use crate::{
    failure::Failure,
    form,
    page::{Page, render},
    pages::{Visit, grants},
};

const SCREENS_MAX: usize = 4;

#[derive(Template)]
#[template(path = "evidence/side_by_side.html")]
struct SideBySideScreen {
    page: Page,
    title: String,
    screens: Vec<Screen>,
    notes: Vec<NoteRow>,
    may_note: bool,
    have_common_time: bool,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let ids = visit.query.all("evidence").map(|it| form::parse("evidence", it));
    let ids: Vec<EvidenceId> = ids.collect::<Result<_, _>>()?;
    if !(1..=SCREENS_MAX).contains(&ids.len()) {
        let reason = format!("has {} videos; select 2 to {SCREENS_MAX}", ids.len());
        return Err(WireError::invalid("evidence", reason).into());
    }
    let grants = grants::usable(&visit).await?;
    let (page, title) = (visit.page.clone(), String::new());
    let mut shown = SideBySideScreen {
        page,
        title,
        screens: Vec::new(),
        notes: Vec::new(),
        may_note: false,
        have_common_time: true,
    };
    let mut common = i64::MIN..i64::MAX;
    for id in ids {
        let item = Item::new(visit.console.gateway.evidence(&visit.actor, id).await?, &visit.page);
        let permissions = visit.permissions_for(id).await?;
        shown.screens.push(item.screen(&permissions, &grants));
        shown.notes.extend(notes(&visit, id).await?);
        shown.may_note |= permissions.has(Permission::Note);
        if let Some((start, ms)) = item.captured_at().zip(item.duration_ms()) {
            let (start, end) = (start.as_millis(), start.as_millis().saturating_add_unsigned(ms));
            common = common.start.max(start)..common.end.min(end);
            shown.have_common_time = !common.is_empty();
        }
        if shown.title.is_empty() {
            shown.title = item.title();
        }
    }
    Ok(render(&shown))
}
