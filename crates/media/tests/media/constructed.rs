//! Hostile files, and GPS formats that FFmpeg does not write.

use custos_media::{BLOCK_BYTES, probe};
use memchr::memmem;

use crate::{ROUTE, check, check_sparse, check_virtual, fixture};

const FTYP: &[u8] = b"\0\0\0\x10ftypisom\0\0\0\0";
const GIB: u64 = 1 << 30;

fn words(values: &[u32]) -> Vec<u8> {
    values.iter().flat_map(|value| value.to_be_bytes()).collect()
}

pub(crate) fn atom(kind: &[u8], parts: &[&[u8]]) -> Vec<u8> {
    let body = parts.concat();
    [&words(&[body.len() as u32 + 8]), kind, &body].concat()
}

/// Everything before the samples of a file with one GPS track.
pub(crate) fn gps_head(format: &[u8], sample_bytes: u32, offsets: &[u32]) -> Vec<u8> {
    let count = offsets.len() as u32;
    let table = atom(
        b"stbl",
        &[
            &atom(b"stsd", &[&words(&[0, 1]), &atom(format, &[])]),
            &atom(b"stsc", &[&words(&[0, 1, 1, 1, 1])]),
            &atom(b"stsz", &[&words(&[0, 0, count]), &words(&vec![sample_bytes; offsets.len()])]),
            &atom(b"stco", &[&words(&[0, count]), &words(offsets)]),
        ],
    );
    let handler = atom(b"hdlr", &[&[0; 8], b"text"]);
    let media = atom(b"mdia", &[&atom(b"mdhd", &[&[0; 24]]), &handler, &atom(b"minf", &[&table])]);
    let mut movie = atom(b"trak", &[&atom(b"tkhd", &[&[0; 84]]), &media]);
    if format == b"gps " {
        let index: Vec<_> = offsets.iter().flat_map(|&at| [at, sample_bytes]).collect();
        movie.extend(atom(format, &[&words(&[0x101, count]), &words(&index)]));
    }
    [FTYP, &atom(b"moov", &[&movie]), b"\0\0\0\0mdat"].concat()
}

fn minutes(degrees: f64) -> f32 {
    (degrees.trunc() * 100.0 + degrees.fract() * 60.0).abs() as f32
}

fn camm(north: f64, east: f64, fix: u8) -> Vec<u8> {
    let position = [north, east].map(f64::to_le_bytes).concat();
    [&[0, 0, 6, 0][..], &[0; 8], &[fix, 0, 0, 0], &position, &[0; 28]].concat()
}

fn novatek(north: f64, east: f64, fix: u8) -> Vec<u8> {
    let position = [north, east].map(minutes).map(f32::to_le_bytes).concat();
    atom(b"free", &[b"GPS ", &[0; 28], if fix == 0 { b"VNW\0" } else { b"ANW\0" }, &position])
}

fn rmc(north: f64, east: f64, fix: u8) -> Vec<u8> {
    let (north, west, status) = (minutes(north), minutes(east), if fix == 0 { 'V' } else { 'A' });
    let body = format!("GPRMC,080000,{status},{north:07.2},N,{west:08.2},W,,,010326,,");
    format!("${body}*{:02X}", body.bytes().fold(0, |sum, byte| sum ^ byte)).into()
}

fn gpmf(before: &[u8], position: [f64; 2], after: &[u32]) -> Vec<u8> {
    let position = words(&position.map(|degrees| (degrees * 1e7) as i32 as u32));
    let head = b"DEVC\0\x01\0\x3cSTRM\0\x01\0\x34SCALl\x04\0\x01";
    [&head[..], &words(&[10_000_000]), before, &position, &words(after)].concat()
}

fn gps5(north: f64, east: f64, fix: u8) -> Vec<u8> {
    let before = [&b"GPSFL\x04\0\x01\0\0\0"[..], &[fix], b"GPS5l\x14\0\x01"].concat();
    gpmf(&before, [north, east], &[0; 3])
}

fn gps9(north: f64, east: f64, fix: u8) -> Vec<u8> {
    gpmf(b"GPS9?\x20\0\x01", [north, east], &[0, 0, 0, 0, 0, fix.into()])
}

pub(crate) fn gps_files() -> [Vec<u8>; 5] {
    let file = |format, encode: fn(f64, f64, u8) -> Vec<u8>| {
        let samples = [(48.5, -2.25, 3), (0.0, 0.0, 3), (9.0, -9.0, 0), (48.75, -2.0, 3)]
            .map(|(north, east, fix)| encode(north, east, fix));
        let (start, size) = (gps_head(format, 0, &[0; 4]).len() as u32, samples[0].len() as u32);
        [gps_head(format, size, &[0, 1, 2, 3].map(|n| start + n * size)), samples.concat()].concat()
    };
    [
        file(b"camm", camm),
        file(b"gps ", novatek),
        file(b"text", rmc),
        file(b"gpmd", gps5),
        file(b"gpmd", gps9),
    ]
}

#[test]
fn only_valid_fixes_count() {
    let found = gps_files().map(|bytes| check(&bytes).map(|info| (info.area, info.incomplete)));
    assert_eq!(found, [Some((Some(ROUTE), false)); 5]);
}

/// Returns the area of a file with a text track, whose samples are `distance` bytes apart.
fn area_of_texts(samples: &[Vec<u8>], distance: u32) -> Option<custos_core::media::Area> {
    let offsets = Vec::from_iter((1..=samples.len() as u32).map(|it| it * distance));
    let mut head = gps_head(b"tx3g", 0, &offsets);
    let sizes = words(&Vec::from_iter(samples.iter().map(|it| it.len() as u32)));
    let at = memmem::find(&head, b"stsz").expect("a table") + 16;
    head[at..at + sizes.len()].copy_from_slice(&sizes);
    let mut parts = vec![(0, &head[..])];
    parts.extend(offsets.iter().zip(samples).map(|(at, it)| (u64::from(*at), &it[..])));
    check_sparse(parts.len() as u64 * u64::from(distance), &parts).0?.area
}

#[test]
fn a_sentence_counts_whatever_precedes_it_if_its_checksum_is_right() {
    let prefixes: [&[u8]; 6] = [
        b"$",
        b"",
        b"\0\x70gsensori,4,512,-3,7,99;",
        b"[1772352000]$GPRMC,$",
        b"\xff*\0",
        &[b'x'; 900],
    ];
    let mut wrong = rmc(48.5, -2.5, 3);
    wrong[7] ^= 1;
    for prefix in prefixes {
        let sentences = [rmc(48.5, -2.25, 3), wrong.clone(), rmc(48.75, -2.0, 3)];
        let samples = sentences.map(|it| [prefix, &it[1..], b";CAR,0,0"].concat());
        assert_eq!(area_of_texts(&samples, 2000), Some(ROUTE), "{}", prefix.escape_ascii());
    }
}

#[test]
fn sentences_are_found_among_many_sensor_readings() {
    let mut samples = vec![b"gsensori,4,512,-3,7,99;".to_vec(); 20];
    samples[4].extend(rmc(48.5, -2.25, 3));
    samples[14].extend(rmc(48.75, -2.0, 3));
    assert_eq!(area_of_texts(&samples, 100_000), Some(ROUTE));
}

#[test]
fn long_tracks_are_sampled_within_the_budget() {
    for (count, expected_blocks) in [(100, 1 + 3 + 12), (4000, 1 + 192)] {
        let offsets: Vec<u32> = (1..=count).map(|n| n << 20).collect();
        let (head, end) = (gps_head(b"camm", 60, &offsets), u64::from(count) << 20);
        let (first, last) = (camm(48.5, -2.25, 3), camm(48.75, -2.0, 3));
        let (info, blocks) = check_sparse(end + 60, &[(0, &head), (1 << 20, &first), (end, &last)]);
        assert_eq!(info.map(|info| (info.area, info.incomplete)), Some((Some(ROUTE), false)));
        assert_eq!(blocks, expected_blocks);
    }
}

#[test]
fn a_moov_of_4_gib_takes_two_blocks() {
    let clip = fixture("clip.mp4");
    let at = memmem::rfind(&clip, b"moov").expect("moov");
    let (before, body) = (&clip[..at - 4], &clip[at + 4..]);
    let moov = [words(&[1]), b"moov".into(), words(&[1, body.len() as u32])].concat();
    let mut head = [before, &moov, b"\xff\xff\xff\xf0free"].concat();
    let body_start = before.len() as u64 + 4 * GIB;
    let size = body_start + body.len() as u64;
    assert_eq!(
        check_sparse(size, &[(0, &head), (body_start, body)]),
        (crate::properties(&clip), 2)
    );

    head.resize(BLOCK_BYTES, 0);
    let mut calls = 0;
    let unreadable = probe(size, &mut |index| {
        calls += 1;
        (index == 0).then(|| head.clone())
    });
    assert_eq!((unreadable.map(|info| info.incomplete), calls), (Some(true), 2));
}

#[test]
fn huge_counts_are_damage() {
    for (name, kind, offset) in [("route.mp4", b"stsz", 12), ("fragments.mp4", b"trun", 8)] {
        let mut bytes = fixture(name);
        let at = memmem::rfind(&bytes, kind).expect(name) + offset;
        bytes[at..at + 4].fill(0xff);
        assert!(check(&bytes).expect(name).incomplete, "{name}");
    }
}

#[test]
fn endless_and_deeply_nested_structures_end_at_a_limit() {
    let mkv = b"\x1a\x45\xdf\xa3\x87\x42\x82\x84webm\x18\x53\x80\x67\xff";
    let avi = b"RIFF\xff\xff\xff\xffAVI ";
    let packets = (0..8192).map(|pid| words(&[0x4740_0010 | pid << 8]).repeat(47));
    let every_pid = packets.collect::<Vec<_>>().concat();
    let cases: [(&[u8], &[u8], usize); 9] = [
        (FTYP, b"\0\0\0\x08free", 25),
        (FTYP, b"\0\x01\0\0free", 256),
        (FTYP, b"\0\0\0\0moov", 1),
        (mkv, b"\xec\x80", 7),
        (mkv, b"\x73\x73\xff", 1),
        (mkv, b"\x1f\x43\xb6\x75\xff", 18),
        (avi, b"JUNK\0\0\0\0", 25),
        (avi, b"LIST\xff\xff\xff\xffhdrl", 1),
        (b"", &every_pid, 64),
    ];
    for (case, (head, pattern, blocks_max)) in cases.into_iter().enumerate() {
        let bytes = [head, &pattern.repeat(BLOCK_BYTES / pattern.len() + 2)].concat();
        let (info, blocks) = check_virtual(8 * GIB, |start, block| {
            let in_pattern = (start as usize).checked_sub(head.len());
            let at = in_pattern.map_or(0, |at| head.len() + at % pattern.len());
            block.copy_from_slice(&bytes[at..at + BLOCK_BYTES]);
        });
        assert!(info.expect("recognized").incomplete, "case {case}");
        assert!(blocks <= blocks_max, "case {case} read {blocks} blocks");
    }
}
