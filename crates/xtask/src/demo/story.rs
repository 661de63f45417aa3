use std::ffi::OsString;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, bail, ensure};

use super::cluster::DevCluster;
use super::viewer::{Viewer, number_field, text_field};
use super::{damage, files};
use crate::workspace::Workspace;
use crate::{console, process};

/// Longest range that is downloaded. It is odd, so that the range starts and ends inside frames.
const RANGE_BYTES_MAX: u64 = 1_234_567;
const WARNINGS_SHOWN: usize = 3;
const WARNING_CHARS_SHOWN: usize = 240;
/// The damaged disks. In a new cluster, the first four disks contain data shards.
const REMOVED_DISK: u32 = 0;
const CORRUPT_DISK: u32 = 1;
const THIRD_DISK: u32 = 2;

/// An uploaded clip.
struct Uploaded {
    source: PathBuf,
    size: u64,
    evidence: String,
}

/// The steps of the demo. Each prints what it does and checks the result.
pub(super) struct Story<'a> {
    cluster: DevCluster,
    viewer: Viewer,
    dir: &'a Path,
    interrupted: Arc<AtomicBool>,
    clips: Vec<PathBuf>,
}

impl<'a> Story<'a> {
    /// Starts a cluster.
    pub(super) fn new(
        workspace: &Workspace,
        dir: &'a Path,
        interrupted: Arc<AtomicBool>,
        clips: Vec<PathBuf>,
    ) -> Result<Self> {
        let (data, home) = (dir.join("cluster"), dir.join("home"));
        std::fs::create_dir(&home).with_context(|| format!("{}", home.display()))?;
        let short_names = [(workspace.footage(), "$FOOTAGE"), (dir.to_owned(), "$DEMO")];
        let program = workspace.binary("custos");
        let viewer = Viewer { program, config: data.join("client.toml"), home, short_names };

        console::heading("footage");
        for clip in &clips {
            let bytes = clip.metadata().with_context(|| format!("{}", clip.display()))?.len();
            console::say(&format!("{bytes:>12} bytes  {}", clip.display()));
        }

        console::heading(
            "start a cluster with six disks (directories), 4 data and 2 parity shards",
        );
        console::say(&format!("DEMO={}", dir.display()));
        console::say(&format!("FOOTAGE={}", workspace.footage().display()));
        let command = DevCluster::command(&workspace.binary("custosd"), &data);
        viewer.show(&command);
        let (cluster, address) = DevCluster::start(command, &data, &dir.join("custosd.log"))?;
        console::held(&format!("the cluster is ready at {address}"));
        let config = cluster.client_config();
        check(config.is_file(), "it has created a client configuration")?;
        console::command(&viewer.shortened(&format!("export CUSTOS_CONFIG={}", config.display())));
        Ok(Self { cluster, viewer, dir, interrupted, clips })
    }

    /// Runs all steps and stops the cluster.
    pub(super) fn tell(self) -> Result<()> {
        let uploaded = self.upload()?;
        let largest = uploaded.iter().max_by_key(|clip| clip.size).context("there are no clips")?;
        self.list(&uploaded)?;
        let log_size = self.custody_log_size("show the size of the custody log")?;
        self.download_range(largest)?;
        self.download_all(&uploaded, "download everything")?;
        self.damage_two_disks()?;
        self.download_all(&uploaded, "download everything with two of six disks damaged")?;
        self.show_warnings()?;
        self.show_custody_log(largest, log_size)?;
        self.damage_third_disk(largest)?;
        self.begin("stop the cluster")?;
        console::say("SIGTERM to custosd");
        self.cluster.stop()?;
        console::held("it has ended without an error");
        Ok(())
    }

    fn begin(&self, heading: &str) -> Result<()> {
        ensure!(!self.interrupted.load(Ordering::Relaxed), "interrupted");
        console::heading(heading);
        Ok(())
    }

    fn upload(&self) -> Result<Vec<Uploaded>> {
        self.begin("upload all clips with their descriptor")?;
        let mut arguments: Vec<OsString> = vec!["put".into(), "--json".into()];
        arguments.extend(self.clips.iter().map(|clip| clip.clone().into_os_string()));
        let descriptor = [
            ["--case", "2026-0417"],
            ["--stage", "investigation"],
            ["--captured-at", "2026-04-17T08:30:00+08:00"],
            ["--recorder", "BWC-00042"],
            ["--officer", "110421"],
            ["--officer", "110422"],
            ["--location", "South Gate Market"],
            ["--note", "On-site inspection, from arrival to departure"],
        ];
        arguments.extend(descriptor.iter().flatten().map(OsString::from));
        let receipts = self.viewer.objects(&arguments)?;
        check(receipts.len() == self.clips.len(), "each clip has a receipt")?;
        let mut uploaded = Vec::new();
        for clip in &self.clips {
            let size = clip.metadata().with_context(|| format!("{}", clip.display()))?.len();
            let sha256 = files::sha256(clip)?;
            let receipt = receipts
                .iter()
                .find(|receipt| receipt["sha256"] == *sha256)
                .with_context(|| format!("no receipt has the SHA-256 of {}", clip.display()))?;
            if number_field(receipt, "size")? != size {
                bail!("the receipt of {} has another size: {receipt}", clip.display());
            }
            number_field(receipt, "log_index")?;
            text_field(receipt, "sealed_at")?;
            let evidence = text_field(receipt, "evidence_id")?;
            console::say(&format!("   {evidence}  {}", self.viewer.shortened_path(clip)));
            if process::on_path("b3sum").is_some() {
                let printed =
                    process::stdout_of(Command::new("b3sum").arg("--no-names").arg(clip))?;
                let is_same = printed.trim() == text_field(receipt, "blake3")?;
                check(is_same, "the receipt has the BLAKE3 hash that `b3sum` prints")?;
            }
            uploaded.push(Uploaded { source: clip.clone(), size, evidence });
        }
        console::held("all receipts have the SHA-256 that `sha256sum` prints");
        Ok(uploaded)
    }

    fn list(&self, uploaded: &[Uploaded]) -> Result<()> {
        self.begin("list the evidence")?;
        let listing = self.viewer.text(["ls"])?;
        console::say(listing.trim_end());
        let is_complete = uploaded.iter().all(|clip| listing.contains(&clip.evidence));
        check(is_complete, "all clips are listed")
    }

    fn download_range(&self, clip: &Uploaded) -> Result<()> {
        self.begin("download a range")?;
        let range = middle(clip.size);
        let copy = self.dir.join("range");
        // Both ends are included, as in HTTP.
        let bytes = format!("{}-{}", range.start, range.end - 1);
        process::run(&mut self.get(&clip.evidence, &copy, &["--bytes", &bytes])?)?;
        let is_same = files::equals_range(&copy, &clip.source, range)?;
        check(is_same, &format!("the bytes {bytes} are the same as in the clip"))
    }

    fn download_all(&self, uploaded: &[Uploaded], heading: &str) -> Result<()> {
        self.begin(heading)?;
        for clip in uploaded {
            let copy = self.dir.join("copy");
            process::run(&mut self.get(&clip.evidence, &copy, &[])?)?;
            let is_same = files::equals_range(&copy, &clip.source, 0..clip.size)?;
            let name = self.viewer.shortened_path(&clip.source);
            check(is_same, &format!("all {} bytes are the same as in {name}", clip.size))?;
            std::fs::remove_file(&copy).with_context(|| format!("{}", copy.display()))?;
        }
        Ok(())
    }

    /// Returns the command that downloads evidence, after printing it.
    fn get(&self, evidence: &str, output: &Path, options: &[&str]) -> Result<Command> {
        let output = output.to_str().context("the temporary directory is not UTF-8")?;
        Ok(self.viewer.custos([&["get", evidence, "-o", output], options].concat()))
    }

    fn damage_two_disks(&self) -> Result<()> {
        self.begin("remove one disk, and corrupt another one")?;
        self.remove_disk(REMOVED_DISK)?;
        let disk = self.cluster.disk(CORRUPT_DISK);
        let flipped = damage::flip_bytes(&disk)?;
        let disk = self.viewer.shortened_path(&disk);
        console::say(&format!("flipped {flipped} bytes, one in every 4 KiB, in {disk}/extents"));
        Ok(())
    }

    fn remove_disk(&self, number: u32) -> Result<()> {
        let disk = self.cluster.disk(number);
        console::command(&format!("rm -rf {}", self.viewer.shortened_path(&disk)));
        std::fs::remove_dir_all(&disk).with_context(|| format!("{}", disk.display()))
    }

    fn show_warnings(&self) -> Result<()> {
        let warnings = self.cluster.warnings()?;
        // Without these warnings, the downloads did not need the damaged shards.
        let has_warning = |disk: u32, text: &str| {
            let disk = format!("disk {disk} ");
            warnings.iter().any(|line| line.contains(&disk) && line.contains(text))
        };
        let has_both =
            has_warning(REMOVED_DISK, "out of service") && has_warning(CORRUPT_DISK, "corrupt");
        check(has_both, "the log of the cluster contains warnings about both disks:")?;
        for line in warnings.iter().rev().take(WARNINGS_SHOWN).rev() {
            console::say(&format!("   {}", self.truncated(line)));
        }
        Ok(())
    }

    fn truncated(&self, line: &str) -> String {
        let line = self.viewer.shortened(line.trim());
        match line.char_indices().nth(WARNING_CHARS_SHOWN) {
            Some((end, _)) => format!("{} …", &line[..end]),
            None => line,
        }
    }

    fn custody_log_size(&self, heading: &str) -> Result<u64> {
        self.begin(heading)?;
        let objects = self.viewer.objects(["log", "checkpoint", "--json"])?;
        let checkpoint = objects.first().context("custos printed no checkpoint")?;
        console::say(&checkpoint.to_string());
        number_field(checkpoint, "size")
    }

    fn show_custody_log(&self, clip: &Uploaded, size_before: u64) -> Result<()> {
        self.begin("show the custody log of a clip")?;
        let entries = self.viewer.text(["log", "show", &clip.evidence])?;
        console::say(entries.trim_end());
        for action in ["sealed", "copied"] {
            check(entries.contains(action), &format!("it has an entry `{action}`"))?;
        }
        let size = self.custody_log_size("show the size of the custody log again")?;
        check(size > size_before, &format!("it has grown from {size_before} to {size} entries"))
    }

    fn damage_third_disk(&self, clip: &Uploaded) -> Result<()> {
        self.begin("download with three disks lost, which 4+2 does not survive")?;
        // The downloads have repaired the corrupt disk, so it is removed now.
        self.remove_disk(CORRUPT_DISK)?;
        self.remove_disk(THIRD_DISK)?;
        let copy = self.dir.join("unreadable");
        let output =
            self.get(&clip.evidence, &copy, &[])?.output().context("cannot start custos")?;
        let message = String::from_utf8_lossy(&output.stderr);
        console::say(&format!("   {}", self.truncated(message.lines().last().unwrap_or_default())));
        let is_error = matches!(output.status.code(), Some(5 | 6));
        check(is_error, &format!("the download fails: {}", output.status))?;
        check(!copy.exists(), "there is no output file")
    }
}

/// Prints a check that succeeded, or returns an error.
pub(super) fn check(holds: bool, claim: &str) -> Result<()> {
    ensure!(holds, "this check has failed: {claim}");
    console::held(claim);
    Ok(())
}

/// Returns a range in the middle of a file that is not empty.
fn middle(size: u64) -> Range<u64> {
    let start = size / 3;
    start..(start + RANGE_BYTES_MAX).min(size - start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_range_is_inside_the_file_and_not_empty() {
        for size in [1, 2, 3, 65_536, 8_131_690, 1 << 40] {
            let range = middle(size);
            assert!(range.end <= size && !range.is_empty(), "{size}: {range:?}");
        }
    }
}
