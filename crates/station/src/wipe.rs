//! The only place that deletes the files of a camera. All functions block.

use std::{fs, io};

use custos_core::{EvidenceKind, station::problem};
use rustix::fs::{Access, AtFlags, CWD, accessat};
use tracing::warn;

use crate::{
    Station,
    camera::{Attachment, Camera},
    journal::FileKey,
    recordings::{Member, Part},
    scan::Found,
    transfer::Outcome,
};

/// Decides whether a file is to be deleted once it is sealed. Reports a card that does not permit it.
pub(crate) fn is_to_delete(station: &Station, camera: &Camera, file: &Member) -> bool {
    // A camera can need its settings and its firmware.
    let is_footage = file.profile.is_some()
        || file.part != Part::Single
        || !matches!(file.found.kind, EvidenceKind::Electronic | EvidenceKind::Document);
    if !camera.deletes || !(is_footage || matches!(camera.attachment, Attachment::Inbox)) {
        return false;
    }
    let folder = file.found.path.parent().unwrap_or(&camera.root);
    match accessat(CWD, folder, Access::WRITE_OK, AtFlags::EACCESS).map_err(io::Error::from) {
        Err(error)
            if matches!(
                error.kind(),
                io::ErrorKind::ReadOnlyFilesystem | io::ErrorKind::PermissionDenied
            ) =>
        {
            report_undeletable(station, camera, &error);
            false
        }
        _ => true,
    }
}

/// Deletes the files of a recording, of which each has just been proven to be stored. It starts with
/// the last, so that the rest keeps its description if the camera is pulled.
pub(crate) fn delete(station: &Station, camera: &Camera, files: &[(FileKey, Found)]) -> Outcome {
    for (key, found) in files.iter().rev() {
        match delete_unchanged(found) {
            Ok(true) => station.board.count_deletion(&camera.subject(&found.path)),
            Ok(false) => return Outcome::Changed,
            Err(error) if error.kind() == io::ErrorKind::NotFound || !camera.is_docked() => {
                camera.report_pulled(station);
                return Outcome::Changed;
            }
            Err(error) => {
                report_undeletable(station, camera, &error);
                return Outcome::Failed;
            }
        }
        if let Err(error) = station.journal.set(*key, None) {
            warn!(%error, "the journal keeps the entry of a deleted file");
        }
    }
    Outcome::Finished
}

fn delete_unchanged(found: &Found) -> io::Result<bool> {
    if !found.is_unchanged()? {
        return Ok(false);
    }
    fs::remove_file(&found.path)?;
    match custos_fsutil::sync_parent(&found.path) {
        // Some network file systems cannot synchronize a directory.
        Err(error) if error.kind() != io::ErrorKind::InvalidInput => Err(error),
        _ => Ok(true),
    }
}

fn report_undeletable(station: &Station, camera: &Camera, error: &io::Error) {
    let detail = format!("its files are uploaded, but cannot be deleted: {error}");
    station.board.report(problem::CARD_READ_ONLY, &camera.name, detail);
}
