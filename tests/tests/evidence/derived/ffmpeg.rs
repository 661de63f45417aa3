//! A worker with other builds of ffmpeg, and with one that breaks or is exchanged while it runs.

use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

use custos_tests::{
    Agency, DevCluster, DevOptions, JOB_LIMIT, Scratch, put_args, text, tool_dir, unplayable_video,
    wait_until,
};
use serde_json::Value;

const FILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/tests/cameras");

struct Server {
    agency: Agency,
    _cluster: DevCluster,
    /// The only folder in its `PATH`.
    programs: PathBuf,
    scratch: Scratch,
}

fn link(program: &Path, at: &Path) {
    symlink(program, at.with_extension("new")).expect("linked");
    fs::rename(at.with_extension("new"), at).expect("renamed");
}

fn install(build: &Path, programs: &Path) {
    for name in ["ffprobe", "ffmpeg"] {
        link(&build.join("bin").join(name), &programs.join(name));
    }
}

impl Server {
    fn start(build: &Path) -> Self {
        let scratch = Scratch::new("ffmpeg");
        let programs = scratch.folder("programs");
        install(build, &programs);
        let options = DevOptions { profile: "2+1", ..DevOptions::new(&scratch) };
        let mut daemon = options.daemon().with_media();
        daemon.environment.push(("PATH", programs.display().to_string()));
        let cluster = DevCluster { options, daemon: daemon.spawn().expect_ready() };
        Self { agency: Agency::register(&cluster, &scratch), _cluster: cluster, programs, scratch }
    }

    fn put(&self, file: &Path) -> String {
        self.agency.custodian.run(put_args(file, &[])).receipt().evidence_id
    }

    /// Returns the job when it has ended, or waits for a worker.
    fn attempt(&self, id: &str, kind: &str) -> Value {
        let (custodian, mut job) = (&self.agency.custodian, Value::Null);
        custodian.run_json(&["derived", "make", id, kind]);
        wait_until("an outcome", JOB_LIMIT, || {
            job = custodian.wait_for_job(id, kind, &["queued", "done", "failed"]);
            job["state"] != "queued"
                || job["code"] == "no-worker" && text(&job, "detail").contains("ffmpeg")
        });
        job
    }

    /// Returns the description of the derived files.
    #[track_caller]
    fn make(&self, id: &str, kind: &str) -> String {
        let job = self.attempt(id, kind);
        assert_eq!(job["state"], "done", "{job}");
        self.agency.custodian.run_json(&["derived", "ls", id])["files"].to_string()
    }

    #[track_caller]
    fn expect_fault(&self, id: &str, kind: &str, code: &str, words: &str) {
        let job = self.attempt(id, kind);
        assert!(job["code"] == code && text(&job, "detail").contains(words), "{job}");
    }

    fn reports(&self, problem: &str) -> bool {
        let status = self.agency.developer.run_json(&["cluster", "status"]);
        status.to_string().contains(problem)
    }
}

/// Checks the poster, the sprite and both kinds of viewing copy.
fn check_build(name: &str) -> Option<Server> {
    let server = Server::start(&tool_dir("CUSTOS_FFMPEG_BUILDS_DIR")?.join(name));
    let avi = server.scratch.path().join("h264.avi");
    let options = "-nostdin -v error -f lavfi -i testsrc2=64x48:d=2 -c:v libx264 -bf 0";
    let made = Command::new("ffmpeg").args(options.split(' ')).arg(&avi).status();
    assert!(made.expect("ffmpeg starts").success());
    for (file, method) in [(Path::new(FILES).join("hev1.mp4"), "transcoded"), (avi, "repackaged")] {
        let id = server.put(&file);
        assert!(server.make(&id, "pictures").contains("sprite"));
        assert!(server.make(&id, "viewing-copy").contains(method));
    }
    assert!(!server.reports("cannot be transcoded"));
    Some(server)
}

#[test]
#[ignore = "only with --long, which installs other builds of ffmpeg"]
fn pictures_and_copies_are_made_with_each_version() {
    for name in ["7.1", "4.4", "newest"] {
        println!("ffmpeg {name}");
        check_build(name);
    }
}

#[test]
#[ignore = "only with --long, which installs other builds of ffmpeg"]
fn an_old_version_refuses_only_a_clock_that_goes_back() {
    let Some(server) = check_build("4.2") else { return };
    let id = server.put(&Path::new(FILES).join("clock_restart.ts"));
    server.expect_fault(&id, "viewing-copy", "tool-fault", "4.4 or later");
}

#[test]
#[ignore = "only with --long, which installs other builds of ffmpeg"]
fn without_x264_all_is_made_that_needs_no_encoder_of_video() {
    let Some(builds) = tool_dir("CUSTOS_FFMPEG_BUILDS_DIR") else { return };
    let server = Server::start(&builds.join("without-x264"));
    let [h265, h264, sound] =
        ["hev1.mp4", "nvr_export.dav", "memo.amr"].map(|it| server.put(&Path::new(FILES).join(it)));
    assert!(server.make(&h265, "pictures").contains("sprite"));
    assert!(server.make(&h264, "viewing-copy").contains("repackaged"));
    assert!(server.make(&sound, "viewing-copy").contains("audio/mp4"));
    server.expect_fault(&h265, "viewing-copy", "tool-fault", "libx264");
    assert!(server.reports("libx264"));

    install(Path::new("/usr"), &server.programs);
    wait_until("the worker to find the full build", JOB_LIMIT, || !server.reports("libx264"));
    server.agency.custodian.run_json(&["derived", "make", &h265, "viewing-copy", "--retry"]);
    assert!(server.make(&h265, "viewing-copy").contains("transcoded"));
}

#[test]
fn a_recording_is_not_blamed_when_ffmpeg_breaks() {
    let Some(_) = tool_dir("CUSTOS_FOOTAGE_DIR") else { return };
    let server = Server::start(Path::new("/usr"));
    let id = server.put(&unplayable_video(&server.scratch, 1));
    server.make(&id, "pictures");
    link(Path::new("/bin/false"), &server.programs.join("ffprobe"));
    server.expect_fault(&id, "viewing-copy", "no-worker", "fails on a test recording");
    if custos_testkit::is_long() {
        install(Path::new("/usr"), &server.programs);
        server.agency.custodian.derive(&id, "viewing-copy");
    }
}
