//! Validation of text and counts in commands.

use custos_core::{Actor, Rejection, RejectionCode, RejectionDetail, Rule};

use crate::ACTOR_NAME_BYTES_MAX;

pub(crate) use custos_core::limits::{
    CASE_BYTES_MAX, ID_BYTES_MAX, REASON_BYTES_MAX, TITLE_BYTES_MAX,
};

/// Returns a rejection as the result of a check or command.
pub(crate) fn reject<T>(
    code: RejectionCode,
    rule: Rule,
    field: impl Into<String>,
    reason: impl Into<String>,
) -> Result<T, Rejection> {
    Err(Rejection::new(code, rule, field, reason))
}

/// Rejects an actor whose certificate has no valid name (rule R26).
pub(crate) fn check_actor(actor: &Actor) -> Result<(), Rejection> {
    if actor.name.is_empty() {
        let reason = "the certificate has no common name";
        return reject(RejectionCode::FieldRequired, Rule::R26, "actor", reason);
    }
    check_line("actor", &actor.name, ACTOR_NAME_BYTES_MAX)
}

/// Rejects text that is longer than `bytes_max` (invariant I10) or has control characters.
pub(crate) fn check_line(field: &str, text: &str, bytes_max: usize) -> Result<(), Rejection> {
    check_len(field, text, bytes_max)?;
    if text.chars().any(char::is_control) {
        let reason = "has a control character";
        return reject(RejectionCode::InvalidValue, Rule::R26, field, reason);
    }
    Ok(())
}

/// Rejects text that is longer than `bytes_max` (invariant I10).
pub(crate) fn check_len(field: &str, text: &str, bytes_max: usize) -> Result<(), Rejection> {
    if text.len() <= bytes_max {
        return Ok(());
    }
    let reason = format!("is {} bytes; must be at most {bytes_max}", text.len());
    Err(Rejection::detailed(
        RejectionDetail::TooManyBytes { max: bytes_max },
        Rule::I10,
        field,
        reason,
    ))
}

/// Rejects text that is blank or not a valid line.
pub(crate) fn check_text(
    rule: Rule,
    field: &str,
    text: &str,
    bytes_max: usize,
) -> Result<(), Rejection> {
    if text.trim().is_empty() {
        return reject(RejectionCode::FieldRequired, rule, field, "is empty");
    }
    check_line(field, text, bytes_max)
}

pub(crate) fn check_reason(reason: &str) -> Result<(), Rejection> {
    check_text(Rule::R26, "reason", reason, REASON_BYTES_MAX)
}

/// Rejects text that is present but blank or not a valid line.
pub(crate) fn check_optional(
    field: &str,
    text: Option<&str>,
    bytes_max: usize,
) -> Result<(), Rejection> {
    text.map_or(Ok(()), |text| check_text(Rule::R26, field, text, bytes_max))
}

/// Rejects an ID that is empty, too long, or has characters that are hard to type.
pub(crate) fn check_id(field: &str, id: &str, bytes_max: usize) -> Result<(), Rejection> {
    if id.is_empty() {
        return reject(RejectionCode::FieldRequired, Rule::R26, field, "is empty");
    }
    check_len(field, id, bytes_max)?;
    let is_allowed = |c: char| c.is_alphanumeric() || "-_./:#@()[]〔〕（）【】".contains(c);
    match id.chars().find(|c| !is_allowed(*c)) {
        None => Ok(()),
        Some(c) => {
            let reason = format!("has {c:?}; must have only letters, digits, brackets and -_./:#@");
            reject(RejectionCode::InvalidValue, Rule::R26, field, reason)
        }
    }
}

/// Rejects a list with too many items (invariant I10).
pub(crate) fn check_count(field: &str, count: usize, items_max: usize) -> Result<(), Rejection> {
    if count <= items_max {
        return Ok(());
    }
    let reason = format!("has {count} items; must have at most {items_max}");
    reject(RejectionCode::TooManyItems, Rule::I10, field, reason)
}

/// Turns the rejection of a nested field into one of `field`: "parties: role is empty".
pub(crate) fn within(field: &str) -> impl FnOnce(Rejection) -> Rejection {
    move |it| Rejection { field: field.into(), reason: format!("{} {}", it.field, it.reason), ..it }
}
