//! Keeps the real duration of links, sessions and grants when cluster time makes a step (rule R18).

use custos_core::{
    Timestamp,
    records::{Grant, GrantState, Record, RecordKind},
};

use super::{invitations, token_handlers};
use crate::{
    Kv, KvRead,
    apply::context::find_grant,
    stored::{
        access::tokens,
        records::revisions,
        retention::{clock::plus_ms, clock_tracking::Tracking},
    },
    tokens::{SESSION_SECONDS_MAX, Token, TokenKind},
};

/// Grants that are read at a time.
const PAGE_ITEMS: usize = 256;

/// Takes the tokens of the current leadership along on a step forward. The age of older ones is
/// unknown, because the step can stand for a time in which the ledger was stopped.
pub(crate) fn move_tokens_forward(kv: &mut impl Kv, tracking: &mut Tracking, step_ms: i64) {
    let session_end = tracking.lead_time.plus_seconds(SESSION_SECONDS_MAX.into());
    for token in tokens::all(kv) {
        let is_recent = match &token.kind {
            TokenKind::Session(_) => session_end < token.expires_at,
            TokenKind::Link(it) => {
                it.target.code.is_none()
                    && it.log_index.is_some_and(|it| tracking.lead_index <= it.0)
            }
            TokenKind::SignInLink(_) => false,
        };
        if is_recent && !ends_with_grant(kv, &token) {
            move_token(kv, token, step_ms);
        }
    }
    tracking.lead_time = plus_ms(tracking.lead_time, step_ms);
}

/// Takes the tokens along on a step back, except those that end with a grant that stays. The grants
/// must be moved first. Invitations go along too.
pub(crate) fn move_tokens_back(kv: &mut impl Kv, step_ms: i64) {
    crate::stored::filing::join_codes::move_all(kv, step_ms);
    invitations::move_ends(kv, step_ms);
    for token in tokens::all(kv) {
        if !ends_with_grant(kv, &token) {
            move_token(kv, token, step_ms);
        }
    }
}

/// Deletes the tokens that are not valid at a time.
pub(crate) fn end_tokens(kv: &mut impl Kv, time: Timestamp) {
    crate::stored::filing::join_codes::delete_if(kv, |it| it.expires_at <= time);
    for token in tokens::all(kv).iter().filter(|it| token_handlers::has_expired(it, time)) {
        tokens::delete(kv, token.id);
    }
}

fn ends_with_grant(kv: &impl KvRead, token: &Token) -> bool {
    let TokenKind::Link(link) = &token.kind else { return false };
    let grant = link.target.grant.as_deref().and_then(|id| find_grant(kv, id));
    grant.is_some_and(|it| it.valid_until == Some(token.expires_at))
}

fn move_token(kv: &mut impl Kv, mut token: Token, step_ms: i64) {
    tokens::delete(kv, token.id);
    token.expires_at = plus_ms(token.expires_at, step_ms);
    if let TokenKind::Session(session) = &mut token.kind {
        session.active_at = plus_ms(session.active_at, step_ms);
    }
    tokens::save(kv, &token);
}

/// Returns the approved grants that end after `now` and must end earlier, each with its new end.
/// `new_end` gets the current end, and the index of the entry that has set it.
pub(crate) fn grants_to_shorten(
    kv: &impl KvRead,
    now: Timestamp,
    new_end: impl Fn(Timestamp, u64) -> Timestamp,
) -> Vec<(Grant, Timestamp)> {
    let (mut found, mut after) = (Vec::new(), None::<String>);
    loop {
        let page = revisions::page(kv, RecordKind::Grant, "", after.as_deref(), PAGE_ITEMS);
        let Some(last) = page.last() else { return found };
        after = Some(last.record.id().to_owned());
        found.extend(page.into_iter().filter_map(|revision| {
            let Record::Grant(grant) = revision.record else { return None };
            let until = grant.valid_until.filter(|it| now < *it)?;
            let end = new_end(until, revision.log_index.0);
            (grant.state == GrantState::Approved && end < until).then_some((grant, end))
        }));
    }
}
