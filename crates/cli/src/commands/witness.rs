//! Serves a witness over HTTP.

use std::sync::Arc;

use axum::{
    Router,
    extract::{DefaultBodyLimit, State},
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use custos_gateway_client::witness::{NotCosigned, Witness};
use parking_lot::Mutex;
use serde_json::json;
use tokio::{net::TcpListener, sync::mpsc, task::spawn_blocking};

use super::verify;
use crate::{
    args::WitnessArgs,
    error::{CliError, Result},
    output::Console,
    table,
};

/// Largest checkpoint with its proof: 32 KiB.
const CHECKPOINT_BYTES_MAX: usize = 32 << 10;
/// Warnings that wait for the terminal. Further ones are dropped.
const WARNINGS_QUEUED_MAX: usize = 64;

#[derive(Clone)]
struct Service {
    witness: Arc<Mutex<Witness>>,
    warnings: mpsc::Sender<String>,
}

/// Returns only with an error.
pub(super) async fn run(args: &WitnessArgs, console: &Console) -> Result<()> {
    let witness = Witness::open(&args.data, &args.name, verify::keys(&args.keys)?)?;
    let listener = TcpListener::bind(args.listen).await.map_err(|error| CliError::Argument {
        argument: "--listen",
        reason: format!("cannot listen on {}: {error}", args.listen),
    })?;
    let address = listener.local_addr().map_err(|source| CliError::Runtime { source })?;
    let (url, key) = (format!("http://{address}"), witness.verifier_key().to_string());
    let object = json!({ "url": url, "key": key });
    console.print(&object, table::fields(&[("url", url), ("key", key)]))?;
    console.set_consequence("the witness has stopped");

    let (warnings, mut received) = mpsc::channel(WARNINGS_QUEUED_MAX);
    let router = Router::new()
        .route(
            "/add-checkpoint",
            post(add_checkpoint).layer(DefaultBodyLimit::max(CHECKPOINT_BYTES_MAX)),
        )
        .route("/add-key-sets", post(add_key_sets))
        .route("/checkpoint", get(checkpoint))
        .route("/split", get(split))
        .with_state(Service { witness: Arc::new(witness.into()), warnings });
    let warn = async {
        while let Some(warning) = received.recv().await {
            console.warn(&warning);
        }
    };
    let (served, ()) = tokio::join!(axum::serve(listener, router).into_future(), warn);
    served.map_err(|source| CliError::Runtime { source })
}

impl Service {
    async fn call(
        self,
        work: impl FnOnce(&mut Witness) -> Result<String, NotCosigned> + Send + 'static,
    ) -> Response {
        let Self { witness, warnings } = self;
        let error = match spawn_blocking(move || work(&mut witness.lock())).await {
            Ok(Ok(text)) => return text.into_response(),
            Ok(Err(error)) => error,
            Err(_) => return StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        };
        let status = StatusCode::from_u16(error.status()).expect("a valid status");
        match error {
            NotCosigned::OtherSize(size) => {
                (status, [(CONTENT_TYPE, "text/x.tlog.size")], format!("{size}\n")).into_response()
            }
            // These messages name files of this machine.
            NotCosigned::Inconsistent(_) | NotCosigned::Io(_) => {
                let _ = warnings.try_send(error.to_string());
                (status, "the checkpoint was not cosigned\n").into_response()
            }
            _ => (status, format!("{error}\n")).into_response(),
        }
    }
}

async fn add_checkpoint(State(service): State<Service>, request: String) -> Response {
    let seconds = jiff::Timestamp::now().as_second().unsigned_abs();
    service.call(move |witness| witness.add_checkpoint(&request, seconds)).await
}

async fn add_key_sets(State(service): State<Service>, list: String) -> Response {
    service.call(move |witness| witness.add_key_sets(&list).map(|()| String::new())).await
}

async fn checkpoint(State(service): State<Service>) -> Response {
    service.call(|it| it.checkpoint().map(str::to_owned).ok_or(NotCosigned::UnknownLog)).await
}

/// Lets an honest leader learn of a second version that somebody else has shown to this witness.
async fn split(State(service): State<Service>) -> Response {
    let line = |size: &u64| format!("split {size}\n");
    service.call(move |it| Ok(it.splits()?.first().map(line).unwrap_or_default())).await
}
