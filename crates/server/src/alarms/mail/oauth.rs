//! Gets an access token with the credentials of an application (RFC 6749, 4.4).

use serde_json::Value;
use zeroize::Zeroizing;

use crate::{
    alarms::{
        channel::{public_part, web_client},
        failure::{Advice, Failure},
    },
    config::OauthConfig,
};

const SCOPE_DEFAULT: &str = "https://outlook.office365.com/.default";
const CREDENTIALS: Advice = "alarm-mail-credentials";

pub(super) async fn token(
    config: &OauthConfig,
    secret: &str,
) -> Result<Zeroizing<String>, Failure> {
    let form = form_urlencoded::Serializer::new(String::new())
        .append_pair("grant_type", "client_credentials")
        .append_pair("client_id", &config.client_id)
        .append_pair("client_secret", secret)
        .append_pair("scope", config.scope.as_deref().unwrap_or(SCOPE_DEFAULT))
        .finish();
    let failed =
        |cause: String| format!("no token from {}: {cause}", public_part(&config.token_url));
    let media_type = "application/x-www-form-urlencoded";
    let response = web_client().post(&config.token_url, media_type, form.into()).await;
    let response = response.map_err(|it| failed(it.reason))?;
    let reply: Value = serde_json::from_slice(&response.body).unwrap_or_default();
    if let (200, Some(token)) = (response.status, reply["access_token"].as_str()) {
        return Ok(Zeroizing::new(token.to_owned()));
    }
    let words = reply["error_description"].as_str().or(reply["error"].as_str());
    let words = words.and_then(|it| it.lines().next()).unwrap_or("no reason is given");
    Err(Failure::advised(failed(format!("status {}: {words}", response.status)), CREDENTIALS))
}
