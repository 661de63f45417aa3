//! The files that `files/generate.sh` writes.

use custos_core::media::Format::{self, Avi, Matroska, Mp4, MpegTs};
use custos_core::media::{Area, FileProperties};

use crate::{ROUTE, check, fixture, properties};

const POINT: Area = Area { north_e7: ROUTE.south_e7, east_e7: ROUTE.west_e7, ..ROUTE };

/// Durations of TS and AVI are those of the video stream.
pub(crate) const FILES: [(&str, Format, u64, &str, Option<Area>); 15] = [
    ("clip.mp4", Mp4, 2000, "h264 64 48 aac", Some(POINT)),
    ("clip.mkv", Matroska, 2128, "h264 64 48 aac", Some(POINT)),
    ("clip.ts", MpegTs, 2000, "h264 64 48 aac", None),
    ("clip.avi", Avi, 2000, "h264 64 48 aac", None),
    ("clip.mov", Mp4, 2000, "h264 64 48 aac", Some(POINT)),
    ("apple.mov", Mp4, 2000, "h264 64 48 aac", Some(POINT)),
    ("fragments.mp4", Mp4, 2000, "h264 64 48", None),
    ("live.webm", Matroska, 2000, "vp9 64 48", None),
    ("hevc.m2ts", MpegTs, 2000, "hevc 66 50 aac", None),
    ("mpeg2.ts", MpegTs, 2000, "mpeg2video 64 48 mp3", None),
    ("mpeg4.ts", MpegTs, 2000, "mpeg4 64 48", None),
    ("route.mp4", Mp4, 2000, "h264 64 48 aac", Some(ROUTE)),
    ("route.mkv", Matroska, 2128, "h264 64 48 aac", Some(ROUTE)),
    ("route-fragments.mp4", Mp4, 2000, "h264 64 48", Some(ROUTE)),
    ("route.ts", MpegTs, 2000, "h264 64 48 aac", Some(ROUTE)),
];

#[test]
fn healthy_files_give_all_properties() {
    for (name, container, duration_ms, streams, area) in FILES {
        let mut words = streams.split(' ');
        let expected = FileProperties {
            container,
            duration_ms: Some(duration_ms),
            captured_at: "2026-03-01T08:00:00Z"
                .parse()
                .ok()
                .filter(|_| container != MpegTs || area.is_some()),
            video_codec: words.next().map(str::to_owned),
            width: words.next().and_then(|word| word.parse().ok()),
            height: words.next().and_then(|word| word.parse().ok()),
            audio_codec: words.next().map(str::to_owned),
            area,
            ..FileProperties::default()
        };
        assert_eq!(check(&fixture(name)), Some(expected), "{name}");
    }
}

#[test]
fn truncated_files_give_what_is_known() {
    for (name, ..) in FILES {
        let bytes = fixture(name);
        let info = check(&bytes[..bytes.len() - 301]).expect(name);
        assert!(info.incomplete && info.width.is_some(), "{name}: {info:?}");
    }
    let without_moov = FileProperties { incomplete: true, ..FileProperties::of_format(Mp4) };
    assert_eq!(check(&fixture("clip.mp4")[..2000]), Some(without_moov));
}

#[test]
fn a_transport_stream_can_start_within_a_packet() {
    for name in ["route.ts", "hevc.m2ts"] {
        let bytes = fixture(name);
        let whole = check(&bytes).expect(name);
        assert_eq!(
            check(&bytes[100..]),
            Some(FileProperties { incomplete: true, ..whole }),
            "{name}"
        );
    }
}

#[test]
fn other_content_is_not_recognized() {
    let others: [&[u8]; 6] = [
        b"",
        b"\0\0\0\x14ftypcrx \0\0\0\0isom",
        b"The free box holds nothing.\n",
        b"RIFF\0\0\0\0WEBPVP8 ",
        b"The mdat box holds frames.\n",
        &[b'G'; 2000],
    ];
    assert!(others.iter().all(|bytes| properties(bytes).is_none()));
    let mut noise = vec![0; 200_000];
    fastrand::Rng::with_seed(1).fill(&mut noise);
    // Each call tries all offsets within a packet.
    assert!(noise.windows(1400).step_by(188).all(|head| properties(head).is_none()));
}

#[test]
fn a_false_signature_gives_no_properties() {
    for (name, length) in [("clip.mp4", 32), ("clip.mkv", 40), ("clip.avi", 12)] {
        let info = check(&[&fixture(name)[..length], &fixture("clip.ts")].concat()).expect(name);
        assert_eq!(
            info,
            FileProperties { incomplete: true, ..FileProperties::of_format(info.container) }
        );
    }
}
