//! Footage for media workers, and the state of their jobs.

use std::{path::PathBuf, process::Command, time::Duration};

use serde_json::Value;

use super::{
    cli::{Cli, text},
    daemon::{Daemon, DaemonOptions},
    deadline::wait_until,
    scratch::Scratch,
};

/// A background job gets the processor only when other tests leave it.
pub const JOB_LIMIT: Duration = Duration::from_secs(600);

/// Makes a silent video that browsers cannot play. Each further second costs only a copy.
pub fn unplayable_video(scratch: &Scratch, seconds: u32) -> PathBuf {
    let name = format!("{seconds}.avi");
    for args in [
        "-f lavfi -i smptebars=s=640x360:d=1 -c:v mpeg4 -g 25 second.avi".to_owned(),
        format!("-stream_loop {} -i second.avi -c copy {name}", seconds - 1),
    ] {
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg
            .current_dir(scratch.path())
            .args(["-nostdin", "-y", "-v", "error"])
            .args(args.split(' '));
        assert!(ffmpeg.status().expect("ffmpeg starts").success());
    }
    scratch.path().join(name)
}

impl DaemonOptions {
    /// Lets the process run the role `media`, which tests turn off by default.
    #[must_use]
    pub fn with_media(mut self) -> Self {
        self.environment.push(("CUSTOS_MEDIA", "on".to_owned()));
        self
    }
}

impl Daemon {
    pub fn restart_with_media(&mut self) {
        self.options = self.options.clone().with_media();
        self.restart();
    }
}

impl Cli {
    /// Waits for a job, and returns the IDs of all derived files of the item.
    pub fn derive(&self, id: &str, kind: &str) -> Vec<String> {
        self.run_json(&["derived", "make", id, kind]);
        let job = self.wait_for_job(id, kind, &["done", "failed"]);
        assert_eq!(job["state"], "done", "{job}");
        let made = self.run_json(&["derived", "make", id, kind, "--wait"]);
        made["files"]
            .as_array()
            .expect("files")
            .iter()
            .map(|it| text(it, "id").to_owned())
            .collect()
    }

    /// Returns a job as soon as it is in one of these states.
    pub fn wait_for_job(&self, id: &str, kind: &str, states: &[&str]) -> Value {
        let mut found = None;
        wait_until(&format!("the job {kind} to be one of {states:?}"), JOB_LIMIT, || {
            let listed = self.run_json(&["derived", "ls", id]);
            let mut jobs = listed["jobs"].as_array().expect("jobs").iter();
            found =
                jobs.find(|it| it["kind"] == kind && states.contains(&text(it, "state"))).cloned();
            found.is_some()
        });
        found.expect("was found")
    }

    /// Returns the verified content of evidence or of a derived file.
    pub fn content(&self, id: &str) -> Vec<u8> {
        self.run(["get", id, "-o", "-"]).expect_exit(0).stdout.clone()
    }
}
