//! Position formats. Each function extends the bounding box and ignores data without a valid fix.

use custos_core::media::Area;
use nmea::{ParseResult, SENTENCE_MAX_LEN, sentences::rmc::RmcStatusOfFix};

use crate::BLOCK_BYTES;
use crate::Properties;
use crate::fields::{array, be, le32, text};
use crate::reader::{BLOCK, Reader};

const TRACK_POINTS_MAX: usize = 1 << 16;

pub(crate) type Decoder = fn(&mut Properties, &[u8]) -> Option<()>;

fn add(info: &mut Properties, latitude: f64, longitude: f64) -> Option<()> {
    let (north, east) = ((latitude * 1e7).round() as i32, (longitude * 1e7).round() as i32);
    (latitude.abs() <= 90.0 && longitude.abs() <= 180.0 && (north, east) != (0, 0)).then(|| {
        if info.track.len() < TRACK_POINTS_MAX && info.track.last() != Some(&[north, east]) {
            info.track.push([north, east]);
        }
        let point = Area { south_e7: north, west_e7: east, north_e7: north, east_e7: east };
        let area = info.area.get_or_insert(point);
        area.south_e7 = area.south_e7.min(north);
        area.north_e7 = area.north_e7.max(north);
        area.west_e7 = area.west_e7.min(east);
        area.east_e7 = area.east_e7.max(east);
    })
}

/// Converts `DDDMM.MMM` to degrees.
fn from_minutes(value: f64) -> f64 {
    (value / 100.0).trunc() + value % 100.0 / 60.0
}

/// ISO 6709 text, such as `+48.8577+002.2950/`.
pub(crate) fn iso_6709(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let mut rest = text(bytes);
    let mut angle = |degree_digits: usize| {
        let digits = rest.strip_prefix(['+', '-'])?;
        let length = digits.bytes().take_while(|c| c.is_ascii_digit() || *c == b'.').count();
        let value: f64 = rest[..=length].parse().ok()?;
        rest = &digits[length..];
        match digits[..length].find('.').unwrap_or(length).saturating_sub(degree_digits) {
            0 => Some(value),
            2 => Some(from_minutes(value)),
            4 => Some(from_minutes((value / 100.0).trunc()) + value % 100.0 / 3600.0),
            _ => None,
        }
    };
    add(info, angle(2)?, angle(3)?)
}

/// The 3GPP `loci` box: version, language, name, role, and 16.16 fixed-point coordinates.
pub(crate) fn loci(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let name = bytes.get(6..)?;
    let unit = if matches!(name, [0xfe, 0xff, ..] | [0xff, 0xfe, ..]) { 2 } else { 1 };
    let role = unit * (1 + name.chunks(unit).position(|c| c.iter().all(|&byte| byte == 0))?);
    let angle = |at| Some(f64::from(i32::from_be_bytes(array(name, at)?)) / 65536.0);
    add(info, angle(role + 5)?, angle(role + 1)?)
}

/// NMEA RMC and GGA sentences with a correct checksum, anywhere in `bytes`.
pub(crate) fn nmea(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    for at in memchr::memchr_iter(b'$', bytes) {
        if matches!(bytes.get(at + 3..at + 7), Some(b"RMC," | b"GGA,")) {
            nmea_sentence(info, &bytes[at..bytes.len().min(at + SENTENCE_MAX_LEN)]);
        }
    }
    Some(())
}

fn nmea_sentence(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let sentence = bytes.get(..memchr::memchr(b'*', bytes)? + 3).filter(|s| s.is_ascii())?;
    match nmea::parse_bytes(sentence).ok()? {
        ParseResult::RMC(fix) if fix.status_of_fix != RmcStatusOfFix::Invalid => {
            add(info, fix.lat?, fix.lon?)
        }
        ParseResult::GGA(fix) if fix.fix_type?.is_valid() => {
            add(info, fix.latitude?, fix.longitude?)
        }
        _ => None,
    }
}

/// Searches evenly spread blocks for NMEA sentences.
pub(crate) fn sample_nmea(file: &mut Reader, info: &mut Properties) {
    file.sample(file.size.div_ceil(BLOCK), 1, |file, index| {
        nmea(info, &file.read(&(index * BLOCK..file.size), BLOCK_BYTES)?)
    });
}

/// A Camera Motion Metadata packet of type 5 (position) or 6 (time, fix type, position).
pub(crate) fn camm(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let angle = |at| array(bytes, at).map(f64::from_le_bytes);
    match le32(bytes, 0)? >> 16 {
        5 => add(info, angle(4)?, angle(12)?),
        6 if le32(bytes, 12)? >= 2 => add(info, angle(16)?, angle(24)?),
        _ => None,
    }
}

/// A Novatek `freeGPS` box. The offset of the record depends on the firmware.
pub(crate) fn novatek(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let body = bytes.get(4..)?.strip_prefix(b"freeGPS ")?;
    let fix = body.windows(12).find(|w| matches!(w, [b'A', b'N' | b'S', b'E' | b'W', 0, ..]))?;
    let angle = |at, hemisphere| {
        let value = f64::from(f32::from_le_bytes(array(fix, at)?));
        let sign = if matches!(hemisphere, b'S' | b'W') { -1.0 } else { 1.0 };
        (value >= 0.0 && value % 100.0 < 60.0).then(|| sign * from_minutes(value))
    };
    add(info, angle(4, fix[1])?, angle(8, fix[2])?)
}

/// GoPro GPMF: entries of key, type, item size, item count, and items padded to 4 bytes.
pub(crate) fn gpmf(info: &mut Properties, mut bytes: &[u8]) -> Option<()> {
    let (mut scale, mut stream_fix) = (None, None);
    while let Some((header, rest)) = bytes.split_first_chunk::<8>() {
        let item_bytes = usize::from(header[5]);
        // Type 0 holds nested entries, which are read as if they followed it.
        let length = if header[4] == 0 { 0 } else { item_bytes * be(header, 6, 2)? as usize };
        let value = rest.get(..length)?;
        match (&header[..4], item_bytes) {
            (b"STRM", _) => (scale, stream_fix) = (None, None),
            (b"SCAL", _) => scale = be(value, 0, 4),
            (b"GPSF", _) => stream_fix = be(value, 0, 4),
            (b"GPS5", 20) | (b"GPS9", 32) => {
                for item in value.chunks_exact(item_bytes) {
                    let angle = |at| Some(f64::from(be(item, at, 4)? as i32) / scale? as f64);
                    if be(item, 30, 2).or(stream_fix) >= Some(2) {
                        add(info, angle(0)?, angle(4)?);
                    }
                }
            }
            _ => {}
        }
        bytes = rest.get(length.next_multiple_of(4)..)?;
    }
    Some(())
}
