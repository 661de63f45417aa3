//! An officer docks a camera, which is a folder with footage, and nobody has to do anything else.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result};

use super::files;
use super::story::check;
use super::viewer::{Viewer, text_field};
use crate::{console, process};

const STATION: &str = "state = \"station\"
delete = true
zone = \"UTC\"

[[folder]]
path = \"dock\"
cameras = true
settle = \"1s\"
";

/// Needs the people and the case of the agency.
pub(super) fn tell(viewer: &Viewer, dir: &Path, clip: &Path) -> Result<()> {
    let run = |line: &str| process::stdout_of(viewer.custos(line.split(' ')).current_dir(dir));
    let show = |line: &str| run(line).map(|it| console::say(it.trim_end()));
    let date = |when: &str, format: &str| {
        let printed = process::stdout_of(Command::new("date").args(["-u", "-d", when, format]));
        printed.map(|it| it.trim().to_owned())
    };

    console::heading("issue a camera to an officer, and dispatch her to the case");
    run("station add dock-1 --unit market --out dock-1.toml")?;
    run("recorder add A000042 --unit market")?;
    run("recorder issue A000042 --to zhao.min")?;
    let (from, until) = (date("1 hour ago", "-Iseconds")?, date("1 hour", "-Iseconds")?);
    run(&format!(
        "--config li.na.toml dispatch add --officer 110421 --case 2026-0417 --from {from} --until {until}"
    ))?;

    console::heading("dock the camera, whose file names tell only its serial number and the time");
    let camera = dir.join("dock/bay-1/DCIM");
    let name = format!("NOR_A000042_000000_{}_0001", date("now", "+%Y%m%d%H%M%S")?);
    let file = camera.join(name).with_extension(clip.extension().unwrap_or_default());
    fs::create_dir_all(&camera)
        .and_then(|()| fs::copy(clip, &file))
        .and_then(|_| fs::write(dir.join("station.toml"), STATION))
        .with_context(|| format!("cannot prepare {}", file.display()))?;
    show("station check dock/bay-1")?;
    show("--config dock-1.toml station run station.toml --once")?;

    let listed = viewer.objects(["ls", "--json"])?;
    let docked = listed.iter().find(|it| it["descriptor"]["recorder"] == "A000042");
    let id = text_field(docked.context("the footage is not listed")?, "evidence_id")?;
    show(&format!("show {id}"))?;
    let evidence = viewer.objects(["show", &id, "--json"])?.pop().unwrap_or_default();
    check(evidence["sha256"] == files::sha256(clip)?, "sealed: it has the SHA-256 of the clip")?;
    check(!file.exists(), "wiped: the camera is empty")?;
    // A file that the user has given can contradict the time in the name that it got here.
    if evidence["media"]["time_source"] == "gps" {
        let is_noticed = evidence["filing"]["unattributed"] == "clock-implausible";
        return check(is_noticed, "not attributed: its GPS time contradicts the camera's clock");
    }
    let is_attributed = evidence["filing"]["attributed_to"] == "zhao.min";
    check(is_attributed, "attributed: it belongs to zhao.min, who had the camera")?;
    let is_filed = run("ls --case 2026-0417")?.contains(&id);
    check(is_filed, "filed: the dispatch has assigned it to case 2026-0417")
}
