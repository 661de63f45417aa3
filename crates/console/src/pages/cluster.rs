use askama::Template;
use axum::response::Response;
use custos_core::{
    ClusterStatus, DiskState, DiskStatus, NodeStatus,
    derived::MediaStatus,
    health::{Alarm, AlarmKind, Severity},
    records::Setting,
};

use super::Visit;
use crate::{
    Console,
    failure::Failure,
    page::{Page, render},
    throughput::SAMPLES,
};

/// The lowest end of the vertical axis, so that idle traffic does not fill a plot.
const SCALE_MIN: u64 = 1 << 20;

#[derive(Template)]
#[template(path = "cluster/cluster.html")]
struct ClusterScreen {
    page: Page,
    status: ClusterStatus,
    alarms: Vec<Alarm>,
    recommended: Vec<Setting>,
    plots: Vec<Plot>,
    /// `None` until all servers are upgraded.
    media: Option<MediaStatus>,
}

/// Rates in bytes a second.
struct Plot {
    title: &'static str,
    current: u64,
    scale: u64,
    /// Of a polygon that is [`SAMPLES`] wide and 100 high.
    points: String,
}

impl Plot {
    fn new(title: &'static str, rates: &[u64]) -> Self {
        let scale = rates.iter().copied().fold(SCALE_MIN, u64::max).next_power_of_two();
        let first = SAMPLES - rates.len();
        let steps = (first..).zip(rates).map(|(x, rate)| {
            let y = 100 - (rate * 100).div_ceil(scale);
            format!("{x},{y} {},{y} ", x + 1)
        });
        let points = format!("{first},100 {}{SAMPLES},100", steps.collect::<String>());
        Self { title, current: rates.last().copied().unwrap_or(0), scale, points }
    }
}

impl ClusterScreen {
    /// Returns the headline and the advice. The message of an alarm is English.
    fn meaning(&self, alarm: &Alarm) -> (String, &'static str) {
        let [headline, advice] = alarm.kind.text_ids().map(|id| self.page.t(&id));
        let name = AlarmKind::REPORTED.contains(&alarm.kind).then(|| self.page.name(&alarm.kind));
        (name.unwrap_or_else(|| headline.to_owned()), advice)
    }

    fn disks(&self) -> Vec<(&NodeStatus, &DiskStatus)> {
        let mut disks: Vec<_> = self.status.disks().collect();
        disks.sort_by_key(|&(node, disk)| (&node.name, &disk.name));
        disks
    }

    fn disk_state(disk: &DiskStatus) -> &'static str {
        match &disk.report {
            _ if disk.state != DiskState::InService => disk.state.name(),
            None => "unreachable",
            Some(report) if report.offline.is_some() => "offline",
            Some(report) if report.suspect.is_some() => "suspect",
            Some(_) => disk.state.name(),
        }
    }
}

impl Page {
    /// Translates the names that a server gives its disks, such as `disk 0` and `custos-1/disk 0`.
    fn disk(&self, name: &str) -> String {
        name.replace("disk ", &format!("{} ", self.t("cluster-disk-prefix")))
    }
}

/// Returns the status and all alarms, errors first.
pub(super) async fn read(console: &Console) -> Result<(ClusterStatus, Vec<Alarm>), Failure> {
    let (status, shared) = console.gateway.cluster_status_with_shared_disks().await?;
    let mut alarms = Alarm::all_of(&status);
    alarms.extend(shared.iter().map(|disks| Alarm::of_shared_file_system(disks)));
    alarms.extend(console.gateway.alarms().await?);
    alarms.sort_by_key(|alarm| alarm.severity);
    Ok((status, alarms))
}

pub(crate) async fn show(Visit { console, page, .. }: Visit) -> Result<Response, Failure> {
    let (status, alarms) = read(&console).await?;
    let recommended = console.gateway.recommended_settings().await?;
    let media = console.gateway.media_status().await.ok();
    let titles = [
        page.t("cluster-plot-uploads"),
        page.t("cluster-plot-playback"),
        page.t("cluster-plot-repair"),
    ];
    let plots = titles.into_iter().zip(console.throughput.series());
    let plots = plots.map(|(title, rates)| Plot::new(title, &rates)).collect();
    Ok(render(&ClusterScreen { page, alarms, recommended, status, plots, media }))
}
