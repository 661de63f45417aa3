//! The time and position in the Exif data of a photo (CIPA DC-008). Three directories are read, each
//! once, so their offsets cannot cause a loop.

use custos_core::Timestamp;
use custos_core::media::TimeSource;

use crate::Properties;
use crate::fields::{be, le, parse_time, text, time};
use crate::reader::{Reader, Span};

const EXIF_DIRECTORY: u64 = 0x8769;
const GPS_DIRECTORY: u64 = 0x8825;
/// Time, fraction of a second and offset from UTC: of the exposure, and of its digitizing.
const TIMES: [[u64; 3]; 2] = [[0x9003, 0x9291, 0x9011], [0x9004, 0x9292, 0x9012]];
/// The tag before each of these has the hemisphere.
const GPS_LATITUDE: u64 = 2;
const GPS_LONGITUDE: u64 = 4;
const GPS_TIME: u64 = 7;
const GPS_STATUS: u64 = 9;
const GPS_DATE: u64 = 0x1d;

const ENTRY_BYTES: usize = 12;
const ENTRIES_MAX: u64 = 512;
const TEXT_BYTES_MAX: u64 = 64;

pub(crate) fn parse(file: &mut Reader, info: &mut Properties, span: Span) -> Option<()> {
    let header = file.read(&span, 8)?;
    let number = match header.get(..4)? {
        b"MM\0*" => be,
        b"II*\0" => le,
        _ => return None,
    };
    let mut exif = Exif { file, span, number };
    let first = exif.directory(number(&header, 4, 4)?)?;
    let [camera, gps] = [EXIF_DIRECTORY, GPS_DIRECTORY]
        .map(|tag| exif.directory(number(exif.entry(&first, tag)?, 8, 4)?));
    let camera = camera.unwrap_or_default();
    let taken = TIMES.into_iter().find_map(|tags| {
        let [time, fraction, offset] = tags.map(|tag| exif.text(&camera, tag).unwrap_or_default());
        parse_time(&format!("{time}.{fraction}{offset}")).or_else(|| parse_time(&time))
    });
    (info.captured_at, info.time_source) = taken.unzip();
    let gps = gps.filter(|it| exif.text(it, GPS_STATUS).as_deref() != Some("V"))?;
    info.route.add(exif.angle(&gps, GPS_LATITUDE)?, exif.angle(&gps, GPS_LONGITUDE)?, None)?;
    let (day, _) = parse_time(&format!("{} 00:00", exif.text(&gps, GPS_DATE)?))?;
    let fixed_ms =
        day.as_millis() + (exif.sexagesimal(&gps, GPS_TIME)? * 3_600_000.0).round() as i64;
    match taken {
        None => info.offer_time(time(fixed_ms), TimeSource::Gps),
        Some((local, TimeSource::Local)) => {
            info.offer_time(in_zone_of(local, fixed_ms), TimeSource::Gps)
        }
        Some(_) => {}
    }
    Some(())
}

/// A phone writes the time of its last fix, which can be old. So that time only tells the zone of
/// the clock, and only if it is close.
fn in_zone_of(local: Timestamp, fixed_ms: i64) -> Option<Timestamp> {
    const AGE_MS_MAX: u64 = 60_000;
    let mut in_zones = (-48..=56).map(|quarters| local.as_millis() - quarters * 900_000);
    time(in_zones.find(|it| it.abs_diff(fixed_ms) <= AGE_MS_MAX)?)
}

struct Exif<'a, 'b> {
    file: &'a mut Reader<'b>,
    span: Span,
    /// Reads a number in the byte order of the data.
    number: fn(&[u8], usize, usize) -> Option<u64>,
}

impl Exif<'_, '_> {
    fn read(&mut self, offset: u64, length: usize) -> Option<Vec<u8>> {
        self.file.read(&(self.span.start + offset..self.span.end), length)
    }

    fn directory(&mut self, offset: u64) -> Option<Vec<u8>> {
        let count = (self.number)(&self.read(offset, 2)?, 0, 2)?;
        self.read(offset + 2, count.min(ENTRIES_MAX) as usize * ENTRY_BYTES)
    }

    /// An entry has tag, type, count, and a short value or the offset of a longer one.
    fn entry<'d>(&self, directory: &'d [u8], tag: u64) -> Option<&'d [u8]> {
        directory.chunks_exact(ENTRY_BYTES).find(|it| (self.number)(it, 0, 2) == Some(tag))
    }

    fn text(&mut self, directory: &[u8], tag: u64) -> Option<String> {
        let entry = self.entry(directory, tag)?;
        let bytes = match (self.number)(entry, 4, 4)?.min(TEXT_BYTES_MAX) as usize {
            length @ ..=4 => entry[8..8 + length].to_vec(),
            length => self.read((self.number)(entry, 8, 4)?, length)?,
        };
        Some(text(&bytes).to_owned())
    }

    /// Reads three fractions: degrees or hours, minutes, and seconds.
    fn sexagesimal(&mut self, directory: &[u8], tag: u64) -> Option<f64> {
        let number = self.number;
        let entry = self.entry(directory, tag).filter(|it| number(it, 4, 4) == Some(3))?;
        let bytes = self.read(number(entry, 8, 4)?, 24)?;
        let part = |at| match (number(&bytes, at, 4)?, number(&bytes, at + 4, 4)?) {
            (1.., 0) => None,
            (value, divisor) => Some(value as f64 / divisor.max(1) as f64),
        };
        Some(part(0)? + part(8)? / 60.0 + part(16)? / 3600.0)
    }

    fn angle(&mut self, directory: &[u8], tag: u64) -> Option<f64> {
        let degrees = self.sexagesimal(directory, tag)?;
        match self.text(directory, tag - 1)?.as_str() {
            "N" | "E" => Some(degrees),
            "S" | "W" => Some(-degrees),
            _ => None,
        }
    }
}
