//! The requests of a browser, without its pages.

use std::net::SocketAddr;

use custos_wire::v1::{CreateSignInLinkRequest, link_service_client::LinkServiceClient};
use data_encoding::HEXLOWER;
use rcgen::{KeyPair, SigningKey};
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader},
    net::TcpStream,
};
use tonic::transport::Channel;

/// A connection to the console that stays open between requests.
pub(crate) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(crate) async fn open(console: SocketAddr) -> Self {
        Self(BufReader::new(TcpStream::connect(console).await.expect("a connection")))
    }

    /// Returns the status of the response.
    pub(crate) async fn get(&mut self, path: &str, cookies: &str) -> u16 {
        let request =
            format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nCookie: {cookies}\r\n\r\n");
        self.exchange(&request).await[9..12].parse().expect("a status")
    }

    /// Returns the head of the response.
    async fn exchange(&mut self, request: &str) -> String {
        self.0.write_all(request.as_bytes()).await.expect("the connection is open");
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            let bytes = self.0.read_line(&mut head).await.expect("the connection is open");
            assert!(bytes > 0, "the console has closed the connection");
        }
        let mut body = vec![0; header(&head, "content-length").parse().expect("a length")];
        self.0.read_exact(&mut body).await.expect("a body");
        head
    }
}

fn header<'a>(head: &'a str, name: &str) -> &'a str {
    let value = head.lines().find_map(|it| it.strip_prefix(name)?.strip_prefix(": "));
    value.and_then(|it| it.split(';').next()).unwrap_or_else(|| panic!("no {name}: {head}"))
}

/// Starts a session, opens its first page, and returns its cookies.
pub(crate) async fn sign_in(console: SocketAddr, person: Channel) -> String {
    let login =
        LinkServiceClient::new(person).create_sign_in_link(CreateSignInLinkRequest {}).await;
    let url = login.expect("a link").into_inner().url;
    let (_, link) = url.split_once('#').expect("a secret");
    let key = KeyPair::generate().expect("a P-256 key");
    let (public, proof) = (HEXLOWER.encode(key.public_key_raw()), proof(&key));
    let form = format!("link={link}&key={public}&proof={proof}");
    let request = format!(
        "POST /sign-in HTTP/1.1\r\nHost: localhost\r\nx-custos-csrf: 1\r\n\
         Content-Length: {}\r\n\r\n{form}",
        form.len()
    );
    let mut connection = Connection::open(console).await;
    let head = connection.exchange(&request).await;
    let cookies =
        format!("{}; custos-proof-{}={proof}", header(&head, "set-cookie"), console.port());
    assert_eq!(connection.get("/search", &cookies).await, 200);
    cookies
}

/// Signs the time. The console wants the two numbers of the signature without their DER frame.
fn proof(key: &KeyPair) -> String {
    let now = std::time::UNIX_EPOCH.elapsed().expect("after 1970").as_millis();
    let der = key.sign(format!("custos session {now}").as_bytes()).expect("signed");
    let (r, rest) = der[4..].split_at(der[3].into());
    let [r, s] = [r, &rest[2..]].map(|it| HEXLOWER.encode(&it[it.len().saturating_sub(32)..]));
    format!("{now}.{r:0>64}{s:0>64}")
}
