//! After the setup, a change of the directory or the policy takes effect only when a second
//! administrator approves it (invariant I8, ADR 28).

use custos_core::{
    CustodyAction, ParameterKey, Parameters, Rejection, RejectionCode, Rule,
    records::{AnyCommand, ApproveChange, Change, ChangeState, Record, RecordKind, RejectChange},
};
use custos_wire::{ProtoField, statement};
use prost::Message;

use super::keys;
use crate::{
    Kv, KvRead, Outcome,
    apply::{
        checks::{check_reason, reject},
        context::{CommandContext, find_change, find_key, known},
        dispatch::{self, RecordsContext, handlers},
    },
    cluster::maintenance_handlers,
    proto,
    stored::{clock::Clock, revisions},
};

handlers! {
    ApproveChange => approve(clock),
    RejectChange => reject_change,
}

/// Numbers the entry of an approval, after those of the approved command.
const APPROVAL_PART: u32 = u32::MAX;

/// Most of its content is checked at the approval, because it can depend on other pending changes.
pub(crate) fn propose(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    command: &AnyCommand,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    let (name, _, record) = dispatch::attempted(command);
    match (command, &record) {
        (AnyCommand::RotateKek(it), _) => {
            check_reason(&it.reason)?;
            maintenance_handlers::next_kek(kv, context.now, &it.key)?;
        }
        (_, Some(record)) => context.check_revision(kv, record)?,
        _ => return reject(RejectionCode::InvalidValue, Rule::R26, "id", "is empty or invalid"),
    }
    if let AnyCommand::AddKey(it) = command {
        keys::check_new(kv, &it.key)?;
    }
    // The approval must not undo what has changed since.
    let expected_revision =
        record.map(|it| revisions::load(kv, it.kind, &it.id).map_or(0, |it| it.version));
    let stored = proto::RecordsCommand { command: Some(command.to_proto()), expected_revision };
    let request = statement::of_command(command, context.expected_revision).expect("it is signed");
    let change = Change {
        id: revisions::next_id(kv, RecordKind::Change),
        request: request.to_string(),
        command: stored.encode_to_vec(),
        proposed: context.attribution(name),
        key: context.principal.actor.key_id(),
        state: ChangeState::Pending,
        decided: None,
    };
    let parameters = Parameters::default().with(ParameterKey::Command, name);
    Ok(context.save_part(kv, CustodyAction::ChangeProposed, parameters, Record::Change(change), 0))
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
    if find_key(kv, &change.key).is_none_or(|it| it.revoked.is_some()) {
        let reason = format!("{proposer} proposed it with a key that is revoked now");
        return reject(RejectionCode::InvalidState, Rule::I8, "change", reason);
    }
    let stored = proto::RecordsCommand::decode(&change.command[..]).expect("a stored command");
    let command = stored.command.and_then(|it| AnyCommand::from_proto(it).ok());
    let command = command.expect("a stored command");
    let mut approved = CommandContext::new(kv, context.envelope, clock)?;
    (approved.expected_revision, approved.is_approved) = (stored.expected_revision, true);
    dispatch::dispatch(kv, &approved, clock, &command)?;

    let parameters = Parameters::default()
        .with(ParameterKey::Command, &change.proposed.reason)
        .with(ParameterKey::RequestedBy, proposer);
    let (state, decided) = (ChangeState::Approved, Some(context.attribution("approved")));
    let record = Record::Change(Change { state, decided, ..change });
    Ok(context.save_part(kv, context.action, parameters, record, APPROVAL_PART))
}

fn reject_change(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RejectChange { change, reason }: &RejectChange,
) -> Result<Outcome, Rejection> {
    let change = pending(kv, context, change)?;
    check_reason(reason)?;
    let (state, decided) = (ChangeState::Rejected, Some(context.attribution(reason)));
    let parameters = Parameters::default().with(ParameterKey::Reason, reason);
    let record = Record::Change(Change { state, decided, ..change });
    context.save(kv, parameters, record)
}
