//! The alarms of the cluster, and the leader's reports about witnesses and the time-stamp authority
//! (rule R23). The ledger keeps them, so that they outlast a restart and a change of the leader.

use custos_core::{
    ParameterKey, Parameters, Rejection, RejectionCode, Role, Rule, Timestamp,
    health::{Alarm, AlarmKind},
};

use super::operation::enter_change;
use crate::{
    Envelope, Kv, KvRead,
    access::administrators,
    apply::checks::{check_count, check_line, reject},
    filing::stations,
    stored::custody::endorser_faults,
};

/// Longest text of an [`EndorserFault`].
pub const FAULT_TEXT_BYTES_MAX: usize = 512;
/// All witnesses, and the time-stamp authority.
const FAULTS_MAX: usize = 17;

/// Requests all alarms. Needs protocol 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct GetAlarms {
    /// The gateway's estimate of cluster time.
    pub now: Timestamp,
}

/// Answers [`GetAlarms`].
pub(crate) fn all(kv: &impl KvRead, now: Timestamp) -> Vec<Alarm> {
    let faults = EndorserFaults::read(kv).faults;
    let others = administrators::alarm(kv, now).into_iter().chain(stations::alarms(kv, now));
    faults.iter().map(EndorserFault::alarm).chain(others).collect()
}

/// All witnesses and time-stamp authorities that fail. As a command, it replaces the previous list.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct EndorserFaults {
    /// At most one for each of them.
    pub faults: Vec<EndorserFault>,
}

/// A witness or time-stamp authority that does not confirm the custody log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndorserFault {
    /// How it fails.
    pub kind: AlarmKind,
    /// Its name, with its host.
    pub name: String,
    /// The error that has raised the alarm.
    pub error: String,
}

impl EndorserFaults {
    /// Returns the last report.
    pub fn read(kv: &impl KvRead) -> Self {
        endorser_faults::load(kv)
    }

    fn splits(&self) -> impl Iterator<Item = &String> {
        self.faults.iter().filter(|it| it.kind == AlarmKind::WitnessSplit).map(|it| &it.name)
    }
}

impl EndorserFault {
    fn alarm(&self) -> Alarm {
        let Self { kind, name, error } = self;
        let message = match kind {
            AlarmKind::WitnessSplit => format!(
                "witness {name} has seen a custody log that this one does not continue ({error}); \
                 keep the files of the witness, and inform the auditor"
            ),
            AlarmKind::TimeStampSilent => {
                format!("new checkpoints get no time-stamp from {name}: {error}")
            }
            _ => format!("witness {name} does not cosign new checkpoints: {error}"),
        };
        Alarm::new(kind.clone(), message).of(name)
    }
}

/// The start and the end of a split are entered in the custody log, because a change of the
/// configuration can end its alarm.
pub(super) fn report(
    kv: &mut impl Kv,
    envelope: &Envelope,
    now: Timestamp,
    report: &EndorserFaults,
) -> Result<(), Rejection> {
    if envelope.actor.role != Role::System {
        return reject(RejectionCode::InvalidValue, Rule::R26, "report", "is not one of a server");
    }
    check_count("faults", report.faults.len(), FAULTS_MAX)?;
    for text in report.faults.iter().flat_map(|it| [&it.name, &it.error]) {
        check_line("faults", text, FAULT_TEXT_BYTES_MAX)?;
    }
    if !report.splits().eq(EndorserFaults::read(kv).splits()) {
        let parameters = Parameters::default()
            .with(ParameterKey::Count, report.splits().count())
            .with_all(ParameterKey::Name, report.splits());
        enter_change(kv, envelope, now, "report_witness_splits", parameters);
    }
    endorser_faults::save(kv, report);
    Ok(())
}
