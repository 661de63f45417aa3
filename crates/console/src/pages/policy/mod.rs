//! The policy and its settings as one form, which shows what will change before it is sent.

mod fields;

use askama::Template;
use axum::response::Response;
use custos_core::{
    Rejection, RejectionCode, RejectionDetail, Rule,
    records::{
        PolicySettings, Record, RecordKind, RecordsCommand, RecordsPolicy, Revision, UpdatePolicy,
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
    explanations,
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
const PARTS: [(&str, &str); 8] = [
    ("policy-retention-and-destruction", "min_retention_days grace_days backup_days kinds classifications"),
    ("policy-access-and-holds", "response_days max_grant_days hold_review_days dual_approval_reasons"),
    ("policy-uploads", "late_after_hours clock_tolerance_seconds recorder_silent_days incomplete_descriptor station_quotas unit_quotas"),
    ("common-cases", "archive_days case_types"),
    ("policy-case-files", "case_files"),
    ("policy-supervision-and-time-zone", "supervision"),
    ("policy-safeguards-and-features", "settings"),
    ("policy-single-sign-on", "sign_on"),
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
#[template(path = "policy/changes.html")]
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
    fn change(&self, sent: &Submission) -> Result<(Value, RecordsCommand), Rejection> {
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
        let values = fields::read(wording, &form, "", &self.values).map_err(|path| {
            let reason = "must be a whole number".to_owned();
            Rejection::detailed(RejectionDetail::NotWholeNumber, Rule::R10, &path, reason)
        })?;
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
    let mut parts = Vec::from(PARTS.map(|(id, names)| {
        let members = names.split(' ').filter_map(|it| left.remove_entry(it));
        (visit.page.t(id), String::from_iter(members.map(field)))
    }));
    parts.push((visit.page.t("policy-other"), left.into_iter().map(field).collect()));
    parts.retain(|it| !it.1.is_empty());
    Ok(render(&PolicyScreen { page: visit.page, revision, parts, pending }))
}

pub(super) async fn preview(sent: Submission) -> Result<Response, Failure> {
    sent.visit.require(Permission::Register)?;
    let (current, page) = (Current::read(&sent.visit).await?, &sent.visit.page);
    let values = match current.change(&sent) {
        Ok((values, _)) => values,
        Err(it) if it.code == RejectionCode::RevisionMismatch => {
            return Err(WireError::from(it).into());
        }
        Err(rejection) => {
            let path = &rejection.field;
            let label = Wording(page.language).label(path.rsplit('.').next().unwrap_or(path));
            let problem = explanations::of_setting(page.language, &label, &rejection);
            return Ok(to_json(&json!({ "problem": problem, "path": path })));
        }
    };
    let [new, old] = [values, current.values].map(|it| with_names(page, it));
    let mut lines = Wording(page.language).changes(new, old);
    if lines.is_empty() {
        return Err(Failure::said("", "policy-unchanged"));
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
