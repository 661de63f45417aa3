//! The key-encryption key, the key ring that uses it, and the backup key.

pub(crate) mod backup_key;
mod kek;
mod key_file;
mod key_service;
mod local_key_ring;
pub(crate) mod recovery_key;

pub(crate) use kek::{Kek, KekId};
pub(crate) use key_file::KeyFile;
pub(crate) use key_service::KeyService;
pub(crate) use local_key_ring::LocalKeyRing;
