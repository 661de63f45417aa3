//! Decides whether a file is uploaded, reported or ignored. No name makes the agent ignore footage.
//! All functions block.

use std::{fs::File, io, path::Path};

use custos_core::station::ProblemKind;

use crate::{
    board::PROBLEMS_OF_KIND_MAX,
    camera::{Attachment, Camera},
    local::{
        kind,
        leftovers::{RECOVERED, final_name, is_leftover},
        names::readable_path,
    },
    profile::Profiles,
    scan::Stamp,
    system,
};

/// Senders create a file long before they fill it. After this time, an empty file is taken as it is.
const EMPTY_WAIT_MS: i64 = 86_400_000;
/// A recovered file of this size counts as footage in any format, because makers have their own.
const RECOVERED_BYTES_MIN: u64 = 1 << 20;

/// Why a file is reported instead of uploaded. It holds no other file back.
#[derive(Debug, Clone, Copy)]
pub(crate) enum LeftOut {
    Empty,
    Hidden(Hidden),
}

impl LeftOut {
    pub(crate) fn problem(self) -> ProblemKind {
        match self {
            Self::Empty | Self::Hidden(Hidden::Unfinished) => ProblemKind::FileGrowing,
            Self::Hidden(_) => ProblemKind::FootageHidden,
        }
    }

    pub(crate) fn reason(self, count: usize) -> String {
        let reason = match self {
            Self::Empty => "is empty, so the agent waits a day for its content",
            Self::Hidden(it) => it.advice(),
        };
        match count > PROBLEMS_OF_KIND_MAX {
            true => format!(
                "{reason}; `custos station check` lists all {count} files that are left out"
            ),
            false => reason.to_owned(),
        }
    }
}

/// What a scan does with a file.
pub(crate) enum Treatment {
    Upload,
    Report(LeftOut),
    Ignore,
}

impl Treatment {
    pub(crate) fn of(camera: &Camera, path: &Path, stamp: Stamp) -> io::Result<Self> {
        let is_disk = matches!(camera.attachment, Attachment::Disk(_));
        let is_awaited = || {
            crate::now().as_millis() - stamp.changed_ns / 1_000_000 < EMPTY_WAIT_MS
                && !camera.settle.is_zero()
        };
        Ok(match Hidden::of(&camera.root, path) {
            None if stamp.size == 0 && !is_disk && is_awaited() => Self::Report(LeftOut::Empty),
            None => Self::Upload,
            Some(it) if !it.is_footage(path, &camera.profiles)? => Self::Ignore,
            // A docked camera will not finish the file, and nobody at the dock can rename it.
            Some(Hidden::Unfinished | Hidden::ByName) if is_disk => Self::Upload,
            Some(it) => Self::Report(LeftOut::Hidden(it)),
        })
    }
}

/// Why the name of a file keeps it from being uploaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Hidden {
    /// It has the extension of a transfer or recording in progress.
    Unfinished,
    /// It has a hidden name in an ordinary folder, or the camera has recovered it.
    ByName,
    /// It is in a trash or another hidden folder.
    ByFolder,
}

impl Hidden {
    pub(crate) fn of(root: &Path, path: &Path) -> Option<Self> {
        let relative = readable_path(path.strip_prefix(root).unwrap_or(path));
        let (folders, name) = relative.rsplit_once('/').unwrap_or(("", &relative));
        if folders.split('/').any(|it| is_leftover(it) && !it.eq_ignore_ascii_case(RECOVERED)) {
            Some(Self::ByFolder)
        } else if final_name(name).is_some() && !name.starts_with("._") {
            Some(Self::Unfinished)
        } else {
            relative.split('/').any(is_leftover).then_some(Self::ByName)
        }
    }

    /// Decides by the content. A recording that was cut off can have only its name left to show it.
    pub(crate) fn is_footage(self, path: &Path, profiles: &Profiles) -> io::Result<bool> {
        let fits = |it: &str| {
            profiles.understand(it).is_some() || kind::of_name(Path::new(it)).is_audio_visual()
        };
        let name = readable_path(path);
        if self == Self::Unfinished && final_name(&name).is_some_and(fits) {
            return Ok(true);
        }
        let is_recovered = name.split('/').any(|it| it.eq_ignore_ascii_case(RECOVERED));
        match File::open(path) {
            Ok(file) if is_recovered && file.metadata()?.len() >= RECOVERED_BYTES_MIN => Ok(true),
            Ok(file) => kind::is_recording(&file),
            Err(error) if is_private(&error) => Ok(fits(&name)),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn advice(self) -> &'static str {
        match self {
            Self::Unfinished => "was never finished; rename it to have it uploaded",
            Self::ByName => {
                "is a hidden recording; give it an ordinary name and folder to have it uploaded"
            }
            Self::ByFolder => {
                "is a recording in a trash or hidden folder; move it out to have it uploaded"
            }
        }
    }
}

/// Whether an error is usual for the files that a system keeps to itself.
pub(crate) fn is_private(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::PermissionDenied || system::is_locked(error)
}
