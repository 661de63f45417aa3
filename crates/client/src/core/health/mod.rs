//! Finds what is wrong in the status of a cluster, for the command line and the console.

mod alarms;
mod clock;
mod keys;
mod ledger;
mod meanings;

use serde::Serialize;

use self::Severity::{Error, Notice};
pub use self::{
    alarms::{ClusterAlarm, ClusterAlarmKind},
    ledger::entries_behind,
    meanings::meaning,
};
use crate::core::{
    ClusterStatus, DiskId, DiskReport, DiskState, DiskStatus, Fullness, NodeStatus, QuotaUse, text,
};

/// A storage node that has seen more of the custody log than the ledger has reports all its disks
/// as [suspect](DiskReport::suspect), with a reason that begins with these words. Clients of all
/// releases show that as an error.
pub const LEDGER_BEHIND: &str = "the ledger is behind";
/// Begins the reason of a [suspect](DiskReport::suspect) disk that serves only reads.
pub const READ_ONLY: &str = "it is read-only";
/// Begins the reason of a [suspect](DiskReport::suspect) disk that fails again after each return.
pub const FAILS_REPEATEDLY: &str = "it fails repeatedly";

/// Whether an administrator must act.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Something does not work.
    Error,
    /// Everything works.
    Notice,
}

/// A deviation from a healthy cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct HealthIssue {
    pub severity: Severity,
    /// Stable lower-case name for programs.
    pub kind: &'static str,
    pub node: Option<String>,
    pub disk: Option<DiskId>,
    /// One line for people.
    pub message: String,
}

impl HealthIssue {
    /// Creates an issue of the whole cluster.
    fn new(severity: Severity, kind: &'static str, message: impl Into<String>) -> Self {
        Self { severity, kind, node: None, disk: None, message: message.into() }
    }

    /// Creates the notice that the disks with these names are on one file system.
    #[must_use]
    pub fn of_shared_file_system(disks: &[String]) -> Self {
        let message = format!(
            "disks that count as independent share one file system, so one failure loses all of \
             them: {}; give each its own device",
            disks.join(", ")
        );
        Self::new(Notice, "shared-file-system", message)
    }

    /// Returns all issues of a cluster, errors first.
    pub fn all_of(status: &ClusterStatus) -> Vec<Self> {
        let id_digits = status.id_digits();
        let mut issues = clock::health_issues(status);
        issues.extend(of_cluster(status));
        issues.extend(ledger::health_issues(status));
        issues.extend(
            keys::health_issues(&status.keys).chain(status.quotas.iter().filter_map(of_quota)),
        );
        for node in &status.nodes {
            issues.extend(of_node(node).map(|it| Self { node: Some(node.name.clone()), ..it }));
        }
        for (node, disk) in status.disks() {
            let label = node.disk_label(disk, id_digits);
            issues.extend(of_disk(node, disk).into_iter().map(|(severity, kind, predicate)| {
                Self {
                    node: Some(node.name.clone()),
                    disk: Some(disk.id),
                    ..Self::new(severity, kind, format!("disk {label} {predicate}"))
                }
            }));
        }
        issues.sort_by_key(|issue| issue.severity);
        issues
    }
}

fn of_quota(QuotaUse { record, bytes, bytes_max }: &QuotaUse) -> Option<HealthIssue> {
    let (used, max) = (text::size(*bytes), text::size(*bytes_max));
    let message = format!("{record} has uploaded {used} today; its quota is {max}");
    (*bytes >= bytes_max / 10 * 9).then(|| HealthIssue::new(Notice, "quota-nearly-used", message))
}

fn of_cluster(status: &ClusterStatus) -> Vec<HealthIssue> {
    let mut issues = Vec::new();
    for alarm in &status.repair.alarms {
        issues.push(HealthIssue::new(Error, alarm.kind.name(), &alarm.message));
    }
    if status.repair.settings.paused {
        issues.push(HealthIssue::new(
            Notice,
            "repair-paused",
            "repair is paused: `custos repair resume`",
        ));
    }
    if status.damaged_shards > 0 {
        let count = text::count(status.damaged_shards, "damaged shard", "damaged shards");
        issues.push(HealthIssue::new(Error, "damage", format!("{count}: `custos damage ls`")));
    }
    if status.nodes.is_empty() {
        issues.push(HealthIssue::new(Error, "no-nodes", "no storage node has registered yet"));
    } else if status.placement_groups.iter().all(|group| group.count == 0) {
        let message = "uploads fail because there are no placement groups: \
                       `custos cluster placement-groups create --profile K+M`";
        issues.push(HealthIssue::new(Error, "no-placement-groups", message));
    }
    issues
}

fn of_node(node: &NodeStatus) -> impl Iterator<Item = HealthIssue> {
    let unreachable = node.unreachable.as_ref().map(|why| {
        let is_used = node.disks.iter().any(|disk| disk.state == DiskState::InService);
        let (severity, rest) = match (is_used, node.disks.iter().any(|disk| disk.slots > 0)) {
            (true, true) => (Error, ""),
            (true, false) => (Error, "; it has no slots: if it is lost, run `custos node remove`"),
            (false, _) => (Notice, "; none of its disks is in service"),
        };
        let at = Some(&node.endpoint).filter(|endpoint| !endpoint.is_empty());
        let at = at.map(|endpoint| format!(" at {endpoint}")).unwrap_or_default();
        let message = format!("node {}{at} is unreachable: {why}{rest}", node.name);
        HealthIssue::new(severity, "node-unreachable", message)
    });
    let unregistered = node.unregistered_disks.iter().map(move |disk| {
        let message =
            format!("disk {}/{} is out of service: {}", node.name, disk.name, disk.reason);
        HealthIssue::new(Error, "disk-offline", message)
    });
    let mut suspicions = node.disks.iter().filter_map(|it| it.report.as_ref()?.suspect.as_ref());
    let behind = suspicions.find(|why| why.starts_with(LEDGER_BEHIND)).map(|why| {
        HealthIssue::new(Error, "ledger-behind", format!("node {} reports that {why}", node.name))
    });
    unreachable.into_iter().chain(behind).chain(unregistered)
}

/// Returns severity, kind and predicate of each issue of a disk.
fn of_disk(node: &NodeStatus, disk: &DiskStatus) -> Vec<(Severity, &'static str, String)> {
    let slots =
        text::count(disk.slots.into(), "slot of a placement group", "slots of placement groups");
    match disk.state {
        DiskState::InService => {}
        DiskState::Released | DiskState::Removed if disk.slots == 0 => return Vec::new(),
        DiskState::Released => {
            let predicate = format!(
                "is released and still has {slots}: run `custos disk add` for its new location"
            );
            return vec![(Error, "disk-released", predicate)];
        }
        DiskState::Removed => {
            let predicate = format!("is decommissioned and still has {slots}");
            return vec![(Error, "disk-removed", predicate)];
        }
    }
    let Some(report) = &disk.report else {
        let missing = (Error, "disk-missing", "is missing from its node".to_owned());
        // An unreachable node has an issue already.
        return if node.unreachable.is_none() { vec![missing] } else { Vec::new() };
    };
    if let Some(why) = &report.offline {
        return vec![(Error, "disk-offline", format!("is out of service: {why}"))];
    }
    let mut issues = Vec::new();
    if let Some(why) = report.suspect.as_ref().filter(|why| !why.starts_with(LEDGER_BEHIND)) {
        let predicate = if why.starts_with("its bucket") {
            format!("is suspect and keeps new shards in its directory: {why}")
        } else {
            format!("is suspect and gets no new shards: {why}")
        };
        let kind = if why.starts_with(READ_ONLY) { "disk-read-only" } else { "disk-suspect" };
        issues.push((Error, kind, predicate));
    } else if report.io_errors > 0 {
        let count = text::count(report.io_errors, "I/O error", "I/O errors");
        issues.push((Notice, "disk-errors", format!("had {count} since it was opened")));
    }
    issues.extend(of_fullness(report));
    if report.quarantined > 0 {
        let count = text::count(report.quarantined, "item", "items");
        let predicate = format!("has {count} in quarantine: `custos disk quarantine {}`", disk.id);
        issues.push((Notice, "quarantine", predicate));
    }
    if report.scrub.as_ref().is_some_and(|scrub| scrub.paused) {
        let predicate = "is not scrubbed: `custos scrub resume`".to_owned();
        issues.push((Notice, "scrub-paused", predicate));
    }
    issues
}

fn of_fullness(report: &DiskReport) -> Option<(Severity, &'static str, String)> {
    let (severity, predicate) = match report.fullness {
        Fullness::Normal => return None,
        Fullness::NearFull => (Notice, "is nearly full"),
        Fullness::BackfillFull => (Error, "is too full for repaired shards"),
        Fullness::Full => (Error, "is full and gets no new shards"),
    };
    let free = match report.total_bytes {
        // A bucket has no capacity.
        0 => String::new(),
        total => format!(": {} of {} are free", text::size(report.free_bytes), text::size(total)),
    };
    Some((severity, "disk-full", format!("{predicate}{free}")))
}
