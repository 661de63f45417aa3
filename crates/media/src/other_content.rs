//! Recognizes content that is certainly no recording. A maker's own format must never match.

use custos_core::{
    EvidenceKind,
    media::{FileProperties, Format},
};

use crate::kind_of;

/// Returns what a file without a known media format is, judging by its first block.
#[must_use]
pub fn other_content(size: u64, first: &[u8]) -> Option<FileProperties> {
    let has = |part: &[u8]| first.windows(part.len()).any(|it| it == part);
    // Other archives can have footage in them.
    let is_office_archive = || {
        let marks =
            [&b"[Content_Types].xml"[..], b"application/vnd.oasis.opendocument", b"OFD.xml"];
        first.starts_with(b"PK\x03\x04") && marks.into_iter().any(has)
    };
    let format = match kind_of(size, &mut |number| (number == 0).then(|| first.to_vec())) {
        // A stream of JPEG pictures starts like a photo.
        Some(EvidenceKind::Photo) if !first.starts_with(b"\xff\xd8") => Format::Picture,
        Some(_) => return None,
        None if first.is_empty() => return None,
        None if first.starts_with(b"II*\0") || first.starts_with(b"MM\0*") => Format::Picture,
        None if first.starts_with(b"%PDF-") || is_office_archive() => Format::Document,
        None if size == first.len() as u64 && first.iter().all(|it| *it == 0) => Format::Zeros,
        None if is_text(first) && !first.starts_with(b"YUV4MPEG2") => Format::Text,
        None => return None,
    };
    Some(FileProperties::of_format(format))
}

fn is_text(block: &[u8]) -> bool {
    // The block can end within a character.
    str::from_utf8(block).err().is_none_or(|it| it.error_len().is_none())
        && block.iter().all(|it| !it.is_ascii_control() || it.is_ascii_whitespace())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn r9_only_certain_content_is_no_recording() {
        for (first, expected) in [
            (&b"%PDF-1.7\n\xe2\xe3\xcf\xd3"[..], Some(Format::Document)),
            (b"PK\x03\x04\0\0[Content_Types].xml", Some(Format::Document)),
            (b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR", Some(Format::Picture)),
            ("现场 video\r\n".as_bytes(), Some(Format::Text)),
            (&[0; 100], Some(Format::Zeros)),
            (b"PK\x03\x04\0\0clip.mp4", None),
            (b"FLV\x01\x05\0\0\0\x09\0\0\0\0", None),
            (b"MAKER\x01\x9c\xf0 encrypted", None),
            (b"", None),
        ] {
            let found = other_content(first.len() as u64, first);
            assert_eq!(found.map(|it| it.container), expected, "{first:?}");
        }
        assert_eq!(other_content(1 << 20, &vec![0; crate::BLOCK_BYTES]), None);
    }
}
