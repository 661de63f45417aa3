//! The records that dashcams and body cameras with Novatek and similar chips write once a second.
//! Their layout and their offset depend on the firmware.

use custos_core::Timestamp;
use memchr::memmem;

use super::{from_minutes, nmea};
use crate::Properties;
use crate::fields::{array, civil, decimal, le32};

/// Follows the size of a box with one record.
pub(crate) const BOX_MARKER: &[u8] = b"freeGPS ";

pub(crate) fn free_box(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    record(info, bytes.get(4..)?.strip_prefix(BOX_MARKER)?)
}

pub(crate) fn record(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let layouts = [packed, aligned, masked_text, nmea];
    layouts.into_iter().find_map(|decode| decode(info, bytes))
}

fn add(
    info: &mut Properties,
    angles: [f64; 2],
    sides: [u8; 2],
    time: Option<Timestamp>,
) -> Option<()> {
    let [north @ (b'N' | b'S'), east @ (b'E' | b'W')] = sides else { return None };
    let angles = angles.map(f64::abs);
    // As degrees and minutes, such small values would lie in the open sea off West Africa.
    let is_degrees = angles[0] <= 90.0 && angles[1] <= 180.0;
    // Firmware that encrypts positions leaves zeros or counters in these fields.
    angles.iter().all(|it| *it > 1e-6 && (is_degrees || it % 100.0 < 60.0)).then_some(())?;
    let angle = |value: f64, side| {
        let sign = if matches!(side, b'S' | b'W') { -1.0 } else { 1.0 };
        sign * if is_degrees { value } else { from_minutes(value) }
    };
    info.route.can_have_local_time = true;
    info.route.add(angle(angles[0], north), angle(angles[1], east), time)
}

/// Reads hour, minute and second, and year, month and day. Firmware that writes the whole year can
/// write local time with it.
fn time_at(bytes: &[u8], clock: usize, date: usize) -> Option<Timestamp> {
    le32(bytes, date).filter(|year| *year < 80)?;
    civil([date, date + 4, date + 8, clock, clock + 4, clock + 8].map(|at| le32(bytes, at)))
}

/// Time, date, status with both hemispheres, and two angles of 4 bytes.
fn packed(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let at = bytes.windows(4).position(|it| matches!(it, [b'A', b'N' | b'S', b'E' | b'W', 0]))?;
    let has_integers = bytes.get(4..7) == Some(b"IQS");
    let angle = |at| match has_integers {
        true => Some(f64::from(i32::from_le_bytes(array(bytes, at)?)) / 1e7),
        false => Some(f64::from(f32::from_le_bytes(array(bytes, at)?))),
    };
    let time = at.checked_sub(24).and_then(|start| time_at(bytes, start, start + 12));
    add(info, [angle(at + 4)?, angle(at + 8)?], array(bytes, at + 1)?, time)
}

/// Time and status; then latitude, hemisphere, longitude, hemisphere, speed and course in fields of
/// 4 or 8 bytes; then the date.
fn aligned(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let at = 12 + memmem::find(bytes.get(12..)?, b"A\0\0\0")?;
    [4, 8].into_iter().find_map(|width| {
        let field = |number: usize| at + 4 + number * width;
        let side = |number| u8::try_from(le32(bytes, field(number))?).ok();
        let angle = |number| match width {
            4 => Some(f32::from_le_bytes(array(bytes, field(number))?).into()),
            _ => Some(f64::from_le_bytes(array(bytes, field(number))?)),
        };
        add(info, [angle(0)?, angle(2)?], [side(1)?, side(3)?], time_at(bytes, at - 12, field(6)))
    })
}

/// Text in fixed columns, with every other bit inverted. Its time is that of the camera's clock.
pub(super) fn masked_text(info: &mut Properties, bytes: &[u8]) -> Option<()> {
    let at = bytes.windows(6).take(16).position(|it| it == b"\xf2\xe1\xf0\xeeTT")?;
    let text = array::<19>(bytes, at + 36)?.map(|byte| byte ^ 0xaa);
    let angles = [decimal(&text, 1, 8)?, decimal(&text, 10, 9)?].map(|it| f64::from(it) / 1e4);
    add(info, angles, [text[0], text[9]], None)
}
