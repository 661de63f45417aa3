//! Certificates that expire, and rotations of the key-encryption key.

use super::{HealthIssue, Severity};
use crate::core::{Timestamp, keys::KeyStatus};

const NOTICE_DAYS: u32 = 14;
/// Shorter than the validity of certificates that are renewed daily.
const ERROR_SECONDS: u64 = 3600;

pub(super) fn health_issues(status: &KeyStatus) -> impl Iterator<Item = HealthIssue> {
    let rotation = status.rotation_percent.map(|percent| {
        let message = format!("the rotation of the key-encryption key is at {percent} %");
        HealthIssue::new(Severity::Notice, "kek-rotating", message)
    });
    let expiring = status.processes.iter().flat_map(|process| {
        let (name, report) = (&process.name, &process.report);
        let ends = [
            ("certificate", report.certificate_expires_at),
            ("certificate authority", report.authority_expires_at),
        ];
        ends.into_iter().filter_map(move |(what, end)| {
            let message = format!("the {what} of {name} expires at {end}; renew it");
            let issue =
                HealthIssue::new(severity(report.time, end)?, "certificate-expiring", message);
            Some(HealthIssue { node: Some(name.clone()), ..issue })
        })
    });
    let unusable = status.processes.iter().filter_map(|it| {
        let message = format!("gateway {}: {}", it.name, it.report.key_file_problem.as_ref()?);
        let issue = HealthIssue::new(Severity::Error, "key-file-unusable", message);
        Some(HealthIssue { node: Some(it.name.clone()), ..issue })
    });
    let mut offered = status.processes.iter().filter_map(|it| it.report.kek.as_ref());
    let next = offered.find(|key| status.keks.iter().all(|it| it.key.id != key.id)).map(|key| {
        let message = format!("a key file has the unused key {}: `custos kek status`", key.name());
        HealthIssue::new(Severity::Notice, "kek-not-rotated", message)
    });
    rotation.into_iter().chain(next).chain(unusable).chain(expiring)
}

fn severity(now: Timestamp, end: Timestamp) -> Option<Severity> {
    match end <= now.plus_seconds(ERROR_SECONDS) {
        true => Some(Severity::Error),
        false => (end <= now.plus_days(NOTICE_DAYS)).then_some(Severity::Notice),
    }
}
