//! `disk.json`: the identity of a disk.

use std::io;

use custos_ports::{DiskIdentity, DiskIdentityError};

use crate::{DiskId, OpenMode, disk::Disk, error::OpenError, extents::EXTENTS_DIR};

const FILE_NAME: &str = "disk.json";
/// Much larger than any valid file.
const FILE_BYTES_MAX: usize = 64 << 10;

/// Checks that the directory can be opened in this mode. Changes nothing.
pub(crate) fn check(
    disk: &dyn Disk,
    mode: OpenMode,
    expected_id: Option<DiskId>,
) -> Result<Option<DiskIdentity>, OpenError> {
    let dir = disk.locate("");
    let found = load(disk)?;
    match (mode, found) {
        (OpenMode::Create { .. }, Some(found)) => Err(OpenError::Exists { dir, found: found.id }),
        (OpenMode::Create { .. }, None) => {
            let listed = disk.list(EXTENTS_DIR);
            let listed = listed.map_err(OpenError::io("list", disk.locate(EXTENTS_DIR)))?;
            // `.probe` is left over from an interrupted start.
            match listed.iter().all(|name| name.starts_with('.')) {
                true => Ok(None),
                false => Err(OpenError::Orphaned { dir }),
            }
        }
        (OpenMode::Existing, None) => Err(OpenError::NoIdentity { dir }),
        (OpenMode::Existing, Some(found)) => match expected_id {
            Some(expected) if expected != found.id => {
                Err(OpenError::WrongIdentity { dir, expected, found: found.id })
            }
            _ => Ok(Some(found)),
        },
    }
}

/// Reads the identity of an existing disk, or creates it for a new one.
pub(crate) fn establish(
    disk: &dyn Disk,
    mode: OpenMode,
    expected_id: Option<DiskId>,
) -> Result<DiskIdentity, OpenError> {
    match (check(disk, mode, expected_id)?, mode) {
        (Some(found), _) => Ok(found),
        (None, OpenMode::Create { id }) => {
            let identity = DiskIdentity::new(id);
            // The identity is written last and atomically, so that a half-created disk is not used.
            store(disk, &identity)?;
            Ok(identity)
        }
        (None, OpenMode::Existing) => unreachable!("checked: an existing disk has an identity"),
    }
}

/// Replaces the identity atomically and durably.
pub(crate) fn store(disk: &dyn Disk, identity: &DiskIdentity) -> Result<(), OpenError> {
    disk.replace_small(FILE_NAME, identity.encode().as_bytes())
        .map_err(OpenError::io("write", disk.locate(FILE_NAME)))
}

pub(crate) fn load(disk: &dyn Disk) -> Result<Option<DiskIdentity>, OpenError> {
    let file = disk.locate(FILE_NAME);
    let text = match disk.read_small(FILE_NAME, FILE_BYTES_MAX) {
        Ok(text) => text,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(OpenError::io("read", file)(error)),
    };
    DiskIdentity::decode(&text).map(Some).map_err(|error| match error {
        DiskIdentityError::Damaged(reason) => OpenError::BadIdentity { file, reason },
        DiskIdentityError::Newer(found) => {
            let (dir, supported) = (disk.locate(""), DiskIdentity::VERSION);
            OpenError::NewerFormat { dir, found, supported }
        }
    })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::disk::directory_disk::DirectoryDisk;

    const ID: DiskId = DiskId::from_bytes([0x5a; 16]);

    #[test]
    fn a_disk_is_only_created_without_extents_and_only_opened_with_an_identity() {
        let dir = tempfile::tempdir().expect("tempdir");
        let disk = DirectoryDisk::at(dir.path());
        let opened = establish(&disk, OpenMode::Existing, None);
        assert!(matches!(opened, Err(OpenError::NoIdentity { .. })));
        assert_eq!(fs::read_dir(dir.path()).expect("listed").count(), 0, "nothing was changed");
        fs::create_dir(dir.path().join("extents")).expect("mkdir");
        fs::write(dir.path().join("extents/EXT-00000001.ext"), b"?").expect("write");
        let created = establish(&disk, OpenMode::Create { id: ID }, None);
        assert!(matches!(created, Err(OpenError::Orphaned { .. })));
    }

    #[test]
    fn newer_and_damaged_identities_are_reported() {
        let dir = tempfile::tempdir().expect("tempdir");
        let disk = DirectoryDisk::at(dir.path());
        let open = |text: &str| {
            fs::write(dir.path().join(FILE_NAME), text).expect("write");
            establish(&disk, OpenMode::Existing, None).expect_err("rejected").to_string()
        };
        let newer = open(r#"{"format":"custos-disk","version":9}"#);
        assert!(newer.contains("disk format 9; this version reads up to 1"), "{newer}");
        assert!(open("{").contains("disk.json is damaged"));
    }
}
