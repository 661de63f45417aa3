use crate::fixture::{cluster, disk, name, node, report};
use custos_core::{
    ClusterStatus, DiskReport, DiskState, DiskStatus, Fullness, Role, Timestamp, UnregisteredDisk,
    health::{
        Alarm, AlarmKind,
        Severity::{self, Error, Notice},
        Suspicion, SuspicionKind,
    },
    records::{Attribution, ClockState},
    repair::RepairAlarmKind,
};

fn messages(status: &ClusterStatus) -> Vec<(Severity, String)> {
    Alarm::all_of(status).into_iter().map(|it| (it.severity, it.message)).collect()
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
    for (status, start, end) in [
        (
            clock(&|it| it.restored = Some(restored.clone())),
            "views, grants and dispositions are suspended because the ledger was restored from \
                 backup 7: repeat what was done since, then ",
            "",
        ),
        (
            clock(&|it| it.proposed_time = Some(ahead)),
            "cluster time does not follow the clock of the ledger, which is at \
                 1970-01-02T00:00:00.000Z: correct this clock, or ",
            "",
        ),
        (
            clock(&|it| it.unconfirmed_ms = 7_200_000),
            "2 h 00 min 00.000 s of cluster time do not count for retention until ",
            "; if the time is wrong, correct the clock of the ledger first",
        ),
    ] {
        let command =
            "two people with different roles run `custos cluster clock confirm --reason TEXT`";
        assert_eq!(messages(&status), [(Error, format!("{start}{command}{end}"))]);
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
            with_report(|r| r.suspect = Some("slow".to_owned().into())),
            Error,
            "is suspect and gets no new shards: slow",
        ),
        (
            with_report(|r| r.suspect = Some(Suspicion::new(SuspicionKind::Bucket, ": slow"))),
            Error,
            "is suspect and keeps new shards in its directory: its bucket: slow",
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
        report.suspect = Some("slow".to_owned().into());
    });
    status.damaged_shards = 1;
    let kinds: Vec<_> =
        Alarm::all_of(&status).into_iter().map(|it| (it.severity, name(&it))).collect();
    assert_eq!(kinds, [(Error, "damage"), (Error, "disk-suspect"), (Notice, "quarantine")]);
}

#[test]
fn a_cluster_without_nodes_or_placement_groups_has_an_issue() {
    let kind = |status: &ClusterStatus| name(&Alarm::all_of(status)[0]);
    assert_eq!(kind(&cluster(vec![])), "no-nodes");
    let mut empty = with_disk(|_| {});
    empty.placement_groups.clear();
    assert_eq!(kind(&empty), "no-placement-groups");
}

#[test]
fn each_alarm_of_repair_has_a_row_in_the_table() {
    for kind in RepairAlarmKind::ALL {
        assert!(AlarmKind::OBSERVED.contains(&AlarmKind::from_name(kind.name())), "{kind}");
    }
}
