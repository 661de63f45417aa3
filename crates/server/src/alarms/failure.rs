//! Why a delivery has failed, and what an administrator can do about it.

use std::fmt::Display;

use custos_core::{
    health::{Alarm, AlarmKind},
    text::printable,
};
use custos_texts::{Language, text};

const CAUSE_CHARS_MAX: usize = 400;

/// The ID of a text.
pub(super) type Advice = &'static str;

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
        let failure = format!("cannot send to {recipient}: {cause:.CAUSE_CHARS_MAX$}");
        let Some(advice) = self.advice else { return failure };
        text!(language, "alarm-failure-advised", failure, advice = language.t(advice))
    }
}

impl<T: Display> From<T> for Failure {
    fn from(cause: T) -> Self {
        Self { cause: cause.to_string(), advice: None }
    }
}

pub(super) fn undelivered(recipient: String, error: String) -> Alarm {
    let mut alarm = Alarm::new(AlarmKind::AlarmsUndelivered, error);
    alarm.parameters.recipient = Some(recipient);
    alarm
}
