use custos_core::{
    ClusterStatus, DiskReport, DiskState, DiskStatus, Fullness, NodeStatus, ScrubStatus, text,
};

use super::Directory;
use crate::table::{OrDash, Row, left, right};

/// Returns a row for each node.
pub(crate) fn node_rows(status: &ClusterStatus) -> Vec<Row> {
    let directory = Directory::new(status);
    let row = |node: &NodeStatus| {
        let disks = node.disks.iter().filter(|disk| disk.state == DiskState::InService).count();
        let mut state = match &node.unreachable {
            None => "online".to_owned(),
            Some(why) => format!("unreachable: {why}"),
        };
        let draining = node.disks.iter().filter(|it| status.repair.draining_disks.contains(&it.id));
        if draining.count() >= disks.max(1) {
            state = format!("draining, {state}");
        }
        if let Some(it) = status.repair.maintenance.iter().find(|it| it.node == node.id) {
            state = format!("maintenance until {}, {state}", it.until);
        }
        vec![
            left("NODE", &node.name),
            left("ID", directory.short(node.id)),
            left("ZONE", node.zone.or_dash()),
            left("RACK", node.rack.or_dash()),
            left("HOST", node.host.or_dash()),
            right("DISKS", disks),
            left("VERSION", node.version.or_dash()),
            left("ENDPOINT", node.endpoint.or_dash()),
            left("STATE", state),
        ]
    };
    status.nodes.iter().map(row).collect()
}

/// Returns a row for each disk.
pub(crate) fn disk_rows<'a>(
    status: &ClusterStatus,
    disks: impl Iterator<Item = (&'a NodeStatus, &'a DiskStatus)>,
) -> Vec<Row> {
    let directory = Directory::new(status);
    let row = |(node, disk): (&NodeStatus, &DiskStatus)| {
        let report = disk.report.as_ref();
        let shown = |show: &dyn Fn(&DiskReport) -> String| report.map(show).or_dash();
        let draining =
            if status.repair.draining_disks.contains(&disk.id) { "draining, " } else { "" };
        // A bucket has no capacity.
        let capacity = |report: &DiskReport, bytes: u64| {
            (report.total_bytes > 0).then(|| text::size(bytes)).or_dash()
        };
        vec![
            left("DISK", format!("{}/{}", node.name, disk.name)),
            left("ID", directory.short(disk.id)),
            left("KIND", shown(&|report| report.kind.or_dash())),
            right("SLOTS", disk.slots),
            right("SHARDS", shown(&|report| text::grouped(report.shards))),
            right("DATA", shown(&|report| text::size(report.payload_bytes))),
            right("FREE", shown(&|report| capacity(report, report.free_bytes))),
            right("TOTAL", shown(&|report| capacity(report, report.total_bytes))),
            right("ERRORS", shown(&|report| text::grouped(report.io_errors))),
            left("STATE", format!("{draining}{}", state_of(node, disk))),
        ]
    };
    disks.map(row).collect()
}

/// Returns the state of a disk, with the cause if it is not healthy.
fn state_of(node: &NodeStatus, disk: &DiskStatus) -> String {
    if disk.state != DiskState::InService {
        return disk.state.name().to_owned();
    }
    let Some(report) = &disk.report else {
        let why = if node.unreachable.is_some() { "unknown: node unreachable" } else { "missing" };
        return why.to_owned();
    };
    match (&report.offline, &report.suspect, report.fullness) {
        (Some(why), _, _) => format!("offline: {why}"),
        (None, Some(why), _) => format!("suspect: {why}"),
        (None, None, Fullness::Normal) => "in service".to_owned(),
        (None, None, fullness) => fullness.to_string(),
    }
}

/// Returns a row for the scrub of each disk in service.
pub(crate) fn scrub_rows(status: &ClusterStatus) -> Vec<Row> {
    let directory = Directory::new(status);
    let row = |(node, disk): (&NodeStatus, &DiskStatus)| {
        let scrub = disk.report.as_ref().and_then(|report| report.scrub.as_ref());
        let shown = |show: &dyn Fn(&ScrubStatus) -> String| scrub.map(show).or_dash();
        let state = scrub.map_or("unknown", |scrub| match (scrub.paused, scrub.is_running()) {
            (true, _) => "paused",
            (false, true) => "running",
            (false, false) => "waiting",
        });
        let done = |scrub: &ScrubStatus| {
            let permille = scrub.progress_permille;
            format!("{}.{} %", permille / 10, permille % 10)
        };
        vec![
            left("DISK", format!("{}/{}", node.name, disk.name)),
            left("ID", directory.short(disk.id)),
            left("STATE", state),
            right("DONE", shown(&done)),
            right("SHARDS", shown(&|scrub| text::grouped(scrub.shards_checked))),
            right("DATA", shown(&|scrub| text::size(scrub.bytes_checked))),
            right("DAMAGED", shown(&|scrub| text::grouped(scrub.damaged))),
            right("TOTAL", shown(&|scrub| text::grouped(scrub.damaged_total))),
            right("RATE", shown(&|scrub| format!("{}/s", text::size(scrub.bytes_per_second)))),
            right("PERIOD", shown(&|scrub| format!("{} d", scrub.period_days))),
            left("PASS STARTED", shown(&|scrub| scrub.pass_started.or_dash())),
            left("LAST PASS ENDED", shown(&|scrub| scrub.pass_ended.or_dash())),
        ]
    };
    status.disks().filter(|(_, disk)| disk.state == DiskState::InService).map(row).collect()
}

#[cfg(test)]
mod tests {
    use custos_core::DiskKind;

    use super::*;
    use crate::{
        cluster::fixture::{cluster, disk, node},
        table,
    };

    fn mixed() -> ClusterStatus {
        let mut bucket = disk("bucket", 0x0b);
        let report = bucket.report.as_mut().expect("reported");
        report.kind = Some(DiskKind::S3);
        report.total_bytes = 0;
        report.suspect = Some("503 for a minute".to_owned().into());
        report.scrub.as_mut().expect("scrubbed").paused = true;
        let mut silent = disk("disk 0", 0x0c);
        silent.report = None;
        let mut released = disk("disk 1", 0x0d);
        released.state = DiskState::Released;
        let mut away = node("store-2", vec![silent, released]);
        away.unreachable = Some("timed out".to_owned());
        away.version = None;
        cluster(vec![node("store-1", vec![disk("disk 0", 0x0a), bucket]), away])
    }

    #[test]
    fn a_disk_that_is_not_healthy_shows_the_cause() {
        let status = mixed();
        let expected = "\
DISK            ID        KIND   SLOTS  SHARDS     DATA      FREE      TOTAL  ERRORS  STATE
store-1/disk 0  0a777777  local      3   1,200  3.0 GiB  96.0 GiB  100.0 GiB       0  in service
store-1/bucket  0b777777  s3         3   1,200  3.0 GiB         -          -       0  suspect: 503 for a minute
store-2/disk 0  0c777777  -          3       -        -         -          -       -  unknown: node unreachable
store-2/disk 1  0d777777  local      3   1,200  3.0 GiB  96.0 GiB  100.0 GiB       0  released";
        assert_eq!(table::lines(disk_rows(&status, status.disks())).join("\n"), expected);
    }

    #[test]
    fn a_node_shows_its_failure_domains_and_state() {
        let expected = "\
NODE     ID        ZONE  RACK  HOST     DISKS  VERSION  ENDPOINT              STATE
store-1  312d6572  z1    -     store-1      2  0.1.0    https://store-1:7400  online
store-2  322d6572  z1    -     store-2      1  -        https://store-2:7400  unreachable: timed out";
        assert_eq!(table::lines(node_rows(&mixed())).join("\n"), expected);
    }

    #[test]
    fn a_scrub_shows_rate_and_findings() {
        let expected = "\
DISK            ID        STATE      DONE  SHARDS     DATA  DAMAGED  TOTAL        RATE  PERIOD  PASS STARTED              LAST PASS ENDED
store-1/disk 0  0a777777  running  25.5 %     300  1.0 GiB        0      2  50.0 MiB/s    30 d  1970-01-01T00:00:01.000Z  -
store-1/bucket  0b777777  paused   25.5 %     300  1.0 GiB        0      2  50.0 MiB/s    30 d  1970-01-01T00:00:01.000Z  -
store-2/disk 0  0c777777  unknown       -       -        -        -      -           -       -  -                         -";
        assert_eq!(table::lines(scrub_rows(&mixed())).join("\n"), expected);
    }
}
