//! A folder of files, which an ffmpeg that is not confined makes and reads.

use std::{
    env,
    fs::{self, File},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
    sync::{Arc, LazyLock},
};

use custos_core::redaction::{Draft, KeyFrame, Mask, MaskKind, MaskReason, Plan, Proposals};
use custos_decoder::{Control, DecodeError, Ffmpeg, Recording, Sandbox};
use custos_models::{FACE_DETECTOR_FILE, FaceModel, PERSON_DETECTOR_FILE, PersonModel};
use custos_redactor::{Difference, FaceDetector, Work, compare, find_font, render};
use tempfile::TempDir;

pub(crate) const CARPHONE: &str = "footage/carphone_pristine.mp4";
pub(crate) const LOSSLESS: &str = "-c:v libx264 -preset ultrafast -qp 0 -fps_mode passthrough";

/// `CUSTOS_TEST_FFMPEG` names another build for the sandbox.
static FFMPEG: LazyLock<Ffmpeg> = LazyLock::new(|| {
    let other = env::var_os("CUSTOS_TEST_FFMPEG");
    Ffmpeg::new(Sandbox::detect().unwrap(), other.as_ref().map(Path::new)).unwrap()
});

pub(crate) struct Studio {
    folder: TempDir,
    engines: PathBuf,
    pub(crate) font: Option<PathBuf>,
}

impl Studio {
    pub(crate) fn new() -> Option<Self> {
        let engines = PathBuf::from(env::var_os("CUSTOS_ENGINES_DIR")?);
        let studio = Self { folder: TempDir::new().unwrap(), font: find_font(&engines), engines };
        let cameras = Path::new(env!("CARGO_MANIFEST_DIR")).join("../media/tests/cameras");
        symlink(env::var_os("CUSTOS_FOOTAGE_DIR")?, studio.path("footage")).unwrap();
        symlink(cameras, studio.path("cameras")).unwrap();
        Ffmpeg::is_installed().then_some(studio)
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> Vec<u8> {
        fs::read(self.path(name)).unwrap()
    }

    pub(crate) fn write(&self, name: &str, bytes: &[u8]) {
        fs::write(self.path(name), bytes).unwrap();
    }

    pub(crate) fn command(&self, program: &str, options: &str) -> Command {
        let mut command = Command::new(program);
        command.args(["-v", "error"]).args(options.split_whitespace()).current_dir(&self.folder);
        command
    }

    /// Returns the standard output.
    pub(crate) fn ffmpeg(&self, options: &str) -> Vec<u8> {
        let output = self.command("ffmpeg", options).arg("-y").output().unwrap();
        assert!(output.status.success(), "{options}: {}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    }

    /// Returns the seconds of each frame.
    pub(crate) fn frame_times(&self, name: &str) -> Vec<f64> {
        let options = format!("-select_streams v -show_entries packet=pts_time -of csv=p=0 {name}");
        let text = self.command("ffprobe", &options).output().unwrap().stdout;
        String::from_utf8(text).unwrap().lines().map(|it| it.parse().unwrap()).collect()
    }

    /// Gives a JPEG file an EXIF orientation.
    pub(crate) fn orient(&self, name: &str, orientation: u8) {
        let exif = b"\xff\xd8\xff\xe1\0\x22Exif\0\0MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0";
        self.write(name, &[&exif[..], &[orientation], &[0; 6], &self.read(name)[2..]].concat());
    }

    pub(crate) fn open(&self, name: &str) -> Recording {
        self.try_open(name).unwrap()
    }

    pub(crate) fn try_open(&self, name: &str) -> Result<Recording, DecodeError> {
        FFMPEG.open(Arc::new(File::open(self.path(name)).unwrap()), &Control::interactive())
    }

    /// Writes the file `copy`, and returns its media type.
    pub(crate) fn render(&self, original: &Recording, plan: &Plan) -> Result<&str, DecodeError> {
        let mut copy = File::create(self.path("copy")).unwrap();
        Ok(work(original, plan, |it| render(it, self.font.as_deref(), &mut copy))?.media_type)
    }

    pub(crate) fn compare(&self, original: &Recording, copy: &str, plan: &Plan) -> Vec<Difference> {
        work(original, plan, |it| compare(it, &self.open(copy))).unwrap().differences
    }

    /// Compares the file `copy`. `CUSTOS_COURT_FFMPEG` names another build of ffmpeg for that.
    pub(crate) fn compare_in_court(
        &self,
        original: &str,
        plan: &Plan,
    ) -> Result<Vec<Difference>, DecodeError> {
        static COURT: LazyLock<Ffmpeg> =
            LazyLock::new(|| match env::var_os("CUSTOS_COURT_FFMPEG") {
                Some(path) => {
                    Ffmpeg::new(Sandbox::detect().unwrap(), Some(Path::new(&path))).unwrap()
                }
                None => FFMPEG.clone(),
            });
        let open = |name: &str| COURT.open(Arc::new(self.read(name)), &Control::interactive());
        let (original, copy) = (open(original)?, open("copy")?);
        Ok(work(&original, plan, |it| compare(it, &copy))?.differences)
    }

    /// `CUSTOS_FACE_DETECTOR` names the file of another detector to measure.
    fn detector(&self) -> FaceDetector {
        let other = env::var_os("CUSTOS_FACE_DETECTOR").map(PathBuf::from);
        let model =
            FaceModel::read(&other.unwrap_or(self.engines.join(FACE_DETECTOR_FILE))).unwrap();
        FaceDetector::new(Sandbox::detect().unwrap(), &self.engines, model).unwrap()
    }

    pub(crate) fn propose(&self, name: &str, plan: &Plan) -> Proposals {
        self.propose_with(&self.detector(), name, plan)
    }

    pub(crate) fn propose_everybody(&self, name: &str, plan: &Plan) -> Proposals {
        let persons = PersonModel::read(&self.engines.join(PERSON_DETECTOR_FILE)).unwrap();
        self.propose_with(&self.detector().with_persons(persons), name, plan)
    }

    fn propose_with(&self, detector: &FaceDetector, name: &str, plan: &Plan) -> Proposals {
        let proposals = work(&self.open(name), plan, |it| detector.propose(it)).unwrap();
        let masks = proposals.tracks.iter().map(|it| it.mask.clone()).collect();
        Draft { label: None, masks }.check().unwrap();
        proposals
    }

    pub(crate) fn masks(&self, name: &str) -> Vec<Mask> {
        self.propose(name, &Plan::default()).tracks.into_iter().map(|it| it.mask).collect()
    }
}

pub(crate) fn work<T>(original: &Recording, plan: &Plan, step: impl FnOnce(Work) -> T) -> T {
    step(Work {
        ffmpeg: &FFMPEG,
        original,
        plan,
        control: &Control::interactive(),
        progress: &drop,
    })
}

pub(crate) fn mask(kind: MaskKind, [start_ms, end_ms]: [u64; 2]) -> Mask {
    Mask { start_ms, end_ms: Some(end_ms), ..Mask::new("", kind, MaskReason::Privacy) }
}

pub(crate) fn area(times: [u64; 2], [x, y]: [i32; 2], [width, height]: [u32; 2]) -> Mask {
    let key_frames = vec![KeyFrame { at_ms: times[0], x, y, width, height }];
    Mask { key_frames, ..mask(MaskKind::Area, times) }
}

pub(crate) fn plan(masks: impl Into<Vec<Mask>>) -> Plan {
    Plan { masks: masks.into(), ..Plan::default() }
}
