//! The people of the directory, and those who are invited.

use std::{collections::HashMap, net::IpAddr};

use askama::Template;
use axum::{http::Uri, response::Response};
use custos_core::{
    accounts::AccountStatus,
    records::{
        CancelInvitation, ClusterMode, InvitePerson, Person, Record, RecordKind, Revision,
        RevokeKey, UpdatePerson,
    },
    reference::fold_name,
};
use custos_ledger::{
    accounts::{ListAccounts, invitation_id, invitation_url},
    finding::FindRecords,
    tokens::Permission,
};
use custos_texts::text;
use serde_json::json;

use super::{PAGE_ITEMS, Pending, Units, inactive, link, name_in_use};
use crate::{
    failure::Failure,
    form::Form,
    page::{Page, render},
    pages::{Visit, submission::Submission},
    table::{Button, Cell, Table, Tone},
};

#[derive(Template)]
#[template(path = "directory/people.html")]
struct PeopleScreen {
    page: Page,
    units: Units,
    table: Table,
    query: Form,
    total: u64,
    pending: Pending,
}

/// A person, with the state of the person's sign-in.
pub(crate) struct Member {
    pub(crate) person: Person,
    /// `None` for somebody who is only invited.
    revision: Option<u32>,
    account: Option<AccountStatus>,
}

impl Member {
    /// Adds the state of their accounts to at most a page of persons.
    pub(crate) async fn of(visit: &Visit, found: Vec<Revision>) -> Result<Vec<Self>, Failure> {
        let names = found.iter().map(|it| it.record.id().to_owned()).collect();
        let mut accounts = accounts_of(visit, names).await?;
        let member = |it: Revision| {
            let Record::Person(person) = it.record else { return None };
            Some(Self { account: accounts.remove(&person.id), person, revision: Some(it.version) })
        };
        Ok(found.into_iter().filter_map(member).collect())
    }

    /// Returns those who are invited, and not in the directory yet.
    pub(crate) async fn newcomers(visit: &Visit) -> Result<Vec<Self>, Failure> {
        let query = ListAccounts { invited: true, ..ListAccounts::default() };
        let member = |it: AccountStatus| Self {
            person: it.person.clone(),
            revision: None,
            account: Some(it),
        };
        Ok(visit
            .console
            .gateway
            .accounts(&visit.actor, query)
            .await?
            .into_iter()
            .map(member)
            .collect())
    }

    fn matches(&self, units: &Units, wanted: &FindRecords) -> bool {
        let Person { id, role, org_unit, certificate_no, .. } = &self.person;
        let names = [self.name(), id, certificate_no.as_deref().unwrap_or_default()].map(fold_name);
        let mut words = wanted.text.split_whitespace().map(fold_name);
        words.all(|word| names.iter().any(|it| it.contains(&word)))
            && wanted.role.is_none_or(|it| it == *role)
            && wanted.org_unit.iter().all(|top| units.path(org_unit).iter().any(|it| it.id == *top))
    }

    fn name(&self) -> &str {
        self.person.title.as_ref().unwrap_or(&self.person.id)
    }

    fn state(&self, page: &Page) -> Cell {
        match &self.account {
            _ if !self.person.active => inactive(page),
            Some(AccountStatus { change: Some(_), .. }) => {
                Cell::tag(Tone::Alert, page.t("people-waits-for-approval")).link("/approvals")
            }
            Some(AccountStatus { invited_until: Some(until), .. }) => {
                Cell::tag(Tone::Plain, page.t("people-invited"))
                    .note(page.t("people-until"))
                    .time(*until)
            }
            Some(AccountStatus { key: Some(_), .. }) => {
                Cell::tag(Tone::Good, page.t("people-can-sign-in"))
            }
            _ => Cell::tag(Tone::Plain, page.t("people-no-password-or-passkey")),
        }
    }

    fn buttons(&self, page: &Page) -> Vec<Button> {
        let (person, account) = (&self.person, self.account.as_ref());
        let is_other = page.viewer.as_ref().is_some_and(|it| it.actor.name != person.id);
        let button = |dialog, label| {
            Button::opens(dialog, label).with("id", &person.id).with("summary", self.name())
        };
        let edit = self.revision.map(|revision| {
            button("edit-person", page.t("people-edit"))
                .with("revision", revision)
                .with("title", self.name())
                .with("role", person.role)
                .with("org_unit", &person.org_unit)
                .with("certificate_no", person.certificate_no.as_deref().unwrap_or_default())
                .with("clearance", person.clearance)
                .with("active", person.active)
        });
        let block = account.and_then(|it| it.key.as_ref()).filter(|_| is_other);
        let invite = account.map_or(page.t("people-invite"), |_| page.t("people-new-link"));
        let log = Button::link(link("/log", "person", &person.id), page.t("people-activity"));
        let buttons = [
            (is_other && person.active).then(|| button("invite-again", invite)),
            account
                .and_then(|it| it.invited_until)
                .map(|_| button("uninvite", page.t("people-withdraw"))),
            block.map(|key| button("block", page.t("directory-block")).with("account", key)),
            edit,
            (self.revision.is_some() && page.path == "/people").then_some(log),
        ];
        buttons.into_iter().flatten().collect()
    }
}

async fn accounts_of(
    visit: &Visit,
    names: Vec<String>,
) -> Result<HashMap<String, AccountStatus>, Failure> {
    if names.is_empty() {
        return Ok(HashMap::new());
    }
    let query = ListAccounts { limit: names.len(), names, ..ListAccounts::default() };
    let found = visit.console.gateway.account_page(&visit.actor, query).await?;
    Ok(found.accounts.into_iter().map(|it| (it.person.id.clone(), it)).collect())
}

pub(crate) fn table<'a>(
    page: &Page,
    units: &Units,
    members: impl Iterator<Item = &'a Member>,
) -> Table {
    let row = |member: &Member| {
        let Person { id, role, org_unit, certificate_no, clearance, .. } = &member.person;
        let cells = [
            Cell::text(member.name()).id(id),
            Cell::text(page.name(role)).note(certificate_no.as_deref().unwrap_or_default()),
            Cell::text(units.title(org_unit)),
            Cell::text(page.name(clearance)),
            member.state(page),
        ];
        (cells, member.buttons(page))
    };
    let headings = [
        page.t("people-name"),
        page.t("directory-role"),
        page.t("common-unit"),
        page.t("people-clearance"),
        page.t("common-state"),
    ];
    Table::new(page, headings, members.map(row))
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.require(Permission::Register)?;
    let wanted = FindRecords {
        text: visit.query.text("name"),
        role: visit.query.parse("role")?,
        org_unit: visit.query.optional("unit"),
        offset: visit.query.parse("from")?.unwrap_or(0),
        limit: PAGE_ITEMS,
        ..FindRecords::of(RecordKind::Person)
    };
    let (units, (found, next), mut members, pending) = tokio::try_join!(
        Units::read(&visit),
        visit.find_page(wanted.clone()),
        Member::newcomers(&visit),
        Pending::read(&visit, &[RecordKind::Person])
    )?;
    members.retain(|it| it.matches(&units, &wanted));
    let total = found.total + members.len() as u64;
    members.retain(|_| wanted.offset == 0);
    members.extend(Member::of(&visit, found.items).await?);
    let Visit { page, query, .. } = visit;
    let table =
        table(&page, &units, members.iter()).if_empty(page.t("people-nobody-matches")).more(next);
    Ok(render(&PeopleScreen { page, units, table, query, total, pending }))
}

/// Passkeys need a name. So if the console has an IP address, a link gets the name that the inviter uses.
fn origin_of_link<'a>(configured: &'a str, used: &'a str) -> &'a str {
    let has_name = |origin: &str| {
        let uri = origin.parse::<Uri>().unwrap_or_default();
        let host = uri.host().filter(|it| *it != "localhost" && uri.scheme_str() == Some("https"));
        host.is_some_and(|it| it.trim_matches(['[', ']']).parse::<IpAddr>().is_err())
    };
    if has_name(used) && !has_name(configured) { used } else { configured }
}

fn person(form: &Form) -> Result<Person, Failure> {
    Ok(Person {
        id: form.text("id"),
        title: form.optional("title"),
        role: form.required("role")?,
        org_unit: form.text("org_unit"),
        // Cases refer to an existing number as it was written.
        certificate_no: if form.has("revision") {
            form.optional("certificate_no")
        } else {
            form.code("certificate_no")
        },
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
    let registered = sent.existing(RecordKind::Person, &id).await?;
    let invited = accounts_of(visit, vec![id.clone()]).await?.remove(&id).map(|it| it.person);
    let person = match (registered, invited) {
        (Some(Record::Person(known)), _) | (_, Some(known)) if form.has("again") => known,
        (None, None) => person(form)?,
        // The same form again only replaces its link.
        (None, Some(known)) if known.title == form.optional("title") => person(form)?,
        _ => return Err(name_in_use("id")),
    };
    let summary = match visit.console.gateway.signing_context().await?.mode {
        ClusterMode::Production => "people-give-link-and-confirm",
        _ => "people-give-link",
    };
    let response = json!({
        "dialog": "invitation",
        "summary": text!(page.language, summary, person = person.title.as_ref().unwrap_or(&id)),
        "secret": invitation_url(origin_of_link(&visit.console.options.url, &form.text("origin")), &secret),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_prefers_the_inviters_name_only_to_an_address() {
        let (address, name) = ("https://192.0.2.1:7480", "https://custos-1:7480");
        assert_eq!(origin_of_link(address, name), name);
        assert_eq!(origin_of_link(name, "https://other"), name);
        for used in ["", "https://localhost:7480", "https://[::1]:7480", "http://custos-1"] {
            assert_eq!(origin_of_link(address, used), address);
        }
    }
}
