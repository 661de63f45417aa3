//! Collects all reasons to reject a request.

use std::{cell::RefCell, ops::Deref};

use custos_core::{
    Actor, ErrorKind, Rejection,
    Rule::{self, I10, R26},
};

use super::Model;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Reason {
    /// Rule of the rejection; `None` if `docs/reference/records.md` names none.
    rule: Option<Rule>,
    field: &'static str,
    found: Found,
}

/// Whether the rejection must be *not found*.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Found {
    /// It must not.
    Yes,
    /// It must.
    No,
    /// Both are valid.
    Either,
}

#[derive(Debug)]
pub(crate) struct Reasons(Vec<Reason>);

impl Reasons {
    /// Whether the request must be accepted.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether one of the reasons matches the rejection.
    pub(crate) fn allow(&self, rejection: &Rejection) -> bool {
        self.0.iter().any(|reason| {
            let found = match reason.found {
                Found::Yes => rejection.kind() != ErrorKind::NotFound,
                Found::No => rejection.kind() == ErrorKind::NotFound,
                Found::Either => true,
            };
            let rule = reason.rule.is_none_or(|rule| rule == rejection.rule);
            found && rule && reason.field == rejection.field
        })
    }
}

/// The checks of one request.
pub(crate) struct Check<'a> {
    model: &'a Model,
    pub(super) actor: &'a Actor,
    reasons: RefCell<Vec<Reason>>,
}

impl Deref for Check<'_> {
    type Target = Model;

    fn deref(&self) -> &Model {
        self.model
    }
}

impl<'a> Check<'a> {
    pub(super) fn new(model: &'a Model, actor: &'a Actor) -> Self {
        Self { model, actor, reasons: RefCell::default() }
    }

    pub(crate) fn reasons(self) -> Reasons {
        Reasons(self.reasons.into_inner())
    }

    fn add(&self, rule: Option<Rule>, field: &'static str, found: Found) {
        self.reasons.borrow_mut().push(Reason { rule, field, found });
    }

    pub(super) fn rule(&self, rule: Rule, field: &'static str) {
        self.add(Some(rule), field, Found::Yes);
    }

    pub(crate) fn when(&self, is_broken: bool, rule: Rule, field: &'static str) {
        if is_broken {
            self.rule(rule, field);
        }
    }

    /// Adds a rejection for an unknown record, which can be *not found* or name the rule.
    pub(super) fn absent(&self, rule: Rule, field: &'static str) {
        self.add(Some(rule), field, Found::Either);
    }

    /// Adds a *not found*.
    pub(super) fn unknown(&self, field: &'static str) {
        self.add(None, field, Found::No);
    }

    /// Adds a rejection under any rule.
    pub(super) fn somehow(&self, field: &'static str) {
        self.add(None, field, Found::Either);
    }

    /// Removes a reason that another one precedes.
    pub(super) fn without(&self, rule: Rule, field: &str) {
        let is_other = |it: &Reason| it.rule != Some(rule) || it.field != field;
        self.reasons.borrow_mut().retain(is_other);
    }

    /// Checks a line of 1 to `bytes_max` bytes.
    pub(super) fn text(&self, field: &'static str, text: &str, bytes_max: usize) {
        self.when(text.is_empty() || text.chars().any(char::is_control), R26, field);
        self.when(text.len() > bytes_max, I10, field);
    }

    pub(super) fn text_if(&self, field: &'static str, text: Option<&str>, bytes_max: usize) {
        if let Some(text) = text {
            self.text(field, text, bytes_max);
        }
    }

    pub(super) fn id(&self, field: &'static str, id: &str, bytes_max: usize) {
        let is_good = |c: char| match c.is_ascii() {
            true => c.is_ascii_alphanumeric() || "-_./:#@()[]".contains(c),
            false => c.is_alphabetic() || "〔〕".contains(c),
        };
        let is_long = id.len() > bytes_max;
        self.when(id.is_empty() || is_long || !id.chars().all(is_good), R26, field);
        self.when(is_long, I10, field);
    }
}
