//! Posts a message in the form that its receiver expects.

use std::{fmt, path::Path};

use aws_lc_rs::hmac;
use custos_core::Timestamp;
use data_encoding::BASE64;
use hyper::Uri;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    channel::{public_part, read_file, web_client},
    failure::Failure,
    message::Message,
    replies,
};
use crate::config::AlarmsConfig;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum)]
#[serde(rename_all = "lowercase")]
#[value(rename_all = "lower")]
pub(crate) enum WebhookFormat {
    Json,
    DingTalk,
    WeCom,
    Feishu,
    Slack,
    Teams,
}

impl WebhookFormat {
    /// Mostly decides by the path, because government and private editions have other hosts.
    pub(crate) fn of_url(url: &str) -> Self {
        let url: Uri = url.parse().unwrap_or_default();
        let has_key = |key: &str| url.query().is_some_and(|it| it.contains(key));
        let is_slack = matches!(url.host(), Some("hooks.slack.com" | "hooks.slack-gov.com"));
        match url.path().trim_end_matches('/') {
            path if path.ends_with("/robot/send") && has_key("access_token=") => Self::DingTalk,
            path if path.ends_with("/cgi-bin/webhook/send") => Self::WeCom,
            path if path.contains("/open-apis/bot/v2/hook/") => Self::Feishu,
            path if path.starts_with("/services/") && is_slack => Self::Slack,
            path if path.contains("/IncomingWebhook/") || is_workflow(path) => Self::Teams,
            _ => Self::Json,
        }
    }

    pub(crate) fn can_sign(self) -> bool {
        matches!(self, Self::DingTalk | Self::Feishu)
    }

    /// Names in a message must not become mentions, links or markup.
    fn body(self, message: &Message<'_>) -> Value {
        // These services have tags in plain text, and no way to escape them.
        fn without_tags(text: &str) -> String {
            text.replace('<', "＜")
        }
        let (bytes_max, wrap): (usize, fn(&str) -> Value) = match self {
            Self::Json => return message.json(),
            Self::DingTalk => {
                (20_000, |it| json!({ "msgtype": "text", "text": { "content": it } }))
            }
            Self::WeCom => {
                (2_048, |it| json!({ "msgtype": "text", "text": { "content": without_tags(it) } }))
            }
            // The limit of 20 KB includes the signature.
            Self::Feishu => (
                19_800,
                |it| json!({ "msg_type": "text", "content": { "text": without_tags(it) } }),
            ),
            Self::Slack => (4_000, slack_message),
            // The limit of 28 KB holds even if the text is counted in UTF-16.
            Self::Teams => (14_000, adaptive_card),
        };
        wrap(&message.text_within(|it| wrap(it).to_string().len() <= bytes_max))
    }
}

/// Recognizes Power Automate, which runs the webhooks of Teams and any other workflow.
fn is_workflow(url: &str) -> bool {
    url.contains("/workflows/") && url.contains("/triggers/manual/paths/invoke")
}

fn slack_message(text: &str) -> Value {
    let text = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    json!({ "text": text, "mrkdwn": false, "unfurl_links": false })
}

/// Uses `TextRun`, because Teams reads a `TextBlock` as Markdown.
fn adaptive_card(text: &str) -> Value {
    let block = |(number, line): (usize, &str)| {
        let weight = if number == 0 { "bolder" } else { "default" };
        let run = json!({ "type": "TextRun", "text": line.trim(), "weight": weight });
        json!({ "type": "RichTextBlock", "inlines": [run] })
    };
    let body: Vec<_> = text.lines().filter(|it| !it.is_empty()).enumerate().map(block).collect();
    json!({
        "type": "message",
        "attachments": [{
            "contentType": "application/vnd.microsoft.card.adaptive",
            "contentUrl": null,
            "content": {
                "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
                "type": "AdaptiveCard",
                "version": "1.2",
                "body": body,
            },
        }],
    })
}

#[derive(Clone, Copy)]
pub(super) struct Webhook<'a> {
    pub(super) url: &'a str,
    /// What the configuration states.
    pub(super) stated_format: Option<WebhookFormat>,
    secret_file: Option<&'a Path>,
}

impl<'a> Webhook<'a> {
    pub(super) fn of(config: &'a AlarmsConfig) -> Option<Self> {
        Some(Self {
            url: config.webhook.as_deref()?,
            stated_format: config.webhook_format,
            secret_file: config.webhook_secret_file.as_deref(),
        })
    }

    pub(super) fn format(self) -> WebhookFormat {
        self.stated_format.unwrap_or_else(|| WebhookFormat::of_url(self.url))
    }

    /// An agency's own workflow has the same kind of address as one of Teams. It keeps the fields
    /// of the general format, and can reply with anything.
    pub(super) fn may_be_own_workflow(self) -> bool {
        self.stated_format.is_none() && is_workflow(self.url)
    }

    pub(super) async fn send(self, message: &Message<'_>) -> Result<(), Failure> {
        let (mut url, mut body) = (self.url.to_owned(), self.format().body(message));
        if self.may_be_own_workflow()
            && let (Value::Object(card), Value::Object(general)) = (&mut body, message.json())
        {
            card.extend(general);
        }
        if let Some(file) = self.secret_file {
            self.sign(read_file(file)?.trim(), message.time, &mut url, &mut body);
        }
        let response = web_client().post(&url, "application/json", body.to_string().into()).await;
        replies::check(self, &response.map_err(|it| it.reason)?)
    }

    fn sign(self, secret: &str, time: Timestamp, url: &mut String, body: &mut Value) {
        let mac = |key: &str, text: &str| {
            let key = hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes());
            BASE64.encode(hmac::sign(&key, text.as_bytes()).as_ref())
        };
        if self.format() == WebhookFormat::Feishu {
            let seconds = time.as_millis() / 1000;
            body["timestamp"] = seconds.to_string().into();
            body["sign"] = mac(&format!("{seconds}\n{secret}"), "").into();
        } else {
            let millis = time.as_millis().to_string();
            let (address, query) = self.url.split_once('?').unwrap_or((self.url, ""));
            // An address that was copied from a trial has an expired signature.
            let kept = form_urlencoded::parse(query.as_bytes())
                .filter(|(key, _)| !matches!(&**key, "timestamp" | "sign"));
            let query = form_urlencoded::Serializer::new(String::new())
                .extend_pairs(kept)
                .append_pair("timestamp", &millis)
                .append_pair("sign", &mac(secret, &format!("{millis}\n{secret}")))
                .finish();
            *url = format!("{address}?{query}");
        }
    }
}

/// What was delivered is stored under this name, so open alarms are sent again in a new format.
impl fmt::Display for Webhook<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "webhook {}", public_part(self.url))?;
        match self.format() {
            WebhookFormat::Json => Ok(()),
            service => write!(f, " ({service:?})"),
        }
    }
}

#[cfg(test)]
mod tests {
    use custos_core::health::{Alarm, AlarmKind};
    use custos_texts::Language;

    use super::{WebhookFormat::*, *};
    use crate::alarms::message::Event;

    fn message(alarms: Vec<Alarm>, language: Language) -> Message<'static> {
        let (time, resolved) = (Timestamp::from_millis(0), Vec::new());
        Message { event: Event::Alarm, server: "office", time, alarms, resolved, language }
    }

    fn alarm(kind: &str, detail: String) -> Alarm {
        Alarm::new(AlarmKind::from_name(kind), &detail).of(detail)
    }

    #[test]
    fn the_address_tells_the_format() {
        for (url, format) in [
            ("oapi.dingtalk.com/robot/send?access_token=a", DingTalk),
            ("qyapi.weixin.qq.com/cgi-bin/webhook/send?key=a", WeCom),
            ("open.larksuite.com/open-apis/bot/v2/hook/a", Feishu),
            ("hooks.slack.com/services/a/b/c", Slack),
            ("a.webhook.office.com/webhookb2/a@b/IncomingWebhook/c/d", Teams),
            ("a.logic.azure.com:443/workflows/a/triggers/manual/paths/invoke?sig=b", Teams),
            ("hooks.slack.com/triggers/a/b/c", Json),
            ("relay.example/services/a", Json),
            ("relay.example/robot/send", Json),
            ("relay.example/?to=/cgi-bin/webhook/send", Json),
        ] {
            assert_eq!(WebhookFormat::of_url(&format!("https://{url}")), format, "{url}");
        }
    }

    #[test]
    fn a_flood_of_one_kind_fits_each_limit_and_hides_no_other_kind() {
        let mut alarms = vec![alarm("disk-full", "盘<&\"".repeat(600)); 150];
        alarms.push(alarm("backup-stale", "the-last-one".to_owned()));
        for (language, rest) in
            [(Language::ENGLISH, "Not shown: "), (Language::first_of("zh"), "项未列出")]
        {
            let message = message(alarms.clone(), language);
            for (format, limit) in [
                (DingTalk, 20_000),
                (WeCom, 2_048),
                (Feishu, 20_000),
                (Slack, 4_000),
                (Teams, 28_000),
            ] {
                let body = format.body(&message).to_string();
                assert!(body.len() <= limit, "{format:?}: {}", body.len());
                for words in ["Custos", "盘", "the-last-one", rest, "office"] {
                    assert!(body.contains(words), "{words}: {body}");
                }
            }
            assert_eq!(Json.body(&message)["text"], message.text());
        }
    }

    #[test]
    fn a_name_mentions_nobody() {
        let name = "<!channel> <@all> <at user_id=\"all\"></at>";
        let message = message(vec![alarm("disk-full", name.to_owned())], Language::ENGLISH);
        for format in [WeCom, Feishu, Slack] {
            let body = format.body(&message).to_string();
            assert!(body.contains("!channel") && !body.contains('<'), "{body}");
        }
    }
}
