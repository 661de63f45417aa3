//! Sessions of browsers.
//!
//! A request needs two cookies: the secret of the session, which scripts cannot read, and a proof:
//! the current time, signed with the key that cannot leave the browser. Copied cookies therefore
//! work for a few minutes at most. A request that changes something also needs a header with a token
//! of the page, which other sites can neither read nor send.

use askama::Template;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use axum::{
    Extension,
    extract::{Request, State},
    http::{
        HeaderMap, Method, StatusCode,
        header::{COOKIE, SET_COOKIE},
    },
    middleware::Next,
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use custos_core::{Actor, Timestamp, TokenId};
use custos_ledger::tokens::{
    RenewSession, SESSION_KEY_BYTES, Session, SignOut, Token, TokenKind, id_of,
};
use custos_wire::WireError;
use data_encoding::HEXLOWER;

use crate::{
    Console,
    failure::Failure,
    form::Form,
    page::{Page, render},
};

/// A proof is valid for this long before and after its time.
const PROOF_MS_MAX: u64 = 5 * 60_000;
/// A session is renewed at most this often, because each renewal is a command.
const RENEW_SECONDS_MIN: u64 = 60;
const CSRF_HEADER: &str = "x-custos-csrf";
/// Marks requests that a page makes by itself. They do not keep the session from becoming idle.
const BACKGROUND_HEADER: &str = "x-custos-background";

/// The person who has signed in.
#[derive(Clone)]
pub(crate) struct Viewer {
    pub(crate) actor: Actor,
    pub(crate) session: TokenId,
    pub(crate) key: [u8; SESSION_KEY_BYTES],
    pub(crate) csrf_token: String,
}

pub(crate) fn cookie<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    let lines = headers.get_all(COOKIE).iter().filter_map(|it| it.to_str().ok());
    lines
        .flat_map(|it| it.split(';'))
        .find_map(|it| it.trim().strip_prefix(name)?.strip_prefix('='))
}

impl Console {
    pub(crate) fn cookie_name(&self, name: &str) -> String {
        match self.is_https() {
            // Other hosts of the domain cannot set such a cookie.
            true => format!("__Host-custos-{name}"),
            // All ports of `localhost` share their cookies.
            false => format!("custos-{name}-{}", self.options.url.rsplit(':').next().unwrap_or("")),
        }
    }

    /// Returns the value of the header that sets a cookie until the browser closes.
    pub(crate) fn set_cookie(&self, name: &str, value: &str) -> String {
        let secure = if self.is_https() { "; Secure" } else { "" };
        format!("{}={value}; Path=/; HttpOnly; SameSite=Lax{secure}", self.cookie_name(name))
    }

    /// Checks that a request comes from the browser of a session, and renews the session.
    pub(crate) async fn check_session(
        &self,
        headers: &HeaderMap,
        token: &Token,
    ) -> Result<(), Failure> {
        let secret = cookie(headers, &self.cookie_name("session"));
        let (TokenKind::Session(session), true) =
            (&token.kind, secret.map(id_of) == Some(token.id))
        else {
            return Err(Failure::SignedOut);
        };
        let (proof, now) = (cookie(headers, &self.cookie_name("proof")), self.gateway.now());
        proof.and_then(|it| verify_proof(it, &session.key, now)).ok_or(Failure::ProofMissing)?;
        self.throttles.recognize(token);
        if session.active_at.plus_seconds(RENEW_SECONDS_MIN) <= self.gateway.cluster_time()
            && !headers.contains_key(BACKGROUND_HEADER)
        {
            self.gateway.change_token(&token.owner, RenewSession { session: token.id }).await?;
        }
        Ok(())
    }

    /// Returns the key of a browser that asks for a session.
    pub(crate) fn new_key(
        &self,
        headers: &HeaderMap,
        form: &Form,
    ) -> Result<[u8; SESSION_KEY_BYTES], Failure> {
        if !headers.contains_key(CSRF_HEADER) {
            return Err(Failure::CrossSite);
        }
        let key = key_in(form)?;
        // A key that cannot sign must not use up a link.
        verify_proof(&form.text("proof"), &key, self.gateway.now()).ok_or(Failure::ProofMissing)?;
        Ok(key)
    }

    /// Gives a browser the secret of its new session, and ends the one that it had.
    pub(crate) async fn replace_session(&self, headers: &HeaderMap, secret: &str) -> Response {
        if let Ok((old, _)) = self.session(headers).await {
            // If this fails, the old session ends when it is idle.
            let _ = self.gateway.change_token(&old.owner, SignOut { session: Some(old.id) }).await;
        }
        (StatusCode::OK, [(SET_COOKIE, self.set_cookie("session", secret))], "{}").into_response()
    }

    /// Returns the token of the session cookie, without a check of the proof.
    async fn session(&self, headers: &HeaderMap) -> Result<(Token, String), Failure> {
        let secret = cookie(headers, &self.cookie_name("session")).ok_or(Failure::SignedOut)?;
        match self.gateway.token(secret).await {
            Ok(access) => Ok((access.token, id_of(&format!("csrf {secret}")).to_string())),
            Err(error) => Err(Failure::from(error).rejected_as(Failure::SignedOut)),
        }
    }
}

pub(crate) fn key_in(form: &Form) -> Result<[u8; SESSION_KEY_BYTES], WireError> {
    let key = HEXLOWER.decode(form.text("key").as_bytes()).ok();
    key.and_then(|it| it.try_into().ok())
        .ok_or_else(|| WireError::invalid("key", "is not a public key"))
}

/// A proof is `TIME.SIGNATURE`: milliseconds since 1970, and hexadecimal digits.
fn verify_proof(proof: &str, key: &[u8], now: Timestamp) -> Option<()> {
    let (time, signature) = proof.split_once('.')?;
    (time.parse::<i64>().ok()?.abs_diff(now.as_millis()) <= PROOF_MS_MAX).then_some(())?;
    let (message, signature) =
        (format!("custos session {time}"), HEXLOWER.decode(signature.as_bytes()));
    let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, key);
    key.verify(message.as_bytes(), &signature.ok()?).ok()
}

/// Admits the requests of a session, and gives them its [`Viewer`].
pub(crate) async fn require(
    State(console): State<Console>,
    Extension(mut page): Extension<Page>,
    mut request: Request,
    next: Next,
) -> Result<Response, Failure> {
    let headers = request.headers();
    let (token, csrf_token) = console.session(headers).await?;
    let is_safe = matches!(*request.method(), Method::GET | Method::HEAD);
    let sent = headers.get(CSRF_HEADER).and_then(|it| it.to_str().ok());
    // The hashes keep the duration of the comparison from telling anything.
    if !is_safe && sent.map(id_of) != Some(id_of(&csrf_token)) {
        return Err(Failure::CrossSite);
    }
    console.check_session(headers, &token).await?;
    let TokenKind::Session(Session { key, .. }) = token.kind else {
        return Err(Failure::SignedOut);
    };
    let viewer = Viewer { actor: token.owner, session: token.id, key, csrf_token };
    page.viewer = Some(viewer.clone());
    request.extensions_mut().insert(viewer);
    request.extensions_mut().insert(page.clone());
    let mut response = next.run(request).await;
    response.extensions_mut().insert(page);
    Ok(response)
}

#[derive(Template)]
#[template(path = "account/sign_in.html")]
struct SignInPage {
    page: Page,
    /// A link must not replace this person's session unnoticed.
    current: Option<String>,
    has_provider: bool,
}

pub(crate) async fn sign_in_page(
    State(console): State<Console>,
    Extension(page): Extension<Page>,
    headers: HeaderMap,
) -> Response {
    let current = console.session(&headers).await.ok().map(|(token, _)| token.owner.name);
    let has_provider = console.gateway.sign_on_state().await.is_ok_and(|it| it.policy.is_some());
    render(&SignInPage { page, current, has_provider })
}

/// Starts a session. Its secret is always new, so nobody can choose it in advance.
pub(crate) async fn sign_in(
    State(console): State<Console>,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, Failure> {
    let form = Form::decode(&body);
    let key = console.new_key(&headers, &form)?;
    let secret = match form.optional("code") {
        Some(code) => {
            let id_token = console.id_token(&code, &form.text("verifier")).await?;
            console.gateway.sign_on(id_token, key).await?
        }
        None => {
            let secret = console.gateway.sign_in(&form.text("link"), key).await;
            secret.map_err(|it| Failure::from(it).rejected_as(Failure::LinkEnded))?
        }
    };
    Ok(console.replace_session(&headers, &secret).await)
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::{
        rand::SystemRandom,
        signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair},
    };

    use super::*;

    #[test]
    fn a_proof_needs_the_key_of_the_session_and_a_current_time() {
        let [own, other] = [(); 2]
            .map(|()| EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).expect("a key"));
        let signature = own.sign(&SystemRandom::new(), b"custos session 1000000").expect("signed");
        let signature = HEXLOWER.encode(signature.as_ref());
        let is_valid = |time: &str, key: &EcdsaKeyPair, now| {
            let proof = format!("{time}.{signature}");
            verify_proof(&proof, key.public_key().as_ref(), Timestamp::from_millis(now)).is_some()
        };
        assert!(is_valid("1000000", &own, 1_300_000));
        assert!(!is_valid("1000000", &own, 1_300_001), "copied cookies expire");
        assert!(!is_valid("1000000", &own, 699_999), "no proofs in advance");
        assert!(!is_valid("1300001", &own, 1_300_001), "the time is signed");
        assert!(!is_valid("1000000", &other, 1_000_000));
    }
}
