//! Shows how the agent understands a folder, without a server.

use std::path::Path;

use jiff::tz::TimeZone;
use serde::Serialize;

use crate::{
    Config, Plan, StationError,
    local::names::readable_path,
    now,
    profile::Profiles,
    recordings::{self, Part},
    scan::{self, Found, Met},
    treatment::Hidden,
    zones,
};

/// How a folder is understood. All paths are relative to it.
#[derive(Debug, Default, Serialize)]
pub struct Check {
    /// What would be uploaded, in this order.
    pub files: Vec<CheckedFile>,
    /// Files and folders that are neither uploaded nor deleted.
    pub ignored: Vec<String>,
    /// What an administrator should look at.
    pub warnings: Vec<String>,
}

/// A file that would be uploaded.
#[derive(Debug, Serialize)]
pub struct CheckedFile {
    /// Path of the file.
    pub path: String,
    /// Its bytes.
    pub size: u64,
    /// The profile that fits its name.
    pub profile: Option<String>,
    /// The start by the camera's clock, without a zone.
    pub camera_time: Option<String>,
    /// Its description. It has `captured_at` only if the configuration or profile states the zone.
    #[serde(flatten)]
    pub plan: Plan,
}

/// Reads a folder as the agent would read a camera, and changes nothing. Blocks.
///
/// # Errors
/// The folder cannot be listed, or no profile has this name.
pub fn check(folder: &Path, config: &Config, profile: Option<&str>) -> Result<Check, StationError> {
    let profiles = Profiles::select(&config.profiles, profile);
    let profiles = profiles.map_err(|it| StationError::config(folder, it))?;
    let profiles = profiles.in_zone(config.zone.as_ref());
    let root = folder.canonicalize().map_err(|it| StationError::config(folder, it))?;
    let relative = |path: &Path| readable_path(path.strip_prefix(&root).unwrap_or(path));
    let (mut check, mut files) = (Check::default(), Vec::new());
    let visit = |path: std::path::PathBuf, met| {
        let read = match met {
            Met::Link | Met::Ignored => return check.ignored.push(relative(&path)),
            Met::File => Found::read(&path),
            Met::Unreadable(error) => Err(error),
        };
        match read {
            Ok(found) => files.push(found),
            Err(error) => check.warnings.push(format!("{}: {error}", relative(&path))),
        }
    };
    scan::walk(&root, |it| profiles.is_ignored(&readable_path(it)), visit)
        .map_err(|it| StationError::config(folder, it))?;
    check.ignored.sort();
    let find_hidden = |path: std::path::PathBuf, met| {
        if let (Met::File, Some(hidden)) = (met, Hidden::of(&root, &path))
            && hidden.is_footage(&path, &profiles).unwrap_or(false)
        {
            check.warnings.push(format!("{} {}", relative(&path), hidden.advice()));
        }
    };
    scan::walk(&root, |it| profiles.is_excluded(&readable_path(it)), find_hidden)
        .map_err(|it| StationError::config(folder, it))?;

    let mut recordings = recordings::join(files.into_iter(), &profiles);
    recordings.sort_by_key(|it| !it.is_important());
    for recording in &recordings {
        let zone = zones::configured(config, &recording.files[0]);
        // Without a zone, a time can be up to a day ahead of UTC.
        let latest = now().plus_days(zone.is_none().into());
        let assumed = zone.clone().unwrap_or(TimeZone::UTC);
        let plans = Plan::all_of(recording, None, &assumed, config.location.as_deref());
        let mut expected = plans[0].first_sequence.or(plans[0].sequence);
        for (file, mut plan) in recording.files.iter().zip(plans) {
            let path = relative(&file.found.path);
            let is_unknown = file.profile.is_none() && file.part == Part::Single;
            let faults = [
                plan.clock_fault(file, latest),
                (plan.sequence > expected).then_some("follows a segment that is missing"),
                (file.found.stamp.size == 0).then_some("is empty"),
                (is_unknown && profiles.has_patterns())
                    .then_some("fits no profile, so nothing is read from its name"),
            ];
            check.warnings.extend(faults.into_iter().flatten().map(|it| format!("{path} {it}")));
            expected = plan.sequence.map(|it| it + 1);
            plan.captured_at = plan.captured_at.filter(|_| zone.is_some());
            check.files.push(CheckedFile {
                path,
                size: file.found.stamp.size,
                profile: file.profile.as_ref().map(|it| it.name.clone()),
                camera_time: file.start.map(|it| it.strftime("%F %T").to_string()),
                plan,
            });
        }
    }
    Ok(check)
}
