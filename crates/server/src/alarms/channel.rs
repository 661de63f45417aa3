//! The recipients of messages, and what their deliveries share.

use std::{fmt, path::Path};

use custos_transport::WebClient;
use zeroize::Zeroizing;

use super::{failure::Failure, mail, message::Message, webhook::Webhook};
use crate::{
    config::{AlarmsConfig, MailConfig},
    durable_file,
};

const RESPONSE_BYTES_MAX: usize = 1 << 20;

/// One recipient. Each mail address is a channel, so that a closed mailbox does not silence the rest.
#[derive(Clone, Copy)]
pub(super) enum Channel<'a> {
    Mail(&'a MailConfig, &'a str),
    Webhook(Webhook<'a>),
}

impl<'a> Channel<'a> {
    /// The webhook is first, because a mail server that hangs takes its time for each address.
    pub(super) fn all(config: &'a AlarmsConfig) -> Vec<Self> {
        let mails =
            config.mail.iter().flat_map(|it| it.to.iter().map(move |to| Self::Mail(it, to)));
        Webhook::of(config).map(Self::Webhook).into_iter().chain(mails).collect()
    }

    pub(super) async fn send(self, message: &Message<'_>) -> Result<(), String> {
        let sent = match self {
            Self::Mail(config, to) => mail::send(config, to, message)
                .await
                .map_err(|it| Failure { cause: format!("{}: {}", config.server, it.cause), ..it }),
            Self::Webhook(webhook) => webhook.send(message).await,
        };
        sent.map_err(|it| it.describe(self, message.language))
    }
}

impl fmt::Display for Channel<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail(_, to) => f.write_str(to),
            Self::Webhook(webhook) => write!(f, "{webhook}"),
        }
    }
}

pub(super) fn web_client() -> WebClient {
    WebClient::new(RESPONSE_BYTES_MAX)
}

/// Returns the host with its port. The rest of an address is often a secret.
pub(super) fn public_part(url: &str) -> &str {
    url.split('/').nth(2).unwrap_or_default()
}

/// Each delivery reads its files, so that a new password needs no restart.
pub(super) fn read_file(path: &Path) -> Result<Zeroizing<String>, Failure> {
    let missing = || format!("{} does not exist", path.display());
    Ok(Zeroizing::new(durable_file::read_text(path)?.ok_or_else(missing)?))
}
