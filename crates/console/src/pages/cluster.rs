use askama::Template;
use axum::response::Response;
use custos_core::{
    ClusterStatus, DiskState, DiskStatus, NodeStatus,
    derived::MediaStatus,
    health::{self, ClusterAlarmKind, HealthIssue, Severity},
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
    issues: Vec<Issue>,
    recommended: Vec<Setting>,
    plots: Vec<Plot>,
    /// `None` until all servers are upgraded.
    media: Option<MediaStatus>,
}

/// A health issue, and the name of what has it.
pub(super) type Issue = (HealthIssue, String);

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
    /// Returns the headline and the advice. The message of an issue is English.
    fn meaning(&self, issue: &HealthIssue) -> (String, &'static str) {
        let [english, chinese] = health::meaning(issue.kind);
        let (headline, advice) = self.page.language.choose(english, chinese);
        let name = ClusterAlarmKind::from_name(issue.kind).map(|it| self.page.name(it));
        (name.unwrap_or_else(|| headline.to_owned()), advice)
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

impl Page {
    /// Translates the names that a server gives its disks, such as `disk 0` and `custos-1/disk 0`.
    fn disk(&self, name: &str) -> String {
        name.replace("disk ", self.t("disk ", "磁盘 "))
    }
}

/// Returns the status and all issues, errors first.
pub(super) async fn read(console: &Console) -> Result<(ClusterStatus, Vec<Issue>), Failure> {
    let (status, shared) = console.gateway.cluster_status_with_shared_disks().await?;
    let with_subject = |issue: HealthIssue| {
        let disk = status.disks().find(|(_, disk)| Some(disk.id) == issue.disk);
        let disk = disk.map(|(node, disk)| format!("{}/{}", node.name, disk.name));
        let subject = disk.or(issue.node.clone()).unwrap_or_default();
        (issue, subject)
    };
    let mut issues = Vec::from_iter(HealthIssue::all_of(&status).into_iter().map(with_subject));
    issues.extend(shared.iter().map(|it| (HealthIssue::of_shared_file_system(it), it.join(", "))));
    let alarms = console.gateway.alarms().await?;
    issues.extend(alarms.into_iter().map(|it| (HealthIssue::from(it.clone()), it.subject)));
    issues.sort_by_key(|it| it.0.severity);
    Ok((status, issues))
}

pub(crate) async fn show(Visit { console, page, .. }: Visit) -> Result<Response, Failure> {
    let (status, issues) = read(&console).await?;
    let recommended = console.gateway.recommended_settings().await?;
    let media = console.gateway.media_status().await.ok();
    let titles = [
        page.t("Uploads to this gateway", "本服务器上传"),
        page.t("Playback from this gateway", "本服务器播放"),
        page.t("Repair in the cluster", "自动修复"),
    ];
    let plots = titles.into_iter().zip(console.throughput.series());
    let plots = plots.map(|(title, rates)| Plot::new(title, &rates)).collect();
    Ok(render(&ClusterScreen { page, issues, recommended, status, plots, media }))
}
