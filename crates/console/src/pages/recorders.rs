//! The recorders, and who has them.

use askama::Template;
use axum::response::Response;
use custos_core::{
    records::{Record, RecordKind, Recorder, Revision, UpdateRecorder},
    text,
};
use custos_ledger::{finding::FindRecords, tokens::Permission};

use super::{
    Visit,
    directory::{PAGE_ITEMS, Units, inactive, link},
    submission::Submission,
};
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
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
        Some(_) => Cell::tag(Tone::Good, page.t("Issued", "已领用")),
        None => Cell::tag(Tone::Plain, page.t("In store", "在库")),
    };
    let button = |dialog, label| {
        let button = Button::opens(dialog, label).with("revision", found.version);
        button.with("id", &it.id).with("summary", &it.id)
    };
    let edit = button("edit-recorder", page.t("Edit", "编辑"));
    let history = link("/log", "record", &format!("recorder/{}", it.id));
    let buttons = [
        it.issued_to.as_ref().map(|_| button("take-back", page.t("Take back", "收回"))),
        it.active.then(|| button("hand-over", page.t("Hand over", "交接"))),
        Some(edit.with("model", model).with("org_unit", &it.org_unit).with("active", it.active)),
        Some(Button::link(history, page.t("History", "领用记录"))),
    ];
    let cells = [
        Cell::text(&it.id).id(model),
        Cell::text(page.person(holder)),
        Cell::text(page.unit(&it.org_unit)),
        state,
    ];
    Some((cells, buttons.into_iter().flatten().collect()))
}

pub(super) async fn show(visit: Visit) -> Result<Response, Failure> {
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
        page.t("Recorder", "记录仪"),
        page.t("Issued to", "领用人"),
        page.t("Unit", "部门"),
        page.t("State", "状态"),
    ];
    let table = Table::new(&page, headings, found.items.iter().filter_map(|it| row(&page, it)))
        .if_empty(page.t("No recorder was found.", "没有找到记录仪。"))
        .more(next);
    Ok(render(&RecordersScreen { page, query, units, total: found.total, table }))
}

/// Each dialog changes its own fields, and keeps the others.
pub(super) async fn save(sent: Submission) -> Result<Response, Failure> {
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
            return Err(Failure::said(
                "id",
                "This recorder is registered already. Find it in the list.",
                "此记录仪已登记，请在列表中查找。",
            ));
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
