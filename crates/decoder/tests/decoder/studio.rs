//! Makes footage, and decodes it with an ffmpeg that is not confined.

use std::{
    env, fs,
    path::Path,
    process::Command,
    sync::{Arc, LazyLock},
};

use custos_decoder::{Control, DecodeError, Ffmpeg, Piece, Recording, Sandbox, Sink};
use tempfile::TempDir;

/// Frames per second of all footage.
pub(crate) const RATE: usize = 10;
pub(crate) const H264: &str = "-c:v libx264 -preset veryfast -sc_threshold 0";
pub(crate) const H265: &str =
    "-c:v libx265 -preset ultrafast -x265-params log-level=none:open-gop=0:scenecut=0:pools=none";
/// The sound of the footage is faint noise up to this second, and then loud.
pub(crate) const TONE_SECOND: f64 = 9.0;
const FRAME_BYTES: usize = 40 * 24;

/// `CUSTOS_TEST_FFMPEG` names another build for the sandbox.
pub(crate) static FFMPEG: LazyLock<Ffmpeg> = LazyLock::new(|| {
    let other = env::var_os("CUSTOS_TEST_FFMPEG");
    Ffmpeg::new(Sandbox::detect().unwrap(), other.as_ref().map(Path::new)).unwrap()
});

pub(crate) struct Studio(TempDir);

impl Studio {
    pub(crate) fn new() -> Self {
        Self(TempDir::new().unwrap())
    }

    /// Returns the file that ffmpeg writes.
    pub(crate) fn make(&self, options: &str, name: &str) -> Vec<u8> {
        let mut ffmpeg = Command::new("ffmpeg");
        ffmpeg.args(["-nostdin", "-y", "-v", "error"]).args(options.split_whitespace());
        let output = ffmpeg.arg(name).current_dir(&self.0).output().unwrap();
        assert!(output.status.success(), "{options}: {}", String::from_utf8_lossy(&output.stderr));
        fs::read(self.0.path().join(name)).unwrap()
    }

    /// Returns twelve seconds in which all frames differ.
    pub(crate) fn footage(&self, options: &str, name: &str) -> Vec<u8> {
        let picture = format!("-f lavfi -i testsrc2=s=160x96:r={RATE}");
        let sound = format!(
            "-f lavfi -i aevalsrc='gte(t,{TONE_SECOND})*sin(3000*t)/2+(random(0)-0.5)/40':s=16000"
        );
        self.make(&format!("{picture} {sound} -t 12 -g 15 {options}"), name)
    }

    pub(crate) fn convert(&self, file: &[u8], options: &str, name: &str) -> Vec<u8> {
        fs::write(self.0.path().join("input"), file).unwrap();
        self.make(&format!("-i input {options}"), name)
    }

    /// Returns small grey frames after a filter.
    pub(crate) fn filtered(&self, file: &[u8], filter: &str) -> Vec<Vec<u8>> {
        let options = format!("-vf {filter},scale=40:24:flags=area -pix_fmt gray -f rawvideo");
        self.convert(file, &options, "frames").chunks(FRAME_BYTES).map(Vec::from).collect()
    }

    /// Returns the frame of each tenth of a second, counted from the first frame.
    pub(crate) fn frames(&self, file: &[u8]) -> Vec<Vec<u8>> {
        self.filtered(file, &format!("setpts=PTS-STARTPTS,fps={RATE}:eof_action=pass"))
    }

    pub(crate) fn samples(&self, file: &[u8]) -> Vec<i16> {
        let bytes = self.convert(file, "-ar 16000 -ac 1 -f s16le", "samples");
        bytes.as_chunks().0.iter().map(|it| i16::from_le_bytes(*it)).collect()
    }
}

pub(crate) fn camera_file(name: &str) -> Vec<u8> {
    fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join("../media/tests/cameras").join(name))
        .unwrap()
}

pub(crate) fn control() -> Control {
    Control::interactive()
}

pub(crate) fn open(file: &[u8]) -> Result<Recording, DecodeError> {
    FFMPEG.open(Arc::new(file.to_vec()), &control())
}

pub(crate) fn pieces(run: impl FnOnce(Sink<Piece>) -> Result<String, DecodeError>) -> Vec<Piece> {
    let mut pieces = Vec::new();
    run(&mut |it| {
        pieces.push(it);
        Ok(())
    })
    .unwrap();
    pieces
}

pub(crate) fn joined(pieces: &[Piece]) -> Vec<u8> {
    pieces.iter().map(Piece::bytes).collect::<Vec<_>>().concat()
}

pub(crate) fn copy_of(recording: &Recording) -> Vec<u8> {
    joined(&pieces(|it| recording.copy(recording.method(), &control(), it)))
}

pub(crate) fn sound_of(recording: &Recording) -> Vec<i16> {
    let mut samples = Vec::new();
    let mut keep = |it: &[i16]| {
        samples.extend_from_slice(it);
        Ok(())
    };
    recording.sound(&control(), &mut keep).unwrap();
    samples
}

#[track_caller]
pub(crate) fn assert_tone_at(samples: &[i16], second: f64, tolerance: f64) {
    let found = samples.iter().position(|it| *it > 8000).expect("a tone") as f64 / 16e3;
    assert!((found - second).abs() <= tolerance, "the tone is at {found} s, not at {second} s");
}

/// Checks that a frame looks like that of the reference with this number, and less like those
/// around it. Some camera files have frames that are almost the same.
#[track_caller]
pub(crate) fn assert_frame(frame: &[u8], reference: &[Vec<u8>], number: usize) {
    let error = |other: &Vec<u8>| {
        let squares = frame.iter().zip(other).map(|(a, b)| u32::from(a.abs_diff(*b)).pow(2));
        f64::from(squares.sum::<u32>()) / FRAME_BYTES as f64
    };
    let around: Vec<_> =
        reference.iter().skip(number.saturating_sub(2)).take(5).map(error).collect();
    let own = error(&reference[number]);
    assert!(
        own < 30.0 && around.iter().all(|it| own < it + 0.5),
        "frame {number}: {own} among {around:?}"
    );
}

/// Checks that `frames` are those of the reference from `first` on. The last can be repeated,
/// because a copy ends with a whole frame.
#[track_caller]
pub(crate) fn assert_frames(frames: &[Vec<u8>], reference: &[Vec<u8>], first: usize, count: usize) {
    assert!([count, count + 1].contains(&frames.len()), "{} frames, not {count}", frames.len());
    for (number, frame) in (first..).zip(frames) {
        assert_frame(frame, reference, number.min(first + count - 1));
    }
}
