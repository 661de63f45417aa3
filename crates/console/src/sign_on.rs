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
    let scopes = [&["openid".to_owned()][..], &policy.scopes].concat().join(" ");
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
            .extend_pairs([("grant_type", "authorization_code"), ("client_id", &policy.client_id)])
            .extend_pairs([("code", code), ("code_verifier", verifier)])
            .append_pair("redirect_uri", &self.redirect_uri())
            .finish();
        let basic = self.client_secret().await?.map(|secret| {
            let escaped = |text: &str| byte_serialize(text.as_bytes()).collect::<String>();
            let pair = format!("{}:{}", escaped(&policy.client_id), escaped(secret.trim()));
            format!("Basic {}", BASE64.encode(pair.as_bytes()))
        });
        let mut headers = vec![("content-type", "application/x-www-form-urlencoded")];
        headers.extend(basic.as_deref().map(|it| ("authorization", it)));
        let web = self.web.get_or_init(|| WebClient::new(4 * TOKEN_BYTES_MAX));
        let response = web.post_with(&provider.token_endpoint, &headers, form.into()).await;
        let response =
            response.map_err(|it| WireError::new(ErrorKind::Unavailable, it.to_string()))?;
        let mut found: Value = serde_json::from_slice(&response.body).unwrap_or_default();
        if let Some(Value::String(token)) = found.get_mut("id_token").map(Value::take) {
            return Ok(token);
        }
        let error = found["error"].as_str().unwrap_or("no ID token");
        let message =
            format!("the provider responded with status {}: {error:.100}", response.status);
        Err(WireError::new(ErrorKind::PermissionDenied, message).into())
    }

    /// Reads the file each time, so that the secret can change without a restart.
    async fn client_secret(&self) -> Result<Option<String>, WireError> {
        let Some(path) = &self.options.client_secret_file else { return Ok(None) };
        let read = tokio::fs::read_to_string(path).await;
        read.map(Some).map_err(|error| {
            tracing::warn!(%error, file = %path.display(), "cannot read the client secret");
            WireError::new(ErrorKind::Unavailable, "the gateway cannot read its client secret")
        })
    }
}
