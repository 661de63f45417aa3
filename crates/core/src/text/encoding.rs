//! Decodes text files as editors, spreadsheets and mail programs save them.

use encoding_rs::{Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE};

const BYTE_ORDER_MARK: char = '\u{feff}';
/// Mail programs and web pages put it in place of a space.
const NO_BREAK_SPACE: char = '\u{a0}';
/// `copy` on Windows appends it.
const END_OF_FILE: char = '\u{1a}';

/// The first bytes of files that people mistake for text.
const OTHER_FORMATS: [(&[u8], &str); 7] = [
    (b"PK\x03\x04", "a ZIP archive or an Office document"),
    (b"\xd0\xcf\x11\xe0", "an old or password-protected Office document"),
    (b"\x1f\x8b", "compressed with gzip"),
    (b"%PDF-", "a PDF document"),
    (b"{\\rtf", "an RTF document"),
    (b"\xff\xfe\0\0", "UTF-32"),
    (b"\0\0\xfe\xff", "UTF-32"),
];

/// Why bytes cannot be read as text.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NotText {
    #[error("is {0}, not plain text in UTF-8")]
    OtherFormat(&'static str),
    #[error("is UTF-16 that is cut off or damaged")]
    DamagedUtf16,
    #[error("line {line} is not UTF-8, UTF-16 or GB18030")]
    UnknownEncoding { line: usize },
    #[error(
        "mixes encodings: line {utf8_line} has UTF-8, and line {other_line} has another encoding"
    )]
    MixedEncodings { utf8_line: usize, other_line: usize },
}

/// Decodes UTF-8, UTF-16 or GB18030. The result has no byte order mark, and only `\n` ends lines.
///
/// # Errors
/// The bytes have another encoding, or are not text.
pub fn decode(bytes: &[u8]) -> Result<String, NotText> {
    if let Some((_, name)) = OTHER_FORMATS.iter().find(|(start, _)| bytes.starts_with(start)) {
        return Err(NotText::OtherFormat(name));
    }
    let marked = Encoding::for_bom(bytes).map(|(encoding, _)| encoding);
    if let Some(utf16) = marked.or_else(|| unmarked_utf16(bytes)).filter(|it| *it != UTF_8) {
        let text = utf16.decode_without_bom_handling_and_without_replacement(bytes);
        return text.map(|it| with_line_feeds(&it)).ok_or(NotText::DamagedUtf16);
    }
    let valid = match str::from_utf8(bytes) {
        Ok(text) => return Ok(with_line_feeds(text)),
        Err(error) => &bytes[..error.valid_up_to()],
    };
    let line_after = |start: &[u8]| lines_of(&String::from_utf8_lossy(start)).count();
    let text = decode_gb18030(bytes).filter(|_| marked.is_none());
    match (find_utf8(bytes), text) {
        (Some(at), _) => Err(NotText::MixedEncodings {
            utf8_line: line_after(&bytes[..at]),
            other_line: line_after(valid),
        }),
        (None, Some(text)) => Ok(with_line_feeds(&text)),
        (None, None) => Err(NotText::UnknownEncoding { line: line_after(valid) }),
    }
}

/// Finds a Chinese word or an accent of a Latin word in UTF-8. Both are often valid GB18030 too,
/// which would turn 张三 into 寮犱笁.
fn find_utf8(bytes: &[u8]) -> Option<usize> {
    let is_lower = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_lowercase);
    let mut at = 0_usize;
    for run in bytes.split(u8::is_ascii) {
        let word = str::from_utf8(run).unwrap_or_default();
        let is_chinese = word.chars().filter(|c| matches!(c, '一'..='鿿')).count() > 1;
        let is_accent = matches!(word.as_bytes(), [0xc3, _])
            && (is_lower(at.wrapping_sub(1)) || is_lower(at + 2));
        if is_chinese || is_accent {
            return Some(at);
        }
        at += run.len() + 1;
    }
    None
}

/// Recognizes UTF-16 by the zero half of its ASCII characters.
fn unmarked_utf16(bytes: &[u8]) -> Option<&'static Encoding> {
    let (units, _) = bytes[..bytes.len().min(1024)].as_chunks::<2>();
    let is_high = |half: usize| {
        let ascii = units.iter().filter(|it| it[half] == 0 && matches!(it[1 - half], 9..127));
        ascii.count() * 5 > units.len()
    };
    match (is_high(0), is_high(1)) {
        (true, false) => Some(UTF_16BE),
        (false, true) => Some(UTF_16LE),
        _ => None,
    }
}

/// Decodes GB18030, which includes GBK. Returns `None` unless the result looks like Chinese, because
/// much text in Windows-1252, Big5 or Shift JIS is also valid GB18030.
#[must_use]
pub fn decode_gb18030(bytes: &[u8]) -> Option<String> {
    let text = GB18030.decode_without_bom_handling_and_without_replacement(bytes)?;
    let is_lower = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_lowercase);
    let (mut at, mut common, mut rare) = (0_usize, 0, 0);
    while at < bytes.len() {
        let is_in_latin_word = is_lower(at.wrapping_sub(1)) && is_lower(at + 2);
        at += match bytes[at..] {
            [..0x80, ..] => 1,
            // The euro sign.
            [0x80, ..] => {
                rare += 1;
                1
            }
            // No other encoding has these sequences.
            [_, b'0'..=b'9', ..] => 4,
            // The punctuation and the characters of GB 2312.
            [0xa1..=0xa3 | 0xb0..=0xf7, 0xa1..=0xfe, ..] if !is_in_latin_word => {
                common += 1;
                2
            }
            _ => {
                rare += 1;
                2
            }
        };
    }
    (common >= rare).then(|| text.into_owned())
}

fn lines_of(text: &str) -> impl Iterator<Item = &str> {
    let text = text.trim_start_matches(BYTE_ORDER_MARK).trim_end_matches(END_OF_FILE);
    let (ended, last) = text.split_at(text.rfind('\n').map_or(0, |at| at + 1));
    // A file that was converted twice has `\r\r\n`.
    let ended = ended.split_terminator('\n').map(|line| line.trim_end_matches('\r'));
    ended.chain([last]).flat_map(|line| line.split('\r'))
}

fn with_line_feeds(text: &str) -> String {
    let mut converted = String::with_capacity(text.len() + 1);
    converted.extend(lines_of(text).flat_map(|line| [line, "\n"]));
    converted.pop();
    converted
}

/// Restores a key, a receipt or a PEM file that was copied as text. The result has no byte order
/// marks, no space around lines, no blank lines at either end, and `\n` after every line. It leaves
/// no other copy of the text in memory.
#[must_use]
pub fn tidy(text: &str) -> String {
    let is_padding = |c: char| c.is_whitespace() || c == BYTE_ORDER_MARK || c == END_OF_FILE;
    let mut tidied = String::with_capacity(text.len() + 1);
    let lines = lines_of(text.trim_matches(is_padding));
    let characters = lines.flat_map(|line| line.trim_matches(is_padding).chars().chain(['\n']));
    tidied.extend(characters.map(|c| if c == NO_BREAK_SPACE { ' ' } else { c }));
    tidied
}

#[cfg(test)]
mod tests {
    use encoding_rs::{BIG5, SHIFT_JIS, WINDOWS_1252};

    use super::*;

    #[test]
    fn each_encoding_and_line_end_gives_the_same_text() {
        let text = "id,title\n\nwang.kun,王堃 𠮷\n";
        for (mark, end) in [("", "\n"), ("\u{feff}", "\r\n"), ("", "\r"), ("\u{feff}", "\r\r\n")] {
            let saved = format!("{mark}{}", text.replace('\n', end));
            for bytes in [
                saved.clone().into_bytes(),
                saved.encode_utf16().flat_map(u16::to_le_bytes).collect(),
                saved.encode_utf16().flat_map(u16::to_be_bytes).collect(),
                GB18030.encode(&saved).0.into_owned(),
            ] {
                assert_eq!(decode(&bytes).as_deref(), Ok(text), "{bytes:x?}");
            }
        }
    }

    #[test]
    fn other_encodings_are_not_mistaken_for_chinese() {
        for (encoding, text) in [
            (WINDOWS_1252, "id\nMüller"),
            (WINDOWS_1252, "id\nConceição"),
            (BIG5, "id\n王大偉,李小梅"),
            (SHIFT_JIS, "id\n山田太郎"),
        ] {
            let found = decode(&encoding.encode(text).0);
            assert_eq!(found, Err(NotText::UnknownEncoding { line: 2 }), "{text}");
        }
        assert_eq!(decode(b"\xff\xfea\0b"), Err(NotText::DamagedUtf16));
        assert_eq!(decode(b"%PDF-1.7"), Err(NotText::OtherFormat("a PDF document")));
    }

    #[test]
    fn a_copied_key_keeps_only_its_inner_blank_lines() {
        for copied in ["a b\n\nc", "\u{feff}\r\n  a b \r\n\r\n\u{feff}c\r\n\r\n", "a\u{a0}b\r\rc\r"]
        {
            assert_eq!(tidy(copied), "a b\n\nc\n");
        }
    }

    #[test]
    fn a_file_in_two_encodings_is_rejected_with_a_line_of_each() {
        let gbk = GB18030.encode("c,李四,谢平,毛\r").0;
        for utf8 in ["b,张三\n", "b,王大伟\r\n", "b,José\r"].map(str::as_bytes) {
            for (lines, utf8_line, other_line) in [([utf8, &*gbk], 1, 2), ([&*gbk, utf8], 2, 1)] {
                assert_eq!(
                    decode(&lines.concat()),
                    Err(NotText::MixedEncodings { utf8_line, other_line })
                );
            }
        }
        assert_eq!(decode(&gbk).as_deref(), Ok("c,李四,谢平,毛\n"));
    }
}
