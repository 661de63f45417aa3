//! Compares the records with those of rustls, and feeds them what rustls would never send.

mod random;

use std::{io, sync::Arc};

use futures::FutureExt;
use rustls::{
    ClientConfig,
    ContentType::{self, Alert, ApplicationData, ChangeCipherSpec, Handshake},
    RootCertStore, ServerConfig, Side, SupportedCipherSuite, Tls13CipherSuite,
    crypto::{
        CryptoProvider,
        aws_lc_rs::{self, cipher_suite::*},
        tls13::OkmBlock,
    },
    pki_types::PrivateKeyDer,
};
use tokio::io::{
    AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex, join, sink,
};
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream as Rustls};

use self::random::Reads;
use super::{
    TlsStream,
    buffer::Buffer,
    handshake,
    records::Records,
    traffic_key::{CONTENT_BYTES_MAX, HEADER_BYTES, OVERHEAD_BYTES, TrafficKey},
};

fn configs(suite: SupportedCipherSuite) -> (ClientConfig, ServerConfig) {
    let made = rcgen::generate_simple_self_signed(["server".to_owned()]).expect("made");
    let provider =
        Arc::new(CryptoProvider { cipher_suites: vec![suite], ..aws_lc_rs::default_provider() });
    let mut roots = RootCertStore::empty();
    roots.add(made.cert.der().clone()).expect("valid");
    let client = ClientConfig::builder_with_provider(provider.clone())
        .with_protocol_versions(&[suite.version()])
        .expect("supported")
        .with_root_certificates(roots)
        .with_no_client_auth();
    let key = PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let server = ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[suite.version()])
        .expect("supported")
        .with_no_client_auth()
        .with_single_cert(vec![made.cert.der().clone()], key);
    (client, server.expect("valid"))
}

/// Connects our `side` to rustls, which sends data directly after its handshake.
async fn connect(
    suite: SupportedCipherSuite,
    side: Side,
    pipe_bytes: usize,
) -> (TlsStream, Rustls<DuplexStream>) {
    let ((client, server), (near, far)) = (configs(suite), duplex(pipe_bytes));
    let name = || "server".try_into().expect("valid");
    let ours = async {
        let mut ours = match side {
            Side::Client => handshake::connect(&client, name(), near).await?,
            Side::Server => handshake::accept(&server, near).await?,
        };
        assert_eq!(ours.read_u8().await?, 7);
        io::Result::Ok(ours)
    };
    let theirs = async {
        let mut theirs: Rustls<_> = match side {
            Side::Client => TlsAcceptor::from(Arc::new(server.clone())).accept(far).await?.into(),
            Side::Server => {
                TlsConnector::from(Arc::new(client.clone())).connect(name(), far).await?.into()
            }
        };
        theirs.write_u8(7).await?;
        theirs.flush().await.map(|()| theirs)
    };
    tokio::try_join!(ours, theirs).expect("connected")
}

async fn transfer(
    from: &mut (impl AsyncWrite + Unpin),
    to: &mut (impl AsyncRead + Unpin),
    rng: &mut fastrand::Rng,
) {
    let len_max = 1 << rng.u8(..21);
    let mut sent = vec![0; rng.usize(1..=len_max)];
    rng.fill(&mut sent);
    let (mut received, step) = (vec![0; sent.len()], rng.usize(1..=sent.len()));
    let (first, second) = sent.split_at(rng.usize(..sent.len()));
    let send = async {
        from.write_all_buf(&mut bytes::Buf::chain(first, second)).await?;
        from.flush().await
    };
    let receive = async {
        for part in received.chunks_mut(step) {
            to.read_exact(part).await?;
        }
        Ok(())
    };
    tokio::try_join!(send, receive).expect("transferred");
    assert!(sent == received);
}

#[tokio::test]
async fn both_sides_exchange_data_and_key_updates_with_rustls() {
    let suites = [
        TLS13_AES_256_GCM_SHA384,
        TLS13_AES_128_GCM_SHA256,
        TLS13_CHACHA20_POLY1305_SHA256,
        TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
    ];
    let mut rng = fastrand::Rng::with_seed(1);
    for (suite, side) in suites.into_iter().flat_map(|it| [(it, Side::Client), (it, Side::Server)])
    {
        for pipe_bytes in [1009, 1 << 20] {
            let (mut ours, mut theirs) = connect(suite, side, pipe_bytes).await;
            for round in 0..12 {
                match &mut theirs {
                    _ if round % 3 != 1 || suite.tls13().is_none() => Ok(()),
                    Rustls::Client(it) => it.get_mut().1.refresh_traffic_keys(),
                    Rustls::Server(it) => it.get_mut().1.refresh_traffic_keys(),
                }
                .expect("requested");
                transfer(&mut theirs, &mut ours, &mut rng).await;
                transfer(&mut ours, &mut theirs, &mut rng).await;
            }
            tokio::try_join!(ours.shutdown(), theirs.shutdown()).expect("closed");
            assert_eq!(ours.read(&mut [0]).await.expect("a clean end"), 0);
            assert_eq!(theirs.read(&mut [0]).await.expect("a clean end"), 0);
        }
    }
}

fn suite() -> &'static Tls13CipherSuite {
    TLS13_AES_256_GCM_SHA384.tls13().expect("TLS 1.3")
}

fn key(secret: u8, sequence: u64) -> TrafficKey {
    TrafficKey::new(suite(), OkmBlock::new(&[secret; 48]), sequence)
}

type Record<'a> = (ContentType, &'a [u8]);

const CLOSE: Record<'static> = (Alert, &[1, 0]);
/// With this type, the content must end with the real type and any padding.
const PADDED: ContentType = ContentType::Unknown(0);

fn seal(key: &mut TrafficKey, records: &[Record<'_>]) -> Vec<u8> {
    let sealed = records.iter().flat_map(|(kind, content)| {
        let mut record = vec![0; content.len() + OVERHEAD_BYTES];
        record[HEADER_BYTES..][..content.len()].copy_from_slice(content);
        key.seal(*kind, &mut record);
        record
    });
    sealed.collect()
}

/// Returns the data that a server gets from these bytes, and how they end.
fn receive(bytes: &[u8]) -> (Vec<u8>, io::Result<usize>) {
    let mut records =
        Records::new(join(bytes, sink()), Side::Server, Buffer::default(), key(2, 0), key(1, 0));
    let mut data = Vec::new();
    let [end, again] =
        [(); 2].map(|()| records.read_to_end(&mut data).now_or_never().expect("ready"));
    assert_eq!(end.is_ok(), again.is_ok(), "a failure is final");
    (data, end)
}

#[test]
fn padding_and_a_split_key_update_are_accepted() {
    let mut key = key(1, 0);
    let before: [Record<'_>; _] = [
        (PADDED, b"a\0\x17\0\0"),
        (ApplicationData, b""),
        (Handshake, &[24, 0]),
        (Handshake, &[0, 1, 0]),
    ];
    let mut bytes = seal(&mut key, &before);
    key.update();
    bytes.extend(seal(&mut key, &[(ApplicationData, b"b"), CLOSE, (ApplicationData, b"late")]));
    assert!(matches!(receive(&bytes), (data, Ok(_)) if data == b"a\0b"));
}

#[test]
fn changed_cut_repeated_and_missing_records_are_detected() {
    let good = seal(&mut key(1, 0), &[(ApplicationData, b"ab"), (ApplicationData, b"cd"), CLOSE]);
    let len = good.len() / 3;
    let check = |bytes: &[u8], intact: usize| {
        let (data, end) = receive(bytes);
        assert!(end.is_err() && data == b"abcd"[..2 * intact], "{bytes:?}");
    };
    assert!(receive(&good).1.is_ok());
    for bit in 0..good.len() * 8 {
        let mut changed = good.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        check(&changed, bit / 8 / len);
        check(&good[..bit / 8], bit / 8 / len);
    }
    check(&[&good[..len], &good].concat(), 1);
    check(&good[len..], 0);
}

#[test]
fn authentic_records_that_break_the_rules_end_the_connection() {
    let cases: [(&[Record<'_>], &str); _] = [
        (&[(ApplicationData, &[1; CONTENT_BYTES_MAX + 1])], "record size"),
        (&[(ApplicationData, &[][..]); 33], "without data"),
        (&[(PADDED, &[0; 3])], "invalid record"),
        (&[(ChangeCipherSpec, &[1])], "invalid record"),
        (&[(Handshake, &[])], "invalid record"),
        (&[(Alert, &[1])], "invalid record"),
        (&[(Alert, &[2, 48])], "UnknownCA"),
        (&[(Handshake, &[24, 0])], "incomplete message"),
        (&[(Handshake, &[24, 0, 0, 1, 2])], "invalid message"),
        (&[(Handshake, &[24, 0, 0, 1, 0, 24])], "invalid message"),
        (&[(Handshake, &[4, 0, 0, 0])], "invalid message"),
        (&[(Handshake, &[24, 1, 0, 0])], "invalid message"),
    ];
    for (records, expected) in cases {
        let records = [records, &[(ApplicationData, b"a"), CLOSE]].concat();
        let (data, end) = receive(&seal(&mut key(1, 0), &records));
        let error = end.expect_err(expected).to_string();
        assert!(data.is_empty() && error.contains(expected), "{expected}: {error}");
    }
}

#[test]
fn random_bytes_and_random_messages_give_no_data() {
    for seed in 0..3000 {
        let mut rng = fastrand::Rng::with_seed(seed);
        let bytes: Vec<u8> =
            (0..rng.u8(..60)).map(|_| [0, 0, 1, 4, 23, 24, rng.u8(..)][rng.usize(..7)]).collect();
        let messages: Vec<_> = bytes.chunks(rng.usize(1..9)).map(|it| (Handshake, it)).collect();
        for bytes in [seal(&mut key(1, 0), &messages), [&[23, 3, 3, 0], &bytes[..]].concat(), bytes]
        {
            assert!(matches!(receive(&bytes), (data, Err(_)) if data.is_empty()), "seed {seed}");
        }
    }
}

#[tokio::test]
async fn the_sending_key_changes_at_its_limit_and_on_request() {
    for (sequence, is_requested) in [(suite().common.confidentiality_limit - 2, 0), (0, 1)] {
        let mut peer = key(1, 0);
        let mut input = seal(&mut peer, &[(Handshake, &[24, 0, 0, 1, is_requested])]);
        peer.update();
        input.extend(seal(&mut peer, &[(ApplicationData, b"x")]));
        let mut sent = Vec::new();
        let socket = join(&input[..], &mut sent);
        let mut records =
            Records::new(socket, Side::Server, Buffer::default(), key(2, sequence), key(1, 0));
        records.write_all(b"a").await.expect("written");
        records.read_u8().await.expect("read");
        records.write_all(b"b").await.expect("written");
        records.shutdown().await.expect("closed");

        let mut key = key(2, sequence);
        let mut expected =
            seal(&mut key, &[(ApplicationData, b"a"), (Handshake, &[24, 0, 0, 1, 0])]);
        key.update();
        expected.extend(seal(&mut key, &[(ApplicationData, b"b"), CLOSE]));
        assert_eq!(sent, expected);
    }
}

#[tokio::test]
async fn an_error_of_the_socket_is_reported_after_the_data_before_it() {
    let bytes = [seal(&mut key(1, 0), &[(ApplicationData, b"a")]), vec![23]].concat();
    let reads = Reads([Ok(bytes), Err(io::ErrorKind::ConnectionReset)].into());
    let mut records =
        Records::new(join(reads, sink()), Side::Server, Buffer::default(), key(2, 0), key(1, 0));
    assert_eq!(records.read(&mut [0; 9]).await.expect("data"), 1);
    assert_eq!(records.read_u8().await.expect_err("reset").kind(), io::ErrorKind::ConnectionReset);
}

#[tokio::test]
async fn nothing_is_sent_after_a_fatal_alert_of_the_peer() {
    let (input, mut sent) = (seal(&mut key(1, 0), &[(Alert, &[2, 80])]), Vec::new());
    let socket = join(&input[..], &mut sent);
    let mut records = Records::new(socket, Side::Server, Buffer::default(), key(2, 0), key(1, 0));
    records.write_all(b"a").await.expect("buffered");
    records.read_u8().await.expect_err("an alert");
    let flushed = records.flush().await;
    records.shutdown().await.expect("closed");
    assert!(sent.is_empty() && flushed.is_err(), "{sent:?}, {flushed:?}");
}

#[tokio::test]
async fn closing_does_not_count_as_a_record_without_data() {
    let input = seal(&mut key(1, 0), &[&[(ApplicationData, &[][..]); 32][..], &[CLOSE]].concat());
    let mut records = Records::new(
        join(&input[..], sink()),
        Side::Server,
        Buffer::default(),
        key(2, 0),
        key(1, 0),
    );
    assert_eq!(records.read(&mut [0]).await.expect("a clean end"), 0);
    records.write_all(b"a").await.expect("the other direction is open");
}
