//! The cheapest client that MinIO accepts.
//!
//! Clients and servers share the processors, so the time of the AWS SDK would lower the throughput
//! of MinIO. This client keeps its connection, sends from memory, and signs only the headers.

use std::{ops::Range, sync::Arc};

use anyhow::{Result, bail, ensure};
use aws_lc_rs::{digest, hmac};
use bytes::Bytes;
use data_encoding::HEXLOWER;
use http_body_util::{BodyExt, Full};
use hyper::{
    Method, Request, Response,
    body::Incoming,
    client::conn::http1::{self, SendRequest},
    http::request::Builder,
};
use hyper_util::rt::TokioIo;
use rustls::ClientConfig;
use tokio::{io::BufReader, net::TcpStream, sync::Mutex};
use tokio_rustls::TlsConnector;

use super::namespace::ADDRESS;

pub(super) const USER: &str = "custos-bench";
const BUCKET: &str = "/bench";
/// As for the clients of Custos.
const BUFFER_BYTES: usize = 256 << 10;

type Sender = SendRequest<Full<Bytes>>;

/// One connection to MinIO, which clones share. It opens when it is needed.
#[derive(Clone)]
pub(crate) struct Connection {
    host: String,
    tls: Arc<ClientConfig>,
    secret: String,
    sender: Arc<Mutex<Option<Sender>>>,
}

impl Connection {
    pub(super) fn new(host: String, tls: Arc<ClientConfig>, secret: String) -> Self {
        Self { host, tls, secret, sender: Arc::default() }
    }

    pub(super) fn path_of(key: &str) -> String {
        format!("{BUCKET}/{key}")
    }

    /// Creates the bucket unless it exists.
    pub(super) async fn create_bucket(&self) -> Result<()> {
        if self.send(self.signed(Method::HEAD, BUCKET), Bytes::new()).await.is_err() {
            self.send(self.signed(Method::PUT, BUCKET), Bytes::new()).await?;
        }
        Ok(())
    }

    pub(crate) async fn put(&self, key: &str, content: Bytes) -> Result<()> {
        let response = self.send(self.signed(Method::PUT, &Self::path_of(key)), content).await?;
        let is_encrypted = response.headers().contains_key("x-amz-server-side-encryption");
        ensure!(is_encrypted, "MinIO has not encrypted {key}");
        Ok(())
    }

    /// Downloads a range, and checks only its length.
    pub(crate) async fn get(&self, key: &str, range: Range<u64>) -> Result<u64> {
        let request = self.signed(Method::GET, &Self::path_of(key));
        let request = request.header("range", format!("bytes={}-{}", range.start, range.end - 1));
        let mut body = self.send(request, Bytes::new()).await?.into_body();
        let mut bytes = 0;
        while let Some(frame) = body.frame().await {
            bytes += frame?.data_ref().map_or(0, |data| data.len() as u64);
        }
        ensure!(bytes == range.end - range.start, "{bytes} bytes of {key} were received");
        Ok(bytes)
    }

    async fn send(&self, request: Builder, body: Bytes) -> Result<Response<Incoming>> {
        let mut kept = self.sender.lock().await;
        // MinIO closes idle connections.
        if let Some(sender) = &mut *kept
            && sender.ready().await.is_err()
        {
            *kept = None;
        }
        let sender = match &mut *kept {
            Some(sender) => sender,
            None => kept.insert(self.open().await?),
        };
        let response = sender.send_request(request.body(Full::new(body))?).await?;
        let status = response.status();
        if !status.is_success() {
            let body = response.collect().await?.to_bytes();
            bail!("MinIO responds with {status}: {}", String::from_utf8_lossy(&body));
        }
        Ok(response)
    }

    async fn open(&self) -> Result<Sender> {
        let socket = TcpStream::connect(&self.host).await?;
        socket.set_nodelay(true)?;
        let socket = BufReader::with_capacity(BUFFER_BYTES, socket);
        let connector = TlsConnector::from(self.tls.clone());
        let mut stream = connector.connect(ADDRESS.try_into()?, socket).await?;
        stream.get_mut().1.set_buffer_limit(Some(BUFFER_BYTES));
        let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
        tokio::spawn(connection);
        Ok(sender)
    }

    /// Starts a request with AWS Signature Version 4. The path must need no escaping.
    fn signed(&self, method: Method, path: &str) -> Builder {
        const NAMES: &str = "host;x-amz-content-sha256;x-amz-date";
        const PAYLOAD: &str = "UNSIGNED-PAYLOAD";
        let Self { host, secret, .. } = self;
        let time = jiff::Timestamp::now().strftime("%Y%m%dT%H%M%SZ").to_string();
        let scope = format!("{}/us-east-1/s3/aws4_request", &time[..8]);
        let headers = format!("host:{host}\nx-amz-content-sha256:{PAYLOAD}\nx-amz-date:{time}\n");
        let canonical = format!("{method}\n{path}\n\n{headers}\n{NAMES}\n{PAYLOAD}");
        let hash = HEXLOWER.encode(digest::digest(&digest::SHA256, canonical.as_bytes()).as_ref());
        let sign = |key: Vec<u8>, text: &str| {
            hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, &key), text.as_bytes()).as_ref().to_vec()
        };
        let key = scope.split('/').fold(format!("AWS4{secret}").into_bytes(), sign);
        let signature = sign(key, &format!("AWS4-HMAC-SHA256\n{time}\n{scope}\n{hash}"));
        let authorization = format!(
            "AWS4-HMAC-SHA256 Credential={USER}/{scope},SignedHeaders={NAMES},Signature={}",
            HEXLOWER.encode(&signature)
        );
        Request::builder()
            .method(method)
            .uri(path)
            .header("host", host)
            .header("x-amz-content-sha256", PAYLOAD)
            .header("x-amz-date", time)
            .header("authorization", authorization)
    }
}
