//! What waits for approval, and the decisions on it.

pub(crate) mod approval_keys;

use askama::Template;
use axum::{
    Extension, Router,
    extract::{DefaultBodyLimit, State},
    response::Response,
    routing::get,
};
use bytes::Bytes;
use custos_core::{
    RejectionCode, Role, Timestamp,
    records::{
        ApproveChange, ApproveDisposition, Attribution, Change, ClockQuery, ClockState,
        Disposition, DispositionState, Hold, ListPage, Record, RecordKind, RecordList, RecordName,
        RecordsCommand, RecordsPolicy, ReleaseHold,
    },
    text,
};
use custos_ledger::{TO_DECIDE, audit::ListReleases, tokens::Permission};
use custos_texts::text;
use futures::future::try_join_all;
use serde_json::{Value, json};

use super::{
    Visit, grants, list,
    retention::{
        dispositions::{warn_of_open_cases, warn_of_repetition},
        holds,
    },
};
use crate::{
    Console,
    failure::Failure,
    form::Form,
    page::{Page, render},
    session::Viewer,
    signing,
    wording::{Line, Wording, with_names},
};

/// Most requests of each kind on the screen. The others move up as these are decided.
const SHOWN_MAX: usize = 50;
/// Most items of dispositions that the screen names. Further dispositions link to their own page.
const ITEMS_MAX: usize = 256;
/// The screen shows no further dispositions when it has those of this many items.
const DISPOSED_MAX: usize = 1024;

pub(crate) fn routes() -> Router<Console> {
    let signatures = DefaultBodyLimit::max(SHOWN_MAX * custos_verify::approval::BYTES_MAX);
    Router::new()
        .route("/approvals", get(show).post(approve_changes).layer(signatures))
        .route("/approvals/dialog", get(signing::dialog))
        .route("/approvals/keys", get(approval_keys::show).post(approval_keys::change))
}

#[derive(Template)]
#[template(path = "approvals/approvals.html")]
struct ApprovalsScreen {
    page: Page,
    /// If it is unconfirmed, and the viewer may confirm it.
    clock: Option<ClockState>,
    requests: Vec<Waiting>,
    /// The changes that the viewer can approve together.
    changes: Vec<String>,
    has_more: bool,
    grace_days: u32,
    /// The number of those for grants, which the viewer decides on another screen.
    applications: Option<String>,
}

impl ApprovalsScreen {
    /// Adds the items and reasons, which the list leaves out.
    async fn read_dispositions(&mut self, visit: &Visit) -> Result<(), Failure> {
        let mut items = 0;
        for request in std::mem::take(&mut self.requests) {
            if request.kind != RecordKind::Disposition {
                self.requests.push(request);
            } else if items >= DISPOSED_MAX {
                self.has_more = true;
            } else if let Record::Disposition(it) =
                visit.console.gateway.record(&visit.actor, request.kind, &request.id).await?.record
            {
                items += it.evidence.len();
                let repetition = warn_of_repetition(visit, &it).await?;
                self.requests.push(Waiting { repetition, ..destruction(visit, &it).await? });
            }
        }
        Ok(())
    }

    fn has_id(&self, line: &Line) -> bool {
        Wording(self.page.language).has_id(line)
    }
}

struct Waiting {
    kind: RecordKind,
    id: String,
    title: String,
    warning: Option<&'static str>,
    open_cases: Option<String>,
    repetition: Option<String>,
    /// What an enrolment replaces and stops. Other changes say that when they are approved.
    consequences: String,
    proposed: Attribution,
    lines: Vec<Line>,
    /// The ID and a description of each item that is concerned.
    items: Vec<(String, String)>,
    /// How many items a disposition has.
    item_count: usize,
    approved_by: Vec<Attribution>,
    grace_until: Option<Timestamp>,
    may_approve: bool,
    may_reject: bool,
    is_own: bool,
    /// What a change requests, or null.
    request: Value,
    /// The command that approves it.
    approval: Option<RecordsCommand>,
}

impl Waiting {
    fn new(
        visit: &Visit,
        kind: RecordKind,
        id: &str,
        command: &str,
        proposed: &Attribution,
    ) -> Self {
        let wording = Wording(visit.page.language);
        Self {
            kind,
            id: id.to_owned(),
            title: wording.title(command),
            warning: wording.warning(command),
            open_cases: None,
            repetition: None,
            consequences: String::new(),
            proposed: proposed.clone(),
            lines: Vec::new(),
            items: Vec::new(),
            item_count: 0,
            approved_by: Vec::new(),
            grace_until: None,
            may_approve: false,
            may_reject: false,
            is_own: proposed.actor == visit.actor.name,
            request: Value::Null,
            approval: None,
        }
    }

    /// Repeats what a decision is about, in the dialog that covers the request.
    fn summary(&self, page: &Page) -> String {
        let count = (self.item_count > 1)
            .then(|| text!(page.language, "approvals-item-count", count = self.item_count));
        let subject = match self.items.first() {
            Some((_, name)) => vec![name.clone()],
            None => self.lines.iter().map(|it| it.text.clone()).collect(),
        };
        let parts = subject.into_iter().chain(count).chain(self.warning.map(str::to_owned));
        Vec::from_iter(parts.chain(self.open_cases.clone())).join(" · ")
    }

    fn needs_check_code(&self) -> bool {
        self.request["check_code"].is_string()
    }

    /// Of all accounts that wait for approval, only those of the setup have a key already.
    async fn warn_of_setup(&mut self, visit: &Visit) -> Result<(), Failure> {
        let (page, id) = (&visit.page, self.request["key"].as_str().unwrap_or_default().to_owned());
        let key = visit.read(RecordName { kind: RecordKind::Key, id }).await;
        if Failure::unless_rejected(key)?.flatten().is_some() {
            self.title = page.t("approvals-confirm-person").to_owned();
            self.warning = Some(page.t("approvals-confirm-person-advice"));
        }
        Ok(())
    }

    async fn describe_change(&mut self, visit: &Visit) -> Result<(), Failure> {
        let mut request = self.request.clone();
        if self.needs_check_code() {
            self.warn_of_setup(visit).await?;
            // The approver must get the code from the person. Nobody compares the key of an account.
            request["check_code"].take();
            request["key"].take();
        }
        let (wording, before) = (Wording(visit.page.language), before(visit, &request).await?);
        let [new, old] = [request, before].map(|it| with_names(&visit.page, it));
        self.lines = match new["policy"].is_object() {
            true => wording.changes(new, old),
            false => wording.lines(&new, &old),
        };
        Ok(())
    }

    /// Adds what the approval page would show.
    async fn describe(&mut self, visit: &Visit) -> Result<(), Failure> {
        let Some(command) = self.approval.take() else { return Ok(()) };
        if self.kind == RecordKind::Change {
            if self.needs_check_code() {
                let found = visit.console.gateway.consequences(&visit.actor, vec![command]).await?;
                self.consequences = visit.page.consequences(&found);
            }
            return self.describe_change(visit).await;
        }
        let facts = Failure::unless_rejected(visit.console.facts(&visit.actor, &command).await)?;
        let mut facts = facts.flatten().unwrap_or_default();
        if self.kind == RecordKind::Disposition {
            let items = facts["items"].as_array().into_iter().flatten();
            let cases = items.filter_map(|it| it["case"].as_str().map(str::to_owned)).collect();
            self.open_cases = warn_of_open_cases(visit, cases).await?;
        }
        for item in facts["items"].take().as_array().into_iter().flatten() {
            let id = item["evidence"].as_str().unwrap_or_default();
            let names = [
                item["file_name"].as_str().or(Some(visit.page.t("common-evidence"))),
                item["case"].as_str(),
            ];
            self.items
                .push((id.to_owned(), Vec::from_iter(names.into_iter().flatten()).join(" · ")));
        }
        if let Some(reason) = facts.get_mut("requested_because") {
            *reason = self.proposed.reason.clone().into();
        }
        for shown_otherwise in ["/requested_by", "/placed_at", "/target/evidence"] {
            facts.pointer_mut(shown_otherwise).map(Value::take);
        }
        self.lines =
            Wording(visit.page.language).lines(&with_names(&visit.page, facts), &Value::Null);
        Ok(())
    }
}

async fn show(visit: Visit) -> Result<Response, Failure> {
    let mut screen = read(&visit).await?;
    let (applications, has_more) = grants::to_decide(&visit).await?;
    screen.applications = (!applications.is_empty())
        .then(|| format!("{}{}", applications.len(), if has_more { "+" } else { "" }));
    screen.read_dispositions(&visit).await?;
    let mut descriptions = Vec::new();
    let (wording, mut room) = (Wording(visit.page.language), ITEMS_MAX);
    for request in &mut screen.requests {
        if let Some(left) = room.checked_sub(request.item_count) {
            room = left;
            descriptions.push(request.describe(&visit));
        } else {
            request.lines = wording
                .lines(&json!({ "requested_because": request.proposed.reason }), &Value::Null);
        }
    }
    try_join_all(descriptions).await?;
    Ok(render(&screen))
}

/// Counts the requests on the screen that the viewer can approve.
pub(crate) async fn count(visit: &Visit) -> Result<u64, Failure> {
    let ApprovalsScreen { requests, clock, .. } = read(visit).await?;
    Ok(requests.iter().filter(|it| it.may_approve).count() as u64 + u64::from(clock.is_some()))
}

async fn read(visit: &Visit) -> Result<ApprovalsScreen, Failure> {
    let (policy, permissions) =
        (visit.console.policy(&visit.actor).await?, visit.permissions_in(None).await?);
    let (mut requests, mut has_more) = (Vec::new(), false);
    for name in
        [RecordList::DispositionsPending, RecordList::HoldsToReview, RecordList::ChangesPending]
    {
        let records = waiting_in(visit, name).await?;
        has_more |= records.len() > SHOWN_MAX;
        for record in records.iter().take(SHOWN_MAX) {
            requests.push(match record {
                Record::Disposition(it) => destruction(visit, it).await?,
                Record::Hold(it @ Hold { release_requested: Some(request), .. }) => {
                    release(visit, &policy, it, request).await?
                }
                Record::Change(it) => change(visit, it, permissions.has(Permission::Register)),
                _ => continue,
            });
        }
    }
    requests.sort_by_key(|it| !it.may_approve);
    let changes = requests.iter().filter(|it| it.kind == RecordKind::Change && it.may_approve);
    let changes = changes.filter(|it| !it.needs_check_code()).map(|it| it.id.clone()).collect();
    let clock = Some(visit.read(ClockQuery { limit: 0 }).await?).filter(|it| {
        permissions.has(Permission::ConfirmClock)
            && (it.restored.is_some() || it.proposed_time.is_some() || it.unconfirmed_ms > 0)
    });
    Ok(ApprovalsScreen {
        page: visit.page.clone(),
        clock,
        requests,
        changes,
        has_more,
        grace_days: policy.grace_days,
        applications: None,
    })
}

/// Returns the records of a list that wait. Those that can only be cancelled come last.
async fn waiting_in(visit: &Visit, name: RecordList) -> Result<Vec<Record>, Failure> {
    let reads_changes = visit.page.may(Permission::Register) || visit.actor.role == Role::Auditor;
    if name == RecordList::ChangesPending && !reads_changes {
        return Ok(Vec::new());
    }
    if name == RecordList::HoldsToReview && visit.is_upgraded().await? {
        match visit.read(ListReleases).await {
            Err(failure) if failure.is(RejectionCode::IndexRebuilding) => {}
            found => return Ok(found?.items.into_iter().map(|it| it.record).collect()),
        }
    }
    let (mut undecided, mut approved, mut after) = (Vec::new(), Vec::new(), None);
    loop {
        let prefix = (name == RecordList::DispositionsPending).then(|| TO_DECIDE.to_owned());
        let page = visit.read(ListPage { after, prefix, ..list(name, 1000) }).await?;
        for record in page.items.into_iter().map(|it| it.record) {
            match &record {
                Record::Disposition(it)
                    if it.state == DispositionState::Approved
                        || (it.state == DispositionState::Proposed
                            && it.approvals.iter().any(|it| it.role == visit.actor.role)) =>
                {
                    approved.push(record)
                }
                Record::Disposition(it) if it.state != DispositionState::Proposed => {}
                Record::Hold(it) if it.release_requested.is_none() => {}
                Record::Change(it) if it.proposed.actor == visit.actor.name => {
                    approved.push(record)
                }
                _ => undecided.push(record),
            }
        }
        after = page.next;
        if after.is_none() || undecided.len() > SHOWN_MAX {
            undecided.append(&mut approved);
            return Ok(undecided);
        }
    }
}

async fn destruction(visit: &Visit, it: &Disposition) -> Result<Waiting, Failure> {
    let permissions = visit.permissions_in(it.org_unit.clone()).await?;
    let has_approved = it.approvals.iter().any(|it| it.role == visit.actor.role);
    let command = RecordsCommand::from(ApproveDisposition {
        disposition: it.id.clone(),
        reason: String::new(),
    });
    let waiting = Waiting {
        item_count: it.evidence.len(),
        approved_by: it.approvals.clone(),
        grace_until: it.grace_until,
        may_approve: permissions.has(Permission::Approve)
            && it.grace_until.is_none()
            && !has_approved,
        may_reject: permissions.has(Permission::CancelDisposition),
        ..Waiting::new(visit, RecordKind::Disposition, &it.id, command.name(), &it.proposed)
    };
    Ok(Waiting { approval: Some(command), ..waiting })
}

async fn release(
    visit: &Visit,
    policy: &RecordsPolicy,
    hold: &Hold,
    request: &Attribution,
) -> Result<Waiting, Failure> {
    let permissions = visit.permissions_in(hold.org_unit.clone()).await?;
    let may_decide = visit.page.may_change(hold);
    let needs_another =
        request.actor == visit.actor.name && policy.dual_approval_reasons.contains(&hold.reason);
    let command =
        RecordsCommand::from(ReleaseHold { hold: hold.id.clone(), reason: String::new() });
    let first = holds::first_request(visit, hold).await?;
    let waiting = Waiting {
        approved_by: Vec::from_iter(first.is_some().then(|| request.clone())),
        may_approve: may_decide && permissions.has(Permission::Release) && !needs_another,
        may_reject: may_decide && permissions.has(Permission::ReviewHold),
        ..Waiting::new(
            visit,
            RecordKind::Hold,
            &hold.id,
            command.name(),
            first.as_ref().unwrap_or(request),
        )
    };
    Ok(Waiting { approval: Some(command), ..waiting })
}

fn change(visit: &Visit, change: &Change, may_decide: bool) -> Waiting {
    let request: Value = serde_json::from_str(&change.request).unwrap_or_default();
    let command = request["command"].as_str().unwrap_or_default();
    let waiting = Waiting::new(visit, RecordKind::Change, &change.id, command, &change.proposed);
    let approval = ApproveChange { change: change.id.clone(), request: change.request.clone() };
    Waiting {
        request,
        approval: Some(approval.into()),
        may_approve: may_decide && !waiting.is_own,
        may_reject: may_decide,
        ..waiting
    }
}

/// Checks that the approver of an enrolment has typed its code.
fn check_code(change: &Change, form: &Form) -> Result<(), Failure> {
    let digits = |code: &str| text::narrow(code).replace(|c: char| !c.is_ascii_digit(), "");
    let request: Value = serde_json::from_str(&change.request).unwrap_or_default();
    match request["check_code"].as_str() {
        Some(code) if digits(code) != digits(&form.text("check_code")) => {
            Err(Failure::said("check_code", "approvals-wrong-check-code"))
        }
        _ => Ok(()),
    }
}

/// Returns a request with the current values in place of the new ones, or null if there are none.
async fn before(visit: &Visit, request: &Value) -> Result<Value, Failure> {
    let mut before = request.clone();
    for (member, kind) in [
        ("person", RecordKind::Person),
        ("org_unit", RecordKind::OrgUnit),
        ("station", RecordKind::Station),
        ("policy", RecordKind::Policy),
    ] {
        if request[member].is_object() {
            let id = request[member]["id"].as_str().unwrap_or(RecordsPolicy::ID).to_owned();
            let found = Failure::unless_rejected(visit.read(RecordName { kind, id }).await)?;
            before[member] = match found.flatten().map(|it| it.record) {
                Some(Record::Person(it)) => json!(it),
                Some(Record::OrgUnit(it)) => json!(it),
                Some(Record::Station(it)) => json!(it),
                Some(Record::Policy(it)) => json!(it),
                _ => return Ok(Value::Null),
            };
        }
    }
    if let Some(named) = before["settings"].as_object_mut() {
        let current = json!(visit.console.gateway.settings().await?);
        named.iter_mut().for_each(|(name, value)| *value = current[name].clone());
    }
    Ok(before)
}

async fn approve_changes(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(viewer): Extension<Viewer>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let (ids, mut commands) = (form.required::<String>("changes")?, Vec::new());
    for id in ids.split_whitespace().take(SHOWN_MAX) {
        let found = console.gateway.record(&viewer.actor, RecordKind::Change, id).await?;
        let Record::Change(it) = found.record else { return Err(Failure::not_found()) };
        // The ledger rejects and records the approval of one's own change.
        if it.proposed.actor != viewer.actor.name {
            check_code(&it, &form)?;
        }
        commands.push(ApproveChange { change: it.id, request: it.request }.into());
    }
    console.submit_and_confirm(&page, &viewer, &form, commands).await
}
