//! What a peer sends during a TLS handshake, and to our record layer after it (ADR 43).

// The record layer is private to its crate.
#[path = "../../../crates/transport/src/tls/own/buffer.rs"]
mod buffer;
#[path = "../../../crates/transport/src/tls/own/records.rs"]
mod records;
#[allow(dead_code)]
#[path = "../../../crates/transport/src/tls/own/traffic_key.rs"]
mod traffic_key;

use std::{
    io::Cursor,
    sync::{Arc, LazyLock},
};

use custos_transport::{Credentials, TlsStream};
use futures::FutureExt;
use rustls::{ClientConfig, ClientConnection, ContentType, RootCertStore, ServerConfig, Side};
use tokio::io::{AsyncReadExt, AsyncWriteExt, duplex, join, sink};

use self::{
    buffer::Buffer,
    records::Records,
    traffic_key::{Direction, HEADER_BYTES, Keys, OVERHEAD_BYTES, TrafficKey},
};
use crate::{select, selecting};

static SERVER: LazyLock<Arc<ServerConfig>> = LazyLock::new(|| {
    let made = rcgen::generate_simple_self_signed(["server".to_owned()]).expect("made");
    let (certificate, key) = (made.cert.pem(), made.signing_key.serialize_pem());
    let (ca_pem, key_pem) = (certificate.as_bytes(), key.as_bytes());
    Credentials { ca_pem, certificate_pem: ca_pem, key_pem }.server_config().expect("valid")
});

/// The input is all that a client sends. It counts as accepted if the server answers its hello.
pub(crate) fn tls_handshake(input: &[u8]) -> bool {
    let (near, mut far) = duplex(1 << 20);
    let accepted = TlsStream::accept(SERVER.clone(), join(Cursor::new(input.to_vec()), near));
    accepted.now_or_never().expect("it never waits").expect_err("the client has no certificate");
    matches!(far.read_u8().now_or_never(), Some(Ok(HANDSHAKE)))
}

pub(crate) fn tls_handshake_seeds() -> Vec<Vec<u8>> {
    let hello = |version| {
        let config = ClientConfig::builder_with_provider(SERVER.crypto_provider().clone())
            .with_protocol_versions(&[version])
            .expect("supported")
            .with_root_certificates(RootCertStore::empty())
            .with_no_client_auth();
        let client = ClientConnection::new(config.into(), "server".try_into().expect("valid"));
        let mut bytes = Vec::new();
        client.expect("valid").write_tls(&mut bytes).expect("written");
        [&bytes[..], &CHANGE_CIPHER_SPEC].concat()
    };
    rustls::ALL_VERSIONS.iter().copied().map(hello).collect()
}

const CHANGE_CIPHER_SPEC: [u8; 6] = [20, 3, 3, 0, 1, 1];
// The actions of a peer in `tls_records`. All but the first three are types of records.
const UNSEALED: u8 = 1;
const NEXT_KEY: u8 = 2;
const LONG_DATA: u8 = 3;
const ALERT: u8 = 21;
const HANDSHAKE: u8 = 22;
const DATA: u8 = 23;
/// Several times the buffer of a connection.
const SENT_BYTES_MAX: usize = 1 << 20;

fn key(generation: u128) -> TrafficKey {
    TrafficKey::new(&generation.to_le_bytes(), [0; 12], 0, 3)
}

fn keys() -> Keys {
    let mut generations = [0; 2];
    let next = Box::new(move |direction: Direction| {
        let generation = &mut generations[direction as usize];
        *generation += 1;
        Ok(key(*generation))
    });
    Keys { sending: key(0), receiving: key(0), next }
}

/// Returns the bytes that a peer sends, and the data in them. Each step of the script is an action,
/// a length and that many bytes.
fn play(mut script: &[u8]) -> (Vec<u8>, Vec<u8>) {
    let (mut peer, mut sent, mut data) = (keys(), Vec::new(), Vec::new());
    while let [action, len, rest @ ..] = script
        && sent.len() < SENT_BYTES_MAX
    {
        let bytes;
        (bytes, script) = rest.split_at(rest.len().min((*len).into()));
        let (kind, content) = match *action {
            UNSEALED => {
                sent.extend(bytes);
                continue;
            }
            NEXT_KEY => {
                peer.sending = (peer.next)(Direction::Sending).expect("a key");
                continue;
            }
            LONG_DATA => (DATA, bytes.repeat(128)),
            kind => (kind, bytes.to_vec()),
        };
        // With the type 0, the content ends with the real type and padding.
        let inner = [&content[..], &[kind]].concat();
        if let Some(end) = inner.iter().rposition(|it| *it != 0).filter(|end| inner[*end] == DATA) {
            data.extend(&inner[..end]);
        }
        let mut record = vec![0; content.len() + OVERHEAD_BYTES];
        record[HEADER_BYTES..][..content.len()].copy_from_slice(&content);
        peer.sending.seal(ContentType::from(kind), &mut record);
        sent.extend(record);
    }
    (sent, data)
}

/// The input selects our side, and is then a script for [`play`].
pub(crate) fn tls_records(input: &[u8]) -> bool {
    let (side, script) = select(&[Side::Server, Side::Client], input);
    let ((sent, data), mut echo, mut read) = (play(script), Vec::new(), Vec::new());
    let run = async {
        let mut ours = Records::new(join(&sent[..], &mut echo), *side, Buffer::default(), keys());
        let is_clean = ours.read_to_end(&mut read).await.is_ok();
        assert!(data.starts_with(&read), "it returns only data that the peer has sealed");
        assert_eq!(ours.read(&mut [0]).await.ok(), is_clean.then_some(0), "an end is final");
        if is_clean {
            ours.write_all(&read).await.expect("the other direction is open");
            ours.shutdown().await.expect("closed");
            let mut peer = Records::new(join(&echo[..], sink()), *side, Buffer::default(), keys());
            let mut returned = Vec::new();
            peer.read_to_end(&mut returned).await.expect("valid records");
            assert!(returned == read);
        }
        is_clean
    };
    run.now_or_never().expect("it never waits")
}

pub(crate) fn tls_records_seeds() -> Vec<Vec<u8>> {
    let (data, close): (&[u8], &[u8]) = (&[DATA, 2, 7, 8], &[ALERT, 2, 1, 0]);
    let padded = [0, 4, 7, DATA, 0, 0];
    let key_update = [HANDSHAKE, 2, 24, 0, HANDSHAKE, 3, 0, 1, 1, NEXT_KEY, 0];
    let ticket = [HANDSHAKE, 5, 4, 0, 0, 1, 9];
    let full_records = [&[LONG_DATA, 128][..], &[7; 128]].concat().repeat(20);
    [(0, &padded[..]), (0, &key_update), (1, &ticket), (0, &full_records)]
        .map(|(side, steps)| selecting(side, &[data, steps, data, close].concat()))
        .into()
}
