//! The certificate of the cluster's authority, and how to make a browser trust it. It needs no session.

use askama::Template;
use aws_lc_rs::digest::{Algorithm, SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use axum::{
    Extension,
    extract::State,
    http::header::CONTENT_TYPE,
    response::{IntoResponse, Response},
};
use custos_core::ErrorKind;
use custos_wire::WireError;
use data_encoding::BASE64;

use crate::{
    Console,
    failure::Failure,
    form::Form,
    page::{Page, render},
};

#[derive(Template)]
#[template(path = "account/trust.html")]
struct TrustScreen {
    page: Page,
    /// There are two while an authority is replaced, and none if another has signed for the console.
    certificates: Vec<Certificate>,
}

/// In DER, so that the hash of the file is its fingerprint.
struct Certificate(Vec<u8>);

impl Certificate {
    async fn read_all(console: &Console) -> Result<Vec<Self>, Failure> {
        let Some(path) = &console.options.authority else { return Ok(Vec::new()) };
        let pem = tokio::fs::read_to_string(path).await.map_err(|error| {
            WireError::new(ErrorKind::Internal, format!("cannot read the file of tls.ca: {error}"))
        })?;
        let decode = |block: &str| {
            let digits: String = block.split('-').next()?.split_whitespace().collect();
            BASE64.decode(digits.as_bytes()).ok().map(Self)
        };
        Ok(pem.split("-----BEGIN CERTIFICATE-----").skip(1).filter_map(decode).collect())
    }

    fn hash(&self, algorithm: &'static Algorithm) -> String {
        let hash = digest(algorithm, &self.0);
        Vec::from_iter(hash.as_ref().iter().map(|it| format!("{it:02X}"))).join(":")
    }

    fn fingerprint(&self) -> String {
        self.hash(&SHA256)
    }

    /// Windows shows only this one.
    fn thumbprint(&self) -> String {
        self.hash(&SHA1_FOR_LEGACY_USE_ONLY)
    }
}

pub(crate) async fn show(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
) -> Result<Response, Failure> {
    Ok(render(&TrustScreen { page, certificates: Certificate::read_all(&console).await? }))
}

pub(crate) async fn download(
    State(console): State<Console>,
    query: Form,
) -> Result<Response, Failure> {
    let number = query.parse("number")?.unwrap_or(0);
    let found = Certificate::read_all(&console).await?.into_iter().nth(number);
    let Certificate(der) = found.ok_or_else(Failure::not_found)?;
    Ok(([(CONTENT_TYPE, "application/x-x509-ca-cert")], der).into_response())
}
