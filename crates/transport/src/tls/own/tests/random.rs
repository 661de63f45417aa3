//! Random connections, with rustls as the reference.

use std::{
    collections::{BTreeMap, VecDeque},
    io::{self, Read},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use custos_testkit::short_or_long;
use fastrand::Rng;
use parking_lot::Mutex;
use rustls::{
    ClientConnection, Connection,
    ContentType::{Alert, ApplicationData, ChangeCipherSpec, Handshake},
    KeyLog, ServerConnection, Side, SupportedCipherSuite,
    crypto::{
        aws_lc_rs::cipher_suite::{TLS13_AES_128_GCM_SHA256, TLS13_AES_256_GCM_SHA384},
        tls13::OkmBlock,
    },
};
use tokio::io::{AsyncRead, AsyncReadExt, ReadBuf, join, sink, split};
use tokio_rustls::TlsStream as Rustls;

use super::{Buffer, CLOSE, CONTENT_BYTES_MAX, PADDED, Records, Secret, key, keys, seal};
use crate::tls::tests::{configs, connect, transfer};

/// A `NewSessionTicket` with a ticket of one byte.
const TICKET: [u8; 18] = [4, 0, 0, 14, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 1, 7, 0, 0];

/// The results of the reads from a socket. `WouldBlock` is a pending read.
pub(super) struct Reads(pub(super) VecDeque<Result<Vec<u8>, io::ErrorKind>>);

impl AsyncRead for Reads {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let next = self.0.pop_front().unwrap_or(Ok(Vec::new()));
        if next == Err(io::ErrorKind::WouldBlock) {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        out.put_slice(&next?);
        Poll::Ready(Ok(()))
    }
}

#[derive(Debug, Default)]
struct Secrets(Mutex<BTreeMap<String, Vec<u8>>>);

impl KeyLog for Secrets {
    fn log(&self, label: &str, _: &[u8], secret: &[u8]) {
        self.0.lock().insert(label.to_owned(), secret.to_vec());
    }
}

fn suite_and_side(rng: &mut Rng) -> (SupportedCipherSuite, Side) {
    let suite = if rng.bool() { TLS13_AES_128_GCM_SHA256 } else { TLS13_AES_256_GCM_SHA384 };
    (suite, if rng.bool() { Side::Client } else { Side::Server })
}

/// Returns a length of up to `2^bits`, with all magnitudes equally likely.
fn length(rng: &mut Rng, bits: u8) -> usize {
    let len_max = 1 << rng.u8(..=bits);
    rng.usize(1..=len_max)
}

/// Returns the data that rustls gets from these bytes, and whether they end cleanly.
fn feed(rustls: &mut Connection, mut bytes: &[u8]) -> (Vec<u8>, bool) {
    let mut data = Vec::new();
    loop {
        let is_valid = rustls.read_tls(&mut bytes).is_ok() && rustls.process_new_packets().is_ok();
        let is_closed = rustls.reader().read_to_end(&mut data).is_ok();
        if is_closed || !is_valid || bytes.is_empty() {
            return (data, is_closed);
        }
    }
}

/// Returns rustls after its handshake, and two copies of the key with which it receives.
fn reference(suite: SupportedCipherSuite, side: Side) -> (Connection, [Secret; 2]) {
    let ((client, mut server), secrets) = (configs(suite), Arc::<Secrets>::default());
    (server.key_log, server.send_tls13_tickets) = (secrets.clone(), 0);
    let client = ClientConnection::new(Arc::new(client), "server".try_into().expect("valid"));
    let server = ServerConnection::new(Arc::new(server));
    let mut ends: [Connection; 2] = [client.expect("valid").into(), server.expect("valid").into()];
    for from in [0, 1, 0] {
        let mut flight = Vec::new();
        ends[from].write_tls(&mut flight).expect("written");
        feed(&mut ends[1 - from], &flight);
    }
    let (rustls, label) = match (side, ends) {
        (Side::Client, [it, _]) => (it, "SERVER_TRAFFIC_SECRET_0"),
        (Side::Server, [_, it]) => (it, "CLIENT_TRAFFIC_SECRET_0"),
    };
    assert!(!rustls.is_handshaking());
    let secret = OkmBlock::new(&secrets.0.lock()[label]);
    let suite = suite.tls13().expect("TLS 1.3");
    (rustls, [(); 2].map(|()| Secret { suite, secret: secret.clone(), sequence: 0 }))
}

/// Returns the records of one thing that a peer does, which is mostly allowed.
fn step(rng: &mut Rng, key: &mut Secret) -> Vec<u8> {
    let mut data = vec![0; length(rng, 14) - 1];
    rng.fill(&mut data);
    let mut message = match rng.u8(..24) {
        0..4 => vec![24, 0, 0, 1, rng.u8(..2)],
        4 => TICKET.repeat(rng.usize(1..3)),
        5 => return seal(key, &[(Alert, &[rng.u8(..4), [0, 90, 80][rng.usize(..3)]])]),
        // Rustls tolerates an empty handshake record, which RFC 8446 forbids.
        6 if !data.is_empty() => {
            let kind = [Alert, Handshake, ChangeCipherSpec, 99.into()][rng.usize(..4)];
            return seal(key, &[(kind, &data[..data.len().min(5)])]);
        }
        7..11 => {
            data.push(ApplicationData.into());
            let around_limit = CONTENT_BYTES_MAX + 1 - rng.usize(..4);
            data.resize(if rng.bool() { around_limit } else { data.len() + length(rng, 8) }, 0);
            return seal(key, &[(PADDED, &data)]);
        }
        _ => return seal(key, &[(ApplicationData, &data)]),
    };
    if rng.u8(..8) == 0 {
        message.resize(message.len() + 1 - rng.usize(..3), 24);
    }
    let parts = Vec::from_iter(message.chunks(rng.usize(3..40)).map(|it| (Handshake, it)));
    let records = seal(key, &parts);
    if message[0] == 24 {
        key.update();
    }
    records
}

fn damage(rng: &mut Rng, records: &mut Vec<u8>) {
    let last = records.len() - 1;
    match rng.u8(..100) {
        0 => records.clear(),
        1 => records.extend_from_within(..),
        2 => records.truncate(rng.usize(..last)),
        // Rustls ignores the version in a header, so this changes the last content or tag.
        3 => records[last - rng.usize(..17)] ^= 1 << rng.u8(..8),
        _ => {}
    }
}

#[tokio::test]
async fn any_records_give_the_same_data_and_verdict_as_with_rustls() {
    let (seeds, mut clean_ends) = (short_or_long(500, 50_000), 0);
    for seed in 0..seeds {
        let rng = &mut Rng::with_seed(seed);
        let (suite, side) = suite_and_side(rng);
        let (mut rustls, [mut peer, receiving]) = reference(suite, side);
        let mut bytes = Vec::new();
        for _ in 0..rng.u8(..12) {
            let mut records = step(rng, &mut peer);
            damage(rng, &mut records);
            bytes.extend(records);
        }
        bytes.extend(seal(&mut peer, &[CLOSE]));

        let (mut reads, mut rest) = (VecDeque::new(), &bytes[..]);
        while !rest.is_empty() {
            let part;
            (part, rest) = rest.split_at(length(rng, 16).min(rest.len()));
            reads.push_back(Ok(part.to_vec()));
            reads.extend(rng.bool().then_some(Err(io::ErrorKind::WouldBlock)));
        }
        let socket = join(Reads(reads), sink());
        let mut ours = Records::new(socket, side, Buffer::default(), keys(key(2, 0), receiving));
        let mut data = Vec::new();
        let end = loop {
            let mut part = vec![0; length(rng, 16)];
            match ours.read(&mut part).await {
                Ok(len @ 1..) => data.extend_from_slice(&part[..len]),
                end => break end,
            }
        };
        let (expected, is_clean) = feed(&mut rustls, &bytes);
        assert!(
            data == expected && end.is_ok() == is_clean,
            "seed {seed}: {} bytes and {end:?}, but rustls has {}; its end is clean: {is_clean}",
            data.len(),
            expected.len()
        );
        clean_ends += u64::from(is_clean);
    }
    assert!((seeds / 5..seeds * 4 / 5).contains(&clean_ends), "{clean_ends} clean ends");
}

#[tokio::test]
async fn both_directions_flow_at_once_while_keys_change() {
    for seed in 0..short_or_long(10, 1000) {
        println!("seed {seed}");
        let rng = &mut Rng::with_seed(seed);
        let (suite, side) = suite_and_side(rng);
        let (mut ours, mut theirs) = connect(suite, side, 1000 + length(rng, 20)).await;
        for _ in 0..8 {
            match &mut theirs {
                _ if rng.bool() => Ok(()),
                Rustls::Client(it) => it.get_mut().1.refresh_traffic_keys(),
                Rustls::Server(it) => it.get_mut().1.refresh_traffic_keys(),
            }
            .expect("requested");
            let (mut near, mut far, mut other) = (split(&mut ours), split(&mut theirs), rng.fork());
            tokio::join!(
                transfer(&mut near.1, &mut far.0, rng),
                transfer(&mut far.1, &mut near.0, &mut other)
            );
        }
    }
}
