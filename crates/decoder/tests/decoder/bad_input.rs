//! Each kind of bad input has its own reason. Crashes and stalls are in `confinement.rs`.

use std::{io, sync::Arc, time::Duration};

use custos_decoder::{Ffmpeg, Reason, Sandbox, Source};

use crate::studio::*;

#[test]
fn files_beyond_the_limits_or_without_footage_are_refused() {
    let studio = studio!();
    let mut huge = studio.make("-f lavfi -i color=s=16x16 -frames:v 1", "small.jpg");
    let size = memchr::memmem::find(&huge, b"\xff\xc0").unwrap() + 5;
    huge[size..size + 4].copy_from_slice(&30_000_u16.to_be_bytes().repeat(2));
    let cases = [
        (huge, Reason::TooLarge),
        (
            studio.make("-f lavfi -i color=s=30000x16 -frames:v 1 -c:v mjpeg", "wide.avi"),
            Reason::TooLarge,
        ),
        (studio.make("-f lavfi -i color=s=16x16:r=1/600:d=43200", "long.mp4"), Reason::TooLong),
        (Vec::new(), Reason::Unrecognized),
        (b"The minutes of a meeting.\n".repeat(99), Reason::Unrecognized),
        (b"ffconcat version 1.0\nfile original\n".to_vec(), Reason::Unrecognized),
        (camera_file("g726.avi")[..100].to_vec(), Reason::Unrecognized),
    ];
    for (number, (file, reason)) in cases.into_iter().enumerate() {
        assert_eq!(open(&file).err().map(|it| it.reason), Some(reason), "case {number}");
        assert!(reason.is_permanent());
    }
}

#[test]
fn what_a_file_lacks_is_named() {
    let studio = studio!();
    let memo = open(&camera_file("interview.wav")).unwrap();
    assert_eq!(memo.poster(&control()).unwrap_err().reason, Reason::NoPicture);
    assert_eq!(memo.sprite(&control()).unwrap_err().reason, Reason::NoPicture);
    assert!(studio.samples(&copy_of(&memo)).len().abs_diff(sound_of(&memo).len()) < 800);

    let mut file = camera_file("android_end_time_1.mp4");
    let end = memchr::memmem::rfind(&file, b"moov").unwrap() - 4;
    file[48..end].fill(0xff);
    let ruined = open(&file).unwrap();
    assert_eq!(ruined.sound(&control(), &mut |_| Ok(())).unwrap_err().reason, Reason::NoSound);
    assert_eq!(
        ruined.copy(ruined.method(), &control(), &mut |_| Ok(())).unwrap_err().reason,
        Reason::Damaged
    );
    let late = ruined.transcode(Duration::from_secs(12), &control(), &mut |_| Ok(()));
    assert_eq!(late.unwrap_err().reason, Reason::OutOfRange);
}

#[test]
fn a_missing_decoder_is_named_and_the_sound_is_still_heard() {
    let sources = "-f lavfi -i color=s=16x16:d=1 -f lavfi -i sine=d=1:r=16000";
    let mut file = studio!().make(&format!("{sources} -c:v mjpeg -c:a pcm_s16le"), "other.mkv");
    let codec = memchr::memmem::find(&file, b"V_MJPEG").unwrap();
    file[codec..codec + 7].copy_from_slice(b"V_AVS3\0");
    let recording = open(&file).unwrap();
    let error = recording.poster(&control()).unwrap_err();
    assert!(error.reason == Reason::ToolFault && error.detail.contains("avs3"), "{error:?}");
    assert_eq!(sound_of(&recording).len(), 16_000);
}

struct Destroyed;

impl Source for Destroyed {
    fn size(&self) -> u64 {
        1000
    }

    fn read_at(&self, _: u64, _: usize) -> io::Result<Vec<u8>> {
        Err(io::Error::other("it was destroyed"))
    }
}

#[test]
fn failures_around_the_decoder_are_not_blamed_on_the_file() {
    studio!();
    let recording = open(&camera_file("hev1.mp4")).unwrap();
    let installed_at =
        |path: &str| Ffmpeg::new(Sandbox::detect().unwrap(), Some(path.as_ref())).err();
    for (error, reason, text) in [
        (
            FFMPEG.open(Arc::new(Destroyed), &control()).err(),
            Reason::SourceFailed,
            "it was destroyed",
        ),
        (
            recording.sound(&control(), &mut |_| Err(io::Error::other("full"))).err(),
            Reason::OutputFailed,
            "full",
        ),
        (FFMPEG.png([0, 0], Vec::new(), &control()).err(), Reason::ToolFault, "exit status"),
        (
            installed_at("/nowhere/ffmpeg"),
            Reason::MissingProgram,
            "/nowhere/ffmpeg is not installed",
        ),
    ] {
        let error = error.unwrap();
        assert!(
            error.reason == reason && !reason.is_permanent() && error.detail.contains(text),
            "{error:?}"
        );
    }
}
