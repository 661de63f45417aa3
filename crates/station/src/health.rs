//! Sends health reports. Their answers also tell when the cluster can be reached again.

use std::time::{Duration, Instant};

use custos_core::{
    ErrorKind,
    station::{ProblemKind, StationReport},
};
use tokio::time::{sleep, timeout};

use crate::{Station, StationError, board::Backlog, now, system};

/// The subject of problems with the connection.
pub(crate) const CLUSTER: &str = "cluster";
const ANSWER_TIME_MAX: Duration = Duration::from_secs(30);
const TICK: Duration = Duration::from_secs(1);
/// Shortest pause before a report that only tells of a change.
const NEWS_PAUSE: Duration = Duration::from_secs(5);

/// Reports at the configured interval, and sooner if there is news or the link is down.
pub(crate) async fn keep_reporting(station: &Station) {
    let news = || {
        let board = station.board.snapshot();
        (board.problems.len(), Vec::from_iter(board.cameras.iter().map(|it| it.state)))
    };
    loop {
        let (sent_at, told) = (Instant::now(), news());
        report(station).await;
        if station.link.is_online() {
            // Prepares for days without a network. An upload reports it if this keeps failing.
            let _unknown = timeout(ANSWER_TIME_MAX, async {
                (station.zone(None).await, station.keys().await)
            })
            .await;
        }
        sleep(TICK).await;
        while station.link.is_online()
            && sent_at.elapsed() < station.config.report_every
            && (sent_at.elapsed() < NEWS_PAUSE || news() == told)
        {
            sleep(TICK).await;
        }
    }
}

pub(crate) async fn report(station: &Station) {
    let _turn = station.reporting.lock().await;
    let answer = timeout(ANSWER_TIME_MAX, station.client().report_station(&compose(station))).await;
    match answer.map_or(Err(StationError::Offline), |it| Ok(it?)) {
        Ok(mut status) => {
            station.link.set_online(true);
            station.resolved(CLUSTER);
            status.problems.retain(|it| it.kind == ProblemKind::RecorderUnregistered);
            station.board.note_answer(status.problems);
        }
        Err(error) if error.is_of_link() || error.kind() == ErrorKind::Unavailable => {
            station.link.set_online(false);
            station.board.report(ProblemKind::GatewayUnreachable, CLUSTER, error);
        }
        Err(error) => {
            station.link.set_online(true);
            station.board.resolve(ProblemKind::GatewayUnreachable, CLUSTER);
            station.board.report(ProblemKind::Rejected, CLUSTER, format!("health report: {error}"));
        }
    }
}

pub(crate) fn compose(station: &Station) -> StationReport {
    let (board, spool) = (station.board.snapshot(), station.spool.as_ref());
    let waiting: Backlog =
        board.cameras.iter().map(|it| it.waiting).chain(spool.map(|it| it.backlog())).sum();
    let of_state = || system::space(&station.config.state).map(|it| (it.free, it.total));
    let mut report = StationReport::default();
    env!("CARGO_PKG_VERSION").clone_into(&mut report.version);
    report.interval_seconds = station.config.report_every.as_secs() as u32;
    (report.waiting_files, report.waiting_bytes) = (waiting.files, waiting.bytes);
    report.oldest_waiting_since = waiting.since;
    (report.free_bytes, report.total_bytes) = spool.map(|it| it.space()).or_else(of_state).unzip();
    report.cameras = board.cameras.iter().filter(|it| !it.is_folder).count() as u32;
    report.problems = board.problems;
    // If this report arrives, these are over.
    report.problems.retain(|it| it.subject != CLUSTER);
    report.time = Some(now());
    report
}
