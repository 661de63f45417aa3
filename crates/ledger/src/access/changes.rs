//! After the setup, a change of the directory or the policy takes effect only when a second
//! administrator approves it (invariant I8, ADR 28).

use custos_core::{
    CustodyEvent, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{
        ApproveChange, Change, ChangeState, Record, RecordKind, RecordName, RecordsCommand,
        RejectChange,
    },
};
use custos_wire::{ProtoField, statement};
use prost::Message;

use super::{keys, rehearsal, setup};
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{check_reason, reject},
        context::{CommandContext, find_change, find_key, known},
        dispatch::{self, RecordsContext, handlers},
    },
    cluster::maintenance_handlers,
    maintenance::PROTOCOL_2,
    proto,
    stored::{access::proposals, cluster, records::revisions, retention::clock::Clock},
};

handlers! {
    ApproveChange => approve(clock),
    RejectChange => reject_change(clock),
}

/// Numbers the entry of an approval, after those of the approved command.
const APPROVAL_PART: u32 = u32::MAX;

/// With protocol 1, most of its content is checked only at the approval.
pub(crate) fn propose(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &Clock,
    command: &RecordsCommand,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    let (name, _, record) = dispatch::attempted(command);
    match (command, &record) {
        (RecordsCommand::RotateKek(it), _) => {
            check_reason(&it.reason)?;
            maintenance_handlers::next_kek(kv, context.now, &it.key)?;
        }
        (_, Some(record)) => context.check_revision(kv, record)?,
        _ => return reject(RejectionCode::InvalidValue, Rule::R26, "id", "is empty or invalid"),
    }
    if let RecordsCommand::AddKey(it) = command {
        keys::check_new(kv, &it.key)?;
    }
    // The approval must not undo what has changed since.
    let expected_revision =
        record.as_ref().map(|it| revisions::load(kv, it.kind, &it.id).map_or(0, |it| it.version));
    let stored = proto::RecordsCommand { command: Some(command.to_proto()), expected_revision };
    let request = statement::of_command(command, context.expected_revision).expect("it is signed");
    let mut change = Change {
        id: String::new(),
        request: request.to_string(),
        command: stored.encode_to_vec(),
        proposed: context.attribution(name),
        key: context.principal.actor.key_id(),
        state: ChangeState::Pending,
        decided: None,
    };
    let rehearsed = record.filter(|_| cluster::protocol(kv) >= PROTOCOL_2);
    if rehearsed.is_some() {
        rehearsal::check(kv, context.envelope, clock, &change)?;
    }
    change.id = revisions::next_id(kv, RecordKind::Change);
    if let Some(record) = rehearsed {
        proposals::add(kv, &record.id, &change.id);
    }
    let parameters = Parameters::default().with(ParameterKey::Command, name);
    Ok(context.save_part(kv, CustodyEvent::ChangeProposed, parameters, Record::Change(change), 0))
}

/// Returns the command of a change, and the revision that its record had at the proposal.
pub(super) fn command_of(change: &Change) -> (RecordsCommand, Option<u32>) {
    let stored = proto::RecordsCommand::decode(&change.command[..]).expect("a stored command");
    let command = stored.command.and_then(|it| RecordsCommand::from_proto(it).ok());
    (command.expect("a stored command"), stored.expected_revision)
}

pub(super) fn record_of(change: &Change) -> Option<RecordName> {
    dispatch::attempted(&command_of(change).0).2
}

fn end_proposal(kv: &mut impl Kv, change: &Change) {
    if let Some(record) = record_of(change) {
        proposals::delete(kv, &record.id, &change.id);
    }
}

fn pending(kv: &impl KvRead, context: &RecordsContext<'_>, id: &str) -> Result<Change, Rejection> {
    context.check_permission(kv, None)?;
    let change = known(find_change(kv, id), Rule::I8, "change", RecordKind::Change, id)?;
    if change.state == ChangeState::Pending {
        return Ok(change);
    }
    reject(RejectionCode::InvalidState, Rule::I8, "change", format!("{id} is {}", change.state))
}

fn approve(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &mut Clock,
    ApproveChange { change: id, request }: &ApproveChange,
) -> Result<Outcome, Rejection> {
    let change = pending(kv, context, id)?;
    let proposer = &change.proposed.actor;
    if proposer == context.principal.name() {
        let reason = format!("{proposer} proposed it; another administrator must approve it");
        return reject(RejectionCode::SelfApproval, Rule::I8, "actor", reason);
    }
    if *request != change.request {
        return reject(
            RejectionCode::InvalidValue,
            Rule::I8,
            "request",
            format!("is not that of {id}"),
        );
    }
    // The key of a session is not registered.
    let is_withdrawn = || keys::is_withdrawn(kv, &change.proposed);
    if find_key(kv, &change.key).map_or_else(is_withdrawn, |it| it.revoked.is_some()) {
        let reason = format!("{proposer} proposed it with a key that is revoked now");
        return reject(RejectionCode::InvalidState, Rule::I8, "change", reason);
    }
    let (command, expected_revision) = command_of(&change);
    let mut approved = CommandContext::new(kv, context.envelope, clock)?;
    (approved.expected_revision, approved.is_approved) = (expected_revision, true);
    dispatch::dispatch(kv, &approved, clock, &command)?;
    end_proposal(kv, &change);

    let parameters = Parameters::default()
        .with(ParameterKey::Command, &change.proposed.reason)
        .with(ParameterKey::RequestedBy, proposer);
    let (state, decided) = (ChangeState::Approved, Some(context.attribution("approved")));
    let record = Record::Change(Change { state, decided, ..change });
    Ok(context.save_part(kv, context.event, parameters, record, APPROVAL_PART))
}

fn reject_change(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    clock: &mut Clock,
    RejectChange { change, reason }: &RejectChange,
) -> Result<Outcome, Rejection> {
    let change = pending(kv, context, change)?;
    check_reason(reason)?;
    end_proposal(kv, &change);
    let (state, decided) = (ChangeState::Rejected, Some(context.attribution(reason)));
    let parameters = Parameters::default().with(ParameterKey::Reason, reason);
    let record = Record::Change(Change { state, decided, ..change.clone() });
    let outcome = context.save(kv, parameters, record)?;
    setup::follow_rejection(kv, context.envelope, clock, &change)?;
    Ok(outcome)
}
