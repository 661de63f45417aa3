//! `custos station run` and `custos station check`.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use custos_client::ClientConfig;
use custos_core::text;
use custos_station::{Check, CheckedFile, Config, Plan, Until};

use crate::{
    args::GlobalArgs,
    error::Result,
    output::Console,
    printable,
    table::{self, OrDash, Row, left, right},
};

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
