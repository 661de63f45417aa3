//! Drives a handshake of rustls, and takes the connection over as [`rustls::kernel`] describes it.

use std::{future::poll_fn, io, mem, ops::Deref};

use rustls::{
    CipherSuite::{TLS13_AES_128_GCM_SHA256, TLS13_AES_256_GCM_SHA384},
    CommonState, ContentType, Error, ExtractedSecrets, Side,
    client::{ClientConnectionData, UnbufferedClientConnection},
    kernel::KernelConnection,
    pki_types::CertificateDer,
    server::{ServerConnectionData, UnbufferedServerConnection},
    unbuffered::{ConnectionState, EncodeError, UnbufferedConnectionCommon, UnbufferedStatus},
};
use tokio::io::AsyncWriteExt;

use super::{
    Socket,
    buffer::Buffer,
    records::Records,
    traffic_key::{HEADER_BYTES, Keys, record_len},
};

/// Most bytes of records that wait for the rest of their message, which has at most 64 KiB.
const INCOMING_BYTES_MAX: usize = 128 << 10;

/// The methods that rustls has twice, for clients and for servers.
pub(super) trait Connection: Deref<Target = UnbufferedConnectionCommon<Self::Data>> {
    type Data: Send + Sync + 'static;
    const SIDE: Side;

    fn step<'a>(&'a mut self, incoming: &'a mut [u8]) -> UnbufferedStatus<'a, 'a, Self::Data>;
    fn hand_over(self) -> Result<(ExtractedSecrets, KernelConnection<Self::Data>), Error>;
}

impl Connection for UnbufferedClientConnection {
    type Data = ClientConnectionData;
    const SIDE: Side = Side::Client;

    fn step<'a>(&'a mut self, incoming: &'a mut [u8]) -> UnbufferedStatus<'a, 'a, Self::Data> {
        self.process_tls_records(incoming)
    }

    fn hand_over(self) -> Result<(ExtractedSecrets, KernelConnection<Self::Data>), Error> {
        self.dangerous_into_kernel_connection()
    }
}

impl Connection for UnbufferedServerConnection {
    type Data = ServerConnectionData;
    const SIDE: Side = Side::Server;

    fn step<'a>(&'a mut self, incoming: &'a mut [u8]) -> UnbufferedStatus<'a, 'a, Self::Data> {
        self.process_tls_records(incoming)
    }

    fn hand_over(self) -> Result<(ExtractedSecrets, KernelConnection<Self::Data>), Error> {
        self.dangerous_into_kernel_connection()
    }
}

pub(super) struct Handshake<C, S> {
    connection: C,
    socket: S,
    /// Bytes that rustls has not seen. It gets one record at a time, and none after the handshake.
    received: Buffer,
    incoming: Vec<u8>,
    outgoing: Vec<u8>,
}

fn invalid(error: impl Into<crate::TlsError>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

impl<C: Connection, S: Socket> Handshake<C, S> {
    pub(super) fn new(connection: C, socket: S) -> Self {
        let (received, incoming, outgoing) = Default::default();
        Self { connection, socket, received, incoming, outgoing }
    }

    pub(super) fn has_our_suite(&self) -> bool {
        let suite = self.connection.negotiated_cipher_suite().map(|it| it.suite());
        matches!(suite, Some(TLS13_AES_128_GCM_SHA256 | TLS13_AES_256_GCM_SHA384))
    }

    /// Returns the socket, and the bytes that were read after the last record.
    pub(super) fn abandon(mut self) -> (S, Vec<u8>) {
        (self.socket, self.received.bytes().to_vec())
    }

    /// Returns the connection, and the certificates of the peer.
    pub(super) async fn finish(mut self) -> io::Result<(Records<S>, Vec<CertificateDer<'static>>)> {
        self.run_while(CommonState::is_handshaking).await?;
        if !self.incoming.is_empty() || !self.has_our_suite() {
            return Err(invalid("the handshake has not ended as agreed"));
        }
        let peer_chain = self.connection.peer_certificates().unwrap_or_default().to_vec();
        let keys = self.connection.hand_over().and_then(Keys::new).map_err(invalid)?;
        Ok((Records::new(self.socket, C::SIDE, self.received, keys), peer_chain))
    }

    pub(super) async fn run_while(&mut self, goes_on: fn(&CommonState) -> bool) -> io::Result<()> {
        loop {
            let processed = self.process();
            // After an error, this sends the alert.
            let sent = self.socket.write_all(&mem::take(&mut self.outgoing)).await;
            processed.and(sent)?;
            if !goes_on(&self.connection) {
                return Ok(());
            }
            self.receive().await?;
        }
    }

    /// Waits for one more record. Returns all that rustls has to process.
    pub(super) async fn receive(&mut self) -> io::Result<&[u8]> {
        while self.incoming.len() < INCOMING_BYTES_MAX {
            let bytes = self.received.bytes();
            let len = bytes.first_chunk().map(|header| match header[0].into() {
                // The peer does not speak TLS, so the length means nothing. Rustls rejects it.
                ContentType::Unknown(_) => HEADER_BYTES,
                _ => record_len(*header),
            });
            if let Some(len) = len.filter(|len| *len <= bytes.len()) {
                self.incoming.extend_from_slice(&bytes[..len]);
                self.received.consume(len);
                return Ok(&self.incoming);
            }
            if poll_fn(|context| self.received.poll_fill(&mut self.socket, context)).await? == 0 {
                return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "tls handshake eof"));
            }
        }
        Err(invalid("a message of the handshake is too long"))
    }

    /// Lets rustls process what has arrived, and collects its answer without sending it.
    pub(super) fn process(&mut self) -> io::Result<()> {
        let (mut result, mut is_waiting) = (Ok(()), false);
        while self.connection.wants_write() || (result.is_ok() && !is_waiting) {
            let UnbufferedStatus { discard, state } = self.connection.step(&mut self.incoming);
            match state {
                Ok(ConnectionState::EncodeTlsData(mut data)) => {
                    let start = self.outgoing.len();
                    while let Err(EncodeError::InsufficientSize(size)) =
                        data.encode(&mut self.outgoing[start..])
                    {
                        self.outgoing.resize(start + size.required_size, 0);
                    }
                }
                Ok(ConnectionState::TransmitTlsData(data)) => data.done(),
                Ok(ConnectionState::BlockedHandshake | ConnectionState::WriteTraffic(_)) => {
                    is_waiting = true
                }
                Ok(_) => {
                    return Err(invalid("the peer has sent data or closed during the handshake"));
                }
                Err(error) => result = Err(invalid(error)),
            }
            self.incoming.drain(..discard);
        }
        result
    }
}
