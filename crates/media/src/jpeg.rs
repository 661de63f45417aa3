//! JPEG photos (T.81). Only the segments before the picture and its end are read.

use memchr::memmem;

use crate::fields::be;
use crate::reader::{BLOCK, FIELD_BYTES_MAX, Reader, Span};
use crate::{BLOCK_BYTES, Properties, exif};

/// Coded data never contains these bytes.
const END_OF_IMAGE: [u8; 2] = [0xff, 0xd9];

#[derive(Default)]
struct Header {
    size: Option<(u32, u32)>,
    exif: Option<Span>,
    /// Further pictures belong to the photo, such as previews or a depth map (CIPA DC-007).
    has_index: bool,
}

pub(crate) fn matches(head: &[u8]) -> bool {
    matches!(head, [0xff, 0xd8, 0xff, 0xc0 | 0xc4 | 0xdb | 0xdd | 0xe0..=0xef | 0xfe, ..])
}

pub(crate) fn parse(file: &mut Reader, info: &mut Properties) -> Option<()> {
    let mut header = Header::default();
    let data = read_header(file, 0, &mut header);
    info.video_codec = Some("mjpeg".to_owned());
    (info.width, info.height) = header.size.unzip();
    if let Some(span) = header.exif {
        exif::parse(file, info, span);
    }
    // Anything can follow the end, except a further picture that has none.
    let end = file.find_last(&(data?..file.size), END_OF_IMAGE, |_, at| Some(at + 2))?;
    (!matches(&file.read(&(end..file.size), 4)?)).then_some(())
}

/// Reads the segments of the picture at `start`, and returns the offset of its coded data.
fn read_header(file: &mut Reader, start: u64, header: &mut Header) -> Option<u64> {
    const APP_1: u8 = 0xe1;
    const APP_2: u8 = 0xe2;
    const START_OF_SCAN: u8 = 0xda;
    let mut rest = start + 2..file.size;
    loop {
        let bytes = file.read(&rest, 10)?;
        // Writers leave padding between segments.
        let [0xff, marker @ 1..=0xfe] = *bytes.first_chunk()? else {
            rest.start += 1;
            continue;
        };
        let body = file.take(&mut rest, 4, be(&bytes, 2, 2)?.checked_sub(2)?);
        match marker {
            APP_1 if bytes[4..].starts_with(b"Exif\0") => {
                header.exif.get_or_insert(body.start + 6..body.end);
            }
            APP_2 => header.has_index |= bytes[4..].starts_with(b"MPF\0"),
            // The three exceptions are not frame headers.
            0xc0..=0xcf if !matches!(marker, 0xc4 | 0xc8 | 0xcc) => {
                header.size = Some((be(&bytes, 7, 2)? as u32, be(&bytes, 5, 2)? as u32));
            }
            START_OF_SCAN => return header.size.and(Some(rest.start)),
            _ => {}
        }
    }
}

/// Whether a file that starts with a picture is Motion JPEG: three or more pictures of one size.
pub(crate) fn is_video(file: &mut Reader) -> bool {
    const SEARCH_BYTES_MAX: u64 = 64 * BLOCK;
    let series = file.leniently(|file| {
        let mut first = Header::default();
        let mut data = read_header(file, 0, &mut first)?;
        let (width, height) = first.size.filter(|_| !first.has_index)?;
        // Nearly every photo has less than a byte for each pixel, and is spared the search.
        let is_large = file.size > u64::from(width) * u64::from(height);
        let reach = file.size.min(if is_large { SEARCH_BYTES_MAX } else { BLOCK });
        (0..2).try_for_each(|_| {
            let (start, mut next) = (next_picture(file, data..reach)?, Header::default());
            data = read_header(file, start, &mut next)?;
            (next.size == first.size).then_some(())
        })
    });
    series.is_some()
}

/// Returns the offset of the picture after coded data. Padding or headers of HTTP can precede it.
fn next_picture(file: &mut Reader, data: Span) -> Option<u64> {
    let end = data.clone().step_by(BLOCK_BYTES).find_map(|start| {
        let bytes = file.read(&(start..data.end), BLOCK_BYTES + 1)?;
        memmem::find(&bytes, &END_OF_IMAGE).map(|at| start + at as u64)
    })?;
    let gap = file.read(&(end..file.size), FIELD_BYTES_MAX)?;
    gap.windows(4).position(matches).map(|at| end + at as u64)
}
