//! The key file of the gateways: all key-encryption keys of a cluster, the oldest first. It has the
//! four lines of each [key](super::kek), or else three lines:
//!
//! ```text
//! custos encrypted key file, format 1
//! service (URL or ARN of a key of a key service)
//! (ID and key of each key, encrypted by that service)
//! ```

use std::path::Path;

use custos_codec::kek::SecretKek;
use custos_core::{ErrorKind, keys::KekPublicKey};
use custos_ports::Entropy;
use zeroize::Zeroizing;

use super::{Kek, KekId, KeyService, kek::KIND};
use crate::{
    ServerError,
    durable_file::{self, Readers},
};

const ENCRYPTED: &str = "custos encrypted key file, format 1\n";
const KEY_BYTES: usize = 8 + 32;

#[derive(Debug, Clone)]
pub(crate) struct KeyFile {
    /// Never empty.
    pub(crate) keks: Vec<SecretKek>,
    /// Encrypts the file.
    pub(crate) service: Option<KeyService>,
}

impl KeyFile {
    pub(crate) fn new(id: KekId, entropy: &dyn Entropy) -> Self {
        let mut file = Self { keks: Vec::new(), service: None };
        file.add(id, entropy);
        file
    }

    /// Creates a file with one key. It is durable on return.
    pub(crate) fn create(
        path: &Path,
        id: KekId,
        entropy: &dyn Entropy,
    ) -> Result<Self, ServerError> {
        let file = Self::new(id, entropy);
        file.write(path).map(|()| file)
    }

    pub(crate) fn add(&mut self, id: KekId, entropy: &dyn Entropy) {
        let mut key = Zeroizing::new([0; 32]);
        entropy.fill(key.as_mut_slice());
        self.keks.push(SecretKek { id: id.0, key });
    }

    /// Returns the ID of the first key, which identifies the file.
    pub(crate) fn id(&self) -> KekId {
        KekId(self.keks[0].id)
    }

    pub(crate) fn public(&self, position: usize) -> Option<KekPublicKey> {
        let previous = position.checked_sub(1).and_then(|it| self.keks.get(it));
        Some(self.keks.get(position)?.public(previous))
    }

    pub(crate) fn write(&self, path: &Path) -> Result<(), ServerError> {
        let mut text = Zeroizing::new(String::with_capacity(256 * self.keks.len()));
        match &self.service {
            None => self.keks.iter().cloned().for_each(|SecretKek { id, key }| {
                text.push_str(&Kek { id: KekId(id), key }.text(KIND));
            }),
            Some(service) => {
                let parts: Vec<&[u8]> =
                    self.keks.iter().flat_map(|it| [&it.id[..], &*it.key]).collect();
                let plain = Zeroizing::new(parts.concat());
                let encrypted = service.encrypt(&plain)?;
                // A file that cannot be read must not replace one that can.
                if service.decrypt(&encrypted)? != plain {
                    return Err(damaged(
                        path,
                        "its key service does not return what it has encrypted",
                    ));
                }
                text.push_str(&format!("{ENCRYPTED}service {service}\n{encrypted}\n"));
            }
        }
        durable_file::replace(path, text.as_bytes(), Readers::OwnerOnly)
    }

    /// Returns `None` if the file does not exist. This can wait for a key service.
    pub(crate) fn load(path: &Path) -> Result<Option<Self>, ServerError> {
        Self::read_text(path)?.map(|text| Self::parse(path, &text)).transpose()
    }

    pub(crate) fn read_text(path: &Path) -> Result<Option<Zeroizing<String>>, ServerError> {
        Kek::read_private(path)
    }

    pub(crate) fn parse(path: &Path, text: &str) -> Result<Self, ServerError> {
        let Some(rest) = text.strip_prefix(ENCRYPTED) else { return Self::parse_plain(path, text) };
        let parsed = rest.strip_prefix("service ").and_then(|it| it.split_once('\n'));
        let (service, encrypted) =
            parsed.ok_or_else(|| damaged(path, "it names no key service"))?;
        let service: KeyService = service.parse().map_err(|reason| damaged(path, reason))?;
        let plain = service.decrypt(encrypted.trim())?;
        let (keys @ [_, ..], []) = plain.as_chunks::<KEY_BYTES>() else {
            return Err(damaged(path, "it has other content than keys"));
        };
        let kek = |it: &[u8; KEY_BYTES]| SecretKek {
            id: *it.first_chunk().expect("8 bytes"),
            key: Zeroizing::new(*it.last_chunk().expect("32 bytes")),
        };
        Ok(Self { keks: keys.iter().map(kek).collect(), service: Some(service) })
    }

    fn parse_plain(path: &Path, text: &str) -> Result<Self, ServerError> {
        let keks = Kek::parse_all(path, KIND, text)?.into_iter();
        let keks = keks.map(|Kek { id, key }| SecretKek { id: id.0, key }).collect();
        Ok(Self { keks, service: None })
    }
}

fn damaged(path: &Path, reason: &str) -> ServerError {
    let message =
        format!("key file {} is damaged: {reason}; restore it from a copy", path.display());
    ServerError::new(ErrorKind::Integrity, message)
}
