//! Connects both sides to rustls.

use std::{future::ready, io, sync::Arc};

use rustls::{
    ClientConfig, RootCertStore, ServerConfig, Side, SupportedCipherSuite,
    crypto::{
        CryptoProvider,
        aws_lc_rs::{self, cipher_suite::*},
    },
    pki_types::PrivateKeyDer,
};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, DuplexStream, duplex},
    sync::mpsc,
};
use tokio_rustls::{TlsAcceptor, TlsConnector, TlsStream as Rustls};

use super::TlsStream;

pub(super) fn configs(suite: SupportedCipherSuite) -> (ClientConfig, ServerConfig) {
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
pub(super) async fn connect(
    suite: SupportedCipherSuite,
    side: Side,
    pipe_bytes: usize,
) -> (TlsStream, Rustls<DuplexStream>) {
    connect_with(configs(suite), side, pipe_bytes).await
}

async fn connect_with(
    (client, server): (ClientConfig, ServerConfig),
    side: Side,
    pipe_bytes: usize,
) -> (TlsStream, Rustls<DuplexStream>) {
    let (client, server) = (Arc::new(client), Arc::new(server));
    let (dialled, mut far_ends) = mpsc::unbounded_channel();
    let dial = || {
        let (near, far) = duplex(pipe_bytes);
        dialled.send(far).expect("open");
        near
    };
    let name = || "server".try_into().expect("valid");
    let ours = async {
        let mut ours = match side {
            Side::Client => TlsStream::connect(client.clone(), name(), || ready(Ok(dial())))
                .await
                .map_err(io::Error::other)?,
            Side::Server => TlsStream::accept(server.clone(), dial()).await?,
        };
        assert_eq!(ours.read_u8().await?, 7);
        io::Result::Ok(ours)
    };
    let theirs = async {
        let mut theirs: Rustls<_> = loop {
            let far = far_ends.recv().await.expect("open");
            if side == Side::Server {
                break TlsConnector::from(client.clone()).connect(name(), far).await?.into();
            }
            // Our client connects again if it has to leave the records to rustls.
            if let Ok(stream) = TlsAcceptor::from(server.clone()).accept(far).await {
                break stream.into();
            }
        };
        theirs.write_u8(7).await?;
        theirs.flush().await.map(|()| theirs)
    };
    tokio::try_join!(ours, theirs).expect("connected")
}

pub(super) async fn transfer(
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

#[tokio::test]
async fn a_handshake_can_come_in_small_records_and_need_a_second_hello() {
    for side in [Side::Client, Side::Server] {
        for fragment_bytes in [None, Some(64)] {
            let (mut client, server) = configs(TLS13_AES_256_GCM_SHA384);
            // The first hello has no share for this group.
            let provider = CryptoProvider {
                kx_groups: vec![aws_lc_rs::kx_group::SECP384R1],
                ..aws_lc_rs::default_provider()
            };
            let mut server = ServerConfig::builder_with_provider(provider.into())
                .with_safe_default_protocol_versions()
                .expect("supported")
                .with_no_client_auth()
                .with_cert_resolver(server.cert_resolver);
            (client.max_fragment_size, server.max_fragment_size) = (fragment_bytes, fragment_bytes);
            let (mut ours, mut theirs) = connect_with((client, server), side, 1009).await;
            assert_eq!(
                theirs.get_ref().1.handshake_kind(),
                Some(rustls::HandshakeKind::FullWithHelloRetryRequest)
            );
            transfer(&mut ours, &mut theirs, &mut fastrand::Rng::with_seed(1)).await;
        }
    }
}

#[tokio::test]
async fn both_sides_learn_why_a_handshake_has_failed() {
    let [(client, _), (_, server)] = [TLS13_AES_256_GCM_SHA384; 2].map(configs);
    let (near, far) = duplex(1 << 16);
    let mut near = Some(near);
    let dial = || ready(Ok(near.take().expect("one attempt")));
    let (connected, accepted) = tokio::join!(
        TlsStream::connect(client.into(), "server".try_into().expect("valid"), dial),
        TlsStream::accept(server.into(), far)
    );
    let cause = |error: io::Error| error.downcast().expect("an error of rustls");
    let rejection = *connected.expect_err("not trusted").downcast().expect("an error of I/O");
    assert!(matches!(cause(rejection), rustls::Error::InvalidCertificate(_)));
    assert!(matches!(cause(accepted.expect_err("an alert")), rustls::Error::AlertReceived(_)));
}

#[tokio::test]
async fn a_peer_without_tls_is_rejected_at_once() {
    let ((_, server), (near, mut far)) = (configs(TLS13_AES_256_GCM_SHA384), duplex(99));
    far.write_all(b"GET / HTTP/1.1\r\n\r\n").await.expect("written");
    let error = TlsStream::accept(server.into(), near).await.expect_err("no TLS");
    assert_eq!(error.kind(), io::ErrorKind::InvalidData);
}
