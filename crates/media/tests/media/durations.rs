//! Streams that state no duration.

use custos_core::media::FileProperties;
use custos_media::{Scanner, inspect};

use crate::cameras::camera;
use crate::{blocks, encode, fixture, properties};

/// Returns the properties after an upload in pieces, and the number of blocks that were read again.
fn uploaded(bytes: &[u8], piece_bytes: usize) -> (FileProperties, usize) {
    let (mut scanner, mut count) = (Scanner::default(), 0);
    bytes.chunks(piece_bytes).for_each(|it| scanner.push(it));
    let file = inspect(bytes.len() as u64, &scanner, &mut |index| {
        count += 1;
        blocks(bytes)(index)
    });
    (file.expect("recognized"), count)
}

#[track_caller]
fn assert_lasts(file: &FileProperties, ms: u64) {
    let is_right = file.duration_ms.is_some_and(|it| it.abs_diff(ms) <= ms / 50);
    assert!(is_right && !file.incomplete, "not {ms} ms: {file:?}");
}

#[test]
fn joined_program_streams_last_as_long_as_their_parts() {
    let formats =
        ["mpeg", "vob -bf 2 -vf noise=alls=90:allf=t -q:v 1", "vob -c:v libx264", "vob -vn"];
    // The clock of the last part overflows.
    let parts = ["-t 3", "-t 5", "-t 4 -output_ts_offset 900", "-t 4 -output_ts_offset 95443"];
    let outputs = formats.map(|format| parts.map(|part| format!("{part} -f {format}")));
    let Some(files) = encode(outputs.as_flattened()) else { return };
    for (format, parts) in formats.iter().zip(files.chunks(parts.len())) {
        for order in [&[3][..], &[0, 0], &[0, 1], &[1, 0], &[0, 2], &[2, 0], &[1, 3, 0, 0, 2]] {
            println!("{format}: {order:?}");
            let bytes = Vec::from_iter(order.iter().map(|&it| &parts[it][..])).concat();
            let ms = order.iter().map(|&it| [3000, 5000, 4000, 4000][it]).sum();
            assert_lasts(&properties(&bytes).expect("recognized"), ms);
            assert_lasts(&uploaded(&bytes, 5000).0, ms);
        }
    }
}

#[test]
fn a_still_picture_that_fills_few_packets_is_no_gap() {
    let still = "-vf fps=2,trim=end=4,noise=alls=90:allf=t,tpad=stop=-1 -g 999 -t 400";
    let Some(files) = encode(&[format!("{still} -an -c:v libx264 -f vob")]) else { return };
    assert_lasts(&properties(&files[0]).expect("recognized"), 400_000);
}

#[test]
fn an_upload_finds_every_restart_without_reading_the_file_again() {
    let speech = [&[0x3c; 32][..], &[0x44; 6], &[0x7c; 8]].concat().repeat(10_000);
    for (bytes, ms, blocks_max) in [
        (fixture("clip.ts").repeat(100), 200_000, 1),
        (fixture("hevc.m2ts").repeat(100), 200_000, 2),
        ([b"#!AMR\n", &speech[..]].concat(), 2_000_000, 1),
        // The pictures at the end of each part are counted.
        (camera("nvr_program_stream.mp4").repeat(100), 400_000, 13),
    ] {
        let (file, blocks) = uploaded(&bytes, 16_384);
        assert_eq!((file.duration_ms, file.incomplete), (Some(ms), false), "{file:?}");
        assert!(blocks <= blocks_max, "{blocks} blocks: {file:?}");
    }
}

#[test]
fn uploads_in_any_pieces_and_resumed_ones_agree_with_a_search() {
    let cameras = ["b_frames.ts", "clock_restart.ts", "nvr_program_stream.mp4"].map(camera);
    let others = ["clip.ts", "hevc.m2ts", "mpeg2.ts"].map(fixture);
    let speech = [&b"#!AMR\n"[..], &[0x3c; 6400], &[0x7c; 9], &[0x3c; 6400]].concat();
    for whole in cameras.into_iter().chain(others).chain([speech]) {
        let mut holed = whole.clone();
        holed[5000..5400].fill(0);
        for bytes in [&whole[..], &whole.repeat(2), &whole[..whole.len() - 500], &holed] {
            let expected = properties(bytes).expect("recognized");
            for piece_bytes in [1, 187, 700, 16_384] {
                assert_eq!(uploaded(bytes, piece_bytes).0, expected, "{piece_bytes}");
            }
            let mut resumed = Scanner::default();
            resumed.push(&bytes[bytes.len() / 2..]);
            assert_eq!(inspect(bytes.len() as u64, &resumed, &mut blocks(bytes)), Some(expected));
        }
    }
}

#[test]
fn an_mp4_without_a_duration_in_its_headers_lasts_as_long_as_its_tracks() {
    let Some(files) = encode(&["-t 4 -c:v mpeg4 -f mp4".to_owned()]) else { return };
    for unknown in [0, 0xff] {
        let mut bytes = files[0].clone();
        for (kind, offset) in [(b"mvhd", 20), (b"tkhd", 24), (b"mdhd", 20)] {
            for at in memchr::memmem::find_iter(&files[0], kind) {
                bytes[at + offset..][..4].fill(unknown);
            }
            assert_lasts(&properties(&bytes).expect("recognized"), 4000);
        }
    }
}

#[test]
fn a_file_whose_header_was_never_completed_lasts_as_long_as_its_tracks() {
    let formats = [
        "avi",
        "avi -vn -c:a pcm_s16le",
        "avi -vn",
        "asf",
        "asf -vn",
        "matroska -c:v mpeg4",
        "wav",
    ];
    let Some(files) = encode(&formats.map(|it| format!("-t 8 -seekable 0 -f {it}"))) else {
        return;
    };
    for (format, bytes) in formats.iter().zip(files) {
        let read = properties(&bytes).expect(format);
        assert!(read.duration_ms.is_some_and(|it| it.abs_diff(8000) < 150), "{format}: {read:?}");
        assert_eq!(uploaded(&bytes, 7).0, read, "{format}");
    }
}

#[test]
fn the_frames_of_a_large_unfinished_avi_are_counted_during_its_upload() {
    let options = "-t 8 -seekable 0 -s 320x240 -c:v rawvideo -f avi";
    let Some(files) = encode(&[options.to_owned()]) else { return };
    // Recorders reserve space in advance.
    let (file, blocks) = uploaded(&[&files[0][..], &[0; 9000]].concat(), 16_384);
    assert!(
        file.duration_ms.is_some_and(|it| it.abs_diff(8000) <= 40) && blocks == 1,
        "{blocks}: {file:?}"
    );
}
