//! Certificates that expire, and rotations of the key-encryption key.

use super::{Alarm, AlarmKind, Severity};
use crate::{Timestamp, keys::KeyStatus};

const NOTICE_DAYS: u32 = 14;
/// Shorter than the validity of certificates that are renewed daily.
const ERROR_SECONDS: u64 = 3600;

pub(super) fn alarms(status: &KeyStatus) -> impl Iterator<Item = Alarm> {
    let rotation = status.rotation_percent.map(|percent| {
        let message = format!("the rotation of the key-encryption key is at {percent} %");
        Alarm::new(AlarmKind::KekRotating, message)
    });
    let expiring = status.processes.iter().flat_map(|process| {
        let (name, report) = (&process.name, &process.report);
        let ends = [
            ("certificate", report.certificate_expires_at),
            ("certificate authority", report.authority_expires_at),
        ];
        ends.into_iter().filter_map(move |(what, end)| {
            let message = format!("the {what} of {name} expires at {end}; renew it");
            let alarm = Alarm::new(AlarmKind::CertificateExpiring, message).of_node(name);
            Some(alarm.with_severity(severity(report.time, end)?))
        })
    });
    let unusable = status.processes.iter().filter_map(|it| {
        let message = format!("gateway {}: {}", it.name, it.report.key_file_problem.as_ref()?);
        Some(Alarm::new(AlarmKind::KeyFileUnusable, message).of_node(&it.name))
    });
    let mut offered = status.processes.iter().filter_map(|it| it.report.kek.as_ref());
    let next = offered.find(|key| status.keks.iter().all(|it| it.key.id != key.id)).map(|key| {
        let message = format!("a key file has the unused key {}: `custos kek status`", key.name());
        Alarm::new(AlarmKind::KekNotRotated, message)
    });
    rotation.into_iter().chain(next).chain(unusable).chain(expiring)
}

fn severity(now: Timestamp, end: Timestamp) -> Option<Severity> {
    match end <= now.plus_seconds(ERROR_SECONDS) {
        true => Some(Severity::Error),
        false => (end <= now.plus_days(NOTICE_DAYS)).then_some(Severity::Notice),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::{ProcessReport, ProcessStatus};

    #[test]
    fn a_certificate_is_reported_two_weeks_before_it_expires() {
        let alarms = |hours: u64| {
            let time = Timestamp::from_millis(0);
            let report = ProcessReport {
                time,
                certificate_expires_at: time.plus_seconds(hours * 3600),
                authority_expires_at: time.plus_days(900),
                kek: None,
                key_file_problem: None,
                protocol: 1,
                is_ledger_member: false,
            };
            let process = ProcessStatus { name: "s1".to_owned(), reported_at: time, report };
            let status = KeyStatus { processes: vec![process], ..KeyStatus::default() };
            alarms(&status).map(|it| it.severity).collect::<Vec<_>>()
        };
        assert_eq!(alarms(14 * 24 + 1), []);
        assert_eq!((alarms(14 * 24), alarms(1)), (vec![Severity::Notice], vec![Severity::Error]));
    }
}
