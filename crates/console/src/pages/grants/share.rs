//! The page of an external party, who has a link and its code, but no account.

use askama::Template;
use axum::{
    Extension,
    extract::{Path, State},
    http::{HeaderMap, StatusCode, header::SET_COOKIE},
    response::{AppendHeaders, IntoResponse, Redirect, Response},
};
use bytes::Bytes;
use custos_core::{EvidenceSummary, RejectionCode, Timestamp, records::Grant, text::narrow};
use custos_gateway::{CodeEntry, CodeSender};
use custos_ledger::tokens::id_of;

use crate::{
    ClientAddress, Console,
    failure::Failure,
    form::Form,
    links::link_failure,
    page::{Page, render},
    pages::{evidence::item::Screen, redaction::Withheld},
};

#[derive(Template)]
#[template(path = "grants/share_code.html")]
struct CodeScreen {
    page: Page,
    agency: String,
    is_wrong: bool,
    /// Makes a form that is sent twice, as by a double click, one entry of the code.
    nonce: String,
}

#[derive(Template)]
#[template(path = "grants/share.html")]
struct ShareScreen {
    page: Page,
    screens: Vec<Screen>,
    grant: Grant,
    withheld: Option<Withheld>,
    agency: String,
    captured_at: Option<Timestamp>,
    expires_at: Timestamp,
}

pub(crate) async fn show(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Path(secret): Path<String>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
) -> Result<Response, Failure> {
    let access = match console.link(&secret, &headers, address).await {
        Err(failure) if failure.is(RejectionCode::CodeRequired) => {
            let agency = sender(&console, &secret).await?;
            let nonce = console.gateway.new_secret();
            return Ok(render(&CodeScreen { page, agency, is_wrong: false, nonce }));
        }
        access => access?,
    };
    let (Some(grant), Some(view)) = (access.grant, access.view) else {
        return Err(Failure::LinkEnded);
    };
    let agency = console.agency_name(None, &grant.holder).await?;
    let evidence = EvidenceSummary::from(view.record);
    let stated = evidence.media.as_ref().and_then(|it| it.captured_at);
    let captured_at = evidence.descriptor.captured_at.or(stated);
    let mut screens =
        vec![Screen { link: secret, ..Screen::new(&evidence, captured_at).under(&grant) }];
    let withheld = Withheld::of_link(&console, &page, &access.token.owner, &mut screens[0]).await?;
    let captured_at = captured_at.map(|it| it.plus_seconds(screens[0].start_ms / 1000));
    Ok(render(&ShareScreen {
        page,
        screens,
        grant,
        withheld,
        agency,
        captured_at,
        expires_at: access.token.expires_at,
    }))
}

pub(crate) async fn enter_code(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Path(secret): Path<String>,
    Extension(address): Extension<ClientAddress>,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let mut code = narrow(&form.text("code"));
    code.retain(|it| it.is_ascii_alphanumeric());
    let nonce = form.optional("nonce").unwrap_or_else(|| console.gateway.new_secret());
    let pass = id_of(&format!("{nonce} {}", address.0)).to_string();
    let entry = CodeEntry { code: &code, address: address.0, sender: CodeSender::Form(&pass) };
    match console.gateway.link(&secret, Some(entry)).await.map_err(link_failure) {
        Ok(_) => {
            let cookies = AppendHeaders([
                (SET_COOKIE, console.set_cookie(&Console::code_cookie(&secret), &code)),
                (SET_COOKIE, console.set_cookie(&Console::pass_cookie(&secret), &pass)),
            ]);
            Ok((cookies, Redirect::to(&format!("/share/{secret}"))).into_response())
        }
        Err(failure) if failure.is(RejectionCode::CodeRequired) => {
            let agency = sender(&console, &secret).await?;
            Ok((StatusCode::FORBIDDEN, render(&CodeScreen { page, agency, is_wrong: true, nonce }))
                .into_response())
        }
        Err(failure) => Err(failure),
    }
}

/// Returns the name of the agency that has made a link.
async fn sender(console: &Console, secret: &str) -> Result<String, Failure> {
    let owner = console.gateway.token(secret).await.map_err(link_failure)?.token.owner;
    console.agency_name(None, &owner.name).await
}
