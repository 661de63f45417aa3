//! `custos station join`, `run` and `check`.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use custos_client::ClientConfig;
use custos_core::text;
use custos_station::{CONFIG_DIR, Check, CheckedFile, Config, JoinOptions, Plan, Until};

use crate::{
    args::GlobalArgs,
    error::{CliError, Result},
    output::Console,
    printable,
    table::{self, OrDash, Row, left, right},
};

pub(super) async fn join(
    url: &str,
    code: &str,
    dir: PathBuf,
    (folders, devices): (Vec<PathBuf>, Vec<String>),
    console: &Console,
) -> Result<()> {
    let invalid = |argument, reason: &str| CliError::Argument { argument, reason: reason.into() };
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
    let options = JoinOptions { console: url.to_owned(), code, dir, folders, devices };
    console.set_consequence("repeat the command with the same code");
    let joined = custos_station::join(&options).await?;
    let (client, agent) = (joined.client_config.display(), joined.agent_config.display());
    let mut lines = vec![format!("joined as station {}", joined.station)];
    lines.extend(joined.sources.iter().map(|it| format!("uploads from {}", it.display())));
    if !joined.deletes {
        lines.push(format!("deletes no file until you set `delete = true` in {agent}"));
    }
    lines.push("start the agent with:".to_owned());
    lines.push(match options.dir == Path::new(CONFIG_DIR) {
        true => "  systemctl enable custos-station && systemctl restart custos-station".to_owned(),
        false => format!("  custos --config '{client}' station run '{agent}'"),
    });
    console.print(&joined, lines.iter().map(|it| printable::line(it)))
}

pub(super) async fn run(
    file: &Path,
    until: Until,
    global: &GlobalArgs,
    console: &Console,
) -> Result<()> {
    let config = Config::load(file)?;
    let client = ClientConfig::load(&ClientConfig::locate(global.config.as_deref()))?;
    console.set_consequence("the next start continues where the agent has stopped");
    let done = custos_station::run(config, client, until).await?;
    let sealed = text::count(done.sealed, "file", "files");
    console.print(&done, [format!("{sealed} sealed, {} deleted", text::grouped(done.deleted))])
}

pub(super) async fn check(
    folder: PathBuf,
    profile: Option<String>,
    config: Option<&Path>,
    console: &Console,
) -> Result<()> {
    let config = config.map(Config::load).transpose()?.unwrap_or_default();
    let check = move || custos_station::check(&folder, &config, profile.as_deref());
    let check = tokio::task::spawn_blocking(check).await.expect("reading does not panic")?;
    console.print(&check, lines(&check))
}

fn lines(Check { files, ignored, warnings }: &Check) -> Vec<String> {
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

fn row(CheckedFile { path, size, camera_time, plan, .. }: &CheckedFile) -> Row {
    let Plan { sequence, first_sequence, last_sequence, .. } = *plan;
    let part = match (sequence, first_sequence, last_sequence) {
        (Some(it), Some(first), Some(last)) => {
            Some(format!("{} of {}", it - first + 1, last - first + 1))
        }
        _ => plan.sidecar_of.as_ref().map(|_| "sidecar".to_owned()),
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
