//! Invitations, signing in with a credential, and the page of one's own account (`docs/guides/sign-in.md`).
//! These handlers only translate forms; the ledger verifies each credential.

mod attempts;
mod password;
pub(crate) mod trust;

use std::fmt::Write;

use askama::Template;
use axum::{
    Extension, Router,
    extract::State,
    http::HeaderMap,
    response::Response,
    routing::{get, post},
};
use bytes::Bytes;
use custos_core::{
    Actor, Timestamp, TokenId,
    accounts::AccountStatus,
    records::{Record, RecordKind},
    text,
};
use custos_ledger::{
    accounts::{
        AccountCommand, Authenticate, Browser, ChangeCredentials, CredentialChange, Enrol, Invited,
        ListAccounts, NewCredential, NewPasskey, NewPassword, PasswordProof, Proof, Purpose,
        name_tag,
    },
    tokens::{SESSION_KEY_BYTES, id_of},
};
use custos_wire::WireError;
use data_encoding::{BASE32_NOPAD, BASE64URL_NOPAD};
use qrcodegen::{QrCode, QrCodeEcc};
use serde_json::{Value, json};

use self::attempts::Attempts;
use crate::{
    ClientAddress, Console,
    failure::Failure,
    form::Form,
    links::to_json,
    page::{Page, render},
    session::{self, Viewer},
};

pub(crate) fn public_routes() -> Router<Console> {
    Router::new()
        .route("/invitation", get(invitation_page).post(describe_invitation))
        .route("/invitation/enrol", post(enrol))
        .route("/sign-in/challenges", post(challenges))
        .route("/sign-in/app", post(new_app))
        .route("/sign-in/account", post(sign_in))
        .layer(Extension(Attempts::default()))
}

pub(crate) fn signed_in_routes() -> Router<Console> {
    Router::new().route("/account", get(account_page).post(change))
}

#[derive(Template)]
#[template(path = "account/invitation.html")]
struct InvitationPage {
    page: Page,
}

#[derive(Template)]
#[template(path = "account/account.html")]
struct AccountPage {
    page: Page,
    account: Option<AccountStatus>,
    /// Of the session, in hexadecimal digits.
    key: String,
}

async fn invitation_page(Extension(page): Extension<Page>) -> Response {
    render(&InvitationPage { page })
}

async fn account_page(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(viewer): Extension<Viewer>,
) -> Result<Response, Failure> {
    let own = ListAccounts { own: true, ..Default::default() };
    let account = console.gateway.account_page(&viewer.actor, own).await?.accounts.pop();
    let (account, key) =
        (account.filter(|it| it.key.is_some()), data_encoding::HEXLOWER.encode(&viewer.key));
    Ok(render(&AccountPage { page, account, key }))
}

async fn open_invitation(console: &Console, form: &Form) -> Result<Invited, Failure> {
    let invited = console.gateway.invitation(&form.text("secret")).await?;
    Some(invited).filter(|it| it.is_open).ok_or(Failure::said("secret", "account-invitation-ended"))
}

async fn describe_invitation(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    body: Bytes,
) -> Result<Response, Failure> {
    let person = open_invitation(&console, &Form::decode(&body)).await?.person;
    let described =
        person.map(|it| json!({ "id": it.id, "title": it.title, "role": page.name(it.role) }));
    Ok(to_json(&json!({ "person": described })))
}

async fn challenges(State(console): State<Console>, body: Bytes) -> Result<Response, Failure> {
    let (key, context) =
        (session::key_in(&Form::decode(&body))?, console.gateway.signing_context().await?);
    let [register, sign_in, change] = [Purpose::Register, Purpose::SignIn, Purpose::Change]
        .map(|it| BASE64URL_NOPAD.encode(&it.challenge(&context.audience, &key, context.time)));
    let time = context.time.as_millis().to_string();
    Ok(to_json(
        &json!({ "time": time, "register": register, "sign_in": sign_in, "change": change }),
    ))
}

/// Makes a secret for an authenticator app. It counts only when a form brings it back with a code.
async fn new_app(State(console): State<Console>, body: Bytes) -> Response {
    let secret = BASE32_NOPAD.encode(&console.gateway.new_totp_secret());
    let name: String = Form::decode(&body).text("id").chars().take(64).collect();
    let label: String = form_urlencoded::byte_serialize(name.as_bytes()).collect();
    let qr = qr_svg(&format!("otpauth://totp/Custos:{label}?secret={secret}&issuer=Custos"));
    to_json(&json!({ "secret": secret, "qr": qr }))
}

/// Draws a QR code, black on white in every colour scheme. It is empty if the text is too long.
pub(crate) fn qr_svg(text: &str) -> String {
    let Ok(code) = QrCode::encode_text(text, QrCodeEcc::Medium) else { return String::new() };
    let (size, mut path) = (code.size(), String::new());
    for (x, y) in
        (0..size * size).map(|at| (at % size, at / size)).filter(|it| code.get_module(it.0, it.1))
    {
        write!(path, "M{} {}h1v1h-1z", x + 4, y + 4).expect("writing to a string succeeds");
    }
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {0} {0}\" shape-rendering=\"crispEdges\">\
         <path fill=\"#fff\" d=\"M0 0h{0}v{0}H0z\"/><path fill=\"#000\" d=\"{path}\"/></svg>",
        size + 8
    )
}

fn browser(
    form: &Form,
    session: TokenId,
    key: [u8; SESSION_KEY_BYTES],
    address: ClientAddress,
) -> Result<Browser, Failure> {
    let challenged_at = Timestamp::from_millis(form.required("time")?);
    Ok(Browser { session, key, challenged_at, address: address.0.to_canonical().to_string() })
}

/// Keeps only the digits, so that a password in this field does not reach the ledger.
fn code_in(form: &Form, field: &str) -> String {
    text::narrow(&form.text(field)).chars().filter(char::is_ascii_digit).take(7).collect()
}

async fn proof(
    console: &Console,
    form: &Form,
    name: &str,
    purpose: Purpose,
    browser: &Browser,
) -> Result<Proof, Failure> {
    if let Some(response) = form.optional("passkey") {
        return Ok(Proof::Passkey(response));
    }
    let key = password::key(&console.gateway, name, &form.text("password")).await?;
    let audience = console.gateway.signing_context().await?.audience;
    let signature =
        key.signature(&purpose.challenge(&audience, &browser.key, browser.challenged_at));
    let signature = signature.try_into().expect("a signature has 64 bytes");
    Ok(Proof::Password(PasswordProof {
        person: name_tag(name),
        signature,
        code: code_in(form, "code"),
    }))
}

async fn new_credential(
    console: &Console,
    form: &Form,
    name: &str,
) -> Result<NewCredential, Failure> {
    if let Some(response) = form.optional("new_passkey") {
        return Ok(NewCredential::Passkey(NewPasskey { origin: form.text("origin"), response }));
    }
    let chosen = form.text("new_password");
    password::check(&chosen, &form.text("repeated"), name)?;
    let decode = |text: String| {
        let secret = BASE32_NOPAD.decode(text.as_bytes()).ok().and_then(|it| it.try_into().ok());
        secret.ok_or_else(|| WireError::invalid("totp_secret", "is not 20 bytes in Base32"))
    };
    let totp_secret = form.optional("totp_secret").map(decode).transpose()?;
    let verifier = password::key(&console.gateway, name, &chosen).await?.public();
    Ok(NewCredential::Password(NewPassword {
        verifier,
        totp_secret,
        code: code_in(form, "new_code"),
    }))
}

async fn enrol(
    State(console): State<Console>,
    Extension(attempts): Extension<Attempts>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Failure> {
    let (form, session) = (Form::decode(&body), console.gateway.new_secret());
    let browser = browser(&form, id_of(&session), console.new_key(&headers, &form)?, address)?;
    attempts.begin(address, console.gateway.now())?;
    let name =
        open_invitation(&console, &form).await?.person.map_or_else(|| form.text("id"), |it| it.id);
    let credential = new_credential(&console, &form, &name).await?;
    let command = AccountCommand::Enrol(Enrol {
        secret: form.text("secret"),
        name,
        title: form.optional("title"),
        credential,
    });
    let change = console.gateway.submit_for_browser(&Actor::system(), browser, command).await?;
    attempts.succeed(address);
    let Some(change) = change else { return Ok(console.replace_session(&headers, &session).await) };
    let request: Value = change.request.parse().unwrap_or_default();
    let id = change.proposed.actor;
    let inviter = match console
        .gateway
        .record(&Actor::system(), RecordKind::Person, &id)
        .await
        .map(|it| it.record)
    {
        Ok(Record::Person(it)) => it.title.unwrap_or(id),
        _ => id,
    };
    Ok(to_json(&json!({ "check_code": request["check_code"], "inviter": inviter })))
}

async fn sign_in(
    State(console): State<Console>,
    Extension(attempts): Extension<Attempts>,
    Extension(address): Extension<ClientAddress>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Failure> {
    let (form, session) = (Form::decode(&body), console.gateway.new_secret());
    let browser = browser(&form, id_of(&session), console.new_key(&headers, &form)?, address)?;
    attempts.begin(address, console.gateway.now())?;
    let proof = proof(&console, &form, &form.text("id"), Purpose::SignIn, &browser).await?;
    let command = AccountCommand::Authenticate(Authenticate { proof });
    console.gateway.submit_for_browser(&Actor::system(), browser, command).await?;
    attempts.succeed(address);
    Ok(console.replace_session(&headers, &session).await)
}

async fn change(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    Extension(viewer): Extension<Viewer>,
    Extension(address): Extension<ClientAddress>,
    body: Bytes,
) -> Result<Response, Failure> {
    let (form, name) = (Form::decode(&body), &viewer.actor.name);
    let browser = browser(&form, viewer.session, viewer.key, address)?;
    let change = match form.optional("remove") {
        Some(id) => CredentialChange::Remove(id),
        None => match new_credential(&console, &form, name).await? {
            NewCredential::Passkey(it) => CredentialChange::AddPasskey(it),
            NewCredential::Password(it) => CredentialChange::SetPassword(it),
        },
    };
    let proof = proof(&console, &form, name, Purpose::Change, &browser).await?;
    let command = AccountCommand::ChangeCredentials(ChangeCredentials { proof, change });
    console.gateway.submit_for_browser(&viewer.actor, browser, command).await?;
    let message = page.t("account-saved-sessions-ended");
    Ok(to_json(&json!({ "message": message })))
}
