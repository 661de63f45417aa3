//! The people of the directory, and those who are invited.

use std::collections::BTreeMap;

use askama::Template;
use axum::response::Response;
use custos_core::{
    accounts::AccountStatus,
    records::{
        CancelInvitation, ClusterMode, InvitePerson, Person, Record, RecordKind, RevokeKey,
        UpdatePerson,
    },
    reference::fold_name,
};
use custos_ledger::{
    accounts::{invitation_id, invitation_url},
    tokens::Permission,
};
use serde_json::json;

use super::{
    Visit,
    directory::{Units, inactive, name_in_use},
    submission::Submission,
};
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
    table::{Button, Cell, Table, Tone},
};

const PAGE_ITEMS: usize = 100;

#[derive(Template)]
#[template(path = "people.html")]
struct PeopleScreen {
    page: Page,
    units: Units,
    table: Table,
    text: String,
    next: Option<String>,
    has_pending: bool,
}

/// A person, with the state of the person's sign-in.
pub(super) struct Member {
    pub(super) person: Person,
    /// `None` for somebody who is only invited.
    revision: Option<u32>,
    account: Option<AccountStatus>,
}

impl Member {
    /// Returns all, sorted by ID.
    pub(super) async fn read_all(visit: &Visit) -> Result<Vec<Self>, Failure> {
        let mut members = BTreeMap::new();
        for found in visit.every(RecordKind::Person).await? {
            if let Record::Person(person) = found.record {
                let revision = Some(found.version);
                members.insert(person.id.clone(), Self { person, revision, account: None });
            }
        }
        // A cluster has no accounts until all its servers are upgraded.
        let accounts = visit.console.gateway.accounts(&visit.actor).await.map_err(Failure::from);
        for account in Failure::unless_rejected(accounts)?.into_iter().flatten() {
            let invited = Self { person: account.person.clone(), revision: None, account: None };
            let member = members.entry(account.person.id.clone()).or_insert(invited);
            member.account = Some(account);
        }
        Ok(members.into_values().collect())
    }

    pub(super) fn is_active(&self) -> bool {
        self.revision.is_some() && self.person.active
    }

    pub(super) fn is_invited(&self) -> bool {
        self.account.as_ref().is_some_and(|it| it.invited_until.is_some() || it.change.is_some())
    }

    fn name(&self) -> &str {
        self.person.title.as_ref().unwrap_or(&self.person.id)
    }

    fn state(&self, page: &Page) -> Cell {
        match &self.account {
            _ if !self.person.active => inactive(page),
            Some(AccountStatus { change: Some(_), .. }) => {
                Cell::tag(Tone::Alert, page.t("Waits for approval", "待审批")).link("/approvals")
            }
            Some(AccountStatus { invited_until: Some(until), .. }) => {
                Cell::tag(Tone::Plain, page.t("Invited", "已邀请"))
                    .note(page.t("Until", "有效期至"))
                    .time(*until)
            }
            Some(AccountStatus { key: Some(_), .. }) => {
                Cell::tag(Tone::Good, page.t("Can sign in", "可登录"))
            }
            _ => Cell::tag(Tone::Plain, page.t("No password or passkey", "未设置登录方式")),
        }
    }

    fn buttons(&self, page: &Page) -> Vec<Button> {
        let (person, account) = (&self.person, self.account.as_ref());
        let is_other = page.viewer.as_ref().is_some_and(|it| it.actor.name != person.id);
        let button = |dialog, label| {
            Button::opens(dialog, label).with("id", &person.id).with("summary", self.name())
        };
        let edit = self.revision.map(|revision| {
            button("edit-person", page.t("Edit", "编辑"))
                .with("revision", revision)
                .with("title", self.name())
                .with("role", person.role)
                .with("org_unit", &person.org_unit)
                .with("certificate_no", person.certificate_no.as_deref().unwrap_or_default())
                .with("clearance", person.clearance)
                .with("active", person.active)
        });
        let block = account.and_then(|it| it.key.as_ref()).filter(|_| is_other);
        let buttons = [
            (is_other && person.active)
                .then(|| button("invite-again", page.t("New link", "重新邀请"))),
            account
                .and_then(|it| it.invited_until)
                .map(|_| button("uninvite", page.t("Withdraw", "撤回邀请"))),
            block.map(|key| button("block", page.t("Block", "禁止登录")).with("account", key)),
            edit,
        ];
        buttons.into_iter().flatten().collect()
    }
}

pub(super) fn table<'a>(
    page: &Page,
    units: &Units,
    members: impl Iterator<Item = &'a Member>,
) -> Table {
    let row = |member: &Member| {
        let Person { id, role, org_unit, certificate_no, .. } = &member.person;
        let cells = [
            Cell::text(member.name()).note(id),
            Cell::text(page.name(role)).note(certificate_no.as_deref().unwrap_or_default()),
            Cell::text(units.title(org_unit)),
            member.state(page),
        ];
        (cells, member.buttons(page))
    };
    let headings = [
        page.t("Name", "姓名"),
        page.t("Role", "角色"),
        page.t("Unit", "部门"),
        page.t("State", "状态"),
    ];
    Table::new(page, headings, members.map(row))
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Register)?;
    let (units, members, has_pending) = tokio::try_join!(
        Units::read(&visit),
        Member::read_all(&visit),
        visit.has_pending_changes()
    )?;
    let Visit { page, query, .. } = visit;
    let (text, from) = (query.text("name"), query.text("from"));
    let wanted = fold_name(&text);
    let mut found = members.iter().filter(|it| it.person.id >= from).filter(|it| {
        let Person { id, role, org_unit, certificate_no, .. } = &it.person;
        let number = certificate_no.as_deref().unwrap_or_default();
        [it.name(), id, number, units.title(org_unit), &page.name(role)]
            .iter()
            .any(|it| fold_name(it).contains(&wanted))
    });
    let table = table(&page, &units, found.by_ref().take(PAGE_ITEMS))
        .if_empty(page.t("Nobody matches.", "没有符合条件的人员。"));
    let next = found.next().map(|it| query.with("from", &it.person.id));
    Ok(render(&PeopleScreen { page, units, table, text, next, has_pending }))
}

fn person(form: &Form) -> Result<Person, Failure> {
    Ok(Person {
        id: form.text("id"),
        title: form.optional("title"),
        role: form.required("role")?,
        org_unit: form.text("org_unit"),
        certificate_no: form.optional("certificate_no"),
        clearance: form.required("clearance")?,
        active: form.parse("active")?.unwrap_or(true),
    })
}

pub(crate) async fn save(sent: Submission) -> Result<Response, Failure> {
    sent.save(UpdatePerson { person: person(&sent.form)? }).await
}

/// Invites a new person, or with `again` a known one.
pub(crate) async fn invite(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit, form } = &sent;
    visit.require(Permission::Register)?;
    let (page, id, secret) = (&visit.page, form.text("id"), sent.secret()?);
    let person = match Member::read_all(visit).await?.into_iter().find(|it| it.person.id == id) {
        Some(known) if form.has("again") => known.person,
        // The same form again only replaces its link.
        Some(known) if known.revision.is_some() || known.person.title != form.optional("title") => {
            return Err(name_in_use("id"));
        }
        _ => person(form)?,
    };
    let summary = match visit.console.gateway.signing_context().await?.mode {
        ClusterMode::Production => page.t(
            "Give this link to {} only. It ends with a check code, which another administrator must hear from the person and confirm under Approvals.",
            "请将此链接只交给 {} 本人。对方完成设置后会得到校验码，须由另一位管理员向本人核对，并在“审批”中批准。",
        ),
        _ => page.t("Give this link to {} only.", "请将此链接只交给 {} 本人。"),
    };
    let response = json!({
        "dialog": "invitation",
        "summary": summary.replace("{}", person.title.as_ref().unwrap_or(&id)),
        "secret": invitation_url(&visit.console.options.url, &secret),
    });
    let command = InvitePerson { person, invitation: invitation_id(&secret), valid_seconds: 0 };
    sent.send(vec![(command.into(), None)], |_| response).await
}

pub(crate) async fn uninvite(sent: Submission) -> Result<Response, Failure> {
    sent.save(CancelInvitation { person: sent.form.text("id") }).await
}

pub(crate) async fn block(sent: Submission) -> Result<Response, Failure> {
    let (key, holder) = (sent.form.text("account"), sent.form.optional("id"));
    sent.save(RevokeKey { key, holder, reason: sent.form.text("reason") }).await
}
