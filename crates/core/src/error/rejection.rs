//! A rejection, and the details that its code cannot express.

use std::{collections::HashMap, error::Error, fmt};

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use super::{ErrorKind, RejectionCode, Rule};
use crate::Timestamp;

/// The exact cause of a rejection, for readers that need more than its code, rule and field. The names
/// are sent (`docs/reference/api.md`), and a reader ignores those that it does not know.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "detail", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum RejectionDetail {
    GroupNotMapped,
    SignedOtherRequest,
    EnrolmentPending { check_code: String },
    AttemptsBlocked { until: Timestamp },
    TooManyBytes { max: usize },
    NotWholeNumber,
    PolicyMinimum { min: u32 },
    PolicyMaximum { max: u32 },
    PolicyRange { min: i64, max: u32 },
    PolicyRepeatsEntry,
    PolicyLacksStage,
}

impl RejectionDetail {
    /// Returns the code that clients and the custody log get.
    #[must_use]
    pub fn code(&self) -> RejectionCode {
        match self {
            Self::GroupNotMapped => RejectionCode::PermissionDenied,
            Self::SignedOtherRequest => RejectionCode::SignatureInvalid,
            Self::EnrolmentPending { .. } => RejectionCode::InvalidState,
            Self::AttemptsBlocked { .. } => RejectionCode::LimitExceeded,
            Self::TooManyBytes { .. } => RejectionCode::FieldTooLong,
            Self::NotWholeNumber => RejectionCode::InvalidValue,
            Self::PolicyMinimum { .. }
            | Self::PolicyMaximum { .. }
            | Self::PolicyRange { .. }
            | Self::PolicyRepeatsEntry
            | Self::PolicyLacksStage => RejectionCode::PolicyNotAllowed,
        }
    }

    /// Returns the name and the parameters, as `google.rpc.ErrorInfo` has them.
    #[must_use]
    pub fn to_metadata(detail: Option<&Self>) -> HashMap<String, String> {
        let Value::Object(members) = json!(detail) else { return HashMap::new() };
        let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        members.into_iter().map(|(key, value)| (key, text(value))).collect()
    }

    /// Returns `None` if the detail is absent or unknown. A parameter of digits is a number.
    #[must_use]
    pub fn from_metadata(metadata: &HashMap<String, String>) -> Option<Box<Self>> {
        let value = |text: &str| text.parse::<i64>().map_or_else(|_| text.into(), Value::from);
        serde_json::from_value(metadata.iter().map(|(key, text)| (key, value(text))).collect()).ok()
    }
}

/// A command that the ledger rejected. It changes nothing; some rejections are entered in the
/// custody log.
#[derive(Debug, Clone, Eq, Serialize, Deserialize)]
pub struct Rejection {
    pub code: RejectionCode,
    pub rule: Rule,
    /// The rejected field, in `snake_case` as in the API.
    pub field: String,
    /// States the value and the limit, without a full stop.
    pub reason: String,
    #[serde(default, deserialize_with = "if_known", skip_serializing_if = "Option::is_none")]
    pub detail: Option<Box<RejectionDetail>>,
}

fn if_known<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Box<RejectionDetail>>, D::Error> {
    Ok(serde_json::from_value(Value::deserialize(from)?).ok())
}

/// The detail says nothing that the reason does not say, and a remembered rejection can lack it.
impl PartialEq for Rejection {
    fn eq(&self, Self { code, rule, field, reason, detail: _ }: &Self) -> bool {
        (&self.code, &self.rule, &self.field, &self.reason) == (code, rule, field, reason)
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { rule, field, reason, .. } = self;
        match self.kind() {
            ErrorKind::NotFound | ErrorKind::Unavailable => write!(f, "{field}: {reason}"),
            ErrorKind::Invalid => write!(f, "{field}: {reason} (rule {rule})"),
            _ => write!(f, "rejected by rule {rule}: {field}: {reason}"),
        }
    }
}

impl Error for Rejection {}

impl Rejection {
    pub fn new(
        code: RejectionCode,
        rule: Rule,
        field: impl Into<String>,
        reason: impl Into<String>,
    ) -> Self {
        Self { code, rule, field: field.into(), reason: reason.into(), detail: None }
    }

    pub fn detailed(detail: RejectionDetail, rule: Rule, field: &str, reason: String) -> Self {
        Self { code: detail.code(), rule, field: field.into(), reason, detail: Some(detail.into()) }
    }

    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.code.kind()
    }

    /// Stored rejections and those of release 0.2.0 have only their reason. This reads from it the
    /// details without which a person would get wrong advice, so these phrases must stay.
    #[must_use]
    pub fn with_recovered_detail(self) -> Self {
        let after = |phrase: &str| self.reason.strip_prefix(phrase);
        let found = if let Some(code) = after("is pending, with the check code ") {
            Some(RejectionDetail::EnrolmentPending { check_code: code.to_owned() })
        } else if let Some(time) = after("are blocked until ") {
            time.parse().ok().map(|until| RejectionDetail::AttemptsBlocked { until })
        } else if after("has no group in ").is_some() {
            Some(RejectionDetail::GroupNotMapped)
        } else {
            after("is for another request").map(|_| RejectionDetail::SignedOtherRequest)
        };
        let found = found.filter(|detail| detail.code() == self.code);
        Self { detail: self.detail.or(found.map(Box::new)), ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::{RejectionDetail::*, *};

    #[test]
    fn details_survive_metadata_and_the_stored_form() {
        let until = Timestamp::from_millis(1_800_000_000_123);
        for (detail, reason) in [
            (GroupNotMapped, "has no group in `groups`".to_owned()),
            (SignedOtherRequest, "is for another request than {}".to_owned()),
            (AttemptsBlocked { until }, format!("are blocked until {until}")),
            (
                EnrolmentPending { check_code: "0012-3456".into() },
                "is pending, with the check code 0012-3456".to_owned(),
            ),
        ] {
            let metadata = RejectionDetail::to_metadata(Some(&detail));
            assert_eq!(RejectionDetail::from_metadata(&metadata).as_deref(), Some(&detail));
            let stored = |code| Rejection::new(code, Rule::I8, "", &reason).with_recovered_detail();
            assert_eq!(stored(detail.code()).detail.as_deref(), Some(&detail));
            assert_eq!(stored(RejectionCode::NotFound).detail, None);
        }
    }

    #[test]
    fn an_unknown_or_absent_detail_leaves_the_code() {
        let sent = Rejection::detailed(PolicyMinimum { min: 3 }, Rule::R10, "kinds", "is 2".into());
        let text = json!(sent).to_string();
        for (text, detail) in [
            (text.replace("POLICY_MINIMUM", "NEWER"), None),
            (text.replace("detail", "other"), None),
            (text, sent.detail),
        ] {
            let read: Rejection = serde_json::from_str(&text).unwrap();
            assert_eq!((read.code, read.detail), (RejectionCode::PolicyNotAllowed, detail));
        }
    }
}
