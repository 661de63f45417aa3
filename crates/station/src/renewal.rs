//! Keeps the certificate of the station valid, and learns the addresses of new gateways (ADR 51). The
//! key of the station authenticates the request, so it also works after the certificate has expired.

use std::time::{Duration, Instant};

use custos_authority::{StationAddresses, StationAnswer, StationRequest};
use custos_core::{ErrorKind, station::ProblemKind, text::printable};
use custos_fsutil::{Readers, write_atomically};
use custos_gateway_client::ClientConfig;
use custos_transport::WebClient;
use rcgen::{CertificateParams, KeyPair};
use tokio::time::{sleep, timeout};

use crate::{
    Config, Station, StationError,
    agent::Connections,
    blocking,
    config::{RenewalConfig, read_text},
};

pub(crate) const ANSWER_BYTES_MAX: usize = 64 << 10;
const ANSWER_TIME_MAX: Duration = Duration::from_secs(15);
/// Pause while the cluster cannot be reached, for which the certificate can be the cause.
const RETRY_PAUSE: Duration = Duration::from_secs(15);
const ADDRESSES_MAX: usize = 16;
/// In the state directory: the addresses that the cluster has named last.
const ADDRESSES_FILE: &str = "addresses.json";
/// The subject of problems with the renewal.
const SUBJECT: &str = "certificate";

pub(crate) fn refused(url: &str, kind: ErrorKind, reason: impl ToString) -> StationError {
    let reason = printable::line(&reason.to_string());
    StationError::NoCertificate { url: printable::line(url), kind, reason }
}

pub(crate) fn request_for(key_pem: &str) -> Result<StationRequest, rcgen::Error> {
    let request = CertificateParams::default().serialize_request(&KeyPair::from_pem(key_pem)?)?;
    Ok(StationRequest { request: request.pem()?, current: None, proof: None })
}

/// Asks a console for a certificate.
pub(crate) async fn ask(
    console: &str,
    authorities: &[u8],
    request: &StationRequest,
) -> Result<StationAnswer, StationError> {
    let unavailable = |reason: String| refused(console, ErrorKind::Unavailable, reason);
    let url = format!("{}/stations/certificate", console.trim_end_matches('/'));
    let body = serde_json::to_vec(request).expect("it has only texts");
    let headers = [("content-type", "application/json"), ("accept", "application/json")];
    let post = async {
        let own = WebClient::trusting(authorities, ANSWER_BYTES_MAX);
        match own.post_with(&url, &headers, body.clone()).await {
            // A console can have the certificate of an authority that browsers know.
            Err(error) => {
                let public = blocking(|| WebClient::new(ANSWER_BYTES_MAX)).await;
                public.post_with(&url, &headers, body).await.or(Err(error))
            }
            response => response,
        }
    };
    let response = timeout(ANSWER_TIME_MAX, post).await;
    let response = response.map_err(|_| unavailable("it does not respond".to_owned()))?;
    let response = response.map_err(|it| unavailable(it.reason))?;
    let kind = match response.status {
        200 => {
            return serde_json::from_slice(&response.body)
                .map_err(|it| unavailable(it.to_string()));
        }
        403 => ErrorKind::PermissionDenied,
        409 => ErrorKind::FailedPrecondition,
        _ => ErrorKind::Unavailable,
    };
    let failure: serde_json::Value = serde_json::from_slice(&response.body).unwrap_or_default();
    let status = format!("status {}", response.status);
    Err(refused(console, kind, failure["detail"].as_str().unwrap_or(&status)))
}

/// Never returns.
pub(crate) async fn keep_renewing(station: &Station) {
    let Some(config) = &station.config.renewal else { return std::future::pending().await };
    loop {
        renew(station).await;
        let (asked_at, pause) = (Instant::now(), RETRY_PAUSE.min(config.every));
        sleep(pause).await;
        while station.link.is_online() && asked_at.elapsed() < config.every {
            sleep(pause).await;
        }
    }
}

/// Asks the consoles in turn, until one confirms or replaces the certificate.
pub(crate) async fn renew(station: &Station) {
    let Some(config) = &station.config.renewal else { return };
    let (known, mut failure) = (known_addresses(&station.config), None);
    for console in merged(config.consoles.iter().map(String::as_str), &known.consoles) {
        match renew_at(station, config, console, &known).await {
            Ok(()) => return station.resolved(SUBJECT),
            Err(error) => failure = failure.or(Some(error)),
        }
    }
    if let Some(error) = failure {
        station.board.report(ProblemKind::RenewalFailed, SUBJECT, error);
    }
}

async fn renew_at(
    station: &Station,
    config: &RenewalConfig,
    console: &str,
    known: &StationAddresses,
) -> Result<(), StationError> {
    let before = station.client_config();
    let mut request = request_for(&String::from_utf8_lossy(&before.key_pem))
        .map_err(|it| refused(console, ErrorKind::Invalid, it))?;
    request.current = Some(String::from_utf8_lossy(&before.certificate_pem).into_owned());
    let StationAnswer { certificate, addresses, .. } =
        ask(console, &before.ca_pem, &request).await?;
    let after = ClientConfig {
        certificate_pem: certificate.clone().into_bytes(),
        ..with_gateways(&station.configured_client, &addresses)
    };
    if after != before {
        // This also checks the answer. Running transfers keep their connections.
        let connections = Connections::open(after, station.config.jobs)?;
        *station.connections.lock() = connections;
        tracing::info!(console, "the certificate or the list of gateways was renewed");
    }
    let list = (addresses != *known).then(|| serde_json::to_string(&addresses).expect("texts"));
    let (path, list_path) = (config.certificate.clone(), station.config.state.join(ADDRESSES_FILE));
    blocking(move || {
        let certificate = Some(certificate).filter(|it| read_text(&path).ok().as_ref() != Some(it));
        for (text, path) in list.zip(Some(list_path)).into_iter().chain(certificate.zip(Some(path)))
        {
            write_atomically(&path, text.as_bytes(), Readers::Everyone)
                .map_err(StationError::file(&path))?;
        }
        Ok(())
    })
    .await
}

/// The next answer replaces a missing or damaged file.
pub(crate) fn known_addresses(config: &Config) -> StationAddresses {
    let read = |_| serde_json::from_str(&read_text(&config.state.join(ADDRESSES_FILE)).ok()?).ok();
    config.renewal.as_ref().and_then(read).unwrap_or_default()
}

/// The configured gateways stay first.
pub(crate) fn with_gateways(client: &ClientConfig, known: &StationAddresses) -> ClientConfig {
    ClientConfig {
        endpoint: merged(client.endpoints(), &known.gateways).join(","),
        ..client.clone()
    }
}

fn merged<'a>(configured: impl Iterator<Item = &'a str>, learned: &'a [String]) -> Vec<&'a str> {
    let mut all = Vec::from_iter(configured);
    for address in learned.iter().take(ADDRESSES_MAX) {
        if address.starts_with("https://") && !all.contains(&address.as_str()) {
            all.push(address);
        }
    }
    all
}
