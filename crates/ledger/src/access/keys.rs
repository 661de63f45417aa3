//! The keys of clients. Outside development mode, a certificate counts only if two administrators
//! have registered its key, so that the certificate authority alone can sign for nobody (ADR 28).

use std::collections::BTreeSet;

use custos_core::{
    Actor, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    limits::PAGE_ITEMS_MAX,
    records::{
        AddKey, Attribution, ClusterMode, Key, Record, RecordKind, RecordPage, RecoverKey,
        Revision, RevokeKey,
    },
};
use custos_verify::note::is_signature;
use custos_wire::statement;

use super::{
    account_handlers, reading::Reader, setup, sign_on_handlers, single_server,
    token_handlers::delete_of_owner,
};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{ID_BYTES_MAX, check_id, check_reason, reject},
        context::{CommandContext, find_key, find_person, find_station},
        dispatch::{RecordsContext, handlers},
    },
    custody,
    retention::dispositions,
    stored::{
        access::{
            signatures,
            tokens::{self, TokenClass},
        },
        cluster,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
        retention::clock::{self, Clock},
    },
};

handlers! {
    AddKey => add(clock),
    RevokeKey => revoke,
    RecoverKey => recover,
}

/// Most keys of one holder that are not revoked.
const KEYS_PER_HOLDER_MAX: usize = 16;
/// Time in which the administrators can revoke a key that the recovery key has registered.
const RECOVERY_DAYS: u32 = 3;

/// What the key of an actor belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Credential {
    /// A certificate or an approval key, or anything in development mode.
    Certificate,
    /// The session of a browser.
    Session,
    /// A session that has ended, and of which a link remains.
    Link,
}

/// Rejects an actor whose key is revoked or not registered.
pub(crate) fn check(kv: &impl KvRead, actor: &Actor) -> Result<Credential, Rejection> {
    if actor.role == Role::System {
        return Ok(Credential::Certificate);
    }
    let (id, name) = (actor.key_id(), || custody::actor_name(actor));
    let rejected = |code, reason| reject(code, Rule::I8, "client_certificate", reason);
    let (key, mode) = (find_key(kv, &id), cluster::mode(kv));
    if let Some(revoked) = key.as_ref().and_then(|it| it.revoked.as_ref()) {
        let reason = format!("has the key {id}, which was revoked at {}", revoked.at);
        return rejected(RejectionCode::KeyRevoked, reason);
    }
    let is_first = (mode, actor.role) == (ClusterMode::Setup, Role::Administrator);
    if mode == ClusterMode::Development || is_first {
        return Ok(Credential::Certificate);
    }
    if actor.role == Role::Developer {
        let reason = "has the role developer, which exists only in development mode".to_owned();
        return rejected(RejectionCode::KeyNotRegistered, reason);
    }
    if let Some(key) = key.filter(|it| is_own(actor, it)) {
        let is_ahead = |from: &_| clock::load(kv).is_none_or(|it| it.compliance_time() < *from);
        let Some(from) = key.valid_from.filter(is_ahead) else {
            return Ok(Credential::Certificate);
        };
        let reason = format!("has a recovered key, which is valid from {from}");
        return rejected(RejectionCode::KeyNotRegistered, reason);
    }
    let now = clock::load(kv).map(|it| it.time);
    let has_token = |class| {
        let mut owned = tokens::of_owner(kv, &actor.name, class).into_iter();
        owned.any(|(expiry, id)| {
            now < Some(expiry) && tokens::load(kv, id).is_some_and(|it| it.owner == *actor)
        })
    };
    if has_token(TokenClass::Session) {
        return Ok(Credential::Session);
    }
    if has_token(TokenClass::BearerLink) {
        return Ok(Credential::Link);
    }
    let reason = format!(
        "has the key {id}, which is not registered for {}; an administrator must run `custos key add`",
        name()
    );
    rejected(RejectionCode::KeyNotRegistered, reason)
}

fn check_key_id(id: &str) -> Result<(), Rejection> {
    if Key::is_id(id) {
        return Ok(());
    }
    let reason = "must be `sha256:` and 64 hexadecimal digits in lower case";
    reject(RejectionCode::InvalidValue, Rule::R26, "key", reason)
}

fn add(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &Clock,
    AddKey { key, holder, role }: &AddKey,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    let key = new_key(kv, key, holder, *role)?;
    let outcome = context.save(kv, parameters(&key), Record::Key(key))?;
    if *role == Role::Administrator {
        setup::end_if_ready(kv, context.envelope, clock);
    }
    Ok(outcome)
}

/// Returns whether an administrator who has only this key can sign changes.
pub(super) fn approves_changes(kv: &impl KvRead, key: &Key) -> bool {
    single_server::sessions_sign(kv) || can_sign(kv, key)
}

/// The key of an account only stands for its sign-ins.
pub(super) fn can_sign(kv: &impl KvRead, key: &Key) -> bool {
    !account_handlers::is_account(kv, &key.id)
}

/// Returns the selected keys that are not revoked.
fn valid(kv: &impl KvRead, is_selected: impl Fn(&Key) -> bool) -> Vec<Revision> {
    let mut all = revisions::page(kv, RecordKind::Key, "", None, usize::MAX);
    all.retain(
        |it| matches!(&it.record, Record::Key(it) if it.revoked.is_none() && is_selected(it)),
    );
    all
}

fn administrator(key: &Revision) -> Option<&str> {
    match &key.record {
        Record::Key(Key { holder, role: Some(Role::Administrator), .. }) => Some(holder),
        _ => None,
    }
}

/// Returns the administrators who have a selected key, in the order in which they were registered.
pub(super) fn administrators(kv: &impl KvRead, is_selected: impl Fn(&Key) -> bool) -> Vec<String> {
    let keys = valid(kv, is_selected);
    let names: BTreeSet<_> = keys.iter().filter_map(administrator).map(str::to_owned).collect();
    let mut names = Vec::from_iter(names);
    names.sort_by_cached_key(|it| {
        revisions::version(kv, RecordKind::Person, it, 1).map(|it| it.log_index)
    });
    names
}

/// Requests one page of the keys with which people can sign outside the console: those of
/// certificates and of the approval page. Administrators come first. Needs protocol 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ListApprovalKeys;

pub(crate) fn approval_keys(kv: &impl KvRead, reader: Option<&Reader<'_>>) -> RecordPage {
    let mut items = valid(kv, |key| key.role.is_some_and(Role::is_person) && can_sign(kv, key));
    items.retain(|it| reader.is_none_or(|reader| reader.check_record(kv, &it.record).is_ok()));
    items.sort_by_key(|it| (administrator(it).is_none(), it.log_index));
    items.truncate(PAGE_ITEMS_MAX);
    RecordPage { items, next: None }
}

pub(super) fn check_new(kv: &impl KvRead, id: &str) -> Result<(), Rejection> {
    check_key_id(id)?;
    let reason = match find_key(kv, id) {
        None => return Ok(()),
        Some(Key { revoked: Some(_), .. }) => "was revoked; create a new one".to_owned(),
        Some(found) => format!("is already registered for {}", found.holder),
    };
    reject(RejectionCode::AlreadyExists, Rule::I8, "key", reason)
}

pub(crate) fn new_key(
    kv: &impl KvRead,
    id: &str,
    holder: &str,
    role: Role,
) -> Result<Key, Rejection> {
    check_new(kv, id)?;
    check_id("holder", holder, ID_BYTES_MAX)?;
    let is_known = match role {
        Role::System | Role::Developer => {
            let reason = format!("{role} has no registered keys");
            return reject(RejectionCode::InvalidValue, Rule::R26, "role", reason);
        }
        Role::Station => find_station(kv, holder).is_some_and(|it| it.active),
        _ if role.is_person() => {
            find_person(kv, holder).is_some_and(|it| it.active && it.role == role)
        }
        _ => true,
    };
    if !is_known {
        let reason = format!("the directory has no active {holder} ({role}); add the entry first");
        return reject(RejectionCode::InvalidReference, Rule::R26, "holder", reason);
    }
    if record_index::all(kv, &SecondaryIndex::KeysOf(holder)).len() >= KEYS_PER_HOLDER_MAX {
        let reason = format!("has {KEYS_PER_HOLDER_MAX} keys, which is the maximum; revoke some");
        return reject(RejectionCode::LimitExceeded, Rule::I10, "holder", reason);
    }
    let (id, holder) = (id.to_owned(), holder.to_owned());
    Ok(Key { id, holder, role: Some(role), valid_from: None, revoked: None })
}

pub(crate) fn parameters(key: &Key) -> Parameters {
    Parameters::default()
        .with(ParameterKey::KeyId, &key.id)
        .with_all(ParameterKey::Holder, key.role.map(|_| &key.holder))
        .with_all(ParameterKey::Role, key.role)
        .with_all(ParameterKey::Since, key.valid_from)
        .with(ParameterKey::Active, key.revoked.is_none())
        .with_all(ParameterKey::Reason, key.revoked.as_ref().map(|it| &it.reason))
}

fn recover(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RecoverKey { signature, reason }: &RecoverKey,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_reason(reason)?;
    let actor = context.principal.actor;
    let message = statement::key_recovery(&signatures::origin(kv).0, &actor.name, &actor.key_id());
    let recovery = signatures::key_set(kv).and_then(|keys| keys.recovery);
    if !recovery.is_some_and(|key| is_signature(&key.public, &message, signature)) {
        let reason = "is not one of the recovery key of this cluster";
        return reject(RejectionCode::PermissionDenied, Rule::I8, "signature", reason);
    }
    let valid_from = Some(context.latest_time.plus_days(RECOVERY_DAYS));
    let key = Key { valid_from, ..new_key(kv, &actor.key_id(), &actor.name, actor.role)? };
    let parameters = parameters(&key).with(ParameterKey::Reason, reason);
    context.save(kv, parameters, Record::Key(key))
}

/// Counts the keys that the recovery key has registered, and that are not valid yet.
pub(crate) fn pending_recoveries(kv: &impl KvRead, now: Timestamp) -> u64 {
    let ids = record_index::all(kv, &SecondaryIndex::KeysRecovered);
    let starts = ids.iter().filter_map(|id| find_key(kv, id)?.valid_from);
    starts.filter(|from| now < *from).count() as u64
}

fn revoke(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RevokeKey { key: id, holder, reason }: &RevokeKey,
) -> Result<Outcome, Rejection> {
    let key = find_key(kv, id);
    if key.as_ref().is_some_and(|it| is_own(context.principal.actor, it)) {
        context.waive_permission();
    } else {
        context.check_permission(kv, None)?;
    }
    check_key_id(id)?;
    check_reason(reason)?;
    let unknown =
        Key { id: id.clone(), holder: String::new(), role: None, valid_from: None, revoked: None };
    let key = key.unwrap_or(unknown);
    if let Some(holder) = holder.as_ref().filter(|it| **it != key.holder) {
        let reason = format!("is not a key of {holder}");
        return reject(RejectionCode::InvalidReference, Rule::I8, "key", reason);
    }
    if let Some(revoked) = &key.revoked {
        let reason = format!("was already revoked by {}", revoked.actor);
        return reject(RejectionCode::InvalidState, Rule::I8, "key", reason);
    }
    // A session has a key of its own, and does not say which key has started it.
    delete_of_owner(kv, &key.holder, |_| true);
    let holder = key.holder.clone();
    let outcome = save_revoked(kv, context, key, reason, 0);
    withdraw_approvals(kv, context, &holder);
    Ok(outcome)
}

pub(super) fn withdraw_approvals(kv: &mut impl Kv, context: &CommandContext<'_>, holder: &str) {
    cluster::save_last_revocation(kv, holder, revocation_time(kv, holder, context.now));
    sign_on_handlers::void_tokens(kv, context, holder);
    dispositions::cancel_all(kv, context, "key-revoked", |it| {
        it.approvals.iter().chain([&it.proposed]).any(|it| it.actor == holder)
    });
}

/// Returns whether an approval no longer counts, because a thief can have signed it.
pub(crate) fn is_withdrawn(kv: &impl KvRead, approval: &Attribution) -> bool {
    cluster::last_revocation(kv, &approval.actor) >= Some(approval.at)
}

/// Returns a time that is not before any approval of the holder, also if cluster time was set back.
fn revocation_time(kv: &impl KvRead, holder: &str, now: Timestamp) -> Timestamp {
    let Some(clock) = clock::load(kv).filter(|it| it.correction_index() > 0) else { return now };
    let after_last = cluster::last_revocation(kv, holder).map_or(now, |it| clock::plus_ms(it, 1));
    clock.log_time().max(after_last)
}

pub(crate) fn is_own(actor: &Actor, key: &Key) -> bool {
    key.holder == actor.name && key.role == Some(actor.role)
}

/// Revokes the keys of a person or station that has become inactive or has another role, and ends its sessions and
/// links, so that a later reactivation does not revive them.
pub(super) fn revoke_all(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    holder: &str,
    is_affected: impl Fn(Role) -> bool,
) {
    delete_of_owner(kv, holder, |it| is_affected(it.owner.role));
    let ids = record_index::all(kv, &SecondaryIndex::KeysOf(holder));
    let mut keys: Vec<_> = ids.iter().filter_map(|id| find_key(kv, id)).collect();
    keys.retain(|it| it.role.is_some_and(&is_affected));
    if !keys.is_empty() {
        withdraw_approvals(kv, context, holder);
    }
    // The entries of the dispositions count from 1, and that of an approval is the last.
    for (key, part) in keys.into_iter().zip((1..u32::MAX).rev()) {
        save_revoked(kv, context, key, "directory-changed", part);
    }
}

fn save_revoked(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    key: Key,
    reason: &str,
    part: u32,
) -> Outcome {
    let key = Key { revoked: Some(context.attribution(reason)), ..key };
    context.save_part(kv, context.event, parameters(&key), Record::Key(key), part)
}
