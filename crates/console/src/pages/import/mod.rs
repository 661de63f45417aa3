//! Imports a table. A preview says what each line would do, and gives the browser the commands in
//! batches, which it sends back to be signed. So the gateway keeps nothing, and what is executed is
//! what was shown.

mod dispatch;
mod reasons;
mod records;
mod words;

use askama::Template;
use axum::{
    body::{Body, to_bytes},
    http::header::{CONTENT_DISPOSITION, CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use custos_core::records::{CreateDispatchRules, Record};
use custos_exchange::import::{Fault, FaultKind, ImportKind};
use custos_ledger::{Query, filing::FilingQuery, tokens::Permission};
use custos_texts::{Language, text};
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use super::{Visit, log::csv::BYTE_ORDER_MARK, submission::Submission};
use crate::{
    failure::Failure,
    links::to_json,
    page::{Page, html, render},
};

const FILE_BYTES_MAX: usize = 4 << 20;
const LINES_MAX: usize = 20_000;
/// Commands that are signed together.
pub(super) const BATCH_COMMANDS: usize = 50;
/// Most lines of each verdict that a preview lists.
const SHOWN_MAX: usize = 500;

/// A small workbook can unpack to 256 MiB, so only one is read at a time.
static READING: Semaphore = Semaphore::const_new(1);

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Records(ImportKind),
    Dispatch,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Records(it) => it.name(),
            Self::Dispatch => "dispatch",
        }
    }

    fn permission(self) -> Permission {
        match self {
            Self::Records(ImportKind::Recorders) => Permission::Issue,
            Self::Records(ImportKind::Cases) => Permission::RunCase,
            Self::Records(_) => Permission::Register,
            Self::Dispatch => Permission::Dispatch,
        }
    }

    fn permitted(page: &Page) -> Vec<Self> {
        let all = ImportKind::ALL.iter().copied().map(Self::Records).chain([Self::Dispatch]);
        all.filter(|it| page.may(it.permission())).collect()
    }

    /// Returns the kind that the query names, or else the first one.
    fn chosen(visit: &Visit) -> Result<Self, Failure> {
        visit.require(Permission::Issue)?;
        let name = visit.query.optional("kind");
        let mut all = Self::permitted(&visit.page).into_iter();
        all.find(|it| name.iter().all(|name| name == it.name())).ok_or_else(Failure::not_found)
    }

    fn headings(self, page: &Page) -> Vec<&'static str> {
        let columns = match self {
            Self::Records(it) => it.columns(),
            Self::Dispatch => &["officer", "from", "until", "case", "stage", "reference"],
        };
        // An empty column would remove the keys that recorders have.
        let usual = columns.iter().filter(|it| **it != "signing_key");
        usual.map(|it| self.column(page, it)).collect()
    }
}

/// What a line would do, in the order of the preview.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verdict {
    Faulty,
    Rejected,
    Doubtful,
    Changed,
    Added,
    Waiting,
    Same,
}

struct Row {
    verdict: Verdict,
    line: Option<u64>,
    name: String,
    text: String,
    /// The English original of a text.
    detail: String,
}

#[derive(Template)]
#[template(path = "import/import_preview.html")]
struct Preview<'a> {
    page: &'a Page,
    kind: Kind,
    rows: Vec<Row>,
    /// The fields of each request that executes a part.
    batches: Vec<Value>,
    needs_approval: bool,
}

impl Preview<'_> {
    fn add(&mut self, verdict: Verdict, line: u64, name: &str, text: String) -> &mut Row {
        let (line, name) = (Some(line).filter(|it| *it > 0), name.to_owned());
        self.rows.push(Row { verdict, line, name, text, detail: String::new() });
        self.rows.last_mut().expect("just added")
    }

    /// Line 0 stands for the whole file.
    fn report(&mut self, verdict: Verdict, name: &str, fault: Fault) {
        let page = self.page;
        let reason = reasons::of_fault(page.language, &fault);
        let text = match fault.column.as_ref().map(|name| self.kind.column(page, name)) {
            Some(column) => text!(page.language, "import-fault-in-column", column, reason),
            None => reason,
        };
        let row = self.add(verdict, fault.line, name, text);
        if page.language != Language::ENGLISH {
            row.detail = fault.reason;
        }
    }

    /// Returns whether the file has no faults, so that its lines can be judged.
    fn accepts(
        &mut self,
        lines: usize,
        faults: Vec<Fault>,
        warnings: Vec<Fault>,
    ) -> Result<bool, Failure> {
        if lines + faults.len() > LINES_MAX {
            return Err(too_large());
        }
        warnings.into_iter().for_each(|it| self.report(Verdict::Doubtful, "", it));
        let is_sound = faults.is_empty();
        faults.into_iter().for_each(|it| self.report(Verdict::Faulty, "", it));
        Ok(is_sound)
    }

    /// Parses a file on another thread, or reports why it has no table.
    async fn parse<T: Send + 'static>(
        &mut self,
        parse: impl FnOnce() -> Result<T, Fault> + Send + 'static,
    ) -> Option<T> {
        let turn = READING.acquire().await;
        let parsed = tokio::task::spawn_blocking(move || {
            let _turn = turn;
            parse()
        });
        let parsed = parsed.await.unwrap_or_else(|it| Err(FaultKind::Other.because(it)));
        parsed.map_err(|fault| self.report(Verdict::Faulty, "", fault)).ok()
    }

    /// A batch travels as the query that previews it.
    fn add_batch(&mut self, query: &Query, revisions: Vec<Option<u32>>) {
        let (batch, revisions) = (BASE64URL_NOPAD.encode(&query.encode()), json!(revisions));
        self.batches.push(json!({ "batch": batch, "revisions": revisions.to_string() }));
    }

    fn groups(&self) -> Vec<&[Row]> {
        self.rows.chunk_by(|a, b| a.verdict == b.verdict).collect()
    }

    fn has(&self, verdict: Verdict) -> bool {
        self.rows.iter().any(|it| it.verdict == verdict)
    }
}

fn too_large() -> Failure {
    Failure::said("file", "import-too-large")
}

#[derive(Template)]
#[template(path = "import/import.html")]
struct ImportScreen {
    page: Page,
    kind: Kind,
}

pub(super) async fn show(visit: Visit) -> Result<Response, Failure> {
    Ok(render(&ImportScreen { kind: Kind::chosen(&visit)?, page: visit.page }))
}

pub(super) async fn empty_table(visit: Visit) -> Result<Response, Failure> {
    let kind = Kind::chosen(&visit)?;
    let text = format!("{BYTE_ORDER_MARK}{}\r\n", kind.headings(&visit.page).join(","));
    let headers = [(CONTENT_TYPE, "text/csv; charset=utf-8"), (CONTENT_DISPOSITION, "attachment")];
    Ok((headers, text).into_response())
}

pub(super) async fn preview(visit: Visit, body: Body) -> Result<Response, Failure> {
    let (kind, page, sheet) = (Kind::chosen(&visit)?, &visit.page, visit.query.optional("sheet"));
    visit.console.gateway.check_has_filing().await?;
    let file = to_bytes(body, FILE_BYTES_MAX).await.map_err(|_| too_large())?;
    let mut preview =
        Preview { page, kind, rows: Vec::new(), batches: Vec::new(), needs_approval: false };
    match kind {
        Kind::Records(kind) => records::judge(&visit, kind, file, sheet, &mut preview).await?,
        Kind::Dispatch => dispatch::judge(&visit, file, sheet, &mut preview).await?,
    }
    preview.rows.sort_by_key(|it| (it.verdict, it.line));
    // Names must be escaped for HTML, although they are sent in JSON.
    let names = visit.console.names(page).await?;
    preview.rows.iter_mut().for_each(|it| it.text = names.fill(&it.text));
    Ok(to_json(&json!({ "html": html(&preview), "batches": preview.batches })))
}

pub(super) async fn execute(sent: Submission) -> Result<Response, Failure> {
    let batch = BASE64URL_NOPAD.decode(sent.form.text("batch").as_bytes()).unwrap_or_default();
    let revisions: Vec<Option<u32>> =
        serde_json::from_str(&sent.form.text("revisions")).unwrap_or_default();
    let commands = match Query::decode(&batch) {
        Ok(Query::Preview(it)) => it.commands,
        Ok(Query::Filing(FilingQuery::Check(it))) => {
            let source = sent.form.optional("source").map(|it| it.chars().take(64).collect());
            vec![CreateDispatchRules { lines: it.lines, source }.into()]
        }
        _ => Vec::new(),
    };
    if commands.len() != revisions.len() || !(1..=BATCH_COMMANDS).contains(&commands.len()) {
        return Err(Failure::CrossSite);
    }
    let respond = |it: &[Record]| json!({ "is_proposed": matches!(it, [Record::Change(_), ..]) });
    sent.send(commands.into_iter().zip(revisions).collect(), respond).await
}
