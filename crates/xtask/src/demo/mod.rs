//! The demo: shows Custos at work on camera footage, and checks each step.
//!
//! Uses the programs as a user does. Stops the cluster and removes all files at the end, also after
//! an error.

mod agency;
mod cluster;
mod damage;
mod dock;
mod files;
mod story;
mod viewer;

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};

use crate::workspace::Workspace;
use crate::{build, console, footage};

use self::story::Story;

const NEXT: &str = "
Next steps
  use the console              cargo xtask demo --open
  start a permanent cluster    target/debug/custosd dev --data ./custos-data
  upload and download          README.md, \"Quick start\"
  architecture                 ARCHITECTURE.md
  stored formats               docs/formats.md
  performance                  benches/README.md
  run all tests                cargo xtask test";

/// A temporary directory that is removed on drop.
struct DemoDir(PathBuf);

impl Drop for DemoDir {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// Builds Custos and runs the demo with the files in `arguments`, or with downloaded footage if
/// there are none.
///
/// # Errors
/// The build fails, or a step does not behave as described.
pub(crate) fn run(workspace: &Workspace, arguments: &[OsString]) -> Result<()> {
    let files: Vec<_> = arguments.iter().filter(|it| *it != "--open").map(PathBuf::from).collect();
    let stays_open = files.len() < arguments.len();
    let mut bytes = 0;
    for file in &files {
        let metadata = file.metadata().with_context(|| format!("{}", file.display()))?;
        if !metadata.is_file() {
            bail!("{} is not a file", file.display());
        }
        bytes += metadata.len();
    }
    ensure!(files.is_empty() || bytes > 0, "all files are empty; the demo needs content");
    // Ctrl-C and SIGTERM end the demo before its next step, so that it can remove its files.
    let interrupted = Arc::new(AtomicBool::new(false));
    for signal in [signal_hook::consts::SIGINT, signal_hook::consts::SIGTERM] {
        signal_hook::flag::register(signal, Arc::clone(&interrupted))
            .context("cannot handle Ctrl-C")?;
    }
    let clips = if files.is_empty() {
        footage::ready(workspace)?.clips().to_vec()
    } else {
        let absolute = files.iter().map(|file| file.canonicalize());
        absolute.collect::<std::io::Result<_>>()?
    };
    console::heading("build");
    build::binaries(workspace)?;

    let started = Instant::now();
    let dir = std::env::temp_dir().join(format!("custos-demo-{}", std::process::id()));
    // Fails if the directory exists, because it then belongs to another program.
    std::fs::create_dir(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
    let dir = DemoDir(dir);
    Story::new(workspace, &dir.0, Arc::clone(&interrupted), clips.clone())?.tell()?;
    let seconds = started.elapsed().as_secs();
    let cluster = agency::start(workspace, &dir.0, &clips)?;
    if stays_open {
        console::say("\nOpen a link. Ctrl-C stops the cluster and removes its files.");
        while !interrupted.load(Ordering::Relaxed) {
            std::thread::sleep(Duration::from_millis(100));
        }
    }
    drop(cluster);
    std::fs::remove_dir_all(&dir.0)
        .with_context(|| format!("cannot remove {}", dir.0.display()))?;
    console::say(&format!(
        "\nThe steps took {seconds} seconds. The demo has stopped and removed its files."
    ));
    console::say(NEXT);
    Ok(())
}
