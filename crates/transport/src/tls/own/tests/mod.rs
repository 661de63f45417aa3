//! Compares the records with those of rustls, and feeds them what rustls would never send.

mod random;

use std::{env, io, process::Command};

use futures::FutureExt;
use rustls::{
    AlertDescription::{DecodeError, IllegalParameter, RecordOverflow, UnexpectedMessage},
    ContentType::{self, Alert, ApplicationData, ChangeCipherSpec, Handshake},
    Side, Tls13CipherSuite,
    crypto::{aws_lc_rs::cipher_suite::TLS13_AES_256_GCM_SHA384, tls13::OkmBlock},
};
use tokio::io::{AsyncReadExt, AsyncWriteExt, join, sink};

use self::random::Reads;
use super::{
    RUSTLS_ONLY,
    buffer::Buffer,
    records::Records,
    traffic_key::{CONTENT_BYTES_MAX, Direction, HEADER_BYTES, Keys, OVERHEAD_BYTES, TrafficKey},
};
use crate::tls::tests::connect;

/// A traffic secret, from which the tests derive keys (RFC 8446, sections 7.2 and 7.3).
struct Secret {
    suite: &'static Tls13CipherSuite,
    secret: OkmBlock,
    sequence: u64,
}

impl Secret {
    fn key(&self) -> TrafficKey {
        let Self { suite, secret, sequence } = self;
        let key = expand(suite, secret, "tls13 key", suite.aead_alg.key_len());
        let iv = expand(suite, secret, "tls13 iv", 12).try_into().expect("12 bytes");
        TrafficKey::new(&key, iv, *sequence, suite.common.confidentiality_limit)
    }

    fn update(&mut self) -> TrafficKey {
        let next =
            expand(self.suite, &self.secret, "tls13 traffic upd", self.secret.as_ref().len());
        (self.secret, self.sequence) = (OkmBlock::new(&next), 0);
        self.key()
    }
}

/// `HKDF-Expand-Label` with an empty context.
fn expand(suite: &Tls13CipherSuite, secret: &OkmBlock, label: &str, len: usize) -> Vec<u8> {
    let lengths = [0, len, label.len()].map(|it| u8::try_from(it).expect("short"));
    let mut out = vec![0; len];
    let expander = suite.hkdf_provider.expander_for_okm(secret);
    expander.expand_slice(&[&lengths, label.as_bytes(), &[0]], &mut out).expect("short");
    out
}

fn keys(mut sending: Secret, mut receiving: Secret) -> Keys {
    Keys {
        sending: sending.key(),
        receiving: receiving.key(),
        next: Box::new(move |direction| match direction {
            Direction::Sending => Ok(sending.update()),
            Direction::Receiving => Ok(receiving.update()),
        }),
    }
}

fn suite() -> &'static Tls13CipherSuite {
    TLS13_AES_256_GCM_SHA384.tls13().expect("TLS 1.3")
}

fn key(secret: u8, sequence: u64) -> Secret {
    Secret { suite: suite(), secret: OkmBlock::new(&[secret; 48]), sequence }
}

type Record<'a> = (ContentType, &'a [u8]);

const CLOSE: Record<'static> = (Alert, &[1, 0]);
/// With this type, the content must end with the real type and any padding.
const PADDED: ContentType = ContentType::Unknown(0);

fn seal(secret: &mut Secret, records: &[Record<'_>]) -> Vec<u8> {
    let sealed = records.iter().flat_map(|(kind, content)| {
        let mut record = vec![0; content.len() + OVERHEAD_BYTES];
        record[HEADER_BYTES..][..content.len()].copy_from_slice(content);
        secret.key().seal(*kind, &mut record);
        secret.sequence += 1;
        record
    });
    sealed.collect()
}

/// Returns the data that a server gets from these bytes, and how they end.
fn receive(bytes: &[u8]) -> (Vec<u8>, io::Result<usize>) {
    answer(bytes, &mut Vec::new())
}

fn answer(bytes: &[u8], sent: &mut Vec<u8>) -> (Vec<u8>, io::Result<usize>) {
    let mut records = Records::new(
        join(bytes, sent),
        Side::Server,
        Buffer::default(),
        keys(key(2, 0), key(1, 0)),
    );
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
    let cases: [(&[Record<'_>], &str, _); _] = [
        (&[(ApplicationData, &[1; CONTENT_BYTES_MAX + 1])], "record size", Some(RecordOverflow)),
        (&[(ApplicationData, &[][..]); 33], "without data", Some(UnexpectedMessage)),
        (&[(PADDED, &[0; 3])], "invalid record", Some(UnexpectedMessage)),
        (&[(ChangeCipherSpec, &[1])], "invalid record", Some(UnexpectedMessage)),
        (&[(Handshake, &[])], "invalid record", Some(UnexpectedMessage)),
        (&[(Alert, &[1])], "TooShort", Some(DecodeError)),
        (&[(Alert, &[1, 0, 0])], "TooLarge", Some(DecodeError)),
        (&[(Alert, &[])], "invalid record", Some(UnexpectedMessage)),
        (&[(Alert, &[2, 48])], "UnknownCA", None),
        (&[(Handshake, &[24, 0])], "incomplete message", Some(UnexpectedMessage)),
        (&[(Handshake, &[24, 0, 0, 1, 2])], "InvalidKeyUpdate", Some(IllegalParameter)),
        (&[(Handshake, &[24, 0, 0, 0])], "TooShort", Some(DecodeError)),
        (&[(Handshake, &[24, 0, 0, 2, 0, 0])], "TooLarge", Some(DecodeError)),
        (&[(Handshake, &[24, 0, 0, 1, 0, 24])], "invalid message", Some(UnexpectedMessage)),
        (&[(Handshake, &[4, 0, 0, 0])], "invalid message", Some(UnexpectedMessage)),
        (&[(Handshake, &[24, 1, 0, 0])], "TooLarge", Some(DecodeError)),
    ];
    for (records, expected, alert) in cases {
        let records = [records, &[(ApplicationData, b"a"), CLOSE]].concat();
        let mut sent = Vec::new();
        let (data, end) = answer(&seal(&mut key(1, 0), &records), &mut sent);
        let alert = alert.map(|it| seal(&mut key(2, 0), &[(Alert, &[2, it.into()])]));
        assert_eq!(sent, alert.unwrap_or_default(), "{expected}");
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
        let mut records = Records::new(
            socket,
            Side::Server,
            Buffer::default(),
            keys(key(2, sequence), key(1, 0)),
        );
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
    let mut records = Records::new(
        join(reads, sink()),
        Side::Server,
        Buffer::default(),
        keys(key(2, 0), key(1, 0)),
    );
    assert_eq!(records.read(&mut [0; 9]).await.expect("data"), 1);
    assert_eq!(records.read_u8().await.expect_err("reset").kind(), io::ErrorKind::ConnectionReset);
}

#[tokio::test]
async fn nothing_is_sent_after_a_fatal_alert_of_the_peer() {
    let (input, mut sent) = (seal(&mut key(1, 0), &[(Alert, &[2, 80])]), Vec::new());
    let socket = join(&input[..], &mut sent);
    let mut records =
        Records::new(socket, Side::Server, Buffer::default(), keys(key(2, 0), key(1, 0)));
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
        keys(key(2, 0), key(1, 0)),
    );
    assert_eq!(records.read(&mut [0]).await.expect("a clean end"), 0);
    records.write_all(b"a").await.expect("the other direction is open");
}

#[tokio::test]
async fn the_environment_chooses_the_record_layer() {
    let is_switched = env::var(RUSTLS_ONLY).is_ok_and(|it| it == "1" || it == "true");
    for side in [Side::Client, Side::Server] {
        // The two layers have different words for an end without notice.
        let (mut ours, _) = connect(TLS13_AES_256_GCM_SHA384, side, 1 << 16).await;
        let error = ours.read_u8().await.expect_err("cut").to_string();
        assert_eq!(error.contains("close_notify"), is_switched, "{error}");
    }
}

#[test]
fn connections_work_with_each_value_of_the_switch() {
    for value in ["1", "true", "0", "false", ""] {
        let mut tests = Command::new(env::current_exe().expect("a path"));
        tests.env(RUSTLS_ONLY, value).arg("the_environment_chooses");
        let output = tests.args((value == "1").then_some("tls::tests::")).output().expect("runs");
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && !report.contains(" 0 passed"), "{value}: {report}");
    }
}
