//! Position formats. Each function extends the route and ignores data without a valid fix.

pub(crate) mod dashcam;

use custos_core::Timestamp;
use nmea::{ParseResult, SENTENCE_MAX_LEN, sentences::rmc::RmcStatusOfFix};

use crate::BLOCK_BYTES;
use crate::Properties;
use crate::fields::{array, be, civil, decimal, le32, text, time};
use crate::reader::{BLOCK, Reader, Span};

/// A fix with a greater dilution of precision can be kilometres off.
const DILUTION_MAX: u16 = 20;

pub(crate) type Decoder = fn(&mut Properties, &[u8]) -> Option<()>;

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
    info.route.add(angle(2)?, angle(3)?, None)
}

/// The 3GPP `loci` box: version, language, name, role, and 16.16 fixed-point coordinates.
pub(crate) fn loci(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let name = bytes.get(6..)?;
    let unit = if matches!(name, [0xfe, 0xff, ..] | [0xff, 0xfe, ..]) { 2 } else { 1 };
    let role = unit * (1 + name.chunks(unit).position(|c| c.iter().all(|&byte| byte == 0))?);
    let angle = |at| Some(f64::from(i32::from_be_bytes(array(name, at)?)) / 65536.0);
    info.route.add(angle(role + 5)?, angle(role + 1)?, None)
}

/// NMEA RMC and GGA sentences with a correct checksum, anywhere in `bytes`.
pub(crate) fn nmea(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    for at in sentence_starts(bytes) {
        nmea_sentence(info, &bytes[at..bytes.len().min(at + SENTENCE_MAX_LEN - 1)]);
    }
    Some(())
}

/// Finds the names of sentences, such as `GPRMC`. Some cameras write other data in place of the `$`.
pub(crate) fn sentence_starts(bytes: &[u8]) -> impl Iterator<Item = usize> {
    let starts = memchr::memchr_iter(b',', bytes).filter_map(|comma| comma.checked_sub(5));
    starts.filter(|at| matches!(&bytes[at + 2..at + 5], b"RMC" | b"GGA"))
}

fn nmea_sentence(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let sentence = bytes.get(..memchr::memchr(b'*', bytes)? + 3).filter(|s| s.is_ascii())?;
    match nmea::parse_bytes(&[b"$", sentence].concat()).ok()? {
        ParseResult::RMC(fix) if fix.status_of_fix != RmcStatusOfFix::Invalid => {
            info.route.add(fix.lat?, fix.lon?, rmc_time(sentence))
        }
        ParseResult::GGA(fix)
            if fix.fix_type?.is_valid() && fix.hdop <= Some(DILUTION_MAX.into()) =>
        {
            info.route.add(fix.latitude?, fix.longitude?, None)
        }
        _ => None,
    }
}

fn rmc_time(sentence: &[u8]) -> Option<Timestamp> {
    let mut fields = sentence.split(|&byte| byte == b',');
    let (clock, date) = (fields.nth(1)?, fields.nth(7)?);
    // A receiver that knows no date yet reports 1980.
    decimal(date, 4, 2).filter(|year| *year < 80)?;
    civil(
        [(date, 4), (date, 2), (date, 0), (clock, 0), (clock, 2), (clock, 4)]
            .map(|(it, at)| decimal(it, at, 2)),
    )
}

/// A sample of a text track.
pub(crate) fn subtitle(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    dashcam::masked_text(info, bytes).or_else(|| nmea(info, bytes))
}

/// Reads evenly spread parts of a log of NMEA sentences.
pub(crate) fn sample_log(file: &mut Reader, info: &mut Properties, log: &Span) {
    const PART_BYTES: u64 = 512;
    file.sample((log.end - log.start).div_ceil(PART_BYTES), 1, |file, index| {
        let part = log.start + index * PART_BYTES..log.end;
        nmea(info, &file.read(&part, PART_BYTES as usize + SENTENCE_MAX_LEN)?)
    });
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
        5 => info.route.add(angle(4)?, angle(12)?, None),
        6 if le32(bytes, 12)? >= 2 => {
            let time = camm_time(angle(4)?, info.captured_at);
            info.route.add(angle(16)?, angle(24)?, time)
        }
        _ => None,
    }
}

/// Cameras count from 1970 or from the GPS epoch. The header tells which.
fn camm_time(seconds: f64, header: Option<Timestamp>) -> Option<Timestamp> {
    /// 1980-01-06 in Unix time, less the leap seconds since then.
    const GPS_EPOCH: f64 = 315_964_800.0 - 18.0;
    const TWO_DAYS_MS: u64 = 2 * 86_400_000;
    let header = header?.as_millis();
    let times = [seconds, seconds + GPS_EPOCH].map(|it| (it * 1000.0) as i64);
    time(times.into_iter().find(|it| it.abs_diff(header) < TWO_DAYS_MS)?)
}

/// GoPro GPMF: entries of key, type, item size, item count, and items padded to 4 bytes.
pub(crate) fn gpmf(info: &mut Properties, mut bytes: &[u8]) -> Option<()> {
    /// 2000-01-01 in Unix time.
    const EPOCH_MS: u64 = 946_684_800_000;
    if dashcam::masked_text(info, bytes).is_some() {
        return Some(());
    }
    let (mut scale, mut stream_fix, mut dilution, mut stream_time) = (None, None, None, None);
    while let Some((header, rest)) = bytes.split_first_chunk::<8>() {
        let item_bytes = usize::from(header[5]);
        // Type 0 holds nested entries, which are read as if they followed it.
        let length = if header[4] == 0 { 0 } else { item_bytes * be(header, 6, 2)? as usize };
        let value = rest.get(..length)?;
        match (&header[..4], item_bytes) {
            (b"STRM", _) => (scale, stream_fix, dilution, stream_time) = (None, None, None, None),
            (b"SCAL", _) => scale = be(value, 0, 4),
            (b"GPSF", _) => stream_fix = be(value, 0, 4),
            (b"GPSP", _) => dilution = be(value, 0, 2),
            (b"GPSU", _) => {
                let whole = civil([0, 2, 4, 6, 8, 10].map(|at| decimal(value, at, 2)));
                stream_time =
                    whole.and_then(|it| time(it.as_millis() + i64::from(decimal(value, 13, 3)?)));
            }
            (b"GPS5", 20) | (b"GPS9", 32) => {
                for (number, item) in value.chunks_exact(item_bytes).enumerate() {
                    let angle = |at| Some(f64::from(be(item, at, 4)? as i32) / scale? as f64);
                    let own_time = || {
                        let days = be(item, 20, 4).filter(|it| *it > 0)?;
                        time((EPOCH_MS + days * 86_400_000 + be(item, 24, 4)?).cast_signed())
                    };
                    if be(item, 30, 2).or(stream_fix) >= Some(2)
                        && be(item, 28, 2).or(dilution) <= Some(100 * u64::from(DILUTION_MAX))
                    {
                        // Only the first item is at the time of the sample.
                        info.route.add(
                            angle(0)?,
                            angle(4)?,
                            own_time().or(stream_time).filter(|_| number == 0),
                        );
                    }
                }
            }
            _ => {}
        }
        bytes = rest.get(length.next_multiple_of(4)..)?;
    }
    Some(())
}
