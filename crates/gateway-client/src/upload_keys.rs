//! The keys with which a client finds the upload of a file again (ADR 39).

use std::{fs::Metadata, path::Path};

use custos_core::{Descriptor, UploadKey};
use custos_fsutil::portable::MetadataExt;
use custos_wire::ProtoField;
use prost::Message;

/// Returns an upload key for evidence that is new although the same file was uploaded before.
#[must_use]
pub fn random_upload_key() -> UploadKey {
    let mut key = [0; 32];
    aws_lc_rs::rand::fill(&mut key).expect("the system provides random bytes");
    UploadKey(key)
}

/// Derives the upload key of a file from its path, inode, size, modification time and descriptor. A
/// client that crashed finds its upload again, and a file that was uploaded before returns its first
/// receipt.
#[must_use]
pub fn upload_key_of(path: &Path, metadata: &Metadata, descriptor: &Descriptor) -> UploadKey {
    let mut hasher = blake3::Hasher::new_derive_key("custos.v1 upload key of a file");
    let absolute = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let mut field = |bytes: &[u8]| {
        hasher.update(&(bytes.len() as u64).to_le_bytes());
        hasher.update(bytes);
    };
    field(absolute.as_os_str().as_encoded_bytes());
    #[cfg(unix)]
    let numbers = [metadata.dev(), metadata.ino(), metadata.len()];
    #[cfg(windows)]
    let numbers = [std::os::windows::fs::MetadataExt::creation_time(metadata), metadata.len()];
    for number in numbers {
        field(&number.to_le_bytes());
    }
    field(&metadata.mtime().to_le_bytes());
    field(&metadata.mtime_nsec().to_le_bytes());
    field(&descriptor.to_proto().encode_to_vec());
    UploadKey(*hasher.finalize().as_bytes())
}

/// Derives a key without device and inode, which a memory card gets anew at each mount. The first
/// bytes of the file tell apart the cards of cameras whose clocks are not set.
pub(crate) fn file_key_of(
    path: &Path,
    metadata: &Metadata,
    descriptor: &Descriptor,
    head: &[u8],
) -> UploadKey {
    let mut hasher = blake3::Hasher::new_derive_key("custos.v1 file key");
    let absolute = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    for field in [
        absolute.as_os_str().as_encoded_bytes(),
        &metadata.len().to_le_bytes(),
        &metadata.mtime().to_le_bytes(),
        &descriptor.to_proto().encode_to_vec(),
        head,
    ] {
        hasher.update(&(field.len() as u64).to_le_bytes()).update(field);
    }
    UploadKey(*hasher.finalize().as_bytes())
}

/// Returns the key that replaces one that is used up. It is not random, so that a later run finds
/// the new upload.
pub(crate) fn successor(key: UploadKey) -> UploadKey {
    UploadKey(blake3::derive_key("custos.v1 next upload key", &key.0))
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStrExt;

    use custos_core::EvidenceKind;

    use super::*;

    #[test]
    fn the_upload_key_has_the_layout_of_the_first_release() {
        let file = tempfile::NamedTempFile::new().expect("created");
        let path = file.path().canonicalize().expect("exists");
        let it = path.metadata().expect("exists");
        let name = path.as_os_str().as_bytes();
        let [seconds, nanos] = [it.mtime(), it.mtime_nsec()].map(i64::cast_unsigned);
        let numbers =
            [8, it.dev(), 8, it.ino(), 8, 0, 8, seconds, 8, nanos, 2].map(u64::to_le_bytes);
        let bytes =
            [&(name.len() as u64).to_le_bytes(), name, numbers.as_flattened(), &[8, 1]].concat();
        let key = upload_key_of(&path, &it, &Descriptor::of_kind(EvidenceKind::Video));
        assert_eq!(key.0, blake3::derive_key("custos.v1 upload key of a file", &bytes));
    }
}
