//! The configuration file of a station. `docs/reference/station.md` explains each key.

use std::{
    net::SocketAddr,
    path::{self, Path, PathBuf},
    time::Duration,
};

use custos_core::{Descriptor, EvidenceKind, limits::UPLOADS_WITHOUT_RESERVATION_MAX, text};
use serde::{Deserialize, Deserializer, de::Error};

use crate::{
    StationError, amounts,
    axis::AxisConfig,
    link::{FILES_PER_SLOT, Window},
    places,
    profile::{Profile, Profiles},
    zones::Zone,
};

/// The configuration of a station agent, with absolute paths.
#[derive(Debug, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    #[serde(skip)]
    pub(crate) path: PathBuf,
    pub(crate) state: PathBuf,
    pub(crate) keys: Option<PathBuf>,
    pub(crate) delete: bool,
    pub(crate) read_back: bool,
    pub(crate) read_back_from: Option<String>,
    pub(crate) location: Option<String>,
    pub(crate) zone: Option<Zone>,
    pub(crate) jobs: usize,
    pub(crate) status: SocketAddr,
    #[serde(deserialize_with = "time_span")]
    pub(crate) report_every: Duration,
    #[serde(rename = "folder")]
    pub(crate) folders: Vec<FolderConfig>,
    #[serde(rename = "disk")]
    pub(crate) disks: Vec<DiskConfig>,
    #[serde(rename = "unlock")]
    pub(crate) unlocks: Vec<UnlockConfig>,
    #[serde(rename = "profile")]
    pub(crate) profiles: Vec<Profile>,
    pub(crate) bandwidth: Vec<Window>,
    pub(crate) spool: Option<SpoolConfig>,
    pub(crate) axis: Option<AxisConfig>,
    pub(crate) renewal: Option<RenewalConfig>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            path: PathBuf::new(),
            state: places::state_dir(),
            keys: None,
            delete: false,
            read_back: true,
            read_back_from: None,
            location: None,
            zone: None,
            jobs: 4,
            status: ([127, 0, 0, 1], 7410).into(),
            report_every: Duration::from_secs(60),
            folders: Vec::new(),
            disks: Vec::new(),
            unlocks: Vec::new(),
            profiles: Vec::new(),
            bandwidth: Vec::new(),
            spool: None,
            axis: None,
            renewal: None,
        }
    }
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FolderConfig {
    pub(crate) path: PathBuf,
    /// Each folder in it is one camera.
    #[serde(default)]
    pub(crate) cameras: bool,
    pub(crate) profile: Option<String>,
    pub(crate) recorder: Option<String>,
    pub(crate) delete: Option<bool>,
    #[serde(default = "default_settle", deserialize_with = "time_span")]
    pub(crate) settle: Duration,
    /// Deletes also where the system cannot tell whether a file is open for writing.
    #[serde(default)]
    pub(crate) trust_settle: bool,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct DiskConfig {
    /// Has no default, so that only the devices that an administrator has named are mounted.
    pub(crate) devices: PathBuf,
    #[serde(default = "default_file_systems")]
    pub(crate) file_systems: Vec<String>,
    pub(crate) profile: Option<String>,
    pub(crate) recorder: Option<String>,
    /// Whether the USB serial number is that of a camera. By default, the device's names decide.
    pub(crate) usb_serial: Option<bool>,
    pub(crate) delete: Option<bool>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct UnlockConfig {
    pub(crate) devices: PathBuf,
    pub(crate) command: Vec<String>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct SpoolConfig {
    pub(crate) path: PathBuf,
    #[serde(deserialize_with = "size")]
    pub(crate) size: u64,
    pub(crate) key: Option<PathBuf>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RenewalConfig {
    pub(crate) consoles: Vec<String>,
    /// The file that the client configuration names.
    pub(crate) certificate: PathBuf,
    #[serde(default = "default_renewal_interval", deserialize_with = "time_span")]
    pub(crate) every: Duration,
}

fn default_renewal_interval() -> Duration {
    Duration::from_mins(10)
}

fn default_settle() -> Duration {
    Duration::from_secs(30)
}

fn default_file_systems() -> Vec<String> {
    vec!["vfat".to_owned(), "exfat".to_owned()]
}

/// Reads any value as text, so that a number without a unit gets the advice of its parser.
fn amount<'de, D: Deserializer<'de>>(value: D) -> Result<String, D::Error> {
    Ok(toml::Value::deserialize(value)?.as_str().unwrap_or_default().to_owned())
}

fn time_span<'de, D: Deserializer<'de>>(text: D) -> Result<Duration, D::Error> {
    let span = amounts::time_span(&amount(text)?).map_err(D::Error::custom)?;
    if span.as_secs() > 3600 { Err(D::Error::custom("must be at most 1h")) } else { Ok(span) }
}

fn size<'de, D: Deserializer<'de>>(text: D) -> Result<u64, D::Error> {
    amounts::size(&amount(text)?).map_err(D::Error::custom)
}

/// Reads a small text file in any encoding that an editor may have chosen.
pub(crate) fn read_text(path: &Path) -> Result<String, StationError> {
    let bytes = custos_fsutil::read_small(path).map_err(|it| StationError::config(path, it))?;
    let bytes = bytes.ok_or_else(|| StationError::config(path, "does not exist"))?;
    text::decode(&bytes).map_err(|it| StationError::config(path, it))
}

impl Config {
    /// Reads and checks a configuration file.
    ///
    /// # Errors
    /// [`StationError::Config`], which names the key.
    pub fn load(path: &Path) -> Result<Self, StationError> {
        Self::parse(path, &read_text(path)?).map_err(|it| StationError::config(path, it))
    }

    pub(crate) fn parse(path: &Path, text: &str) -> Result<Self, String> {
        let mut config: Self = toml::from_str(text).map_err(|it| it.to_string())?;
        config.path = path::absolute(path).map_err(|it| it.to_string())?;
        let base = config.resolve(Path::new(""));
        let Self { state, keys, folders, disks, unlocks, spool, renewal, .. } = &mut config;
        let paths = keys.iter_mut().chain([state]);
        let paths = paths
            .chain(folders.iter_mut().map(|it| &mut it.path))
            .chain(renewal.iter_mut().map(|it| &mut it.certificate))
            // Windows has drive letters there.
            .chain(disks.iter_mut().filter(|_| cfg!(unix)).map(|it| &mut it.devices))
            .chain(unlocks.iter_mut().map(|it| &mut it.devices))
            .chain(spool.iter_mut().flat_map(|it| it.key.iter_mut().chain([&mut it.path])));
        paths.for_each(|it| *it = base.join(&it));
        config.check_values()?;
        config.check_folders()?;
        Ok(config)
    }

    /// Resolves a path that is relative to the configuration file.
    pub(crate) fn resolve(&self, path: &Path) -> PathBuf {
        self.path.with_file_name("").join(path)
    }

    /// Returns how many files a source offers at once, so that no upload slot waits for a disk.
    pub(crate) fn files_in_progress(&self) -> usize {
        2 * self.jobs * FILES_PER_SLOT
    }

    pub(crate) fn has_sources(&self) -> bool {
        !self.folders.is_empty() || !self.disks.is_empty() || self.axis.is_some()
    }

    fn check_values(&self) -> Result<(), String> {
        let (jobs, jobs_max) = (self.jobs, usize::from(UPLOADS_WITHOUT_RESERVATION_MAX));
        if !(1..=jobs_max).contains(&jobs) {
            return Err(format!("jobs is {jobs}; must be 1 to {jobs_max}"));
        }
        if self.report_every.is_zero() {
            return Err("report_every must be at least 1s".to_owned());
        }
        if self.renewal.as_ref().is_some_and(|it| it.every.is_zero()) {
            return Err("renewal.every must be at least 1s".to_owned());
        }
        if self.renewal.as_ref().is_some_and(|it| it.consoles.is_empty()) {
            return Err("renewal.consoles is empty; must have the address of a console".to_owned());
        }
        if self.read_back_from.as_ref().is_some_and(|it| !it.starts_with("https://")) {
            return Err("read_back_from must start with https://".to_owned());
        }
        if self.unlocks.iter().any(|it| it.command.is_empty()) {
            return Err("unlock.command is empty; must name a program".to_owned());
        }
        if cfg!(windows) && self.unlocks.iter().flat_map(|it| &it.devices).any(|it| it == "?:") {
            return Err("unlock.devices must name its drive, such as E:".to_owned());
        }
        if self.disks.iter().any(|it| it.file_systems.is_empty()) {
            return Err("disk.file_systems is empty".to_owned());
        }
        let of_disks = self.disks.iter().map(|it| &it.profile);
        for name in self.folders.iter().map(|it| &it.profile).chain(of_disks) {
            Profiles::select(&self.profiles, name.as_deref())?;
        }
        let of_disks = self.disks.iter().map(|it| it.recorder.clone());
        for recorder in
            self.folders.iter().map(|it| it.recorder.clone()).chain(of_disks).chain([None])
        {
            let (location, video) = (self.location.clone(), EvidenceKind::Video);
            let descriptor = Descriptor { recorder, location, ..Descriptor::of_kind(video) };
            descriptor.check().map_err(|it| it.to_string())?;
        }
        Ok(())
    }

    /// The agent must not upload and delete its own files, or take one file from two sources.
    fn check_folders(&self) -> Result<(), String> {
        let spool = self.spool.iter().flat_map(|it| it.key.iter().chain([&it.path]));
        let own: Vec<_> = spool.chain(&self.keys).chain([&self.state, &self.path]).collect();
        #[cfg(windows)]
        {
            let used = self.folders.iter().map(|it| &it.path).chain(own.clone());
            let used: Vec<_> = used.flat_map(|it| [it.clone(), real_path(it)]).collect();
            self.disks.iter().try_for_each(|it| crate::disks::check_drives(it, &used))?;
        }
        for (number, FolderConfig { path, .. }) in self.folders.iter().enumerate() {
            for other in self.folders[..number].iter().map(|it| &it.path).chain(own.clone()) {
                let (one, two) = (real_path(path), real_path(other));
                if one.starts_with(&two) || two.starts_with(&one) {
                    let (path, other) = (path.display(), other.display());
                    return Err(format!("folder {path} overlaps {other}; keep them apart"));
                }
            }
        }
        Ok(())
    }
}

/// Resolves the links in the part of a path that exists.
fn real_path(path: &Path) -> PathBuf {
    let resolve = |it: &Path| Some(it.canonicalize().ok()?.join(path.strip_prefix(it).ok()?));
    path.ancestors().find_map(resolve).unwrap_or_else(|| path.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Config, String> {
        Config::parse(Path::new("/etc/dock/station.toml"), text)
    }

    #[test]
    fn by_default_nothing_is_mounted_or_deleted() {
        let config = parse("[[folder]]\npath = 'in'").expect("valid");
        assert!(!config.delete && config.read_back && config.disks.is_empty());
        assert_eq!(config.folders[0].path, Path::new("/etc/dock/in"));
    }

    #[test]
    fn the_example_is_valid_with_all_its_options() {
        let example = include_str!("../../../deploy/station/station.toml");
        let config = parse(&example.replace("\n# ", "\n## ").replace("\n#", "\n")).expect("valid");
        assert!(config.spool.is_some() && config.has_sources());
    }

    #[test]
    fn an_error_names_its_cause() {
        for (text, cause) in [
            ("wipe = true", "unknown field `wipe`"),
            ("report_every = 30", "such as 90s"),
            ("[spool]\npath = 'a'\nsize = 500", "such as 50MiB"),
            ("jobs = 0", "jobs is 0"),
            ("zone = 'Mars'", "Asia/Shanghai"),
            ("location = ''", "location"),
            ("[[disk]]", "missing field `devices`"),
            ("[[disk]]\ndevices = 'a'\nrecorder = ''", "recorder"),
            ("[[folder]]\npath = '.'", "overlaps"),
            ("state = 'in/state'\n[[folder]]\npath = 'in'", "overlaps"),
            ("folder = [{path = 'a/b'}, {path = 'a'}]", "overlaps"),
            ("[[folder]]\npath = 'a'\nprofile = 'acme'", "gopro"),
            ("[[profile]]\nname = 'a'\nfiles = ['{year}']", "{year} is not a field"),
            ("[[bandwidth]]\nlimit = '1KiB/s'", "at least"),
            ("[[bandwidth]]\nlimit = 'pause'\nfrom = '25:00'", "08:30"),
        ] {
            let error = parse(text).expect_err(text);
            assert!(error.contains(cause), "{text}: {error}");
        }
    }
}
