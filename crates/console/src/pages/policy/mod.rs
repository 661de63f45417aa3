//! The policy and its settings as one form, which shows what will change before it is sent.

mod fields;

use askama::Template;
use axum::response::Response;
use custos_core::{
    Rejection, RejectionCode, Rule,
    records::{
        AnyCommand, PolicySettings, Record, RecordKind, RecordsPolicy, Revision, UpdatePolicy,
        UpdatePolicySettings,
    },
};
use custos_ledger::{preview::check_policy, tokens::Permission};
use custos_wire::WireError;
use serde_json::{Value, json};

use self::fields::Fields;
use super::{
    Visit,
    directory::{Pending, Units},
    submission::Submission,
};
use crate::{
    failure::Failure,
    form::Form,
    links::to_json,
    page::{Page, html, render},
    wording::{Line, Wording, with_names},
};

/// Reading a form takes the square of the number of its fields.
const FIELDS_MAX: usize = 8192;

/// The titles of the parts of the form, and their members. A last part has any others.
#[rustfmt::skip]
const PARTS: [(&str, &str, &str); 8] = [
    ("Retention and destruction", "保存与销毁", "min_retention_days grace_days backup_days kinds classifications"),
    ("Access and holds", "调阅与保全", "response_days max_grant_days hold_review_days dual_approval_reasons"),
    ("Uploads", "上传", "late_after_hours clock_tolerance_seconds recorder_silent_days incomplete_descriptor station_quotas unit_quotas"),
    ("Cases", "案件", "archive_days case_types"),
    ("Case files", "案卷", "case_files"),
    ("Supervision and time zone", "监督与时区", "supervision"),
    ("Safeguards and features", "保护措施与功能", "settings"),
    ("Single sign-on", "单点登录", "sign_on"),
];

#[derive(Template)]
#[template(path = "policy/policy.html")]
struct PolicyScreen {
    page: Page,
    revision: Revision,
    /// The title and the HTML of each.
    parts: Vec<(&'static str, String)>,
    pending: Pending,
}

#[derive(Template)]
#[template(
    ext = "html",
    source = r#"{% for line in lines %}<li><strong>{{ line.label }}</strong>
        <p class="quiet">{{ page.t("Until now: ", "原为：") }}{{ line.before.as_deref().unwrap_or_default() }}</p>
        <p>{{ page.t("New: ", "改为：") }}{{ line.text }}</p></li>{% endfor %}"#
)]
struct Changes<'a> {
    page: &'a Page,
    lines: Vec<Line>,
}

struct Current {
    revision: Revision,
    policy: RecordsPolicy,
    /// The policy, with the member `settings` once all servers are upgraded.
    values: Value,
}

impl Current {
    async fn read(Visit { console, actor, .. }: &Visit) -> Result<Self, Failure> {
        let revision = console.gateway.record(actor, RecordKind::Policy, RecordsPolicy::ID).await?;
        let Record::Policy(policy) = revision.record.clone() else {
            return Err(Failure::not_found());
        };
        let mut values = json!(policy);
        if let Some(settings) = console.gateway.settings().await? {
            values["settings"] = json!(settings);
        }
        Ok(Self { revision, policy, values })
    }

    /// Returns the values of the form in the field `values`, and the command that sets them.
    fn change(&self, sent: &Submission) -> Result<(Value, AnyCommand), Rejection> {
        let invalid = |field: &str, reason: String| {
            Rejection::new(RejectionCode::InvalidValue, Rule::R10, field, reason)
        };
        if sent.form.text("revision") != self.revision.version.to_string() {
            let code = RejectionCode::RevisionMismatch;
            return Err(Rejection::new(code, Rule::I6, "policy", "was changed meanwhile"));
        }
        let encoded = sent.form.text("values");
        if encoded.split('&').count() > FIELDS_MAX {
            return Err(invalid("policy", format!("has more than {FIELDS_MAX} values")));
        }
        let (wording, form) = (Wording(sent.visit.page.language), Form::decode(encoded.as_bytes()));
        let values = fields::read(wording, &form, "", &self.values)
            .map_err(|path| invalid(&path, "must be a whole number".to_owned()))?;
        let policy: RecordsPolicy = serde_json::from_value(values.clone())
            .map_err(|it| invalid("policy", it.to_string()))?;
        check_policy(&policy, &self.policy)?;
        let named = values["settings"].as_object().into_iter().flatten();
        let settings: PolicySettings = named
            .filter(|(name, it)| self.values["settings"][name.as_str()] != **it)
            .filter_map(|(name, it)| Some((name, serde_json::from_value(it.clone()).ok()?)))
            .collect();
        settings.check()?;
        if settings.is_empty() {
            return Ok((values, UpdatePolicy { policy }.into()));
        }
        let policy = Some(policy).filter(|it| *it != self.policy);
        Ok((values, UpdatePolicySettings { settings, policy }.into()))
    }
}

pub(super) async fn show(visit: Visit) -> Result<Response, Failure> {
    let (Current { revision, mut values, .. }, units, pending) = tokio::try_join!(
        Current::read(&visit),
        Units::read(&visit),
        Pending::read(&visit, &[RecordKind::Policy])
    )?;
    let fields = Fields { page: &visit.page, units: units.options() };
    let mut left = values.as_object_mut().map(std::mem::take).unwrap_or_default();
    let field = |(name, value): (String, Value)| fields.field(&name, &value).to_string();
    let mut parts = Vec::from(PARTS.map(|(english, chinese, names)| {
        let members = names.split(' ').filter_map(|it| left.remove_entry(it));
        (visit.page.t(english, chinese), String::from_iter(members.map(field)))
    }));
    parts.push((visit.page.t("Other", "其他"), left.into_iter().map(field).collect()));
    parts.retain(|it| !it.1.is_empty());
    Ok(render(&PolicyScreen { page: visit.page, revision, parts, pending }))
}

/// Says which value is wrong, and what it may be.
fn explain(page: &Page, Rejection { field, reason, .. }: &Rejection) -> String {
    let label = Wording(page.language).label(field.rsplit('.').next().unwrap_or(field));
    let demand = reason.split_once("must be ").map_or("", |it| it.1);
    let chinese = match Vec::from_iter(demand.split(' '))[..] {
        ["at", "least", least] => format!("不能小于 {least}"),
        ["at", "most", most] => format!("不能超过 {most}"),
        [least, "to", most] => format!("须在 {least} 至 {most} 之间"),
        [_, "whole", "number"] => "请填写不带符号和单位的整数".to_owned(),
        _ if reason.contains("two entries") => "有重复的项，请删除其中一项".to_owned(),
        _ if reason.contains("stage") => "请为该执法类别勾选所需的环节".to_owned(),
        _ if reason.contains("https") => "请填写以 https 开头的完整地址".to_owned(),
        _ => "未填写或格式有误，请检查".to_owned(),
    };
    page.language.choose(format!("{label}: {reason}."), format!("{label}：{chinese}。"))
}

pub(super) async fn preview(sent: Submission) -> Result<Response, Failure> {
    sent.visit.require(Permission::Register)?;
    let (current, page) = (Current::read(&sent.visit).await?, &sent.visit.page);
    let values = match current.change(&sent) {
        Ok((values, _)) => values,
        Err(it) if it.code == RejectionCode::RevisionMismatch => {
            return Err(WireError::from(it).into());
        }
        Err(it) => return Ok(to_json(&json!({ "problem": explain(page, &it), "path": it.field }))),
    };
    let [new, old] = [values, current.values].map(|it| with_names(page, it));
    let mut lines = Wording(page.language).changes(new, old);
    if lines.is_empty() {
        return Err(Failure::said(
            "",
            "You have not changed anything yet.",
            "您还没有作任何修改。",
        ));
    }
    // Names must be escaped for HTML, although they are sent in JSON.
    let names = sent.visit.console.names(page).await?;
    for text in lines.iter_mut().flat_map(|it| it.before.iter_mut().chain([&mut it.text])) {
        *text = names.fill(text);
    }
    Ok(to_json(&json!({ "html": html(&Changes { page, lines }) })))
}

pub(super) async fn save(sent: Submission) -> Result<Response, Failure> {
    sent.visit.require(Permission::Register)?;
    let (_, command) = Current::read(&sent.visit).await?.change(&sent).map_err(WireError::from)?;
    sent.save(command).await
}
