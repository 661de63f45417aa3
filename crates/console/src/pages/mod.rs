//! The screens: one handler and one template for each, in folders by topic, as in `templates/`.

pub(crate) mod administration;
pub(crate) mod approvals;
pub(crate) mod cases;
pub(crate) mod cluster;
pub(crate) mod directory;
pub(crate) mod evidence;
pub(crate) mod filing;
pub(crate) mod grants;
mod import;
mod log;
mod picker;
mod policy;
pub(crate) mod redaction;
pub(crate) mod retention;
pub(crate) mod start;
mod submission;
pub(crate) mod supervision;

use axum::{extract::FromRequestParts, http::request::Parts};
use custos_core::{
    Actor, ErrorKind, EvidenceId,
    records::{ListPage, RecordKind, RecordList, RecordPage},
};
use custos_ledger::{
    LedgerQuery,
    tokens::{GetPermissions, Permission},
};
use custos_wire::WireError;

use crate::{Console, failure::Failure, form::Form, page::Page, session::Viewer};

/// A request for a screen by a person who has signed in.
pub(crate) struct Visit {
    console: Console,
    page: Page,
    actor: Actor,
    query: Form,
}

impl FromRequestParts<Console> for Visit {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, console: &Console) -> Result<Self, Failure> {
        let Ok(query) = Form::from_request_parts(parts, console).await;
        let mut page: Page = parts.extensions.remove().ok_or(Failure::SignedOut)?;
        let Viewer { actor, .. } = page.viewer.clone().ok_or(Failure::SignedOut)?;
        let (doubtful, policy) =
            tokio::join!(console.gateway.doubtful_times(), console.policy(&actor));
        page.doubtful = doubtful?;
        page.is_in_setup = console.is_in_setup().await?;
        page.utc_offset_minutes = policy.ok().map(|it| it.supervision.utc_offset_minutes);
        Ok(Self { console: console.clone(), page, actor, query })
    }
}

impl Visit {
    async fn read<Q: LedgerQuery>(&self, query: Q) -> Result<Q::Response, Failure> {
        Ok(self.console.gateway.read_as(&self.actor, query).await?)
    }

    /// Reads the first records of a kind whose IDs start with `prefix`.
    async fn all(&self, kind: RecordKind, prefix: Option<String>) -> Result<RecordPage, Failure> {
        self.read(ListPage { kind: Some(kind), prefix, ..list(RecordList::All, 1000) }).await
    }

    /// Keeps a screen from a viewer who can use none of its forms.
    fn require(&self, permission: Permission) -> Result<(), Failure> {
        match self.page.may(permission) {
            true => Ok(()),
            false => Err(WireError::new(ErrorKind::PermissionDenied, "").into()),
        }
    }

    async fn permissions_in(&self, org_unit: Option<String>) -> Result<Permissions, Failure> {
        self.read(GetPermissions { org_unit, evidence_id: None }).await.map(Permissions)
    }

    async fn permissions_for(&self, id: EvidenceId) -> Result<Permissions, Failure> {
        self.read(GetPermissions { org_unit: None, evidence_id: Some(id) }).await.map(Permissions)
    }
}

/// What the viewer may do with a record. A screen has buttons only for that.
#[derive(Clone)]
pub(crate) struct Permissions(Vec<Permission>);

impl Permissions {
    fn has(&self, permission: Permission) -> bool {
        self.0.contains(&permission)
    }
}

fn list(list: RecordList, limit: u32) -> ListPage {
    ListPage { list, kind: None, org_unit: None, prefix: None, after: None, limit }
}

/// Case IDs can have any character that is special in a path.
pub(crate) fn case_url(id: &str) -> String {
    format!("/case?id={}", form_urlencoded::byte_serialize(id.as_bytes()).collect::<String>())
}
