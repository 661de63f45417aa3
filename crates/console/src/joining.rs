//! The requests of stations that have no valid certificate yet, or no longer (ADR 51).

use axum::{
    body::Bytes,
    extract::State,
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use custos_wire::WireError;

use crate::{Console, failure::Failure};

pub(crate) async fn authority(State(console): State<Console>) -> Result<String, Failure> {
    Ok(console.gateway.authorities_for_stations().await?)
}

pub(crate) async fn certificate(
    State(console): State<Console>,
    body: Bytes,
) -> Result<Response, Failure> {
    let request = serde_json::from_slice(&body)
        .map_err(|error| Failure::Error(WireError::invalid("body", error.to_string())))?;
    let answer = console.gateway.certify_station(request).await?;
    let json = serde_json::to_string(&answer).expect("it has only texts");
    Ok(([(CONTENT_TYPE, "application/json")], json).into_response())
}
