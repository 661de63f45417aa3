//! Viewing copies and seeks show the frames and the sound of the same time.

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use custos_decoder::{
    DecodeError,
    Method::{self, Repackage, Transcode},
    PIECE_DURATION, Piece, SOURCE_BLOCK_BYTES, Source,
};
use custos_testkit::short_or_long;

use crate::studio::*;

/// Returns the copy from the even second `from` on.
fn check(studio: &Studio, file: &[u8], method: Method, from: usize) -> Vec<u8> {
    let (recording, reference) = (open(file).unwrap(), studio.frames(file));
    assert_eq!(recording.method(), method);
    let seconds = recording.probe().duration.as_secs_f64();
    assert!((seconds - reference.len() as f64 / RATE as f64).abs() < 0.25, "{seconds} s");
    let whole = pieces(|it| recording.copy(method, &control(), it));
    assert_frames(&studio.frames(&joined(&whole)), &reference, 0, reference.len());

    let mut time = Duration::from_secs(from as u64);
    let rest = pieces(|it| recording.transcode(time + Duration::from_millis(700), &control(), it));
    assert_frames(
        &studio.frames(&joined(&rest)),
        &reference,
        from * RATE,
        reference.len() - from * RATE,
    );
    assert!(method == Repackage || rest[0] == whole[0], "the headers differ");
    for (number, piece) in rest.iter().enumerate().skip(1) {
        let Piece::Fragment { start, duration, .. } = *piece else { panic!("a second header") };
        assert_eq!(start, time);
        assert!(duration == PIECE_DURATION || number + 1 == rest.len(), "{duration:?}");
        time += duration;
    }
    joined(&rest)
}

#[test]
fn camera_files_play_and_seek() {
    let studio = studio!();
    for (name, method) in [
        ("hev1.mp4", Transcode),
        ("nvr_export.dav", Repackage),
        ("nvr_program_stream.mp4", Repackage),
    ] {
        println!("{name}");
        check(&studio, &camera_file(name), method, 2);
    }
}

#[test]
fn documented_formats_play_and_seek() {
    let studio = studio!();
    let formats = [
        ("mpeg2.mpg", "-c:v mpeg2video -q:v 4", "-c:a mp2 -ar 48000", Transcode),
        ("g711.avi", H264, "-bf 0 -c:a pcm_alaw", Repackage),
        ("h264.ts", H264, "-c:a aac -ar 48000", Repackage),
        ("last.mp4", H264, "", Repackage),
        ("first.mp4", H264, "-movflags faststart", Repackage),
        ("pcm.mov", H264, "-c:a pcm_s16le", Repackage),
        ("h264.mkv", H264, "-c:a aac -ar 48000", Repackage),
        ("vp9.webm", "-c:v libvpx-vp9 -deadline realtime -cpu-used 8", "-c:a libopus", Transcode),
        (
            "fragments.mp4",
            H264,
            "-bf 0 -ar 48000 -movflags frag_keyframe+empty_moov+default_base_moof",
            Repackage,
        ),
        ("absolute.mp4", H264, "-bf 0 -ar 48000 -movflags frag_keyframe+empty_moov", Repackage),
        ("h265.mp4", H265, "", Transcode),
        ("h265.ts", H265, "-c:a aac -ar 48000", Transcode),
        ("mpeg4.avi", "-c:v mpeg4 -q:v 4", "-c:a libmp3lame -ar 48000", Transcode),
    ];
    for (name, codec, options, method) in formats.into_iter().take(short_or_long(2, usize::MAX)) {
        println!("{name}");
        let rest = check(&studio, &studio.footage(&format!("{codec} {options}"), name), method, 8);
        assert_tone_at(&studio.samples(&rest), TONE_SECOND - 8.0, 0.06);
    }
}

#[test]
fn odd_files_give_pictures_and_a_copy_of_their_length() {
    studio!();
    let names = "g726.avi trimmed_start.mp4 two_edits.mp4 VID0007.MP4 adpcm_ima_wav.mov \
        b_frames.ts clock_restart.ts browser_recorder.webm local_time.avi novatek.ts padding_first.mov recorder.asf \
        nvr_export.dav nvr_program_stream.mp4 memo.amr voice_memo.3gp";
    let is_whole = |name: &str| -> Result<bool, DecodeError> {
        let recording = open(&camera_file(name))?;
        if recording.probe().video.is_some() {
            recording.poster(&control())?;
            recording.sprite(&control())?;
        }
        let copy = open(&copy_of(&recording))?;
        let [original, copy] = [recording, copy].map(|it| it.probe().duration);
        println!("{name}: {original:?} became {copy:?}");
        Ok(original.abs_diff(copy) < Duration::from_millis(400))
    };
    let names = names.split_whitespace().take(short_or_long(1, usize::MAX));
    let faults: Vec<_> = names.map(|it| (it, is_whole(it))).filter(|it| it.1 != Ok(true)).collect();
    assert_eq!(faults, []);
}

#[test]
fn a_preview_has_its_span_and_no_tags() {
    let studio = studio!();
    let file =
        studio.footage("-c:v mpeg4 -q:v 4 -c:a pcm_mulaw -metadata title=Lakeside", "tags.avi");
    let (recording, from) = (open(&file).unwrap(), Duration::from_secs(8));
    let clip = joined(&pieces(|it| recording.transcode(from, &control(), it)));
    assert_frames(&studio.frames(&clip), &studio.frames(&file), 80, 40);
    assert_tone_at(&studio.samples(&clip), TONE_SECOND - 8.0, 0.01);
    assert_eq!([file, clip].map(|it| it.windows(8).any(|it| it == b"Lakeside")), [true, false]);
}

#[test]
fn time_runs_on_where_the_clock_of_a_stream_restarts() {
    let studio = studio!();
    let parts =
        ["null", "negate"].map(|it| studio.footage(&format!("{H264} -an -vf {it}"), "part.ts"));
    assert_eq!(open(&parts.concat()).unwrap().probe().duration.as_secs_f64().round(), 24.0);
    check(&studio, &parts.concat(), Transcode, 20);
}

#[test]
fn sound_that_begins_late_keeps_its_time() {
    let studio = studio!();
    for name in ["late.ts", "late.mkv"] {
        let file = studio.footage(&format!("{H264} -af atrim=start=2 -c:a aac"), name);
        assert_tone_at(&sound_of(&open(&file).unwrap()), TONE_SECOND, 0.02);
    }
}

#[test]
fn a_copy_goes_on_where_only_the_sound_does() {
    let studio = studio!();
    let file = studio.make(
        "-f lavfi -i color=s=16x16:d=1 -f lavfi -i anullsrc=r=8000:cl=mono:d=200 -c:a pcm_alaw",
        "dark.mov",
    );
    assert_eq!(open(&copy_of(&open(&file).unwrap())).unwrap().probe().duration.as_secs(), 200);
}

#[test]
fn a_large_picture_is_turned_upright_and_reduced() {
    let studio = studio!();
    let lying = studio.make("-f lavfi -i color=s=1920x1080 -frames:v 2 -c:v mpeg4", "lying.mp4");
    let matrix = memchr::memmem::find(&lying, b"tkhd").unwrap() + 44;
    let quarter_turn = [0, 1 << 16, 0, -1 << 16, 0].map(i32::to_be_bytes).concat();
    let upright = [&lying[..matrix], &quarter_turn, &lying[matrix + 20..]].concat();
    let video = open(&copy_of(&open(&upright).unwrap())).unwrap().probe().video.clone().unwrap();
    assert_eq!((video.width, video.height), (720, 1280));
}

/// An MP4 with a terabyte of padding between its content and its index.
struct Padded {
    content: Vec<u8>,
    index: Vec<u8>,
    reads: AtomicUsize,
}

const INDEX_OFFSET: u64 = 1 << 40;

impl Source for Padded {
    fn size(&self) -> u64 {
        INDEX_OFFSET + self.index.len() as u64
    }

    fn read_at(&self, offset: u64, length: usize) -> io::Result<Vec<u8>> {
        assert!(offset.is_multiple_of(SOURCE_BLOCK_BYTES as u64) && length <= SOURCE_BLOCK_BYTES);
        assert!(self.reads.fetch_add(1, Ordering::Relaxed) < 8, "the padding is read");
        let mut block = match offset {
            0 => self.content.clone(),
            INDEX_OFFSET => self.index.clone(),
            _ => Vec::new(),
        };
        block.resize(length, 0);
        Ok(block)
    }
}

#[test]
fn only_the_needed_blocks_of_a_huge_original_are_read() {
    let studio = studio!();
    let file = camera_file("android_end_time_1.mp4");
    let (content, index) = file.split_at(memchr::memmem::rfind(&file, b"moov").unwrap() - 4);
    let content =
        [content, b"\0\0\0\x01free", &(INDEX_OFFSET - content.len() as u64).to_be_bytes()].concat();
    let padded = Padded { content, index: index.into(), reads: AtomicUsize::new(0) };
    let recording = FFMPEG.open(Arc::new(padded), &control()).unwrap();
    assert!(studio.frames(&copy_of(&recording)) == studio.frames(&file));
}
