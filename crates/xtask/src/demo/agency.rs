//! The last step: a new cluster with a small agency, whose people get links to the console.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};

use super::cluster::DevCluster;
use super::dock;
use super::viewer::{Viewer, text_field};
use crate::workspace::Workspace;
use crate::{console, process};

/// Arguments of `custos`, separated by `|`.
const REGISTERS: [&str; 5] = [
    "unit|add|market|--title|Market supervision",
    "person|add|zhao.min|--role|officer|--unit|market|--certificate-no|110421|--title|Zhao Min 赵敏",
    "person|add|sun.li|--role|officer|--unit|market|--certificate-no|110422|--title|Sun Li 孙丽",
    "person|add|li.na|--role|custodian|--unit|market|--out|li.na.toml",
    "person|add|wu.gang|--role|unit-head|--unit|market|--out|wu.gang.toml",
];
const CASE: [&str; 2] = [
    "case|open|2026-0417|--case-type|penalty|--unit|market|--custodian|li.na|--officer|110421|\
     --officer|110422|--title|Stall in the road 占道经营|--party|Wei Ming=respondent",
    "case|move|2026-0417|--to|investigation",
];
const AT_THE_GATE: &str =
    "--case|2026-0417|--stage|investigation|--location|South Gate Market 南门市场|--notice-at-ms|0";
/// Two views of the street camera: file, options of ffmpeg, start, and descriptor.
const CAMERAS: [[&str; 4]; 2] = [
    ["zhao.mp4", "-ss 0", "yesterday 14:30:00", "--officer|110421|--recorder|BWC-00042"],
    [
        "sun.mp4",
        "-ss 5 -vf crop=512:384:256:64",
        "yesterday 14:30:05",
        "--officer|110422|--recorder|BWC-00043",
    ],
];

/// Starts the cluster, uploads the clips, docks a camera, and prints sign-in links.
pub(super) fn start(workspace: &Workspace, dir: &Path, clips: &[PathBuf]) -> Result<DevCluster> {
    console::heading("start another cluster, with people and a case, for the console");
    let data = dir.join("agency");
    let command = DevCluster::command(&workspace.binary("custosd"), &data);
    let (cluster, _) = DevCluster::start(command, &data, &dir.join("agency.log"))?;
    let viewer = Viewer {
        program: workspace.binary("custos"),
        config: cluster.client_config(),
        home: dir.join("home"),
        short_names: [(workspace.footage(), "$FOOTAGE"), (dir.to_owned(), "$DEMO")],
    };
    let run = |line: &str| process::stdout_of(viewer.custos(line.split('|')).current_dir(dir));
    REGISTERS.iter().chain(&CASE).try_for_each(|line| run(line).map(drop))?;

    // Browsers cannot decode the street camera as it is.
    let street = clips.iter().find(|it| it.ends_with("vtest.avi"));
    if let Some(street) = street.filter(|_| process::on_path("ffmpeg").is_some()) {
        for [file, options, start, descriptor] in CAMERAS {
            let mut ffmpeg = Command::new("ffmpeg");
            ffmpeg.args(["-v", "error", "-i"]).arg(street).args(options.split(' '));
            process::run(ffmpeg.args(["-preset", "ultrafast", "-g", "20"]).arg(dir.join(file)))?;
            let start = process::stdout_of(Command::new("date").args(["-Iseconds", "-d", start]))?;
            run(&format!("put|{file}|--captured-at|{}|{descriptor}|{AT_THE_GATE}", start.trim()))?;
        }
    }
    process::stdout_of(viewer.custos(["put"]).args(clips))?;

    let has_content = |it: &&PathBuf| it.metadata().is_ok_and(|it| it.len() > 0);
    let short = clips.iter().find(|it| it.ends_with("bikes.mp4"));
    let docked = short.or(clips.iter().find(has_content)).context("there are no clips")?;
    dock::tell(&viewer, dir, docked)?;

    console::heading("sign in to the console");
    let mut lines = Vec::new();
    for (name, role) in
        [("li.na", "the custodian"), ("wu.gang", "the unit head, who approves shares")]
    {
        let link = run(&format!("--config|{name}.toml|login|--json"))?;
        let url = text_field(&serde_json::from_str(&link)?, "url")?;
        check_page(&url)?;
        lines.push(format!("  {url}  {name}, {role}"));
    }
    console::held("the console responds");
    console::say(&format!("\nThe console; each link signs one browser in:\n{}", lines.join("\n")));
    let config = dir.join("li.na.toml");
    console::say(&format!(
        "Another link: {} --config {} login",
        viewer.program.display(),
        config.display()
    ));
    Ok(cluster)
}

/// Requests the page of a sign-in link, which does not use the link up.
fn check_page(url: &str) -> Result<()> {
    let host = url.split('/').nth(2).context("the link has no host")?;
    let mut stream =
        TcpStream::connect(host).with_context(|| format!("cannot connect to {host}"))?;
    write!(stream, "GET /sign-in HTTP/1.1\r\nhost: {host}\r\nconnection: close\r\n\r\n")?;
    let mut response = String::new();
    stream.read_to_string(&mut response)?;
    ensure!(response.starts_with("HTTP/1.1 200"), "the console has responded: {response}");
    Ok(())
}
