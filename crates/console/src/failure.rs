//! Failed requests: their HTTP status, and their text for pages, scripts and players.

use askama::Template;
use axum::{
    body::Body,
    http::{HeaderValue, StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use custos_core::{ErrorKind, RejectionCode, Rule};
use custos_gateway::GatewayError;
use custos_wire::{FieldError, WireError};
use serde_json::json;

use crate::{explanations, language::Language, page::Page};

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
    /// The console itself rejects a field, with a text in English and in Chinese.
    Said {
        field: &'static str,
        texts: (&'static str, &'static str),
    },
    Error(WireError),
}

#[derive(Template)]
#[template(path = "failure.html")]
struct FailurePage<'a> {
    page: Page,
    code: &'a str,
    message: &'a str,
    detail: &'a str,
}

impl Failure {
    pub(crate) fn not_found() -> Self {
        Self::Error(WireError::new(ErrorKind::NotFound, ""))
    }

    pub(crate) fn said(field: &'static str, english: &'static str, chinese: &'static str) -> Self {
        Self::Said { field, texts: (english, chinese) }
    }

    pub(crate) fn is(&self, code: RejectionCode) -> bool {
        matches!(self, Self::Error(error) if error.code == Some(code))
    }

    /// Replaces a rejection of access, and keeps faults of the cluster.
    pub(crate) fn rejected_as(self, replacement: Self) -> Self {
        if self.is_rejection() { replacement } else { self }
    }

    fn is_rejection(&self) -> bool {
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
            Self::CrossSite | Self::LinkEnded => StatusCode::FORBIDDEN,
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
            Self::LinkEnded => "LINK_ENDED",
            Self::Said { .. } => RejectionCode::InvalidValue.name(),
            Self::Error(error) => error.code.map_or(error.kind.name(), RejectionCode::name),
        }
    }

    fn explanation(&self) -> Option<(&'static str, &'static str)> {
        match self {
            Self::Error(error) => explanations::of(error),
            _ => None,
        }
    }

    /// Says what has happened. The ledger explains it in English only.
    pub(crate) fn message(&self, language: Language) -> &'static str {
        use {ErrorKind as Kind, RejectionCode as Code};
        let general = match self {
            Self::Said { texts, .. } => *texts,
            Self::SignedOut | Self::ProofMissing => ("You are not signed in.", "您尚未登录。"),
            Self::CrossSite => ("Reload the page and try again.", "请刷新页面后重试。"),
            Self::LinkEnded => (
                "This link is unknown, has expired or was revoked.",
                "此链接无效、已过期或已被撤销。",
            ),
            Self::Error(error) => match (error.code, error.kind) {
                (Some(Code::CodeRequired), _) => {
                    ("The code is missing or wrong.", "提取码缺失或不正确。")
                }
                (Some(Code::ClearanceTooLow), _) => {
                    ("This is classified above your clearance.", "该内容的密级高于您的权限。")
                }
                (Some(Code::InvalidState), _) if error.rule == Some(Rule::R16) => {
                    match error.field.as_deref() {
                        Some("evidence") => (
                            "Watch the recording before you give a verdict.",
                            "请先查阅录像，再作出结论。",
                        ),
                        Some("since") => {
                            ("There are no recordings in this period.", "该期间没有音像记录。")
                        }
                        _ => ("The rules do not allow this.", "按规定不允许此操作。"),
                    }
                }
                (Some(Code::SelfApproval), _) if error.rule != Some(Rule::I8) => {
                    ("Another person must do this.", "须由他人办理。")
                }
                (Some(Code::SelfApproval), _) => ("Another person must decide.", "须由他人审批。"),
                (Some(Code::EvidenceDestroyed), _) => {
                    ("The evidence was destroyed.", "该证据已销毁。")
                }
                (Some(Code::GrantExpired | Code::GrantInactive | Code::GrantExhausted), _) => {
                    ("The grant is no longer valid.", "该许可已失效。")
                }
                (Some(Code::IndexRebuilding), _) => (
                    "The search index is being rebuilt. Try again in a few minutes.",
                    "检索索引正在重建，请几分钟后重试。",
                ),
                (Some(Code::FieldTooLong), _) => {
                    ("The text is too long. Shorten it.", "内容过长，请删减。一个汉字占 3 个字节。")
                }
                (_, Kind::Invalid) => ("A value is not valid.", "输入的内容无效。"),
                (_, Kind::PermissionDenied) => {
                    ("You do not have the permission.", "您没有相应权限。")
                }
                (_, Kind::FailedPrecondition) => {
                    ("The rules do not allow this.", "按规定不允许此操作。")
                }
                (_, Kind::Aborted) => {
                    ("Somebody has changed this meanwhile.", "该记录已被他人修改。")
                }
                (_, Kind::NotFound) => ("This does not exist.", "未找到该内容。"),
                (_, Kind::Integrity) => {
                    ("The stored data cannot be verified.", "存储的数据未通过校验。")
                }
                (_, Kind::Unavailable | Kind::Exhausted | Kind::Unknown) => {
                    ("Custos is not available now. Try again.", "Custos 暂时不可用，请重试。")
                }
                (_, Kind::Internal) => ("Custos has an internal error.", "Custos 发生内部错误。"),
            },
        };
        let (english, chinese) = self.explanation().unwrap_or(general);
        language.choose(english, chinese)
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
        let (detail, field) = match &self {
            Self::Error(error) => (error.message.as_str(), error.field.as_deref()),
            Self::Said { field, .. } => ("", Some(*field)),
            _ => ("", None),
        };
        let detail = &*custos_core::text::printable::line(detail);
        if response.status() == StatusCode::INTERNAL_SERVER_ERROR {
            tracing::warn!(error = detail, "a request of the console has failed");
        }
        let (media_type, body) = if accept.contains("text/html") {
            let html = crate::page::html(&FailurePage { page, code, message, detail });
            ("text/html; charset=utf-8", html)
        } else if accept.contains("application/json") {
            let object = json!({
                "code": code, "message": message, "detail": detail, "field": field,
                "is_explained": self.explanation().is_some(),
            });
            ("application/json", object.to_string())
        } else {
            (
                "text/plain; charset=utf-8",
                format!("{message} {detail}").trim_end().to_owned() + "\n",
            )
        };
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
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
