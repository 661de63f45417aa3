//! Actions on many items. `bulk.js` sends a selection in batches, and gets the failures of each.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use axum::{
    Router,
    extract::{DefaultBodyLimit, Path},
    response::Response,
    routing::{get, post},
};
use bytes::Bytes;
use custos_core::{
    EvidenceId, RejectionCode,
    limits::PAGE_ITEMS_MAX,
    records::{
        AssignEvidence, AttributeEvidence, ClassifyEvidence, CreateDisposition, CreateGrant,
        CreateHold, EvidenceFilter, GrantScope, ListPage, Record, RecordList, RecordsCommand,
    },
};
use custos_ledger::{GetRetentionStatus, tokens::Permission};
use futures::{StreamExt, stream};
use serde_json::json;

use super::{corrections, item::Item, search};
use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::Page,
    pages::{
        Visit, filing::attribution, retention::dispositions::warn_of_open_cases,
        submission::Submission,
    },
    signing::{CONCURRENT_MAX, Submitted},
};

/// A batch has a signature for each item: 512 KiB.
const BODY_BYTES_MAX: usize = 512 << 10;
/// Cases of a selection that are checked beforehand. The page of each disposition checks all of its own.
const CASES_MAX: usize = 256;
/// The fields of the dialogs, as rejections name them.
const FIELDS: [&str; 8] =
    ["case", "stage", "reason", "text", "reference", "classification", "purpose", "person"];

pub(crate) fn routes() -> Router<Console> {
    let perform = post(perform).layer(DefaultBodyLimit::max(BODY_BYTES_MAX));
    let warn = post(warn).layer(DefaultBodyLimit::max(BODY_BYTES_MAX));
    Router::new()
        .route("/bulk", get(list))
        .route("/bulk/open-cases", warn)
        .route("/bulk/{action}", perform)
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Assign,
    Hold,
    Classify,
    Attribute,
    Export,
    Destroy,
}

const ACTIONS: [(Action, Permission, &str); 6] = [
    (Action::Assign, Permission::Assign, "evidence-assign-to-case"),
    (Action::Hold, Permission::Hold, "bulk-hold-selected"),
    (Action::Classify, Permission::Classify, "bulk-classify-selected"),
    (Action::Attribute, Permission::Triage, "bulk-attribute-selected"),
    (Action::Export, Permission::Apply, "bulk-export-selected"),
    (Action::Destroy, Permission::Propose, "bulk-propose-destruction"),
];

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&format!("{self:?}").to_lowercase())
    }
}

impl Action {
    /// Whether a batch becomes one record, about which one unit decides.
    pub(crate) fn is_by_unit(self) -> bool {
        matches!(self, Self::Export | Self::Destroy)
    }

    /// Returns the size of a batch. For a grant and a disposition, it is the limit of the ledger.
    pub(crate) fn items_max(self) -> usize {
        if self == Self::Destroy { 256 } else { 64 }
    }
}

impl Page {
    pub(crate) fn bulk_actions(&self) -> Vec<(Action, &'static str)> {
        let permitted = ACTIONS.into_iter().filter(|(_, permission, ..)| self.may(*permission));
        permitted.map(|(action, _, id)| (action, self.t(id))).collect()
    }
}

impl Item {
    pub(crate) fn org_unit(&self) -> &str {
        self.metadata.as_ref().and_then(|it| it.org_unit.as_deref()).unwrap_or_default()
    }
}

/// Returns a page of the result of a search.
async fn list(visit: Visit) -> Result<Response, Failure> {
    let found = search::find(&visit, &visit.query, PAGE_ITEMS_MAX).await?;
    let items = Item::of_results(found.results, &visit.page).into_iter().map(
        |it| json!({ "id": it.evidence.evidence_id, "title": it.title(), "unit": it.org_unit(), "case": it.case() }),
    );
    let next = found.next.map(|it| it.to_string());
    Ok(to_json(&json!({ "items": Vec::from_iter(items), "next": next })))
}

/// Tells the dialog of a destruction which cases of the selection are still open.
async fn warn(visit: Visit, body: Bytes) -> Result<Response, Failure> {
    visit.require(Permission::Propose)?;
    let cases = Form::decode(&body).all("case").take(CASES_MAX).map(str::to_owned).collect();
    Ok(to_json(&json!({ "warning": warn_of_open_cases(&visit, cases).await? })))
}

async fn perform(Path(name): Path<String>, submission: Submission) -> Result<Response, Failure> {
    let Submission { visit: visit @ Visit { page, console, .. }, form } = &submission;
    let known = ACTIONS.into_iter().find(|it| it.0.to_string() == name);
    let (action, permission, ..) = known.ok_or_else(Failure::not_found)?;
    visit.require(permission)?;
    let mut ids = batch(action, form)?;
    let mut failed =
        if action == Action::Destroy { protected(visit, &ids).await? } else { BTreeMap::new() };
    ids.retain(|id| !failed.contains_key(id));
    let viewer = page.viewer.as_ref().ok_or(Failure::SignedOut)?;
    let commands = commands(action, &submission, &ids).await?;
    let outcomes = match console.submit_each(viewer, form, commands).await? {
        Submitted::NeedsSignatures(response) => return Ok(response),
        Submitted::Done(outcomes) => outcomes,
    };
    // A mistake in the dialog is corrected there, before it fails every item.
    if let Some(Err(mistake)) = outcomes.first().filter(|_| form.has("first"))
        && outcomes.iter().all(|it| it.as_ref().is_err_and(is_about_dialog))
    {
        return Err(mistake.clone());
    }
    let mut response = json!({});
    let covered = ids.chunks(if action.is_by_unit() { action.items_max() } else { 1 });
    for (ids, outcome) in covered.zip(outcomes) {
        match outcome {
            Ok(Some(record)) => describe(page, action, &record, &mut response),
            Err(failure) if !failure.is(RejectionCode::NoChange) => {
                let failure = of_item(failure)?;
                failed.extend(ids.iter().map(|id| (*id, failure.clone())));
            }
            _ => {}
        }
    }
    if action == Action::Attribute {
        ids.retain(|id| !failed.contains_key(id));
        for id in ids {
            if attribution::report(visit, id).await?.pending.is_some() {
                response["notice"] = attribution::waits(page).into();
                break;
            }
        }
    }
    response["failed"] =
        failed.iter().map(|(id, it)| (id.to_string(), it.message(page.language))).collect();
    Ok(to_json(&response))
}

fn batch(action: Action, form: &Form) -> Result<Vec<EvidenceId>, Failure> {
    if !(1..=action.items_max()).contains(&form.all("evidence").count()) {
        return Err(Failure::said("evidence", "bulk-wrong-count"));
    }
    form.all("evidence").map(|it| form::parse("evidence", it)).collect()
}

async fn commands(
    action: Action,
    submission: &Submission,
    ids: &[EvidenceId],
) -> Result<Vec<RecordsCommand>, Failure> {
    let (form, each) = (&submission.form, ids.iter().copied());
    Ok(match action {
        _ if ids.is_empty() => Vec::new(),
        Action::Assign => {
            let first = corrections::assignment(submission).await?;
            each.map(|evidence| AssignEvidence { evidence, ..first.clone() }.into()).collect()
        }
        Action::Classify => {
            let first = corrections::classification(form)?;
            each.map(|evidence| ClassifyEvidence { evidence, ..first.clone() }.into()).collect()
        }
        Action::Attribute => {
            let first = attribution::command(form)?;
            each.map(|evidence| AttributeEvidence { evidence, ..first.clone() }.into()).collect()
        }
        Action::Hold => {
            let reason = form.required("reason")?;
            let hold = |id| CreateHold {
                reason,
                text: form.optional("text"),
                reference: form.optional("reference"),
                target: EvidenceFilter { evidence: Some(id), ..EvidenceFilter::default() },
                review_at: None,
            };
            each.map(|id| hold(id).into()).collect()
        }
        Action::Export => vec![RecordsCommand::from(CreateGrant {
            external_party: None,
            scope: GrantScope::Copy,
            evidence: ids.to_vec(),
            case: None,
            range: None,
            clip: None,
            purpose: form.text("purpose"),
            requested_until: None,
        })],
        Action::Destroy => {
            vec![CreateDisposition { evidence: ids.to_vec(), reason: form.text("reason") }.into()]
        }
    })
}

/// Returns the items for which the ledger would reject a whole disposition.
async fn protected(
    visit: &Visit,
    ids: &[EvidenceId],
) -> Result<BTreeMap<EvidenceId, Failure>, Failure> {
    let reads = Vec::from_iter(ids.iter().map(|id| visit.read(GetRetentionStatus(*id))));
    let statuses: Vec<_> = stream::iter(reads).buffered(CONCURRENT_MAX).collect().await;
    let proposed = proposed(visit, ids).await?;
    let (mut failed, said) = (BTreeMap::new(), |id| Failure::said("", id));
    for (id, status) in ids.iter().zip(statuses) {
        let failure = match status {
            Err(failure) => of_item(failure)?,
            Ok(_) if proposed.contains(id) => said("bulk-proposed-already"),
            Ok(it) if !it.holds.is_empty() => said("bulk-on-hold"),
            Ok(it) if !it.retention_expired => said("bulk-retained"),
            Ok(_) => continue,
        };
        failed.insert(*id, failure);
    }
    Ok(failed)
}

/// Returns the items of the pending dispositions that have one of these.
async fn proposed(visit: &Visit, ids: &[EvidenceId]) -> Result<BTreeSet<EvidenceId>, Failure> {
    let ids = Vec::from_iter(ids.iter().map(ToString::to_string));
    let prefix = Some(format!("evidence/{}", ids.join("+")));
    let query = ListPage { prefix, ..crate::pages::list(RecordList::DispositionsPending, 1000) };
    let (mut items, mut after) = (BTreeSet::new(), None);
    loop {
        let page = visit.read(ListPage { after, ..query.clone() }).await?;
        for revision in page.items {
            if let Record::Disposition(it) = revision.record {
                items.extend(it.evidence);
            }
        }
        after = page.next;
        if after.is_none() {
            return Ok(items);
        }
    }
}

fn is_about_dialog(failure: &Failure) -> bool {
    let Failure::Error(error) = failure else { return false };
    !failure.is(RejectionCode::NoChange)
        && error.field.as_deref().is_some_and(|it| FIELDS.contains(&it))
}

/// Returns a rejection. A fault of the cluster or a wrong signature fails the batch, which can be repeated.
fn of_item(failure: Failure) -> Result<Failure, Failure> {
    // A value can be wrong for only some items, such as a missing reason for those in another case.
    if is_about_dialog(&failure) {
        return Ok(failure);
    }
    Failure::unless_rejected::<()>(Err(failure.clone())).map(|_| failure)
}

/// Adds what must happen next to the response.
fn describe(page: &Page, action: Action, record: &Record, response: &mut serde_json::Value) {
    let (name, notice) = match record {
        Record::Grant(_) => (Some(page.t("bulk-application")), page.t("bulk-export-waits")),
        Record::Disposition(_) => {
            (Some(page.t("bulk-destruction")), page.t("bulk-destruction-waits"))
        }
        Record::Evidence(it)
            if action == Action::Classify && it.requested_classification.is_some() =>
        {
            (None, corrections::lowering_waits(page))
        }
        _ => return,
    };
    response["notice"] = notice.into();
    if let Some(name) = name {
        response["record"] =
            json!({ "kind": record.kind().name(), "id": record.id(), "name": name });
    }
}
