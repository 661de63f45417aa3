//! A TLS 1.3 connection after its handshake (RFC 8446, sections 4.6, 5 and 6).

use std::{
    io::{self, IoSlice},
    pin::Pin,
    task::{Context, Poll, ready},
};

use rustls::{
    AlertDescription as Alert, ContentType, Error, HandshakeType,
    InvalidMessage::{InvalidKeyUpdate, MessageTooLarge, MessageTooShort},
    Side,
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    task::coop,
};

use super::{
    buffer::Buffer,
    traffic_key::{CONTENT_BYTES_MAX, Direction, HEADER_BYTES, Keys, OVERHEAD_BYTES, record_len},
};

const RECORD_BYTES_MAX: usize = CONTENT_BYTES_MAX + OVERHEAD_BYTES;
/// Data is accepted only while a whole record fits, and also key updates and an alert.
const ROOM_BYTES_MIN: usize = RECORD_BYTES_MAX + 128;
/// Consecutive records without data, so that a peer cannot keep a thread busy with them.
const RECORDS_WITHOUT_DATA_MAX: usize = 32;
/// Longest handshake message, as in rustls.
const MESSAGE_BYTES_MAX: usize = 0xffff;
/// A `KeyUpdate` that does not ask the peer for one.
const KEY_UPDATE: [u8; 5] = [24, 0, 0, 1, 0];
/// The levels of alerts.
const WARNING: u8 = 1;
const FATAL: u8 = 2;

pub(super) struct Records<S> {
    socket: S,
    side: Side,
    keys: Keys,
    /// Encrypted records.
    unsent: Buffer,
    /// Starts with `data_len` decrypted bytes, then the `trailer_len` other bytes of their record.
    received: Buffer,
    data_len: usize,
    trailer_len: usize,
    /// The start of a handshake message.
    message: Vec<u8>,
    records_without_data: usize,
    owes_key_update: bool,
    has_sent_alert: bool,
    has_peer_closed: bool,
    /// All later reads and writes fail with it.
    failure: Option<Error>,
    /// For the next read, if the last one had data to return. A socket reports an error only once.
    read_error: Option<io::Error>,
}

fn unexpected(what: &str) -> Error {
    Error::General(format!("the peer has sent {what}"))
}

impl<S: AsyncRead + AsyncWrite + Unpin> Records<S> {
    /// `received` has the bytes that followed the handshake.
    pub(super) fn new(socket: S, side: Side, received: Buffer, keys: Keys) -> Self {
        Self {
            socket,
            side,
            keys,
            unsent: Buffer::default(),
            received,
            data_len: 0,
            trailer_len: 0,
            message: Vec::new(),
            records_without_data: 0,
            owes_key_update: false,
            has_sent_alert: false,
            has_peer_closed: false,
            failure: None,
            read_error: None,
        }
    }

    /// Waits for decrypted data. Returns false if the peer has closed the connection instead.
    pub(super) fn poll_data(&mut self, context: &mut Context<'_>) -> Poll<io::Result<bool>> {
        while self.data_len == 0 && !self.has_peer_closed {
            self.check()?;
            // Each record counts, so that a busy connection lets other tasks run after 2 MiB.
            let budget = ready!(coop::poll_proceed(context));
            match self.open_record() {
                Ok(true) => budget.made_progress(),
                Ok(false) => {
                    drop(budget);
                    if ready!(self.received.poll_fill(&mut self.socket, context))? == 0 {
                        let reason = "the peer has closed the connection without notice";
                        return Err(io::Error::new(io::ErrorKind::UnexpectedEof, reason)).into();
                    }
                }
                Err(error) => self.fail(error, context),
            }
        }
        Poll::Ready(Ok(self.data_len > 0))
    }

    /// Handles the next record. Returns false if it has not arrived completely.
    fn open_record(&mut self) -> Result<bool, Error> {
        let bytes = self.received.bytes();
        let Some(len) = bytes.first_chunk().copied().map(record_len) else { return Ok(false) };
        if ContentType::from(bytes[0]) != ContentType::ApplicationData {
            return Err(unexpected("a record without encryption"));
        }
        if len > RECORD_BYTES_MAX {
            return Err(Error::PeerSentOversizedRecord);
        }
        let Some(record) = bytes.get_mut(..len) else { return Ok(false) };
        match self.keys.receiving.open(record)? {
            (ContentType::Handshake, part @ [_, ..]) => {
                self.message.extend_from_slice(part);
                self.handle_messages()?;
            }
            _ if !self.message.is_empty() => return Err(unexpected("an incomplete message")),
            (ContentType::ApplicationData, []) => {}
            (ContentType::ApplicationData, data) => {
                (self.data_len, self.trailer_len) = (data.len(), len - HEADER_BYTES - data.len());
                self.received.consume(HEADER_BYTES);
                self.records_without_data = 0;
                return Ok(true);
            }
            (ContentType::Alert, &[level, alert]) => match (level, alert.into()) {
                (WARNING | FATAL, Alert::CloseNotify) => self.has_peer_closed = true,
                (WARNING, Alert::UserCanceled) => {}
                (_, alert) => return Err(Error::AlertReceived(alert)),
            },
            (ContentType::Alert, [_]) => return Err(MessageTooShort.into()),
            (ContentType::Alert, [_, ..]) => return Err(MessageTooLarge.into()),
            _ => return Err(unexpected("an invalid record")),
        }
        self.received.consume(len);
        self.records_without_data += 1;
        if self.records_without_data > RECORDS_WITHOUT_DATA_MAX && !self.has_peer_closed {
            return Err(unexpected("too many records without data"));
        }
        Ok(true)
    }

    fn handle_messages(&mut self) -> Result<(), Error> {
        while let Some((&[kind, a, b, c], rest)) = self.message.split_first_chunk() {
            let len = u32::from_be_bytes([0, a, b, c]) as usize;
            match (HandshakeType::from(kind), len, rest) {
                _ if len > MESSAGE_BYTES_MAX => return Err(MessageTooLarge.into()),
                _ if rest.len() < len => break,
                // Nothing may follow it under the old key.
                (HandshakeType::KeyUpdate, 1, &[is_requested @ (0 | 1)]) => {
                    self.keys.receiving = (self.keys.next)(Direction::Receiving)?;
                    self.owes_key_update |= is_requested == 1;
                }
                (HandshakeType::KeyUpdate, 0, _) => return Err(MessageTooShort.into()),
                (HandshakeType::KeyUpdate, 1, [2..=255, ..]) => return Err(InvalidKeyUpdate.into()),
                (HandshakeType::KeyUpdate, 2.., _) => return Err(MessageTooLarge.into()),
                // Connections last long, so clients do not resume sessions.
                (HandshakeType::NewSessionTicket, ..) if self.side == Side::Client => {}
                _ => return Err(unexpected("an invalid message after the handshake")),
            }
            self.message.drain(..4 + len);
        }
        Ok(())
    }

    /// Ends the connection, and tells the peer why if that needs no waiting.
    fn fail(&mut self, error: Error, context: &mut Context<'_>) {
        match error {
            // Nothing may be sent after a fatal alert of the peer.
            Error::AlertReceived(_) => {
                (self.has_sent_alert, self.unsent) = (true, Buffer::default())
            }
            Error::DecryptError => self.add_alert(FATAL, Alert::BadRecordMac),
            Error::PeerSentOversizedRecord => self.add_alert(FATAL, Alert::RecordOverflow),
            Error::InvalidMessage(InvalidKeyUpdate) => {
                self.add_alert(FATAL, Alert::IllegalParameter)
            }
            Error::InvalidMessage(_) => self.add_alert(FATAL, Alert::DecodeError),
            _ => self.add_alert(FATAL, Alert::UnexpectedMessage),
        }
        let _ = self.poll_send(context);
        self.failure = Some(error);
    }

    fn check(&self) -> io::Result<()> {
        self.failure
            .clone()
            .map_or(Ok(()), |it| Err(io::Error::new(io::ErrorKind::InvalidData, it)))
    }

    fn add_alert(&mut self, level: u8, alert: Alert) {
        if !std::mem::replace(&mut self.has_sent_alert, true) {
            self.add_record(ContentType::Alert, &[IoSlice::new(&[level, alert.into()])], 0);
        }
    }

    /// Encrypts one record of the bytes after the first `skip`. Returns how many it has.
    fn add_record(&mut self, kind: ContentType, slices: &[IoSlice<'_>], mut skip: usize) -> usize {
        let (start, mut len) = (self.unsent.bytes().len(), 0);
        self.unsent.append(&[0; HEADER_BYTES]);
        for slice in slices {
            let rest = slice.get(skip..).unwrap_or_default();
            let part = &rest[..rest.len().min(CONTENT_BYTES_MAX - len)];
            self.unsent.append(part);
            (skip, len) = (skip.saturating_sub(slice.len()), len + part.len());
        }
        self.unsent.append(&[0; OVERHEAD_BYTES - HEADER_BYTES]);
        self.keys.sending.seal(kind, &mut self.unsent.bytes()[start..]);
        len
    }

    fn poll_send(&mut self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        while !self.unsent.is_empty() {
            match ready!(Pin::new(&mut self.socket).poll_write(context, self.unsent.bytes()))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                len => self.unsent.consume(len),
            }
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncRead for Records<S> {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        out: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let this = self.get_mut();
        if let Some(error) = this.read_error.take() {
            return Poll::Ready(Err(error));
        }
        let mut has_data = ready!(this.poll_data(context))?;
        while has_data {
            let len = this.data_len.min(out.remaining());
            out.put_slice(&this.received.bytes()[..len]);
            this.data_len -= len;
            this.received.consume(len + if this.data_len == 0 { this.trailer_len } else { 0 });
            if out.remaining() == 0 || this.received.is_empty() {
                break;
            }
            let next = this.poll_data(context).map_err(|error| this.read_error = Some(error));
            has_data = next == Poll::Ready(Ok(true));
        }
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncRead + AsyncWrite + Unpin> AsyncWrite for Records<S> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(context, &[IoSlice::new(bytes)])
    }

    /// Writes to the socket only when the buffer is full.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.check()?;
        if self.has_sent_alert {
            return Poll::Ready(Err(io::ErrorKind::BrokenPipe.into()));
        }
        if self.unsent.room_len() < ROOM_BYTES_MIN {
            ready!(self.poll_send(context))?;
        }
        let (len, mut taken) = (slices.iter().map(|slice| slice.len()).sum(), 0);
        while taken < len && self.unsent.room_len() >= ROOM_BYTES_MIN {
            if std::mem::take(&mut self.owes_key_update) || self.keys.sending.is_used_up() {
                let next = (self.keys.next)(Direction::Sending).map_err(io::Error::other)?;
                self.add_record(ContentType::Handshake, &[IoSlice::new(&KEY_UPDATE)], 0);
                self.keys.sending = next;
            }
            taken += self.add_record(ContentType::ApplicationData, slices, taken);
        }
        Poll::Ready(Ok(taken))
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.check()?;
        self.poll_send(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.add_alert(WARNING, Alert::CloseNotify);
        ready!(self.poll_send(context))?;
        Pin::new(&mut self.socket).poll_shutdown(context).map(|result| match result {
            Err(error) if error.kind() == io::ErrorKind::NotConnected => Ok(()),
            result => result,
        })
    }
}
