//! The keys with which people sign on the approval page.

use askama::Template;
use axum::{Extension, extract::State, response::Response};
use bytes::Bytes;
use custos_core::{
    Timestamp,
    records::{
        AddKey, Key, PolicySettings, Record, RecordKind, RecordName, RevokeKey, Setting,
        UpdatePolicySettings,
    },
};
use custos_ledger::{ListApprovalKeys, tokens::Permission};

use crate::{
    Console,
    failure::Failure,
    form::Form,
    page::{Page, render},
    pages::Visit,
    session::Viewer,
};

#[derive(Template)]
#[template(path = "approvals/approval_keys.html")]
struct KeysScreen {
    page: Page,
    viewer: String,
    /// With the time of their registration.
    keys: Vec<(Key, Timestamp)>,
    console_approvals: bool,
    may_register: bool,
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    let Some(settings) = visit.console.gateway.settings().await? else {
        return Err(Failure::said("", "approval-keys-upgrading"));
    };
    let keys =
        visit.read(ListApprovalKeys).await?.items.into_iter().filter_map(|it| match it.record {
            Record::Key(key) => Some((key, it.changed_at)),
            _ => None,
        });
    let keys = keys.collect();
    let may_register = visit.permissions_in(None).await?.has(Permission::Register);
    let console_approvals = settings.is_on(Setting::ConsoleApprovals);
    Ok(render(&KeysScreen {
        page: visit.page,
        viewer: visit.actor.name,
        keys,
        console_approvals,
        may_register,
    }))
}

pub(crate) async fn change(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(viewer): Extension<Viewer>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let holder = form.text("holder");
    let command = match form.text("step").as_str() {
        "register" => registration(&console, &viewer, form.text("key"), holder).await?.into(),
        "revoke" => RevokeKey {
            key: form.text("revoked"),
            holder: Some(holder),
            reason: form.text("reason"),
        }
        .into(),
        "require" => {
            let settings = PolicySettings::default().with(Setting::ConsoleApprovals, false);
            UpdatePolicySettings { settings, policy: None }.into()
        }
        _ => return Err(Failure::not_found()),
    };
    console.submit_and_confirm(&page, &viewer, &form, vec![command]).await
}

async fn registration(
    console: &Console,
    viewer: &Viewer,
    key: String,
    holder: String,
) -> Result<AddKey, Failure> {
    if !Key::is_id(&key) {
        return Err(Failure::said("key", "approval-keys-incomplete-id"));
    }
    let name = RecordName { kind: RecordKind::Person, id: holder };
    match console.gateway.read_as(&viewer.actor, name).await?.map(|it| it.record) {
        Some(Record::Person(it)) => Ok(AddKey { key, holder: it.id, role: it.role }),
        _ => Err(Failure::said("holder", "approval-keys-unknown-user")),
    }
}
