//! The console for browsers, and playback over HTTP (`docs/reference/console.md`, ADR 22).
//!
//! Owns URLs, cookies, HTML, and the scripts in `assets/`. Must not know sockets and TLS, and
//! decides nothing about access: each request asks the ledger through the gateway.
//!
//! Start reading at [`Console::router`].

mod account;
mod actions;
mod advice;
mod assets;
mod consequences;
mod explanations;
mod failure;
mod finding_texts;
mod form;
mod joining;
mod links;
mod names;
mod page;
mod pages;
mod range;
mod session;
mod sign_on;
mod signing;
mod table;
mod tabs;
mod throttles;
mod throughput;
mod uploads;
mod viewing;
mod wording;

use std::{
    path::PathBuf,
    sync::{Arc, OnceLock, atomic::AtomicBool},
};

use axum::{
    Router,
    extract::{DefaultBodyLimit, Request, State},
    http::{HeaderName, HeaderValue, StatusCode, header},
    middleware::{Next, from_fn_with_state},
    response::Response,
    routing::{get, post},
};
use custos_core::{
    Actor, Rejection, RejectionCode, Rule,
    records::{Record, RecordKind, RecordsPolicy},
};
use custos_gateway::Gateway;
use custos_transport::WebClient;

pub use crate::pages::start::precautions::{BackupPlace, Precautions};
pub use crate::throttles::{ClientAddress, Throttles};
use crate::{failure::Failure, page::Page, throughput::Throughput};

/// Longest body of a form. A note can have 12 KiB in the encoding of forms.
const BODY_BYTES_MAX: usize = 32 << 10;

/// Options of the console.
#[derive(Clone)]
pub struct ConsoleOptions {
    /// Where browsers reach it: scheme, host and port.
    pub url: String,
    /// Has the certificates of the cluster's authority, if browsers must trust it.
    pub authority: Option<PathBuf>,
    /// URL of map tiles with `{z}`, `{x}` and `{y}`. Without it, a GPS track has no background.
    pub tile_url: Option<String>,
    /// Has the secret of the client at the provider of single sign-on, if that needs one.
    pub client_secret_file: Option<PathBuf>,
    /// What the page First steps says about the server.
    pub precautions: Precautions,
}

/// The console of a gateway. Clones share their state.
#[derive(Clone)]
pub struct Console {
    gateway: Gateway,
    options: Arc<ConsoleOptions>,
    throttles: Arc<Throttles>,
    throughput: Arc<Throughput>,
    /// For the provider of single sign-on.
    web: Arc<OnceLock<WebClient>>,
    /// A setup never begins again, so pages stop asking for it.
    is_past_setup: Arc<AtomicBool>,
}

impl Console {
    /// Creates a console.
    #[must_use]
    pub fn new(gateway: Gateway, options: ConsoleOptions, throttles: Throttles) -> Self {
        Self {
            gateway,
            options: Arc::new(options),
            throttles: Arc::new(throttles),
            throughput: Arc::default(),
            web: Arc::default(),
            is_past_setup: Arc::default(),
        }
    }

    /// Samples the throughput of the gateway for its plots. Never returns.
    pub async fn record_throughput(self) {
        self.throughput.record(self.gateway.metrics()).await;
    }

    /// Returns the handler of all requests. Each must have its [`ClientAddress`].
    pub fn router(self) -> Router {
        let signed_in = Router::new()
            .route("/", get(pages::start::home::show))
            .route("/first-steps", get(pages::start::first_steps::show))
            .route("/agency", post(pages::directory::units::save_agency))
            .route("/units", get(pages::directory::units::show).post(pages::directory::units::save))
            .route(
                "/people",
                get(pages::directory::people::show).post(pages::directory::people::save),
            )
            .route("/people/invite", post(pages::directory::people::invite))
            .route("/people/uninvite", post(pages::directory::people::uninvite))
            .route("/people/block", post(pages::directory::people::block))
            .route(
                "/upload",
                get(pages::evidence::upload::show).post(uploads::open).put(uploads::receive),
            )
            .route("/upload/cancel", post(uploads::cancel))
            .route("/tasks", get(pages::start::tasks::show))
            .route("/search", get(pages::evidence::search::show))
            .route("/evidence/{id}", get(pages::evidence::show))
            .route("/side-by-side", get(pages::evidence::side_by_side::show))
            .route("/case", get(pages::cases::case::show))
            .route("/reviews", get(pages::supervision::reviews::show))
            .route("/samples/{id}", get(pages::supervision::reviews::sample))
            .route("/samples/{id}/next", get(pages::supervision::reviews::next))
            .route("/review/{id}", get(pages::supervision::reviews::review))
            .route("/findings/{id}", get(pages::supervision::findings::show))
            .route("/statistics", get(pages::supervision::statistics::show))
            .route("/statistics/records", get(pages::supervision::statistics::records))
            .route("/assessment", get(pages::supervision::statistics::assessment))
            .route(
                "/stations",
                get(pages::filing::stations::show).post(pages::filing::stations::save),
            )
            .route("/stations/invite", post(pages::filing::stations::invite))
            .route("/cluster", get(pages::cluster::show))
            .merge(pages::administration::routes())
            .merge(pages::approvals::routes())
            .merge(pages::evidence::transcript::routes())
            .merge(viewing::signed_in_routes())
            .merge(pages::cases::routes())
            .merge(pages::grants::grant::routes())
            .merge(pages::grants::routes())
            .merge(pages::redaction::routes())
            .merge(pages::retention::holds::routes())
            .merge(pages::retention::expiring::routes())
            .merge(pages::retention::dispositions::routes())
            .route("/actions/{name}", post(actions::perform))
            .merge(account::signed_in_routes())
            .route_layer(from_fn_with_state(self.clone(), session::require));
        Router::new()
            .route("/sign-in", get(session::sign_in_page).post(session::sign_in))
            .route("/sign-on", get(sign_on::authorization))
            .route("/sign-on/logout", post(sign_on::logout))
            .route(
                "/share/{secret}",
                get(pages::grants::share::show).post(pages::grants::share::enter_code),
            )
            .route("/links/{secret}/{resource}", get(links::serve))
            .route("/assets/{version}/{name}", get(assets::serve))
            .route("/worker.js", get(assets::worker))
            .route("/help", get(pages::start::help::start))
            .route("/help/{name}", get(pages::start::help::show))
            .route("/help/pictures/{name}", get(pages::start::help::serve_picture))
            .route("/trust", get(account::trust::show))
            .route("/trust/custos-ca.crt", get(account::trust::download))
            .route("/stations/authority", get(joining::authority))
            .route("/stations/certificate", post(joining::certificate))
            .merge(account::public_routes())
            .merge(viewing::public_routes())
            .merge(signed_in)
            .fallback(async || Failure::not_found())
            .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
            .layer(from_fn_with_state(self.clone(), frame))
            .layer(from_fn_with_state(self.clone(), throttles::wait_for_turn))
            .with_state(self)
    }

    async fn policy(&self, reader: &Actor) -> Result<RecordsPolicy, Failure> {
        match self.gateway.record(reader, RecordKind::Policy, RecordsPolicy::ID).await?.record {
            Record::Policy(policy) => Ok(policy),
            _ => Err(Failure::not_found()),
        }
    }

    fn is_https(&self) -> bool {
        self.options.url.starts_with("https:")
    }

    fn content_security_policy(&self) -> String {
        let tiles = self.options.tile_url.as_deref().unwrap_or_default();
        let tile_origin: Vec<_> = tiles.split('/').take(3).collect();
        format!(
            "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; \
             worker-src 'self'; media-src 'self' blob:; form-action 'self'; base-uri 'none'; \
             frame-src blob:; frame-ancestors 'none'; img-src 'self' {}",
            tile_origin.join("/")
        )
    }
}

/// Gives each request its [`Page`], formats failures, fills in names, and adds the headers of all responses.
async fn frame(State(console): State<Console>, mut request: Request, next: Next) -> Response {
    let page = Page::new(&console, request.uri().path(), request.headers());
    let accept = request.headers().get(header::ACCEPT).cloned();
    request.extensions_mut().insert(page.clone());
    let mut response = next.run(request).await;
    if response.status() == StatusCode::PAYLOAD_TOO_LARGE {
        let reason = format!("has more than {BODY_BYTES_MAX} bytes; a note can have at most 4096");
        let rejection = Rejection::new(RejectionCode::FieldTooLong, Rule::I10, "form", reason);
        response.extensions_mut().insert(Failure::Error(rejection.into()));
    }
    let page = response.extensions_mut().remove().unwrap_or(page);
    if let Some(failure) = Failure::take_from(&mut response) {
        failure.describe(page.clone(), accept.as_ref(), &mut response);
    }
    let response = consequences::describe(&page, response);
    let mut response = names::fill_in(&console, &page, response).await;
    let policy = console.content_security_policy();
    let defaults = [
        ("content-security-policy", policy.trim_end()),
        ("cache-control", "no-store"),
        ("referrer-policy", "no-referrer"),
        ("x-content-type-options", "nosniff"),
        ("cross-origin-opener-policy", "same-origin"),
        ("cross-origin-resource-policy", "same-origin"),
    ];
    for (name, value) in defaults {
        let value = HeaderValue::from_str(value).expect("the configuration has valid URLs");
        response.headers_mut().entry(HeaderName::from_static(name)).or_insert(value);
    }
    response
}
