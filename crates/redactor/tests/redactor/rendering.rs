//! A copy has nothing of what its masks hide, and all the rest.

use std::io;

use custos_core::redaction::{KeyFrame, MaskKind, Plan};
use custos_decoder::Reason;
use custos_redactor::render;
use custos_testkit::{Random, short_or_long};

use crate::studio::*;

const FRAMES: usize = 24;
const SAMPLES_PER_SECOND: usize = 44_100;
const GREY: u8 = 150;

/// The frames are from 13 to 97 ms apart.
fn frame_ms(number: usize) -> usize {
    55 * number + 42 * (number * number % 3)
}

/// Returns the plan whose masks [`secret_original`] fills to their last pixel, frame and sample.
fn secret_plan() -> Plan {
    let ms = |frame| frame_ms(frame) as u64;
    let mut moving = area([ms(4), ms(12)], [5, 7], [21, 15]);
    let x = 5 + (ms(12) - ms(4)) as i32;
    moving.key_frames.push(KeyFrame {
        at_ms: ms(4) + 10 * (ms(12) - ms(4)),
        x,
        ..moving.key_frames[0]
    });
    // It starts in the last millisecond of a frame.
    let whole = mask(MaskKind::Picture, [ms(16) - 1, ms(17)]);
    plan([moving, area([0, ms(23)], [-9, 51], [22, 99]), whole, mask(MaskKind::Mute, [333, 777])])
}

/// Writes a lossless `original.mov`, which is grey with a tone, but has noise under the masks.
fn secret_original(
    studio: &Studio,
    seed: u64,
    [width, height]: [usize; 2],
    format: &str,
    degrees: usize,
) {
    let (mut random, mut frames) = (Random::new(seed), Vec::new());
    for (frame, at) in (0..FRAMES).flat_map(|it| (0..3 * width * height).map(move |at| (it, at))) {
        let (x, y) = (at % width, at / width % height);
        let left = 5 + frame_ms(frame).saturating_sub(frame_ms(4)) / 10;
        let is_secret =
            (4..=12).contains(&frame) && (left..left + 21).contains(&x) && (7..22).contains(&y)
                || x < 13 && y >= 51
                || (15..=17).contains(&frame);
        frames.push(if is_secret { random.next() as u8 } else { GREY });
    }
    let sample = |at: usize| match at / 2 * 1000 / SAMPLES_PER_SECOND {
        333..=777 => random.next() as i16,
        _ => (9000.0 * (at as f64 / 30.0).sin()) as i16,
    };
    studio.write("frames", &frames);
    studio.write(
        "sound",
        &Vec::from_iter((0..3 * SAMPLES_PER_SECOND).map(sample).flat_map(i16::to_le_bytes)),
    );
    studio.write(
        "words.srt",
        format!("1\n00:00:00,000 --> 00:00:01,000\nsecret {seed}\n").as_bytes(),
    );
    let turn = "transpose=clock,".repeat(degrees / 90);
    studio.ffmpeg(&format!(
        "-f rawvideo -pix_fmt yuv444p -s {width}x{height} -i frames -f s16le -ac 2 -i sound \
         -vf {turn}scale=flags=neighbor,format={format},settb=1/1000,setpts='55*N+42*mod(N*N,3)' \
         -enc_time_base:v 1/1000 {LOSSLESS} -c:a pcm_s16le coded.mov"
    ));
    studio.ffmpeg(&format!(
        "-i coded.mov -i words.srt -map 0 -map 0:a -map 1 -c copy -c:s mov_text -metadata title=secret \
         -metadata location=+3{seed}.0+120.0/ -metadata:s:v rotate={degrees} original.mov"
    ));
}

#[test]
fn originals_that_differ_only_under_the_masks_give_the_same_copy() {
    let (studio, plan) = (studio!(), secret_plan());
    let cases = [
        ([95, 63], "yuv444p", 90),
        ([96, 64], "yuv420p", 0),
        ([96, 64], "yuv420p", 270),
        ([96, 64], "yuv422p10le", 180),
        ([96, 64], "yuv422p", 90),
    ];
    for (size, format, degrees) in cases.into_iter().take(short_or_long(1, cases.len())) {
        let [one, other] = [1, 2].map(|seed| {
            secret_original(&studio, seed, size, format, degrees);
            assert_eq!(studio.render(&studio.open("original.mov"), &plan), Ok("video/mp4"));
            studio.read("copy")
        });
        assert!(one == other, "the copies of {format} at {degrees} degrees differ");
        assert!(!["secret", "x264 -"].iter().any(|it| String::from_utf8_lossy(&one).contains(it)));
        let times =
            Vec::from_iter(studio.frame_times("copy").iter().map(|it| (it * 1e3).round() as usize));
        assert_eq!(times, Vec::from_iter((0..FRAMES).map(frame_ms)));

        let frames =
            studio.ffmpeg("-i copy -fps_mode passthrough -f rawvideo - -ac 1 -ar 8000 -f s8 heard");
        let level = |frame: usize, x: usize, y: usize| frames[frame * 96 * 96 + y * 96 + x];
        let hidden = [level(4, 5, 7), level(16, 80, 40), level(0, 12, 51), level(23, 12, 51)];
        let shown = [level(2, 5, 7), level(13, 80, 40), level(19, 80, 40), level(8, 20, 55)];
        assert!(hidden.iter().all(|it| *it < 22), "{hidden:?}");
        assert!(shown.iter().all(|it| it.abs_diff(GREY) < 6), "{shown:?}");
        let heard = studio.read("heard");
        let is_loud = |ms: usize| heard[8 * ms..][..40].iter().any(|it| it.cast_signed() > 9);
        assert_eq!([313, 330, 775, 793, 1480].map(is_loud), [true, false, false, true, true]);
    }
}

#[test]
fn a_part_has_the_frames_of_its_times_in_every_format() {
    let studio = studio!();
    let formats = [
        "-c:v libx264 -preset veryfast -c:a aac a.ts",
        "-c:v mpeg4 -q:v 2 -c:a pcm_alaw a.avi",
        "-c:v libx264 -preset veryfast a.mp4",
        "-c:v libx264 -bf 0 -c:a adpcm_ima_wav a.avi",
        "-c:v libx265 -x265-params log-level=none a.mkv",
        "-c:v mpeg2video -q:v 2 -ar 48000 a.mpg",
        "-c:v libvpx-vp9 -deadline realtime a.webm",
        "-c:v mjpeg -ac 6 -c:a pcm_s24le a.mov",
        "-c:v wmv2 -q:v 2 a.asf",
        "-c:v libx264 -c:a aac a.flv",
    ];
    let masks = plan([mask(MaskKind::Picture, [9400, 9500]), mask(MaskKind::Mute, [9300, 9600])]);
    let part = Plan { start_ms: 9250, end_ms: Some(9900), ..masks.clone() };
    // Each frame has its number as its brightness.
    let source = "-f lavfi -i color=s=32x32:r=30000/1001,geq='40+8*mod(N,23)':128:128 -f lavfi -i sine=r=16000";
    let numbers = |file: &str| {
        let frames = studio.ffmpeg(&format!("-i {file} -fps_mode passthrough -f rawvideo -"));
        Vec::from_iter(frames.iter().step_by(32 * 48).map(|it| (it + 4) / 8))
    };
    for options in formats.into_iter().take(short_or_long(1, formats.len())) {
        studio.ffmpeg(&format!("{source} -t 10.5 -g 20 {options}"));
        let original = studio.open(options.rsplit(' ').next().unwrap());
        let mut viewing = Vec::new();
        let mut keep = |it: custos_decoder::Piece| io::Write::write_all(&mut viewing, it.bytes());
        work(&original, &part, |it| original.copy(original.method(), it.control, &mut keep))
            .unwrap();
        studio.write("viewing", &viewing);
        let (seen, times) = (numbers("viewing"), studio.frame_times("viewing"));
        let seen_at = |second: f64| seen[times.iter().filter(|it| **it <= second).count() - 1];

        studio.render(&original, &part).unwrap();
        let copied = numbers("copy");
        println!("{options}: {copied:?} from {}", seen_at(9.25));
        assert!((20..=21).contains(&copied.len()) && copied[..2].contains(&seen_at(9.267)));
        let shown = [9.34, 9.4, 9.5, 9.56].map(|it| copied.contains(&seen_at(it)));
        assert_eq!(shown, [true, false, false, true]);
    }
}

#[test]
fn a_photo_is_turned_as_a_browser_turns_it() {
    let studio = studio!();
    // Where each orientation puts the stored upper left corner, as a column and a row.
    let corners =
        [(6, 1, 0), (1, 0, 0), (2, 1, 0), (3, 1, 1), (4, 0, 1), (5, 0, 0), (7, 1, 1), (8, 0, 1)];
    let plan = plan([area([0, 0], [15, 15], [3, 3])]);
    for (orientation, column, row) in corners.into_iter().take(short_or_long(1, 8)) {
        studio
            .ffmpeg("-f lavfi -i color=blue:48x32,drawbox=0:0:8:8:red:fill -frames:v 1 photo.jpg");
        studio.orient("photo.jpg", orientation);
        assert_eq!(studio.render(&studio.open("photo.jpg"), &plan), Ok("image/png"));
        let (width, height) = if orientation < 5 { (48, 32) } else { (32, 48) };
        let rgb = studio.ffmpeg("-i copy -f rawvideo -");
        let pixel = |x: usize, y: usize| rgb.as_chunks::<3>().0[y * width + x].map(|it| it > 128);
        assert_eq!(pixel(column * (width - 1), row * (height - 1)), [true, false, false]);
        assert_eq!([pixel(16, 16), pixel(22, 16)], [[false; 3], [false, false, true]]);
    }
}

#[test]
fn a_label_is_only_text_and_transparent_pixels_stay_unseen() {
    let studio = studio!();
    studio.ffmpeg("-f lavfi -i color=red@0:321x41,format=rgba -frames:v 1 photo.png");
    let photo = studio.open("photo.png");
    let [one, other] = ["张伟", "李娜"].map(|name| {
        let plan = Plan { label: Some(format!("{name} %{{x}}':\\,[a];")), ..Plan::default() };
        studio.render(&photo, &plan).unwrap();
        studio.ffmpeg("-i copy -f rawvideo -")
    });
    assert!(one != other, "the font has no Chinese characters");
    assert!(one[..3 * 321 * 41].iter().all(|it| *it == 255));
}

#[test]
fn a_plan_that_cannot_be_kept_fails_with_its_cause() {
    let mut studio = studio!();
    studio.font = None;
    let (original, none) = (studio.open(CARPHONE), Plan::default());
    for (plan, code, words) in [
        (plan([area([0, 900], [176, 0], [9, 9])]), "mask-outside", "176 by 144"),
        (plan([mask(MaskKind::Mute, [60_000, 61_000])]), "mask-outside", "60000 ms"),
        (Plan { start_ms: 4100, ..none.clone() }, "out-of-range", "4.0 s"),
        (Plan { end_ms: Some(6000), ..none.clone() }, "out-of-range", "4.0 s"),
        (Plan { label: Some("张伟".into()), ..none.clone() }, "missing-font", "custos-engines"),
    ] {
        let error = studio.render(&original, &plan).unwrap_err();
        assert!(error.reason.code() == code && error.detail.contains(words), "{error:?}");
    }
    let full = work(&original, &none, |it| render(it, None, &mut &mut [0_u8; 99][..]));
    assert_eq!(full.unwrap_err().reason, Reason::OutputFailed);
}
