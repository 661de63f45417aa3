//! Why a delivery has failed, and what an administrator can do about it.

use std::fmt::Display;

use custos_core::text::printable;

use crate::language::{Language, say};

/// Precedes the recipient in the error of a delivery.
pub(super) const UNDELIVERED: &str = "cannot send to ";
const CAUSE_CHARS_MAX: usize = 400;

/// In English and in Chinese.
pub(super) type Advice = [&'static str; 2];

#[derive(Debug)]
pub(super) struct Failure {
    /// Can quote the other side.
    pub(super) cause: String,
    pub(super) advice: Option<Advice>,
}

impl Failure {
    pub(super) fn advised(cause: impl Display, advice: Advice) -> Self {
        Self { cause: cause.to_string(), advice: Some(advice) }
    }

    pub(super) fn describe(&self, recipient: impl Display, language: Language) -> String {
        let cause = printable::line(&self.cause);
        let advice = self.advice.map(|[en, zh]| say!(language, "; {en}", "；{zh}"));
        format!("{UNDELIVERED}{recipient}: {cause:.CAUSE_CHARS_MAX$}{}", advice.unwrap_or_default())
    }
}

impl<T: Display> From<T> for Failure {
    fn from(cause: T) -> Self {
        Self { cause: cause.to_string(), advice: None }
    }
}
