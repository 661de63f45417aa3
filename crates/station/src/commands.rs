//! The arguments and texts of `join`, `run` and `check`, for `custos station` and `custos-station`.

use std::{collections::BTreeSet, path::PathBuf};

use clap::Args;
use custos_core::text::{self, printable};
use custos_terminal::table::{self, OrDash, Row, left, right};

use crate::{
    Check, CheckedFile, Config, JoinOptions, Joined, Plan, StationError, Summary, Until, blocking,
    places,
};

/// Make this machine a station: create its key, and configure its agent
#[derive(Debug, Clone, Args)]
pub struct JoinArgs {
    /// Address of the console
    url: String,
    /// The one-time code from the console or from `custos station invite`
    code: String,
    /// Directory for the key and the configuration
    #[arg(long, default_value_os_t = places::config_dir())]
    dir: PathBuf,
    /// Upload the files of this folder; can be repeated [default: /srv/custos-inbox, or `inbox`
    /// in another --dir]
    #[arg(long = "folder", value_name = "PATH")]
    #[cfg_attr(windows, arg(help = "Upload the files of this folder; can be repeated"))]
    folders: Vec<PathBuf>,
    /// Mount the cameras that appear as these devices, such as `/dev/disk/by-path/*-usb-*`
    #[arg(long, value_name = "PATTERN")]
    #[cfg_attr(
        windows,
        arg(help = "Upload from this drive, such as E:, or ?: for all removable ones")
    )]
    devices: Vec<String>,
}

impl JoinArgs {
    /// What a user needs to know after Ctrl-C.
    pub const IF_INTERRUPTED: &str = "repeat the command with the same code";

    /// Checks the arguments.
    ///
    /// # Errors
    /// The name of the wrong one, and the reason.
    pub fn options(&self) -> Result<JoinOptions, (&'static str, String)> {
        let Self { url, code, dir, folders, devices } = self.clone();
        let invalid = |argument, reason: &str| (argument, reason.to_owned());
        let url = url.trim_end_matches('/');
        let is_local =
            url.strip_prefix("http://localhost:").is_some_and(|it| it.parse::<u16>().is_ok());
        if !is_local && url.strip_prefix("https://").is_none_or(|it| it.contains('/')) {
            return Err(invalid(
                "URL",
                "must be the address of the console, such as https://HOST:7480",
            ));
        }
        let code = code.parse().map_err(|reason| invalid("CODE", reason))?;
        Ok(JoinOptions { console: url.to_owned(), code, dir, folders, devices })
    }
}

impl Joined {
    /// Describes the station, and names the command that starts its agent.
    #[must_use]
    pub fn lines(&self, start: &str) -> Vec<String> {
        let agent = self.agent_config.display();
        let mut lines = vec![format!("joined as station {}", self.station)];
        lines.extend(self.sources.iter().map(|it| format!("uploads from {}", it.display())));
        if !self.deletes {
            lines.push(format!("deletes no file until you set `delete = true` in {agent}"));
        }
        lines.extend(["start the agent with:".to_owned(), format!("  {start}")]);
        lines.iter().map(|it| printable::line(it)).collect()
    }
}

/// Run the station agent: upload what cameras and folders have, and wipe them
#[derive(Debug, Clone, Args)]
pub struct RunArgs {
    /// Configuration of the agent; see docs/reference/station.md
    #[arg(default_value_os_t = places::config_dir().join(places::AGENT_FILE))]
    pub file: PathBuf,
    /// End when the files that are there now are done
    #[arg(long)]
    once: bool,
}

impl RunArgs {
    /// What a user needs to know after Ctrl-C.
    pub const IF_INTERRUPTED: &str = "the next start continues where the agent has stopped";

    /// Returns how long the agent runs.
    #[must_use]
    pub fn until(&self) -> Until {
        if self.once { Until::Idle } else { Until::Stopped }
    }
}

impl Summary {
    /// Describes the run.
    #[must_use]
    pub fn line(&self) -> String {
        let sealed = text::count(self.sealed, "file", "files");
        format!("{sealed} sealed, {} deleted", text::grouped(self.deleted))
    }
}

/// Show what the agent would upload from a folder; needs no server
#[derive(Debug, Clone, Args)]
pub struct CheckArgs {
    /// A mounted camera, or a copy of its files
    folder: PathBuf,
    /// Use only this profile [default: those that fit]
    #[arg(long, value_name = "NAME")]
    profile: Option<String>,
    /// Configuration of an agent, for its profiles and its zone
    #[arg(long, value_name = "FILE")]
    station: Option<PathBuf>,
}

impl CheckArgs {
    /// Reads the folder.
    ///
    /// # Errors
    /// The configuration is invalid, the folder cannot be listed, or no profile has this name.
    pub async fn run(self) -> Result<Check, StationError> {
        let config = self.station.as_deref().map(Config::load).transpose()?.unwrap_or_default();
        blocking(move || crate::check(&self.folder, &config, self.profile.as_deref())).await
    }
}

impl Check {
    /// Returns the table of the files, the warnings and the totals.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        let Self { files, ignored, warnings } = self;
        let profiles: BTreeSet<_> = files.iter().filter_map(|it| it.profile.as_ref()).collect();
        let recordings: BTreeSet<_> =
            files.iter().filter_map(|it| it.plan.recording.as_ref()).collect();
        let mut lines = table::lines(files.iter().map(row).collect());
        lines.extend(ignored.iter().map(|it| format!("ignored: {}", printable::line(it))));
        lines.extend(warnings.iter().map(|it| format!("warning: {}", printable::line(it))));
        lines.push(match profiles.is_empty() {
            true => "profile: none fits".to_owned(),
            false => format!("profile: {}", printable::line(&table::joined(profiles, ", "))),
        });
        lines.push(format!(
            "would upload {} ({}), with {}",
            text::count(files.len() as u64, "file", "files"),
            text::size(files.iter().map(|it| it.size).sum()),
            text::count(recordings.len() as u64, "recording", "recordings"),
        ));
        lines
    }
}

fn row(CheckedFile { path, size, camera_time, plan, .. }: &CheckedFile) -> Row {
    let Plan { sequence, first_sequence, .. } = *plan;
    let part = match sequence {
        Some(it) => Some((it + 1 - first_sequence.unwrap_or(it.min(1))).to_string()),
        None => plan.sidecar_of.as_ref().map(|_| "sidecar".to_owned()),
    };
    vec![
        left("FILE", path),
        right("SIZE", text::size(*size)),
        left("KIND", plan.kind),
        left("RECORDER", plan.recorder.or_dash()),
        left("OFFICER", plan.officer.or_dash()),
        left("CAMERA TIME", camera_time.or_dash()),
        left("SEGMENT", part.or_dash()),
        left("MARK", plan.important.then_some("important").or_dash()),
    ]
}
