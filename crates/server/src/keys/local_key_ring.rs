use std::sync::Arc;

use custos_codec::{DataKey, unwrap_key, wrap_key};
use custos_core::EvidenceId;
use custos_gateway::{KeyRing, KeyRingError};
use custos_ports::Entropy;

use super::Kek;

/// Wraps data keys with one key from a local file.
///
/// Nonces are random. AES-GCM allows 2³² of them for one key (NIST SP 800-38D, section 8.3), which
/// is more evidence than a cluster ever has.
pub(crate) struct LocalKeyRing {
    kek: Kek,
    entropy: Arc<dyn Entropy>,
}

impl LocalKeyRing {
    pub(crate) fn new(kek: Kek, entropy: Arc<dyn Entropy>) -> Self {
        Self { kek, entropy }
    }
}

impl KeyRing for LocalKeyRing {
    fn wrap(&self, key: &DataKey, evidence_id: EvidenceId) -> Vec<u8> {
        wrap_key(self.kek.expose(), self.kek.id().0, self.entropy.array(), key, evidence_id)
    }

    fn unwrap(&self, wrapped: &[u8], evidence_id: EvidenceId) -> Result<DataKey, KeyRingError> {
        unwrap_key(self.kek.expose(), self.kek.id().0, wrapped, evidence_id)
            .map_err(|error| KeyRingError { evidence_id, reason: error.to_string() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{entropy::SystemEntropy, keys::KekId};

    #[test]
    fn a_key_is_never_wrapped_with_the_same_nonce_twice() {
        let dir = tempfile::tempdir().expect("tempdir");
        let kek = Kek::create(&dir.path().join("kek"), KekId([1; 8]), &SystemEntropy);
        let ring = LocalKeyRing::new(kek.expect("created"), Arc::new(SystemEntropy));
        let (key, id) = (DataKey::new([7; 32]), EvidenceId::from_bytes([3; 16]));
        let wrapped = ring.wrap(&key, id);
        assert_ne!(wrapped, ring.wrap(&key, id));
        assert_eq!(ring.unwrap(&wrapped, id).expect("unwraps").expose(), key.expose());
    }
}
