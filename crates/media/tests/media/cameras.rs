//! Files with the structure of real cameras' output, and their variations. Each starts at 00:30 UTC,
//! which is 08:30 on the clock of the camera, at 31.204 N 121.471 E.

use custos_core::media::{FileProperties, TimeSource};
use custos_media::{Scanner, inspect};
use memchr::memmem;

use crate::constructed::{atom, gps_head};
use crate::{blocks, check_sparse, fixture, properties};

/// Name, and what [`summary`] must say.
const FILES: &str = "\
adpcm_ima_wav.mov: mp4 8164 h264 160 96 adpcm_ima_wav
android_end_time_1.mp4: mp4 12000 h264 160 96 00:30:00.000Z header-end
android_end_time_2.mp4: mp4 4000 h264 160 96 00:30:12.000Z header-end
date_wrong_weekday.avi: avi 2000 mjpeg 160 96 pcm_alaw 08:30:00.000Z local
day_tag_with_zone.mov: mp4 4000 h264 160 96 00:30:00.000Z zoned-tag
g726.avi: avi 2000 h264 160 96 adpcm_g726
gopro_outlier.mp4: mp4 4000 h264 160 96 00:30:00.000Z gps 31.2041 121.4711 31.2043 121.4713
interview.wav: wav 3000 pcm_s16le 08:30:00.000Z local
local_time.avi: avi 2000 mjpeg 160 96 pcm_alaw 08:30:00.000Z local
local_time_with_gps_time.mp4: mp4 4000 h264 160 96 00:30:00.000Z gps ROUTE
memo.amr: amr 1000 amr_nb
nmea_in_free_box.mp4: mp4 4000 h264 160 96 00:30:00.000Z gps ROUTE
novatek.mp4: mp4 4000 h264 160 96 00:30:00.000Z header ROUTE
novatek.ts: mpeg-ts 4000 h264 160 96 00:30:00.000Z gps ROUTE
novatek_degrees.mp4: mp4 4000 h264 160 96 00:30:00.000Z header ROUTE
novatek_integers.mp4: mp4 4000 h264 160 96 00:30:00.000Z header ROUTE
novatek_no_index.mp4: mp4 4000 h264 160 96 00:30:00.000Z header ROUTE
nvr_export.dav: dav 4000 h264 160 96 08:30:00.000Z local
nvr_program_stream.mp4: mpeg-ps 4000 h264 160 96
padding_first.mov: mp4 4000 h264 160 96 00:30:00.000Z header
photo.heic: heif hevc 160 96 00:30:00.000Z zoned-tag 31.2040 121.4710 31.2040 121.4710
photo.jpg: jpeg mjpeg 160 96 00:30:00.000Z zoned-tag 31.2040 121.4710 31.2040 121.4710
recorder.asf: asf 4000 wmv2 160 96 00:30:00.000Z header
voice_memo.3gp: mp4 3000 aac 00:30:00.000Z header";

pub(crate) fn camera(name: &str) -> Vec<u8> {
    fixture(&format!("../cameras/{name}"))
}

fn summary(file: &FileProperties) -> String {
    let corners = file.area.map(|it| [it.south_e7, it.west_e7, it.north_e7, it.east_e7]);
    let words = [
        Some(file.container.to_string()),
        file.duration_ms.map(|it| it.to_string()),
        file.video_codec.clone(),
        file.width.zip(file.height).map(|(width, height)| format!("{width} {height}")),
        file.audio_codec.clone(),
        file.captured_at.map(|it| it.to_string().replace("2026-03-10T", "")),
        file.time_source.map(|it| it.to_string()),
        corners.map(|it| it.map(|e7| format!("{:.4}", f64::from(e7) / 1e7)).join(" ")),
        file.incomplete.then(|| "incomplete".to_owned()),
    ];
    Vec::from_iter(words.into_iter().flatten())
        .join(" ")
        .replace("31.2040 121.4710 31.2043 121.4713", "ROUTE")
}

#[track_caller]
fn assert_ends(bytes: &[u8], expected: &str) {
    let found = summary(&properties(bytes).expect("recognized"));
    assert!(found.ends_with(expected), "{found:?} does not end with {expected:?}");
}

/// Overwrites bytes at an offset from an occurrence of `marker`.
fn patch(bytes: &mut [u8], marker: &[u8], occurrence: usize, offset: usize, new: &[u8]) {
    let at = memmem::find_iter(bytes, marker).nth(occurrence).expect("the marker") + offset;
    bytes[at..at + new.len()].copy_from_slice(new);
}

#[test]
fn camera_files_give_their_properties() {
    let lines = FILES.lines().filter_map(|it| it.split_once(": "));
    let read = lines
        .map(|(name, expected)| (name, expected, summary(&properties(&camera(name)).expect(name))));
    let wrong: Vec<_> = read.filter(|(_, expected, found)| expected != found).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn truncation_is_noticed() {
    for name in [
        "interview.wav",
        "memo.amr",
        "nvr_export.dav",
        "nvr_program_stream.mp4",
        "photo.heic",
        "recorder.asf",
    ] {
        let bytes = camera(name);
        assert_ends(&bytes[..bytes.len() * 7 / 8], "incomplete");
    }
}

#[test]
fn a_photo_is_whole_if_its_last_picture_ends() {
    // The end of a thumbnail is not that of the picture.
    let photo = [b"\xff\xd8\xff\xe0\0\x06\xff\xd8\xff\xd9", &camera("photo.jpg")[2..]].concat();
    let is_cut = |parts: &[&[u8]]| properties(&parts.concat()).expect("recognized").incomplete;
    for length in 4..photo.len() {
        assert!(is_cut(&[&photo[..length]]), "{length}");
    }
    // Recovered files are padded, and phones append data and videos.
    for trailer in [&[][..], &[0; 100_000], &[0xff; 500], b"SEFT", &fixture("clip.mp4")] {
        assert!(!is_cut(&[&photo, trailer]), "{}", trailer.len());
    }
    assert!(is_cut(&[&photo[..3000], &[0; 100_000]]));
    assert!(is_cut(&[&photo, &camera("photo.jpg")[..3000]]));
    let (heic, more) = (camera("photo.heic"), atom(b"mdat", &[&[1; 100]]));
    assert!(is_cut(&[&heic, &more[..50]]) && !is_cut(&[&heic, &more, b"a vendor's trailer"]));
}

#[test]
fn a_large_photo_needs_only_its_first_and_last_block() {
    let mut photo = camera("photo.jpg");
    patch(&mut photo, b"\xff\xc0", 0, 5, &[12, 0, 16, 0]);
    let (head, end) = photo.split_at(photo.len() - 2);
    let (file, blocks) = check_sparse(5 << 20, &[(0, head), ((5 << 20) - 2, end)]);
    assert_eq!((file.map(|it| (it.width, it.incomplete)), blocks), (Some((Some(4096), false)), 2));
}

#[test]
fn a_late_first_fix_does_not_move_the_start() {
    let mut gopro = camera("local_time_with_gps_time.mp4");
    (0..3).for_each(|number| patch(&mut gopro, b"GPSF", number, 11, &[0]));
    let expected = "00:30:00.000Z gps 31.2043 121.4713 31.2043 121.4713";
    assert_ends(&gopro, expected);
    let local_header = &gopro[memmem::find(&gopro, b"mvhd").expect("a header")..][..12];
    for (name, fix) in [
        ("novatek.mp4", b"ANE\0"),
        ("novatek_no_index.mp4", b"ANE\0"),
        ("nmea_in_free_box.mp4", b"RMC,"),
    ] {
        let mut bytes = camera(name);
        patch(&mut bytes, b"mvhd", 0, 0, local_header);
        (0..3).for_each(|_| patch(&mut bytes, fix, 0, 0, b"V"));
        assert_ends(&bytes, expected);
    }
}

#[test]
fn a_receiver_that_is_1024_weeks_behind_is_corrected() {
    let mut bytes = camera("local_time_with_gps_time.mp4");
    (0..4).for_each(|number| patch(&mut bytes, b"GPSU", number, 8, b"060725"));
    assert_ends(&bytes, "96 00:30:00.000Z gps ROUTE");
}

#[test]
fn a_position_that_cannot_be_reached_is_left_out() {
    let areas = [
        "31.2041 121.4711 31.2043 121.4713",
        "ROUTE",
        "ROUTE",
        "31.2040 121.4710 31.2042 121.4712",
    ];
    for name in ["novatek.mp4", "novatek_no_index.mp4", "novatek.ts"] {
        for (number, area) in areas.into_iter().enumerate() {
            let mut bytes = camera(name);
            patch(&mut bytes, b"ANE\0", number, 4, &3114f32.to_le_bytes());
            assert_ends(&bytes, area);
        }
    }
}

#[test]
fn dashcam_layouts_give_the_same_position() {
    let words = |values: &[u32]| values.iter().flat_map(|it| it.to_le_bytes()).collect::<Vec<_>>();
    let (clock, date) = (words(&[0, 30, 0, b'A'.into()]), words(&[26, 3, 10]));
    let singles =
        words(&[3112.24f32.to_bits(), b'S'.into(), 12128.26f32.to_bits(), b'W'.into(), 0, 0]);
    let doubles = [3112.24f64.to_bits(), b'S'.into(), 12128.26f64.to_bits(), b'W'.into(), 0, 0];
    let text = b"\0\0XKZD\xfe\xfe20260310083000\x0c               S31122400W121282600";
    let records = [
        [&[0; 36][..], &clock, &singles, &date].concat(),
        [&[0; 36][..], &clock, &doubles.map(u64::to_le_bytes).concat(), &date].concat(),
        [&[0; 6][..], &text.map(|it| it ^ 0xaa)].concat(),
        b"$GPRMC,003000.00,A,3112.2400,S,12128.2600,W,1.2,45.0,100326,,,A*6D".to_vec(),
    ];
    for record in records {
        let sample = atom(b"free", &[b"GPS ", &record]);
        let head = |at| gps_head(b"gps ", sample.len() as u32, &[at]);
        let bytes = [head(head(0).len() as u32), sample.clone()].concat();
        assert_ends(&bytes, "-31.2040 -121.4710 -31.2040 -121.4710");
    }
}

#[test]
fn rare_gps_packets_are_found_in_pieces_of_any_size() {
    let null_packets = [&[0x47, 0x1f, 0xff, 0x10][..], &[0xff; 184]].concat().repeat(40);
    let bytes: Vec<u8> =
        camera("novatek.ts").chunks(188).flat_map(|it| [it, &null_packets].concat()).collect();
    // The last one is a resumed upload.
    for (start, length) in [(0, 100), (0, 16_384), (0, bytes.len()), (65_536, 5000)] {
        let mut scanner = Scanner::default();
        bytes[start..].chunks(length).for_each(|it| scanner.push(it));
        let file = inspect(bytes.len() as u64, &scanner, &mut blocks(&bytes)).expect("recognized");
        assert!(summary(&file).ends_with("00:30:00.000Z gps ROUTE"), "{length}: {file:?}");
    }
}

#[test]
fn a_photo_without_an_offset_has_local_time() {
    let mut bytes = camera("photo.jpg");
    patch(&mut bytes, b"+08:00", 0, 0, b"   :  ");
    let file = properties(&bytes).expect("recognized");
    assert_eq!(
        (file.captured_at, file.time_source),
        ("2026-03-10T08:30:00Z".parse().ok(), Some(TimeSource::Local))
    );
}

#[test]
fn long_sound_files_need_one_block() {
    let mut wav = camera("interview.wav");
    patch(&mut wav, b"data", 0, 4, &(48_000u32 * 1000).to_le_bytes());
    let cases = [
        (wav.len() as u64 + 48_000 * 999, wav, Some(3_000_000)),
        (6 + 13 * 180_000, b"#!AMR\n".to_vec(), Some(3_600_000)),
    ];
    for (size, head, duration_ms) in cases {
        let (file, blocks) = check_sparse(size, &[(0, &head)]);
        assert_eq!(
            (file.map(|it| (it.duration_ms, it.incomplete)), blocks),
            (Some((duration_ms, false)), 1)
        );
    }
}
