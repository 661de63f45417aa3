//! Protects the records of one direction (RFC 8446, sections 5.2 and 5.3).

use custos_kernels::AesGcm;
use rustls::{
    ConnectionTrafficSecrets::{self, Aes128Gcm, Aes256Gcm},
    ContentType, Error, ExtractedSecrets,
    kernel::KernelConnection,
};

pub(super) const HEADER_BYTES: usize = 5;
pub(super) const CONTENT_BYTES_MAX: usize = 1 << 14;
const TAG_BYTES: usize = 16;
/// The header, the type of the content, and the tag.
pub(super) const OVERHEAD_BYTES: usize = HEADER_BYTES + 1 + TAG_BYTES;

/// Returns the length of a record with its header.
pub(super) fn record_len(header: [u8; HEADER_BYTES]) -> usize {
    HEADER_BYTES + usize::from(u16::from_be_bytes([header[3], header[4]]))
}

pub(super) enum Direction {
    Sending,
    Receiving,
}

/// The keys of a connection.
pub(super) struct Keys {
    pub(super) sending: TrafficKey,
    pub(super) receiving: TrafficKey,
    /// Returns the key that follows a `KeyUpdate`.
    pub(super) next: Box<dyn FnMut(Direction) -> Result<TrafficKey, Error> + Send + Sync>,
}

impl Keys {
    pub(super) fn new(
        (secrets, mut rustls): (ExtractedSecrets, KernelConnection<impl Send + Sync + 'static>),
    ) -> Result<Self, Error> {
        let suite = rustls.negotiated_cipher_suite().tls13();
        let key = move |(sequence, secrets): (u64, ConnectionTrafficSecrets)| {
            let (Some(suite), Aes128Gcm { key, iv } | Aes256Gcm { key, iv }) = (suite, secrets)
            else {
                return Err(Error::General("the keys are not for TLS 1.3 with AES-GCM".to_owned()));
            };
            let iv = iv.as_ref().try_into().expect("12 bytes");
            Ok(TrafficKey::new(key.as_ref(), iv, sequence, suite.common.confidentiality_limit))
        };
        let next = Box::new(move |direction| match direction {
            Direction::Sending => key(rustls.update_tx_secret()?),
            Direction::Receiving => key(rustls.update_rx_secret()?),
        });
        Ok(Self { sending: key(secrets.tx)?, receiving: key(secrets.rx)?, next })
    }
}

pub(super) struct TrafficKey {
    cipher: AesGcm,
    iv: [u8; 12],
    /// The number of the next record.
    sequence: u64,
    records_max: u64,
}

impl TrafficKey {
    pub(super) fn new(key: &[u8], iv: [u8; 12], sequence: u64, records_max: u64) -> Self {
        Self { cipher: AesGcm::new(key), iv, sequence, records_max }
    }

    /// Returns whether the next record is the last that this key may encrypt.
    pub(super) fn is_used_up(&self) -> bool {
        self.sequence + 1 >= self.records_max
    }

    /// Encrypts the content that follows the room for the header, and fills in the overhead.
    pub(super) fn seal(&mut self, kind: ContentType, record: &mut [u8]) {
        let (header, rest) = record.split_at_mut(HEADER_BYTES);
        let [high, low] = u16::try_from(rest.len()).expect("a record is short").to_be_bytes();
        header.copy_from_slice(&[ContentType::ApplicationData.into(), 3, 3, high, low]);
        let (text, tag) = rest.split_last_chunk_mut().expect("room for the tag");
        *text.last_mut().expect("room for the type") = kind.into();
        let nonce = self.next_nonce();
        *tag = self.cipher.seal(nonce, header, text);
    }

    /// Decrypts a record in place. Returns its content, which follows the header.
    pub(super) fn open<'a>(
        &mut self,
        record: &'a mut [u8],
    ) -> Result<(ContentType, &'a [u8]), Error> {
        let (header, sealed) = record.split_at_mut(HEADER_BYTES);
        let nonce = self.next_nonce();
        let padded = self.cipher.open(nonce, header, sealed).map_err(|_| Error::DecryptError)?;
        // A record of only padding gets the invalid type 0.
        let len = padded.iter().rposition(|byte| *byte != 0).unwrap_or(0);
        Ok((padded.get(len).copied().unwrap_or(0).into(), &padded[..len]))
    }

    fn next_nonce(&mut self) -> [u8; 12] {
        let mut nonce = self.iv;
        nonce[4..].iter_mut().zip(self.sequence.to_be_bytes()).for_each(|(it, byte)| *it ^= byte);
        self.sequence += 1;
        nonce
    }
}
