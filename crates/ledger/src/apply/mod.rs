//! The way of every command: retries, common checks, the call of its handler, and the entry of a
//! rejection. A handler first checks everything, then writes. A rejected command changes nothing but
//! the memory of requests, and the custody log if it was about evidence or records.
//!
//! Start at [`apply()`]. `dispatch.rs` calls the commands on records, and this file the others.
//! `cluster/operation.rs` checks the permission for commands on the cluster, and
//! `access/principal.rs` that for all others.

pub(crate) mod checks;
pub(crate) mod context;
pub(crate) mod dispatch;
pub(crate) mod repeat;
pub(crate) mod restore;

use custos_core::{
    Actor, CustodyEvent, EvidenceId, NodeRecord, ParameterKey, Parameters, Rejection,
    RejectionCode, Rule, Timestamp, UploadSession, records::RecordName,
};
use sha2::{Digest, Sha256};

use self::{checks::reject, context::CommandContext, repeat::Repeat};
use crate::{
    Command, Envelope, Kv, Outcome, Stamp,
    access::{approvals, single_server, token_handlers, withholding},
    cluster::{
        damage, disks, founding, ledger_members, maintenance_handlers, operation, placement_groups,
        register_node, repair_handlers, revoke_node,
    },
    custody::{self, NewEntry, publish},
    derived,
    evidence::{
        read_back, recover, seal,
        uploads::{self, RequestedUpload},
        views,
    },
    retention::clock,
    stored::{
        apply::rejections,
        cluster::origin,
        derived::original_of,
        retention::{clock as stored_clock, clock::Clock},
    },
    supervision::findings,
};

/// Applies one command to the state. Replicas that apply the same envelopes with the same stamps
/// store the same bytes.
///
/// `stamped` is the time of the leader, which cluster time follows (rule R3).
/// If `stamped` is ahead by more than [`CLOCK_JUMP_MS_MAX`](crate::CLOCK_JUMP_MS_MAX), two persons
/// must confirm the step, and the custody log gets an entry about it before the entry of the
/// command. Unconfirmed steps move cluster time by at most
/// [`CLOCK_UNCONFIRMED_MS_MAX`](crate::CLOCK_UNCONFIRMED_MS_MAX). Cluster time goes back only
/// when two persons confirm that, and the time of the custody log never does.
///
/// A retry with the same actor and request ID returns the first result and has no second effect
/// (invariant I6). Requests are remembered for [`REQUEST_MEMORY_MS`](crate::REQUEST_MEMORY_MS), or
/// until [`REQUEST_MEMORY_ITEMS_MAX`](crate::REQUEST_MEMORY_ITEMS_MAX) others have followed.
/// Reopening an upload returns its current state. A retried view is rejected if the actor no longer
/// has access. A returned hold or disposition lacks what the actor is not cleared for.
///
/// # Errors
/// A rejection that names rule and field. The rejected command changes nothing, but the rejection
/// is remembered, and rejected attempts on evidence and records are entered in the custody log.
///
/// # Panics
/// If a stored value does not decode.
pub fn apply<K: Kv>(
    kv: &mut K,
    envelope: &Envelope,
    stamped: impl Into<Stamp>,
) -> Result<Outcome, Rejection> {
    let mut outcome = apply_once(kv, envelope, stamped.into())?;
    withholding::withhold_in_outcome(kv, envelope, &mut outcome);
    Ok(outcome)
}

/// Executes and remembers a command, or returns its remembered result.
fn apply_once<K: Kv>(
    kv: &mut K,
    envelope: &Envelope,
    stamped: Stamp,
) -> Result<Outcome, Rejection> {
    let Some(mut clock) = stored_clock::load(kv) else {
        // Only the command that initializes the cluster is stored.
        let mut clock = Clock::starting_at(stamped.time);
        let outcome = execute(kv, envelope, &mut clock)?;
        stored_clock::save(kv, &clock);
        return Ok(outcome);
    };
    let repeat = repeat::find(kv, envelope, &clock, stamped);
    if let Repeat::Done(result) = repeat {
        return result;
    }

    clock::follow(kv, envelope, &mut clock, stamped);
    let is_new = matches!(repeat, Repeat::New);
    let result = match repeat {
        Repeat::Rejected(rejection) => Err(rejection),
        _ => execute(kv, envelope, &mut clock),
    };
    if let Err(rejection) = &result
        && let Some(attempt) = attempted(&envelope.command)
            .or_else(|| uploads::attempted_takeover(kv, &envelope.command, rejection))
    {
        enter_rejection(kv, envelope, clock.time, attempt, rejection);
    }
    if is_new {
        repeat::remember(kv, &mut clock, envelope, &result);
    }
    stored_clock::save(kv, &clock);
    result
}

/// Makes the checks that all commands share, and calls the handler.
fn execute<K: Kv>(
    kv: &mut K,
    envelope: &Envelope,
    clock: &mut Clock,
) -> Result<Outcome, Rejection> {
    checks::check_actor(&envelope.actor)?;
    if !matches!(envelope.command, Command::InitCluster { .. }) && origin(kv).is_none() {
        let reason = "is not initialized; initialize it first";
        return reject(RejectionCode::InvalidState, Rule::R10, "cluster", reason);
    }
    approvals::check(kv, envelope, clock)?;
    restore::check_confirmed(kv, clock, &envelope.command)?;
    let ends_console_approvals = single_server::check_growth(kv, envelope)?;
    let outcome = handle(kv, envelope, clock)?;
    if ends_console_approvals {
        single_server::end(kv, envelope, clock);
    }
    Ok(outcome)
}

fn handle<K: Kv>(kv: &mut K, envelope: &Envelope, clock: &mut Clock) -> Result<Outcome, Rejection> {
    let now = clock.time;
    match &envelope.command {
        Command::InitCluster { origin, policy, production, protocol } => {
            founding::init_cluster(kv, envelope, now, origin, policy, *production, *protocol)
        }
        Command::OpenUpload {
            upload_key,
            evidence_id,
            descriptor,
            profile,
            chunk_size,
            placement_group,
            wrapped_key,
            gateway,
            recognition,
        } => {
            let session = UploadSession {
                evidence_id: *evidence_id,
                actor: envelope.actor.clone(),
                descriptor: descriptor.clone(),
                opened_at: now,
                profile: *profile,
                chunk_size: *chunk_size,
                placement_group: *placement_group,
                // The policy determines it when the upload is opened.
                retain_until: now,
            };
            let (upload_key, recognition) = (*upload_key, recognition.unwrap_or_default());
            let requested =
                RequestedUpload { upload_key, recognition, wrapped_key, gateway, session };
            match uploads::find(kv, &requested)? {
                Some(found) => {
                    if let Outcome::UploadOpen { session, .. } = &found {
                        read_back::add_writer(kv, envelope, now, session.evidence_id, gateway);
                    }
                    Ok(found)
                }
                None => uploads::open(kv, &CommandContext::new(kv, envelope, clock)?, requested),
            }
        }
        Command::Seal { evidence_id, .. } if original_of(kv, *evidence_id) != *evidence_id => {
            Err(derived::files::not_evidence(kv, *evidence_id))
        }
        Command::Seal { evidence_id, parts, written } => {
            seal::seal(kv, envelope, clock, *evidence_id, parts, written)
        }
        Command::ConfirmReadBack(it) => read_back::confirm(kv, envelope, now, it),
        Command::AbortUpload { evidence_id, reason } => {
            uploads::abort(kv, envelope, clock, *evidence_id, reason)
        }
        Command::RecordView(request) => {
            views::record(kv, &CommandContext::new(kv, envelope, clock)?, request)
        }
        Command::RecordWatch { feed, from } => {
            views::record_watch(kv, &CommandContext::new(kv, envelope, clock)?, *feed, *from)
        }
        Command::Records { command, .. } => {
            let context = CommandContext::new(kv, envelope, clock)?;
            dispatch::execute(kv, &context, clock, command)
        }
        Command::Derived(command) => {
            derived::execute(kv, &CommandContext::new(kv, envelope, clock)?, command)
        }
        Command::Repair(command) => repair_handlers::execute(kv, envelope, now, command),
        Command::Token(command) => {
            token_handlers::execute(kv, &CommandContext::new(kv, envelope, clock)?, clock, command)
        }
        Command::Maintenance(command) => {
            maintenance_handlers::execute(kv, envelope, clock, command)
        }
        Command::AdvanceClock => {
            operation::check_operator(&envelope.actor)?;
            if let Ok(context) = CommandContext::new(kv, envelope, clock) {
                findings::escalate(kv, &context);
            }
            custody::destroyed::backfill(kv);
            Ok(Outcome::ClockAdvanced)
        }
        Command::RegisterNode { node_id, name, endpoint, labels, run, signing_key } => {
            let node = NodeRecord {
                node_id: *node_id,
                name: name.clone(),
                endpoint: endpoint.clone(),
                labels: labels.clone(),
                run: *run,
                signing_key: *signing_key,
                registered_at: now,
            };
            register_node::register_node(kv, envelope, now, node)
        }
        Command::RegisterDisks { node_id, disks } => {
            disks::register(kv, envelope, now, *node_id, disks)
        }
        Command::RemoveDisk { disk_id, reason } => {
            disks::remove(kv, envelope, now, *disk_id, reason)
        }
        Command::ReleaseDisk { disk_id, reason } => {
            disks::release(kv, envelope, now, *disk_id, reason)
        }
        Command::RevokeNode { identity, reason } => {
            revoke_node::revoke_node(kv, envelope, clock, identity, reason)
        }
        Command::CreatePlacementGroups { placement_groups, planned_at } => {
            placement_groups::create(kv, envelope, now, placement_groups, *planned_at)
        }
        Command::ReportDamage { disk_id, damage } => {
            damage::report(kv, envelope, now, *disk_id, damage)
        }
        Command::ReportRepair { disk_id, key } => {
            damage::report_repair(kv, envelope, now, *disk_id, key)
        }
        Command::RecordRejection { caller, call, evidence_id } => {
            operation::record_rejection(kv, envelope, now, caller, call, *evidence_id)
        }
        Command::AdoptKey { key_id } => founding::adopt_key(kv, envelope, now, *key_id),
        Command::AdmitLedgerMember { token, name, endpoint } => {
            ledger_members::admit(kv, envelope, now, *token, name, endpoint)
        }
        Command::RetireLedgerMember { id, reason } => {
            ledger_members::retire(kv, envelope, clock, *id, reason)
        }
        Command::Publish(publication) => publish::publish(kv, envelope, publication),
        Command::RecoverEvidence(item) => recover::recover(kv, envelope, clock, item),
        Command::RecordBackup => founding::record_backup(kv, envelope, now),
        Command::RestoreLedger { token, source } => {
            ledger_members::restore(kv, envelope, clock, *token, source)
        }
    }
}

pub(crate) fn no_such_evidence(evidence_id: EvidenceId) -> Rejection {
    let reason = format!("there is no evidence {evidence_id}");
    Rejection::new(RejectionCode::NotFound, Rule::R6, "evidence", reason)
}

/// Checks that an actor opened an upload. The fingerprint does not count, so that a station can
/// renew its certificate during an upload.
pub(crate) fn check_opener(opener: &Actor, actor: &Actor) -> Result<(), Rejection> {
    if opener.name == actor.name && opener.role == actor.role {
        return Ok(());
    }
    let reason = format!("{} did not open the upload", custody::actor_name(actor));
    reject(RejectionCode::NotOwner, Rule::R26, "actor", reason)
}

impl Command {
    /// Returns the existing evidence item that the command acts on.
    #[must_use]
    pub fn evidence_id(&self) -> Option<EvidenceId> {
        attempted(self).and_then(|(_, evidence_id, _)| evidence_id)
    }
}

/// Name and subject of a rejected command.
pub(crate) type Attempt = (&'static str, Option<EvidenceId>, Option<RecordName>);

/// Returns the attempt to enter in the custody log if the command is rejected.
fn attempted(command: &Command) -> Option<Attempt> {
    match command {
        Command::InitCluster { .. }
        | Command::OpenUpload { .. }
        | Command::RegisterNode { .. }
        | Command::RegisterDisks { .. }
        | Command::RemoveDisk { .. }
        | Command::ReleaseDisk { .. }
        | Command::RevokeNode { .. }
        | Command::CreatePlacementGroups { .. }
        | Command::ReportDamage { .. }
        | Command::ReportRepair { .. }
        | Command::RecordRejection { .. }
        | Command::AdoptKey { .. }
        | Command::AdmitLedgerMember { .. }
        | Command::RetireLedgerMember { .. }
        | Command::Repair(_)
        | Command::RecordBackup
        | Command::AdvanceClock
        | Command::Maintenance(_)
        | Command::Publish(_)
        | Command::RestoreLedger { .. } => None,
        Command::Seal { evidence_id, .. } => Some(("seal", Some(*evidence_id), None)),
        Command::ConfirmReadBack(it) => Some(("confirm_read_back", Some(it.evidence_id), None)),
        Command::AbortUpload { evidence_id, .. } => {
            Some(("abort_upload", Some(*evidence_id), None))
        }
        Command::RecoverEvidence(it) => {
            Some(("recover_evidence", Some(it.session.evidence_id), None))
        }
        Command::RecordView(view) => Some(("record_view", Some(view.evidence_id), None)),
        Command::Derived(command) => derived::attempted(command),
        Command::RecordWatch { .. } => Some(("record_watch", None, None)),
        Command::Token(command) => {
            token_handlers::attempted(command).map(|(name, id)| (name, id, None))
        }
        Command::Records { command, .. } => Some(dispatch::attempted(command)),
    }
}

fn enter_rejection(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    (command, evidence_id, record): Attempt,
    rejection: &Rejection,
) {
    let (actor, id) = (custody::actor_name(&envelope.actor), evidence_id.map(|it| it.to_string()));
    let path = record.as_ref().map(|it| format!("{}/{}", it.kind, it.id));
    let attempt = [
        actor,
        command.to_owned(),
        format!("{} {}", rejection.code, rejection.rule),
        id.unwrap_or_default(),
        path.unwrap_or_default(),
    ];
    let attempt = Sha256::new_with_prefix(envelope.actor.fingerprint)
        .chain_update(attempt.join("\n"))
        .finalize();
    let Some(count) = rejections::count(kv, attempt.first_chunk().expect("32 bytes"), now) else {
        return;
    };
    // Field and reason are text of the software, which can differ between its versions.
    let parameters = Parameters::default()
        .with(ParameterKey::Command, command)
        .with(ParameterKey::Code, rejection.code)
        .with(ParameterKey::Rule, rejection.rule)
        .with_all(ParameterKey::Count, Some(count).filter(|it| *it > 1));
    let entry = NewEntry::new(envelope, now, CustodyEvent::Rejected, parameters);
    custody::enter(kv, &NewEntry { evidence_id, record, ..entry });
}
