use std::sync::Arc;

use custos_codec::{DataKey, OpenError, kek};
use custos_core::{
    EvidenceId,
    keys::{Kek, KekPublicKey},
};
use custos_gateway::{KeyRing, KeyRingError};
use custos_ports::Entropy;
use parking_lot::RwLock;

use super::{KekId, KeyFile};

/// Wraps data keys with the keys of the key file.
///
/// Nonces are random. AES-GCM allows 2³² of them for one key (NIST SP 800-38D, section 8.3), which
/// is more evidence than a cluster ever has.
pub(crate) struct LocalKeyRing {
    /// The keys, and the position of the current one. Other gateways may lack those after it.
    keys: RwLock<(KeyFile, usize)>,
    entropy: Arc<dyn Entropy>,
}

impl LocalKeyRing {
    pub(crate) fn new(file: KeyFile, entropy: Arc<dyn Entropy>) -> Self {
        Self { keys: RwLock::new((file, 0)), entropy }
    }

    pub(crate) fn first(&self) -> KekPublicKey {
        self.keys.read().0.keks[0].public(None)
    }

    /// Continues with the last of the cluster's keys, and with a changed file, if there is one.
    /// Returns the next key, or else the current one.
    ///
    /// # Errors
    /// The ID of a key that the file lacks. Nothing has changed then.
    pub(crate) fn follow(
        &self,
        used: &[Kek],
        file: Option<KeyFile>,
    ) -> Result<KekPublicKey, String> {
        let (own, _) = self.keys.read().clone();
        let file = file.unwrap_or_else(|| own.clone());
        if file.keks[0] != own.keks[0] {
            return Err(own.id().to_string());
        }
        let lacks = |(at, kek): &(usize, &Kek)| file.public(*at).as_ref() != Some(&kek.key);
        if let Some((_, lacking)) = used.iter().enumerate().skip(1).find(lacks) {
            return Err(lacking.key.name());
        }
        let current = used.len().saturating_sub(1);
        let reported = file.public(used.len()).or_else(|| file.public(current));
        *self.keys.write() = (file, current);
        Ok(reported.expect("the file has the current key"))
    }
}

impl KeyRing for LocalKeyRing {
    fn wrap(&self, key: &DataKey, evidence_id: EvidenceId) -> Vec<u8> {
        let (file, current) = &*self.keys.read();
        file.keks[*current].wrap(self.entropy.array(), key, evidence_id)
    }

    fn unwrap(&self, wrapped: &[u8], evidence_id: EvidenceId) -> Result<DataKey, KeyRingError> {
        kek::unwrap(&self.keys.read().0.keks, wrapped, evidence_id).map_err(|error| {
            let reason = match error {
                OpenError::WrongKek { found, .. } => {
                    format!("the key file of this gateway lacks key {}", KekId(found))
                }
                other => other.to_string(),
            };
            KeyRingError { evidence_id, reason }
        })
    }
}

#[cfg(test)]
mod tests {
    use custos_core::Timestamp;

    use super::*;
    use crate::adapters::entropy::SystemEntropy;

    const ID: EvidenceId = EvidenceId::from_bytes([3; 16]);

    #[test]
    fn a_key_is_never_wrapped_with_the_same_nonce_twice() {
        let file = KeyFile::new(KekId([1; 8]), &SystemEntropy);
        let (ring, key) = (LocalKeyRing::new(file, Arc::new(SystemEntropy)), DataKey::new([7; 32]));
        let wrapped = ring.wrap(&key, ID);
        assert_ne!(wrapped, ring.wrap(&key, ID));
        assert_eq!(ring.unwrap(&wrapped, ID).expect("unwraps").expose(), key.expose());
    }

    #[test]
    fn a_new_key_is_used_only_after_the_rotation_and_is_then_never_dropped() {
        let old = KeyFile::new(KekId([1; 8]), &SystemEntropy);
        let mut new = old.clone();
        new.add(KekId([2; 8]), &SystemEntropy);
        let since = Timestamp::from_millis(0);
        let used = [0, 1].map(|at| Kek { key: new.public(at).expect("has two"), since });
        let ring = LocalKeyRing::new(old.clone(), Arc::new(SystemEntropy));
        let wrapping = || ring.wrap(&DataKey::new([7; 32]), ID)[1];

        assert_eq!(ring.follow(&used[..1], Some(new)), Ok(used[1].key.clone()));
        assert_eq!(wrapping(), 1);
        assert_eq!(ring.follow(&used, None), Ok(used[1].key.clone()));
        assert_eq!(ring.follow(&used, Some(old)), Err("02".repeat(8)));
        let foreign = KeyFile::new(KekId([1; 8]), &SystemEntropy);
        assert_eq!(ring.follow(&used[..1], Some(foreign)), Err("01".repeat(8)));
        assert_eq!(wrapping(), 2);
    }
}
