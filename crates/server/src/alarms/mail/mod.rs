//! Delivers a message by mail. Start reading at [`send`].

mod legacy_tls;
mod oauth;
mod smtp;
mod tls;

use std::{fs, net::IpAddr, str::FromStr, time::Duration};

use custos_ports::Entropy;
use data_encoding::HEXLOWER;
use hyper::Uri;
use lettre::message::{Mailbox, SinglePart};
use rustls::pki_types::DnsName;
use tokio::{net::TcpStream, time::timeout};

use self::smtp::Session;
use super::{channel::read_file, failure::Failure, message::Message};
use crate::{adapters::entropy::SystemEntropy, config::MailConfig};

const STEP_TIME_MAX: Duration = Duration::from_secs(20);
const MAIL_TIME_MAX: Duration = Duration::from_secs(90);

pub(super) async fn send(
    config: &MailConfig,
    to: &str,
    message: &Message<'_>,
) -> Result<(), Failure> {
    let (from, to) = (mailbox(&config.from)?, mailbox(to)?);
    let mail = compose(from.clone(), to.clone(), message)?;
    let delivery = async {
        let mut session = open(config, message.server).await?;
        if let (Some(user), Some(file)) = (&config.user, &config.password_file) {
            let password = read_file(file)?;
            let password = password.trim_end_matches(['\r', '\n']);
            match &config.oauth {
                Some(it) => {
                    session.sign_in_with_token(user, &oauth::token(it, password).await?).await?
                }
                None => session.sign_in(user, password).await?,
            }
        }
        session.submit(&from.email, &to.email, &mail).await?;
        Ok::<_, Failure>(session)
    };
    within(MAIL_TIME_MAX, delivery).await??.quit().await;
    Ok(())
}

fn compose(from: Mailbox, to: Mailbox, message: &Message<'_>) -> Result<String, Failure> {
    let entropy: &dyn Entropy = &SystemEntropy;
    let id = format!("<{}@{}>", HEXLOWER.encode(&entropy.array::<16>()), from.email.domain());
    let mail = lettre::Message::builder()
        .message_id(Some(id))
        .from(from)
        .to(to)
        .subject(message.subject())
        .singlepart(SinglePart::plain(message.text()))?;
    Ok(String::from_utf8(mail.formatted())?)
}

/// Returns a session that has the configured encryption, after the greetings.
async fn open(config: &MailConfig, own_url: &str) -> Result<Session, Failure> {
    let server: MailServer = config.server.parse()?;
    let tcp = connect(&server).await?;
    let machine = fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let name = match &config.hello_name {
        Some(name) => name.clone(),
        None => own_name(own_url, machine.trim(), tcp.local_addr()?.ip()),
    };
    let ca_file = config.ca_file.as_deref();
    if config.legacy_tls {
        let address = tcp.peer_addr()?;
        drop(tcp);
        return legacy_tls::open(&server, address, ca_file, &name).await;
    }
    match server.encryption {
        Encryption::None => Session::begin(Box::new(tcp), &name).await,
        Encryption::Tls => {
            Session::begin(tls::connect(Box::new(tcp), &server.host, ca_file).await?, &name).await
        }
        Encryption::StartTls => {
            let plain = Session::begin(Box::new(tcp), &name).await?.start_tls().await?;
            Session::resume(tls::connect(plain, &server.host, ca_file).await?, &name).await
        }
    }
}

/// Each address has its own time, because a network can drop all of IPv6 silently.
async fn connect(server: &MailServer) -> Result<TcpStream, Failure> {
    let mut failure = Failure::from("the host has no address");
    for address in tokio::net::lookup_host((server.host.as_str(), server.port)).await? {
        failure = match within(STEP_TIME_MAX, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => error.into(),
            Err(failure) => failure,
        };
    }
    Err(failure)
}

async fn within<T>(limit: Duration, step: impl Future<Output = T>) -> Result<T, Failure> {
    timeout(limit, step)
        .await
        .map_err(|_| format!("no response within {} s", limit.as_secs()).into())
}

/// RFC 5321, 4.1.4, asks for the full name of the host, or else for its address.
fn own_name(own_url: &str, machine: &str, address: IpAddr) -> String {
    let url: Uri = own_url.parse().unwrap_or_default();
    let is_full = |name: &&str| {
        let is_local = name.starts_with("localhost.") || name.ends_with(".localdomain");
        name.contains('.') && !is_local && DnsName::try_from(*name).is_ok()
    };
    match (url.host().into_iter().chain([machine]).find(is_full), address) {
        (Some(name), _) => name.to_owned(),
        (None, IpAddr::V4(address)) => format!("[{address}]"),
        (None, IpAddr::V6(address)) => format!("[IPv6:{address}]"),
    }
}

/// The error says what is expected.
pub(crate) fn mailbox(address: &str) -> Result<Mailbox, &'static str> {
    address.parse().map_err(|_| "a mail address such as it@agency.example")
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Encryption {
    None,
    StartTls,
    Tls,
}

/// The value of `alarms.mail.server`.
pub(crate) struct MailServer {
    host: String,
    port: u16,
    encryption: Encryption,
}

impl MailServer {
    pub(crate) fn is_encrypted(&self) -> bool {
        self.encryption != Encryption::None
    }
}

impl FromStr for MailServer {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        const EXPECTED: &str = "smtps://HOST (TLS), smtp://HOST (STARTTLS) or smtp+plain://HOST \
                                (no encryption), with an optional :PORT";
        let url: Uri = text.parse().map_err(|_| EXPECTED)?;
        let (usual_port, encryption) = match url.scheme_str() {
            Some("smtps") => (465, Encryption::Tls),
            Some("smtp") => (587, Encryption::StartTls),
            Some("smtp+plain") => (25, Encryption::None),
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_greeting_has_a_full_name_or_the_address() {
        for (url, machine, address, expected) in [
            ("https://evidence.example:7480", "a.example", "192.0.2.7", "evidence.example"),
            ("https://192.0.2.7:7480", "a.example", "192.0.2.7", "a.example"),
            ("0.0.0.0:7400", "localhost.localdomain", "192.0.2.7", "[192.0.2.7]"),
            ("http://localhost:7480", "office", "2001:db8::7", "[IPv6:2001:db8::7]"),
        ] {
            assert_eq!(own_name(url, machine, address.parse().expect("an address")), expected);
        }
    }
}
