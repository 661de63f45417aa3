//! The secret keys of a process: the key-encryption key, the backup key and the recovery key.
//!
//! Owns their files, the key service that can protect them, the commands that create them, and the
//! check that a gateway has the key of its cluster. TLS keys are in [`crate::connections::tls`].
//!
//! Start reading at [`KeyFile`], then [`LocalKeyRing`].

pub(crate) mod backup_key;
pub(crate) mod gateway_key;
mod kek;
mod key_file;
mod key_service;
mod local_key_ring;
pub(crate) mod provisioning;
pub(crate) mod recovery_key;

pub(crate) use kek::{Kek, KekId};
pub(crate) use key_file::KeyFile;
pub(crate) use key_service::KeyService;
pub(crate) use local_key_ring::LocalKeyRing;
