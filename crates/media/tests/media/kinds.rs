//! The kind of evidence that the content shows.

use custos_core::EvidenceKind::{self, Audio, Photo, Video};

use crate::cameras::camera;
use crate::{blocks, encode, properties};

fn kind(bytes: &[u8]) -> Option<EvidenceKind> {
    custos_media::kind_of(bytes.len() as u64, &mut blocks(bytes))
}

#[test]
fn formats_without_properties_have_a_kind() {
    let photos = "png, gif, bmp, libwebp, jpeg2000, mjpeg";
    let sounds = "mp3, mp3 -id3v2_version 0 -ar 8000, mp3 -ar 22050 -q:a 5, mp2, mp2 -ar 16000, \
        adts, flac, ogg, oga, opus, spx, aiff, caf, au, flv";
    let videos = "flv, ogg, mjpeg, mjpeg -s 640x480 -vf noise=alls=50 -q:v 2, h264, hevc, m4v, \
        mpeg2video, ivf, mxf -ar 48000";
    let groups = [
        (Photo, "-an -frames:v 1 -f image2pipe -c:v", photos),
        (Audio, "-vn -f", sounds),
        (Video, "-f", videos),
    ];
    let (kinds, outputs): (Vec<_>, Vec<_>) = groups
        .iter()
        .flat_map(|(kind, start, ends)| {
            ends.split(", ").map(move |end| (*kind, format!("-t 0.3 {start} {end}")))
        })
        .unzip();
    let Some(files) = encode(&outputs) else { return };
    let wrong = (0..files.len()).filter(|&it| kind(&files[it]) != Some(kinds[it]));
    assert_eq!(Vec::from_iter(wrong.map(|it| &outputs[it])), [""; 0]);
}

#[test]
fn text_and_noise_have_no_kind() {
    for start in ["BMW", "ID3", "FLV", "GIF", "OggS", "fLaC", "caff", ".snd", "FORM", "\u{feff}"] {
        let text = format!("{start} was seen at the gate.\n").repeat(500);
        let wide = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!((kind(text.as_bytes()), kind(&wide)), (None, None), "{start}");
    }
    let (mut rng, mut noise) = (fastrand::Rng::with_seed(1), vec![0; 20_000]);
    for byte in 0..=0xff {
        rng.fill(&mut noise);
        assert_eq!(kind(&[&[0xff, byte], &noise[..]].concat()), None, "{byte}");
        assert_eq!(kind(&[&[0, 0, 1, byte], &noise[..]].concat()), None, "{byte}");
        assert_eq!(kind(&[byte; 5000]), None, "{byte}");
    }
}

#[test]
fn a_series_of_pictures_is_video_unless_it_is_one_photo() {
    let photo = camera("photo.jpg");
    for gap in ["", "\0\0\0", "\r\n--frame\r\nContent-Type: image/jpeg\r\n\r\n"] {
        let series = [&photo, gap.as_bytes()].concat().repeat(5);
        // The properties of a photo would contradict the kind.
        assert_eq!((kind(&series), properties(&series)), (Some(Video), None), "{gap:?}");
    }
    let indexed = [b"\xff\xd8\xff\xe2\0\x06MPF\0", &photo[2..], &photo, &photo].concat();
    assert_eq!((kind(&indexed), kind(&photo.repeat(2))), (Some(Photo), Some(Photo)));
}
