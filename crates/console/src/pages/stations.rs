//! The stations and their health, and the newest rules of dispatch lists.

use std::collections::HashMap;

use askama::Template;
use axum::response::Response;
use custos_core::{
    records::{InviteStation, Record, RecordKind, Station, UpdateStation},
    station::{StationState, StationStatus, problem},
};
use custos_ledger::{
    filing::{ListRules, RulePage},
    tokens::Permission,
};
use serde_json::json;

use super::{
    Visit,
    directory::{Pending, Units, name_in_use},
    submission::Submission,
};
use crate::{
    failure::Failure,
    page::{Page, render},
    table::{Button, Cell, Table, Tone},
};

const RULES_MAX: usize = 50;

#[derive(Template)]
#[template(path = "filing/stations.html")]
struct StationsScreen {
    page: Page,
    stations: Stations,
    units: Units,
    dispatch: RulePage,
    pending: Pending,
}

pub(super) struct Stations {
    /// Most urgent first.
    pub(super) statuses: Vec<StationStatus>,
    /// Of the stations that the viewer may change.
    revisions: HashMap<String, u32>,
    can_join: bool,
}

impl Stations {
    pub(super) async fn read(visit: &Visit) -> Result<Self, Failure> {
        let mut statuses = visit.console.gateway.stations(&visit.actor).await?;
        statuses.sort_by_key(|it| it.state);
        let mut revisions = HashMap::new();
        if visit.page.may(Permission::Register) {
            let records = visit.every(RecordKind::Station).await?;
            revisions.extend(records.iter().map(|it| (it.record.id().to_owned(), it.version)));
        }
        Ok(Self { statuses, revisions, can_join: visit.console.gateway.can_join_stations() })
    }

    pub(super) fn brief_table(&self, page: &Page, units: &Units, rows_max: usize) -> Table {
        let row = |it| ([name(page, units, it), state(page, it)], self.buttons(page, it));
        let headings = [page.t("Station", "采集站"), page.t("State", "状态")];
        Table::new(page, headings, self.statuses.iter().take(rows_max).map(row))
    }

    fn buttons(&self, page: &Page, station: &StationStatus) -> Vec<Button> {
        let Some(revision) = self.revisions.get(&station.id) else { return Vec::new() };
        let button = |dialog, label| {
            Button::opens(dialog, label)
                .with("id", &station.id)
                .with("summary", &station.id)
                .with("org_unit", station.org_unit.as_deref().unwrap_or_default())
        };
        let edit = button("edit-station", page.t("Edit", "编辑"))
            .with("revision", revision)
            .with("active", station.state != StationState::Inactive);
        let join = self.can_join.then(|| button("join-again", page.t("New code", "重新接入")));
        join.into_iter().chain([edit]).collect()
    }
}

fn name(page: &Page, units: &Units, station: &StationStatus) -> Cell {
    let unit = station.org_unit.as_ref().map(|it| units.title(it));
    Cell::text(&station.id).note(unit.unwrap_or(page.t("Not registered", "未登记")))
}

fn state(page: &Page, station: &StationStatus) -> Cell {
    let cell = match station.state {
        StationState::Silent => Cell::tag(Tone::Alert, page.t("Silent", "失联")),
        StationState::Behind => Cell::tag(Tone::Alert, page.t("Behind", "上传积压")),
        StationState::Problems => Cell::tag(Tone::Alert, page.t("Has problems", "有异常")),
        StationState::Ok => Cell::tag(Tone::Good, page.t("Healthy", "正常")),
        StationState::NoAgent => Cell::tag(Tone::Alert, page.t("Never reported", "从未上报")),
        StationState::Inactive => Cell::tag(Tone::Plain, page.t("Inactive", "已停用")),
        _ => Cell::tag(Tone::Plain, page.t("Unknown", "未知")),
    };
    match station.reported_at {
        Some(time) => cell.note(page.t("Last report", "最近上报")).time(time),
        None if station.state == StationState::NoAgent => {
            cell.note(page.t("Join it, and start its agent.", "请完成接入并启动采集程序。"))
        }
        None => cell,
    }
}

impl StationsScreen {
    fn table(&self) -> Table {
        let Self { page, stations, units, .. } = self;
        let row = |station: &StationStatus| {
            let report = station.report.as_ref();
            let cell = |text: Option<String>| Cell::text(text.unwrap_or_default());
            let cells = [
                name(page, units, station),
                state(page, station),
                cell(report.map(|it| match it.waiting_files {
                    0 => "0".to_owned(),
                    files => format!("{files} ({})", page.size(&it.waiting_bytes)),
                })),
                cell(station.oldest_waiting_seconds.map(|it| self.waited(&it))),
                cell(report.and_then(|it| it.free_bytes).map(|it| page.size(&it))),
                cell(station.clock_ahead_ms.map(|it| self.offset(&it))),
                cell(report.map(|it| it.version.clone())),
            ];
            (cells, stations.buttons(page, station))
        };
        let headings = [
            page.t("Station", "采集站"),
            page.t("State", "状态"),
            page.t("Waiting files", "待传文件"),
            page.t("Longest wait", "最长等待"),
            page.t("Free", "可用"),
            page.t("Clock", "时钟偏差"),
            page.t("Version", "版本"),
        ];
        Table::new(page, headings, stations.statuses.iter().map(row))
            .if_empty(page.t("No station is in use yet.", "还没有已生效的采集站。"))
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
            problem::EVIDENCE_LOST => {
                ("Server cannot read a sealed file", "服务器无法读取已封存的文件")
            }
            problem::FOOTAGE_HIDDEN => {
                ("Recording is hidden or in a trash", "音视频被隐藏或在回收站中")
            }
            problem::NOT_DELETED => {
                ("Files may be in use, and stay", "无法确认文件已写完，未予删除")
            }
            problem::FILE_GROWING => ("File is still being written", "文件仍在写入"),
            problem::GATEWAY_UNREACHABLE => ("Gateway is unreachable", "无法连接服务器"),
            problem::INTERRUPTED => ("Agent was interrupted", "采集程序曾意外中断"),
            problem::MOUNT_FAILED => ("Camera cannot be mounted", "无法挂载记录仪"),
            problem::NAME_COLLISION => ("Files have the same name", "文件重名"),
            problem::NOT_UNDERSTOOD => ("File name is not understood", "无法识别文件名"),
            problem::RENEWAL_FAILED => ("Certificate cannot be renewed", "证书无法续期"),
            problem::RECORDER_UNREGISTERED => ("Recorder is not registered", "记录仪未登记"),
            problem::REJECTED => ("Upload was rejected", "上传被拒绝"),
            problem::SPACE_LOW => ("Little free space", "可用空间不足"),
            problem::SPOOL_FULL => ("Spool is full", "暂存区已满"),
            problem::STATION_CLOCK_WRONG => ("Station clock is wrong", "采集站时钟有误"),
            problem::UNREADABLE => ("File cannot be read", "文件无法读取"),
            problem::WRONG_RECEIPT => ("Gateway sent a wrong receipt", "服务器返回的回执有误"),
            _ => ("Another problem", "其他异常"),
        };
        self.page.t(english, chinese).to_owned()
    }
}

pub(crate) async fn show(visit: Visit) -> Result<Response, Failure> {
    visit.console.gateway.check_has_filing().await?;
    let (stations, units, pending) = tokio::try_join!(
        Stations::read(&visit),
        Units::read(&visit),
        Pending::read(&visit, &[RecordKind::Station])
    )?;
    let before = visit.query.parse("before")?;
    let dispatch =
        visit.read(ListRules { before, limit: RULES_MAX, ..ListRules::default() }).await?;
    Ok(render(&StationsScreen { page: visit.page, stations, units, dispatch, pending }))
}

pub(crate) async fn save(sent: Submission) -> Result<Response, Failure> {
    let (id, org_unit) = (sent.form.text("id"), sent.form.text("org_unit"));
    let active = sent.form.parse("active")?.unwrap_or(true);
    sent.save(UpdateStation { station: Station { id, org_unit, active } }).await
}

/// Lets a new station join, or with `again` a known one. A gateway without an issuer only registers it.
pub(crate) async fn invite(sent: Submission) -> Result<Response, Failure> {
    let Submission { visit: Visit { console, page, .. }, form } = &sent;
    let (station, org_unit) = (form.text("id"), form.text("org_unit"));
    if !form.has("again") && sent.existing(RecordKind::Station, &station).await?.is_some() {
        return Err(name_in_use("id"));
    }
    if !console.gateway.can_join_stations() {
        return save(sent).await;
    }
    let code =
        console.gateway.new_join_code(blake3::hash(sent.secret()?.as_bytes()).into()).await?;
    let respond = |records: &[Record]| {
        let summary = match records {
            [Record::Change(_)] => page.t(
                "Another administrator must first approve the station under Approvals. Then install Custos on its computer, and run this command there as root.",
                "须先由另一位管理员在“审批”中批准。然后在采集站计算机上安装 Custos，并以系统管理员身份运行此命令。",
            ),
            _ => page.t(
                "Install Custos on the computer of the station, and run this command there as root.",
                "请在采集站计算机上安装 Custos，并以系统管理员身份运行此命令。",
            ),
        };
        json!({ "dialog": "join", "summary": summary, "secret": code.command })
    };
    let command = InviteStation { station, org_unit, code_key: code.code_key.clone() };
    sent.send(vec![(command.into(), None)], respond).await
}
