//! The reports of stations, and what readers learn from them.

use custos_core::{
    Actor, Descriptor, RejectionCode as Code,
    records::{Recorder, Station, UpdateRecorder, UpdateStation},
    station::{ProblemKind, StationProblem, StationReport, StationState, StationStatus},
};
use custos_ledger::{
    Command, ReadAs, alarms::GetAlarms, filing::ListStations, maintenance::MaintenanceCommand,
};

use crate::{
    agency::{
        Agency, HOUR_MS, administrator, harbour_custodian, officer, plus, recorder_of, station_of,
    },
    world::{World, ask, complete, other_station, policy, station},
};

fn command(report: &StationReport) -> Command {
    MaintenanceCommand::ReportStation(report.clone()).into()
}

/// Reads all pages, `seconds` after the last command.
fn seen(agency: &Agency, reader: &Actor, seconds: u64) -> Vec<StationStatus> {
    let page = |after| {
        let query =
            ListStations { station: None, after, limit: 1, now: agency.now.plus_seconds(seconds) };
        ask(&agency.kv, ReadAs { reader: reader.clone(), query })
    };
    let pages = std::iter::successors(Some(page(None)), |it| Some(page(Some(it.next.clone()?))));
    pages.flat_map(|it| it.statuses).collect()
}

#[test]
fn r14_a_station_is_silent_or_behind_without_an_entry_in_the_log() {
    let mut agency = Agency::in_world(World::begun_with(policy(), 2));
    let state = |agency: &Agency, seconds| {
        let alarms = ask(&agency.kv, GetAlarms { now: agency.now.plus_seconds(seconds) });
        let alarms = alarms.iter().filter(|it| it.kind.name().starts_with("station")).count();
        (seen(agency, &administrator(), seconds)[0].state, alarms)
    };
    assert_eq!(state(&agency, 9999), (StationState::NoAgent, 0));
    let (size, mut report) = (agency.checkpoint().size, StationReport::default());
    agency.execute(&station(), command(&report)).expect("accepted");
    assert_eq!(
        [300, 301].map(|it| state(&agency, it)),
        [(StationState::Ok, 0), (StationState::Silent, 1)]
    );

    // The wait is measured by the station's own clock, which is a day slow.
    for (hours, expected) in [(11, (StationState::Problems, 0)), (13, (StationState::Behind, 1))] {
        report.time = Some(plus(agency.now, -24 * HOUR_MS));
        report.oldest_waiting_since = Some(plus(agency.now, -(24 + hours) * HOUR_MS));
        agency.execute(&station(), command(&report)).expect("accepted");
        assert_eq!(state(&agency, 0), expected);
    }
    assert_eq!(agency.checkpoint().size, size);
    agency.done(
        &administrator(),
        UpdateStation { station: Station { active: false, ..station_of("market") } },
    );
    assert_eq!(state(&agency, 9999), (StationState::Inactive, 0));
}

#[test]
fn r23_problems_are_bounded_and_name_files_only_to_some() {
    let mut agency = Agency::in_world(World::begun_with(policy(), 2));
    let mut report = StationReport::default();
    agency.execute(&other_station(), command(&report)).expect("it need not be registered");
    report.problems =
        vec![StationProblem::new(ProblemKind::Unreadable, "执\n".repeat(999), "", None); 50];
    report.problems.push(StationProblem::new(ProblemKind::WrongReceipt, "a.mp4", "", None));
    for (actor, code) in [(officer(), Code::PermissionDenied), (station(), Code::TooManyItems)] {
        assert_eq!(agency.execute(&actor, command(&report)).expect_err("rejected").code, code);
    }
    agency.put(&station(), Descriptor { recorder: Some("NEW-1".to_owned()), ..complete() });
    agency.execute(&station(), command(&report.within_limits())).expect("accepted");

    let names = |agency: &Agency, reader: &Actor| {
        let status = &seen(agency, reader, 0)[0];
        (
            status.problem_count(),
            ["a.mp4", "NEW-1"].map(|name| status.problems.iter().any(|it| it.subject == name)),
        )
    };
    assert_eq!(names(&agency, &administrator()), (52, [true, true]));
    assert_eq!(names(&agency, &officer()), (52, [false, false]));
    assert_eq!(
        [administrator(), harbour_custodian()].map(|it| seen(&agency, &it, 0).len()),
        [2, 1]
    );
    let recorder = Recorder { id: "NEW-1".to_owned(), ..recorder_of("market") };
    agency.done(&administrator(), UpdateRecorder { recorder });
    assert_eq!(names(&agency, &administrator()), (51, [true, false]));
}
