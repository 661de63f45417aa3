//! TLS through the system's `openssl`, which has the CBC ciphers and the RSA and DHE key exchanges
//! that rustls leaves out.

use std::{
    net::{IpAddr, SocketAddr},
    path::Path,
    pin::Pin,
    process::Stdio,
    task::{Context, Poll},
};

use tokio::{
    io::{self, AsyncRead, AsyncReadExt, ReadBuf},
    process::{Child, Command},
};

use super::{Encryption, MailServer, smtp::Session, tls};
use crate::alarms::failure::{Advice, Failure};

/// Each of these encrypts, and authenticates the server. Level 1 admits groups of 1024 bits for DHE.
const CIPHERS: &str = "HIGH:!aNULL:!PSK:!SRP:@SECLEVEL=1";
const ERROR_BYTES_MAX: u64 = 4096;
const INSTALL: Advice = "alarm-tls-install";

pub(super) async fn open(
    server: &MailServer,
    address: SocketAddr,
    ca_file: Option<&Path>,
    own_name: &str,
) -> Result<Session, Failure> {
    let child = command(server, address, ca_file, own_name).spawn();
    let mut child =
        child.map_err(|it| Failure::advised(format!("cannot run openssl: {it}"), INSTALL))?;
    let (input, errors) = child.stdin.take().zip(child.stderr.take()).expect("pipes");
    let stream = Box::new(io::join(Output(child), input));
    let greeted = match server.encryption {
        Encryption::StartTls => Session::resume(stream, own_name).await,
        _ => Session::begin(stream, own_name).await,
    };
    let failure = match greeted {
        Ok(session) => return Ok(session),
        Err(failure) => failure,
    };
    let mut text = Vec::new();
    errors.take(ERROR_BYTES_MAX).read_to_end(&mut text).await?;
    let text = String::from_utf8_lossy(&text);
    let Some(line) = text.lines().find(|it| !it.starts_with("depth=") && it.contains("err")) else {
        return Err(failure);
    };
    let advice = [("mismatch", tls::NAME), ("expired", tls::DATES), ("verify error", tls::TRUST)];
    Err(Failure {
        cause: format!("{}; openssl: {line}", failure.cause),
        advice: advice.into_iter().find(|it| line.contains(it.0)).map(|it| it.1).or(failure.advice),
    })
}

fn command(
    server: &MailServer,
    address: SocketAddr,
    ca_file: Option<&Path>,
    own_name: &str,
) -> Command {
    let (mut command, host) = (Command::new("openssl"), server.host.as_str());
    command.args(["s_client", "-quiet", "-nocommands", "-verify_quiet", "-verify_return_error"]);
    command.args(["-verify", "10", "-min_protocol", "TLSv1.2", "-cipher", CIPHERS]);
    command.arg("-connect").arg(address.to_string());
    match host.parse::<IpAddr>() {
        Ok(_) => command.args(["-verify_ip", host]),
        Err(_) => command.args(["-verify_hostname", host, "-servername", host]),
    };
    if let Some(file) = ca_file {
        command.args(["-partial_chain", "-CAfile"]).arg(file);
    }
    if server.encryption == Encryption::StartTls {
        command.args(["-starttls", "smtp", "-name", own_name]);
    }
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}

/// Owns the process, so that it ends with the session.
struct Output(Child);

impl AsyncRead for Output {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(self.0.stdout.as_mut().expect("a pipe")).poll_read(context, buffer)
    }
}
