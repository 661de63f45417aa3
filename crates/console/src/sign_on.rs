//! Single sign-on with the authorization code flow of OpenID Connect (ADR 30). The browser keeps the
//! state and the PKCE verifier, so any gateway can complete a sign-in.

use axum::{
    extract::State,
    http::{StatusCode, header::CONTENT_TYPE},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use custos_core::ErrorKind;
use custos_ledger::sign_on::TOKEN_BYTES_MAX;
use custos_transport::WebClient;
use custos_wire::WireError;
use data_encoding::BASE64;
use form_urlencoded::{Serializer, byte_serialize};
use serde_json::{Value, json};

use crate::{Console, failure::Failure, form::Form};

/// Returns the URL at which a browser signs in. Its script appends `state`, `nonce` and `code_challenge`.
pub(crate) async fn authorization(State(console): State<Console>) -> Result<Response, Failure> {
    let state = console.gateway.sign_on_state().await?;
    let (policy, provider) = state.ready().map_err(WireError::from)?;
    let scopes = policy.scopes.iter().filter(|it| *it != "openid");
    let scopes = scopes.fold("openid".to_owned(), |all, it| format!("{all} {it}"));
    let query = Serializer::new(String::new())
        .extend_pairs([("response_type", "code"), ("code_challenge_method", "S256")])
        .extend_pairs([("client_id", &policy.client_id), ("scope", &scopes)])
        .append_pair("redirect_uri", &console.redirect_uri())
        .finish();
    let endpoint = &provider.authorization_endpoint;
    let url = format!("{endpoint}{}{query}", if endpoint.contains('?') { '&' } else { '?' });
    Ok((StatusCode::OK, json!({ "url": url }).to_string()).into_response())
}

/// The provider calls this when a person signs out there.
pub(crate) async fn logout(State(console): State<Console>, body: Bytes) -> Response {
    let ended = console.gateway.end_sign_on(Form::decode(&body).text("logout_token")).await;
    let Err(error) = ended else { return StatusCode::OK.into_response() };
    let text = json!({ "error": "invalid_request", "error_description": error.to_string() });
    (StatusCode::BAD_REQUEST, [(CONTENT_TYPE, "application/json")], text.to_string())
        .into_response()
}

impl Console {
    fn redirect_uri(&self) -> String {
        format!("{}/sign-in", self.options.url)
    }

    /// Exchanges an authorization code for an ID token.
    pub(crate) async fn id_token(&self, code: &str, verifier: &str) -> Result<String, Failure> {
        let state = self.gateway.sign_on_state().await?;
        let (policy, provider) = state.ready().map_err(WireError::from)?;
        let form = Serializer::new(String::new())
            .append_pair("grant_type", "authorization_code")
            .extend_pairs([("code", code), ("code_verifier", verifier)])
            .append_pair("redirect_uri", &self.redirect_uri())
            .finish();
        let with_id =
            Serializer::new(form.clone()).append_pair("client_id", &policy.client_id).finish();
        let basic = self.client_secret().await?.map(|secret| {
            let escaped = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
            let pair = format!("{}:{}", escaped(&policy.client_id), escaped(secret.trim()));
            format!("Basic {}", BASE64.encode(pair.as_bytes()))
        });
        // A client names itself in one place (RFC 6749, section 4.1.3), and Okta insists on that.
        // A provider that wants the ID in the body as well gets a second request.
        let (url, basic) = (&provider.token_endpoint, basic.as_deref());
        let form = if basic.is_some() { &form } else { &with_id };
        let (status, first) = self.request_token(url, basic, form).await?;
        let error = first["error"].as_str().unwrap_or("no ID token");
        let found = match basic.is_some() && matches!(error, "invalid_request" | "invalid_client") {
            true => self.request_token(url, basic, &with_id).await?.1,
            false => first.clone(),
        };
        if let Some(token) = found["id_token"].as_str() {
            return Ok(token.to_owned());
        }
        let mut message = format!("the provider responded with status {status}: {error:.100}");
        if let Some(cause) = first["error_description"].as_str().and_then(|it| it.lines().next()) {
            message = format!("{message}: {cause:.300}");
        }
        Err(WireError::new(ErrorKind::PermissionDenied, message).into())
    }

    /// Returns the status and the body of the response.
    async fn request_token(
        &self,
        url: &str,
        authorization: Option<&str>,
        form: &str,
    ) -> Result<(u16, Value), WireError> {
        let mut headers = vec![
            ("content-type", "application/x-www-form-urlencoded"),
            ("accept", "application/json"),
        ];
        headers.extend(authorization.map(|it| ("authorization", it)));
        let web = self.web.get_or_init(|| WebClient::new(4 * TOKEN_BYTES_MAX));
        let response = web.post_with(url, &headers, form.into()).await;
        let response =
            response.map_err(|it| WireError::new(ErrorKind::Unavailable, it.to_string()))?;
        Ok((response.status, serde_json::from_slice(&response.body).unwrap_or_default()))
    }

    /// Reads the file each time, so that the secret can change without a restart.
    async fn client_secret(&self) -> Result<Option<String>, WireError> {
        let Some(path) = &self.options.client_secret_file else { return Ok(None) };
        let decode = |it: Vec<u8>| custos_core::text::decode(&it).map_err(std::io::Error::other);
        let read = tokio::fs::read(path).await.and_then(decode);
        read.map(Some).map_err(|error| {
            tracing::warn!(%error, file = %path.display(), "cannot read the client secret");
            WireError::new(ErrorKind::Unavailable, "the gateway cannot read its client secret")
        })
    }
}
