//! The end of the setup, and the confirmation of the people whom one administrator has admitted
//! until then (invariant I8, ADR 52).
//!
//! That administrator can have opened their links. So each of these accounts becomes a pending
//! change, like a later enrolment, and its person can do nothing until that is approved.

use custos_core::{
    Actor, CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule,
    records::{Attribution, Change, ChangeState, ClusterMode, Record, RecordKind, RevokeKey},
};

use super::{
    account_handlers::{acting, key_of},
    changes, invitations, keys,
};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    apply::{
        checks::reject,
        context::{CommandContext, find_change, find_person},
        dispatch::{RecordsContext, dispatch},
    },
    maintenance::PROTOCOL_3,
    stored::{
        access::{accounts, people},
        cluster,
        records::{
            record_index::{self, SecondaryIndex},
            revisions,
        },
        retention::clock::Clock,
    },
};

/// Ends the setup once two administrators can sign changes.
pub(super) fn end_if_ready(kv: &mut impl Kv, envelope: &Envelope, clock: &Clock) {
    if cluster::mode(kv) != ClusterMode::Setup {
        return;
    }
    let founders = keys::administrators(kv, |key| keys::approves_changes(kv, key));
    if founders.len() < 2 {
        return;
    }
    cluster::end_setup(kv);
    if cluster::protocol(kv) >= PROTOCOL_3 {
        let envelope = Envelope { signature: None, ..acting(envelope, &Actor::system(), "setup") };
        let context =
            CommandContext::new(kv, &envelope, clock).expect("the system is always known");
        let names = accounts::page(kv, None, usize::MAX).into_iter().map(|it| it.0);
        for (name, part) in names.filter(|it| !founders.contains(it)).zip(0..) {
            propose(kv, &context, &founders, &name, part);
        }
    }
}

/// Asks for the confirmation of a person who has an account.
fn propose(
    kv: &mut impl Kv,
    context: &CommandContext<'_>,
    founders: &[String],
    name: &str,
    part: u32,
) -> Option<Outcome> {
    let (person, key) = (find_person(kv, name)?, key_of(kv, name)?);
    let admission = revisions::load(kv, RecordKind::Key, &key)?;
    // The first administrator also answers for other inviters, such as the certificate `setup`.
    let has_invited =
        |it: &&String| admission.changed_by == format!("{it} ({})", Role::Administrator);
    let actor = founders.iter().find(has_invited).or(founders.first())?.clone();
    let proposed = Attribution {
        actor,
        role: Role::Administrator,
        ..context.attribution("confirm_enrolment")
    };
    let revision = invitations::revision_of(kv, name);
    // The change depends on the key of the account, because no key has signed it.
    let (change, parameters) =
        invitations::confirmation(kv, (person, revision), &key, (proposed, key.clone()));
    people::save_unconfirmed(kv, name, &change.id);
    Some(context.save_part(
        kv,
        CustodyEvent::ChangeProposed,
        parameters,
        Record::Change(change),
        part,
    ))
}

/// Returns the change that would confirm a person.
pub(super) fn pending_change(kv: &impl KvRead, person: &str) -> Option<Change> {
    find_change(kv, &people::unconfirmed(kv, person)?).filter(|it| it.state == ChangeState::Pending)
}

pub(super) fn check_confirmed(kv: &impl KvRead, person: &str) -> Result<(), Rejection> {
    let Some(change) = people::unconfirmed(kv, person) else { return Ok(()) };
    let reason = format!(
        "{person} was admitted by one administrator; another one must approve change {change}, or the \
         enrolment after a new invitation"
    );
    reject(RejectionCode::ActorInactive, Rule::I8, "actor", reason)
}

/// The account stays as it is, and so do the approvals and links of its holder.
pub(super) fn confirm(kv: &mut impl Kv, context: &RecordsContext<'_>, person: &str) -> Outcome {
    people::clear_unconfirmed(kv, person);
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "confirm_enrolment")
        .with(ParameterKey::Person, person);
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    Outcome::RecordsChanged { log_index, record: None }
}

/// Two administrators have given a person a new account, so the old one needs no decision.
pub(super) fn supersede(kv: &mut impl Kv, context: &CommandContext<'_>, person: &str) {
    if let Some(change) = pending_change(kv, person) {
        invitations::end_change(kv, context, change);
    }
    people::clear_unconfirmed(kv, person);
}

/// If a rejected change would have confirmed a person, revokes all keys of that person.
pub(super) fn follow_rejection(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &mut Clock,
    change: &Change,
) -> Result<(), Rejection> {
    let person = changes::record_of(change).map(|it| it.id).unwrap_or_default();
    if people::unconfirmed(kv, &person).as_ref() != Some(&change.id) {
        return Ok(());
    }
    for key in record_index::all(kv, &SecondaryIndex::KeysOf(&person)) {
        let envelope = acting(envelope, &envelope.actor, &key);
        let context = invitations::approved(kv, &envelope, clock)?;
        let revocation = RevokeKey { key, holder: None, reason: "not-confirmed".to_owned() };
        dispatch(kv, &context, clock, &revocation.into())?;
    }
    Ok(())
}
