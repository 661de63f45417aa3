//! The setting `console_approvals`, with which sessions sign everything. It holds only while one
//! machine has all keys anyway, and it never ends in a way that locks the directory (ADR 53).

use std::collections::BTreeSet;

use custos_core::{
    Actor, CustodyEvent, LedgerMember, LedgerMemberState, ParameterKey, Parameters, Rejection,
    RejectionCode, Role, Rule,
    records::{ClusterMode, PolicySettings, Record, Setting},
};

use super::keys;
use crate::{
    Command, Envelope, Kv, KvRead,
    apply::{checks::reject, context::CommandContext},
    maintenance::MaintenanceCommand,
    stored::{
        cluster::{self, cluster_map, ledger_member, maintenance},
        retention::{clock::Clock, settings},
    },
};

const SETTING: Setting = Setting::ConsoleApprovals;

pub(crate) fn sessions_sign(kv: &impl KvRead) -> bool {
    settings::load(kv).is_on(SETTING)
}

/// Returns whether people without a registered key can have approved something.
pub(super) fn sessions_may_have_signed(kv: &impl KvRead) -> bool {
    settings::load(kv).iter().any(|(name, _)| name == SETTING.name())
}

/// Checks the settings that a change of the policy results in.
pub(crate) fn check_settings(kv: &impl KvRead, after: &PolicySettings) -> Result<(), Rejection> {
    match (sessions_sign(kv), after.is_on(SETTING)) {
        (true, false) => check_approvers(kv),
        (false, true) if names_by_role(kv).iter().any(|names| names.len() > 1) => {
            let reason = "is only for a single server; on a cluster, use the approval page";
            reject(RejectionCode::PolicyNotAllowed, Rule::I8, SETTING.name(), reason)
        }
        _ => Ok(()),
    }
}

/// Returns whether the command ends the setting, because it adds a second server.
pub(crate) fn check_growth(kv: &impl KvRead, envelope: &Envelope) -> Result<bool, Rejection> {
    let Envelope { actor, command, .. } = envelope;
    let is_node = || actor.role == Role::System && actor.name != Actor::system().name;
    let name = match command {
        Command::AdmitLedgerMember { token, name, .. }
            if members(kv).all(|it| it.token != *token) =>
        {
            name
        }
        Command::RegisterNode { node_id, name, .. }
            if cluster_map::node(kv, *node_id).is_none() =>
        {
            name
        }
        Command::AdoptKey { .. } if is_node() => &actor.name,
        Command::Maintenance(it)
            if is_node() && matches!(**it, MaintenanceCommand::ReportProcess(_)) =>
        {
            &actor.name
        }
        _ => return Ok(false),
    };
    if !sessions_sign(kv) || names_by_role(kv).iter().any(|names| names.contains(name)) {
        return Ok(false);
    }
    check_approvers(kv).map(|()| true)
}

/// Turns the setting off, as a revision of the policy.
pub(crate) fn end(kv: &mut impl Kv, envelope: &Envelope, clock: &Clock) {
    settings::save(kv, &settings::load(kv).with(SETTING, false));
    let envelope = Envelope { actor: Actor::system(), signature: None, ..envelope.clone() };
    let context = CommandContext::new(kv, &envelope, clock).expect("the system is always known");
    let parameters = Parameters::default()
        .with(ParameterKey::Rule, format!("{SETTING}=false"))
        .with(ParameterKey::Reason, "server-added");
    let policy = Record::Policy((*context.policy).clone());
    context.save_part(kv, CustodyEvent::PolicySet, parameters, policy, u32::MAX);
}

fn check_approvers(kv: &impl KvRead) -> Result<(), Rejection> {
    let count = keys::administrators(kv, |key| keys::can_sign(kv, key)).len();
    if count >= 2 || cluster::mode(kv) != ClusterMode::Production {
        return Ok(());
    }
    let reason = format!(
        "would end, and then nobody could change the directory: only {count} of the 2 necessary \
         administrators have an approval key; register them in the console, at /approvals/keys"
    );
    reject(RejectionCode::InvalidState, Rule::I8, SETTING.name(), reason)
}

fn members(kv: &impl KvRead) -> impl Iterator<Item = LedgerMember> {
    ledger_member::all(kv).into_iter().filter(|it| it.state == LedgerMemberState::Admitted)
}

/// Returns the names of the ledger members, of the storage nodes, and of all running processes.
fn names_by_role(kv: &impl KvRead) -> [BTreeSet<String>; 3] {
    [
        members(kv).map(|it| it.name).collect(),
        cluster_map::nodes(kv).into_iter().map(|it| it.name).collect(),
        maintenance::processes(kv).into_iter().map(|it| it.name).collect(),
    ]
}
