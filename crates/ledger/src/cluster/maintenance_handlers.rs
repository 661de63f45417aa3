//! Reports of processes and certificates, the version of their protocols (ADR 31), and the rotation of the
//! key-encryption key (ADR 29).

use custos_codec::kek::{fingerprint, is_successor};
use custos_core::{
    LedgerMemberState, NodeIdentity, NodeRole, ParameterKey, Parameters, Rejection, RejectionCode,
    Role, Rule, Timestamp,
    keys::{KEKS_MAX, Kek, KekPublicKey, KeyStatus, ProcessReport, ProcessStatus, REPORT_SECONDS},
    records::{Key, RotateKek},
};

use super::operation::{check_operator, enter_change};
use crate::{
    Envelope, Kv, KvRead, Outcome,
    access::{keys, sign_on_handlers},
    apply::{
        checks::{check_line, check_reason, reject},
        dispatch::{RecordsContext, handlers},
    },
    evidence::quotas,
    maintenance::{
        CERTIFICATE_TEXT_BYTES_MAX, MaintenanceCommand, MaintenanceStatus, UsedCertificate,
    },
    retention::policy,
    stored::{
        cluster::{self, ledger_member, maintenance},
        evidence::data_key::KekState,
        retention::clock,
    },
};

handlers! {
    RotateKek => rotate,
}

/// A process counts as stopped after it has missed this many reports.
const MISSED_REPORTS: u64 = 3;
const SIGNATURE_BYTES: usize = 64;
const PROBLEM_BYTES_MAX: usize = 1024;
/// Later times are not valid in protobuf.
const YEAR_10000_MS: i64 = 253_402_300_800_000;

pub(crate) fn execute(
    kv: &mut impl Kv,
    envelope: &Envelope,
    clock: &clock::Clock,
    command: &MaintenanceCommand,
) -> Result<Outcome, Rejection> {
    let now = clock.time;
    if let MaintenanceCommand::ChargeUpload(it) = command {
        quotas::charge_upload(kv, &envelope.actor, now, it.evidence_id)?;
        return Ok(Outcome::Maintained);
    }
    if let MaintenanceCommand::ReportStation(report) = command {
        crate::filing::stations::report(kv, &envelope.actor, now, report)?;
        return Ok(Outcome::Maintained);
    }
    check_operator(&envelope.actor)?;
    match command {
        MaintenanceCommand::ReportProcess(report) => report_process(kv, envelope, now, report)?,
        MaintenanceCommand::PublishProvider(it) => {
            sign_on_handlers::publish(kv, envelope, now, it)?
        }
        MaintenanceCommand::RecordCertificate(it) => record_certificate(kv, envelope, now, it)?,
        MaintenanceCommand::ReportEndorsers(it) => super::alarms::report(kv, envelope, now, it)?,
        MaintenanceCommand::JoinStation(it) => {
            crate::filing::joining::join(kv, envelope, clock, it)?
        }
        _ => rewrap(kv, envelope, now),
    }
    Ok(Outcome::Maintained)
}

fn is_valid_time(time: &Timestamp) -> bool {
    (0..YEAR_10000_MS).contains(&time.as_millis())
}

fn record_certificate(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    certificate: &UsedCertificate,
) -> Result<(), Rejection> {
    let UsedCertificate { fingerprint, key, holder, issuer, valid_from, valid_until } = certificate;
    check_line("holder", holder, CERTIFICATE_TEXT_BYTES_MAX)?;
    check_line("issuer", issuer, CERTIFICATE_TEXT_BYTES_MAX)?;
    if envelope.actor.role != Role::System
        || !is_valid_time(valid_from)
        || !is_valid_time(valid_until)
    {
        return reject(RejectionCode::InvalidValue, Rule::R26, "report", "is not one of a server");
    }
    if maintenance::add_certificate(kv, certificate) {
        let parameters = Parameters::default()
            .with(ParameterKey::Holder, holder)
            .with(ParameterKey::Certificate, format!("sha256:{fingerprint}"))
            .with(ParameterKey::KeyId, Key::id_of(key.0))
            .with(ParameterKey::Issuer, issuer)
            .with(ParameterKey::Since, valid_from)
            .with(ParameterKey::Until, valid_until);
        enter_change(kv, envelope, now, "record_certificate", parameters);
    }
    Ok(())
}

fn is_running(process: &ProcessStatus, now: Timestamp) -> bool {
    now < process.reported_at.plus_seconds(MISSED_REPORTS * REPORT_SECONDS)
}

fn running(kv: &impl KvRead, now: Timestamp) -> Vec<ProcessStatus> {
    maintenance::processes(kv).into_iter().filter(|it| is_running(it, now)).collect()
}

fn report_process(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    report: &ProcessReport,
) -> Result<(), Rejection> {
    let is_bounded = |key: &KekPublicKey| key.endorsement.len() <= SIGNATURE_BYTES;
    let times = [report.time, report.certificate_expires_at, report.authority_expires_at];
    let is_valid = report.kek.iter().all(is_bounded)
        && report.key_file_problem.iter().all(|it| it.len() <= PROBLEM_BYTES_MAX)
        && (report.kek.is_some() || report.key_file_problem.is_none())
        && times.iter().all(is_valid_time);
    if envelope.actor.role != Role::System || !is_valid {
        return reject(RejectionCode::InvalidValue, Rule::R26, "report", "is not one of a server");
    }
    for stopped in maintenance::processes(kv).iter().filter(|it| !is_running(it, now)) {
        maintenance::delete_process(kv, stopped);
    }
    let (name, report) = (envelope.actor.name.clone(), report.clone());
    let state = KekState::load(kv);
    if let Some(key) = report.kek.clone().filter(|it| Some(it.id) == cluster::key_id(kv))
        && state.keks.is_empty()
    {
        state.push(kv, Kek { key, since: now });
    }
    maintenance::save_process(kv, &ProcessStatus { name, reported_at: now, report });
    raise_protocol(kv, envelope, now);
    Ok(())
}

/// Deletes the report of a revoked node, so that it delays neither a rotation nor an upgrade.
pub(super) fn forget_process(kv: &mut impl Kv, node: &NodeIdentity) {
    for process in maintenance::processes(kv) {
        let (is_member, is_gateway) =
            (process.report.is_ledger_member, process.report.kek.is_some());
        let has_role = match node.role {
            NodeRole::Ledger => is_member,
            NodeRole::Gateway => is_gateway,
            NodeRole::Storage => !is_member && !is_gateway,
        };
        if has_role && process.name == node.name {
            maintenance::delete_process(kv, &process);
        }
    }
}

/// Changes to the newest version of the protocols that all processes support. A ledger member counts
/// even if it has stopped, because it must still apply all commands.
fn raise_protocol(kv: &mut impl Kv, envelope: &Envelope, now: Timestamp) {
    let processes = running(kv, now);
    let common = processes.iter().map(|it| it.report.protocol).min().unwrap_or_default();
    if common <= cluster::protocol(kv) {
        return;
    }
    let reported: Vec<_> = processes.iter().filter(|it| it.report.is_ledger_member).collect();
    let mut members = ledger_member::all(kv);
    members.retain(|it| it.state == LedgerMemberState::Admitted);
    // The only member of a ledger need not have a name.
    let is_complete = match &members[..] {
        [] | [_] => !reported.is_empty(),
        _ => members.iter().all(|member| reported.iter().any(|it| it.name == member.name)),
    };
    if is_complete {
        cluster::save_protocol(kv, common);
        crate::access::administrators::index_all(kv);
        let parameters = Parameters::default().with(ParameterKey::Revision, common);
        enter_change(kv, envelope, now, "raise_protocol", parameters);
    }
}

/// Returns the key with this fingerprint, if a rotation to it can start.
pub(crate) fn next_kek(
    kv: &impl KvRead,
    now: Timestamp,
    wanted: &str,
) -> Result<KekPublicKey, Rejection> {
    let invalid = |reason| reject(RejectionCode::InvalidState, Rule::I8, "key", reason);
    let state = KekState::load(kv);
    if let Some(used) = state.keks.iter().find(|it| fingerprint(&it.key) == wanted) {
        return invalid(format!("became the key of the cluster at {}", used.since));
    }
    if let Some(percent) = state.percent() {
        return invalid(format!("must wait for the previous rotation, which is at {percent} %"));
    }
    if state.keks.len() >= KEKS_MAX {
        return invalid(format!("the cluster has had {KEKS_MAX} keys, which is the maximum"));
    }
    let is_next = |key: &KekPublicKey| {
        fingerprint(key) == wanted
            && state.keks.iter().all(|it| it.key.id != key.id)
            && state.keks.last().is_some_and(|current| is_successor(&current.key, key))
    };
    let gateways = running(kv, now).into_iter().filter_map(|it| Some((it.name, it.report.kek?)));
    let (mut ready, lacking): (Vec<_>, Vec<_>) = gateways.partition(|(_, key)| is_next(key));
    let lacking: Vec<_> = lacking.into_iter().map(|(name, _)| name).take(16).collect();
    match ready.pop() {
        Some((_, key)) if lacking.is_empty() => Ok(key),
        Some(_) => invalid(format!(
            "is not in the key file of {}; a gateway that has stopped counts for 15 minutes",
            lacking.join(", ")
        )),
        None => invalid(
            "is not the next key in the key file of any gateway; keys are used in the order of the \
             file, and `custos kek status` shows the next one"
                .to_owned(),
        ),
    }
}

fn rotate(
    kv: &mut impl Kv,
    context: &RecordsContext<'_>,
    RotateKek { key: wanted, reason }: &RotateKek,
) -> Result<Outcome, Rejection> {
    context.check_permission(kv, None)?;
    check_reason(reason)?;
    let key = next_kek(kv, context.now, wanted)?;
    let parameters = Parameters::default()
        .with(ParameterKey::Command, "rotate_kek")
        .with(ParameterKey::Name, key.name())
        .with(ParameterKey::KeyId, wanted)
        .with(ParameterKey::Reason, reason);
    KekState::load(kv).push(kv, Kek { key, since: context.now });
    let log_index = context.enter(kv, context.event, None, None, parameters, 0);
    Ok(Outcome::RecordsChanged { log_index, record: None })
}

fn rewrap(kv: &mut impl Kv, envelope: &Envelope, now: Timestamp) {
    let mut state = KekState::load(kv);
    if state.rewrap(kv) {
        let parameters = Parameters::default()
            .with_all(ParameterKey::Name, state.keks.last().map(|it| it.key.name()))
            .with(ParameterKey::Count, state.rewrapped_keys);
        enter_change(kv, envelope, now, "complete_kek_rotation", parameters);
    }
}

pub(crate) fn status(kv: &impl KvRead) -> MaintenanceStatus {
    let Some(clock) = clock::load(kv) else { return MaintenanceStatus::default() };
    let (state, policy) = (KekState::load(kv), policy::current(kv));
    let keys = KeyStatus {
        rotation_percent: state.percent(),
        rewrapped_keys: state.rewrapped_keys,
        keks: state.keks,
        processes: running(kv, clock.time),
        backup_days: policy.backup_days,
    };
    let pending_recoveries = keys::pending_recoveries(kv, clock.compliance_time());
    MaintenanceStatus { keys, quotas: quotas::used(kv, &policy, clock.time), pending_recoveries }
}
