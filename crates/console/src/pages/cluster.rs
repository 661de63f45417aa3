use askama::Template;
use axum::response::Response;
use custos_core::{
    ClusterStatus, DiskState, DiskStatus, NodeStatus,
    health::{ClusterAlarmKind, HealthIssue, Severity},
    records::Setting,
};

use super::Visit;
use crate::{
    failure::Failure,
    page::{Page, render},
    throughput::SAMPLES,
};

/// The lowest end of the vertical axis, so that idle traffic does not fill a plot.
const SCALE_MIN: u64 = 1 << 20;

#[derive(Template)]
#[template(path = "cluster.html")]
struct ClusterScreen {
    page: Page,
    status: ClusterStatus,
    issues: Vec<HealthIssue>,
    recommended: Vec<Setting>,
    plots: Vec<Plot>,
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
    /// The message of an issue is English, but the kind of an alarm has a name in both languages.
    fn alarm_name(&self, issue: &HealthIssue) -> Option<String> {
        ClusterAlarmKind::from_name(issue.kind).map(|it| self.page.name(it))
    }

    fn severity(issue: &HealthIssue) -> &'static str {
        if issue.severity == Severity::Error { "error" } else { "notice" }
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

pub(crate) async fn show(Visit { console, page, .. }: Visit) -> Result<Response, Failure> {
    let (status, shared) = console.gateway.cluster_status_with_shared_disks().await?;
    let mut issues = HealthIssue::all_of(&status);
    issues.extend(shared.iter().map(|disks| HealthIssue::of_shared_file_system(disks)));
    issues.extend(console.gateway.alarms().await?.into_iter().map(HealthIssue::from));
    issues.sort_by_key(|it| it.severity);
    let recommended = console.gateway.recommended_settings().await?;
    let titles = [
        page.t("Uploads to this gateway", "本网关上传"),
        page.t("Playback from this gateway", "本网关回放"),
        page.t("Repair in the cluster", "集群修复"),
    ];
    let plots = titles.into_iter().zip(console.throughput.series());
    let plots = plots.map(|(title, rates)| Plot::new(title, &rates)).collect();
    Ok(render(&ClusterScreen { page, issues, recommended, status, plots }))
}
