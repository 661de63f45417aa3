//! The comparison accepts honest copies, and names what was done to others.

use custos_core::redaction::{MaskKind, Plan};
use custos_redactor::{DifferenceKind::*, compare_files};
use custos_testkit::{is_long, short_or_long};

use crate::studio::*;

const SPEECH: &str =
    "/usr/share/pocketsphinx/test/data/librivox/sense_and_sensibility_01_austen_64kb-0870.wav";

#[test]
fn each_change_of_the_picture_is_found() {
    let (studio, label) = (studio!(), Some("仅供张伟查看 Zhang Wei".to_owned()));
    let plan = Plan { label, ..plan([area([0, 4000], [30, 20], [90, 90])]) };
    let original = studio.open(CARPHONE);
    studio.render(&original, &plan).unwrap();
    let honest = compare_files(&studio.path(CARPHONE), &studio.path("copy"), &plan).unwrap();
    assert_eq!((honest.frames, honest.differences), (120, Vec::new()));

    let order = |changes: &[(usize, usize)]| {
        let source = |at| changes.iter().find(|it| it.0 == at).map_or(at, |it| it.1).to_string();
        format!("shuffleframes={}", Vec::from_iter((0..120).map(source)).join("|"))
    };
    let changes = [
        ("select='not(between(n,30,59))',setpts=N*1.001/30/TB", MissingFrames, 3003),
        (&order(&[(40, 41), (41, 40)]), FrameOrder, 1334),
        ("drawbox=150:20:6:6:black:fill:enable='eq(n,60)'", Picture, 2002),
        ("drawbox=50:50:9:9:gray:fill:enable='eq(n,119)'", MissingMask, 3970),
        ("drawbox=0:150:9:9:white:fill:enable='eq(n,30)'", Label, 1001),
        ("select='not(between(n,30,59))'", MissingFrames, 1001),
        (&order(&[(30, 90)]), Picture, 1001),
        (&order(&[(60, 59)]), FrameOrder, 2002),
        ("boxblur=1:enable='eq(n,0)'", Picture, 0),
        ("hue=h=60", Picture, 0),
        ("tpad=stop=3:stop_mode=clone,setpts=N*1.001/30/TB", AddedFrames, 4004),
        ("pad=iw:ih+16", Size, 0),
        ("setsar=2", Size, 0),
        ("null -map 0 -map 0", Tracks, 0),
    ];
    for (filter, kind, at) in changes.into_iter().take(short_or_long(5, changes.len())) {
        studio.ffmpeg(&format!("-i copy -vf {filter} {LOSSLESS} changed.mp4"));
        let found = studio.compare(&original, "changed.mp4", &plan);
        assert!(
            found.iter().any(|it| it.kind == kind && it.start_ms.abs_diff(at) < 2),
            "{filter}: {found:?}"
        );
    }
}

#[test]
fn each_change_of_the_sound_is_found() {
    let (studio, mute) = (studio!(), |times| plan([mask(MaskKind::Mute, times)]));
    let (original, plan) = (studio.open(SPEECH), Plan { end_ms: Some(4000), ..mute([1000, 1500]) });
    assert_eq!(studio.render(&original, &plan), Ok("audio/mp4"));
    assert_eq!(studio.compare(&original, "copy", &plan), []);
    let found = studio.compare(&original, "copy", &mute([2500, 3000]));
    for (kind, at) in [(UndeclaredMute, 1000), (MissingMute, 2500), (SoundLength, 4000)] {
        assert!(
            found.iter().any(|it| it.kind == kind && it.start_ms.abs_diff(at) < 200),
            "{found:?}"
        );
    }
}

#[test]
fn honest_copies_are_accepted() {
    let studio = studio!();
    let noise =
        "-f lavfi -i nullsrc=161x97,format=yuv444p,geq=random(0)*255:random(0)*255:random(0)*255";
    let mut files =
        vec![format!("{noise} -f lavfi -i anoisesrc=r=44100 -t 1 -c:v ffv1 -c:a flac a.mkv")];
    if is_long() {
        let cameras = "VID0007.MP4 adpcm_ima_wav.mov b_frames.ts browser_recorder.webm clock_restart.ts \
            g726.avi gopro_outlier.mp4 hev1.mp4 interview.wav local_time.avi memo.amr novatek.ts \
            nvr_export.dav nvr_program_stream.mp4 photo.jpg recorder.asf trimmed_start.mp4 \
            two_edits.mp4 voice_memo.3gp";
        files.extend(cameras.split(' ').map(|it| format!("cameras/{it}")));
        files.extend(["bikes.mp4", "tree.avi", "vtest.avi"].map(|it| format!("footage/{it}")));
        let made = [
            "testsrc2=1280x720,noise=alls=12:allf=t -t 2 -preset ultrafast a.mp4",
            "testsrc2=r=120,fade=in:0:200 -f lavfi -i sine=d=0.1 -t 2 a.mp4",
            "color=red,hue=h=9*t:b=t/5 -t 9 -qp 0 a.mp4",
            "testsrc=r=0.2 -f lavfi -i sine=15000 -t 20 a.mp4",
            "mandelbrot -t 2 a.gif",
            "testsrc2 -t 2 a.h264",
            "aevalsrc='lt(mod(t,0.3),0.001)|sin(9000*t*t)':s=96000 -t 9 a.wav",
            "anoisesrc=r=8000 -t 9 a.wav",
            "anoisesrc=c=violet -t 9 a.mp3",
        ];
        files.extend(made.map(|it| format!("-f lavfi -i {it}")));
    }
    let mut refused = Vec::new();
    for file in &files {
        let made = file.rsplit_once(' ').inspect(|_| drop(studio.ffmpeg(file)));
        let name = made.map_or(file.as_str(), |it| it.1);
        let original = studio.open(name);
        let ms = original.probe().duration.as_millis() as u64;
        let mut plan = plan([mask(MaskKind::Mute, [ms / 2, ms * 2 / 3])]);
        plan.masks.retain(|_| original.sound_format().is_some());
        (plan.start_ms, plan.label) = (ms / 3, Some("赢".repeat(40)));
        plan.masks
            .extend(original.probe().video.iter().map(|_| area([ms / 2, ms], [3, 5], [21, 9])));
        let found =
            studio.render(&original, &plan).and_then(|_| studio.compare_in_court(name, &plan));
        refused.extend((found != Ok(Vec::new())).then(|| format!("{file}: {found:?}")));
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
}
