//! Signed notes, checkpoints and cosignatures (c2sp.org/signed-note, tlog-checkpoint and
//! tlog-cosignature).

use std::{fmt, str::FromStr};

use aws_lc_rs::signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey};
use data_encoding::{BASE64, HEXLOWER};
use sha2::{Digest, Sha256};

use crate::{Invalid, Result, ensure, merkle::Hash, text};

/// Longest note: 16 KiB.
pub const NOTE_BYTES_MAX: usize = 16 << 10;
/// Most signature lines of a note.
pub const SIGNATURES_MAX: usize = 64;

/// What a key signs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyType {
    /// The text of a note.
    Note = 1,
    /// The text of a checkpoint and a time.
    Witness = 4,
}

/// A named Ed25519 public key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VerifierKey {
    /// Not empty, and without white space or `+`.
    pub name: String,
    /// What it signs.
    pub key_type: KeyType,
    /// The public key.
    pub public: [u8; 32],
}

/// Returns whether a text can be the name of a key or the origin of a log.
#[must_use]
pub fn is_name(name: &str) -> bool {
    !name.is_empty() && !name.chars().any(|it| it.is_whitespace() || it.is_control() || it == '+')
}

impl VerifierKey {
    fn encoded(&self) -> Vec<u8> {
        [&[self.key_type as u8][..], &self.public].concat()
    }

    fn id(&self) -> [u8; 4] {
        let hash = Sha256::digest([self.name.as_bytes(), b"\n", &self.encoded()].concat());
        [hash[0], hash[1], hash[2], hash[3]]
    }

    fn has_signed(&self, text: &str, signature: &[u8]) -> bool {
        let (message, signature) = match (self.key_type, signature.split_first_chunk()) {
            (KeyType::Note, _) => (text.to_owned(), signature),
            (KeyType::Witness, Some((time, rest))) if i64::from_be_bytes(*time) >= 0 => {
                (cosigned_message(text, u64::from_be_bytes(*time)), rest)
            }
            (KeyType::Witness, _) => return false,
        };
        !has_small_order(self.public) && is_signature(&self.public, message.as_bytes(), signature)
    }
}

/// Anybody can sign for such a key, so its signature proves nothing.
fn has_small_order(mut public: [u8; 32]) -> bool {
    // The coordinate y of the points of order 1, 2, 4 and 8. The last two are 0 and 1 plus the prime.
    const COORDINATES: [&str; 7] = [
        "0100000000000000000000000000000000000000000000000000000000000000",
        "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "0000000000000000000000000000000000000000000000000000000000000000",
        "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
        "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
        "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
        "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    ];
    public[31] &= 0x7f;
    COORDINATES.contains(&HEXLOWER.encode(&public).as_str())
}

/// Verifies an Ed25519 signature.
#[must_use]
pub fn is_signature(public: &[u8; 32], message: &[u8], signature: &[u8]) -> bool {
    UnparsedPublicKey::new(&ED25519, public).verify(message, signature).is_ok()
}

fn cosigned_message(text: &str, seconds: u64) -> String {
    format!("cosignature/v1\ntime {seconds}\n{text}")
}

impl fmt::Display for VerifierKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (id, key) = (HEXLOWER.encode(&self.id()), BASE64.encode(&self.encoded()));
        write!(f, "{}+{id}+{key}", self.name)
    }
}

impl FromStr for VerifierKey {
    type Err = Invalid;

    fn from_str(given: &str) -> Result<Self> {
        let invalid = || Invalid::new("is not a verifier key of the form NAME+ID+KEY");
        let [name, _, key] = given.splitn(3, '+').collect::<Vec<_>>()[..] else {
            return Err(invalid());
        };
        let (key_type, public) = match &text::base64(key).map_err(|_| invalid())?[..] {
            [1, public @ ..] => (KeyType::Note, text::hash(public)?),
            [4, public @ ..] => (KeyType::Witness, text::hash(public)?),
            _ => return Err(invalid()),
        };
        let key = Self { name: name.to_owned(), key_type, public };
        if is_name(name) && key.to_string() == given { Ok(key) } else { Err(invalid()) }
    }
}

/// A text with signatures, which are not verified yet.
#[derive(Debug, Clone)]
pub struct Note<'a> {
    /// The signed text, including its last line feed.
    pub text: &'a str,
    /// Name, and key ID followed by the signature.
    signatures: Vec<(&'a str, Vec<u8>)>,
}

impl<'a> Note<'a> {
    /// Splits a note into text and signatures.
    ///
    /// # Errors
    /// It is malformed or too large.
    pub fn parse(note: &'a str) -> Result<Self> {
        ensure(note.len() <= NOTE_BYTES_MAX, "is larger than 16 KiB")?;
        let end = note.find("\n\n").ok_or(Invalid::new("has no signatures"))?;
        let mut signatures = Vec::new();
        for line in text::lines(&note[end + 2..])? {
            let [dash, name, signature] = text::fields(line)?;
            let signature = text::base64(signature)?;
            ensure(
                dash == "—" && is_name(name) && signature.len() > 4,
                "has an invalid signature",
            )?;
            signatures.push((name, signature));
        }
        ensure(signatures.len() <= SIGNATURES_MAX, "has more than 64 signatures")?;
        Ok(Self { text: &note[..=end], signatures })
    }

    /// Returns whether the note has a valid signature of `key`.
    #[must_use]
    pub fn is_signed_by(&self, key: &VerifierKey) -> bool {
        let id = key.id();
        let mut own = self.signatures.iter().filter(|(name, _)| *name == key.name);
        let first = own.find_map(|(_, signature)| signature.strip_prefix(&id));
        first.is_some_and(|signature| key.has_signed(self.text, signature))
    }
}

/// The name, size and root hash of a log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpoint {
    /// Name of the log.
    pub origin: String,
    /// Number of entries.
    pub size: u64,
    /// Merkle tree hash of the entries.
    pub root: Hash,
}

impl Checkpoint {
    pub(crate) fn of_fields([origin, size, root]: [&str; 3]) -> Result<Self> {
        let (size, root) = (text::number(size)?, text::base64_hash(root)?);
        ensure(is_name(origin) && size > 0, "has an invalid origin or size")?;
        Ok(Self { origin: origin.to_owned(), size, root })
    }

    /// Reads the text of a note, without verifying its signatures.
    ///
    /// # Errors
    /// It is not a checkpoint.
    pub fn of(note: &Note<'_>) -> Result<Self> {
        let lines = text::lines(note.text)?.collect::<Vec<_>>().try_into();
        Self::of_fields(lines.map_err(|_| Invalid::new("is not a checkpoint of three lines"))?)
    }
}

/// The text that is signed.
impl fmt::Display for Checkpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n{}\n{}\n", self.origin, self.size, BASE64.encode(&self.root))
    }
}

/// A private key. Verification does not use it.
pub struct SigningKey(Ed25519KeyPair);

impl SigningKey {
    /// Derives the key from 32 secret random bytes.
    #[must_use]
    pub fn new(seed: &[u8; 32]) -> Self {
        Self(Ed25519KeyPair::from_seed_unchecked(seed).expect("any 32 bytes are a seed"))
    }

    /// Returns the public key.
    #[must_use]
    pub fn public(&self) -> [u8; 32] {
        self.0.public_key().as_ref().try_into().expect("a public key has 32 bytes")
    }

    /// Returns the public key under a name.
    #[must_use]
    pub fn verifier_key(&self, name: &str, key_type: KeyType) -> VerifierKey {
        VerifierKey { name: name.to_owned(), key_type, public: self.public() }
    }

    /// Returns the signature of any message.
    #[must_use]
    pub fn signature(&self, message: &[u8]) -> Vec<u8> {
        self.0.sign(message).as_ref().to_vec()
    }

    /// Returns the signature line for the text of a note.
    #[must_use]
    pub fn sign(&self, name: &str, text: &str) -> String {
        line(&self.verifier_key(name, KeyType::Note), &self.signature(text.as_bytes()))
    }

    /// Returns the signature line of a witness, at a time in seconds since 1970.
    #[must_use]
    pub fn cosign(&self, name: &str, text: &str, seconds: u64) -> String {
        let signature = self.signature(cosigned_message(text, seconds).as_bytes());
        let key = self.verifier_key(name, KeyType::Witness);
        line(&key, &[&seconds.to_be_bytes()[..], &signature].concat())
    }
}

fn line(key: &VerifierKey, signature: &[u8]) -> String {
    format!("— {} {}\n", key.name, BASE64.encode(&[&key.id(), signature].concat()))
}
