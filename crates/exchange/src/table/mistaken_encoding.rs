//! Finds small files in GBK whose bytes happen to be valid UTF-8 too: 谢平 would be read as `лƽ`.

use custos_core::text::{self, quoted};

/// Returns a warning if both encodings are possible, with the text in GBK if only that makes sense.
pub(super) fn check(bytes: &[u8]) -> Option<(Option<String>, String)> {
    let utf8 = str::from_utf8(bytes).ok().filter(|it| !it.starts_with('\u{feff}'))?;
    let is_gb2312 =
        |run: &str| run.as_bytes().chunks(2).all(|pair| matches!(pair, [0xb0..=0xf7, 0xa1..=0xfe]));
    if !utf8.split(|c: char| c.is_ascii()).all(is_gb2312) {
        return None;
    }
    // Not a Latin word with accents, and not Chinese in UTF-8.
    let is_doubtful = |word: &&str| {
        word.chars().count() > 1
            && word.chars().all(|c| !c.is_ascii())
            && word.chars().any(|c| c.len_utf8() == 2 && c != '·')
    };
    let words = utf8.split(|c: char| c.is_ascii() && !c.is_ascii_alphabetic());
    let mut words = words.filter(is_doubtful);
    let nonsense = words.clone().find(|word| !is_of_one_alphabet(word));
    let word = nonsense.or_else(|| words.next())?;
    let (as_utf8, as_gbk) = (quoted(word), quoted(&text::decode_gb18030(word.as_bytes())?));
    let advice = "if that is wrong, save the file as .xlsx";
    Some(match nonsense {
        Some(_) => (
            Some(text::decode_gb18030(bytes)?),
            format!("was read as GBK, which gives {as_gbk} and not {as_utf8}; {advice}"),
        ),
        None => {
            (None, format!("was read as UTF-8, which gives {as_utf8} and not {as_gbk}; {advice}"))
        }
    })
}

fn is_of_one_alphabet(word: &str) -> bool {
    // Latin, Greek, Cyrillic, Armenian, Hebrew and Arabic.
    let starts = [0xc0, 0x370, 0x400, 0x530, 0x590, 0x600, 0x700];
    let has =
        |block: &[u32], c: char| (block[0]..block[1]).contains(&c.into()) && c.is_alphabetic();
    starts.windows(2).any(|block| word.chars().all(|c| has(block, c)))
}
