//! Compares codec names with those that ffprobe gives for files that ffmpeg writes.

use std::process::Command;

use crate::properties;

/// Format, and the encoders of video and sound. The short run takes the first lines.
const CASES: &str = "\
vob libx264 mp2, mpeg mpeg1video mp2, asf msmpeg4 wmav2, wav - pcm_f32le, mov mjpeg pcm_s24le,
avi msmpeg4v2 g722, matroska mpeg4 pcm_s16be, wav - adpcm_ima_wav,
vob mpeg2video ac3, vob libx265 libmp3lame, vob mpeg4 pcm_s16be, vob - mp2, asf wmv1 wmav1, asf - wmav2,
asf libx264 pcm_alaw, wav - pcm_u8, wav - pcm_s24le, wav - pcm_mulaw, wav - adpcm_ms, wav - libmp3lame,
wav - adpcm_yamaha, mov h263 pcm_u8, mov mpeg2video pcm_s8, mov qtrle pcm_f32be, mov png pcm_s32be,
mov prores adpcm_ms, mov svq1 adpcm_ima_qt, mov mpeg4 alac, mov - pcm_s16be, mov - pcm_f64le, mov - mp2,
mp4 libx265 ac3, mp4 libvpx-vp9 libopus, mp4 mjpeg eac3, avi rawvideo pcm_u8, avi huffyuv flac,
avi libvpx libvorbis, avi msvideo1 wmav2, avi flv ac3, avi ffv1 aac, matroska msmpeg4 pcm_f32le,
matroska libtheora flac, matroska mjpeg pcm_alaw, mpegts libx264 ac3";

#[test]
fn codecs_have_the_names_that_ffprobe_gives() {
    if Command::new("ffprobe").arg("-version").output().is_err() {
        return custos_testkit::skip("ffprobe is not installed");
    }
    let path = format!("{}/codecs-{}", env!("CARGO_TARGET_TMPDIR"), std::process::id());
    std::fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).expect("created");
    let run = |program: &str, arguments: &str| {
        let output = Command::new(program)
            .args(["-v", "error"])
            .args(arguments.split(' '))
            .arg(&path)
            .output()
            .expect(program);
        assert!(output.status.success(), "{arguments}: {output:?}");
        String::from_utf8(output.stdout).expect("text")
    };
    let mut wrong = Vec::new();
    for case in CASES.split(',').take(custos_testkit::short_or_long(8, usize::MAX)) {
        let [format, video, audio] = case.split_whitespace().collect::<Vec<_>>()[..] else {
            panic!("{case}")
        };
        let inputs =
            "-f lavfi -i testsrc=s=128x96:r=25:d=2,format=yuv420p -f lavfi -i sine=r=48000:d=2";
        let picture = if video == "-" { "-vn" } else { &format!("-c:v {video}") };
        run("ffmpeg", &format!("-y {inputs} {picture} -c:a {audio} -f {format}"));
        let names = run("ffprobe", "-show_entries stream=codec_name -of default=nw=1:nk=1");
        let file = properties(&std::fs::read(&path).expect("written")).expect(case);
        let found: Vec<_> = file.video_codec.iter().chain(&file.audio_codec).collect();
        let is_right = names.lines().all(|name| found.iter().any(|it| *it == name))
            && file.width.zip(file.height) == (video != "-").then_some((128, 96))
            && file.duration_ms.is_some_and(|it| it.abs_diff(2000) <= 150)
            && !file.incomplete;
        wrong.extend((!is_right).then(|| format!("{case}: {names:?}, but {file:?}")));
    }
    std::fs::remove_file(&path).expect("removed");
    assert!(wrong.is_empty(), "{wrong:#?}");
}
