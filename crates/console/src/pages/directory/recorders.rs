//! The recorders, and who has them.

use askama::Template;
use axum::response::Response;
use custos_core::{
    records::{Record, RecordKind, Recorder, Revision, UpdateRecorder},
    text,
};
use custos_ledger::{finding::FindRecords, tokens::Permission};

use super::{PAGE_ITEMS, Units, inactive, link};
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
    pages::{Visit, submission::Submission},
    table::{Button, Cell, Table, Tone},
};

#[derive(Template)]
#[template(path = "directory/recorders.html")]
struct RecordersScreen {
    page: Page,
    query: Form,
    /// Those in which the viewer manages recorders.
    units: Units,
    total: u64,
    table: Table,
}

fn row(page: &Page, found: &Revision) -> Option<([Cell; 4], Vec<Button>)> {
    let Record::Recorder(it) = &found.record else { return None };
    let model = it.model.as_deref().unwrap_or_default();
    let holder = it.issued_to.as_deref().unwrap_or_default();
    let state = match it.issued_to {
        _ if !it.active => inactive(page),
        Some(_) => Cell::tag(Tone::Good, page.t("recorders-issued")),
        None => Cell::tag(Tone::Plain, page.t("recorders-in-store")),
    };
    let button = |dialog, label| {
        let button = Button::opens(dialog, label).with("revision", found.version);
        button.with("id", &it.id).with("summary", &it.id)
    };
    let edit = button("edit-recorder", page.t("recorders-edit"));
    let history = link("/log", "record", &format!("recorder/{}", it.id));
    let buttons = [
        it.issued_to.as_ref().map(|_| button("take-back", page.t("recorders-take-back"))),
        it.active.then(|| button("hand-over", page.t("recorders-hand-over"))),
        Some(edit.with("model", model).with("org_unit", &it.org_unit).with("active", it.active)),
        Some(Button::link(history, page.t("recorders-history"))),
    ];
    let cells = [
        Cell::text(&it.id).id(model),
        Cell::text(page.person(holder)),
        Cell::text(page.unit(&it.org_unit)),
        state,
    ];
    Some((cells, buttons.into_iter().flatten().collect()))
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Issue)?;
    let (units, own) = tokio::try_join!(Units::read(&visit), visit.own_unit())?;
    let own = own.filter(|_| !visit.page.may(Permission::Register));
    let units = units.within(own.as_deref());
    let wanted = FindRecords {
        text: visit.query.text("name"),
        issued_to: visit.query.optional("holder"),
        org_unit: visit.query.optional("unit").or(own),
        offset: visit.query.parse("from")?.unwrap_or(0),
        limit: PAGE_ITEMS,
        ..FindRecords::of(RecordKind::Recorder)
    };
    let (found, next) = visit.find_page(wanted).await?;
    let Visit { page, query, .. } = visit;
    let headings = [
        page.t("recorders-recorder"),
        page.t("recorders-issued-to"),
        page.t("common-unit"),
        page.t("common-state"),
    ];
    let table = Table::new(&page, headings, found.items.iter().filter_map(|it| row(&page, it)))
        .if_empty(page.t("recorders-no-recorder-found"))
        .more(next);
    Ok(render(&RecordersScreen { page, query, units, total: found.total, table }))
}

/// Each dialog changes its own fields, and keeps the others.
pub(crate) async fn save(sent: Submission) -> Result<Response, Failure> {
    let (form, id) = (&sent.form, sent.form.text("id"));
    let id = if form.text("step") == "add" { text::narrow(&id) } else { id };
    let (model, org_unit) = (form.optional("model"), form.text("org_unit"));
    let recorder = match (&*form.text("step"), sent.existing(RecordKind::Recorder, &id).await?) {
        ("add", None) => {
            let issued_to = form.optional("issued_to");
            let recorder =
                Recorder { id, model, org_unit, signing_key: None, issued_to, active: true };
            return sent.save_all(vec![(UpdateRecorder { recorder }.into(), Some(0))]).await;
        }
        ("add", Some(_)) => {
            return Err(Failure::said("id", "recorders-registered-already"));
        }
        ("hand-over", Some(Record::Recorder(it))) => {
            Recorder { issued_to: Some(form.required("issued_to")?), ..it }
        }
        ("take-back", Some(Record::Recorder(it))) => Recorder { issued_to: None, ..it },
        ("edit", Some(Record::Recorder(it))) => {
            Recorder { model, org_unit, active: form.required("active")?, ..it }
        }
        _ => return Err(Failure::not_found()),
    };
    sent.save(UpdateRecorder { recorder }).await
}
