//! JPEG photos (T.81). Only the segments before the picture are read.

use crate::fields::be;
use crate::reader::Reader;
use crate::{Properties, exif};

pub(crate) fn matches(head: &[u8]) -> bool {
    matches!(head, [0xff, 0xd8, 0xff, 0xc0 | 0xc4 | 0xdb | 0xdd | 0xe0..=0xef | 0xfe, ..])
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    const APP_1: u8 = 0xe1;
    const START_OF_SCAN: u8 = 0xda;
    info.video_codec = Some("mjpeg".to_owned());
    let (mut rest, mut has_exif) = (2..file.size, false);
    loop {
        let header = file.read(&rest, 10)?;
        // Writers leave padding between segments.
        let [0xff, marker @ 1..=0xfe] = *header.first_chunk()? else {
            rest.start += 1;
            continue;
        };
        let body = file.take(&mut rest, 4, be(&header, 2, 2)?.checked_sub(2)?);
        match marker {
            APP_1 if !has_exif && header[4..].starts_with(b"Exif\0") => {
                has_exif = true;
                exif::parse(file, info, body.start + 6..body.end);
            }
            // The three exceptions are not frame headers.
            0xc0..=0xcf if !matches!(marker, 0xc4 | 0xc8 | 0xcc) => {
                info.height = Some(be(&header, 5, 2)? as u32);
                info.width = Some(be(&header, 7, 2)? as u32);
                return Some(());
            }
            START_OF_SCAN => return None,
            _ => {}
        }
    }
}
