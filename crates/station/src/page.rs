//! The page for the screen at the dock. It shows Chinese and English together, and changes nothing.

use std::{net::SocketAddr, sync::Arc};

use askama::Template;
use axum::{
    Router,
    extract::State,
    http::header::{CACHE_CONTROL, CONTENT_TYPE},
    response::IntoResponse,
    routing::get,
};
use custos_core::{
    station::{StationProblem, problem},
    text,
};
use serde::Serialize;
use tokio::net::TcpListener;
use tracing::info;

use crate::{
    Station, StationError,
    board::{Backlog, CameraState, CameraStatus, Snapshot},
    link::Limit,
};

const PROBLEMS_SHOWN: usize = 12;

#[derive(Template, Serialize)]
#[template(path = "status.html")]
struct Page {
    station: String,
    #[serde(flatten)]
    board: Snapshot,
    online: bool,
    paused: bool,
    spool: Option<Backlog>,
}

pub(crate) async fn listen(address: SocketAddr) -> Result<TcpListener, StationError> {
    let error = |source| StationError::Listen { address, source };
    let listener = TcpListener::bind(address).await.map_err(error)?;
    info!("the status page is at http://{}", listener.local_addr().map_err(error)?);
    Ok(listener)
}

pub(crate) async fn serve(
    listener: TcpListener,
    station: Arc<Station>,
) -> Result<(), StationError> {
    let address = station.config.status;
    let routes = Router::new().route("/", get(html)).route("/status.json", get(json));
    let served = axum::serve(listener, routes.with_state(station)).await;
    served.map_err(|source| StationError::Listen { address, source })
}

async fn html(State(station): State<Arc<Station>>) -> impl IntoResponse {
    let page = Page::of(&station).render().expect("all values can be formatted");
    ([(CONTENT_TYPE, "text/html; charset=utf-8"), (CACHE_CONTROL, "no-store")], page)
}

async fn json(State(station): State<Arc<Station>>) -> impl IntoResponse {
    let json = serde_json::to_string(&Page::of(&station)).expect("all keys are text");
    ([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], json)
}

impl Page {
    fn of(station: &Station) -> Self {
        Self {
            station: station.name.clone(),
            board: station.board.snapshot(),
            online: station.link.is_online(),
            paused: station.link.limit() == Limit::Pause,
            spool: station.spool.as_ref().map(|it| it.backlog()),
        }
    }

    fn problems(&self) -> Vec<(&'static str, &StationProblem)> {
        let all = self.board.problems.iter().chain(&self.board.cluster_problems);
        all.take(PROBLEMS_SHOWN).map(|it| (title(&it.kind), it)).collect()
    }

    fn omitted_problems(&self) -> usize {
        (self.board.problems.len() + self.board.cluster_problems.len())
            .saturating_sub(PROBLEMS_SHOWN)
    }
}

impl CameraStatus {
    /// Returns the class of its tile, and what to do in Chinese and in English.
    fn advice(&self) -> (&'static str, &'static str, &'static str) {
        match (self.state, self.is_folder) {
            (CameraState::Finished, true) => ("safe", "已全部上传", "All uploaded"),
            (CameraState::Copied, true) => ("wait", "已暂存", "Copied to the station"),
            (CameraState::Working, true) => ("busy", "正在上传", "Uploading"),
            (CameraState::Waiting, true) => ("wait", "等待上传", "Waiting to upload"),
            (CameraState::Finished, _) => ("safe", "可以取走", "Safe to remove"),
            (CameraState::Copied, _) => {
                ("safe", "可以取走（尚未清空）", "Safe to remove; not wiped yet")
            }
            (CameraState::Working, _) => ("busy", "请勿取走", "Do not remove"),
            (CameraState::Waiting, _) => ("wait", "等待上传，请勿取走", "Waiting; leave it docked"),
            (CameraState::Failed, _) => ("fault", "请联系管理员", "Call an administrator"),
        }
    }

    fn percent(&self) -> u64 {
        100 - (self.waiting.bytes * 100).div_ceil(self.bytes.max(1))
    }

    fn sizes(&self) -> String {
        format!("{} / {}", text::size(self.bytes - self.waiting.bytes), text::size(self.bytes))
    }
}

fn title(kind: &str) -> &'static str {
    match kind {
        problem::CAMERA_PULLED => "提前取走，请重新接入 Removed too early",
        problem::CARD_FULL => "存储卡已满 Card full",
        problem::CARD_READ_ONLY => "存储卡无法清空 Card cannot be wiped",
        problem::CLOCK_WRONG => "时钟有误 Wrong clock",
        problem::EVIDENCE_LOST => "服务器无法读取 Server cannot read it",
        problem::FOOTAGE_HIDDEN => "音视频被隐藏 Hidden recording",
        problem::NOT_DELETED => "未予删除 Not deleted",
        problem::FILE_GROWING => "文件仍在写入 File still growing",
        problem::NAME_COLLISION => "文件重名 Same file names",
        problem::RENEWAL_FAILED => "证书无法续期 Certificate cannot be renewed",
        problem::RECORDER_UNREGISTERED => "记录仪未登记 Recorder not registered",
        problem::INTERRUPTED => "曾意外中断 Interrupted",
        problem::WRONG_RECEIPT => "回执有误 Wrong receipt",
        problem::UNREADABLE => "无法读写 Cannot read or write",
        problem::NOT_UNDERSTOOD => "无法识别 Not understood",
        problem::MOUNT_FAILED => "无法挂载 Not mounted",
        problem::SPOOL_FULL => "暂存区已满 Spool full",
        problem::GATEWAY_UNREACHABLE => "无法连接 No connection",
        _ => "被拒绝 Rejected",
    }
}
