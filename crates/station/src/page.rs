//! The page for the screen at the dock. It shows two languages together, and changes nothing.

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
    station::{ProblemKind, StationProblem},
    text,
};
use custos_texts::Bilingual;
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

    fn problems(&self) -> Vec<(Bilingual, &StationProblem)> {
        let all = self.board.problems.iter().chain(&self.board.cluster_problems);
        all.take(PROBLEMS_SHOWN).map(|it| (title(&it.kind), it)).collect()
    }

    fn omitted_problems(&self) -> usize {
        (self.board.problems.len() + self.board.cluster_problems.len())
            .saturating_sub(PROBLEMS_SHOWN)
    }
}

impl CameraStatus {
    /// Returns the class of its tile, and what to do.
    fn advice(&self) -> (&'static str, Bilingual) {
        let (class, id) = match (self.state, self.is_folder) {
            (CameraState::Finished, true) => ("safe", "dock-folder-finished"),
            (CameraState::Copied, true) => ("wait", "dock-folder-copied"),
            (CameraState::Working, true) => ("busy", "dock-folder-working"),
            (CameraState::Waiting, true) => ("wait", "dock-folder-waiting"),
            (CameraState::Finished, _) => ("safe", "dock-camera-finished"),
            (CameraState::Copied, _) => ("safe", "dock-camera-copied"),
            (CameraState::Working, _) => ("busy", "dock-camera-working"),
            (CameraState::Waiting, _) => ("wait", "dock-camera-waiting"),
            (CameraState::Failed, _) => ("fault", "dock-failed"),
        };
        (class, Bilingual::text(id))
    }

    fn percent(&self) -> u64 {
        100 - (self.waiting.bytes * 100).div_ceil(self.bytes.max(1))
    }

    fn sizes(&self) -> String {
        format!("{} / {}", text::size(self.bytes - self.waiting.bytes), text::size(self.bytes))
    }
}

fn title(kind: &ProblemKind) -> Bilingual {
    match kind {
        ProblemKind::Other(_) => Bilingual::text("dock-problem-rejected"),
        _ => Bilingual::text(&format!("dock-problem-{kind}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_problem_has_a_title() {
        for kind in ProblemKind::ALL {
            assert!(!title(kind).english().starts_with("dock-"), "{kind}");
        }
    }
}
