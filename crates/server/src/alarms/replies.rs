//! Decides whether a webhook has accepted a message. Most chat services refuse with status 200.

use custos_transport::WebResponse;
use serde_json::Value;

use super::{
    failure::{Advice, Failure},
    webhook::{
        Webhook,
        WebhookFormat::{self, DingTalk, Feishu, Json, Slack, Teams, WeCom},
    },
};

/// Shorter parts of an address are ordinary words.
const TOKEN_BYTES_MIN: usize = 10;

const SECURITY: Advice = "alarm-webhook-security";
const ADDRESS: Advice = "alarm-webhook-address";
const RATE: Advice = "alarm-webhook-rate";
const FORMAT: Advice = "alarm-webhook-format";

pub(super) fn check(webhook: Webhook<'_>, response: &WebResponse) -> Result<(), Failure> {
    let (format, status) = (webhook.format(), response.status);
    let text = String::from_utf8_lossy(&response.body);
    let (text, json) = (text.trim(), text.parse::<Value>().unwrap_or_default());
    let code = ["errcode", "code", "StatusCode"].iter().find_map(|key| json[*key].as_i64());
    let is_confirmed = match format {
        // There can be a robot behind another address.
        Json => webhook.stated_format.is_some() || !code.is_some_and(is_refusal_of_robot),
        DingTalk | WeCom | Feishu => code == Some(0),
        Slack => text == "ok" || json["ok"] == true || json["success"] == true,
        // A page comes from a firewall, or asks to sign in.
        Teams if text.to_ascii_lowercase().contains("<html") => false,
        Teams => matches!(text, "" | "1") || status == 202 || webhook.may_be_own_workflow(),
    };
    if is_confirmed && (200..300).contains(&status) {
        return Ok(());
    }
    let words = [&json["errmsg"], &json["msg"], &json["error"]["message"]];
    let words = words.into_iter().find_map(Value::as_str).unwrap_or(text);
    let cause = match (code, without_tokens(words, webhook.url)) {
        _ if format == Json && is_confirmed => return Err(format!("status {status}").into()),
        (Some(code), words) => format!("status {status}, code {code}: {words}"),
        (None, words) => format!("status {status}, and no confirmation: {words:.200}"),
    };
    Err(Failure { cause, advice: advice(format, status, code, text) })
}

fn is_refusal_of_robot(code: i64) -> bool {
    [DingTalk, WeCom, Feishu].into_iter().any(|it| advice(it, 200, Some(code), "").is_some())
}

fn means_wrong_format(code: i64) -> bool {
    matches!(code, 19_002 | 40_008 | 40_035 | 300_001 | 400_105)
}

fn advice(format: WebhookFormat, status: u16, code: Option<i64>, text: &str) -> Option<Advice> {
    match (format, code.unwrap_or_default()) {
        (DingTalk, 310_000) | (Feishu, 19_021 | 19_022 | 19_024) => Some(SECURITY),
        (DingTalk, 300_001 | 300_005 | 400_101 | 400_102) | (WeCom, 93_000) | (Feishu, 19_001) => {
            Some(ADDRESS)
        }
        (DingTalk, 130_101 | 410_100) | (WeCom, 45_009) | (Feishu, 11_232) => Some(RATE),
        (Json, code) if is_refusal_of_robot(code) => Some(FORMAT),
        (_, code) if means_wrong_format(code) => Some(FORMAT),
        _ if status == 429 || text.contains("HTTP error 429") => Some(RATE),
        _ => matches!(status, 401 | 403 | 404 | 410).then_some(ADDRESS),
    }
}

/// Error pages repeat the address, and the error goes to people who must not know it.
fn without_tokens(text: &str, url: &str) -> String {
    let tokens = url.split(['/', '?', '&', '=']).skip(3).filter(|it| it.len() >= TOKEN_BYTES_MIN);
    tokens.fold(text.to_owned(), |text, token| text.replace(token, "…"))
}
