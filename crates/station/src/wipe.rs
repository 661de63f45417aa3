//! The only place that deletes the files of a camera. All functions block.

use std::{fs, io};

use custos_core::{EvidenceKind, station::ProblemKind};
use tracing::warn;

use crate::{
    Station,
    camera::{Attachment, Camera},
    journal::FileKey,
    recordings::{Member, Part},
    scan::Found,
    seal::Sealed,
    system::{self, Held},
    transfer::Outcome,
};

/// A file that this attempt has proven to be stored and readable.
#[derive(Debug)]
pub(crate) struct Proven {
    pub(crate) key: FileKey,
    pub(crate) found: Found,
    pub(crate) sealed: Sealed,
}

/// Decides whether a file is to be deleted once it is sealed. Reports what prevents it.
pub(crate) fn is_to_delete(station: &Station, camera: &Camera, file: &Member) -> bool {
    // A camera can need its settings and its firmware.
    let is_footage = file.profile.is_some()
        || file.part != Part::Single
        || !matches!(file.found.kind, EvidenceKind::Electronic | EvidenceKind::Document);
    if !camera.deletes || !(is_footage || matches!(camera.attachment, Attachment::Inbox)) {
        return false;
    }
    let path = &file.found.path;
    if let Err(error) = system::check_writable(path.parent().unwrap_or(&camera.root))
        && matches!(
            error.kind(),
            io::ErrorKind::ReadOnlyFilesystem | io::ErrorKind::PermissionDenied
        )
    {
        report_undeletable(station, camera, &error);
        return false;
    }
    camera.is_private()
        || Held::open(path).ok().flatten().is_none_or(|it| is_sure(station, camera, &it))
}

/// Whether the agent knows that no program will continue a file. Reports it if not.
fn is_sure(station: &Station, camera: &Camera, held: &Held) -> bool {
    let Some(doubt) = held.doubt.as_ref().filter(|_| !camera.trusts_settle) else { return true };
    let detail = format!(
        "files stay, because the agent cannot tell whether they are still being written: {doubt}; \
         if no sender pauses for longer than `settle`, set `trust_settle = true`"
    );
    station.board.report(ProblemKind::NotDeleted, &camera.name, detail);
    false
}

/// Deletes the files of a recording. It starts with the last, so that the rest keeps its description
/// if the camera is pulled.
pub(crate) fn delete(station: &Station, camera: &Camera, files: &[Proven]) -> Outcome {
    for file in files.iter().rev() {
        match delete_unchanged(station, camera, file) {
            Ok(true) => station.board.count_deletion(&camera.subject(&file.found.path)),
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
        if let Err(error) = station.journal.set(file.key, None) {
            warn!(%error, "the journal keeps the entry of a deleted file");
        }
    }
    Outcome::Finished
}

fn delete_unchanged(station: &Station, camera: &Camera, file: &Proven) -> io::Result<bool> {
    let Proven { found, sealed, .. } = file;
    if !found.is_unchanged()? {
        return Ok(false);
    }
    // A mount outlives a card that was swapped in its reader.
    if !camera.is_docked() {
        return Err(io::ErrorKind::NotFound.into());
    }
    if camera.is_private() {
        fs::remove_file(&found.path)?;
    } else {
        let Some(held) = Held::open(&found.path)? else {
            let detail = "is still open for writing, so it is not deleted";
            station.board.report(ProblemKind::FileGrowing, &camera.subject(&found.path), detail);
            return Ok(false);
        };
        // A program can have rewritten the file since its upload, and have kept its size and times.
        let is_same = is_sure(station, camera, &held)
            && blake3::Hasher::new().update_reader(&held.file)?.finalize() == sealed.blake3.0
            && found.has_stamp()?;
        if !is_same || !held.delete(&found.path)? {
            return Ok(false);
        }
    }
    match custos_fsutil::sync_parent(&found.path) {
        // Some network file systems cannot synchronize a directory.
        Err(error) if error.kind() != io::ErrorKind::InvalidInput => Err(error),
        _ => Ok(true),
    }
}

fn report_undeletable(station: &Station, camera: &Camera, error: &io::Error) {
    let detail = format!("its files are uploaded, but cannot be deleted: {error}");
    station.board.report(ProblemKind::CardReadOnly, &camera.name, detail);
}
