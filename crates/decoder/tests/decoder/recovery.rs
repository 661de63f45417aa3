//! An MP4 that was cut off plays like the complete recording.

use std::{sync::Arc, time::Duration};

use custos_decoder::{DecodeError, Reason, Recording, rebuild_index};
use custos_testkit::short_or_long;

use crate::studio::*;

fn recover(file: &[u8], healthy: &[u8]) -> Result<Recording, DecodeError> {
    FFMPEG.recover(Arc::new(file.to_vec()), Arc::new(healthy.to_vec()), &control())
}

fn check(studio: &Studio, recording: &Recording, complete: &[u8], count: usize) {
    let reference = studio.frames(complete);
    assert!(recording.probe().is_reconstructed);
    assert_frames(&studio.frames(&copy_of(recording)), &reference, 0, count);
    let rest = pieces(|it| recording.transcode(Duration::from_secs(4), &control(), it));
    assert_frames(&studio.frames(&joined(&rest)), &reference, 4 * RATE, count - 4 * RATE);
}

#[test]
fn the_recording_of_an_empty_battery_plays_and_seeks() {
    let studio = studio!();
    let [file, healthy] = ["no_moov.mp4", "android_end_time_1.mp4"].map(camera_file);
    assert_eq!(open(&file).err().unwrap().reason, Reason::NoIndex);
    check(&studio, &recover(&file, &healthy).unwrap(), &healthy, 110);
}

#[test]
fn reordered_frames_and_sound_are_recovered_with_another_recording() {
    let studio = studio!();
    let recorders = [
        (H265, "-c:a aac", "aac.mp4"),
        (H264, "-c:a pcm_s16le -slices 3", "pcm.mov"),
        (H264, "-c:a aac -ar 48000 -ac 2 -chunk_duration 500000", "chunks.mp4"),
        (H264, "-c:a pcm_alaw -aud 1", "g711.mov"),
    ];
    for (codec, options, name) in recorders.into_iter().take(short_or_long(1, usize::MAX)) {
        println!("{name}");
        let healthy = studio.footage(&format!("{codec} {options} -vf negate,hflip -t 4"), name);
        let complete = studio.footage(&format!("{codec} {options}"), name);
        // It ends within the key frame at 10.5 s.
        let key = studio.convert(&complete, "-an -c copy -ss 10 -frames:v 1 -f rawvideo", "key");
        let end = memchr::memmem::rfind(&complete, &key).unwrap() + 40;
        let recording = recover(&complete[..end], &healthy).unwrap();
        check(&studio, &recording, &complete, 105);
        assert_tone_at(&sound_of(&recording), TONE_SECOND, 0.1);
    }
}

#[test]
fn a_file_of_another_recorder_is_refused() {
    let studio = studio!();
    let file = camera_file("no_moov.mp4");
    let larger = studio.footage(&format!("{H264} -s 320x240 -t 1"), "larger.mp4");
    for other in [larger, camera_file("hev1.mp4"), camera_file("g726.avi"), file.clone()] {
        assert_eq!(recover(&file, &other).err().unwrap().reason, Reason::Unrecoverable);
    }
}

#[test]
fn noisy_sound_is_not_taken_for_frames() {
    let studio = studio!();
    let seconds = short_or_long(10, 300);
    for sound in ["pcm_s16le -af volume=0.01", "pcm_alaw", "aac -aac_coder fast -b:a 128k"] {
        let inputs = "-f lavfi -i testsrc2=s=160x96:r=25 -f lavfi -i anoisesrc=seed=1";
        let file = studio.make(&format!("{inputs} -t {seconds} {H264} -c:a {sound}"), "noisy.mov");
        let content = file[..memchr::memmem::rfind(&file, b"moov").unwrap() - 4].to_vec();
        let indexed = rebuild_index(Arc::new(content), &file, &control()).unwrap();
        let rebuilt = indexed.read_at(0, indexed.size() as usize).unwrap();
        let [found, all] =
            [rebuilt, file].map(|it| studio.convert(&it, "-an -c copy -f rawvideo", "frames"));
        assert!(found == all, "{sound}: {} bytes of frames, not {}", found.len(), all.len());
    }
}
