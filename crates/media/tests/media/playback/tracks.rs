//! Clips of files with several tracks, with pauses, and with key frames that do not stand alone.

use std::ops::Range;

use custos_core::media::Format;
use custos_testkit::short_or_long;

use super::player::Player;
use super::{assembled, cut};

const FORMATS: [&str; 3] = ["mp4", "matroska", "mpegts"];
const PICTURE: &str = "-f lavfi -i testsrc2=s=96x64:r=10";
const SOUND: &str = "-f lavfi -i anoisesrc=r=16000:seed=1";
const H264: &str = "-threads 1 -c:v libx264 -preset veryfast -sc_threshold 0 -b_strategy 0";
const H265: &str =
    "-threads 1 -c:v libx265 -preset ultrafast -x265-params log-level=none:pools=none:info=0";

/// Asserts that the clip has the marked frames of each picture, and only frames of the covered
/// time, which it returns.
fn check(player: &Player, bytes: &[u8], marked: Range<u64>) -> Range<u64> {
    let clip = cut(bytes, marked.clone()).expect("a clip");
    println!("marked {marked:?}, covered {:?}", clip.covered_ms);
    let originals = player.pictures(bytes);
    let shown = player.pictures(&assembled(&clip, bytes));
    assert_eq!(shown.len(), originals.len());
    // The time of a transport stream starts with its first picture.
    let container = crate::check(bytes).expect("a known format").container;
    let start = if container == Format::MpegTs { originals[0].frames[0].0 } else { 0.0 };
    for (number, (mut original, mut shown)) in originals.into_iter().zip(shown).enumerate() {
        original.shift(-start);
        if number > 0 && container == Format::Matroska {
            // A further picture can skip frames after the mark.
            let edge = marked.end as f64..clip.covered_ms.end as f64;
            shown.frames.retain(|it| !(edge.contains(&it.0) && original.frames.contains(it)));
        }
        original.check_frames(&shown, &clip, &marked, f64::INFINITY);
    }
    clip.covered_ms
}

fn assert_rejected(bytes: &[u8], marked: Range<u64>, reason: &str) {
    let error = cut(bytes, marked).map(|it| it.covered_ms).expect_err(reason);
    assert!(error.to_string().contains(reason), "{error}; expected: {reason}");
}

#[test]
fn a_clip_plays_the_default_picture_and_sound() {
    let Some(player) = Player::new("default") else { return };
    let arguments = format!(
        "{PICTURE} {PICTURE},negate -f lavfi -i anullsrc=r=16000:cl=mono {SOUND} -t 6 \
         -map 0 -map 1 -map 2 -map 3 {H264} -g:0 10 -g:1 20 -c:a pcm_s16le \
         -disposition:0 0 -disposition:1 default -disposition:2 0 -disposition:3 default"
    );
    for format in ["mov", "matroska"] {
        let bytes = player.record(&format!("{arguments} -f {format}"));
        let (original, marked) = (player.play("original", &bytes), 3200..5000);
        let clip = cut(&bytes, marked.clone()).expect(format);
        let shown = player.play("clip", &assembled(&clip, &bytes));
        original.check_frames(&shown, &clip, &marked, 500.0);
        assert!(shown.sound.iter().any(|it| it.1 > 1000), "{format}");
    }
}

#[test]
fn each_picture_starts_at_a_key_frame_of_its_own() {
    let Some(player) = Player::new("pictures") else { return };
    let cameras = |options: &str| {
        player.record(&format!(
            "{PICTURE} {PICTURE},negate -map 0 -map 1 {H264} -disposition default {options}"
        ))
    };
    for format in FORMATS {
        let bytes = cameras(&format!("-t 8 -g:0 20 -g:1 15 -f {format}"));
        let marks = [2200..5800, 3200..3300, 0..1000, 4100..7000, 6000..9000];
        for marked in marks.into_iter().take(short_or_long(1, 5)) {
            let covered = check(&player, &bytes, marked.clone());
            assert!(marked.start <= covered.start + 2000, "{format}");
        }
    }
    // Between any two key frames lies a cluster, which a clip cannot divide.
    let bytes = cameras(
        "-t 20 -g:0 20 -force_key_frames:1 expr:eq(mod(n,20),10) -cluster_time_limit 300 -f matroska",
    );
    assert_rejected(&bytes, 17_000..18_000, "several pictures");
}

#[test]
fn a_clip_does_not_start_where_the_picture_is_refreshed_gradually() {
    let Some(player) = Player::new("refresh") else { return };
    let codecs = [format!("{H264} -intra-refresh 1"), format!("{H265}:intra-refresh=1")];
    for codec in &codecs[..short_or_long(1, 2)] {
        for format in FORMATS {
            println!("{codec} {format}");
            let bytes = player.record(&format!("{PICTURE} -t 16 {codec} -bf 0 -g 20 -f {format}"));
            assert_eq!(check(&player, &bytes, 2100..3500).start, 0);
            // x265 marks no incomplete frame as a key frame.
            if codec.starts_with(H264) {
                assert_rejected(&bytes, 14_100..15_000, "intra refresh");
            }
        }
    }
}

#[test]
fn a_stream_that_states_its_parameters_once_is_cut_at_the_nearest_key_frame() {
    let Some(player) = Player::new("parameters") else { return };
    let open = format!("{H264} -x264-params open-gop=1");
    let cases = [(&*open, 0x67..=0x68, 0), (H264, 0x67..=0x68, 1), (H265, 0x40..=0x44, 0)];
    for (codec, codes, m2ts) in cases.into_iter().take(short_or_long(1, 3)) {
        let mut bytes = player
            .record(&format!("{PICTURE} -t 40 {codec} -g 20 -f mpegts -mpegts_m2ts_mode {m2ts}"));
        // Later parameter sets become units of a type that decoders ignore.
        for at in memchr::memmem::find_iter(&bytes, &[0, 0, 0, 1]).collect::<Vec<_>>() {
            if at > 2000 && codes.contains(&bytes[at + 4]) {
                bytes[at + 4] = 0x78;
            }
        }
        let covered = check(&player, &bytes, 37_000..39_000);
        assert!((35_500..=36_000).contains(&covered.start), "{codec}");
    }
}

#[test]
fn the_picture_can_pause_while_the_sound_continues() {
    let Some(player) = Player::new("pause") else { return };
    let paused = |until: u64, format| {
        player.record(&format!(
            "{PICTURE},select='not(between(t,2.5,{until}))' {SOUND} -t {} -vsync vfr {H264} -g 20 \
             -c:a mp2 -f {format}",
            until + 3
        ))
    };
    let cases = [
        ("matroska", 9),
        ("mpegts", 9),
        ("mp4", 9),
        ("matroska", 20),
        ("matroska", 40),
        ("mp4", 40),
    ];
    for (format, until) in cases.into_iter().take(short_or_long(2, 6)) {
        let (bytes, end) = (paused(until, format), until * 1000);
        let marks = [3000..5800, 1000..end - 500, end - 1000..end + 1000, end + 2000..end + 2500];
        let mut original = player.play("original", &bytes);
        original.shift(if format == "mpegts" { -original.frames[0].0 } else { 0.0 });
        for marked in marks.into_iter().take(short_or_long(1, 4)) {
            println!("{format} {until} {marked:?}");
            let clip = cut(&bytes, marked.clone()).expect("a clip");
            let shown = player.play("clip", &assembled(&clip, &bytes));
            assert!(original.check_frames(&shown, &clip, &marked, 500.0) <= marked.start as f64);
            original.check_joined_sound(&shown, &clip, &marked, &[0]);
        }
    }
    assert_rejected(&paused(15, "mpegts"), 2000..4000, "pause of more than ten seconds");
}
