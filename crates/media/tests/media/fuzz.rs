//! A mutation fuzzer. `CUSTOS_TEST_SEED` repeats a run; `CUSTOS_TEST_LONG` extends it 100-fold.

use fastrand::Rng;

use crate::{check, check_sparse, constructed, fixture, playback, real};

const ROUNDS: usize = 5000;

/// Offsets of what looks like a box, chunk, element, packet, start code or sentence.
fn headers(bytes: &[u8]) -> Vec<usize> {
    let is_header = |window: &[u8]| {
        window.iter().all(u8::is_ascii_alphanumeric)
            || matches!(
                window,
                [0, 0, 1, _] | [0x47, 0x40..0x60, ..] | [0x80..=0xff, 0x81..0x89, ..]
            )
    };
    (0..).zip(bytes.windows(4)).filter_map(|(at, window)| is_header(window).then_some(at)).collect()
}

fn mutate(rng: &mut Rng, bytes: &mut Vec<u8>, headers: &[usize]) -> Option<()> {
    let header = *rng.choice(headers)?;
    let field = (header + 4 * rng.usize(..8)).saturating_sub(4);
    let near = header + rng.usize(..40);
    let number = rng.choice([0, 1, 7, 8, 16, 0xffff, 0x01ff_ffff, 1 << 31, u32::MAX])?;
    match rng.u8(..12) {
        0 | 1 => bytes.get_mut(field..field + 4)?.copy_from_slice(&number.to_be_bytes()),
        2 => bytes.get_mut(field..field + 4)?.copy_from_slice(&number.to_le_bytes()),
        3 => bytes.get_mut(near..near + 8)?.fill(rng.choice([0, 0xff])?),
        4 => bytes.truncate(near),
        5 => {
            let part = bytes.get(*rng.choice(headers)?..)?.get(..rng.usize(4..64))?.to_vec();
            bytes.get_mut(header..header + part.len())?.copy_from_slice(&part);
        }
        6 => *bytes.get_mut(near)? = *rng.choice(b"09.,+-e*")?,
        7 => *rng.choice(bytes.iter_mut())? = rng.u8(..),
        8 if near < bytes.len() => _ = bytes.drain(header..near),
        _ => *bytes.get_mut(near)? ^= 1 << rng.u8(..8),
    }
    Some(())
}

/// Lets a mutated sentence or program table reach its parser.
fn repair_checksum(bytes: &mut [u8]) -> Option<()> {
    if bytes[0] == b'$' {
        let end = memchr::memchr(b'*', bytes).filter(|&end| end < 100)?;
        let sum = bytes[1..end].iter().fold(0, |sum, byte| sum ^ byte);
        bytes.get_mut(end + 1..end + 3)?.copy_from_slice(format!("{sum:02X}").as_bytes());
    } else if let [2, 0xb0, length, ..] = *bytes {
        let (section, sum) = bytes.get_mut(..3 + usize::from(length))?.split_last_chunk_mut()?;
        *sum = mpeg2ts_reader::mpegts_crc::sum32(section).to_be_bytes();
    }
    Some(())
}

#[test]
fn mutated_files_stay_within_the_limits() {
    let seed = std::env::var("CUSTOS_TEST_SEED")
        .map_or_else(|_| fastrand::u64(..), |seed| seed.parse().expect("a number"));
    println!("CUSTOS_TEST_SEED={seed}");
    let mut rng = Rng::with_seed(seed);
    let files = real::FILES.iter().map(|file| fixture(file.0)).chain(constructed::gps_files());
    let others = [
        "gopro_outlier.mp4",
        "nmea_in_free_box.mp4",
        "nvr_export.dav",
        "nvr_program_stream.mp4",
        "photo.heic",
        "photo.jpg",
    ];
    let files = files.chain(others.map(|name| fixture(&format!("../cameras/{name}"))));
    let files: Vec<_> = files.map(|bytes| (headers(&bytes), bytes)).collect();
    let factor = custos_testkit::short_or_long(1, 100);
    for (headers, original) in files.iter().cycle().take(ROUNDS * factor) {
        let mut bytes = original.clone();
        for _ in 0..rng.u8(1..10) {
            mutate(&mut rng, &mut bytes, headers);
        }
        for at in memchr::memchr2_iter(b'$', 2, &bytes.clone()) {
            repair_checksum(&mut bytes[at..]);
        }
        if rng.u8(..) == 0 {
            // Huge sizes and offsets are plausible in a huge file.
            check_sparse(u64::MAX >> rng.u8(..40), &[(0, &bytes)]);
        } else if let Some(info) = check(&bytes) {
            playback::check_any(&bytes, &info, rng.u64(..2000));
        }
    }
}
