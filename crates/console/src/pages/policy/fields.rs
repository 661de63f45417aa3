//! Makes the controls of a form from a JSON value, and the value from the sent form. So a new number
//! or switch of the policy needs only its words.
//!
//! The name of a control is the path of its value, such as `case_types.0.stages`.

use askama::Template;
use custos_core::{
    Stage,
    records::{CaseType, Classification, HoldReason, IncompleteDescriptor, RecordsPolicy},
    statistics::Figure,
};
use custos_texts::text;
use serde_json::{Value, json};

use crate::{
    form::Form,
    page::Page,
    pages::directory::{roles, units},
    wording::Wording,
};

/// The members that name a row, in the order in which they come first.
const LEADING: [&str; 7] =
    ["issuer", "id", "name", "case_type", "stage", "retention_days", "stages"];

#[derive(Template)]
#[template(path = "policy/policy_field.html")]
pub(super) struct Field<'a> {
    page: &'a Page,
    path: String,
    label: String,
    control: Control,
}

enum Control {
    Number(String),
    Text(String),
    Switch(bool),
    One(Vec<Choice>),
    Many(Vec<Choice>),
    /// The HTML of its members.
    Group(String),
    /// The HTML of each row, and of a new one, whose number is `#`.
    Rows(Vec<String>, String),
}

struct Choice {
    value: String,
    label: String,
    is_chosen: bool,
}

fn name_of(path: &str) -> &str {
    path.rsplit('.').next().unwrap_or(path)
}

/// Returns the first values of a new row, if the path is that of a list of rows.
fn new_row(path: &str) -> Option<Value> {
    Some(match path {
        "classifications" => json!({ "classification": "privacy", "retention_days": 1095 }),
        "case_types" => json!({
            "case_type": "licence", "stages": Stage::ALL, "audio_visual": [], "retention_days": 0,
        }),
        "case_files.documents" => {
            json!({ "name": "", "stage": "investigation", "case_types": [], "signed": false })
        }
        "supervision.sample_weights" => json!({
            "case_type": null, "stage": null, "unassigned": false, "weight": 2, "reason": "",
        }),
        "supervision.assessment_weights" => json!({ "figure": "review-rate", "weight": 10 }),
        "station_quotas" | "unit_quotas" => json!({ "id": "", "mib_per_day": 102_400 }),
        "sign_on.roles" => json!({ "group": "", "role": "officer" }),
        _ => return None,
    })
}

fn new_sign_on() -> Value {
    json!({
        "issuer": "", "client_id": "", "scopes": [], "name_claim": "preferred_username",
        "role_claim": "groups", "roles": [],
    })
}

/// Returns the values that a member can have, if it is a choice.
fn choices(name: &str) -> Option<Value> {
    Some(match name {
        "stage" | "stages" | "audio_visual" => json!(Stage::ALL),
        "case_type" | "case_types" | "major_case_types" => json!(CaseType::ALL),
        "classification" => json!(Classification::ALL),
        "dual_approval_reasons" => json!(HoldReason::ALL),
        "incomplete_descriptor" => json!(IncompleteDescriptor::ALL),
        "volume_period" => json!(["month", "quarter", "year"]),
        "figure" => json!(Vec::from_iter(Figure::ALL.iter().filter(|it| it.sources().is_some()))),
        "role" => json!(roles::OF_PEOPLE),
        _ => return None,
    })
}

fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::Null => Vec::new(),
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::String(text) => vec![text.clone()],
        other => vec![other.to_string()],
    }
}

/// The form in the viewer's language.
pub(super) struct Fields<'a> {
    pub(super) page: &'a Page,
    /// The IDs and titles of the units that can have a quota.
    pub(super) units: Vec<(String, String)>,
}

impl<'a> Fields<'a> {
    fn wording(&self) -> Wording {
        Wording(self.page.language)
    }

    pub(super) fn field(&self, path: &str, value: &Value) -> Field<'a> {
        let page = self.page;
        let label = match Vec::from_iter(path.split('.'))[..] {
            ["station_quotas", _, "id"] => page.t("policy-quota-station").into(),
            ["unit_quotas", _, "id"] => page.t("common-unit").into(),
            ["case_types", _, "retention_days"] => page.t("policy-classification-days").into(),
            [_, "documents", _, "case_types"] => page.t("policy-case-types-none-all").into(),
            [_, "issuer"] => page.t("policy-provider-address").into(),
            _ => self.wording().label(name_of(path)),
        };
        Field { page, path: path.to_owned(), label, control: self.control(path, value) }
    }

    fn control(&self, path: &str, value: &Value) -> Control {
        match (value, new_row(path), self.options(path, value)) {
            (Value::Array(rows), Some(new), _) => {
                let row = |(at, it)| self.members(&format!("{path}.{at}"), it);
                let new = self.members(&format!("{path}.#"), &new);
                Control::Rows(rows.iter().enumerate().map(row).collect(), new)
            }
            (Value::Array(kinds), ..) if path == "kinds" => {
                let days = |(at, it): (usize, &Value)| {
                    let kind = self.wording().text("kind", &it["kind"]);
                    let label = text!(self.page.language, "policy-kind-days", kind);
                    let path = format!("kinds.{at}.retention_days");
                    Field { label, ..self.field(&path, &it["retention_days"]) }.to_string()
                };
                Control::Group(kinds.iter().enumerate().map(days).collect())
            }
            (Value::Array(_), _, Some(options)) => Control::Many(options),
            (_, _, Some(options)) => Control::One(options),
            (Value::Null, ..) if path == "sign_on" => self.control(path, &new_sign_on()),
            (Value::Object(_), ..) => Control::Group(self.members(path, value)),
            (Value::Bool(is_on), ..) => Control::Switch(*is_on),
            (Value::Number(it), ..) => Control::Number(it.to_string()),
            (Value::String(_), ..) => Control::Text(self.wording().text(name_of(path), value)),
            _ => Control::Text(texts(value).join(" ")),
        }
    }

    fn members(&self, path: &str, object: &Value) -> String {
        let mut members = Vec::from_iter(object.as_object().into_iter().flatten());
        members.sort_by_key(|(name, it)| {
            let place = LEADING.iter().position(|it| it == name).unwrap_or(usize::MAX);
            (it.is_array(), it.is_boolean(), it.is_number(), place)
        });
        members
            .iter()
            .map(|(name, it)| self.field(&format!("{path}.{name}"), it).to_string())
            .collect()
    }

    /// The current value is always among them, so that the form cannot change it unseen.
    fn options(&self, path: &str, value: &Value) -> Option<Vec<Choice>> {
        let (name, chosen) = (name_of(path), texts(value));
        let named = |it: String| (it.clone(), self.wording().text(name, &it.into()));
        let mut all = match name {
            "utc_offset_minutes" => units::zones(self.page, value.as_i64()?.try_into().ok()?),
            "id" if path.starts_with("unit_quotas") => self.units.clone(),
            _ => texts(&choices(name)?).into_iter().map(named).collect(),
        };
        let others =
            chosen.iter().filter(|it| !it.is_empty() && all.iter().all(|one| one.0 != **it));
        all.extend(Vec::from_iter(others.cloned().map(named)));
        if path.starts_with("supervision.sample_weights") {
            all.insert(0, (String::new(), self.page.t("common-any").to_owned()));
        }
        let choice = |(value, label)| Choice { is_chosen: chosen.contains(&value), value, label };
        Some(all.into_iter().map(choice).collect())
    }
}

/// Returns what a form has made of the value at a path, or the path of a wrong number.
pub(super) fn read(
    wording: Wording,
    form: &Form,
    path: &str,
    old: &Value,
) -> Result<Value, String> {
    let below = |name: &str, old: &Value| {
        read(wording, form, format!("{path}.{name}").trim_start_matches('.'), old)
    };
    let (name, typed) = (name_of(path), form.text(path));
    Ok(match (old, new_row(path)) {
        _ if name == "kind" => old.clone(),
        _ if path == "sign_on" && !form.has("sign_on.issuer") => Value::Null,
        (Value::Null, _) if path == "sign_on" => read(wording, form, path, &new_sign_on())?,
        (Value::Array(rows), Some(new)) => {
            let old = |key: &str| key.parse().ok().and_then(|at: usize| rows.get(at));
            form.all(path).map(|it| below(it, old(it).unwrap_or(&new))).collect::<Result<_, _>>()?
        }
        (Value::Array(rows), _) if path == "kinds" => {
            let rows = rows.iter().enumerate();
            rows.map(|(at, it)| below(&at.to_string(), it)).collect::<Result<_, _>>()?
        }
        (Value::Array(_), _) => {
            let new = Vec::from_iter(form.all(path).flat_map(str::split_whitespace));
            let was = texts(old);
            let is_same = was.len() == new.len() && was.iter().all(|it| new.contains(&it.as_str()));
            if is_same { old.clone() } else { new.into() }
        }
        (Value::Object(members), _) => {
            let member = |(name, it): (&String, _)| Ok((name.clone(), below(name, it)?));
            Value::Object(members.iter().map(member).collect::<Result<_, String>>()?)
        }
        (Value::Bool(_), _) => form.has(path).into(),
        _ if name == "utc_offset_minutes" => typed.parse::<i32>().map_err(|_| path)?.into(),
        (Value::Number(_), _) => typed.parse::<u32>().map_err(|_| path)?.into(),
        _ if choices(name).is_some() => form.optional(path).into(),
        _ => {
            // The texts of the standard policy are shown in translation.
            let documents = RecordsPolicy::standard().case_files.documents.into_iter();
            let mut known = [old.clone()].into_iter().chain(documents.map(|it| it.name.into()));
            known.find(|it| wording.text(name, it) == typed).unwrap_or(typed.into())
        }
    })
}
