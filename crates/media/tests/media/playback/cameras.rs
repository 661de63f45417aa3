//! Clips of files with the structure that cameras and editors write.

use std::ops::Range;

use custos_core::media::Format;
use custos_media::{ClipError, playlist};

use super::generated::with_edits;
use super::player::{Allowance, Player};
use super::{assembled, cut};
use crate::{blocks, check, fixture};

fn camera(name: &str) -> Vec<u8> {
    fixture(&format!("../cameras/{name}"))
}

#[test]
fn a_clip_shows_the_marked_frames_and_sound_and_states_their_time() {
    let Some(player) = Player::new("cameras") else { return };
    let exact = Allowance::default;
    // The sound of this stream is in packets of 384 ms.
    let packets = Allowance { ragged: 384.0, settling_frames: 1.0, ..exact() };
    for (name, marked, covered, frames, allowance) in [
        ("two_edits.mp4", 3000..5000, 2000..5000, 30, exact()),
        ("two_edits.mp4", 1000..3000, 0..3000, 30, exact()),
        ("trimmed_start.mp4", 0..2000, 0..2000, 20, exact()),
        ("b_frames.ts", 3000..5000, 2000..5300, 33, packets),
        ("browser_recorder.webm", 3000..5000, 2000..5000, 30, exact()),
        ("adpcm_counts_samples.mov", 6000..8000, 6000..8000, 20, exact()),
        ("adpcm_ima_wav.mov", 6000..8000, 6000..8000, 20, exact()),
    ] {
        println!("{name}");
        let bytes = camera(name);
        let clip = cut(&bytes, marked.clone()).expect("a clip");
        let mut original = player.play("original", &bytes);
        original.shift(-original.frames[0].0);
        let shown = player.play("clip", &assembled(&clip, &bytes));
        assert_eq!((&clip.covered_ms, shown.frames.len(), &*shown.errors), (&covered, frames, ""));
        original.check(shown, &clip, &marked, &allowance);
    }
}

#[test]
fn time_continues_where_the_clock_of_a_stream_restarts() {
    let bytes = camera("clock_restart.ts");
    let info = check(&bytes).expect("a stream");
    assert_eq!((info.duration_ms, info.incomplete), (Some(12_000), false));
    let list = playlist(Format::MpegTs, bytes.len() as u64, &mut blocks(&bytes)).expect("one");
    let [(offset, 8000)] = list.restarts[..] else { panic!("{list:?}") };
    assert!(list.boundaries.ends_with(&[(offset, 8000), (bytes.len() as u64, 12_000)]), "{list:?}");

    let Some(player) = Player::new("restart") else { return };
    let original = player.play("original", &bytes);
    for (marked, frames) in [(9000..11_000, 80..110), (7000..9000, 60..90)] {
        let clip = cut(&bytes, marked).expect("a clip");
        assert_eq!(clip.covered_ms, frames.start as u64 * 100..frames.end as u64 * 100);
        assert!(clip.media[0].end > offset);
        assert_eq!(
            player.play("clip", &assembled(&clip, &bytes)).hashes(),
            original.hashes()[frames]
        );
    }
}

/// Returns a stream of 10 frames a second, with a run for each range of seconds on its clock.
fn long_stream(runs: &[Range<u64>]) -> Vec<u8> {
    let mut bytes = camera("clock_restart.ts")[..3 * 188].to_vec();
    for frame in runs.iter().flat_map(|it| it.start * 10..it.end * 10) {
        let ticks = frame * 9000 % (1 << 33);
        let stamp = 0x21_0001_0001
            | ticks >> 30 << 33
            | (ticks >> 15 & 0x7fff) << 17
            | (ticks & 0x7fff) << 1;
        bytes.extend([0x47, 0x41, 0, 0x10, 0, 0, 1, 0xe0, 0, 0, 0x80, 0x80, 5]);
        bytes.extend(&stamp.to_be_bytes()[3..]);
        bytes.extend([0, 0, 1, if frame % 10 == 0 { 0x67 } else { 0x41 }]);
        bytes.resize(bytes.len().next_multiple_of(188), 0xff);
    }
    bytes
}

#[test]
fn restarts_are_found_in_a_stream_that_is_not_read_whole() {
    for runs in [
        &[0..1000, 0..4000][..],
        &[0..2000, 0..30, 0..2970],
        &[0..2500, 40_000..42_500],
        &[94_000..97_000, 5..2005],
    ] {
        let bytes = long_stream(runs);
        assert_eq!(check(&bytes).expect("a stream").duration_ms, Some(5_000_000), "{runs:?}");
        let clip = cut(&bytes, 900_500..4_000_000).expect("a clip");
        assert_eq!(clip.covered_ms, 900_000..4_000_000, "{runs:?}");
        assert_eq!(clip.media, Vec::from_iter(Some(9003 * 188..40_003 * 188)), "{runs:?}");
    }
}

#[test]
fn a_rejection_has_the_true_reason() {
    let edited = |edits: &[(u64, Option<u64>)]| with_edits(camera("two_edits.mp4"), 0, edits);
    let changed = |name, marker: &[u8], distance: usize, value| {
        let mut bytes = camera(name);
        let at = memchr::memmem::find(&bytes, marker).expect("a marker");
        bytes[at + distance] = value;
        bytes
    };
    let paused = edited(&[(2000, Some(0)), (2000, None), (2000, Some(2000))]);
    let hidden = edited(&[(2000, Some(0)), (2000, Some(8500))]);
    for (bytes, ms, reason) in [
        (camera("local_time.avi"), 0..1000, "is not MP4"),
        (camera("nvr_program_stream.mp4"), 0..1000, "is not MP4"),
        (camera("no_moov.mp4"), 0..1000, "has no index"),
        (fixture("clip.mov")[..5000].to_vec(), 1000..2000, "is cut off"),
        (changed("two_edits.mp4", b"stts", 0, b'x'), 0..1000, "is damaged"),
        (changed("two_edits.mp4", b"elst", 21, 2), 0..1000, "changes the speed"),
        (changed("two_edits.mp4", b"stss", 15, 15), 0..1000, "no key frame"),
        (camera("two_edits.mp4"), 7000..8000, "end of the recording, 0:06"),
        (camera("clock_restart.ts"), 90_000..91_000, "end of the recording, 0:12"),
        (camera("browser_recorder.webm"), 90_000..91_000, "end of the recording, 0:08"),
        (camera("browser_recorder.webm").repeat(2), 7000..9000, "a second recording"),
        (paused.clone(), 2500..3500, "has no frames"),
        (paused, 1000..5000, "edit list at 0:02,"),
        (hidden.clone(), 1000..3000, "edit list at 0:02,"),
    ] {
        let error: ClipError = cut(&bytes, ms).expect_err(reason);
        assert!(error.to_string().contains(reason), "{error}; expected: {reason}");
    }
    for side in [0..2000, 2000..3000] {
        assert_eq!(cut(&hidden, side.clone()).map(|it| it.covered_ms), Ok(side));
    }
}
