//! Cuts random clips from random recordings, and compares them with the original in ffmpeg.
//! Every run has the same seeds, and so the same files. `CUSTOS_TEST_SEED` selects one recording.

use std::ops::Range;

use custos_media::ClipError;
use fastrand::Rng;

use super::player::{Allowance, Player, Shown, widened};
use super::{assembled, cut};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Kind {
    Mp4,
    Mov,
    Edited,
    Fragments,
    Matroska,
    LiveWebM,
    Stream,
    RestartedStream,
}

use Kind::*;

const KINDS: [Kind; 8] = [Mp4, Mov, Edited, Fragments, Matroska, LiveWebM, Stream, RestartedStream];

struct Recording {
    bytes: Vec<u8>,
    shown: Shown,
    /// The stored frames, if each has one place in time.
    stored: Vec<(f64, u64, bool)>,
    /// The times of cuts and restarts.
    joints: Vec<u64>,
}

fn pick<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    values[rng.usize(..values.len())]
}

/// Returns the arguments with which ffmpeg makes a recording.
fn arguments(rng: &mut Rng, kind: Kind, seconds: u64) -> String {
    const AAC: &str = "aac -aac_pns 0 -aac_coder fast";
    let (group, reordered, is_open) = (rng.u8(5..40), rng.u8(..4), rng.u8(..2));
    let video = match rng.u8(..6) {
        _ if kind == LiveWebM => {
            format!("{} -deadline realtime", pick(rng, &["libvpx", "libvpx-vp9"]))
        }
        0 => format!(
            "libx265 -preset ultrafast -x265-params \
             log-level=none:pools=none:info=0:bframes={reordered}:open-gop={is_open}"
        ),
        1 => format!("mpeg2video -bf {reordered}"),
        _ => format!(
            "libx264 -preset veryfast -bf {reordered} -x264-params b-adapt=0:open-gop={is_open}"
        ),
    };
    let (sounds, formats): (&[_], &[_]) = match kind {
        Mp4 => (
            &[AAC],
            &["mp4", "mp4 -movflags faststart+negative_cts_offsets", "mp4 -use_editlist 0"],
        ),
        Mov => (
            &["pcm_s16le", "pcm_s24be", "pcm_mulaw", "adpcm_ima_qt", "adpcm_ima_wav", "adpcm_ms"],
            &["mov"],
        ),
        Edited => (&[AAC, "pcm_s16le"], &["mov"]),
        Fragments => (
            &[AAC],
            &[
                "mp4 -movflags frag_keyframe+empty_moov",
                "mp4 -movflags frag_keyframe+delay_moov+default_base_moof",
                "mp4 -frag_duration 700000",
            ],
        ),
        Matroska => (&[AAC, "pcm_s16le"], &["matroska", "matroska -cluster_time_limit 700"]),
        LiveWebM => (&["libvorbis"], &["webm -live 1", "webm -live 1 -cluster_time_limit 700"]),
        Stream | RestartedStream => {
            (&[AAC, "mp2"], &["mpegts", "mpegts -pes_payload_size 0", "mpegts -mpegts_m2ts_mode 1"])
        }
    };
    let is_joined = matches!(kind, Edited | RestartedStream);
    let rate = pick(rng, if is_joined { &["10", "25"] } else { &["10", "25", "30000/1001"] });
    let mut sometimes = |limit| if rng.bool() { rng.u32(..limit) } else { 0 };
    let (late_ms, stored_early_us) =
        (if kind == Edited { 0 } else { sometimes(2500) }, sometimes(900_000));
    format!(
        "-f lavfi -i testsrc2=s=64x64:r={rate}:d={seconds},noise=alls=30:allf=t:all_seed=123457 \
         -itsoffset {late_ms}ms -f lavfi -i anoisesrc=r=16000:a=0.5:seed=1 -t {seconds} -threads 1 \
         -c:v {video} -g {group} -c:a {} -ac {} -audio_preload {stored_early_us} -f {}",
        pick(rng, sounds),
        rng.u8(1..3),
        pick(rng, formats),
    )
}

/// Replaces the edit list of a track in a file whose index is last. An edit is a length, and the
/// time in the old list at which it starts, in milliseconds.
pub(super) fn with_edits(
    mut bytes: Vec<u8>,
    track: usize,
    edits: &[(u64, Option<u64>)],
) -> Vec<u8> {
    let moov = memchr::memmem::rfind(&bytes, b"moov").expect("an index") - 4;
    let [trak, edts, elst, mdhd] = [b"trak", b"edts", b"elst", b"mdhd"].map(|kind| {
        moov + memchr::memmem::find_iter(&bytes[moov..], kind).nth(track).expect("a box") - 4
    });
    let word = |bytes: &[u8], at: usize| u32::from_be_bytes(*bytes[at..].first_chunk().expect("4"));
    let [size, first, timescale] = [elst, elst + 20, mdhd + 20].map(|at| word(&bytes, at));
    let ticks = |ms| first + (ms * u64::from(timescale) / 1000) as u32;
    let entries = edits.iter().flat_map(|it| [it.0 as u32, it.1.map_or(u32::MAX, ticks), 1 << 16]);
    let list = [edits.len() as u32].into_iter().chain(entries).flat_map(u32::to_be_bytes);
    bytes.splice(elst + 12..elst + size as usize, list);
    for at in [moov, trak, edts, elst] {
        let size = word(&bytes, at) + 16 + 12 * edits.len() as u32 - size;
        bytes[at..at + 4].copy_from_slice(&size.to_be_bytes());
    }
    bytes
}

/// Makes the sizes of all clusters unknown, as a browser's recorder writes them.
fn forget_cluster_sizes(bytes: &mut [u8]) {
    for at in memchr::memmem::find_iter(bytes, b"\x1f\x43\xb6\x75").collect::<Vec<_>>() {
        let zeros = bytes[at + 4].leading_zeros() as usize;
        bytes[at + 4..=at + 4 + zeros].fill(0xff);
        bytes[at + 4] >>= zeros;
    }
}

/// Moves each packet of sound back in a stream, also into the middle of frames.
fn with_lagging_sound(bytes: &[u8], distance: usize) -> Vec<u8> {
    let stride = if bytes[0] == 0x47 { 188 } else { 192 };
    let is_sound =
        |it: &[u8]| matches!((it[stride - 187] & 0x1f, it[stride - 186]), (1, 1) | (0x11, 0));
    let mut packets: Vec<_> = bytes.chunks(stride).enumerate().collect();
    packets.sort_by_key(|(at, it)| at * stride + if is_sound(it) { distance } else { 0 });
    packets.into_iter().map(|it| it.1).collect::<Vec<_>>().concat()
}

fn moved<T: Clone>(all: &[(f64, T)], ms: Range<u64>, to: u64) -> Vec<(f64, T)> {
    let part = all.iter().filter(|it| ms.contains(&(it.0 as u64)));
    part.map(|it| (it.0 + to as f64 - ms.start as f64, it.1.clone())).collect()
}

fn record(player: &Player, rng: &mut Rng, kind: Kind, seconds: u64) -> Recording {
    let arguments = arguments(rng, kind, seconds);
    println!("ffmpeg {arguments}");
    let mut bytes = player.record(&arguments);
    match kind {
        LiveWebM => forget_cluster_sizes(&mut bytes),
        Stream => bytes = with_lagging_sound(&bytes, rng.usize(..bytes.len() / seconds as usize)),
        _ => {}
    }
    let mut shown = player.play("original", &bytes);
    let start = if matches!(kind, Stream | RestartedStream) { shown.frames[0].0 } else { 0.0 };
    shown.shift(-start);
    let (mut stored, mut joints) = (Vec::new(), Vec::new());
    match kind {
        Edited => {
            let (mut edits, mut frames, mut sound, mut end) =
                (Vec::new(), Vec::new(), Vec::new(), 0);
            if rng.bool() {
                end = rng.u64(1..6) * 200;
                edits.push((end, None));
            }
            for _ in 0..rng.u8(1..4) {
                let (length, from) = (rng.u64(5..15) * 200, rng.u64(..(seconds - 3) * 5) * 200);
                // ffmpeg gives later edits times that are off by a frame.
                frames.extend(moved(&shown.frames, from..from + length, end));
                sound.extend(moved(&shown.sound, from..from + length, end));
                edits.push((length, Some(from)));
                end += length;
                joints.push(end);
            }
            println!("edits {edits:?}");
            bytes = with_edits(with_edits(bytes, 0, &edits), 1, &edits);
            shown = Shown { frames, sound, ..shown };
            // It also decodes H.265 wrongly after a cut into an open group of pictures.
            let is_reliable = !(arguments.contains("libx265") && arguments.contains("open-gop=1"));
            assert!(!is_reliable || player.play("original", &bytes).hashes() == shown.hashes());
        }
        RestartedStream => {
            let clock = pick(rng, &[0, 3, 5000, 95_440]);
            let other = arguments.replace("seed=1", "seed=2").replace(",noise", ",negate,noise");
            let second = player.record(&format!("{other} -output_ts_offset {clock}"));
            let mut more = player.play("second", &second);
            let joint = (seconds * 1000) as f64;
            more.shift(joint - more.frames[0].0);
            joints.push(more.sound[0].0 as u64);
            shown.frames.extend(more.frames);
            shown.sound.retain(|it| it.0 < joint);
            shown.sound.extend(more.sound.into_iter().filter(|it| it.0 >= joint));
            bytes.extend(second);
            joints.push(seconds * 1000);
        }
        _ => stored
            .extend(player.stored("original").into_iter().map(|it| (it.0 - start, it.1, it.2))),
    }
    Recording { bytes, shown, stored, joints }
}

fn check_clip(player: &Player, kind: Kind, recording: &Recording, marked: Range<u64>) {
    let Recording { bytes, shown: original, stored, joints } = recording;
    println!("marked {marked:?}");
    let clip = match cut(bytes, marked.clone()) {
        Err(ClipError::Edit(at))
            if joints.contains(&at) && marked.start < at && at < marked.end =>
        {
            check_clip(player, kind, recording, marked.start..at);
            return check_clip(player, kind, recording, at..marked.end);
        }
        result => result.expect("a clip"),
    };
    println!("covered {:?}", clip.covered_ms);
    let frame = original.sound_frame_ms;
    let (allowance, excess_max) = match kind {
        // ffmpeg plays the last frame of sound to its end.
        Mp4 | Mov | Edited | Fragments => {
            (Allowance { overhang: frame, ..Allowance::default() }, 400)
        }
        Matroska | LiveWebM => {
            // Vorbis gives no sound for its first frame.
            let lost = if kind == LiveWebM { frame } else { 0.0 };
            let allowance = Allowance {
                ragged: 1400.0,
                marked_sound: 30.0 + lost,
                settling_frames: 1.0,
                drift: lost,
                overhang: 0.0,
            };
            (allowance, if kind == LiveWebM { 500 } else { 6000 })
        }
        Stream | RestartedStream => {
            (Allowance { ragged: 500.0, settling_frames: 1.0, ..Allowance::default() }, 900)
        }
    };
    assert!(clip.covered_ms.end <= marked.end + excess_max);
    assert!(marked.start <= clip.covered_ms.start + 4000 + excess_max);

    let shown = player.play("clip", &assembled(&clip, bytes));
    let margin = if kind == RestartedStream { 500.0 } else { frame };
    if joints.iter().any(|it| {
        (clip.covered_ms.start + u64::from(kind == Edited)..clip.covered_ms.end + margin as u64)
            .contains(it)
    }) {
        // ffmpeg gives the sound at a joint no reliable time.
        original.check_frames(&shown, &clip, &marked, allowance.ragged);
        original.check_joined_sound(&shown, &clip, &marked, joints);
    } else {
        original.check(shown, &clip, &marked, &allowance);
    }

    // The bytes have no more than a player shows, except for the sound that MP4 hides.
    let stated = widened(&clip.covered_ms, 1.0);
    let earlier_sound = stored.iter().rev().filter(|it| it.2 && it.0 < stated.start);
    let hidden: Vec<_> = earlier_sound.take(if allowance.overhang > 0.0 { 2 } else { 0 }).collect();
    let others =
        stored.iter().filter(|it| !stated.contains(&it.0.max(0.0)) && !hidden.contains(it));
    for (ms, offset, _) in others {
        assert!(!clip.media.iter().any(|it| it.contains(offset)), "it has the frame of {ms}");
    }
}

#[test]
fn ffmpeg_shows_the_frames_and_sound_of_the_time_that_a_clip_states() {
    let Some(player) = Player::new("generated") else { return };
    let seeds = match std::env::var("CUSTOS_TEST_SEED") {
        Ok(seed) => vec![seed.parse().expect("a number")],
        Err(_) => Vec::from_iter(0..KINDS.len() * custos_testkit::short_or_long(1, 50)),
    };
    let clips = if seeds.len() == KINDS.len() { 2 } else { 3 };
    for seed in seeds {
        let (rng, kind) = (&mut Rng::with_seed(seed as u64), KINDS[seed % KINDS.len()]);
        println!("CUSTOS_TEST_SEED={seed} {kind:?}");
        // Of a long clip, only the ends are read.
        let seconds = if seed / KINDS.len() % 6 == 5 { 70 } else { 8 };
        let recording = record(&player, rng, kind, seconds);
        let frames = &recording.shown.frames;
        let (first, last) = (frames[0].0 as u64, frames[frames.len() - 1].0 as u64);
        for _ in 0..clips {
            let unit = pick(rng, &[1, 1000]);
            let start = rng.u64(..last) / unit * unit;
            let end = rng.u64(start.max(first) + 100..last + 500).next_multiple_of(unit);
            check_clip(&player, kind, &recording, start..end);
        }
    }
}
