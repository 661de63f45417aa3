//! What is masked where the editor presents it is not in the copy, and nothing else disappears. The
//! editor plays the transcoded viewing copy. `tests/console/jobs/timeline.mjs` uses the real one.

use std::{env, fs, io::Write, ops::Range, process::Command, time::Duration};

use custos_core::redaction::{Mask, MaskKind, PictureSize, Plan};
use custos_decoder::{Control, Irregularity::*, Method, Reason, Recording};
use custos_redactor::DifferenceKind::{MissingMask, MissingMute, Timeline};
use custos_testkit::{Random, short_or_long};

use crate::studio::*;

const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/recordings");
/// Frames are examined in this width and height.
const GRID: usize = 100;
const RED_CORNER: &str = "-f lavfi -i color=blue:48x32,drawbox=0:0:8:8:red:fill -frames:v 1";

/// What a plain ffmpeg finds in a copy. Times are milliseconds, and both ends count.
#[derive(Debug, Default)]
struct Seen {
    square: Option<[u64; 2]>,
    /// The left, top, right and bottom edge of the square.
    edges: [usize; 4],
    tone: Option<[u64; 2]>,
    sound_ms: u64,
}

fn is_red([red, green, blue]: [u8; 3]) -> bool {
    red.saturating_sub(green.max(blue)) > 60
}

impl Studio {
    fn recording(&self, name: &str) -> Recording {
        self.open(&format!("{FOLDER}/{name}"))
    }

    /// Writes the file `viewing`. From any but the first second on, it is a preview.
    fn view(&self, original: &Recording, second: u64) -> Seen {
        let (mut file, from) = (Vec::new(), Duration::from_secs(second));
        original
            .transcode(from, &Control::interactive(), &mut |it| file.write_all(it.bytes()))
            .unwrap();
        self.write("viewing", &file);
        self.look(original, "viewing")
    }

    fn look(&self, original: &Recording, copy: &str) -> Seen {
        let mut seen = Seen { edges: [GRID, GRID, 0, 0], ..Seen::default() };
        let picture = original.probe().video.as_ref().map(|_| {
            format!("-an -c copy -f framecrc times -s {GRID}x{GRID} -fps_mode passthrough -pix_fmt rgb24 -f rawvideo -")
        });
        let sound = original.sound_format().map_or("", |_| "-ac 1 -ar 8000 -f s8 heard");
        ["times", "heard"].into_iter().for_each(|it| self.write(it, b""));
        let frames = self.ffmpeg(&format!("-i {copy} {} {sound}", picture.unwrap_or_default()));
        let list = String::from_utf8(self.read("times")).unwrap();
        let rate = list.lines().find_map(|it| it.strip_prefix("#tb 0: 1/")?.parse::<u64>().ok());
        let ticks =
            list.lines().filter(|it| it.starts_with('0')).map(|it| it.split(',').nth(2).unwrap());
        let mut ticks = Vec::from_iter(ticks.map(|it| it.trim().parse::<u64>().unwrap()));
        ticks.sort_unstable();
        let until = |span: &mut Option<[u64; 2]>, ms| span.get_or_insert([ms; 2])[1] = ms;
        for (frame, tick) in frames.chunks(3 * GRID * GRID).zip(ticks) {
            for (at, _) in frame.as_chunks().0.iter().enumerate().filter(|it| is_red(*it.1)) {
                let ([left, top, right, bottom], x, y) = (seen.edges, at % GRID, at / GRID);
                seen.edges = [left.min(x), top.min(y), right.max(x + 1), bottom.max(y + 1)];
                until(&mut seen.square, tick * 1000 / rate.unwrap() + 1);
            }
        }
        for (ms, samples) in (0..).step_by(4).zip(self.read("heard").chunks_exact(32)) {
            // Four samples are half a period of the tone.
            let level = |at: usize| i32::from(samples[at].cast_signed());
            let [tone, rest] = [-1, 1].map(|sign| {
                (0..28).map(|at| (level(at) + sign * level(at + 4)).abs()).sum::<i32>()
            });
            if tone > 150 && tone > 4 * rest {
                until(&mut seen.tone, ms);
            }
            seen.sound_ms = ms;
        }
        seen
    }

    /// Checks that the copy of a plan has neither square nor tone, and matches its original.
    fn redact(&self, original: &Recording, plan: &Plan) -> Seen {
        self.render(original, plan).unwrap();
        let left = self.look(original, "copy");
        assert_eq!((left.square, left.tone), (None, None), "{plan:?}");
        assert_eq!(self.compare(original, "copy", plan), []);
        left
    }

    /// Returns the width and the pixels of the first picture of a file.
    fn pixels(&self, file: &[u8]) -> (usize, Vec<[u8; 3]>) {
        self.write("picture", file);
        let bytes = self.ffmpeg("-i picture -frames:v 1 -pix_fmt rgb24 -c:v ppm -f image2pipe -");
        let parts = Vec::from_iter(bytes.splitn(5, u8::is_ascii_whitespace));
        (str::from_utf8(parts[1]).unwrap().parse().unwrap(), parts[4].as_chunks().0.to_vec())
    }
}

impl Seen {
    /// Returns masks that end with the first and the last frame of the square.
    fn plan(&self) -> Plan {
        let [left, top, right, bottom] = self.edges.map(|it| it as u32);
        let square = self.square.map(|times| Mask {
            picture: Some(PictureSize { width: GRID as u32, height: GRID as u32 }),
            ..area(times, [left as i32 - 1, top as i32 - 1], [right - left + 2, bottom - top + 2])
        });
        let tone = self.tone.map(|[from, to]| mask(MaskKind::Mute, [from - 20, to + 20]));
        plan(Vec::from_iter(square.into_iter().chain(tone)))
    }
}

/// Encoders delay a sound, and the last frame of a second begins before its end.
#[track_caller]
fn assert_second(found: Option<[u64; 2]>, from_ms: u64) {
    let [from, to] = found.expect("it has not disappeared");
    assert!(
        from.abs_diff(from_ms) < 350 && (to - from).abs_diff(1000) < 200,
        "{found:?}, not from {from_ms}"
    );
}

/// `CUSTOS_TEST_SEEDS=40..50` chooses others.
fn seeds() -> Range<u64> {
    let Ok(text) = env::var("CUSTOS_TEST_SEEDS") else { return 30..short_or_long(32, 300) };
    let (from, to) = text.split_once("..").expect("a range");
    from.parse().unwrap()..to.parse().unwrap()
}

fn check_seed(studio: &Studio, seed: u64) {
    let mut node = Command::new("node");
    node.args([format!("{FOLDER}/generate.mjs"), seed.to_string()]).current_dir(studio.path(""));
    let made = node.output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    let about = String::from_utf8(made.stdout).unwrap();
    print!("{about}");
    let (words, mut random) = (Vec::from_iter(about.split(' ')), Random::new(seed));
    let [at, x, y] = [1, 2, 3].map(|it| words[it].parse::<f64>().unwrap());
    let (original, at_ms) = (studio.open(words[0]), (at * 1e3) as u64);

    let seen = studio.view(&original, 0);
    assert_second(seen.square, at_ms);
    assert_second(seen.tone, at_ms);
    let middle = [0, 1].map(|it| (seen.edges[it] + seen.edges[it + 2]) as f64 / 2.0 / GRID as f64);
    assert!((middle[0] - x).hypot(middle[1] - y) < 0.03, "{seen:?}");
    let mut plan = seen.plan();
    if random.chance(2, 3) {
        (plan.start_ms, plan.end_ms) = (at_ms - random.below(1500) as u64, Some(at_ms + 1500));
    }
    studio.redact(&original, &plan);

    let (mut shifted, way) = (plan.clone(), random.below(3));
    let mask = &mut shifted.masks[way / 2];
    match way {
        0 => mask.key_frames[0].x += 8,
        _ => (mask.start_ms, mask.end_ms) = (mask.start_ms + 250, mask.end_ms.map(|it| it + 250)),
    }
    studio.render(&original, &shifted).unwrap();
    let found = studio.compare(&original, "copy", &plan);
    assert!(found.iter().any(|it| it.kind == [MissingMask, MissingMute][way / 2]), "{found:?}");
}

#[test]
fn r19_what_is_masked_in_a_random_recording_is_not_in_its_copy() {
    let studio = studio!();
    let fails = |seed: &u64| std::panic::catch_unwind(|| check_seed(&studio, *seed)).is_err();
    assert_eq!(Vec::from_iter(seeds().filter(fails)), [0; 0], "these seeds fail");
}

/// Each row has a file, the second of its square and tone, its length, and what is unusual about it.
/// The short run only looks at what the editor presents.
macro_rules! recordings {
    ($($name:ident: $file:literal, $second:literal, $seconds:literal, $irregularity:ident;)+) => {$(
        #[test]
        fn $name() {
            let studio = studio!();
            let original = studio.recording($file);
            let found = original.examine(&Control::interactive()).unwrap().irregularities;
            assert!(found.contains(&$irregularity), "{found:?}");
            assert_eq!(original.probe().video.is_none(), $file.ends_with(".mp3"));
            assert_eq!(original.sound_format().is_none(), $file == "size_change_turned.mp4");
            check_recording(&studio, &original, $second, $seconds);
        }
    )+};
}

recordings! {
    late_start_of_mp4: "starts_at_2s.mp4", 5, 8, LateStart;
    late_start_of_matroska: "starts_at_2s.mkv", 5, 8, LateStart;
    short_gap_in_the_sound: "sound_gap_2s.mp4", 5, 8, UnevenSound;
    long_gap_in_the_sound: "sound_gap_13s.ts", 20, 24, UnevenSound;
    mono_becomes_stereo: "mono_to_stereo.ts", 5, 8, UnevenSound;
    mono_becomes_stereo_in_mp3: "mono_to_stereo.mp3", 5, 8, UnevenSound;
    change_of_the_sample_rate: "sample_rate_change.ts", 5, 8, UnevenSound;
    change_of_the_size: "size_change.mkv", 5, 8, SizeChange;
    change_of_the_size_of_a_turned_picture: "size_change_turned.mp4", 5, 8, SizeChange;
    second_picture_track: "second_picture_track.mp4", 5, 8, SeveralTracks;
    late_sound_in_a_transport_stream: "sound_after_30s.ts", 35, 38, LateStart;
    late_sound_in_a_program_stream: "sound_after_30s.mpg", 35, 38, LateStart;
    long_gap_in_the_picture: "picture_gap_13s.ts", 20, 24, PictureGap;
    mp3_without_its_length: "no_length.mp3", 30, 40, WrongLength;
}

fn check_recording(studio: &Studio, original: &Recording, second: u64, seconds: u64) {
    assert_eq!(original.probe().duration.as_secs_f64().round() as u64, seconds);
    let (has_picture, has_sound) =
        (original.probe().video.is_some(), original.sound_format().is_some());
    let check = |seen: &Seen, skipped: u64| {
        let present = [(has_picture, seen.square), (has_sound, seen.tone)];
        present
            .iter()
            .filter(|it| it.0)
            .for_each(|it| assert_second(it.1, 1000 * (second - skipped)));
        assert!(!has_sound || seen.sound_ms.abs_diff(1000 * (seconds - skipped)) < 400, "{seen:?}");
    };
    let seen = studio.view(original, 0);
    check(&seen, 0);
    if !custos_testkit::is_long() {
        return;
    }
    assert!(studio.redact(original, &seen.plan()).sound_ms.abs_diff(seen.sound_ms) < 100);
    studio.redact(original, &Plan { start_ms: 1000 * second, ..seen.plan() });
    let skipped = (second - 1) / 2 * 2;
    let preview = studio.view(original, skipped);
    check(&preview, skipped);
    assert_eq!(preview.square.map(|it| it.map(|ms| ms + 1000 * skipped)), seen.square);
    if original.method() == Method::Repackage {
        let mut file = fs::File::create(studio.path("kept")).unwrap();
        original
            .copy(Method::Repackage, &Control::interactive(), &mut |it| file.write_all(it.bytes()))
            .unwrap();
        check(&studio.look(original, "kept"), 0);
    }
}

#[test]
fn a_mask_without_a_picture_size_means_the_first_frame_of_the_default_track() {
    let studio = studio!();
    let [lying, turned] =
        [area([0, 9000], [190, 34], [68, 40]), area([0, 9000], [34, 190], [40, 68])];
    let files = [
        ("size_change.mkv", &lying),
        ("size_change_turned.mp4", &turned),
        ("second_picture_track.mp4", &lying),
    ];
    for (name, mask) in files {
        let original = studio.recording(name);
        studio.render(&original, &Plan { start_ms: 5000, ..plan([mask.clone()]) }).unwrap();
        assert_eq!(studio.look(&original, "copy").square, None, "{name}");
    }
}

#[test]
fn speech_is_heard_out_of_phase_and_in_a_second_track() {
    let studio = studio!();
    for name in ["out_of_phase.flac", "second_sound_track.mp4"] {
        let mut loud = 0;
        let mut count = |samples: &[i16]| {
            loud += samples.iter().filter(|it| **it > 1000).count();
            Ok(())
        };
        studio.recording(name).sound(&Control::interactive(), &mut count).unwrap();
        assert!(loud > 2000, "{name}: {loud}");
    }
}

#[test]
fn poster_editor_and_copy_show_a_photo_alike() {
    let (studio, control) = (studio!(), &Control::interactive());
    let corners = |(width, pixels): &(usize, Vec<[u8; 3]>)| {
        let (right, bottom) = (width - 6, pixels.len() / width - 6);
        [(5, 5), (right, 5), (right, bottom), (5, bottom)]
            .map(|(x, y)| pixels[y * width + x].map(|it| it > 190))
    };
    for (name, width, height) in
        [("photo.heic", 240, 320), ("turned.png", 240, 320), ("tiles.heic", 199, 301)]
    {
        let photo = studio.recording(name);
        assert_eq!(studio.render(&photo, &Plan::default()), Ok("image/png"));
        let files = [
            studio.read("copy"),
            photo.photo_copy(control).unwrap().0,
            photo.poster(control).unwrap().jpeg,
        ];
        let [copy, edited, poster] = files.map(|it| studio.pixels(&it));
        assert_eq!(
            [copy.0, copy.1.len(), edited.0, poster.1.len() / poster.0],
            [width, width * height, width, 480]
        );
        assert_eq!([corners(&edited), corners(&poster)], [corners(&copy); 2], "{name}");
        assert!(copy.1.iter().any(|it| is_red(*it)), "{name}");
        if name == "tiles.heic" {
            // As libheif shows them: red, grey, green and blue.
            assert_eq!(
                corners(&copy).map(|it| it.iter().position(|it| *it)),
                [Some(0), None, Some(1), Some(2)]
            );
        }
    }
}

/// Checks a photo that is stored with a red upper left corner.
fn check_poster(studio: &Studio, name: &str, width: usize, red_column: usize) {
    let photo = studio.open(name);
    assert!(photo.probe().is_photo());
    let (found, pixels) = studio.pixels(&photo.poster(&Control::interactive()).unwrap().jpeg);
    assert!(found == width && is_red(pixels[red_column]), "{found} {:?}", pixels[red_column]);
}

#[test]
fn the_poster_of_a_jpeg_is_upright() {
    let studio = studio!();
    studio.ffmpeg(&format!("{RED_CORNER} photo.jpg"));
    studio.orient("photo.jpg", 6);
    check_poster(&studio, "photo.jpg", 320, 319);
}

#[test]
fn avif_is_a_photo_and_other_heif_is_no_recording_that_was_cut_off() {
    let studio = studio!();
    studio.ffmpeg(&format!("{RED_CORNER} -cpu-used 8 photo.avif"));
    check_poster(&studio, "photo.avif", 480, 0);
    let mut file = studio.read("photo.avif");
    studio.write("cut", &file[..file.len() - 9]);
    let settings = file.windows(4).position(|it| it == b"av1C").unwrap();
    file[settings..settings + 4].copy_from_slice(b"vvcC");
    studio.write("other", &file);
    let reasons = ["cut", "other"].map(|it| studio.try_open(it).err().unwrap().reason);
    assert_eq!(reasons, [Reason::Damaged, Reason::Unrecognized]);
}

#[test]
fn picture_and_sound_follow_a_clock_that_goes_back() {
    let studio = studio!();
    studio.write("twice.ts", &studio.read(&format!("{FOLDER}/mono_to_stereo.ts")).repeat(2));
    let seen = studio.view(&studio.open("twice.ts"), 12);
    assert_second(seen.square, 1100);
    assert_second(seen.tone, 1100);
}

#[test]
fn hdr_has_its_colours_and_interlaced_video_no_combs() {
    let studio = studio!();
    let (hdr, interlaced) = (studio.recording("hdr.mp4"), studio.recording("interlaced.mpg"));
    let shown = |original| {
        studio.view(original, 0);
        studio.render(original, &Plan::default()).unwrap();
        vec![studio.read("viewing"), studio.read("copy")]
    };
    let poster = hdr.poster(&Control::interactive()).unwrap().jpeg;
    for (width, pixels) in shown(&hdr).iter().chain([&poster]).map(|it| studio.pixels(it)) {
        for (percent, colour) in [(6, [102; 3]), (50, [0, 191, 0]), (72, [191, 0, 0])] {
            let found = pixels[30 * width + percent * width / 100];
            assert!(
                found.iter().zip(colour).all(|(a, b)| a.abs_diff(b) < 12),
                "{found:?}, not {colour:?}"
            );
        }
    }
    let combs = |file: &[u8]| {
        studio.write("moving", file);
        let grey = studio.ffmpeg("-i moving -ss 0.4 -frames:v 1 -pix_fmt gray -f rawvideo -");
        let is_tooth = |it: &&[u8]| it[0].abs_diff(it[704]) < 20 && it[0].abs_diff(it[352]) > 40;
        grey.windows(705).filter(is_tooth).count()
    };
    let stored = combs(&studio.read(&format!("{FOLDER}/interlaced.mpg")));
    shown(&interlaced)
        .iter()
        .for_each(|it| assert!(20 * combs(it) < stored, "{} of {stored}", combs(it)));
}

#[test]
fn a_copy_with_the_stored_fields_or_colours_still_matches() {
    let (studio, plan) = (studio!(), plan([area([0, 500], [9, 9], [40, 40])]));
    for name in ["hdr.mp4", "interlaced.mpg"].into_iter().take(short_or_long(1, 2)) {
        let original = studio.recording(name);
        studio.render(&original.as_stored().unwrap(), &plan).unwrap();
        assert_eq!(studio.compare(&original, "copy", &plan), []);
    }
}

#[test]
fn a_copy_that_players_would_read_differently_does_not_match() {
    let (studio, plan) = (studio!(), Plan { end_ms: Some(500), ..Plan::default() });
    let original = studio.open(CARPHONE);
    assert_eq!(original.examine(&Control::interactive()).unwrap().irregularities, [].into());
    studio.render(&original, &plan).unwrap();
    studio.ffmpeg("-i copy -c copy -output_ts_offset 2 late.mp4");
    let found = studio.compare(&original, "late.mp4", &plan);
    assert_eq!(Vec::from_iter(found.iter().map(|it| it.kind)), [Timeline]);
}

#[test]
fn a_recording_whose_times_cannot_be_mapped_is_refused() {
    let studio = studio!();
    let part = studio.ffmpeg("-f lavfi -i testsrc2=64x48:d=4 -c:v mjpeg -f matroska -");
    let clusters = part.windows(4).position(|it| it == b"\x1f\x43\xb6\x75").unwrap();
    studio.write("twice.mkv", &[&part, &part[clusters..]].concat());
    let error = studio.render(&studio.open("twice.mkv"), &Plan::default()).unwrap_err();
    assert!(error.reason == Reason::Unmappable && error.detail.contains("at 4.0 s"), "{error:?}");
}

#[test]
fn sound_that_begins_after_many_megabytes_of_a_program_stream_is_found() {
    let studio = studio!();
    studio.ffmpeg(
        "-f lavfi -i color=gray:320x240:d=14,noise=c0s=60:c0f=t -itsoffset 9 -f lavfi -i sine=1000:d=1 \
         -c:v mpeg2video -q:v 2 -g 1 -muxrate 30M -bufsize 8M -maxrate 25M large.mpg",
    );
    assert!(studio.read("large.mpg").len() > 10 << 20);
    assert_second(studio.view(&studio.open("large.mpg"), 8).tone, 1000);
}

#[test]
fn joined_files_are_whole_or_refused() {
    let studio = studio!();
    let join = |parts: [String; 2]| {
        studio.write(
            "joined",
            &parts.map(|it| studio.ffmpeg(&format!("-f lavfi -i {it} -"))).concat(),
        );
        studio
            .try_open("joined")
            .map(|it| it.probe().duration.as_secs_f64().round())
            .map_err(|it| it.reason)
    };
    let ogg = join([16_000, 44_100].map(|it| format!("sine=r={it}:d=2 -f ogg")));
    // ffmpeg 9 cannot read the second part.
    let may_refuse = env::var("CUSTOS_TEST_FFMPEG").is_ok_and(|it| it.contains("newest"));
    assert!(ogg == Ok(4.0) || (may_refuse && ogg == Err(Reason::ToolFault)), "{ogg:?}");
    let streams =
        [256, 512].map(|it| format!("testsrc2=64x48:d=1 -mpegts_start_pid {it} -f mpegts"));
    assert_eq!(join(streams), Err(Reason::Unmappable));
}

#[test]
fn a_picture_that_begins_just_after_the_sound_keeps_its_exact_times() {
    let studio = studio!();
    studio.ffmpeg(
        "-f lavfi -i sine=r=48000:d=1 -itsoffset 0.2 -f lavfi -i testsrc2=64x48:10:d=0.5 \
         -fps_mode passthrough -c:v libx264 -bf 0 -c:a aac late.ts",
    );
    studio.render(&studio.open("late.ts"), &Plan::default()).unwrap();
    let times = studio.frame_times("copy").into_iter().map(|it| (it * 1e3).round() as u32);
    // The sound begins with the 21 ms that its encoder has added.
    assert_eq!(Vec::from_iter(times), [0, 321, 421, 521, 621]);
}

#[test]
fn the_fourth_of_six_channels_is_heard() {
    let studio = studio!();
    studio.ffmpeg("-f lavfi -i aevalsrc=0|0|0|sin(2000*PI*t)|0|0:d=1 six.wav");
    assert_second(studio.view(&studio.open("six.wav"), 0).tone, 0);
}
