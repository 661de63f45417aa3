//! What ffmpeg shows of a file, and the comparison of a clip with its original.

use std::io::ErrorKind;
use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;

use custos_core::media::Format;
use custos_media::ClipFile;

/// Runs ffmpeg in a folder of its own, which remains if a test fails.
pub(super) struct Player(PathBuf);

/// Times are milliseconds.
#[derive(Default)]
pub(super) struct Shown {
    /// Time and hash.
    pub(super) frames: Vec<(f64, String)>,
    /// Time and value of each sample.
    pub(super) sound: Vec<(f64, i16)>,
    /// The longest frame of sound.
    pub(super) sound_frame_ms: f64,
    pub(super) errors: String,
}

impl Player {
    pub(super) fn new(name: &str) -> Option<Self> {
        let version = Command::new("ffmpeg").arg("-version").output();
        if version.is_err_and(|it| it.kind() == ErrorKind::NotFound) {
            custos_testkit::skip("ffmpeg is not installed");
            return None;
        }
        let folder = format!("{}/clips-{name}-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
        std::fs::create_dir_all(&folder).expect("a folder");
        Some(Self(folder.into()))
    }

    /// Returns the output and the errors.
    fn run(&self, program: &str, arguments: &str) -> [String; 2] {
        let mut command = Command::new(program);
        command.args(["-v", "error"]).args(arguments.split_whitespace()).current_dir(&self.0);
        let output = command.output().expect(program);
        let texts = [output.stdout, output.stderr].map(|it| String::from_utf8_lossy(&it).into());
        assert!(output.status.success(), "{command:?}: {}", texts[1]);
        texts
    }

    /// The same arguments give the same bytes.
    pub(super) fn record(&self, arguments: &str) -> Vec<u8> {
        self.run("ffmpeg", &format!("-y {arguments} -fflags +bitexact recorded"));
        std::fs::read(self.0.join("recorded")).expect("written")
    }

    /// Decodes a file with its own times.
    pub(super) fn play(&self, name: &str, bytes: &[u8]) -> Shown {
        std::fs::write(self.0.join(name), bytes).expect("written");
        let info = crate::check(bytes).expect("a known format");
        let has_sound = info.audio_codec.is_some();
        // ffmpeg 5 loses frames of H.264 if a file ends just after the start of an open group.
        let is_tiny = info.container == Format::Mp4 && info.duration_ms < Some(1000);
        let flags = if is_tiny { "-flags2 showall" } else { "" };
        let arguments = format!(
            "-y -copyts -threads 1 {flags} -i {name} -vsync passthrough -enc_time_base:v 1:90000 \
             -ac 1 -f framemd5 - {}",
            if has_sound { "-ac 1 -f s16le sound" } else { "" }
        );
        let [list, errors] = self.run("ffmpeg", &arguments);
        let samples = std::fs::read(self.0.join("sound")).unwrap_or_default();
        let mut samples = samples.chunks(2).map(|it| i16::from_le_bytes([it[0], it[1]]));
        let mut shown =
            Shown { frames: Vec::new(), sound: Vec::new(), sound_frame_ms: 0.0, errors };
        let mut sample_ms = 0.0;
        for line in list.lines() {
            match line.split([',', ':']).map(str::trim).collect::<Vec<_>>()[..] {
                ["#sample_rate 1", rate] => sample_ms = 1000.0 / number(rate),
                ["0", _, time, _, _, hash] => shown.frames.push((number(time) / 90.0, hash.into())),
                ["1", _, time, _, bytes, _] => {
                    let (start, count) = (number(time), number(bytes) / 2.0);
                    let times = (0..count as u32).map(|it| (start + f64::from(it)) * sample_ms);
                    shown.sound.extend(times.zip(&mut samples));
                    shown.sound_frame_ms = shown.sound_frame_ms.max(count * sample_ms);
                }
                _ => {}
            }
        }
        shown
    }

    /// Decodes each track of pictures.
    pub(super) fn pictures(&self, bytes: &[u8]) -> Vec<Shown> {
        std::fs::write(self.0.join("pictures"), bytes).expect("written");
        let arguments = "-copyts -threads 1 -i pictures -map 0:v -vsync passthrough \
                         -enc_time_base 1:90000 -f framemd5 -";
        let mut pictures = Vec::new();
        for line in self.run("ffmpeg", arguments)[0].lines() {
            if line.starts_with("#media_type") {
                pictures.push(Shown::default());
            } else if let [stream, _, time, _, _, hash] = line.split(',').collect::<Vec<_>>()[..]
                && let Ok(stream) = stream.parse::<usize>()
            {
                pictures[stream].frames.push((number(time.trim()) / 90.0, hash.into()));
            }
        }
        pictures
    }

    /// Returns time and offset of the stored frames, also of hidden ones, and whether they are sound.
    pub(super) fn stored(&self, name: &str) -> Vec<(f64, u64, bool)> {
        let [list, _] = self.run(
            "ffprobe",
            &format!("-of csv=p=0 -show_entries packet=codec_type,pts_time,pos {name}"),
        );
        let parse = |line: &str| {
            let mut fields = line.split(',');
            let is_sound = fields.next()? == "audio";
            Some((
                fields.next()?.parse::<f64>().ok()? * 1000.0,
                fields.next()?.parse().ok()?,
                is_sound,
            ))
        };
        list.lines().filter_map(parse).collect()
    }
}

impl Drop for Player {
    fn drop(&mut self) {
        match std::thread::panicking() {
            true => println!("the files are in {}", self.0.display()),
            false => _ = std::fs::remove_dir_all(&self.0),
        }
    }
}

/// Decoders keep a little state, so values can differ. The generated noise is ten times as loud.
fn starts_with(sound: &[(f64, i16)], piece: &[(f64, i16)]) -> bool {
    sound.len() >= piece.len() && sound.iter().zip(piece).all(|(a, b)| a.1.abs_diff(b.1) < 1000)
}

fn number(text: &str) -> f64 {
    text.parse().expect("a number")
}

pub(super) fn widened(ms: &Range<u64>, margin: f64) -> Range<f64> {
    ms.start as f64 - margin..ms.end as f64 + margin
}

/// How a clip may differ from the time that it states, in milliseconds.
#[derive(Default)]
pub(super) struct Allowance {
    /// Picture or sound can be missing this near to both ends, but not in the marked time.
    pub(super) ragged: f64,
    /// Sound can be missing this near to the marks.
    pub(super) marked_sound: f64,
    /// Frames of sound that a decoder needs to settle.
    pub(super) settling_frames: f64,
    /// Picture and sound can be out of step by this much.
    pub(super) drift: f64,
    /// Sound can exceed the end by this much.
    pub(super) overhang: f64,
}

impl Shown {
    pub(super) fn shift(&mut self, ms: f64) {
        self.frames.iter_mut().for_each(|it| it.0 += ms);
        self.sound.iter_mut().for_each(|it| it.0 += ms);
    }

    pub(super) fn hashes(&self) -> Vec<&str> {
        self.frames.iter().map(|it| it.1.as_str()).collect()
    }

    /// Asserts that `shown` has the frames of this original for the time that `clip` states.
    /// Returns the time of the first one in the original.
    pub(super) fn check_frames(
        &self,
        shown: &Self,
        clip: &ClipFile,
        marked: &Range<u64>,
        ragged: f64,
    ) -> f64 {
        // A stated time is rounded outwards.
        let number_at = |ms: f64| self.frames.partition_point(|it| it.0 < ms);
        let stated = widened(&clip.covered_ms, 0.0);
        let allowed = number_at(stated.start - 1.0)..number_at(stated.end - 1.0);
        let hashes = self.hashes();
        let found =
            hashes[allowed.clone()].windows(shown.frames.len()).position(|it| it == shown.hashes());
        let numbers = shown.frames.iter().map(|it| hashes.iter().position(|hash| *hash == it.1));
        let numbers: Vec<_> = numbers.collect();
        let first =
            allowed.start + found.unwrap_or_else(|| panic!("{numbers:?} is not in {allowed:?}"));
        for needed in [widened(marked, -1.0), widened(&clip.covered_ms, -ragged)] {
            let needed = number_at(needed.start)..number_at(needed.end - 1.0);
            let has_all = first <= needed.start && needed.end <= first + numbers.len();
            assert!(needed.is_empty() || has_all, "{numbers:?} lacks some of {needed:?}");
        }
        self.frames[first].0
    }

    /// Asserts that `shown` has the marked sound in order, and no more than `clip` states. Within
    /// two frames of one of the `joints`, decoders differ.
    pub(super) fn check_joined_sound(
        &self,
        shown: &Self,
        clip: &ClipFile,
        marked: &Range<u64>,
        joints: &[u64],
    ) {
        let margin = 2.0 * self.sound_frame_ms + 20.0;
        let is_clear = |ms: f64| {
            widened(marked, -margin).contains(&ms)
                && joints.iter().all(|it| (*it as f64 - ms).abs() > margin)
        };
        let mut at = 0;
        for piece in
            self.sound.chunks_exact(256).filter(|it| is_clear(it[0].0) && is_clear(it[255].0))
        {
            let found = (at..shown.sound.len()).find(|it| starts_with(&shown.sound[*it..], piece));
            at = found.unwrap_or_else(|| panic!("it lacks the sound at {}", piece[0].0));
        }
        let length = shown.sound.len() as f64 * (self.sound[1].0 - self.sound[0].0);
        let stated = (clip.covered_ms.end - clip.covered_ms.start) as f64;
        assert!(length <= stated + margin * joints.len() as f64, "{length} ms of sound");
    }

    /// Asserts that `shown` has the frames and the sound that `clip` states, each at its time.
    pub(super) fn check(
        &self,
        mut shown: Self,
        clip: &ClipFile,
        marked: &Range<u64>,
        allowance: &Allowance,
    ) {
        let start = self.check_frames(&shown, clip, marked, allowance.ragged);
        shown.shift(start - shown.frames[0].0);
        for (frame, original) in
            shown.frames.iter().zip(self.frames.iter().filter(|it| it.0 >= start))
        {
            assert!((frame.0 - original.0).abs() < 1.0, "{frame:?} is {original:?}");
        }

        let drift = 1.5 + allowance.drift;
        let heard = shown.sound.first().zip(shown.sound.last()).map(|(a, b)| a.0..b.0);
        let needed = [
            widened(marked, -allowance.marked_sound),
            widened(&clip.covered_ms, -allowance.ragged),
        ];
        let is_heard =
            |ms| heard.as_ref().is_some_and(|it| it.start - drift <= ms && ms <= it.end + drift);
        // A decoder pads the last frame of the recording.
        let end = self.sound.last().map_or(0.0, |it| it.0 - self.sound_frame_ms);
        for &(ms, _) in self.sound.iter().step_by(8).filter(|it| it.0 < end) {
            let is_needed = needed.iter().any(|it| it.start + drift < ms && ms < it.end - drift);
            assert!(!is_needed || is_heard(ms), "the sound of {heard:?} lacks {ms}");
        }
        let Some(heard) = heard else { return };
        let stated = widened(&clip.covered_ms, drift);
        assert!(stated.start <= heard.start.max(0.0), "sound from {}", heard.start);
        assert!(heard.end.min(end) <= stated.end + allowance.overhang, "sound to {}", heard.end);
        let settled = heard.start + allowance.settling_frames * self.sound_frame_ms..end;
        for piece in
            shown.sound.chunks_exact(256).filter(|it| settled.contains(&it[0].0) && it[255].0 < end)
        {
            let [from, to] =
                [-drift, drift].map(|by| self.sound.partition_point(|it| it.0 < piece[0].0 + by));
            assert!(
                (from..to).any(|at| starts_with(&self.sound[at..], piece)),
                "other sound at {}",
                piece[0].0
            );
        }
    }
}
