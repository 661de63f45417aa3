//! Protects the records of one direction (RFC 8446, sections 5.2, 5.3, 7.2 and 7.3).

use custos_kernels::AesGcm;
use rustls::{ContentType, Error, Tls13CipherSuite, crypto::tls13::OkmBlock};
use zeroize::Zeroizing;

pub(super) const HEADER_BYTES: usize = 5;
pub(super) const CONTENT_BYTES_MAX: usize = 1 << 14;
const TAG_BYTES: usize = 16;
/// The header, the type of the content, and the tag.
pub(super) const OVERHEAD_BYTES: usize = HEADER_BYTES + 1 + TAG_BYTES;

/// Returns the length of a record with its header.
pub(super) fn record_len(header: [u8; HEADER_BYTES]) -> usize {
    HEADER_BYTES + usize::from(u16::from_be_bytes([header[3], header[4]]))
}

pub(super) struct TrafficKey {
    suite: &'static Tls13CipherSuite,
    secret: OkmBlock,
    cipher: AesGcm,
    iv: [u8; 12],
    /// The number of the next record.
    sequence: u64,
}

impl TrafficKey {
    /// The suite must use AES-GCM.
    pub(super) fn new(suite: &'static Tls13CipherSuite, secret: OkmBlock, sequence: u64) -> Self {
        let cipher = AesGcm::new(&expand(suite, &secret, "tls13 key", suite.aead_alg.key_len()));
        let iv = expand(suite, &secret, "tls13 iv", 12)[..].try_into().expect("12 bytes");
        Self { suite, secret, cipher, iv, sequence }
    }

    /// Changes to the key that follows a `KeyUpdate`.
    pub(super) fn update(&mut self) {
        let len = self.secret.as_ref().len();
        let next = expand(self.suite, &self.secret, "tls13 traffic upd", len);
        *self = Self::new(self.suite, OkmBlock::new(&next), 0);
    }

    /// Returns whether the next record is the last that this key may encrypt.
    pub(super) fn is_used_up(&self) -> bool {
        self.sequence + 1 >= self.suite.common.confidentiality_limit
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

/// `HKDF-Expand-Label` with an empty context.
fn expand(
    suite: &Tls13CipherSuite,
    secret: &OkmBlock,
    label: &str,
    len: usize,
) -> Zeroizing<Vec<u8>> {
    let lengths = [0, len, label.len()].map(|it| u8::try_from(it).expect("short"));
    let mut out = Zeroizing::new(vec![0; len]);
    let expander = suite.hkdf_provider.expander_for_okm(secret);
    expander.expand_slice(&[&lengths, label.as_bytes(), &[0]], &mut out).expect("short");
    out
}
