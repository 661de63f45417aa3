//! Finds what is wrong in the status of a cluster, for the command line and the console.

mod alarms;
mod clock;
mod keys;
mod kinds;
mod ledger;
mod suspicion;

use self::Severity::{Error, Notice};
pub use self::{
    alarms::{Alarm, AlarmParameters, Severity},
    kinds::AlarmKind,
    ledger::entries_behind,
    suspicion::{Suspicion, SuspicionKind},
};
use crate::{
    ClusterStatus, DiskReport, DiskState, DiskStatus, Fullness, NodeStatus, QuotaUse, text,
};

impl Alarm {
    /// Creates the notice that the disks with these names are on one file system.
    #[must_use]
    pub fn of_shared_file_system(disks: &[String]) -> Self {
        let message = format!(
            "disks that count as independent share one file system, so one failure loses all of \
             them: {}; give each its own device",
            disks.join(", ")
        );
        Self::new(AlarmKind::SharedFileSystem, message).of(disks.join(", "))
    }

    /// Returns all alarms of a cluster, errors first.
    pub fn all_of(status: &ClusterStatus) -> Vec<Self> {
        let id_digits = status.id_digits();
        let mut alarms = clock::alarms(status);
        alarms.extend(of_cluster(status));
        alarms.extend(ledger::alarms(status));
        alarms.extend(keys::alarms(&status.keys).chain(status.quotas.iter().filter_map(of_quota)));
        for node in &status.nodes {
            alarms.extend(of_node(node).map(|alarm| alarm.of_node(&node.name)));
        }
        for (node, disk) in status.disks() {
            let label = node.disk_label(disk, id_digits);
            for alarm in of_disk(node, disk) {
                let message = format!("disk {label} {}", alarm.message);
                alarms.push(Self { message, ..alarm.of_disk(node, disk) });
            }
        }
        alarms.sort_by_key(|alarm| alarm.severity);
        alarms
    }
}

fn of_quota(QuotaUse { record, bytes, bytes_max }: &QuotaUse) -> Option<Alarm> {
    let (used, max) = (text::size(*bytes), text::size(*bytes_max));
    let message = format!("{record} has uploaded {used} today; its quota is {max}");
    (*bytes >= bytes_max / 10 * 9).then(|| Alarm::new(AlarmKind::QuotaNearlyUsed, message))
}

fn of_cluster(status: &ClusterStatus) -> Vec<Alarm> {
    let mut alarms = Vec::new();
    for alarm in &status.repair.alarms {
        alarms.push(Alarm::new(AlarmKind::from_name(alarm.kind.name()), &alarm.message));
    }
    if status.repair.settings.paused {
        alarms
            .push(Alarm::new(AlarmKind::RepairPaused, "repair is paused: `custos repair resume`"));
    }
    if status.damaged_shards > 0 {
        let count = text::count(status.damaged_shards, "damaged shard", "damaged shards");
        alarms.push(Alarm::new(AlarmKind::Damage, format!("{count}: `custos damage ls`")));
    }
    if status.nodes.is_empty() {
        alarms.push(Alarm::new(AlarmKind::NoNodes, "no storage node has registered yet"));
    } else if status.placement_groups.iter().all(|group| group.count == 0) {
        let message = "uploads fail because there are no placement groups: \
                       `custos cluster placement-groups create --profile K+M`";
        alarms.push(Alarm::new(AlarmKind::NoPlacementGroups, message));
    }
    alarms
}

fn of_node(node: &NodeStatus) -> impl Iterator<Item = Alarm> {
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
        Alarm::new(AlarmKind::NodeUnreachable, message).with_severity(severity)
    });
    let unregistered = node.unregistered_disks.iter().map(move |disk| {
        let message =
            format!("disk {}/{} is out of service: {}", node.name, disk.name, disk.reason);
        Alarm::new(AlarmKind::DiskOffline, message)
    });
    let mut suspicions = node.disks.iter().filter_map(|it| it.report.as_ref()?.suspect.as_ref());
    let behind = suspicions.find(|why| why.kind() == SuspicionKind::LedgerBehind).map(|why| {
        Alarm::new(AlarmKind::LedgerBehind, format!("node {} reports that {why}", node.name))
    });
    unreachable.into_iter().chain(behind).chain(unregistered)
}

/// The caller puts the name of the disk before each message.
fn of_disk(node: &NodeStatus, disk: &DiskStatus) -> Vec<Alarm> {
    let slots =
        text::count(disk.slots.into(), "slot of a placement group", "slots of placement groups");
    match disk.state {
        DiskState::InService => {}
        DiskState::Released | DiskState::Removed if disk.slots == 0 => return Vec::new(),
        DiskState::Released => {
            let predicate = format!(
                "is released and still has {slots}: run `custos disk add` for its new location"
            );
            return vec![Alarm::new(AlarmKind::DiskReleased, predicate)];
        }
        DiskState::Removed => {
            let predicate = format!("is decommissioned and still has {slots}");
            return vec![Alarm::new(AlarmKind::DiskRemoved, predicate)];
        }
    }
    let Some(report) = &disk.report else {
        let missing = Alarm::new(AlarmKind::DiskMissing, "is missing from its node");
        // An unreachable node has an alarm already.
        return if node.unreachable.is_none() { vec![missing] } else { Vec::new() };
    };
    if let Some(why) = &report.offline {
        return vec![Alarm::new(AlarmKind::DiskOffline, format!("is out of service: {why}"))];
    }
    let mut alarms = Vec::new();
    if let Some(why) =
        report.suspect.as_ref().filter(|why| why.kind() != SuspicionKind::LedgerBehind)
    {
        let predicate = if why.kind() == SuspicionKind::Bucket {
            format!("is suspect and keeps new shards in its directory: {why}")
        } else {
            format!("is suspect and gets no new shards: {why}")
        };
        let kind = match why.kind() {
            SuspicionKind::ReadOnly => AlarmKind::DiskReadOnly,
            _ => AlarmKind::DiskSuspect,
        };
        alarms.push(Alarm::new(kind, predicate));
    } else if report.io_errors > 0 {
        let count = text::count(report.io_errors, "I/O error", "I/O errors");
        alarms.push(Alarm::new(AlarmKind::DiskErrors, format!("had {count} since it was opened")));
    }
    alarms.extend(of_fullness(report));
    if report.quarantined > 0 {
        let count = text::count(report.quarantined, "item", "items");
        let predicate = format!("has {count} in quarantine: `custos disk quarantine {}`", disk.id);
        alarms.push(Alarm::new(AlarmKind::Quarantine, predicate));
    }
    if report.scrub.as_ref().is_some_and(|scrub| scrub.paused) {
        let predicate = "is not scrubbed: `custos scrub resume`";
        alarms.push(Alarm::new(AlarmKind::ScrubPaused, predicate));
    }
    alarms
}

fn of_fullness(report: &DiskReport) -> Option<Alarm> {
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
    Some(Alarm::new(AlarmKind::DiskFull, format!("{predicate}{free}")).with_severity(severity))
}
