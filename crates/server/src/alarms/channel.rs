//! Delivers a message by SMTP or HTTP.

use std::{error::Error, fmt, path::Path, str::FromStr, time::Duration};

use custos_core::text::printable;
use custos_ports::Entropy;
use custos_transport::WebClient;
use data_encoding::HEXLOWER;
use hyper::Uri;
use lettre::{
    SmtpTransport, Transport,
    message::{Mailbox, SinglePart},
    transport::smtp::{
        authentication::Credentials,
        client::{Certificate, Tls, TlsParameters},
    },
};
use tokio::{task::spawn_blocking, time::timeout};
use zeroize::Zeroizing;

use super::message::Message;
use crate::{
    adapters::entropy::SystemEntropy,
    config::{AlarmsConfig, MailConfig},
    durable_file,
};

const MAIL_STEP_TIME_MAX: Duration = Duration::from_secs(20);
const MAIL_TIME_MAX: Duration = Duration::from_secs(90);
const RESPONSE_BYTES_MAX: usize = 1 << 20;

type Failure = Box<dyn Error + Send + Sync>;

/// Precedes the recipient in the error of a delivery.
pub(super) const UNDELIVERED: &str = "cannot send to ";

/// One recipient. Each mail address is a channel, so that a closed mailbox does not silence the rest.
#[derive(Clone, Copy)]
pub(super) enum Channel<'a> {
    Mail(&'a MailConfig, &'a str),
    Webhook(&'a str),
}

impl<'a> Channel<'a> {
    pub(super) fn all(config: &'a AlarmsConfig) -> Vec<Self> {
        let mails =
            config.mail.iter().flat_map(|it| it.to.iter().map(move |to| Self::Mail(it, to)));
        mails.chain(config.webhook.as_deref().map(Self::Webhook)).collect()
    }

    pub(super) async fn send(self, message: &Message<'_>) -> Result<(), String> {
        let sent = match self {
            Self::Mail(config, to) => mail(config, to, message)
                .await
                .map_err(|error| format!("{}: {error}", config.server)),
            Self::Webhook(url) => post(url, message).await,
        };
        sent.map_err(|cause| format!("{UNDELIVERED}{self}: {:.400}", printable::line(&cause)))
    }
}

impl fmt::Display for Channel<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mail(_, to) => f.write_str(to),
            // The rest of the address is often a secret.
            Self::Webhook(url) => {
                write!(f, "webhook {}", url.split('/').nth(2).unwrap_or_default())
            }
        }
    }
}

async fn post(url: &str, message: &Message<'_>) -> Result<(), String> {
    let (client, body) = (WebClient::new(RESPONSE_BYTES_MAX), message.json().to_string());
    match client.post(url, "application/json", body.into()).await.map_err(|it| it.reason)?.status {
        200..300 => Ok(()),
        status => Err(format!("status {status}")),
    }
}

async fn mail(config: &MailConfig, to: &str, message: &Message<'_>) -> Result<(), Failure> {
    let from = mailbox(&config.from)?;
    let entropy: &dyn Entropy = &SystemEntropy;
    let id = format!("<{}@{}>", HEXLOWER.encode(&entropy.array::<16>()), from.email.domain());
    let mail = lettre::Message::builder()
        .message_id(Some(id))
        .from(from)
        .to(mailbox(to)?)
        .subject(message.subject())
        .singlepart(SinglePart::plain(message.text()))?;
    let config = config.clone();
    let send = move || Ok(transport(&config)?.send(&mail).map(drop)?);
    timeout(MAIL_TIME_MAX, spawn_blocking(send)).await??
}

/// Reads the files for each message, so that a new password needs no restart.
fn transport(config: &MailConfig) -> Result<SmtpTransport, Failure> {
    let read = |path: &Path| -> Result<_, Failure> {
        let missing = || format!("{} does not exist", path.display());
        Ok(Zeroizing::new(durable_file::read_text(path)?.ok_or_else(missing)?))
    };
    let MailServer { host, port, encryption } = config.server.parse()?;
    let mut transport =
        SmtpTransport::builder_dangerous(&host).port(port).timeout(Some(MAIL_STEP_TIME_MAX));
    if let Some(encryption) = encryption {
        let mut tls = TlsParameters::builder(host);
        if let Some(file) = &config.ca_file {
            tls = tls.add_root_certificate(Certificate::from_pem(read(file)?.as_bytes())?);
        }
        transport = transport.tls(encryption(tls.build()?));
    }
    if let Some((user, file)) = config.user.clone().zip(config.password_file.as_ref()) {
        let password = read(file)?.trim_end_matches(['\r', '\n']).to_owned();
        transport = transport.credentials(Credentials::new(user, password));
    }
    Ok(transport.build())
}

/// The error says what is expected.
pub(crate) fn mailbox(address: &str) -> Result<Mailbox, &'static str> {
    address.parse().map_err(|_| "a mail address such as it@agency.example")
}

/// The value of `alarms.mail.server`.
pub(crate) struct MailServer {
    host: String,
    port: u16,
    encryption: Option<fn(TlsParameters) -> Tls>,
}

impl MailServer {
    pub(crate) fn is_encrypted(&self) -> bool {
        self.encryption.is_some()
    }
}

impl FromStr for MailServer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "smtps://HOST (TLS), smtp://HOST (STARTTLS) or smtp+plain://HOST \
                                (no encryption), with an optional :PORT";
        let url: Uri = text.parse().map_err(|_| EXPECTED)?;
        let (usual_port, encryption): (_, Option<fn(_) -> _>) = match url.scheme_str() {
            Some("smtps") => (465, Some(Tls::Wrapper)),
            Some("smtp") => (587, Some(Tls::Required)),
            Some("smtp+plain") => (25, None),
            _ => return Err(EXPECTED),
        };
        let host = url.host().filter(|it| !it.is_empty()).ok_or(EXPECTED)?;
        let rest = text.split_once("://").and_then(|it| it.1.strip_prefix(host)).ok_or(EXPECTED)?;
        let port = match rest.trim_end_matches('/') {
            "" => usual_port,
            port => port.strip_prefix(':').and_then(|it| it.parse().ok()).ok_or(EXPECTED)?,
        };
        Ok(Self { host: host.trim_matches(['[', ']']).to_owned(), port, encryption })
    }
}
