use custos_core::{
    ClusterStatus, DiskId, DiskReport, DiskState, DiskStatus, Fullness, NodeStatus,
    continuity::Length, records::ClockState,
};
use serde::Serialize;

use super::{
    Directory,
    Severity::{Error, Notice},
    ledger,
};
use crate::units;

/// Whether an administrator must act.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Severity {
    /// Something does not work.
    Error,
    /// Everything works.
    Notice,
}

/// A deviation from a healthy cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct HealthIssue {
    pub(crate) severity: Severity,
    /// Stable lower-case name for programs.
    pub(crate) kind: &'static str,
    pub(crate) node: Option<String>,
    pub(crate) disk: Option<DiskId>,
    /// One line for people.
    pub(crate) message: String,
}

impl HealthIssue {
    /// Creates an issue of the whole cluster.
    pub(super) fn new(severity: Severity, kind: &'static str, message: impl Into<String>) -> Self {
        Self { severity, kind, node: None, disk: None, message: message.into() }
    }

    /// Returns all issues of a cluster, errors first.
    pub(crate) fn all_of(status: &ClusterStatus) -> Vec<Self> {
        let directory = Directory::new(status);
        let mut issues = of_clock(&status.clock);
        issues.extend(of_cluster(status));
        issues.extend(ledger::health_issues(status));
        for node in &status.nodes {
            issues.extend(of_node(node).map(|it| Self { node: Some(node.name.clone()), ..it }));
        }
        for (node, disk) in status.disks() {
            let label = directory.disk_label(node, disk);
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

/// Returns everything that two persons must confirm.
fn of_clock(clock: &ClockState) -> Vec<HealthIssue> {
    const CONFIRM: &str =
        "two people with different roles run `custos cluster clock confirm --reason TEXT`";
    let mut issues = Vec::new();
    if let Some(restored) = &clock.restored {
        let message = format!(
            "views, grants and dispositions are suspended because the ledger was restored from {}: \
             repeat what was done since, then {CONFIRM}",
            restored.reason
        );
        issues.push(HealthIssue::new(Error, "restore-unconfirmed", message));
    }
    if let Some(proposed) = clock.proposed_time {
        let message = format!(
            "cluster time does not follow the clock of the ledger, which is at {proposed}: correct \
             this clock, or {CONFIRM}"
        );
        issues.push(HealthIssue::new(Error, "clock-ahead", message));
    }
    if clock.unconfirmed_ms > 0 {
        let step = Length(clock.unconfirmed_ms);
        let message = format!("{step} of cluster time do not count for retention until {CONFIRM}");
        issues.push(HealthIssue::new(Error, "clock-unconfirmed", message));
    }
    issues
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
        let count = units::count(status.damaged_shards, "damaged shard", "damaged shards");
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
    unreachable.into_iter().chain(unregistered)
}

/// Returns severity, kind and predicate of each issue of a disk.
fn of_disk(node: &NodeStatus, disk: &DiskStatus) -> Vec<(Severity, &'static str, String)> {
    let slots =
        units::count(disk.slots.into(), "slot of a placement group", "slots of placement groups");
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
    if let Some(why) = &report.suspect {
        let predicate = format!("is suspect and gets no new shards: {why}");
        issues.push((Error, "disk-suspect", predicate));
    } else if report.io_errors > 0 {
        let count = units::count(report.io_errors, "I/O error", "I/O errors");
        issues.push((Notice, "disk-errors", format!("had {count} since it was opened")));
    }
    issues.extend(of_fullness(report));
    if report.quarantined > 0 {
        let count = units::count(report.quarantined, "item", "items");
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
        total => format!(": {} of {} are free", units::size(report.free_bytes), units::size(total)),
    };
    Some((severity, "disk-full", format!("{predicate}{free}")))
}

#[cfg(test)]
mod tests {
    use custos_core::{Role, Timestamp, UnregisteredDisk, records::Attribution};

    use super::*;
    use crate::cluster::fixture::{cluster, disk, node, report};

    fn messages(status: &ClusterStatus) -> Vec<(Severity, String)> {
        HealthIssue::all_of(status).into_iter().map(|it| (it.severity, it.message)).collect()
    }

    fn with_disk(change: impl FnOnce(&mut DiskStatus)) -> ClusterStatus {
        let mut changed = disk("disk 1", 0x0b);
        change(&mut changed);
        cluster(vec![node("store-1", vec![disk("disk 0", 0x0a), changed])])
    }

    fn with_report(change: impl FnOnce(&mut DiskReport)) -> ClusterStatus {
        let mut changed = report();
        change(&mut changed);
        with_disk(|disk| disk.report = Some(changed))
    }

    #[test]
    fn a_healthy_cluster_has_no_issues() {
        assert_eq!(messages(&with_disk(|_| {})), []);
        let unused = |disk: &mut DiskStatus| (disk.state, disk.slots) = (DiskState::Released, 0);
        assert_eq!(messages(&with_disk(unused)), []);
    }

    #[test]
    fn everything_unconfirmed_is_an_issue_with_the_command_to_run() {
        let restored = Attribution {
            actor: "custosd".to_owned(),
            role: Role::System,
            at: Timestamp::from_millis(0),
            reason: "backup 7".to_owned(),
        };
        let clock = |change: &dyn Fn(&mut ClockState)| {
            let mut status = with_disk(|_| {});
            change(&mut status.clock);
            status
        };
        let ahead = Timestamp::from_millis(86_400_000);
        for (status, start) in [
            (
                clock(&|it| it.restored = Some(restored.clone())),
                "views, grants and dispositions are suspended because the ledger was restored from \
                 backup 7: repeat what was done since, then ",
            ),
            (
                clock(&|it| it.proposed_time = Some(ahead)),
                "cluster time does not follow the clock of the ledger, which is at \
                 1970-01-02T00:00:00.000Z: correct this clock, or ",
            ),
            (
                clock(&|it| it.unconfirmed_ms = 7_200_000),
                "2 h 00 min 00.000 s of cluster time do not count for retention until ",
            ),
        ] {
            let command =
                "two people with different roles run `custos cluster clock confirm --reason TEXT`";
            assert_eq!(messages(&status), [(Error, format!("{start}{command}"))]);
        }
    }

    #[test]
    fn an_issue_names_the_disk_and_the_cause() {
        for (status, severity, predicate) in [
            (
                with_report(|r| r.offline = Some("a copy is in service on store-9".to_owned())),
                Error,
                "is out of service: a copy is in service on store-9",
            ),
            (
                with_report(|r| r.suspect = Some("slow".to_owned())),
                Error,
                "is suspect and gets no new shards: slow",
            ),
            (
                with_report(|r| (r.fullness, r.free_bytes) = (Fullness::Full, 1 << 30)),
                Error,
                "is full and gets no new shards: 1.0 GiB of 100.0 GiB are free",
            ),
            (
                with_report(|r| (r.fullness, r.total_bytes) = (Fullness::NearFull, 0)),
                Notice,
                "is nearly full",
            ),
            (with_report(|r| r.io_errors = 3), Notice, "had 3 I/O errors since it was opened"),
            (
                with_report(|r| r.quarantined = 1),
                Notice,
                "has 1 item in quarantine: \
                 `custos disk quarantine 0b777777777777777777777777777777`",
            ),
            (
                with_report(|r| r.scrub.as_mut().expect("scrubbed").paused = true),
                Notice,
                "is not scrubbed: `custos scrub resume`",
            ),
            (with_disk(|disk| disk.report = None), Error, "is missing from its node"),
            (
                with_disk(|disk| disk.state = DiskState::Removed),
                Error,
                "is decommissioned and still has 3 slots of placement groups",
            ),
            (
                with_disk(|disk| disk.state = DiskState::Released),
                Error,
                "is released and still has 3 slots of placement groups: run `custos disk add` for \
             its new location",
            ),
        ] {
            let expected = (severity, format!("disk store-1/disk 1 (0b777777) {predicate}"));
            assert_eq!(messages(&status), [expected]);
        }
    }

    #[test]
    fn an_unregistered_disk_is_an_issue() {
        let mut store = node("store-1", vec![disk("disk 0", 0x0a)]);
        store.unregistered_disks = vec![UnregisteredDisk {
            name: "disk 1 (s3://footage/store-1)".to_owned(),
            reason: "there is no bucket footage".to_owned(),
        }];
        let message = "disk store-1/disk 1 (s3://footage/store-1) is out of service: there is no \
                    bucket footage";
        assert_eq!(messages(&cluster(vec![store])), [(Error, message.to_owned())]);
    }

    #[test]
    fn an_unreachable_node_is_one_issue() {
        let mut silent = disk("disk 0", 0x0a);
        silent.report = None;
        let mut away = node("store-1", vec![silent]);
        away.unreachable = Some("connection refused".to_owned());
        let message = "node store-1 at https://store-1:7400 is unreachable: connection refused";
        assert_eq!(messages(&cluster(vec![away.clone()])), [(Error, message.to_owned())]);
        away.disks.clear();
        let message = format!("{message}; none of its disks is in service");
        assert_eq!(messages(&cluster(vec![away])), [(Notice, message)]);
    }

    #[test]
    fn errors_come_before_notices() {
        let mut status = with_report(|report| {
            report.quarantined = 2;
            report.suspect = Some("slow".to_owned());
        });
        status.damaged_shards = 1;
        let kinds: Vec<_> =
            HealthIssue::all_of(&status).into_iter().map(|it| (it.severity, it.kind)).collect();
        assert_eq!(kinds, [(Error, "damage"), (Error, "disk-suspect"), (Notice, "quarantine")]);
    }

    #[test]
    fn a_cluster_without_nodes_or_placement_groups_has_an_issue() {
        let kind = |status: &ClusterStatus| HealthIssue::all_of(status)[0].kind;
        assert_eq!(kind(&cluster(vec![])), "no-nodes");
        let mut empty = with_disk(|_| {});
        empty.placement_groups.clear();
        assert_eq!(kind(&empty), "no-placement-groups");
    }
}
