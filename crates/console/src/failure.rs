//! Failed requests: their HTTP status, and their text for pages, scripts and players.

use askama::Template;
use axum::{
    body::Body,
    http::{
        HeaderValue, StatusCode,
        header::{CONTENT_LENGTH, CONTENT_TYPE},
    },
    response::{IntoResponse, Response},
};
use custos_core::{ErrorKind, RejectionCode, RejectionDetail, Rule};
use custos_gateway::GatewayError;
use custos_texts::Language;
use custos_wire::{FieldError, WireError};
use serde_json::json;

use crate::{advice, explanations, page::Page};

/// Why a request has failed. Its response has no body until [`Failure::describe`] adds one.
#[derive(Debug, Clone)]
pub(crate) enum Failure {
    /// The request has no valid session.
    SignedOut,
    /// The request does not prove that the browser has the key of the session.
    ProofMissing,
    /// A request that changes something may come from another site.
    CrossSite,
    /// The link is not valid. Its holder may not learn why.
    LinkEnded,
    /// The grant of the link has no use left for another view.
    LinkUsedUp,
    /// The console itself rejects a field, with the ID of a text.
    Said {
        field: &'static str,
        text: &'static str,
    },
    Error(WireError),
}

#[derive(Template)]
#[template(path = "shared/failure.html")]
struct FailurePage<'a> {
    page: Page,
    code: &'a str,
    headline: &'a str,
    advice: &'a str,
    detail: &'a str,
}

/// A rejected value of a form that is sent as a query. The form shows it with `{{ problem|safe }}`.
#[derive(Template, Default)]
#[template(path = "shared/problem.html")]
pub(crate) struct Problem {
    message: &'static str,
    field: String,
    summary: &'static str,
    detail: String,
}

impl Page {
    /// Turns a rejection of what the viewer has typed into a [`Problem`], and keeps other failures.
    pub(crate) fn attempt<T>(
        &self,
        result: Result<T, Failure>,
    ) -> Result<(Option<T>, Problem), Failure> {
        let failure = match result {
            Err(it)
                if matches!(it.status().as_u16(), 400 | 404 | 409)
                    || it.is(RejectionCode::IndexRebuilding) =>
            {
                it
            }
            other => return other.map(|it| (Some(it), Problem::default())),
        };
        let problem = Problem {
            message: failure.message(self.language),
            field: failure.field().unwrap_or_default().to_owned(),
            summary: self.t("common-technical-details-english"),
            detail: failure.detail().to_owned(),
        };
        Ok((None, problem))
    }
}

/// Splits a message into what has happened, and what to do.
pub(crate) fn sentences(message: &str) -> (&str, &str) {
    let end = [". ", "。"].iter().find_map(|it| Some(message.find(it)? + it.len()));
    let (first, rest) = message.split_at(end.unwrap_or(message.len()));
    (first.trim_end(), rest)
}

impl Failure {
    pub(crate) fn not_found() -> Self {
        Self::Error(WireError::new(ErrorKind::NotFound, ""))
    }

    pub(crate) fn said(field: &'static str, text: &'static str) -> Self {
        Self::Said { field, text }
    }

    /// Returns the failure of a handler, or one for an address that the router itself has rejected.
    pub(crate) fn take_from(response: &mut Response) -> Option<Self> {
        let media_type = response.headers().get(CONTENT_TYPE);
        let is_of_router = match response.status() {
            StatusCode::METHOD_NOT_ALLOWED => true,
            StatusCode::BAD_REQUEST => {
                media_type.is_some_and(|it| it.as_bytes().starts_with(b"text/plain"))
            }
            _ => false,
        };
        response.extensions_mut().remove().or_else(|| is_of_router.then(Self::not_found))
    }

    fn field(&self) -> Option<&str> {
        match self {
            Self::Error(error) => error.field.as_deref(),
            Self::Said { field, .. } => Some(field),
            _ => None,
        }
    }

    fn detail(&self) -> &str {
        if let Self::Error(error) = self { &error.message } else { "" }
    }

    pub(crate) fn rejection_detail(&self) -> Option<&RejectionDetail> {
        if let Self::Error(error) = self { error.detail.as_deref() } else { None }
    }

    pub(crate) fn is(&self, code: RejectionCode) -> bool {
        matches!(self, Self::Error(error) if error.code == Some(code))
    }

    /// Replaces a rejection of access, and keeps faults of the cluster.
    pub(crate) fn rejected_as(self, replacement: Self) -> Self {
        if self.is_rejection() { replacement } else { self }
    }

    pub(crate) fn is_rejection(&self) -> bool {
        matches!(self, Self::Error(error) if error.kind.is_rejection() || error.kind == ErrorKind::NotFound)
    }

    /// Returns `None` for a rejection of access, and keeps faults of the cluster.
    pub(crate) fn unless_rejected<T>(result: Result<T, Self>) -> Result<Option<T>, Self> {
        match result {
            Err(failure) if failure.is_rejection() => Ok(None),
            other => other.map(Some),
        }
    }

    fn status(&self) -> StatusCode {
        match self {
            Self::SignedOut | Self::ProofMissing => StatusCode::UNAUTHORIZED,
            Self::CrossSite | Self::LinkEnded | Self::LinkUsedUp => StatusCode::FORBIDDEN,
            Self::Said { .. } => StatusCode::BAD_REQUEST,
            _ if self.is(RejectionCode::CodeRequired) => StatusCode::UNAUTHORIZED,
            _ if self.is(RejectionCode::GrantScopeExceeded) => StatusCode::FORBIDDEN,
            Self::Error(error) => match error.kind {
                ErrorKind::Invalid => StatusCode::BAD_REQUEST,
                ErrorKind::PermissionDenied => StatusCode::FORBIDDEN,
                ErrorKind::FailedPrecondition | ErrorKind::Aborted => StatusCode::CONFLICT,
                ErrorKind::NotFound => StatusCode::NOT_FOUND,
                ErrorKind::Exhausted => StatusCode::TOO_MANY_REQUESTS,
                ErrorKind::Unavailable | ErrorKind::Unknown => StatusCode::SERVICE_UNAVAILABLE,
                ErrorKind::Integrity | ErrorKind::Internal => StatusCode::INTERNAL_SERVER_ERROR,
            },
        }
    }

    /// Returns a constant name for scripts.
    fn code(&self) -> &'static str {
        match self {
            Self::SignedOut => "SIGNED_OUT",
            Self::ProofMissing => "PROOF_MISSING",
            Self::CrossSite => "CROSS_SITE",
            Self::LinkEnded | Self::LinkUsedUp => "LINK_ENDED",
            Self::Said { .. } => RejectionCode::InvalidValue.name(),
            Self::Error(error) => error.code.map_or(error.kind.name(), RejectionCode::name),
        }
    }

    fn explanation(&self) -> Option<&'static str> {
        match self {
            Self::Error(error) => explanations::of(error),
            _ => None,
        }
    }

    /// Says what has happened, and what to do. The ledger explains it in English only.
    pub(crate) fn message(&self, language: Language) -> &'static str {
        let general = match self {
            Self::Said { text, .. } => *text,
            Self::SignedOut | Self::ProofMissing => "rejection-signed-out",
            Self::CrossSite => "rejection-cross-site",
            Self::LinkUsedUp => "rejection-link-used-up",
            Self::LinkEnded => "rejection-link-ended",
            Self::Error(error) => match (error.code, error.rule, self.field()) {
                (Some(RejectionCode::InvalidState), Some(Rule::R16), Some("evidence")) => {
                    "rejection-recording-unwatched"
                }
                (Some(RejectionCode::SelfApproval), Some(Rule::I8), _) => "rejection-own-decision",
                (Some(code), ..) => advice::of_code(code),
                (None, ..) => advice::of_kind(error.kind),
            },
        };
        language.t(self.explanation().unwrap_or(general))
    }

    /// Adds the body that the client accepts: a page, JSON or a line of text.
    pub(crate) fn describe(
        self,
        page: Page,
        accept: Option<&HeaderValue>,
        response: &mut Response,
    ) {
        let accept = accept.and_then(|it| it.to_str().ok()).unwrap_or_default();
        let (code, message) = (self.code(), self.message(page.language));
        let detail = &*custos_core::text::printable::line(self.detail());
        if response.status() == StatusCode::INTERNAL_SERVER_ERROR {
            tracing::warn!(error = detail, "a request of the console has failed");
        }
        let (media_type, body) = if accept.contains("text/html") {
            let (headline, advice) = sentences(message);
            let html = crate::page::html(&FailurePage { page, code, headline, advice, detail });
            ("text/html; charset=utf-8", html)
        } else if accept.contains("application/json") {
            let object = json!({
                "code": code, "message": message, "detail": detail, "field": self.field(),
                "is_explained": self.explanation().is_some(), "metadata": self.rejection_detail(),
            });
            ("application/json", object.to_string())
        } else {
            (
                "text/plain; charset=utf-8",
                format!("{message} {detail}").trim_end().to_owned() + "\n",
            )
        };
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
        response.headers_mut().remove(CONTENT_LENGTH);
        *response.body_mut() = Body::from(body);
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let mut response = self.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

impl From<WireError> for Failure {
    fn from(error: WireError) -> Self {
        Self::Error(error)
    }
}

impl From<FieldError> for Failure {
    fn from(error: FieldError) -> Self {
        Self::Error(error.into())
    }
}

impl From<GatewayError> for Failure {
    fn from(error: GatewayError) -> Self {
        Self::Error(error.into())
    }
}
