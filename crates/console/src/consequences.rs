//! Says before a change which grants and links it stops, and why a grant has stopped.

use axum::{
    Extension,
    response::{IntoResponse, Response},
};
use custos_core::{
    Actor,
    records::{AnyCommand, Classification},
};
use custos_ledger::standing::{Consequences, Obstacle, Standing};
use serde_json::json;

use crate::{
    Console,
    failure::Failure,
    form::{self, Form},
    links::to_json,
    page::Page,
};

/// Most grants that one form approves.
pub(crate) const APPROVED_MAX: usize = 50;

impl Console {
    /// Returns a response that asks for a confirmation, if commands would stop something. It has no
    /// body until [`describe`] adds one.
    pub(crate) async fn warn(
        &self,
        actor: &Actor,
        commands: Vec<AnyCommand>,
    ) -> Result<Option<Response>, Failure> {
        let found = self.gateway.consequences(actor, commands).await?;
        Ok((found.grants + found.links > 0).then(|| Extension(found).into_response()))
    }

    /// Rejects an approval from a page that shows a lower classification than the grant has now.
    pub(crate) async fn check_seen(&self, actor: &Actor, form: &Form) -> Result<(), Failure> {
        let seen = seen(form)?;
        let ids = Vec::from_iter(seen.iter().map(|it| it.0.clone()));
        let standings = self.gateway.standings_of(actor, &ids).await?;
        let is_raised = |it: &Standing| {
            seen.iter().any(|(id, level)| *id == it.grant.id && *level < it.classification)
        };
        if !standings.iter().any(is_raised) {
            return Ok(());
        }
        Err(Failure::said(
            "seen",
            "The classification was raised after you opened this page. Reload it, and decide again.",
            "您打开本页后，密级已被提高。请刷新页面后重新审批。",
        ))
    }
}

/// Returns the grants of a form, each with the classification that its page has shown.
pub(crate) fn seen(form: &Form) -> Result<Vec<(String, Classification)>, Failure> {
    let parse = |it: &str| {
        let (id, level) = it.split_once(':').unwrap_or((it, ""));
        Ok((id.to_owned(), form::parse("seen", level)?))
    };
    form.text("seen").split_whitespace().take(APPROVED_MAX).map(parse).collect()
}

/// Words the response of [`Console::warn`] for `consequences.js`. Leaves other responses as they are.
pub(crate) fn describe(page: &Page, mut response: Response) -> Response {
    let Some(found) = response.extensions_mut().remove::<Consequences>() else { return response };
    let grants = found.standings.iter().map(|it| {
        let party = it.grant.external_party.as_ref().map(|it| format!(" → {}", it.name));
        let (holder, party) = (page.person(&it.grant.holder), party.unwrap_or_default());
        [format!("{} · {holder}{party} · {}", it.grant.id, it.grant.purpose), page.obstacle(it)]
    });
    to_json(&json!({ "consequences": {
        "title": page.t("This change stops grants or links", "此变更将中止调阅授权或链接"),
        "summary": page.consequences(&found),
        "grants": Vec::from_iter(grants),
        "advice": page.t(
            "A unit head can approve suspended grants again, under Grants.",
            "被暂停的授权，可由部门负责人在“调阅”中重新批准。",
        ),
        "cancel": page.t("Cancel", "取消"),
        "confirm": page.t("Go on", "仍要继续"),
    }}))
}

impl Page {
    /// Returns an empty text if there are none.
    pub(crate) fn consequences(&self, found: &Consequences) -> String {
        let replaces = self.t(
            "This replaces the person's existing account, with its password and passkeys. ",
            "这将替换此人现有的账号，原密码和通行密钥随之失效。",
        );
        let stops = self.t(
            "When it takes effect, it stops {grants} grant(s) and {links} link(s).",
            "生效后，将中止 {grants} 项调阅授权和 {links} 个链接。",
        );
        let parts = [(found.replaces_account, replaces), (found.grants + found.links > 0, stops)];
        String::from_iter(parts.into_iter().filter(|it| it.0).map(|it| it.1))
            .replace("{grants}", &found.grants.to_string())
            .replace("{links}", &found.links.to_string())
    }

    /// Says why a grant does not work, or returns an empty text.
    pub(crate) fn obstacle(&self, standing: &Standing) -> String {
        let Some(obstacle) = standing.obstacle else { return String::new() };
        let (english, chinese) = match obstacle {
            Obstacle::RedactionGivenUp => ("Its redaction was given up.", "脱敏已放弃。"),
            Obstacle::HolderLeft => (
                "The applicant is inactive, or has another role or agency.",
                "申请人已停用，或角色、单位已变更。",
            ),
            Obstacle::HolderNotCleared => {
                ("The applicant lacks the clearance.", "密级超出申请人的涉密权限。")
            }
            Obstacle::ClassificationRaised => {
                ("The classification is higher than approved.", "密级高于批准时的密级。")
            }
            Obstacle::EvidenceMoved => {
                ("The evidence has moved to another unit.", "证据已转至其他部门。")
            }
            Obstacle::HolderMoved => {
                ("The applicant has moved to another unit.", "申请人已调至其他部门。")
            }
            Obstacle::ApprovalWithdrawn => (
                "The approver's account or key was replaced or revoked.",
                "批准人的账号或密钥已更换或吊销。",
            ),
        };
        let extent = self.t("For some items: ", "部分证据：");
        [if standing.is_partial { extent } else { "" }, self.t(english, chinese)].concat()
    }
}
