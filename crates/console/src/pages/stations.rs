//! The health of stations, and the newest rules of dispatch lists.

use askama::Template;
use axum::response::Response;
use custos_core::station::{StationState, StationStatus, problem};
use custos_ledger::filing::{ListRules, RulePage};

use super::Visit;
use crate::{
    failure::Failure,
    page::{Page, render},
};

const RULES_MAX: usize = 50;

#[derive(Template)]
#[template(path = "stations.html")]
struct StationsScreen {
    page: Page,
    stations: Vec<StationStatus>,
    dispatch: RulePage,
}

impl StationsScreen {
    /// Returns the class and the text of a tag.
    fn state(&self, station: &StationStatus) -> (&'static str, &'static str) {
        let page = &self.page;
        match station.state {
            StationState::Silent => ("alert", page.t("Silent", "失联")),
            StationState::Behind => ("alert", page.t("Behind", "上传积压")),
            StationState::Problems => ("alert", page.t("Has problems", "有异常")),
            StationState::Ok => ("on", page.t("Healthy", "正常")),
            StationState::NoAgent => ("", page.t("Never reported", "从未上报")),
            StationState::Inactive => ("", page.t("Inactive", "已停用")),
            _ => ("", page.t("Unknown", "未知")),
        }
    }

    fn waited(&self, seconds: &u64) -> String {
        match seconds / 60 {
            minutes @ ..120 => format!("{minutes} {}", self.page.t("min", "分钟")),
            minutes => format!("{} {}", minutes / 60, self.page.t("h", "小时")),
        }
    }

    fn offset(&self, ms: &i64) -> String {
        format!("{:+} {}", ms / 1000, self.page.t("s", "秒"))
    }

    fn problem(&self, kind: &str) -> String {
        let (english, chinese) = match kind {
            problem::CAMERA_PULLED => ("Camera removed too early", "记录仪被提前拔出"),
            problem::CARD_FULL => ("Card is full", "存储卡已满"),
            problem::CARD_READ_ONLY => ("Card is read-only", "存储卡只读"),
            problem::CLOCK_WRONG => ("Camera clock is wrong", "记录仪时钟有误"),
            problem::FILE_GROWING => ("File is still being written", "文件仍在写入"),
            problem::GATEWAY_UNREACHABLE => ("Gateway is unreachable", "无法连接网关"),
            problem::INTERRUPTED => ("Agent was interrupted", "采集程序曾意外中断"),
            problem::MOUNT_FAILED => ("Camera cannot be mounted", "无法挂载记录仪"),
            problem::NAME_COLLISION => ("Files have the same name", "文件重名"),
            problem::NOT_UNDERSTOOD => ("File name is not understood", "无法识别文件名"),
            problem::RECORDER_UNREGISTERED => ("Recorder is not registered", "记录仪未登记"),
            problem::REJECTED => ("Upload was rejected", "上传被拒绝"),
            problem::SPACE_LOW => ("Little free space", "可用空间不足"),
            problem::SPOOL_FULL => ("Spool is full", "暂存区已满"),
            problem::STATION_CLOCK_WRONG => ("Station clock is wrong", "采集站时钟有误"),
            problem::UNREADABLE => ("File cannot be read", "文件无法读取"),
            problem::WRONG_RECEIPT => ("Gateway sent a wrong receipt", "网关返回的回执有误"),
            _ => return self.page.name(kind),
        };
        self.page.t(english, chinese).to_owned()
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.console.gateway.check_has_filing().await?;
    let mut stations = visit.console.gateway.stations(&visit.actor).await?;
    stations.sort_by_key(|it| it.state);
    let before = visit.query.parse("before")?;
    let dispatch =
        visit.read(ListRules { before, limit: RULES_MAX, ..ListRules::default() }).await?;
    Ok(render(&StationsScreen { page: visit.page, stations, dispatch }))
}
