//! The SMTP dialogue for one mail (RFC 5321, 3207 and 4954).
//!
//! The client of lettre cannot do this: it fails on any reply in GBK, and takes no foreign stream.

use std::time::Duration;

use data_encoding::BASE64;
use encoding_rs::GB18030;
use lettre::Address;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};
use zeroize::Zeroizing;

use super::{STEP_TIME_MAX, within};
use crate::alarms::failure::{Advice, Failure};

const REPLY_BYTES_MAX: u64 = 64 << 10;
const QUIT_TIME_MAX: Duration = Duration::from_secs(2);

pub(super) const SCHEME: Advice = "alarm-mail-scheme";
const HELLO: Advice = "alarm-mail-hello";
const PASSWORD: Advice = "alarm-mail-password";
const NO_PASSWORDS: Advice = "alarm-mail-no-passwords";
const TOKEN: Advice = "alarm-mail-token";

pub(super) trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}
impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}
pub(super) type Stream = Box<dyn Duplex>;

pub(super) struct Session {
    stream: BufReader<Stream>,
    /// The words of each extension that the server offers, in upper case.
    extensions: Vec<Vec<String>>,
}

struct Reply {
    code: u16,
    lines: Vec<String>,
}

impl Reply {
    fn require(self, codes: &[u16]) -> Result<Self, Failure> {
        if codes.contains(&self.code) {
            return Ok(self);
        }
        let cause = format!("{} {}", self.code, self.lines.join(" "));
        let has = |words: &str| cause.to_ascii_lowercase().contains(words);
        let advice = match self.code {
            _ if has("basic authentication") => Some(NO_PASSWORDS),
            // Postfix rejects a greeting only when it gets the recipient.
            _ if has("helo") || has("ehlo") => Some(HELLO),
            534 | 535 => Some(PASSWORD),
            _ => None,
        };
        Err(Failure { cause, advice })
    }
}

impl Session {
    fn new(stream: Stream) -> Self {
        Self { stream: BufReader::new(stream), extensions: Vec::new() }
    }

    pub(super) async fn begin(stream: Stream, own_name: &str) -> Result<Self, Failure> {
        let mut session = Self::new(stream);
        session.reply().await.map_err(|it| Failure::advised(it.cause, SCHEME))?.require(&[220])?;
        session.greet(own_name).await
    }

    /// Continues after STARTTLS, where the server does not speak first.
    pub(super) async fn resume(stream: Stream, own_name: &str) -> Result<Self, Failure> {
        Self::new(stream).greet(own_name).await
    }

    async fn greet(mut self, own_name: &str) -> Result<Self, Failure> {
        let mut reply = self.command(&format!("EHLO {own_name}")).await?;
        if matches!(reply.code, 500 | 502) {
            reply = self.command(&format!("HELO {own_name}")).await?;
        }
        // Older servers write `AUTH=LOGIN`.
        for line in reply.require(&[250])?.lines.iter().skip(1) {
            self.extensions.push(line.split([' ', '=']).map(str::to_ascii_uppercase).collect());
        }
        Ok(self)
    }

    fn offers(&self, extension: &str) -> bool {
        self.extensions.iter().any(|it| it[0] == extension)
    }

    /// Returns the stream for the handshake. Nothing that was read without encryption is kept.
    pub(super) async fn start_tls(mut self) -> Result<Stream, Failure> {
        if !self.offers("STARTTLS") {
            return Err("the server does not offer STARTTLS".into());
        }
        self.command("STARTTLS").await?.require(&[220])?;
        if !self.stream.buffer().is_empty() {
            return Err("unencrypted data follows the reply to STARTTLS".into());
        }
        Ok(self.stream.into_inner())
    }

    /// Returns the first of these methods of authentication that the server offers.
    fn method(&self, wanted: &[&'static str]) -> Result<&'static str, String> {
        let lines = self.extensions.iter().filter(|it| it[0] == "AUTH");
        let offered: Vec<_> = lines.flat_map(|it| &it[1..]).map(String::as_str).collect();
        wanted.iter().copied().find(|it| offered.contains(it)).ok_or_else(|| {
            let offered = if offered.is_empty() { "none".to_owned() } else { offered.join(", ") };
            format!(
                "signing in needs the method {}; the server offers {offered}",
                wanted.join(" or ")
            )
        })
    }

    pub(super) async fn sign_in(&mut self, user: &str, password: &str) -> Result<(), Failure> {
        let method = self.method(&["PLAIN", "LOGIN"]);
        let reply = if method.map_err(|it| Failure::advised(it, NO_PASSWORDS))? == "PLAIN" {
            self.authenticate("AUTH PLAIN ", &["\0", user, "\0", password]).await?
        } else {
            self.command("AUTH LOGIN").await?.require(&[334])?;
            self.authenticate("", &[user]).await?.require(&[334])?;
            self.authenticate("", &[password]).await?
        };
        reply.require(&[235]).map(drop)
    }

    pub(super) async fn sign_in_with_token(
        &mut self,
        user: &str,
        token: &str,
    ) -> Result<(), Failure> {
        self.method(&["XOAUTH2"])?;
        // A token is longer than a command may be, so it has a line of its own.
        self.command("AUTH XOAUTH2").await?.require(&[334])?;
        let parts = ["user=", user, "\x01auth=Bearer ", token, "\x01\x01"];
        let mut reply = self.authenticate("", &parts).await?;
        // A refusal can begin with a challenge that takes an empty answer.
        if reply.code == 334 {
            reply = self.command("").await?;
        }
        reply.require(&[235]).map(drop).map_err(|it| Failure::advised(it.cause, TOKEN))
    }

    async fn authenticate(&mut self, command: &str, parts: &[&str]) -> Result<Reply, Failure> {
        let mut line = Zeroizing::new(command.to_owned());
        BASE64.encode_append(Zeroizing::new(parts.concat()).as_bytes(), &mut line);
        self.command(&line).await
    }

    pub(super) async fn submit(
        &mut self,
        from: &Address,
        to: &Address,
        mail: &str,
    ) -> Result<(), Failure> {
        let (mut sender, recipient) = (format!("MAIL FROM:<{from}>"), format!("RCPT TO:<{to}>"));
        if !sender.is_ascii() || !recipient.is_ascii() {
            if !self.offers("SMTPUTF8") {
                return Err("the server accepts only addresses in ASCII".into());
            }
            sender += " SMTPUTF8 BODY=8BITMIME";
        }
        self.command(&sender).await?.require(&[250])?;
        self.command(&recipient).await?.require(&[250, 251, 252])?;
        self.command("DATA").await?.require(&[354])?;
        let data = mail.strip_suffix("\r\n").unwrap_or(mail).replace("\n.", "\n..") + "\r\n.";
        self.command(&data).await?.require(&[250]).map(drop)
    }

    /// The server has accepted the mail, whatever it replies now.
    pub(super) async fn quit(mut self) {
        let _ = within(QUIT_TIME_MAX, self.command("QUIT")).await;
    }

    async fn command(&mut self, line: &str) -> Result<Reply, Failure> {
        self.stream.write_all(Zeroizing::new([line, "\r\n"].concat()).as_bytes()).await?;
        self.stream.flush().await?;
        self.reply().await
    }

    async fn reply(&mut self) -> Result<Reply, Failure> {
        let (mut stream, mut lines) = ((&mut self.stream).take(REPLY_BYTES_MAX), Vec::new());
        loop {
            let mut line = Vec::new();
            within(STEP_TIME_MAX, stream.read_until(b'\n', &mut line)).await??;
            if stream.limit() == 0 {
                return Err(format!("a reply has {REPLY_BYTES_MAX} bytes or more").into());
            } else if !line.ends_with(b"\n") {
                return Err("the server has closed the connection".into());
            }
            let line = String::from_utf8(line)
                .unwrap_or_else(|it| GB18030.decode(it.as_bytes()).0.into_owned());
            let Some(code) = line.get(..3).and_then(|it| it.parse().ok()) else {
                return Err(format!("the reply is not SMTP: {}", line.trim()).into());
            };
            lines.push(line.get(4..).unwrap_or_default().trim().to_owned());
            if line.get(3..4) != Some("-") {
                return Ok(Reply { code, lines });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;

    use tokio::io::{duplex, join, sink};

    use super::*;

    #[tokio::test]
    async fn broken_replies_end_the_session() {
        let endless = "220-more\r\n".repeat(10_000);
        for (replies, cause) in [
            ("", "closed"),
            ("220-a\r\n220 cut", "closed"),
            ("* OK IMAP\r\n", "not SMTP"),
            ("22好\r\n", "not SMTP"),
            ("554\r\n", "554"),
            (endless.as_str(), "65536 bytes"),
            ("220 a\r\n250-a\r\n250-\r\n250 starttls\r\n220 go\r\n250 early\r\n", "unencrypted"),
        ] {
            let stream = Box::new(join(Cursor::new(replies.to_owned()), sink()));
            let ended = async { Session::begin(stream, "b").await?.start_tls().await }.await;
            let failure = ended.map(drop).expect_err(cause);
            assert!(failure.cause.contains(cause), "{failure:?}");
        }
    }

    #[tokio::test]
    async fn an_old_server_gets_helo_and_a_dot_does_not_end_the_mail() {
        let (client, mut server) = duplex(1024);
        let replies = b"220 a\r\n502 no\r\n250 a\r\n250\r\n250\r\n354\r\n250\r\n221\r\n";
        server.write_all(replies).await.expect("written");
        let address: Address = "it@a.example".parse().expect("an address");
        let mut session = Session::begin(Box::new(client), "b").await.expect("greeted");
        session.submit(&address, &address, "A: b\r\n\r\n.\r\nc\r\n").await.expect("accepted");
        session.quit().await;
        let mut sent = String::new();
        server.read_to_string(&mut sent).await.expect("read");
        assert_eq!(
            sent.replace("\r\n", "|"),
            "EHLO b|HELO b|MAIL FROM:<it@a.example>|RCPT TO:<it@a.example>|DATA|A: b||..|c|.|QUIT|"
        );
    }
}
